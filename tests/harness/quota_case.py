"""Three nodes with every port and policy, for tests of usage and quotas."""

import json
import urllib.request
from typing import Any

from tests.harness import dynamodb
from tests.harness.cluster import PORT_POOL, Cluster, ProcessTest, wait_until
from tests.harness.resp import Connection as RedisConnection

WAIT_SECONDS = 90
DATABASES = {
    "lww": {"policy": "lww"},
    "mergeable": {"policy": "mergeable"},
    "linearizable": {"policy": "linearizable", "partitions": 2},
    "other": {"policy": "lww"},
    "cache": {"policy": "cache", "cache-mb": 8},
}
STORED = "lww", "mergeable", "linearizable"
KEYSPACES = DATABASES | dynamodb.TABLES | {"items": {"policy": "linearizable", "max-mb": 1}}
# Thirty of these exceed a megabyte, and ten do not.
VALUE = "v" * 50_000
KEYS = [f"key:{i}" for i in range(30)]
OOM = "-OOM command not allowed: the keyspace has reached its size quota"


class QuotaCase(ProcessTest):
    cluster: Any

    def start(self) -> None:
        self.cluster = Cluster(3, KEYSPACES, {
            "redis.databases": ",".join(DATABASES),
            "redis.cluster": "false",
            "memcached.keyspace": "items",
        })
        self.own(self.cluster)
        for node in self.cluster:
            for port in "redis", "memcached", "dynamodb", "http":
                node.knobs[f"{port}.port"] = PORT_POOL.take()
        dynamodb.start_serving(self.cluster)

    def closing(self, connection: Any) -> Any:
        self.addCleanup(connection.close)
        return connection

    def redis(self, keyspace: str, node: str = "n2") -> Any:
        result = self.closing(RedisConnection(self.cluster[node].knobs["redis.port"]))
        self.assertEqual(result.run(["SELECT", str(list(DATABASES).index(keyspace))]), "+OK")
        wait_until(lambda: result.run(["DEL", "absent"]) == ":0", WAIT_SECONDS, keyspace)
        return result

    def alter(self, keyspace: str, *options: Any) -> None:
        alter = "keyspace", "alter", keyspace, "--delete-data"
        self.done(self.cluster.covey(*alter, *options, via="n2"))

    def has_usage(self, node: str, **expected: dict[str, Any]) -> bool:
        listed = self.cluster.covey("keyspace", "list", "--json", via=node)
        usage = {x["name"]: x["usage"] for x in json.loads(self.done(listed))["keyspaces"]}
        return all(x.items() <= usage[name].items() for name, x in expected.items())

    def wait_for_usage(self, nodes: str, **expected: dict[str, Any]) -> None:
        """Until each of the nodes lists these figures for each keyspace."""
        for node in nodes.split():
            wait_until(lambda: self.has_usage(node, **expected), WAIT_SECONDS,
                       f"{node} lists {expected}")

    def metric(self, name: str, labels: str, *nodes: str) -> float:
        """The sum over the nodes."""
        result = 0.0
        for node in nodes:
            url = f"http://127.0.0.1:{self.cluster[node].knobs['http.port']}/metrics"
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as page:
                samples = dict(x.rsplit(" ", 1) for x in page.read().decode().splitlines())
            result += float(samples[f"covey_keyspace_{name}{{{labels}}}"])
        return result
