#!/usr/bin/env python3
"""Measures one node whose linearizable keyspace is much larger than its cache.

The node has one worker. It first serves 100,000 keys, and then all keys, with 100-byte values and
uniformly random access. Last, one client reads a second, small keyspace: alone, and while others
read the large keyspace and its files are dropped from the page cache.

With --load-only, it instead stores the keys in scattered order, and times each tenth and a restart.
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
from redis_load import VALUE, connect, encode, exchange
from tests.harness.cluster import PORT_POOL, Cluster, wait_until
from tests.harness.resources import memory_mb
from tests.harness.resp import Connection

CACHED_KEYS = 100_000
# redis-benchmark replaces each placeholder with a number of 12 digits.
KEY = "{__rand_int__}__rand_int__"
KEYSPACES = {x: {"policy": "linearizable", "replication": 1} for x in ("default", "small")}


def print_row(*cells: str) -> None:
    print("|", " | ".join(cells), "|", flush=True)


def print_header(*cells: str) -> None:
    print()
    print_row(*cells)
    print_row(*["---"] * len(cells))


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


def row_files(node: Any) -> list[pathlib.Path]:
    return [node.data / "rows.wt", *node.data.glob("run.rows.*")]


def written_bytes(node: Any) -> int:
    text = pathlib.Path(f"/proc/{node.process.pid}/io").read_text()
    return int(text.split("wchar:")[1].split()[0])


def measure_load(node: Any, port: int, keys: int) -> None:
    """Among 10^9 x 10^9 possible keys, nearly every SET creates one."""
    key = "__rand_int__:__rand_int__"
    tenth = keys // 10
    print_header("Keys", "SET/s", "Bytes written per byte", "Peak memory, MB")
    for i in range(1, 11):
        began, before = time.monotonic(), written_bytes(node)
        line = benchmark(port, 10**9, "-c", 48, "-P", 16, "-n", tenth, "SET", key, VALUE)
        subprocess.run(line, capture_output=True, check=True)
        rate = tenth / (time.monotonic() - began)
        ratio = (written_bytes(node) - before) / (tenth * (len(key) + len(VALUE)))
        print_row(f"{i * tenth:,}", f"{rate:,.0f}", f"{ratio:.1f}", f"{memory_mb(node):,}")
    node.kill()
    began = time.monotonic()
    node.start()

    def count_keys() -> int:
        with contextlib.suppress(OSError), Connection(port) as link:
            reply = link.run(["DBSIZE"])
            return int(reply[1:]) if reply.startswith(":") else 0
        return 0

    wait_until(count_keys, 600, "the node serves its keys")
    print(f"\nAfter kill -9: {count_keys():,} keys in {time.monotonic() - began:.1f} s.")


@contextlib.contextmanager
def cold_reads(node: Any, port: int, side: int) -> Iterator[None]:
    is_over = threading.Event()

    def drop_pages() -> None:
        while not is_over.wait(0.05):
            for path in row_files(node):
                with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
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
    parser.add_argument("--load-only", action="store_true")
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
        if asked.load_only:
            measure_load(node, port, asked.keys)
            return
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
        file_mb = sum(x.stat().st_size for x in row_files(node)) >> 20
        print(f"\nPeak memory: {memory_mb(node):,} MB. Files of the rows: {file_mb:,} MB.")
    finally:
        cluster.kill_all()
        cluster.close()


if __name__ == "__main__":
    main()
