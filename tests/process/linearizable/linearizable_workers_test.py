"""Partitions are spread over the workers, whose number differs and changes."""

import unittest

from tests.harness.cluster import run_program
from tests.harness.counter_load import KEYSPACES, CounterTest

PARTITIONS = sum(x.get("partitions", 1) for x in KEYSPACES.values())


class WorkersTest(CounterTest):
    def test_increments_count_once_through_crashes_and_changes_of_workers(self) -> None:
        cluster = self.start(3, workers=(1, 2, 4))
        self.start_load("n1 n2 n3")

        self.set_workers(3, 2, 1)
        for name in "n3", "n1":
            cluster[name].kill()
            self.wait_for_increments()
            cluster[name].start()
            cluster.wait_until_whole()
            self.wait_for_increments()

        cluster.kill_all()
        self.set_workers(2, 4, 3)
        cluster.start()
        self.assertEqual(len(self.wait_until_healthy()), PARTITIONS)
        # Every write now needs both other nodes.
        self.check_counters_without("n3")

        for node in cluster:
            self.assertNotIn("partition-host:", node.log_text())
        cluster["n2"].terminate()
        report = self.done(run_program([*cluster["n2"].command(), "--verify"]))
        self.assertRegex(report.decode(), rf"partitions: {PARTITIONS} replicas, .* 0 damaged")


if __name__ == "__main__":
    unittest.main()
