"""Continuous backup to a directory, restores to a time, and a standby."""

import json
import signal
import urllib.error
import urllib.request

from tests.harness import skips
from tests.harness.archive import WAIT_SECONDS, ArchiveCase
from tests.harness.clocks import fake_clock, set_clock_offset
from tests.harness.cluster import wait_until
from tests.harness.loopback import isolate

# A backup stores a collection of this size in several parts.
MANY = [f"e{i}" for i in range(9000)]
STEPS = [
    [
        ["RPUSH", "shrinks", *MANY],
        ["SADD", "is replaced", *MANY],
        ["SADD", "is deleted", *MANY],
        ["HSET", "grows", "a", 1],
        ["XADD", "stream", "1-1", "a", 1],
        ["XGROUP", "CREATE", "stream", "group", 0],
        ["XREADGROUP", "GROUP", "group", "consumer", "STREAMS", "stream", ">"],
        ["SET", "lasts", "v", "EX", 10000],
    ],
    [
        ["LTRIM", "shrinks", 0, 4999],
        ["SET", "is replaced", "string"],
        ["DEL", "is deleted"],
        ["HSET", "grows", *MANY],
        ["XACK", "stream", "group", "1-1"],
        ["PERSIST", "lasts"],
        ["SET", "brief", "v"],
        ["DEL", "brief"],
    ],
    [["FLUSHDB"], ["RPUSH", "shrinks", *MANY[:4500]], ["ZADD", "grows", 1, "a"]],
]


