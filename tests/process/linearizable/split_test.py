"""Partitions that split while they serve, through covey keyspace split."""

import json
import shutil
import threading
from typing import Any

from tests.harness import skips
from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.partition_cases import WAIT_SECONDS, SplitCase
from tests.harness.redis_case import redis


class SingleNodeTest(SplitCase):
    def test_a_keyspace_must_allow_splits(self):
        self.start(1)
        covey = self.cluster.covey
        self.refused(self.split(), 5, "alter default --splits manual")
        self.refused(covey("keyspace", "alter", "default", "--splits", "manual"), 5, "convert")
        self.refused(covey("keyspace", "split", "plain"), 5, "not linearizable")
        self.done(covey("put", "a", "1"))
        self.done(covey("keyspace", "convert", "default", "copy", "--splits", "manual"))
        self.assertIn(b"slot 8192", self.done(covey("keyspace", "split", "copy", "--dry-run")))
        self.assertEqual(self.keyspace("copy")["partitions"], 1)
        self.assertIn(b"slots 8192 to 16383", self.done(covey("keyspace", "split", "copy")))
        self.assertEqual(self.done(covey("--keyspace", "copy", "get", "a")).strip(), b"1")
        self.refused(covey("keyspace", "split", "copy", "--slot", 8192), 5, "8193 to 16383")
        self.refused(covey("keyspace", "split", "copy", "--partition", 9), 5, "does not exist")
        self.refused(covey("keyspace", "alter", "copy", "--splits", "off"), 5, "turned off")
        self.done(covey("keyspace", "empty", "copy", "--yes"))
        self.assertEqual([self.keyspace("copy")[x] for x in ("partitions", "splits")],
                         [1, "manual"])

    def test_data_of_all_types_survives_splits_a_restart_and_a_backup(self):
        self.start(1, **{"hash-tags": True})
        client = self.connect()
        for i in range(100):
            client.set(f"string{i}", i, ex=10_000)
            client.hset(f"hash{i}", mapping={str(j): j for j in range(i + 1)})
            client.rpush(f"list{i}", *range(i + 1))
            client.zadd(f"sorted{i}", {"x": i})
            client.xadd(f"stream{i}", {"x": i})
        popped = []
        waiter = threading.Thread(target=lambda: popped.append(self.connect().blpop("a", 100)))
        waiter.start()
        self.addCleanup(waiter.join)
        wait_until(lambda: client.info("clients")["blocked_clients"], WAIT_SECONDS, "it blocks")
        self.alter("--splits", "manual")
        with self.assertRaisesRegex(redis.ResponseError, "dbsize cannot be part"):
            client.pipeline().dbsize().execute()
        for options in [], ["--slot", 5000], ["--partition", 1]:
            self.done(self.split(*options))
        self.assertEqual(self.first_slots(), [0, 5000, 8192, 12288])
        client.rpush("a", "x")
        waiter.join()
        self.assertEqual(popped, [(b"a", b"x")])
        self.cluster["n1"].kill()
        self.cluster.start()
        client = self.connect()
        wait_until(lambda: self.cluster.covey("count").code == 0, WAIT_SECONDS, "leaders")
        for i in range(100):
            self.assertGreater(client.ttl(f"string{i}"), 0)
            sizes = client.hlen(f"hash{i}"), len(client.lrange(f"list{i}", 0, -1))
            self.assertEqual(sizes, (i + 1, i + 1))
            self.assertEqual(client.zscore(f"sorted{i}", "x"), i)
            self.assertEqual(len(client.xrange(f"stream{i}")), 1)
        self.assertEqual((client.dbsize(), len(list(client.scan_iter()))), (500, 500))
        self.assertEqual([x[0] for x in client.execute_command("cluster", "slots")],
                         self.first_slots())
        covey = self.cluster.covey
        backups = self.cluster.home / "backups"
        self.done(covey("--keyspace", "default", "backup", backups))
        self.done(covey("--keyspace", "default", "restore", backups, "--as", "copy"))
        self.assertEqual(self.keyspace("copy")["splits"], "manual")
        self.assertEqual(self.done(covey("--keyspace", "copy", "count")).strip(), b"500")
        client.flushdb()
        self.assertEqual((client.dbsize(), client.keys()), (0, []))

    def test_readers_of_the_feed_cross_splits(self):
        self.start(1, splits="manual", feed="new")
        client = self.connect()
        keys = ["a", "b", *(f"k{i}" for i in range(10))]
        by_key = ["--key", "a", "--cursor-file", self.cluster.home / "key.txt"]
        self.assertEqual(self.resume("--from", "now") + self.changes(*by_key), [])
        for options in [], ["--slot", 15000], ["--slot", 16000], ["--slot", 100]:
            for key in keys:
                client.incr(key)
            self.done(self.split(*options))
        for key in keys:
            client.incr(key)

        def values(records, key):
            return [int(x["value"]) for x in records if x["key"] == key]

        for records in self.resume(), self.changes():
            for key in keys:
                self.assertEqual(values(records, key), [1, 2, 3, 4, 5])
        for records in self.changes(*by_key), self.changes("--key", "a"):
            self.assertEqual([x["value"] for x in records], list("12345"))
        self.assertEqual(self.resume() + self.changes(*by_key), [])
        self.assertCountEqual([x["key"] for x in self.changes("--from", "scan")], keys)
        self.assertEqual(values(self.changes("--from", "scan", "--key", "a"), "a"), [5])


