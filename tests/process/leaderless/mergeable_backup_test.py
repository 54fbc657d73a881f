"""Backup, restore, export, import and conversion of mergeable keyspaces."""

import json
import pathlib
import shutil
import tempfile
import unittest

from tests.harness import skips
from tests.harness.cluster import Cluster, ProcessTest, json_lines, to_base64, wait_until
from tests.harness.redis_case import redis, with_redis

MERGEABLE = {"policy": "mergeable", "replication": 2}
# In the order of their database numbers.
KEYSPACES = {
    "default": MERGEABLE,
    "copy": MERGEABLE,
    "strict": {"policy": "linearizable", "replication": 1},
    "lww": {"policy": "lww", "replication": 2},
    "plain": {"policy": "siblings", "replication": 2},
}
# The stored bytes of the set {"x"} (docs/internals/format/collections.md).
PACKED = b"\x00\xc0\x7e\x59\xfe\x1d\x02\x01\x01x"
FILLED = {
    b"counter": b"7",
    b"set": {b"a", b"c"},
    b"disguised": {PACKED},
    b"escaped": PACKED,
    b"map": {b"name": b"ann", b"n": b"15"},
    b"mortal": {b"a"},
}
# Database 0 with the string n = "5", the set s = {a} and the hash h = {f: v}, without a checksum.
RDB_KEYS = b"REDIS0009\xfe\x00" b"\x00\x01n\x015" b"\x02\x01s\x01\x01a" b"\x04\x01h\x01\x01f\x01v"
RDB_END = b"\xff" + bytes(8)


