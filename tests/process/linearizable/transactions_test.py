"""Transactions across partitions, through the covey command and the Redis port."""

import json
import select
import socket
import threading

from tests.harness import skips
from tests.harness.cluster import COVEY, PORT_POOL, Certificates, Cluster, run_program, wait_until
from tests.harness.partition_cases import (
    ACCOUNTS,
    KEYS,
    LINEARIZABLE,
    WAIT_SECONDS,
    TransactionCase,
    step,
    transaction,
)
from tests.harness.programs import NOT_HELD, REJECTED
from tests.harness.redis_case import redis, with_redis

SPANNING = {"partitions": 4, "transactions": True}


class SettingsTest(TransactionCase):
    def test_a_keyspace_must_opt_in(self):
        self.start(1, partitions=4)
        covey = self.cluster.covey
        puts = [step("put", x, value="1") for x in KEYS]
        self.refused(self.transact(puts), REJECTED, "alter default --transactions on")
        for command in "MSET a 1 b 2", "MSETNX a 1 b 2", "WATCH a b", "MULTI; DEL a; SET b 1; EXEC":
            self.assertIn("-CROSSSLOT", str(self.replies(command)), command)
        self.assertEqual(self.connect().dbsize(), 0)
        self.alter("--transactions", "on")
        self.assertEqual([self.keyspace()[x] for x in ("transactions", "splits", "ordered")],
                         [True, "manual", False])
        self.done(self.transact(puts))
        self.assertEqual(self.replies("MSET a 2 b 2; MGET a b c"), ["+OK", [b"2", b"2", b"1"]])
        for words, options in (
            ("turned off", "alter default --transactions off"),
            ("allow splits", "alter default --splits off"),
            ("linearizable", "alter plain --transactions on"),
            ("linearizable", "add new --policy lww --replication 1 --transactions on"),
            ("allow splits", "add new --policy linearizable --transactions on --splits off"),
        ):
            self.refused(covey("keyspace", *options.split()), REJECTED, words)
        self.done(covey("keyspace", "add", "untagged", "--policy", "linearizable"))
        untagged = covey("keyspace", "alter", "untagged", "--transactions", "on")
        self.refused(untagged, REJECTED, "hash tags", "convert")

    def test_the_effect_on_one_partition_is_announced_and_can_be_undone(self):
        self.start(1, **{"hash-tags": True})
        covey = self.cluster.covey
        converted = covey("keyspace", "convert", "plain", "copy", "--partitions", 2)
        self.assertIn("CROSSSLOT", converted.err)
        for options, reply in (["--dry-run"], "[':0']"), ([], "-EXECABORT"):
            outcome = covey("keyspace", "alter", "default", "--transactions", "on", *options)
            self.done(outcome)
            self.assertEqual(outcome.err.count("DBSIZE"), 1, outcome.err)
            self.assertIn(reply, str(self.replies("MULTI; DBSIZE; EXEC")[2]))
        self.alter("--transactions", "off", "--splits", "off")
        self.assertEqual(self.replies("MULTI; DBSIZE; EXEC")[2], [":0"])

    def test_restore_conversion_and_emptying_keep_the_setting(self):
        self.start(1, **SPANNING)
        covey = self.cluster.covey
        self.connect().mset(dict.fromkeys(KEYS, "x"))
        backups = self.cluster.home / "backups"
        self.done(covey("--keyspace", "default", "backup", backups))
        self.done(covey("--keyspace", "default", "restore", backups, "--as", "restored"))
        self.done(covey("keyspace", "convert", "default", "converted"))
        self.alter("--read-only", "off")
        self.done(covey("keyspace", "empty", "default", "--yes"))
        for name, value in ("restored", "x"), ("converted", "x"), ("default", None):
            self.assertEqual([self.keyspace(name)[x] for x in ("transactions", "partitions")],
                             [True, 4], name)
            self.assertEqual(self.values(keyspace=name), [value] * 4)
        self.done(covey("keyspace", "convert", "restored", "without", "--transactions", "off"))
        self.assertFalse(self.keyspace("without")["transactions"])

    def test_rights_apply_across_partitions(self):
        certificates = Certificates(only_good=True)
        self.addCleanup(certificates.close)
        knobs = {"security.client-certificate": "optional"}
        self.cluster = cluster = Cluster(1, {"default": LINEARIZABLE | SPANNING}, knobs,
                                         certificates)
        self.own(cluster)
        port = with_redis(cluster)["n1"]
        cluster.start()
        password, ca = cluster.home / "password", certificates.path("ca.crt")
        password.write_text("secret")
        self.done(cluster.covey("user", "add", "client", "--certificate", "--role", "admin"))
        for right in "read", "admin":
            options = "--password-stdin", "--grant", f"default={right}"
            self.done(cluster.covey("user", "add", right, *options, stdin=b"secret"))
        self.done(cluster.covey("user", "enable"))
        self.done(self.transact([step("put", x, value="1") for x in KEYS]))

        def covey_as(user, *arguments, stdin=b""):
            login = "--tls-ca", ca, "--user", user, "--password-file", password
            return run_program([COVEY, "--node", cluster.addresses(), *login, *arguments], stdin)

        gets = [step("get", x) for x in KEYS]
        self.done(covey_as("read", "transact", "-", stdin=transaction(gets)))
        write = transaction([*gets, step("delete", "b")])
        self.refused(covey_as("read", "transact", "-", stdin=write), REJECTED, "right write")
        reader = redis.Redis("127.0.0.1", port, username="read", password="secret", ssl=True,
                             ssl_ca_certs=ca, socket_timeout=WAIT_SECONDS)
        self.addCleanup(reader.close)
        self.assertEqual(reader.pipeline().get("a").exists(*KEYS).execute(), [b"1", 4])
        for denied in (lambda: reader.mset({"a": 2, "b": 2}), lambda: reader.delete(*KEYS),
                       reader.pipeline().get("a").incr("b").execute):
            self.assertRaises(redis.exceptions.NoPermissionError, denied)
        self.assertEqual(reader.mget(KEYS), [b"1"] * 4)
        self.done(covey_as("read", "--keyspace", "default", "backup", cluster.home / "backups"))
        self.done(self.split())
        merge = "keyspace", "merge", "default", "--partition", "4"
        self.refused(covey_as("admin", *merge), REJECTED, "lacks the role")
        self.done(cluster.covey(*merge))
        self.done(cluster.covey("keyspace", "add", "log", "--policy", "linearizable", "--ordered"))
        self.done(cluster.covey("keyspace", "split", "log", "--after", "private"))
        self.assertIn(b"private", self.done(cluster.covey("keyspace", "list", "--json")))
        self.assertNotIn(b"private", self.done(covey_as("read", "keyspace", "list", "--json")))


