"""Hashes and sets around the limits up to which they are packed into the row of their key."""

import random
import unittest
from typing import Any

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.partition_cases import LINEARIZABLE, WAIT_SECONDS, TransactionCase
from tests.harness.redis_differential import SEED, DifferentialCase
from tests.harness.redis_servers import has_redis_7_0
from tests.harness.resp import Command, Connection

MAX_BYTES, MAX_COUNT = 1024, 128
FAR_FUTURE = 4_000_000_000
# Short members reach the limit of elements first, and long values that of bytes.
FIELDS = ["", *map(str, range(150)), "f" * 63, "f" * 64]


def is_packed(connection: Connection, key: str, scan: str = "HSCAN") -> bool:
    """Needs several elements. After the first page, only a packed collection ignores COUNT."""
    return bool(connection.run([scan, key, 1, "COUNT", 1])[0] == b"0")


def pairs(fields: Any, value: str = "v") -> list[str]:
    return [x for field in fields for x in (str(field), value)]


def random_command(draw: random.Random) -> Command:
    a_hash, other_hash = (draw.choice(["h1", "h2"]) for _ in range(2))
    a_set, other_set = (draw.choice(["s1", "s2"]) for _ in range(2))
    key, other = draw.choice([(a_hash, other_hash), (a_set, other_set)])
    fields = draw.sample(FIELDS, draw.choice([1, 2, 10, 60, 127, 129, 150]))
    value = "v" * draw.choice([0, 0, 1, 1, 5, 127, 128, 500, 1020])
    commands: list[Command] = [
        ["HSET", a_hash, *pairs(fields if len(value) < 10 else fields[:2], value)],
        ["HDEL", a_hash, *fields],
        ["HDEL", a_hash, *FIELDS[draw.randrange(70) :]],
        ["HSETNX", a_hash, fields[0], value],
        ["HINCRBY", a_hash, fields[0], 99999],
        ["HMGET", a_hash, *fields[:10]],
        ["HSTRLEN", a_hash, fields[0]],
        ["HGETALL", a_hash],
        ["HLEN", a_hash],
        ["SADD", a_set, *fields],
        ["SADD", a_set, value, value],
        ["SREM", a_set, *fields],
        ["SMOVE", a_set, other_set, fields[0]],
        ["SMISMEMBER", a_set, *fields[:10]],
        ["SMEMBERS", a_set],
        ["SRANDMEMBER", a_set, 1000],
        ["SCARD", a_set],
        [draw.choice(["SUNIONSTORE", "SINTERSTORE", "SDIFFSTORE"]), a_set, "s1", "s2"],
        ["EXPIREAT", key, FAR_FUTURE + draw.randrange(100)],
        ["EXPIRETIME", key],
        ["EXPIRETIME", key],
        draw.choice([["RENAME", key, other], ["COPY", key, other, "REPLACE"], ["PERSIST", key]]),
    ]
    return draw.choice(commands)


def normalize(command: Command, reply: Any) -> Any:
    if command[0] == "HGETALL":
        return sorted(zip(reply[::2], reply[1::2]))
    return sorted(reply) if command[0] in ("SMEMBERS", "SRANDMEMBER") else reply


@unittest.skipUnless(has_redis_7_0(), "redis-tools 7.0 is not installed")
class CompareTest(DifferentialCase):
    def test_random_commands_and_dumps_have_the_results_of_redis(self) -> None:
        _, ports = self.start_redis(1, {"default": LINEARIZABLE})
        theirs, ours = self.connect(self.start_server()), self.connect(ports["n1"])
        draw = random.Random(SEED)
        reads = {"h1": "HGETALL", "h2": "HGETALL", "s1": "SMEMBERS", "s2": "SMEMBERS"}
        for _ in range(100):
            commands = [random_command(draw) for _ in range(40)]
            commands += [[read, key] for key, read in reads.items()]
            results = theirs.run_pipeline(commands), ours.run_pipeline(commands)
            for command, expected, found in zip(commands, *results):
                self.assertEqual(normalize(command, found), normalize(command, expected), command)
            # Each server continues with the other one's copy.
            key = draw.choice([*reads])
            dumps = [x.run(["DUMP", key]) for x in (ours, theirs)]
            for connection, dump in zip((theirs, ours), dumps):
                if dump != "$-1":
                    self.assertEqual(connection.run(["RESTORE", key, 0, dump, "REPLACE"]), "+OK")


