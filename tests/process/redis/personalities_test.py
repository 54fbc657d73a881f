"""Connections to different nodes see one Valkey server, or the masters of a Valkey cluster.

Each scenario runs against both products, and returns what it has observed.
"""

import binascii
import contextlib
import hashlib
import json
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.harness import skips
from tests.harness.cluster import PORT_POOL, Cluster, ProcessTest, wait_until
from tests.harness.node import is_listening
from tests.harness.programs import COVEYD, run_program
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection
from tests.harness.valkey import WAIT_SECONDS, needs_valkey, start_valkey, start_valkey_cluster

KEYSPACES = {
    "default": {"policy": "linearizable", "partitions": 4, "hash-tags": True},
    "single": {"policy": "linearizable"},
    "lww": {"policy": "lww", "hash-tags": True},
}
PUBLISH_SCRIPT = "return redis.call('publish', ARGV[1], 'from a script')"
ANY_COMMAND = "return redis.call(unpack(ARGV))"
LIBRARY = "#!lua name=lib\nredis.register_function('one', function() return 1 end)"
# Opens a connection to the node with this index.
Connect = Callable[[int], Connection]
Scenario = Callable[[Connect], Any]


def slot_of(key: bytes) -> int:
    return binascii.crc_hqx(key, 0) % 16384


def scan_all(connection: Connection) -> list[bytes]:
    """Returns no keys if a page is refused."""
    cursor, keys = 0, []
    while cursor != b"0":
        page = connection.run(["SCAN", cursor])
        if isinstance(page, str):
            return []
        cursor = page[0]
        keys += page[1]
    return keys


def start_covey(case: Any) -> Any:
    cluster = Cluster(3, KEYSPACES)
    with_redis(cluster, **{"redis.databases": json.dumps([*KEYSPACES]), "redis.cluster": "false"})
    for node in cluster:
        node.knobs["redis.cluster-port"] = PORT_POOL.take()
    case(cluster.close)
    cluster.start()
    for node in cluster:
        for database in range(len(KEYSPACES)):
            with Connection(node.knobs["redis.port"]) as client:
                client.run(["SELECT", database])
                wait_until(lambda: client.run(["DBSIZE"]) == ":0", WAIT_SECONDS, "leaders")
    return cluster


@needs_valkey
class ComparisonCase(ProcessTest):
    cluster: Any
    valkey: list[int]
    setting: str
    database = 0

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = start_covey(cls.addClassCleanup)
        cls.shared = [cls.cluster]

    def observe(self, scenario: Scenario, ports: list[int], database: int) -> Any:
        with contextlib.ExitStack() as stack:

            def connect(node: int) -> Connection:
                result = stack.enter_context(Connection(ports[node], WAIT_SECONDS))
                self.assertEqual(result.run(["SELECT", database]), "+OK")
                return result

            masters = [connect(node) for node in range(len(ports))]
            # The cluster port refuses the command while a partition changes its leader.
            wait_until(
                lambda: all(x.run(["FLUSHALL"]) == "+OK" for x in masters), WAIT_SECONDS, "a flush"
            )
            return scenario(connect)

    def ours(self, scenario: Scenario, database: int | None = None) -> Any:
        ports = [node.knobs[self.setting] for node in self.cluster]
        return self.observe(scenario, ports, self.database if database is None else database)

    def compare(self, scenario: Scenario) -> Any:
        expected = self.observe(scenario, self.valkey, self.database)
        self.assertEqual(self.ours(scenario), expected)
        return expected


