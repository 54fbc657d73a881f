"""A full node serves reads and deletes, gives data away, and frees expired keys."""

import json
import shutil
import unittest
from typing import Any

from tests.harness.cluster import PORT_POOL, QUICK_PURGE, Cluster, wait_until
from tests.harness.mergeable_case import MERGEABLE, WAIT_SECONDS, MergeableCase


class FullDiskTest(MergeableCase):
    def start_three(self, keyspaces: Any = None, **knobs: Any) -> Cluster:
        cluster = Cluster(3, keyspaces, knobs)
        self.own(cluster)
        for node in cluster:
            node.knobs["redis.port"] = PORT_POOL.take()
        cluster.start()
        return cluster

    def fill_disks(self, cluster: Cluster, *names: str) -> None:
        """Restarts the nodes with a reserve that exceeds the free space."""
        for name in names:
            node = cluster[name]
            node.terminate()
            node.knobs["storage.min-free-mb"] = shutil.disk_usage(node.data).free * 7 // 5 >> 20
        for name in names:
            cluster[name].start()
        cluster.wait_until_whole()

    def wait(self, condition: Any, what: str) -> None:
        wait_until(condition, WAIT_SECONDS, what)

    def assert_failing_writes_leave_nothing(self, cluster: Cluster) -> None:
        def is_known() -> bool:
            log = cluster["n3"].log_text()
            return all(f"the disk of {x} is full" in log for x in ("n1", "n2"))

        self.wait(is_known, "n3 learns of both full disks")
        self.assertEqual([cluster.statistic(x.name, "disk.full") for x in cluster], [1, 1, 0])
        self.assertRegex(self.client(cluster["n3"])("SET refused value"), "^-.*disk_full")
        self.assertIsNone(self.client(cluster["n3"], "ALL")("GET refused"))

    def test_a_new_node_takes_data_from_a_full_one_and_cannot_give_it_back(self) -> None:
        cluster = self.start_three()
        count = 100
        self.write(self.client(cluster["n2"], "ALL"), *(f"SET old{i} a" for i in range(count)))
        self.fill_disks(cluster, "n1")
        # The full node lacks these, so it differs from the node that copies its slots.
        writer = self.client(cluster["n2"])
        n4 = cluster.add_joiner("n4")
        n4.knobs = {}
        n4.start()

        def has_joined() -> bool:
            self.write(writer, *(f"SET new{i} a" for i in range(count)))
            told = json.loads(self.done(cluster.covey("members", "--json", via="n2")))
            return len(told["members"]) == 4 and not told["changes"]

        self.wait(has_joined, "n4 joins")
        self.wait(lambda: cluster.statistic("n1", "trees.records") < count, "n1 drops moved slots")
        self.assertEqual(writer.pipeline(*(f"GET old{i}" for i in range(count))), ["a"] * count)

        self.wait(
            lambda: "n1 would need" in cluster.covey("decommission", "n4", "--dry-run").err,
            "the refusal names the full disk",
        )

    def test_a_quorum_of_full_nodes_reads_removes_and_lowers_the_replication(self) -> None:
        cluster = self.start_three(MERGEABLE)
        self.write(self.client(cluster["n3"], "ALL"), "SADD set a b", "HSET hash f 1 g 2")
        self.fill_disks(cluster, "n1", "n2")
        self.write(self.client(cluster["n3"], "ONE"), "SET only-on-n3 value")
        client = self.client(cluster["n1"], "ALL")
        self.assertEqual(client("GET only-on-n3"), "value")
        self.assert_failing_writes_leave_nothing(cluster)
        self.assertEqual(client.pipeline("SREM set a", "HDEL hash f"), [1, 1])
        self.assertEqual([client.value("set"), client.value("hash")], [{"b"}, {"g": "2"}])
        change = "default", "--replication", 2, "--delete-data"
        self.done(cluster.covey("keyspace", "alter", *change, via="n3"))
        self.wait(
            lambda: sum(cluster.statistic(x.name, "trees.records") for x in cluster) == 2 * 3,
            "each of the three keys is left on two nodes",
        )
        self.assertRegex(client("SADD set c"), "^-")

    def test_a_full_replica_that_missed_writes_takes_removes_and_expiry(self) -> None:
        policies = "mergeable", "lww"
        cluster = self.start_three({x: {"policy": x} for x in policies})
        for node in cluster:
            node.knobs["redis.databases"] = ",".join(policies)
        cluster.terminate_all()
        cluster.start()
        self.fill_disks(cluster, "n3")
        client = self.client(cluster["n1"])
        for database in range(len(policies)):
            self.write(client, f"SELECT {database}", "SADD set a b c", "HSET hash f 1 g 2")
            self.write(client, "SET leased a", "SET gone a")
        cluster["n2"].terminate()
        for database in range(len(policies)):
            self.write(client, f"SELECT {database}")
            removes = "SREM set a", "HDEL hash f", "EXPIRE leased 1000", "PEXPIREAT gone 1"
            self.assertEqual(client.pipeline(*removes), [1] * len(removes))
            self.assertEqual([client.value("set"), client.value("hash")], [{"b", "c"}, {"g": "2"}])
            taken = client.pipeline("MULTI", "GET leased", "DEL leased", "EXEC")
            self.assertEqual(taken[-1], ["a", 1])
            self.assertRegex(client("SADD set d"), "^-.*disk_full")

    def test_expired_keys_are_freed_although_the_full_node_misses_writes(self) -> None:
        keyspaces = {"default": {"policy": "mergeable", "hash-tags": True}}
        cluster = self.start_three(keyspaces, **QUICK_PURGE)
        tags = range(10)
        self.write(self.client(cluster["n2"], "ALL"), *(f"SET {{{i}}}cart a" for i in tags))
        self.fill_disks(cluster, "n1")
        client = self.client(cluster["n2"])
        self.write(client, *(f"SET {{{i}}}new a" for i in tags))
        self.write(client, *(f"PEXPIRE {{{i}}}cart 1000" for i in tags))
        self.wait(
            lambda: sum(cluster.statistic(x.name, "purge.expired_values") for x in cluster)
            >= len(tags),
            "the carts are freed",
        )
        full = self.client(cluster["n1"], "ONE")
        self.wait(lambda: full("GET {0}cart") is None, "n1 has dropped them too")
        self.assertEqual(client.pipeline(*(f"GET {{{i}}}new" for i in tags)), ["a"] * len(tags))


if __name__ == "__main__":
    unittest.main()
