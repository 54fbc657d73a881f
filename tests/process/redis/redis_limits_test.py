"""No Redis client can crash, block or exhaust a node, and overload makes clients wait."""

import os
import pathlib
import socket
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness import skips
from tests.harness.cluster import wait_until
from tests.harness.programs import is_sanitized
from tests.harness.redis_case import RedisCase, redis
from tests.harness.resources import memory_mb

LARGE = b"x" * 1_000_000
LARGE_REPLY = b"$1000000\r\n" + LARGE + b"\r\n"
COPIES = "local s, t = ('0'):rep(1e6), {} for i = 1, 7000 do t[i] = s end "
# Unchecked, each of these crashes the node or runs for a long time.
RUNAWAY_SCRIPTS = [
    ("return unpack({}, 0, 2^31 - 1)", "too many results"),
    ("return unpack({}, -2^31, 2^31 - 1)", "too many results"),
    ("local function f() while true do end end return xpcall(f, f)", "too long"),
    ("return pcall(function() while true do end end)", "too long"),
    ("table.insert({}, -2^31 + 1, 1)", "out of bounds"),
    ("while true do string.rep('', 2e9) end", "too long"),
    ("local s = ('x'):rep(1e6) while true do (s .. s):find(s .. 'y') end", "too long|memory"),
    ("local s = ('\\0'):rep(1e6) while s <= s do end", "too long"),
    (COPIES + "table.sort(t)", "too long"),
    (COPIES + "return math.max(unpack(t))", "too large|too long"),
    (COPIES + "redis.call('sadd', KEYS[1], unpack(t))", "too large|too long"),
    ("local a return " + "a and " * 150_000 + "a", "too long"),
]


