"""A backup of DynamoDB tables under writes, restored into a new cluster."""

import functools
import random
import time
import unittest
from typing import Any

from tests.harness.cluster import wait_until
from tests.harness.dynamodb import TABLES, WAIT_SECONDS
from tests.harness.dynamodb_sdk import (
    Item,
    SdkCase,
    StreamReader,
    Worker,
    create_table,
    definitions,
    index,
    plain,
    ranges_of,
    scan,
    stop_workers,
    tags,
    typed,
    wait_for_progress,
)
from tests.harness.loopback import isolate

KEYS = "owner", "title"
MAX_ITEM_BYTES = 409_600
TTL = {"Enabled": True, "AttributeName": "expires"}
# They change with time.
STATISTICS = "ItemCount", "TableSizeBytes", "IndexSizeBytes"
# A restore replaces the stream.
STREAM_NAMES = "LatestStreamArn", "LatestStreamLabel"


def without_statistics(value: Any) -> Any:
    if isinstance(value, dict):
        return {k: without_statistics(x) for k, x in value.items() if k not in STATISTICS}
    return [*map(without_statistics, value)] if isinstance(value, list) else value


def schema_of(client: Any, name: str) -> Item:
    table = client.describe_table(TableName=name)["Table"]
    return {
        "table": without_statistics({k: x for k, x in table.items() if k not in STREAM_NAMES}),
        "tags": client.list_tags_of_resource(ResourceArn=table["TableArn"])["Tags"],
        "ttl": client.describe_time_to_live(TableName=name)["TimeToLiveDescription"],
    }


def summary(record: Item) -> str:
    change = record["dynamodb"]
    old, new = (plain(change.get(x, {})).get("rank") for x in ("OldImage", "NewImage"))
    return f"{change['SequenceNumber']} {record['eventName']} rank {old} to {new}"


def create_notes(client: Any) -> Item:
    table = create_table(
        client,
        "Notes",
        KEYS,
        AttributeDefinitions=definitions(owner="S", title="S", rank="N", topic="S"),
        LocalSecondaryIndexes=[index("by-rank", "owner", "rank")],
        GlobalSecondaryIndexes=[index("by-topic", "topic", "title")],
        StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
        Tags=tags({"team": "docs", "covey:stream-shards": "2"}),
    )
    client.update_time_to_live(TableName="Notes", TimeToLiveSpecification=TTL)
    return table


def fixed_notes() -> list[Item]:
    """More than a partition's worth, with the longest keys and the largest item."""
    notes: list[Item] = [
        {"owner": f"o{i % 7}", "title": f"t{i}", "rank": i, "topic": "old", "text": "x" * 20_000}
        for i in range(50)
    ]
    largest = {"owner": "o", "title": "largest", "topic": "big", "text": ""}
    largest["text"] = "x" * (MAX_ITEM_BYTES - sum(len(k + x) for k, x in largest.items()))
    longest = {"owner": "o" * 2048, "title": "t" * 1024, "rank": -1, "topic": "p" * 2048}
    varied = {"owner": "o", "title": "茶", "all": [None, True, {"b": b"\0\xff"}, {1, 2}, {"a"}]}
    # Its expiry time is far away.
    lasting = {"owner": "o", "title": "lasting", "expires": int(time.time()) + 86_400}
    return [*notes, largest, longest, varied, lasting]


class Editor:
    """Writes ever higher ranks to its own notes in turn, which moves them in both indexes."""

    NOTES = 8

    def __init__(self, client: Any, name: str) -> None:
        self.client, self.name = client, name
        self.rank = 0

    def edit(self) -> bool:
        owner = f"{self.name}.{self.rank % self.NOTES}"
        note = {"owner": owner, "title": "draft", "rank": self.rank, "topic": f"{random.random()}"}
        self.client.put_item(TableName="Notes", Item=typed(note))
        self.rank += 1
        return True

    def ranks_in(self, items: list[Item]) -> list[int]:
        return sorted(int(x["rank"]) for x in items if x["owner"].startswith(self.name + "."))


