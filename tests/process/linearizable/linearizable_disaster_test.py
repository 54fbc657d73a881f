"""Partitions that have lost their majority stop, until an operator accepts the loss."""

import json
import shutil
import unittest

from tests.harness.counter_load import KEYSPACES, CounterTest


class DisasterTest(CounterTest):
    def version(self, via: str = "n1") -> tuple[int, ...]:
        """Writes a key, and returns its new version."""
        self.succeed("put", "fence", "value", via=via)
        version = json.loads(self.succeed("get", "fence", "--json", via=via))["version"]
        return tuple(int(x) for x in version.split("."))

    def check_recovery(self, old_version: tuple[int, ...], via: str = "n1") -> None:
        self.wait_until_healthy(via)
        self.assertGreater(self.version(via)[0], old_version[0])
        self.check_counters(via)

    def wait_for_copies(self) -> None:
        """Until every follower has every entry, so that any copy can be the last."""
        self.wait(
            lambda: not any(f["lag"] for x in self.partitions() for f in x["followers"]),
            "no follower lags",
        )

    def test_one_of_three_continues_after_a_forced_removal(self) -> None:
        cluster = self.start(3)
        self.start_load("n1")
        self.stop_load()
        version = self.version()
        self.wait_for_copies()
        cluster["n2"].kill()
        cluster["n3"].kill()
        self.wait(lambda: not any(x["leader"] for x in self.partitions()), "the leaders resign")
        self.assertIn(b"default/0: no leader; needs 2 of its 3 voters", self.succeed("status"))
        self.refused(cluster.covey("get", "counter"), 3)
        self.succeed("remove", "n2", "n3", "--force")
        self.start_load("n1")
        self.check_recovery(version)

    def test_a_removal_waits_for_partitions_with_two_replicas(self) -> None:
        cluster = self.start(3, {name: x | {"replication": "2"} for name, x in KEYSPACES.items()})
        self.refused(cluster.covey("accept-loss"), 5)
        self.start_load("n1 n2 n3")
        version = self.version()
        dead = self.leader()
        via = next(x.name for x in cluster if x.name != dead)
        cluster[dead].kill()
        self.wait_until_down(dead, via)
        self.done(cluster.covey("remove", dead, "--no-wait", via=via))
        blocked = b"the change is blocked: keyspace default has no leader in 1 of 1 partitions"
        self.wait(lambda: blocked in self.succeed("members", via=via), "members reports it")
        self.done(cluster.covey("accept-loss", via=via))
        self.check_recovery(version, via)

    def test_partitions_without_a_copy_start_empty_as_reported(self) -> None:
        cluster = self.start(3, {name: x | {"replication": "1"} for name, x in KEYSPACES.items()})

        def is_placed() -> bool:
            return len({x["leader"] for x in self.wait_until_healthy()[1:]}) == 3

        self.wait(is_placed, "each node leads a partition")
        places = {}
        for key in (f"key{i}" for i in range(24)):
            self.succeed("--keyspace", "wide", "put", key, "value")
            places[key] = json.loads(self.succeed("--keyspace", "wide", "ring", key, "--json"))
        cluster["n3"].kill()
        shutil.rmtree(cluster["n3"].data)
        cluster["n3"].start()
        report = json.loads(self.succeed("accept-loss", "--dry-run", "--json"))
        ranges = next(x["ranges"] for x in report["losses"] if x["keyspace"] == "wide")
        lost_slots = {slot for first, last in ranges for slot in range(first, last + 1)}
        self.succeed("accept-loss")
        self.wait_until_healthy()
        kept = {key for key in places if cluster.covey("--keyspace", "wide", "get", key).code == 0}
        self.assertTrue(0 < len(kept) < len(places))
        self.assertEqual(kept, {k for k, x in places.items() if x["homes"] != ["n3"]})
        self.assertEqual(kept, {k for k, x in places.items() if x["slot"] not in lost_slots})

    def test_emptying_needs_every_partition_or_force(self) -> None:
        cluster = self.start(3, {name: x | {"replication": "1"} for name, x in KEYSPACES.items()})
        self.succeed("put", "key", "value")
        holder = json.loads(self.succeed("ring", "key", "--json"))["homes"][0]
        via = next(x.name for x in cluster if x.name != holder)
        self.wait(lambda: self.leader() == holder, "the replica leads")
        empty = "keyspace", "empty", "default", "--yes"
        self.assertIn(b"keyspace default is emptied", self.succeed(*empty, via=via))
        self.refused(cluster.covey("get", "key", via=holder), 1)

        cluster[holder].kill()
        self.wait_until_down(holder, via)
        self.refused(cluster.covey(*empty, via=via), 3, "nothing was changed")
        alter = "keyspace", "alter", "default", "--ttl-s", 60, "--timeout-ms", 2000, "--delete-data"
        for _ in "first attempt", "retry":
            self.refused(cluster.covey(*alter, via=via), 3)
        self.assertIn(b"keyspace default is emptied", self.succeed(*empty, "--force", via=via))

    def test_a_cluster_continues_from_copies_of_all_its_disks(self) -> None:
        # Three restored nodes would first wait for half a minute before they vote on epochs.
        cluster = self.start(2)
        self.start_load("n1 n2")
        version = self.version()
        cluster.terminate_all()
        for node in cluster:
            node.start("--restored")
        cluster.wait_until_whole()
        self.wait(
            lambda: all(x["voter_count"] and not x["voters"] for x in self.partitions()),
            "all voter IDs are replaced",
        )
        self.refused(cluster.covey("get", "counter"), 3)
        self.succeed("accept-loss")
        self.check_recovery(version)


if __name__ == "__main__":
    unittest.main()
