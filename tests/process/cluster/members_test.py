"""Changes of members: what they would move, what is refused, what shows while they last."""

import json
import unittest

from tests.harness.cluster import COMMAND_SECONDS, ProcessTest, wait_until

NOTICE_SECONDS = 60
SLOTS = 16384


class MembersTest(ProcessTest):
    def members(self, cluster, via="n1"):
        return json.loads(self.done(cluster.covey("members", "--json", via=via)))

    def plan(self, cluster, *command):
        plan = json.loads(self.done(cluster.covey("--json", *command, "--dry-run")))
        self.assertFalse(plan["decided"])
        self.assertEqual(plan["slots"], sum(x["slots"] for x in plan["moves"]))
        return plan

    def wait_for_changes(self, cluster, changes):
        def seen(name):
            return [x["change"] for x in self.members(cluster, name)["changes"]] == changes

        for node in cluster:
            if node.process:
                wait_until(lambda: seen(node.name), NOTICE_SECONDS, f"{node.name} knows {changes}")

    def wait_until_down(self, cluster, name):
        def is_down():
            states = {x["name"]: x["state"] for x in self.members(cluster)["members"]}
            return states[name] == "down"

        wait_until(is_down, NOTICE_SECONDS, f"{name} is down")

    def test_dry_runs_tell_what_would_move_and_change_nothing(self):
        cluster = self.start_cluster(4)
        epoch = self.members(cluster)["epoch"]
        leave = self.plan(cluster, "decommission", "n4")
        slots = {x["name"]: x["slots"] for x in cluster.status("n1")["members"]}
        self.assertEqual(leave["slots"], slots["n4"])
        self.assertEqual({x["from"] for x in leave["moves"]}, {"n4"})
        self.assertEqual({x["to"] for x in leave["moves"]}, {"n1", "n2", "n3"})
        heavier = self.plan(cluster, "weight", "n4", "2")
        self.assertEqual({x["to"] for x in heavier["moves"]}, {"n4"})
        self.assertLess(heavier["slots"], SLOTS - slots["n4"] + 1)
        text = self.done(cluster.covey("decommission", "n4", "--dry-run", via="n2")).decode()
        self.assertIn("would be epoch 1.2: member n4 is leaving", text)
        self.assertRegex(text, rf"(?m)^in all +{slots['n4']} ")
        self.assertEqual(self.members(cluster)["epoch"], epoch)

    def test_changes_that_would_do_harm_are_refused(self):
        cluster = self.start_cluster(3)
        for command, why in [
            (["decommission", "n3"], "exceeds the 2 members"),
            (["decommission", "n9"], "no member named n9"),
            (["remove", "n3"], "covey decommission"),
            (["weight", "n3", "1"], "already has weight 1"),
            (["cancel", "n3"], "no pending change"),
        ]:
            with self.subTest(command=command):
                self.refused(cluster.covey(*command), 5, why)
                self.refused(cluster.covey(*command, "--dry-run"), 5, why)
        self.assertEqual(self.members(cluster)["changes"], [])

    def test_a_change_shows_while_it_lasts_and_can_be_given_up(self):
        cluster = self.start_cluster(4)
        # What it would take over cannot be given to it: the change lasts.
        cluster["n2"].kill()
        self.wait_until_down(cluster, "n2")
        self.refused(cluster.covey("decommission", "n2"), 5, "covey remove")
        self.assertEqual({x["from"] for x in self.plan(cluster, "remove", "n2")["moves"]}, {""})
        leaving = cluster.start_covey("decommission", "n4", via="n1")
        self.wait_for_changes(cluster, ["n4 leaves"])
        decided = json.loads(
            self.done(cluster.covey("--json", "weight", "n3", "2", "--no-wait", via="n3"))
        )
        self.assertTrue(decided["decided"])
        self.wait_for_changes(cluster, ["n4 leaves", "n3 is changing to weight 2"])
        states = {x["name"]: x["membership"] for x in self.members(cluster)["members"]}
        self.assertEqual((states["n3"], states["n4"]), ("member", "leaving"))
        text = self.done(cluster.covey("members")).decode()
        self.assertIn("up, leaving", text)
        self.assertIn("n3 is changing to weight 2: queued behind the change to n4", text)
        self.refused(cluster.covey("weight", "n4", "2"), 5, "already has a pending change")
        # Values are written and read all the while.
        self.done(cluster.covey("put", "k", "v", via="n3"))
        self.assertEqual(self.done(cluster.covey("get", "k", via="n4")).rstrip(), b"v")
        self.done(cluster.covey("cancel", "n3"))
        self.wait_for_changes(cluster, ["n4 leaves"])
        self.done(cluster.covey("cancel", "n4", via="n3"))
        out, err = leaving.communicate(timeout=COMMAND_SECONDS)
        self.assertEqual(leaving.returncode, 3)
        self.assertIn(b"member n4 is leaving", out)
        self.assertIn(b"was cancelled", err)
        self.wait_for_changes(cluster, [])
        states = {x["membership"] for x in self.members(cluster)["members"]}
        self.assertEqual(states, {"member"})

    def test_a_member_leaves_and_the_command_waits_for_it(self):
        cluster = self.start_cluster(4)
        for i in range(50):
            self.done(cluster.covey("put", f"k{i}", i, via="n4"))
        text = self.done(cluster.covey("decommission", "n4", via="n4 n1")).decode()
        self.assertIn("member n4 is leaving", text)
        self.assertIn("done after", text)
        self.assertEqual(cluster["n4"].wait(), 0)
        self.assertEqual({x["name"] for x in self.members(cluster)["members"]}, {"n1", "n2", "n3"})
        for i in range(50):
            got = self.done(cluster.covey("--consistency", "ALL", "get", f"k{i}"))
            self.assertEqual(got, str(i).encode())

    def test_an_interrupt_ends_only_the_waiting(self):
        cluster = self.start_cluster(4)
        cluster["n2"].kill()
        self.wait_until_down(cluster, "n2")
        leaving = cluster.start_covey("decommission", "n4")
        # The first words about its progress: it waits by then.
        self.assertTrue(leaving.stderr.readline())
        leaving.terminate()
        _, err = leaving.communicate(timeout=COMMAND_SECONDS)
        self.assertEqual(leaving.returncode, 3)
        self.assertIn(b"the change continues", err)
        self.wait_for_changes(cluster, ["n4 leaves"])


if __name__ == "__main__":
    unittest.main()
