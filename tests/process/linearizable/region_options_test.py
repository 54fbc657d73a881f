"""The options --leaders and --stale-reads, and what the status says about data centres."""

import json
import re
import shlex
import unittest
from typing import Any

from tests.harness.centres import spread
from tests.harness.cluster import Cluster, ProcessTest, wait_until

WAIT_SECONDS = 60
REFUSED = 5


class RegionOptionsTest(ProcessTest):
    def start(self, **settings: str) -> Cluster:
        """One node in each of dc1, dc2 and dc3."""
        cluster = Cluster(3, {"default": {"policy": "linearizable"} | settings})
        self.own(cluster)
        spread(cluster, 1)
        cluster.start()
        wait_until(lambda: cluster.covey("put", "key", "value").code == 0, WAIT_SECONDS, "a leader")
        return cluster

    def wait_for_options(self, cluster: Cluster, name: str, *expected: str) -> None:
        def options() -> Any:
            listed = json.loads(self.done(cluster.covey("keyspace", "list", "--json")))
            found = [x for x in listed["keyspaces"] if x["name"] == name]
            return [(x["leaders"], x["stale_reads"]) for x in found]

        wait_until(lambda: options() == [expected], WAIT_SECONDS, f"{name} has {expected}")

    def test_options_are_set_and_copied_where_the_cluster_allows(self) -> None:
        cluster = self.start(**{"leaders": "dc2,dc1", "stale-reads": "off"})
        self.wait_for_options(cluster, "default", "dc2,dc1", "off")
        alter = "keyspace", "alter", "default"
        self.refused(cluster.covey(*alter, "--leaders", "dc9"), REFUSED, "dc9 cannot lead")
        self.assertIn("from 1s to 1h", cluster.covey(*alter, "--stale-reads", "5").err)
        self.assertIn("can miss the writes", cluster.covey(*alter, "--stale-reads", "2s").err)
        self.wait_for_options(cluster, "default", "dc2,dc1", "2s")

        backup = cluster.home / "backup"
        self.done(cluster.covey("backup", backup))
        restore = "--keyspace", "default", "restore", backup, "--as", "copy"
        self.done(cluster.covey(*restore))
        self.wait_for_options(cluster, "copy", "dc2,dc1", "2s")
        elsewhere = self.start_cluster(1)
        restored = elsewhere.covey(*restore, "--replication", 1)
        self.done(restored)
        self.assertIn("created without --leaders dc2,dc1", restored.err)
        self.wait_for_options(elsewhere, "copy", "", "2s")

        self.done(cluster.covey(*alter, "--leaders", ""))
        self.wait_for_options(cluster, "default", "", "2s")

    def test_the_advised_command_ends_the_warning_about_a_data_centre(self) -> None:
        cluster = self.start(replication="dc1:1")

        def status() -> Any:
            return cluster.status("n1") or {}

        wait_until(lambda: status().get("warnings"), WAIT_SECONDS, "the status warns")

        def text() -> str:
            return self.done(cluster.covey("status")).decode()

        # A replica reports its role on a tick, which can follow its first write.
        leaders = r"LEADERS OF +dc1 +dc2 +dc3 +MISPLACED\ndefault +1 +0 +0 +0\n"
        wait_until(lambda: re.search(leaders, text()), WAIT_SECONDS, "the status shows the leader")
        (command,) = re.findall(r"warning: the loss of data centre dc1 .* run 'covey (.*)'", text())
        self.done(cluster.covey(*shlex.split(command)))

        def is_safe() -> bool:
            now = status()
            return bool(now) and len(now["partitions"][0]["voters"]) == 3 and not now["warnings"]

        wait_until(is_safe, WAIT_SECONDS, "the warning ends")


if __name__ == "__main__":
    unittest.main()
