"""covey apply commits a whole plan or nothing, and neither deletes data nor revives secrets."""

import concurrent.futures
import json
import shutil
import unittest

from tests.harness.preset_cluster import WAIT_SECONDS, PresetCase
from tests.harness.programs import COVEY, REJECTED, UNAVAILABLE, USAGE, run_program, wait_until

DRIFT = 6
USERS = """
[access]
enabled = true
[users.admin]
certificate = true
role = "admin"
[users.jobs]
grants = ["default=write"]
password-file = "password"
old-password-file = "old-password"
access-key-file = "key"
old-access-key-file = "old-key"
"""
EVICTING = '[keyspaces.default]\neviction = "allkeys-lru"\nmax-mb = {}\n'


class PlansTest(PresetCase):
    def assert_refused(self, text, error):
        before = self.describe()
        outcome = self.cluster.apply(text)
        self.assertIn(error, outcome.err)
        self.assertEqual((outcome.code, self.describe()), (REJECTED, before))

    def accepts(self, password):
        return self.connect_redis().run(["AUTH", "jobs", password]) == "+OK"

    def access_keys(self):
        users = json.loads(self.done(self.cluster.covey("user", "list", "--json")))["users"]
        return users[1]["access_key_ids"]

    def test_concurrent_plans_leave_no_mixture_and_none_succeeds_without_a_majority(self):
        cluster = self.start_preset(3)

        def apply(rate):
            file = cluster.home / f"{rate}.conf"
            file.write_text("".join(f"[keyspaces.db{i}]\nmax-rate = {rate}\n" for i in (1, 2, 3)))
            return rate, cluster.covey("apply", file)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            outcomes = dict(pool.map(apply, range(1001, 1007)))
        # One more plan, so that every node has the last of them.
        two = '[keyspaces.a]\nserves = "redis:16"\n[keyspaces.b]\npolicy = "linearizable"\n'
        self.done(cluster.apply(two))
        described = self.describe()
        [rate] = [x for x in outcomes if f"max-rate = {x}" in described]
        self.assertEqual(described.count(f"max-rate = {rate}"), 3)
        self.assertIn(outcomes[rate].code, (0, UNAVAILABLE))
        for outcome in outcomes.values():
            if outcome.code == REJECTED:
                self.assertIn("changed meanwhile", outcome.err)
        self.wait_for_keyspace("a")
        replies = self.connect_redis().run_pipeline([["SELECT", 16], ["LPUSH", "list", "x"]])
        self.assertEqual(replies, ["+OK", ":1"])
        file = cluster.home / f"{rate}.conf"
        self.assertEqual(self.done(cluster.covey("apply", file, "--check")), b"no changes\n")
        drifted = cluster.apply("[keyspaces.db1]\nmax-rate = 5\n", "--check")
        self.assertEqual((drifted.code, self.describe()), (DRIFT, described))
        for name in "n2", "n3":
            cluster[name].freeze()
            self.addCleanup(cluster[name].thaw)
        alone = "--node", cluster["n1"].address, "--timeout-ms", 2000
        outcome = run_program([COVEY, *map(str, alone), "apply", file, "--wait-s", "0"])
        self.assertEqual((outcome.code, outcome.out), (UNAVAILABLE, b""))

    def test_a_change_that_deletes_or_hides_data_needs_the_flag(self):
        cluster = self.start_preset()
        redis = self.connect_redis()
        self.done(cluster.apply(EVICTING.format(10) + "[keyspaces.db1]\nttl-s = 60\n"))
        redis.run_pipeline([["SET", f"k{i}", "x" * 10_000] for i in range(200)])
        self.done(cluster.covey("--keyspace", "memcached", "put", "page", "x"))
        smaller_cache = "[keyspaces.memcached]\ncache-mb = 32\n"
        wait_until(
            lambda: "needs --delete-data" in cluster.apply(smaller_cache, "--dry-run").err,
            WAIT_SECONDS,
            "the cached item is counted",
        )
        for text, error in [
            (EVICTING.format(1), "evicts keys to stay within 1 MB"),
            ("[keyspaces.default]\nttl-s = 47\n", "expire after 47 s"),
            ('[keyspaces.defualt]\nserves = "redis:0"\n', "defualt instead of default"),
            ("[keyspaces.default]\nstandby = 1\n", "becomes a standby"),
            (smaller_cache, "drops cached items"),
        ]:
            self.assert_refused(text, error)
            self.assertIn("needs --delete-data", cluster.apply(text, "--dry-run").err)
        self.assertEqual(redis.run(["DBSIZE"]), ":200")
        self.done(cluster.apply(EVICTING.format(20)))
        self.done(cluster.apply('[keyspaces.default]\neviction = "noeviction"\n'))
        self.assert_refused(EVICTING.format(1), "evicts keys")
        self.done(cluster.apply(EVICTING.format(1), "--delete-data"))

    def test_a_new_keyspace_does_not_get_another_replication_than_described(self):
        cluster = self.start_preset(3)
        lww = '[keyspaces.{}]\npolicy = "lww"\nreplication = {}\n'.format
        self.done(cluster.apply(lww("p", 1)))
        self.assert_refused(lww("n", 1) + lww("p", 3), "give it the replication 3 too")

    def test_secrets_rotate_and_retired_ones_stay_retired(self):
        cluster = self.start_preset(is_secure=True)
        home = cluster.home
        self.done(cluster.apply(USERS))
        first = {name: (home / name).read_text() for name in ("password", "key")}
        [first_key] = self.access_keys()
        for name in first:
            (home / name).rename(home / f"old-{name}")
        self.done(cluster.apply(USERS))
        old, new = first["password"].strip(), (home / "password").read_text().strip()
        self.assertEqual((self.accepts(old), self.accepts(new)), (True, True))
        self.assertEqual(len(self.access_keys()), 2)
        self.assertEqual(self.done(cluster.apply(USERS)), b"no changes\n")
        for name in first:
            (home / f"old-{name}").unlink()
        self.assertIn(b"a password of user jobs is revoked", self.done(cluster.apply(USERS)))
        self.assertEqual((self.accepts(old), self.accepts(new)), (False, True))
        self.assertNotIn(first_key, self.access_keys())
        # A second rotation begins before the first has ended.
        for _ in range(2):
            (home / "password").replace(home / "old-password")
            self.done(cluster.apply(USERS))
        (home / "old-password").unlink()
        self.done(cluster.apply(USERS))
        newest = (home / "password").read_text().strip()
        self.assertEqual((self.accepts(new), self.accepts(newest)), (False, True))
        cluster.terminate_all()
        cluster.start()
        (home / "leaked").write_text(new)
        self.assert_refused('[users.renamed]\npassword-file = "leaked"\n', "taken from user jobs")
        for name, text in first.items():
            present = (home / name).read_text()
            (home / name).write_text(text)
            self.assert_refused(USERS, "that was taken from user jobs")
            (home / name).write_text(present)

        alter = "user", "alter", "jobs"
        self.done(cluster.covey(*alter, "--password-stdin", "--keep-old-password", stdin=b"third"))
        self.assertEqual(self.done(cluster.apply(USERS)), b"no changes\n")
        self.assertTrue(self.accepts("third"))
        self.done(cluster.covey("user", "remove", "jobs"))
        self.assert_refused(USERS, "that was taken from user jobs")

    def test_a_revoked_certificate_identifies_nobody_and_its_successor_does(self):
        cluster = self.start_preset(is_secure=True)
        certs, leaked = cluster.home / "certs", cluster.home / "leaked"
        self.done(run_program([COVEY, "certs", certs, "--client", "app"]))
        text = USERS + '[users.app]\ncertificate = true\nrole = "monitor"\n'
        self.done(cluster.apply(text))
        shutil.copytree(certs, leaked)
        for _ in range(2):
            self.done(run_program([COVEY, "certs", certs, "--renew", "app"]))

        def status(folder):
            return run_program([COVEY, "--certs", folder, "--user", "app", "status"]).code

        self.assertEqual((status(leaked), status(certs)), (0, 0))
        revoke = "user", "alter", "app", "--revoke-certificate"
        self.refused(cluster.covey(*revoke, certs / "admin.crt"), USAGE, "of admin, not of app")
        own = "user", "alter", "admin", "--revoke-certificate", certs / "admin.crt"
        self.refused(cluster.covey(*own), REJECTED, "would lock itself out")
        self.done(cluster.covey(*revoke, certs / "app.crt.old"))
        self.assertEqual(self.done(cluster.apply(text)), b"no changes\n")
        audit = cluster["n1"].knobs["log.audit-file"] = cluster.home / "audit.log"
        cluster.terminate_all()
        cluster.start()
        self.assertEqual((status(leaked), status(certs)), (UNAVAILABLE, 0))
        wait_until(lambda: "certificate revoked" in audit.read_text(), WAIT_SECONDS, "its line")
        described = self.describe()
        self.done(cluster.covey("user", "alter", "app", "--clear-revoked-certificates"))
        self.assertEqual(status(leaked), 0)
        self.assertIn(b"is revoked", self.done(cluster.apply(described)))
        self.assertEqual(status(leaked), UNAVAILABLE)
        self.done(cluster.covey("user", "remove", "app"))
        self.assert_refused(text, "has ended the logins of user app")

    def test_unused_databases_take_one_line(self):
        cluster = self.start_preset()
        self.done(cluster.covey("--keyspace", "db3", "put", "a", "1"))
        line = "14 unused Redis databases (db1 to db2, db4 to db15)"
        for command in "status", "describe":

            def collapses():
                out = self.done(cluster.covey(command)).decode()
                return line in out and "db7" not in out and "db3" in out

            wait_until(collapses, WAIT_SECONDS, f"{command} has one line for them")
            self.assertIn(b"db7", self.done(cluster.covey(command, "--all")))

    def test_a_port_implies_a_policy_that_can_serve_it(self):
        cluster = self.start_preset()
        for name, port in ("shop", "redis:16"), ("pages", "memcached"), ("tables", "dynamodb"):
            self.done(cluster.covey("keyspace", "add", name, "--replication", 1, "--serves", port))
        taken = cluster.covey("keyspace", "add", "oops", "--serves", "redis:0")
        self.assertIn("default keeps its data, but no longer serves redis:0", taken.err)
        listed = json.loads(self.done(cluster.covey("keyspace", "list", "--json")))["keyspaces"]
        found = {x["name"]: (x["policy"], x["ordered"]) for x in listed}
        self.assertEqual(
            [found[x] for x in ("shop", "pages", "tables")],
            [("linearizable", False), ("cache", False), ("linearizable", True)],
        )


if __name__ == "__main__":
    unittest.main()
