"""What a node does with its data when it cannot open its store."""

import os
import re
import unittest

from tests.harness.cluster import ProcessTest
from tests.harness.programs import START_SECONDS, run_program, wait_until

ALL = ["--consistency", "ALL"]


class OpeningTest(ProcessTest):
    def stopped_cluster(self, **knobs):
        """Three nodes that have a record; n1 is stopped."""
        cluster = self.start_cluster(3, knobs=knobs)
        self.done(cluster.covey("put", "key", "value", *ALL))
        cluster["n1"].terminate()
        return cluster

    def check_untouched(self, cluster):
        """With everything as before n1 has its data, as the same member."""
        self.assertEqual(list(cluster.home.glob("n1.lost*")), [])
        cluster["n1"].start()
        cluster.wait_until_whole()
        for name in "n2", "n3":
            cluster[name].terminate()
        got = self.done(cluster.covey("get", "key", "--consistency", "ONE", via="n1"))
        self.assertEqual(got, b"value")

    def limited(self, node, *limits):
        return run_program(["prlimit", *limits, *node.command()], seconds=START_SECONDS)

    def test_limits_of_the_process(self):
        cluster = self.stopped_cluster()
        n1 = cluster["n1"]
        self.refused(self.limited(n1, "--nofile=12"), 1, "ulimit -n")
        # With a little more, WiredTiger crashes on Debian 13 when it cannot start its threads.
        outcome = self.limited(n1, "--as=80000000")
        self.refused(outcome, 70)
        # The size of the program decides which thread is the first that cannot start.
        self.assertRegex(outcome.err, "free system resources|raise the process limits")
        self.check_untouched(cluster)

    def test_a_stopped_node_tells_whether_its_store_is_sound(self):
        # With this cache, the records fill a memtable.
        cluster = self.start_cluster(3, knobs={"storage.cache-mb": 16})
        lines = b"\n".join(b'{"key":"k%d","value":"%s"}' % (i, b"v" * 900) for i in range(3000))
        self.done(cluster.covey("import", "-", *ALL, stdin=lines))
        wait_until(lambda: cluster.statistic("n1", "engine.segments"), START_SECONDS, "a flush")
        n1 = cluster["n1"]
        verify = [*n1.command(), "--verify"]
        self.refused(run_program(verify, seconds=START_SECONDS), 1, "in use")
        n1.terminate()
        found = self.done(run_program(verify, seconds=START_SECONDS)).decode()
        records = [int(x) for x in re.findall(r"(\d+) records, 0 damaged, 0 misplaced", found)]
        trees = [int(x) for x in re.findall(r"(\d+) trees, 0 wrong$", found, re.MULTILINE)]
        self.assertEqual(sum(records), 3000)
        self.assertGreater(sum(trees), 1000)
        # A bit in the middle of the data.
        table = max(n1.data.glob("run.*.wt"), key=lambda x: x.stat().st_size)
        with open(table, "r+b") as file:
            file.seek(table.stat().st_size // 2)
            byte = file.read(1)[0]
            file.seek(-1, os.SEEK_CUR)
            file.write(bytes([byte ^ 1]))
        damaged = run_program(verify, seconds=START_SECONDS)
        self.assertEqual(damaged.code, 1)
        self.assertIn(table.name, damaged.err + n1.log_text())
        self.assertIn("the store is damaged", damaged.err)

    def test_damage_waits_for_others_who_can_refill_the_node(self):
        # The record must be in the log of shard 0.
        cluster = self.stopped_cluster(**{"runtime.workers": 1})
        n1 = cluster["n1"]
        for name in "n2", "n3":
            cluster[name].terminate()
        os.truncate(n1.data / "log.0.1.wt", 4096)
        self.refused(n1.start_refused(), 70, "log.0.1", "no other node is reachable")
        self.assertEqual(list(cluster.home.glob("n1.lost*")), [])
        for name in "n2", "n3":
            cluster[name].start()
        for name in "n2", "n3":
            wait_until(cluster[name].is_ready, START_SECONDS, f"{name} is ready")
        n1.start()
        cluster.wait_until_whole()
        self.assertEqual(len(list(cluster.home.glob("n1.lost*"))), 1)


if __name__ == "__main__":
    unittest.main()
