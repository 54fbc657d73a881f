"""With default settings, points and standbys are as new and as complete as they say."""

import json
import shutil
import time
from random import Random

from tests.harness import skips
from tests.harness.archive import WAIT_SECONDS, ArchiveCase, seconds_of, time_text
from tests.harness.cluster import wait_until
from tests.harness.loopback import isolate

LEADERLESS = {"default": {"policy": "mergeable"}, "carts": {}, "lww": {"policy": "lww"}}


class StandbyTest(ArchiveCase):
    def contents(self, cluster):
        return {name: self.exported(cluster, name) for name in LEADERLESS}

    def status(self, cluster):
        return json.loads(self.done(cluster.covey("status", "--json")))

    def saved_up_to(self, cluster):
        times = {x["keyspace"]: x["saved_up_to"] for x in self.status(cluster)["backups"]}
        return {name: seconds_of(x) if x else 0 for name, x in times.items()}

    def wait_until_applied(self, standby):
        now = time.time()
        wait_until(
            lambda: min(self.saved_up_to(standby).values()) > now,
            WAIT_SECONDS,
            "the standby has all writes",
        )

    def promote(self, standby, *options):
        return standby.covey("restore", self.location, "--promote", *options)

    def change(self, cluster, chance):
        commands = []
        for _ in range(30):
            n, word = chance.randrange(4), chance.choice("abc")
            commands.append(
                chance.choice(
                    [
                        ["INCRBY", f"count{n}", 3],
                        ["SADD", f"set{n}", word],
                        ["SREM", f"set{n}", word],
                        ["HINCRBY", f"hash{n}", word, 2],
                        ["HDEL", f"hash{n}", word],
                        ["EXPIRE", f"hash{n}", 3600],
                        ["PERSIST", f"hash{n}"],
                        ["DEL", f"count{n}"],
                    ]
                )
            )
        self.redis(cluster).run_pipeline(commands)
        for name in "carts", "lww":
            first = chance.randrange(8)
            self.load(cluster, range(first, first + 3), str(chance.random()), name)
            self.done(cluster.covey("--keyspace", name, "delete", f"k{chance.randrange(10)}"))

    def test_leaderless_points_and_their_standby_take_only_the_differences(self):
        primary, standby = self.start_ports(**LEADERLESS), self.start_ports(3, **LEADERLESS)
        self.load(primary, range(10, 2000), "lasting", "carts")
        archiver = self.start_archiver(primary)
        follower = self.start_service(standby, "restore")
        self.wait_until_applied(standby)
        epoch = self.status(standby)["epoch_number"]
        chance, moments = Random(1), []
        for step in range(4):
            if step == 1:
                standby["n3"].kill()
            if step == 2:
                standby["n3"].start()
                self.done(primary.covey("keyspace", "empty", "lww", "--yes"))
            self.change(primary, chance)
            self.wait_until_applied(standby)
            moments.append((time_text(time.time()), self.contents(primary)))
        first, *later = (x["bytes"] for x in archiver.points("carts"))
        self.assertLess(max(later), first / 4)
        self.assertEqual(self.status(standby)["epoch_number"], epoch, "no keyspace was emptied")
        self.assertEqual(self.promote(standby).code, 0)
        self.assertEqual(follower.process.wait(WAIT_SECONDS), 0)
        self.assertEqual(self.contents(standby), moments[-1][1])
        self.assertNotIn("anew", follower.log())
        # Clients can replace and delete what the follower has written.
        for cluster in primary, standby:
            self.change(cluster, Random(2))
        self.assertEqual(*(self.exported(x, "carts") for x in (standby, primary)))
        counts = ["MGET", *(f"count{i}" for i in range(4))]
        self.assertEqual(*(self.redis(x).run(counts) for x in (standby, primary)))
        at, wanted = moments[2]
        for name in LEADERLESS:
            self.done(self.restore_as(primary, f"{name}-copy", "--at", at, source=name))
            self.assertEqual(self.exported(primary, f"{name}-copy"), wanted[name])

    def test_a_new_chain_replaces_the_keys_of_a_standby_without_emptying_it(self):
        primary, standby = self.start_ports(carts={}), self.start_ports()
        names = "default", "carts"
        for name in names:
            self.load(primary, range(20), "old", name)
        redis = self.redis(primary)
        redis.run_pipeline([["RPUSH", x, *range(30_000)] for x in ("kept", "gone")])
        archiver = self.start_archiver(primary)
        follower = self.start_service(standby, "restore")
        redis.run(["SET", "brief", "v", "PX", 4000])
        self.wait_until_applied(standby)
        archiver.stop()
        epoch = self.status(standby)["epoch_number"]
        for name in names:
            self.done(primary.covey("--keyspace", name, "delete", "k1"))
            self.load(primary, range(15, 25), "new", name)
        redis.run(["DEL", "gone"])
        wait_until(lambda: redis.run(["DBSIZE"]) == ":25", WAIT_SECONDS, "the key has expired")
        self.start_archiver(primary, "--full")
        self.wait_until_applied(standby)
        self.assertEqual(self.status(standby)["epoch_number"], epoch, "no keyspace was emptied")
        self.assertNotIn("differs", follower.log())
        self.done(self.promote(standby))
        for name in names:
            self.assertEqual(self.exported(standby, name), self.exported(primary, name))

    def test_a_time_between_rare_scans_is_a_gap_and_status_shows_the_loss(self):
        cluster = self.start_ports(carts={})
        self.assertIn(b"could lose all its data", self.done(cluster.covey("status")))
        self.start_service(cluster, "backup", "--every", "1s", "--scan-every", "1h")

        def is_behind():
            times = self.saved_up_to(cluster)
            # A point stands for three intervals and five seconds.
            return 0 < times["carts"] < times["default"] - 9

        wait_until(is_behind, WAIT_SECONDS, "only the linearizable keyspace is current")
        self.assertRegex(cluster.covey("status").out, b"carts.* could lose the writes of the last")
        self.refused(self.restore_as(cluster, "x", "--at", "0s", source="carts"), 2, "have a gap")
        self.done(self.restore_as(cluster, "x", "--at", "0s", "--accept-earlier", source="carts"))

    def test_a_promotion_has_the_last_backup_or_fails(self):
        primary, standby = self.start_ports(carts={}), self.start_ports()
        archiver = self.start_archiver(primary)
        self.start_service(standby, "restore")
        self.wait_until_applied(standby)
        archiver.stop()
        # Release 0.6.0 wrote such a backup beside the points.
        other = self.directory / "other"
        time.sleep(1)
        name = json.loads(self.done(primary.covey("backup", other, "--json")))["id"]
        (other / name).rename(self.location / name)
        self.refused(self.promote(standby), 2, "is newer than the points", "--accept-earlier")
        self.done(primary.covey("keyspace", "add", "late", "--policy", "linearizable"))
        names = "default", "carts", "late"
        for options in [], ["--full"]:
            for name in names:
                self.load(primary, range(10 + len(options)), "v", name)
            self.done(primary.covey("backup", self.location, *options))
        self.assertNotIn(b"feed", primary.covey("describe").out.partition(b"keyspaces.late")[2])
        self.done(self.promote(standby))
        for name in names:
            self.assertEqual(self.exported(standby, name), self.exported(primary, name))

    def test_a_wiped_standby_is_loaded_again_and_a_promoted_one_is_not(self):
        primary, standby = self.start_ports(carts={}), self.start_ports(carts={})
        names = "default", "carts"
        for name in names:
            self.load(primary, range(10), "v", name)
        self.start_archiver(primary)
        follower = self.start_service(standby, "restore")
        self.wait_until_applied(standby)
        standby["n1"].terminate()
        shutil.rmtree(standby["n1"].data)
        standby.start()
        self.wait_until_applied(standby)
        self.done(self.promote(standby))
        self.assertEqual(follower.process.wait(WAIT_SECONDS), 0)
        for name in names:
            self.assertEqual(self.exported(standby, name), self.exported(primary, name))
            self.done(standby.covey("keyspace", "empty", name, "--yes"))
        self.refused(standby.covey("restore", self.location, "--follow"), 5, "has been promoted")
        self.refused(self.promote(self.start_ports(), "--with-description"), 2, "lost")


if __name__ == "__main__":
    isolate()
    skips.main()
