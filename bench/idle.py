#!/usr/bin/env python3
"""Measures what an idle node costs in a large cluster.

Starts --nodes empty nodes with runtime.idle-poll-us = 0, in a cluster that also lists --absent
members that never start. Prints the mean per node of:

  threads, RSS, CPU  from /proc/PID/stat. CPU time is meaningful on a busy machine too.
  bytes sent         from the loopback interface of a private network namespace. This includes the
                     TCP and IP headers, acknowledgements and connection attempts.
"""

import argparse
import os
import pathlib
import statistics
import subprocess
import sys
import time

import checkout  # noqa: F401
from tests.harness.cluster import wait_until
from tests.harness.large_cluster import LargeCluster
from tests.harness.resources import usage_of


def enter_network_namespace() -> None:
    """Runs this script again with a loopback interface that nothing else uses."""
    if "COVEY_OWN_NETWORK" not in os.environ:
        command = ["unshare", "--map-root-user", "--net", sys.executable, "-B", *sys.argv]
        os.execvpe(command[0], command, os.environ | {"COVEY_OWN_NETWORK": "1"})
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def loopback_bytes() -> int:
    lines = pathlib.Path("/proc/net/dev").read_text().splitlines()
    return next(int(x.partition(":")[2].split()[8]) for x in lines if x.strip().startswith("lo:"))


def measure(nodes: list, seconds: float) -> None:
    cpu_before = sum(usage_of(x).cpu_seconds for x in nodes)
    bytes_before, start = loopback_bytes(), time.monotonic()
    time.sleep(seconds)
    usage = [usage_of(x) for x in nodes]
    node_seconds = len(nodes) * (time.monotonic() - start)
    cpu_seconds = sum(x.cpu_seconds for x in usage) - cpu_before
    print(f"threads      {statistics.mean(x.threads for x in usage):.0f}")
    print(f"RSS, MB      {statistics.mean(x.rss_mb for x in usage):.0f}")
    print(f"% of a core  {100 * cpu_seconds / node_seconds:.1f}")
    print(f"kB/s sent    {(loopback_bytes() - bytes_before) / 1000 / node_seconds:.1f}")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--nodes", type=int, default=1, help="nodes to run (default: 1)")
    parser.add_argument("--absent", type=int, default=0, help="absent members (default: 0)")
    parser.add_argument("--settle", type=float, default=30, help="seconds to wait (default: 30)")
    parser.add_argument("--seconds", type=float, default=20, help="seconds measured (default: 20)")
    options = parser.parse_args()
    enter_network_namespace()
    cluster = LargeCluster(options.nodes, {"runtime.idle-poll-us": 0}, absent=options.absent)
    try:
        start = time.monotonic()
        for node in cluster:
            node.start()
        for node in cluster:
            wait_until(lambda x=node: cluster.is_linked(x), 600, f"{node.name} reaches all nodes")
        print(f"formed in    {time.monotonic() - start:.0f} s", flush=True)
        time.sleep(options.settle)
        measure(cluster.running(), options.seconds)
    finally:
        cluster.kill_all()
        cluster.close()


if __name__ == "__main__":
    main()
