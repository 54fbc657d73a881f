#!/usr/bin/env python3
"""Measures how long other requests wait while a million fields of one hash expire.

Three nodes run with one linearizable partition. One connection sends a GET and a SET of another key
by turns, first while nothing expires and then until the rows of the fields are deleted. In the
case "some", one field stays, so the others are deleted one by one. In "all", the key goes whole.
"""

import argparse
import contextlib
import itertools
import time
from collections.abc import Callable

from partitions import wait_until_healthy
from tables import Table
from tests.harness.cluster import Cluster
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection

FIELDS_PER_COMMAND = 1000
# The fields must not expire before all are written.
FIELDS_PER_SECOND = 15_000


def latencies_ms(client: Connection, is_done: Callable[[], bool]) -> list[float]:
    result = []
    for words in itertools.cycle([["GET", "other"], ["SET", "other", "x"]]):
        began = time.perf_counter()
        client.run(words)
        result.append((time.perf_counter() - began) * 1000)
        if len(result) % 500 == 0 and is_done():
            break
    return sorted(result)


def until(seconds: float) -> Callable[[], bool]:
    return lambda: time.time() >= seconds


def measure(client: Connection, case: str, fields: int, table: Table) -> None:
    def add_row(phase: str, is_done: Callable[[], bool]) -> None:
        began = time.time()
        found = latencies_ms(client, is_done)
        figures = (found[int(len(found) * x)] for x in (0.5, 0.99, 0.999))
        table.add(case, phase, f"{time.time() - began:.0f}",
                  *(f"{x:.1f}" for x in (*figures, found[-1])), samples=found)

    def is_swept() -> bool:
        return bool(client.run(["HSCAN", "h", 0, "COUNT", 1])[0] == b"0")

    due = time.time() + fields / FIELDS_PER_SECOND + 15
    if case == "some":
        client.run(["HSET", "h", "kept", "x"])
    print(f"writing {fields:,} fields", flush=True)
    for first in range(0, fields, FIELDS_PER_COMMAND):
        pairs = [x for i in range(first, first + FIELDS_PER_COMMAND) for x in (f"field{i}", i)]
        reply = client.run(
            ["HSETEX", "h", "PXAT", int(due * 1000), "FIELDS", FIELDS_PER_COMMAND, *pairs])
        if reply != ":1" or time.time() > due - 5:
            raise SystemExit(f"the fields were not written in time: {reply}; use fewer --fields")
    time.sleep(max(0.0, due - 15 - time.time()))
    add_row("before", until(due - 1))
    has_passed = until(due + (1 if case == "some" else fields / FIELDS_PER_SECOND / 2))
    add_row("expiring", lambda: has_passed() and is_swept())
    client.run(["DEL", "h"])


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--fields", type=int, default=1_000_000)
    parser.add_argument("--only", choices=["some", "all"])
    asked = parser.parse_args()
    table = Table(["Fields that expire", "Phase", "Seconds", "p50, ms", "p99", "p99.9", "Longest"])
    with contextlib.ExitStack() as stack:
        cluster = Cluster(3, {"default": {"policy": "linearizable"}})
        stack.callback(cluster.close)
        ports = with_redis(cluster)
        cluster.start()
        wait_until_healthy(cluster, 1)
        client = stack.enter_context(Connection(ports["n1"], 60))
        for case in [asked.only] if asked.only else ["some", "all"]:
            measure(client, case, asked.fields, table)
    print(f"\n{table}")


if __name__ == "__main__":
    main()
