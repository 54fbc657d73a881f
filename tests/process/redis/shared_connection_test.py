"""MULTI blocks, scripts and PUBLISH that are pipelined on one connection share syncs, and keep the
order of their replies and messages."""

import json
import os
import random
import re
import unittest
from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness import skips
from tests.harness.cluster import PORT_POOL, Cluster, wait_until
from tests.harness.linearizable_case import DEFAULT, WAIT_SECONDS, LinearizableCase
from tests.harness.links import Links
from tests.harness.partition_cases import KEYS, LINEARIZABLE, TransactionCase
from tests.harness.redis_case import with_redis
from tests.harness.redis_differential import SEED, DifferentialCase
from tests.harness.redis_servers import has_redis_7_0
from tests.harness.resp import Command, Connection

COUNT_SCRIPT = "return redis.call('incr', KEYS[1])"
# The comment makes it long enough to travel by its hash.
ANNOUNCE_SCRIPT = f"redis.call('publish', ARGV[1], ARGV[2]); {COUNT_SCRIPT} --{'x' * 300}"
SLOW_SCRIPT = "for i = 1, ARGV[1] do end return 0"
OUTAGE = "^-(CLUSTERDOWN|UNKNOWN)"
# A leader ends a batch after 10 ms, so a busy machine needs several.
FEW_SYNCS = 8


class Pipeline:
    """Commands that increment counters and announce their values, with the expected results."""

    def __init__(self) -> None:
        self.channel = os.urandom(4).hex()
        self.commands: list[Command] = []
        self.replies: list[Any] = []
        self.messages: list[bytes] = []
        self.counts: Counter[str] = Counter()

    def add(self, command: Command, reply: Any) -> None:
        self.commands.append(command)
        self.replies.append(reply)

    def key(self, tag: str) -> str:
        return f"{{{tag}}}{self.channel}"

    def next_count(self, tag: str) -> tuple[str, str, bytes]:
        """Returns the key, the reply to its increment, and the message."""
        key = self.key(tag)
        self.counts[key] += 1
        self.messages.append(f"{key} {self.counts[key]}".encode())
        return key, f":{self.counts[key]}", self.messages[-1]

    def write_and_publish(self, tag: str) -> None:
        key, count, message = self.next_count(tag)
        self.add(["INCR", key], count)
        self.add(["PUBLISH", self.channel, message], ":1")

    def block(self, tag: str) -> None:
        key, count, message = self.next_count(tag)
        self.add(["MULTI"], "+OK")
        self.add(["INCR", key], "+QUEUED")
        self.add(["PUBLISH", self.channel, message], "+QUEUED")
        self.add(["EXEC"], [count, ":1"])

    def script(self, tag: str) -> None:
        key, count, message = self.next_count(tag)
        self.add(["EVAL", ANNOUNCE_SCRIPT, 1, key, self.channel, message], count)

    def read_group(self, tag: str) -> None:
        """Without BLOCK, XREADGROUP is an ordinary write."""
        key = self.key(tag)
        if not self.commands:
            self.add(["XGROUP", "CREATE", key, "streams", 0, "MKSTREAM"], "+OK")
        entry = f"1-{len(self.commands)}".encode()
        self.add(["XADD", key, entry, "f", "v"], entry)
        read = ["XREADGROUP", "GROUP", "streams", "block", "STREAMS", key, ">"]
        self.add(read, [[key.encode(), [[entry, [b"f", b"v"]]]]])

    def mix(self, tag: str) -> None:
        for add in self.write_and_publish, self.block, self.script:
            add(tag)

    def subscribe(self, subscriber: Connection, sender: Connection) -> None:
        subscriber.run(["SUBSCRIBE", self.channel])
        wait_until(
            lambda: sender.run(["PUBSUB", "NUMSUB", self.channel])[1] == ":1",
            WAIT_SECONDS,
            "the sender's node counts the subscriber",
        )


def check_order(
    test: unittest.TestCase, pipeline: Pipeline, sender: Connection, reader: Connection,
    subscriber: Connection,
) -> None:  # fmt: skip
    """`reader` checks that the write before each message is visible when the message arrives."""
    pipeline.subscribe(subscriber, sender)
    with ThreadPoolExecutor(1) as pool:
        replies = pool.submit(sender.run_pipeline, pipeline.commands)
        for expected in pipeline.messages:
            test.assertEqual(subscriber.read()[2], expected)
            key, count = expected.split()
            test.assertGreaterEqual(int(reader.run(["GET", key])), int(count), key)
        test.assertEqual(replies.result(), pipeline.replies)
    sender.run(["PUBLISH", pipeline.channel, "end"])
    test.assertEqual(subscriber.read()[2], b"end")
    subscriber.run(["UNSUBSCRIBE"])


