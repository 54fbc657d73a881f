#!/usr/bin/env python3
"""Measures a linearizable keyspace that evicts keys, on three nodes with one worker each.

  hits        the hit rate of a look-aside cache under a Zipf load, beside a Redis server whose
              maxmemory holds as many items
  throughput  SETs of new keys from 64 connections, against a keyspace without a quota, and the
              largest size that the keyspace reports meanwhile; runs alternate
"""

import argparse
import contextlib
import itertools
import pathlib
import random
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

import checkout  # noqa: F401
import peers
from tables import Table, spread
from tests.harness.cluster import PORT_POOL, Cluster, wait_until
from tests.harness.redis_case import connect, with_redis
from tests.harness.resp import Connection

ZIPF_KEYS = 500_000
BATCH = 200
VALUE = "x" * 100


@contextlib.contextmanager
def covey_port(policy: str, quota_mb: int) -> Iterator[int]:
    """The Redis port of the leader."""
    keyspace = {"policy": "linearizable", "max-mb": quota_mb, "eviction": policy}
    with contextlib.closing(Cluster(3, {"default": keyspace}, {"runtime.workers": 1})) as cluster:
        port = with_redis(cluster)["n1"]
        cluster.start()
        wait_until(lambda: peers.ask_redis(port, "DBSIZE") == ":0", 60, "there is a leader")
        yield connect(port, 0).sentinel_get_master_addr_by_name("mymaster")[1]


@contextlib.contextmanager
def redis_port(policy: str, items: int) -> Iterator[int]:
    with tempfile.TemporaryDirectory() as home:
        server = peers.Redis(pathlib.Path(home), iter(PORT_POOL.take, None))
        try:
            port = server.start_redis("--appendonly", "no", "--maxmemory-policy", policy)
            with connect(port, 0) as client:
                look_aside(port, list(range(items)))
                client.config_set("maxmemory", client.info()["used_memory"])
                client.flushdb()
            yield port
        finally:
            server.stop()


def look_aside(port: int, requests: list[int], seconds: float = 0) -> tuple[float, int]:
    """The hit rate of the second half of the requests, and the number of items afterwards."""
    hits, began = 0, time.monotonic()
    with Connection(port) as connection:
        for start in range(0, len(requests), BATCH):
            keys = [f"key:{x:06}" for x in requests[start : start + BATCH]]
            missed = {
                x for x, found in zip(keys, connection.run(["MGET", *keys])) if found == "$-1"
            }
            connection.run_pipeline([["SET", x, VALUE] for x in missed])
            hits += len(keys) - len(missed) if start >= len(requests) // 2 else 0
            time.sleep(max(began + seconds * start / len(requests) - time.monotonic(), 0))
        return hits / (len(requests) // 2), int(connection.run(["DBSIZE"])[1:])


def hit_rates(options: argparse.Namespace) -> Table:
    weights = list(itertools.accumulate(1 / rank**0.99 for rank in range(1, ZIPF_KEYS + 1)))
    requests = random.Random(1).choices(range(ZIPF_KEYS), cum_weights=weights, k=options.requests)
    table = Table(["Policy", "covey, hits", "covey, items", "Redis, hits", "Redis, items"])
    for policy in "allkeys-lru", "allkeys-lfu":
        with covey_port(policy, 4) as port:
            ours = look_aside(port, requests)
        # Redis measures recency in seconds, so it must not be loaded too fast.
        with redis_port(policy, ours[1]) as port:
            theirs = look_aside(port, requests, 30)
        cells = [x for rate, items in (ours, theirs) for x in (f"{rate:.1%}", f"{items:,}")]
        table.add(f"`{policy}`", *cells, samples=[ours, theirs])
    return table


def sets_per_second(port: int, count: int, sizes: list[int]) -> float:
    command = f"redis-benchmark -p {port} -t set -c 64 -d 100 -r 2000000000 -n {count} --csv"
    with connect(port, 0) as client, subprocess.Popen(command.split(), stdout=subprocess.PIPE) as x:
        while x.poll() is None:
            sizes.append(client.info("memory")["used_memory"])
            time.sleep(0.2)
        return float(x.communicate()[0].split()[-1].split(b'","')[1])


def throughput(options: argparse.Namespace) -> Table:
    runs: list[Any] = []
    sizes: list[int] = []
    for _ in range(options.runs):
        runs.append([])
        for policy, quota_mb in ("allkeys-lru", options.quota_mb), ("noeviction", 0):
            with covey_port(policy, quota_mb) as port:
                sets_per_second(port, (options.quota_mb << 20) // 120, [])
                runs[-1].append(sets_per_second(port, options.sets, sizes if quota_mb else []))
    table = Table(["Evicting, SET/s", "No quota, SET/s", "Ratio", "Largest size against the quota"])
    rates = (f"{statistics.median(x):,.0f}" for x in zip(*runs))
    largest = max(sizes) / (options.quota_mb << 20)
    table.add(*rates, spread([x / y for x, y in runs]), f"{largest:.2f}", samples=runs)
    return table


def main() -> None:
    sections = {"hits": hit_rates, "throughput": throughput}
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--sections", nargs="+", choices=sections, default=sections)
    parser.add_argument("--requests", type=int, default=600_000, help="for a hit rate")
    parser.add_argument("--sets", type=int, default=400_000, help="of each run")
    parser.add_argument("--quota-mb", type=int, default=16, help="for the throughput")
    parser.add_argument("--runs", type=int, default=3, help="the median is reported")
    options = parser.parse_args()
    for name in options.sections:
        print(sections[name](options), end="\n\n", flush=True)


if __name__ == "__main__":
    main()
