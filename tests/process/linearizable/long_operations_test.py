"""Long scripts and transactions, and large strings, in linearizable keyspaces."""

import json
import pathlib
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.linearizable_case import (
    DEFAULT,
    ENDLESS_SCRIPT,
    SHARDED,
    WAIT_SECONDS,
    LinearizableCase,
)
from tests.harness.redis_case import reply_or_error
from tests.harness.resp import Connection

BACKLOG = 100_000
# The steps with which a queue moves all its delayed jobs at once.
MOVE_DUE_JOBS = """
    local jobs = redis.call('zrangebyscore', KEYS[1], '-inf', ARGV[1])
    redis.call('zremrangebyrank', KEYS[1], 0, #jobs - 1)
    for i = 1, #jobs, 100 do
      redis.call('rpush', KEYS[2], unpack(jobs, i, math.min(i + 99, #jobs)))
    end
    return jobs"""


class LongCase(LinearizableCase):
    def setUp(self) -> None:
        for database in SHARDED, DEFAULT:
            self.client(database=database).flushdb()

    def total(self, statistic: str) -> int:
        return sum(int(self.cluster.statistic(name, statistic)) for name in self.ports)


class ClusterTest(LongCase):
    knobs = {"limits.operation-cpu-ms": 30_000}

    def test_a_running_script_blocks_only_writes_to_its_partition_and_can_be_killed(self) -> None:
        with self.fails("NOTBUSY"):
            self.client().script_kill()
        self.client().set("stored", "v")
        with ThreadPoolExecutor() as pool:
            script = pool.submit(reply_or_error, self.client("n1"), "EVAL", ENDLESS_SCRIPT, 0)
            # Longer than the default timeout of a request.
            end = time.monotonic() + 6
            time.sleep(0.5)
            waiting = pool.submit(self.client("n3").getdel, "stored")
            others = [self.client(name, SHARDED) for name in self.ports]
            while time.monotonic() < end:
                for client in others:
                    self.assertTrue(client.ping() and client.set(str(time.monotonic()), "v"))
                time.sleep(0.05)
            for name in self.ports:
                self.assertEqual(self.client(name).mget("stored", "absent"), ["v", None])
            self.assertFalse(script.done() or waiting.done())
            wait_until(lambda: reply_or_error(others[1], "SCRIPT KILL") is True, 20, "the kill")
            self.assertIn("Script killed by user", str(script.result()))
            self.assertEqual(waiting.result(), "v")
        self.assertEqual(self.client().keys(), [])
        wait_until(lambda: self.total("raft.long_operations") > 0, WAIT_SECONDS, "it is counted")

    def test_a_client_that_begins_to_track_beside_a_long_write_keeps_no_old_value(self) -> None:
        self.client().set("k", "old")
        script = "for i = 1, 1e8 do end return redis.call('set', 'k', 'new')"
        with ThreadPoolExecutor() as pool, Connection(self.ports["n2"], WAIT_SECONDS) as tracker:
            written = pool.submit(self.client("n1").eval, script, 0)
            time.sleep(0.1)
            tracker.run_pipeline([["HELLO", 3], ["SELECT", DEFAULT]])
            self.assertEqual(tracker.run(["CLIENT", "TRACKING", "ON"]), "+OK")
            value = tracker.run(["GET", "k"])
            written.result()
            if value == b"old":
                self.assertIn("invalidate", str(tracker.read()))

    def test_one_script_moves_a_backlog_of_similar_jobs(self) -> None:
        client = self.client()
        jobs = [json.dumps({"class": "Mail", "id": i, "text": "x" * 300}) for i in range(BACKLOG)]
        for i in range(0, BACKLOG, 1000):
            client.zadd("delayed", dict(zip(jobs[i : i + 1000], range(i, i + 1000))))
        moved = reply_or_error(client, "EVAL", MOVE_DUE_JOBS, 2, "delayed", "queue", BACKLOG)
        # On a busy machine the leader may change, and such a large reply is then lost.
        self.assertTrue(moved == jobs or "UNKNOWN" in str(moved)[:20], str(moved)[:200])
        wait_until(lambda: reply_or_error(client, "LLEN", "queue") == BACKLOG, 60, "the move")
        other = self.client("n2")
        self.assertEqual(other.exists("delayed"), 0)
        self.assertEqual(other.lrange("queue", -2, -1), jobs[-2:])

    def test_a_transaction_sends_each_script_once(self) -> None:
        client = self.client("n2")
        # 3,000 copies would exceed the limit of a request.
        comment = f"--{'x' * 50_000}\n"
        names = [client.script_load(f"{comment}return redis.call('incr', '{x}')") for x in "ab"]
        block = client.pipeline()
        for i in range(3_000):
            block.evalsha(names[i % 2], 0)
        block.evalsha("0" * 40, 0).evalsha("0" * 40, 0).evalsha(names[0], 0)
        *counts, unknown, again, last = block.execute(raise_on_error=False)
        self.assertEqual(counts, [i // 2 + 1 for i in range(3_000)])
        self.assertEqual([str(x)[:18] for x in (unknown, again)], ["No matching script"] * 2)
        self.assertEqual(last, 1_501)


class OneNodeTest(LongCase):
    size = 1

    def test_a_pause_does_not_count_against_the_limit(self) -> None:
        script = "for i = 1, 300000 do redis.call('incr', 'n') end return redis.call('get', 'n')"
        with ThreadPoolExecutor() as pool:
            result = pool.submit(self.client().eval, script, 0)
            time.sleep(0.1)
            self.cluster["n1"].freeze()
            time.sleep(5.2)
            self.cluster["n1"].thaw()
            # The request may be past its deadline, but the script is not rolled back.
            self.assertNotIn("too long", str(result.exception()))
        wait_until(lambda: self.client().get("n") == "300000", WAIT_SECONDS, "the commit")

    def test_lua_interns_strings_that_differ_in_one_place_in_linear_time(self) -> None:
        # With Lua's own hash, this needs over a minute of CPU time.
        script = """local t, text = {}, ('x'):rep(500)
            for i = 100000, 299999 do t[text .. i .. text] = i end
            return t[text .. 123456 .. text]"""
        self.assertEqual(self.client().eval(script, 0), 123456)

    def test_a_large_bitmap_is_changed_in_pieces_and_survives_a_crash(self) -> None:
        node, client = self.cluster["n1"], self.client()
        client.set("bits", "x" * 1_000_000)
        client.setbit("bits", 7, 1)
        before = self.written_bytes(node)
        for i in range(1, 201):
            client.setbit("bits", i * 32_000 + 7, 1)
        self.assertLess(self.written_bytes(node) - before, 200 * 200_000)
        node.kill()
        self.cluster.start()
        wait_until(lambda: reply_or_error(client, "STRLEN", "bits") == 10**6, WAIT_SECONDS, "it")
        self.assertEqual(client.get("bits").count("y"), 201)
        self.assertEqual(self.done(self.cluster.covey("get", "bits")).count(b"y"), 201)

    @staticmethod
    def written_bytes(node: Any) -> int:
        text = pathlib.Path(f"/proc/{node.process.pid}/io").read_text()
        return int(text.split("wchar:")[1].split()[0])


class CrashTest(LongCase):
    size = 1
    # The memtable has 2 MB at most, so the load causes many write-outs.
    knobs = {"storage.cache-mb": 16}

    def test_acknowledged_transactions_survive_kills_during_write_outs(self) -> None:
        keys = 5_000
        acknowledged = 0

        def write() -> None:
            nonlocal acknowledged
            client = self.client()
            while True:
                n = acknowledged + 1
                batch = {str(i % keys): f"{n:0500}" for i in range(n * 100, n * 100 + 100)}
                client.pipeline().mset(batch).set("n", n).execute()
                acknowledged = n

        for turn in range(1, 7):
            with ThreadPoolExecutor() as pool:
                goal = acknowledged + 60 + 7 * turn
                pool.submit(write)
                wait_until(lambda: acknowledged >= goal, WAIT_SECONDS, "writes")
                self.cluster["n1"].kill()
            self.cluster.start()
            client = self.client()
            wait_until(lambda: isinstance(reply_or_error(client, "GET", "n"), str), 60, "a leader")
            last = int(client.get("n"))
            self.assertIn(last - acknowledged, (0, 1))
            acknowledged = last
            expected = [last - (last - i // 100) % (keys // 100) for i in range(keys)]
            self.assertEqual([int(x) for x in client.mget(list(range(keys)))], expected)


if __name__ == "__main__":
    skips.main()
