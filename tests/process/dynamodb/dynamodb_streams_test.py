"""The budget of a table's streams, the report of a trim, and what readers learn of it."""

import json
import time
import unittest
import urllib.request
from typing import Any

from tests.harness.cluster import wait_until
from tests.harness.disks import Disk
from tests.harness.dynamodb import (
    WAIT_SECONDS,
    DynamoDBCase,
    dynamodb_cluster,
    request,
    start_serving,
)
from tests.harness.loopback import isolate

TRIMMED = "TrimmedDataAccessException"
STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}
ITEM_BYTES = 300_000


class StreamsTest(DynamoDBCase):
    def start(self, size: int) -> None:
        self.cluster = self.start_dynamodb(size)
        self.node = self.cluster[f"n{size}"]
        self.link = self.connect(self.node)

    def covey(self, *arguments: str) -> Any:
        return self.done(self.cluster.covey(*arguments, via=self.node.name))

    def create(self, name: str, **options: Any) -> Any:
        return self.link.call(
            "CreateTable", TableName=name, BillingMode="PAY_PER_REQUEST",
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
            **options)["TableDescription"]

    def create_with_stream(self, name: str) -> Any:
        """The parameters that name its only shard."""
        arn = self.create(name, StreamSpecification=STREAM)["LatestStreamArn"]
        (shard,) = self.streams("DescribeStream", StreamArn=arn)["StreamDescription"]["Shards"]
        return {"StreamArn": arn, "ShardId": shard["ShardId"]}

    def put(self, table: str, letter: str, key: str = "one") -> None:
        item = {"id": {"S": key}, "text": {"S": letter * ITEM_BYTES}}
        self.link.call("PutItem", TableName=table, Item=item)

    def streams(self, operation: str, **body: Any) -> Any:
        """The result, or the type of the error."""
        text = request(operation, body).replace(b"DynamoDB_", b"DynamoDBStreams_", 1)
        response = self.link.send(text)
        return response.json() if response.status == 200 else response.error()

    def open(self, shard: Any, kind: str, **position: Any) -> Any:
        return self.streams("GetShardIterator", **shard, ShardIteratorType=kind, **position)

    def read(self, iterator: Any) -> str:
        """The letter of each record up to the shard's end, or the type of the error."""
        letters = ""
        while isinstance(iterator, dict):
            page = self.streams("GetRecords", **iterator)
            if isinstance(page, str):
                return page
            letters += "".join(x["dynamodb"]["NewImage"]["text"]["S"][0] for x in page["Records"])
            if not page["Records"] or "NextShardIterator" not in page:
                return letters
            iterator = {"ShardIterator": page["NextShardIterator"]}
        return str(iterator)

    def usage(self) -> Any:
        """By table, and under "" that of their keyspace."""
        keyspaces = json.loads(self.covey("keyspace", "list", "--json"))["keyspaces"]
        (found,) = (x for x in keyspaces if x["name"] == "dynamodb")
        return {x["name"]: x["usage"] for x in found["tables"]} | {"": found["usage"]}

    def page(self, path: str) -> str:
        url = f"http://127.0.0.1:{self.node.knobs['http.port']}/{path}"
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as page:
            return str(page.read().decode())

    def await_trim(self, table: str) -> None:
        wait_until(lambda: self.usage().get(table, {}).get("stream_trimmed"), WAIT_SECONDS,
                   f"the stream of {table} is trimmed")

    def await_trimming_pass(self, canary: Any) -> None:
        """The trim of the table Canary shows that all streams were examined since."""
        tags = {"ResourceArn": canary["StreamArn"].split("/stream/")[0],
                "Tags": [{"Key": "covey:stream-retention-s", "Value": "1"}]}
        self.assertEqual(self.link.send(request("TagResource", tags)).status, 200)
        self.await_trim("Canary")

    def test_streams_are_outside_the_quotas_and_survive_a_full_keyspace(self) -> None:
        self.start(1)
        self.covey("keyspace", "alter", "dynamodb", "--max-mb", "2", "--table-max-mb", "Orders=1")
        shard = self.create_with_stream("Orders")
        for letter in "abcdefghij":
            self.put("Orders", letter)
        wait_until(lambda: self.usage().get("Orders", {}).get("stream_bytes", 0) > 10 * ITEM_BYTES,
                   WAIT_SECONDS, "the stream is counted")
        for usage in self.usage().values():
            self.assertLess(usage["bytes"], 2 * ITEM_BYTES)
            self.assertGreater(usage["stream_bytes"], 10 * ITEM_BYTES)
        self.put("Orders", "k")

        self.link.call("UpdateTable", TableName="Orders",
                       StreamSpecification={"StreamEnabled": False})
        self.create("Other")
        canary = self.create_with_stream("Canary")
        for letter in "ab":
            self.put("Canary", letter)
        writes = [{"PutRequest": {"Item": {"id": {"S": str(i)}, "text": {"S": "x" * ITEM_BYTES}}}}
                  for i in range(8)]
        self.link.call("BatchWriteItem", RequestItems={"Other": writes})
        wait_until(lambda: self.usage()[""]["over_quota"], WAIT_SECONDS, "the keyspace is full")
        self.await_trimming_pass(canary)
        self.assertEqual(self.read(self.open(shard, "TRIM_HORIZON")), "abcdefghijk")
        self.assertFalse(self.usage()["Orders"]["stream_trimmed"])

    def test_a_stream_is_trimmed_only_when_a_disk_is_near_its_reserve(self) -> None:
        self.cluster = dynamodb_cluster(1)
        self.own(self.cluster)
        self.node = self.cluster["n1"]
        disk = Disk(self.node.data)
        self.assertEqual(disk.mount(900), "")
        self.addCleanup(disk.close)
        self.addCleanup(self.node.kill)
        start_serving(self.cluster)
        self.link = self.connect(self.node)
        large, small, canary = map(self.create_with_stream, ("Large", "Small", "Canary"))
        self.put("Small", "s")
        self.put("Canary", "c")
        # A tenth of the disk without its reserve holds 135 records.
        for letter in "ab" * 72:
            self.put("Large", letter)
        self.await_trimming_pass(canary)
        self.assertEqual(self.read(self.open(large, "TRIM_HORIZON")), "ab" * 72)
        disk.shrink(300).inject()
        self.await_trim("Large")
        self.assertEqual(self.read(self.open(small, "TRIM_HORIZON")), "s")

    def test_a_stream_beyond_its_budget_alerts_and_fails_the_readers_that_lost(self) -> None:
        self.start(3)
        busy, quiet = map(self.create_with_stream, ("Busy", "Quiet"))
        self.put("Quiet", "q")
        times = {}
        for letter in "abcdefgh":
            # A record's time has whole milliseconds.
            time.sleep(0.02)
            times[letter] = time.time() - 0.01
            self.put("Busy", letter)
        oldest = self.open(busy, "TRIM_HORIZON")
        self.assertEqual(self.read(oldest), "abcdefgh")
        self.assertEqual(self.read(self.open(busy, "AT_TIMESTAMP", Timestamp=times["c"])), "cdefgh")
        self.assertNotIn("trimmed", str(self.cluster.status("n3")["warnings"]))

        self.covey("settings", "set", "dynamodb.stream-budget-mb=1", "--delete-data")
        wait_until(lambda: self.read(self.open(busy, "TRIM_HORIZON")) == "efgh", WAIT_SECONDS,
                   "the oldest records are trimmed")
        self.assertEqual(self.read(oldest), TRIMMED)
        self.assertEqual(self.open(busy, "AT_TIMESTAMP", Timestamp=times["d"]), TRIMMED)
        self.assertEqual(self.read(self.open(busy, "AT_TIMESTAMP", Timestamp=times["e"])), "efgh")
        self.assertEqual(self.read(self.open(quiet, "AT_TIMESTAMP", Timestamp=0)), "q")
        for node in self.cluster:
            wait_until(lambda: "before 24 hours in dynamodb/Busy;"
                       in str(self.cluster.status(node.name)["warnings"]),
                       WAIT_SECONDS, f"{node.name} warns")
        wait_until(lambda: "Streams trimmed before 24 hours: dynamodb/Busy"
                   in self.page("cluster.json"), WAIT_SECONDS, "the console warns")
        metrics = self.page("metrics")
        for table, value in ("Busy", 1), ("Quiet", 0):
            labels = f'keyspace="dynamodb",table="{table}"'
            self.assertIn(f"covey_table_stream_trimmed{{{labels}}} {value}\n", metrics)


if __name__ == "__main__":
    isolate("--mount")
    unittest.main()