class OneServerTest(ComparisonCase):
    setting = "redis.port"
    database = 1

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.valkey = [start_valkey(cls.addClassCleanup)] * 3

    def test_publish_counts_the_subscribers_of_all_nodes(self) -> None:
        def counts(publisher: Connection) -> list[Any]:
            publish = ["PUBLISH", "news", "x"]
            block: list[Any] = [["MULTI"], ["SET", "k", 1], publish, ["EXEC"]]
            return [
                publisher.run(publish),
                publisher.run(["SPUBLISH", "news", "x"]),
                publisher.run(["EVAL", PUBLISH_SCRIPT, 0, "news"]),
                publisher.run_pipeline([["SET", "k", 1], publish]),
                publisher.run_pipeline(block),
                publisher.run(["PUBSUB", "NUMSUB", "news"]),
            ]

        def scenario(connect: Connect) -> list[Any]:
            publishers = [connect(i) for i in range(3)]
            seen, subscribers = [], []
            for node, command, name in [
                (0, "SUBSCRIBE", "news"), (1, "SUBSCRIBE", "news"), (1, "SUBSCRIBE", "other"),
                (2, "PSUBSCRIBE", "n*"), (0, "PSUBSCRIBE", "n*"), (2, "SSUBSCRIBE", "news"),
            ]:
                subscribers.append(connect(node))
                seen.append(subscribers[-1].run([command, name]))
                # A confirmation waits only briefly for a node that does not respond.
                expected = counts(publishers[node])[0]
                wait_until(
                    lambda: all(counts(x)[0] == expected for x in publishers), WAIT_SECONDS, "count"
                )
                seen += [counts(x) for x in publishers]
            for subscriber in subscribers:
                subscriber.close()
            nobody = [":0", ":0", ":0"]
            wait_until(
                lambda: all(counts(x)[:3] == nobody for x in publishers), WAIT_SECONDS, "no count"
            )
            return seen

        self.assertEqual(self.compare(scenario)[-1][:3], [":4", ":1", ":4"])

    def test_transactions_and_scripts_see_the_clients_of_all_nodes(self) -> None:
        def scenario(connect: Connect) -> list[Any]:
            client, subscriber, victim = (connect(i) for i in range(3))
            identity = victim.run(["CLIENT", "ID"])[1:]
            victim.run(["PSUBSCRIBE", "room*"])
            subscriber.run(["SUBSCRIBE", "room"])
            subscriber.run(["SSUBSCRIBE", "shard"])
            wait_until(
                lambda: client.run(["EVAL", PUBLISH_SCRIPT, 0, "room"]) == ":2"
                and client.run(["EVAL", ANY_COMMAND, 0, "SPUBLISH", "shard", "x"]) == ":1",
                WAIT_SECONDS,
                "the leader counts the subscribers",
            )
            surveys = [["PUBSUB", x, "room", "shard"] for x in ("NUMSUB", "SHARDNUMSUB")]
            seen = [client.run(["EVAL_RO", ANY_COMMAND, 0, *x]) for x in [*surveys, ["ECHO", "x"]]]
            surveys += [["PUBSUB", "CHANNELS", "roo?"], ["CLIENT", "KILL", "ID", identity]]
            return seen + client.run_pipeline([["MULTI"], *surveys, ["EXEC"]])

        self.assertEqual(self.compare(scenario)[-1][2:], [[b"room"], ":1"])

    def test_a_client_is_killed_by_its_local_address(self) -> None:
        def scenario(connect: Connect) -> list[Any]:
            client, victim = connect(0), connect(1)
            fields = dict(x.split(b"=") for x in victim.run(["CLIENT", "INFO"]).split())
            kill = ["CLIENT", "KILL", "ID", fields[b"id"], "LADDR"]
            return [client.run([*kill, x]) for x in ("127.0.0.1:1", fields[b"laddr"])]

        self.assertEqual(self.compare(scenario), [":0", ":1"])

    def test_a_transaction_may_select_its_own_database_and_wait(self) -> None:
        def scenario(connect: Connect) -> list[Any]:
            script = ["EVAL", ANY_COMMAND, 0, "INCR", "n"]
            block: list[Any] = [script, ["SELECT", self.database], ["INCR", "n"], ["WAIT", 0, 0]]
            replies = connect(0).run_pipeline([["MULTI"], *block, ["EXEC"]])[-1]
            # Valkey has no replicas here.
            return [*replies[:-1], replies[-1][0]]

        self.assertEqual(self.compare(scenario), [":1", "+OK", ":2", ":"])

    def test_a_channel_can_be_named_after_a_long_key(self) -> None:
        channel = "lock_channel:{" + "u" * 10240 + "}"

        def scenario(connect: Connect) -> list[Any]:
            publisher, subscriber = connect(0), connect(1)
            subscriber.run(["SUBSCRIBE", channel])
            subscriber.run(["PSUBSCRIBE", channel[:-1] + "*"])
            publisher.run(["PUBLISH", channel, "x"])
            publisher.run(["EVAL", PUBLISH_SCRIPT, 0, channel])
            return [subscriber.read()[-2:] for _ in range(4)]

        self.assertEqual(self.compare(scenario)[-1], [channel.encode(), b"from a script"])
        for words in ["SUBSCRIBE", channel * 2], ["PSUBSCRIBE", "*" + "u" * 1024]:
            self.assertIn("use a shorter", self.ours(lambda connect: connect(0).run(words)))

    def test_a_confirmation_precedes_the_messages(self) -> None:
        def scenario(connect: Connect) -> set[bytes]:
            publisher, first = connect(0), set()
            for i in range(30):
                subscriber = connect(1)
                for _ in range(20):
                    publisher.send(["PUBLISH", f"race{i}", "x"])
                first.add(subscriber.run(["SUBSCRIBE", f"race{i}"])[0])
            return first

        self.assertEqual(self.compare(scenario), {b"subscribe"})

    def test_invalidations_reach_another_node_with_one_key_each(self) -> None:
        def scenario(connect: Connect) -> list[Any]:
            listener, reader, writer = connect(0), connect(1), connect(2)
            target = listener.run(["CLIENT", "ID"])[1:]
            listener.run(["SUBSCRIBE", "__redis__:invalidate"])
            seen = [reader.run(["CLIENT", "TRACKING", "ON", "REDIRECT", 1 << 50])]
            seen.append(reader.run(["CLIENT", "TRACKING", "ON", "REDIRECT", target]))
            seen.append(reader.run(["CLIENT", "GETREDIR"])[1:] == target)
            told: set[Any] = set()
            # A message without keys empties the cache, and the client reads again.
            while len(told) < 3:
                told.clear()
                reader.run(["MGET", "a", "b", "c"])
                writer.run(["MSET", "a", 1, "b", 2, "c", 3])
                while len(told) < 3 and isinstance(keys := listener.read()[2], list):
                    told.add(tuple(keys))
            listener.close()

            def is_broken() -> bool:
                reader.run(["GET", "a"])
                writer.run(["INCR", "a"])
                return b"broken_redirect" in reader.run(["CLIENT", "TRACKINGINFO"])[1]

            wait_until(is_broken, WAIT_SECONDS, "the tracking client is told")
            return [*seen, sorted(told)]

        self.assertEqual(self.compare(scenario)[-1], [(b"a",), (b"b",), (b"c",)])

    def test_all_nodes_have_the_same_scripts_and_functions(self) -> None:
        def scenario(connect: Connect) -> list[Any]:
            first, second, third = (connect(i) for i in range(3))
            loaded, queued, run = (f"return {i}" for i in range(3))
            shas = [hashlib.sha1(x.encode()).hexdigest() for x in (loaded, queued, run)]
            steps: list[Any] = [
                (second, ["EVALSHA", shas[0], 0]),
                (first, ["SCRIPT", "LOAD", loaded]),
                (second, ["EVALSHA", shas[0], 0]),
                (first, ["SCRIPT", "LOAD", queued]),
                (third, ["MULTI"]), (third, ["EVALSHA", shas[1], 0]), (third, ["EXEC"]),
                (third, ["EVAL", run, 0]),
                (second, ["SCRIPT", "EXISTS", *shas, "0" * 40]),
                (third, ["SCRIPT", "FLUSH"]),
                *((x, ["SCRIPT", "EXISTS", *shas]) for x in (first, second, third)),
                (second, ["FCALL", "one", 0]),
                (first, ["FUNCTION", "LOAD", LIBRARY]),
                (second, ["FCALL", "one", 0]),
                (third, ["FUNCTION", "LOAD", "REPLACE", LIBRARY.replace("1", "2")]),
                (second, ["FCALL", "one", 0]),
                (first, ["FUNCTION", "DELETE", "lib"]),
                (second, ["FCALL", "one", 0]),
            ]
            replies = [connection.run(words) for connection, words in steps]
            return [x.split()[0] if isinstance(x, str) else x for x in replies]

        self.assertEqual(self.compare(scenario)[-6:], [b"lib", ":1", b"lib", ":2", "+OK", "-ERR"])

    def test_each_node_announces_each_event_once(self) -> None:
        def scenario(connect: Connect) -> list[Any]:
            writer = connect(0)
            writer.run(["CONFIG", "SET", "notify-keyspace-events", "E$"])
            listeners = [connect(i) for i in range(3)]
            for listener in listeners:
                listener.run(["SUBSCRIBE", "__keyevent@1__:set"])
            writer.run_pipeline([["SET", key, 1] for key in "abc"])
            seen = [[x.read()[2] for _ in range(3)] + [x.run(["PING"])] for x in listeners]
            writer.run(["CONFIG", "SET", "notify-keyspace-events", ""])
            return seen

        self.assertEqual(self.compare(scenario)[0][:3], [b"a", b"b", b"c"])

    def test_client_reply_mutes_replies(self) -> None:
        def scenario(connect: Connect) -> list[Any]:
            client = connect(0)
            for line in (
                "CLIENT REPLY OFF; INCR n; NOSUCH; MULTI; INCR n; EXEC; CLIENT REPLY SKIP; INCR n;"
                "CLIENT REPLY ON; CLIENT REPLY SKIP; INCR n; INCR n; CLIENT REPLY x;"
                "CLIENT REPLY SKIP; CLIENT REPLY ON; INCR n;"
                "CLIENT REPLY OFF; SUBSCRIBE c; RESET; ECHO end"
            ).split(";"):
                client.send(line.split())
            return list(iter(client.read, b"end"))

        self.assertEqual(self.compare(scenario)[:2], ["+OK", ":5"])

    def test_commands_of_redis_7_2(self) -> None:
        def scenario(connect: Connect) -> list[Any]:
            client = connect(0)
            lines = (
                "ZADD z 1 a 2.5 b; ZRANK z b WITHSCORE; ZREVRANK z b withscore;"
                "ZRANK z c WITHSCORE;"
                "ZRANK none c WITHSCORE; ZRANK z a x; ZRANK z a WITHSCORE x; HSET h f v;"
                "HSCAN h 0 NOVALUES COUNT 5; CLIENT SETINFO LIB-NAME app;"
                "CLIENT NO-TOUCH ON; CLIENT NO-TOUCH x; WAITAOF x 0 0; WAITAOF 0 0 -1"
            )
            replies = client.run_pipeline([line.split() for line in lines.split(";")])
            return [*replies, b" lib-name=app " in client.run(["CLIENT", "INFO"])]

        self.assertIs(self.compare(scenario)[-1], True)
        reply = self.ours(lambda connect: connect(0).run(["WAITAOF", 1, 1, 0]))
        self.assertEqual(reply, [":1", ":1"])


