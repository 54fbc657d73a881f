"""boto3 with its default settings, for tests that have called `loopback.isolate`."""

import json
import threading
from collections.abc import Callable, Iterable
from typing import Any

import boto3
from boto3.dynamodb.types import TypeDeserializer, TypeSerializer
from tests.harness.cluster import wait_until
from tests.harness.dynamodb import WAIT_SECONDS, DynamoDBCase, endpoint_of
from tests.harness.loopback import is_isolated

Item = dict[str, Any]


def typed(item: Item) -> Item:
    return {name: TypeSerializer().serialize(value) for name, value in item.items()}


def plain(item: Item) -> Item:
    return {name: TypeDeserializer().deserialize(value) for name, value in item.items()}


def key_schema(*names: str) -> list[Item]:
    return [{"AttributeName": x, "KeyType": role} for x, role in zip(names, ("HASH", "RANGE"))]


def definitions(**types: str) -> list[Item]:
    return [{"AttributeName": name, "AttributeType": x} for name, x in types.items()]


def index(name: str, *keys: str, projection: str = "ALL") -> Item:
    return {
        "IndexName": name,
        "KeySchema": key_schema(*keys),
        "Projection": {"ProjectionType": projection},
    }


def tags(values: dict[str, str]) -> list[Item]:
    return [{"Key": key, "Value": value} for key, value in values.items()]


def create_table(client: Any, name: str, keys: Iterable[str], **options: Any) -> Item:
    """Returns the table's description once it is active."""
    client.create_table(
        TableName=name, KeySchema=key_schema(*keys), BillingMode="PAY_PER_REQUEST", **options
    )
    client.get_waiter("table_exists").wait(TableName=name)
    return client.describe_table(TableName=name)["Table"]


def wait_for_indexes(client: Any, table: str) -> None:
    def are_active() -> bool:
        indexes = client.describe_table(TableName=table)["Table"]["GlobalSecondaryIndexes"]
        return all(x["IndexStatus"] == "ACTIVE" for x in indexes)

    wait_until(are_active, WAIT_SECONDS, f"the indexes of {table} are active")


def scan(client: Any, table: str, **options: Any) -> list[Item]:
    pages = client.get_paginator("scan").paginate(TableName=table, **options)
    return [plain(item) for page in pages for item in page["Items"]]


def ranges_of(cluster: Any) -> list[Item]:
    """The partitions of the keyspace that has the tables."""
    listed = cluster.covey("keyspace", "list", "--json", via=" ".join(cluster.nodes))
    assert listed.code == 0, listed.err
    keyspaces = json.loads(listed.out)["keyspaces"]
    return next(x["ranges"] for x in keyspaces if x["name"] == "dynamodb")


class StreamReader:
    """Reads all shards from their start, and resumes after the last sequence number of each."""

    def __init__(self, client: Any, arn: str) -> None:
        self.arn = arn
        shards = client.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]
        self.positions = {x["ShardId"]: {"ShardIteratorType": "TRIM_HORIZON"} for x in shards}
        self.records: list[Item] = []

    def read(self, client: Any) -> list[Item]:
        """Reads each shard up to a page that is not full. Returns all records so far."""
        for shard in self.positions:
            start = {"StreamArn": self.arn, "ShardId": shard, **self.positions[shard]}
            iterator = client.get_shard_iterator(**start)["ShardIterator"]
            while iterator:
                page = client.get_records(ShardIterator=iterator, Limit=50)
                self.records += page["Records"]
                for record in page["Records"]:
                    self.positions[shard] = {
                        "ShardIteratorType": "AFTER_SEQUENCE_NUMBER",
                        "SequenceNumber": record["dynamodb"]["SequenceNumber"],
                    }
                iterator = len(page["Records"]) == 50 and page.get("NextShardIterator")
        return self.records


class Worker:
    """Repeats `step` in a thread, and counts the steps that return a true value."""

    def __init__(self, step: Callable[[], Any], pause_seconds: float) -> None:
        self.successes = 0
        self.failure: Exception | None = None
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.repeat, args=(step, pause_seconds), daemon=True)
        self.thread.start()

    def repeat(self, step: Callable[[], Any], pause_seconds: float) -> None:
        try:
            while not self.stopping.wait(pause_seconds):
                self.successes += bool(step())
        except Exception as error:
            self.failure = error

    def progress(self) -> int:
        """Raises what a step has raised."""
        if self.failure:
            raise self.failure
        return self.successes


def wait_for_progress(workers: Iterable[Worker], steps: int) -> None:
    goals = {x: x.progress() + steps for x in workers}
    wait_until(
        lambda: all([x.progress() >= goal for x, goal in goals.items()]),
        WAIT_SECONDS,
        f"each client completes {steps} more steps",
    )


def stop_workers(workers: list[Worker]) -> None:
    for worker in workers:
        worker.stopping.set()
    for worker in workers:
        worker.thread.join(2 * WAIT_SECONDS)
        assert not worker.thread.is_alive(), "a request does not end"
    for worker in workers:
        worker.progress()


class SdkCase(DynamoDBCase):
    @classmethod
    def setUpClass(cls) -> None:
        assert is_isolated(), "run this file as a program"

    def client(self, node: Any, service: str = "dynamodb") -> Any:
        return self.client_at(endpoint_of(node), service)

    def client_at(self, endpoint: str, service: str = "dynamodb") -> Any:
        client = boto3.client(service, endpoint_url=endpoint)
        self.addCleanup(client.close)
        return client

    def assert_same_items(self, found: list[Item], expected: list[Item], *keys: str) -> None:
        """In any order. Reports only the first difference, and not its large values."""
        sides = [sorted(x, key=lambda x: [x[key] for key in keys]) for x in (found, expected)]
        for left, right in zip(*sides):
            if left != right:
                shown = [{name: repr(x)[:80] for name, x in y.items()} for y in (left, right)]
                self.fail(f"found {shown[0]} instead of {shown[1]}")
        self.assertEqual(len(found), len(expected))

    def wait_for_same_items(
        self, read: Callable[[], list[Item]], expected: list[Item], *keys: str
    ) -> None:
        differences = []

        def are_same() -> bool:
            found = read()
            try:
                self.assert_same_items(found, expected, *keys)
            except AssertionError as difference:
                differences.append(difference)
                return False
            return True

        try:
            wait_until(are_same, WAIT_SECONDS, "the items are the same")
        except AssertionError as failure:
            raise failure from differences[-1] if differences else None
