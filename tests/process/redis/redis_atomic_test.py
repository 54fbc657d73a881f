"""Atomic commands on the Redis port, under both conflict policies."""

import shutil
import unittest
from concurrent.futures import ThreadPoolExecutor

from tests.harness import skips
from tests.harness.cluster import Cluster, wait_until
from tests.harness.redis_case import RedisCase, empty_databases, redis, with_redis

KEYS = [f"k{i}" for i in range(40)]


def race(*calls):
    with ThreadPoolExecutor(len(calls)) as pool:
        return list(pool.map(lambda call: call(), calls))


def each(client, command, *arguments):
    pipe = client.pipeline(transaction=False)
    for key in KEYS:
        pipe.execute_command(command, key, *arguments)
    return set(pipe.execute())


@unittest.skipIf(redis is None, "python3-redis is not installed")
class RedisAtomicTest(RedisCase):
    def start_both_policies(self):
        """Returns the cluster, and for each policy a client of each node."""
        cluster = Cluster(3, {"default": {"policy": "siblings"}, "last": {"policy": "lww"}})
        self.own(cluster)
        ports = with_redis(cluster, **{"redis.databases": '["default", "last"]'})
        cluster.start()
        return cluster, [
            [redis.Redis("127.0.0.1", port, db, decode_responses=True) for port in ports.values()]
            for db in (0, 1)
        ]

    def share_both_policies(self):
        """The same for tests that break no node. The databases are empty."""
        cluster, policies = self.share(self.start_both_policies)
        empty_databases({x.name: x.knobs["redis.port"] for x in cluster})
        return cluster, policies

    def test_a_paused_node_neither_fails_nor_repeats_commands(self):
        cluster, policies = self.start_both_policies()
        cluster["n3"].freeze()
        for n1, n2, _ in policies:
            self.assertEqual(each(n1, "DEL"), {0})
            for n in range(1, 13):
                self.assertEqual(each((n1, n2)[n % 2], "INCR"), {n})
        cluster["n3"].thaw()
        for _, _, n3 in policies:
            self.assertEqual(each(n3, "INCR"), {13})

    def test_races_between_nodes(self):
        _, policies = self.share_both_policies()
        for n1, n2, _ in policies:
            for check in self.check_multi, self.check_expire, self.check_rename, self.check_watch:
                with self.subTest(check.__name__):
                    for key in KEYS:
                        n1.set(key, "old")
                        check(n1, n2, key)

    def check_multi(self, n1, n2, key):
        replies = race(*(n.pipeline().get(key).delete(key).mget(key).execute for n in (n1, n2)))
        self.assertCountEqual(replies, [["old", 1, [None]], [None, 0, [None]]])

    def check_expire(self, n1, n2, key):
        race(lambda: n1.expire(key, 3600), lambda: n2.set(key, "new"))
        self.assertEqual(n1.get(key), "new")

    def check_rename(self, n1, n2, key):
        def rename_back():
            for _ in range(10_000):
                if n2.exists(key + "'"):
                    return n2.rename(key + "'", key)

        race(rename_back, lambda: n1.rename(key, key + "'"))
        self.assertEqual(n1.mget(key, key + "'"), ["old", None])

    def check_watch(self, n1, n2, key):
        for target in key, "other":
            with n1.pipeline() as pipe, self.assertRaises(redis.WatchError):
                pipe.watch(key)
                n2.set(key, "old")
                pipe.multi()
                pipe.set(target, "stale").execute()

    def test_pipelined_commands_on_one_key_keep_their_order(self):
        _, ports = self.start_redis(1)
        for transaction in False, True:
            pipe = redis.Redis("127.0.0.1", ports["n1"]).pipeline(transaction)
            expected = []
            for start in range(0, 5000, 1000):
                pipe.set("n", start)
                for _ in range(300):
                    pipe.incr("n")
                pipe.eval("return redis.call('get', KEYS[1]) + 0", 1, "n")
                expected += [True, *range(start + 1, start + 301), start + 300]
            self.assertEqual(pipe.execute(), expected)

    def test_a_long_transaction_commits_while_another_node_updates_its_key(self):
        _, ((n1, n2, _), _) = self.share_both_policies()
        pipe = n1.pipeline().incrby("k", 1_000_000)
        for _ in range(35):
            pipe.eval("while true do end", 1, "k")
        count = 0
        with ThreadPoolExecutor(1) as pool:
            transaction = pool.submit(pipe.execute, raise_on_error=False)
            while not transaction.done():
                n2.incr("k")
                count += 1
            transaction.result()
        self.assertEqual(int(n2.get("k")), 1_000_000 + count)

    def test_an_older_sibling_stays_hidden_when_the_latest_expires(self):
        _, ((n1, _, _), _) = self.share_both_policies()
        raw = redis.Redis("127.0.0.1", n1.get_connection_kwargs()["port"])
        n1.set("k", "old")
        raw.execute_command("COVEY.PUT", "k", "new", "", 100)
        wait_until(lambda: n1.get("k") != "new", 10, "the value has expired")
        self.assertEqual((n1.get("k"), n1.keys("k")), (None, []))

    def test_a_nearly_full_disk_takes_deletes(self):
        cluster, ports = self.start_redis(1)
        client, node = redis.Redis("127.0.0.1", ports["n1"]), cluster["n1"]
        client.mset({"a": 1, "b": 2})
        node.terminate()
        node.knobs["storage.min-free-mb"] = shutil.disk_usage(node.data).free * 7 // 5 >> 20
        cluster.start()
        for refused in ("SET", "a", 2), ("INCR", "a"):
            with self.assertRaisesRegex(redis.ResponseError, "MISCONF"):
                client.execute_command(*refused)
        self.assertEqual(client.delete("a"), 1)
        self.assertEqual(client.mget("a", "b"), [None, b"2"])


if __name__ == "__main__":
    skips.main()
