"""Cache keyspaces: the command, the Redis port, memory, statistics and changes of members."""

import json
import random
from typing import Any

from tests.harness import skips
from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.memcached import SPREAD_KEYS, WAIT_SECONDS, MemcachedCase, wait_until_writable
from tests.harness.programs import is_sanitized
from tests.harness.resources import memory_kb
from tests.harness.resp import Connection as RedisConnection


def resident_bytes(node: Any) -> int:
    return memory_kb(node, "VmRSS") << 10


class CacheTest(MemcachedCase):
    def total(self, cluster: Any, statistic: str) -> int:
        return sum(cluster.statistic(x.name, statistic) for x in cluster if x.process)

    def wait_for_total(self, cluster: Any, statistic: str, value: int) -> None:
        wait_until(
            lambda: self.total(cluster, statistic) == value, WAIT_SECONDS, f"{statistic} is {value}"
        )

    def check_listing(self, redis: RedisConnection) -> None:
        """The cache has the keys "a" and "b"."""
        views = sorted(b"view:%d" % i for i in range(3000))
        redis.run_pipeline([["SET", key, "x"] for key in views] + [["HSET", "h", "f", "v"]])
        self.assertEqual(redis.run(["DBSIZE"]), ":3003")
        self.assertEqual(sorted(redis.run(["KEYS", "?"])), [b"a", b"b", b"h"])
        self.assertIn(redis.run(["RANDOMKEY"]), [*views, b"a", b"b", b"h"])
        for options, expected in (["MATCH", "view:*"], views), (["TYPE", "hash"], [b"h"]):
            cursor, found = None, []
            while cursor != b"0":
                cursor, keys = redis.run(["SCAN", cursor or 0, "COUNT", 100, *options])
                redis.run(["DEL", "other", *keys])
                found += keys
            self.assertEqual(sorted(found), expected)
        self.assertEqual(redis.run(["DBSIZE"]), ":2")
        redis.run(["CONFIG", "RESETSTAT"])
        redis.run_pipeline([["MGET", "a", "b", "c"], ["GET", "a"], ["GET", "c"]])
        for line in b"keyspace_hits:3", b"keyspace_misses:2", b"maxmemory:8388608":
            self.assertIn(line, redis.run(["INFO"]).split())

    def check_long_keys(self, redis: RedisConnection) -> None:
        """Most of them belong to other nodes."""
        urls = sorted(b"u" * 8190 + b"%02d" % i for i in range(20))
        self.assertEqual(redis.run_pipeline([["SET", x, x[-2:], "NX"] for x in urls]), ["+OK"] * 20)
        self.assertEqual(redis.run(["MGET", *urls]), [x[-2:] for x in urls])
        self.assertEqual(sorted(redis.run(["KEYS", "u*"])), urls)
        self.assertEqual(redis.run(["DEL", *urls]), ":20")

    def test_the_command_and_redis_clients_share_the_items(self) -> None:
        keyspaces = {"default": {"policy": "cache", "cache-mb": 8}, "stored": {"policy": "lww"}}
        cluster = self.start_memcached(3, keyspaces)
        cluster["n2"].terminate()
        port = cluster["n2"].knobs["redis.port"] = PORT_POOL.take()
        cluster["n2"].start()
        cluster.wait_until_whole()
        memcached = self.connect(cluster["n3"])
        wait_until_writable(memcached)
        redis = RedisConnection(port)
        self.addCleanup(redis.close)
        wait_until_writable(self.connect(cluster["n2"]))
        for key in SPREAD_KEYS[:8]:
            self.done(cluster.covey("put", key, "41"))
            self.assertEqual(redis.run(["INCR", key]), ":42")
            self.assertEqual(memcached.text(f"incr {key} 1"), "43")
            self.assertEqual(self.done(cluster.covey("get", key, via="n3")).strip(), b"43")
            self.assertEqual(redis.run(["SET", key, "other", "NX"]), "$-1")
            self.assertEqual(
                [redis.run(["EXPIRE", key, "900"]), redis.run(["GET", key])], [":1", b"43"]
            )
            self.assertRegex(memcached.text(f"mg {key} t"), r"^HD t(8\d\d|900)$")
            self.done(cluster.covey("delete", key))
            self.assertEqual(redis.run(["GET", key]), "$-1")
        hits, misses = self.total(cluster, "cache.hits"), self.total(cluster, "cache.misses")
        self.assertEqual(redis.run(["MSET", "a", "1", "b", "2"]), "+OK")
        self.assertEqual(redis.run(["MGET", "a", "b", "c"]), [b"1", b"2", "$-1"])
        self.assertEqual(self.total(cluster, "cache.hits"), hits + 2)
        self.assertEqual(self.total(cluster, "cache.misses"), misses + 1)
        for is_changed in True, False:
            redis.run(["WATCH", "a"])
            if is_changed:
                memcached.set("a", "1")
            redis.run(["MULTI"])
            redis.run(["INCRBY", "a", "5"])
            self.assertEqual(redis.run(["EXEC"]), "*-1" if is_changed else [":6"])
        self.check_long_keys(redis)
        self.check_listing(redis)
        self.assertEqual(redis.run(["FLUSHDB"]), "+OK")
        self.assertIsNone(memcached.get("a"))
        self.wait_for_total(cluster, "cache.items", 0)

        # Expired items free their memory without being read.
        for key in SPREAD_KEYS:
            redis.run(["SET", key, "x", "PX", "300"])
        redis.run(["SET", "kept", "x"])
        self.wait_for_total(cluster, "cache.items", 1)
        self.wait_for_total(cluster, "cache.item_bytes", 40)

        backup = cluster.covey("backup", cluster.home / "backups")
        self.assertIn("skipped keyspace default", backup.err)
        self.done(backup)
        self.assertNotIn("same version", cluster.covey("export").err)
        self.done(cluster.covey("may-stop", "n1"))
        self.refused(cluster.covey("keyspace", "convert", "default", "copy"), 5, "is a cache")
        for arguments, words in [
            (["add", "x", "--policy", "cache", "--replication", "3"], "one copy"),
            (["alter", "default", "--replication", "2"], "one copy"),
            (["alter", "stored", "--cache-mb", "5"], "only a cache"),
        ]:
            self.assertIn(words, cluster.covey("keyspace", *arguments).err)
        change = "default", "--cache-mb", "16", "--delete-data"
        self.done(cluster.covey("keyspace", "alter", *change))
        self.wait_for_total(cluster, "cache.limit_bytes", 3 * 16 << 20)
        change = "default", "--ttl-s", "900", "--delete-data"
        self.done(cluster.covey("keyspace", "alter", *change, via="n3"))
        with_default_ttl = "ms a 1 T0 q\r\nx\r\nmg a t"
        wait_until(
            lambda: memcached.text(with_default_ttl) == "HD t900", WAIT_SECONDS, "it applies"
        )
        listed = json.loads(self.done(cluster.covey("keyspace", "list", "--json")))["keyspaces"]
        self.assertEqual([x["cache_mb"] for x in listed], [16, 0])

    def test_memory_stays_within_the_limit_and_used_items_stay(self) -> None:
        if is_sanitized():
            self.skipTest("runs in the release build: AddressSanitizer keeps freed memory")
        node = self.start_memcached(1)["n1"]
        client, limit, draw = self.connect(node), 64 << 20, random.Random(1)
        for key in SPREAD_KEYS:
            client.set(key, "used")
        before, written, peak, serial = resident_bytes(node), 0, 0, 0
        while written < 10 * limit:
            # The sizes shift, which would strand the memory of fixed size classes.
            largest = [300, 200_000, 3_000, 30_000][written // limit % 4]
            batch = bytearray()
            while len(batch) < 100_000:
                size, serial = draw.randrange(largest), serial + 1
                batch += b"set k%d 0 0 %d noreply\r\n%b\r\n" % (serial, size, bytes(size))
            written += len(batch)
            hits = client.text(bytes(batch) + b"get " + " ".join(SPREAD_KEYS).encode())
            self.assertEqual(hits.count("used"), len(SPREAD_KEYS))
            peak = max(peak, resident_bytes(node))
        print(f"the node grew by {(peak - before) / limit:.2f} times the limit")
        self.assertLess(peak - before, 1.15 * limit)
        self.assertIsNone(client.get("k1"))
        statistics = client.statistics()
        self.assertGreater(int(statistics["evictions"]), 0)
        self.assertIn(int(statistics["bytes"]), range(limit * 8 // 10, limit))

    def test_slots_start_empty_with_each_new_owner_and_the_others_keep_their_items(self) -> None:
        cluster = self.start_memcached(3)
        client = self.connect(cluster["n1"])

        def owners() -> list[str]:
            replies = (cluster.covey("ring", key, "--json").out for key in SPREAD_KEYS)
            return [json.loads(x)["homes"][0] for x in replies]

        def is_settled(size: int) -> bool:
            listed = json.loads(self.done(cluster.covey("members", "--json")))
            return not listed["changes"] and len(set(owners())) == size

        def check(change: Any, value: str, size: int) -> None:
            for key in SPREAD_KEYS:
                wait_until(lambda: client.set(key, value) == "STORED", WAIT_SECONDS, "it is stored")
            before = owners()
            change()
            wait_until(lambda: is_settled(size), 2 * WAIT_SECONDS, "the change finishes")
            expected = [value if x == y else None for x, y in zip(before, owners())]
            self.assertEqual(set(expected), {value, None})
            wait_until(
                lambda: [*map(client.get, SPREAD_KEYS)] == expected,
                WAIT_SECONDS,
                "only moved keys miss",
            )

        def remove_n4() -> None:
            cluster["n4"].kill()
            wait_until(
                lambda: cluster.covey("remove", "n4", "--no-wait").code == 0,
                WAIT_SECONDS,
                "n4 is down",
            )

        joiner = cluster.add_joiner("n4", **{"memcached.port": PORT_POOL.take()})
        check(joiner.start, "first", 4)
        # The slots return to the nodes that had "first". No data is lost that would need consent.
        check(remove_n4, "second", 3)
        cluster["n2"].kill()
        cluster["n3"].kill()
        wait_until(
            lambda: not any(cluster.covey("get", key).out for key in SPREAD_KEYS[:12]),
            WAIT_SECONDS,
            "the lease ends",
        )
        self.assertGreater(cluster.statistic("n1", "cache.unavailable"), 0)


if __name__ == "__main__":
    skips.main()
