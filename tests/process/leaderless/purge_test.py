"""What is deleted or has expired leaves every disk, and nothing brings it back."""

import json
import unittest

from tests.harness.cluster import QUICK_PURGE, ProcessTest, wait_until

KEPT = 200
EXPIRING = 200
DELETED = 20

# Several times what a proof takes with them.
PURGE_SECONDS = 120


class PurgeTest(ProcessTest):
    def put_all(self, cluster, keyspace, n):
        lines = [json.dumps({"key": f"key-{i:03}", "value": "v"}) for i in range(n)]
        command = ["--keyspace", keyspace, "--consistency", "ALL", "import", "-"]
        self.done(cluster.covey(*command, stdin="\n".join(lines).encode()))

    def delete_all(self, cluster, keys, via="n1"):
        for key in keys:
            self.done(cluster.covey("delete", key, via=via))

    def records(self, cluster):
        return {x.name: cluster.statistic(x.name, "trees.records") for x in cluster if x.process}

    def wait_for_records(self, cluster, n):
        wait_until(
            lambda: set(self.records(cluster).values()) == {n},
            PURGE_SECONDS,
            f"each disk has {n} records",
        )

    def check_kept(self, cluster, keys):
        for node in cluster:
            out = self.done(cluster.covey("--consistency", "ONE", "export", via=node.name))
            found = [json.loads(line)["key"] for line in out.splitlines()]
            self.assertEqual(sorted(found), sorted(keys), node.name)

    def start(self):
        keyspaces = {"default": {}, "fleeting": {"ttl-s": 1}}
        cluster = self.start_cluster(3, keyspaces=keyspaces, knobs=QUICK_PURGE)
        self.put_all(cluster, "default", KEPT)
        return cluster, [f"key-{i:03}" for i in range(KEPT)]

    def test_deleted_and_expired_records_leave_all_disks_for_good(self):
        cluster, keys = self.start()
        self.put_all(cluster, "fleeting", EXPIRING)
        self.delete_all(cluster, keys[:DELETED])
        self.assertGreater(min(self.records(cluster).values()), KEPT - DELETED)
        self.wait_for_records(cluster, KEPT - DELETED)
        cluster.kill_all()
        for node in cluster:
            node.start()
        cluster.wait_until_whole()
        self.check_kept(cluster, keys[DELETED:])
        for node in cluster:
            self.refused(cluster.covey("get", keys[0], via=node.name), 1, "not found")
        self.wait_for_records(cluster, KEPT - DELETED)

    def test_a_node_that_is_away_holds_up_purging_and_brings_nothing_back(self):
        cluster, keys = self.start()
        for name in "n1", "n2":
            wait_until(
                lambda name=name: cluster.statistic(name, "purge.slots_with_watermark")
                == 16384,
                PURGE_SECONDS,
                f"{name} may purge all slots",
            )
        cluster["n3"].kill()
        for name in "n1", "n2":
            wait_until(
                lambda name=name: "n3" not in (cluster.members_up(name) or {"n3"}),
                60,
                f"{name} sees that n3 is dead",
            )
        self.delete_all(cluster, keys[:DELETED], via="n1 n2")
        # Far older than watermarks get while all are there.
        for name in "n1", "n2":
            wait_until(
                lambda name=name: cluster.statistic(name, "purge.oldest_watermark_s_ago")
                > 30,
                PURGE_SECONDS,
                f"{name} has no new watermarks",
            )
        self.assertEqual(self.records(cluster), {"n1": KEPT, "n2": KEPT})
        self.assertRegex(cluster["n1"].log_text(), r"purging waits in .*n3 \(16384 slots\)")
        cluster["n3"].start()
        cluster.wait_until_whole()
        self.wait_for_records(cluster, KEPT - DELETED)
        self.check_kept(cluster, keys[DELETED:])


if __name__ == "__main__":
    unittest.main()
