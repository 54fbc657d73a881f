"""What one node costs in a cluster of 1,000 whose other members are absent."""

import unittest

from tests.harness.cluster import START_SECONDS, ProcessTest, wait_until
from tests.harness.large_cluster import LargeCluster
from tests.harness.resources import memory_mb, usage_of

ABSENT = 999


class AbsentMembersTest(ProcessTest):
    def test_threads_and_memory_stay_small(self):
        # The default number of workers depends on the machine.
        cluster = LargeCluster(1, {"runtime.workers": 2}, absent=ABSENT)
        self.own(cluster)
        node = cluster["n1"]
        node.start()
        wait_until(
            lambda: node.log_text().count("cannot reach x") >= ABSENT,
            START_SECONDS,
            "the node has dialled every member",
        )
        wait_until(
            lambda: "is suspect" in node.log_text(), START_SECONDS, "the node suspects a member"
        )
        self.assertEqual(len(cluster.members(node)["members"]), ABSENT + 1)
        self.assertLessEqual(usage_of(node).threads, 40)
        # Without the pages of the program, whose number depends on the page cache.
        self.assertLessEqual(memory_mb(node, "RssAnon"), 75)
        # Each member has been dialled several times by now, but is logged once.
        self.assertEqual(node.log_text().count("cannot reach x"), ABSENT)


if __name__ == "__main__":
    unittest.main()