class PointsTest(ArchiveCase):
    def run_step(self, cluster, step):
        replies = self.redis(cluster).run_pipeline(step)
        self.assertEqual([x for x in replies if x[0] == "-"], [])
        return self.exported(cluster), self.archived_time(cluster)

    def fetch(self, cluster, path):
        url = f"http://127.0.0.1:{cluster['n1'].knobs['http.port']}{path}"
        with urllib.request.urlopen(url, timeout=WAIT_SECONDS) as response:
            return response.read().decode()

    def test_each_moment_is_restored_beside_the_live_data(self):
        cluster = self.start_ports()
        self.done(cluster.covey("keyspace", "split", "default"))
        self.start_archiver(cluster)
        for i, (data, at) in enumerate([self.run_step(cluster, x) for x in STEPS]):
            self.assertIn(b"as of", self.done(self.restore_as(cluster, f"copy{i}", "--at", at)))
            self.assertTrue(self.exported(cluster, f"copy{i}") == data, i)
            self.done(cluster.covey("verify", self.location, "--at", at))
        self.refused(self.restore_as(cluster, "x", "--at", "2h"), 2, "restorable times")
        for text in "", "2999-01-01 00:00+01:00":
            self.refused(self.restore_as(cluster, "x", "--at", text), 2, "in the future")
        for text in "2027-01-05T14:03:00", "2027-02-30T14:03:00Z", "10", "yesterday":
            self.refused(self.restore_as(cluster, "x", "--at", text), 2, "with its zone")

    def test_a_point_reads_only_the_changed_keys_also_after_a_restart(self):
        cluster = self.start_ports(fixed={"policy": "linearizable", "partitions": 4})
        names = "default", "dynamodb", "fixed"
        self.done(cluster.covey("keyspace", "split", "dynamodb", "--after", "k5"))
        for name in names:
            self.load(cluster, range(5000), "old", name)
        self.start_archiver(cluster).stop()
        for name in names:
            self.load(cluster, range(0, 6000, 20), "new", name)
        archiver = self.start_archiver(cluster)
        archiver.stop()
        for name in names:
            (point,) = archiver.points(name)
            self.assertEqual((point["keys"], point["keys_read"]), (5050, 300))
            self.done(self.restore_as(cluster, f"{name}2", source=name))
            self.assertEqual(self.exported(cluster, f"{name}2"), self.exported(cluster, name))

    def test_a_lost_feed_causes_a_scan_but_more_keys_than_fit_into_memory_do_not(self):
        cluster = self.start_ports()
        self.start_archiver(cluster).stop()
        self.load(cluster, range(10000), "old")
        self.load(cluster, range(5000, 12000), "new")
        archiver = self.start_archiver(cluster, "--memory-mb", 1)
        archiver.stop()
        self.assertEqual((archiver.log(), archiver.points()[0]["keys"]), ("", 12000))
        self.done(self.restore_as(cluster, "spilled"))
        self.assertEqual(self.exported(cluster, "spilled"), self.exported(cluster))
        self.done(cluster.covey("keyspace", "alter", "default", "--feed", "off", "--delete-data"))
        self.done(cluster.covey("delete", "k7"))
        self.assertIn("no longer has all changes", self.start_archiver(cluster).log())
        self.done(self.restore_as(cluster, "copy"))
        self.assertEqual(self.exported(cluster, "copy"), self.exported(cluster))

    def test_a_missing_point_fails_the_later_restores_until_a_full_point(self):
        cluster = self.start_ports()
        archiver = self.start_archiver(cluster)
        times = [self.run_step(cluster, [["SET", i, i]])[1] for i in range(3)]
        archiver.stop()
        (lost,) = self.location.glob("points/keyspace-default/*/0000000003.json")
        lost.unlink()
        for at in times[1:]:
            self.refused(self.restore_as(cluster, "x", "--at", at), 3, lost.name)
        self.assertEqual(cluster.covey("verify", self.location).code, 3)
        self.done(self.restore_as(cluster, "early", "--at", archiver.points()[1]["time"]))
        self.assertIn("taking a full point", self.start_archiver(cluster).log())
        self.assertIn(b"3 of 3 keys", self.done(self.restore_as(cluster, "copy")))

    def test_a_jump_of_the_clusters_clock_does_not_change_the_times_of_points(self):
        cluster, clock = self.start_ports(), self.directory / "clock"
        clock.write_text("+0")
        cluster["n1"].terminate()
        cluster["n1"].environment = fake_clock(clock)
        cluster.start()
        archiver = self.start_archiver(cluster)
        set_clock_offset(clock, "+1d")
        for i in range(3):
            _, at = self.run_step(cluster, [["SET", i, i]])
        archiver.stop()
        self.assertIn(b"3 of 3 keys", self.done(self.restore_as(cluster, "copy", "--at", at)))

    def test_a_rebuilt_cluster_does_not_overwrite_the_archive(self):
        old = self.start_ports()
        self.start_archiver(old).stop()
        refused = self.start_ports().covey("backup", self.location, "--follow")
        self.refused(refused, 2, "another cluster")
        old["n1"].terminate()
        old.start()
        self.start_archiver(old).stop()
        self.assertGreater(old.statistic("n1", "backup.point_deadline_s"), 0)
        self.assertRegex(self.fetch(old, "/metrics"), "newest_point_timestamp_seconds [1-9]")
        self.done(old.covey("backup", self.location, "--unfollow"))
        self.assertEqual(old.statistic("n1", "backup.point_deadline_s"), 0)

    def test_a_standby_refuses_clients_and_is_promoted_to_the_newest_point(self):
        primary, standby = self.start_ports(lww={"policy": "lww"}), self.start_ports()
        self.load(primary, range(10), "v", "lww")
        archiver = self.start_archiver(primary)
        self.refused(primary.covey("restore", self.location, "--follow"), 2, "writes the archive")
        self.refused(standby.covey("restore", self.location, "--promote"), 2, "not a standby")
        follower = self.start_service(standby, "restore")
        self.run_step(primary, STEPS[0])
        self.wait_for_standby(follower, archiver, "default")
        for command in ["GET", "lasts"], ["SET", "a", 1], ["FLUSHDB"]:
            self.assertIn("is a standby", self.redis(standby).run(command))
        self.refused(standby.covey("--keyspace", "lww", "get", "k1"), 3, "is a standby")
        self.refused(standby.covey("keyspace", "empty", "default", "--yes"), 5, "is a standby")
        with self.assertRaisesRegex(Exception, "is a standby"):
            self.client(standby["n1"]).list_tables()
        with self.assertRaises(urllib.error.HTTPError):
            self.fetch(standby, "/health/serving")
        # The paused follower later finds a newer point, which it must not apply.
        follower.process.send_signal(signal.SIGSTOP)
        self.done(primary.covey("keyspace", "alter", "default", "--max-mb", 500))
        data, _ = self.run_step(primary, STEPS[1])
        self.done(standby.covey("restore", self.location, "--promote"))
        self.run_step(primary, STEPS[2])
        follower.process.send_signal(signal.SIGCONT)
        self.assertEqual(follower.process.wait(WAIT_SECONDS), 0)
        self.assertTrue(self.exported(standby) == data)
        self.assertEqual(self.exported(standby, "lww"), self.exported(primary, "lww"))
        self.assertEqual(self.redis(standby).run(["SET", "a", 1]), "+OK")
        self.assertEqual(*(x.covey("describe", "--all").out for x in (standby, primary)))
        self.fetch(standby, "/health/serving")
        self.refused(standby.covey("restore", self.location, "--follow"), 5, "is not empty")
        listed = json.loads(self.done(primary.covey("verify", self.location, "--json")))
        self.assertEqual([x["keyspace"] for x in listed["points"]], ["default", "dynamodb", "lww"])

    def test_a_damaged_point_leaves_the_standby_at_its_last_whole_one(self):
        primary, standby = self.start_ports(), self.start_ports()
        self.load(primary, range(5000), "old")
        archiver = self.start_archiver(primary, "--keep", "90d")
        archiver.stop()
        follower = self.start_service(standby, "restore")
        self.wait_for_standby(follower, archiver, "default")
        follower.stop()
        data = self.exported(primary)
        self.load(primary, range(5000), "new")
        self.start_archiver(primary).stop()
        max(self.location.glob("points/keyspace-default/*/*.rows")).unlink()
        promote = "restore", self.location, "--promote"
        self.refused(standby.covey(*promote), 3, "--skip-damaged")
        self.done(standby.covey(*promote, "--skip-damaged"))
        self.assertTrue(self.exported(standby) == data)
        description = json.loads(max(self.location.glob("points/cluster/*/*")).read_text())
        self.assertEqual(description["point"]["keep_s"], 90 * 86400)

    def test_a_standby_follows_new_and_removed_keyspaces_and_a_new_chain(self):
        primary, standby = self.start_ports(old={"policy": "lww"}), self.start_ports()
        self.load(primary, range(10), "v")
        archiver = self.start_archiver(primary)
        follower = self.start_service(standby, "restore")
        self.wait_for_standby(follower, archiver, "old")
        archiver.stop()
        self.done(primary.covey("delete", "k1"))
        archiver = self.start_archiver(primary, "--full")
        self.done(primary.covey("keyspace", "remove", "old", "--yes"))
        self.done(primary.covey("keyspace", "add", "new", "--policy", "linearizable"))
        wait_until(lambda: follower.points("new"), WAIT_SECONDS, "the standby has the keyspace")
        self.done(standby.covey("restore", self.location, "--promote"))
        self.assertEqual(self.exported(standby), self.exported(primary))
        self.assertNotIn(b"keyspaces.old", standby.covey("describe").out)


if __name__ == "__main__":
    isolate()
    skips.main()
