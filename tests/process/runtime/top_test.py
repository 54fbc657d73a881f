"""`covey top`, SLOWLOG and the metrics by user name the causes of load, on every port."""

import base64
import contextlib
import hashlib
import json
import os
import pty
import select
import ssl
import subprocess
import unittest
from collections.abc import Callable
from typing import Any

from tests.harness import dynamodb, memcached
from tests.harness.cluster import Certificates, Cluster, wait_until
from tests.harness.http_case import PATIENCE, HttpTest
from tests.harness.programs import COVEY
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection

DATABASES = {
    "default": {"policy": "linearizable"},
    "lww": {"policy": "lww"},
    "memcached": {"policy": "cache"},
    "bank": {"policy": "linearizable", "partitions": 4, "transactions": True},
}
DEFAULT, LWW, CACHE, BANK = range(4)
# Seen in a terminal, it would clear the screen and reverse the text.
HOSTILE_KEY = b"\x1b[2J\xff" + "\u202e\u009b".encode() + b"<b>"
PASSWORD = "a-long-password"


def counting_script(steps: int, mark: str) -> str:
    return f"local x = 0 for i = 1, {steps} do x = x + i end return 1 -- {mark}"


def sha_of(source: str) -> str:
    return hashlib.sha1(source.encode()).hexdigest()


class TopCase(HttpTest):
    cluster: Cluster

    def top(self, *options: str, via: str = "n1") -> Any:
        return json.loads(self.done(self.cluster.covey("top", "--json", *options, via=via)))

    def row(self, group: str, *options: str, at_least: int = 1, **fields: Any) -> Any:
        """Waits for the row that has these fields, and at least that many requests."""
        found: list[Any] = []

        def is_listed() -> bool:
            rows = self.top("--by", group, "--limit", "25", *options)[group]
            found[:] = [x for x in rows if fields.items() <= x.items()]
            return bool(found and found[0]["requests"] >= at_least)

        wait_until(is_listed, PATIENCE, f"the {group} include {fields}")
        return found[0]

    def make_hot(self, load: Callable[[], Any], **fields: Any) -> None:
        """Repeats the load until the key is listed, because it may take several samples."""

        def is_listed() -> bool:
            load()
            rows = self.top("--by", "keys", "--sort", "requests", "--limit", "25")["keys"]
            return any(fields.items() <= x.items() and x["requests"] >= 200 for x in rows)

        wait_until(is_listed, PATIENCE, f"the hot keys include {fields}")


