"""boto3 on three data centres: global tables, and eventual reads that stay local."""

import re
import unittest
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError
from tests.harness.centres import spread
from tests.harness.cluster import wait_until
from tests.harness.dynamodb import (
    TABLES,
    WAIT_SECONDS,
    dynamodb_cluster,
    endpoint_of,
    start_serving,
)
from tests.harness.dynamodb_sdk import Item, SdkCase, create_table, definitions, plain, scan, typed
from tests.harness.loopback import isolate

# They take several slices to read.
ITEMS = [{"id": "a", "n": n, "text": "x" * 10_000} for n in range(25)]
KEY = typed({"id": "a", "n": 0})


def fill_table(client: Any) -> None:
    create_table(client, "Orders", ["id", "n"], AttributeDefinitions=definitions(id="S", n="N"))
    puts = [{"PutRequest": {"Item": typed(x)}} for x in ITEMS]
    assert not client.batch_write_item(RequestItems={"Orders": puts})["UnprocessedItems"]


def replicas_seen_by(client: Any) -> dict[str, str]:
    table = client.describe_table(TableName="Orders")["Table"]
    return {x["RegionName"]: x["ReplicaStatus"] for x in table.get("Replicas", [])}


def replica_updates(action: str, *regions: str) -> Item:
    return {"TableName": "Orders", "ReplicaUpdates": [{action: {"RegionName": x}} for x in regions]}


def outcome_of_get(client: Any, **options: Any) -> str:
    try:
        reply = client.get_item(TableName="Orders", Key=KEY, **options)
    except ClientError as error:
        return str(error.response["Error"]["Code"])
    return "found" if "Item" in reply else "absent"


class RegionsTest(SdkCase):
    def start_regions(self, replication: str) -> Any:
        """n1 is in dc1, and so on."""
        cluster = dynamodb_cluster(
            3, {"dynamodb": TABLES["dynamodb"] | {"replication": replication}}
        )
        self.own(cluster)
        spread(cluster, 1)
        start_serving(cluster)
        return cluster

    def regional_client(self, node: Any, **options: Any) -> Any:
        region = node.name.replace("n", "dc")
        client = boto3.client("dynamodb", region, endpoint_url=endpoint_of(node), **options)
        self.addCleanup(client.close)
        return client

    def test_a_global_table_works_after_the_command_that_its_error_names(self) -> None:
        cluster = self.start_regions("dc1:1,dc2:1")
        first, third = (self.regional_client(cluster[x]) for x in ("n1", "n3"))
        fill_table(first)
        creation = replica_updates("Create", "dc2", "dc3")
        with self.assertRaises(ClientError) as refusal:
            first.update_table(**creation)
        (command,) = re.findall("'covey (.*)'", str(refusal.exception))
        self.assertEqual(command, "keyspace alter dynamodb --replication dc1:1,dc2:1,dc3:1")
        self.done(cluster.covey(*command.split()))
        table = first.update_table(**creation)["TableDescription"]
        self.assertEqual(table["GlobalTableVersion"], "2019.11.21")
        active = {"dc1": "ACTIVE", "dc2": "ACTIVE"}
        wait_until(lambda: replicas_seen_by(third) == active, WAIT_SECONDS, "active replicas")
        self.assertIn(":dc3:", third.describe_table(TableName="Orders")["Table"]["TableArn"])
        self.assertEqual(scan(third, "Orders", ConsistentRead=True), ITEMS)

        backups = cluster.home / "backups"
        self.done(cluster.covey("--keyspace", "dynamodb", "backup", backups))
        first.update_table(**replica_updates("Delete", "dc2", "dc3"))
        self.assertEqual(replicas_seen_by(third), {})
        self.done(cluster.covey("keyspace", "empty", "dynamodb", "--yes"))
        self.done(cluster.covey("--keyspace", "dynamodb", "restore", backups))
        self.assertEqual(replicas_seen_by(third), active)

    def start_with_distant_leader(self, limit: str) -> tuple[Any, Any]:
        """Returns a client of n3 that never retries, once n3 serves its reads."""
        cluster = self.start_regions("dc1:1,dc2:1,dc3:1")
        self.done(
            cluster.covey(
                "keyspace", "alter", "dynamodb", "--leaders", "dc1", "--stale-reads", limit
            )
        )
        fill_table(self.regional_client(cluster["n1"]))
        client = self.regional_client(cluster["n3"], config=Config(retries={"max_attempts": 0}))

        def reads_locally() -> bool:
            before = cluster.statistic("n3", "raft.stale_reads")
            is_found = outcome_of_get(client) == "found" and scan(client, "Orders") == ITEMS
            return is_found and cluster.statistic("n3", "raft.stale_reads") > before

        wait_until(reads_locally, WAIT_SECONDS, "n3 serves eventual reads")
        return cluster, client

    def freeze_other_regions(self, cluster: Any) -> None:
        for name in "n1", "n2":
            cluster[name].freeze()
            self.addCleanup(cluster[name].thaw)

    def test_eventual_reads_need_no_other_region(self) -> None:
        cluster, client = self.start_with_distant_leader("600s")
        self.freeze_other_regions(cluster)
        self.assertEqual(outcome_of_get(client, ConsistentRead=True), "InternalServerError")
        self.assertEqual(outcome_of_get(client), "found")
        self.assertEqual(scan(client, "Orders"), ITEMS)
        page = client.query(
            TableName="Orders",
            KeyConditionExpression="id = :id",
            ExpressionAttributeValues=typed({":id": "a"}),
            ScanIndexForward=False,
            Limit=20,
        )
        self.assertEqual([plain(x) for x in page["Items"]], ITEMS[:4:-1])
        self.assertEqual(plain(page["LastEvaluatedKey"]), {"id": "a", "n": 5})

    def test_a_region_notices_a_deleted_table_and_its_own_isolation(self) -> None:
        cluster, client = self.start_with_distant_leader("2s")

        def wait_for(outcome: str) -> None:
            wait_until(lambda: outcome_of_get(client) == outcome, WAIT_SECONDS, outcome)

        first = self.regional_client(cluster["n1"])
        first.delete_table(TableName="Orders")
        wait_for("ResourceNotFoundException")
        fill_table(first)
        wait_for("found")
        self.freeze_other_regions(cluster)
        wait_for("InternalServerError")


if __name__ == "__main__":
    isolate()
    unittest.main()
