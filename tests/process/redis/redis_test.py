"""The Redis port: with redis-cli, redis-benchmark and redis-py, on nodes of one cluster."""

import hashlib
import json
import shutil
import socket
import subprocess
import threading
import unittest
from typing import Any

from tests.harness import skips
from tests.harness.cluster import PORT_POOL, Cluster, wait_until
from tests.harness.redis_case import KEYSPACES, RedisCase, redis, with_redis


@unittest.skipUnless(shutil.which("redis-cli"), "redis-tools is not installed")
class RedisToolsTest(RedisCase):
    def test_all_nodes_answer_for_all_keys(self) -> None:
        _, ports = self.share_redis()
        n1, n2, _ = ports.values()
        self.assertEqual(self.talk(n1, "set a 5", "incr a", "get nothing"), "OK\n6\n\n")
        several = self.talk(n2, "incr a", "mset b 1 c 2", "mget a b c d")
        self.assertEqual(several, "7\nOK\n7\n1\n2\n\n")
        self.assertEqual(self.talk(n2, "del a b x", "dbsize", "keys *"), "2\n1\nc\n")
        transaction = self.talk(n1, "multi", "set t 1", "incr t", "exec", "exec")
        self.assertEqual(transaction, "OK\nQUEUED\nQUEUED\nOK\n2\nERR EXEC without MULTI\n\n")
        self.assertEqual(self.talk(n1, "flushdb", "dbsize"), "OK\n0\n")

    def test_covey_clients_lists_a_redis_connection_until_it_closes(self) -> None:
        cluster, ports = self.share_redis()
        wait_until(lambda: not cluster.client_labels("n1", "redis"), 30, "no earlier client")

        def listed() -> list[Any]:
            rows = json.loads(self.done(cluster.covey("clients", "--json")))["clients"]
            return [row for row in rows if row["address"] == address]

        with socket.create_connection(("127.0.0.1", ports["n1"]), timeout=30) as connection:
            address = f"127.0.0.1:{connection.getsockname()[1]}"
            sent = b"SET listed x\r\nINCR listed\r\nSTRLEN listed\r\nDBSIZE\r\nPING\r\n"
            connection.sendall(sent)
            with connection.makefile("rb") as replies:
                received = sum(len(replies.readline()) for _ in range(5))
            (row,) = listed()
        expected = {"agent": "redis", "puts": 2, "gets": 1, "scans": 1, "failed": 1}
        expected |= {"in_flight": 0, "bytes_in": len(sent), "bytes_out": received}
        self.assertEqual({name: row[name] for name in expected}, expected)
        wait_until(lambda: not listed(), 30, "the closed connection is no longer listed")
        self.check_client_names(cluster, ports["n1"])

    def check_client_names(self, cluster: Any, port: int) -> None:
        connection = socket.create_connection(("127.0.0.1", port), timeout=30)
        self.addCleanup(connection.close)
        replies = connection.makefile("rb")
        self.addCleanup(replies.close)

        def labels_after(*commands: str) -> Any:
            connection.sendall("\r\n".join([*commands, "PING\r\n"]).encode())
            self.assertIn(b"+PONG\r\n", replies)
            (labels,) = cluster.client_labels("n1", "redis")
            return labels

        self.assertEqual(labels_after(), ("", "", "", ""))
        self.assertEqual(labels_after("HELLO 3 SETNAME shop"), ("", "shop", "", ""))
        library = r'CLIENT SETINFO LIB-NAME "\x1b[2J\xff\xc2\x9bé"', "CLIENT SETINFO lib-ver 1.2"
        labels = labels_after("CLIENT SETNAME " + "x" * 5000, *library)
        self.assertEqual(labels, ("", "x" * 100, "?[2J??é", "1.2"))
        self.assertEqual(labels_after("RESET"), ("", "", "?[2J??é", "1.2"))
        table = self.done(cluster.covey("--client-name", "cron\a", "clients")).decode()
        self.assertRegex(table, r"\AADDRESS +PROGRAM .* GOT +USER +NAME +LIBRARY\n")
        self.assertRegex(table, r" redis .* - +- +\?\[2J\?\?é/1\.2\n")
        self.assertRegex(table, r" covey .* - +cron\? +-\n")

    def test_the_benchmark_of_redis_runs_on_one_node_and_on_the_cluster(self) -> None:
        _, ports = self.share_redis()
        modes: list[list[str]] = [[], ["--cluster"]]
        for mode in modes:
            done = subprocess.run(
                ["redis-benchmark", "-p", str(ports["n1"])]
                + mode
                + ["-t", "set,get,incr,mset", "-n", "2000", "-c", "20", "-P", "4"]
                + ["-r", "100", "--csv"],
                capture_output=True,
                text=True,
                timeout=60,
                check=True,
            )
            self.assertEqual(done.stdout.count('",'), 7 + 4 * 7, done.stdout + done.stderr)

    def test_users_say_who_they_are(self) -> None:
        cluster = Cluster(1, KEYSPACES)
        self.own(cluster)
        users = cluster.home / "users"
        users.write_text(f"# who\nalice {hashlib.sha256(b'secret').hexdigest()}\n")
        ports = with_redis(cluster, **{"redis.users-file": users})
        cluster.start()
        told = self.talk(ports["n1"], "get a", "auth alice wrong", "auth alice secret", "get a")
        self.assertEqual(told.splitlines()[0], "NOAUTH Authentication required.")
        self.assertIn("WRONGPASS", told)
        self.assertTrue(told.endswith("OK\n\n"), told)