class BackupTest(SdkCase):
    def check_indexes_and_stream(self, node: Any, *arns: str) -> list[Item]:
        """The streams must replay to the table. Returns their records."""
        client, streams = self.client(node), self.client(node, "dynamodbstreams")
        items = scan(client, "Notes", ConsistentRead=True)
        ranked = scan(client, "Notes", IndexName="by-rank", ConsistentRead=True)
        self.assert_same_items(ranked, [x for x in items if "rank" in x], *KEYS)
        by_topic = functools.partial(scan, client, "Notes", IndexName="by-topic")
        self.wait_for_same_items(by_topic, [x for x in items if "topic" in x], *KEYS)
        readers = [StreamReader(streams, arn) for arn in arns]

        def replay() -> list[Item]:
            latest: dict[Any, Item] = {}
            records = [x for reader in readers for x in reader.read(streams)]
            for record in records:
                change = record["dynamodb"]
                key = tuple(change["Keys"][x]["S"] for x in KEYS)
                if change.get("OldImage", {}) != latest.get(key, {}):
                    history = [x for x in records if x["dynamodb"]["Keys"] == change["Keys"]]
                    self.fail(f"a record is missing or repeated: {[*map(summary, history)]}")
                latest[key] = change.get("NewImage", {})
            return [plain(x) for x in latest.values() if x]

        self.wait_for_same_items(replay, items, *KEYS)
        return [x for reader in readers for x in reader.records]

    def test_a_new_cluster_gets_items_schemas_indexes_streams_and_expiry(self) -> None:
        source = self.start_dynamodb(3, {"dynamodb": TABLES["dynamodb"] | {"split-mb": 1}})
        client = self.client(source["n1"])
        arn = create_notes(client)["LatestStreamArn"]
        create_table(client, "Empty", ["id"], AttributeDefinitions=definitions(id="B"))
        create_table(client, "Dropped", ["id"], AttributeDefinitions=definitions(id="N"))
        client.put_item(TableName="Dropped", Item=typed({"id": 1}))
        client.delete_table(TableName="Dropped")
        client.get_waiter("table_not_exists").wait(TableName="Dropped")
        notes = fixed_notes()
        for note in notes:
            client.put_item(TableName="Notes", Item=typed(note))
        records = self.check_indexes_and_stream(source["n2"], arn)
        wait_until(lambda: len(ranges_of(source)) >= 3, WAIT_SECONDS, "the table splits")
        schemas = {x: schema_of(client, x) for x in ("Empty", "Notes")}

        editors = [Editor(self.client(node), node.name) for node in source]
        workers = [Worker(x.edit, 0.002) for x in editors]
        self.addCleanup(stop_workers, workers)
        wait_for_progress(workers, 2 * Editor.NOTES)
        # Unless the machine is very slow, it is in the backup. It is due during the restore.
        expires = int(time.time()) + 5
        mortal = {"owner": "o", "title": "mortal", "rank": 0, "topic": "soon", "expires": expires}
        client.put_item(TableName="Notes", Item=typed(mortal))
        acknowledged = [x.rank for x in editors]
        backups = source.home / "backups"
        self.done(source.covey("--keyspace", "dynamodb", "backup", backups))
        stop_workers(workers)
        source.terminate_all()

        target = self.start_dynamodb(3)
        wait_until(lambda: time.time() > expires + 1, WAIT_SECONDS, "the item is due")
        self.done(target.covey("--keyspace", "dynamodb", "restore", backups))
        client = self.client(target["n2"])
        self.assertEqual(client.list_tables()["TableNames"], [*schemas])
        self.assertEqual({x: schema_of(client, x) for x in schemas}, schemas)
        self.wait_for_expiry(client, mortal)
        items = scan(client, "Notes", ConsistentRead=True)
        self.assert_same_items([x for x in items if x["title"] != "draft"], notes, *KEYS)
        for editor, rank in zip(editors, acknowledged):
            ranks = editor.ranks_in(items)
            self.assertEqual(ranks, [*range(ranks[0], ranks[0] + Editor.NOTES)], "one moment")
            self.assertGreaterEqual(ranks[-1], rank - 1)
        self.check_new_writes(client)
        new_arn = client.describe_table(TableName="Notes")["Table"]["LatestStreamArn"]
        self.assertNotEqual(new_arn, arn)
        restored = self.check_indexes_and_stream(target["n3"], arn, new_arn)
        by_id = {x["eventID"]: x for x in restored}
        self.assertEqual(len(by_id), len(restored))
        self.assertTrue(all(by_id.get(x["eventID"]) == x for x in records), "records have changed")
        expired = [x["dynamodb"]["Keys"]["title"]["S"] for x in restored if "userIdentity" in x]
        self.assertCountEqual(expired, ["mortal", "late"])

    def test_a_stream_record_larger_than_a_value_is_restored(self) -> None:
        source = self.start_dynamodb(1)
        client = self.client(source["n1"])
        arn = create_notes(client)["LatestStreamArn"]
        # Two images of tiny elements take more than the 1 MB of limits.value-bytes.
        for number in 1, 2:
            item = typed({"owner": "o", "title": "t"}) | {"x": {"L": [{"N": f"{number}"}] * 90_000}}
            client.put_item(TableName="Notes", Item=item)
        backups = source.home / "backups"
        self.done(source.covey("--keyspace", "dynamodb", "backup", backups))
        target = self.start_dynamodb(1)
        self.done(target.covey("--keyspace", "dynamodb", "restore", backups))
        streams = self.client(target["n1"], "dynamodbstreams")
        self.assertEqual(len(StreamReader(streams, arn).read(streams)), 2)

    def test_a_forced_recovery_ends_the_stream_and_begins_another(self) -> None:
        cluster = self.start_dynamodb(2)
        client, streams = self.client(cluster["n1"]), self.client(cluster["n1"], "dynamodbstreams")
        arn = create_notes(client)["LatestStreamArn"]
        client.put_item(TableName="Notes", Item=typed({"owner": "o", "title": "before"}))
        cluster.terminate_all()
        for node in cluster:
            node.start("--restored")
        cluster.wait_until_whole()

        def has_new_voters() -> bool:
            rows = cluster.status("n1")["partitions"]
            return bool(rows) and all(x["voter_count"] and not x["voters"] for x in rows)

        wait_until(has_new_voters, WAIT_SECONDS, "all voter IDs are replaced")
        self.done(cluster.covey("accept-loss"))
        client.put_item(TableName="Notes", Item=typed({"owner": "o", "title": "after"}))
        new_arn = client.describe_table(TableName="Notes")["Table"]["LatestStreamArn"]
        for stream, title in (arn, "before"), (new_arn, "after"):
            records = StreamReader(streams, stream).read(streams)
            self.assertEqual([x["dynamodb"]["Keys"]["title"]["S"] for x in records], [title])

    def wait_for_expiry(self, client: Any, item: Item) -> None:
        read = {"TableName": "Notes", "Key": typed({x: item[x] for x in KEYS})}
        wait_until(lambda: "Item" not in client.get_item(**read), WAIT_SECONDS, "the item expires")

    def check_new_writes(self, client: Any) -> None:
        editor = Editor(client, "n1")
        for _ in range(Editor.NOTES):
            editor.edit()
        late = {"owner": "o", "title": "late", "topic": "soon", "expires": int(time.time()) - 1}
        client.put_item(TableName="Notes", Item=typed(late))
        self.wait_for_expiry(client, late)
        # A table ID that was used again would show another table's items.
        for name in "Dropped", "New":
            create_table(client, name, ["id"], AttributeDefinitions=definitions(id="N"))
            self.assertEqual(scan(client, name), [])


if __name__ == "__main__":
    isolate()
    unittest.main()
