"""FUNCTION and FCALL reply as in Valkey 9, and the libraries are as durable as the data."""

import concurrent.futures
import contextlib
import json
import pathlib
import ssl
import tempfile
from typing import Any

from tests.harness import memcached, skips
from tests.harness.cluster import COVEY, Certificates, Cluster, ProcessTest, run_program, wait_until
from tests.harness.programs import REJECTED
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection
from tests.harness.valkey import WAIT_SECONDS, needs_valkey, start_valkey

KEYSPACES = {
    "default": {"policy": "linearizable"},
    "sharded": {"policy": "linearizable", "partitions": 4},
    "lww": {"policy": "lww"},
}
CATALOG = "__covey__:functions"
LIBRARY = """#!lua name=app
local prefix = 'n='
redis.register_function{function_name='Echo', description='its arguments',
  callback=function(keys, args) return {keys, args} end, flags={'no-writes', 'allow-stale'}}
redis.register_function('add', function(keys, args)
  return prefix .. redis.call('incrby', keys[1], args[1]) end)
server.register_function{function_name='cheat', flags={'no-writes'},
  callback=function(keys) return server.call('set', keys[1], 1) end}
redis.register_function('globals', function() return KEYS end)
"""
BAD_LIBRARIES = [
    "return 1", "#!lua\nreturn 1", "#!lua name=a", "#!js name=a\n", "#!lua name=a x=1\n",
    "#!lua name=a name=b\n", "#!lua name=a-b\n", "#!lua name=a\nreturn 1", "#!lua name=a\nx x",
    "#!lua name=a\nx = 1", "#!lua name=a\nredis.call('ping')", "#!lua name=a\nwhile true do end",
    *(
        f"#!lua name=a\nlocal f = function() end redis.register_function{arguments}"
        for arguments in (
            "()", "('f')", "({}, f)", "('f', 1)", "('f-1', f)", "('ADD', f)", "{callback=f}",
            "{function_name='f'}", "{function_name='f', callback=f, x=1}",
            "{function_name=f, callback=f}", "{function_name='f', callback='x'}",
            "{function_name='f', callback=f, flags={'x'}}",
            "{function_name='f', callback=f, flags=1}",
            "{function_name='f', callback=f, description={}}",
            "('f', f) redis.register_function('f', f)",
        )
    ),
]


def constant(name: str, value: int) -> str:
    return f"#!lua name={name}\nredis.register_function('{name}', function() return {value} end)"


def without_wording(reply: Any) -> Any:
    """An error keeps only its code, and the items of a list of lists are sorted."""
    if not isinstance(reply, list):
        return reply.split()[0] if isinstance(reply, str) else reply
    items = [without_wording(x) for x in reply]
    return sorted(items, key=repr) if all(isinstance(x, list) for x in items) else items


class FunctionsCase(ProcessTest):
    cluster: Any
    ports: dict[str, int]

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Cluster(3, KEYSPACES)
        cls.addClassCleanup(cls.cluster.close)
        cls.shared = [cls.cluster]
        cls.ports = with_redis(cls.cluster, **{"redis.databases": json.dumps([*KEYSPACES])})
        cls.cluster.start()

    def setUp(self) -> None:
        for database in 0, 1:
            client = self.connect("n1", database)
            for words in ["FUNCTION", "LOAD", constant("probe", 1)], ["FUNCTION", "FLUSH"]:
                wait_until(lambda: client.run(words) in (b"probe", "+OK"), WAIT_SECONDS, "ready")
            client.run(["FLUSHDB"])

    def connect(self, name: str, database: int = 0) -> Connection:
        client = self.enterContext(Connection(self.ports[name], WAIT_SECONDS))
        client.run(["SELECT", database])
        if database < 2:
            wait_until(lambda: client.run(["DBSIZE"])[0] == ":", WAIT_SECONDS, "leaders")
        return client


