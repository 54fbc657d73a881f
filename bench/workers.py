#!/usr/bin/env python3
"""Measures how a node uses its workers. Needs redis-benchmark.

usage: bench/workers.py [--rounds N] [--requests N] [--baseline DIR] [speedup] [threads]

speedup: one node under load, with one worker and with two, in alternating runs.
Two independent nodes with half of the load each show the limit of the machine.
With --baseline, also the coveyd in DIR, a build without workers.
threads: three nodes with eight workers each and TLS between them. Prints the
busiest threads' shares of their node's CPU time.
"""

import argparse
import collections
import contextlib
import itertools
import json
import pathlib
import statistics
import subprocess
import time
from typing import Any

import checkout  # noqa: F401
from tables import Table, ratio_of_medians
from tests.harness.cluster import PORT_POOL, Certificates, Cluster

# Command, connections and pipeline depth.
LOADS = {
    "SET, pipelined": ("set", 48, 16),
    "GET, pipelined": ("get", 48, 16),
    "SET": ("set", 64, 1),
}
Load = tuple[str, int, int]


def start(size: int, workers: int, certificates: Any = None, program: str = "") -> Any:
    keyspaces = {"lww": {"policy": "lww", "replication": size}}
    cluster = Cluster(size, keyspaces, {} if program else {"runtime.workers": workers})
    for node in cluster:
        node.knobs["redis.port"] = PORT_POOL.take()
        node.knobs["redis.databases"] = json.dumps(["lww"])
        if certificates:
            node.knobs |= certificates.knobs(f"{node.name}.crt", f"{node.name}.key")
            cluster.options = certificates.options()
        if program:
            node.command = lambda own=node.command: [program, *own()[1:]]
    try:
        cluster.start()
    except AssertionError:
        cluster.kill_all()
        raise
    return cluster


def run_load(nodes: list[Any], load: Load, requests: int, tls: list[str]) -> None:
    """Divides the connections and requests among the nodes."""
    name, connections, depth = load
    running = []
    for node in nodes:
        command = ["redis-benchmark", "-h", "127.0.0.1", "-p", node.knobs["redis.port"], *tls]
        command += ["-q", "-r", 100_000, "-d", 100, "-t", name, "-P", depth]
        command += ["-c", connections // len(nodes), "-n", requests // len(nodes)]
        words = [str(x) for x in command]
        running.append(subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE))
    errors = [x.communicate(timeout=600)[1] for x in running]
    if any(x.returncode != 0 for x in running):
        raise SystemExit(f"redis-benchmark failed: {b''.join(errors).decode()}")


def thread_micros(node: Any) -> "collections.Counter[str]":
    """CPU time in microseconds, by thread name and ID."""
    result: "collections.Counter[str]" = collections.Counter()
    for task in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir():
        name = f"{(task / 'comm').read_text().strip()}#{task.name}"
        result[name] = int((task / "schedstat").read_text().split()[0]) // 1000
    return result


def requests_for(load: Load, requests: int) -> int:
    return requests if load[2] > 1 else requests // 4


def measure(nodes: list[Any], load: Load, requests: int) -> tuple[float, float]:
    """Requests per second, and the nodes' CPU microseconds per request."""
    before, began = [thread_micros(x) for x in nodes], time.monotonic()
    run_load(nodes, load, requests, [])
    seconds = time.monotonic() - began
    used = sum(sum((thread_micros(x) - y).values()) for x, y in zip(nodes, before))
    return requests / seconds, used / requests


def speedup(given: argparse.Namespace) -> Table:
    rates = collections.defaultdict(list)
    costs = collections.defaultdict(list)
    with contextlib.ExitStack() as stack:

        def node(workers: int, program: str = "") -> Any:
            return stack.enter_context(contextlib.closing(start(1, workers, None, program)))["n1"]

        setups = {"1 worker": [node(1)], "2 workers": [node(2)], "2 nodes": [node(1), node(1)]}
        if given.baseline:
            setups["baseline"] = [node(1, str(pathlib.Path(given.baseline) / "coveyd"))]
        for number in range(given.rounds):
            print(f"round {number + 1} of {given.rounds}", flush=True)
            for (name, load), (setup, nodes) in itertools.product(LOADS.items(), setups.items()):
                rate, cost = measure(nodes, load, requests_for(load, given.requests))
                rates[name, setup].append(rate)
                costs[name, setup].append(cost)
    table = Table(["Load", "Servers", "Requests/s", "CPU time, µs", "Ratio to 1 worker"])
    for case in itertools.product(LOADS, setups):
        ratio = ratio_of_medians(rates[case], rates[case[0], "1 worker"])
        medians = f"{statistics.median(rates[case]):,.0f}", f"{statistics.median(costs[case]):.1f}"
        table.add(*case, *medians, ratio, samples=[rates[case], costs[case]])
    return table


def threads(given: argparse.Namespace) -> None:
    certificates = Certificates(only_good=True)
    cluster = start(3, 8, certificates)
    try:
        files = "--cert", "client.crt", "--key", "client.key", "--cacert", "ca.crt"
        tls = ["--tls", *(x if x.startswith("--") else certificates.path(x) for x in files)]
        for name, load in LOADS.items():
            before = {x.name: thread_micros(x) for x in cluster}
            run_load(list(cluster), load, requests_for(load, given.requests), tls)
            for node in cluster:
                used = thread_micros(node) - before[node.name]
                total = sum(used.values())
                top = (f"{x.split('#')[0]} {us / total:.1%}" for x, us in used.most_common(3))
                print(f"{name:15} {node.name}: {', '.join(top)}", flush=True)
    finally:
        cluster.close()
        certificates.close()


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parts = {"speedup": lambda given: print(speedup(given), flush=True), "threads": threads}
    parser.add_argument("parts", nargs="*", default=list(parts))
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--requests", type=int, default=100_000)
    parser.add_argument("--baseline", metavar="DIR")
    given = parser.parse_args()
    if unknown := set(given.parts) - set(parts):
        parser.error(f"{unknown.pop()} is not one of: {', '.join(parts)}")
    for part in given.parts:
        parts[part](given)


if __name__ == "__main__":
    main()
