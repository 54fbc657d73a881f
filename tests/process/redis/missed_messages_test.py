"""A subscriber gets each message or loses its connection, and no cache stays stale."""

from collections.abc import Callable
from typing import Any

from tests.harness import skips
from tests.harness.cluster import ProcessTest, wait_until
from tests.harness.regions import EVERYWHERE, WAIT_SECONDS, RegionCluster
from tests.harness.resp import Connection

EVENTS = "__keyevent@0__:set"
SUBSCRIPTIONS = "SUBSCRIBE news", "PSUBSCRIBE ne*", "SSUBSCRIBE news", f"SUBSCRIBE {EVENTS}"


def read_until(subscriber: Connection, last: bytes) -> list[bytes] | None:
    """The payloads up to `last`, or None if the connection ends first."""
    result: list[bytes] = []
    try:
        while last not in result:
            result.append(subscriber.read()[-1])
    except ConnectionError:
        return None
    return result


class MissedMessagesTest(ProcessTest):
    """n1 is in the east and leads, n2 is in the west, and n3 is in the north."""

    cluster: Any

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = RegionCluster(keyspaces={"default": EVERYWHERE})
        cls.addClassCleanup(cls.cluster.close)
        cls.shared = [cls.cluster]
        cls.cluster.start()
        cls.cluster.lead_from("east")

    def setUp(self) -> None:
        self.cluster.reconnect()
        self.cluster.wait_for_leaders("default", "east")
        self.open("west", "CONFIG SET notify-keyspace-events E$")

    def open(self, centre: str, *commands: str) -> Connection:
        connection: Connection = self.enterContext(self.cluster.connect(centre))
        for command in commands:
            self.assertNotRegex(str(connection.run(command.split())), "^-")
        return connection

    def wait_for_lost_link(self, node: str, peer: str) -> Callable[[], Any]:
        """Call it before the fault, and its result after it."""

        def count() -> int:
            return int(self.cluster[node].log_text().count(f"peer-link to {peer} is down"))

        before = count()
        return lambda: wait_until(lambda: count() > before, WAIT_SECONDS, "the link has ended")

    def publish(self, client: Connection, *names: bytes) -> None:
        """Reaches each of SUBSCRIPTIONS once with each name."""
        for name in names:
            client.run_pipeline([["PUBLISH", "news", name], ["SPUBLISH", "news", name]])
            self.assertEqual(client.run(["SET", name, 1]), "+OK")

    def expect_delivery(self, fault: Callable[[Connection], None]) -> None:
        """`fault` publishes "during". A very busy machine can make a fault last too long."""
        for _ in range(3):
            subscribers = [self.open("west", x) for x in SUBSCRIPTIONS]
            self.publish(self.open("east"), b"before")
            fault(self.open("east"))
            self.publish(self.open("east"), b"after")
            received = [read_until(x, b"after") for x in subscribers]
            for payloads in received:
                self.assertIn(payloads, [None, [b"before", b"during", b"after"]])
            if None not in received:
                return
            self.setUp()
        self.fail("the subscribers lost their connections every time")

    def test_a_stall_of_the_subscribers_node_is_a_delay(self) -> None:
        def stall(publisher: Connection) -> None:
            until_lost = self.wait_for_lost_link("n1", "n2")
            self.cluster["n2"].freeze()
            try:
                until_lost()
                self.publish(publisher, b"during")
            finally:
                self.cluster["n2"].thaw()

        self.expect_delivery(stall)

    def test_messages_events_and_invalidations_take_a_relay(self) -> None:
        def cut(publisher: Connection) -> None:
            until_lost = self.wait_for_lost_link("n1", "n2")
            self.cluster.links.cut(("n1", "n2"), ("n2", "n1"))
            until_lost()
            self.publish(publisher, b"during")

        self.expect_delivery(cut)
        self.open("north", "CONFIG SET notify-keyspace-events E")
        reader, writer = self.open("west", "HELLO 3", "CLIENT TRACKING ON"), self.open("north")

        def is_key_invalidated() -> bool:
            """Otherwise the whole cache was emptied."""
            reader.send(["GET", "price"])
            while isinstance(reader.read(), list):
                pass
            writer.run(["INCR", "price"])
            return bool(reader.read() == [b"invalidate", [b"price"]])

        wait_until(is_key_invalidated, WAIT_SECONDS, "an invalidation names the key")

    def test_a_planned_restart_of_the_publisher_and_leader_closes_nothing(self) -> None:
        def restart(publisher: Connection) -> None:
            self.publish(publisher, b"during")
            self.cluster["n1"].terminate()
            self.cluster.restart(self.cluster["n1"])

        self.expect_delivery(restart)

    def test_a_publisher_that_dies_with_unsent_messages_closes_the_subscribers(self) -> None:
        subscriber, publisher = self.open("west", "SUBSCRIBE news"), self.open("north")
        publisher.run(["PUBLISH", "news", "before"])
        self.assertEqual(subscriber.read()[-1], b"before")
        self.cluster.links.cut(("n3", "n1"), ("n3", "n2"))
        until_lost = self.wait_for_lost_link("n2", "n3")
        publisher.run(["PUBLISH", "news", "unsent"])
        until_lost()
        self.cluster.kill(self.cluster["n3"])
        self.cluster.reconnect()
        self.cluster.restart(self.cluster["n3"])
        self.open("north", "PUBLISH news after")
        self.assertIn(read_until(subscriber, b"after"), [None, [b"unsent", b"after"]])

    def test_a_node_that_dies_during_its_first_script_closes_the_subscribers(self) -> None:
        north = self.cluster["n3"]
        self.cluster.kill(north)
        self.cluster.restart(north)
        caller, reader = self.open("north", "SET scripted 0"), self.open("east")
        subscriber = self.open("west", "SUBSCRIBE news")
        self.cluster.links.cut(("n1", "n3"))
        script = "redis.call('SET', KEYS[1], 1) return redis.call('PUBLISH', 'news', 'scripted')"
        caller.send(["EVAL", script, 1, "scripted"])
        wait_until(lambda: reader.run(["GET", "scripted"]) == b"1", WAIT_SECONDS, "it commits")
        self.cluster.kill(north)
        self.cluster.reconnect()
        self.cluster.restart(north)
        self.open("east", "PUBLISH news after")
        self.assertIn(read_until(subscriber, b"after"), [None, [b"scripted", b"after"]])

    def test_a_write_that_the_next_leader_commits_is_not_missed(self) -> None:
        subscriber, writer = self.open("west", f"SUBSCRIBE {EVENTS}"), self.open("east")
        self.publish(writer, b"before")
        self.cluster.links.cut(("n2", "n1"), ("n3", "n1"))
        writer.send(["SET", "inherited", 1])

        def is_committed() -> bool:
            with self.cluster.connect("north") as reader:
                return bool(reader.run(["GET", "inherited"]) == b"1")

        wait_until(is_committed, WAIT_SECONDS, "another leader has the write")
        self.cluster.reconnect()
        self.publish(self.open("east"), b"after")
        if b"inherited" not in (read_until(subscriber, b"after") or [b"inherited"]):
            self.assertIn(read_until(subscriber, b"inherited"), [None, [b"inherited"]])


if __name__ == "__main__":
    skips.main()
