#!/usr/bin/env python3
"""Measures a fresh cluster on this machine with covey-bench.

usage: bench/cluster.py [--nodes 3] [--knob NAME=VALUE]... [--json | --profile]
                        [-- 'COVEY-BENCH OPTIONS'...]

Starts nodes on loopback with their default settings (fsync, replication 3) in
a temporary directory under TMPDIR. Runs covey-bench once per option list, prints
a row for each and stops the nodes. The default lists are those in bench/README.md.
The keyspace "default" uses the lww policy, so blind updates create no siblings;
the keyspace "siblings" keeps them.
"""

import argparse
import json
import shlex
import subprocess
import sys
import tempfile
from typing import Any

import checkout  # noqa: F401
from tests.harness.cluster import BIN, start_cluster

KEYSPACES = {"default": {"policy": "lww"}, "siblings": {"policy": "siblings"}}

SHORT = "--duration-s 3 --distribution uniform --consistency QUORUM"
STANDARD = [
    "--load --duration-s 0 --consistency QUORUM",
    f"{SHORT} --workload W --clients 64",
    f"{SHORT} --workload C --clients 64",
    f"{SHORT} --workload A --clients 64",
    f"{SHORT} --workload W --clients 1",
    f"{SHORT} --workload C --clients 1",
]

COLUMNS = [
    ("ops/s", 8, 0),
    ("p50", 8, 3),
    ("p99", 8, 3),
    ("p99.9", 8, 3),
    ("max", 9, 3),
    ("errors", 7, 0),
    ("servers", 8, 4),
    ("client", 8, 4),
    ("switches", 9, 1),
    ("others", 7, 2),
]


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--knob", action="append", default=[], metavar="NAME=VALUE")
    parser.add_argument("--json", action="store_true", help="print one JSON object per run")
    parser.add_argument(
        "--profile", action="store_true", help="profile node CPU time by library (linux-perf)"
    )
    parser.add_argument("lists", nargs="*", metavar="OPTIONS")
    return parser.parse_args()


def pids_of(cluster: Any) -> str:
    return ",".join(str(node.process.pid) for node in cluster)


def profile(cluster: Any, options: str) -> None:
    """Prints the shares of the nodes' processor time that the kernel and libraries take."""
    bench = [str(BIN / "covey-bench"), "--node", cluster.addresses(), *shlex.split(options)]
    with tempfile.NamedTemporaryFile(prefix="covey-perf-") as samples:
        record = ["perf", "record", "-q", "-e", "cpu-clock", "-F", "499", "-o", samples.name]
        subprocess.run(
            [*record, "-p", pids_of(cluster), "--", *bench], stdout=subprocess.DEVNULL, check=True
        )
        report = ["perf", "report", "-i", samples.name, "--stdio", "--sort", "dso"]
        shares = subprocess.run(
            [*report, "--percent-limit", "1"], stdout=subprocess.PIPE, text=True, check=True
        )
    lines = [line for line in shares.stdout.splitlines() if line and not line.startswith("#")]
    print("\n".join([options, *lines]), flush=True)


def measure(cluster: Any, options: str) -> Any:
    """Runs covey-bench once; its report, or an exit if there is none."""
    command = [str(BIN / "covey-bench"), "--json", "--node", cluster.addresses()]
    done = subprocess.run(
        [*command, "--pids", pids_of(cluster), *shlex.split(options)],
        stdout=subprocess.PIPE,
    )
    # An exit code other than 0 with a report means errors: the row counts them.
    if not done.stdout:
        sys.exit(f"cluster: covey-bench {options}: exit code {done.returncode}")
    return json.loads(done.stdout)


def row(options: str, phase: Any) -> str:
    latency, cpu = phase["latency_ms"]["all"], phase["cpu"]
    values = [
        phase["throughput"],
        latency["p50"],
        latency["p99"],
        latency["p99.9"],
        latency["max"],
        phase["error_count"],
        cpu["servers_s_per_1000_operations"],
        cpu["own_s_per_1000_operations"],
        cpu["context_switches_per_operation"],
        cpu["other_cores"],
    ]
    cells = [
        f"{'-':>{width}}" if value is None else f"{value:{width}.{digits}f}"
        for value, (_, width, digits) in zip(values, COLUMNS)
    ]
    return " ".join(cells) + f"  {options}"


def main() -> None:
    asked = arguments()
    knobs = dict(knob.split("=", 1) for knob in asked.knob)
    cluster = start_cluster(asked.nodes, KEYSPACES, knobs)
    try:
        if not (asked.json or asked.profile):
            print("latencies in ms, CPU in seconds per 1,000 operations, others in cores")
            print(" ".join(f"{name:>{width}}" for name, width, _ in COLUMNS) + "  options")
        for options in asked.lists or STANDARD:
            if asked.profile:
                profile(cluster, options)
                continue
            report = measure(cluster, options)
            if asked.json:
                print(json.dumps(report), flush=True)
                continue
            for phase in (report["load"], report["run"]):
                if phase:
                    print(row(options, phase), flush=True)
    finally:
        cluster.terminate_all()
        cluster.close()


if __name__ == "__main__":
    main()
