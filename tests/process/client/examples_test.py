"""The programs of examples/, as a reader would run them."""

import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

from tests.harness.cluster import BIN, ProcessTest, run_program, wait_until

EXAMPLES = pathlib.Path(BIN) / "examples"
SECONDS = 120
LINEARIZABLE = {"default": {"policy": "linearizable"}, "lww": {"policy": "lww"}}


class ExamplesTest(ProcessTest):
    def test_two_clients_fill_one_cart_and_nothing_is_lost(self):
        cluster = self.start_cluster(3)
        cart = run_program([EXAMPLES / "shopping_cart", cluster.addresses()])
        self.assertEqual(cart.code, 0, cart)
        self.assertIn(b"Items: 40 of 40", cart.out)
        self.assertIn(b"Alice's item 19", cart.out)
        self.assertIn(b"Bob's item 0", cart.out)

    def test_updates_of_a_linearizable_cart_are_not_lost(self):
        cluster = self.share(self.start_cluster, 1, LINEARIZABLE)
        cart = run_program([EXAMPLES / "shopping_cart", cluster.addresses()])
        self.assertIn(b"Items: 40 of 40", self.done(cart))

    def start_candidate(self, cluster, name):
        """Returns the process, and a function that waits for a line and returns its token."""
        log = cluster.home / f"{name}.out"
        with open(log, "wb") as out:
            command = [EXAMPLES / "leader_election", name, "default", cluster.addresses()]
            process = subprocess.Popen(command, stdout=out)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

        def token_in(words):
            pattern = re.compile(words + r".* token (\d+)\.(\d+)\s")
            line = wait_until(lambda: pattern.search(log.read_text()), SECONDS, f"{name} {words}")
            return tuple(map(int, line.groups()))

        return process, token_in

    def test_a_paused_leader_is_fenced_off(self):
        cluster = self.share(self.start_cluster, 1, LINEARIZABLE)

        def work_of(name):
            return cluster.covey("get", "{election}work:" + name).out

        alice, token_of_alice = self.start_candidate(cluster, "alice")
        old_token = token_of_alice("leads")
        wait_until(lambda: work_of("alice"), SECONDS, "the first leader works")
        alice.send_signal(signal.SIGSTOP)
        _, token_of_bob = self.start_candidate(cluster, "bob")
        self.assertGreater(token_of_bob("leads"), old_token)
        wait_until(lambda: work_of("bob"), SECONDS, "the second leader works")
        before = work_of("alice")
        alice.send_signal(signal.SIGCONT)
        self.assertEqual(token_of_alice("is fenced off"), old_token)
        self.assertEqual(work_of("alice"), before)

        wrong = run_program([EXAMPLES / "leader_election", "carol", "lww", cluster.addresses()])
        self.refused(wrong, 1, "policy linearizable")

    def test_an_actor_edits_and_reads_a_mergeable_map(self):
        cluster = self.start_cluster(1, {"default": {"policy": "mergeable"}})

        def view(page):
            node = "127.0.0.1", str(cluster["n1"].port)
            return run_program([EXAMPLES / "counting_actor", *node, "default", page])

        self.done(view("home"))
        self.done(view("about"))
        self.assertEqual(self.done(view("home")), b"view 2 of home\nabout: 1\nhome: 2\n")
        self.done(cluster.covey("put", "views", "text"))
        self.refused(view("home"), 1, "bad_message: the key holds a value that is not a map")

    def test_a_follower_of_transfers_sees_a_constant_total(self):
        bank = {"policy": "linearizable", "splits": "manual", "feed": "new"}
        cluster = self.start_cluster(3, LINEARIZABLE | {"bank": bank})
        wait_until(lambda: cluster.covey("--keyspace", "bank", "count").code == 0, SECONDS,
                   "leaders")

        def run(keyspace):
            return run_program([EXAMPLES / "following_transfers", keyspace, cluster["n1"].address])

        output = self.done(run("bank"))
        self.assertIn(b"The total is 1000 after", output)
        self.assertIn(b"begins to split at slot 8192", output)
        self.refused(run("default"), 1, "has no change feed")

    def test_a_cart_without_a_cluster_says_so(self):
        self.assertEqual(run_program([EXAMPLES / "shopping_cart"]).code, 2)
        self.assertEqual(run_program([EXAMPLES / "shopping_cart", "nowhere"]).code, 2)

    def test_an_actor_puts_gets_and_sees_the_node_go_down(self):
        cluster = self.start_cluster(1)
        node = cluster["n1"]
        with tempfile.TemporaryFile() as said:
            watcher = subprocess.Popen(
                [EXAMPLES / "watching_actor", "127.0.0.1", str(node.port)], stdout=said
            )
            self.addCleanup(watcher.kill)

            def has_said(text):
                return text in os.pread(said.fileno(), 10_000, 0)

            wait_until(lambda: has_said(b"get: done, value hello"), SECONDS, "a get is answered")
            node.kill()
            wait_until(lambda: has_said(b"the node is down"), SECONDS, "the node is missed")
            self.assertEqual(watcher.wait(SECONDS), 0)


if __name__ == "__main__":
    unittest.main()
