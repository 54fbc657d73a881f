"""Linearizable keyspaces keep every increment while members and keyspaces change."""

import unittest

from tests.harness.cluster import PORT_POOL, Cluster
from tests.harness.counter_load import KEYSPACES, CounterTest


class MembersTest(CounterTest):
    def voters(self, via: str = "n1") -> set[str]:
        return {name for x in self.wait_until_healthy(via) for name in x["voters"]}

    def add_node(self, name: str) -> None:
        self.cluster.add_joiner(name, **{"redis.port": PORT_POOL.take()}).start()
        self.cluster.wait_until_whole()

    def test_members_join_leave_and_are_removed(self) -> None:
        cluster = self.start(3)
        self.start_load("n1 n2 n3")
        for name in "n4", "n5":
            self.add_node(name)
            self.assertIn(name, self.voters())
        leader = self.leader()
        via, dead, *_ = (x.name for x in cluster if x.name != leader)
        self.done(cluster.covey("decommission", leader, via=via))
        self.assertEqual(cluster[leader].wait(), 0)
        self.assertNotIn(leader, self.voters(via))
        cluster[dead].kill()
        self.wait_until_down(dead, via)
        self.done(cluster.covey("remove", dead, via=via))
        self.assertEqual(self.voters(via), {x.name for x in cluster if x.process})
        self.check_counters(via)

    def test_a_join_is_cancelled(self) -> None:
        cluster = self.start(3, KEYSPACES | {"plain": {}})
        self.start_load("n1 n2")
        # The join cannot finish without the nodes that hand over their slots of "plain".
        joiner = cluster.add_joiner("n4", "n1 n2", **{"redis.port": PORT_POOL.take()})
        cluster["n3"].terminate()
        joiner.start()
        self.wait(lambda: self.members()["changes"], "the join starts")

        def has_learners() -> bool:
            return any(f["name"] == "n4" for x in self.partitions() for f in x["followers"])

        self.wait(has_learners, "n4 receives the log")
        self.done(cluster.covey("cancel", "n4"))
        self.assertEqual(joiner.wait(), 0)
        self.wait_for_increments()
        cluster["n3"].start()
        self.assertEqual(self.voters(), {"n1", "n2", "n3"})
        self.check_counters()

    def test_replication_shrinks_to_one_and_grows_by_snapshots(self) -> None:
        cluster = self.start(3)
        self.start_load("n1 n2 n3")
        for replicas in 1, 3:
            flags = "--together", "--delete-data"
            alter = "keyspace", "alter", "wide", "--replication", replicas, *flags
            self.done(cluster.covey(*alter))
            self.assertEqual({len(x["voters"]) for x in self.wait_until_healthy()}, {replicas})
            self.wait_for_increments()
        self.assertTrue(any(cluster.statistic(x.name, "raft.snapshot_bytes") for x in cluster))
        # The copies that came from snapshots now form the majority.
        self.check_counters_without(self.leader())

    def test_a_keyspace_is_added_emptied_removed_and_added_again(self) -> None:
        cluster = self.start(3)
        self.start_load("n1")
        add = "keyspace", "add", "locks", "--policy", "linearizable"
        get = "--keyspace", "locks", "get", "key"

        def write_and_delete(*commands: tuple[object, ...]) -> None:
            self.succeed("--keyspace", "locks", "put", "key", "value")
            self.assertEqual(self.read("locks", "key", via="n2"), b"value")
            for command in commands:
                self.done(cluster.covey(*command))
            self.wait(lambda: cluster.covey(*get).code == 1, "the key is gone")

        self.done(cluster.covey(*add))
        added = next(x for x in cluster.status("n1")["keyspaces"] if x["name"] == "locks")
        self.assertEqual((added["policy"], added["replication"]), ("linearizable", "3"))
        write_and_delete(("keyspace", "empty", "locks", "--yes"))
        write_and_delete(("keyspace", "remove", "locks", "--yes"), add)
        self.check_counters()

    def test_the_policy_of_a_used_store_cannot_be_edited(self) -> None:
        cluster = Cluster(1, {"default": {"policy": "lww"}})
        self.own(cluster)
        cluster.start()
        self.done(cluster.covey("put", "key", "value"))
        cluster["n1"].terminate()
        cluster.write_config(cluster["n1"], KEYSPACES)
        refusal = cluster["n1"].start_refused()
        self.assertEqual(refusal.code, 1)
        self.assertIn("cannot change to or from the linearizable policy", refusal.err)


if __name__ == "__main__":
    unittest.main()
