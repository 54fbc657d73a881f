"""The Redis port on a mergeable keyspace, without faults."""

import json
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness import skips
from tests.harness.cluster import Cluster, wait_until
from tests.harness.mergeable_case import WAIT_SECONDS, Client, MergeableCase
from tests.harness.redis_case import with_redis
from tests.harness.redis_commands.basic import KEYS, LATER, TEXTS, normalize
from tests.harness.redis_differential import COMMANDS, NUMBERS, SEED, Author, DifferentialCase, Line
from tests.harness.redis_servers import has_redis_7_0

ELEMENT_LIMIT = 1000
VALUE_LIMIT = 1 << 20
RECORD_LIMIT = 4 << 20
DEFAULT_TTL = 1000


def command_on(a: Author, key: str) -> Line:
    """A command that merges, or a read."""
    text, number, field = a.one(*TEXTS), a.number(), a.one("f", "g", "12")
    when = [a.one("PXAT", "exat"), a.one(*LATER)]
    reads = ["GET", "STRLEN", "TYPE", "EXISTS", "SCARD", "SMEMBERS", "HGETALL", "HLEN", "HVALS"]
    line: Line = a.one(
        ["SET", key, a.one(text, number), *a.maybe(["KEEPTTL"], when, ["no"])],
        [a.one("SETEX", "PSETEX"), key, a.one("0", "-1", "x"), text],
        [a.one("DEL", "UNLINK"), key],
        [a.one("INCR", "DECR"), key, *a.maybe([], [], ["extra"])],
        [a.one("INCRBY", "DECRBY"), key, number],
        [a.one("SADD", "SREM", "SMISMEMBER"), key, *a.some(NUMBERS[:6] + [""], 4)],
        [a.one("HSET", "HMSET"), key, field, a.one(text, number), *a.maybe(["f", "1"], ["g"])],
        [a.one("HDEL", "HMGET"), key, *a.some(["f", "g", "12"])],
        ["HINCRBY", key, field, number],
        [a.one("HGET", "HEXISTS", "HSTRLEN"), key, field],
        [a.one("PEXPIREAT", "EXPIREAT"), key, a.one(*LATER)],
        [a.one("EXPIRE", "PEXPIRE"), key, a.one("0", "-1", "x")],
        ["GETEX", key, *a.maybe(when, ["PERSIST"], ["no"])],
        [a.one("PERSIST", "PEXPIRETIME", "PEXPIRETIME"), key],
        ["GETRANGE", key, number, a.number()],
        [a.one(*reads), key],
        [a.one(*reads), key],
    )
    return line


def command(a: Author) -> Any:
    key = a.one(*KEYS)
    transaction = [["MULTI"], *(command_on(a, key) for _ in range(a.draw.randrange(6))), ["EXEC"]]
    several = a.one(
        [a.one("DEL", "EXISTS", "MGET", "SUNION", "SINTER", "SDIFF"), *a.some(KEYS)],
        ["MSET", key, a.number(), a.one(*KEYS), a.one(*TEXTS)],
        ["DBSIZE"],
        ["KEYS", "[abs]*"],
    )
    return a.draw.choices([command_on(a, key), transaction, several], [8, 1, 1])[0]


@unittest.skipUnless(has_redis_7_0(), "redis-tools 7.0 is not installed")
class MergeableCompareTest(DifferentialCase):
    def test_one_node_replies_as_redis_does(self) -> None:
        self.compare(command, normalize, COMMANDS, "mergeable", SEED)


