"""The change feed, through covey changes."""

import json
import shutil
import signal
import threading
from typing import Any

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.partition_cases import WAIT_SECONDS, FeedCase
from tests.harness.redis_case import redis


def brief(records):
    return [(x["change"], x.get("key"), x.get("old_value"), x.get("value")) for x in records]


class SingleNodeTest(FeedCase):
    def test_changes_of_all_kinds_are_printed(self):
        self.start(1)
        client = self.connect()
        client.set("before", 0)
        self.refused(self.cluster.covey("changes"), 5, "keyspace alter default --feed new")
        self.alter("--feed", "both")
        self.done(self.cluster.covey("put", "a", "1"))
        client.incr("a")
        client.rpush("list", "x")
        client.set(b"\xff", b"\xfe", px=1)
        wait_until(lambda: len(self.changes()) == 5, WAIT_SECONDS, "the expiry is recorded")
        client.delete("before")
        client.flushdb()
        records = self.changes()
        self.assertEqual(
            brief(records),
            [
                ("write", "a", None, "1"),
                ("write", "a", "1", "2"),
                ("write", "list", None, None),
                ("write", None, None, None),
                ("expiry", None, None, None),
                ("delete", "before", "0", None),
                ("flush", None, None, None),
            ],
        )
        self.assertEqual([x["created"] for x in records[:2]], [True, False])
        self.assertEqual((records[2]["type"], records[2]["command"]), ("list", "rpush"))
        self.assertEqual((records[4]["key64"], records[4]["old_value64"]), ("/w==", "/g=="))
        self.assertEqual((records[6]["first_slot"], records[6]["last_slot"]), (0, 16383))
        self.assertEqual(brief(self.changes("--key", "a")), brief([*records[:2], records[6]]))
        self.assertEqual(self.changes("--prefix", "li"), [records[2], records[6]])
        self.assertEqual(self.changes("--from", "now"), [])
        client.xgroup_create("stream", "group", mkstream=True)
        client.xgroup_createconsumer("stream", "group", "consumer")
        self.assertEqual([x["command"] for x in self.changes("--prefix", "stream")[1:]],
                         ["xgroup|create", "xgroup|createconsumer"])

    def test_a_cursor_file_resumes_until_the_feed_loses_its_place(self):
        self.start(1, feed="new", partitions=4, **{"hash-tags": True})
        client = self.connect()
        client.set("old", 0)
        self.assertEqual(self.resume("--from", "now"), [])
        for i in range(20):
            client.set(f"k{i}", i)
        self.cluster["n1"].kill()
        self.cluster.start()
        self.cursor.write_bytes(b"\xef\xbb\xbf" + self.cursor.read_bytes().strip() + b"\r\n")
        self.assertCountEqual([x["value"] for x in self.resume()], map(str, range(20)))
        self.assertEqual(self.resume(), [])

        def read():
            return self.cluster.covey("changes", "--cursor-file", self.cursor)

        self.alter("--feed-retention-s", 1)
        self.done(self.cluster.covey("put", "missed", "1"))
        wait_until(lambda: not self.changes(), WAIT_SECONDS, "the feed is trimmed")
        self.refused(read(), 5, "cursor_lost", "--from scan")
        self.alter("--feed-retention-s", "1d")
        self.cursor.unlink()
        self.assertEqual({x["change"] for x in self.resume("--from", "scan")}, {"existing"})
        self.done(self.cluster.covey("keyspace", "empty", "default", "--yes"))
        self.refused(read(), 5, "cursor_lost")
        self.cursor.unlink()
        self.resume("--key", "a")
        self.refused(read(), 5, "another key or prefix")
        for text in b"0-16384", b"5-1:2.3", b"0-16384:2.3,", b"\xff\xfe0\0", b"9" * 10**6:
            self.cursor.write_bytes(text)
            self.refused(read(), 5, "malformed")
            self.assertEqual(self.cursor.read_bytes(), text)

    def test_settings_are_checked_and_restored_with_a_backup(self):
        self.start(1)
        covey = self.cluster.covey
        self.refused(covey("keyspace", "alter", "plain", "--feed", "new"), 5, "linearizable")
        self.refused(covey("--keyspace", "plain", "changes"), 5, "linearizable")
        self.refused(covey("keyspace", "alter", "default", "--feed-mb", 5), 5, "feed is off")
        self.alter("--feed", "keys", "--feed-mb", 5, "--feed-retention-s", "2h")
        self.done(covey("put", "a", "1"))
        backups = self.cluster.home / "backups"
        self.done(covey("--keyspace", "default", "backup", backups))
        self.done(covey("--keyspace", "default", "restore", backups, "--as", "copy"))
        listed = json.loads(self.done(covey("keyspace", "list", "--json")))["keyspaces"]
        copy = next(x for x in listed if x["name"] == "copy")
        self.assertEqual([copy[x] for x in ("feed", "feed_mb", "feed_retention_s")],
                         ["keys", 5, 7200])
        self.assertEqual(brief(self.changes("--keyspace", "copy")), [("write", "a", None, None)])
        self.resume()
        wrong = covey("--keyspace", "copy", "changes", "--cursor-file", self.cursor)
        self.refused(wrong, 5, "cursor_lost")

    def test_the_default_size_limit_applies_only_on_a_nearly_full_disk(self):
        self.start(1, feed="both", partitions=1)
        client = self.connect()
        client.set("first", 0)
        for number in range(650):
            client.set("large", bytes([number % 256]) * 900_000)
        self.assertEqual(len(self.changes("--key", "first")), 1)
        node = self.cluster["n1"]
        node.terminate()
        node.knobs["storage.min-free-mb"] = (shutil.disk_usage(node.data).free >> 20) * 19 // 20
        node.start()
        wait_until(lambda: self.cluster.covey("changes", "--key", "first")[:2] == (0, b""),
                   3 * WAIT_SECONDS, "the oldest record is trimmed")


