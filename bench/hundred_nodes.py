#!/usr/bin/env python3
"""Runs a cluster of 100 real nodes on this machine.

Forms the cluster, loads it, kills one of five racks, adds a tenth as many nodes while that rack is
still down, and verifies every key. Keys are also written after the kill and during the join.
Exits with 1, and keeps the logs, if a step fails or exceeds the time or memory limit.
"""

import argparse
import json
import os
import shutil
import signal
import sys
import tempfile
import time
from typing import Any, Callable

import checkout  # noqa: F401
from tests.harness.cluster import PORT_POOL
from tests.harness.large_cluster import SMALL_NODE, LargeCluster
from tests.harness.programs import COVEY, run_program
from tests.harness.resources import usage_of
from tests.harness.resp import NULLS, Connection

RACKS = 5
# Nodes that start at once. More would starve the running ones of CPU.
START_GROUP = 5
PROGRESS_SECONDS = 15
MAX_ATTEMPTS = 5
READS_IN_FLIGHT = 250
# With more nodes than this per core, a node may wait seconds for the CPU.
CROWDED_NODES_PER_CORE = 20
LONG_TIMEOUTS = {
    "links.timeout-ms": 15_000,
    "gossip.probe-ms": 1000,
    "gossip.suspect-pause-ms": 8000,
    "gossip.accuse-pause-ms": 15_000,
    "moves.join-window-ms": 10_000,
}