class MergeableRedisTest(MergeableCase):
    """Three nodes. Database 1 has a default TTL, and database 2 is for whole-keyspace commands."""

    cluster: Cluster

    @classmethod
    def setUpClass(cls) -> None:
        keyspaces: Any = {x: {"policy": "mergeable"} for x in ("default", "expiring", "whole")}
        keyspaces["expiring"]["ttl-s"] = DEFAULT_TTL
        keyspaces["strict"] = {"policy": "linearizable"}
        cls.cluster = Cluster(3, keyspaces, {"redis.databases": json.dumps([*keyspaces])})
        cls.addClassCleanup(cls.cluster.close)
        cls.shared = [cls.cluster]
        with_redis(cls.cluster)
        cls.cluster.start()

    def setUp(self) -> None:
        self.clients = [self.client(node) for node in self.cluster]
        self.n1, self.n2, self.n3 = self.clients

    def select(self, database: int) -> None:
        for client in self.clients:
            self.write(client, f"SELECT {database}")

    def test_commands_that_cannot_merge_name_the_policy_and_change_nothing(self) -> None:
        self.write(self.n1, "SET text 1", "SADD set a", "HSET hash f 1")
        lines = ["SET text 2 NX", "SET text 2 XX", "SET text 2 GET", "SETNX new 2", "GETSET text 2"]
        lines += ["GETDEL text", "APPEND text 2", "SETRANGE text 0 2", "SETBIT text 0 1"]
        lines += ["INCRBYFLOAT text 1.5", "MSETNX new 1", "RENAME text new", "COPY text new"]
        lines += ["EXPIRE text 100 NX", "PEXPIRE text 100 GT", "SPOP set", "SMOVE set new a"]
        lines += ["SUNIONSTORE new set", "HSETNX hash g 1", "HINCRBYFLOAT hash f 1.5"]
        lines += ["LPUSH new a", "ZADD new 1 a", "XADD new * f 1", "PFADD new a", "WATCH text"]
        lines += ["EVAL return(redis.call('incr',KEYS[1])) 1 text"]
        for line in lines:
            with self.subTest(line):
                self.assertRegex(str(self.n1(line)), "^-ERR .*linearizable")
        found = [self.n2.value(key) for key in ("text", "set", "hash", "new")]
        self.assertEqual(found, ["1", {"a"}, {"f": "1"}, None])
        self.assertEqual(self.n2("TTL text"), -1)

    def test_copy_crosses_policies_and_needs_replace_to_enter(self) -> None:
        for client in self.clients:
            self.write(client, "INCRBY total 10", "HINCRBY totals f 10")
        self.write(self.n1, "EXPIRE total 100")
        copies = ["COPY total total DB 3", "COPY totals totals DB 3", "COPY total twin REPLACE"]
        self.assertEqual(self.n1.pipeline(*copies, copies[0]), [1, 1, 1, 0])
        self.assertEqual(self.n2("INCR twin"), 31)
        self.assertRegex(self.n1("MOVE total 3"), "^-ERR .*'move'.*linearizable")

        self.write(self.n3, "SELECT 3", "HINCRBY totals f 1", "LPUSH list a")
        self.assertEqual([self.n3.value(x) for x in ("total", "totals")], ["30", {"f": "31"}])
        self.assertIn(self.n3("TTL total"), range(1, 101))
        for line in "COPY totals back DB 0", "MOVE totals 0":
            self.assertRegex(self.n3(line), "^-ERR .*use COPY with REPLACE")
        self.assertRegex(self.n3("COPY list back DB 0 REPLACE"), "^-ERR .*linearizable")
        self.assertEqual([self.n3("EXISTS totals"), self.n2("EXISTS back")], [1, 0])
        self.assertEqual(self.n3("COPY totals back DB 0 REPLACE"), 1)
        self.assertEqual(self.n2("HINCRBY back f 1"), 32)

    def test_copy_takes_a_set_that_is_larger_than_a_value(self) -> None:
        self.write(self.n1, *(f"SADD large {x * (VALUE_LIMIT - 100)}" for x in "abc"))
        self.assertEqual(self.n1("COPY large larger REPLACE"), 1)
        self.assertEqual(self.n2("SCARD larger"), 3)

    def test_a_full_collection_refuses_only_growth(self) -> None:
        members = " ".join(f"m{i}" for i in range(ELEMENT_LIMIT))
        fields = members.replace(" ", " 1 ") + " 1"
        self.write(self.n1, f"SADD full-set {members}", f"HSET full-hash {fields}")
        for line in "SADD full-set m0 new", "HSET full-hash new 1", "HINCRBY full-hash new 1":
            self.assertRegex(self.n2(line), f"^-ERR .*{ELEMENT_LIMIT} elements.*linearizable")
        replies = self.n3.pipeline(
            "SADD full-set m0", "SREM full-set m1", "SADD full-set new", "SCARD full-set"
        )
        self.assertEqual(replies, [0, 1, 1, ELEMENT_LIMIT])
        replies = self.n3.pipeline("HINCRBY full-hash m0 1", "HLEN full-hash")
        self.assertEqual(replies, [2, ELEMENT_LIMIT])

    def test_oversized_commands_name_the_limit_and_write_nothing(self) -> None:
        many = " ".join(f"m{i}" for i in range(100_000))
        large = "x" * (VALUE_LIMIT + 1)
        for line, limit in (
            (f"SADD oversized {many}", ELEMENT_LIMIT),
            (f"HSET oversized {many}", ELEMENT_LIMIT),
            (f"SET oversized {large}", VALUE_LIMIT),
            (f"SADD oversized {large}", VALUE_LIMIT),
            (f"HSET oversized f {large}", VALUE_LIMIT),
        ):
            for client in self.clients:
                with self.subTest(line[:20]):
                    self.assertRegex(str(client(line)), rf"^-ERR .*\b{limit}\b")
        self.assertEqual(self.n1("EXISTS oversized"), 0)

    def test_a_key_cannot_grow_beyond_the_record_limit(self) -> None:
        replies = [self.n1(f"HSET large f{i} {'x' * 900_000}") for i in range(5)]
        self.assertEqual(replies[:4], [1] * 4)
        self.assertRegex(replies[4], rf"^-ERR .*{RECORD_LIMIT} \(limits.record-bytes\)")
        self.assertEqual(self.n2.pipeline("HDEL large f0", "HLEN large", "DEL large"), [1, 3, 1])

    def test_a_pipeline_takes_effect_in_order(self) -> None:
        self.assertEqual(self.n1.pipeline(*["INCR piped"] * 500), list(range(1, 501)))
        lines = ["DEL piped", "SADD piped a b", "SREM piped a", "SMEMBERS piped", "INCR piped"]
        lines += ["SET piped 5", "INCR piped", "GET piped"]
        wrong_type = "-WRONGTYPE Operation against a key holding the wrong kind of value"
        for client in self.clients:
            replies = client.pipeline(*lines * 20)
            self.assertEqual(replies, [1, 2, 1, ["b"], wrong_type, "+OK", 6, "6"] * 20)

    def test_concurrent_transactions_on_one_key_are_atomic_and_all_count(self) -> None:
        transfer = "MULTI", "HINCRBY pair a 1", "HINCRBY pair b -1", "EXEC"

        def run(client: Any) -> set[int]:
            return {sum(client.pipeline(*transfer)[-1]) for _ in range(100)}

        with ThreadPoolExecutor(len(self.clients)) as threads:
            self.assertEqual(list(threads.map(run, self.clients)), [{0}] * 3)
        self.assertEqual(self.n1.value("pair"), {"a": "300", "b": "-300"})

    def test_a_transaction_with_a_refused_command_writes_nothing(self) -> None:
        replies = self.n1.pipeline("MULTI", "INCR aborted", "APPEND aborted 1", "EXEC")
        self.assertIn("linearizable", replies[2])
        self.assertRegex(replies[3], "^-EXECABORT")
        self.assertIsNone(self.n2("GET aborted"))

    def test_the_default_ttl_applies_to_new_keys_only(self) -> None:
        self.select(1)
        for line in "INCR a", "SADD b x", "HSET c f 1", "HINCRBY d f 1", "SET e 1":
            with self.subTest(line):
                key = line.split()[1]
                self.write(self.n1, line)
                self.assertIn(self.n2(f"TTL {key}"), range(DEFAULT_TTL // 2, DEFAULT_TTL + 1))
        self.write(self.n1, "EXPIRE a 100", "INCR a", "PERSIST b", "SADD b y")
        self.assertIn(self.n2("TTL a"), range(1, 101))
        self.assertEqual(self.n2("TTL b"), -1)

    def test_an_expired_counter_starts_again_from_zero(self) -> None:
        for client in self.clients:
            self.write(client, "INCRBY expiring 10")
        self.write(self.n1, "PEXPIRE expiring 50")
        wait_until(lambda: self.n2("GET expiring") is None, WAIT_SECONDS, "the key expires")
        self.assertEqual([client("INCR expiring") for client in self.clients], [1, 2, 3])
        self.assertEqual(self.n1("TTL expiring"), -1)

    def test_increments_during_the_expiry_carry_nothing_into_the_next_value(self) -> None:
        old_total = 1_000_000
        writers = [self.client(node) for node in [*self.cluster] * 2]
        everywhere = [self.client(node, "ALL") for node in self.cluster]

        def increment_until_expired(client: Client, key: str) -> None:
            deadline = time.monotonic() + WAIT_SECONDS
            while client(f"INCR {key}") >= old_total:
                self.assertLess(time.monotonic(), deadline, "the key does not expire")

        with ThreadPoolExecutor(len(writers)) as pool:
            for i in range(40):
                key = f"window{i}"
                for client in everywhere:
                    self.write(client, f"INCRBY {key} {old_total}")
                self.write(everywhere[0], f"PEXPIRE {key} 30")
                list(pool.map(increment_until_expired, writers, [key] * len(writers)))
                self.assertIn(int(everywhere[0](f"GET {key}")), range(1, old_total), key)

    def test_listing_shows_live_keys_and_flushdb_resets_counters(self) -> None:
        self.select(2)
        for client in self.clients:
            self.write(client, "INCRBY counter 10", "SADD set a", "HINCRBY hash f 10", "SET text a")
        self.write(self.n1, "INCR deleted", "DEL deleted", "SADD emptied a", "SREM emptied a")
        self.write(self.n1, "HSET expired f 1", "PEXPIRE expired 1")
        wait_until(lambda: not self.n2("EXISTS expired"), WAIT_SECONDS, "the key expires")
        types = {"counter": "string", "hash": "hash", "set": "set", "text": "string"}
        self.assertEqual({key: self.n2(f"TYPE {key}")[1:] for key in types}, types)
        self.assertEqual(self.n2("DBSIZE"), len(types))
        self.assertCountEqual(self.n2("KEYS *"), types)
        self.assertCountEqual(self.scan(""), types)
        for kind in set(types.values()):
            self.assertCountEqual(self.scan(f"TYPE {kind}"), [x for x in types if types[x] == kind])

        self.write(self.n1, "FLUSHDB")
        self.assertEqual(self.n1("DBSIZE"), 0)
        self.assertEqual([client("INCR counter") for client in self.clients], [1, 2, 3])
        self.write(self.n2, "SADD set b", "HINCRBY hash f 1")
        found = [self.n3.value(key) for key in types]
        self.assertEqual(found, ["3", {"f": "1"}, {"b"}, None])

    def scan(self, options: str) -> list[str]:
        cursor, keys = self.n3(f"SCAN 0 {options}")
        while cursor != "0":
            cursor, page = self.n3(f"SCAN {cursor} {options}")
            keys += page
        return list(keys)


if __name__ == "__main__":
    skips.main()
