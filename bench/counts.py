#!/usr/bin/env python3
"""Counts the work behind one request on three nodes or one, whatever else the machine does.

usage: bench/counts.py [--valgrind] [--nodes 1] [--workers N] [--policies lww] [--coveyd FILE]

Every figure is per request, summed over the nodes. Values have 100 bytes. The loads are:

  alone     One request at a time, to each node in turn. It pays all costs of a batch.
  trickle   SETs arrive one by one, and a log sync lasts until nine more have arrived.
            Processors are never short, so only the design can form batches.
  batch     48 connections send one request each. Then one node runs at a time.
  pipeline  The same with 16 requests each, which leaves only the costs of the requests.
  large     A batch with values of 10,000 bytes, which shows how often a value is copied.

The nodes' clocks run 2,000 times slower during the loads, so a timer rarely adds background work.
To exclude that work, a load that is over a budget is measured again, up to three times in all.
Log syncs are counted, but not executed. Idle polling is off. Half of the SETs create a key.

With --valgrind the script counts user instructions, and misses of a simulated 512 KB cache,
instead of wake-ups. That takes a few minutes. `syscalls` omits futex calls, which show as
wake-ups. `messages` are those between actors.

Exits with 1 if a count is over its budget, and with 2 if it could not measure.
"""

import argparse
import binascii
import collections
import contextlib
import pathlib
import random
import shutil
import signal
import socket
import sys

import counted_nodes
from counted_nodes import AWAITS_SYNC, COUNTS, HOLDS_SYNCS, CountedNode, attempts, fail, settle
from tests.harness.programs import COVEYD
from tests.harness.resp import encode

# By workers, policy, command and load. Lower a budget when its count falls. Between runs on a busy
# machine, instructions vary by 1%, and the other counts by up to 8%.
BUDGETS: dict[tuple[int, str, str, str], dict[str, float]] = {
    (1, "lww", "SET", "trickle"): {
        "commits": 0.42, "peer_sends": 0.9, "wake_ups": 3.6, "syscalls": 11},
    (1, "lww", "SET", "batch"): {
        "instructions": 35_000, "misses": 350, "clock_reads": 4, "syscalls": 3.7},
    (1, "lww", "SET", "pipeline"): {"instructions": 27_000, "clock_reads": 0.5},
    (1, "lww", "SET", "large"): {"instructions": 92_000},
    (1, "lww", "GET", "alone"): {"instructions": 47_000, "messages": 9},
    (1, "lww", "GET", "batch"): {
        "instructions": 16_000, "misses": 60, "clock_reads": 2.6, "syscalls": 2.9},
    (1, "lww", "GET", "pipeline"): {"instructions": 12_000, "clock_reads": 0.4},
    (1, "lww", "GET", "large"): {"instructions": 23_000},
    (1, "lww", "INCR", "batch"): {"instructions": 141_000},
    (1, "linearizable", "SET", "alone"): {"commits": 2.3},
    (1, "linearizable", "SET", "trickle"): {
        "commits": 0.32, "peer_sends": 0.8, "wake_ups": 3.1, "syscalls": 9.8},
    (1, "linearizable", "SET", "batch"): {
        "instructions": 21_000, "misses": 270, "clock_reads": 5.5, "commits": 0.11},
    (1, "linearizable", "SET", "pipeline"): {"instructions": 11_500},
    (1, "linearizable", "SET", "large"): {"instructions": 120_000},
    (1, "linearizable", "GET", "alone"): {"peer_sends": 2.1, "wake_ups": 3.3},
    (1, "linearizable", "GET", "batch"): {
        "instructions": 11_200, "clock_reads": 3.5, "peer_sends": 0.13},
    (1, "linearizable", "GET", "pipeline"): {"instructions": 5_900},
    (1, "linearizable", "GET", "large"): {"instructions": 23_000},
    (1, "linearizable", "INCR", "batch"): {"instructions": 24_500},
    (1, "linearizable", "LPUSH", "batch"): {"instructions": 39_500},
    (2, "lww", "SET", "batch"): {"peer_sends": 0.52, "messages": 3.5, "commits": 0.34},
    (2, "lww", "GET", "batch"): {"peer_sends": 0.31, "messages": 2},
}
ONE_NODE_BUDGETS: dict[tuple[int, str, str, str], dict[str, float]] = {
    (1, "linearizable", "GET", "pipeline"): {"instructions": 4_370},
    (2, "linearizable", "GET", "batch"): {"messages": 0.02},
}
# In this order, because reads follow their writes.
LOADS = [
    *(("SET", x) for x in ("alone", "trickle", "batch", "pipeline")),
    *(("GET", x) for x in ("alone", "batch", "pipeline")),
    ("INCR", "batch"),
    ("LPUSH", "batch"),
    ("SET", "large"),
    ("GET", "large"),
]
CONNECTIONS, DEPTH, KEYS = 48, 16, 12_288
SMALL, LARGE = b"v" * 100, b"v" * 10_000
ARRIVALS_PER_SYNC = 9
MEASUREMENTS = 3


