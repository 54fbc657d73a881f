"""A cycle of chores, repeated, leaves a node no larger than it was."""

import contextlib
import json
import os
import re
import unittest

from tests.harness import dynamodb, sorted_runs
from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.redis_case import RedisCase, with_redis
from tests.harness.resources import memory_kb
from tests.harness.sorted_runs import WAIT_SECONDS, run_all

KEYSPACES = {"default": {"policy": "linearizable"}, "lww": {"policy": "lww"}}
CYCLES = 9
# What may differ between two cycles for other reasons than age. Each cycle writes 4,000 rows of
# 2.4 MB, opens 100 connections, and creates about 13 files.
SLACK = {
    "bytes of rows": 8192,
    "files": 4,
    "highest file ID": 0,
    "handles": 8,
    "descriptors": 8,
    "memory in kB": 8000,
}


class AgeingTest(RedisCase):
    def write_and_delete(self, port, cycle):
        value = "v" * 600
        run_all(port, (["SET", f"{cycle}:{i}", value] for i in range(1500)))
        run_all(port, (["DEL", f"{cycle}:{i}"] for i in range(1500)))
        # Deleted leaderless keys stay until they are purged, so these are reused.
        run_all(port, (["SET", i % 10, value] for i in range(1500)), 1)
        run_all(port, (["DEL", i] for i in range(10)), 1)
        run_all(port, (["HSET", "hash", f"{cycle}:{i}", value] for i in range(1000)))
        self.assertEqual(run_all(port, [["DEL", "hash"]]), [":1"])
        for _ in range(100):
            run_all(port, [["INCR", "connections"]])

    def use_a_keyspace_and_a_table(self, cluster, cycle):
        self.done(cluster.covey("keyspace", "add", "scratch", "--policy", "linearizable"))
        self.done(cluster.covey("--keyspace", "scratch", "put", f"key{cycle}", "v" * 50_000))
        self.done(cluster.covey("keyspace", "remove", "scratch", "--yes"))
        with contextlib.closing(dynamodb.Connection(dynamodb.port_of(cluster["n1"]))) as client:
            table = {"TableName": f"table{cycle}"}
            client.call(
                "CreateTable",
                KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
                AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
                BillingMode="PAY_PER_REQUEST",
                **table,
            )
            client.call("PutItem", Item={"id": {"S": "a"}, "v": {"S": "v" * 50_000}}, **table)
            client.call("DeleteTable", **table)

    def use_a_member(self, cluster, cycle):
        ports = {f"{x}.port": PORT_POOL.take() for x in ("redis", "dynamodb", "http")}
        node = cluster.add_joiner(f"guest{cycle}", "n1", **ports)
        node.start()
        wait_until(node.is_ready, WAIT_SECONDS, "the new member is ready")
        wait_until(
            lambda: not json.loads(self.done(cluster.covey("members", "--json")))["changes"],
            WAIT_SECONDS,
            "the new member has joined",
        )
        run_all(int(ports["redis.port"]), [["INCR", "connections"]])
        self.done(cluster.covey("decommission", node.name))
        self.assertEqual(node.wait(), 0)
        del cluster.nodes[node.name]

    def measure(self, cluster):
        self.done(cluster.covey("compact"))
        node = cluster["n1"]
        metadata = (node.data / "WiredTiger.wt").read_bytes()
        return {
            "bytes of rows": sum(x.stat().st_size for x in node.data.glob("run.*")),
            "files": len(list(node.data.iterdir())),
            "highest file ID": max(map(int, re.findall(rb",id=([0-9]+)", metadata))),
            "handles": cluster.statistic("n1", "engine.handles"),
            "descriptors": len(os.listdir(f"/proc/{node.process.pid}/fd")),
            "memory in kB": memory_kb(node, "VmRSS"),
        }

    def test_the_last_cycles_leave_no_more_than_the_middle_ones(self):
        cluster = dynamodb.dynamodb_cluster(1, KEYSPACES | dynamodb.TABLES)
        self.own(cluster)
        settings = sorted_runs.SMALL_CACHE | {"redis.databases": json.dumps(list(KEYSPACES))}
        port = with_redis(cluster, **settings)["n1"]
        dynamodb.start_serving(cluster)
        sorted_runs.store_cold_keys(port)
        figures = []
        for cycle in range(CYCLES):
            self.write_and_delete(port, cycle)
            self.use_a_keyspace_and_a_table(cluster, cycle)
            self.use_a_member(cluster, cycle)
            figures.append(self.measure(cluster))
            print(figures[-1])
        middle, last = figures[CYCLES // 3:-3], figures[-3:]
        for name, slack in SLACK.items():
            with self.subTest(name):
                limit = max(x[name] for x in middle) + slack
                self.assertLessEqual(min(x[name] for x in last), limit)


if __name__ == "__main__":
    unittest.main()
