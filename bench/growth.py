#!/usr/bin/env python3
"""Measures how one node's resource use and restart time grow with the number of keys.

usage: bench/growth.py [--keys 1,3,10] [--value-size 100] [--knob NAME=VALUE]...
                       [--page-cache-mb N]

For each key count (in millions), loads a new node that uses default settings except
that it does not sync before replying. Then measures:

- puts from 64 clients for twenty seconds, and the peak memory up to then;
- latency at a third of that rate for 35 seconds, which include flushes and a checkpoint;
- the longest request after a kill -9 and restart, with 64 clients running gets and puts;
- the time until the Merkle trees are ready after a kill -9 and an idle restart;
- a clean stop and start.

Ten million 100-byte values need about five minutes and 3 GB in TMPDIR.
"""

import argparse
import json
import os
import signal
import subprocess
import threading
import time
from typing import Any

import checkout  # noqa: F401
from tests.harness.cluster import BIN, start_cluster, wait_until
from tests.harness.resources import memory_mb

KEYSPACES = {"default": {"policy": "lww"}}
RECORD_FILES = ["data.*", "run.*", "log.*"]
CLIENTS = 64
RUN_SECONDS = 20
LATENCY_SECONDS = 35
PATIENCE_SECONDS = 3600

COLUMNS = [
    ("million keys", "{:.1f}"),
    ("loaded/s", "{:,.0f}"),
    ("puts/s", "{:,.0f}"),
    ("p50 ms", "{:.2f}"),
    ("p99 ms", "{:.2f}"),
    ("memory MB", "{:,.0f}"),
    ("disk B/key", "{:,.0f}"),
    ("killed: ready s", "{:.1f}"),
    ("longest wait ms", "{:,.0f}"),
    ("failed", "{:,.0f}"),
    ("trees ready s", "{:.1f}"),
    ("stop s", "{:.1f}"),
    ("start s", "{:.1f}"),
]


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--keys", default="1,3,10", help="millions, separated by commas")
    parser.add_argument("--value-size", type=int, default=100, help="bytes")
    parser.add_argument("--knob", action="append", default=[], metavar="NAME=VALUE")
    parser.add_argument(
        "--page-cache-mb", type=int, default=0,
        help="evict the node's files from the page cache whenever it has moved this much",
    )
    return parser.parse_args()


def limit_page_cache(node: Any, megabytes: int, done: threading.Event) -> None:
    """This needs no control group, and so no privileges."""
    evicted_at = 0
    while not done.wait(0.05):
        try:
            with open(f"/proc/{node.process.pid}/io") as io:
                counts = dict(line.split(":") for line in io)
            moved = int(counts["read_bytes"]) + int(counts["write_bytes"])
            if abs(moved - evicted_at) >= megabytes << 20:
                for path in node.data.glob("*.wt"):
                    with open(path, "rb") as file:
                        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
                evicted_at = moved
        except (OSError, AttributeError):
            # The node is restarting, or a merge has removed the file.
            continue


def bench(node: Any, keys: int, size: int, *options: str) -> Any:
    done = subprocess.run(
        [str(BIN / "covey-bench"), "--json", "--node", node.address, "--keys", str(keys)]
        + ["--value-size", str(size), "--distribution", "uniform", "--warm-up-s", "0", *options],
        stdout=subprocess.PIPE, check=False,
    )
    return json.loads(done.stdout)


def seconds_until_ready(node: Any) -> float:
    began = time.monotonic()
    node.start()
    wait_until(lambda: node.is_ready() or node.ended_by_itself(), PATIENCE_SECONDS, "the start")
    if node.ended_by_itself():
        raise AssertionError(node.log_text()[-2000:])
    return time.monotonic() - began


def seconds_until_compared(cluster: Any) -> float:
    """Until the node has read what it needs to be compared with others."""
    began = time.monotonic()

    def ready() -> bool:
        status = cluster.status("n1")
        return status is not None and status["statistics"]["trees.unready_slots"] == 0

    wait_until(ready, PATIENCE_SECONDS, "the trees")
    return time.monotonic() - began


def seconds_to_stop(node: Any) -> float:
    began = time.monotonic()
    node.signal(signal.SIGTERM)
    process, node.process = node.process, None
    process.wait(PATIENCE_SECONDS)
    return time.monotonic() - began


def measure(keys: int, size: int, knobs: dict[str, str], page_cache_mb: int) -> list[float]:
    cluster = start_cluster(1, KEYSPACES, {"storage.durability": "periodic"} | knobs)
    node = cluster["n1"]
    clients = ["--clients", str(CLIENTS), "--duration-s", str(RUN_SECONDS)]
    done = threading.Event()
    if page_cache_mb:
        threading.Thread(target=limit_page_cache, args=(node, page_cache_mb, done)).start()
    try:
        load = bench(node, keys, size, "--load", "--duration-s", "0", "--clients", "256")["load"]
        puts = bench(node, keys, size, "--workload", "W", *clients)["run"]
        memory = memory_mb(node)
        paced = bench(
            node, keys, size, "--workload", "W", "--rate", str(puts["throughput"] / 3),
            "--duration-s", str(LATENCY_SECONDS),
        )["run"]["latency_ms"]["all"]
        node.kill()
        killed = seconds_until_ready(node)
        run = bench(node, keys, size, "--workload", "A", *clients)["run"]
        node.kill()
        seconds_until_ready(node)
        compared = seconds_until_compared(cluster)
        stop = seconds_to_stop(node)
        disk = sum(x.stat().st_size for kind in RECORD_FILES for x in node.data.glob(kind))
        start = seconds_until_ready(node)
    finally:
        done.set()
        cluster.close()
    return [
        keys / 1e6, load["throughput"], puts["throughput"], paced["p50"], paced["p99"],
        memory, disk / keys, killed,
        run["latency_ms"]["all"]["max"], run["error_count"], compared, stop, start,
    ]


def main() -> None:
    asked = arguments()
    knobs = dict(knob.split("=", 1) for knob in asked.knob)
    print(" | ".join(name for name, _ in COLUMNS), flush=True)
    for millions in asked.keys.split(","):
        row = measure(int(float(millions) * 1e6), asked.value_size, knobs, asked.page_cache_mb)
        cells = (form.format(x).rjust(len(name)) for (name, form), x in zip(COLUMNS, row))
        print(" | ".join(cells), flush=True)


if __name__ == "__main__":
    main()
