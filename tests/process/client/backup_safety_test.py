"""Backup, verify and restore neither destroy data nor report a success that is none."""

import json
import pathlib
import shlex
import tempfile
import unittest
from typing import Any

from tests.harness.cluster import Cluster, ProcessTest, wait_until

LINEARIZABLE = {"default": {"replication": 1, "policy": "linearizable"}}


class BackupSafetyTest(ProcessTest):
    def setUp(self) -> None:
        self.backups = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "backups"

    def start_node(self) -> None:
        keyspaces = {"default": {"replication": 1}, "lww": {"replication": 1, "policy": "lww"}}
        self.cluster = self.start_cluster(1, keyspaces)
        self.covey = self.cluster.covey

    def backup(self, *options: str) -> pathlib.Path:
        made = self.done(self.covey("backup", self.backups, "--json", *options))
        return self.backups / json.loads(made)["id"]

    def problems(self, *options: str) -> list[str]:
        outcome = self.covey("verify", self.backups, "--json", *options)
        found = [x["problem"] for x in json.loads(outcome.out)["backups"]]
        self.assertEqual(outcome.code, 3 if any(found) else 0)
        self.assertEqual("damaged" in outcome.err, any(found))
        return found

    def test_keys_that_have_just_expired_are_restored(self) -> None:
        def in_both(*command: str) -> list[Any]:
            return [self.covey("--keyspace", x, *command) for x in ("default", "lww")]

        self.share(self.start_node)
        in_both("put", "k", "saved")
        self.backup()
        in_both("set", "k", "brief", "--ttl-s", "1")
        wait_until(lambda: all(x.code == 1 for x in in_both("get", "k")), 30, "they expire")
        self.done(self.covey("restore", self.backups))
        self.assertEqual([x.out for x in in_both("get", "k")], [b"saved"] * 2)

    def test_a_replica_that_missed_deletes_does_not_fake_a_restore(self) -> None:
        cluster = self.start_cluster(3, knobs={"hints.target-mb": 0})
        keys = [f"k{i}" for i in range(60)]
        lines = "\n".join(json.dumps({"key": x, "value": "v"}) for x in keys).encode()
        self.done(cluster.covey("import", "-", "--consistency", "ALL", stdin=lines))
        self.done(cluster.covey("backup", self.backups))
        cluster["n3"].terminate()
        self.done(cluster.covey("delete", *keys))
        cluster["n3"].start()
        cluster.wait_until_whole()
        first = cluster.covey("restore", self.backups, via="n3")
        if first.code != 0:
            self.assertIn("--continue", first.err)
            self.done(cluster.covey("restore", self.backups, "--continue", via="n3"))
        self.assertEqual(int(self.done(cluster.covey("count"))), len(keys))

    def test_a_backup_removes_only_its_own_leftovers(self) -> None:
        self.share(self.start_node)
        for name in "mail.unfinished", "2020-01-01T00-00-00Z.unfinished":
            (self.backups / name).mkdir(parents=True)
        made = self.backup()
        self.assertEqual({x.name for x in self.backups.iterdir()}, {made.name, "mail.unfinished"})

    def test_a_full_backup_refuses_the_directory_of_another_cluster(self) -> None:
        self.share(self.start_node)
        staging = Cluster(1, {"default": {"replication": 1}}, {"cluster.name": "staging"})
        self.own(staging)
        staging.start()
        self.backup()
        self.refused(staging.covey("backup", self.backups, "--full"), 3, "not staging")
        (self.backup() / "manifest.json").write_text("damaged")
        self.refused(staging.covey("backup", self.backups, "--full"), 3, "not staging")
        self.backup("--full")

    def test_a_changed_manifest_is_damaged_but_a_reformatted_or_old_one_is_not(self) -> None:
        self.share(self.start_node)
        path = self.backup() / "manifest.json"
        valid = path.read_bytes()
        for old, new in (b'ttl_s": 0', b'ttl_s": 1'), (b"checksum", b"checksul"), (b"w", b"\xf7"):
            path.write_bytes(valid.replace(old, new, 1))
            self.assertIn("manifest.json' is damaged", self.problems()[0])
            self.refused(self.covey("restore", self.backups), 2, "is damaged")
        fields = json.loads(valid)
        path.write_text(json.dumps(fields, sort_keys=True))
        self.assertEqual(self.problems(), [""])
        del fields["checksum"]
        path.write_text(json.dumps(fields))
        self.assertEqual(self.problems(), [""])

    def test_an_incremental_backup_is_as_broken_as_its_base(self) -> None:
        self.share(self.start_node)
        base, incremental, full = self.backup(), self.backup(), self.backup("--full")
        (base / "default-9.rows").unlink()
        self.assertEqual(["default-9.rows" in x for x in self.problems()], [True, True, False])
        self.assertIn(f"depends on {base.name}", self.problems("--at", incremental.name)[0])
        self.assertEqual(self.problems("--at", full.name), [""])

    def test_a_restore_names_differing_settings_and_the_command_to_apply_them(self) -> None:
        self.start_node()
        settings = "--replication 1 --ttl-s 600 --read ONE --write-quorum strict --hash-tags on"
        self.done(self.covey("keyspace", "add", "old", *settings.split()))
        self.backup()
        restore = ["--keyspace", "old", "restore", self.backups, "--as"]
        outcome = self.covey(*restore, "default")
        self.done(outcome)
        self.assertIn("ttl-s 0 (backup: 600)", outcome.err)
        self.assertIn("hash-tags off", outcome.err)
        self.done(self.covey(*shlex.split(outcome.err.split("'covey ")[1].split("'")[0])))
        self.assertNotIn("keeps its settings", self.covey(*restore, "default").err)
        self.assertEqual(self.covey(*restore, "old").err, "")

    def test_a_restore_keeps_a_linearizable_policy_unless_it_is_asked_not_to(self) -> None:
        def policy() -> str:
            listed = json.loads(self.done(self.covey("keyspace", "list", "--json")))
            return next(x["policy"] for x in listed["keyspaces"] if x["name"] == "default")

        self.start_node()
        old = self.share(self.start_cluster, 1, LINEARIZABLE)
        self.done(old.covey("set", "balance", "100"))
        self.done(old.covey("backup", self.backups))
        self.done(old.covey("delete", "balance"))
        asked = self.covey("restore", self.backups, "--as", "default")
        self.done(asked)
        self.assertIn("no longer linearizable", asked.err)
        for options in [], ["--missing-keys"]:
            self.refused(self.covey("restore", self.backups, *options), 5, "policy", "not empty")
        self.assertEqual(policy(), "siblings")
        self.done(self.covey("delete", "balance"))
        recreated = self.covey("restore", self.backups)
        self.done(recreated)
        self.assertIn("is created again", recreated.err)
        self.cluster["n1"].terminate()
        self.cluster.start()
        self.assertEqual(policy(), "linearizable")
        self.assertEqual(self.done(self.covey("get", "balance")), b"100")

    def test_a_restore_replaces_no_keyspace_whose_replica_is_down(self) -> None:
        old = self.share(self.start_cluster, 1, LINEARIZABLE)
        self.done(old.covey("backup", self.backups))
        new = self.start_cluster(3, {"default": {"replication": 3}})
        new["n3"].terminate()
        outcome = new.covey("restore", self.backups, via="n1")
        self.refused(outcome, 3, "cannot check that keyspace default is empty")


if __name__ == "__main__":
    unittest.main()
