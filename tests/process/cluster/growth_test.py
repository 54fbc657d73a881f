"""Nodes are added to clusters that were started with the presets and no other setting."""

import json
import unittest

from tests.harness.preset_cluster import WAIT_SECONDS, PresetCase, PresetCluster
from tests.harness.programs import wait_until

DATABASES = 16


class GrowthTest(PresetCase):
    def start_alone(self, cluster, name):
        """As on a laptop, before the node is given the list of the others."""
        node = cluster[name]
        listed = node.knobs.pop("join")
        node.knobs["node.port"] = node.port
        node.start()
        wait_until(lambda: cluster.covey("count", via=name).code == 0, WAIT_SECONDS, "it serves")
        return listed

    def make_cluster(self, size):
        self.cluster = PresetCluster(size)
        self.own(self.cluster)
        return self.cluster

    def replications(self):
        listed = json.loads(self.done(self.cluster.covey("keyspace", "list", "--json")))
        return {x["name"]: str(x["replication"]) for x in listed["keyspaces"]}

    def members(self):
        return json.loads(self.done(self.cluster.covey("members", "--json")))

    def wait_for_members(self, count):
        def is_settled():
            now = self.members()
            return len(now["members"]) == count and not now["changes"]

        wait_until(is_settled, WAIT_SECONDS, f"the cluster has {count} members")

    def warnings(self):
        return " ".join(self.cluster.status("n1")["warnings"])

    def test_one_node_grown_to_three_survives_the_loss_of_the_first(self):
        cluster = self.make_cluster(3)
        listed = self.start_alone(cluster, "n1")
        client = self.connect_redis()
        for database in range(DATABASES):
            self.wait_for_keyspace(f"db{database}" if database else "default")
            client.run_pipeline([["SELECT", database], ["SET", "order", database]])
        self.done(cluster.covey("keyspace", "add", "later", "--policy", "linearizable"))
        self.done(cluster.covey("keyspace", "add", "scratch", "--replication", "1"))
        self.assertEqual(self.warnings(), "")
        cluster["n1"].terminate()
        cluster["n1"].knobs["join"] = listed
        cluster.start()

        def has_grown():
            single = {name for name, x in self.replications().items() if x != "3"}
            return single == {"scratch", "memcached"} and not self.members()["changes"]

        wait_until(has_grown, WAIT_SECONDS, "the default replications are 3")
        self.assertIn("loss of one node would stop keyspace scratch,", self.warnings())
        cluster["n1"].kill()
        client = self.connect_redis("n2")
        for database in range(DATABASES):
            client.run(["SELECT", database])
            wanted = str(database).encode()
            wait_until(lambda: client.run(["GET", "order"]) == wanted, WAIT_SECONDS, "the value")

    def test_a_leader_without_presets_or_ports_has_the_limits_and_events_of_the_cluster(self):
        cluster = self.start_preset(3)
        added = cluster.add_joiner("n4")
        added.knobs = {"cluster.join": cluster["n1"].address, "redis.port": 0}
        added.knobs |= {"node.name": "n4", "node.port": added.port}
        added.knobs["node.data-directory"] = added.data
        added.start()
        self.wait_for_members(4)

        def led_database():
            led = json.loads(self.done(cluster.covey("balance", "--json")))["partitions"]
            names = [x["keyspace"] for x in led if x["leader"] == "n4"]
            return next((x[2:] for x in names if x.startswith("db")), None)

        database = wait_until(led_database, WAIT_SECONDS, "the new node leads a database")
        client, subscriber = self.connect_redis(), self.connect_redis()
        client.run(["SELECT", database])
        client.run(["CONFIG", "SET", "notify-keyspace-events", "Ex"])
        subscriber.run(["SUBSCRIBE", f"__keyevent@{database}__:expired"])
        self.assertEqual(client.run(["SET", "report", b"x" * 2_000_000, "PX", 1]), "+OK")
        self.assertEqual(subscriber.read()[2], b"report")
        self.done(cluster.covey("settings", "set", "limits.value-bytes=1000"))

        def is_refused():
            client.run(["DEL", "sparse"])
            return "exceeds maximum" in client.run(["APPEND", "sparse", b"x" * 2000])

        wait_until(is_refused, WAIT_SECONDS, "the leader has the lower limit")

    def test_a_node_with_a_lower_limit_lowers_none_for_the_others(self):
        cluster = self.cluster = self.start_cluster(2)
        cluster.add_joiner("n3", via="n1", **{"limits.value-bytes": 1000}).start()
        self.wait_for_members(3)
        wait_until(lambda: "value-bytes" in self.describe(), WAIT_SECONDS, "the limit is stored")
        self.done(cluster.covey("--consistency", "ALL", "put", "report", "x" * 100_000))

    def test_a_mistyped_rack_is_held_until_the_operator_admits_it(self):
        cluster = self.make_cluster(2)
        first, second = cluster
        first.knobs |= {"join": f"n1={first.address}", "node.rack": "r1"}
        del second.knobs["join"]
        second.knobs |= {"cluster.join": first.address, "node.port": second.port, "node.rack": "R1"}
        first.knobs["moves.join-window-ms"] = 100
        cluster.start()
        reason = "its rack R1 differs from r1 only in case; run 'covey joins start'"
        wait_until(lambda: reason in self.warnings(), WAIT_SECONDS, "the join is held")
        self.assertIn(b"n2 joins: held", self.done(cluster.covey("members")))
        self.done(cluster.covey("joins", "start"))
        self.wait_for_members(2)
        self.assertNotIn("only in case", self.warnings())
        self.assertIn("add a third node", self.warnings())

    def test_a_node_with_a_cluster_of_its_own_refuses_to_join(self):
        cluster = self.make_cluster(2)
        self.start_alone(cluster, "n2")
        self.done(cluster.covey("set", "own", "data", via="n2"))
        cluster["n2"].terminate()
        for flag in "cluster.join", "join":
            outcome = cluster["n2"].start_refused(**{flag: cluster["n1"].address})
            self.refused(outcome, 1, "a cluster of this node alone", "empty directory")
        cluster["n2"].start()
        wait_until(
            lambda: cluster.covey("get", "own", via="n2").out == b"data", WAIT_SECONDS, "its data"
        )


if __name__ == "__main__":
    unittest.main()