class Masters:
    """What a cluster client makes of the map."""

    def __init__(self, connect: Connect, ports: list[int]) -> None:
        self.all = [connect(i) for i in range(3)]
        self.by_port = dict(zip(ports, self.all))
        self.ranges = [
            (int(first[1:]), int(last[1:]), self.by_port[int(master[1][1:])])
            for first, last, master in self.all[0].run(["CLUSTER", "SLOTS"])
        ]

    def of(self, key: bytes) -> Connection:
        return next(x for first, last, x in self.ranges if first <= slot_of(key) <= last)

    def run(self, key: bytes, words: list[Any]) -> Any:
        reply = self.of(key).run(words)
        while isinstance(reply, str) and reply.startswith("-MOVED"):
            reply = self.by_port[int(reply.split(":")[-1])].run(words)
        return reply


class ClusterTest(ComparisonCase):
    setting = "redis.cluster-port"
    keys = sorted(b"key%d" % i for i in range(60))

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.valkey = start_valkey_cluster(cls.addClassCleanup)

    def masters(self, connect: Connect) -> Masters:
        return Masters(connect, [connect(i).socket.getpeername()[1] for i in range(3)])

    def count_and_list(self, connect: Connect) -> list[Any]:
        masters = self.masters(connect)
        for key in self.keys:
            self.assertEqual(masters.run(key, ["SET", key, 1]), "+OK")

        def view() -> list[Any] | None:
            now = self.masters(connect)
            replies = [x.run(["KEYS", "*"]) for x in now.all]
            if any(isinstance(x, str) for x in replies):
                return None
            listed = [sorted(x) for x in replies]
            found = [
                sorted(sum(listed, [])),
                [x.run(["DBSIZE"]) for x in now.all] == [f":{len(x)}" for x in listed],
                [sorted(scan_all(x)) for x in now.all] == listed,
                [now.of(key) for keys in listed for key in keys]
                == [x for x, keys in zip(now.all, listed) for _ in keys],
                all(x.run(["RANDOMKEY"]) in keys + ["$-1"] for x, keys in zip(now.all, listed)),
            ]
            # A leader may have moved between two commands.
            return found if found == [self.keys, True, True, True, True] else None

        return list(wait_until(view, WAIT_SECONDS, "each master has its own keys"))

    def test_each_master_counts_and_lists_its_own_keys(self) -> None:
        expected = self.compare(self.count_and_list)
        for database in 1, 2:
            self.assertEqual(self.ours(self.count_and_list, database), expected)

    def test_the_other_masters_redirect_to_the_master_of_a_key(self) -> None:
        def scenario(connect: Connect) -> bool:
            def redirects(words: list[str], reply: str) -> bool:
                masters = self.masters(connect)
                owner = masters.of(b"key")
                moved = f"-MOVED {slot_of(b'key')} 127.0.0.1:{owner.socket.getpeername()[1]}"
                expected = [reply if x is owner else moved for x in masters.all]
                return [x.run(words) for x in masters.all] == expected

            cases = [(["GET", "key"], "$-1"), (["SPUBLISH", "key", "x"], ":0")]
            return all(wait_until(lambda: redirects(*x), WAIT_SECONDS, x[0][0]) for x in cases)

        self.assertTrue(self.compare(scenario))

    def test_the_masters_together_report_the_keys_of_a_slot_once(self) -> None:
        keys, slot = [b"{tag}%d" % i for i in range(5)], slot_of(b"tag")

        def scenario(connect: Connect) -> list[Any]:
            masters = self.masters(connect)
            for key in keys + self.keys:
                masters.run(key, ["SET", key, 1])

            def ask(*words: object) -> list[Any]:
                return [x.run(["CLUSTER", *words]) for x in masters.all]

            def view() -> list[Any]:
                return [
                    sorted(ask("COUNTKEYSINSLOT", slot)),
                    sorted(sum(ask("GETKEYSINSLOT", slot, 100), [])),
                    [len(sum(ask("GETKEYSINSLOT", slot, n), [])) for n in (0, 2)],
                ]

            # A leader may move between two commands.
            expected = [[":0", ":0", ":5"], keys, [0, 2]]
            wait_until(lambda: view() == expected, WAIT_SECONDS, "one master has the keys")
            refused = ask("COUNTKEYSINSLOT", 16384) + ask("GETKEYSINSLOT", 1, -1)
            refused += ask("REPLICAS", "nobody")
            return [x[:4] for x in refused] + ask("REPLICAS", ask("MYID")[0])

        expected = self.compare(scenario)
        for database in 1, 2:
            self.assertEqual(self.ours(scenario, database), expected)

    def test_each_master_counts_its_own_subscribers(self) -> None:
        def scenario(connect: Connect) -> list[Any]:
            masters = self.masters(connect)
            subscriber = connect(1)
            subscriber.run(["SUBSCRIBE", "requests"])
            seen = [x.run(["PUBSUB", "NUMSUB", "requests"]) for x in masters.all]
            seen += [x.run(["PUBSUB", "CHANNELS", "req*"]) for x in masters.all]
            seen += [x.run(["PUBLISH", "requests", "x"]) for x in masters.all]
            seen += [subscriber.read() for _ in masters.all]
            seen += [b"cmd=subscribe" in x.run(["CLIENT", "LIST"]) for x in masters.all]
            return [*seen, b"cluster" in masters.all[0].run(["HELLO"])]

        self.assertEqual(self.compare(scenario)[6:9], [":0", ":1", ":0"])

    def test_the_masters_together_announce_each_event_once(self) -> None:
        def scenario(connect: Connect) -> list[bytes]:
            masters = self.masters(connect)
            listeners = [connect(i) for i in range(3)]
            for master, listener in zip(masters.all, listeners):
                master.run(["CONFIG", "SET", "notify-keyspace-events", "Ex"])
                listener.run(["SUBSCRIBE", "__keyevent@0__:expired"])
            for key in self.keys:
                masters.run(key, ["SET", key, 1, "PX", 1])
            events: list[bytes] = []

            def has_all() -> bool:
                for listener in listeners:
                    listener.send(["PING"])
                    events.extend(x[2] for x in iter(listener.read, [b"pong", b""]))
                return set(events) == set(self.keys)

            wait_until(has_all, WAIT_SECONDS, "all keys have expired")
            has_all()
            for master in masters.all:
                master.run(["CONFIG", "SET", "notify-keyspace-events", ""])
            return sorted(events)

        self.assertEqual(self.compare(scenario), self.keys)

    def test_a_library_is_loaded_and_deleted_through_each_master(self) -> None:
        def scenario(connect: Connect) -> list[Any]:
            masters = self.masters(connect)
            seen = [x.run(["FUNCTION", "LOAD", LIBRARY]) for x in masters.all]
            seen += [masters.run(key, ["FCALL", "one", 1, key]) for key in self.keys]
            return seen + [x.run(["FUNCTION", "DELETE", "lib"]) for x in masters.all]

        self.assertEqual(self.compare(scenario)[-4:], [":1", "+OK", "+OK", "+OK"])