class RedisSocketTest(RedisCase):
    def test_a_node_whose_port_is_taken_does_not_join(self) -> None:
        cluster, ports = self.share_redis(1)
        n2 = cluster.add_joiner("n2", via="n1", **{"redis.port": PORT_POOL.take()})
        for knob in "redis.port", "http.port":
            refused = n2.start_refused(**{knob: ports["n1"]})
            self.refused(refused, 1, f"change {knob}")
        members = json.loads(self.done(cluster.covey("members", "--json")))["members"]
        self.assertEqual([x["name"] for x in members], ["n1"])

    def test_what_is_no_command_costs_its_connection_alone(self) -> None:
        _, ports = self.share_redis(1)
        (port,) = ports.values()
        good = socket.create_connection(("127.0.0.1", port), 10)
        for nonsense in b"*1\r\n$99999999999\r\n", b"*-x\r\n", b"*1\r\n+OK\r\n", b"a" * 70_000:
            with socket.create_connection(("127.0.0.1", port), 10) as bad:
                bad.sendall(nonsense)
                answer = b"".join(iter(lambda: bad.recv(4096), b""))
                self.assertIn(b"-ERR Protocol error", answer)
        # Byte by byte, and a hundred at once: in order.
        for byte in b"*1\r\n$4\r\nPING\r\n":
            good.sendall(bytes([byte]))
        good.sendall(b"".join(b"SET k %d\r\nGET k\r\n" % i for i in range(100)))
        expected = b"+PONG\r\n" + b"".join(
            b"+OK\r\n$%d\r\n%d\r\n" % (len(str(i)), i) for i in range(100)
        )
        answer = b""
        while len(answer) < len(expected):
            answer += good.recv(65536)
        good.close()
        self.assertEqual(answer, expected)


