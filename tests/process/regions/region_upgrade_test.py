"""A keyspace from before stale reads keeps its strong reads until its operator opts in."""

import unittest

from tests.harness import releases, skips
from tests.harness.any_version import ClusterOfAnyVersion
from tests.harness.cluster import COVEYD, Cluster, ProcessTest, wait_until
from tests.harness.regions import CENTRES, EVERYWHERE, WAIT_SECONDS, RegionCluster

LAST_WITHOUT_STALE_READS = "19a2068"
LACKS_STALE_READS = LAST_WITHOUT_STALE_READS in releases.selected()
# The same release as in the upgrade test, so that only one has to be built.
RELEASE = LAST_WITHOUT_STALE_READS if LACKS_STALE_READS else releases.RELEASES[-1]


class UpgradeTest(ProcessTest):
    def install_release(self, cluster: Cluster) -> None:
        self.own(cluster)
        try:
            releases.install(RELEASE, cluster.home / "release")
        except releases.NotInHistory as missing:
            self.skipTest(str(missing))

    def test_a_node_that_has_started_with_stale_reads_rolls_back(self) -> None:
        cluster = ClusterOfAnyVersion(1, {"default": {"policy": "linearizable"}})
        self.install_release(cluster)
        release = str(cluster.home / "release/coveyd")

        def restart(program: str) -> None:
            cluster.terminate_all()
            cluster["n1"].program = program
            cluster.start()

        restart(release)
        restart(COVEYD)
        self.done(cluster.covey("keyspace", "alter", "default", "--stale-reads", "5s"))
        restart(COVEYD)
        if LACKS_STALE_READS:
            # The steps of docs/reference/upgrade-notes.md for a rollback to 0.4.0.
            cluster["n1"].knobs["storage.linearizable-runs"] = "false"
            restart(COVEYD)
            self.done(cluster.covey("balance", "end"))
            del cluster["n1"].knobs["storage.linearizable-runs"]
        restart(release)

    @unittest.skipUnless(LACKS_STALE_READS, skips.LEFT_TO_ANOTHER_RUN + "make test-upgrades")
    def test_an_existing_keyspace_stays_strong_until_it_opts_in(self) -> None:
        cluster = RegionCluster(CENTRES, {"default": EVERYWHERE})
        self.install_release(cluster)
        current = cluster["n1"].program
        for node in cluster:
            node.program = str(cluster.home / "release/coveyd")
        cluster.start()
        for node in cluster:
            node.terminate()
            node.program = current
            cluster.restart(node)
        # This is refused until n1 knows that all members have been upgraded.
        rank = "keyspace", "alter", "default", "--leaders", "east"
        wait_until(lambda: cluster.covey(*rank).code == 0, WAIT_SECONDS, "the upgrade is known")
        cluster.wait_for_leaders("default", "east")

        writer, reader = (self.enterContext(cluster.connect(x)) for x in ("east", "north"))
        reader.run(["READONLY"])
        for value in range(1, 21):
            self.assertEqual(writer.run(["INCR", "key"]), f":{value}")
            self.assertEqual(reader.run(["GET", "key"]), b"%d" % value)
        self.assertEqual(sum(map(cluster.stale_reads, CENTRES)), 0)
        cluster.alter("default", "--stale-reads", "5s")
        wait_until(
            lambda: reader.run(["GET", "key"]) == b"20" and cluster.stale_reads("north") > 0,
            WAIT_SECONDS,
            "the northern replica serves the read",
        )


if __name__ == "__main__":
    skips.main()