class FailureTest(ProcessTest):
    def test_a_lost_node_ends_its_subscribers_and_redirects_but_not_its_scripts(self) -> None:
        cluster = start_covey(self.addCleanup)

        def connect(name: str) -> Connection:
            return self.enterContext(Connection(cluster[name].knobs["redis.port"], WAIT_SECONDS))

        def redirect(tracker: str, target: str) -> tuple[Connection, Connection]:
            reader, listener = connect(tracker), connect(target)
            identity = listener.run(["CLIENT", "ID"])[1:]
            listener.run(["SUBSCRIBE", "__redis__:invalidate"])
            self.assertEqual(reader.run(["CLIENT", "TRACKING", "ON", "REDIRECT", identity]), "+OK")
            return reader, listener

        def wait_for_count(name: str, count: int) -> None:
            publisher = connect(name)
            publish = ["PUBLISH", "news", "x"]
            wait_until(lambda: publisher.run(publish) == f":{count}", WAIT_SECONDS, "the count")

        for name in "n1", "n3", "n3":
            connect(name).run(["SUBSCRIBE", "news"])
        wait_for_count("n2", 3)
        orphaned_reader, _ = redirect("n1", "n3")
        _, orphaned_listener = redirect("n3", "n2")
        script = connect("n3").run(["SCRIPT", "LOAD", "return 7"])
        # On this port a node does not ask the others for a script.
        with Connection(cluster["n2"].knobs["redis.cluster-port"]) as master:
            exists = ["SCRIPT", "EXISTS", script]
            wait_until(lambda: master.run(exists) == [":1"], WAIT_SECONDS, "n2 has the script")
        cluster["n3"].kill()
        self.assertEqual(connect("n2").run(["SCRIPT", "EXISTS", script]), [":1"])
        wait_for_count("n2", 1)
        self.assertEqual(orphaned_listener.read()[2], "$-1")
        self.assertRaises(ConnectionResetError, orphaned_reader.read)
        cluster["n3"].start()
        cluster.wait_until_whole()
        wait_for_count("n3", 1)