class Scenario:
    def __init__(self, options: argparse.Namespace):
        self.options = options
        is_crowded = options.nodes > CROWDED_NODES_PER_CORE * len(os.sched_getaffinity(0))
        is_long = options.timeouts == "long" or (options.timeouts == "auto" and is_crowded)
        settings = SMALL_NODE | (LONG_TIMEOUTS if is_long else {})
        print("settings:", *(f"{name}={value}" for name, value in settings.items()), flush=True)
        self.cluster = LargeCluster(options.nodes, settings, racks=RACKS)
        self.reader = next(x for x in self.cluster if self.cluster.rack_of(x) != "r0")
        self.reader.knobs["redis.port"] = PORT_POOL.take()
        self.start = time.monotonic()
        self.records: dict[str, str] = {}
        self.peak_mb = 0.0

    def seconds_left(self) -> float:
        return self.start + 60 * self.options.minutes - time.monotonic()

    def say(self, text: str) -> None:
        print(f"{time.monotonic() - self.start:6.0f} s  {text}", flush=True)

    def check_limits(self, what: str) -> None:
        for node in self.cluster:
            if node.ended_by_itself():
                raise AssertionError(f"{node.name} exited with {node.process.returncode}")
        rss_mb = sum(usage_of(x).rss_mb for x in self.cluster.running())
        self.peak_mb = max(self.peak_mb, rss_mb)
        if self.peak_mb > 1000 * self.options.memory_gb:
            raise AssertionError(f"the nodes use {self.peak_mb:.0f} MB; see --memory-gb")
        if self.seconds_left() < 0:
            raise AssertionError(f"out of time while waiting for: {what}; see --minutes")

    def wait_for_each(self, nodes: list, what: str, holds: Callable[[Any], bool]) -> None:
        """Polls one node at a time, to leave the CPU to the cluster."""
        shown = time.monotonic()
        for done, node in enumerate(nodes):
            while not holds(node):
                self.check_limits(what)
                if time.monotonic() > shown + PROGRESS_SECONDS:
                    shown = time.monotonic()
                    self.say(f"  waiting for {node.name} ({done} of {len(nodes)} done): {what}")
                time.sleep(0.5)
        self.check_limits(what)

    def covey(self, name: str, *arguments: str, stdin: bytes = b"") -> bytes:
        """The output of a command that is safe to repeat. Each failure is printed."""
        seeds = ",".join(x.address for x in self.cluster.running()[:3])
        command = [COVEY, "--node", seeds, "--timeout-ms", "60000", name, *arguments]
        for _ in range(MAX_ATTEMPTS):
            result = run_program(command, stdin, seconds=max(1, self.seconds_left()))
            self.check_limits(f"covey {name}")
            if result.code == 0:
                return bytes(result.out)
            self.say(f"  covey {name} failed: {result.err.strip()[-300:]}")
        raise AssertionError(f"covey {name} failed {MAX_ATTEMPTS} times")

    def write(self, prefix: str, count: int) -> None:
        records = {f"{prefix}-{i}": f"{prefix} value {i} ".ljust(100, "x") for i in range(count)}
        lines = "\n".join(json.dumps({"key": k, "value": v}) for k, v in records.items())
        self.covey("import", "--in-flight", "128", "-", stdin=lines.encode())
        self.records |= records
        self.say(f"wrote {count} keys")

    def form(self) -> None:
        nodes = list(self.cluster)
        for first in range(0, len(nodes), START_GROUP):
            group = nodes[first:first + START_GROUP]
            for node in group:
                node.start()
            self.wait_for_each(group, "the node is ready", lambda x: x.is_ready())
            self.say(f"  started {first + len(group)} of {len(nodes)} nodes")
        self.wait_for_each(nodes, "the node sees all nodes up", self.cluster.is_linked)
        self.say(f"formed a cluster of {len(nodes)} nodes in {RACKS} racks")

    def kill_rack(self) -> None:
        victims = [x for x in self.cluster if self.cluster.rack_of(x) == "r0"]
        killed_us = time.time_ns() // 1000
        for node in victims:
            node.signal(signal.SIGKILL)
        for node in victims:
            node.wait()
        self.say(f"killed rack r0: {len(victims)} nodes")
        names = {x.name for x in victims}
        seen: dict[str, list] = {}

        def has_noticed(node: Any) -> bool:
            view = self.cluster.members(node) or {"members": []}
            seen[node.name] = [x for x in view["members"] if x["name"] in names]
            # A member that lost five of its six watchers too can only be suspect.
            return sum(x["state"] != "up" for x in seen[node.name]) == len(names)

        self.wait_for_each(self.cluster.running(), "the node sees the rack fail", has_noticed)
        delays = sorted((x["since_us"] - killed_us) / 1e6 for rows in seen.values() for x in rows)
        self.say(
            "every node sees the rack as suspect or down: "
            f"after {delays[len(delays) // 2]:.1f} s (p50), {delays[-1]:.1f} s (max)"
        )

    def add_nodes(self) -> None:
        via = " ".join(x.name for x in self.cluster.running()[:3])
        first_epoch = self.epoch_number()
        joiners = []
        for i in range(max(2, self.options.nodes // 10)):
            node = self.cluster.add_joiner(f"n{self.options.nodes + 1 + i}", via)
            node.knobs.pop("redis.port", None)
            node.knobs["node.rack"] = self.cluster.rack_of(node)
            joiners.append(node)
        for node in joiners:
            node.start()
        self.say(f"started {len(joiners)} new nodes")
        self.wait_for_each(joiners, "the new node is ready", lambda x: x.is_ready())
        self.write("joining", self.options.keys // 4)

        def has_all(node: Any) -> bool:
            view = self.cluster.members(node)
            if not view or view["changes"]:
                return False
            members = {x["name"] for x in view["members"] if x["membership"] == "member"}
            return all(x.name in members for x in joiners)

        self.wait_for_each(self.cluster.running(), "the join is complete", has_all)
        self.say(f"added {len(joiners)} nodes in {self.epoch_number() - first_epoch} epochs")

    def epoch_number(self) -> int:
        return int(json.loads(self.covey("members", "--json"))["epoch"]["number"])

    def read(self, keys: list[str]) -> dict[str, str]:
        """Pipelined QUORUM reads. An export would visit the 16,384 slots one after another."""
        with Connection(self.reader.knobs["redis.port"], seconds=120) as connection:
            replies = connection.run_pipeline([["GET", key] for key in keys])
        values = zip(keys, (b"" if x in NULLS else x for x in replies))
        return {key: x.decode() for key, x in values if isinstance(x, bytes)}

    def verify(self) -> None:
        found: dict[str, str] = {}
        # Only reads that failed with an error are repeated.
        for _ in range(MAX_ATTEMPTS):
            unread = [key for key in self.records if key not in found]
            for first in range(0, len(unread), READS_IN_FLIGHT):
                found |= self.read(unread[first:first + READS_IN_FLIGHT])
                self.check_limits("all keys are read")
        wrong = sorted(key for key, value in self.records.items() if found.get(key) != value)
        if wrong:
            raise AssertionError(f"{len(wrong)} keys are missing or wrong, such as {wrong[:5]}")
        self.say(f"verified all {len(found)} keys")

    def wait_for_hints(self) -> None:
        """A write that a fallback node acknowledged is readable only after its hint is replayed."""

        def has_none(node: Any) -> bool:
            status = self.cluster.status(node.name)
            return bool(status) and not any(
                status["statistics"].get(f"hints.pending.{x.name}") for x in self.cluster.running()
            )

        self.wait_for_each(self.cluster.running(), "hints for running nodes are replayed", has_none)

    def run(self) -> None:
        self.form()
        self.write("loaded", self.options.keys)
        self.wait_for_hints()
        self.kill_rack()
        self.write("degraded", self.options.keys // 4)
        self.add_nodes()
        self.wait_for_hints()
        self.verify()
        threads = max(usage_of(x).threads for x in self.cluster.running())
        self.say(f"passed: at most {threads} threads per node, {self.peak_mb:.0f} MB for all nodes")

    def keep_logs(self) -> str:
        folder = tempfile.mkdtemp(prefix="covey-logs-")
        for log in self.cluster.home.glob("*.log"):
            shutil.copy(log, folder)
        return folder


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--nodes", type=int, default=100, help="initial nodes (default: 100)")
    parser.add_argument("--keys", type=int, default=4000, help="keys to load (default: 4000)")
    parser.add_argument("--minutes", type=float, default=20, help="time limit (default: 20)")
    parser.add_argument("--memory-gb", type=float, default=12, help="RSS limit (default: 12)")
    parser.add_argument(
        "--timeouts",
        choices=["auto", "default", "long"],
        default="auto",
        help=f"auto is long above {CROWDED_NODES_PER_CORE} nodes per core (default: auto)",
    )
    options = parser.parse_args()
    if not RACKS <= options.nodes <= 500:
        parser.error(f"--nodes must be between {RACKS} and 500")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    scenario = Scenario(options)
    try:
        scenario.run()
        return 0
    except AssertionError as failure:
        scenario.say(f"FAILED: {failure}\nThe logs are in {scenario.keep_logs()}")
        return 1
    finally:
        scenario.cluster.kill_all()
        scenario.cluster.close()


if __name__ == "__main__":
    sys.exit(main())
