"""Values come back through every port and policy: on other nodes, after a failover, and restored.

`make test` runs this file, so it needs only coveyd, covey and Python's standard library.
"""

import json
from typing import Any

from tests.harness import dynamodb, memcached, resp, skips
from tests.harness.http_case import HttpTest
from tests.harness.preset_cluster import WAIT_SECONDS, PresetCase
from tests.harness.programs import wait_until

STORED_POLICIES = "siblings", "lww", "mergeable", "linearizable"
# Each policy has a keyspace of the same name.
POLICIES = *STORED_POLICIES, "cache"
# The preset serves the Redis databases 0 to 15.
DATABASES = {policy: 16 + i for i, policy in enumerate(POLICIES)}
TABLE = "Orders"
# A SET without options has a fast path, so the tests send both forms.
SET_OPTIONS: dict[str, list[str]] = {"SET": [], "SET-EX": ["EX", "3600"]}
# A request waits for an election or a busy machine instead of failing.
SETTINGS: dict[str, Any] = {"limits.default-timeout-ms": 20_000}


def value_of(key: str, writer: str) -> str:
    return f"value of {key}, written by {writer}"


def item_of(key: str) -> dict[str, dict[str, str]]:
    return {"id": {"S": key}, "value": {"S": value_of(key, "PutItem")}}


class SmokeCase(PresetCase, HttpTest):
    def start_with_all_policies(self) -> None:
        self.start_preset(3, **SETTINGS)
        for policy, database in DATABASES.items():
            options = ["--policy", policy, "--serves", f"redis:{database}"]
            if policy in STORED_POLICIES:
                options += ["--replication", "3"]
            self.covey("n1", "keyspace", "add", policy, *options)
        self.connect_dynamodb().call(
            "CreateTable",
            TableName=TABLE,
            BillingMode="PAY_PER_REQUEST",
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
        )
        self.wait_until_served(POLICIES)

    def covey(self, node: str, *words: object) -> str:
        return str(self.done(self.cluster.covey("--timeout-ms", 20_000, *words, via=node)).decode())

    def select(self, node: str, policy: str) -> resp.Connection:
        redis = self.connect_redis(node)
        command = "SELECT", DATABASES[policy]
        wait_until(lambda: redis.run(command) == "+OK", WAIT_SECONDS, f"{node} knows {policy}")
        return redis

    def wait_until_served(self, policies: tuple[str, ...]) -> None:
        """Waits until every running node reaches all keys of these keyspaces and of the table."""
        for node in (x for x in self.cluster if x.process):
            dynamodb.wait_until_serving(node)
            for policy in policies:
                redis = self.select(node.name, policy)
                what = f"{node.name} serves {policy}"
                wait_until(lambda: redis.run(["DBSIZE"]).startswith(":"), WAIT_SECONDS, what)

    def write(self, node: str, key: str, policies: tuple[str, ...]) -> None:
        """Writes with a native put and with SET under each policy, and with PutItem."""
        for policy in policies:
            self.covey(node, "--keyspace", policy, "put", f"put:{key}", value_of(key, "put"))
            redis = self.select(node, policy)
            for writer, options in SET_OPTIONS.items():
                reply = redis.run(["SET", f"{writer}:{key}", value_of(key, writer), *options])
                self.assertEqual(reply, "+OK", policy)
        self.connect_dynamodb(node).call("PutItem", TableName=TABLE, Item=item_of(key))

    def check(self, node: str, key: str, policies: tuple[str, ...]) -> None:
        """Reads all that `write` has written. Both the native and the Redis port read each key."""
        for policy in policies:
            redis = self.select(node, policy)
            for writer in "put", *SET_OPTIONS:
                name, value = f"{writer}:{key}", value_of(key, writer)
                where = f"{policy} through {node}"
                self.assertEqual(self.covey(node, "--keyspace", policy, "get", name), value, where)
                self.assertEqual(redis.run(["GET", name]), value.encode(), where)
        found = self.connect_dynamodb(node).call(
            "GetItem", TableName=TABLE, Key={"id": {"S": key}}, ConsistentRead=True
        )
        self.assertEqual(found.get("Item"), item_of(key), f"through {node}")

    def check_memcached(self, writer: str, reader: str) -> None:
        writing, reading = self.connect_memcached(writer), self.connect_memcached(reader)
        for connection in writing, reading:
            memcached.wait_until_writable(connection)
        self.assertEqual(writing.set("page", value_of("page", writer)), "STORED")
        self.assertEqual(reading.get("page"), value_of("page", writer))


class SmokeTest(SmokeCase):
    def test_every_node_returns_what_one_node_has_stored(self) -> None:
        self.share(self.start_with_all_policies)
        self.write("n1", "key", POLICIES)
        for node in self.cluster:
            self.check(node.name, "key", POLICIES)
            self.check_memcached("n1", node.name)

    def test_the_http_port_serves_health_metrics_status_and_the_console(self) -> None:
        self.share(self.start_with_all_policies)
        node = self.cluster["n1"]
        wait_until(lambda: self.ask(node, "/health/ready")[0] == 200, WAIT_SECONDS, "n1 is ready")
        self.assertRegex(self.ask(node, "/metrics")[2], r"(?m)^covey_\w+ \d")
        status = json.loads(self.ask(node, "/status.json")[2])
        self.assertEqual([x["name"] for x in status["members"]], ["n1", "n2", "n3"])
        self.assertIn("<title>", self.ask(node, "/")[2])

    def test_a_new_cluster_has_the_data_of_a_backup_after_a_restore(self) -> None:
        self.share(self.start_with_all_policies)
        self.write("n1", "saved", STORED_POLICIES)
        backups = self.cluster.home / "backups"
        self.covey("n2", "backup", backups)

        self.start_preset(3, **SETTINGS)
        self.covey("n1", "restore", backups)
        self.wait_until_served(STORED_POLICIES)
        self.check("n3", "saved", STORED_POLICIES)


class FailoverTest(SmokeCase):
    def test_the_other_nodes_keep_the_data_and_take_writes_when_a_leader_is_killed(self) -> None:
        self.start_with_all_policies()
        self.write("n1", "before", STORED_POLICIES)

        def leaders() -> list[str]:
            partitions = json.loads(self.covey("n1", "status", "--json"))["partitions"]
            names = [x["leader"] for x in partitions if x["keyspace"] == "linearizable"]
            return [x for x in names if x]

        leader = wait_until(leaders, WAIT_SECONDS, "the status names the leader")[0]
        writer, reader = (x for x in self.cluster.nodes if x != leader)
        self.cluster[leader].kill()
        self.wait_until_served(POLICIES)
        self.check_memcached(writer, reader)
        self.check(reader, "before", STORED_POLICIES)
        self.write(writer, "after", POLICIES)
        self.check(reader, "after", POLICIES)

        self.cluster[leader].start()
        self.cluster.wait_until_whole()
        self.wait_until_served(STORED_POLICIES)
        self.check(leader, "after", STORED_POLICIES)


if __name__ == "__main__":
    skips.main()
