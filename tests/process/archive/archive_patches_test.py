"""A point of a large collection has only its changed elements, also for a standby."""

import json
from random import Random

from tests.harness import skips
from tests.harness.archive import WAIT_SECONDS, ArchiveCase
from tests.harness.cluster import wait_until
from tests.harness.loopback import isolate

# More than two parts.
SIZE = 9000


class Changes:
    """Seeded commands for one large collection of each type."""

    def __init__(self, seed):
        self.random, self.last_id = Random(seed), 0

    def text(self):
        return self.random.randbytes(20).hex()

    def name(self):
        return f"m{self.random.randrange(2 * SIZE)}"

    def entries(self, count, *trim):
        first, self.last_id = self.last_id + 1, self.last_id + count
        ids = range(first, self.last_id + 1)
        return [["XADD", "stream", *trim, f"{i}-0", "job", self.text()] for i in ids]

    def initial(self):
        names = [f"m{i}" for i in range(SIZE)]
        return [
            ["RPUSH", "list", *(self.text() for _ in names)],
            ["SADD", "set", *names],
            ["HSET", "hash", *(x for name in names for x in (name, self.text()))],
            ["ZADD", "zset", *(x for name in names for x in (self.random.random(), name))],
            *self.entries(SIZE),
            ["XGROUP", "CREATE", "stream", "group", 0],
        ]

    def small(self):
        number = self.random.randrange
        entry = f"{self.last_id - number(SIZE)}-0"
        return self.random.choice([
            lambda: [["RPUSH", "list", self.text()], ["LPOP", "list"]],
            lambda: [["LPUSH", "list", self.text(), self.text()], ["RPOP", "list"]],
            lambda: [["LSET", "list", number(1000), self.text()], ["LTRIM", "list", 2, -2]],
            lambda: [["LMOVE", "list", "list", "LEFT", "RIGHT"]],
            lambda: [["RPUSH", "list", "x", self.text()], ["LREM", "list", -1, "x"]],
            lambda: [["SADD", "set", self.name()], ["SPOP", "set"]],
            lambda: [["HSET", "hash", self.name(), self.text()], ["HDEL", "hash", self.name()]],
            lambda: [["ZINCRBY", "zset", 0.5, self.name()], ["ZPOPMIN", "zset"]],
            lambda: self.entries(2, "MAXLEN", SIZE),
            lambda: [["XDEL", "stream", entry], ["XACK", "stream", "group", entry]],
            lambda: [["XREADGROUP", "GROUP", "group", "c", "COUNT", 2, "STREAMS", "stream", ">"]],
            lambda: [["EXPIRE", self.random.choice(["list", "hash", "stream"]), 10_000]],
        ])()

    def large(self, number):
        """Each needs a patch of several pieces, or replaces a collection."""
        return [
            lambda: [["RPUSH", "list", *(self.text() for _ in range(5000))], ["LPOP", "list", 99]],
            lambda: [["HDEL", "hash", *(self.name() for _ in range(6000))]],
            lambda: [["ZADD", "zset", *(x for _ in range(6000) for x in (number, self.name()))]],
            lambda: self.entries(5000, "MAXLEN", SIZE),
            lambda: [["XREADGROUP", "GROUP", "group", "d", "STREAMS", "stream", ">"]],
            lambda: [["LINSERT", "list", "BEFORE", "no", "x"], ["LPUSH", "list", *"ab" * 3000]],
            lambda: [["RENAME", "set", "{set}2"], ["RENAME", "{set}2", "set"]],
            lambda: [["XGROUP", "DESTROY", "stream", "group"]]
            + [["XGROUP", "CREATE", "stream", "group", 0]],
        ][number % 8]()


class PatchesTest(ArchiveCase):
    def run_all(self, cluster, commands):
        redis = self.redis(cluster)
        for first in range(0, len(commands), 500):
            replies = redis.run_pipeline(commands[first:first + 500])
            self.assertEqual([x for x in replies if str(x).startswith("-")], [])

    def test_a_point_costs_what_changed(self):
        cluster, standby, changes = self.start_ports(), self.start_ports(), Changes(1)
        self.run_all(cluster, changes.initial())
        archiver = self.start_archiver(cluster)
        follower = self.start_service(standby, "restore")
        self.wait_for_standby(follower, archiver, "default")
        first, puts = archiver.points()[0], standby.statistic("n1", "requests.puts")
        self.run_all(cluster, [x for _ in range(40) for x in changes.small()])
        self.archived_time(cluster)
        later = archiver.points()[1:]
        for figure in "bytes", "bytes_read":
            self.assertLess(sum(x[figure] for x in later), first[figure] / 50)
        self.wait_for_standby(follower, archiver, "default")
        self.assertLessEqual(standby.statistic("n1", "requests.puts") - puts, 5 * len(later))
        self.done(standby.covey("restore", self.location, "--promote"))
        self.assertTrue(self.exported(standby) == self.exported(cluster))

    def test_points_merged_points_and_a_killed_standby_equal_the_cluster(self):
        cluster, standby, changes = self.start_ports(), self.start_ports(), Changes(2)
        self.run_all(cluster, changes.initial())
        archiver = self.start_archiver(cluster, "--compare-every", "4s")
        follower = self.start_service(standby, "restore")
        self.wait_for_standby(follower, archiver, "default")
        moments = []
        for number in range(40):
            commands = [x for _ in range(15) for x in changes.small()]
            self.run_all(cluster, commands + ([] if number % 4 else changes.large(number // 4)))
            taken = json.loads(self.done(cluster.covey("backup", self.location, "--json")))
            if number % 13 == 0:
                moments.append((taken["id"], self.exported(cluster)))
                follower.kill()
                follower.start()
        series = self.location / "points/keyspace-default"
        wait_until(lambda: any(series.glob("*/*.merged.json")), WAIT_SECONDS, "points are merged")
        archiver.stop()
        self.assertNotIn("the check of", archiver.log())
        self.done(cluster.covey("verify", self.location))
        self.done(standby.covey("restore", self.location, "--promote"))
        self.assertNotIn("anew", follower.log())
        self.assertTrue(self.exported(standby) == moments[-1][1])
        # The last restore reads the points that the damaged merged point was made of.
        for number, (at, data) in enumerate([*moments, moments[-1]]):
            if number == len(moments):
                merged = json.loads(min(series.glob("*/*.merged.json")).read_text())
                (file,) = series.glob("*/" + merged["keyspaces"][0]["files"][0]["name"])
                file.write_bytes(file.read_bytes()[:-9] + b"damaged!!")
            restored = self.restore_as(cluster, f"copy{number}", "--at", at)
            self.done(restored)
            self.assertTrue(self.exported(cluster, f"copy{number}") == data, number)
        self.assertIn("reading the points that it was made of", restored.err)


if __name__ == "__main__":
    isolate()
    skips.main()
