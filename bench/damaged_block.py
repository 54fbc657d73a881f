#!/usr/bin/env python3
"""Measures the repair of one damaged block on three nodes.

Each node has a different damaged key, so that a leader is among them. One client on each node
reads those keys and another writes, until the blocks that the reads have met are repaired.
"""

import argparse
import contextlib
import time

import checkout  # noqa: F401
from regions import Request, running
from sick_node import started, writer
from tables import Table
from tests.harness import sorted_runs
from tests.harness.cluster import Cluster, wait_until
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection
from tests.harness.sorted_runs import cold_value

WAIT_SECONDS = 600


def reader(cleanup: contextlib.ExitStack, port: int, numbers: list[int]) -> Request:
    connection = cleanup.enter_context(Connection(port, WAIT_SECONDS))
    return lambda: all(connection.run(["GET", f"cold:{x}"]) == cold_value(x) for x in numbers)


def measure(table: Table, policy: str, megabytes: int) -> None:
    cluster = Cluster(3, {"default": {"policy": policy}})
    ports = list(with_redis(cluster, **sorted_runs.SMALL_CACHE).values())
    keys = megabytes * 1_000_000 // len(cold_value(0))

    def total(statistic: str) -> int:
        return sum(int(cluster.statistic(x.name, statistic)) for x in cluster)

    with started(cluster), contextlib.ExitStack() as cleanup:
        print(f"Storing {megabytes} MB with the policy {policy}", flush=True)
        for first in range(0, keys, 10_000):
            numbers = range(first, min(keys, first + 10_000))
            sorted_runs.run_all(ports[0], (["SET", f"cold:{i}", cold_value(i)] for i in numbers))
        wait_until(lambda: total("engine.pending_compactions") == 0, WAIT_SECONDS, "merges end")
        damaged = [keys // 8, keys // 4, keys // 2]
        for node, number in zip(cluster, damaged):
            sorted_runs.damage_cold_key(node, number)
        requests = [writer(cleanup, x) for x in ports]
        requests += [reader(cleanup, x, damaged) for x in ports]
        with running(requests, 0.005) as samples:
            wait_until(lambda: total("damage.repaired_ranges"), WAIT_SECONDS, "a repair")
            wait_until(lambda: not total("engine.damaged_ranges"), WAIT_SECONDS, "all repairs")
            time.sleep(2)
        repaired = sum(bool(cluster.statistic(x.name, "damage.repaired_ranges")) for x in cluster)
        table.add(policy, f"{repaired}", f"{total('damage.fetched_bytes') / repaired / 1000:.0f}",
                  f"{1000 * max(x.end - x.start for x in samples):.0f}",
                  f"{sum(not x.succeeded for x in samples)}", samples=len(samples))


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--megabytes", type=int, default=1000, help="of values; at least 100")
    asked = parser.parse_args()
    if asked.megabytes < 100:
        parser.error("--megabytes must be at least 100")
    table = Table(["Policy", "Repaired blocks", "Fetched per block, kB", "Longest request, ms",
                   "Failed requests"])
    for policy in "linearizable", "lww":
        measure(table, policy, asked.megabytes)
    print(table)


if __name__ == "__main__":
    main()