@unittest.skipIf(redis is None, "python3-redis is not installed")
class RedisLimitsTest(RedisCase):
    def start_node(self, **settings: Any) -> Any:
        cluster, ports = self.start_redis(1, **settings)
        self.node, self.port = cluster["n1"], ports["n1"]
        return self.client()

    def share_node(self, **settings: Any) -> Any:
        """Not for a test that measures the peak memory, or that leaves commands running."""
        cluster, ports = self.share_redis(1, **settings)
        self.node, self.port = cluster["n1"], ports["n1"]
        return self.client()

    def client(self) -> Any:
        client = redis.Redis("127.0.0.1", self.port, socket_timeout=30)
        self.addCleanup(client.connection_pool.disconnect)
        return client

    def send(self, commands: bytes) -> socket.socket:
        connection = socket.create_connection(("127.0.0.1", self.port), 30)
        self.addCleanup(connection.close)
        connection.sendall(commands)
        return connection

    def expect(self, connection: socket.socket, expected: bytes) -> None:
        with connection.makefile("rb") as replies:
            self.assertTrue(replies.read(len(expected)) == expected)

    def peak_mb(self) -> int:
        if is_sanitized():
            self.skipTest("runs in the release build: AddressSanitizer keeps freed memory")
        return memory_mb(self.node)

    def test_runaway_scripts_and_patterns_fail(self) -> None:
        client = self.share_node()
        for script, error in RUNAWAY_SCRIPTS:
            with self.assertRaisesRegex(redis.ResponseError, error, msg=script[:200]):
                client.eval(script, 1, "k")
        client.sadd("set", *range(50_000))
        slow = "redis.call('sadd', KEYS[1], 'x') for i = 1, 99 do redis.call('smembers', KEYS[1])"
        with self.assertRaisesRegex(redis.ResponseError, "too long"):
            client.eval(slow + " end", 1, "set")
        self.assertFalse(client.sismember("set", "x"))
        client.sadd("long", LARGE)
        with self.assertRaisesRegex(redis.ResponseError, "simpler pattern"):
            client.sscan("long", match="*" + "x" * 500_000 + "y")

    def test_bounded_lua_functions_behave_like_the_originals(self) -> None:
        client = self.share_node()
        for script, expected in (
            ("return {unpack({1, 2, 3}, 2)}", [2, 3]),
            ("return {xpcall(function() return 2, 3 end, error)}", [1, 2, 3]),
            ("return {xpcall(function() error('e', 0) end, string.upper)}", [None, b"E"]),
            ("local t = {3, 1} table.insert(t, 1, 2) table.sort(t) return t", [1, 2, 3]),
            ("local t = {1} table.insert(t, 2) return {table.remove(t, 1), t}", [1, [2]]),
            ("return {string.find('abcabc', 'bc', 3)}", [5, 6]),
        ):
            self.assertEqual(client.eval(script, 0), expected, script)

    def test_other_clients_are_served_during_a_pipeline_or_transaction(self) -> None:
        client = self.start_node()
        scripts = b'EVAL "while true do end" 0\r\n' * 300
        for name, form in ("pipeline", b"%s"), ("transaction", b"MULTI\r\n%sEXEC\r\n"):
            # The script cache shows how far the commands have got.
            marks = [f"return '{name} {x}'" for x in ("first", "last")]
            shas = [client.register_script(x).sha for x in marks]
            first, last = (f'SCRIPT LOAD "{x}"\r\n'.encode() for x in marks)
            self.send(form % (first + scripts + last))
            wait_until(lambda: client.script_exists(shas[0])[0], 30, f"the {name} starts")
            self.assertEqual(client.script_exists(*shas), [True, False])

    def test_oversized_replies_are_refused_before_they_are_built(self) -> None:
        client = self.start_node()
        client.hset("hash", "f", LARGE)
        client.set("large", LARGE)
        for _ in range(20):
            client.get("large")
        before = self.peak_mb()
        statuses = "local t = {} for i = 1, 900 do t[i] = {ok = ARGV[1]} end return t"
        for command in (
            ["HMGET", "hash"] + ["f"] * 900,
            ["MGET"] + ["large"] * 900,
            ["BITOP", "OR", "to"] + ["large"] * 900,
            ["EVAL", statuses, 0, LARGE],
        ):
            with self.assertRaisesRegex(redis.ResponseError, "too large"):
                client.execute_command(*command)
        self.assertEqual(client.exists(*["large"] * 900), 900)
        self.assertLess(self.peak_mb() - before, 400)

    def test_a_transaction_does_not_delete_what_it_could_not_return(self) -> None:
        client = self.share_node()
        keys = [f"key{i}" for i in range(40)]
        for key in keys:
            client.set(key, LARGE)
        replies = client.pipeline().mget(keys).delete(*keys).execute(raise_on_error=False)
        self.assertRegex(str(replies[0]), "too large")
        self.assertRegex(str(replies[1]), "not applied")
        self.assertEqual(client.exists(*keys), len(keys))

    def test_open_transactions_share_a_budget(self) -> None:
        first = self.share_node(**{"limits.answers-mb": 32})
        first.execute_command("MULTI")
        for _ in range(20):
            first.set("k", LARGE)
        second = self.client().pipeline()
        with self.assertRaisesRegex(redis.ResponseError, "limits.answers-mb"):
            second.set("k", LARGE).execute()
        self.assertEqual(second.incr("n").execute(), [1])
        first.execute_command("DISCARD")
        self.assertEqual(second.set("k", LARGE).execute(), [True])
        self.assertLess(first.info("memory")["mem_clients_normal"], 1000)

    def test_clients_that_do_not_read_cannot_exceed_the_budget(self) -> None:
        client = self.share_node(**{"limits.answers-mb": 32})
        client.hset("hash", "f", LARGE)
        dropped = self.node.log_text().count("disconnecting")
        frozen = [self.send(b"HMGET hash" + b" f" * 25 + b"\r\n") for _ in range(6)]
        wait_until(
            lambda: self.node.log_text().count("disconnecting") > dropped, 30, "a client is dropped"
        )
        self.assertEqual(client.hstrlen("hash", "f"), len(LARGE))
        for connection in frozen:
            connection.close()
        wait_until(lambda: client.info()["mem_clients_normal"] < 1000, 30, "memory is released")

    def test_a_client_is_served_and_noticed_leaving_while_its_input_is_paused(self) -> None:
        client = self.start_node(**{"limits.client-answer-mb": 1})
        client.set("large", LARGE)
        commands = b"GET large\r\n" * 30 + b"*2\r\n$4\r\nECHO\r\n" + LARGE_REPLY
        with self.send(b"") as connection, ThreadPoolExecutor() as pool:
            pool.submit(connection.sendall, commands * 6)
            self.expect(connection, LARGE_REPLY * 31 * 6)
            connection.settimeout(1)
            with self.assertRaises(TimeoutError):
                connection.sendall(commands * 100)
        wait_until(lambda: client.info()["connected_clients"] == 1, 20, "the client is gone")

    def test_idle_connections_keep_no_buffers_and_are_probed(self) -> None:
        self.start_node().set("large", LARGE)
        before = self.peak_mb()
        for _ in range(200):
            self.expect(self.send(b"GET large\r\n"), LARGE_REPLY)
        self.assertLess(self.peak_mb() - before, 100)
        rows = [x.split() for x in pathlib.Path("/proc/net/tcp").read_text().splitlines()]
        timers = [x[5].split(":") for x in rows if x[1].endswith(f":{self.port:04X}")]
        keepalive = [int(ticks, 16) for kind, ticks in timers if kind == "02"]
        self.assertLessEqual(max(keepalive), 60 * os.sysconf("SC_CLK_TCK"))

    def test_overload_makes_commands_wait(self) -> None:
        client = self.share_node(**{"limits.answers-mb": 32})
        keys = [f"large{i}" for i in range(40)]
        for key in keys:
            client.set(key, LARGE)
        self.assertEqual(client.exists(*keys), len(keys))
        gets = b"".join(b"GET missing%d\r\n" % i for i in range(16))
        for connection in [self.send(gets) for _ in range(50)]:
            self.expect(connection, b"$-1\r\n" * 16)

    def test_cluster_info_fails_without_a_quorum(self) -> None:
        cluster, ports = self.start_redis()
        client = redis.Redis(port=ports["n1"])
        cluster["n3"].kill()
        wait_until(lambda: len(client.cluster("nodes")) == 2, 30, "n3 is missed")
        self.assertEqual(client.cluster("info")["cluster_state"], "ok")
        cluster["n2"].kill()
        wait_until(lambda: client.cluster("info")["cluster_state"] == "fail", 30, "state fail")
        self.assertEqual(client.cluster("info")["cluster_slots_fail"], "16384")
        client.execute_command("COVEY.CONSISTENCY", "ONE")
        self.assertEqual(client.cluster("info")["cluster_state"], "ok")


if __name__ == "__main__":
    skips.main()
