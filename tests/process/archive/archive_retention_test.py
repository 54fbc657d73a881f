"""Merged points, expiry, and the warning about a stopped archiver. These wait for real time."""

import json
import time

from tests.harness import skips
from tests.harness.archive import WAIT_SECONDS, ArchiveCase, seconds_of
from tests.harness.cluster import wait_until
from tests.harness.loopback import isolate


class RetentionTest(ArchiveCase):
    def write_until(self, cluster, condition, what):
        redis = self.redis(cluster)

        def step():
            count = int(redis.run(["INCR", "count"])[1:])
            redis.run_pipeline([["SET", f"new{count}", "v"], ["DEL", f"k{count}"]])
            return condition()

        wait_until(step, 2 * WAIT_SECONDS, what)
        self.archived_time(cluster)

    def test_old_points_are_merged_and_expire_and_a_stopped_archiver_is_reported(self):
        abandoned = self.start_ports()
        self.start_archiver(abandoned).stop()
        self.location = self.directory / "second"
        series = self.location / "points/keyspace-default/0000000000"
        cluster, standby = self.start_ports(), self.start_ports()
        self.load(cluster, range(1000), "v")
        archiver = self.start_archiver(cluster)
        follower = self.start_service(standby, "restore")
        self.wait_for_standby(follower, archiver, "default")
        follower.stop()

        self.write_until(cluster, (series / "0000000032.merged.json").exists, "points are merged")
        archiver.stop()
        self.done(cluster.covey("verify", self.location))
        (series / "0000000020.json").unlink()
        self.done(self.restore_as(standby, "merged"))
        self.assertEqual(self.exported(standby, "merged"), self.exported(cluster))

        archiver = self.start_archiver(cluster, "--keep", "6s")
        self.write_until(cluster, lambda: not any(series.glob("0000000032*")), "points expire")
        archiver.stop()
        stopped = time.time()
        kept = json.loads(self.done(cluster.covey("verify", self.location, "--json")))["points"][0]
        self.assertLessEqual(seconds_of(kept["oldest"]), stopped - 6)
        self.done(self.restore_as(standby, "oldest", "--at", kept["oldest"]))
        # The standby's point has expired.
        self.done(standby.covey("restore", self.location, "--promote"))
        self.assertEqual(self.exported(standby), self.exported(cluster))

        wait_until(
            lambda: "point is overdue" in str(abandoned.status("n1")), WAIT_SECONDS, "a warning"
        )


if __name__ == "__main__":
    isolate()
    skips.main()
