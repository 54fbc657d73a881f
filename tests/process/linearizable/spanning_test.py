"""Redis commands and scripts without hash tags, on a database that has several partitions."""

import contextlib
import itertools
import random

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.node import CLUSTER_PORT_OFFSET
from tests.harness.partition_cases import WAIT_SECONDS, TransactionCase
from tests.harness.redis_case import redis
from tests.harness.resp import Connection

# The keys "b", "c", "d" and "a" are in four partitions, in this order.
SPLIT = {"partitions": 4, "splits": "manual"}
ADD_JOB = """
local id = redis.call('incr', 'last-id')
redis.call('hset', 'job:' .. id, 'state', 'waiting')
redis.call('lpush', ARGV[1], id)
return id"""
FINISH_JOB = """
local id = redis.call('rpop', 'active')
if id then
  redis.call('hincrby', 'job:' .. id, 'runs', 1)
  redis.call('sadd', 'done', id)
end
return id"""


class OneNodeTest(TransactionCase):
    def setUp(self):
        self.share_node(**SPLIT)

    def test_every_kind_of_command_replies_as_on_one_server(self):
        script = {
            "RPUSH a 3 1 2": ":3",
            "LMOVE a b LEFT RIGHT": b"3",
            "BRPOP c d a b 1": [b"a", b"2"],
            "MSET weight:1 9 weight:7 1": "+OK",
            "RPUSH a 7": ":2",
            "SORT a BY weight:* STORE c": ":2",
            "RENAME c d": "+OK",
            "LRANGE d 0 -1": [b"7", b"1"],
            "DEL a b c d": ":3",
            "SADD a x y": ":2",
            "SMOVE a b x": ":1",
            "SUNIONSTORE c a b": ":2",
            "ZINTERSTORE d 2 c a": ":1",
            "BZPOPMIN nothing d 1": [b"d", b"y", b"2"],
        }
        self.assertEqual(self.replies(";".join(script)), [*script.values()])
        *_, block = self.replies("MULTI; RENAME a d; MSETNX a 1 d 1; MSETNX a 1; EXEC")
        self.assertEqual(block, ["+OK", ":0", ":1"])

    def test_a_script_computes_its_keys_and_publishes_once(self):
        client, subscriber = self.connect(), self.open()
        subscriber.run(["SUBSCRIBE", "news"])
        # It is long enough to be sent by its name.
        script = "-- " + "x" * 300 + """
            local sum = 0
            for i = 1, 500 do sum = sum + redis.call('incrby', 'item:' .. i, i) end
            redis.call('publish', 'news', sum)
            return sum"""
        self.assertEqual([client.eval(script, 0) for _ in range(2)], [125_250, 250_500])
        client.publish("news", "end")
        self.assertEqual([subscriber.read()[2] for _ in range(3)], [b"125250", b"250500", b"end"])

    def test_a_blocked_client_is_served_from_any_partition(self):
        client = self.connect()
        for wait, push, reply in (
            ("BLPOP a b c 0", "RPUSH c job", [b"c", b"job"]),
            ("BLMOVE b a LEFT LEFT 0", "RPUSH b job", b"job"),
            ("XREAD BLOCK 0 STREAMS d c $ $", "XADD c 1-1 f v",
             [[b"c", [[b"1-1", [b"f", b"v"]]]]]),
        ):
            waiter = self.open()
            waiter.send(wait.split())
            wait_until(lambda: client.info()["blocked_clients"] == 1, WAIT_SECONDS, "it waits")
            self.replies(push)
            self.assertEqual(waiter.read(), reply)

    def test_an_operation_beyond_the_limits_is_refused_whole(self):
        client = self.connect()
        script = "for i = 1, 20000 do redis.call('set', 'key' .. i, 1) end"
        with self.assertRaisesRegex(redis.ResponseError, "not applied.*hash tag"):
            client.eval(script, 0)
        self.assertEqual(client.dbsize(), 0)
        for start in range(0, 101_000, 1000):
            client.sadd("a", *range(start, start + 1000))
        with self.assertRaisesRegex(redis.ResponseError, "not applied.*hash tag"):
            client.rename("a", "b")
        self.assertTrue(client.smove("a", "b", 7))
        self.assertTrue(client.rename("a", "{a}2"))
        self.assertTrue(client.rename("b", "{a}2"))

    def test_time_does_not_go_back_for_scripts_that_wait_for_each_other(self):
        script = """
            local time = redis.call('time')
            local now = time[1] * 1000000 + time[2]
            local last = tonumber(redis.call('get', 'a') or 0)
            redis.call('incr', KEYS[1])
            redis.call('set', 'a', string.format('%.0f', now))
            return now - last"""
        gaps = []
        ends = [
            self.in_background(lambda x=self.connect(), k=key: gaps.append(x.eval(script, 1, k)))
            for key in ("b", "c", "d", "{a}2") * 2
        ]
        self.wait_for(gaps, 200)
        for end in ends:
            end()
        self.assertGreaterEqual(min(gaps), 0)

    def test_a_guess_does_not_make_a_script_endless(self):
        script = """
            local sum = 0
            for i = 1, 100 / redis.call('incr', 'a') do sum = sum + 1 end
            return sum"""
        self.assertEqual(self.connect().eval(script, 1, "b"), 100)

    def test_a_script_moves_a_long_queue(self):
        client = self.connect()
        client.rpush("b", *range(1000))
        script = """
            local job = redis.call('lpop', 'b')
            while job do
              redis.call('hset', 'job:' .. job, 'state', 'active')
              redis.call('rpush', KEYS[1], job)
              job = redis.call('lpop', 'b')
            end"""
        client.eval(script, 1, "a")
        self.assertEqual(client.lrange("a", 0, -1), [b"%d" % x for x in range(1000)])
        self.assertEqual(client.dbsize(), 1001)

    def test_pipelined_writes_take_effect_in_order(self):
        reader = self.connect()

        def check():
            values = [int(x or 0) for x in reader.mget("a", "b", "c", "d")]
            self.assertEqual(values, sorted(values, reverse=True))
            self.assertLessEqual(values[0] - values[-1], 1)

        end = self.in_background(check)
        writer = self.open()
        for length in 1, 2, 100, 1, 300:
            commands = ";".join(["INCR a; INCR b; INCR c; INCR d"] * length)
            replies = self.replies(commands, writer)
            self.assertEqual(replies, sorted(replies, key=lambda x: int(x[1:])))
        end()
        # One command that fails takes no other with it.
        each = "INCR a; INCR b; INCR c; INCR d"
        replies = self.replies(f"{each}; SET {'k' * 100_000} v; {each}; GET a")
        self.assertIn("too large", replies.pop(4))
        self.assertEqual(replies, [":405"] * 4 + [":406"] * 4 + [b"406"])

    def test_the_cluster_port_keeps_the_rules_of_redis_cluster(self):
        with Connection(self.ports["n1"] + CLUSTER_PORT_OFFSET) as connection:
            self.assertIn("CROSSSLOT", connection.run(["RENAME", "a", "b"]))
            script = "redis.call('set', KEYS[1], 1) redis.call('set', 'b', 1)"
            self.assertIn("different partitions", connection.run(["EVAL", script, "1", "a"]))
        self.assertEqual(self.connect().dbsize(), 0)


