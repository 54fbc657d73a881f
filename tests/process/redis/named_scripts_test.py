"""A long script travels to the leader by its SHA-1, and by its source if the leader lacks it."""

import contextlib
import hashlib
import os
import re
import ssl
import subprocess
from collections.abc import Callable
from typing import Any

from tests.harness import skips
from tests.harness.cluster import Certificates, Cluster, wait_until
from tests.harness.partition_cases import LINEARIZABLE, WAIT_SECONDS, TransactionCase
from tests.harness.redis_case import redis, with_redis
from tests.harness.resources import memory_mb
from tests.harness.resp import Command, Connection, encode_all

COUNT = "return redis.call('incr', KEYS[1])"
SCRIPT_BYTES = 40_000
# A block with this command does not join the pipeline of its connection.
RUNS_ALONE: Command = ["PUBSUB", "NUMPAT"]


def long_script(body: str) -> str:
    """Each result is a new script, which cannot be compressed by more than half."""
    return f"{body} --{os.urandom(SCRIPT_BYTES // 2).hex()}"


def sha1(source: str) -> str:
    return hashlib.sha1(source.encode()).hexdigest()


class ThreeNodesTest(TransactionCase):
    def setUp(self) -> None:
        self.start(3, partitions=2, transactions=True)

    def leader_and_follower(self) -> tuple[str, str]:
        """The leader of the key "k", and a node that leads no partition."""

        def leaders() -> list[str] | None:
            names = [x["leader"] for x in self.cluster.status("n1")["partitions"]]
            return names if all(names) else None

        names = wait_until(leaders, WAIT_SECONDS, "leaders")
        return names[0], next(x for x in self.ports if x not in names)

    def traffic(self) -> int:
        """The bytes that the nodes' open connections to each other have carried."""
        ports = " or ".join(f"sport = :{x.port}" for x in self.cluster)
        sockets = subprocess.check_output(["ss", "-Htin", "state", "established", f"( {ports} )"])
        return sum(map(int, re.findall(rb"bytes_(?:sent|received):(\d+)", sockets)))

    def test_calls_through_a_follower_carry_no_source(self) -> None:
        connection = self.open(self.leader_and_follower()[1])
        count, read = long_script(COUNT), long_script("return redis.call('get', KEYS[1])")
        by_hash: Command = ["EVALSHA", sha1(count), 1, "k"]
        calls: list[list[Command]] = [
            [["EVAL", count, 1, "k"]],
            [by_hash],
            [["MULTI"], by_hash, by_hash, ["EVAL", count, 1, "k"], ["EXEC"]],
            [["EVAL_RO", read, 1, "k"]],
            # The key "a" is in the other partition.
            [["MULTI"], RUNS_ALONE, by_hash, by_hash, ["EXEC"]],
            [["MULTI"], by_hash, ["EVALSHA", sha1(count), 1, "a"], ["EXEC"]],
        ]
        rounds = 20
        for commands in calls:
            with self.subTest([x[0] for x in commands]):
                connection.run_pipeline(commands)
                before = self.traffic()
                for _ in range(rounds):
                    connection.run_pipeline(commands)
                self.assertIn(self.traffic() - before, range(1, rounds * SCRIPT_BYTES // 4))
        self.assertEqual(connection.run(["EVALSHA_RO", sha1(read), 1, "k"]), b"168")

    def test_a_leader_that_lacks_a_script_gets_it_and_runs_each_call_once(self) -> None:
        leader, follower = self.leader_and_follower()
        connection = self.open(follower)
        counters = [long_script(COUNT) for _ in range(5)]
        read = long_script("return redis.call('get', KEYS[1])")
        # It is undone on the event loop, and runs again on a thread that has not compiled it.
        slow = long_script(f"for i = 1, ARGV[1] do end {COUNT}")
        for source in *counters, read, slow:
            connection.run(["SCRIPT", "LOAD", source])
        first, second, third, alone, spanning = (["EVALSHA", sha1(x), 1, "k"] for x in counters)

        def check(slow_steps: int) -> None:
            wait_until(lambda: connection.run(["SET", "k", 0]) == "+OK", WAIT_SECONDS, "a leader")
            self.assertEqual(connection.run(["EVALSHA_RO", sha1(read), 1, "k"]), b"0")
            self.assertEqual(connection.run(first), ":1")
            block: list[Command] = [["MULTI"], ["INCR", "k"], second, second, ["EXEC"]]
            self.assertEqual(connection.run_pipeline(block)[-1], [":2", ":3", ":4"])
            replies = connection.run_pipeline([["INCR", "k"], third, first, ["INCR", "k"]])
            self.assertEqual(replies, [":5", ":6", ":7", ":8"])
            for steps, count in (1, ":9"), (slow_steps, ":10"):
                self.assertEqual(connection.run(["EVALSHA", sha1(slow), 1, "k", steps]), count)
            block = [["MULTI"], ["INCR", "k"], alone, alone, RUNS_ALONE, ["EXEC"]]
            self.assertEqual(connection.run_pipeline(block)[-1][:-1], [":11", ":12", ":13"])
            wait_until(lambda: connection.run(["SET", "a", 0]) == "+OK", WAIT_SECONDS, "a leader")
            block = [["MULTI"], ["INCR", "k"], spanning, [*spanning[:-1], "a"], ["EXEC"]]
            self.assertEqual(connection.run_pipeline(block)[-1], [":14", ":15", ":1"])

        check(15_000_000)
        self.cluster[leader].kill()
        check(15_000_000)
        self.cluster[leader].start()
        self.cluster.wait_until_whole()
        self.cluster[next(x for x in self.ports if x not in (leader, follower))].kill()
        check(1)


class CopiesTest(TransactionCase):
    """A few bytes from each of many clients name a large source that the leader lacks."""

    def setUp(self) -> None:
        keyspaces = {"default": LINEARIZABLE | {"partitions": 2, "transactions": True}, "lww": {}}
        self.cluster = Cluster(1, keyspaces, {"redis.databases": "default,lww"})
        self.own(self.cluster)
        self.ports = with_redis(self.cluster)
        self.cluster.start()
        self.admin = self.open()
        wait_until(lambda: self.admin.run(["DBSIZE"]) == ":0", WAIT_SECONDS, "leaders")

    def run_at_once(self, pipelines: list[list[Command]]) -> list[Any]:
        """Returns the last reply to each pipeline. Copies of 1 MB would take 400 MB or more."""
        node = self.cluster["n1"]
        with contextlib.ExitStack() as stack:
            clients = [
                stack.enter_context(Connection(self.ports["n1"], WAIT_SECONDS)) for _ in pipelines
            ]
            self.assertEqual({x.run(["PING"]) for x in clients}, {"+PONG"})
            before = memory_mb(node)
            node.freeze()
            for client, commands in zip(clients, pipelines):
                client.socket.sendall(encode_all(commands))
            node.thaw()
            replies = [[x.read() for _ in lines][-1] for x, lines in zip(clients, pipelines)]
        self.assertLess(memory_mb(node) - before, 250)
        wait_until(
            lambda: self.cluster.statistic("n1", "clients.buffer_bytes") < 10_000,
            WAIT_SECONDS,
            "the copies are released",
        )
        return replies

    def load_library(self) -> None:
        body = "function(keys) return redis.call('incr', keys[1]) end"
        source = f"#!lua name=app\nredis.register_function('count', {body}) --{'x' * 1_000_000}"
        self.assertEqual(self.admin.run(["FUNCTION", "LOAD", source]), b"app")

    def test_calls_of_a_library_in_a_linearizable_keyspace(self) -> None:
        self.load_library()

        def call(tag: str, client: int) -> Command:
            return ["FCALL", "count", 1, f"{{{tag}}}{client}"]

        kinds: list[tuple[Callable[[int], list[Command]], Any]] = [
            (lambda i: [call("k", i)], ":1"),
            (lambda i: [["MULTI"], RUNS_ALONE, call("k", i), ["EXEC"]], [":0", ":2"]),
            (lambda i: [["MULTI"], call("k", i), call("a", i), ["EXEC"]], [":3", ":1"]),
        ]
        for commands, reply in kinds:
            with self.subTest(reply):
                self.admin.run(call("k", -1))
                # A thread discards its compiled scripts after such a large string.
                for key in "ka":
                    self.admin.run(["EVAL", "return #string.rep('x', 5e6)", 1, key])
                self.assertEqual(self.run_at_once([*map(commands, range(500))]), [reply] * 500)

    def test_changes_beside_a_large_library(self) -> None:
        self.load_library()
        library = "#!lua name=small\nredis.register_function('one', function() return %d end)"
        loads: list[list[Command]] = [
            [["FUNCTION", "LOAD", "REPLACE", library % (i % 2)]] for i in range(500)
        ]
        self.assertEqual({*self.run_at_once(loads)}, {b"small"})

    def test_calls_of_a_script_in_a_leaderless_keyspace(self) -> None:
        sha = self.admin.run(["SCRIPT", "LOAD", f"{COUNT} --{'x' * 1_000_000}"])
        select: Command = ["SELECT", 1]
        calls: list[list[Command]] = [
            [select, *(["EVALSHA", sha, 1, f"{i}-{j}"] for j in range(10))] for i in range(50)
        ]
        self.assertEqual(self.run_at_once(calls), [":1"] * 50)
        blocks: list[list[Command]] = [
            [select, ["MULTI"], *[["EVALSHA", sha, 1, i]] * 4, ["EXEC"]] for i in range(120)
        ]
        self.assertEqual(self.run_at_once(blocks), [[":1", ":2", ":3", ":4"]] * 120)

    def test_long_watched_keys_count_in_the_budget(self) -> None:
        keys = [f"{{tag}}{i}".ljust(10_000, "k") for i in range(100)]

        def held() -> int:
            return int(re.findall(rb"mem_clients_normal:(\d+)", self.admin.run(["INFO"]))[0])

        watcher = self.open()
        for _ in range(2):
            self.assertEqual(watcher.run(["WATCH", *keys]), "+OK")
            self.assertIn(held(), range(1_000_000, 1_500_000))
        self.assertEqual(watcher.run(["UNWATCH"]), "+OK")
        self.assertLess(held(), 100_000)


class UsersTest(TransactionCase):
    def login(self, user: str) -> Connection:
        tls = ssl.create_default_context(cafile=self.certificates.path("ca.crt"))
        connection = self.enterContext(Connection(self.ports["n1"], tls=tls))
        self.assertEqual(connection.run(["AUTH", user, "secret"]), "+OK")
        return connection

    def test_one_compiled_script_serves_each_user_with_its_rights_and_names_its_hash(self) -> None:
        self.certificates = Certificates(only_good=True)
        self.addCleanup(self.certificates.close)
        settings = {"security.client-certificate": "optional"}
        self.cluster = cluster = Cluster(1, {"default": LINEARIZABLE}, settings, self.certificates)
        self.own(cluster)
        self.ports = with_redis(cluster)
        cluster.start()
        self.done(cluster.covey("user", "add", "client", "--certificate", "--role", "admin"))
        for right in "read", "write", "admin":
            options = "--password-stdin", "--grant", f"default={right}"
            self.done(cluster.covey("user", "add", right, *options, stdin=b"secret"))
        self.done(cluster.covey("user", "enable"))
        reader, writer, admin = map(self.login, ("read", "write", "admin"))
        wait_until(lambda: writer.run(["SET", "k", "v"]) == "+OK", WAIT_SECONDS, "a leader")

        may_set = ["EVAL_RO", long_script("return redis.acl_check_cmd('set', 'k', 'v')"), 0]
        for connection, allowed in [(writer, ":1"), (reader, "$-1")] * 2:
            self.assertEqual(connection.run(may_set), allowed)
            block = connection.run_pipeline([["MULTI"], may_set, may_set, ["EXEC"]])
            self.assertEqual(block[-1], [allowed] * 2)

        flush = ["EVAL", long_script("return redis.call('flushdb')"), 0]
        for _ in range(2):
            self.assertRegex(writer.run(flush), "^-.*admin")
            replies = writer.run_pipeline([["MULTI"], flush, flush, ["DBSIZE"], ["EXEC"]])
            self.assertEqual(replies[-1][-1], ":1")
            replies = writer.run_pipeline([["MULTI"], flush, flush, ["EXISTS", "k"], ["EXEC"]])
            self.assertEqual(replies[-1][-1], ":1")
            self.assertEqual(admin.run_pipeline([flush, ["DBSIZE"]]), ["+OK", ":0"])
            writer.run(["SET", "k", "v"])

        failing = long_script("redis.acl_check_cmd('get', 'k'); " + COUNT)
        tls: dict[str, Any] = {"ssl": True, "ssl_ca_certs": self.certificates.path("ca.crt")}
        with redis.Redis("127.0.0.1", self.ports["n1"], 0, "secret", username="write", **tls) as x:
            for _ in range(2):
                with self.assertRaisesRegex(redis.ResponseError, f"script: {sha1(failing)}, on"):
                    x.eval(failing, 1, "k")


if __name__ == "__main__":
    skips.main()
