#!/usr/bin/env python3
"""Measures what a sick node, or a large value, costs the other clients of three nodes.

faults: one client writes through each of the two healthy nodes, in a new cluster for each row.
Proxies carry the links. The median of the fault is taken from 10 s after its start.

large: one client writes a small key through each node, while another keyspace gets large SETs.
"""

import argparse
import contextlib
import itertools
import os
import statistics
import time
from collections.abc import Iterator
from typing import Any

import checkout  # noqa: F401
from regions import Request, Sample, median_ms, running
from tables import Table
from tests.harness.cluster import Cluster, wait_until
from tests.harness.failover import WAIT_SECONDS, FailoverCluster
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection

FAULTS = "hung disk", "slow disk", "slow network", "flapping line"
SETTLING_SECONDS = 10
MAX_PAUSE_S = 0.02
LARGE_BYTES = 16_000_000


@contextlib.contextmanager
def started(cluster: Any) -> Iterator[None]:
    try:
        cluster.start()
        yield
    finally:
        cluster.kill_all()
        cluster.close()


def writer(cleanup: contextlib.ExitStack, port: int) -> Request:
    connection = cleanup.enter_context(Connection(port, WAIT_SECONDS))
    return lambda: bool(connection.run(["SET", f"key{port}", "value"]) == "+OK")


def longest_pause(samples: list[Sample]) -> float:
    return max(y - x for x, y in itertools.pairwise(z.end for z in samples if z.succeeded))


def suffer(cluster: FailoverCluster, node: Any, fault: str, seconds: float) -> None:
    pairs = [x for x in cluster.links.flows if node.name in x]
    if fault == "slow network":
        cluster.links.slow(0.35, *pairs)
    elif fault != "flapping line":
        (cluster.home / f"{node.name} {fault}").touch()
    for cycle in range(round(seconds / 5)):
        if fault == "flapping line":
            cluster.links.change(pairs, "cut", cycle % 2 == 0)
        time.sleep(5)


def measure_fault(table: Table, fault: str, leads: bool, seconds: float) -> None:
    cluster = FailoverCluster()
    for node in cluster:
        node.environment["COVEY_CHAOS_STALL"] = str(cluster.home / f"{node.name} hung disk")
        node.environment["COVEY_CHAOS_SLOW"] = str(cluster.home / f"{node.name} slow disk")
    with started(cluster), contextlib.ExitStack() as cleanup:
        # The first leader may still hand over to the preferred one.
        time.sleep(5)
        others = cluster.leader_first()
        victim = others.pop(0 if leads else -1)

        def term() -> int:
            return int(cluster.status(others[0].name)["partitions"][0]["term"])

        writes = [writer(cleanup, cluster.ports[x.name]) for x in others]
        healthy_ms, first_term = median_ms(writes, 5, MAX_PAUSE_S), term()
        with running(writes, MAX_PAUSE_S) as samples:
            time.sleep(1)
            settled = time.monotonic() + SETTLING_SECONDS
            suffer(cluster, victim, fault, seconds)
        elections = term() - first_term
    sick_ms = 1000 * statistics.median(x.end - x.start for x in samples if x.start > settled)
    table.add(fault, "Leader" if leads else "Follower", f"{longest_pause(samples):.1f}",
              f"{sum(not x.succeeded for x in samples)}", f"{sick_ms / healthy_ms:.2f}",
              f"{elections}", samples=[healthy_ms, sick_ms])


def measure_large_values(rounds: int) -> Table:
    keyspaces = {name: {"policy": "linearizable"} for name in ("default", "large")}
    cluster = Cluster(3, keyspaces, {"limits.value-bytes": LARGE_BYTES})
    ports = list(with_redis(cluster, **{"redis.databases": '["default", "large"]'}).values())
    table = Table(["Load in another keyspace", "Longest wait, median of the rounds, ms",
                   "Worst round, ms", "Failed requests"])
    with started(cluster), contextlib.ExitStack() as cleanup:
        writes = [writer(cleanup, x) for x in ports]
        large = cleanup.enter_context(Connection(ports[0], WAIT_SECONDS))
        large.run(["SELECT", 1])
        wait_until(lambda: all(x() for x in writes) and large.run(["SET", "key", ""]) == "+OK",
                   WAIT_SECONDS, "both keyspaces serve")
        for name, size in ("None", 0), ("A SET of 16 MB", LARGE_BYTES):
            waits, failed = [], 0
            for value in map(os.urandom, [size] * rounds):
                with running(writes, 0.004) as samples:
                    failed += large.run(["SET", "key", value]) != "+OK"
                    time.sleep(3)
                waits.append(1000 * max(x.end - x.start for x in samples))
                failed += sum(not x.succeeded for x in samples)
            table.add(name, f"{statistics.median(waits):.0f}", f"{max(waits):.0f}", f"{failed}",
                      samples=waits)
    return table


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--only", choices=["faults", "large"])
    parser.add_argument("--seconds", type=float, default=60, help="of each fault; at least 15")
    parser.add_argument("--rounds", type=int, default=5, help="of the large SET")
    asked = parser.parse_args()
    if asked.seconds < SETTLING_SECONDS + 5:
        parser.error("--seconds must be at least 15")
    if asked.only != "large":
        table = Table(["Fault", "Sick node", "Longest pause, s", "Failed requests",
                       "Median write, relative to healthy", "Elections"])
        for fault, leads in itertools.product(FAULTS, (True, False)):
            print(f"Measuring a {fault} at a {'leader' if leads else 'follower'}", flush=True)
            measure_fault(table, fault, leads, asked.seconds)
        print(table, end="\n\n", flush=True)
    if asked.only != "faults":
        print(measure_large_values(asked.rounds))


if __name__ == "__main__":
    main()