class LockedKeyTest(TransactionCase):
    def test_a_client_that_leaves_while_it_waits_for_a_lock_pops_nothing(self):
        self.start(3, replication=1, **SPANNING)
        rings = (self.done(self.cluster.covey("ring", x, "--json")) for x in "bcda")
        leaders = {i: json.loads(x)["homes"][0] for i, x in enumerate(rings)}

        def has_settled():
            reported = (self.cluster.status("n1") or {}).get("partitions", [])
            return leaders == {x["partition"]: x["leader"] for x in reported
                               if x["state"] == "healthy"}

        # All partitions are founded on one node, and then move.
        wait_until(has_settled, WAIT_SECONDS, "each partition is on its own replica")
        self.assertEqual(self.values(), [None] * 4)
        home = leaders[0]
        far = next(i for i, leader in leaders.items() if leader != home)
        client, writer, waiter = self.connect(home), self.open(home), self.open(home)
        self.cluster[leaders[far]].freeze()
        self.addCleanup(self.cluster[leaders[far]].thaw)
        for line in "MULTI", "RPUSH b job", f"INCR {'bcda'[far]}", "EXEC":
            writer.send(line.split())
        self.assertEqual([writer.read() for _ in range(3)], ["+OK", "+QUEUED", "+QUEUED"])
        waiter.send(["BLPOP", "b", "0"])
        for blocked in 1, 0:
            wait_until(lambda n=blocked: client.info("clients")["blocked_clients"] == n,
                       WAIT_SECONDS, "the client blocks, and then leaves")
            waiter.close()
        self.cluster[leaders[far]].thaw()
        # A slow machine may let the transaction time out.
        jobs = [b"job"] if isinstance(writer.read(), list) else []
        self.assertEqual(client.lrange("b", 0, -1)[:len(jobs)], jobs)