class ClusterTest(TransactionCase):
    def test_a_consumer_drains_a_keyspace_that_has_reached_its_quota(self):
        self.start(1, **SPLIT)
        client = self.connect()
        client.rpush("a", "job1", "job2")
        self.alter("--max-mb", 1)
        fillers = itertools.count()

        def is_full():
            reply = connection.run(["SET", f"filler{next(fillers)}", random.randbytes(20_000)])
            return reply.startswith("-OOM")

        connection = self.open()
        wait_until(is_full, WAIT_SECONDS, "the quota is reached")
        script = "return redis.call('rpush', 'b', redis.call('lpop', KEYS[1]))"
        self.assertEqual(client.eval(script, 1, "a"), 1)
        self.assertEqual(client.lmove("a", "b", "LEFT", "RIGHT"), b"job2")
        self.assertTrue(client.rename("b", "c"))

    def test_a_queue_loses_no_job_while_it_splits_and_a_node_is_killed(self):
        self.start(3, splits="manual")
        added, finished = [], []
        failures = redis.ConnectionError, redis.ResponseError

        def produce(client):
            with contextlib.suppress(*failures):
                added.append(client.eval(ADD_JOB, 0, random.choice(["high", "low"])))

        def consume(client):
            with contextlib.suppress(*failures):
                if not client.lmove("high", "active", "RIGHT", "LEFT"):
                    client.blmove("low", "active", 0.1, "RIGHT", "LEFT")
                if job := client.eval(FINISH_JOB, 0):
                    finished.append(int(job))

        ends = [
            self.in_background(lambda work=work, client=self.connect(node): work(client))
            for work, node in itertools.product((produce, consume), ("n1", "n2"))
        ]
        for _ in range(3):
            self.wait_for(finished, 10)
            self.done(self.split())
        self.wait_for(finished, 10)
        self.cluster["n3"].kill()
        self.wait_for(finished, 30)
        for end in ends:
            end()
        client = self.connect()
        waiting = [x for key in ("high", "low", "active") for x in client.lrange(key, 0, -1)]
        done = client.smembers("done")
        jobs = range(1, int(client.get("last-id")) + 1)
        self.assertEqual(sorted(map(int, [*waiting, *done])), [*jobs])
        self.assertEqual(len(set(added)), len(added))
        self.assertLessEqual(set(added), set(jobs))
        self.assertLessEqual(set(finished), set(map(int, done)))
        self.assertEqual({client.hget(b"job:" + x, "runs") for x in done}, {b"1"})


if __name__ == "__main__":
    skips.main()
