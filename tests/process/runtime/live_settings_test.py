"""Settings that change for the whole cluster while its nodes run."""

import json
import unittest

from tests.harness.preset_cluster import WAIT_SECONDS, PresetCase
from tests.harness.programs import REJECTED, wait_until

ENDLESS_SCRIPT = "EVAL", "while true do end", 1, "key"


class LiveSettingsTest(PresetCase):
    def values(self, name):
        rows = json.loads(self.done(self.cluster.covey("settings", "--json")))["settings"]
        return {
            node: (x["value"], x["source"])
            for x in rows
            if x["name"] == name
            for node in x["nodes"]
        }

    def test_a_setting_reaches_all_nodes_and_outlasts_a_restart_but_own_values_win(self):
        cluster = self.start_preset(3)
        cluster["n3"].terminate()
        cluster["n3"].knobs["redis.idle-s"] = 900
        cluster["n3"].start()
        cluster.wait_until_whole()
        changed = cluster.covey("settings", "set", "redis.idle-s=600")
        self.assertEqual(self.done(changed), b"setting redis.idle-s changes default -> 600\n")
        self.assertIn("n3 keeps redis.idle-s = 900, which comes from its own flag", changed.err)
        expected = {"n1": ("600", "cluster"), "n2": ("600", "cluster"), "n3": ("900", "flag")}
        self.assertEqual(self.values("redis.idle-s"), expected)
        cluster.terminate_all()
        cluster.start()
        for node, (value, _) in expected.items():
            reply = self.connect_redis(node).run(["CONFIG", "GET", "timeout"])
            self.assertEqual(reply, [b"timeout", value.encode()])
        wait_until(
            lambda: cluster.covey("settings", "reset", "redis.idle-s").code == 0,
            WAIT_SECONDS,
            "the members have a majority again",
        )
        self.assertEqual(self.values("redis.idle-s")["n2"], ("0", "default"))

    def test_running_actors_use_the_new_values(self):
        cluster = self.start_preset()
        redis = self.connect_redis()
        text = "[settings.limits]\noperation-cpu-ms = 20\n[settings.redis]\nclients = 1\n"
        self.done(cluster.apply(text))
        redis.send(ENDLESS_SCRIPT)
        self.assertIn(b"the limit is 20 ms", redis.replies.readline())
        self.assertIn(b"max number of clients", self.connect_redis().replies.readline())
        self.assertIn(text.split("[settings.redis]")[0], self.describe())
        self.assertEqual(self.done(cluster.apply(self.describe())), b"no changes\n")
        self.done(cluster.apply('[settings.log]\nlevel = "error"\n', "--prune"))
        self.assertEqual(self.connect_redis().run(["PING"]), "+PONG")
        self.done(cluster.covey("settings", "set", "redis.slowlog-us=0"))
        wait_until(lambda: int(redis.run(["SLOWLOG", "LEN"])[1:]) > 5, WAIT_SECONDS, "the entries")
        self.done(cluster.covey("keyspace", "add", "unlogged", "--replication", 1))
        self.done(cluster.covey("settings", "set", "log.level=info"))
        self.done(cluster.covey("keyspace", "add", "noted", "--replication", 1))
        log = cluster["n1"].log_text
        wait_until(lambda: "keyspace noted" in log(), WAIT_SECONDS, "the node logs again")
        self.assertNotIn("keyspace unlogged", log())

    def test_a_wrong_setting_is_refused_with_the_rest_of_its_plan(self):
        cluster = self.start_preset()
        for setting, error in [
            ("log.levl=debug", "did you mean log.level"),
            ("log.level=loud", "choose trace, debug"),
            ("repair.mb-per-s=0", "out of range"),
            ("storage.cache-mb=512", "needs a restart"),
            ("limits.default-timeout-ms=700000", "must not be above limits.max-timeout-ms"),
        ]:
            self.refused(cluster.covey("settings", "set", setting), REJECTED, error)
        outcome = cluster.apply("[keyspaces.db1]\nmax-mb = 77\n[settings.node]\nport = 1\n")
        self.assertEqual(outcome.code, REJECTED)
        self.assertNotIn("max-mb = 77", self.describe())
        # The preset's limit on values is the only setting that the cluster stores.
        self.assertNotIn("[settings", self.describe().replace("[settings.limits]\nvalue-bytes", ""))
        table = self.done(cluster.covey("settings")).decode()
        self.assertRegex(table, r"storage\.cache-mb +restart +")
        self.assertRegex(table, r"log\.level +live +")
        self.assertNotIn("gossip.phi", table)

    def test_the_audit_log_has_old_and_new_values(self):
        cluster = self.start_preset(**{"log.audit-file": "-"})
        change = "default", "--ttl-s", 47, "--max-mb", 777, "--delete-data"
        self.done(cluster.covey("keyspace", "alter", *change))
        self.done(cluster.covey("user", "add", "app", "--certificate", "--grant", "db1=read"))
        self.done(cluster.covey("user", "alter", "app", "--grant", "db1=write"))
        for rate in 5, 6:
            self.done(cluster.covey("settings", "set", f"repair.mb-per-s={rate}"))

        def audited():
            return "".join(x for x in cluster["n1"].log_text().splitlines() if '"event"' in x)

        wait_until(lambda: "mb-per-s changes 5 -> 6" in audited(), WAIT_SECONDS, "the last line")
        for text in "ttl-s 0 -> 47", "max-mb 0 -> 777", "had role none, db1=read", "db1=write":
            self.assertIn(text, audited())


if __name__ == "__main__":
    unittest.main()
