"""Linearizable keyspaces survive stops, crashes, lost disks and old disks."""

import shutil
import unittest

from tests.harness.cluster import run_program
from tests.harness.counter_load import CounterTest
from tests.harness.data_copies import copy_data, restore_data, wait_for_new_boot_generation


class RecoveryTest(CounterTest):
    def test_a_rolling_restart_fails_no_request_on_other_nodes(self) -> None:
        cluster = self.start(3)
        leader = self.leader()
        via, other = (x.name for x in cluster if x.name != leader)
        self.start_load(f"{via} {other}")
        self.done(cluster.covey("may-stop", leader, "--wait-s", 50, via=via))
        cluster[leader].terminate()
        self.wait_for_increments()
        self.assertEqual([x.errors for x in self.clients], [[], []])

        def status() -> str:
            return self.succeed("status", via=via).decode()

        self.wait(lambda: f"default/0: {leader} does not respond" in status(), "status reports it")
        refusal = cluster.covey("may-stop", other, via=via)
        self.assertEqual(refusal.code, 3)
        self.assertIn("keyspace wide", refusal.err)
        cluster[leader].start()
        self.done(cluster.covey("may-stop", other, "--wait-s", 50, via=via))
        cluster.kill_all()
        cluster.start()
        self.check_counters()
        self.assertIn("linearizable", cluster.covey("repair").err)

    def test_lost_and_old_disks_are_refilled(self) -> None:
        cluster = self.start(3)
        leader = cluster[self.leader()]
        via, other = (x.name for x in cluster if x is not leader)
        self.start_load(f"{via} {other}")
        leader.kill()
        wait_for_new_boot_generation(leader)
        shutil.rmtree(leader.data)
        leader.start()
        cluster.wait_until_whole()
        self.wait_until_healthy(via)
        leader.terminate()
        copy_data(leader)
        leader.start()
        cluster.wait_until_whole()
        self.wait_until_healthy(via)
        self.wait_for_increments()

        def member_ids() -> set[str]:
            return {x["id"] for x in self.members(via)["members"]}

        old_ids = member_ids()
        leader.kill()
        restore_data(leader)
        leader.start()
        # An earlier epoch may give the node a new voter ID, just before it discards its data.
        self.wait(lambda: member_ids() != old_ids, "the node rejoins as a new member")
        self.wait_until_healthy(via)
        # Every write now needs the refilled node.
        self.check_counters_without(other)

    def test_a_follower_behind_the_trimmed_log_gets_a_snapshot(self) -> None:
        cluster = self.start(3)
        leader = self.leader()
        behind, other = (x.name for x in cluster if x.name != leader)
        self.start_load(f"{leader} {other}")
        cluster[behind].kill()
        # More than the 128 MB of entries that a node retains.
        for _ in range(140):
            self.succeed("put", "large", "-", via=leader, stdin=b"x" * (1 << 20))
        self.succeed("put", "large", "small", via=leader)
        cluster[behind].start()
        self.wait_until_healthy(leader)
        self.wait(
            lambda: any(cluster.statistic(x, "raft.snapshot_bytes") for x in (leader, other)),
            "a snapshot is sent",
        )
        self.check_counters_without(other)

    def test_a_restored_copy_does_not_vote_with_a_node_that_missed_writes(self) -> None:
        cluster = self.start(3)
        n1, n2, n3 = cluster
        n1.terminate()
        copy_data(n1)
        n3.terminate()
        n1.start()
        self.start_load("n2")
        self.stop_load()
        cluster.terminate_all()
        restore_data(n1)
        # Neither has the increments, and n3 cannot tell that the disk of n1 is old.
        n1.start("--restored")
        n3.start()
        cluster.wait_until_whole()
        self.refused(cluster.covey("get", "counter", via="n3"), 3)
        self.assertTrue((n1.data / "DOUBT").exists())
        n2.start()
        cluster.wait_until_whole()
        self.wait_until_healthy("n2")
        self.assertGreaterEqual(
            int(self.read("default", "counter", via="n3")),
            max(self.clients[0].replies["default", "counter"]),
        )

    def test_a_single_node_refuses_the_restored_flag_and_starts_without_it(self) -> None:
        cluster = self.start(1)
        self.start_load("n1")
        cluster["n1"].terminate()
        refusal = run_program([*cluster["n1"].command(), "--restored"])
        self.assertEqual(refusal.code, 1)
        self.assertIn("start a single-node cluster without it", refusal.err)
        cluster.start()
        self.check_counters()


if __name__ == "__main__":
    unittest.main()
