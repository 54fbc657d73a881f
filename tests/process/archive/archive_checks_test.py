"""A restore gives the data of its time or fails, whatever has happened to cluster or archive."""

import json
import shutil
import signal
import time
from random import Random

from tests.harness import skips
from tests.harness.archive import WAIT_SECONDS, ArchiveCase, Service, seconds_of, time_text
from tests.harness.clocks import fake_clock, set_clock_offset
from tests.harness.cluster import wait_until
from tests.harness.loopback import isolate


class ChecksTest(ArchiveCase):
    def copy_disk(self, cluster):
        """Returns a function that takes the cluster back to the copy."""
        node, copy = cluster["n1"], cluster.home / "copy"
        node.terminate()
        shutil.copytree(node.data, copy)
        cluster.start()

        def go_back():
            node.terminate()
            shutil.rmtree(node.data)
            copy.rename(node.data)
            cluster.start()

        return go_back

    def check_newest(self, cluster, name="copy"):
        self.done(self.restore_as(cluster, name))
        self.assertEqual(self.exported(cluster, name), self.exported(cluster))

    def wait_for_log(self, service, text):
        wait_until(lambda: text in service.log(), WAIT_SECONDS, f"the log has '{text}'")

    def wait_for_alert(self, cluster):
        failing = "n1", "backup.failing"
        wait_until(lambda: cluster.statistic(*failing), WAIT_SECONDS, "monitoring is told")

    def test_a_cluster_that_returns_to_a_copy_of_its_disk_is_read_again(self):
        cluster = self.start_ports()
        self.load(cluster, range(50), "base")
        archiver = self.start_archiver(cluster)
        go_back = self.copy_disk(cluster)
        self.load(cluster, range(20), "undone")
        self.archived_time(cluster)
        archiver.stop()
        go_back()
        # Without the gap in the positions, neither they nor the count would show it.
        self.load(cluster, range(20, 50), "new")
        self.assertIn("returned to an earlier state", self.start_archiver(cluster).log())
        self.check_newest(cluster)

    def test_a_standby_that_returns_to_a_copy_of_its_disk_applies_the_points_again(self):
        primary, standby = self.start_ports(lww={"policy": "lww"}), self.start_ports()
        for name in "default", "lww":
            self.load(primary, range(50), "base", name)
        archiver = self.start_archiver(primary)
        follower = self.start_service(standby, "restore")
        for name in "default", "lww":
            self.wait_for_standby(follower, archiver, name)
        go_back = self.copy_disk(standby)
        for name in "default", "lww":
            self.load(primary, range(30), "second", name)
        self.redis(primary).run(["SET", "brief", "v", "PX", 1500])
        archiver.stop()
        archiver = self.start_archiver(primary, "--scan-every", "1s")
        wait_until(lambda: archiver.points("lww"), WAIT_SECONDS, "a scan")
        archiver.stop()
        for name in "default", "lww":
            self.wait_for_standby(follower, archiver, name)
        go_back()
        self.wait_for_log(follower, "has lost points")
        self.assertFalse((self.location / "standbys").exists())
        self.done(standby.covey("restore", self.location, "--promote"))
        for name in "default", "lww":
            self.assertEqual(self.exported(standby, name), self.exported(primary, name))

    def test_a_standby_refuses_the_location_of_another_cluster_and_an_earlier_one(self):
        primary, other, standby = self.start_ports(), self.start_ports(), self.start_ports()
        for cluster, name in (other, "other"), (primary, "earlier"), (primary, "right"):
            self.load(cluster, range(10), name)
            self.location = self.directory / name
            archiver = self.start_archiver(cluster)
            archiver.stop()
        self.wait_for_standby(self.start_service(standby, "restore"), archiver, "default")
        for name, words in ("other", "another cluster"), ("earlier", "the location ends at"):
            self.refused(standby.covey("restore", self.directory / name, "--promote"), 2, words)
        self.done(standby.covey("restore", self.location, "--promote"))
        self.assertEqual(self.exported(standby), self.exported(primary))

    def test_a_location_takes_backups_of_one_cluster(self):
        cluster, rebuilt = self.start_ports(), self.start_ports()
        self.load(cluster, range(10), "v")
        nightly = self.directory / "nightly"
        self.done(cluster.covey("backup", nightly))
        archiver = self.start_archiver(cluster)
        for location in nightly, self.location:
            self.refused(rebuilt.covey("backup", location, "--full"), 3, "another cluster")
        self.refused(rebuilt.covey("backup", nightly, "--follow"), 2, "another cluster")
        self.refused(cluster.covey("--keyspace", "default", "backup", self.location), 3, "all key")
        # The archiver notices that its location has been swapped, and leaves that alone.
        own, self.location = self.location, self.directory / "swapped"
        self.start_archiver(rebuilt).stop()
        archiver.process.send_signal(signal.SIGSTOP)
        own.rename(self.directory / "moved")
        self.location = self.location.rename(own)
        archiver.process.send_signal(signal.SIGCONT)
        self.wait_for_log(archiver, "another cluster")
        self.load(cluster, range(20), "new")
        self.wait_for_log(archiver, "keyspace default: ")
        self.wait_for_alert(cluster)
        self.assertIn(b"0 of 0 keys", self.done(self.restore_as(rebuilt, "empty")))

    def test_a_backup_beside_a_killed_archiver_has_a_new_keyspace(self):
        cluster, target = self.start_ports(), self.start_ports()
        self.start_archiver(cluster).kill()
        self.done(cluster.covey("keyspace", "add", "orders", "--replication", 1))
        self.load(cluster, range(10), "v", "orders")
        self.done(cluster.covey("backup", self.location))
        self.assertIn(b"orders: 10 of 10", self.done(target.covey("restore", self.location)))

    def test_lost_objects_are_reported_and_replaced(self):
        cluster = self.start_ports()
        self.load(cluster, range(100), "v")
        archiver = self.start_archiver(cluster)
        for pattern in "keyspace-default/*/*.rows", "cluster/*/*.json":
            for file in self.location.glob(f"points/{pattern}"):
                file.unlink()
        self.wait_for_log(archiver, "taking a full point")
        self.wait_for_log(archiver, "storing it again")
        self.wait_for_alert(cluster)
        self.archived_time(cluster)
        target = self.start_ports()
        self.done(target.covey("restore", self.location))
        self.assertEqual(self.exported(target), self.exported(cluster))
        self.refused(cluster.covey("verify", self.location), 3, "some older points")

    def plant(self, number, edit):
        """Changes a point as a bug in the archiver might."""
        (file,) = self.location.glob(f"points/keyspace-default/*/{number:010}.json")
        manifest = json.loads(file.read_text())
        edit(manifest["keyspaces"][0])
        del manifest["checksum"]
        file.write_text(json.dumps(manifest))

    def test_a_key_that_a_point_has_dropped_is_reported_and_repaired(self):
        cluster = self.start_ports()
        self.load(cluster, range(100), "old")
        archiver = self.start_archiver(cluster)
        self.done(cluster.covey("put", "k7", "new"))
        self.archived_time(cluster)
        archiver.stop()
        faulty = archiver.points()[-1]
        self.plant(faulty["point"], lambda x: x["files"].clear())
        archiver = self.start_archiver(cluster, "--compare-every", "2s")
        self.wait_for_log(archiver, "differ from the cluster in 1 keys, such as 'k7'")
        self.wait_for_alert(cluster)
        self.archived_time(cluster)
        archiver.stop()
        self.check_newest(cluster)
        at = "--at", f"point:{faulty['point']}"
        self.refused(self.restore_as(cluster, "wrong", *at), 3, "has found a difference")
        self.assertEqual(cluster.covey("verify", self.location).code, 3)

    def test_a_point_with_another_count_than_the_cluster_is_not_continued(self):
        cluster, standby = self.start_ports(), self.start_ports()
        self.load(cluster, range(100), "v")
        archiver = self.start_archiver(cluster)
        archiver.stop()
        self.plant(archiver.points()[-1]["point"], lambda x: x.update(keys=101))
        self.assertEqual(self.restore_as(cluster, "short").code, 3)
        follower = self.start_service(standby, "restore")
        self.wait_for_log(follower, "has 100 keys, but its point has 101")
        self.refused(standby.covey("restore", self.location, "--promote"), 3, "instead of 101")
        self.done(cluster.covey("put", "k7", "new"))
        self.assertIn("but the cluster has 100", self.start_archiver(cluster).log())
        self.check_newest(cluster)

    def test_a_time_in_a_gap_is_refused(self):
        cluster = self.start_ports()
        sdk = self.client(cluster["n1"])
        key = {"AttributeName": "id"}
        sdk.create_table(
            TableName="Orders",
            KeySchema=[key | {"KeyType": "HASH"}],
            AttributeDefinitions=[key | {"AttributeType": "S"}],
            BillingMode="PAY_PER_REQUEST",
        )
        self.load(cluster, range(10), "v")
        archiver = self.start_archiver(cluster)
        enabled = {"PointInTimeRecoveryEnabled": True}
        sdk.update_continuous_backups(TableName="Orders", PointInTimeRecoverySpecification=enabled)
        archiver.stop()
        self.load(cluster, range(100), "v")
        # A point stands for three intervals and five seconds.
        time.sleep(10)
        moment = time.time()
        at = "--at", time_text(moment)
        self.refused(self.restore_as(cluster, "x", *at), 2, "have a gap", "--accept-earlier")
        self.start_archiver(cluster)
        self.archived_time(cluster)
        self.refused(self.restore_as(cluster, "x", *at), 2, "have a gap")
        earlier = self.restore_as(cluster, "x", *at, "--accept-earlier")
        self.assertIn(b"10 of 10", self.done(earlier))
        listed = json.loads(self.done(cluster.covey("verify", self.location, "--list", "--json")))
        for series in (x for x in listed["points"] if x["keyspace"] != "x"):
            gaps = [(seconds_of(x["from"]), seconds_of(x["to"])) for x in series["gaps"]]
            self.assertTrue(any(first < moment < end for first, end in gaps), series)
        with self.assertRaisesRegex(Exception, "InvalidRestoreTimeException.*gap"):
            sdk.restore_table_to_point_in_time(
                SourceTableName="Orders", TargetTableName="Copy", RestoreDateTime=moment
            )

    def start_with_clock(self):
        """Returns an archiver, and a function that sets the clocks and awaits a point."""
        cluster, clock = self.start_ports(), self.directory / "clock"
        clock.write_text("+0")
        cluster["n1"].terminate()
        cluster["n1"].environment = fake_clock(clock)
        cluster.start()
        options = "backup", self.location, "--follow", "--every", "1s"
        archiver = Service(cluster, *options, environment=fake_clock(clock))
        self.addCleanup(archiver.close)

        def take_point(days, keys):
            set_clock_offset(clock, f"{days:+}d")

            def has_point_with_offset():
                self.load(cluster, range(keys), "v")
                return any(
                    x["keys"] == keys
                    and abs(seconds_of(x["time"]) - time.time() - days * 86400) < 3600
                    for x in archiver.points()[-1:]
                )

            wait_until(has_point_with_offset, WAIT_SECONDS, f"a point at {days:+} days")
            return seconds_of(archiver.points()[-1]["time"]) + 0.001

        return archiver, take_point

    def test_no_point_expires_because_a_clock_was_behind(self):
        archiver, take_point = self.start_with_clock()
        early = take_point(0, 10)
        take_point(-60, 11)
        # Each start applies the retention.
        archiver.stop()
        archiver.start()
        full = self.location / "points/keyspace-default/full"
        wait_until(lambda: any(full.glob("*.json")), WAIT_SECONDS, "a full point with a wrong date")
        take_point(0, 20)
        archiver.stop()
        archiver.start()
        wait_until(lambda: len([*full.glob("*.json")]) > 1, WAIT_SECONDS, "the next full point")
        restored = self.restore_as(self.start_ports(), "copy", "--at", time_text(early))
        self.assertIn(b"10 of 10 keys", self.done(restored))

    def test_a_lost_newest_point_stays_a_gap_after_a_restart(self):
        cluster = self.start_ports()
        archiver = self.start_archiver(cluster)
        self.done(cluster.covey("put", "key", "value"))
        at = "--at", self.archived_time(cluster)
        archiver.stop()
        max(self.location.glob("points/keyspace-default/*/*.json")).unlink()
        for options in at, ():
            self.refused(self.restore_as(cluster, "x", *options), 3, "are missing")
        self.assertIn("newest points are missing", self.start_archiver(cluster).log())
        self.refused(self.restore_as(cluster, "x", *at), 2, "have a gap")
        self.check_newest(cluster)

    def test_points_keep_true_times_after_a_clock_was_a_year_ahead(self):
        archiver, take_point = self.start_with_clock()
        early = take_point(0, 10)
        take_point(365, 11)
        late = take_point(0, 100)
        archiver.stop()
        target = self.start_ports()
        for at, keys in (early, 10), (late, 100):
            restored = self.restore_as(target, f"copy{keys}", "--at", time_text(at))
            self.assertIn(b"%d of %d keys" % (keys, keys), self.done(restored))

    def test_with_any_one_object_lost_or_damaged_a_restore_is_exact_or_fails(self):
        cluster, chance, moments = self.start_ports(), Random(1), []
        redis = self.redis(cluster)
        redis.run(["RPUSH", "queue", *range(200)])
        archiver = self.start_archiver(cluster)
        for i in range(3):
            redis.run_pipeline([["RPUSH", "queue", i], ["LPOP", "queue"], ["SET", "last", i]])
            moments.append((self.archived_time(cluster), self.exported(cluster)))
        archiver.stop()
        exact = 0
        files = [x for x in self.location.rglob("*") if x.is_file() and "dynamodb" not in str(x)]
        for number, file in enumerate(sorted(files)):
            valid, (at, data) = file.read_bytes(), chance.choice(moments)
            damaged = bytearray(valid)
            damaged[chance.randrange(len(valid))] ^= 1 << chance.randrange(8)
            file.write_bytes(damaged) if chance.randrange(2) else file.unlink()
            outcome = self.restore_as(cluster, f"copy{number}", "--at", at)
            self.assertIn(outcome.code, (0, 2, 3), outcome.err)
            if outcome.code == 0:
                exact += 1
                self.assertEqual(self.exported(cluster, f"copy{number}"), data, file)
            file.write_bytes(valid)
        # Neither the description nor the note of progress holds data.
        self.assertGreaterEqual(exact, 1)
        shutil.rmtree(self.location / "points/cluster")
        target = self.start_ports()
        self.refused(target.covey("restore", self.location), 3, "--data-only")
        self.done(target.covey("restore", self.location, "--data-only"))
        self.assertEqual(self.exported(target), moments[-1][1])


if __name__ == "__main__":
    isolate()
    skips.main()
