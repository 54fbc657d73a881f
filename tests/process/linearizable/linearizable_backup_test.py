"""Backup, restore, export, import and conversion of linearizable keyspaces."""

import json
import pathlib
import random
import shutil
import signal
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness import skips
from tests.harness.cluster import Cluster, ProcessTest, run_program, wait_until
from tests.harness.redis_case import redis, with_redis

LINEARIZABLE = {"policy": "linearizable"}
# In the order of their database numbers.
KEYSPACES: dict[str, dict[str, Any]] = {
    "default": LINEARIZABLE,
    "copy": LINEARIZABLE,
    "plain": {"policy": "siblings"},
    "lww": {"policy": "lww"},
}
WAIT_SECONDS = 60
# More than one operation may write.
HUGE = 110_000


@unittest.skipIf(redis is None, "python3-redis is not installed")
class BackupCase(ProcessTest):
    def start(self, size: int) -> None:
        keyspaces = {name: x | {"replication": size} for name, x in KEYSPACES.items()}
        self.cluster = Cluster(size, keyspaces)
        self.own(self.cluster)
        self.ports = with_redis(self.cluster, **{"redis.databases": json.dumps([*KEYSPACES])})
        self.cluster.start()
        self.backups = pathlib.Path(tempfile.mkdtemp(prefix="covey-backup-"))
        self.addCleanup(shutil.rmtree, self.backups)
        for name in "default", "copy":
            wait_until(lambda: self.covey(name, "count").code == 0, WAIT_SECONDS, "a leader")

    def covey(self, keyspace: str, *arguments: Any, **options: Any) -> Any:
        return self.cluster.covey("--keyspace", keyspace, *arguments, **options)

    def connect(self, keyspace: str, node: str = "n1") -> Any:
        database = [*KEYSPACES].index(keyspace)
        client = redis.Redis("127.0.0.1", self.ports[node], database, socket_timeout=WAIT_SECONDS)
        self.addCleanup(client.close)
        return client

    def fill(self, keyspace: str) -> Any:
        """Writes 303 keys of all types. The hash is backed up in parts."""
        client = self.connect(keyspace)
        client.mset({f"{{{i % 30}}}k{i}": i for i in range(300)})
        client.hset("hash", mapping={f"f{i}": i for i in range(9000)})
        client.sadd("set", "a", "b")
        client.set("mortal", b"\xff", ex=3600)
        client.expire("hash", 7200)
        return client

    def contents(self, keyspace: str, via: str = "n1") -> list[bytes]:
        return sorted(self.done(self.covey(keyspace, "export", via=via)).splitlines())

    def backup(self, keyspace: str) -> Any:
        return json.loads(self.done(self.covey(keyspace, "backup", self.backups, "--json")))

    def restore(self, keyspace: str, target: str, *options: str, **where: str) -> Any:
        return self.covey(keyspace, "restore", self.backups, "--as", target, *options, **where)

    def has_written_rows(self) -> bool:
        """Whether a running backup has read its first slots of `default`."""
        return any(self.backups.glob("*.unfinished/default-4.rows"))

    def manifest(self, backup: Any) -> Any:
        return json.loads((self.backups / backup["id"] / "manifest.json").read_text())

    def settings(self, keyspace: str) -> Any:
        listed = json.loads(self.done(self.cluster.covey("keyspace", "list", "--json")))
        return next((x for x in listed["keyspaces"] if x["name"] == keyspace), None)


