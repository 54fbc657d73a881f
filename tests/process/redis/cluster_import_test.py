"""covey import follows a whole Redis Cluster into a keyspace of several partitions."""

import os
import signal
from typing import Any

from tests.harness import skips
from tests.harness.apps import url
from tests.harness.cluster import wait_until
from tests.harness.replay_case import (
    RESTRICTED,
    PartitionedCase,
    await_cluster,
    cluster_command,
    port_of,
    run,
    slot_of,
    write_round,
    writing,
)

# Hash tags of the first, second and third of three shards.
FIRST, SECOND, THIRD = "{b}", "{c}", "{a}"


class ClusterTest(PartitionedCase):
    def start_shards(self, *options: str) -> list[Any]:
        """The first shard, which the URL names, has a replica."""
        self.primaries = self.cluster_source(3, *options)
        self.replica = self.cluster_node(self.primaries, *options)
        await_cluster([self.replica])
        first = cluster_command(self.primaries[0], "MYID")
        cluster_command(self.replica, "REPLICATE", first)
        wait_until(lambda: self.replica.info()["master_link_status"] == "up", 120, "a replica")
        for node in self.primaries:
            wait_until(lambda: cluster_command(node, "REPLICAS", first), 120, "it is known")
        return self.primaries

    def fail_over(self, how: int = signal.SIGKILL) -> None:
        pid = self.primaries[0].info()["process_id"]
        os.kill(pid, how)
        self.addCleanup(os.kill, pid, signal.SIGKILL)
        self.primaries[0] = self.replica
        for node in self.primaries:
            run(node, "CONFIG SET cluster-node-timeout 2000")
        wait_until(lambda: self.replica.info()["role"] == "master", 120, "the election")
        for node in self.primaries:
            run(node, "CONFIG SET cluster-node-timeout 60000")
        await_cluster(self.primaries)
        self.url = url(port_of(self.primaries[1]))

    def test_three_shards_under_writes_with_a_killed_primary_and_a_killed_import(self) -> None:
        primaries = self.start_shards()
        with writing(primaries):
            follower = self.follow()
            self.await_write(primaries[0], FIRST + "before")
            self.fail_over()
            self.await_write(primaries[0], FIRST + "after")
            self.await_write(primaries[0], FIRST + "after")
            follower.kill()
            self.assert_says(self.replay(self.url, "--verify"), 0, " 0 different", "paused")
        self.assertIn("the copy is complete", self.finish().err)
        self.assert_has_shards(primaries)
        self.assertEqual([x.info()["sync_full"] for x in primaries[1:]], [1, 1])

    def test_writes_that_a_hanging_primary_takes_with_it_are_undone(self) -> None:
        primaries = self.start_shards()
        self.follow()
        self.await_write(primaries[1], SECOND + "kept")
        self.await_write(primaries[0], FIRST + "n")
        wait_until(lambda: self.replica.dbsize() == 1, 60, "the replica has the key")
        run(self.replica, "CONFIG SET masterauth wrong", "CLIENT KILL TYPE master")
        self.await_write(primaries[0], FIRST + "n")
        self.await_write(primaries[0], FIRST + "lost")
        self.fail_over(signal.SIGSTOP)
        for _ in range(2):
            self.await_write(primaries[0], FIRST + "after")
        self.assertIn("copying its shard again", self.said())
        self.finish()
        self.assertEqual(self.default.mget(FIRST + "n", FIRST + "lost"), [b"1", None])
        self.assert_has_shards(primaries)

    def test_a_primary_is_killed_while_it_sends_its_snapshot(self) -> None:
        primaries = self.start_shards()
        primaries[0].mset({f"{FIRST}{i}": os.urandom(5000) for i in range(500)})
        wait_until(lambda: self.replica.dbsize() == 500, 60, "the replica has the keys")
        run(primaries[0], "CONFIG SET rdb-key-save-delay 50000")
        self.follow(until="copying a snapshot")
        self.await_follower(lambda: self.default.dbsize() > 2, "the first keys")
        self.fail_over()
        self.await_follower(lambda: "following" in self.said(), "the copy")
        self.finish()
        self.assert_has_shards(primaries)

    def test_flushall_empties_one_shard_and_resharding_needs_a_new_copy(self) -> None:
        primaries = first, second, third = self.cluster_source(3)
        follower = self.follow()
        for node, tag in (first, FIRST), (second, SECOND), (third, THIRD):
            self.await_write(node, tag)
        third.flushall()
        self.await_write(third, THIRD + "later")
        self.assertEqual(self.default.mget(FIRST, SECOND, THIRD), [b"1", b"1", None])

        slot, owner = slot_of("b"), cluster_command(third, "MYID")
        cluster_command(third, "SETSLOT", slot, "IMPORTING", cluster_command(first, "MYID"))
        cluster_command(first, "SETSLOT", slot, "MIGRATING", owner)
        first.migrate("127.0.0.1", port_of(third), [FIRST], 0, 60000)
        for node in third, first, second:
            cluster_command(node, "SETSLOT", slot, "NODE", owner)
        self.assertEqual(follower.wait(120), 3)
        self.assertIn("when the resharding has ended", self.said())
        self.assert_says(self.replay(self.url, "--finish"), 3, "slots have moved", "--resync")
        self.assert_says(self.replay(self.url, "--resync", "--finish"), 0, "the copy is complete")
        self.assert_has_shards(primaries)

    def test_a_single_copy_with_scan(self) -> None:
        primaries = self.cluster_source(3, *RESTRICTED)
        for number in range(100):
            write_round(primaries, number)
        self.assert_says(self.replay(self.url), 0, "refuses PSYNC", " 0 different", "is complete")
        self.assert_has_shards(primaries)

    def test_scan_follows_a_failover(self) -> None:
        primaries = self.start_shards("--notify-keyspace-events", "KA")
        with writing(primaries):
            self.follow("--scan")
            self.fail_over()
            for node, tag in zip(primaries, (FIRST, SECOND, THIRD), strict=True):
                self.await_write(node, tag)
        self.finish()
        self.assert_has_shards(primaries)


if __name__ == "__main__":
    skips.main()
