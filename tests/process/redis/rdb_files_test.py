"""RDB files of old and current servers are imported, and Redis loads exported ones.

`make redis-servers` installs Redis 8 and Valkey 9. Without them, their tests are skipped.
"""

import os
import pathlib
import resource
import struct
import subprocess
import time

from tests.harness import skips
from tests.harness.migration_case import (
    EXPIRY_S,
    MigrationCase,
    contents,
    fill_all_types,
    fill_basic_types,
)
from tests.harness.programs import BIN
from tests.harness.redis_servers import REDIS_8, VALKEY

NO_CHECKSUM = b"\xff" + bytes(8)


class FileCase(MigrationCase):
    def setUp(self) -> None:
        super().setUp()
        self.file = self.home / "dump.rdb"


class ImportTest(FileCase):
    def import_from(self, program: pathlib.Path, code: int, *commands: str) -> str:
        """Imports hashes with expiring fields and what the commands add. Returns stderr."""
        if not program.exists():
            self.skipTest("run make redis-servers")
        server, reference = self.start_server(program), self.start_server()
        for client in server, reference:
            fill_all_types(client)
            # Valkey and Redis end a listpack entry of this size differently.
            client.config_set("list-max-listpack-size", -5)
            client.rpush("boundary list", "a", "x" * 16378, "b")
        for key, value in ("packed", "v"), ("table", "v" * 100):
            server.hset(key, mapping={"lasting": value, "expiring": 1})
            server.execute_command("HEXPIREAT", key, EXPIRY_S, "FIELDS", 1, "expiring")
        for command in commands:
            server.execute_command(*command.split())
        server.save()
        outcome = self.covey("default", "import", self.file)
        self.assert_says(outcome, code)
        for key in "packed", "table":
            self.assertEqual(self.default.hgetall(key), server.hgetall(key))
            times = "HEXPIRETIME", key, "FIELDS", 2, "lasting", "expiring"
            self.assertEqual(self.default.execute_command(*times), [-1, EXPIRY_S])
        found = contents(self.default)
        for name, expected in contents(reference).items():
            if name.endswith(b"stream"):
                self.assertEqual(self.default.xrange(name), reference.xrange(name))
                pending = server.xpending(name, "workers")
                self.assertEqual(self.default.xpending(name, "workers"), pending)
            else:
                self.assertTrue(found[name] == expected, name)
        return outcome.err

    def test_redis_8(self) -> None:
        said = self.import_from(
            REDIS_8,
            5,
            "ARSET sparse 1000 5 1.5 a aaaaaaaaaaaaaaaaaaaa",
            "ARINSERT ring a",
            "XADD s IDMP producer 1 * f v",
            "XGROUP CREATE s g 0",
            "XADD released 1-1 f v",
            "XGROUP CREATE released g 0",
            "XREADGROUP GROUP g c STREAMS released >",
            "XNACK released g FAIL IDS 1 1-1",
        )
        for key in "sparse", "ring":
            self.assertIn(f"'{key}' was not stored: it has the type 'array'", said)
        self.assertIn("'s' of database 0 loses the IDs that make XADD idempotent", said)
        self.assertEqual(self.default.xclaim("released", "g", "d", 0, ["1-1"])[0][0], b"1-1")

    def test_valkey(self) -> None:
        self.import_from(VALKEY, 0)

    def test_expired_hash_fields_are_left_out(self) -> None:
        def field(name: bytes, expiry_ms: int) -> bytes:
            return b"\1" + name + b"\1v" + struct.pack("<q", expiry_ms)

        past = int(time.time() - 60) * 1000
        some = b"\x16\4some\2" + field(b"a", past) + field(b"b", -1)
        whole = b"\x16\3all\1" + field(b"a", past)
        self.file.write_bytes(b"VALKEY080" + some + whole + NO_CHECKSUM)
        outcome = self.covey("default", "import", self.file)
        self.assert_says(outcome, 0, "1 keys imported, 0 failed, 1 already expired")
        self.assertEqual(self.default.hgetall("some"), {b"b": b"v"})

    def test_a_zipmap_of_redis_2_in_a_file_without_a_checksum(self) -> None:
        zipmap = b"\2\3foo\3\1bar?\5hello\5\0world\xff"
        expiry = b"\xfd" + struct.pack("<i", 2**31 - 1)
        self.file.write_bytes(b"REDIS0002" + expiry + b"\x09\1h%c%b\xff" % (len(zipmap), zipmap))
        self.done(self.covey("default", "import", self.file))
        self.assertEqual(self.default.hgetall("h"), {b"foo": b"bar", b"hello": b"world"})
        self.assertEqual(self.default.execute_command("EXPIRETIME", "h"), 2**31 - 1)

    def test_huge_declared_sizes_fail_within_a_memory_limit(self) -> None:
        def limit_memory() -> None:
            resource.setrlimit(resource.RLIMIT_DATA, (1 << 30, 1 << 30))

        huge = b"\x81" + b"\x7f" * 8
        command = [BIN / "covey", "--node", self.cluster["n1"].address, "import", self.file]
        for kind, start in (9, b""), (24, bytes(8)), (25, bytes(8)), (27, bytes(12)), (28, b""):
            self.file.write_bytes(b"REDIS0014%c\1k%b%b" % (kind, start, huge))
            done = subprocess.run(command, capture_output=True, timeout=60, preexec_fn=limit_memory)
            self.assertEqual(done.returncode, 3, done.stderr)
            self.assertIn(b"truncated or damaged", done.stderr)


