"""Data of every type moves between Redis and covey, and between keyspaces, without loss.

COVEY_REDIS_SERVER names another redis-server, from 6 to 7.2, to write the RDB files.
"""

import gzip
import json
import os
import subprocess
import time
from unittest import mock

from tests.harness import skips
from tests.harness.clocks import fake_clock
from tests.harness.cluster import wait_until
from tests.harness.migration_case import (
    LARGE,
    LOOKALIKES,
    PACKED_HASH,
    MigrationCase,
    contents,
    fill_all_types,
    fill_basic_types,
)
from tests.harness.redis_case import redis
from tests.harness.redis_servers import SERVER

SOURCE = os.environ.get("COVEY_REDIS_SERVER", SERVER)
LOOKALIKES += [PACKED_HASH[:7] + b"\0\0" + PACKED_HASH, PACKED_HASH[:6] + b"\3" + PACKED_HASH[7:]]


class ImportTest(MigrationCase):
    def setUp(self) -> None:
        super().setUp()
        self.server = self.start_server(SOURCE)
        self.file = self.home / "dump.rdb"

    def test_all_types_arrive_and_replace_existing_keys(self) -> None:
        fill_all_types(self.server)
        self.server.set("moved", "one")
        self.server.move("moved", 1)
        self.server.save()
        self.default.mset({"large list": "old", "small hash": "old"})
        for _ in range(2):
            report = json.loads(self.done(self.cluster.covey("import", self.file, "--json")))
            self.assertEqual(report["acknowledged"], self.server.dbsize() + 1)
        self.assertEqual(self.db1.get("moved"), b"one")
        if SOURCE == SERVER:
            self.assert_holds(self.default, contents(self.server))
        others = b"list", b"zset", b"stream"
        basic = {x: y for x, y in contents(self.default).items() if not x.endswith(others)}
        outcome = self.covey("plain", "import", self.file, "--skip-database", 1)
        self.assert_says(outcome, 5, "'large list'", "'empty stream'", "policy 'linearizable'")
        self.assert_says(outcome, 5, "7 failed", "database 1: 1 keys skipped")
        self.assert_holds(self.plain, basic)

    def test_no_database_is_dropped_silently(self) -> None:
        self.server.mset({"a": 1, "b": 2})
        self.server.move("b", 7)
        self.server.save()
        self.assert_says(self.cluster.covey("import", self.file), 2, "--database 7=KEYSPACE")
        self.assert_says(self.cluster.covey("import", self.file, "--database", "7=default"), 2)
        self.assertEqual(self.default.dbsize(), 0)
        self.done(self.cluster.covey("import", "--database", "7=plain", self.file))
        self.assertEqual((self.default.keys(), self.plain.keys()), ([b"a"], [b"b"]))

    def test_damage_is_reported_with_what_was_imported(self) -> None:
        self.server.rpush("list", *(os.urandom(20) for _ in range(3 * LARGE)))
        self.server.save()
        whole = self.file.read_bytes()
        flipped = whole[:-1] + bytes([whole[-1] ^ 1])
        cases = {"truncated": whole[:-999], "checksum": flipped, "gzip -d": gzip.compress(whole)}
        for phrase, data in (cases | {"version 15": b"REDIS0015" + whole[9:]}).items():
            self.file.write_bytes(data)
            self.assert_says(self.covey("default", "import", self.file), 3, phrase)
        # A pipe cannot be checked in advance.
        outcome = self.covey("default", "import", "-", stdin=whole[:-999])
        self.assert_says(outcome, 3, "nothing was imported", "at key 'list'")
        self.assertEqual(self.default.dbsize(), 0)
        outcome = self.covey("default", "import", "-", stdin=flipped)
        self.assert_says(outcome, 3, "1 keys were imported", "checksum")

    def test_an_append_only_base_is_refused_once_writes_have_followed(self) -> None:
        server = self.start_server()
        server.set("balance", 100)
        server.config_set("appendfsync", "always")
        server.config_set("appendonly", "yes")

        def is_rewritten() -> bool:
            info = server.info("persistence")
            return not info["aof_rewrite_in_progress"] and not info["aof_rewrite_scheduled"]

        wait_until(is_rewritten, 20, "Redis has written the base file")
        (base,) = self.home.glob("appendonlydir/*.base.rdb")
        self.done(self.covey("default", "import", base))
        self.assertEqual(self.default.getdel("balance"), b"100")
        server.set("balance", 40)
        for file in base, *base.parent.glob("*.incr.aof"):
            outcome = self.covey("default", "import", file)
            self.assert_says(outcome, 3, "append-only", "whole directory")
        outcome = self.covey("default", "import", "-", stdin=base.read_bytes())
        self.assert_says(outcome, 3, "whole directory")
        self.assertEqual(self.default.dbsize(), 0)

    def test_expiry_times_arrive_unchanged_whatever_the_local_clock_says(self) -> None:
        times = {"soon": int(time.time() + 1800) * 1000, "in 200 years": 8_200_000_000_000}
        for key, at_ms in times.items():
            self.server.set(key, "v", pxat=at_ms)
        self.server.save()
        clock = self.home / "clock"
        clock.write_text("+1h")
        for keyspace, client in ("default", self.default), ("plain", self.plain):
            with mock.patch.dict(os.environ, fake_clock(clock)):
                self.done(self.covey(keyspace, "import", self.file))
            self.assertEqual({x: client.execute_command("PEXPIRETIME", x) for x in times}, times)

    def test_a_default_ttl_is_not_applied_silently(self) -> None:
        self.server.set("lasting", "v")
        self.server.save()
        add = "keyspace", "add", "cache", "--policy", "lww", "--replication", 1, "--ttl-s", 600
        self.done(self.cluster.covey(*add))
        for data in self.file.read_bytes(), b'{"key":"k","value":"v"}':
            outcome = self.covey("cache", "import", "-", stdin=data)
            self.assert_says(outcome, 0, "default TTL of keyspace cache, 600 s")

    def test_what_does_not_fit_is_named(self) -> None:
        self.server.mset({"k" * 20_000: 1, "huge": bytes(2 << 20), "fine": 1})
        self.server.rpush("list", *range(LARGE), bytes(2 << 20))
        phrases = ["key 'kkk", "key 'huge'", "key 'list'", "1 keys imported, 3 failed"]
        self.server.save()
        self.assert_says(self.covey("default", "import", self.file), 5, *phrases)
        self.assertEqual(self.default.keys(), [b"fine"])


