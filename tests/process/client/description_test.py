"""covey describe and apply, and the description in backups."""

import json
import unittest

from tests.harness.preset_cluster import PresetCase
from tests.harness.programs import REJECTED, USAGE

ADMIN = """
[access]
enabled = true
[users.admin]
certificate = true
role = "admin"
"""
SHOP = """
[users.shop.eu]
password-file = "shop.password"
access-key-file = "shop.key"
grants = ["shop=write", "dynamodb/Orders=read", "*=read"]
[keyspaces.shop]
policy = "linearizable"
serves = "redis:16"
max-mb = 500
feed = "new"
feed-mb = 100
[keyspaces.carts]
policy = "mergeable"
replication = 1
serves = "redis:17"
[keyspaces.pages]
policy = "cache"
cache-mb = 8
serves = "memcached"
[keyspaces.db1]
max-rate = 2000
ttl-s = 600
[keyspaces.dynamodb]
table-max-mb = "Orders=5"
"""


class DescriptionTest(PresetCase):
    def log_in(self, password):
        return self.connect_redis().run(["AUTH", "shop.eu", password])

    def start_shop(self):
        self.start_preset(is_secure=True)
        self.done(self.cluster.apply(ADMIN + SHOP))
        self.wait_for_keyspace("shop")
        return (self.cluster.home / "shop.password").read_text().strip()

    def test_applying_is_safe_to_repeat_and_rotates_a_password(self):
        password = self.start_shop()
        file = self.cluster.home / "shop.password"
        self.assertEqual(file.stat().st_mode & 0o777, 0o600)
        self.assertEqual(self.log_in(password), "+OK")
        described = self.describe()
        self.assertNotIn(password, described)
        for text in ADMIN + SHOP, described, "\ufeff" + described.replace("\n", "\r\n"):
            self.assertEqual(self.done(self.cluster.apply(text)), b"no changes\n")
        file.write_text("another password\n")
        changed = ADMIN + SHOP.replace("500", "600")
        planned = json.loads(self.done(self.cluster.apply(changed, "--dry-run", "--json")))
        self.assertEqual(
            planned["changes"],
            [
                "keyspace shop changes max-mb 500 -> 600",
                "user shop.eu has a new password",
                "a password of user shop.eu is revoked",
            ],
        )
        self.assertEqual((self.describe(), self.log_in(password)), (described, "+OK"))
        self.done(self.cluster.apply(changed))
        self.assertIn("WRONGPASS", self.log_in(password))
        self.assertEqual(self.log_in("another password"), "+OK")
        self.done(self.cluster.apply(described))
        self.assertEqual(self.describe(), described)

    def test_a_file_with_an_error_changes_nothing(self):
        self.start_preset(is_secure=True)
        before = self.describe()
        valid = '[keyspaces.db1]\nmax-mb = 1\n[users.a]\npassword-file = "a.password"\n'
        for code, text, error in [
            (USAGE, "[keyspaces.x]\nmax-mv = 1", "line 6: max-mv is unknown; did you mean max-mb"),
            (USAGE, "[keyspaces.x]\nmax-mb = -1", "line 6: max-mb must be 0 to"),
            (USAGE, "[keyspaces.x]\nmax-mb = 5MB", "line 6: remove the unit"),
            (USAGE, "[node]\nport = 1", "line 5: a description has only"),
            (USAGE, "[users.a]", "line 5: [users.a] appears twice"),
            (USAGE, 'grants = ["db1"]', "line 5: the grant"),
            (USAGE, 'password = "secret"', "line 5: a description holds no secrets"),
            (USAGE, ";" * 2_000_000, "larger than 1 MB"),
            (REJECTED, "[keyspaces.x]\nmax-mb = 1", "line 5: there is no keyspace x"),
            (REJECTED, "[keyspaces.x]\nreplication = 3", "line 5: keyspace x"),
            (REJECTED, '[keyspaces.db2]\npolicy = "lww"', "line 5: keyspace db2 has policy"),
            (REJECTED, "[keyspaces.dynamodb]\nttl-s = 5", "line 5: keyspace dynamodb must"),
            (REJECTED, '[keyspaces.db2]\nserves = "redis:0"', "redis:0 and redis:2 ports share"),
            (REJECTED, "[users.b]\npassword = true", "line 5: user b has no password"),
            (REJECTED, "[access]\nenabled = true", "line 6: access control needs"),
            (REJECTED, 'role = "admin"\n[access]\nenabled = true', "line 7: the user of this"),
        ]:
            outcome = self.cluster.apply(f"{valid}{text}\n")
            self.assertIn(error, outcome.err)
            self.assertEqual(outcome.code, code, error)
        self.assertEqual(self.describe(), before)
        self.assertFalse((self.cluster.home / "a.password").exists())

    def test_nothing_is_removed_unless_the_operator_says_so(self):
        self.start_shop()
        described = self.describe()
        self.done(self.cluster.apply('[keyspaces.old]\npolicy = "linearizable"\n'))
        self.wait_for_keyspace("old")
        for text, *flags in [described, "--prune"], ['[keyspaces.shop]\nfeed = "off"\n']:
            refused = self.cluster.apply(text, *flags)
            self.assertEqual(refused.code, REJECTED)
            self.assertIn("add --delete-data", refused.err)
        self.done(self.cluster.apply(described, "--delete-data"))
        self.assertIn("[keyspaces.old]", self.describe())
        self.done(self.cluster.apply(described, "--prune", "--delete-data"))
        self.assertEqual(self.describe(), described)
        typo = ADMIN + SHOP.replace("shop=", "shpo=") + "[keyspaces.memcached]\nttl-s = 0\n"
        kept = self.cluster.apply(typo, "--prune")
        self.done(kept)
        self.assertRegex(kept.err, "serve a port: .*db2")
        self.assertIn("keyspace shpo, which does not exist", kept.err)
        pruned = self.done(self.cluster.apply(ADMIN, "--prune"))
        self.assertEqual(pruned, b"user shop.eu is removed\napplied\n")

    def test_a_restore_brings_back_the_description_and_names_what_is_missing(self):
        password = self.start_shop()
        old, described = self.cluster, self.describe()
        self.done(old.covey("--keyspace", "shop", "put", "a", "1"))
        backups, key, wrong = (old.home / x for x in ("backups", "key", "wrong"))
        key.write_text("a key of some length\n")
        wrong.write_text("another key of some length\n")
        as_shop = "--user", "shop.eu", "--password-file", old.home / "shop.password"
        denied = old.covey(*as_shop, "backup", backups, "--secrets-key-file", key)
        self.assertEqual(denied.code, REJECTED)
        self.assertIn("lacks the role admin", denied.err)
        self.assertIn("keys are left out", old.covey(*as_shop, "backup", old.home / "few").err)
        self.done(old.covey("backup", backups, "--secrets-key-file", key))
        secret = (old.home / "shop.key").read_text().split("=")[-1].strip()
        self.assertNotIn(secret, next(backups.glob("*/manifest.json")).read_text())
        self.done(old.covey("user", "remove", "shop.eu"))
        self.done(old.covey("keyspace", "alter", "shop", "--max-mb", 0))
        self.done(old.covey("restore", backups, "--missing-keys"))
        self.assertNotIn("max-mb = 500", self.describe())
        again = "--continue", "--with-description"
        self.done(old.covey("restore", backups, *again, "--secrets-key-file", key))
        self.assertNotIn("shop.eu", self.describe())
        old.terminate_all()

        new = self.start_preset(is_secure=True)
        self.refused(new.covey("restore", backups, "--secrets-key-file", wrong), USAGE, "decrypt")
        self.assertNotIn("shop", self.describe())
        self.done(new.covey("restore", backups, "--secrets-key-file", key))
        self.assertEqual(self.describe(), described)
        commands = [["AUTH", "shop.eu", password], ["SELECT", 16], ["GET", "a"]]
        self.assertEqual(self.connect_redis().run_pipeline(commands), ["+OK", "+OK", b"1"])
        new.terminate_all()

        new = self.start_preset(is_secure=True)
        self.done(new.covey("restore", backups, "--data-only"))
        self.assertNotIn("max-mb = 500", self.describe())
        restored = new.covey("restore", backups, *again)
        self.done(restored)
        self.assertIn("had no --secrets-key-file: shop.eu", restored.err)
        self.assertIn("enabled = true", self.describe())
        self.assertIn("WRONGPASS", self.log_in(password))
        self.done(new.apply(ADMIN + SHOP))
        self.assertEqual(self.log_in((new.home / "shop.password").read_text().strip()), "+OK")
        with_key = "restore", backups, "--missing-keys", "--secrets-key-file", key
        self.assertIn("differ from the backup's: shop.eu", new.covey(*with_key).err)
        self.done(new.covey(*with_key, "--with-description"))
        self.assertEqual((self.describe(), self.log_in(password)), (described, "+OK"))
        self.done(new.apply('[keyspaces.live]\npolicy = "linearizable"\nserves = "redis:0"\n'))
        self.assertIn("continues to serve redis:0", new.covey(*with_key).err)


if __name__ == "__main__":
    unittest.main()
