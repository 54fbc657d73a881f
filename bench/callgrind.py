#!/usr/bin/env python3
"""Counts the user-mode instructions of a request in a three-node cluster, with Valgrind.

usage: bench/callgrind.py [--policies lww,linearizable] [--requests SET,GET] [--profiles DIR]

The figure is summed over the nodes and includes their libraries. The load is that of
bench/lockstep.py, so batch sizes vary little between runs. Periodic background work is
measured on the idle cluster and subtracted. The requests put and get use the native API.
Run it on an idle machine: other work distorts the subtraction, and can cause timeouts.
"""

import argparse
import contextlib
import pathlib
import re
import shutil
import subprocess
import sys
import time
from typing import Any

from lockstep import PIPELINE, SMALL, LockstepCluster

IDLE_SECONDS = 2
# By the depth of the pipeline.
ROUNDS = {1: 64, PIPELINE: 8}


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--policies", default="lww,linearizable")
    parser.add_argument("--requests", default="SET,GET", help="also INCR, LPUSH, put and get")
    parser.add_argument("--workers", type=int, default=1)
    parser.add_argument("--profiles", type=pathlib.Path, help="keep files for callgrind_annotate")
    return parser.parse_args()


def start_under_callgrind(cluster: Any) -> None:
    # A node that has just found the others restarts itself, where Valgrind cannot follow.
    cluster.start()
    cluster.terminate_all()
    for node in cluster:
        command = ["valgrind", "-q", "--tool=callgrind", "--instr-atstart=no"]
        command += [f"--callgrind-out-file={cluster.home}/{node.name}.out", *node.command()]
        node.command = command.copy
    cluster.start()
    tell_callgrind(cluster, "instrumentation", "on")


def tell_callgrind(cluster: Any, *words: str) -> None:
    for node in cluster:
        command = ["vgdb", f"--pid={node.process.pid}", *words]
        subprocess.run(command, capture_output=True, check=True, timeout=60)


class Meter:
    """Counts from its creation."""

    def __init__(self, cluster: Any) -> None:
        self.cluster = cluster
        self.start = time.monotonic()
        tell_callgrind(cluster, "zero")

    def read(self, keep_as: pathlib.Path | None = None) -> tuple[int, float]:
        """Instructions and seconds."""
        seconds = time.monotonic() - self.start
        tell_callgrind(self.cluster, "dump")
        instructions = 0
        for dump in self.cluster.home.glob("*.out.*"):
            instructions += int(re.findall(r"^totals: (\d+)", dump.read_text(), re.M)[-1])
            if keep_as:
                shutil.copy(dump, f"{keep_as}.{dump.stem}")
            dump.unlink()
        return instructions, seconds


def measure(load: LockstepCluster, request: str, depth: int, profile: pathlib.Path | None) -> float:
    load.send(request, SMALL, PIPELINE, 4)
    meter = Meter(load.cluster)
    requests = load.send(request, SMALL, depth, ROUNDS[depth])
    instructions, seconds = meter.read(profile)
    meter = Meter(load.cluster)
    time.sleep(IDLE_SECONDS)
    idle, idle_seconds = meter.read()
    return (instructions - idle * seconds / idle_seconds) / requests


def main() -> None:
    options = arguments()
    if shutil.which("valgrind") is None:
        sys.exit("callgrind: valgrind is missing: install it")
    if options.profiles:
        options.profiles.mkdir(parents=True, exist_ok=True)
    print("|Policy|Request|Instructions|When pipelined|\n|-|-|-|-|")
    for policy in options.policies.split(","):
        with contextlib.ExitStack() as stack:
            load = LockstepCluster(stack, policy, options.workers)
            start_under_callgrind(load.cluster)
            load.connect()
            for request in options.requests.split(","):
                cells = ["", ""]
                for i, depth in enumerate([1] if request.islower() else ROUNDS):
                    profile = options.profiles and options.profiles / f"{policy}-{request}-{depth}"
                    cells[i] = f"{round(measure(load, request, depth, profile), -2):,.0f}"
                print("", policy, request, *cells, "", sep="|", flush=True)


if __name__ == "__main__":
    main()
