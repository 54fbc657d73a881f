"""Slots that move while they are written and read: nothing fails, and nothing is lost."""

import json
import unittest

from tests.harness.cluster import ProcessTest, wait_until
from tests.harness.lasting_load import KEYSPACES, LastingLoad

KEYS = 1250
VALUE_SIZE = 1600
NOTICE_SECONDS = 60
MOVE_SECONDS = 120

# As slow as may be: some seconds for what the tests write.
SLOW = {"moves.mb-per-s": 1, "moves.busy-mb-per-s": 1}


class MovesTest(ProcessTest):
    def start_loaded(self, size, knobs=None, rate=200):
        """A cluster and its load, which goes on until `check_load`."""
        cluster = self.start_cluster(size, KEYSPACES, knobs)
        load = LastingLoad(cluster, " ".join(cluster.nodes), KEYS, VALUE_SIZE, rate)
        self.addCleanup(load.close)
        return cluster, load

    def check_load(self, cluster, load):
        """Nothing has failed, and every node finds all that was acknowledged."""
        run = load.stop()
        for node in cluster:
            if node.process:
                wrong = load.wrong(node.name)
                some = dict(list(wrong.items())[:5])
                self.assertFalse(
                    wrong,
                    f"through {node.name} {len(wrong)} keys have the values of rounds like {some};"
                    f" {load.ended} of {load.begun} were acknowledged",
                )
        self.assertEqual(load.failures, [])
        self.assertEqual(run["errors"], {})
        self.assertEqual(run["unanswered"], 0)
        self.assertEqual(run["not_found"], 0)
        self.assertGreater(run["operations"], 0)

    def told(self, cluster, via="n1"):
        """What `covey members` tells; nothing if the node does not answer."""
        asked = cluster.covey("members", "--json", via=via)
        return json.loads(asked.out) if asked.code == 0 else None

    def member(self, cluster, name, via="n1"):
        told = self.told(cluster, via)
        return next((x for x in told["members"] if x["name"] == name), None) if told else None

    def wait_until_settled(self, cluster, names):
        """Until all nodes that run know these members and no others, and no change."""
        expected = {name: "member" for name in names.split()}

        def settled(via):
            told = self.told(cluster, via)
            return told and not told["changes"] and expected == {
                x["name"]: x["membership"] for x in told["members"]
            }

        for node in cluster:
            if node.process and not node.ended_by_itself():
                wait_until(
                    lambda node=node: settled(node.name),
                    MOVE_SECONDS,
                    f"{node.name} knows that {names} have their slots",
                )

    def wait_until_copying(self, cluster, name, via="n1"):
        """Until `name` has a part of its slots, which must not be all."""

        def copying():
            found = self.member(cluster, name, via)
            return found and found["slots_copied"] > found["slots_to_copy"] / 4 and found

        found = wait_until(copying, MOVE_SECONDS, f"{name} has copied some slots")
        self.assertLess(found["slots_copied"], found["slots_to_copy"], "it was too fast")

    def wait_until_down(self, cluster, name):
        def is_down():
            found = self.member(cluster, name)
            return found and found["state"] == "down"

        wait_until(is_down, NOTICE_SECONDS, f"{name} is down")

    def slots(self, cluster):
        return {x["name"]: x["slots"] for x in cluster.status("n1")["members"]}

    def check_ends(self, node):
        wait_until(node.ended_by_itself, MOVE_SECONDS, f"{node.name} ends by itself")
        self.assertEqual(node.wait(), 0)

    def write(self, cluster, value, *options):
        records = "\n".join(json.dumps({"key": f"key {i}", "value": value}) for i in range(KEYS))
        self.done(cluster.covey("import", "-", *options, stdin=records.encode()))

    def test_a_node_joins_under_load(self):
        cluster, load = self.start_loaded(3)
        before = self.slots(cluster)
        cluster.add_joiner("n4").start()
        self.wait_until_settled(cluster, "n1 n2 n3 n4")
        self.check_load(cluster, load)
        after = self.slots(cluster)
        self.assertGreater(after["n4"], 0)
        self.assertEqual(sum(after.values()), sum(before.values()))

    def test_a_node_that_is_killed_while_it_joins_goes_on_after_its_restart(self):
        cluster, load = self.start_loaded(3, SLOW)
        n4 = cluster.add_joiner("n4")
        n4.start()
        self.wait_until_copying(cluster, "n4")
        n4.kill()
        n4.start()
        self.wait_until_settled(cluster, "n1 n2 n3 n4")
        self.check_load(cluster, load)
        self.assertRegex(n4.log_text(), r"newly assigned slots \([1-9]\d* already copied")

    def test_a_node_joins_though_one_that_it_copies_from_is_killed(self):
        cluster, load = self.start_loaded(3, SLOW)
        cluster.add_joiner("n4").start()
        self.wait_until_copying(cluster, "n4")
        cluster["n2"].kill()
        self.wait_until_settled(cluster, "n1 n2 n3 n4")
        cluster["n2"].start()
        cluster.wait_until_whole()
        self.check_load(cluster, load)

    def test_a_decommissioned_node_hands_over_under_load_and_ends(self):
        # So many that some are under way at n4 when it ends.
        cluster, load = self.start_loaded(4, rate=1500)
        self.done(cluster.covey("decommission", "n4"))
        self.check_ends(cluster["n4"])
        self.wait_until_settled(cluster, "n1 n2 n3")
        self.check_load(cluster, load)

    def test_a_dead_node_is_removed_under_load(self):
        cluster, load = self.start_loaded(4)
        cluster["n4"].kill()
        self.wait_until_down(cluster, "n4")
        self.done(cluster.covey("remove", "n4"))
        self.wait_until_settled(cluster, "n1 n2 n3")
        self.check_load(cluster, load)

    def test_a_weight_changes_and_changes_back_under_load(self):
        cluster, load = self.start_loaded(4)
        before = self.slots(cluster)
        self.done(cluster.covey("weight", "n1", 2))
        self.assertGreater(self.slots(cluster)["n1"], before["n1"])
        self.done(cluster.covey("weight", "n1", 1))
        self.assertEqual(self.slots(cluster), before)
        self.wait_until_settled(cluster, "n1 n2 n3 n4")
        self.check_load(cluster, load)

    def test_a_join_is_cancelled_under_load(self):
        cluster, load = self.start_loaded(3, SLOW)
        n4 = cluster.add_joiner("n4")
        n4.start()
        self.wait_until_copying(cluster, "n4")
        self.done(cluster.covey("cancel", "n4"))
        self.check_ends(n4)
        self.wait_until_settled(cluster, "n1 n2 n3")
        self.check_load(cluster, load)

    def test_an_operator_changes_the_rate_while_slots_move(self):
        cluster = self.start_cluster(3, None, SLOW)
        self.write(cluster, "v" * VALUE_SIZE)
        cluster.add_joiner("n4").start()
        self.wait_until_copying(cluster, "n4")

        def check_rate(megabytes, names):
            for name in names:
                wait_until(
                    lambda name=name: cluster.statistic(name, "moves.bytes_per_s")
                    == megabytes << 20,
                    NOTICE_SECONDS,
                    f"{name} copies at {megabytes} MB/s",
                )

        check_rate(1, ["n4"])
        told = self.done(cluster.covey("moves", "--rate", 50)).decode()
        self.assertEqual(told.splitlines(), [f"n{i}: 50 MB/s" for i in (1, 2, 3, 4)])
        check_rate(50, ["n1", "n2", "n3", "n4"])
        self.done(cluster.covey("moves", "--rate", "auto", "--only-given", via="n2"))
        check_rate(1, ["n2"])
        check_rate(50, ["n1", "n3", "n4"])
        self.wait_until_settled(cluster, "n1 n2 n3 n4")

        def shown():
            told = json.loads(self.done(cluster.covey("--json", "moves")))
            return [x["set_mb_per_s"] for x in told["members"]]

        wait_until(lambda: shown() == [50, 0, 50, 50], NOTICE_SECONDS, "all know the rates")

    def test_two_nodes_that_are_started_at_once_join_one_after_the_other(self):
        cluster, load = self.start_loaded(3)
        joiners = [cluster.add_joiner(name) for name in ("n4", "n5")]
        for node in joiners:
            node.start()
        self.wait_until_settled(cluster, "n1 n2 n3 n4 n5")
        self.check_load(cluster, load)

    def test_what_was_replaced_and_deleted_stays_so_when_a_slot_comes_back(self):
        cluster = self.start_cluster(3)
        self.write(cluster, "old")
        cluster.add_joiner("n4").start()
        self.wait_until_settled(cluster, "n1 n2 n3 n4")
        # The displaced homes have the old values, until they have dropped them.
        self.write(cluster, "new", "--overwrite")
        deleted = [f"key {i}" for i in range(50)]
        for key in deleted:
            self.done(cluster.covey("delete", key, via="n4"))
        self.done(cluster.covey("decommission", "n4"))
        self.check_ends(cluster["n4"])
        self.wait_until_settled(cluster, "n1 n2 n3")
        expected = {f"key {i}": "new" for i in range(len(deleted), KEYS)}
        for name in "n1", "n2", "n3":
            for level in "ONE", "ALL":
                with self.subTest(through=name, level=level):
                    told = self.done(cluster.covey("--consistency", level, "export", via=name))
                    found = [json.loads(line) for line in told.splitlines()]
                    self.assertEqual(len(found), len(expected))
                    self.assertEqual({x["key"]: x["value"] for x in found}, expected)

    def test_old_homes_drop_what_they_have_lost(self):
        cluster = self.start_cluster(3)
        self.write(cluster, "v")
        cluster.add_joiner("n4").start()
        self.wait_until_settled(cluster, "n1 n2 n3 n4")

        def sums():
            all_told = [cluster.status(node.name)["statistics"] for node in cluster]
            return [sum(x[k] for x in all_told) for k in ("moves.left_over", "trees.records")]

        wait_until(lambda: sums() == [0, 3 * KEYS], MOVE_SECONDS, "only homes have the records")
        for node in cluster:
            found = self.done(cluster.covey("--consistency", "ALL", "export", via=node.name))
            self.assertEqual(len(found.splitlines()), KEYS)


if __name__ == "__main__":
    unittest.main()