class TopTest(TopCase):
    ports: dict[str, int]

    @classmethod
    def setUpClass(cls) -> None:
        settings = memcached.PATIENT | {"memcached.keyspace": "memcached"}
        cls.cluster = dynamodb.dynamodb_cluster(3, DATABASES | dynamodb.TABLES, settings)
        cls.addClassCleanup(cls.cluster.close)
        cls.shared = [cls.cluster]
        memcached.add_ports(cls.cluster)
        knobs = {"redis.databases": ",".join(DATABASES), "redis.cluster": False}
        cls.ports = with_redis(cls.cluster, **knobs)
        dynamodb.start_serving(cls.cluster)
        with contextlib.closing(memcached.Connection(memcached.port_of(cls.cluster["n1"]))) as x:
            memcached.wait_until_writable(x)
        with Connection(cls.ports["n1"], PATIENCE) as client:
            for database in DEFAULT, BANK:
                client.run(["SELECT", str(database)])
                wait_until(lambda: client.run(["DBSIZE"]) == ":0", PATIENCE, "all have leaders")

    def connect(self, node: str, database: int = DEFAULT) -> Connection:
        connection = Connection(self.ports[node], PATIENCE)
        self.addCleanup(connection.close)
        self.assertEqual(connection.run(["SELECT", str(database)]), "+OK")
        return connection

    def test_a_slow_script_is_told_from_the_commands_that_wait_for_it(self) -> None:
        script = counting_script(20_000_000, "slow")
        # At least two of the nodes do not lead the partition.
        for node in self.ports:
            client = self.connect(node)
            client.run(["CLIENT", "SETNAME", "reports"])
            reads = [["STRLEN", "victim"]] * 20
            client.run_pipeline([*reads, ["EVAL", script, "1", "report"], *reads])
            log = [x for x in client.run(["SLOWLOG", "GET", "128"]) if x[5] == b"reports"]
            slowest = max(log, key=lambda x: int(x[2][1:]))
            self.assertEqual(slowest[3], [b"EVAL", script.encode(), b"1", b"report"])
            self.assertLess(len(log), len(reads))
        cause = self.row("scripts", at_least=3, sha=sha_of(script), keyspace="default")
        victims = self.row("commands", "--sort", "waiting", command="strlen", protocol="redis")
        self.assertEqual(cause["requests"], 3)
        self.assertGreater(cause["execution_us"], victims["execution_us"])
        self.assertGreater(victims["waiting_us"], victims["execution_us"])
        self.row("clients", client="127.0.0.1", name="reports", protocol="redis")
        self.row("keys", key="report")

    def test_a_script_is_timed_wherever_it_runs(self) -> None:
        def in_multi(call: list[str]) -> list[list[str]]:
            return [["MULTI"], call, *(["INCR", f"other{i}"] for i in range(8)), ["EXEC"]]

        cases: list[tuple[int, str, list[str], Callable[[list[str]], list[list[str]]]]] = [
            (LWW, "EVAL", ["1", "k"], lambda x: [x]),
            (LWW, "EVAL_RO", ["1", "k"], lambda x: [x]),
            (LWW, "EVAL", ["0"], lambda x: [x]),
            (CACHE, "EVAL", ["1", "k"], lambda x: [x]),
            (DEFAULT, "EVAL", ["1", "k"], in_multi),
            (BANK, "EVAL", ["1", "k"], in_multi),
        ]
        for node in self.ports:
            admin = self.connect(node)
            admin.run(["CONFIG", "SET", "slowlog-log-slower-than", "200"])
            self.addCleanup(admin.run, ["CONFIG", "SET", "slowlog-log-slower-than", "10000"])
            for number, (database, command, keys, wrap) in enumerate(cases):
                client = self.connect(node, database)
                client.run(["CLIENT", "SETNAME", f"case{number}"])
                commands = wrap([command, counting_script(300_000, "timed"), *keys])
                for x in commands:
                    client.run(x)
                logged = [(x[3][0], x[5]) for x in admin.run(["SLOWLOG", "GET", "128"])]
                self.assertIn((commands[-1][0].encode(), f"case{number}".encode()), logged, node)

    def test_a_blocked_command_is_not_slow(self) -> None:
        client = self.connect("n2")
        client.run(["BLPOP", "empty", "0.5"])
        for entry in client.run(["SLOWLOG", "GET", "128"]):
            self.assertFalse(entry[3][0] == b"BLPOP" and int(entry[2][1:]) >= 500_000)

    def test_hot_keys_of_redis_are_found_in_any_command(self) -> None:
        client, leaderless = self.connect("n2"), self.connect("n3", LWW)

        def load() -> None:
            client.run_pipeline([["GET", "pipelined"]] * 200)
            leaderless.run_pipeline([["INCR", "counted"]] * 200)
            client.run_pipeline([["MGET", f"cold{i}", "among-others"] for i in range(200)])
            client.run_pipeline([["MULTI"], ["GET", "queued"], ["EXEC"]] * 200)

        for key in "pipelined", "among-others", "queued":
            self.make_hot(load, key=key, keyspace="default")
        self.make_hot(load, key="counted", keyspace="lww")

    def test_memcached_and_the_native_port_are_covered(self) -> None:
        def load() -> None:
            for node in self.cluster:
                with contextlib.closing(memcached.Connection(memcached.port_of(node))) as client:
                    client.text("\r\n".join(["get session"] * 100))
            words = "--client-name", "loader", "--keyspace", "lww", "import", "-"
            records = b'{"key":"imported","value":"v"}\n' * 200
            self.done(self.cluster.covey(*words, via="n2", stdin=records))

        self.make_hot(load, key="session", keyspace="memcached")
        self.make_hot(load, key="imported", keyspace="lww")
        self.row("commands", "--sort", "requests", command="get", protocol="memcached")
        self.row("clients", "--sort", "requests", name="loader", protocol="native")

    def test_dynamodb_has_tables_and_partition_keys(self) -> None:
        client = dynamodb.Connection(dynamodb.port_of(self.cluster["n3"]))
        self.addCleanup(client.close)
        client.call(
            "CreateTable",
            TableName="Orders",
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "N"}],
            BillingMode="PAY_PER_REQUEST",
        )

        def load() -> None:
            for _ in range(100):
                client.call("GetItem", TableName="Orders", Key={"id": {"N": "4711"}})

        self.make_hot(load, key="4711", table="Orders", keyspace="dynamodb")
        self.row("tables", table="Orders")
        self.row("commands", "--sort", "requests", command="GetItem", protocol="dynamodb")

    def test_the_live_view_refreshes_and_escapes_keys(self) -> None:
        client = self.connect("n1")
        encoded = base64.b64encode(HOSTILE_KEY).decode()
        self.make_hot(lambda: client.run_pipeline([[b"GET", HOSTILE_KEY]] * 1000), key64=encoded)
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        words = "--node", self.cluster.addresses("n2"), "top", "--by", "keys", "--sort", "requests"
        live = subprocess.Popen([COVEY, *words, "--limit", "25"], stdout=terminal)
        os.close(terminal)
        self.addCleanup(live.wait)
        self.addCleanup(live.terminate)
        shown = bytearray()

        def has_two_frames() -> bool:
            if select.select([screen], [], [], 1)[0]:
                shown.extend(os.read(screen, 1 << 16))
            return shown.count(rb"\x1b[2J\xff\xe2\x80\xae\xc2\x9b<b>") >= 2

        wait_until(has_two_frames, PATIENCE, "the key is shown twice")
        self.assertRegex(shown.replace(b"\x1b[H\x1b[2J", b""), rb"\A[ -~\r\n]*\x1b?[\[H\x1b2]*\Z")

    def test_wrong_options_are_refused(self) -> None:
        for options in ("--by", "hosts"), ("--sort", "size"), ("--limit", "26"), ("--limit", "0"):
            self.assertEqual(self.cluster.covey("top", *options).code, 2)


