"""The cluster decides which keyspace each port and Redis database serves."""

import contextlib
import http.client
import json
import socket
import unittest

from tests.harness import memcached
from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.preset_cluster import WAIT_SECONDS, PresetCase
from tests.harness.programs import COVEY, COVEYD, REJECTED, USAGE, run_program

TABLE = {
    "TableName": "Orders",
    "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
    "BillingMode": "PAY_PER_REQUEST",
}


class ServedPortsTest(PresetCase):
    def keyspace(self, *words):
        return self.cluster.covey("--timeout-ms", 30_000, "keyspace", *words)

    def add(self, name, *options):
        self.done(self.keyspace("add", name, "--policy", "linearizable", "--delete-data", *options))
        self.wait_for_keyspace(name)

    def http(self, path):
        port = self.cluster["n1"].knobs["http.port"]
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def test_databases_come_and_go_on_all_nodes_without_a_restart(self):
        self.start_preset(3)
        client = self.connect_redis("n3")
        self.assertIn("out of range", client.run(["SELECT", 16]))
        gap = self.keyspace("add", "shop", "--policy", "linearizable", "--serves", "redis:17")
        self.refused(gap, REJECTED, "no keyspace serves redis:16")
        self.add("shop", "--serves", "redis:16")
        wait_until(lambda: client.run(["SELECT", 16]) == "+OK", WAIT_SECONDS, "n3 has it")
        wait_until(lambda: client.run(["SET", "a", "1"]) == "+OK", WAIT_SECONDS, "n3 writes")
        self.assertEqual(self.done(self.cluster.covey("--keyspace", "shop", "get", "a")), b"1")
        self.refused(self.keyspace("remove", "shop", "--yes"), REJECTED, "serves redis:16")
        client.send(["BLPOP", "queue", 0])
        self.done(self.keyspace("alter", "shop", "--serves", "", "--delete-data"))
        self.assertRaises(ConnectionError, client.read)
        self.assertIn("out of range", self.connect_redis("n3").run(["SELECT", 16]))

    def test_a_running_transaction_stays_in_its_keyspace(self):
        self.start_preset()
        for words in ["old", "--serves", "redis:16"], ["new"]:
            self.done(self.keyspace("add", *words, "--policy", "lww", "--replication", 1))
        client, watcher = self.connect_redis(), self.connect_redis()
        steps = [x for i in range(1000) for x in (["SET", i, 1], ["INCR", "n"])]
        client.run_pipeline([["SELECT", 16], ["MULTI"], *steps])
        watcher.run(["SELECT", 16])
        client.send(["EXEC"])
        wait_until(lambda: watcher.run(["GET", 0]) == b"1", WAIT_SECONDS, "EXEC runs")
        self.done(self.keyspace("alter", "new", "--serves", "redis:16", "--delete-data"))
        self.assertRaises(ConnectionError, watcher.read)
        self.assertEqual(self.done(self.cluster.covey("--keyspace", "new", "keys")), b"")

    def test_each_port_has_its_own_keyspace_and_can_get_another(self):
        self.start_preset()
        redis, cache = self.connect_redis(), self.connect_memcached()
        tables = self.connect_dynamodb()
        self.assertEqual(redis.run(["SET", "a", "1"]), "+OK")
        tables.call("CreateTable", **TABLE)
        memcached.wait_until_writable(cache)
        self.assertEqual(cache.text("flush_all"), "OK")
        self.assertEqual(redis.run(["GET", "a"]), b"1")
        self.refused(self.keyspace("alter", "dynamodb", "--ttl-s", 5), REJECTED, "stop a port")
        self.refused(self.keyspace("alter", "db1", "--serves", "dynamodb"), REJECTED, "ordered")

        self.add("items", "--serves", "memcached")
        self.assertEqual(cache.rest(), b"")
        self.assertEqual(self.connect_memcached().set("b", "2"), "STORED")
        self.assertEqual(self.done(self.cluster.covey("--keyspace", "items", "keys")), b"b\n")
        self.add("tables", "--ordered", "--serves", "dynamodb")
        self.assertTrue(tables.is_closed())
        self.assertEqual(self.connect_dynamodb().call("ListTables")["TableNames"], [])
        self.done(self.keyspace("alter", "dynamodb", "--serves", "dynamodb", "--delete-data"))
        self.assertEqual(self.connect_dynamodb().call("ListTables")["TableNames"], ["Orders"])

        self.add("fresh", "--serves", "redis:0", "--max-mb", 5)
        self.assertRaises(ConnectionError, redis.read)
        self.done(self.keyspace("alter", "db1", "--max-mb", 5))
        self.cluster.terminate_all()
        self.cluster.start()
        self.wait_for_keyspace("fresh")
        self.assertEqual(self.connect_redis().run(["GET", "a"]), "$-1")
        self.assertNotIn("is ignored", self.cluster["n1"].log_text())

    def test_a_port_without_its_keyspace_is_unhealthy_until_it_has_one(self):
        ports = {f"{x}.port": PORT_POOL.take() for x in ("dynamodb", "http", "redis", "memcached")}
        self.cluster = self.start_cluster(1, {"default": {"policy": "linearizable"}}, ports)
        self.assertIn("Memcached ports share keyspace default", self.cluster["n1"].log_text())
        self.assertEqual(self.http("/health/serving")[0], 503)
        self.assertEqual(self.http("/health/serving/default")[0], 200)
        self.assertIn("covey_ports_failing 1", self.http("/metrics")[1])
        self.assertIn("A port has no suitable keyspace", self.http("/cluster.json")[1])
        self.assertIn("covey keyspace add dynamodb", self.cluster.status("n1")["warnings"][0])
        self.add("dynamodb", "--ordered")
        self.assertEqual(self.http("/health/serving")[0], 200)
        self.refused(self.keyspace("alter", "dynamodb", "--ttl-s", 5), REJECTED, "stop a port")
        removed = self.keyspace("remove", "dynamodb", "--yes")
        self.done(removed)
        self.assertIn("dynamodb cannot serve", removed.err)

    def test_a_full_port_shows_in_the_metrics_the_console_the_status_and_the_log(self):
        for name in "redis", "memcached", "dynamodb":
            with self.subTest(name):
                node = self.start_preset(1, **{f"{name}.clients": 1})["n1"]
                self.assertIn("covey_ports_full 0", self.http("/metrics")[1])
                for _ in range(4):
                    address = "127.0.0.1", node.knobs[f"{name}.port"]
                    last = self.enterContext(socket.create_connection(address, WAIT_SECONDS))
                self.assertRegex(last.recv(1000), b"(?i)max number|too many|ServiceUnavailable")
                wait_until(
                    lambda: "covey_ports_full 1" in self.http("/metrics")[1],
                    WAIT_SECONDS,
                    "the metric",
                )
                self.assertIn("refuses clients", str(self.cluster.status("n1")["warnings"]))
                wait_until(
                    lambda: "A port refuses clients" in self.http("/cluster.json")[1],
                    WAIT_SECONDS,
                    "the console's finding",
                )
                node.terminate()
                self.assertEqual(node.log_text().count(f"the setting {name}.clients"), 1)

    def test_a_lost_majority_shows_for_the_main_keyspaces_before_the_unused_databases(self):
        cluster = self.start_preset(3)
        cluster["n2"].kill()
        cluster["n3"].kill()
        problems = b"\ndefault/0: ", b"\ndynamodb/0: "
        wait_until(
            lambda: all(x in cluster.covey("status", via="n1").out for x in problems),
            WAIT_SECONDS,
            "the problems of both keyspaces",
        )

    def test_a_later_node_joins_with_the_same_flags(self):
        self.start_preset(1, is_secure=True)
        certs = self.cluster.home / "certs"
        ports = {f"{x}.port": 0 for x in ("dynamodb", "http", "redis", "memcached")}
        joiner = self.cluster.add_joiner("n2", "n1", **ports)
        joiner.knobs["node.data-directory"] = joiner.data
        del joiner.knobs["node.name"]
        self.refused(run_program([COVEY, "certs", certs, "n1=127.0.0.9"]), USAGE, "already")
        self.refused(run_program([COVEY, "certs", certs, "--client", "n1"]), USAGE, "a node")
        self.done(run_program([COVEY, "certs", certs, f"n2={joiner.address}"]))
        self.assertIn("add --node.name", joiner.start_refused().err)
        own = joiner.knobs["certs"] = self.cluster.home / "own"
        own.mkdir()
        for name in "ca.crt", "nodes", "n2.crt", "n2.key":
            (own / name).hardlink_to(certs / name)
        joiner.start()
        self.cluster.wait_until_whole()
        status = json.loads(self.done(run_program([COVEY, "--certs", certs, "status", "--json"])))
        self.assertEqual([x["name"] for x in status["members"]], ["n1", "n2"])

    def test_presets_combine_in_any_spelling_and_a_single_one_binds_no_port(self):
        def dump(*flags):
            return self.done(run_program([COVEYD, *flags, "--dump-config"])).decode()

        both = dump("--preset=redis,memcached")
        self.assertEqual(dump("--preset", "memcached", "--preset=redis"), both)
        for line in "port = 6379", "port = 11211", 'serves = "redis:15"', 'serves = "memcached"':
            self.assertIn(line, both)
        self.assertNotRegex(dump("--preset=redis"), r'serves = "\w')


if __name__ == "__main__":
    unittest.main()