class FunctionsTest(FunctionsCase):
    @needs_valkey
    def test_replies_match_valkey(self) -> None:
        calls = (
            "FCALL echo 1 k a b; FCALL_RO ECHO 0; FCALL add 1 n 2; FCALL add 1 n x;"
            "FCALL_RO add 1 n 1; FCALL cheat 1 k; FCALL globals 0; FCALL none 0; FCALL add x;"
            "FCALL add -1; FCALL add 2 n;"
            "MULTI; FCALL add 1 n 1; FCALL add 1 n 2; FCALL add 3 n; FCALL none 0; EXEC;"
            "MULTI; CLIENT GETNAME; FCALL add 1 n 1; FCALL add 1 n 2; FCALL echo 0 x; EXEC;"
            "DBSIZE; KEYS *; RANDOMKEY; FLUSHALL; DBSIZE; KEYS *; SCAN 0 COUNT 1000; RANDOMKEY;"
            "MULTI; DBSIZE; KEYS *; SCAN 0; EXEC; FCALL add 1 n 1; FUNCTION LIST WITHCODE;"
            "FUNCTION LIST LIBRARYNAME A*; FUNCTION LIST LIBRARYNAME b; FUNCTION LIST x;"
            "FUNCTION STATS; FUNCTION KILL; FUNCTION DELETE none; FUNCTION FLUSH x;"
            "FUNCTION RESTORE x; FUNCTION x; FUNCTION DELETE app; FCALL add 1 n 1; FUNCTION LIST;"
            "MULTI; FUNCTION FLUSH; FUNCTION LIST; SET k v; FUNCTION STATS; EXEC"
        )
        lines = [["FUNCTION", "LOAD", x] for x in (LIBRARY, LIBRARY, *BAD_LIBRARIES)]
        lines += [["FUNCTION", "LOAD", "REPLACE", LIBRARY], ["EVAL", "return 1", "1", "secret"]]
        for body in "redis.call('wait', 0, 0)", "redis.call('echo', 0.1)":
            lines.append(["EVAL", f"return {body}", "0"])
        lines += [line.split() for line in calls.split(";")]
        valkey = self.enterContext(Connection(start_valkey(self.addCleanup)))
        both = (without_wording(x.run_pipeline(lines)) for x in (valkey, self.connect("n2")))
        for words, expected, found in zip(lines, *both, strict=True):
            self.assertEqual(found, expected, words)

    def test_a_named_argument_of_the_wrong_type_is_not_reported_as_missing(self) -> None:
        source = "#!lua name=a\nredis.register_function{function_name='f', callback='x'}"
        error = self.connect("n1").run(["FUNCTION", "LOAD", source])
        self.assertIn("callback argument given to redis.register_function must be a", error)

    @needs_valkey
    def test_dump_restore_and_export_exchange_libraries_with_valkey(self) -> None:
        ours = self.connect("n1")
        valkey = self.enterContext(Connection(start_valkey(self.addCleanup)))
        valkey.run(["FUNCTION", "LOAD", LIBRARY])
        restore = ["FUNCTION", "RESTORE", valkey.run(["FUNCTION", "DUMP"])]
        ours.run(["FUNCTION", "LOAD", constant("own", 5)])
        self.assertEqual(ours.run(restore), "+OK")
        self.assertEqual(ours.run(restore), "-ERR Library 'app' already exists")
        self.assertEqual(ours.run([*restore, "REPLACE"]), "+OK")
        self.assertEqual(valkey.run([*restore[:2], ours.run(["FUNCTION", "DUMP"]), "FLUSH"]), "+OK")
        self.assertEqual(valkey.run(["FCALL", "own", 0]), ":5")
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "dump.rdb"
        self.done(self.cluster.covey("export", "--rdb", file))
        with Connection(start_valkey(self.addCleanup, "--dir", str(file.parent))) as loaded:
            wait_until(lambda: loaded.run(["FCALL", "own", 0]) == ":5", WAIT_SECONDS, "the load")
            self.assertEqual(loaded.run(["DBSIZE"]), ":0")
        self.assertEqual(ours.run([*restore, "FLUSH"]), "+OK")
        self.assertEqual(ours.run(["FCALL", "own", 0]), "-ERR Function not found")

    def test_every_node_and_partition_runs_the_last_acknowledged_version(self) -> None:
        self.done(self.cluster.covey("keyspace", "alter", "sharded", "--ttl-s", 1, "--delete-data"))
        clients = [self.connect(name, 1) for name in self.ports for _ in range(2)]
        for version in range(12):
            load = ["FUNCTION", "LOAD", "REPLACE", constant("f", version)]
            self.assertEqual(clients[version % len(clients)].run(load), b"f")
            for client in clients:
                replies = client.run_pipeline([["FCALL", "f", 1, key] for key in "abcd"])
                self.assertEqual(replies, [f":{version}"] * 4)
        # The keyspace's default TTL deletes keys, but no function.
        clients[0].run(["SET", "k", 1])
        wait_until(lambda: clients[0].run(["DBSIZE"]) == ":0", WAIT_SECONDS, "the key expires")
        self.assertEqual(len(clients[0].run(["FUNCTION", "LIST"])), 1)

    def test_concurrent_loads_lose_no_library(self) -> None:
        clients = [self.connect(name) for name in self.ports for _ in range(4)]
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            loads = [["FUNCTION", "LOAD", constant(f"f{i}", i)] for i in range(len(clients))]
            names = list(pool.map(Connection.run, clients, loads))
        calls = [["FCALL", name, 0] for name in names]
        self.assertEqual(clients[0].run_pipeline(calls), [f":{i}" for i in range(len(clients))])

    def test_a_change_reaches_every_database_that_has_the_library(self) -> None:
        first, second, leaderless = (self.connect("n1", i) for i in range(3))

        def results() -> list[Any]:
            return [x.run(["FCALL", "f", 0]) for x in (first, second)]

        first.run(["FUNCTION", "LOAD", constant("f", 0)])
        self.assertEqual(results(), [":0", ":0"])
        self.assertIn("(in database 0)", second.run(["FUNCTION", "LOAD", constant("f", 1)]))
        for version, client in enumerate([second, first], 1):
            client.run(["FUNCTION", "LOAD", "REPLACE", constant("f", version)])
            self.assertEqual(results(), [f":{version}"] * 2)
        for removal in ["FUNCTION", "DELETE", "f"], ["FUNCTION", "FLUSH"]:
            second.run(["FUNCTION", "LOAD", "REPLACE", constant("f", 3)])
            self.assertEqual(first.run(removal), "+OK")
            self.assertEqual(results(), ["-ERR Function not found"] * 2)
        for words in ["FCALL", "f", "0"], ["FUNCTION", "LOAD", constant("f", 2)]:
            self.assertIn("needs a keyspace with the policy 'linearizable'", leaderless.run(words))

    def test_concurrent_changes_leave_all_databases_on_one_version(self) -> None:
        clients = [self.connect("n1", 0), self.connect("n2", 1)]
        for version in range(0, 20, 2):
            for i, client in enumerate(clients):
                client.send(["FUNCTION", "LOAD", "REPLACE", constant("f", version + i)])
            self.assertEqual([x.read() for x in clients], [b"f", b"f"])
            first, second = (x.run(["FCALL", "f", 0]) for x in clients)
            self.assertEqual(first, second)

    def test_a_waiting_call_runs_no_replaced_version(self) -> None:
        library = (
            "#!lua name=f\nredis.register_function('f', function(keys)"
            " return {%d, redis.call('exists', keys[1])} end)"
        )
        slow = "for i = 1, 1e6 do end return redis.call('incr', KEYS[1])"
        # These keys are in different partitions of the second database.
        for database, key in (0, "a"), (1, "a"), (1, "b"):
            caller, admin = self.connect("n2", database), self.connect("n3", database)
            steps = f"{{{key}}}steps"
            admin.run(["FUNCTION", "LOAD", "REPLACE", library % 1])
            for _ in range(20):
                caller.send(["EVAL", slow, 1, steps])
                caller.send(["FCALL", "f", 1, key])
            wait_until(lambda: admin.run(["EXISTS", steps]) == ":1", WAIT_SECONDS, "a script")
            self.assertEqual(admin.run(["FUNCTION", "LOAD", "REPLACE", library % 2]), b"f")
            admin.run(["SET", key, "replaced"])
            calls = [caller.read() for _ in range(40)][1::2]
            self.assertEqual([x for x in calls if x == [":1", ":1"] or x[0] == "-"], [])

    def test_no_command_on_keys_reaches_the_catalog(self) -> None:
        for database in 0, 1:
            client = self.connect("n1", database)
            client.run(["FUNCTION", "LOAD", "REPLACE", constant("f", 7)])
            other = f"{{{CATALOG}}}other"
            steps: list[tuple[list[Any], Any]] = [
                (["GET", CATALOG], "$-1"),
                (["DEL", CATALOG], ":0"),
                (["EVAL", "return redis.call('unlink', KEYS[1])", 1, CATALOG], ":0"),
                (["MOVE", CATALOG, 1 - database], ":0"),
                (["COPY", CATALOG, other, "DB", 1 - database], ":0"),
                (["DUMP", CATALOG], "$-1"),
                (["SET", CATALOG, "mine"], "+OK"),
                (["KEYS", "*"], [CATALOG.encode()]),
                (["RENAME", CATALOG, other], "+OK"),
                (["RENAME", other, CATALOG], "+OK"),
                (["GETDEL", CATALOG], b"mine"),
                (["DBSIZE"], ":0"),
            ]
            for words, expected in steps:
                self.assertEqual(client.run(words), expected, words)
            self.assertEqual(len(client.run(["FUNCTION", "LIST"])), 1)
        first, second = (self.connect("n1", i) for i in range(2))
        first.run(["SET", CATALOG, "mine"])
        self.assertEqual(first.run(["COPY", CATALOG, CATALOG, "DB", 1, "REPLACE"]), ":1")
        self.assertEqual(second.run(["GETDEL", CATALOG]), b"mine")
        self.assertEqual(first.run(["MOVE", CATALOG, 1]), ":1")
        self.assertEqual([x.run(["GETDEL", CATALOG]) for x in (first, second)], ["$-1", b"mine"])
        self.assertEqual([x.run(["FCALL", "f", 0]) for x in (first, second)], [":7", ":7"])

    def test_a_block_can_load_a_library_before_its_commands_on_keys(self) -> None:
        client = self.connect("n2")
        load, call = ["FUNCTION", "LOAD", "REPLACE", constant("f", 4)], ["FCALL", "f", 1, "k"]
        refused = client.run_pipeline([["MULTI"], ["SET", "k", 1], load, ["EXEC"], call])
        self.assertIn("cannot follow WATCH or a command on keys", refused[-2])
        self.assertEqual(refused[-1], "-ERR Function not found")
        self.assertEqual(client.run_pipeline([["MULTI"], load, call, ["EXEC"]])[-1], [b"f", ":4"])