class ClusterTest(FeedCase):
    def test_followers_miss_nothing_while_nodes_are_killed_and_paused(self):
        self.start(3, feed="both", partitions=4, **{"hash-tags": True})
        keys = [f"counter{i}" for i in range(12)]
        stop = threading.Event()
        successes = [0]

        def count():
            client = self.connect("n3")
            while not stop.is_set():
                try:
                    client.incr(keys[successes[0] % len(keys)])
                    successes[0] += 1
                except redis.RedisError:
                    stop.wait(0.05)

        def wait_for_writes():
            goal = successes[0] + 200
            wait_until(lambda: successes[0] >= goal, WAIT_SECONDS, "writes succeed")

        writer = threading.Thread(target=count)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(stop.set)
        wait_for_writes()
        first, before_restart = self.follow("first", "--from", "scan", "--cursor-file", self.cursor)
        _, from_oldest = self.follow("oldest")
        wait_until(self.cursor.exists, WAIT_SECONDS, "the scan has ended")
        self.cluster["n1"].kill()
        wait_for_writes()
        first.send_signal(signal.SIGTERM)
        self.assertEqual(first.wait(WAIT_SECONDS), 0)
        self.cluster["n1"].start()
        self.cluster.wait_until_whole()
        _, after_restart = self.follow("second", "--cursor-file", self.cursor)
        self.cluster["n2"].freeze()
        wait_for_writes()
        self.cluster["n2"].thaw()
        wait_for_writes()
        stop.set()
        writer.join()
        client = self.connect("n3")
        final = {key: str(client.incr(key)) for key in keys}

        def replay(records):
            copy: dict[str, Any] = {}
            for x in records:
                self.assertEqual(x.get("old_value"), copy.get(x["key"]), x)
                copy[x["key"]] = x["value"]
            return copy

        def has_caught_up(records):
            copy = replay(records)
            return all(int(copy.get(key, 0)) >= int(final[key]) for key in keys)

        wait_until(lambda: has_caught_up(from_oldest()), WAIT_SECONDS, "the follower catches up")
        wait_until(
            lambda: has_caught_up(before_restart() + after_restart()),
            WAIT_SECONDS,
            "the restarted follower catches up",
        )
        self.assertEqual(sum(x["change"] == "existing" for x in before_restart()), len(keys))


if __name__ == "__main__":
    skips.main()