class SingleNodeTest(BackupCase):
    def setUp(self) -> None:
        self.start(1)

    def test_incremental_backups_restore_into_every_policy(self) -> None:
        client = self.fill("default")
        # It applies to new keys, not to restored ones.
        change = "default", "--ttl-s", "1d", "--delete-data"
        self.done(self.cluster.covey("keyspace", "alter", *change))
        first, before = self.backup("default"), self.contents("default")
        self.assertEqual((first["keys"], self.manifest(first)["format"]), (303, 4))
        client.sadd("set", "c")
        client.delete("mortal")
        self.assertEqual(self.backup("default")["rows_written"], 2)
        client.hdel("hash", *(f"f{i}" for i in range(4000)))
        self.assertEqual(self.backup("default")["keys"], 302)
        self.done(self.cluster.covey("verify", self.backups))
        for target in "new", "plain", "lww":
            self.done(self.restore("default", target))
            self.assertEqual(self.contents(target), self.contents("default"))
        self.assertEqual(self.settings("new")["policy"], "linearizable")
        self.done(self.restore("default", "copy", "--at", first["id"]))
        self.assertEqual(self.contents("copy"), before)
        self.assertEqual(self.connect("copy").hlen("hash"), 9000)

    def test_a_backup_with_siblings_restores_all_other_keys(self) -> None:
        self.fill("plain")
        expected = self.contents("plain")
        for value in "one", "two":
            self.done(self.covey("plain", "put", "disputed", value))
        self.assertEqual(self.manifest(self.backup("plain"))["format"], 4)
        restored = self.restore("plain", "copy")
        self.assertEqual(restored.code, 3, restored)
        self.assertIn("key 'disputed' was not stored: too_many_siblings", restored.err)
        self.assertEqual(self.contents("copy"), expected)

    def test_import_reads_what_export_writes(self) -> None:
        self.fill("default")
        self.done(self.covey("copy", "import", "-", stdin=b"\n".join(self.contents("default"))))
        copy = self.connect("copy")
        self.assertEqual((copy.dbsize(), copy.hget("hash", "f7")), (303, b"7"))
        self.assertEqual((copy.smembers("set"), copy.get("mortal")), ({b"a", b"b"}, b"\xff"))
        self.assertAlmostEqual(copy.ttl("hash"), 7200, delta=WAIT_SECONDS)

    def test_an_interrupted_restore_of_a_huge_set_is_completed(self) -> None:
        client, copy = self.connect("default"), self.connect("copy")
        for first in range(0, HUGE, 10_000):
            client.sadd("huge", *range(first, first + 10_000))
        self.refused(self.covey("default", "export"), 5, "'huge'", "covey backup")
        self.assertEqual(self.done(self.covey("default", "count")), b"1\n")
        self.backup("default")
        arguments = "--keyspace", "default", "restore", self.backups, "--as", "copy"
        with self.cluster.start_covey(*arguments) as restore:
            wait_until(lambda: copy.scard("huge") > 0, WAIT_SECONDS, "the first part")
            restore.kill()
        self.done(self.restore("default", "copy", "--continue"))
        self.assertEqual(copy.scard("huge"), HUGE)
        copy.srem("huge", 7)
        repeated = self.restore("default", "copy", "--continue")
        self.refused(repeated, 5, "no restore into it was interrupted")
        self.done(self.restore("default", "copy", "--missing-keys"))
        self.assertFalse(copy.sismember("huge", 7))
        self.done(self.cluster.covey("keyspace", "convert", "copy", "split", "--partitions", 2))
        node = self.cluster["n1"]
        node.terminate()
        verified = self.done(run_program([*node.command(), "--verify"]))
        self.assertRegex(verified, rb"partitions: 4 replicas, \d{6} rows, 0 damaged\n")

    def test_a_backup_fails_if_its_snapshot_is_lost(self) -> None:
        self.connect("default").mset({f"k{i}": "x" * 10_000 for i in range(500)})
        with self.cluster.start_covey("backup", self.backups, "--rate", 1) as backup:
            wait_until(self.has_written_rows, WAIT_SECONDS, "the backup to begin")
            backup.send_signal(signal.SIGSTOP)
            try:
                self.done(self.cluster.covey("keyspace", "empty", "default", "--yes"))
            finally:
                backup.send_signal(signal.SIGCONT)
            _, error = backup.communicate(timeout=WAIT_SECONDS)
        self.assertEqual(backup.returncode, 3, error)
        self.assertIn(b"no longer has the snapshot", error)
        self.assertEqual([*self.backups.iterdir()], [])


