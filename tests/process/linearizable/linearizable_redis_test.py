"""The Redis port on linearizable keyspaces: atomic operations, limits, partitions and failures."""

import random
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.linearizable_case import (
    DEFAULT,
    ENDLESS_SCRIPT,
    KEYSPACES,
    LWW,
    SHARDED,
    SIBLINGS,
    WAIT_SECONDS,
    LinearizableCase,
    wait_until_served,
)
from tests.harness.node import CLUSTER_PORT_OFFSET
from tests.harness.redis_case import redis, reply_or_error

ROUNDS = 60


def with_code(reply: object) -> str:
    """redis-py 6 removes these codes from the text of an error."""
    codes = {"ClusterDownError": "CLUSTERDOWN ", "ClusterCrossSlotError": "CROSSSLOT "}
    return codes.get(type(reply).__name__, "") + str(reply)


def reply_text(client: object, *command: object) -> str:
    return with_code(reply_or_error(client, *command))


class CommandsTest(LinearizableCase):
    # One node has no replica of the keyspace "default".
    size = 4

    def setUp(self) -> None:
        for database in SHARDED, DEFAULT:
            self.client(database=database).flushdb()

    def on_all_nodes(self, turn: Callable[[Any], Any]) -> list[Any]:
        """Repeats `turn` through every node at once, and returns all results."""

        def repeat(client: Any) -> list[Any]:
            return [turn(client) for _ in range(ROUNDS)]

        with ThreadPoolExecutor(len(self.ports)) as pool:
            return sum(pool.map(repeat, [self.client(x) for x in self.ports]), [])

    def test_concurrent_transfers_keep_the_total(self) -> None:
        def transfer(client: Any) -> int:
            payer, payee = client.pipeline().decr("a").incr("b").execute()
            self.assertEqual(payer + payee, 0)
            self.assertEqual(sum(map(int, client.mget("a", "b"))), 0)
            return int(payee)

        self.assertCountEqual(self.on_all_nodes(transfer), range(1, self.size * ROUNDS + 1))

    def test_watch_lets_no_transfer_overdraw_an_account(self) -> None:
        self.client().set("a", 100)

        def transfer(pipe: Any) -> None:
            a, b = (int(x or 0) for x in pipe.mget("a", "b"))
            pipe.multi()
            if a > 0:
                pipe.set("a", a - 1).set("b", b + 1)

        replies = self.on_all_nodes(lambda client: client.transaction(transfer, "a", "b"))
        self.assertEqual(sum(map(bool, replies)), 100)
        self.assertEqual(self.client().mget("a", "b"), ["0", "100"])

    def test_watch_notices_a_key_that_was_created_and_deleted(self) -> None:
        other = self.client("n2")
        with self.client().pipeline() as pipe:
            pipe.watch("absent")
            other.pipeline().set("absent", 1).delete("absent").execute()
            pipe.multi()
            self.assertRaises(redis.WatchError, pipe.set("a", 1).execute)
        self.assertIsNone(other.get("a"))

    def test_a_script_is_atomic_on_declared_and_undeclared_keys(self) -> None:
        script = """
            local id = redis.call('incr', KEYS[1])
            redis.call('set', 'order:' .. id, 'open')
            redis.call('sadd', KEYS[2], id)
            return {id, redis.call('scard', KEYS[2]), redis.call('dbsize') - 2}"""
        replies = self.on_all_nodes(lambda client: client.eval(script, 2, "next", "orders"))
        self.assertCountEqual(replies, [[i] * 3 for i in range(1, self.size * ROUNDS + 1)])

    def test_a_script_that_times_out_is_rolled_back_with_its_transaction(self) -> None:
        client = self.client()
        with self.fails("ran for too long"):
            client.eval(ENDLESS_SCRIPT, 0)
        with self.fails("ran for too long"):
            client.pipeline().set("before", 1).eval(ENDLESS_SCRIPT, 0).set("after", 1).execute()
        self.assertEqual(client.keys(), [])

    def test_an_ordinary_script_error_keeps_earlier_writes(self) -> None:
        script = "redis.call('set', KEYS[1], 'kept'); return string.rep('x', 1048577)"
        for database in DEFAULT, LWW:
            client = self.client(database=database)
            with self.fails("string is too long"):
                client.eval(script, 1, "repeated")
            self.assertEqual(client.get("repeated"), "kept")

    def test_no_reader_sees_a_part_of_an_mset(self) -> None:
        keys = [f"key:{i}" for i in range(20)]

        def write_and_read(client: Any) -> int:
            client.mset(dict.fromkeys(keys, random.random()))
            return len(set(client.mget(keys)))

        self.assertEqual(set(self.on_all_nodes(write_and_read)), {1})

    def test_concurrent_renames_keep_exactly_one_name(self) -> None:
        self.client().hset("a", "job", "1")

        def rename(client: Any) -> int:
            source, target = random.sample("ab", 2)
            renamed = reply_or_error(client, "RENAME", source, target) is True
            self.assertEqual(client.exists("a", "b"), 1)
            return renamed * (1 if target == "b" else -1)

        moves = self.on_all_nodes(rename)
        self.assertIn(1, moves)
        self.assertIn(sum(moves), (0, 1))
        self.assertEqual(self.client().hgetall("ab"[sum(moves)]), {"job": "1"})

    def test_a_pipeline_takes_effect_in_order_across_keys(self) -> None:
        def turn(client: Any) -> None:
            pipe = client.pipeline(transaction=False)
            for _ in range(10):
                pipe.incr("first").incr("second").get("second").get("first")
            replies = [int(x) for x in pipe.execute()]
            for i in range(0, len(replies), 4):
                _, written, second, first = replies[i:][:4]
                self.assertTrue(written <= second <= first, replies)

        self.on_all_nodes(turn)
        self.assertEqual(self.client().get("second"), str(self.size * ROUNDS * 10))

    def test_a_set_can_be_larger_than_one_operation_may_read(self) -> None:
        client, chunk = self.client(), 20_000

        def add(start: int, stop: int) -> None:
            for i in range(start, stop, chunk):
                self.assertEqual(client.sadd("set", *range(i, i + chunk)), chunk)

        add(0, 200_000)
        members = sorted(map(int, client.sscan_iter("set", count=10_000)))
        self.assertTrue(members == list(range(200_000)), f"SSCAN returned {len(members)} members")
        popped = client.spop("set", 1000)
        self.assertEqual(len(set(popped)), 1000)
        self.assertFalse(any(client.smismember("set", popped)))
        add(200_000, 1_020_000)
        self.assertEqual(client.scard("set"), 1_019_000)
        with self.fails("1000000 rows.*SCAN command"):
            client.smembers("set")
        self.assertEqual(client.delete("set"), 1)
        client.sadd("set", "new")
        self.assertEqual(client.smembers("set"), {"new"})

    def test_an_oversized_transaction_is_refused_whole(self) -> None:
        client = self.client()
        client.set("megabyte", "x" * 1_000_000)
        too_much_to_write, too_much_to_send = client.pipeline(), client.pipeline()
        for i in range(135):
            too_much_to_write.copy("megabyte", i)
        for i in range(34):
            too_much_to_send.set(i, "x" * 1_000_000)
        one_value_too_large = client.pipeline().set("a", 1).set("b", "x" * 2_000_000)
        for pipe in too_much_to_write, too_much_to_send:
            with self.fails("not applied"):
                pipe.execute()
        with self.fails("the limit is 1048576"):
            one_value_too_large.execute()
        self.assertEqual(client.keys(), ["megabyte"])

    def test_database_commands_cover_all_partitions(self) -> None:
        keys = [f"key:{i}" for i in range(300)]
        for database in SHARDED, DEFAULT:
            writer, client = self.client("n1", database), self.client("n2", database)
            self.assertIsNone(client.randomkey())
            pipe = writer.pipeline(transaction=False)
            for key in keys:
                pipe.set(key, 1)
            pipe.hset("hash", mapping={"f": 1, "g": 2}).sadd("set", 1, 2).execute()
            self.assertEqual(client.dbsize(), 302)
            self.assertCountEqual(client.keys("key:*"), keys)
            self.assertCountEqual(client.scan_iter(count=20), [*keys, "hash", "set"])
            self.assertEqual(list(client.scan_iter(_type="hash")), ["hash"])
            self.assertIn(client.randomkey(), [*keys, "hash", "set"])
            client.flushdb()
            self.assertEqual((writer.dbsize(), writer.keys(), writer.hlen("hash")), (0, [], 0))

    def test_flushall_empties_the_databases_of_every_policy(self) -> None:
        clients = [self.client(database=i) for i in range(len(KEYSPACES))]
        for client in clients:
            client.set("flushed", 1)
        clients[DEFAULT].flushall()
        self.assertEqual([client.get("flushed") for client in clients], [None] * len(clients))

    def test_move_and_copy_keep_type_and_expiry_between_policies(self) -> None:
        route = [DEFAULT, LWW, SHARDED, SIBLINGS, DEFAULT, SHARDED]
        first = self.client()
        first.pipeline().set("text", "v", ex=600).hset("hash", "f", "v").sadd("set", 1, 2).execute()
        for source, target in zip(route, route[1:]):
            old, new = self.client("n1", source), self.client("n2", target)
            for key in "text", "hash", "set":
                self.assertTrue(old.copy(key, "copy", target, replace=True))
                self.assertFalse(old.copy(key, "copy", target))
                self.assertEqual(new.type("copy"), old.type(key))
                self.assertTrue(old.move(key, target))
                self.assertFalse(old.exists(key))
            values = new.get("text"), new.hgetall("hash"), new.smembers("set"), new.smembers("copy")
            self.assertEqual(values, ("v", {"f": "v"}, {"1", "2"}, {"1", "2"}))
            self.assertTrue(0 < new.ttl("text") <= 600)
        first.set("text", "taken")
        self.assertFalse(new.move("text", DEFAULT))
        self.assertEqual((new.get("text"), first.get("text")), ("v", "taken"))

    def test_a_transaction_that_cannot_be_atomic_is_refused(self) -> None:
        client = self.client()
        for command in ("SELECT", LWW), ("MOVE", "a", LWW), ("FLUSHALL",):
            with self.fails("cannot be part of a transaction"):
                client.pipeline().set("a", 1).execute_command(*command).execute()
        with self.fails("SELECT a linearizable database before MULTI"):
            self.client(database=LWW).pipeline().select(DEFAULT).set("a", 1).execute()
        self.assertEqual(client.keys(), [])
        self.assertEqual(client.pipeline().set("a", 1).scan().execute(), [True, (0, ["a"])])

    def test_with_several_partitions_keys_must_share_a_slot(self) -> None:
        client = self.client(database=SHARDED)
        for command in ("MSET", "a", 1, "b", 2), ("MGET", "a", "b"), ("DEL", "a", "b"):
            self.assertRegex(reply_text(client, *command), "^CROSSSLOT ")
        with self.fails("same slot") as caught:
            client.pipeline().incr("a").incr("b").execute()
        self.assertIn("CROSSSLOT", with_code(caught.exception))
        with self.fails("different partitions"):
            client.eval("redis.call('incr', KEYS[1]); redis.call('incr', 'b')", 1, "a")
        self.assertEqual(client.keys(), [])
        self.assertEqual(client.pipeline().decr("{u}:a").incr("{u}:b").execute(), [-1, 1])

    def test_a_node_without_a_replica_serves_every_key(self) -> None:
        (outsider,) = set(self.ports) - set(self.partitions("default")[0]["voters"])
        client = self.client(outsider)
        self.assertEqual(client.pipeline().decr("a").incr("b").execute(), [-1, 1])
        for node in self.ports:
            self.assertEqual(self.client(node).mget("a", "b"), ["-1", "1"])

    def test_a_read_only_keyspace_refuses_writes_and_serves_reads(self) -> None:
        client = self.client()
        client.set("a", 1)
        alter = "keyspace", "alter", "default", "--read-only"
        self.done(self.cluster.covey(*alter, "on"))
        try:
            wait_until(lambda: reply_or_error(client, "SET", "a", 1) is not True, 20, "it applies")
            self.assertRaises(redis.ReadOnlyError, client.incr, "a")
            self.assertRaises(redis.ReadOnlyError, client.pipeline().incr("a").execute)
            self.assertEqual(client.get("a"), "1")
        finally:
            self.done(self.cluster.covey(*alter, "off"))
        for node in self.ports:
            other = self.client(node)
            wait_until(lambda: reply_or_error(other, "SET", "a", 2) is True, 20, "writes resume")