class DumpTest(MigrationCase):
    def test_dump_and_restore_work_in_both_directions(self) -> None:
        server = self.start_server()
        server.config_set("sanitize-dump-payload", "yes")
        for database, fill in (0, fill_all_types), (2, fill_basic_types):
            client = self.connect(self.port, database)
            server.flushall()
            fill(server)
            # Its payload is larger than any value may be.
            if database == 0:
                server.rpush("wide", os.urandom(700_000), os.urandom(700_000))
            expected = contents(server)
            server.migrate("127.0.0.1", self.port, [*expected], database, 60_000)
            self.assert_holds(client, expected)
            for key, (_, expiry_s) in expected.items():
                server.restore(key, expiry_s * 1000, client.dump(key), absttl=True)
            self.assert_holds(server, expected)

    def test_a_leaderless_keyspace_checks_restore(self) -> None:
        self.default.rpush("list", "a")
        self.default.set("text", "a")
        with self.assertRaisesRegex(redis.ResponseError, "policy 'linearizable'"):
            self.plain.restore("list", 0, self.default.dump("list"))
        self.plain.restore("k", 0, self.default.dump("text"))
        with self.assertRaisesRegex(redis.ResponseError, "BUSYKEY"):
            self.plain.restore("k", 0, self.default.dump("text"))
        self.plain.restore("k", 1, self.default.dump("text"), replace=True, absttl=True)
        self.assertEqual((self.plain.dbsize(), self.plain.dump("k")), (0, None))