@unittest.skipIf(redis is None, "python3-redis is not installed")
class RedisPyTest(RedisCase):
    def test_counters_and_locks_hold_while_a_node_is_killed(self) -> None:
        cluster, ports = self.start_redis()
        clients = [redis.Redis(port=ports[x], socket_timeout=20) for x in ("n1", "n2")]
        wins: list[int] = []
        counted = [0, 0]

        def work(i: int) -> None:
            for n in range(150):
                if clients[i].set(f"lock-{n}", i, nx=True, px=60_000):
                    wins.append(n)
                clients[i].incr("counter")
                counted[i] += 1

        threads = [threading.Thread(target=work, args=(i,)) for i in range(2)]
        for thread in threads:
            thread.start()
        wait_until(lambda: sum(counted) > 60, 60, "some are counted")
        cluster["n3"].kill()
        for thread in threads:
            thread.join()
        self.assertEqual(counted, [150, 150])
        self.assertEqual(sorted(wins), list(range(150)))
        self.assertEqual(int(clients[0].get("counter")), 300)

    def test_increments_are_exact_while_members_come_and_go(self) -> None:
        cluster, ports = self.start_redis()
        counted = [0, 0]
        over = threading.Event()

        def work(i: int) -> None:
            client = redis.Redis(port=ports[f"n{i + 1}"], socket_timeout=20)
            while not over.is_set():
                # Some of them have another home with each change.
                client.incr(f"counter-{counted[i] % 30}")
                counted[i] += 1

        threads = [threading.Thread(target=work, args=(i,)) for i in range(2)]
        for thread in threads:
            thread.start()
        self.addCleanup(over.set)
        n4 = cluster.add_joiner("n4", **{"redis.port": PORT_POOL.take()})
        n4.start()
        wait_until(lambda: self.settled(cluster), 60, "n4 has its slots")
        self.done(cluster.covey("decommission", "n3"))
        cluster["n3"].wait()
        wait_until(lambda: self.settled(cluster), 60, "n3 is gone")
        over.set()
        for thread in threads:
            thread.join()
        client = redis.Redis(port=ports["n1"])
        values = [int(client.get(f"counter-{i}")) for i in range(30)]
        self.assertEqual(sum(values), sum(counted))

    def test_an_increment_goes_on_from_what_others_set_meanwhile(self) -> None:
        _, ports = self.share_redis(1)
        over = threading.Event()

        def work() -> None:
            client = redis.Redis(port=ports["n1"])
            while not over.is_set():
                client.set("k", 1_000_000)

        threads = [threading.Thread(target=work) for _ in range(4)]
        for thread in threads:
            thread.start()
        self.addCleanup(over.set)
        client = redis.Redis(port=ports["n1"])
        values = [client.incr("k") for _ in range(300)]
        over.set()
        for thread in threads:
            thread.join()
        self.assertGreater(max(values), 1_000_000)

    def settled(self, cluster: Any) -> bool:
        asked = cluster.covey("members", "--json")
        if asked.code != 0:
            return False
        told = json.loads(asked.out)
        states = {x["name"]: x["membership"] for x in told["members"]}
        return states.get("n4") == "member" and not told["changes"]

    def test_a_set_replaces_siblings_and_commands_of_ours_show_them(self) -> None:
        _, ports = self.start_redis(1, **{"redis.databases": '["lww", "default"]'})
        client = redis.Redis(port=ports["n1"], db=1)
        client.execute_command("COVEY.PUT", "k", "a")
        client.execute_command("COVEY.PUT", "k", "b")
        self.assertEqual(client.get("k"), b"b")
        context, *values = client.execute_command("COVEY.GET", "k")
        self.assertEqual(sorted(values), [b"a", b"b"])
        client.execute_command("COVEY.PUT", "k", "c", context)
        self.assertEqual(client.execute_command("COVEY.GET", "k")[1:], [b"c"])
        # More than siblings may be, if each were one.
        for i in range(100):
            client.set("k", i)
        self.assertEqual(client.execute_command("COVEY.GET", "k")[1:], [b"99"])
        with self.assertRaisesRegex(redis.ResponseError, "out of range"):
            client.execute_command("SELECT", 2)

    def test_scripts_of_one_key_are_atomic(self) -> None:
        _, ports = self.share_redis()
        client = redis.Redis(port=ports["n1"])
        limit = client.register_script(
            "local n = redis.call('incrby', KEYS[1], ARGV[1])\n"
            "if n == tonumber(ARGV[1]) then redis.call('pexpire', KEYS[1], 60000) end\n"
            "return {n, redis.call('pttl', KEYS[1])}"
        )
        self.assertEqual([limit(keys=["k"], args=[2])[0] for _ in range(3)], [2, 4, 6])
        self.assertGreater(limit(keys=["k"], args=[2])[1], 0)
        release = (
            "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end"
        )
        self.assertIsNone(client.eval(release, 1, "k", "x"))
        self.assertEqual(client.eval(release, 1, "k", "8"), 1)
        several = client.eval("return {1, 'a', false, {ok='fine'}}", 0)
        self.assertEqual(several, [1, b"a", None, b"fine"])
        for script, error in (
            ("while true do end", "too long"),
            ("while true do pcall(function() while true do end end) end", "too long"),
            ("local t = {} for i = 1, 1e9 do t[i] = ('x'):rep(1e6) .. i end", "memory|too long"),
            ("return setmetatable({}, {__index = function() error('no') end})", None),
            ("return redis.call('get', 'other')", "not declared"),
            ("return redis.call('incr', KEYS[1], 'x')", "Wrong number"),
            ("return os.time()", "nonexistent global"),
            ("\x1bLua", "precompiled Lua"),
            ("this is no script", "compiling"),
        ):
            if error is None:
                client.eval(script, 1, "k")
                continue
            with self.assertRaisesRegex(redis.ResponseError, error):
                client.eval(script, 1, "k")
        self.assertTrue(client.ping())

    def test_scripts_see_and_leave_what_they_do_in_redis(self) -> None:
        _, ports = self.share_redis(1)
        client = redis.Redis(port=ports["n1"], username="default", password="any")
        for script, expected in (
            ("redis.call('set', KEYS[1], 1700000000123456) return redis.call('get', KEYS[1])",)
            + (b"1700000000123456",),
            ("return redis.call('incrby', KEYS[1], 100000000000000)", 1800000000123456),
            ("local ok, e = pcall(redis.call, 'incr', KEYS[1], 1) return 'x ' .. e",)
            + (b"x ERR Wrong number of args calling Redis command from script",),
            ("#!lua\nreturn redis.sha1hex('')", b"da39a3ee5e6b4b0d3255bfef95601890afd80709"),
        ):
            self.assertEqual(client.eval(script, 1, "k"), expected)
        for script, error in (
            ("return redis.error_reply('bad')", "^bad"),
            ("return redis.error_reply('MY_CODE why')", "^MY_CODE why"),
            ("redis.call('set', KEYS[1], 'half') while true do end", "too long"),
        ):
            with self.assertRaisesRegex(redis.ResponseError, error):
                client.eval(script, 1, "k")
        self.assertEqual(client.get("k"), b"1800000000123456")
        with self.assertRaisesRegex(redis.ResponseError, "compiling"):
            client.script_load("return (")

    def test_hashes_and_sets(self) -> None:
        _, ports = self.share_redis()
        clients = [redis.Redis(port=port) for port in ports.values()]
        for client in clients:
            self.assertEqual(client.hset("h", mapping={f"f{client}": 1, "n": 0}) > 0, True)
            client.sadd("s", str(client), "same")

        def count(client: Any) -> None:
            for _ in range(50):
                client.hincrby("h", "n", 1)

        threads = [threading.Thread(target=count, args=[client]) for client in clients]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(clients[0].hget("h", "n"), b"150")
        self.assertEqual(clients[1].hlen("h"), 4)
        self.assertEqual(len(clients[2].smembers("s")), 4)
        self.assertEqual(list(clients[0].scan_iter(_type="set")), [b"s"])
        with self.assertRaisesRegex(redis.ResponseError, "WRONGTYPE"):
            clients[0].get("h")

    def test_what_is_refused_harms_nothing_else(self) -> None:
        _, ports = self.share_redis(1)
        client = redis.Redis(port=ports["n1"])
        large = client.pipeline(transaction=False)
        large.set("a", 1).set("b", b"x" * 1_100_000).set("c", 3)
        first, refused, last = large.execute(raise_on_error=False)
        self.assertTrue(first and last)
        self.assertRegex(str(refused), "the limit is 1048576")
        for command in ("FLUSHDB", "x"), ("FLUSHALL", "ASYNC", "x"), ("MSET", "d", 1, "", 2):
            with self.assertRaisesRegex(redis.ResponseError, "syntax|empty key"):
                client.execute_command(*command)
        self.assertEqual(client.mget("a", "", "c", "d"), [b"1", None, b"3", None])
        # Many small values after a few large ones.
        client.set("large", b"x" * 1_000_000)
        for _ in range(100):
            client.get("large")
        self.assertEqual(client.mget(["a"] * 1000), [b"1"] * 1000)
        with self.assertRaisesRegex(redis.ResponseError, "request fewer keys"):
            client.mget(["large"] * 40)
        self.assertEqual(client.client_info()["db"], 0)
        self.assertEqual(client.flushdb(asynchronous=True), True)
        self.assertIsNone(client.get("a"))

    def test_the_client_of_a_redis_cluster_sends_keys_to_their_homes(self) -> None:
        _, ports = self.share_redis()
        nodes = redis.Redis(port=ports["n1"])
        wait_until(lambda: len(nodes.cluster("nodes")) == 3, 20, "all have told their ports")
        client = redis.RedisCluster(host="127.0.0.1", port=ports["n1"])
        for i in range(50):
            client.set(f"key-{i}", i, ex=100)
        self.assertEqual(client.get("key-7"), b"7")
        self.assertEqual(len({x.port for x in client.get_nodes()}), 3)
        self.assertEqual(client.delete("key-1", "key-2", "nothing"), 2)


if __name__ == "__main__":
    skips.main()
