"""The cluster version and `covey upgrade`. rollback_test.py adds the last release's programs."""

import json
import socket
import urllib.request

from tests.harness import releases, skips
from tests.harness.cluster import Cluster, ProcessTest
from tests.harness.node import PORT_POOL
from tests.harness.programs import wait_until

OLD, NEW = releases.LAST_VERSION, releases.current_version()
OLD_LEVEL = 17


def stored_levels(cluster):
    """The cluster version in each file MEMBER, or 0 if the file has none."""
    files = [(node.data / "MEMBER").read_bytes() for node in cluster]
    return {int.from_bytes(x[8:12], "big") if x[:8] == b"coveymb2" else 0 for x in files}


def is_finished_on_disk(cluster):
    return min(stored_levels(cluster)) > OLD_LEVEL


def console_actions(node):
    url = f"http://127.0.0.1:{node.knobs['http.port']}/cluster.json"
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=30) as page:
        return " ".join(x["action"] for x in json.load(page)["overview"]["findings"])


class ClusterVersionTest(ProcessTest):
    def first_of_three(self):
        cluster = Cluster()
        self.own(cluster)
        cluster["n1"].knobs["http.port"] = PORT_POOL.take()
        cluster["n1"].start()
        cluster.wait_until_whole()
        return cluster

    def upgraded_cluster(self):
        """An outdated file NEW tells n1 that an older release has used its data directory."""
        cluster = self.first_of_three()
        cluster["n1"].terminate()
        (cluster["n1"].data / "NEW").write_text("1")
        for node in cluster:
            node.start("--migrate")
        cluster.wait_until_whole()
        self.await_version(cluster, OLD)
        wait_until(lambda: stored_levels(cluster) == {OLD_LEVEL}, 60, "the version is stored")
        return cluster

    def await_version(self, cluster, version):
        def has_version(name):
            status = cluster.status(name) or {}
            found = status.get("cluster_version"), status.get("upgrade_unfinished")
            return found == (version, version == OLD)

        for name in (x.name for x in cluster if x.process):
            wait_until(lambda: has_version(name), 60, f"{name} has cluster version {version}")

    def finish(self, cluster, *flags):
        return json.loads(self.done(cluster.covey("upgrade", "finish", "--json", *flags)))

    def restart_only_first(self, cluster):
        cluster.kill_all()
        cluster["n1"].start()
        cluster.wait_until_whole()

    def test_a_new_cluster_has_the_newest_version_once_its_founders_have_met(self):
        cluster = self.first_of_three()
        self.assertIn(b"not set", self.done(cluster.covey("upgrade", "status")))
        cluster["n1"].kill()
        cluster.start()
        self.await_version(cluster, NEW)
        self.assertTrue(is_finished_on_disk(cluster))
        self.assertNotIn(b"upgrade", self.done(cluster.covey("status")))
        self.assertEqual(self.finish(cluster)["irreversible"], [])
        self.assertEqual(cluster.status("n1")["epoch_number"], 1)
        self.restart_only_first(cluster)
        self.await_version(cluster, NEW)

    def test_a_node_without_a_version_stays_new_across_a_rewrite_and_a_failed_start(self):
        cluster = self.first_of_three()
        node = cluster["n1"]
        node.terminate()
        # This fails after the rewrite, which has started a boot generation.
        port = PORT_POOL.take()
        with socket.create_server(("127.0.0.1", port)):
            outcome = node.start_refused(**{"storage.shards": 5, "redis.port": port})
        self.assertNotEqual(outcome.code, 0)
        self.assertIn("storage.shards 5", (node.data / "LAYOUT").read_text())
        cluster.start()
        self.await_version(cluster, NEW)

    def test_a_node_that_has_removed_an_absent_founder_starts_again(self):
        cluster = self.first_of_three()
        cluster["n2"].start()
        cluster.wait_until_whole()
        remove = "remove", "n3", "--force"
        wait_until(lambda: cluster.covey(*remove).code == 0, 60, "n3 is removed")
        del cluster.nodes["n3"]
        cluster.kill_all()
        cluster.start()
        self.finish(cluster, "--wait-s", 50)
        self.await_version(cluster, NEW)

    def test_only_finish_raises_the_version_of_an_upgraded_cluster(self):
        cluster = self.upgraded_cluster()
        self.done(cluster.covey("keyspace", "add", "jobs", "--policy", "linearizable"))
        self.assertIn(b"covey upgrade finish", self.done(cluster.covey("status")))
        self.assertEqual(cluster.statistic("n2", "cluster.upgrade_unfinished"), 1)
        wait_until(lambda: "upgrade finish" in console_actions(cluster["n1"]), 60, "a finding")
        planned = self.finish(cluster, "--dry-run")["irreversible"]
        self.assertIn(f"before {NEW}", planned[0])
        self.assertEqual(self.finish(cluster, "--to", OLD)["irreversible"], [])
        self.assertIn("no such release", cluster.covey("upgrade", "finish", "--to", "9.9.0").err)
        self.assertEqual(cluster.covey("upgrade", "finish", "--to", "0.6.").code, 2)
        self.await_version(cluster, OLD)
        self.assertEqual(stored_levels(cluster), {OLD_LEVEL})

        self.assertEqual(self.finish(cluster, "--to", NEW)["irreversible"], planned)
        self.await_version(cluster, NEW)
        wait_until(lambda: is_finished_on_disk(cluster), 60, "the version is stored")
        wait_until(lambda: "upgrade" not in console_actions(cluster["n1"]), 60, "no finding")
        self.restart_only_first(cluster)
        self.await_version(cluster, NEW)
        self.assertEqual(self.finish(cluster)["irreversible"], [])

    def test_only_finish_ends_a_difference_between_members(self):
        cluster = self.start_cluster(size=3)
        self.await_version(cluster, NEW)
        cluster["n3"].terminate()
        (cluster["n3"].data / "MEMBER").unlink()
        cluster["n3"].start("--migrate")
        cluster.wait_until_whole()
        self.done(cluster.covey("keyspace", "add", "photos", "--replication", 3))
        wait_until(lambda: cluster.status("n3")["epoch_number"] > 1, 60, "n3 has the change")
        self.assertTrue(cluster.status("n3")["upgrade_unfinished"])
        self.finish(cluster)
        self.await_version(cluster, NEW)

    def test_finish_needs_every_member_and_can_wait_for_one(self):
        cluster = self.upgraded_cluster()
        cluster["n3"].freeze()
        self.refused(cluster.covey("upgrade", "finish"), 5, "n3 cannot be reached")
        cluster["n3"].thaw()
        cluster["n3"].terminate()
        wait_until(lambda: cluster.members_up("n1") == {"n1", "n2"}, 60, "n1 misses n3")
        refused = cluster.covey("upgrade", "finish")
        self.assertNotEqual(refused.code, 0)
        self.assertIn("n3 cannot be reached", refused.err)
        self.await_version(cluster, OLD)
        with cluster.start_covey("upgrade", "finish", "--wait-s", 120) as waiting:
            self.assertIn(b"waiting", waiting.stderr.readline())
            cluster["n3"].start()
            _, errors = waiting.communicate()
        self.assertEqual(waiting.returncode, 0, errors)
        self.assertIn(b"do not roll back", errors)
        cluster.wait_until_whole()
        self.await_version(cluster, NEW)


if __name__ == "__main__":
    skips.main()