class KeyspaceTest(MigrationCase):
    def convert_to_db1(self, source: str) -> None:
        self.done(self.cluster.covey("keyspace", "convert", source, "db1"))
        # A conversion leaves its source read-only.
        self.done(self.cluster.covey("keyspace", "alter", source, "--read-only", "off"))

    def test_backups_and_exports_keep_all_types(self) -> None:
        fill_all_types(self.default)
        backups = self.home / "backups"
        self.done(self.covey("default", "backup", backups))
        self.default.lpop("large list", 4500)
        self.default.zrem("large zset", "m7")
        self.default.xack("large stream", "workers", "9-2")
        self.done(self.covey("default", "backup", backups))
        self.done(self.cluster.covey("verify", backups))
        expected = contents(self.default)
        self.done(self.covey("default", "restore", backups, "--as", "db1"))
        self.assert_holds(self.db1, expected)
        outcome = self.covey("default", "restore", backups, "--as", "plain")
        self.assert_says(outcome, 3, "'large zset'", "'small list'", "policy 'linearizable'")
        self.assertEqual(self.plain.exists("large zset", "small list", "large stream"), 0)
        lines = self.done(self.covey("default", "export"))
        self.assert_says(self.covey("plain", "import", "-", stdin=lines), 5, "'linearizable'")
        self.db1.flushdb()
        self.done(self.covey("db1", "import", "-", stdin=lines))
        self.assert_holds(self.db1, expected)
        self.db1.flushdb()
        self.convert_to_db1("default")
        self.assert_holds(self.db1, expected)

    def test_copy_and_move_keep_all_types(self) -> None:
        fill_all_types(self.default)
        expected = contents(self.default)
        for kind in "list", "zset", "stream":
            found = set(self.default.scan_iter(_type=kind))
            self.assertEqual(found, {x for x in expected if x.endswith(kind.encode())})
            with self.assertRaisesRegex(redis.ResponseError, "policy 'linearizable'"):
                self.default.move(f"small {kind}", 2)
        for key in expected:
            self.assertTrue(self.default.copy(key, "copy"))
            self.default.rename("copy", key)
            self.assertTrue(self.default.move(key, 1))
        self.assert_holds(self.db1, expected)

    def test_strings_are_binary_safe_in_a_leaderless_keyspace(self) -> None:
        client = self.plain
        for value in LOOKALIKES:
            client.flushdb()
            client.set("set", value)
            client.setex("setex", 999, value)
            client.setnx("setnx", value)
            client.mset({"mset": value})
            client.msetnx({"msetnx1": value, "msetnx2": value})
            client.pipeline().append("append", value[:7]).append("append", value[7:]).execute()
            client.pipeline().set("multi", value).get("multi").execute()
            client.eval("redis.call('set', KEYS[1], ARGV[1])", 1, "script", value)
            client.bitop("or", "bitop", "set")
            client.copy("set", "copy")
            self.assertEqual(client.set("set", value, get=True), value)
            self.assertEqual(client.strlen("set"), len(value))
            keys = list(client.scan_iter(_type="string"))
            self.assertEqual(client.mget(keys), [value] * 11)
            self.assertTrue(client.move("set", 0) and self.default.move("set", 2))
            self.assertEqual(client.execute_command("DELIFEQ", "set", value), 1)
        fill_basic_types(client)
        client.rename("small hash", "renamed")
        self.assertEqual(client.hlen("renamed"), 3)
        self.convert_to_db1("plain")
        self.assert_holds(self.db1, contents(client))

    def test_scan_returns_about_count_keys(self) -> None:
        for client in self.default, self.plain:
            client.mset({f"k{i}": i for i in range(2000)})
            self.assertIn(len(client.scan()[1]), range(10, 15))
            self.assertIn(len(client.scan(count=500)[1]), range(500, 505))
            self.assertCountEqual(client.scan_iter(), [b"k%d" % i for i in range(2000)])

    def test_memory_usage_follows_the_stored_bytes(self) -> None:
        fill_all_types(self.default)
        self.default.xgroup_destroy("large stream", "workers")
        self.default.lpop("large list", 2)
        for key in self.default.keys("large *"):
            exact = self.default.memory_usage(key, samples=0)
            self.assertAlmostEqual(self.default.memory_usage(key) / exact, 1, None, key, 0.2)
        fill_basic_types(self.plain)
        for client in self.default, self.plain:
            self.assertIn(client.memory_usage("long"), range(27_000, 27_200))
            self.assertIsNone(client.memory_usage("absent"))
        for option in "--memkeys", "--bigkeys":
            command = ["redis-cli", "-h", "127.0.0.1", "-p", str(self.port), option]
            self.assertRegex(subprocess.check_output(command), b"found '?.large stream")


if __name__ == "__main__":
    skips.main()
