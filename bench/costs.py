#!/usr/bin/env python3
"""Counts what one request costs in a three-node cluster, and fails if a count is over its limit.

usage: bench/costs.py

Prints the heap allocations and allocated bytes of a request with a 100-byte value, and how often
a 10 KB value is copied in user space, summed over the nodes. 48 Redis connections each send one
command, or a pipeline of 16, and then all read their replies. The native API has 48 requests in
flight. The costs of a batch are shared by its requests, so the counts vary with batch sizes.
"""

import argparse
import contextlib
import json
import struct
import subprocess
import sys
from collections.abc import Callable
from socket import create_connection
from typing import Any, NamedTuple

from nodes import BIN, PORT_POOL, Cluster

CONNECTIONS = 48
KEYS = 4800
PIPELINE = 16
SMALL = 100
LARGE = 10_000
# Background work only adds to a count, so the lowest of a few attempts is used.
ATTEMPTS = 3


class Costs(NamedTuple):
    """Per request. 0: not measured."""

    allocations: float
    pipelined_allocations: float
    allocated_bytes: float
    copies: float


# By policy, workers and request. Lower a limit when its count falls. The limits leave room for
# smaller batches, which affect requests that are not pipelined most.
LIMITS: dict[tuple[str, int], dict[str, Costs]] = {
    ("linearizable", 1): {
        "SET": Costs(26, 4, 4200, 41),
        "GET": Costs(19, 4, 2200, 12),
        "INCR": Costs(24, 4, 2700, 0),
        "LPUSH": Costs(29, 8, 5100, 44),
        "put": Costs(30, 0, 6400, 0),
        "get": Costs(38, 0, 4000, 0),
    },
    ("lww", 1): {
        "SET": Costs(26, 7, 4500, 32),
        "GET": Costs(17, 6, 2500, 6),
        "INCR": Costs(150, 115, 26000, 0),
        "put": Costs(23, 0, 3800, 0),
        "get": Costs(32, 0, 3600, 0),
    },
    ("linearizable", 2): {"SET": Costs(32, 5, 6000, 42), "GET": Costs(25, 4, 3900, 12)},
    ("lww", 2): {"SET": Costs(52, 10, 6400, 34), "GET": Costs(31, 7, 3600, 6)},
}


def encode(*words: bytes) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(x), x) for x in words)


class CountedCluster:
    def __init__(self, stack: contextlib.ExitStack, policy: str, workers: int) -> None:
        knobs = {"runtime.workers": workers, "redis.cluster": "false"}
        self.cluster = Cluster(3, {"default": {"policy": policy}}, knobs)
        stack.callback(self.cluster.close)
        self.counts = self.cluster.home / "counts"
        self.counts.write_bytes(bytes(24))
        for node in self.cluster:
            node.knobs["redis.port"] = PORT_POOL.take()
            node.environment = {
                "COVEY_COUNTS": str(self.counts),
                "LD_PRELOAD": str(BIN / "libcovey_cost_counter.so"),
            }
        self.cluster.start()
        ports = [node.knobs["redis.port"] for node in self.cluster]
        self.files: list[Any] = []
        for i in range(CONNECTIONS):
            socket = stack.enter_context(create_connection(("127.0.0.1", ports[i % 3]), 60))
            self.files.append(stack.enter_context(socket.makefile("rwb", 1 << 16)))

    def count(self, load: Callable[..., int], *arguments: Any) -> list[float]:
        """Allocations, allocated bytes and copied bytes for each request that `load` sends."""
        before = struct.unpack("3Q", self.counts.read_bytes())
        requests = load(*arguments)
        after = struct.unpack("3Q", self.counts.read_bytes())
        if after[0] == before[0]:
            sys.exit("no allocation was counted; use a release build without sanitizers")
        return [(b - a) / requests for a, b in zip(before, after)]

    def send_commands(self, command: str, size: int, depth: int, rounds: int) -> int:
        value = [b"v" * size] if command in ("SET", "LPUSH") else []
        prefix = b"key" if command in ("SET", "GET") else command.encode()
        sent = 0
        for _ in range(rounds):
            for file in self.files:
                for sent in range(sent + 1, sent + depth + 1):
                    key = b"%s:%d:%09d" % (prefix, size, sent % KEYS)
                    file.write(encode(command.encode(), key, *value))
            for file in self.files:
                file.flush()
            for file in self.files:
                for _ in range(depth):
                    line = file.readline()
                    if command == "GET" and line == b"$%d\r\n" % size:
                        file.read(size + 2)
                    elif line[:1] not in (b"+", b":"):
                        sys.exit(f"wrong reply to {command}: {line!r}")
        return sent

    def send_native(self, request: str) -> int:
        load = ["--load", "--duration-s", "0"] if request == "put" else ["--duration-s", "1"]
        command = [str(BIN / "covey-bench"), "--json", "--node", self.cluster.addresses(), *load]
        command += ["--keys", str(4 * KEYS), "--clients", str(CONNECTIONS), "--warm-up-s", "0"]
        command += ["--workload", "C", "--distribution", "uniform", "--consistency", "QUORUM"]
        report = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)
        phase = report["run"] or report["load"]
        if phase["error_count"]:
            sys.exit(f"native requests failed: {phase['errors']}")
        return int(phase["latency_ms"]["all"]["count"])

    def measure(self, request: str) -> Costs:
        """Lower-case requests are those of the native API. Reads must follow their writes."""
        if request.islower():
            allocations, allocated, _ = self.count(self.send_native, request)
            return Costs(allocations, 0, allocated, 0)
        self.send_commands(request, SMALL, PIPELINE, 14)
        allocations, allocated, _ = self.count(self.send_commands, request, SMALL, 1, 200)
        pipelined = self.count(self.send_commands, request, SMALL, PIPELINE, 20)[0]
        copied = 0 if request == "INCR" else self.count(self.send_commands, request, LARGE, 1, 6)[2]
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
                costs = cluster.measure(request)
                for _ in range(ATTEMPTS - 1):
                    if exceeds(costs, limits):
                        costs = Costs(*(min(x) for x in zip(costs, cluster.measure(request))))
                failed |= exceeds(costs, limits)
                cells = (f"{x:,.0f} ({limit:,})" if x else "" for x, limit in zip(costs, limits))
                print("", policy, workers, request, *cells, "", sep="|", flush=True)
    if failed:
        print("a count is over its limit; remove the new allocations or copies", file=sys.stderr)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
