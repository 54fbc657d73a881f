#!/usr/bin/env python3
"""Measures the failover of a linearizable keyspace on three local nodes.

A client increments a counter through a follower's Redis port, one request at a
time, while the leader is killed, paused or stopped. The report shows the longest wait
between two successful replies, and the number of failed requests.
"""

import argparse
import contextlib
import json
import signal
import statistics
import threading
import time
from collections.abc import Iterator
from typing import Any

import checkout  # noqa: F401
from tables import Table
from tests.harness.cluster import PORT_POOL, Cluster, wait_until
from tests.harness.resp import Connection

FAULTS = {
    "Killed with SIGKILL": signal.SIGKILL,
    "Paused": signal.SIGSTOP,
    "Stopped with SIGTERM": signal.SIGTERM,
}
WAIT_SECONDS = 120
LOAD_SECONDS = 4
SETTLE_SECONDS = 10


def partitions(cluster: Any) -> Any:
    status = cluster.covey("status", "--json")
    return json.loads(status.out)["partitions"] if status.out else []


def redis_ports(cluster: Any) -> list[int]:
    return [node.knobs["redis.port"] for node in cluster]


def wait_until_healthy(cluster: Any, count: int) -> None:
    def is_healthy() -> bool:
        return [x["state"] for x in partitions(cluster)] == ["healthy"] * count

    wait_until(is_healthy, WAIT_SECONDS, f"{count} partitions are healthy")


@contextlib.contextmanager
def linearizable_cluster(settings: dict[str, Any] | None = None) -> Iterator[Any]:
    cluster = Cluster(3, {"default": {"policy": "linearizable"} | (settings or {})})
    try:
        for node in cluster:
            node.knobs = node.knobs | {"redis.port": PORT_POOL.take()}
        cluster.start()
        wait_until_healthy(cluster, (settings or {}).get("partitions", 1))
        yield cluster
    finally:
        cluster.kill_all()
        cluster.close()


def fail_over(cluster: Any, fault: signal.Signals) -> tuple[float, int]:
    """Returns the longest wait in milliseconds and the number of failed requests."""
    wait_until_healthy(cluster, 1)
    leader = cluster[partitions(cluster)[0]["leader"]]
    follower = next(x for x in cluster if x is not leader)
    longest, failures = 0.0, 0
    with Connection(follower.knobs["redis.port"], WAIT_SECONDS) as connection:
        threading.Timer(1, leader.signal, [fault]).start()
        start = last = time.monotonic()
        while last < start + LOAD_SECONDS and time.monotonic() < start + WAIT_SECONDS:
            if connection.run(["INCR", "counter"]).startswith(":"):
                longest = max(longest, time.monotonic() - last)
                last = time.monotonic()
            else:
                failures += 1
    if fault == signal.SIGSTOP:
        leader.thaw()
    else:
        leader.wait()
        leader.start()
    cluster.wait_until_whole()
    # The preferred replica takes the leadership back after a delay.
    time.sleep(SETTLE_SECONDS)
    return longest * 1000, failures


def failovers(cluster: Any, rounds: int) -> Table:
    table = Table(["Leader", "Median wait, ms", "Longest wait, ms", "Failed requests"])
    for name, fault in FAULTS.items():
        waits, failures = zip(*(fail_over(cluster, fault) for _ in range(rounds)))
        figures = statistics.median(waits), max(waits), sum(failures)
        table.add(name, *(f"{x:,.0f}" for x in figures), samples=[waits, failures])
    return table


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rounds", type=int, default=3, help="failovers of each kind")
    asked = parser.parse_args()
    with linearizable_cluster() as cluster:
        print(failovers(cluster, asked.rounds))


if __name__ == "__main__":
    main()