class ThreeNodesTest(BackupCase):
    def setUp(self) -> None:
        self.start(3)

    def reported_leader(self) -> str:
        """Empty until the status, which is refreshed periodically, has caught up."""
        partitions = self.cluster.status("n1")["partitions"]
        return next((x["leader"] for x in partitions if x["keyspace"] == "default"), "")

    def test_a_backup_during_transfers_and_a_failover_has_the_exact_total(self) -> None:
        accounts = [f"account{i}" for i in range(400)]
        leader = wait_until(self.reported_leader, WAIT_SECONDS, "the status names a leader")
        via = next(name for name in self.ports if name != leader)
        client = self.connect("default", via)
        # The ballast makes the backup take four seconds.
        client.mset({x: 100 for x in accounts} | {f"k{i}": "x" * 10_000 for i in range(400)})
        stopped = threading.Event()
        transfers: list[int] = []

        def transfer() -> None:
            while not stopped.is_set():
                (payer, payee), amount = random.sample(accounts, 2), random.randrange(1, 50)
                try:
                    client.pipeline().decrby(payer, amount).incrby(payee, amount).execute()
                    transfers.append(amount)
                except redis.RedisError:
                    stopped.wait(0.05)

        def wait_for_transfers() -> None:
            enough = len(transfers) + 50
            wait_until(lambda: len(transfers) > enough, WAIT_SECONDS, "transfers")

        arguments = "--keyspace", "default", "backup", self.backups, "--rate", 1
        with ThreadPoolExecutor() as pool:
            workers = [pool.submit(transfer) for _ in range(4)]
            try:
                wait_for_transfers()
                with self.cluster.start_covey(*arguments, via=via) as backup:
                    wait_until(self.has_written_rows, WAIT_SECONDS, "the backup to begin")
                    backup.send_signal(signal.SIGSTOP)
                    try:
                        wait_for_transfers()
                        self.cluster[leader].kill()
                        wait_for_transfers()
                        self.assertTrue(self.has_written_rows(), "the backup ended too early")
                    finally:
                        backup.send_signal(signal.SIGCONT)
                    _, error = backup.communicate(timeout=WAIT_SECONDS)
            finally:
                stopped.set()
        for worker in workers:
            worker.result()
        self.assertEqual(backup.returncode, 0, error)
        self.done(self.restore("default", "copy", via=via))
        balances = [int(x) for x in self.connect("copy", via).mget(accounts)]
        self.assertEqual(sum(balances), 100 * len(accounts))
        self.assertGreater(len(set(balances)), 1)

    def test_a_conversion_stops_at_siblings_and_can_be_resumed(self) -> None:
        def keyspace(*arguments: Any) -> Any:
            return self.cluster.covey("keyspace", *arguments)

        self.fill("plain")
        for value in "one", "two":
            self.done(self.covey("plain", "put", "disputed", value))
        self.refused(keyspace("convert", "plain", "new", "--partitions", 3), 5, "power of two")
        self.assertFalse(self.settings("plain")["read_only"])
        convert = "convert", "plain", "new", "--partitions", 4
        stopped = keyspace(*convert)
        self.assertEqual(stopped.code, 4, stopped)
        self.assertIn("'disputed'", stopped.err)
        self.assertIn("covey keyspace alter plain --read-only off", stopped.err)
        self.refused(self.covey("plain", "set", "disputed", "one", via="n3"), 5, "read-only")
        self.done(keyspace("alter", "plain", "--read-only", "off"))
        self.done(self.covey("plain", "set", "disputed", "one"))
        self.assertIn(b"304 keys", self.done(keyspace(*convert)))
        self.assertEqual(self.contents("new"), self.contents("plain"))
        self.assertTrue(self.settings("plain")["read_only"])

        self.refused(keyspace(*convert), 5, "not empty", "--continue")
        self.done(self.covey("new", "delete", "hash"))
        self.done(self.covey("new", "set", "disputed", "changed"))
        differs = keyspace(*convert, "--continue")
        self.assertEqual(differs.code, 3, differs)
        self.assertIn("new differs from plain", differs.err)
        self.done(self.covey("new", "delete", "disputed"))
        self.done(keyspace(*convert, "--continue"))

        self.assertEqual(self.manifest(self.backup("new"))["keyspaces"][0]["partitions"], 4)
        self.done(self.restore("new", "restored"))
        self.assertEqual(self.settings("restored")["partitions"], 4)
        self.assertEqual(self.contents("restored"), self.contents("plain"))


if __name__ == "__main__":
    skips.main()
