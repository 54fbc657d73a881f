"""Runs mixed load on nodes with several workers, and fails on any ThreadSanitizer report.

`make test-threads` builds the instrumented coveyd and names it in COVEY_TSAN_NODE. The other
programs come from COVEY_BIN. The nodes are slow, so each step is retried until it succeeds.
"""

import contextlib
import json
import os
import pathlib
import ssl
import subprocess
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from tests.harness import dynamodb, memcached
from tests.harness.cluster import PORT_POOL, Certificates, Cluster, ProcessTest, wait_until
from tests.harness.node import Node

SUPPRESSIONS = pathlib.Path(__file__).with_name("thread_sanitizer.supp")
STEP_SECONDS = 180
DATABASES = {"lww": {"policy": "lww"}, "default": {"policy": "linearizable", "partitions": 4}}
KEYSPACES = DATABASES | dynamodb.TABLES | {"pages": {"policy": "cache"}}
TABLE = {
    "TableName": "things",
    "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
    "BillingMode": "PAY_PER_REQUEST",
    "StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"},
}
SCRIPT = "return redis.call('incr', KEYS[1])"
LOADS = [
    ["--dbnum", "0", "-P", "4", "-t", "set,get,incr"],
    ["--dbnum", "1", "-t", "set,get,lpush,lpop"],
    ["--dbnum", "1", "eval", SCRIPT, "1", "count:__rand_int__"],
    ["--dbnum", "1", "blpop", "jobs:__rand_int__", "0.01"],
    ["publish", "news", "text"],
]


class InstrumentedNode(Node):
    def command(self, **replaced):
        # The sanitizer of Clang 14 cannot handle the address randomization of newer kernels.
        program = os.environ["COVEY_TSAN_NODE"]
        return ["setarch", "-R", program, *super().command(**replaced)[1:]]


class InstrumentedCluster(Cluster):
    node_type = InstrumentedNode


