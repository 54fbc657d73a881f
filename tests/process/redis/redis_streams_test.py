"""Blocking XREAD and XREADGROUP on one node."""

from typing import Any

from tests.harness import skips
from tests.harness.linearizable_case import BlockingCase


def entries(key: str, *ids: str) -> list[Any]:
    """The reply for one stream whose entries have one field."""
    return [[key.encode(), [[x.encode(), [b"f", b"v"]] for x in ids]]]


class BlockingStreamsTest(BlockingCase):
    size = 1

    def add(self, key: str, *ids: str) -> None:
        transaction = self.client().pipeline()
        for x in ids:
            transaction.xadd(key, {"f": "v"}, x)
        transaction.execute()

    def test_every_reader_gets_the_entries_added_since_it_blocked(self) -> None:
        self.add("log", "1-0")
        readers = [self.block("n1", "XREAD BLOCK 0 STREAMS none log $ $") for _ in range(3)]
        ahead = self.block("n1", "XREAD COUNT 1 BLOCK 0 STREAMS log 3")
        self.add("log", "2-0", "3-0")
        self.assertEqual([x.read() for x in readers], [entries("log", "2-0", "3-0")] * 3)
        self.add("log", "4-0", "5-0")
        self.assertEqual(ahead.read(), entries("log", "4-0"))

    def test_a_reader_outlasts_a_key_of_another_type(self) -> None:
        reader = self.block("n1", "XREAD BLOCK 0 STREAMS replaced new $ $")
        self.client().set("replaced", "text")
        self.add("new", "1-0")
        self.assertEqual(reader.read(), entries("new", "1-0"))

    def test_each_group_gives_an_entry_to_one_consumer(self) -> None:
        client = self.client()
        for group in "g", "h":
            client.xgroup_create("jobs", group, "$", mkstream=True)
        first, second, third, other = [
            self.block("n1", f"XREADGROUP GROUP {who} COUNT 1 BLOCK 0 STREAMS jobs >")
            for who in ("g a", "g b", "g c", "h a")
        ]
        self.add("jobs", "1-0", "2-0")
        self.assertEqual([first.read(), other.read()], [entries("jobs", "1-0")] * 2)
        self.assertEqual(second.read(), entries("jobs", "2-0"))
        self.assertEqual(client.xpending("jobs", "g")["pending"], 2)
        client.xgroup_setid("jobs", "g", "0")
        self.assertEqual(third.read(), entries("jobs", "1-0"))

    def test_consumers_stop_waiting_when_their_group_or_stream_is_deleted(self) -> None:
        no_group = "-NOGROUP No such key 'doomed' or consumer group 'g'"
        no_group += " in XREADGROUP with GROUP option"
        wrong_type = "-WRONGTYPE Operation against a key holding the wrong kind of value"
        client, wait = self.client(), "XREADGROUP GROUP g c BLOCK 0 STREAMS doomed >"
        for command, error in [
            ("XGROUP DESTROY doomed g", no_group),
            ("DEL doomed", no_group),
            ("FLUSHDB", no_group),
            ("SET doomed text", wrong_type),
        ]:
            client.xgroup_create("doomed", "g", "$", mkstream=True)
            consumers = [self.block("n1", wait) for _ in range(2)]
            client.execute_command(*command.split())
            self.assertEqual([x.read() for x in consumers], [error] * 2)

    def test_a_consumer_exists_while_it_waits_for_its_first_entry(self) -> None:
        client = self.client()
        client.xgroup_create("quiet", "g", "$", mkstream=True)
        consumer = self.block("n1", "XREADGROUP GROUP g c BLOCK 0 STREAMS quiet >")
        self.assertEqual(len(client.xinfo_consumers("quiet", "g")), 1)
        self.add("quiet", "1-0")
        self.assertEqual(consumer.read(), entries("quiet", "1-0"))

    def test_a_script_does_not_wait(self) -> None:
        script = "return redis.call('xread', 'block', 0, 'streams', 'none', '$')"
        self.assertIsNone(self.client().eval(script, 0))


if __name__ == "__main__":
    skips.main()
