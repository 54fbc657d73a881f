"""What a backup has comes back: to other nodes, under other names, and only if it is sound."""

import json
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from typing import Any

from tests.harness.cluster import COVEY, ProcessTest, run_program, start_cluster, wait_until

KEYS = 3000


def values_of(export: bytes) -> list[tuple[str, str, int]]:
    """What `covey export` has written, in an order that does not depend on versions."""
    lines = (json.loads(line) for line in export.splitlines())
    return sorted((x["key"], x["value"], x.get("expires_at_ms", 0)) for x in lines)


class BackupTest(ProcessTest):
    cluster: Any

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.share_cluster(3)

    def setUp(self) -> None:
        self.backups = pathlib.Path(tempfile.mkdtemp(prefix="covey-backup-")) / "kept here"
        self.addCleanup(shutil.rmtree, self.backups.parent)

    def write(self, keyspace: str, lines: list[dict[str, Any]]) -> None:
        text = "\n".join(map(json.dumps, lines)).encode()
        self.done(self.cluster.covey("--keyspace", keyspace, "import", "-", stdin=text))

    def add_keyspace(self, name: str, keys: int) -> list[str]:
        """One of the test's own, with keys; the options that choose it."""
        self.done(self.cluster.covey("keyspace", "add", name, "--replication", "3"))
        self.addCleanup(self.cluster.covey, "keyspace", "remove", name, "--yes")
        self.write(name, [{"key": f"k{i}", "value": f"v{i}"} for i in range(keys)])
        return ["--keyspace", name]

    def backup(self, *options: str) -> Any:
        asked = self.cluster.covey("backup", self.backups, "--json", *options)
        return json.loads(self.done(asked))

    def contents(self, cluster: Any, keyspace: str) -> list[tuple[str, str, int]]:
        exported = cluster.covey("--keyspace", keyspace, "export")
        return values_of(self.done(exported))

    def interrupt_restore(self, keyspace: list[str], interruption: signal.Signals) -> None:
        """The restore runs in short steps, so it does not advance while the keys are counted."""
        slow = self.cluster.start_covey(*keyspace, "restore", self.backups, "--in-flight", "1")
        self.addCleanup(slow.kill)

        def has_begun() -> bool:
            slow.send_signal(signal.SIGCONT)
            time.sleep(0.01)
            slow.send_signal(signal.SIGSTOP)
            return int(self.done(self.cluster.covey(*keyspace, "count"))) > 0

        wait_until(has_begun, 60, "it has begun")
        slow.send_signal(interruption)
        slow.send_signal(signal.SIGCONT)
        slow.communicate(timeout=60)
        self.assertNotEqual(slow.returncode, 0, "it was over before it was interrupted")

    def test_another_cluster_has_what_was_there(self) -> None:
        source = self.cluster = self.start_cluster(3)
        self.write("lww", [{"key": f"key {i}", "value": f"first {i}"} for i in range(KEYS)])
        for value in "one", "two":
            self.done(source.covey("put", "siblings", value))
        self.done(source.covey("put", "mortal", "soon gone", "--ttl-s", "1h"))
        whole = self.backup()
        self.assertEqual(whole["keys"], KEYS + 2)
        # Then a few change, and one goes.
        self.write("lww", [{"key": f"key {i}", "value": "second"} for i in range(10)])
        self.done(source.covey("--keyspace", "lww", "delete", "key 20"))
        later = self.backup()
        self.assertEqual(later["base"], whole["id"])
        self.assertEqual((later["keys"], later["rows_written"]), (KEYS + 1, 11))
        # One node, with keyspaces of its own making.
        other = start_cluster(1, {"own": {"replication": 1}})
        self.own(other)
        self.done(other.covey("restore", self.backups, "--replication", "1"))
        for keyspace in "default", "lww":
            self.assertEqual(
                self.contents(other, keyspace), self.contents(source, keyspace)
            )
        asked = source.covey("get", "siblings", "--json")
        token = json.loads(asked.out.splitlines()[0])["context"]
        self.done(other.covey("put", "siblings", "merged", "--context", token))
        self.assertEqual(self.done(other.covey("get", "siblings")), b"merged")
        # The first one, too, beside what is there.
        self.done(
            other.covey("--keyspace", "lww", "restore", self.backups, "--replication", "1",
                        "--at", whole["id"], "--as", "before")
        )
        before = dict(x[:2] for x in self.contents(other, "before"))
        self.assertEqual((before["key 1"], before["key 20"]), ("first 1", "first 20"))

    def test_a_keyspace_that_has_keys_is_not_touched(self) -> None:
        self.done(self.cluster.covey("put", "busy", "old"))
        self.backup()
        self.done(self.cluster.covey("set", "busy", "new"))
        refused = self.cluster.covey("restore", self.backups)
        self.refused(refused, 5, "default is not empty", "--as", "--continue")
        refused = self.cluster.covey("restore", self.backups, "--continue")
        self.refused(refused, 5, "no restore into it was interrupted", "--missing-keys")
        # What is newer stays.
        self.done(self.cluster.covey("restore", self.backups, "--missing-keys"))
        self.assertEqual(self.done(self.cluster.covey("get", "busy")), b"new")

    def test_what_was_deleted_since_comes_back(self) -> None:
        ours = self.add_keyspace("photos", 500)
        self.done(self.cluster.covey(*ours, "put", "both", "one"))
        self.done(self.cluster.covey(*ours, "put", "both", "two"))
        before = self.contents(self.cluster, "photos")
        self.done(self.cluster.covey(*ours, "backup", self.backups))
        # One directory, one kind.
        self.refused(self.cluster.covey("backup", self.backups), 3, "keyspace photos")

        def restore(*options: str) -> list[tuple[str, str, int]]:
            self.done(self.cluster.covey(*ours, "restore", self.backups, *options))
            return self.contents(self.cluster, "photos")

        for verb in "empty", "remove":
            self.done(self.cluster.covey("keyspace", verb, "photos", "--yes"))
            self.assertEqual(restore(), before)
        self.done(self.cluster.covey(*ours, "delete", *sorted({x[0] for x in before})))
        self.assertEqual(restore(), before)
        # What somebody deletes after a restore stays so, and is not counted as restored.
        self.done(self.cluster.covey(*ours, "delete", "k7"))
        again = self.cluster.covey(*ours, "restore", self.backups, "--missing-keys", "--json")
        told = json.loads(self.done(again))
        self.assertEqual((told["restored"], told["deleted"]), (500, 1))
        self.assertEqual(
            self.contents(self.cluster, "photos"), [x for x in before if x[0] != "k7"]
        )

    def test_an_interrupted_restore_goes_on_as_it_began(self) -> None:
        keys = 1500
        ours = self.add_keyspace("halves", keys)
        before = self.contents(self.cluster, "halves")
        self.done(self.cluster.covey(*ours, "backup", self.backups))
        for interruption in signal.SIGINT, signal.SIGKILL:
            self.done(self.cluster.covey(*ours, "delete", *(x[0] for x in before)))
            self.interrupt_restore(ours, interruption)
            there = int(self.done(self.cluster.covey(*ours, "count")))
            self.assertLess(there, keys)
            told = self.done(self.cluster.covey(*ours, "restore", self.backups, "--continue"))
            self.assertEqual(told.decode(), f"halves: {keys} of {keys} keys\n")
            self.assertEqual(self.contents(self.cluster, "halves"), before)
        # Nothing is left of them.
        self.assertEqual(len(list(self.backups.iterdir())), 1)

    def test_a_newer_backup_is_not_taken_for_the_interrupted_one(self) -> None:
        ours = self.add_keyspace("nights", KEYS)
        whole = json.loads(self.done(self.cluster.covey(*ours, "backup", self.backups, "--json")))
        self.done(self.cluster.covey("keyspace", "empty", "nights", "--yes"))
        self.interrupt_restore(ours, signal.SIGINT)
        self.assertTrue(any(self.backups.glob("*.restoring")))
        self.done(self.cluster.covey(*ours, "backup", self.backups))
        go_on = [*ours, "restore", self.backups, "--continue"]
        for options in [], ["--at", max(x.name for x in self.backups.glob("2*"))]:
            self.refused(self.cluster.covey(*go_on, *options), 2, f"--at {whole['id']}")
        self.done(self.cluster.covey(*go_on, "--at", whole["id"]))
        self.assertEqual(self.done(self.cluster.covey(*ours, "count")), b"%d\n" % KEYS)

    def test_all_that_is_sound_can_be_restored(self) -> None:
        ours = self.add_keyspace("partly", KEYS)
        made = json.loads(self.done(self.cluster.covey(*ours, "backup", self.backups, "--json")))
        folder = self.backups / made["id"]
        (backed_up,) = json.loads((folder / "manifest.json").read_text())["keyspaces"]
        rows = {x["name"]: x["rows"] for x in backed_up["files"]}
        lost = [f"partly-{n}.rows" for n in (0, 5, 15)]
        (folder / lost[0]).unlink()
        (folder / lost[1]).write_bytes(b"")
        sound = (folder / lost[2]).read_bytes()
        (folder / lost[2]).write_bytes(sound[:-1])
        self.done(self.cluster.covey("keyspace", "empty", "partly", "--yes"))
        refused = self.cluster.covey(*ours, "restore", self.backups)
        self.assertEqual(refused.code, 3)
        self.assertIn("--skip-damaged", refused.err)
        self.done(self.cluster.covey("keyspace", "empty", "partly", "--yes"))
        partly = self.cluster.covey(*ours, "restore", self.backups, "--skip-damaged")
        self.assertEqual(partly.code, 3, partly.err)
        for name in lost:
            self.assertIn(f"{name}'", partly.err)
            self.assertIn(f"{rows[name]} of its {rows[name]} rows are missing", partly.err)
        left = KEYS - sum(rows[name] for name in lost)
        self.assertEqual(int(self.done(self.cluster.covey(*ours, "count"))), left)

    def test_what_changed_since_a_backup_that_is_gone_can_be_restored(self) -> None:
        ours = self.add_keyspace("later", 10)
        made = json.loads(self.done(self.cluster.covey(*ours, "backup", self.backups, "--json")))
        self.done(self.cluster.covey(*ours, "put", "new", "v"))
        self.done(self.cluster.covey(*ours, "backup", self.backups))
        shutil.rmtree(self.backups / made["id"])
        self.done(self.cluster.covey("keyspace", "empty", "later", "--yes"))
        restore = [*ours, "restore", self.backups]
        self.refused(self.cluster.covey(*restore), 2, made["id"])
        partly = self.cluster.covey(*restore, "--skip-damaged")
        self.assertEqual(partly.code, 3, partly.err)
        self.assertIn(made["id"], partly.err)
        self.assertEqual(self.contents(self.cluster, "later"), [("new", "v", 0)])

    def test_damage_is_found(self) -> None:
        self.done(self.cluster.covey("put", "damaged", "x" * 5000))
        made = self.backup("--full")
        folder = self.backups / made["id"]
        rows = max(folder.glob("*.rows"), key=lambda x: x.stat().st_size)
        sound = rows.read_bytes()
        self.done(run_program([COVEY, "verify", str(self.backups)]))
        for damaged in (
            sound[:-100],
            sound[:8],
            sound[:2000] + b"?" + sound[2001:],
            b"",
        ):
            rows.write_bytes(damaged)
            verified = run_program([COVEY, "verify", str(self.backups)])
            self.assertEqual(verified.code, 3)
            self.assertIn(rows.name, verified.out.decode())
            self.refused(self.cluster.covey("backup", self.backups), 3, rows.name, "--full")
        rows.write_bytes(sound)
        self.backup()
        shutil.rmtree(folder)
        self.refused(self.cluster.covey("backup", self.backups), 3, made["id"], "--full")
        self.backup("--full")

    def test_what_is_killed_leaves_nothing(self) -> None:
        self.write("lww", [{"key": f"slow {i}", "value": "v" * 1000} for i in range(KEYS)])
        slow = self.cluster.start_covey("backup", self.backups, "--rate", "1")
        wait_until(lambda: any(self.backups.glob("*/*.rows")), 30, "it has begun")
        self.addCleanup(slow.kill)
        slow.send_signal(signal.SIGSTOP)
        self.refused(self.cluster.covey("backup", self.backups), 3, "another 'covey backup'")
        slow.send_signal(signal.SIGKILL)
        slow.communicate()
        none = run_program([COVEY, "verify", str(self.backups)])
        self.refused(none, 1, "there is no backup")
        made = self.backup()
        self.assertEqual([x.name for x in self.backups.iterdir()], [made["id"]])

    def test_a_node_may_go_meanwhile(self) -> None:
        self.write("lww", [{"key": f"kept {i}", "value": "v" * 1000} for i in range(KEYS)])
        slow = self.cluster.start_covey("backup", self.backups, "--rate", "1", "--json")
        wait_until(lambda: any(self.backups.glob("*/*.rows")), 30, "it has begun")
        self.cluster["n2"].kill()
        out, err = slow.communicate(timeout=120)
        self.assertEqual(slow.returncode, 0, err)
        keys = int(self.done(self.cluster.covey("--keyspace", "lww", "count", via="n1 n3")))
        others = int(self.done(self.cluster.covey("count", via="n1 n3")))
        self.assertEqual(json.loads(out)["keys"], keys + others)
        self.cluster["n2"].start()
        self.cluster.wait_until_whole()

    def test_who_asks_for_what_is_told(self) -> None:
        self.done(self.cluster.covey("put", "known", "v"))
        with subprocess.Popen(
            [COVEY, "--node", self.cluster["n1"].address, "import", "-"], stdin=subprocess.PIPE
        ) as busy:
            assert busy.stdin is not None
            busy.stdin.write(b'{"key":"a","value":"b"}\n' * 3)
            busy.stdin.flush()

            def told() -> list[Any]:
                asked = self.cluster.covey("clients", "--json")
                return [x for x in json.loads(self.done(asked))["clients"] if x["puts"]]

            wait_until(told, 30, "its puts are counted")
            clients = told()
            busy.stdin.close()
        self.assertTrue(clients)
        self.assertRegex(clients[0]["address"], r"^127\.0\.0\.1:\d+$")
        self.assertTrue(clients[0]["agent"].startswith("covey "))


if __name__ == "__main__":
    unittest.main()