class PackingTest(TransactionCase):
    def connect_to_shared_node(self) -> None:
        self.share_node(splits="manual")
        self.connection = self.open()

    def test_a_collection_spills_above_a_limit_and_is_packed_again_at_half(self) -> None:
        self.connect_to_shared_node()
        run = self.connection.run
        # Each field takes 3 bytes besides its value, or 4 if that has 128 bytes or more.
        steps: list[tuple[Command, bool]] = [
            (["HSET", "hash", "a", "", "b", "", "c", "v" * (MAX_BYTES - 10)], True),
            (["HSET", "hash", "a", "v"], False),
            (["HSET", "hash", "c", "v" * (MAX_BYTES // 2 - 10)], False),
            (["HSET", "hash", "a", ""], True),
            (["SADD", "set", *range(MAX_COUNT)], True),
            (["SADD", "set", MAX_COUNT], False),
            (["SREM", "set", *range(MAX_COUNT // 2)], False),
            (["SPOP", "set"], True),
        ]
        for command, is_one_row in steps:
            key = str(command[1])
            is_new = run(["EXISTS", key]) == ":0"
            run(command)
            if is_new:
                run(["EXPIREAT", key, FAR_FUTURE])
            self.assertEqual(is_packed(self.connection, key, f"{key[0]}scan"), is_one_row, command)
            self.assertEqual(run(["EXPIRETIME", key]), f":{FAR_FUTURE}", command)

    def test_a_scan_misses_nothing_while_a_collection_is_packed_and_spills_again(self) -> None:
        self.connect_to_shared_node()
        run = self.connection.run
        kept, passing = range(50), range(50, 300)
        for scan, add, remove in ("HSCAN", "HSET", "HDEL"), ("SSCAN", "SADD", "SREM"):
            for spills_again in False, True:
                key = f"{scan}{spills_again}"
                grow = [add, key, *pairs([*kept, *passing])]
                run(grow)
                cursor, found = run([scan, key, 0, "COUNT", 100])
                self.assertNotEqual(cursor, b"0")
                run([remove, key, *passing])
                self.assertTrue(is_packed(self.connection, key, scan))
                if spills_again:
                    run(grow)
                while cursor != b"0":
                    cursor, page = run([scan, key, cursor, "COUNT", 10])
                    found += page
                self.assertEqual([found.count(b"%d" % x) for x in kept], [1] * len(kept))

    def test_every_form_survives_a_split_a_crash_and_a_backup(self) -> None:
        self.start(1, splits="manual")
        client = self.connect()
        # The sizes before and after the removals: packed, spilled, and packed again.
        sizes = [(2, 2), (128, 128), (129, 129), (200, 65), (200, 64), (200, 2)] * 4
        with client.pipeline(transaction=False) as pipe:
            for i, (most, size) in enumerate(sizes):
                pipe.hset(f"hash{i}", mapping=dict.fromkeys(range(most), "v"))
                pipe.sadd(f"set{i}", *range(most)).expireat(f"set{i}", FAR_FUTURE)
                pipe.hdel(f"hash{i}", *range(size, 300)).srem(f"set{i}", *range(size, 300))
            pipe.execute()

        def check() -> None:
            wait_until(lambda: self.cluster.covey("count").code == 0, WAIT_SECONDS, "leaders")
            client = self.connect()
            self.assertEqual(client.dbsize(), 2 * len(sizes))
            for i, (_, size) in enumerate(sizes):
                members = {b"%d" % x for x in range(size)}
                self.assertEqual(client.hgetall(f"hash{i}"), dict.fromkeys(members, b"v"))
                self.assertEqual(client.smembers(f"set{i}"), members)
                self.assertEqual(client.execute_command("EXPIRETIME", f"set{i}"), FAR_FUTURE)
            self.assertTrue(is_packed(self.open(), "hash5"))

        self.done(self.split())
        check()
        self.cluster["n1"].kill()
        self.cluster.start()
        check()
        backups = self.cluster.home / "backups"
        self.done(self.cluster.covey("--keyspace", "default", "backup", backups))
        self.connect().flushdb()
        self.done(self.cluster.covey("--keyspace", "default", "restore", backups))
        check()


if __name__ == "__main__":
    skips.main()
