"""Pub/sub across three nodes: order, transactions, slow subscribers and failures."""

import socket
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.linearizable_case import (
    DEFAULT,
    ENDLESS_SCRIPT,
    LWW,
    SHARDED,
    WAIT_SECONDS,
    LinearizableCase,
    wait_until_served,
)
from tests.harness.node import CLUSTER_PORT_OFFSET
from tests.harness.redis_case import RedisCase, redis, reply_or_error
from tests.harness.resp import Connection


class PubSubCase(LinearizableCase):
    def setUp(self) -> None:
        for port in self.ports.values():
            wait_until_served(port)
        self.cluster.wait_until_whole()

    def read_until_end(self, subscriber: Connection) -> list[bytes]:
        return list(iter(lambda: subscriber.read()[-1], b"end"))

    def wait_for_subscribers(self, node: str, channel: str, count: int) -> None:
        client = self.client(node)
        wait_until(
            lambda: client.pubsub_numsub(channel) == [(channel, count)],
            WAIT_SECONDS,
            f"{node} counts {count} subscribers",
        )


class PubSubTest(PubSubCase):
    def test_each_kind_of_subscription_receives_from_every_node(self) -> None:
        for protocol, shape in (2, b"*"), (3, b">"):
            commands = f"HELLO {protocol}", "SUBSCRIBE k.1", "PSUBSCRIBE k.*", "SSUBSCRIBE k.1"
            subscriber = self.connection("n2", *commands)
            for node, database in zip(self.ports, (LWW, DEFAULT, SHARDED)):
                client = self.client(node, database)
                receivers = client.publish("k.1", "x")
                if node == "n2":
                    self.assertEqual(receivers, 2)
                client.execute_command("SPUBLISH", "k.1", "y")
                subscriber.shape = b""
                self.assertEqual(subscriber.read(), [b"message", b"k.1", b"x"])
                self.assertEqual(subscriber.read(), [b"pmessage", b"k.*", b"k.1", b"x"])
                self.assertEqual(subscriber.read(), [b"smessage", b"k.1", b"y"])
                self.assertEqual(subscriber.shape, shape * 3)
            self.assertEqual(subscriber.run(["RESET"]), "+RESET")
            self.assertEqual(subscriber.run(["PUBLISH", "k.1", "x"]), ":0")

    def test_a_subscriber_can_quit(self) -> None:
        subscriber = self.connection("n1", "SUBSCRIBE quit")
        self.assertEqual(subscriber.run(["QUIT"]), "+OK")
        self.assertEqual(subscriber.replies.read(), b"")

    def test_pubsub_covers_the_cluster(self) -> None:
        both = [self.connection(x, "SUBSCRIBE all", "PSUBSCRIBE all*") for x in ("n1", "n2")]
        self.connection("n2", "SUBSCRIBE all.n2", "SSUBSCRIBE shard")
        client = self.client("n3")
        self.wait_for_subscribers("n3", "all", 2)
        for command, expected in [
            (("CHANNELS", "all*"), ["all", "all.n2"]),
            (("NUMPAT",), 1),
            (("SHARDCHANNELS",), ["shard"]),
            (("SHARDNUMSUB", "shard", "all"), ["shard", 1, "all", 0]),
        ]:
            wait_until(lambda: client.execute_command("PUBSUB", *command) == expected, 20, command)
        both[0].close()
        self.wait_for_subscribers("n3", "all", 1)

    def test_a_message_does_not_overtake_pipelined_writes(self) -> None:
        subscriber = self.connection("n3", "SUBSCRIBE results")
        for database in DEFAULT, LWW:
            pipeline = self.client("n1", database).pipeline(transaction=False)
            for i in range(30):
                pipeline.set(f"result:{i}", i).publish("results", i)
            reader = self.client("n2", database)
            with ThreadPoolExecutor() as pool:
                pool.submit(pipeline.execute)
                for i in range(30):
                    self.assertEqual(int(subscriber.read()[-1]), i)
                    self.assertEqual(reader.get(f"result:{i}"), str(i))

    def test_only_committed_operations_publish(self) -> None:
        subscriber = self.connection("n2", "SUBSCRIBE events")
        script = "redis.call('publish', 'events', ARGV[1]); "
        for database in DEFAULT, SHARDED:
            client = self.client("n2", database)
            block = client.pipeline().publish("events", 1).set("a", 1).publish("events", 2)
            self.assertEqual(block.execute(), [1, True, 1])
            client.eval(script, 0, 3)
            with self.assertRaises(redis.ResponseError):
                client.eval(script + ENDLESS_SCRIPT, 1, "a", "rolled back")
            with self.assertRaises(redis.ResponseError):
                client.pipeline().publish("events", "rolled back").eval(
                    ENDLESS_SCRIPT, 1, "a"
                ).execute()
            block = client.pipeline()
            block.watch("a")
            client.set("a", 2)
            block.multi()
            self.assertRaises(redis.WatchError, block.publish("events", "aborted").execute)
            client.publish("events", "end")
            self.assertEqual(self.read_until_end(subscriber), [b"1", b"2", b"3"])
        with self.fails("linearizable"):
            self.client("n1", LWW).eval(script, 0, "x")

    def test_messages_that_take_many_time_slices_stay_in_order(self) -> None:
        channel, count = "a" * 1000, 100
        subscriber = self.connection("n2", f"SUBSCRIBE {channel}")
        for n in range(4):
            self.connection("n2", f"PSUBSCRIBE *{'a' * 200}{n}")
        client = self.client("n2", DEFAULT)
        script = "for n = 0, ARGV[2] - 1 do redis.call('publish', ARGV[1], n) end"
        pipeline = client.pipeline(transaction=False).eval(script, 0, channel, count)
        self.assertEqual(pipeline.publish(channel, count).execute(), [None, 1])
        block = client.pipeline()
        for n in range(count + 1, 2 * count):
            block.publish(channel, n)
        self.assertEqual(block.publish(channel, "end").execute(), [1] * count)
        self.assertEqual(list(map(int, self.read_until_end(subscriber))), list(range(2 * count)))

    def test_a_slow_subscriber_loses_only_its_own_connection(self) -> None:
        slow, fast = (self.connection("n2", "SUBSCRIBE large") for _ in range(2))
        slow.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
        client = self.client("n1")
        for i in range(12):
            messages = [bytes([i, j]) * 250_000 for j in range(10)]
            for message in messages:
                client.publish("large", message)
            self.assertTrue([fast.read()[-1] for _ in messages] == messages)
        self.wait_for_subscribers("n1", "large", 1)
        self.assertIn("too many unread messages", self.cluster["n2"].log_text())
        self.assertEqual(self.client("n2").info("memory")["mem_clients_pubsub"], 0)

    def test_a_push_wakes_clients_on_other_nodes_before_they_poll(self) -> None:
        """A blocked client polls once a second, and a timeout ends it without another attempt."""
        waiter, observer = self.connection("n3", f"SELECT {DEFAULT}"), self.client("n3")
        client = self.client("n1")

        def is_woken() -> bool:
            client.delete("jobs")
            waiter.send(["BLPOP", "jobs", "0.4"])
            for _ in range(2):
                observer.delete("barrier")
            client.rpush("jobs", "x")
            return bool(waiter.read() == [b"jobs", b"x"])

        wait_until(lambda: all(is_woken() for _ in range(4)), WAIT_SECONDS, "four pops in a row")


