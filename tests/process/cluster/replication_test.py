"""Keyspaces get another replication while they are written and read."""

import json
import unittest
from typing import Any

from tests.harness.cluster import ProcessTest, wait_until
from tests.harness.lasting_load import KEYSPACES, LastingLoad

KEYS = 1250
VALUE_SIZE = 1600
PATIENCE = 60

# Some seconds for what the test writes.
SLOW = {"moves.mb-per-s": 2, "moves.busy-mb-per-s": 2}


class ReplicationTest(ProcessTest):
    def replicas(self, cluster: Any, via: str) -> Any:
        """By keyspace; nothing while a change is under way, or the node does not answer."""
        asked = cluster.covey("status", "--json", via=via)
        moving = cluster.covey("members", "--json", via=via)
        if asked.code != 0 or moving.code != 0 or json.loads(moving.out)["changes"]:
            return None
        return {x["name"]: x["replication"] for x in json.loads(asked.out)["keyspaces"]}

    def alter(self, cluster: Any, replication: str, *options: str, via: str = "n1") -> Any:
        return cluster.covey(
            "keyspace", "alter", "default", "--replication", replication,
            "--delete-data", *options, via=via
        )

    def copies(self, cluster: Any) -> int:
        """Records on all nodes, of both keyspaces; of each key there is one."""
        return sum(cluster.statistic(x.name, "trees.records") for x in cluster)

    def test_more_and_fewer_replicas_under_load(self) -> None:
        cluster = self.start_cluster(5, KEYSPACES, SLOW)
        load = LastingLoad(cluster, "n1 n2 n3 n4 n5", KEYS, VALUE_SIZE, 200)
        self.addCleanup(load.close)
        self.refused(self.alter(cluster, "5"), 5, "--together")
        self.refused(self.alter(cluster, "6", "--together"), 5, "exceeds the 5 members")
        plan = json.loads(self.done(self.alter(cluster, "5", "--together", "--dry-run", "--json")))
        self.assertFalse(plan["decided"])
        self.assertGreater(plan["slots"], 0)
        self.done(self.alter(cluster, "5", "--together", "--no-wait"))
        self.refused(self.alter(cluster, "4", "--together"), 5, "covey keyspace cancel default")
        # One that dies holds up the change, and nobody else.
        cluster["n5"].kill()
        cluster["n5"].start()
        everywhere = {"default": "5", "lww": "5"}
        wait_until(
            lambda: all(self.replicas(cluster, x.name) == everywhere for x in cluster),
            2 * PATIENCE,
            "all have five replicas",
        )
        wait_until(lambda: self.copies(cluster) == 5 * 2 * KEYS, PATIENCE, "five copies of each")
        # Waits until it is done.
        self.done(self.alter(cluster, "2", "--together", via="n4"))
        self.assertEqual(load.stop()["errors"], {})
        self.assertEqual(load.failures, [])
        for node in cluster:
            self.assertFalse(load.wrong(node.name), f"through {node.name}")
        wait_until(lambda: self.copies(cluster) == 2 * 2 * KEYS, PATIENCE, "two copies of each")

    def test_nodes_start_again_and_again_afterwards(self) -> None:
        cluster = self.start_cluster(3, {"default": {"replication": "2"}})
        self.done(cluster.covey("put", "k", "v"))
        self.done(self.alter(cluster, "3"))
        for _ in range(3):
            cluster.kill_all()
            cluster.start()
        self.assertEqual(self.replicas(cluster, "n2"), {"default": "3"})
        self.assertEqual(self.done(cluster.covey("--consistency", "ALL", "get", "k")), b"v")

    def test_a_change_is_given_up(self) -> None:
        cluster = self.start_cluster(4, {"default": {"replication": "2"}})
        self.done(cluster.covey("put", "k", "v"))
        # It cannot end without this one.
        cluster["n4"].kill()
        self.done(self.alter(cluster, "4", "--no-wait"))
        told = self.done(cluster.covey("members", via="n2")).decode()
        self.assertIn("keyspace default gets replication 4", told)
        self.done(cluster.covey("keyspace", "cancel", "default", via="n3"))
        wait_until(
            lambda: self.replicas(cluster, "n1") == {"default": "2"}, PATIENCE, "it is as it was"
        )
        self.refused(cluster.covey("keyspace", "cancel", "default"), 5, "no pending replication")
        self.assertEqual(self.done(cluster.covey("get", "k")).rstrip(), b"v")


if __name__ == "__main__":
    unittest.main()
