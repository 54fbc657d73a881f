"""Partitions that merge while they serve, through covey keyspace merge."""

import json

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.partition_cases import KEYS, WAIT_SECONDS, MergeCase, ordered
from tests.harness.programs import REJECTED, USAGE


class SingleNodeTest(MergeCase):
    def test_only_a_small_added_partition_merges(self):
        self.start(1, partitions=2, splits="manual")
        covey = self.cluster.covey
        client = self.connect()
        self.refused(covey("keyspace", "merge", "default"), USAGE, "--partition")
        self.refused(covey("keyspace", "merge", "none", "--partition", 1), REJECTED, "none")
        self.refused(covey("keyspace", "merge", "plain", "--partition", 1), REJECTED, "plain")
        self.refused(self.merge(1), REJECTED, "initial partitions")
        self.refused(self.merge(9), REJECTED, "does not exist")
        self.done(self.split("--slot", 15000))
        self.assertIn(b"merge into partition 1", self.done(self.merge(2, "--dry-run")))
        for fill in (lambda: client.rpush("a", *[bytes(1 << 19)] * 9),
                     lambda: client.sadd("a", *range(20_001))):
            fill()
            self.refused(self.merge(2), REJECTED, "cancelled", "4 MB and 20,000 rows")
            self.assertEqual(self.partitions(), [0, 1, 2])
            self.assertEqual(client.delete("a"), 1)
        self.alter("--feed", "new")
        client.set("a", 1)
        self.refused(self.merge(2), REJECTED, "cancelled", "change feed")
        self.alter("--feed", "off")
        self.assertIn(b"partition 2 is merged", self.done(self.merge(2)))
        self.assertEqual((self.partitions(), client.get("a")), ([0, 1], b"1"))
        self.refused(self.merge(2), REJECTED, "does not exist")

    def test_versions_rise_and_deleted_keys_stay_deleted(self):
        self.start(1, splits="manual")
        client = self.connect()

        def put(key, *options):
            reply = self.done(self.cluster.covey("--json", "put", key, "x", *options))
            return json.loads(reply)["version"]

        client.hset("d", "old", 1)
        versions = [put("a")]
        for _ in range(2):
            self.done(self.split())
            client.delete("d")
            for _ in range(100):
                client.set("a", "busier than the other partition")
            versions.append(put("a"))
            self.done(self.merge(self.partitions()[-1]))
            versions.append(put("a", "--if-version", versions[-1]))
            self.assertEqual(client.keys(), [b"a"])
            client.hset("d", "new", 1)
            self.assertEqual(client.hkeys("d"), [b"new"])
        numbers = [*map(ordered, versions)]
        self.assertEqual(numbers, sorted(set(numbers)))

    def test_readers_of_the_feed_cross_a_split_a_merge_and_a_new_split(self):
        self.start(1, transactions=True, feed="new", **{"feed-retention-s": 5})
        self.check_feed_across_merges()


class ClusterTest(MergeCase):
    def test_all_types_and_transfers_survive_merges_and_a_restart(self):
        self.start(3, transactions=True)
        client = self.connect("n2")
        for _ in range(3):
            self.done(self.split())
        rounds = []

        def write():
            count = len(rounds) + 1
            with client.pipeline(transaction=False) as pipe:
                for x in KEYS:
                    pipe.incr(f"{{{x}}}string").hset(f"{{{x}}}hash", count, count)
                    pipe.rpush(f"{{{x}}}list", count).sadd(f"{{{x}}}set", count)
                    pipe.zadd(f"{{{x}}}zset", {count: count})
                    pipe.xadd(f"{{{x}}}stream", {"n": count}, id=f"{count}-0")
                self.assertEqual(pipe.execute(), [count, 1, count, 1, 1, b"%d-0" % count] * 4)
            rounds.append(None)

        write()
        lasting = [f"{{{x}}}{kind}" for x in KEYS for kind in ("string", "hash", "list")]
        for key in lasting:
            client.expireat(key, 1 << 32)
        waiter = self.open("n3")
        waiter.send(["BLPOP", "{a}queue", "0"])
        end_writes = self.in_background(write)
        transfers, end_transfers = self.start_transfers("n3")
        for position in 2, 1, 1:
            self.wait_for(rounds, 5)
            for x in KEYS:
                client.set(f"{{{x}}}brief", 1, px=3000)
            self.done(self.merge(self.partitions()[position]))
        self.wait_for(transfers, 20)
        end_writes()
        end_transfers()
        client.rpush("{a}queue", "x")
        self.assertEqual(waiter.read(), [b"{a}queue", b"x"])
        self.cluster.kill_all()
        self.cluster.start()
        wait_until(lambda: self.cluster.covey("count").code == 0, WAIT_SECONDS, "leaders")
        self.assertEqual(self.partitions(), [0])
        self.assert_applied_once(transfers)
        client = self.connect()
        numbers = [b"%d" % (i + 1) for i in range(len(rounds))]
        for x in KEYS:
            self.assertEqual(client.get(f"{{{x}}}string"), numbers[-1])
            self.assertEqual(client.hgetall(f"{{{x}}}hash"), dict(zip(numbers, numbers)))
            self.assertEqual(client.lrange(f"{{{x}}}list", 0, -1), numbers)
            self.assertEqual(client.smembers(f"{{{x}}}set"), set(numbers))
            self.assertEqual(client.zrange(f"{{{x}}}zset", 0, -1), numbers)
            self.assertEqual([y[b"n"] for _, y in client.xrange(f"{{{x}}}stream")], numbers)
        self.assertEqual({client.execute_command("EXPIRETIME", x) for x in lasting}, {1 << 32})
        keys = 6 * len(KEYS) + len({x for pair in transfers for x in pair})
        wait_until(lambda: client.dbsize() == keys, WAIT_SECONDS, "the brief keys are deleted")


if __name__ == "__main__":
    skips.main()