class ThreeNodesTest(LinearizableCase):
    def check(self, pipeline: Pipeline, database: int = DEFAULT) -> None:
        """Sends it through a follower of the keyspace with one partition."""
        leader = self.leader()
        first, second = (x for x in self.ports if x != leader)
        nodes = first, second, second
        check_order(self, pipeline, *(self.connection(x, f"SELECT {database}") for x in nodes))

    def test_hundreds_of_blocks_messages_and_scripts_take_few_syncs(self) -> None:
        def syncs_of(add: Callable[[Pipeline, str], None], count: int) -> int:
            pipeline, leader = Pipeline(), self.leader()
            for _ in range(count):
                add(pipeline, "a")
            before = self.cluster.statistic(leader, "engine.log_syncs")
            self.check(pipeline)
            return int(self.cluster.statistic(leader, "engine.log_syncs") - before)

        kinds = Pipeline.block, Pipeline.write_and_publish, Pipeline.script
        shorter = (Pipeline.mix, 70), (Pipeline.read_group, 100)
        for add, count in *((x, 200) for x in kinds), *shorter:
            with self.subTest(add.__name__):
                # Background work syncs too, so one quiet run decides.
                syncs = [syncs_of(add, count)]
                while syncs[-1] > FEW_SYNCS and len(syncs) < 20:
                    syncs.append(syncs_of(add, count))
                self.assertLessEqual(min(syncs), FEW_SYNCS, syncs)

    def test_the_order_holds_when_large_results_end_a_batch(self) -> None:
        pipeline, size = Pipeline(), 400_000
        large = pipeline.key("large")
        pipeline.add(["SET", large, b"x" * size], "+OK")
        for i in range(12):
            pipeline.mix("a")
            # The batch then ends before each kind of command in turn.
            for add in pipeline.write_and_publish, pipeline.block:
                if i % 2:
                    pipeline.add(["GET", large], b"x" * size)
                add("a")
            _, count, message = pipeline.next_count("a")
            pipeline.add(["INCR", pipeline.key("a")], count)
            pipeline.add(["GET", large], b"x" * size)
            pipeline.add(["PUBLISH", pipeline.channel, message], ":1")
        self.check(pipeline)

    def test_the_order_holds_when_slow_scripts_end_a_batch(self) -> None:
        pipeline = Pipeline()
        # The last count makes a long operation, which is undone and runs again on a helper.
        for steps in [1_000_000] * 12 + [15_000_000]:
            pipeline.mix("a")
            _, count, message = pipeline.next_count("a")
            pipeline.add(["INCR", pipeline.key("a")], count)
            pipeline.add(["EVAL", SLOW_SCRIPT, 1, pipeline.key("a"), steps], ":0")
            pipeline.add(["PUBLISH", pipeline.channel, message], ":1")
        pipeline.mix("a")
        self.check(pipeline)

    def test_the_order_holds_across_partitions(self) -> None:
        pipeline, draw = Pipeline(), random.Random(SEED)
        for _ in range(100):
            draw.choice([pipeline.write_and_publish, pipeline.block])(draw.choice(KEYS))
        self.check(pipeline, database=0)

    def test_publish_counts_a_subscriber_that_leaves_after_its_message(self) -> None:
        sender, subscriber = (self.connection(self.leader()) for _ in range(2))
        channels = [f"reply{i}" for i in range(20)]
        publish: list[Command] = [["INCR", "requests"], *(["PUBLISH", x, "x"] for x in channels)]
        for is_block in [True, False] * 10:
            commands = [["MULTI"], *publish, ["EXEC"]] if is_block else publish
            subscriber.run(["SUBSCRIBE", channels[-1]])
            with ThreadPoolExecutor(1) as pool:
                sent = pool.submit(sender.run_pipeline, commands)
                subscriber.read()
                subscriber.run(["UNSUBSCRIBE"])
            replies = sent.result()[-1] if is_block else sent.result()
            self.assertEqual(replies[1:], [":0"] * 19 + [":1"])

    def test_a_subscriber_gets_earlier_replies_before_the_message_of_its_block(self) -> None:
        client = self.connection(self.leader(), "HELLO 3")
        client.run(["SUBSCRIBE", "own"])
        client.socket.sendall(b"MULTI\r\nINCR own\r\nPUBLISH own x\r\nEXEC\r\n")
        self.assertEqual([client.read() for _ in range(3)], ["+OK", "+QUEUED", "+QUEUED"])

    def test_a_client_may_wait_for_each_reply_of_a_block(self) -> None:
        connection = self.connection("n2", f"SELECT {DEFAULT}")
        first = connection.run_pipeline([["SET", "waits", 1], ["MULTI"]])
        rest = [connection.run(x.split()) for x in ("INCR waits", "GET waits", "EXEC")]
        self.assertEqual(first + rest, ["+OK", "+OK", "+QUEUED", "+QUEUED", [":2", b"2"]])

    def test_a_watch_that_another_client_breaks_aborts_only_its_own_block(self) -> None:
        connection = self.connection("n2", f"SELECT {DEFAULT}", "WATCH watched")
        self.client("n3").set("watched", 10)
        block: list[Command] = [["MULTI"], ["INCR", "watched"], ["EXEC"]]
        replies = connection.run_pipeline([["SET", "unwatched", 1], *block, *block])
        self.assertEqual([replies[3], replies[6]], ["*-1", [":11"]])


