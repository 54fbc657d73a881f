#!/usr/bin/env python3
"""Counts false failure detections in a five-node cluster while all CPUs are saturated.

usage: bench/busy.py [--minutes 10] [--burners N] [--nodes 5] [--knob NAME=VALUE]...

Burners are busy-loop processes with the same priority as the nodes, two per CPU by
default. Every 20 s, prints the highest per-node counts of suspected members, failure
reports, members marked down and local pauses. All but the pauses should stay at 0.
Exits with 1 if a node was marked down.
"""

import argparse
import multiprocessing
import os
import sys
import time
from typing import Any

from nodes import start_cluster

COUNTED = ("suspects", "accusations", "downs", "pauses")
STEP_SECONDS = 20


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--minutes", type=float, default=10)
    parser.add_argument("--burners", type=int, default=2 * (os.cpu_count() or 1))
    parser.add_argument("--nodes", type=int, default=5)
    parser.add_argument("--knob", action="append", default=[], metavar="NAME=VALUE")
    return parser.parse_args()


def burn(until: float) -> None:
    while time.monotonic() < until:
        for _ in range(100_000):
            pass


def counts(cluster: Any) -> dict[str, int]:
    """The most that any node has counted, of those that answered."""
    most = dict.fromkeys(COUNTED, 0)
    for node in cluster:
        status = cluster.status(node.name)
        for name in COUNTED if status else ():
            most[name] = max(most[name], status["statistics"][f"members.{name}"])
    return most


def main() -> None:
    asked = arguments()
    cluster = start_cluster(asked.nodes, knobs=dict(x.split("=", 1) for x in asked.knob))
    until = time.monotonic() + asked.minutes * 60
    burners = [
        multiprocessing.Process(target=burn, args=(until,), daemon=True)
        for _ in range(asked.burners)
    ]
    most: dict[str, int] = {}
    try:
        for burner in burners:
            burner.start()
        while time.monotonic() < until:
            time.sleep(min(STEP_SECONDS, max(until - time.monotonic(), 0)))
            most = counts(cluster)
            left = max(until - time.monotonic(), 0)
            told = ", ".join(f"{name} {n}" for name, n in most.items())
            print(f"{left:4.0f} s left, load {os.getloadavg()[0]:.1f}: {told}", flush=True)
    finally:
        for burner in burners:
            burner.kill()
        cluster.close()
    sys.exit(1 if most.get("downs") else 0)


if __name__ == "__main__":
    main()
