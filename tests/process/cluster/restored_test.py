"""A node that starts from an old copy counts in no read, and no write builds on its records."""

import shutil
import unittest

from tests.harness.cluster import QUICK_PURGE, Cluster, wait_until
from tests.harness.data_copies import copy_data, restore_data
from tests.harness.mergeable_case import MERGEABLE, WAIT_SECONDS, MergeableCase
from tests.harness.redis_case import with_redis


class RestoredTest(MergeableCase):
    def wait_for_writes(self, cluster: Cluster) -> None:
        client = self.client(cluster["n1"])
        wait_until(lambda: client("SET probe 1") == "+OK", WAIT_SECONDS, "a quorum takes writes")

    def test_no_acknowledged_write_is_lost_or_missed(self) -> None:
        cluster = Cluster(3, MERGEABLE)
        self.own(cluster)
        with_redis(cluster)
        cluster.start()
        n1, n2, n3 = cluster
        n3.kill()
        n1.terminate()
        copy_data(n1)
        n1.start()
        cluster.wait_until_whole()
        self.wait_for_writes(cluster)
        self.write(self.client(n1), "INCRBY visits 20", "INCRBY reset 20", "SADD admins mallory")
        n1.kill()
        n2.kill()

        # Only n2 has these writes now, and it is down.
        restore_data(n1)
        n1.start("--restored")
        n3.start()
        cluster.wait_until_whole()
        for node in n1, n3:
            for line in "SREM admins mallory", "DEL admins", "INCRBY visits 1000", "SET reset 5":
                self.assertRegex(str(self.client(node)(line)), "^-CLUSTERDOWN", line)

        n2.start()
        cluster.wait_until_whole()
        doubt = n1.data / "DOUBT"
        wait_until(lambda: not doubt.exists(), WAIT_SECONDS, "n1 is repaired")
        self.assertEqual(self.client(n1)("INCRBY visits 1000"), 1020)
        self.wait_for_replicas(cluster, {"visits": "1020", "reset": "20", "admins": {"mallory"}})

    def test_a_full_peer_does_not_end_the_doubt_and_bring_back_a_purged_key(self) -> None:
        cluster = Cluster(2, {"default": {"policy": "lww", "replication": 2}}, QUICK_PURGE)
        self.own(cluster)
        with_redis(cluster)
        cluster.start()
        n1, n2 = cluster
        self.wait_for_writes(cluster)
        self.write(self.client(n1), "SET gone secret")
        n1.terminate()
        copy_data(n1)
        n1.start()
        cluster.wait_until_whole()
        wait_until(lambda: self.client(n1)("DEL gone") in (0, 1), WAIT_SECONDS, "it is deleted")
        wait_until(lambda: cluster.statistic("n2", "purge.records"), WAIT_SECONDS, "n2 purges it")
        cluster.terminate_all()
        restore_data(n1)
        n2.knobs["storage.min-free-mb"] = shutil.disk_usage(n2.data).free * 7 // 5 >> 20
        n2.start()
        n1.start("--restored")
        wait_until(
            lambda: cluster.statistic("n1", "repair.exchanges") >= 3, WAIT_SECONDS, "n1 compares"
        )
        self.assertTrue((n1.data / "DOUBT").exists())
        self.assertRegex(self.client(n2)("GET gone"), "^-")


if __name__ == "__main__":
    unittest.main()
