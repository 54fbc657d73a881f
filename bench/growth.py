#!/usr/bin/env python3
"""Measures how one node's resource use and restart time grow with the number of keys.

usage: bench/growth.py [--keys 1,3,10] [--value-size 100] [--knob NAME=VALUE]...

For each key count (in millions), loads a new node that uses default settings except
that it does not sync before replying. Then measures:

- puts from 64 clients for ten seconds;
- the longest request after a kill -9 and restart, with 64 clients running gets and puts;
- the time until the Merkle trees are ready after a kill -9 and an idle restart;
- a clean stop and start.

Ten million 100-byte values need about ten minutes and 5 GB in TMPDIR.
"""

import argparse
import json
import signal
import subprocess
import time
from typing import Any

from nodes import BIN, start_cluster, wait_until

KEYSPACES = {"default": {"policy": "lww"}}
CLIENTS = 64
RUN_SECONDS = 10
PATIENCE_SECONDS = 3600

COLUMNS = [
    ("million keys", "{:.1f}"),
    ("loaded/s", "{:,.0f}"),
    ("puts/s", "{:,.0f}"),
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
    return parser.parse_args()


def bench(node: Any, keys: int, size: int, *options: str) -> Any:
    done = subprocess.run(
        [str(BIN / "covey-bench"), "--json", "--node", node.address, "--keys", str(keys)]
        + ["--value-size", str(size), "--distribution", "uniform", "--warm-up-s", "0", *options],
        stdout=subprocess.PIPE, check=False,
    )
    return json.loads(done.stdout)


def memory_mb(node: Any) -> float:
    with open(f"/proc/{node.process.pid}/status") as status:
        lines = dict(line.split(":", 1) for line in status)
    return int(lines["VmRSS"].split()[0]) / 1024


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


def measure(keys: int, size: int, knobs: dict[str, str]) -> list[float]:
    cluster = start_cluster(1, KEYSPACES, {"storage.durability": "periodic"} | knobs)
    node = cluster["n1"]
    clients = ["--clients", str(CLIENTS), "--duration-s", str(RUN_SECONDS)]
    try:
        load = bench(node, keys, size, "--load", "--duration-s", "0", "--clients", "256")["load"]
        puts = bench(node, keys, size, "--workload", "W", *clients)["run"]
        memory = memory_mb(node)
        node.kill()
        killed = seconds_until_ready(node)
        run = bench(node, keys, size, "--workload", "A", *clients)["run"]
        node.kill()
        seconds_until_ready(node)
        compared = seconds_until_compared(cluster)
        stop = seconds_to_stop(node)
        disk = sum(x.stat().st_size for x in node.data.glob("data.*"))
        start = seconds_until_ready(node)
    finally:
        cluster.close()
    return [
        keys / 1e6, load["throughput"], puts["throughput"], memory, disk / keys, killed,
        run["latency_ms"]["all"]["max"], run["error_count"], compared, stop, start,
    ]


def main() -> None:
    asked = arguments()
    knobs = dict(knob.split("=", 1) for knob in asked.knob)
    print(" | ".join(name for name, _ in COLUMNS), flush=True)
    for millions in asked.keys.split(","):
        row = measure(int(float(millions) * 1e6), asked.value_size, knobs)
        cells = (form.format(x).rjust(len(name)) for (name, form), x in zip(COLUMNS, row))
        print(" | ".join(cells), flush=True)


if __name__ == "__main__":
    main()
