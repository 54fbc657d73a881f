"""Nodes with several workers, with different numbers of them, and with changed numbers."""

import json
import os
import pathlib
import socket
import unittest

from tests.harness.cluster import Certificates, Cluster, ProcessTest, record_bytes, wait_until
from tests.harness.node import Node

KEYS = 600
NOTICE_SECONDS = 60


def worker_threads(node):
    tasks = pathlib.Path(f"/proc/{node.process.pid}/task").iterdir()
    return [x for x in tasks if (x / "comm").read_text().startswith("covey.worker.")]


class PinnedNode(Node):
    workers = 0

    def command(self, **replaced):
        first = min(os.sched_getaffinity(0))
        return ["taskset", "-c", str(first), *super().command(**replaced)]


class PinnedCluster(Cluster):
    node_type = PinnedNode


class Workers(ProcessTest):
    def start(self, workers, certificates=None):
        self.cluster = Cluster(len(workers), certificates=certificates)
        self.own(self.cluster)
        for node, count in zip(self.cluster, workers):
            node.knobs["runtime.workers"] = count
        self.cluster.start()
        return self.cluster

    def write(self, value, via, level="QUORUM"):
        lines = "\n".join(json.dumps({"key": f"key {i}", "value": value}) for i in range(KEYS))
        arguments = "--consistency", level, "import", "-", "--overwrite"
        self.done(self.cluster.covey(*arguments, via=via, stdin=lines.encode()))

    def check(self, value, via, level="ALL"):
        exported = self.done(self.cluster.covey("--consistency", level, "export", via=via))
        found = sorted(map(record_bytes, map(json.loads, exported.splitlines())))
        self.assertEqual(found, sorted((f"key {i}".encode(), value.encode()) for i in range(KEYS)))

    def lanes_opened(self, name):
        return self.cluster.statistic(name, "links.lanes_opened")

    def wait_for_lanes(self, name, count):
        wait_until(lambda: self.lanes_opened(name) >= count, NOTICE_SECONDS, f"{name} has lanes")

    def test_the_default_follows_the_processors_that_the_process_may_use(self):
        cluster = PinnedCluster(1, {"default": {"policy": "lww", "replication": 1}})
        self.own(cluster)
        cluster.start()
        self.assertEqual(len(worker_threads(cluster["n1"])), 1)

    def test_members_may_differ_and_change_their_workers_at_a_restart(self):
        certificates = Certificates(only_good=True)
        self.addCleanup(certificates.close)
        cluster = self.start([1, 3, 4], certificates)
        self.assertEqual([len(worker_threads(x)) for x in cluster], [1, 3, 4])
        self.wait_for_lanes("n2", 3)
        self.wait_for_lanes("n3", 3)
        self.assertEqual(self.lanes_opened("n1"), 0)
        self.write("first", via="n2 n3")
        cluster["n1"].terminate()
        cluster.kill_all()
        for node, count in zip(cluster, [4, 1, 2]):
            node.knobs["runtime.workers"] = count
        cluster.start()
        self.check("first", via="n2")
        self.wait_for_lanes("n1", 2)
        self.write("second", via="n1 n2 n3")
        self.check("second", via="n1")

    def test_lanes_to_a_paused_node_end_and_are_opened_again(self):
        cluster = self.start([2, 2, 2])
        self.wait_for_lanes("n3", 4)
        self.write("before", via="n1 n2 n3")
        before = self.lanes_opened("n3")
        cluster["n3"].freeze()
        try:
            self.write("paused", via="n1 n2")
            for name in "n1", "n2":
                wait_until(
                    lambda name=name: "n3" not in cluster.members_up(name),
                    NOTICE_SECONDS,
                    f"{name} notices the pause",
                )
        finally:
            cluster["n3"].thaw()
        self.wait_for_lanes("n3", before + 4)
        cluster.wait_until_whole()
        self.check("paused", via="n3")

    def test_idle_lanes_stay_open(self):
        cluster = self.start([2, 2, 2])
        # Longer than the dial timeouts and the 15 s after which CAF closes a silent connection.
        wait_until(lambda: cluster.status("n3")["uptime_s"] > 17, NOTICE_SECONDS, "time passes")
        for node in cluster:
            self.assertEqual(self.lanes_opened(node.name), 4, node.log_text())

    def test_connections_that_name_no_valid_lane_do_no_harm(self):
        cluster = self.start([2, 2, 2])
        for preface in b"", b"L", b"L\x01", b"L\x02", b"L\xff" + bytes(64), b"L\x00" + bytes(64):
            with socket.create_connection(("127.0.0.1", cluster["n1"].port), 10) as link:
                link.sendall(preface)
                # A node greets every connection, and closes those that make no sense.
                try:
                    link.recv(1)
                except ConnectionResetError:
                    pass
        self.write("value", via="n1", level="ALL")
        self.check("value", via="n1")


if __name__ == "__main__":
    unittest.main()
