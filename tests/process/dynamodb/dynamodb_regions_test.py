"""boto3 on three data centres: regional and global tables, and reads that stay local."""

import re
import unittest
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError
from tests.harness.archive import ArchiveCase
from tests.harness.centres import spread
from tests.harness.cluster import wait_until
from tests.harness.dynamodb import (
    TABLES,
    WAIT_SECONDS,
    dynamodb_cluster,
    endpoint_of,
    start_serving,
)
from tests.harness.dynamodb_sdk import (
    Item,
    create_table,
    definitions,
    index,
    plain,
    scan,
    typed,
)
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


class RegionsTest(ArchiveCase):
    def start_regions(self, replication: str) -> Any:
        """n1 is in dc1, and so on."""
        cluster = dynamodb_cluster(
            3,
            {"dynamodb": TABLES["dynamodb"] | {"replication": replication}},
            {"runtime.workers": 2},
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
        self.assertEqual(replicas_seen_by(first), {})
        self.assertEqual(outcome_of_get(third, ConsistentRead=True), "ResourceNotFoundException")
        self.done(cluster.covey("keyspace", "empty", "dynamodb", "--yes"))
        self.done(cluster.covey("--keyspace", "dynamodb", "restore", backups))
        self.assertEqual(replicas_seen_by(third), active)

    def test_a_table_without_replicas_exists_only_in_its_region(self) -> None:
        cluster = self.start_regions("dc1:1,dc2:1,dc3:1")
        first, second = (self.regional_client(cluster[x]) for x in ("n1", "n2"))
        fill_table(first)
        self.assertEqual(outcome_of_get(second), "ResourceNotFoundException")
        self.assertEqual(second.list_tables()["TableNames"], [])
        with self.assertRaisesRegex(ClientError, "ResourceNotFoundException"):
            second.delete_table(TableName="Orders")
        with self.assertRaisesRegex(ClientError, "ValidationException.*Orders exists in dc1"):
            fill_table(second)
        # Its signature names no data centre.
        self.assertEqual(outcome_of_get(self.client(cluster["n2"]), ConsistentRead=True), "found")

    def test_backups_and_restored_tables_stay_in_their_region(self) -> None:
        cluster = self.start_regions("dc1:1,dc2:1,dc3:1")
        first, second = (self.regional_client(cluster[x]) for x in ("n1", "n2"))
        fill_table(first)
        self.start_archiver(cluster)
        details = first.create_backup(TableName="Orders", BackupName="saved")["BackupDetails"]
        backup = {"BackupArn": details["BackupArn"]}
        wait_until(
            lambda: "AVAILABLE" in str(first.describe_backup(**backup)), WAIT_SECONDS, "the backup"
        )
        self.assertEqual(second.list_backups()["BackupSummaries"], [])
        with self.assertRaisesRegex(ClientError, "TableNotFoundException"):
            second.create_backup(TableName="Orders", BackupName="other")
        with self.assertRaisesRegex(ClientError, "BackupNotFoundException"):
            second.delete_backup(**backup)
        with self.assertRaisesRegex(ClientError, "BackupNotFoundException"):
            second.restore_table_from_backup(TargetTableName="Copy", **backup)
        first.restore_table_from_backup(TargetTableName="Copy", **backup)
        wait_until(
            lambda: first.describe_table(TableName="Copy")["Table"]["TableStatus"] == "ACTIVE",
            WAIT_SECONDS,
            "the restore",
        )
        self.assertEqual(scan(first, "Copy", ConsistentRead=True), ITEMS)
        self.assertEqual(second.list_tables()["TableNames"], [])

    def test_a_description_counts_items_and_index_entries(self) -> None:
        client = self.regional_client(self.start_regions("dc1:1,dc2:1,dc3:1")["n3"])
        create_table(
            client,
            "Orders",
            ["id", "n"],
            AttributeDefinitions=definitions(id="S", n="S", g="S", l="S"),
            GlobalSecondaryIndexes=[index("by_g", "g", projection="KEYS_ONLY")],
            LocalSecondaryIndexes=[index("by_l", "id", "l")],
        )
        attributes: list[Item] = [{"g": "x", "v": "12345"}, {"l": "x"}, {"l": "y"}, {}]
        for n, more in enumerate(attributes):
            client.put_item(TableName="Orders", Item=typed({"id": "a", "n": str(n)} | more))
        client.delete_item(TableName="Orders", Key=typed({"id": "a", "n": "3"}))

        def counts() -> list[tuple[int, int]]:
            table = client.describe_table(TableName="Orders")["Table"]
            indexes = table["GlobalSecondaryIndexes"] + table["LocalSecondaryIndexes"]
            own = table["ItemCount"], table["TableSizeBytes"]
            return [own, *((x["ItemCount"], x["IndexSizeBytes"]) for x in indexes)]

        wait_until(lambda: counts() == [(3, 27), (1, 7), (2, 14)], WAIT_SECONDS, "exact counts")

    def start_with_distant_leader(self, limit: str) -> tuple[Any, Any]:
        """Returns a client of n3 that never retries, once n3 serves its reads."""
        cluster = self.start_regions("dc1:1,dc2:1,dc3:1")
        self.done(
            cluster.covey(
                "keyspace", "alter", "dynamodb", "--leaders", "dc1", "--stale-reads", limit
            )
        )
        first = self.regional_client(cluster["n1"])
        fill_table(first)
        first.update_table(**replica_updates("Create", "dc3"))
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

    def test_a_restarted_node_serves_a_table_that_it_has_never_used(self) -> None:
        cluster, _ = self.start_with_distant_leader("600s")
        cluster["n3"].kill()
        cluster["n3"].start()

        def has_current_replica() -> bool:
            cluster.covey("--keyspace", "dynamodb", "--consistency", "ONE", "get", "k", via="n3")
            return bool(cluster.statistic("n3", "raft.stale_reads") > 0)

        wait_until(has_current_replica, WAIT_SECONDS, "n3 has heard from the leader")
        self.freeze_other_regions(cluster)
        # Each has its own connection, so both workers get some.
        for _ in range(8):
            client = self.regional_client(cluster["n3"], config=Config(retries={"max_attempts": 0}))
            self.assertEqual(outcome_of_get(client), "found")
            self.assertEqual(replicas_seen_by(client), {"dc1": "ACTIVE"})
        self.assertEqual(client.list_tables()["TableNames"], ["Orders"])

    def test_a_node_that_starts_during_an_outage_reads_from_its_neighbour(self) -> None:
        options = {"replication": "dc1:2,dc2:2", "leaders": "dc1", "stale-reads": "600s"}
        cluster = dynamodb_cluster(4, {"dynamodb": TABLES["dynamodb"] | options})
        self.own(cluster)
        spread(cluster, 2)
        start_serving(cluster)
        fill_table(self.client(cluster["n1"]))
        neighbour = self.client(cluster["n3"])

        def reads_locally() -> bool:
            before = cluster.statistic("n3", "raft.stale_reads")
            is_found = outcome_of_get(neighbour) == "found"
            return is_found and cluster.statistic("n3", "raft.stale_reads") >= before + 2

        wait_until(reads_locally, WAIT_SECONDS, "n3 serves eventual reads")
        cluster["n4"].kill()
        self.freeze_other_regions(cluster)
        cluster["n4"].start()
        wait_until(cluster["n4"].is_ready, WAIT_SECONDS, "n4 is ready")
        once = Config(retries={"max_attempts": 0})
        client = boto3.client("dynamodb", endpoint_url=endpoint_of(cluster["n4"]), config=once)
        self.addCleanup(client.close)
        wait_until(lambda: outcome_of_get(client) == "found", WAIT_SECONDS, "n4 reaches n3")
        self.assertEqual(scan(client, "Orders"), ITEMS)
        self.assertEqual(replicas_seen_by(client), {})

    def test_a_region_notices_a_deleted_table_and_its_own_isolation(self) -> None:
        cluster, client = self.start_with_distant_leader("2s")

        def wait_for(outcome: str) -> None:
            wait_until(lambda: outcome_of_get(client) == outcome, WAIT_SECONDS, outcome)

        first = self.regional_client(cluster["n1"])
        first.update_table(**replica_updates("Delete", "dc3"))
        wait_for("ResourceNotFoundException")
        first.delete_table(TableName="Orders")
        # A table of all regions, because this client's region is no data centre.
        fill_table(self.client(cluster["n1"]))
        wait_for("found")
        self.freeze_other_regions(cluster)
        wait_for("InternalServerError")


if __name__ == "__main__":
    isolate()
    unittest.main()
