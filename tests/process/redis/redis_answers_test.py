"""The Redis port: large answers, clients that leave, and clusters that have lost a node."""

import random
import socket
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness import skips
from tests.harness.cluster import PORT_POOL, Cluster, wait_until
from tests.harness.node import CLUSTER_PORT_OFFSET
from tests.harness.redis_case import RedisCase, redis
from tests.harness.resp import Connection

LARGE = b"x" * 1_000_000


def send_and_leave(port: int, text: bytes) -> None:
    with socket.create_connection(("127.0.0.1", port), 10) as connection:
        connection.sendall(text)


@unittest.skipIf(redis is None, "python3-redis is not installed")
class RedisAnswersTest(RedisCase):
    def test_large_answers_wait_for_their_client(self) -> None:
        _, ports = self.share_redis(1)
        client = redis.Redis(port=ports["n1"])
        client.set("large", LARGE)
        client.set("a", 1)
        for _ in range(20):
            client.get("large")
        many = client.pipeline(transaction=False)
        for _ in range(200):
            many.get("a")
        self.assertEqual(many.execute(), [b"1"] * 200)
        for _ in range(150):
            many.get("large")
        self.assertEqual([len(x) for x in many.execute()], [len(LARGE)] * 150)
        # What was executed is answered, whatever has no room.
        together = client.pipeline(transaction=True)
        together.incr("n")
        for _ in range(60):
            together.get("large")
        first, *others = together.execute(raise_on_error=False)
        self.assertEqual(first, 1)
        self.assertIn("too large", str(others[-1]))

    def test_what_a_client_sent_before_it_left_is_executed(self) -> None:
        _, ports = self.share_redis(1)
        client = redis.Redis(port=ports["n1"])
        send_and_leave(ports["n1"], b"SET n 0\r\n" + b"INCR n\r\n" * 1000 + b"MULTI\r\nINCR n\r\n")
        wait_until(lambda: client.get("n") == b"1000", 120, "all increments")

    def test_answers_wait_for_clients_that_send_all_first(self) -> None:
        _, ports = self.share_redis(1)
        value, n = b"x" * 100_000, 300
        with Connection(ports["n1"]) as connection:
            self.assertEqual(connection.run_pipeline([["ECHO", value]] * n).count(value), n)

    def test_renaming_a_key_loses_nothing(self) -> None:
        _, ports = self.share_redis(1)
        clients = [redis.Redis(port=ports["n1"]) for _ in range(2)]

        def take(i: int) -> bool:
            try:
                return bool(clients[i].rename("job", "mine"))
            except redis.ResponseError as error:
                self.assertIn("no such key", str(error))
                return False

        with ThreadPoolExecutor(2) as pool:
            for i in range(30):
                clients[0].set("job", i)
                self.assertTrue(any(pool.map(take, range(2))))
                self.assertEqual(clients[0].get("mine"), str(i).encode())
                self.assertFalse(clients[0].exists("job"))
            counted = pool.submit(lambda: [clients[1].incr("hits") for _ in range(300)])
            taken = 0
            while not counted.done() or clients[0].exists("hits"):
                try:
                    clients[0].rename("hits", "old")
                    taken += int(clients[0].getdel("old"))
                except redis.ResponseError as error:
                    self.assertRegex(str(error), "no such key|keep changing")
            self.assertEqual(taken, 300)

    def test_what_is_taken_is_told_while_a_node_is_killed(self) -> None:
        cluster, ports = self.start_redis()
        jobs = {f"job{i}".encode() for i in range(8)}
        begun = threading.Semaphore(0)

        def take(number: int) -> list[Any]:
            client = redis.Redis(port=ports[f"n{2 + number % 2}"], socket_timeout=30)
            run = client.execute_command
            wrong = []
            for i in range(40):
                begun.release()
                key = f"{number}-{i}"
                run("SADD", key, *jobs)
                taken = [run("SPOP", key) for _ in jobs]
                run("SET", key, "one")
                last = run("GETDEL", key)
                if set(taken) != jobs or last != b"one":
                    wrong.append((taken, last))
            return wrong

        with ThreadPoolExecutor() as threads:
            takers = [threads.submit(take, number) for number in range(6)]
            for _ in range(60):
                begun.acquire(timeout=60)
            cluster["n1"].kill()
            self.assertEqual([taker.result() for taker in takers], [[]] * 6)

    def test_of_those_who_want_the_same_keys_one_gets_them_all(self) -> None:
        _, ports = self.start_redis()
        clients = [redis.Redis(port=port) for port in ports.values()]
        keys = [f"lock{i}" for i in range(5)]

        def race(number: int) -> bool:
            wanted = random.Random(number).sample(keys, 3)
            return bool(clients[number % 3].msetnx(dict.fromkeys(wanted, number)))

        for begin in range(0, 60, 6):
            with ThreadPoolExecutor() as threads:
                numbers = range(begin, begin + 6)
                winners = [x for x, won in zip(numbers, threads.map(race, numbers)) if won]
            # Any two of them want a key that the other wants, too.
            self.assertLessEqual(len(winners), 1)
            found = [int(x) for x in clients[0].mget(keys) if x is not None]
            self.assertEqual(found, winners * 3)
            clients[0].delete(*keys)

    def test_scripts_and_commands_of_several_keys_take_one(self) -> None:
        _, ports = self.share_redis(1)
        client = redis.Redis(port=ports["n1"])
        lock = "return redis.call('msetnx', KEYS[1], ARGV[1])"
        self.assertEqual([client.eval(lock, 1, "k", x) for x in "ab"], [1, 0])
        self.assertEqual(client.eval("return redis.call('mget', KEYS[1])", 1, "k"), [b"a"])
        self.assertEqual(client.msetnx({"k": 1}), False)
        keys = "COMMAND GETKEYS"
        self.assertEqual(
            client.execute_command(keys, "SINTERCARD", 2, "a", "b", "LIMIT", 0), ["a", "b"]
        )
        with self.assertRaisesRegex(redis.ResponseError, "Invalid number of arguments"):
            client.execute_command(keys, "EVAL", "return 1")
        with self.assertRaisesRegex(redis.ResponseError, "executed, but its reply is too large"):
            client.eval("local t = {} for i = 1, 500 do t[i] = ARGV[1] end return t", 0,
                        "x" * 40_000)
        with self.assertRaisesRegex(redis.ResponseError, "key is too large.* 5000 bytes"):
            client.set("k" * 5000, 1)