class TransactionsTest(TransactionCase):
    def test_the_order_holds_among_locks_and_blocks_across_partitions(self) -> None:
        self.start(2, replication=1, partitions=4, transactions=True)
        sender, reader, subscriber, locker = map(self.open, ("n1", "n2", "n2", "n2"))
        pipeline = Pipeline()
        # Scripts in different partitions may overtake each other, so all have the same tag.
        for i in range(30):
            pipeline.mix("b")
            pipeline.write_and_publish("a" if i % 3 else "b")
            if i % 5 == 0:
                (near, first, _), (far, second, message) = map(pipeline.next_count, "bd")
                del pipeline.messages[-2]
                pipeline.add(["MULTI"], "+OK")
                pipeline.add(["INCR", near], "+QUEUED")
                pipeline.add(["INCR", far], "+QUEUED")
                pipeline.add(["EXEC"], [first, second])
                pipeline.add(["PUBLISH", pipeline.channel, message], ":1")
            pipeline.block("b")
        locks: list[Any] = []
        keys = (["INCRBY", pipeline.key(x), 0] for x in "bd")
        block: list[Command] = [["MULTI"], *keys, ["EXEC"]]
        end = self.in_background(lambda: locks.append(locker.run_pipeline(block)[-1]))
        self.wait_for(locks, 1)
        check_order(self, pipeline, sender, reader, subscriber)
        end()


