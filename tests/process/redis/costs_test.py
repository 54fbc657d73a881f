"""What commands cost in syncs and requests, and values of the largest size."""

import json
import os
import tempfile
import time

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.linearizable_case import (
    DEFAULT, KEYSPACES, LWW, SHARDED, WAIT_SECONDS, BlockingCase, wait_until_served)
from tests.harness.redis_case import redis

LARGEST = 128 << 20


class SyncsTest(BlockingCase):
    """The bounds leave room for an election, and are far below one sync more per request."""

    def syncs(self):
        return sum(self.cluster.statistic(x, "flusher.flushes") for x in self.ports) / self.size

    def test_a_write_without_effect_is_not_synced(self):
        client = self.client("n2")
        client.set("lock", "owner")
        before = self.syncs()
        for _ in range(100):
            self.assertIsNone(client.rpop("absent"))
            self.assertIsNone(client.set("lock", "other", nx=True))
            self.assertEqual(client.delete("absent"), 0)
            self.assertEqual(client.eval("return 1", 0), 1)
        self.assertLess(self.syncs() - before, 40)

    def test_a_job_for_a_blocked_client_takes_two_syncs(self):
        waiters = [self.block("n1", "BLPOP jobs 0") for _ in range(5)]
        client = self.client("n2")
        before = self.syncs()
        for i in range(100):
            client.rpush("jobs", i)
            self.assertEqual(waiters[i % 5].read(), [b"jobs", b"%d" % i])
            waiters[i % 5] = self.block("n1", "BLPOP jobs 0")
        self.assertLess(self.syncs() - before, 250)

    def test_many_waiters_are_served_together_and_in_order(self):
        waiters = [self.block("n3", "BLPOP burst 0") for _ in range(200)]
        before = self.syncs()
        self.client("n2").rpush("burst", *range(200))
        self.assertEqual([int(x.read()[1]) for x in waiters], list(range(200)))
        self.assertLess(self.syncs() - before, 40)


class DeletionTest(BlockingCase):
    def wait_for_usage(self, least, most):
        def is_within():
            listed = json.loads(self.done(self.cluster.covey("keyspace", "list", "--json")))
            usage = next(x["usage"] for x in listed["keyspaces"] if x["name"] == "default")
            return least < usage["bytes"] < most

        wait_until(is_within, WAIT_SECONDS, f"the keyspace has {least} to {most} bytes")

    def test_a_deleted_collection_is_not_logged_row_by_row(self):
        client = self.client()
        for key, length in ("before", 1000), ("large", 100_000), ("after", 1000):
            for first in range(0, length, 1000):
                client.rpush(key, *(f"{i:050}" for i in range(first, first + 1000)))
        self.wait_for_usage(5_000_000, 20_000_000)
        before = self.cluster.statistic("n1", "engine.log_written_bytes")
        client.delete("large")
        self.wait_for_usage(100_000, 300_000)
        # The keys of the rows alone have 2 MB.
        self.assertLess(self.cluster.statistic("n1", "engine.log_written_bytes") - before, 1 << 20)
        self.cluster.kill_all()
        self.cluster.start()
        wait_until_served(self.ports["n2"])
        client = self.client("n2")
        self.assertEqual(sorted(client.keys()), ["after", "before"])
        for key in "before", "after":
            self.assertEqual(client.lrange(key, 0, -1), [f"{i:050}" for i in range(1000)])


class BulkTest(BlockingCase):
    def covey(self, keyspace, *arguments, stdin=b""):
        return self.cluster.covey("--keyspace", keyspace, *arguments, stdin=stdin)

    def puts(self):
        return sum(self.cluster.statistic(x, "requests.puts") for x in self.ports)

    def test_import_and_restore_send_many_keys_in_a_request(self):
        expires_at_ms = int(time.time() + 3600) * 1000
        records = [{"key": f"k{i}", "value": f"v{i}"} for i in range(10_000)]
        records[5000]["expires_at_ms"] = expires_at_ms
        records.append({"key": "k9999", "value": "later"})
        before = self.puts()
        lines = "".join(json.dumps(x) + "\n" for x in records).encode()
        self.done(self.covey("sharded", "import", "-", stdin=lines))
        client = self.client(database=SHARDED)
        with tempfile.TemporaryDirectory() as folder:
            self.done(self.covey("sharded", "backup", folder))
            client.flushdb()
            self.done(self.covey("sharded", "restore", folder))
        self.assertLess(self.puts() - before, 5000)
        self.assertEqual(client.dbsize(), 10_000)
        self.assertEqual([client.get(x) for x in ("k0", "k777", "k9999")], ["v0", "v777", "later"])
        self.assertEqual(client.execute_command("PEXPIRETIME", "k5000"), expires_at_ms)
        self.assertEqual(client.ttl("k5001"), -1)

    def test_a_refused_key_is_named_and_its_neighbours_are_stored(self):
        keys = [f"k{i}" for i in range(2000)]
        keys[1000] = "long" * 20_000
        lines = "".join(json.dumps({"key": x, "value": "v"}) + "\n" for x in keys).encode()
        outcome = self.covey("default", "import", "-", stdin=lines)
        self.assertNotEqual(outcome.code, 0)
        self.assertIn("line 1001", outcome.err)
        self.assertEqual(self.client().dbsize(), 1999)


class LargestValueTest(BlockingCase):
    size = 1
    knobs = {"limits.value-bytes": LARGEST}

    def test_a_restore_brings_the_limit_that_its_values_need(self):
        client = redis.Redis("127.0.0.1", self.ports["n1"], DEFAULT, socket_timeout=120)
        self.addCleanup(client.close)
        client.flushdb()
        client.set("string", b"x" * (40 << 20))
        other = self.start_cluster(1, {"default": KEYSPACES["default"]})
        options = "--timeout-ms", "60000"
        with tempfile.TemporaryDirectory() as folder:
            self.done(self.cluster.covey(*options, "backup", folder, "--rate", "9999"))
            self.done(other.covey(*options, "restore", folder))
        value = self.done(other.covey(*options, "get", "string"))
        self.assertEqual(len(value), 40 << 20)
        self.assertNotIn("not reading its responses", other["n1"].log_text())

    def test_the_largest_values_are_stored_read_and_restored(self):
        client = redis.Redis("127.0.0.1", self.ports["n1"], DEFAULT, socket_timeout=120)
        self.addCleanup(client.close)
        value = os.urandom(1 << 20) * (LARGEST >> 20)
        client.set("string", value)
        client.hset("hash", mapping={"large": value, "small": "v"})
        with self.fails("limits.value-bytes"):
            client.set("string", value + b"x")
        with self.fails("linearizable"):
            self.client(database=LWW).set("string", "x" * (17 << 20))
        options = "--keyspace", "default", "--timeout-ms", "60000"
        with tempfile.TemporaryDirectory() as folder:
            self.done(self.cluster.covey(*options, "backup", folder, "--rate", "9999"))
            client.flushdb()
            self.done(self.cluster.covey(*options, "restore", folder))
        self.assertEqual(client.strlen("string"), LARGEST)
        self.assertEqual(client.hstrlen("hash", "large"), LARGEST)
        self.assertTrue(client.get("string") == value)
        self.assertTrue(client.hget("hash", "large") == value)


if __name__ == "__main__":
    skips.main()