@unittest.skipIf(redis is None, "python3-redis is not installed")
class RedisClusterTest(RedisCase):
    def read_all(self, client: Any) -> None:
        for i in range(60):
            self.assertEqual(client.get(f"key-{i}"), b"v")

    def test_a_node_that_is_gone_is_named_no_more(self) -> None:
        cluster, ports = self.start_redis()
        client = redis.RedisCluster("127.0.0.1", ports["n1"])
        for i in range(60):
            client.set(f"key-{i}", "v")
        cluster["n3"].kill()
        plain = redis.Redis(port=ports["n1"])
        gone = str(ports["n3"] + CLUSTER_PORT_OFFSET)
        wait_until(lambda: gone not in str(plain.cluster("slots")), 20, "n3 is not named")
        self.read_all(client)
        self.read_all(redis.RedisCluster("127.0.0.1", ports["n2"]))

    def test_a_node_answers_for_slots_of_others_that_have_no_port(self) -> None:
        cluster = Cluster(3, {"default": {"replication": 1}})
        self.own(cluster)
        port = int(PORT_POOL.take())
        cluster["n1"].knobs = cluster["n1"].knobs | {"redis.port": port}
        cluster.start()
        plain = redis.Redis(port=port)
        for i in range(60):
            plain.set(f"key-{i}", "v")
        self.read_all(redis.RedisCluster("127.0.0.1", port))

    def test_a_node_may_say_that_it_is_no_cluster(self) -> None:
        _, ports = self.start_redis(1, **{"redis.cluster": "false"})
        client = redis.Redis(port=ports["n1"])
        with self.assertRaisesRegex(redis.ResponseError, "cluster support disabled"):
            client.execute_command("CLUSTER NODES")
        self.assertEqual(client.info("cluster")["cluster_enabled"], 0)


if __name__ == "__main__":
    skips.main()