class SingleNodeTest(TransactionCase):
    def setUp(self):
        self.share_node(**SPANNING)

    def test_native_steps_and_conditions_span_partitions(self):
        steps = [step("put", "a", value="5"), step("increment", "b", by=2), step("get", "c"),
                 step("increment", "a"), step("put", "d", value="text"), step("get", "b")]
        result = json.loads(self.done(self.transact(steps, [{"key": "c", "exists": False}])))
        self.assertEqual([(x["key"], x.get("value")) for x in result["steps"]],
                         [*zip("abcadb", [None, "2", None, "6", None, "2"])])
        holding = [{"key": "a", "version": result["steps"][3]["version"]},
                   {"key": "b", "value": "2"}, {"key": "c", "exists": False}]
        steps = [*(step("put", x, value="new") for x in KEYS), step("get", "a"), step("get", "d")]
        for key in KEYS:
            outcome = self.transact(steps, [*holding, {"key": key, "value": "other"}])
            self.refused(outcome, NOT_HELD, "a condition does not hold")
            self.assertEqual([x.get("value") for x in json.loads(outcome.out)["steps"]],
                             [None] * 4 + ["6", "text"])
        failing = self.transact([*steps[:3], step("increment", "d")])
        self.refused(failing, REJECTED, "nothing was written", "not an integer")
        self.assertEqual(self.values(), ["6", "2", None, "text"])
        self.done(self.transact(steps, holding))
        self.assertEqual(self.values(), ["new"] * 4)

    def test_redis_commands_span_slots_and_keep_their_place_in_a_pipeline(self):
        script = {
            "SET a 0": "+OK",
            "MSET a 1 b 2 a 3": "+OK",
            "INCR a": ":4",
            "MGET b c a b": [b"2", "$-1", b"4", b"2"],
            "MSETNX c 1 b 1": ":0",
            "EXISTS a b c a": ":3",
            "MSETNX c 1 d 1 c 2": ":1",
            "GET c": b"2",
            "TOUCH a d none": ":2",
            "DEL a b a none": ":2",
            "RPUSH a x": ":1",
            "MGET a d": ["$-1", b"1"],
            "DBSIZE": ":3",
            "UNLINK b c": ":1",
            "FLUSHDB": "+OK",
            "EXISTS a b c d": ":0",
        }
        self.assertEqual(self.replies(";".join([*script] * 10)), [*script.values()] * 10)
        for command in "MSET a 1 b", "MSETNX a 1 b":
            self.assertIn("wrong number of arguments", self.replies(command)[0])
        self.assertEqual(self.replies("DBSIZE"), [":0"])

    def test_multi_and_watch_span_slots(self):
        *_, block = self.replies("MULTI; MSET a 1 b x; INCR b; PING; INCR a; SADD c m; "
                                 "RENAME c {c}2; MGET a b; DEL a b d; EXEC")
        self.assertIn("not an integer", block.pop(1))
        self.assertEqual(block, ["+OK", "+PONG", ":2", ":1", "+OK", [b"2", b"x"], ":2"])
        watcher = self.open()
        for interference, expected in (
            ("SET b 1", "*-1"), ("DEL b d", "*-1"), ("MSET a 1 d 1", "*-1"), ("FLUSHDB", "*-1"),
            ("MGET a b", [":1", ":1"]),
        ):
            self.assertEqual(self.replies("WATCH a b", watcher), ["+OK"])
            self.replies(interference)
            *_, reply = self.replies("MULTI; INCR c; INCR d; EXEC", watcher)
            self.assertEqual(reply, expected, interference)
        self.assertEqual(self.values(), [None, None, "1", "1"])

    def test_a_block_wakes_blocked_clients_and_sends_notifications(self):
        client = self.connect()
        client.config_set("notify-keyspace-events", "El")
        self.addCleanup(client.config_set, "notify-keyspace-events", "")
        subscriber = self.open()
        subscriber.run(["SUBSCRIBE", "__keyevent@0__:rpush"])
        waiters = {key: self.open() for key in KEYS}
        for key, waiter in waiters.items():
            waiter.send(["BLPOP", key, "0"])
        wait_until(lambda: client.info("clients")["blocked_clients"] == 4, WAIT_SECONDS, "BLPOP")
        aborted = self.replies("WATCH w; SET w 1; MULTI; RPUSH a no; RPUSH b no; EXEC")
        self.assertEqual(aborted[-1], "*-1")
        self.replies("MULTI; RPUSH a x; RPUSH b x; RPUSH c x; RPUSH d x; EXEC")
        for key, waiter in waiters.items():
            self.assertEqual(waiter.read(), [key.encode(), b"x"])
        client.rpush("end", 1)
        events = [subscriber.read()[-1].decode() for _ in range(5)]
        self.assertCountEqual(events, [*KEYS, "end"])

    def test_an_oversized_transaction_is_refused_whole(self):
        client = self.connect()
        many = {f"k{i}": "x" for i in range(10_001)}
        large = {"a": "x"} | {f"{{b}}{i}": "x" * (1 << 20) for i in range(17)}
        for words, pairs in ("10000 keys", many), ("16 MB", large):
            outcome = self.transact([step("put", k, value=v) for k, v in pairs.items()])
            self.refused(outcome, REJECTED, "nothing was written", words)
            self.assertRaisesRegex(redis.ResponseError, words, client.mset, pairs)
            self.assertEqual(client.dbsize(), 0)
        many.popitem()
        client.mset(many)
        self.assertEqual((client.dbsize(), client.delete(*many)), (10_000, 10_000))

    def test_flushdb_and_dbsize_finish_during_transactions(self):
        client = self.connect()
        made = []
        end = self.in_background(lambda: made.append(client.mset(dict.fromkeys(KEYS, 1))))
        for _ in range(10):
            self.wait_for(made, 2)
            self.assertEqual(client.dbsize(), 4)
            client.flushdb()
        end()
        self.assertEqual(client.dbsize(), client.exists(*KEYS))