class LeadersTest(LinearizableCase):
    # One test checks the replies of a node without a majority.
    knobs = {"redis.close-when-cut-off": "false"}

    def setUp(self) -> None:
        for port in self.ports.values():
            wait_until_served(port)

    def test_cluster_clients_are_sent_to_the_leaders(self) -> None:
        names = {port + CLUSTER_PORT_OFFSET: name for name, port in self.ports.items()}

        def lists_leaders() -> bool:
            slots = self.client("n1", SHARDED).execute_command("CLUSTER", "SLOTS")
            # A node that leads no partition gets a single slot at the end of one.
            slots = [x for x in slots if x[0] != x[1]]
            self.assertEqual([x[0] for x in slots], list(range(0, 16384, 2048)))
            leaders = [x["leader"] for x in self.partitions("sharded")]
            return [names[x[2][1]] for x in slots] == leaders

        wait_until(lists_leaders, WAIT_SECONDS, "CLUSTER SLOTS lists the leader of each partition")
        client = redis.RedisCluster(host="127.0.0.1", port=self.ports["n1"])
        self.addCleanup(client.close)
        for i in range(50):
            client.mset({f"{{{i}}}:a": i, f"{{{i}}}:b": -i})
        self.assertEqual(client.mget("{7}:a", "{7}:b"), [b"7", b"-7"])
        self.assertEqual(self.client("n3", SHARDED).dbsize(), 100)

    def test_without_a_majority_requests_fail_and_are_not_applied(self) -> None:
        client = self.client()
        client.execute_command("COVEY.CONSISTENCY", "ONE")  # changes nothing under this policy
        client.mset({"a": 1, "b": 1})
        self.assertEqual(client.wait(2, 0), 1)
        self.assertEqual(client.cluster("info")["cluster_state"], "ok")
        stopped = self.cluster["n2"], self.cluster["n3"]
        for node in stopped:
            node.kill()
        # The first request is held. Later ones fail at once, before they are sent to any node.
        wait_until(lambda: "CLUSTERDOWN" in reply_text(client, "GET", "a"), WAIT_SECONDS, "errors")
        self.assertEqual(client.cluster("info")["cluster_slots_fail"], "16384")
        for command in ("GET", "a"), ("INCR", "a"), ("WATCH", "a"), ("DBSIZE",), ("FLUSHDB",):
            self.assertRegex(reply_text(client, *command), "^CLUSTERDOWN .*majority")
        with self.fails("majority") as caught:
            client.pipeline().incr("a").incr("b").execute()
        self.assertRegex(with_code(caught.exception), "^CLUSTERDOWN ")
        for node in stopped:
            node.start()
        wait_until_served(self.ports["n1"])
        self.assertEqual(client.mget("a", "b"), ["1", "1"])


if __name__ == "__main__":
    skips.main()