class ExportTest(FileCase):
    def test_redis_loads_all_types(self) -> None:
        cases = ("default", self.default, fill_all_types), ("plain", self.plain, fill_basic_types)
        for keyspace, client, fill in cases:
            fill(client)
            self.done(self.covey(keyspace, "export", "--rdb", self.file))
            self.assertEqual(os.listdir(self.home), [self.file.name])
            self.assert_holds(self.start_server(), contents(client))

    def test_an_export_takes_nothing_from_an_earlier_one(self) -> None:
        keys = [f"k{i}" for i in range(2000)]
        self.default.mset(dict.fromkeys(keys, "old"))
        parts = self.home / "dump.rdb.parts"
        obstacle = parts / "40-of-64"
        obstacle.mkdir(parents=True)
        self.assert_says(self.covey("default", "export", "--rdb", self.file), 3, "unchanged")
        self.assertEqual([*self.home.rglob("*")], [parts, obstacle])
        obstacle.rmdir()
        # As a killed export leaves them.
        for name in "3-of-64", "default.3-of-64", "joined.tmp":
            (parts / name).write_bytes(b"\0\4gone\3old")
        self.default.mset(dict.fromkeys(keys, "new"))
        self.done(self.covey("default", "export", "--rdb", self.file))
        self.assertEqual(os.listdir(self.home), [self.file.name])
        self.assert_holds(self.start_server(), contents(self.default))

    def test_an_export_names_the_siblings_that_it_leaves_out(self) -> None:
        for value in "older", "newer":
            self.done(self.covey("plain", "put", "cart", value))
        outcome = self.covey("plain", "export", "--rdb", self.file)
        self.assert_says(outcome, 5, "key 'cart' has siblings")
        self.assertEqual(self.start_server().get("cart"), b"newer")

    def test_files_with_data_are_private_whatever_the_umask(self) -> None:
        self.addCleanup(os.umask, os.umask(0))
        records = b'{"key":"k","value":"v"}\nnot a record\n'
        files = "--rejects", self.home / "rejects", "--ack-log", self.home / "acked"
        self.covey("default", "import", "-", *files, stdin=records)
        self.done(self.covey("default", "export", "--rdb", self.file))
        modes = {x.name: x.stat().st_mode & 0o777 for x in self.home.iterdir()}
        names = "rejects", "acked", "acked.marks", "dump.rdb"
        self.assertEqual(modes, dict.fromkeys(names, 0o600))


if __name__ == "__main__":
    skips.main()
