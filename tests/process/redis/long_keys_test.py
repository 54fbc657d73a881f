"""Keys of 8 KB work in linearizable keyspaces and caches, and longer ones are absent."""

import json
import random
from typing import Any

from tests.harness import skips
from tests.harness.cluster import Cluster, wait_until
from tests.harness.redis_case import RedisCase, connect, empty_databases, reply_or_error, with_redis
from tests.harness.resp import Connection

WAIT_SECONDS = 60
LIMIT = 10240
PAGES = {"policy": "linearizable", "splits": "manual", "transactions": True, "feed": "keys"}
OTHERS = ["cache", "lww", "siblings", "mergeable"]
KEYSPACES = {"default": PAGES} | {x: {"policy": x} for x in OTHERS}


def url(number: int, length: int = 8192) -> str:
    """It does not compress, and shares most of its bytes with the others."""
    return (random.Random(1).randbytes(length).hex() + f"?page={number}")[-length:]


class LongKeysTest(RedisCase):
    def start(self) -> Any:
        keyspaces = {name: x | {"replication": 1} for name, x in KEYSPACES.items()}
        del keyspaces["cache"]["replication"]
        knobs = {
            "redis.databases": json.dumps([*KEYSPACES]),
            "redis.notify-keyspace-events": "KA",
        }
        self.cluster, self.ports = self.start_redis(1, keyspaces, **knobs)
        return self.client(0)

    def share_node(self) -> Any:
        self.share(self.start)
        empty_databases(self.ports)
        return self.client(0)

    def client(self, database: int, node: str = "n1") -> Any:
        client = connect(self.ports[node], database)
        self.addCleanup(client.close)
        wait_until(lambda: reply_or_error(client, "GET", "k") is None, WAIT_SECONDS, "it serves")
        return client

    def test_a_long_key_works_with_every_feature(self) -> None:
        client, key, queue = self.share_node(), url(0, LIMIT), url(1)
        watcher, waiter = (self.enterContext(Connection(self.ports["n1"])) for _ in range(2))
        watcher.run(["HELLO", 3])
        watcher.run(["CLIENT", "TRACKING", "ON"])
        watcher.run(["GET", key])
        self.assertEqual(watcher.run(["SUBSCRIBE", f"__keyspace@0__:{queue}"])[-1], ":1")
        waiter.send(["BLPOP", queue, WAIT_SECONDS])
        self.assertTrue(client.set(key, "page", ex=600))
        self.assertEqual(watcher.read(), [b"invalidate", [key.encode()]])
        self.assertEqual(client.pipeline().rpush(queue, "job").ttl(key).execute()[0], 1)
        self.assertEqual(waiter.read(), [queue.encode(), b"job"])
        self.assertEqual(watcher.read()[-1], b"rpush")
        self.assertEqual([*client.scan_iter()], [key])
        self.assertEqual(self.done(self.cluster.covey("get", key)), b"page")
        changes = self.done(self.cluster.covey("changes", "--key", key))
        self.assertEqual(json.loads(changes)["key"], key)
        cache = self.client(1)
        self.done(self.cluster.covey("--keyspace", "cache", "put", key, "cached"))
        self.assertTrue(cache.expire(key, 600))
        self.assertEqual((cache.get(key), cache.keys()), ("cached", [key]))

    def test_many_keys_that_expire_together_are_deleted(self) -> None:
        client = self.share_node()
        script = (
            "for i = 1, 1500 do redis.call('set', KEYS[1] .. i, 1, 'pxat', ARGV[1] + 2000) end"
        )
        client.eval(script, 1, "{a}" + url(0), client.time()[0] * 1000 + 1000)
        wait_until(lambda: client.dbsize() == 0, WAIT_SECONDS, "all keys are deleted")

    def test_long_keys_survive_splits_restarts_and_copies(self) -> None:
        client, covey = self.start(), self.cluster_command
        pages = {url(i): str(i) for i in range(300)}
        client.mset(pages)
        client.expire(url(7), 600)
        covey("keyspace", "split", "default")
        covey("compact")
        self.cluster.kill_all()
        self.cluster.start()
        client = self.client(0)
        home = self.cluster.home
        covey("backup", home / "backup")
        covey("export", "--rdb", home / "dump.rdb")
        (home / "lines").write_bytes(covey("export"))
        for load in (
            (),
            ("restore", home / "backup", "--keyspace", "default", "--continue"),
            ("import", home / "dump.rdb"),
            ("import", home / "lines"),
        ):
            if load:
                client.flushdb()
                covey(*load)
            self.assertTrue(dict(zip(pages, client.mget(pages), strict=True)) == pages, load)
            self.assertEqual((client.dbsize(), client.ttl(url(7)) > 0), (len(pages), True))

    def cluster_command(self, *arguments: Any) -> Any:
        return self.done(self.cluster.covey(*arguments))

    def test_a_longer_key_is_absent_under_every_policy(self) -> None:
        self.share_node()
        for database, name in enumerate(KEYSPACES):
            client = self.client(database)
            key = url(0, LIMIT + 1 if database < 2 else 1025)
            with self.subTest(name):
                client.set("home", "page")
                self.assertEqual(client.mget("home", key), ["page", None])
                self.assertEqual(client.exists(key, "home"), 1)
                self.assertEqual((client.ttl(key), client.type(key)), (-2, "none"))
                self.assertEqual((client.hgetall(key), client.srem(key, "x")), ({}, 0))
                batch = client.pipeline(transaction=False).expire(key, 5).incr(key).delete(key)
                expired, refusal, deleted = batch.execute(raise_on_error=False)
                self.assertEqual((expired, deleted), (False, 0))
                self.assertIn("the key is too large", str(refusal))
                for write in ("SET", key, 1), ("MSET", "home", "new", key, 1):
                    self.assertIn("the key is too large", str(reply_or_error(client, *write)))
                self.assertEqual(client.get("home"), "page")
                self.assertEqual(client.delete("home", key), 1)
                self.assertEqual(self.cluster.covey("--keyspace", name, "get", key).code, 1)

    def test_long_keys_work_before_all_founders_have_met(self) -> None:
        cluster = self.cluster = Cluster(3, {"default": PAGES, "cache": {"policy": "cache"}})
        self.own(cluster)
        self.ports = with_redis(cluster, **{"redis.databases": '["default", "cache"]'})
        # A new cluster has no version until all its founders have met.
        cluster["n1"].start()
        cluster["n2"].start()
        cluster.wait_until_whole()
        clients = self.client(0), self.client(1)
        for client in clients:
            wait_until(
                lambda: reply_or_error(client, "SET", url(0), 1) is True, WAIT_SECONDS, "a write"
            )
        for database in 0, 1:
            self.assertEqual(self.client(database, "n2").get(url(0)), "1")


if __name__ == "__main__":
    skips.main()