class ClusterTest(TransactionCase):
    def setUp(self):
        self.start(3, **SPANNING)

    def relay_until_applied(self, listener, key):
        """Relays a connection to n1, drops the response to a write of `key`, and disconnects."""
        client, _ = listener.accept()
        with client, socket.create_connection(("127.0.0.1", self.cluster["n1"].port)) as node:
            sent = b""
            while key.encode() not in sent:
                source = select.select([client, node], [], [], WAIT_SECONDS)[0][0]
                data = source.recv(1 << 16)
                self.assertTrue(data)
                (node if source is client else client).sendall(data)
                sent += data if source is client else b""
            reader = self.connect("n3")
            wait_until(lambda: reader.exists(key), WAIT_SECONDS, "the transaction commits")

    def test_a_retry_through_another_node_returns_the_first_result(self):
        with socket.create_server(("127.0.0.1", PORT_POOL.take())) as listener:
            listener.settimeout(WAIT_SECONDS)
            relay = threading.Thread(target=self.relay_until_applied, args=(listener, "marker"))
            relay.start()
            self.addCleanup(relay.join)
            nodes = f"127.0.0.1:{listener.getsockname()[1]},{self.cluster.addresses('n2')}"
            text = transaction([step("increment", x) for x in (*KEYS, "marker")],
                               [{"key": "marker", "exists": False}])
            command = [COVEY, "--node", nodes, "--timeout-ms", "30000", "transact", "-"]
            result = json.loads(self.done(run_program(command, text)))
        self.assertEqual([x["value"] for x in result["steps"]], ["1"] * 5)
        self.assertEqual(self.values(), ["1"] * 4)

    def test_a_killed_gateway_leaves_no_lock_and_no_half_transfer(self):
        for victim, survivor in ("n2", "n3"), ("n3", "n1"):
            writers = [self.start_transfers(victim, [redis.RedisError]) for _ in range(6)]
            self.wait_for(writers[0][0], 10)
            self.cluster[victim].kill()
            for _, end in writers:
                end()
            client = self.connect(survivor)
            rewrite = [step("increment", x, by=0) for x in ACCOUNTS]
            wait_until(lambda: self.transact(rewrite).code == 0, WAIT_SECONDS, "the locks end")
            self.assert_balanced(client.mget(ACCOUNTS))
            self.assertEqual(len(client.keys()), len(ACCOUNTS))
            self.cluster[victim].start()
            self.cluster.wait_until_whole()

    def test_backups_are_one_cut_while_a_partition_splits_and_a_node_joins(self):
        covey = self.cluster.covey
        writers = [self.start_transfers(x) for x in self.ports]
        backups = self.cluster.home / "backups"
        backups.mkdir()

        def back_up(name):
            self.wait_for(writers[0][0], 10)
            self.done(covey("--keyspace", "default", "backup", backups / name))

        back_up("first")
        self.done(self.split("--no-wait"))
        back_up("second")
        self.wait_for_split()
        self.ports["n4"] = PORT_POOL.take()
        self.cluster.add_joiner("n4", **{"redis.port": self.ports["n4"]}).start()
        self.cluster.wait_until_whole()
        back_up("third")
        wait_until(lambda: not json.loads(covey("members", "--json").out)["changes"],
                   WAIT_SECONDS, "n4 has joined")
        writers.append(self.start_transfers("n4"))
        self.wait_for(writers[-1][0], 10)
        for _, end in writers:
            end()
        self.assert_applied_once(x for made, _ in writers for x in made)
        for name in "first", "second", "third":
            self.done(covey("--keyspace", "default", "restore", backups / name, "--as", name))
            balances = self.values(ACCOUNTS, name)
            self.assertTrue(any(balances))
            self.assert_balanced(balances)


if __name__ == "__main__":
    skips.main()
