"""A node recognizes a copy of its data directory without --restored."""

import shutil
import time
import unittest

from tests.harness.counter_load import CounterTest
from tests.harness.data_copies import copy_data
from tests.harness.node import Node

KEYSPACES = {"default": {"policy": "linearizable"}, "wide": {"policy": "lww"}}
UNAVAILABLE = 3
# Two nodes that do not wait for the third elect a leader within this time.
ELECTION_SECONDS = 6


def use_copy(node: Node) -> None:
    """Does not wait for the next second: the copy must get a boot generation of its own."""
    shutil.rmtree(node.data)
    node.data.with_suffix(".copy").rename(node.data)


def move_to_another_disk(node: Node) -> None:
    copy_data(node)
    use_copy(node)


class CopiedDirectoryTest(CounterTest):
    def write(self, value: str, via: str = "n1") -> None:
        self.succeed("set", "key", value, via=via)

    def check_first_node_waits(self, via: str, seconds: float = 0) -> None:
        self.cluster.wait_until_whole()
        end = time.monotonic() + seconds

        def is_refused_until_end() -> bool:
            outcome = self.cluster.covey("get", "key", "--timeout-ms", 1000, via=via)
            self.refused(outcome, UNAVAILABLE)
            return time.monotonic() >= end

        self.wait(is_refused_until_end, "the reads are refused")
        self.assertEqual(self.cluster.statistic("n1", "disk.in_doubt"), 1)

    def check_served(self, value: bytes) -> None:
        for node in self.cluster:
            self.wait(lambda: not self.cluster.statistic(node.name, "disk.in_doubt"), "no doubt")
            self.assertEqual(self.read("default", "key", via=node.name), value)
            self.assertNotIn("old copy", node.log_text())

    def test_an_old_copy_waits_for_the_only_member_that_has_later_writes(self) -> None:
        n1, n2, n3 = self.start(3, KEYSPACES)
        self.write("old")
        n3.terminate()
        n1.terminate()
        copy_data(n1)
        n1.start()
        self.write("new", via="n2")
        self.cluster.kill_all()
        use_copy(n1)
        n1.start()
        n3.start()
        self.cluster.wait_until_whole()
        # The node has rewritten ORIGIN by now, and must still know of the copy.
        n1.kill()
        n1.start()
        self.check_first_node_waits("n3", ELECTION_SECONDS)
        n2.start()
        self.assertEqual(self.read("default", "key", via="n3"), b"new")
        self.wait(lambda: "old copy" in n1.log_text(), "n1 learns that it has lost data")
        self.wait_until_healthy("n2")
        n2.terminate()
        self.assertEqual(self.read("default", "key", via="n3"), b"new")

    def test_a_copy_of_a_running_node_loses_no_write_of_its_last_moments(self) -> None:
        n1, n2, n3 = self.start(3, KEYSPACES)
        n3.terminate()
        self.write("old")
        n1.freeze()
        copy_data(n1)
        n1.thaw()
        self.write("new")
        self.cluster.kill_all()
        use_copy(n1)
        n1.start()
        n3.start()
        self.check_first_node_waits("n3")
        n2.start()
        self.assertEqual(self.read("default", "key", via="n3"), b"new")
        self.wait_until_healthy("n2")
        n2.terminate()
        self.assertEqual(self.read("default", "key", via="n3"), b"new")

    def test_a_copy_of_a_running_node_repairs_the_writes_that_it_coordinated(self) -> None:
        n1, n2, n3 = self.start(3, KEYSPACES)
        n3.terminate()
        self.succeed("--keyspace", "wide", "put", "key", "old", via="n1")
        n1.freeze()
        copy_data(n1)
        n1.thaw()
        self.succeed("--keyspace", "wide", "put", "key", "new", via="n1")
        self.cluster.kill_all()
        use_copy(n1)
        for node in self.cluster:
            node.start()
        self.wait(lambda: "serving reads again" in n1.log_text(), "n1 serves")
        n2.kill()
        self.assertEqual(self.read("wide", "key", via="n1"), b"new")

    def test_a_cluster_that_was_copied_after_a_crash_starts_unaided(self) -> None:
        self.start(3, KEYSPACES)
        self.write("value")
        self.cluster.kill_all()
        for node in self.cluster:
            move_to_another_disk(node)
            node.start()
        self.cluster.wait_until_whole()
        self.check_served(b"value")

    def test_a_cluster_that_was_copied_whole_serves_once_all_members_have_met(self) -> None:
        n1, n2, n3 = self.start(3, KEYSPACES)
        self.write("value")
        self.cluster.terminate_all()
        for node in self.cluster:
            move_to_another_disk(node)
        n1.start()
        n2.start()
        self.check_first_node_waits("n2")
        n3.start()
        self.check_served(b"value")
        # The confirmation lasts: the same nodes now serve without the third.
        self.cluster.kill_all()
        n1.start()
        n2.start()
        self.assertEqual(self.read("default", "key"), b"value")

    def test_a_moved_node_needs_every_member_unless_the_operator_accepts_the_copy(self) -> None:
        n1, _, n3 = self.start(3, KEYSPACES)
        self.write("value")
        n1.terminate()
        move_to_another_disk(n1)
        n1.start()
        self.cluster.wait_until_whole()
        self.check_served(b"value")
        n3.terminate()
        n1.terminate()
        move_to_another_disk(n1)
        n1.start()
        self.check_first_node_waits("n2")
        n1.terminate()
        (n1.data / "ORIGIN").unlink()
        n1.start()
        self.assertEqual(self.read("default", "key"), b"value")

    def test_a_single_node_serves_a_copy_at_once(self) -> None:
        [n1] = self.start(1, {x: y | {"replication": 1} for x, y in KEYSPACES.items()})
        self.write("value")
        n1.kill()
        move_to_another_disk(n1)
        self.cluster.start()
        self.check_served(b"value")
        self.assertNotIn("is a copy", n1.log_text())


if __name__ == "__main__":
    unittest.main()