class FailoverTest(TransactionCase):
    def setUp(self) -> None:
        self.cluster = Cluster(3, {"default": LINEARIZABLE})
        self.links = Links({x.name: x.port for x in self.cluster}, PORT_POOL.take)
        self.addCleanup(self.links.close)
        self.own(self.cluster)
        settings = {"redis.close-when-cut-off": "false", "limits.default-timeout-ms": 30_000}
        self.ports = with_redis(self.cluster, **settings)
        for node in self.cluster:
            self.links.attach(node, self.links.flows)
        self.cluster.start()

    def healthy_leader(self) -> Any:
        partitions = (self.cluster.status("n1") or {}).get("partitions", [])
        return next((x["leader"] for x in partitions if x["state"] == "healthy"), None)

    def kill(self, name: str) -> None:
        """Its peers can then tell that it has exited, and need not disconnect subscribers."""
        self.cluster[name].kill()

    def lose_a_response(self, pipeline: Pipeline) -> tuple[list[Any], list[bytes]]:
        """Kills the leader once it has committed a batch whose response cannot arrive.

        Returns the replies and the messages.
        """
        leader = wait_until(self.healthy_leader, WAIT_SECONDS, "all replicas have a leader")
        gateway, other = (x for x in self.ports if x != leader)
        sender, reader, subscriber = map(self.open, (gateway, other, other))
        pipeline.subscribe(subscriber, sender)
        sender.run(["SET", "ready", 1])
        self.links.cut((leader, gateway))
        with ThreadPoolExecutor(1) as pool:
            replies = pool.submit(sender.run_pipeline, pipeline.commands)
            wait_until(
                lambda: replies.done() or reader.run(["EXISTS", pipeline.key("a")]) == ":1",
                WAIT_SECONDS,
                "a batch is committed",
            )
            self.kill(leader)
        self.links.heal((leader, gateway))
        sender.run(["PUBLISH", pipeline.channel, "end"])
        if any(re.match(OUTAGE, str(x)) for x in replies.result()):
            return replies.result(), []
        return replies.result(), [*iter(lambda: subscriber.read()[2], b"end")]

    def test_messages_are_delivered_once_after_a_failover_and_without_a_majority(self) -> None:
        for _ in range(5):
            pipeline = Pipeline()
            for _ in range(20):
                pipeline.mix("a")
            replies, messages = self.lose_a_response(pipeline)
            # On a busy machine, the election can take longer than a request waits for a leader.
            if not any(re.match(OUTAGE, str(x)) for x in replies):
                break
            killed = next(x for x in self.cluster if not x.process)
            killed.start()
            self.cluster.wait_until_whole()
        self.assertEqual(replies, pipeline.replies)
        self.assertEqual(messages, pipeline.messages)

        gateway, other = (x.name for x in self.cluster if x.process)
        sender = self.open(gateway)
        self.kill(other)
        commands = "SET k 1; PUBLISH news 1; MULTI; PUBLISH news lost; INCR k; EXEC; PUBLISH news 2"

        def is_delivered() -> bool:
            """A block that ends with UNKNOWN disconnects the subscriber."""
            subscriber = self.open(gateway)
            subscriber.run(["SUBSCRIBE", "news"])
            replies = self.replies(commands, sender)
            for failed in replies[0], replies[5]:
                self.assertRegex(failed, OUTAGE)
            counts = [replies[1], replies[6], sender.run(["PUBLISH", "news", 3])]
            try:
                self.assertEqual([subscriber.read()[2] for _ in range(3)], [b"1", b"2", b"3"])
            except ConnectionError:
                return False
            self.assertEqual(counts, [":1"] * 3)
            return True

        wait_until(is_delivered, 2 * WAIT_SECONDS, "a subscriber stays connected")


def random_commands(draw: random.Random) -> list[str]:
    """A command or a block. Words are separated by spaces, and `@` stands for a script."""

    def simple() -> str:
        key = draw.choice("abc")
        return draw.choice([
            f"INCR {key}", f"GET {key}", f"SET {key} text", f"DEL {key}", f"RPUSH {key} x",
            f"EVAL @ 1 {key}", "PING", "MGET a b c", f"PUBLISH news {draw.random()}",
        ])  # fmt: skip

    body = [simple() for _ in range(draw.randrange(4))]
    return draw.choice([
        [simple()],
        [simple()],
        ["MULTI", *body, "EXEC"],
        ["MULTI", *body, "EXEC"],
        ["MULTI", *body, "DISCARD"],
        ["MULTI", *body, draw.choice(["GET", "MULTI", "WATCH a", "DBSIZE", "UNWATCH"]), "EXEC"],
        ["WATCH a", draw.choice(["GET a", "SET a 1", "SET b 1"]), "MULTI", *body, "EXEC"],
        [draw.choice(["SELECT 0", "SELECT 1", "EXEC", "DISCARD"])],
    ])  # fmt: skip


@unittest.skipUnless(has_redis_7_0(), "redis-tools 7.0 is not installed")
class CompareTest(DifferentialCase):
    def test_a_random_pipeline_has_the_replies_and_messages_of_redis(self) -> None:
        keyspaces = {"default": LINEARIZABLE, "other": LINEARIZABLE}
        _, ports = self.start_redis(1, keyspaces, **{"redis.databases": json.dumps([*keyspaces])})
        draw = random.Random(SEED)
        scripts = COUNT_SCRIPT, f"{COUNT_SCRIPT} --{'x' * 300}"
        commands: Sequence[Command] = [
            [draw.choice(scripts) if word == "@" else word for word in line.split()]
            for _ in range(1000)
            for line in random_commands(draw)
        ]
        results = []
        for port in self.start_server(), ports["n1"]:
            connection, subscriber = self.connect(port), self.connect(port)
            subscriber.run(["SUBSCRIBE", "news"])
            replies = connection.run_pipeline([*commands, ["PUBLISH", "news", "end"]])
            results.append(replies + [*iter(lambda: subscriber.read()[2], b"end")])
        for i, (theirs, ours) in enumerate(zip(*results, strict=True)):
            self.assertEqual(ours, theirs, f"seed {SEED}, after {commands[max(0, i - 8) : i + 1]}")


if __name__ == "__main__":
    skips.main()
