"""The fields of a hash expire as in Valkey 9, and keep their times wherever the hash goes."""

import pathlib
import tempfile
import time
from typing import Any

from tests.harness import skips
from tests.harness.clocks import fake_clock, set_clock_offset
from tests.harness.cluster import Cluster, ProcessTest, wait_until
from tests.harness.expiring_fields import FAR_MS, fill, times_of
from tests.harness.redis_case import empty_databases, with_redis
from tests.harness.redis_differential import SEED, Author
from tests.harness.redis_servers import REDIS_8, VALKEY
from tests.harness.resp import Connection
from tests.harness.valkey import WAIT_SECONDS, needs_valkey, start_valkey

KEYSPACES = {"default": {"policy": "linearizable"}}
KEYS = ["small", "large", "text"]
FIELDS = ["a", "b", "c", "d", "", "long" * 40]
# A client's value may look like one that has an expiry time.
VALUES = ["1", "7", "x", "", "v" * 600, "\x00\xc0\x7e\x59\xfe\x1d\x01\x00\xfe\x01value"]


def random_command(a: Author) -> list[Any]:
    """Times are far away or have passed, so that no reply depends on the speed of the test."""
    key = a.one(*KEYS[:2] * 8, KEYS[2])
    names = a.some(FIELDS)
    fields = ["FIELDS", a.one(*[len(names)] * 20, 0, "x", len(names) + 1), *names]
    pairs = [x for name in names for x in (name, a.one(*VALUES))]
    at_ms = a.one(*(FAR_MS + 1500 * i for i in range(6)), 1)
    expiry = a.one(["PXAT", at_ms], ["EXAT", at_ms // 1000], ["PXAT", at_ms], ["EX", 0])
    condition = a.maybe([], ["NX"], ["XX"], ["GT"], ["LT"], ["XX", "LT"], ["NX", "GT"])
    return list(
        a.one(
            ["HPEXPIREAT", key, at_ms, *condition, *fields],
            ["HEXPIREAT", key, at_ms // 1000, *condition, *fields],
            [a.one("HEXPIRE", "HPEXPIRE"), key, a.one(0, -1, "x", 2**63 - 1), *fields],
            [a.one("HPEXPIRETIME", "HEXPIRETIME", "HPERSIST", "HGETDEL"), key, *fields],
            ["HPEXPIRETIME", key, "FIELDS", len(FIELDS), *FIELDS],
            ["HGETEX", key, *a.maybe(expiry, ["PERSIST"]), *fields],
            *[["HSETEX", key, *a.maybe([], ["FNX"], ["FXX"], ["NX"], ["XX"]),
               *a.maybe(expiry, expiry, ["KEEPTTL"]), *fields[:2], *pairs]] * 3,
            ["HSET", key, *pairs],
            ["HSETNX", key, *pairs[:2]],
            ["HINCRBY", key, names[0], 1],
            ["HDEL", key, *names],
            [a.one("HLEN", "HGETALL", "EXISTS"), key],
            a.one(["RENAME", *KEYS[:2]], ["COPY", *KEYS[1::-1], "REPLACE"], ["SET", "text", 1]),
        )
    )


def comparable(words: list[Any], reply: Any) -> Any:
    is_map = words[0] == "HGETALL" and isinstance(reply, list)
    return dict(zip(reply[::2], reply[1::2])) if is_map else reply


class FieldExpiryTest(ProcessTest):
    def start(self, size: int, offsets: tuple[str, ...] = ()) -> None:
        self.cluster = Cluster(size, {"default": KEYSPACES["default"] | {"replication": size}})
        self.own(self.cluster)
        self.ports = with_redis(self.cluster)
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for node, offset in zip(self.cluster, offsets):
            (home / node.name).write_text(offset)
            node.environment = fake_clock(home / node.name)
        self.cluster.start()
        client = self.connect("n1")
        probe = ["HSETEX", "probe", "PX", 1, "FIELDS", 1, "f", "v"]
        wait_until(lambda: client.run(probe) == ":1", WAIT_SECONDS, "fields can expire")

    def connect(self, name: str) -> Connection:
        client = self.enterContext(Connection(self.ports[name], WAIT_SECONDS))
        wait_until(lambda: client.run(["DEL", "probe"])[0] == ":", WAIT_SECONDS, "a leader")
        return client

    def replace_leader(self) -> Connection:
        """Kills the leader, and connects to another node."""

        def find_leader() -> Any:
            status = self.cluster.status("n1")
            return status and status["partitions"][0]["leader"]

        leader = wait_until(find_leader, WAIT_SECONDS, "a leader")
        self.cluster[leader].kill()
        return self.connect(next(name for name in self.ports if name != leader))

    @needs_valkey
    def test_random_commands_match_valkey_across_a_failover_with_different_clocks(self) -> None:
        self.start(3, ("+0", "-0.4", "+0.4"))
        theirs = self.enterContext(Connection(start_valkey(self.addCleanup)))
        ours, author = self.connect("n1"), Author(SEED)
        for turn in range(40):
            if turn == 20:
                ours = self.replace_leader()
            lines = [random_command(author) for _ in range(100)]
            replies = zip(lines, theirs.run_pipeline(lines), ours.run_pipeline(lines), strict=True)
            for i, (words, expected, found) in enumerate(replies):
                # The two check a key's type and the time in a different order.
                if words[1] != "text" or found[0] != "-":
                    self.assertEqual(
                        comparable(words, found), comparable(words, expected), lines[: i + 1][-6:]
                    )

    def test_expired_fields_do_not_return_under_a_leader_with_a_slower_clock(self) -> None:
        self.start(3, ("+0", "+0", "+0"))
        client = self.connect("n1")
        soon_ms = int(time.time() * 1000) + 600_000
        for key, count in ("small", 3), ("large", 5_000):
            fill(client, key, count, "PXAT", soon_ms)
            client.run(["HSET", key, "kept", 1])
        clocks = [pathlib.Path(x.environment["FAKETIME_TIMESTAMP_FILE"]) for x in self.cluster]
        for clock in clocks:
            set_clock_offset(clock, "+1h")
        for key in "small", "large":
            wait_until(lambda: client.run(["HLEN", key]) == ":1", WAIT_SECONDS, "fields expire")
        for clock in clocks:
            set_clock_offset(clock, "+0")
        client = self.replace_leader()
        for key in "small", "large":
            self.assertEqual(client.run(["HGETALL", key]), [b"kept", b"1"])
            self.assertEqual(client.run(["HLEN", key]), ":1")
            self.assertEqual(client.run(["HRANDFIELD", key]), b"kept")

    def test_fields_expire_without_a_read_and_announce_it(self) -> None:
        self.share(self.start, 1)
        empty_databases(self.ports)
        client, listener = self.connect("n1"), self.connect("n1")
        client.run(["CONFIG", "SET", "notify-keyspace-events", "Kgh"])
        self.addCleanup(client.run, ["CONFIG", "SET", "notify-keyspace-events", ""])
        listener.run(["SUBSCRIBE", "__keyspace@0__:h"])
        client.run(["HSET", "h", "a", 1, "b", 2])
        client.run(["HPEXPIRE", "h", 1, "FIELDS", 1, "a"])
        self.assertEqual([listener.read()[2] for _ in range(3)], [b"hset", b"hexpire", b"hexpired"])
        client.run(["HSETEX", "h", "PX", 1, "FIELDS", 1, "b", 3])
        events = [listener.read()[2] for _ in range(4)]
        self.assertEqual(events, [b"hset", b"hexpire", b"hexpired", b"del"])
        self.assertEqual(client.run(["DBSIZE"]), ":0")
        client.run(["HSET", "large", "kept", 1])
        fill(client, "large", 5_000, "PX", 1)
        wait_until(
            lambda: int(client.run(["MEMORY", "USAGE", "large"])[1:]) < 200,
            WAIT_SECONDS,
            "the rows are deleted",
        )

    @needs_valkey
    def test_dump_and_restore_exchange_the_times_with_redis_and_valkey(self) -> None:
        self.share(self.start, 1)
        ours = self.connect("n1")
        redis, valkey = (
            self.enterContext(Connection(start_valkey(self.addCleanup, program=x)))
            for x in (REDIS_8, VALKEY)
        )
        for source, target in (ours, ours), (ours, redis), (redis, ours), (valkey, ours):
            for count in 3, 600:
                source.run(["DEL", "h"])
                fill(source, "h", count, "PXAT", FAR_MS + count)
                source.run(["HSET", "h", "f1", "kept", "odd", VALUES[-1]])
                restore = ["RESTORE", "copy", 0, source.run(["DUMP", "h"]), "REPLACE"]
                self.assertEqual(target.run(restore), "+OK")
                self.assertEqual(times_of(target, "copy"), times_of(source, "h"))


if __name__ == "__main__":
    skips.main()
