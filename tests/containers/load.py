"""Redis clients that keep writing and remember which writes were acknowledged."""

import contextlib
import itertools
import threading
from collections.abc import Iterator
from typing import Any

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry
from runtime import runtime
from support import run, wait_until


def connect(**options: Any) -> Any:
    """A client that never retries, so that no increment is sent twice."""
    return redis.Redis(
        socket_timeout=10, retry=Retry(NoBackoff(), 0), decode_responses=True, **options
    )


@contextlib.contextmanager
def known_hosts(addresses: dict[str, str]) -> Iterator[None]:
    """Lets this process resolve the names. Only its own mount namespace sees the file."""
    hosts = runtime().directory() / "hosts"
    lines = [f"{address} {name}\n" for name, address in addresses.items()]
    hosts.write_text("".join(["127.0.0.1 localhost\n", *lines]))
    run("mount", "--bind", hosts, "/etc/hosts")
    try:
        yield
    finally:
        run("umount", "/etc/hosts")


def check_cluster_client(host: str, port: int, masters: list[str], **options: Any) -> None:
    """Starts at one address, and must reach `masters`, which together have each key once."""

    def sees_cluster() -> bool:
        with contextlib.suppress(redis.RedisError, redis.exceptions.RedisClusterException):
            with redis.RedisCluster(host, port, **options) as client:
                nodes = client.get_primaries()
                client.set("from-cluster-client", "1")
                keys = [key for x in nodes for key in x.redis_connection.keys("from-cluster-*")]
                return sorted(x.name for x in nodes) == masters and len(keys) == 1
        return False

    wait_until(sees_cluster, f"a cluster client sees the masters {masters}")


class Writer(threading.Thread):
    """Writes new keys to one database, and increments a counter there."""

    def __init__(self, name: str, options: dict[str, Any]) -> None:
        super().__init__(name=name, daemon=True)
        self.client = connect(**options)
        self.stopping = threading.Event()
        self.keys: list[str] = []
        self.counts = [0]
        self.errors: list[str] = []
        self.start()

    def run(self) -> None:
        for number in itertools.count():
            if self.stopping.wait(0.02):
                return
            key = f"{self.name}:{number}"
            try:
                self.client.set(key, key * 10)
                self.keys.append(key)
                self.counts.append(self.client.incr(self.name))
            except redis.RedisError as error:
                self.errors.append(str(error))
                self.client.connection_pool.disconnect()

    def missing_keys(self) -> list[str]:
        batches = (self.keys[i : i + 200] for i in range(0, len(self.keys), 200))
        pairs = (pair for keys in batches for pair in zip(keys, self.client.mget(keys)))
        return [key for key, value in pairs if value != key * 10]

    def verify(self) -> None:
        self.stopping.set()
        self.join()
        self.client.connection_pool.disconnect()
        missing = self.missing_keys()
        assert not missing, f"{len(missing)} acknowledged keys are lost, such as {missing[0]}"
        counts = [*self.counts, self.client.incr(self.name)]
        lost = [(a, b) for a, b in itertools.pairwise(counts) if b <= a]
        assert not lost, f"the counter {self.name} went back: {lost}"
        # An increment that ended with an error may have been applied.
        assert counts[-1] < len(counts) + len(self.errors), f"{self.name} was incremented twice"


class Load:
    def __init__(self, clients: list[dict[str, Any]]) -> None:
        self.writers = [Writer(f"writer{i}", x) for i, x in enumerate(clients)]

    def wait_for_progress(self, only: list[Writer] | None = None) -> None:
        goals = [(x, len(x.counts) + 20) for x in only or self.writers]
        wait_until(lambda: all(len(x.counts) >= goal for x, goal in goals), "clients are served")

    def verify(self) -> None:
        self.wait_for_progress()
        for writer in self.writers:
            writer.verify()
        keys = sum(len(x.keys) for x in self.writers)
        errors = [error for x in self.writers for error in x.errors]
        print(f"{keys} acknowledged keys, none lost; {len(errors)} requests failed", flush=True)

    def close(self) -> None:
        for writer in self.writers:
            writer.stopping.set()
            writer.join()
            writer.client.connection_pool.disconnect()
