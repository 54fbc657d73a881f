"""The stores and backups of every release read the same with the current version."""

import contextlib
import hashlib
import json
import lzma
import re
import unittest
from collections.abc import Iterator

from tests.harness import dynamodb, memcached, releases
from tests.harness.programs import START_SECONDS, json_lines, run_program, wait_until
from tests.harness.release_case import DYNAMODB_PORT, MEMCACHED_PORT, NEW, REDIS_PORT, ReleaseCase

Record = tuple[str, str]


def records(lines: bytes) -> set[Record]:
    """Key and value of each line; later versions may add fields."""
    rows = [json.loads(line) for line in lines.splitlines()]
    return {(r.get("key", r.get("key64")), r.get("value", r.get("value64"))) for r in rows}


def redis_cli(*arguments: str, stdin: bytes = b"") -> bytes:
    return bytes(run_program(["redis-cli", "-p", str(REDIS_PORT), *arguments], stdin).out)


class ReleasedDataTest(ReleaseCase):
    def expected(self, keyspace: str) -> set[Record]:
        return records(lzma.decompress((self.store / f"expected.{keyspace}.jsonl.xz").read_bytes()))

    def check_redis_replies(self, name: str) -> None:
        commands = (self.store / f"{name}.commands").read_bytes()
        expected = (self.store / f"{name}.expected").read_bytes()

        def replies() -> bytes:
            return redis_cli(stdin=commands)

        # The commands only read, and fail until the partitions have elected leaders.
        with contextlib.suppress(AssertionError):
            wait_until(lambda: replies() == expected, START_SECONDS, "the replies match")
        self.assertEqual(replies(), expected)

    def pairs(self, keyspace: str, *command: str) -> list[str]:
        return [f"{x['key']} {x.get('value')}" for x in json_lines(self.covey(keyspace, *command))]

    def digest(self, keyspace: str) -> str:
        text = "".join(f"{line}\n" for line in sorted(self.pairs(keyspace, "export")))
        return hashlib.md5(text.encode()).hexdigest()

    def probe_partitions(self) -> Iterator[str]:
        """A split keyspace with a feed, an ordered keyspace, and a string in pieces."""
        for name in "orders", "events":
            self.covey(name, "restore", str(self.home / "backups"), "--as", f"{name}-restored")
        for name in "orders", "orders-restored":
            yield self.digest(name)
        for name in "events", "events-restored":
            keys = self.covey(name, "keys", "--from", "day:047", "--to", "day:053", "--reverse")
            yield from keys.decode().splitlines()
        yield from self.pairs("orders", "changes", "--key", "order:7")
        commands = b"select 1\nstrlen large\ngetrange large 99998 100006\nbitcount large\n"
        yield from redis_cli(stdin=commands).decode().replace("\0", ".").splitlines()

    def probe_ports(self) -> Iterator[str]:
        with contextlib.closing(memcached.Connection(MEMCACHED_PORT)) as connection:
            yield from connection.text("get item").splitlines()
        with contextlib.closing(dynamodb.Connection(DYNAMODB_PORT)) as port:

            def query(attribute: str, value: str, **options: object) -> dict[str, object]:
                condition = {
                    "KeyConditionExpression": f"{attribute} = :v",
                    "ExpressionAttributeValues": {":v": {"S": value}},
                }
                return dict(port.call("Query", TableName="Orders", **condition, **options))

            table = port.call("DescribeTable", TableName="Orders")["Table"]
            expiry = port.call("DescribeTimeToLive", TableName="Orders")["TimeToLiveDescription"]
            results = [
                query("customer", "c1", ConsistentRead=True)["Items"],
                query("stage", "open", IndexName="byState")["Count"],
                query("customer", "c2", IndexName="byPrice", Limit=2)["Items"],
                table["StreamSpecification"]["StreamViewType"],
                expiry["AttributeName"],
            ]
        yield from (json.dumps(x, sort_keys=True) for x in results)

    def probe_users(self) -> list[str]:
        """The ID of an access key, and a grant on a table."""
        users = self.covey("default", "user", "list").decode()
        return sorted(re.findall("COVY[A-Z0-9]+|dynamodb/Orders=write", users))

    def probe_options(self) -> list[str]:
        """The tagged keyspace options that differ from their defaults."""
        option = '^(?:eviction|stale-reads|table-max-mb) = "(?!auto|noeviction).+"$'
        description = self.covey("default", "describe", "--all").decode()
        return sorted(set(re.findall(option, description, re.MULTILINE)))

    def probe_archive(self) -> str:
        key = "--encryption-key-file", str(self.home / "archive.key")
        moment = "--at", (self.home / "archive.time").read_text().strip()
        target = "--as", "archive-restored"
        self.covey("jobs", "restore", str(self.home / "archive"), *key, *moment, *target)
        return self.covey("archive-restored", "get", "archived").decode()

    def probe_versioned_formats(self) -> Iterator[str]:
        """What only a finished 0.6.0 writes, in the store and in the restored archive."""
        yield self.covey("archive-restored", "map", "get", "manyfields", "f7").decode()
        queue, expiry = ["llen queue", "lindex queue -1"], "hexpiretime manyfields fields 1 f300"
        commands = [
            *("select 1", "hexpiretime fields fields 2 a b", expiry, "hlen manyfields"),
            *("fcall twice 0 21", f"get {'k' * 5000}", *queue),
            *("select 9", *queue, expiry, "fcall twice 0 4"),
        ]
        yield from redis_cli(stdin="\n".join([*commands, ""]).encode()).decode().splitlines()
        for words in map(str.split, self.covey("default", "settings").decode().splitlines()):
            if words[:1] == ["redis.idle-s"]:
                yield f"{words[0]} {words[2]} {words[-1]}"
        for password in "first-password", "second-password":
            yield from (x[:9] for x in redis_cli("auth", "rotated", password).decode().splitlines())

    def check_probes(self) -> None:
        found = [*self.probe_partitions(), *self.probe_ports(), *self.probe_users()]
        if (self.home / "archive").exists():
            found += [self.digest("evicting"), *self.probe_options(), self.probe_archive()]
        if "archive-restored" in (self.home / "n1.conf").read_text():
            found += self.probe_versioned_formats()
        self.assertEqual(found, (self.store / "probe.expected").read_text().splitlines())

    def check_refused_without_the_flag(self) -> None:
        def files() -> dict[str, int]:
            return {x.name: hash(x.read_bytes()) for x in (self.home / "data/n1").iterdir()}

        def check() -> None:
            before = files()
            self.start(1, NEW)
            self.assertEqual(self.running.pop(1).wait(START_SECONDS), 1)
            self.assertRegex(self.logs(), "covey upgrade finish.*--migrate")
            self.assertEqual(files(), before)

        check()
        # A directory that has lost a file is old too, and must not be moved aside.
        markers = self.home / "data/n1/MARKERS"
        markers.rename(self.home / "MARKERS")
        check()
        (self.home / "MARKERS").rename(markers)

    def test_a_store_of_the_release_reads_the_same(self) -> None:
        if self.release != releases.RELEASES[-1]:
            self.check_refused_without_the_flag()
            self.flags.append("--migrate")
        for number in 1, 2, 3:
            self.start(number, NEW)
        self.wait_until_whole()
        for keyspace in "default", "lww", "photos":
            with self.subTest(keyspace):
                self.assertEqual(records(self.covey(keyspace, "export")), self.expected(keyspace))
        if (self.home / "backups").exists():
            self.covey("lww", "restore", str(self.home / "backups"), "--as", "restored")
            self.assertEqual(records(self.covey("restored", "export")), self.expected("lww"))
        if (self.store / "redis.commands").exists():
            self.check_redis_replies("redis")
        if (restored := self.store / "restored.keyspaces").exists():
            for name in restored.read_text().split():
                self.covey(name, "restore", str(self.home / "backups"), "--as", f"{name}-restored")
            self.check_redis_replies("restored")
            for password, reply in ("released-password", b"OK"), ("wrong", b"WRONGPASS"):
                self.assertEqual(redis_cli("auth", "shop", password).split()[0], reply)
        if (self.store / "probe.expected").exists():
            self.check_probes()

    def test_a_store_of_the_release_reads_the_same_with_more_shards(self) -> None:
        self.flags = ["--storage.shards=5"]
        self.test_a_store_of_the_release_reads_the_same()
        for log in self.home.glob("n?.log"):
            self.assertIn("rewrote the store with 5 shards", log.read_text())


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    names = loader.getTestCaseNames(ReleasedDataTest)
    return unittest.TestSuite(ReleasedDataTest(x, y) for x in names for y in releases.RELEASES)


if __name__ == "__main__":
    unittest.main(verbosity=2)