class ClusterTest(SplitCase):
    def test_pipelines_and_followers_keep_their_order_while_partitions_split(self):
        self.start(3, splits="manual", feed="new")
        client = self.connect("n2")
        self.fill(client, 5)
        counts = dict.fromkeys((f"counter{i}" for i in range(16)), 0)
        _, followed = self.follow("all", "--prefix", "counter")

        def count():
            with client.pipeline(transaction=False) as pipe:
                order = list(counts) * 8
                for key in order:
                    pipe.incr(key)
                for key, value in zip(order, pipe.execute()):
                    counts[key] += 1
                    self.assertEqual(value, counts[key])

        count()
        other = self.connect("n3")
        ends = [self.in_background(count),
                self.in_background(lambda: self.assertEqual(other.dbsize(), 516))]
        for _ in range(5):
            self.done(self.split())
        for end in ends:
            end()
        self.assertEqual(len(self.first_slots()), 6)
        total = sum(counts.values())
        wait_until(lambda: len(followed()) >= total, WAIT_SECONDS, "the follower catches up")
        seen: dict[str, Any] = dict.fromkeys(counts, 0)
        for x in followed():
            seen[x["key"]] += 1
            self.assertEqual(int(x["value"]), seen[x["key"]])
        self.assertEqual(seen, counts)

    def test_partitions_split_by_themselves_as_they_grow(self):
        self.start(3, splits="auto", **{"split-mb": 2})
        client = self.connect()
        self.fill(client, 10)
        wait_until(lambda: len(self.first_slots()) >= 4, WAIT_SECONDS, "the size splits it")
        self.alter("--splits", "manual")
        self.wait_for_split()
        self.assertEqual(client.dbsize(), 1000)

    def test_load_splits_a_partition_between_its_busy_keys(self):
        self.start(3, splits="auto", **{"split-ops": 1})
        client = self.connect()
        end = self.in_background(lambda: (client.incr("a"), client.incr("b")))
        wait_until(lambda: len(self.first_slots()) > 1, WAIT_SECONDS, "the load splits it")
        end()
        self.assertEqual(self.first_slots(), [0, 15495])
        self.assertEqual(client.get("a"), client.get("b"))

    def test_backups_are_complete_and_a_new_node_gets_replicas_while_partitions_split(self):
        self.start(3, splits="manual")
        covey = self.cluster.covey
        self.fill(self.connect(), 5)
        backups = self.cluster.home / "backups"
        backups.mkdir()
        for name in "first", "second", "third":
            self.done(self.split("--no-wait"))
            self.done(covey("--keyspace", "default", "backup", backups / name))
            self.wait_for_split()
        self.done(self.split("--no-wait"))
        self.cluster.add_joiner("n4", **{"redis.port": PORT_POOL.take()}).start()
        self.cluster.wait_until_whole()
        self.wait_for_split()
        self.done(self.split())

        def voters():
            partitions = json.loads(covey("status", "--json").out)["partitions"]
            return {name for x in partitions for name in x["voters"]}

        wait_until(lambda: "n4" in voters(), WAIT_SECONDS, "n4 gets a replica")
        self.assertEqual(self.connect().dbsize(), 500)
        for name in "first", "second", "third":
            self.done(covey("--keyspace", "default", "restore", backups / name, "--as", name))
            self.assertEqual(self.done(covey("--keyspace", name, "count")).strip(), b"500")

    def test_a_split_shows_progress_is_cancelled_and_survives_its_leader(self):
        self.start(3, splits="manual")
        covey = self.cluster.covey
        self.fill(self.connect(), 60)
        self.done(covey("moves", "--rate", 1))

        def source():
            return json.loads(covey("status", "--json").out)["partitions"][0]

        def begin():
            self.done(self.split("--no-wait"))
            wait_until(lambda: source()["split_bytes"] > 0, WAIT_SECONDS, "the copy begins")

        begin()
        self.assertIn(b"default/0: splitting at slot 8192", covey("status").out)
        self.refused(self.split(), 5, "already splitting")
        self.done(covey("keyspace", "cancel", "default"))
        self.wait_for_split()
        self.assertEqual(self.first_slots(), [0])
        wait_until(lambda: source()["split_bytes"] == 0, WAIT_SECONDS, "the copy is dropped")
        begin()
        leader = source()["leader"]
        self.via = "n2" if leader == "n1" else "n1"
        self.cluster[leader].kill()
        wait_until(lambda: (self.keyspace()["split"] or {"restarts": 1})["restarts"], WAIT_SECONDS,
                   "the copy restarts")
        covey("moves", "--rate", 100, via=self.via)
        self.wait_for_split()
        self.assertEqual(self.first_slots(), [0, 8192])
        self.cluster[leader].start()
        self.cluster.wait_until_whole()
        wait_until(lambda: covey("count").out.strip() == b"6000", WAIT_SECONDS, "all keys count")


