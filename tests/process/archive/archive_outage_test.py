"""An archiver whose cluster becomes unreachable while a point is being read."""

from tests.harness import skips
from tests.harness.archive import WAIT_SECONDS, ArchiveCase
from tests.harness.cluster import wait_until
from tests.harness.loopback import isolate

# One keyspace is pinned by a transaction, and the other one partition at a time.
NAMES = "default", "unsplit"


class OutageTest(ArchiveCase):
    def test_no_snapshot_remains_after_the_cluster_is_back(self):
        cluster = self.start_ports(unsplit={"policy": "linearizable"})
        for name in NAMES:
            self.load(cluster, range(1000), "v" * 10_000, name)
        # At this rate, the first points take 20 seconds.
        archiver = self.start_service(cluster, "backup", "--every", "1s", "--rate", 1)

        def is_reading(name):
            return any(self.location.glob(f"points/keyspace-{name}/**/*.rows*"))

        wait_until(lambda: all(map(is_reading, NAMES)), WAIT_SECONDS, "both points have begun")
        cluster["n1"].kill()
        logged = len(archiver.log())
        for name in NAMES:
            failure = f"keyspace {name}: "
            wait_until(lambda: failure in archiver.log()[logged:], 2 * WAIT_SECONDS, failure)
        cluster.start()
        self.archived_time(cluster)
        # This fails while any snapshot exists, and a leader keeps an idle one for five minutes.
        wait_until(lambda: cluster.covey("compact").code == 0, WAIT_SECONDS, "compact succeeds")

    def test_an_archiver_releases_the_snapshots_of_a_killed_one(self):
        cluster = self.start_ports(unsplit={"policy": "linearizable"})
        for name in NAMES:
            self.load(cluster, range(1000), "v" * 10_000, name)

        def files():
            return {x for name in NAMES for x in self.location.glob(f"points/*-{name}/*/*.rows*")}

        # More kills than a user may have snapshots, each within the first points.
        for _ in range(5):
            old = files()
            archiver = self.start_service(cluster, "backup", "--every", "1s", "--rate", 1)
            wait_until(
                lambda: len({x.parent for x in files() - old}) == len(NAMES),
                WAIT_SECONDS,
                "both points have begun",
            )
            archiver.kill()
        self.start_archiver(cluster)
        wait_until(lambda: cluster.covey("compact").code == 0, WAIT_SECONDS, "compact succeeds")


if __name__ == "__main__":
    isolate()
    skips.main()
