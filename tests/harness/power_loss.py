"""Power cuts of whole clusters, under a checked workload for every policy that stores data."""

import json
import os
import sys
import threading
from collections.abc import Callable
from random import Random, SystemRandom
from signal import SIGKILL
from typing import Any, NamedTuple

from tests.harness.cluster import Cluster, ProcessTest, wait_until
from tests.harness.model_disk_node import ModelDiskNode
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection

KEYSPACES: dict[str, dict[str, Any]] = {
    "default": {"policy": "siblings"},
    "lww": {"policy": "lww"},
    "mergeable": {"policy": "mergeable"},
    "linearizable": {"policy": "linearizable"},
    "transactions": {"policy": "linearizable", "partitions": 2, "transactions": True},
    "ordered": {"policy": "linearizable", "ordered": True},
}
# Small memtables and frequent checkpoints, so that a short load reaches flushes and merges.
SETTINGS = {
    "storage.cache-mb": 16,
    "storage.checkpoint-interval-s": 2,
    "redis.cluster": "false",
    "redis.databases": json.dumps(list(KEYSPACES)),
}
WAIT_SECONDS = 60
PAUSE_SECONDS = 0.02
BATCH = 8
# Keys in use at a time, by kind. A pair is two keys that one command writes.
KINDS = {"string": 200, "counter": 20, "pair": 20}


class ModelDiskCluster(Cluster):
    node_type = ModelDiskNode


class Write(NamedTuple):
    command: list[str]
    # What a read returns afterwards.
    value: Any


def is_error(reply: Any) -> bool:
    if isinstance(reply, list):
        return any(map(is_error, reply))
    return isinstance(reply, str) and reply.startswith("-")


class Writer:
    """The only client of one keyspace, which therefore knows what each key may hold."""

    def __init__(self, keyspace: str, random: Random) -> None:
        self.keyspace = keyspace
        self.random = random
        self.is_linearizable = KEYSPACES[keyspace]["policy"] == "linearizable"
        self.keys = [
            f"{kind}{i}"
            for kind, count in KINDS.items()
            for i in range(count)
            if kind != "pair" or self.is_linearizable
        ]
        # The last acknowledged value of each key, and that of a later write with unknown outcome.
        self.allowed: dict[str, list[Any]] = {}
        self.acknowledged = 0
        self.last_error: Any = None

    def pipeline(self, port: int, commands: list[list[str]]) -> list[Any]:
        """Returns an error for each command whose reply does not arrive."""
        replies: list[Any] = []
        try:
            with Connection(port) as connection:
                database = str(list(KEYSPACES).index(self.keyspace))
                if (reply := connection.run(["SELECT", database])) != "+OK":
                    raise ConnectionError(reply)
                for command in commands:
                    connection.send(command)
                for _ in commands:
                    replies.append(connection.read())
        except (OSError, AssertionError) as error:
            replies += [f"-{error!r}"] * (len(commands) - len(replies))
        self.last_error = next(filter(is_error, replies), self.last_error)
        return replies

    def next_write(self, key: str) -> Write:
        if key.startswith("counter"):
            old = self.allowed[key][0]
            return Write(["INCR", key], b"%d" % (1 if old == "$-1" else int(old) + 1))
        size = self.random.choices((50, 1500, 10_000), (70, 26, 4))[0]
        text = self.random.randbytes(size).hex()
        if key.startswith("pair"):
            return Write(["MSET", key, text, f"other {key}", text], [text.encode()] * 2)
        if self.random.random() < 0.1:
            return Write(["DEL", key], "$-1")
        return Write(["SET", key, text], text.encode())

    def write_batch(self, port: int) -> bool:
        keys = self.random.sample(self.keys, BATCH)
        for key in keys:
            self.allowed.setdefault(key, [["$-1"] * 2 if key.startswith("pair") else "$-1"])
        writes = [self.next_write(x) for x in keys]
        replies = self.pipeline(port, [x.command for x in writes])
        for key, write, reply in zip(keys, writes, replies):
            if is_error(reply):
                # The write may still take effect at any time, so another key takes over.
                self.allowed[key].append(write.value)
                self.keys[self.keys.index(key)] = f"{key}+"
            else:
                self.allowed[key] = [write.value]
                self.acknowledged += 1
        return not is_error(replies)

    def run(self, ports: list[int], stopping: threading.Event) -> None:
        pause = 0.0
        while not stopping.wait(pause):
            pause = PAUSE_SECONDS * (1 if self.write_batch(self.random.choice(ports)) else 10)

    def wrong_keys(self, port: int) -> list[str]:
        """Reads every key that was ever written, and describes those with a wrong value."""
        unread = list(self.allowed)
        wrong = []

        def read() -> bool:
            commands = [
                ["MGET", x, f"other {x}"] if x.startswith("pair") else ["GET", x] for x in unread
            ]
            found = dict(zip(unread, self.pipeline(port, commands)))
            unread[:] = [key for key, value in found.items() if is_error(value)]
            for key, value in found.items():
                if is_error(value):
                    continue
                if value not in self.allowed[key]:
                    expected = " or ".join(f"{x!r:.20}" for x in self.allowed[key])
                    wrong.append(f"{key} is {value!r:.20}, not {expected}")
                elif self.is_linearizable:
                    self.allowed[key] = [value]
            return not unread

        self.wait(read, "is read")
        return wrong

    def wait_for_acknowledgements(self, count: int) -> None:
        self.wait(lambda: self.acknowledged >= count, "takes writes")

    def wait(self, condition: Callable[[], bool], what: str) -> None:
        try:
            wait_until(condition, WAIT_SECONDS, f"keyspace {self.keyspace} {what}")
        except AssertionError as failure:
            raise AssertionError(f"{failure}; last error: {self.last_error}") from None


