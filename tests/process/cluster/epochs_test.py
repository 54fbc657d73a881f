"""Keyspaces added and altered while a real cluster runs."""

import json
import unittest

from tests.harness.cluster import ProcessTest, wait_until

NOTICE_SECONDS = 60


class EpochsTest(ProcessTest):
    def keyspaces(self, cluster, name):
        return {x["name"]: x for x in cluster.status(name)["keyspaces"]}

    def wait_for_keyspace(self, cluster, keyspace, nodes):
        for name in nodes:
            wait_until(
                lambda name=name: keyspace in self.keyspaces(cluster, name),
                NOTICE_SECONDS,
                f"{name} knows keyspace {keyspace}",
            )

    def add(self, cluster, name, *options, via="n1"):
        return cluster.covey("keyspace", "add", name, "--replication", "3", *options, via=via)

    def test_a_keyspace_is_added_used_altered_and_survives_kill_of_all(self):
        cluster = self.start_cluster(3)
        plan = json.loads(self.done(self.add(cluster, "photos", "--dry-run", "--json")))
        self.assertFalse(plan["decided"])
        self.assertNotIn("photos", self.keyspaces(cluster, "n1"))
        done = json.loads(self.done(self.add(cluster, "photos", "--json")))
        self.assertEqual((done["decided"], done["epoch"]), (True, plan["epoch"]))
        self.wait_for_keyspace(cluster, "photos", ["n1", "n2", "n3"])
        self.done(cluster.covey("--keyspace", "photos", "put", "k", "v", via="n3"))
        change = "photos", "--ttl-s", "86400", "--delete-data"
        self.done(cluster.covey("keyspace", "alter", *change, via="n2"))
        cluster.kill_all()
        cluster.start()
        cluster.wait_until_whole()
        for name in "n1", "n2", "n3":
            self.assertEqual(self.keyspaces(cluster, name)["photos"]["default_ttl_s"], 86400)
        text = self.done(cluster.covey("--keyspace", "photos", "get", "k", via="n2"))
        self.assertEqual(text.rstrip(), b"v")

    def test_changes_that_do_not_apply_are_refused(self):
        cluster = self.start_cluster(3)

        def alter(name, *options):
            return cluster.covey("keyspace", "alter", name, *options)

        def add_big(replication):
            return cluster.covey("keyspace", "add", "big", "--replication", replication)

        self.refused(self.add(cluster, "default"), 5, "already exists")
        self.refused(alter("no", "--ttl-s", "1"), 5, "no keyspace named no")
        self.refused(alter("default", "--policy", "lww"), 5, "cannot be changed")
        self.refused(add_big("4"), 5, "exceeds the 3 members")
        self.refused(add_big("x"), 2, "--replication")

    def test_what_is_emptied_does_not_come_back(self):
        cluster = self.start_cluster(3)
        lines = "\n".join(json.dumps({"key": f"k{i}", "value": "old"}) for i in range(2000))
        self.done(self.add(cluster, "photos"))
        self.done(cluster.covey("--keyspace", "photos", "import", "-", stdin=lines.encode()))
        self.done(cluster.covey("put", "other", "stays"))
        cluster["n3"].kill()
        self.refused(cluster.covey("keyspace", "empty", "photos"), 2, "--yes")

        def count(via):
            return int(self.done(cluster.covey("--keyspace", "photos", "count", via=via)))

        self.done(cluster.covey("keyspace", "empty", "photos", "--yes"))
        # What is written from now on counts.
        self.done(cluster.covey("--keyspace", "photos", "put", "k7", "new", via="n2"))
        wait_until(lambda: count("n2") == 1, NOTICE_SECONDS, "n2 knows that it is empty")
        # One that has all of it is back.
        cluster["n3"].start()
        cluster.wait_until_whole()
        # After a crash, a repair is incomplete until the node has rebuilt its trees.
        wait_until(lambda: cluster.covey("repair", via="n3").code == 0, 60, "a complete repair")
        for name in "n1", "n2", "n3":
            self.assertEqual(count(name), 1)
            text = self.done(cluster.covey("--keyspace", "photos", "get", "k7", via=name))
            self.assertEqual(text, b"new")
        self.done(cluster.covey("keyspace", "remove", "photos", "--yes"))
        self.refused(cluster.covey("--keyspace", "photos", "get", "k7"), 5, "no keyspace photos")
        self.assertNotIn("photos", self.keyspaces(cluster, "n1"))
        self.done(self.add(cluster, "photos"))
        self.assertEqual(count("n1"), 0)
        self.assertEqual(self.done(cluster.covey("get", "other")), b"stays")

    def test_a_minority_decides_nothing_and_who_was_away_catches_up(self):
        cluster = self.start_cluster(3)
        cluster["n3"].kill()
        self.done(self.add(cluster, "photos"))
        cluster["n2"].kill()
        wait_until(
            lambda: cluster.members_up("n1") == {"n1"}, NOTICE_SECONDS, "n1 knows that it is alone"
        )
        self.refused(self.add(cluster, "films"), 3, "1 of 3 voting members")
        cluster["n2"].start()
        cluster["n3"].start()
        cluster.wait_until_whole()
        self.wait_for_keyspace(cluster, "photos", ["n1", "n2", "n3"])
        self.assertNotIn("films", self.keyspaces(cluster, "n1"))


if __name__ == "__main__":
    unittest.main()