def slot_of(key: bytes) -> int:
    return binascii.crc_hqx(key, 0) % 16384


class Client:
    """Each load returns its number of requests."""

    def __init__(self, stack: contextlib.ExitStack, nodes: list[CountedNode]) -> None:
        self.nodes = nodes
        addresses = (("127.0.0.1", nodes[i % len(nodes)].port) for i in range(CONNECTIONS))
        self.sockets = [stack.enter_context(socket.create_connection(x)) for x in addresses]
        self.awaited = dict.fromkeys(self.sockets, b"")
        self.random = random.Random(1)
        self.stored = [self.random_key() for _ in range(KEYS)]
        # The first write to a slot after a start also writes a system row: no lasting cost.
        self.used_slots = set(map(slot_of, self.stored))
        self.sent = 0
        self.totals: collections.Counter[bytes] = collections.Counter()

    def random_key(self) -> bytes:
        return b"k%015d" % self.random.randrange(10**15)

    def new_key(self) -> bytes:
        return next(x for x in iter(self.random_key, None) if slot_of(x) in self.used_slots)

    def exchange(self, to: socket.socket, command: str, value: bytes) -> tuple[bytes, bytes]:
        """The next request and its reply."""
        self.sent += 1
        if value is LARGE or command not in ("SET", "GET"):
            key = b"%d:%d" % (len(command), self.sockets.index(to))
        elif command == "SET" and self.sent > KEYS and self.sent % 2 == 0:
            key = self.new_key()
        else:
            key = self.stored[self.sent % KEYS]
        if command == "SET":
            return encode(command, key, value), b"+OK\r\n"
        if command == "GET":
            return encode(command, key), b"$%d\r\n%s\r\n" % (len(value), value)
        self.totals[key] += 1
        return encode(command, key, *[value] * (command == "LPUSH")), b":%d\r\n" % self.totals[key]

    def send(self, to: socket.socket, command: str, depth: int = 1, value: bytes = SMALL) -> None:
        requests, replies = zip(*(self.exchange(to, command, value) for _ in range(depth)))
        self.awaited[to] += b"".join(replies)
        to.sendall(b"".join(requests))

    def has_all_replies(self) -> bool:
        for x, awaited in self.awaited.items():
            with contextlib.suppress(BlockingIOError):
                if awaited:
                    got = x.recv(1 << 16, socket.MSG_DONTWAIT)
                    if not got or not awaited.startswith(got):
                        fail(f"wrong reply: {got[:200]!r}")
                    self.awaited[x] = awaited.removeprefix(got)
        return not any(self.awaited.values())

    def await_replies(self) -> None:
        for _ in attempts("the nodes reply"):
            settle(self.nodes)
            if self.has_all_replies():
                return

    def alone(self, command: str, requests: int = 30) -> int:
        for i in range(requests):
            self.send(self.sockets[i % CONNECTIONS], command)
            self.await_replies()
        return requests

    def trickle(self, command: str, requests: int = 135) -> int:
        waited = dict.fromkeys(self.nodes, 0)
        for x in self.nodes:
            x.shared[HOLDS_SYNCS] = 1
        for i in attempts("the nodes reply"):
            if self.has_all_replies() and i >= requests:
                break
            if i < requests:
                self.send(self.sockets[i % CONNECTIONS], command)
                settle(self.nodes)
            for x in self.nodes:
                waited[x] += x.shared[AWAITS_SYNC]
                if waited[x] > ARRIVALS_PER_SYNC:
                    x.finish_sync()
                    settle(self.nodes)
                    waited[x] = x.shared[AWAITS_SYNC]
        for x in self.nodes:
            x.shared[HOLDS_SYNCS] = 0
        settle(self.nodes)
        for x in self.nodes:
            if x.shared[AWAITS_SYNC]:
                x.finish_sync()
        return requests

    def batch(self, command: str, rounds: int = 8, depth: int = 1, value: bytes = SMALL) -> int:
        for x in self.nodes:
            x.pause()
        for _ in range(rounds):
            for to in self.sockets:
                self.send(to, command, depth, value)
            for _ in attempts("the nodes reply"):
                for x in self.nodes:
                    x.resume()
                    settle([x])
                    x.pause()
                if self.has_all_replies():
                    break
        for x in self.nodes:
            x.resume()
        return rounds * depth * CONNECTIONS

    def pipeline(self, command: str) -> int:
        return self.batch(command, 2, DEPTH)

    def large(self, command: str) -> int:
        return self.batch(command, 2, 1, LARGE)

    def fill(self) -> None:
        while self.sent < KEYS:
            for x in self.sockets:
                self.send(x, "SET", DEPTH)
            self.await_replies()