class PowerLossCase(ProcessTest):
    """COVEY_SEED repeats the choices of a run, but not the timing of its processes."""

    def create(self, size: int) -> None:
        seed = int(os.environ.get("COVEY_SEED", SystemRandom().getrandbits(32)))
        print(f"{self.id()}: COVEY_SEED={seed}", file=sys.stderr)
        self.random = Random(seed)
        self.cluster = ModelDiskCluster(size, KEYSPACES)
        self.own(self.cluster)
        self.ports = with_redis(self.cluster, **SETTINGS)
        self.writers = [Writer(x, self.new_random()) for x in KEYSPACES]
        self.threads: list[threading.Thread] = []
        self.stopping = threading.Event()
        self.addCleanup(self.stop_load)

    def new_random(self) -> Random:
        return Random(self.random.random())

    def any_node(self) -> ModelDiskNode:
        return self.cluster[self.random.choice(list(self.ports))]

    def start_load(self, writes: int = 100) -> None:
        """Returns once every keyspace has acknowledged that many more writes."""
        goals = [x.acknowledged + writes for x in self.writers]
        self.stopping.clear()
        ports = [port for name, port in self.ports.items() if self.cluster[name].process]
        arguments = ports, self.stopping
        self.threads = [threading.Thread(target=x.run, args=arguments) for x in self.writers]
        for thread in self.threads:
            thread.start()
        for writer, goal in zip(self.writers, goals):
            writer.wait_for_acknowledgements(goal)

    def stop_load(self) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join()

    def run_until(self, call: str, name: str, count: int, *nodes: ModelDiskNode) -> None:
        """Starts the stopped nodes, and waits until most of `nodes` have died before that call."""
        for node in nodes:
            node.disk.kill_at(call, name, count)
        for node in self.cluster:
            if not node.process:
                node.start()
        what = f"{' '.join(x.name for x in nodes)} before call {count} of: {call} {name}"
        print(f"  stopping {what}", file=sys.stderr)
        wait_until(
            lambda: 2 * sum(x.ended_by_itself() for x in nodes) > len(nodes), WAIT_SECONDS, what
        )

    def cut_power(self, tear: str) -> int:
        """Of all nodes at once. Returns the number of sectors and names that were not synced."""
        for node in self.cluster:
            if node.ended_by_itself():
                self.assertEqual(node.process.returncode, -SIGKILL, f"{node.name} has failed")
        self.cluster.kill_all()
        self.stop_load()
        unsynced = [x.disk.cut_power(self.new_random(), tear) for x in self.cluster]
        print(f"  power cut, {tear}: {unsynced} sectors and names unsynced", file=sys.stderr)
        return sum(unsynced)

    def restart_and_read(self) -> dict[str, list[str]]:
        """Returns the wrong keys of each keyspace that has any."""
        self.cluster.start()
        port = self.ports[self.any_node().name]
        wrong = {x.keyspace: x.wrong_keys(port) for x in self.writers}
        # Rebuilding a store from the other replicas would hide its loss.
        self.assertEqual([*self.cluster.home.glob("*.disk/**/*lost-*")], [], "data was set aside")
        return {keyspace: keys for keyspace, keys in wrong.items() if keys}

    def check_power_cut(self, tear: str) -> int:
        unsynced = self.cut_power(tear)
        self.assertEqual(self.restart_and_read(), {})
        return unsynced
