"""A node whose files keep failing is rebuilt, unless it may have the last copy."""

import contextlib
import errno
import http.client
import unittest

from tests.harness.cluster import Cluster, ProcessTest
from tests.harness.node import PORT_POOL
from tests.harness.programs import BIN, START_SECONDS, wait_until

FAULT_LIBRARY = BIN / "tests/storage/faults/libcovey_fault.so"
REBUILD_SECONDS = 120


class FailingFilesTest(ProcessTest):
    def start(self) -> Cluster:
        """Three nodes that have a key; n1 is stopped."""
        keyspaces = {"default": {"policy": "linearizable", "partitions": 2}}
        cluster: Cluster = self.start_cluster(3, keyspaces)
        self.done(cluster.covey("may-stop", "n1", "--wait-s", START_SECONDS))
        self.done(cluster.covey("put", "key", "value"))
        cluster["n1"].terminate()
        return cluster

    def start_failing(
        self, cluster: Cluster, call: str, file: str, code: int = errno.EIO, after: int = 0
    ) -> None:
        (cluster.home / "fault").write_text(f"{call} {code} /n1/{file} {after} {10**9}")
        cluster["n1"].environment = {
            "LD_PRELOAD": str(FAULT_LIBRARY),
            "COVEY_FAULT": str(cluster.home / "fault"),
            "ASAN_OPTIONS": "verify_asan_link_order=0",
        }
        cluster["n1"].start()

    def check_rebuilt(self, cluster: Cluster) -> None:
        n1 = cluster["n1"]

        def is_set_aside() -> bool:
            if n1.ended_by_itself():
                self.assertEqual(n1.wait(), 70)
                n1.start()
            return any(cluster.home.glob("n1.lost-*"))

        wait_until(is_set_aside, REBUILD_SECONDS, "n1 moves its data aside")
        (cluster.home / "fault").unlink(missing_ok=True)
        may_stop = "may-stop", "n3", "--wait-s", 10
        wait_until(lambda: cluster.covey(*may_stop, via="n2").code == 0, REBUILD_SECONDS, "a copy")
        cluster["n3"].terminate()
        wait_until(lambda: cluster.covey("get", "key").out == b"value", START_SECONDS, "a read")

    def test_an_unreadable_table_is_reported_and_rebuilt_once_it_is_no_last_copy(self) -> None:
        cluster = self.start()
        cluster["n3"].terminate()
        n1 = cluster["n1"]
        n1.knobs["http.port"] = PORT_POOL.take()
        self.start_failing(cluster, "read", "raft.wt")
        obstacle = "because n3 is not up"
        wait_until(lambda: obstacle in n1.log_text(), REBUILD_SECONDS, "n1 keeps its data")
        self.assertEqual(cluster.statistic("n1", "disk.failing"), 1)
        self.assertIn("n1 has storage errors", cluster.covey("may-stop", "n3", via="n2").err)
        probe = http.client.HTTPConnection("127.0.0.1", n1.knobs["http.port"], START_SECONDS)
        with contextlib.closing(probe):
            probe.request("GET", "/health/ready")
            self.assertEqual(probe.getresponse().status, 503)
        self.assertEqual(list(cluster.home.glob("n1.lost-*")), [])
        cluster["n3"].start()
        self.check_rebuilt(cluster)

    def test_a_node_that_cannot_write_its_log_is_rebuilt(self) -> None:
        cluster = self.start()
        self.start_failing(cluster, "write", "WiredTigerLog")
        self.check_rebuilt(cluster)

    def test_a_lost_permission_is_reported_until_it_is_back(self) -> None:
        cluster = self.start()
        # The first writes belong to the start.
        self.start_failing(cluster, "write", "MARKERS", errno.EPERM, after=2)

        def reports(expected: int) -> bool:
            cluster.covey("put", "key", "other")
            return bool(cluster.statistic("n1", "disk.failing") == expected)

        cluster.wait_until_whole()
        wait_until(lambda: reports(1), START_SECONDS, "n1 reports the file")
        (cluster.home / "fault").unlink()
        wait_until(lambda: reports(0), START_SECONDS, "n1 writes the file again")
        self.assertEqual(list(cluster.home.glob("n1.lost-*")), [])

    def test_a_transient_error_at_the_start_leaves_the_data(self) -> None:
        cluster = self.start()
        n1 = cluster["n1"]
        self.start_failing(cluster, "read", "system.wt")
        wait_until((n1.data / "FAILING").exists, START_SECONDS, "a read fails")
        (cluster.home / "fault").unlink()
        wait_until(lambda: not (n1.data / "FAILING").exists(), START_SECONDS, "it is repeated")
        cluster.wait_until_whole()
        self.assertEqual(list(cluster.home.glob("n1.lost-*")), [])


if __name__ == "__main__":
    unittest.main()