@unittest.skipIf(redis is None, "python3-redis is not installed")
class MergeableBackupTest(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(2, KEYSPACES)
        cls.addClassCleanup(cls.cluster.close)
        cls.shared = [cls.cluster]
        cls.ports = with_redis(cls.cluster, **{"redis.databases": json.dumps([*KEYSPACES])})
        cls.cluster.start()

    def setUp(self):
        self.backups = pathlib.Path(tempfile.mkdtemp(prefix="covey-backup-"))
        self.addCleanup(shutil.rmtree, self.backups)
        for keyspace in KEYSPACES:
            self.delete_keys(keyspace)

    def covey(self, keyspace, *arguments, **options):
        return self.cluster.covey("--keyspace", keyspace, *arguments, **options)

    def connect(self, keyspace, node="n1"):
        client = redis.Redis("127.0.0.1", self.ports[node], [*KEYSPACES].index(keyspace))
        self.addCleanup(client.close)
        return client

    def delete_keys(self, keyspace):
        """FLUSHDB can take seconds."""
        client = self.connect(keyspace)
        for key in client.keys():
            client.delete(key)

    def fill(self, keyspace):
        """Both nodes write, so that counters have two totals."""
        first, second = self.connect(keyspace), self.connect(keyspace, "n2")
        first.incrby("counter", 3)
        second.incrby("counter", 4)
        first.sadd("set", "a", "b", "c")
        second.srem("set", "b")
        first.sadd("disguised", PACKED)
        first.set("escaped", PACKED)
        first.hset("map", mapping={"name": "ann", "n": 10})
        first.hincrby("map", "n", 2)
        second.hincrby("map", "n", 3)
        first.sadd("mortal", "a")
        first.expire("mortal", 3600)
        first.incr("deleted")
        first.delete("deleted")
        return first

    def contents(self, keyspace):
        client = self.connect(keyspace)
        readers = {b"string": client.get, b"set": client.smembers, b"hash": client.hgetall}
        return {key: readers[client.type(key)](key) for key in client.keys()}

    def assert_filled(self, keyspace):
        self.assertEqual(self.contents(keyspace), FILLED)
        client = self.connect(keyspace)
        self.assertAlmostEqual(client.ttl("mortal"), 3400, delta=300)
        self.assertEqual(client.ttl("set"), -1)

    def backup(self, keyspace):
        return json.loads(self.done(self.covey(keyspace, "backup", self.backups, "--json")))

    def restore(self, keyspace, target, *options):
        command = "restore", self.backups, "--json", "--as", target, *options
        return json.loads(self.done(self.covey(keyspace, *command)))

    def test_an_incremental_backup_restores_into_a_new_cluster(self):
        client = self.fill("default")
        client.incr("gone")
        self.backup("default")
        client.delete("gone")
        client.incr("counter")
        client.srem("set", "a")
        self.backup("default")
        self.done(self.covey("default", "verify", self.backups))
        other = self.start_cluster(1, {"unrelated": {}})
        restore = "restore", self.backups, "--replication", 1
        for options in [], ["--missing-keys"], ["--missing-keys"]:
            self.done(other.covey(*restore, *options))
            exported = self.done(other.covey("export"))
            self.assertEqual(exported, self.done(self.covey("default", "export")))
        self.assertEqual(self.done(other.covey("counter", "add", "counter")), b"9\n")

    def test_an_unchanged_keyspace_adds_no_rows_to_a_backup(self):
        self.fill("default")
        self.backup("default")
        self.assertIn(b" 0 changed", self.done(self.covey("default", "backup", self.backups)))

    def test_adding_missing_keys_neither_counts_twice_nor_undoes_writes(self):
        client = self.fill("default")
        self.backup("default")
        client.incr("counter")
        client.delete("map")
        expected = self.contents("default")
        for _ in range(2):
            self.assertEqual(self.restore("default", "default", "--missing-keys")["deleted"], 1)
            self.assertEqual(self.contents("default"), expected)

    def test_a_restore_brings_back_flushed_emptied_and_deleted_keys(self):
        client = self.fill("default")
        self.backup("default")
        for name, clear in {
            "DEL": lambda: client.delete(*FILLED),
            "FLUSHDB": client.flushdb,
            "empty": lambda: self.done(self.cluster.covey("keyspace", "empty", "default", "--yes")),
        }.items():
            with self.subTest(name):
                clear()
                self.restore("default", "default")
                self.restore("default", "default", "--missing-keys")
                self.assert_filled("default")
                self.assertEqual(client.incr("counter"), 8)
                self.assertEqual(self.connect("default", "n2").hincrby("map", "n"), 16)

    def test_a_backup_lacks_what_was_flushed_before_it(self):
        client = self.fill("default")
        client.flushdb()
        client.incr("counter")
        self.backup("default")
        self.restore("default", "copy")
        self.assertEqual(self.contents("copy"), {b"counter": b"1"})

    def test_keys_that_expired_since_the_backup_are_counted(self):
        client = self.fill("default")
        client.sadd("brief", "a")
        client.expire("brief", 3)
        saved = self.backup("default")["keys"]
        wait_until(lambda: not client.exists("brief"), 60, "the key expires")
        for target in "copy", "strict":
            counts = self.restore("default", target)
            self.assertEqual(counts["restored"], len(FILLED))
            self.assertEqual(counts["expired"], saved - len(FILLED))
            self.assert_filled(target)

    def test_other_policies_restore_into_a_mergeable_keyspace(self):
        for source in "strict", "lww":
            with self.subTest(source):
                self.fill(source)
                self.done(self.covey(source, "backup", self.backups / source))
                self.connect("copy").flushdb()
                for options in [], ["--missing-keys"]:
                    command = "restore", self.backups / source, "--as", "copy", *options
                    self.done(self.covey(source, *command))
                    self.assert_filled("copy")
                self.assertEqual(self.connect("copy").hincrby("map", "n"), 16)

    def test_a_restore_that_would_lose_data_is_refused(self):
        for source, target in ("default", "lww"), ("plain", "copy"):
            self.done(self.covey(source, "backup", self.backups / source))
            outcome = self.covey(source, "restore", self.backups / source, "--as", target)
            self.refused(outcome, 5, "policy", "mergeable")

    def test_a_set_over_the_limit_is_restored_and_imported(self):
        members = {b"%d" % i for i in range(5000)}
        self.connect("strict").sadd("large", *members)
        exported = self.done(self.covey("strict", "export"))
        self.connect("copy").sadd("large", "other")
        imported = self.covey("copy", "import", "-", stdin=exported)
        self.assertEqual(imported.code, 5)
        self.assertRegex(imported.err, "1000 elements.*only if the key does not exist")
        self.delete_keys("copy")
        self.done(self.covey("copy", "import", "-", stdin=exported))
        self.assertEqual(self.contents("copy"), {b"large": members})
        self.delete_keys("copy")
        self.backup("strict")
        self.restore("strict", "copy")
        self.assertEqual(self.contents("copy"), {b"large": members})
        self.delete_keys("strict")
        self.done(self.covey("copy", "backup", self.backups / "back"))
        self.done(self.covey("copy", "restore", self.backups / "back", "--as", "strict"))
        self.assertEqual(self.contents("strict"), {b"large": members})

    def test_an_import_replaces_values_in_every_mode(self):
        self.fill("default")
        exported = self.done(self.covey("default", "export"))
        self.assertEqual(len(json_lines(exported)), len(FILLED))
        for options in [], [], ["--overwrite"], ["--skip-acked", self.backups / "log"]:
            (self.backups / "log").write_text("")
            self.connect("copy").incr("counter")
            self.connect("copy").sadd("set", "extra")
            self.done(self.covey("copy", "import", "-", *options, stdin=exported))
            self.assert_filled("copy")
        expired = {"key": "set", "value64": to_base64(PACKED), "expires_at_ms": 1}
        self.done(self.covey("copy", "import", "-", stdin=json.dumps(expired).encode()))
        wait_until(lambda: not self.connect("copy").exists("set"), 60, "the key expires")

    def test_an_rdb_file_is_imported_and_a_large_set_is_named(self):
        for options in [], ["--overwrite"]:
            self.done(self.covey("copy", "import", "-", *options, stdin=RDB_KEYS + RDB_END))
            self.assertEqual(self.contents("copy"), {b"n": b"5", b"s": {b"a"}, b"h": {b"f": b"v"}})
            self.assertEqual(self.connect("copy").incr("n"), 6)
        # The length 1001 takes two bytes.
        large = b"\x02\x05large\x43\xe9" + b"".join(b"\x04%04d" % i for i in range(1001))
        outcome = self.covey("copy", "import", "-", stdin=RDB_KEYS + large + RDB_END)
        self.assertEqual(outcome.code, 5, outcome)
        self.assertRegex(outcome.err, "'large'.*1000 elements")

    def test_a_conversion_copies_and_verifies_the_merged_values(self):
        self.fill("default").flushdb()
        self.fill("default")
        unlock = "keyspace", "alter", "default", "--read-only", "off"
        self.addCleanup(lambda: self.done(self.cluster.covey(*unlock)))
        self.done(self.cluster.covey("keyspace", "convert", "default", "strict"))
        self.assert_filled("strict")


if __name__ == "__main__":
    skips.main()
