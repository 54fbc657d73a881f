#!/usr/bin/env python3
"""Measures one node whose linearizable keyspace is much larger than its cache.

The node has one worker. It first serves 100,000 keys, and then all keys, with 100-byte values and
uniformly random access. Last, one client reads a second, small keyspace: alone, and while others
read the large keyspace and its file is dropped from the page cache.
"""

import argparse
import contextlib
import csv
import math
import os
import pathlib
import subprocess
import threading
import time
from collections.abc import Iterator
from typing import Any

import checkout  # noqa: F401
from partitions import wait_until_healthy
from redis_types import VALUE, connect, encode, exchange, print_header, print_row
from tests.harness.cluster import PORT_POOL, Cluster
from tests.harness.resources import memory_mb

CACHED_KEYS = 100_000
# redis-benchmark replaces each placeholder with a number of 12 digits.
KEY = "{__rand_int__}__rand_int__"
KEYSPACES = {x: {"policy": "linearizable", "replication": 1} for x in ("default", "small")}


def load(port: int, side: int) -> None:
    """Stores side x side keys. Those of one hash tag are adjacent, which makes this fast."""
    tag = "#" * 12
    pairs = " ".join(f"{{{tag}}}{i:012} {VALUE}" for i in range(side))
    template = encode([f"MSET {pairs}"])
    with connect(port) as link:
        for i in range(side):
            exchange(link, template.replace(tag.encode(), b"%012d" % i))
            if side > 1000 and i % (side // 10) == 0:
                print(f"loaded {i * side:,} keys", flush=True)


def benchmark(port: int, side: int, *options: object) -> list[str]:
    line = ["redis-benchmark", "-h", "127.0.0.1", "-p", port, "-r", side, "--csv", *options]
    return [str(x) for x in line]


def measure(name: str, line: list[str]) -> None:
    done = subprocess.run(line, capture_output=True, text=True, check=True)
    row = next(csv.DictReader(done.stdout.splitlines()))
    print_row(name, f"{float(row['rps']):,.0f}", row["p50_latency_ms"], row["p99_latency_ms"])


def measure_keys(port: int, side: int, requests: int) -> None:
    for command in ["SET", KEY, VALUE], ["GET", KEY]:
        line = benchmark(port, side, "-c", 48, "-P", 16, "-n", requests, *command)
        measure(f"{command[0]}, {side * side:,} keys", line)


@contextlib.contextmanager
def cold_reads(node: Any, port: int, side: int) -> Iterator[None]:
    is_over = threading.Event()

    def drop_pages() -> None:
        with open(node.data / "rows.wt", "rb") as file:
            while not is_over.wait(0.05):
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    line = benchmark(port, side, "-c", 8, "-l", "GET", KEY)
    dropper = threading.Thread(target=drop_pages)
    with subprocess.Popen(line, stdout=subprocess.DEVNULL) as readers:
        dropper.start()
        try:
            time.sleep(2)
            yield
        finally:
            is_over.set()
            readers.kill()
            dropper.join()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, default=2_500_000)
    parser.add_argument("--cache-mb", type=int, default=32)
    parser.add_argument("--requests", type=int, default=400_000, help="of each measurement")
    parser.add_argument("--cgroup", type=pathlib.Path, help="a cgroup with a memory limit to join")
    asked = parser.parse_args()
    port = int(PORT_POOL.take())
    knobs = {"storage.cache-mb": asked.cache_mb, "runtime.workers": 1, "redis.port": port}
    cluster = Cluster(1, KEYSPACES, knobs | {"redis.databases": '["default", "small"]'})
    try:
        cluster.start()
        wait_until_healthy(cluster, len(KEYSPACES))
        node = cluster["n1"]
        if asked.cgroup:
            (asked.cgroup / "cgroup.procs").write_text(str(node.process.pid))
        small, large = math.isqrt(CACHED_KEYS), math.isqrt(asked.keys)
        for side in small, large:
            load(port, side)
            print_header("Load", "Requests/s", "p50, ms", "p99, ms")
            measure_keys(port, side, asked.requests)
        neighbour = benchmark(port, 10, "--dbnum", 1, "-c", 1, "-n", 20_000, "GET", KEY)
        # Lets the write-out of the SETs end.
        time.sleep(10)
        measure("GET in a small keyspace, alone", neighbour)
        with cold_reads(node, port, large):
            measure("The same during cold reads", neighbour)
        file_mb = (node.data / "rows.wt").stat().st_size >> 20
        print(f"\nPeak memory: {memory_mb(node):,} MB. File of the rows: {file_mb:,} MB.")
    finally:
        cluster.kill_all()
        cluster.close()


if __name__ == "__main__":
    main()
