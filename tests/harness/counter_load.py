"""Increments of counters in linearizable keyspaces, and checks of their replies."""

import collections
import itertools
import json
import threading
from collections.abc import Callable
from typing import Any

from tests.harness.cluster import COMMAND_SECONDS, PORT_POOL, Cluster, ProcessTest, wait_until
from tests.harness.node import Node
from tests.harness.resp import Connection

# Longer than two probations of a node, which a busy machine can cause.
NOTICE_SECONDS = 150
# Redis databases 0 and 1.
KEYSPACES: dict[str, dict[str, Any]] = {
    "default": {"policy": "linearizable"},
    "wide": {"policy": "linearizable", "partitions": 8},
}
COUNTERS = [("default", "counter")] + [("wide", f"counter{i}") for i in range(12)]
NOT_APPLIED = "-CLUSTERDOWN", "-TRYAGAIN"
PAUSE_SECONDS = 0.02

Counter = tuple[str, str]


class Incrementer(threading.Thread):
    """Increments each counter in turn through one Redis port. It never retries."""

    def __init__(self, node: Node) -> None:
        super().__init__(daemon=True)
        self.node = node
        self.stopping = threading.Event()
        self.replies: dict[Counter, list[int]] = {x: [] for x in COUNTERS}
        self.unknown: collections.Counter[Counter] = collections.Counter()
        self.errors: list[str] = []

    def run(self) -> None:
        while not self.stopping.wait(PAUSE_SECONDS):
            try:
                with Connection(self.node.knobs["redis.port"], COMMAND_SECONDS) as connection:
                    self.increment_until_error(connection)
            except OSError as error:
                self.errors.append(repr(error))

    def increment_until_error(self, connection: Connection) -> None:
        for counter in itertools.cycle(COUNTERS):
            if self.stopping.wait(PAUSE_SECONDS):
                return
            keyspace, key = counter
            if (reply := connection.run(["SELECT", list(KEYSPACES).index(keyspace)])) != "+OK":
                raise ConnectionError(reply)
            self.unknown[counter] += 1
            reply = connection.run(["INCR", key])
            if reply.startswith((":", *NOT_APPLIED)):
                self.unknown[counter] -= 1
            if not reply.startswith(":"):
                raise ConnectionError(reply)
            self.replies[counter].append(int(reply[1:]))


class CounterTest(ProcessTest):
    """A test with one cluster, whose keyspaces have one partition and eight."""

    cluster: Cluster
    clients: list[Incrementer]

    def start(
        self, size: int, keyspaces: Any = None, workers: tuple[int, ...] = (), **settings: Any
    ) -> Cluster:
        self.cluster = Cluster(size, keyspaces or KEYSPACES, settings)
        self.own(self.cluster)
        self.clients = []
        for node in self.cluster:
            node.knobs["redis.port"] = PORT_POOL.take()
            node.knobs["redis.databases"] = json.dumps(list(KEYSPACES))
        self.set_workers(*workers)
        self.cluster.start()
        self.wait_until_healthy()
        return self.cluster

    def set_workers(self, *counts: int) -> None:
        """Takes effect when each node next starts."""
        for node, count in zip(self.cluster, counts):
            node.knobs["runtime.workers"] = count

    def start_load(self, via: str) -> None:
        for name in via.split():
            client = Incrementer(self.cluster[name])
            self.clients.append(client)
            client.start()
            self.addCleanup(client.stopping.set)
        self.wait_for_increments()

    def wait_for_increments(self) -> None:
        """Until every counter is incremented again through each client's node, if it runs."""
        clients = [x for x in self.clients if x.node.process and x.is_alive()]
        before = [(x, len(x)) for client in clients for x in client.replies.values()]
        self.wait(lambda: all(len(x) > n for x, n in before), "all counters are incremented")

    def stop_load(self) -> None:
        for client in self.clients:
            client.stopping.set()
        for client in self.clients:
            client.join()

    def check_counters(self, via: str = "n1") -> None:
        """Ends the load. Each acknowledged increment must have been applied exactly once."""
        self.wait_for_increments()
        self.stop_load()
        for counter in COUNTERS:
            replies = [x.replies[counter] for x in self.clients]
            for seen in replies:
                self.assertEqual(seen, sorted(seen), counter)
            values = list(itertools.chain(*replies))
            self.assertEqual(len(values), len(set(values)), counter)
            final = int(self.read(*counter, via=via))
            unknown = sum(x.unknown[counter] for x in self.clients)
            self.assertTrue(max(values) <= final <= len(values) + unknown, (counter, final))

    def check_counters_without(self, name: str) -> None:
        self.cluster[name].kill()
        self.check_counters(next(x.name for x in self.cluster if x.process))

    def wait(self, condition: Callable[[], Any], what: str) -> Any:
        return wait_until(condition, NOTICE_SECONDS, what)

    def succeed(self, *arguments: Any, via: str = "n1", stdin: bytes = b"") -> bytes:
        """Repeats a command until it succeeds, because an election may be in progress."""
        outcomes = []

        def succeeds() -> bool:
            outcomes.append(self.cluster.covey(*arguments, via=via, stdin=stdin))
            return bool(outcomes[-1].code == 0)

        try:
            self.wait(succeeds, f"{arguments} succeeds")
        except AssertionError as failure:
            self.fail(f"{failure}: {outcomes[-1]}")
        return bytes(outcomes[-1].out)

    def read(self, keyspace: str, key: str, via: str = "n1") -> bytes:
        return self.succeed("--keyspace", keyspace, "get", key, via=via)

    def members(self, via: str = "n1") -> Any:
        return json.loads(self.succeed("members", "--json", via=via))

    def partitions(self, via: str = "n1") -> list[Any]:
        return list(json.loads(self.succeed("status", "--json", via=via))["partitions"])

    def leader(self) -> str:
        """Of the keyspace with one partition."""
        return str(self.wait(lambda: self.partitions()[0]["leader"], "there is a leader"))

    def wait_until_down(self, names: str, via: str = "n1") -> None:
        def are_down() -> bool:
            down = {x["name"] for x in self.members(via)["members"] if x["state"] == "down"}
            return down >= set(names.split())

        self.wait(are_down, f"{names} are down")

    def wait_until_healthy(self, via: str = "n1") -> list[Any]:
        """Until the running nodes are the members, and each partition has all its replicas."""
        seen: list[Any] = []

        def is_healthy() -> bool:
            told = self.members(via)
            seen[:] = [told["changes"], *self.partitions(via)]
            running = sorted(x.name for x in self.cluster if x.process)
            return (
                not told["changes"]
                and sorted(x["name"] for x in told["members"]) == running
                and not any(x["catching_up"] for x in told["members"])
                and all(x["state"] == "healthy" for x in seen[1:])
            )

        try:
            self.wait(is_healthy, "all partitions are healthy")
        except AssertionError as failure:
            self.fail(f"{failure}: {seen}")
        return seen[1:]
