"""Nodes that become members, come back without their disk, and are removed."""

import json
import shutil
import time
import unittest

from tests.harness.cluster import PORT_POOL, START_SECONDS, Certificates, ProcessTest, wait_until

NOTICE_SECONDS = 60
# Slots move, and every node has to hear of it.
MOVE_SECONDS = 120


class JoinTest(ProcessTest):
    def members(self, cluster, observer):
        """What `covey members` tells, by name; nothing if there is no answer."""
        asked = cluster.covey("members", "--json", via=observer)
        return {x["name"]: x for x in json.loads(asked.out)["members"]} if asked.code == 0 else {}

    def wait_for_member(self, cluster, name, observers, but_id=None):
        """Until all `observers` have and reach `name`, under another id than `but_id`."""

        def known(observer):
            found = self.members(cluster, observer).get(name)
            return found and found["id"] != but_id and found["connected"] and found

        for observer in observers.split():
            result = wait_until(
                lambda observer=observer: known(observer),
                NOTICE_SECONDS,
                f"{observer} reaches {name}",
            )
        return result

    def wait_until_settled(self, cluster, name, observers):
        """Until `observers` know that `name` has its slots, and that nothing changes any more."""

        def settled(observer):
            asked = cluster.covey("members", "--json", via=observer)
            if asked.code != 0:
                return False
            told = json.loads(asked.out)
            states = {x["name"]: x["membership"] for x in told["members"]}
            return states.get(name) == "member" and not told["changes"]

        for observer in observers.split():
            wait_until(
                lambda observer=observer: settled(observer),
                MOVE_SECONDS,
                f"{observer} knows {name} as a member",
            )

    def wait_for_line(self, node, words):
        wait_until(
            lambda: words in node.log_text(), START_SECONDS, f"the log of {node.name} has: {words}"
        )

    def write(self, cluster, records):
        lines = "\n".join(json.dumps({"key": k, "value": v}) for k, v in records.items())
        self.done(cluster.covey("import", "-", stdin=lines.encode()))

    def all_values(self, cluster, via, *options):
        lines = self.done(cluster.covey(*options, "export", via=via)).splitlines()
        return {x["key"]: x["value"] for x in map(json.loads, lines)}

    def test_a_fourth_node_joins_by_its_configuration_and_stays_a_member(self):
        cluster = self.start_cluster(3)
        self.done(cluster.covey("put", "key", "value"))
        n4 = cluster.add_joiner("n4")
        n4.start()
        first = self.wait_for_member(cluster, "n4", "n1 n2 n3 n4")
        self.wait_until_settled(cluster, "n4", "n1 n2 n3 n4")
        self.assertEqual(self.done(cluster.covey("get", "key", via="n4")), b"value")
        self.done(cluster.covey("put", "other", "value", via="n4"))
        nobody = PORT_POOL.take()
        for stop in n4.kill, n4.terminate:
            stop()
            # Nobody is asked any more.
            n4.knobs["cluster.join"] = f'["127.0.0.1:{nobody}"]'
            n4.start()
            again = self.wait_for_member(cluster, "n4", "n1 n2 n3 n4")
            self.assertEqual(again["id"], first["id"])
        cluster.kill_all()
        cluster.start()
        self.assertEqual(self.done(cluster.covey("get", "other", via="n4")), b"value")

    def test_a_node_that_joins_serves_before_its_peers_have_reached_it(self):
        # So that they take a second or more.
        slow = {"links.retry-min-ms": 1500, "links.retry-max-ms": 3000}
        cluster = self.start_cluster(3, None, slow)
        records = {f"key {i}": "value" for i in range(10)}
        self.write(cluster, records)
        n4 = cluster.add_joiner("n4")
        n4.start()
        wait_until(n4.is_ready, START_SECONDS, "n4 is ready")
        for key in records:
            self.assertEqual(self.done(cluster.covey("get", key, via="n4")), b"value")

    def test_a_node_killed_while_it_joins_joins_once(self):
        cluster = self.start_cluster(3)
        n4 = cluster.add_joiner("n4")
        n4.start()
        wait_until((n4.data / "MEMBER").exists, START_SECONDS, "n4 has chosen its id")
        n4.kill()
        n4.start()
        self.wait_for_member(cluster, "n4", "n1 n2 n3 n4")
        self.assertEqual(len(cluster.status("n1")["members"]), 4)

    def test_a_node_waits_until_somebody_answers_and_can_be_stopped(self):
        cluster = self.start_cluster(3)
        for name in "n1", "n2", "n3":
            cluster[name].terminate()
        n4 = cluster.add_joiner("n4")
        n4.start()
        self.wait_for_line(n4, "cannot join cluster")
        self.assertEqual(n4.terminate(), 0)
        n4.start()
        for name in "n1", "n2", "n3":
            cluster[name].start()
        self.wait_for_member(cluster, "n4", "n1 n2 n3 n4")

    def test_a_taken_name_and_another_cluster_are_refused(self):
        cluster = self.start_cluster(3)
        n4 = cluster.add_joiner("n4")
        taken = "node.name", "n2", "n2"
        foreign = "cluster.name", "other", "cluster.name"
        for knob, value, words in taken, foreign:
            outcome = n4.start_refused(**{knob: value})
            self.assertEqual(outcome.code, 1, outcome.err)
            self.assertIn(words, outcome.err.splitlines()[-1])
        n4.start()
        self.wait_for_member(cluster, "n4", "n1 n2 n3 n4")

    def test_a_second_process_of_a_member_does_not_drive_it_out(self):
        cluster = self.start_cluster(3)
        old = self.members(cluster, "n1")["n3"]["id"]
        outcome = cluster["n3"].start_refused(**{"node.data-directory": cluster.home / "other"})
        self.assertEqual(outcome.code, 1, outcome.err)
        self.assertIn("in use", outcome.err)
        self.assertEqual(self.members(cluster, "n1")["n3"]["id"], old)

    def test_a_node_joins_with_certificates(self):
        certificates = Certificates(only_good=True)
        self.addCleanup(certificates.close)
        cluster = self.start_cluster(3, certificates=certificates)
        cluster.add_joiner("n4").start()
        self.wait_for_member(cluster, "n4", "n1 n2 n3 n4")

    def test_a_node_takes_the_place_of_one_that_is_gone(self):
        cluster = self.start_cluster(3)
        cluster["n3"].kill()
        n4 = cluster.add_joiner("n4", "n1 n2", **{"cluster.replaces": "n3"})
        n4.start()
        self.wait_for_member(cluster, "n4", "n1 n2 n4")
        self.wait_until_settled(cluster, "n4", "n1 n2 n4")
        self.assertEqual(set(self.members(cluster, "n1")), {"n1", "n2", "n4"})

    def check_comes_back(self, cluster, name, old):
        others = " ".join(x.name for x in cluster if x.name != name)
        found = self.wait_for_member(cluster, name, others, but_id=old)
        self.assertNotEqual(found["id"], old)
        for node in cluster:
            got = self.done(cluster.covey("get", "key", via=node.name))
            self.assertEqual(got, b"value")
        self.wait_until_settled(cluster, name, others + " " + name)
        # It has been refilled: it answers alone.
        for other in others.split():
            cluster[other].terminate()
        got = self.done(cluster.covey("get", "key", "--consistency", "ONE", via=name))
        self.assertEqual(got, b"value")

    def test_a_node_whose_disk_was_emptied_comes_back_as_a_new_member(self):
        # n1 dials its peers, n3 is dialled.
        for name in "n1", "n3":
            with self.subTest(lost=name):
                cluster = self.start_cluster(3)
                self.done(cluster.covey("put", "key", "value", "--consistency", "ALL"))
                old = self.members(cluster, "n2")[name]["id"]
                cluster[name].kill()
                shutil.rmtree(cluster[name].data)
                cluster[name].start()
                self.check_comes_back(cluster, name, old)
                for node in cluster:
                    self.assertNotRegex(node.log_text(), r"(?m)^\S+ error .*")

    def test_a_lost_disk_is_noticed_though_the_others_were_started_anew(self):
        cluster = self.start_cluster(3)
        self.done(cluster.covey("put", "key", "value", "--consistency", "ALL"))
        met = self.members(cluster, "n2")["n1"]
        old = met["id"]
        cluster.terminate_all()
        shutil.rmtree(cluster["n1"].data)
        # A run is at least the time in seconds: it tells only from the next one on.
        wait_until(lambda: time.time() > met["run"] + 1, 10, "a later run")
        cluster.start()
        self.check_comes_back(cluster, "n1", old)

    def test_one_of_two_that_was_emptied_answers_no_read_until_it_is_refilled(self):
        # Nobody but the test compares the two.
        cluster = self.start_cluster(2, knobs={"repair.interval-s": 3600})
        one = ["--consistency", "ONE"]
        records = {f"kept {i}": str(i) for i in range(40)}
        self.write(cluster, records)
        n1 = cluster["n1"]
        run = cluster.status("n1")["run"]
        n1.terminate()
        shutil.rmtree(n1.data)
        # A run is at least the time in seconds: it tells only from the next one on.
        wait_until(lambda: time.time() > run + 1, 10, "a later run")
        n1.start()
        lost = n1.data / "LOST"
        wait_until(lost.exists, START_SECONDS, "n1 knows that it has lost its disk")
        cluster.wait_until_whole()
        for node in cluster:
            for key in list(records)[:8]:
                got = self.done(cluster.covey("get", key, *one, via=node.name))
                self.assertEqual(got.decode(), records[key])
            self.assertEqual(self.all_values(cluster, node.name, *one), records)
        at_all = cluster.covey("get", "kept 1", "--consistency", "ALL")
        if at_all.code == 0:
            # The repair that n1 starts by itself was faster than the reads above.
            self.assertRegex(n1.log_text(), "anti-entropy: compared .* 0 slots left")
        else:
            self.refused(at_all, 3, "disk_lost")
        self.done(cluster.covey("repair"))
        wait_until(lambda: not lost.exists(), NOTICE_SECONDS, "n1 has all again")
        cluster["n2"].terminate()
        self.assertEqual(self.all_values(cluster, "n1", *one), records)

    def check_ends(self, node):
        """It stops by itself, cleanly, and does not start on that disk again."""
        wait_until(node.ended_by_itself, NOTICE_SECONDS, f"{node.name} ends by itself")
        self.assertEqual(node.wait(), 0)
        self.assertIn("was removed from the cluster", node.log_text())
        self.assertIn(f"node {node.name} has stopped\n", node.log_text())
        outcome = node.start_refused()
        self.assertEqual(outcome.code, 1, outcome.err)
        self.assertIn("was removed from the cluster", outcome.err)

    def start_with_slow_moves(self):
        """A cluster where a node joins for some ten seconds, so that it can be cancelled."""
        slow = {"moves.mb-per-s": 1, "moves.busy-mb-per-s": 1}
        cluster = self.start_cluster(3, knobs=slow)
        self.write(cluster, {f"large {i}": "v" * 1_000_000 for i in range(16)})
        return cluster

    def test_a_removed_node_ends_by_itself(self):
        cluster = self.start_with_slow_moves()
        # Who joined and is cancelled is removed. The one dials its peers, the other is dialled.
        for name in "a4", "n4":
            with self.subTest(removed=name):
                node = cluster.add_joiner(name)
                node.start()
                self.wait_for_member(cluster, name, "n1 n2 n3")
                self.done(cluster.covey("cancel", name))
                self.check_ends(node)

    def test_a_decommissioned_node_hands_over_and_ends_by_itself(self):
        cluster = self.start_cluster(4)
        records = {f"key {i}": str(i) for i in range(40)}
        self.write(cluster, records)
        self.done(cluster.covey("decommission", "n1", "--no-wait", via="n2"))
        self.check_ends(cluster["n1"])
        self.assertEqual(self.all_values(cluster, "n3"), records)

    def test_a_node_that_was_removed_while_it_was_away_ends_by_itself(self):
        cluster = self.start_with_slow_moves()
        for name in "a4", "n4":
            with self.subTest(removed=name):
                node = cluster.add_joiner(name)
                node.start()
                self.wait_for_member(cluster, name, "n1 n2 n3")
                node.kill()
                self.done(cluster.covey("cancel", name))
                node.start()
                self.check_ends(node)

    def test_a_node_with_an_old_copy_of_its_disk_comes_back_as_a_new_member(self):
        cluster = self.start_cluster(3)
        n3 = cluster["n3"]
        n3.terminate()
        copy = cluster.home / "copy"
        shutil.copytree(n3.data, copy)
        n3.start()
        cluster.wait_until_whole()
        self.done(cluster.covey("put", "key", "value", "--consistency", "ALL"))
        met = self.members(cluster, "n1")["n3"]
        old = met["id"]
        n3.terminate()
        shutil.rmtree(n3.data)
        copy.rename(n3.data)
        # A run is the second of its start: the copy gives that of `met` again within the same.
        wait_until(lambda: time.time() >= met["run"] + 1, START_SECONDS, "the next second")
        # It has a run of its own before it meets anybody who knows better.
        others = cluster["n1"], cluster["n2"]
        for node in others:
            node.terminate()
        readies = n3.log_text().count(" is ready at ")
        n3.start()
        wait_until(
            lambda: n3.log_text().count(" is ready at ") > readies, START_SECONDS, "n3 is alone"
        )
        n3.kill()
        for node in others:
            node.start()
        cluster.wait_until_whole()
        n3.start()
        self.check_comes_back(cluster, "n3", old)
        self.assertTrue(list(cluster.home.glob("n3.lost-*/LOST")))

    def test_a_damaged_data_directory_is_kept_and_left(self):
        cluster = self.start_cluster(3)
        self.done(cluster.covey("put", "key", "value", "--consistency", "ALL"))
        old = self.members(cluster, "n1")["n2"]["id"]
        n2 = cluster["n2"]
        n2.kill()
        (n2.data / "log.0.1.wt").unlink()
        n2.start()
        self.check_comes_back(cluster, "n2", old)
        self.assertTrue(list(cluster.home.glob("n2.lost-*/MARKERS")))


if __name__ == "__main__":
    unittest.main()