class TopRightsTest(TopCase):
    def test_a_user_sees_only_the_keys_and_scripts_that_it_may_read(self) -> None:
        certificates = Certificates(only_good=True)
        self.addCleanup(certificates.close)
        keyspaces = {"shop": {"policy": "lww"}, "secret": {"policy": "lww"}}
        knobs = {"security.client-certificate": "optional"}
        self.cluster = Cluster(1, keyspaces, knobs, certificates)
        self.own(self.cluster)
        self.open_ports(self.cluster)
        port = with_redis(self.cluster, **{"redis.databases": "shop,secret"})["n1"]
        self.cluster.start()
        self.done(self.cluster.covey("user", "add", "client", "--certificate", "--role", "admin"))
        for name, *rights in (
            ("root", "--role", "monitor", "--grant", "*=write"),
            ("viewer", "--role", "monitor", "--grant", "shop=read"),
            ("tenant", "--grant", "shop=read"),
        ):
            words = "user", "add", name, "--password-stdin", *rights
            self.done(self.cluster.covey(*words, stdin=PASSWORD.encode()))
        self.done(self.cluster.covey("user", "enable"))
        password = self.cluster.home / "password"
        password.write_text(PASSWORD)

        def top_as(user: str) -> Any:
            login = "--user", user, "--password-file", password
            return self.cluster.covey(*login, "top", "--json", "--limit", "25")

        tls = ssl.create_default_context(cafile=certificates.path("ca.crt"))
        with Connection(port, PATIENCE, tls) as client:
            self.assertEqual(client.run(["AUTH", "root", PASSWORD]), "+OK")
            client.run_pipeline([["GET", "public-key"], ["SELECT", "1"], ["GET", "private-key"]])
            client.run(["EVAL", "return 1", "1", "private-key"])
            # The transaction begins and ends in the keyspace that the viewer may read.
            visit = [["SELECT", "1"], ["GET", "private-key"], ["SELECT", "0"]]
            client.run_pipeline([["SELECT", "0"], ["MULTI"], *visit, ["EXEC"], ["PING"]])
        wait_until(lambda: b'"ping"' in top_as("root").out, PATIENCE, "the last command is listed")
        for text in "public-key", "private-key", sha_of("return 1"):
            self.assertIn(text.encode(), self.done(top_as("root")))
        seen = json.loads(self.done(top_as("viewer")))
        self.assertEqual([x["key"] for x in seen["keys"]], ["public-key"])
        self.assertEqual((seen["scripts"], seen["redacted"]), ([], True))
        self.assertEqual([x["user"] for x in seen["users"]], ["root"])
        self.refused(top_as("tenant"), 5, "monitor")

        token = base64.b64encode(f"viewer:{PASSWORD}".encode())
        request = b"GET /metrics HTTP/1.0\r\nAuthorization: Basic " + token + b"\r\n\r\n"
        metrics = self.ask_raw(self.cluster["n1"], request).decode()
        self.assertIn('covey_user_requests_total{user="root"} 9\n', metrics)
        for name in "errors_total", "execution_seconds_total", "waiting_seconds_total":
            self.assertIn(f'covey_user_{name}{{user="root"}} ', metrics)


if __name__ == "__main__":
    unittest.main()
