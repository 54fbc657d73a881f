"""Nodes with real disks of different sizes."""

import json
import os
import unittest

from tests.harness import loopback, resp
from tests.harness.cluster import ProcessTest
from tests.harness.machines import RESERVE_MB, WAIT_SECONDS, Machines
from tests.harness.programs import wait_until

VALUE_BYTES = 100_000


class UnequalDisksTest(ProcessTest):
    def found(self, *disks_mb, flags=("--preset=redis",)):
        self.cluster = Machines()
        self.own(self.cluster)
        listed = ",".join(f"n{i}=127.0.0.{i}" for i in range(1, len(disks_mb) + 1))
        self.flags = [*flags, f"--join={listed}"]
        for number, size in enumerate(disks_mb, 1):
            self.start(number, size)
        self.cluster.wait_for_members(len(disks_mb))
        self.redis = self.enterContext(resp.Connection(6379, WAIT_SECONDS))
        wait_until(lambda: self.redis.run(["SET", "ready", 1]) == "+OK", WAIT_SECONDS, "it serves")
        return self.cluster

    def start(self, number, disk_mb, *flags):
        machine = self.cluster.add(number, disk_mb)
        own = f"--node.name={machine.name}", f"--node.address={machine.host}"
        machine.start(*self.flags, *own, *flags)
        return machine

    def fill(self, megabytes):
        """Returns once the cluster has counted nearly all of the data."""
        for i in range(megabytes * 10):
            self.assertEqual(self.redis.run(["SET", f"k{i}", os.urandom(VALUE_BYTES)]), "+OK")

        def counted():
            listed = self.cluster.ask("keyspace", "list")["keyspaces"]
            return sum(x["usage"]["bytes"] for x in listed)

        wait_until(lambda: counted() > megabytes * 800_000, WAIT_SECONDS, "the data is counted")

    def assert_has_values(self, megabytes):
        sizes = self.redis.run_pipeline([["STRLEN", f"k{i}"] for i in range(megabytes * 10)])
        self.assertEqual(set(sizes), {f":{VALUE_BYTES}"})

    def test_a_database_leaves_a_small_disk_and_cannot_be_sent_back(self):
        cluster = self.found(1000, 1000, 1000, 1000)
        voters = wait_until(lambda: cluster.voters().get("default"), WAIT_SECONDS, "it has copies")
        small = max(voters)
        cluster[small].resize_disk(RESERVE_MB + 80)
        self.fill(80)
        others = set(cluster.nodes) - {small}
        wait_until(lambda: cluster.voters().get("default") == others, WAIT_SECONDS, "it moves")
        for options in ["--dry-run"], []:
            outcome = cluster.covey("decommission", max(others), *options)
            self.refused(outcome, 5, f"{small} would need", "MB above storage.min-free-mb")
        cluster[small].resize_disk(1000)

        def plan():
            return cluster.ask("decommission", max(others), "--dry-run")

        self.assertGreater(wait_until(plan, WAIT_SECONDS, "it fits")["about_bytes"], 60_000_000)
        self.done(cluster.run("--node=127.0.0.1:7101", "decommission", max(others)))
        self.assert_has_values(80)

    def test_a_small_node_joins_with_fewer_slots(self):
        flags = "--redis.port=6379", "--keyspaces.default.policy=lww"
        cluster = self.found(1000, 1000, 1000, flags=flags)
        self.fill(150)
        small = self.start(4, RESERVE_MB + 160)
        cluster.wait_for_members(4)
        slots = {x["name"]: x["slots"] for x in cluster.ask("ring")["members"]}
        self.assertTrue(0 < slots["n4"] < slots["n1"] * 0.7, slots)
        self.assertIn(b"because its disk is small", self.done(cluster.covey("ring")))
        self.assertGreater(small.room_mb(), 10)
        self.assert_has_values(150)

    def test_a_join_that_cannot_fit_waits_for_room_and_blocks_no_other(self):
        cluster = self.found(1000, 1000, 1000)
        self.fill(80)
        # The only node of a second rack gets a replica of every partition.
        small = self.start(4, RESERVE_MB + 60, "--node.rack=r2")

        def shown():
            return self.done(cluster.covey("members")).decode()

        wait_until(lambda: "n4 is not joining, because n4 would need" in shown(), 60, "it is held")
        self.start(5, 1000)

        def has_joined():
            now = cluster.ask("members")
            return [x["membership"] for x in now["members"] if x["name"] == "n5"] == ["member"]

        wait_until(has_joined, WAIT_SECONDS, "the other node joins")

        def warnings():
            return json.dumps(cluster.status("n1")["warnings"])

        # The planner looks at n4 again once the other join has ended.
        wait_until(lambda: "n4 would need" in warnings(), WAIT_SECONDS, "the status names n4")
        small.resize_disk(1000)
        cluster.wait_for_members(5)
        wait_until(lambda: "n4" in cluster.voters().get("default", ()), WAIT_SECONDS, "its copy")

    def test_a_replacement_that_is_too_small_copies_nothing(self):
        cluster = self.found(1000, 1000, 1000)
        self.fill(80)
        cluster["n3"].kill()
        small = self.start(4, RESERVE_MB + 60, "--cluster.replaces=n3")
        wait_until(lambda: "n4 would need" in small.log_text(), WAIT_SECONDS, "it is refused")
        self.assertEqual(cluster.ask("members")["changes"], [])
        small.kill()

    def test_the_advice_names_a_database_that_more_nodes_would_not_help(self):
        cluster = self.found(400, 400, 400)
        self.fill(40)

        def advice():
            return cluster.ask("autoscale", "plan", "--disk=5")["why"]

        remedy = "covey keyspace alter default --splits auto"
        wait_until(lambda: remedy in advice(), WAIT_SECONDS, "the advice")


if __name__ == "__main__":
    loopback.isolate("--mount")
    unittest.main()