class Races(ProcessTest):
    def setUp(self):
        Node.stop_seconds = STEP_SECONDS
        self.certificates = Certificates(only_good=True)
        self.addCleanup(self.certificates.close)
        self.cluster = InstrumentedCluster(3, KEYSPACES, certificates=self.certificates)
        self.own(self.cluster)
        self.addCleanup(self.check_reports)
        for node, workers in zip(self.cluster, [2, 3, 3]):
            node.knobs |= {
                "runtime.workers": workers,
                "runtime.connection-group": 1,
                "runtime.idle-poll-us": 0,
                "redis.port": PORT_POOL.take(),
                "redis.databases": json.dumps(list(DATABASES)),
                "memcached.port": PORT_POOL.take(),
                "memcached.keyspace": "pages",
                "memcached.cache-timeout-ms": 10_000,
                "dynamodb.port": PORT_POOL.take(),
                "http.port": PORT_POOL.take(),
            }
            reports = self.cluster.home / "race"
            node.environment["TSAN_OPTIONS"] = f"log_path={reports} suppressions={SUPPRESSIONS}"
        self.cluster.start()

    def check_reports(self):
        reports = "".join(x.read_text() for x in self.cluster.home.glob("race.*"))
        # The files also hold warnings about long symbol names.
        self.assertFalse("ThreadSanitizer:" in reports, reports)

    def redis(self, program, node, *arguments):
        path = self.certificates.path
        tls = "--tls", "--cert", path("client.crt"), "--key", path("client.key")
        address = "-h", "127.0.0.1", "-p", str(node.knobs["redis.port"])
        return [program, *address, *tls, "--cacert", path("ca.crt"), *arguments]

    def retry(self, *commands):
        """Runs the commands at once, and again those that fail."""
        left = list(commands)

        def all_succeeded():
            quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
            running = [(x, subprocess.Popen(["timeout", "60", *x], **quiet)) for x in left]
            left[:] = [command for command, process in running if process.wait() != 0]
            return not left

        wait_until(all_succeeded, STEP_SECONDS, f"these succeed: {commands}")

    def covey(self, *arguments, stdin=b""):
        def succeeds():
            return self.cluster.covey(*arguments, via="n1 n2", stdin=stdin).code == 0

        wait_until(succeeds, STEP_SECONDS, f"{arguments} succeeds")

    def tls(self):
        path = self.certificates.path
        context = ssl.create_default_context(cafile=path("ca.crt"))
        context.load_cert_chain(path("client.crt"), path("client.key"))
        return context

    def use_cache(self, node):
        """Keys whose owner is down fail, so one hit is enough."""
        with contextlib.closing(memcached.Connection(memcached.port_of(node), tls=self.tls())) as x:
            commands = [f"set k{i} 0 60 1\r\n1\r\nincr k{i} 1\r\nget k{i}" for i in range(40)]
            batch = "\r\n".join([*commands, "delete k0", "stats"])
            wait_until(lambda: "VALUE" in x.text(batch), STEP_SECONDS, "a hit")

    def use_table(self, node):
        with contextlib.closing(dynamodb.Connection(dynamodb.port_of(node), self.tls())) as port:

            def call(operation, **body):
                def is_done():
                    response = port.send(dynamodb.request(operation, body))
                    return response.status == 200 or response.error() == "ResourceInUseException"

                wait_until(is_done, STEP_SECONDS, f"{operation} succeeds")

            call("CreateTable", **TABLE)
            for i in range(10):
                key = {"id": {"S": str(i)}}
                call("PutItem", TableName="things", Item=key)
                call("GetItem", TableName="things", Key=key)
            call("Scan", TableName="things")

    def load(self, *names):
        nodes = [self.cluster[x] for x in names]
        # Two connections to each port of a node usually have different workers.
        with ThreadPoolExecutor(4 * len(nodes)) as pool:
            uses = [pool.submit(x, y) for x in (self.use_cache, self.use_table) for y in 2 * nodes]
        for use in uses:
            use.result()
        size = "-c", "6", "-n", "120", "-r", "50"
        for arguments in LOADS:
            self.retry(
                *(self.redis("redis-benchmark", x, *size, *arguments) for x in nodes),
                *(
                    self.redis("redis-cli", nodes[0], *x.split())
                    for x in ("info", "client list", "slowlog get", "script flush", "dbsize")
                ),
            )
        # Other workers read the published views while the leaders write.
        self.retry(
            *(
                self.redis("redis-benchmark", x, *size, "--dbnum", "1", "-P", "4", "-t", test)
                for x in nodes
                for test in ("set", "get")
            )
        )
        lines = "\n".join(json.dumps({"key": f"key {i}", "value": "v"}) for i in range(200))
        self.covey("--keyspace", "lww", "import", "-", "--overwrite", stdin=lines.encode())
        self.covey("--keyspace", "lww", "export")
        self.covey("clients")
        for node in nodes:
            url = f"http://127.0.0.1:{node.knobs['http.port']}/metrics"
            direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            direct.open(url, timeout=STEP_SECONDS).close()

    def test_load_an_epoch_and_a_restart_have_no_data_race(self):
        for name in "n1", "n2":
            command = self.redis("redis-cli", self.cluster[name], "subscribe", "news")
            subscriber = subprocess.Popen(command, stdout=subprocess.DEVNULL)
            self.addCleanup(subscriber.wait)
            self.addCleanup(subscriber.kill)
        self.load("n1", "n2", "n3")
        self.cluster["n3"].kill()
        self.covey("keyspace", "alter", "lww", "--ttl-s", "1000", "--delete-data")
        self.load("n1", "n2")
        self.cluster["n3"].knobs["runtime.workers"] = 2
        self.cluster["n3"].start()
        self.cluster.wait_until_whole()
        self.covey("repair")
        self.load("n3")
        self.cluster.terminate_all()


if __name__ == "__main__":
    unittest.main()
