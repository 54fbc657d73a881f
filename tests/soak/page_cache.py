"""Django's Memcached backend, which must never return a replaced or deleted value."""

import functools
import itertools
import random
import ssl
import threading

from django.core.cache.backends.memcached import PyMemcacheCache
from pymemcache.exceptions import MemcacheError  # type: ignore[import]

from tests.harness.dynamodb_sdk import Worker, stop_workers
from checks import CachedKey
from deployment import SecureCluster

KEYS = [f"page{i}" for i in range(30)]


class PageCache:
    def __init__(self, cluster: SecureCluster, seed: int) -> None:
        self.cluster = cluster
        self.deploy()
        self.hits = dict.fromkeys(cluster.nodes, 0)
        self.rng = random.Random(seed)
        self.keys = {x: CachedKey() for x in KEYS}
        self.values = itertools.count()
        # The model needs one request per key at a time.
        self.locks = {x: threading.Lock() for x in KEYS}
        self.workers = [Worker(functools.partial(self.step, x), 0.1) for x in self.caches]

    def deploy(self) -> None:
        """Loads the present certificates."""
        certs = self.cluster.certs
        tls = ssl.create_default_context(cafile=self.cluster.ca_file)
        tls.load_cert_chain(certs / "pages.crt", certs / "pages.key")
        options = {"tls_context": tls, "connect_timeout": 2, "timeout": 2, "dead_timeout": 2}
        # One client per data centre, so that a key is written and read through different nodes.
        self.caches = {
            node: PyMemcacheCache(f"127.0.0.1:{port}", {"OPTIONS": options})
            for node, port in zip(self.cluster.nodes, self.cluster.ports("memcached"))
        }

    def step(self, node: str) -> None:
        """A slow node holds up only its own client, and one key."""
        name = self.rng.choice(KEYS)
        if self.locks[name].acquire(blocking=False):
            try:
                self.request(node, name)
            finally:
                self.locks[name].release()

    def request(self, node: str, name: str) -> None:
        cache, key, draw = self.caches[node], self.keys[name], self.rng.random()
        try:
            if draw < 0.6:
                value = cache.get(name)
                key.check_read(value)
                self.hits[node] += value is not None
            elif draw < 0.95:
                value = next(self.values)
                key.unacknowledged.add(value)
                # Unlike set, set_many returns the keys that were not stored.
                if not cache.set_many({name: value}):
                    key.unacknowledged.remove(value)
                    key.current = value
            elif cache.delete(name):
                key.current = None
        except (MemcacheError, OSError):
            cache.close()

    def progress(self) -> dict[str, int]:
        """Only hits count, because an empty cache passes every check."""
        for worker in self.workers:
            worker.progress()
        return {f"cache hits on {node}": x for node, x in self.hits.items()}

    def stop(self) -> None:
        stop_workers(self.workers)
