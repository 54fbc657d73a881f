#!/usr/bin/env python3
"""Counts what one request costs in a three-node cluster, and fails if a count is over its limit.

usage: bench/costs.py

Prints the heap allocations and allocated bytes of a request with a 100-byte value, and how often
a 10 KB value is copied in user space, summed over the nodes. 48 Redis connections each send one
command, or a pipeline of 16, and then all read their replies. The native API has 48 requests in
flight. The nodes take turns (bench/lockstep.py), so batch sizes vary little between runs.
Periodic background work is measured on the idle cluster and subtracted.
"""

import argparse
import contextlib
import struct
import sys
import time
from typing import NamedTuple

import checkout  # noqa: F401
from lockstep import PIPELINE, SMALL, LockstepCluster
from tests.harness.cluster import BIN

LARGE = 10_000
ROUNDS = 32
IDLE_SECONDS = 0.5
# Background work, such as the write-out of a memtable, only adds to a count. A count that is over
# its limit is therefore measured again, and the lowest of the attempts is used.
ATTEMPTS = 8


class Costs(NamedTuple):
    """Per request. 0: not measured."""

    allocations: float
    pipelined_allocations: float
    allocated_bytes: float
    copies: float


# By policy, workers and request. Lower a limit when its count falls. Two workers of a node and the
# threads of the native client still run concurrently, so their limits leave more room.
LIMITS: dict[tuple[str, int], dict[str, Costs]] = {
    ("linearizable", 1): {
        "SET": Costs(7, 1.5, 2500, 27),
        "GET": Costs(6, 2, 1200, 9),
        "INCR": Costs(7, 1.5, 1400, 0),
        "LPUSH": Costs(11, 5, 3600, 28),
        "put": Costs(25, 0, 6000, 0),
        "get": Costs(22, 0, 2900, 0),
    },
    ("lww", 1): {
        "SET": Costs(8, 4.5, 2300, 27),
        "GET": Costs(6.5, 4.5, 1400, 5),
        "INCR": Costs(100, 95, 10500, 0),
        "put": Costs(20, 0, 3700, 0),
        "get": Costs(13, 0, 2500, 0),
    },
    ("linearizable", 2): {"SET": Costs(13, 2, 3900, 28), "GET": Costs(11, 2.5, 2600, 9)},
    ("lww", 2): {"SET": Costs(18, 5.5, 3400, 28), "GET": Costs(14, 5, 4500, 5)},
}


class CountedCluster:
    def __init__(self, stack: contextlib.ExitStack, policy: str, workers: int) -> None:
        self.load = LockstepCluster(stack, policy, workers)
        self.counts = self.load.cluster.home / "counts"
        self.counts.write_bytes(bytes(24))
        for node in self.load.cluster:
            node.environment = {
                "COVEY_COUNTS": str(self.counts),
                "LD_PRELOAD": str(BIN / "libcovey_cost_counter.so"),
            }
        self.load.cluster.start()
        self.load.connect()
        # The quietest period has none of the work that follows a start.
        self.idle_rates = [min(x) for x in zip(*(self.measure_idle() for _ in range(3)))]

    def read(self) -> tuple[int, ...]:
        return struct.unpack("3Q", self.counts.read_bytes())

    def measure_idle(self) -> list[float]:
        start, before = time.monotonic(), self.read()
        time.sleep(IDLE_SECONDS)
        return [(b - a) / (time.monotonic() - start) for a, b in zip(before, self.read())]

    def count(self, request: str, size: int, depth: int, rounds: int) -> list[float]:
        """Allocations, allocated bytes and copied bytes for each request."""
        start, before = time.monotonic(), self.read()
        requests = self.load.send(request, size, depth, rounds)
        seconds, after = time.monotonic() - start, self.read()
        if after[0] == before[0]:
            sys.exit("no allocation was counted; use a release build without sanitizers")
        counts = zip(before, after, self.idle_rates)
        return [(b - a - idle * seconds) / requests for a, b, idle in counts]

    def lowest(
        self, request: str, size: int, depth: int, rounds: int, limits: dict[int, float]
    ) -> list[float]:
        """As `count`. `limits` has the limits of some of the results, by their position."""
        result = self.count(request, size, depth, rounds)
        for _ in range(ATTEMPTS - 1):
            if all(result[i] <= limit for i, limit in limits.items()):
                break
            result = [min(x) for x in zip(result, self.count(request, size, depth, rounds))]
        return result

    def measure(self, request: str, limits: Costs) -> Costs:
        single = {0: limits.allocations, 1: limits.allocated_bytes}
        if request.islower():
            allocations, allocated, _ = self.lowest(request, SMALL, 1, 2 * ROUNDS, single)
            return Costs(allocations, 0, allocated, 0)
        self.load.send(request, SMALL, PIPELINE, 10)
        allocations, allocated, _ = self.lowest(request, SMALL, 1, ROUNDS, single)
        pipelined = self.lowest(request, SMALL, PIPELINE, 10, {0: limits.pipelined_allocations})[0]
        copied = 0.0
        if limits.copies:
            copied = self.lowest(request, LARGE, 1, 6, {2: limits.copies * LARGE})[2]
        return Costs(allocations, pipelined, allocated, copied / LARGE)


def exceeds(costs: Costs, limits: Costs) -> bool:
    return any(x > limit for x, limit in zip(costs, limits))


def main() -> int:
    argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    ).parse_args()
    print("|Policy|Workers|Request|Allocations (limit)|When pipelined|Bytes|Copies|")
    print("|-|-|-|-|-|-|-|")
    failed = False
    for (policy, workers), requests in LIMITS.items():
        with contextlib.ExitStack() as stack:
            cluster = CountedCluster(stack, policy, workers)
            for request, limits in requests.items():
                costs = cluster.measure(request, limits)
                failed |= exceeds(costs, limits)
                cells = (f"{x:,.1f} ({limit:,})" if x else "" for x, limit in zip(costs, limits))
                print("", policy, workers, request, *cells, "", sep="|", flush=True)
    if failed:
        print("a count is over its limit; remove the new allocations or copies", file=sys.stderr)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
