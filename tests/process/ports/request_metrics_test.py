"""Each Redis command counts once in /metrics, with its outcome, under every policy."""

import json
import re
import shutil
import unittest
from collections import Counter
from typing import Any

from tests.harness import skips
from tests.harness.cluster import Cluster, wait_until
from tests.harness.http_case import PATIENCE, HttpTest
from tests.harness.redis_case import redis, with_redis

POLICIES = ["linearizable", "lww", "mergeable"]
SAMPLE = re.compile(
    r'^covey_request_duration_seconds_count{keyspace="(\w+)",verb="(\w+)",outcome="(\w+)"} (\d+)$',
    re.M,
)


@unittest.skipIf(redis is None, "python3-redis is not installed")
class RequestMetricsTest(HttpTest):
    def start(self) -> None:
        self.cluster = Cluster(1, {x: {"policy": x} for x in POLICIES})
        self.own(self.cluster)
        self.open_ports(self.cluster)
        self.port = with_redis(self.cluster, **{"redis.databases": json.dumps(POLICIES)})["n1"]
        self.cluster.start()

    def client(self, policy: str) -> Any:
        """A client of that keyspace, once it serves reads."""
        client = redis.Redis("127.0.0.1", self.port, POLICIES.index(policy))
        self.addCleanup(client.close)
        wait_until(
            lambda: client.pipeline(False).get("none").execute(False) == [None], PATIENCE, "reads"
        )
        return client

    def counts(self, policy: str) -> Counter[str]:
        text = self.ask(self.cluster["n1"], "/metrics")[2]
        return Counter(
            {f"{x[1]} {x[2]}": int(x[3]) for x in SAMPLE.findall(text) if x[0] == policy}
        )

    def test_pipelines_and_transactions_count_each_command(self) -> None:
        self.share(self.start)
        for policy in POLICIES:
            client = self.client(policy)
            for transaction in False, True:
                with self.subTest(policy=policy, transaction=transaction):
                    before = self.counts(policy)
                    pipe = client.pipeline(transaction)
                    for _ in range(20):
                        pipe.incr("n")
                    pipe.sadd("n", "wrong type").get("n").ping().execute(False)
                    self.assertEqual(
                        self.counts(policy) - before, {"put ok": 20, "put invalid": 1, "get ok": 1}
                    )

    def test_a_blocking_command_counts_once(self) -> None:
        self.share(self.start)
        client = self.client("linearizable")
        before = self.counts("linearizable")
        puts = self.cluster.statistic("n1", "requests.puts")
        # It polls after a second.
        self.assertIsNone(client.blpop("none", 1.2))
        self.assertEqual(self.counts("linearizable") - before, {"put ok": 1})
        self.assertEqual(self.cluster.statistic("n1", "requests.puts"), puts + 1)

    def test_writes_that_a_full_disk_refuses_count_as_failed(self) -> None:
        self.start()
        self.client("linearizable")
        node = self.cluster["n1"]
        node.terminate()
        node.knobs["storage.min-free-mb"] = shutil.disk_usage(node.data).free * 5 // 4 >> 20
        self.cluster.start()
        for policy in POLICIES:
            client = self.client(policy)

            def refused(count: int, transaction: bool = False) -> bool:
                pipe = client.pipeline(transaction)
                for i in range(count):
                    pipe.set("k", i)
                try:
                    replies = pipe.execute(False)
                except redis.ResponseError as error:
                    replies = [error]
                return all("MISCONF" in str(x) for x in replies)

            wait_until(lambda: refused(1), PATIENCE, "the disk counts as full")
            before = self.counts(policy)
            failed = self.cluster.statistic("n1", "requests.failed")
            self.assertTrue(refused(20) and refused(10, transaction=True))
            self.assertEqual(self.counts(policy) - before, {"put failed": 30}, policy)
            self.assertEqual(self.cluster.statistic("n1", "requests.failed"), failed + 30)


if __name__ == "__main__":
    skips.main()
