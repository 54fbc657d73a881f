#!/usr/bin/env python3
"""Measures rebalancing speed and its effect on request latency when a node joins.

usage: bench/moves.py [--rate 1000] [--keys 1000000] [--value-size 100] [--nodes 3]
                      [--seconds 10] [--knob NAME=VALUE]...

Loads data into new nodes on loopback with default settings. Then adds a node under a
fixed-rate load of 50% gets and 50% puts over all keys at the default consistency level.
Prints the data copied relative to the new node's share, the copy rate, and latency before,
during and after rebalancing. `--rate 0` measures rebalancing without client load.
"""

import argparse
import datetime
import json
import re
import signal
import statistics
import subprocess
import sys
from typing import Any

from nodes import BIN, start_cluster, wait_until

KEYSPACES = {"default": {"policy": "lww"}}
BENCH = str(BIN / "covey-bench")
KEY_BYTES = 16
PATIENCE_SECONDS = 1800

BEGUN = re.compile(r"^(\S+) .*slot-mover: copying \d+ newly assigned slots", re.M)
COPIED = re.compile(r"^(\S+) .*finished copying (\d+) slots: (\d+) records, (\d+) kB", re.M)


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rate", type=int, default=1000, help="requests per second")
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--value-size", type=int, default=100)
    parser.add_argument("--nodes", type=int, default=3, help="initial number of nodes")
    parser.add_argument("--seconds", type=int, default=10, help="load duration before and after")
    parser.add_argument("--knob", action="append", default=[], metavar="NAME=VALUE")
    return parser.parse_args()


def bench(
    cluster: Any, asked: argparse.Namespace, *options: object
) -> subprocess.Popen[bytes]:
    """Begins with the nodes that were there first; the client finds the new one."""
    nodes = cluster.addresses(*[f"n{i + 1}" for i in range(asked.nodes)])
    pids = ",".join(str(x.process.pid) for x in cluster)
    return subprocess.Popen(
        [BENCH, "--json", "--node", nodes, "--pids", pids, "--keys", str(asked.keys)]
        + ["--value-size", str(asked.value_size), *map(str, options)],
        stdout=subprocess.PIPE,
    )


def load(cluster: Any, asked: argparse.Namespace, seconds: int) -> subprocess.Popen[bytes]:
    return bench(cluster, asked, "--workload", "A", "--distribution", "uniform", "--rate",
                 asked.rate, "--duration-s", seconds, "--warm-up-s", 0)


def print_load(name: str, running: subprocess.Popen[bytes]) -> tuple[float, float]:
    """Waits for a load; returns its p99, and that of the second in the middle of all."""
    run = json.loads(running.communicate()[0])["run"]
    latency = run["latency_ms"]["all"]
    usual = statistics.median(x["p99_ms"] for x in run["series"])
    print(f"{name}: {run['seconds']:.0f} s, {run['operations']} answered, {run['error_count']}"
          f" failed, p50 {latency['p50']:.2f} ms, p99 {latency['p99']:.2f} ms,"
          f" {usual:.2f} ms in the median second,"
          f" {run['cpu']['other_cores']:.1f} cores used by other processes", flush=True)
    return latency["p99"], usual


def seconds_since_1970(text: str) -> float:
    return datetime.datetime.fromisoformat(text).timestamp()


def wait_until_joined(joiner: Any) -> None:
    """Reads its log: asking the nodes would cost what the load is to show."""

    def is_up() -> bool:
        if joiner.ended_by_itself():
            raise AssertionError(f"{joiner.name} exited unexpectedly")
        return bool(re.search(rf"epoch \S+: member {joiner.name} is up", joiner.log_text()))

    wait_until(is_up, PATIENCE_SECONDS, f"{joiner.name} has its slots")


def found_in_log(pattern: re.Pattern[str], node: Any) -> tuple[str, ...]:
    found = pattern.search(node.log_text())
    if not found:
        raise AssertionError(f"{node.name} did not log a rebalancing summary")
    return found.groups()


def print_copied(cluster: Any, joiner: Any, asked: argparse.Namespace) -> None:
    begun = seconds_since_1970(found_in_log(BEGUN, joiner)[0])
    at, slots, records, kilobytes = found_in_log(COPIED, joiner)
    seconds = seconds_since_1970(at) - begun
    told = cluster.status(joiner.name)["statistics"]
    home_of = told["trees.records"]
    content = home_of * (KEY_BYTES + asked.value_size) / 1e6
    copied = int(kilobytes) * 1024 / 1e6
    compared = sum(cluster.statistic(x.name, "repair.bytes_sent") for x in cluster) / 1e6
    print(f"{joiner.name} copied {records} records of {slots} slots; its share is {home_of}:"
          f" {int(records) / home_of:.3f} times its share")
    print(f"{copied:.1f} MB, for {content:.1f} MB of keys and values: {copied / content:.2f} times;"
          f" {compared:.1f} MB more for anti-entropy repair")
    print(f"{seconds:.1f} s: {copied / seconds:.1f} MB/s, {int(records) / seconds:.0f} records/s",
          flush=True)


def main() -> None:
    asked = arguments()
    cluster = start_cluster(asked.nodes, KEYSPACES, dict(x.split("=", 1) for x in asked.knob))
    running: subprocess.Popen[bytes] | None = None
    try:
        if bench(cluster, asked, "--load", "--duration-s", 0).wait() != 0:
            sys.exit("moves: the keys cannot be written")
        if asked.rate:
            before = print_load("before", load(cluster, asked, asked.seconds))
        joiner = cluster.add_joiner(f"n{asked.nodes + 1}", " ".join(cluster.nodes))
        joiner.start()
        if asked.rate:
            running = load(cluster, asked, PATIENCE_SECONDS)
        wait_until_joined(joiner)
        if running:
            running.send_signal(signal.SIGINT)
            during = print_load("during rebalancing", running)
            after = print_load("afterwards", load(cluster, asked, asked.seconds))
            for name, a, b, c in zip(("all", "the median second"), before, during, after):
                print(f"p99 of {name}: {b / a:.2f} times the baseline during rebalancing,"
                      f" and {c / a:.2f} times afterwards")
        print_copied(cluster, joiner, asked)
    finally:
        if running and running.poll() is None:
            running.kill()
            running.wait()
        cluster.close()


if __name__ == "__main__":
    main()