def tell_callgrind(nodes: list[CountedNode], *words: str) -> None:
    for x in nodes:
        x.tell_callgrind(*words)
    settle(nodes)


def measure(
    client: Client, command: str, load: str, valgrind: bool, keep_as: pathlib.Path | None
) -> dict[str, float]:
    nodes = client.nodes

    def read() -> dict[str, int]:
        counts = {name: sum(x.shared[i] for x in nodes) for i, name in enumerate(COUNTS)}
        # Signals and Valgrind wake threads, too.
        if not valgrind and load in ("alone", "trickle"):
            counts["wake_ups"] = sum(x.sleeps() for x in nodes)
        return counts

    if valgrind:
        tell_callgrind(nodes, "zero")
    before = read()
    requests = getattr(client, load)(command)
    settle(nodes)
    totals = collections.Counter({name: x - before[name] for name, x in read().items()})
    if valgrind:
        tell_callgrind(nodes, "dump")
        for dump in (x for node in nodes for x in node.profiles()):
            totals.update(dict(zip(("instructions", "misses"), counted_nodes.read_profile(dump))))
            if keep_as:
                shutil.copy(dump, f"{keep_as}-{requests}.{dump.stem}")
            dump.unlink()
    return {name: total / requests for name, total in totals.items()}


def cell(count: float | None) -> str:
    return ("-" if count is None else f"{count:,.{0 if count >= 100 else 2}f}").rjust(12)


def measure_policy(options: argparse.Namespace, policy: str, columns: list[str]) -> list[str]:
    """Prints a row for each load, and returns the counts that are over their budgets."""
    over = []
    with contextlib.ExitStack() as stack:
        nodes = counted_nodes.start_cluster(
            stack, options.coveyd, policy, options.workers, options.valgrind, options.nodes
        )
        client = Client(stack, nodes)
        client.fill()
        if options.valgrind:
            tell_callgrind(nodes, "instrumentation", "on")
        for command, load in LOADS:
            if load not in options.loads.split(",") or (policy, command) == ("lww", "LPUSH"):
                continue
            # The first use of any code or key costs more.
            client.alone(command, 6)
            if load == "large" or command not in ("SET", "GET"):
                getattr(client, load)(command)
            settle(nodes)
            keep_as = options.profiles and options.profiles / f"{policy}-{command}-{load}"
            name = f"{policy:12} {command:5} {load:8}"
            table = ONE_NODE_BUDGETS if options.nodes == 1 else BUDGETS
            budgets = table.get((options.workers, policy, command, load), {})
            for _ in range(MEASUREMENTS):
                found = measure(client, command, load, options.valgrind, keep_as)
                print(name, *(cell(found.get(x)) for x in columns), flush=True)
                exceeded = [
                    f"{policy} {command} {load}: {count} {found[count]:,.2f}, budget {budget:,}"
                    for count, budget in budgets.items()
                    if found.get(count, 0) > budget
                ]
                if not exceeded:
                    break
            over += exceeded
    return over


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--valgrind", action="store_true")
    parser.add_argument("--profiles", type=pathlib.Path, help="keep files for callgrind_annotate")
    parser.add_argument("--nodes", type=int, choices=(1, 3), default=3)
    parser.add_argument("--workers", type=int, default=1)
    parser.add_argument("--policies", default="lww,linearizable")
    parser.add_argument("--loads", default="alone,trickle,batch,pipeline,large")
    parser.add_argument("--coveyd", type=pathlib.Path, default=COVEYD, help="of another build")
    options = parser.parse_args()
    if options.valgrind and shutil.which("valgrind") is None:
        fail("valgrind is missing: install it")
    counted_nodes.require_shim()
    if options.profiles:
        options.profiles.mkdir(parents=True, exist_ok=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(2))
    columns = (["instructions", "misses"] if options.valgrind else ["wake_ups"]) + COUNTS
    print(" " * 27, *(x.rjust(12) for x in columns))
    policies = options.policies.split(",")
    over = [x for policy in policies for x in measure_policy(options, policy, columns)]
    print(*over, f"{len(over)} counts are over budget", sep="\n")
    return 1 if over else 0


if __name__ == "__main__":
    sys.exit(main())
