#!/usr/bin/env python3
"""Counts the work behind the requests of real applications, whatever else the machine does.

usage: bench/workloads.py [--fast] [--only WORKLOAD[:LOAD],...] [--profiles DIR]

Three nodes run as the README sets them up: with all presets, TLS, access control, and the change
feed of continuous backup. Every figure is per request, and summed over the nodes. A request can be
several commands, such as a MULTI block. No timer fires, so the write-out of memtables does not
count, and neither does the third replica of a request alone. The loads are:

  leader, follower  One request at a time, through that node.
  shared            One connection to the leader sends 64 requests at once, as do the client
                    libraries that share a connection among all callers.
  beside            One request to the leader, while a write to another key waits for its sync.
  batch             48 connections to all nodes send one request each. One node runs at a time.

The counts are those of bench/counts.py, and these:

  syncs_in_row  Syncs, one after the other, before the last reply. Not divided by the requests.
  hops          Times that the request passes from one node to another before its reply.
  busiest       The instructions of the busiest node, which limit one partition on any machine.

The first pass runs natively. The second counts instructions under Valgrind.
Exits with 1 if a count is over its budget, and with 2 if it could not measure.
"""

import argparse
import contextlib
import pathlib
import shutil
import signal
import sys

from counted_nodes import fail, require_shim
from workload_cluster import WorkloadCluster
from workload_loads import LOADS, Counts, Loads
from workload_requests import WORKLOADS, keyspace_of

# A workload and a load.
Case = tuple[str, str]

# The cases are measured in this order. Lower a budget when its count falls.
BUDGETS: dict[Case, Counts] = {
    ("MULTI", "shared"): {"syncs_in_row": 2},
    ("SET+PUBLISH", "shared"): {"syncs_in_row": 2},
    ("rate-limit", "shared"): {"syncs_in_row": 2},
    ("SET", "shared"): {"syncs_in_row": 2},
    ("GET", "beside"): {"syncs_in_row": 0},
    ("SET", "leader"): {"instructions": 205_000, "syncs_in_row": 1, "hops": 2, "syscalls": 28},
    ("SET", "follower"): {"syncs_in_row": 1, "hops": 4},
    ("GET", "leader"): {"instructions": 114_000, "hops": 2, "syscalls": 13},
    ("GET", "follower"): {"instructions": 105_000, "hops": 2, "syscalls": 13},
    ("transfer", "leader"): {"syncs_in_row": 3},
    ("job-add", "follower"): {"instructions": 425_000, "peer_bytes": 3_000},
    ("job-finish", "follower"): {"instructions": 620_000, "peer_bytes": 4_100},
    ("SET", "batch"): {"instructions": 42_000, "syscalls": 4.1},
    ("GET", "batch"): {"instructions": 28_200, "syscalls": 3.1},
    ("SET-EX", "batch"): {"instructions": 58_000},
    ("HGETALL-10", "batch"): {"instructions": 55_000},
    ("ZADD", "batch"): {"instructions": 120_000, "busiest": 75_000},
    ("MULTI", "batch"): {"instructions": 80_000, "syscalls": 4.2},
    ("job-finish", "batch"): {"instructions": 322_000},
    ("PutItem", "batch"): {"instructions": 135_000},
    ("GetItem", "batch"): {"instructions": 103_000},
    ("HGETALL-used", "leader"): {"instructions": 123_000},
}
# These follow from the design, and not from the compiler or the system's libraries.
FIRM_COUNTS = "syncs_in_row", "hops", "peer_bytes"
COLUMNS = ["instructions", "busiest", "syncs_in_row", "hops", "wake_ups", "syscalls", "messages",
           "peer_bytes", "log_bytes"]


def parse_cases(text: str) -> list[Case]:
    cases = []
    for name, _, load in (x.partition(":") for x in text.split(",")):
        named = [(name, load)] if load in LOADS else [x for x in BUDGETS if x[0] == name + load]
        if name not in WORKLOADS or not named:
            raise argparse.ArgumentTypeError(
                f"give a workload that has budgets, or WORKLOAD:LOAD with one of these: "
                f"{', '.join(WORKLOADS)}")
        cases += named
    return cases


def measure(cases: list[Case], is_fast: bool, profiles: pathlib.Path | None) -> dict[Case, Counts]:
    with contextlib.ExitStack() as stack:
        cluster = WorkloadCluster(stack)
        loads = Loads(cluster, profiles)
        cluster.start()
        loads.check_round_trips()
        found = {x: loads.measure(*x) for x in cases}
        if not is_fast:
            cluster.restart_under_callgrind()
            loads.check_round_trips()
            loads.start_instrumentation({keyspace_of(name) for name, _ in cases})
            for case in cases:
                found[case] |= loads.measure(*case)
    return found


def cell(count: float | None) -> str:
    return "-" if count is None else f"{count:,.{0 if count >= 100 else 1}f}"


def print_row(title: str, cells: list[str]) -> None:
    print(" ".join([title.rjust(22), *(x.rjust(12) for x in cells)]).rstrip())


def report(found: dict[Case, Counts], only_firm: bool) -> int:
    """Prints the counts with their budgets. Returns how many counts are over budget."""
    columns = [x for x in COLUMNS if any(x in counts for counts in found.values())]
    print_row("", columns)
    over = 0
    for (name, load), counts in found.items():
        print_row(f"{name:13} {load:8}", [cell(counts.get(x)) for x in columns])
        marks = {}
        for count, budget in BUDGETS.get((name, load), {}).items():
            if count in FIRM_COUNTS or not only_firm:
                is_over = counts[count] > budget
                marks[count] = f"over {budget:,}" if is_over else f"{budget:,}"
                over += is_over
        if marks:
            print_row("budget", [marks.get(x, "") for x in columns])
    print(f"{over} counts are over budget")
    return over


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--fast", action="store_true",
                        help="omit the second pass, and check only syncs, hops and bytes")
    parser.add_argument("--only", type=parse_cases, default=list(BUDGETS),
                        help="workloads, or WORKLOAD:LOAD for one load, which needs no budget")
    parser.add_argument("--profiles", type=pathlib.Path, help="keep files for callgrind_annotate")
    options = parser.parse_args()
    if not options.fast and shutil.which("valgrind") is None:
        fail("valgrind is missing: install it")
    require_shim()
    if options.profiles:
        options.profiles.mkdir(parents=True, exist_ok=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(2))
    try:
        found = measure(options.only, options.fast, options.profiles)
    except (AssertionError, OSError, RuntimeError) as failure:
        fail(str(failure))
    return 1 if report(found, options.fast) else 0


if __name__ == "__main__":
    sys.exit(main())