class DiskSpaceTest(SplitCase):
    def test_a_split_waits_until_each_replica_has_room(self):
        self.start(3, splits="manual")
        self.fill(self.connect(), 2)
        node = self.cluster["n3"]

        def restart(reserve_mb):
            node.terminate()
            node.knobs["storage.min-free-mb"] = reserve_mb
            node.start()
            self.cluster.wait_until_whole()

        def status(via="n1"):
            return self.done(self.cluster.covey("status", via=via)).decode()

        def is_cancelled_for_room():
            """Only the leader knows the reason, and the restart may still move the leader."""
            cancelled = self.split()
            self.assertEqual(cancelled.code, 5, cancelled)
            return "n3 has 0 MB above its reserve" in cancelled.err

        restart(shutil.disk_usage(node.data).free * 7 // 5 >> 20)
        for name in self.cluster.nodes:
            wait_until(lambda: "disk full" in status(name), WAIT_SECONDS, "gossip brings the room")
        self.alter("--splits", "auto", "--split-mb", 1)
        wait_until(lambda: "the split waits" in status(), WAIT_SECONDS, "the status says why")
        wait_until(is_cancelled_for_room, WAIT_SECONDS, "the command says why")
        self.assertEqual(self.first_slots(), [0])
        self.alter("--splits", "manual")
        restart(1)
        wait_until(lambda: self.split().code == 0, WAIT_SECONDS, "the split fits")


if __name__ == "__main__":
    skips.main()
