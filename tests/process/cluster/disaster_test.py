"""Disasters: a majority is gone for good, or the only disk that had something."""

import json
import shutil
import unittest

from tests.harness.cluster import COMMAND_SECONDS, ProcessTest, wait_until

NOTICE_SECONDS = 60
KEYS = [f"key {i}" for i in range(40)]
GONE = ["n3", "n4", "n5"]


class DisasterTest(ProcessTest):
    def told(self, cluster, via):
        asked = cluster.covey("members", "--json", via=via)
        return json.loads(asked.out) if asked.code == 0 else None

    def wait_until_settled(self, cluster, names, *nodes):
        def settled(via):
            told = self.told(cluster, via)
            return (
                told
                and not told["changes"]
                and {x["name"] for x in told["members"]} == set(names)
                and told["epoch"]
            )

        return [
            wait_until(lambda via=via: settled(via), NOTICE_SECONDS, f"{via} knows {names}")
            for via in nodes
        ]

    def wait_until_away(self, cluster, names, *nodes):
        def away(via):
            told = self.told(cluster, via)
            return told and all(
                x["state"] != "up" and not x["connected"]
                for x in told["members"]
                if x["name"] in names
            )

        for via in nodes:
            wait_until(lambda via=via: away(via), NOTICE_SECONDS, f"{via} misses {names}")

    def values(self, cluster, via):
        lines = self.done(cluster.covey("export", via=via)).splitlines()
        return {x["key"]: x["value"] for x in map(json.loads, lines)}

    def write(self, cluster, keyspace, value, via="n1"):
        records = "\n".join(json.dumps({"key": x, "value": value}) for x in KEYS)
        command = ["--keyspace", keyspace, "import", "-", "--overwrite"]
        self.done(cluster.covey(*command, stdin=records.encode(), via=via))

    def homes(self, cluster, key):
        return set(json.loads(self.done(cluster.covey("ring", key, "--json")))["homes"])

    def test_two_of_five_go_on_without_the_others(self):
        cluster = self.start_cluster(5)
        self.write(cluster, "default", "old")
        self.refused(cluster.covey("remove", *GONE, "--force"), 5, "is up")
        homes = {key: self.homes(cluster, key) for key in KEYS}
        for name in GONE:
            cluster[name].kill()
        self.wait_until_away(cluster, GONE, "n1", "n2")
        self.refused(cluster.covey("remove", "n3", "n4", "--force"), 5, "n5")
        dry = cluster.covey("remove", *GONE, "--force", "--dry-run", "--json")
        plan = json.loads(self.done(dry))
        self.assertEqual(plan["survivors"], ["n1", "n2"])
        self.assertEqual({x["left"] for x in plan["losses"]}, {0, 1, 2})
        # Two operators at once: one generation begins.
        both = [
            cluster.start_covey("remove", *GONE, "--force", via=name) for name in ("n1", "n2")
        ]
        errors = [x.communicate(timeout=COMMAND_SECONDS)[1] for x in both]
        self.assertIn(0, [x.returncode for x in both], errors)
        epochs = self.wait_until_settled(cluster, ["n1", "n2"], "n1", "n2")
        self.assertEqual(epochs[0], epochs[1])
        # What is left is read, what is lost is not there, and all of it is written.
        left = {key: "old" for key in KEYS if homes[key] & {"n1", "n2"}}
        self.assertEqual(self.values(cluster, "n1"), left)
        self.write(cluster, "default", "new", via="n2")
        # With its old data, and the addresses of all.
        for name in GONE[:2]:
            cluster[name].start()
        for name in GONE[:2]:
            node = cluster[name]
            wait_until(node.ended_by_itself, NOTICE_SECONDS, f"{name} ends by itself")
            self.assertEqual(node.wait(), 0)
        for via in "n1", "n2":
            self.assertEqual(self.values(cluster, via), {key: "new" for key in KEYS})
        # Of two, one goes on alone.
        cluster["n2"].kill()
        self.wait_until_away(cluster, ["n2"], "n1")
        self.done(cluster.covey("remove", "n2", "--force"))
        self.assertEqual(self.values(cluster, "n1"), {key: "new" for key in KEYS})
        self.done(cluster.covey("put", "more", "value"))

    def test_slots_whose_only_disk_is_lost_begin_anew(self):
        keyspaces = {"default": {}, "single": {"replication": "1"}}
        cluster = self.start_cluster(3, keyspaces)
        for keyspace in keyspaces:
            self.write(cluster, keyspace, "old")
        self.refused(cluster.covey("accept-loss"), 5, "no membership change is in progress")
        cluster["n3"].kill()
        shutil.rmtree(cluster["n3"].data)
        cluster["n3"].start()

        def plan():
            asked = cluster.covey("accept-loss", "--dry-run", "--json")
            return asked.code == 0 and json.loads(asked.out)

        losses = wait_until(plan, NOTICE_SECONDS, "slots wait for what is lost")["losses"]
        gone = [x for x in losses if x["left"] == 0]
        self.assertEqual([x["keyspace"] for x in gone], ["single"])
        self.assertEqual(
            gone[0]["slots"], sum(last - first + 1 for first, last in gone[0]["ranges"])
        )
        text = self.done(cluster.covey("accept-loss")).decode()
        self.assertIn("all data is lost", text)
        self.wait_until_settled(cluster, ["n1", "n2", "n3"], "n1", "n2", "n3")
        self.write(cluster, "single", "new")
        self.assertEqual(self.values(cluster, "n3"), {key: "old" for key in KEYS})


if __name__ == "__main__":
    unittest.main()
