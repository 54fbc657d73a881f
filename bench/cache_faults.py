#!/usr/bin/env python3
"""Counts the stale and the surviving items of applications when a cache server fails.

With the sharding `client`, the applications list three covey nodes, or three memcached servers.
With `cluster`, they have one address: HAProxy in front of three nodes, or one memcached server.
tests/harness/cache_faults.py describes what their two processes do.

The time is from the fault until a surviving covey node can store every key.
Exit code 1: covey left an application more stale items than memcached.
"""

import argparse
import itertools
import sys

import checkout  # noqa: F401
from tables import Table
from tests.harness.cache_apps import APPLICATIONS
from tests.harness.cache_faults import FAULTS, MARKERS, covey_nodes, memcached_servers, run_fault


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--faults", nargs="+", choices=FAULTS, default=FAULTS)
    options = parser.parse_args()
    table, is_worse = Table(["Fault", "Sharding", *APPLICATIONS, "Items kept", "Seconds"]), False
    for fault, sharding in itertools.product(options.faults, ("cluster", "client")):
        print(f"{fault} with the sharding {sharding}", file=sys.stderr)
        with covey_nodes(sharding) as servers:
            ours = run_fault(servers, fault)
        # With the same ports, the libraries send each key to the same server.
        with memcached_servers(servers.ports) as servers:
            theirs = run_fault(servers, fault)
        pairs = [(len(ours.stale[x]), len(theirs.stale[x])) for x in APPLICATIONS]
        is_worse = is_worse or any(x > y for x, y in pairs)
        stored = len(MARKERS) * len(servers.ports)
        table.add(
            fault,
            sharding,
            *(f"{x} / {y}" for x, y in pairs),
            f"{len(ours.kept) / stored:.0%} / {len(theirs.kept) / stored:.0%}",
            f"{ours.failover_seconds:.1f}",
            samples=pairs,
        )
    print("Stale items with covey / with memcached", table, sep="\n")
    return int(is_worse)


if __name__ == "__main__":
    sys.exit(main())