class PubSubFailureTest(PubSubCase):
    def test_a_paused_node_holds_up_nobody_and_receives_again(self) -> None:
        paused, other = (self.connection(x, "SUBSCRIBE news") for x in ("n3", "n2"))
        client = self.client("n1")
        self.cluster["n3"].freeze()
        try:
            self.wait_for_subscribers("n1", "news", 1)
            for _ in range(20):
                client.publish("news", "x" * 500_000)
                self.assertEqual(len(other.read()[-1]), 500_000)
            wait_until(lambda: "n3 is down" in self.cluster["n1"].log_text(), 30, "the link ends")
        finally:
            self.cluster["n3"].thaw()
        self.wait_for_subscribers("n1", "news", 2)
        client.publish("news", "end")
        self.read_until_end(paused)


class PubSubFailoverTest(PubSubCase):
    """It needs a leader that has never published, or its death would disconnect subscribers."""

    def test_transactions_publish_once_across_a_leader_kill(self) -> None:
        def leader() -> Any:
            """Of the first partition, which has the key {3}."""
            slots = self.client("n1", SHARDED).execute_command("CLUSTER", "SLOTS")
            named = slots[0][2][1] - CLUSTER_PORT_OFFSET
            return next(name for name, port in self.ports.items() if port == named)

        victim = leader()
        via, listener = (name for name in self.ports if name != victim)
        subscriber = self.connection(listener, "SUBSCRIBE log")
        script = "local n = redis.call('incr', KEYS[1]); redis.call('publish', 'log', n); return n"
        acknowledged: list[int] = []

        def write() -> None:
            client = self.client(via, SHARDED)
            while len(acknowledged) < 300:
                try:
                    block = client.pipeline().eval(script, 1, "{3}").publish("log", 0)
                    acknowledged.append(block.execute()[0])
                except redis.ResponseError:
                    pass

        with ThreadPoolExecutor() as pool:
            writers = [pool.submit(write) for _ in range(4)]
            wait_until(lambda: len(acknowledged) > 20, WAIT_SECONDS, "transactions commit")
            self.cluster[victim].kill()
            self.addCleanup(self.cluster.wait_until_whole)
            self.addCleanup(self.cluster[victim].start)
            for writer in writers:
                writer.result()
        self.client(via).publish("log", "end")
        received = [int(x) for x in self.read_until_end(subscriber)]
        self.assertEqual(sorted(received[::2]), sorted(acknowledged))
        self.assertEqual(received[1::2], [0] * len(acknowledged))


@unittest.skipIf(redis is None, "python3-redis is not installed")
class IdleSubscriberTest(RedisCase):
    def test_subscribers_and_blocked_clients_are_never_idle(self) -> None:
        knobs = {"redis.idle-s": 1}
        _, ports = self.start_redis(1, {"default": {"policy": "linearizable"}}, **knobs)
        with redis.Redis("127.0.0.1", ports["n1"]) as client:
            wait_until(lambda: reply_or_error(client, "DBSIZE") == 0, WAIT_SECONDS, "a leader")
            subscriber, waiter, idle = all_three = [Connection(ports["n1"]) for _ in range(3)]
            for connection in all_three:
                self.addCleanup(connection.close)
            subscriber.run(["SUBSCRIBE", "a"])
            waiter.send(["BLPOP", "a", "0"])
            idle.run(["PING"])
            self.assertEqual(idle.replies.read(), b"")
            # This connection has been idle too, and may be about to close.
            client.connection_pool.disconnect()
            client.publish("a", "x")
            client.rpush("a", "y")
            self.assertEqual([subscriber.read()[-1], waiter.read()[-1]], [b"x", b"y"])


if __name__ == "__main__":
    skips.main()