class PortsTest(ProcessTest):
    def test_the_preset_has_a_cluster_port_and_so_has_a_file_on_loopback(self) -> None:
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "node.conf"
        file.write_text('[node]\nname = "n1"\ndata-directory = "data"\n[redis]\nport = 7000\n')
        for options, port in [
            ("", 17379),
            ("--preset=redis", 17379),
            ("--preset=redis,memcached,dynamodb --redis.port=7000", 18000),
            ("--preset=redis --redis.cluster-port=0", 0),
            ("--preset=redis,memcached --memcached.port=17379", 0),
            ("--preset=memcached", 0),
            (f"--config-file={file}", 18000),
            (f"--config-file={file} --redis.cluster=false", 0),
            (f"--config-file={file} --redis.announce-port=7001", 0),
        ]:
            dumped = self.done(run_program([COVEYD, *options.split(), "--dump-config"]))
            self.assertIn(f"cluster-port = {port}", dumped.decode().splitlines(), options)

    def test_cluster_clients_are_sent_to_the_cluster_port_if_there_is_one(self) -> None:
        cluster = Cluster(1, {"default": {"policy": "linearizable", "replication": 1}})
        self.own(cluster)
        node, port = cluster["n1"], with_redis(cluster)["n1"]
        other = int(PORT_POOL.take())
        for settings, named in (
            ({"redis.cluster-port": 0}, port),
            ({"redis.cluster-port": other}, other),
        ):
            node.knobs |= settings
            cluster.start()
            with Connection(port) as client:
                self.assertEqual(client.run(["CLUSTER", "SLOTS"])[0][2][1], f":{named}")
            self.assertEqual(is_listening(other), named == other)
            node.terminate()

    def test_a_node_does_not_redirect_to_a_leader_that_it_has_not_watched(self) -> None:
        """After a change of leader, two such nodes could redirect a client to each other."""
        cluster = start_covey(self.addCleanup)
        clients = [self.enterContext(Connection(x.knobs["redis.cluster-port"])) for x in cluster]

        def agree() -> bool:
            maps = [x.run(["CLUSTER", "SLOTS"]) for x in clients]
            return all(x == maps[0] for x in maps)

        def replies() -> list[str]:
            return sorted(x.run(["GET", "key"])[:6] for x in clients)

        wait_until(agree, WAIT_SECONDS, "the nodes know the leaders")
        self.assertEqual(replies(), ["$-1"] * 3)
        wait_until(lambda: replies() == ["$-1", "-MOVED", "-MOVED"], WAIT_SECONDS, "redirects")

    def test_info_on_the_cluster_port_does_not_scan_a_cache_each_time(self) -> None:
        cluster = Cluster(2, {"default": {"policy": "cache", "replication": 1}})
        self.own(cluster)
        writer_port, port = with_redis(cluster)["n1"], int(PORT_POOL.take())
        cluster["n1"].knobs["redis.cluster-port"] = port
        cluster.start()
        writer, client = (self.enterContext(Connection(x)) for x in (writer_port, port))
        pairs = [x for i in range(5000) for x in (f"key{i}", 1)]
        wait_until(lambda: writer.run(["MSET", *pairs]) == "+OK", WAIT_SECONDS, "the cache is full")

        def requests_for(*commands: list[str]) -> int:
            def count() -> int:
                return int(cluster.status("n1")["statistics"]["requests.gets"])

            before = count()
            client.run_pipeline(commands)
            return count() - before

        self.assertLess(requests_for(*[["INFO"]] * 40), 10 * requests_for(["DBSIZE"]))


if __name__ == "__main__":
    skips.main()
