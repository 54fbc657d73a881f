"""Every port records a request's outcome, latency and audit line in the same way."""

import contextlib
import re
import shutil
import socket
from collections import Counter

from tests.harness import dynamodb, skips
from tests.harness.cluster import PORT_POOL, Cluster, wait_until
from tests.harness.http_case import HttpTest
from tests.harness.node import Node

PATIENCE = 60
KEYSPACES = {
    "default": {"policy": "linearizable"},
    "sessions": {"policy": "linearizable"},
    "dynamodb": {"policy": "linearizable", "ordered": True, "splits": "auto"},
}
ITEM = {"TableName": "Orders", "Item": {"id": {"S": "1"}}}
SET = "set k 0 0 1\r\nv"


class PortsCase(HttpTest):
    node: Node

    def send(self, protocol: str, command: str, count: int = 1) -> str:
        """Sends a command whose reply has one line, and returns the last reply."""
        address = "127.0.0.1", self.node.knobs[f"{protocol}.port"]
        with socket.create_connection(address, PATIENCE) as client, client.makefile() as lines:
            client.sendall(f"{command}\r\n".encode() * count)
            return [lines.readline().strip() for _ in range(count)][-1]

    def write_outcomes(self) -> Counter[str]:
        text = self.ask(self.node, "/metrics")[2]
        sample = r'_count{protocol="(\w+)",verb="put",outcome="(\w+)"} (\d+)'
        return Counter({f"{x[0]} {x[1]}": int(x[2]) for x in re.findall(sample, text)})


class RequestEndingsTest(PortsCase):
    def setUp(self) -> None:
        self.cluster = dynamodb.dynamodb_cluster(1, KEYSPACES, {"runtime.workers": 1})
        self.own(self.cluster)
        self.node = self.cluster["n1"]
        self.node.knobs |= {
            "redis.port": PORT_POOL.take(),
            "redis.databases": '["default", "sessions"]',
            "memcached.port": PORT_POOL.take(),
            "memcached.keyspace": "sessions",
        }
        dynamodb.start_serving(self.cluster)
        wait_until(lambda: self.send("memcached", SET) == "STORED", PATIENCE, "a leader")
        wait_until(lambda: self.send("redis", "SET k v") == "+OK", PATIENCE, "a leader")
        created = self.call(
            "CreateTable",
            {
                "TableName": "Orders",
                "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
                "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
                "BillingMode": "PAY_PER_REQUEST",
            },
        )
        self.assertEqual(created.status, 200)

    def call(self, operation: str, body: object) -> dynamodb.Response:
        with contextlib.closing(dynamodb.Connection(dynamodb.port_of(self.node))) as client:
            return client.send(dynamodb.request(operation, body))

    def test_a_healthy_node(self) -> None:
        with self.subTest("a script's error is a bad request"):
            before = self.write_outcomes()
            reply = self.send("redis", "EVAL \"return {err='UNKNOWN customer'}\" 1 k")
            self.assertEqual(reply, "-UNKNOWN customer")
            self.assertEqual(self.write_outcomes() - before, {"redis invalid": 1})

        with self.subTest("an oversized value is a bad request"):
            before = self.write_outcomes()
            reply = self.send("memcached", f"set k 0 0 {3 << 20}\r\n" + "v" * (3 << 20))
            self.assertEqual(reply, "SERVER_ERROR object too large for cache")
            self.assertEqual(self.write_outcomes() - before, {"memcached invalid": 1})

        with self.subTest("the latency is known"):

            def has_p99() -> bool:
                self.send("redis", "EXISTS k", 200)
                return bool(self.cluster.statistic("n1", "requests.p99_us"))

            wait_until(has_p99, PATIENCE, "a p99")

        with self.subTest("destructive requests are logged"):
            self.assertEqual(self.send("redis", "FLUSHDB"), "+OK")
            self.assertEqual(self.send("memcached", "flush_all"), "OK")
            self.assertEqual(self.call("DeleteTable", {"TableName": "Orders"}).status, 200)
            lines = [
                f"admin: {action} by an anonymous client at 127.0.0.1"
                for action in (
                    "Redis command flushdb on keyspace default",
                    "Memcached command flush_all on keyspace sessions",
                    "DynamoDB operation DeleteTable on table Orders",
                )
            ]
            wait_until(lambda: all(x in self.node.log_text() for x in lines), PATIENCE, "the log")

        with self.subTest("a partial flush is not logged as a failure"):
            altered = self.cluster.covey("keyspace", "alter", "sessions", "--read-only", "on")
            self.assertEqual(altered.code, 0)
            self.assertRegex(self.send("redis", "FLUSHALL"), "^-UNKNOWN")
            line = re.compile("command flushall by .* may have taken effect: read_only")
            wait_until(lambda: bool(line.search(self.node.log_text())), PATIENCE, "the log")

    def test_a_full_disk_is_a_failure_on_every_port(self) -> None:
        self.node.terminate()
        free = shutil.disk_usage(self.node.data).free
        self.node.knobs["storage.min-free-mb"] = free * 5 // 4 >> 20
        self.cluster.start()

        def refuses_all() -> bool:
            return (
                self.send("redis", "SET k v").startswith("-MISCONF the disk is full")
                and self.send("memcached", SET).startswith("SERVER_ERROR the disk is full")
                and b"the disk is full" in self.call("PutItem", ITEM).body
                and self.cluster.covey("put", "k", "v").code != 0
            )

        wait_until(refuses_all, PATIENCE, "the disk counts as full")
        before = self.write_outcomes()
        self.assertTrue(refuses_all())
        counted = self.write_outcomes() - before
        ports = "native", "redis", "memcached", "dynamodb"
        self.assertEqual(set(counted), {f"{x} failed" for x in ports})


class OtherClustersTest(PortsCase):
    def start(self, size: int, keyspaces: dict[str, dict[str, str]], **knobs: str) -> None:
        self.cluster = Cluster(size, keyspaces, knobs)
        self.own(self.cluster)
        self.open_ports(self.cluster)
        self.node = self.cluster["n1"]
        self.node.knobs |= {"redis.port": PORT_POOL.take(), "memcached.port": PORT_POOL.take()}
        self.cluster.start()
        wait_until(lambda: self.send("redis", "SET k v") == "+OK", PATIENCE, "a write")

    def test_a_write_that_a_minority_drops_is_a_failure(self) -> None:
        self.start(3, {"default": {"policy": "linearizable"}})
        self.cluster["n2"].kill()
        self.cluster["n3"].kill()
        wait_until(lambda: self.send("redis", "SET k v") == "", PATIENCE, "a closed connection")
        before = self.write_outcomes()
        self.assertEqual(self.send("redis", "SET k v"), "")
        self.assertEqual(set(self.write_outcomes() - before), {"redis failed"})

    def test_untimed_cache_requests_do_not_hide_the_latency_of_others(self) -> None:
        keyspaces = {"default": {"policy": "lww"}, "cache": {"policy": "cache"}}
        self.start(1, keyspaces, **{"memcached.keyspace": "cache", "runtime.workers": "1"})
        wait_until(lambda: self.send("memcached", SET) == "STORED", PATIENCE, "the cache")

        def p99_us() -> int:
            self.send("memcached", "get" + " absent" * 200, 25)
            self.send("redis", "SET k v", 20)
            return int(self.cluster.statistic("n1", "requests.p99_us"))

        self.assertGreater(wait_until(p99_us, PATIENCE, "a p99"), 1)


if __name__ == "__main__":
    skips.main()
