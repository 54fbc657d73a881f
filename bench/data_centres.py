#!/usr/bin/env python3
"""Measures the cost of a LOCAL_QUORUM put with one, two and three data centres of three nodes.

usage: bench/data_centres.py [--rounds N] [--rate N] [--seconds N]

Each data centre has three replicas, all on this machine. WAN latency is not simulated,
because these puts do not wait for remote replicas. Sends 1,000-byte puts at a fixed rate
to one data centre. Prints p50 latency, total node CPU time per put and cross-data-centre
bytes per put, from the round with the lowest CPU time.
"""

import argparse
import json
import subprocess
from typing import Any

from nodes import BIN, Cluster, process_tests
from tls_price import cpu_seconds

spread = process_tests("centres").spread
SIZE = 3


def far_bytes(cluster: Any) -> int:
    return sum(int(cluster.statistic(x.name, "links.far_bytes_sent")) for x in cluster)


def measure(centres: int, given: argparse.Namespace) -> dict[str, float]:
    replication = ",".join(f"dc{i + 1}:{SIZE}" for i in range(centres))
    cluster = Cluster(centres * SIZE, {"default": {"policy": "lww", "replication": replication}})
    try:
        spread(cluster, SIZE)
        cluster.start()
        cluster.wait_until_whole()
        load = [BIN / "covey-bench", "--node", cluster.addresses("n1", "n2", "n3"), "--json"]
        load += ["--consistency", "LOCAL_QUORUM", "--workload", "W", "--value-size", "1000"]
        load += ["--rate", str(given.rate), "--duration-s", str(given.seconds), "--warm-up-s", "0"]
        before = cpu_seconds(cluster), far_bytes(cluster)
        done = subprocess.run(load, capture_output=True, check=True)
        cpu, far = cpu_seconds(cluster) - before[0], far_bytes(cluster) - before[1]
        run = json.loads(done.stdout)["run"]
        puts = run["operations"]
        return {
            "p50 ms": run["latency_ms"]["all"]["p50"],
            "CPU us/put": cpu / puts * 1e6,
            "cross-DC bytes/put": far / puts,
        }
    finally:
        cluster.close()


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--rate", type=int, default=500)
    parser.add_argument("--seconds", type=int, default=10)
    given = parser.parse_args()
    for centres in 1, 2, 3:
        rounds = [measure(centres, given) for _ in range(given.rounds)]
        best = min(rounds, key=lambda x: x["CPU us/put"])
        shown = "  ".join(f"{name} {value:7.2f}" for name, value in best.items())
        print(f"{centres} data centres  {shown}", flush=True)


if __name__ == "__main__":
    main()
