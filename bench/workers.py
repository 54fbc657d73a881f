#!/usr/bin/env python3
"""Measures how a node uses its workers. Needs redis-benchmark.

usage: bench/workers.py [--rounds N] [--requests N] [--baseline DIR] [speedup] [threads]

speedup: one node under pipelined load, with one worker and with two, in
alternating runs. With --baseline, also the coveyd in DIR, a build without workers.
threads: three nodes with eight workers each and TLS between them. Prints the
busiest threads' shares of their node's CPU time.
"""

import argparse
import collections
import json
import pathlib
import statistics
import subprocess
import time
from typing import Any

from nodes import PORT_POOL, Certificates, Cluster

PIPELINED = ["-c", "48", "-P", "16"]
UNPIPELINED = ["-c", "64"]
LOADS = {
    "SET, pipelined": ["-t", "set", *PIPELINED],
    "GET, pipelined": ["-t", "get", *PIPELINED],
    "SET": ["-t", "set", *UNPIPELINED],
}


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


def load(node: Any, arguments: list[str], requests: int) -> "subprocess.Popen[bytes]":
    command = ["redis-benchmark", "-h", "127.0.0.1", "-p", str(node.knobs["redis.port"]), "-q"]
    command += ["-r", "100000", "-d", "100", "-n", str(requests), *arguments]
    return subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def finish(loads: "list[subprocess.Popen[bytes]]") -> None:
    if any([x.wait(timeout=600) for x in loads]):
        raise SystemExit("redis-benchmark failed; run it by hand to see the error")


def thread_micros(node: Any) -> "collections.Counter[str]":
    """CPU time in microseconds, by thread name and ID."""
    result: "collections.Counter[str]" = collections.Counter()
    for task in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir():
        name = f"{(task / 'comm').read_text().strip()}#{task.name}"
        result[name] = int((task / "schedstat").read_text().split()[0]) // 1000
    return result


def requests_for(arguments: list[str], requests: int) -> int:
    return requests if "-P" in arguments else requests // 4


def speedup(given: argparse.Namespace) -> None:
    setups = {"1 worker": (1, ""), "2 workers": (2, "")}
    if given.baseline:
        setups["baseline"] = 1, str(pathlib.Path(given.baseline) / "coveyd")
    rates = collections.defaultdict(list)
    costs = collections.defaultdict(list)
    for number in range(given.rounds):
        print(f"round {number + 1} of {given.rounds}", flush=True)
        for setup, (workers, program) in setups.items():
            cluster = start(1, workers, program=program)
            try:
                for name, arguments in LOADS.items():
                    count = requests_for(arguments, given.requests)
                    before, began = thread_micros(cluster["n1"]), time.monotonic()
                    finish([load(cluster["n1"], arguments, count)])
                    rates[name, setup].append(count / (time.monotonic() - began))
                    used = thread_micros(cluster["n1"]) - before
                    costs[name, setup].append(sum(used.values()) / count)
            finally:
                cluster.close()
    for name in LOADS:
        for setup in setups:
            ratios = sorted(x / y for x, y in zip(rates[name, setup], rates[name, "1 worker"]))
            print(
                f"{name:15} {setup:10} {statistics.median(rates[name, setup]):8.0f}/s"
                f" {statistics.median(costs[name, setup]):6.1f} us of CPU"
                f" {statistics.median(ratios):5.2f} ({ratios[0]:.2f}-{ratios[-1]:.2f}) of 1 worker"
            )


def threads(given: argparse.Namespace) -> None:
    certificates = Certificates(only_good=True)
    cluster = start(3, 8, certificates)
    try:
        files = "--cert", "client.crt", "--key", "client.key", "--cacert", "ca.crt"
        tls = ["--tls", *(x if x.startswith("--") else certificates.path(x) for x in files)]
        for name, arguments in LOADS.items():
            before = {x.name: thread_micros(x) for x in cluster}
            count = requests_for(arguments, given.requests) // 10
            finish([load(x, [*arguments, *tls], count) for x in cluster])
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
    parts = {"speedup": speedup, "threads": threads}
    parser.add_argument("parts", nargs="*", default=list(parts))
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--requests", type=int, default=500_000)
    parser.add_argument("--baseline", metavar="DIR")
    given = parser.parse_args()
    if unknown := set(given.parts) - set(parts):
        parser.error(f"{unknown.pop()} is not one of: {', '.join(parts)}")
    for part in given.parts:
        parts[part](given)


if __name__ == "__main__":
    main()