class TenantsTest(ProcessTest):
    def test_a_change_that_another_database_cannot_follow_is_refused(self) -> None:
        cluster = Cluster(1, KEYSPACES)
        self.own(cluster)
        port = with_redis(cluster, **{"redis.databases": json.dumps([*KEYSPACES])})["n1"]
        cluster.start()
        first, second = (self.enterContext(Connection(port, WAIT_SECONDS)) for _ in range(2))
        second.run(["SELECT", 1])
        for client in first, second:
            wait_until(lambda: client.run(["DBSIZE"]) == ":0", WAIT_SECONDS, "leaders")
        second.run(["FUNCTION", "LOAD", constant("f", 1)])
        first.run(["FUNCTION", "LOAD", constant("g", 1)])
        self.assertEqual([x[1] for x in second.run(["FUNCTION", "LIST"])], [b"f", b"g"])

        renamed = constant("f", 2).replace("name=f", "name=renamed")
        refusal = first.run(["FUNCTION", "LOAD", "REPLACE", renamed])
        self.assertEqual(refusal, "-ERR Function f already exists (in database 1)")
        refusal = first.run(["FUNCTION", "RESTORE", first.run(["FUNCTION", "DUMP"]), "FLUSH"])
        self.assertIn("the payload lacks the library 'f'", refusal)

        first.run(["FUNCTION", "LOAD", constant("f", 1)])
        self.done(cluster.covey("keyspace", "alter", "sharded", "--read-only", "on"))
        wait_until(lambda: "READONLY" in second.run(["DEL", "k"]), WAIT_SECONDS, "the port knows")
        refusal = first.run(["FUNCTION", "LOAD", "REPLACE", constant("f", 2)])
        self.assertRegex(refusal, "^-READONLY .* database 1 would keep")
        self.assertEqual(first.run(["FCALL", "f", 0]), ":1")

    def test_a_flush_through_the_memcached_port_keeps_the_libraries(self) -> None:
        cluster = Cluster(1, KEYSPACES)
        self.own(cluster)
        port = with_redis(cluster)["n1"]
        memcached.add_ports(cluster)
        cluster.start()
        client = self.enterContext(Connection(port, WAIT_SECONDS))
        wait_until(lambda: client.run(["SET", "k", "v"]) == "+OK", WAIT_SECONDS, "a leader")
        client.run(["FUNCTION", "LOAD", constant("f", 1)])
        with contextlib.closing(memcached.Connection(memcached.port_of(cluster["n1"]))) as other:
            other.socket.sendall(b"flush_all\r\n")
            self.assertEqual(other.line().strip(), b"OK")
        self.assertEqual(client.run(["DBSIZE"]), ":0")
        self.assertEqual(len(client.run(["FUNCTION", "LIST"])), 1)

    def test_a_user_changes_no_library_in_a_database_that_it_may_not_write(self) -> None:
        certificates = Certificates(only_good=True)
        self.addCleanup(certificates.close)
        cluster = Cluster(1, KEYSPACES, {"security.client-certificate": "optional"}, certificates)
        self.own(cluster)
        port = with_redis(cluster, **{"redis.databases": json.dumps([*KEYSPACES])})["n1"]
        cluster.start()
        self.done(cluster.covey("user", "add", "client", "--certificate", "--role", "admin"))
        users = {
            "first": ["default=admin"],
            "second": ["sharded=admin"],
            "guest": ["default=read", "sharded=write"],
        }
        for name, grants in users.items():
            options = [x for grant in grants for x in ("--grant", grant)]
            self.done(cluster.covey("user", "add", name, "--password-stdin", *options, stdin=b"pw"))
        self.done(cluster.covey("user", "enable"))
        tls = ssl.create_default_context(cafile=certificates.path("ca.crt"))
        first, second, guest = (self.enterContext(Connection(port, tls=tls)) for _ in users)
        for client, name, database in zip((first, second, guest), users, (0, 1, 1)):
            client.run_pipeline([["AUTH", name, "pw"], ["SELECT", database]])
            wait_until(lambda: client.run(["DBSIZE"]) == ":0", WAIT_SECONDS, "leaders")

        self.assertEqual(first.run(["FUNCTION", "LOAD", constant("f", 1)]), b"f")
        self.assertEqual(second.run(["FUNCTION", "LOAD", constant("f", 2)]), b"f")
        refusal = guest.run(["FUNCTION", "LOAD", "REPLACE", constant("f", 3)])
        self.assertRegex(refusal, "^-NOPERM database 0 would keep")
        self.assertEqual([x.run(["FCALL", "f", 0]) for x in (first, second)], [":1", ":2"])
        self.assertEqual(second.run(["FUNCTION", "FLUSH"]), "+OK")
        self.assertEqual(first.run(["FCALL", "f", 0]), ":1")

        password = cluster.home / "password"
        password.write_text("pw")
        login = "--tls-ca", certificates.path("ca.crt"), "--password-file", password
        command = [COVEY, "--node", cluster.addresses(), *login, "--user", "guest"]
        removal = run_program([*command, "delete", "--keyspace", "sharded", CATALOG])
        self.refused(removal, REJECTED, "right admin")


class FailoverTest(FunctionsCase):
    def test_functions_survive_failovers_and_a_paused_node_runs_no_old_version(self) -> None:
        self.connect("n1").run(["FUNCTION", "LOAD", constant("f", 0)])
        for version, node in enumerate(self.cluster, 1):
            paused = self.connect(node.name)
            self.assertEqual(paused.run(["FCALL", "f", 0]), f":{version - 1}")
            node.freeze()
            other = self.connect(next(name for name in self.ports if name != node.name))
            load = ["FUNCTION", "LOAD", "REPLACE", constant("f", version)]
            wait_until(lambda: other.run(load) == b"f", WAIT_SECONDS, "the library is replaced")
            paused.send(["FCALL", "f", 0])
            node.thaw()
            try:
                self.assertRegex(paused.read(), f"^(:{version}$|-)")
            except ConnectionResetError:
                pass
            self.cluster.wait_until_whole()
        self.cluster.kill_all()
        self.cluster.start()
        self.assertEqual(self.connect("n2").run(["FCALL", "f", 0]), ":3")


if __name__ == "__main__":
    skips.main()
