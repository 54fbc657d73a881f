"""A Lambda handler gets every record through `covey trigger`, while nodes and triggers die."""

import collections
import contextlib
import functools
import itertools
import json
import random
import signal
import unittest
from typing import Any

from botocore.exceptions import ClientError, ConnectionError, HTTPClientError
from tests.apps import lambda_orders
from tests.harness.cluster import wait_until
from tests.harness.dynamodb import WAIT_SECONDS, endpoint_of, request, wait_until_serving
from tests.harness.dynamodb_sdk import (
    SdkCase,
    Worker,
    create_table,
    definitions,
    key_schema,
    plain,
    scan,
    stop_workers,
    tags,
    typed,
)
from tests.harness.loopback import isolate
from tests.harness.mock_dynamodb import MockDynamoDB, Relay
from tests.harness.programs import UNAVAILABLE
from tests.harness.table_copies import KEYS, item
from tests.harness.triggers import STREAM, Function, Trigger

ORDERS = [f"order{i}" for i in range(10)]


def change_an_order(client: Any) -> bool:
    try:
        client.update_item(
            TableName="Orders",
            Key=typed({"id": random.choice(ORDERS)}),
            UpdateExpression="ADD version :one",
            ExpressionAttributeValues=typed({":one": 1}),
        )
    except (ConnectionError, HTTPClientError):
        return False
    except ClientError as error:
        if error.response["Error"]["Code"] not in ("InternalServerError", "ThrottlingException"):
            raise
        return False
    return True


def versions_seen() -> dict[str, list[int]]:
    result = collections.defaultdict(list)
    for order, _, _, new in lambda_orders.changes[:]:
        result[order].append(int(new["version"]))
    return result


def distinct_changes() -> int:
    return sum(len(set(x)) for x in versions_seen().values())


class TriggerFaultsTest(SdkCase):
    def setUp(self) -> None:
        self.cluster = self.start_dynamodb(3)
        self.function = Function(self.handle)
        self.addCleanup(self.function.close)
        self.function.start()
        self.numbers = itertools.count()
        self.term = 0

    def handle(self, event: Any, headers: Any) -> Any:
        self.term = max(self.term, int(headers["X-Covey-Trigger-Term"]))
        return lambda_orders.lambda_handler(event, None)

    def start_copy(self) -> Trigger:
        urls = random.sample([endpoint_of(x) for x in self.cluster], 3)
        log = self.cluster.home / f"trigger{next(self.numbers)}.log"
        options = "--lease-s=4", "--concurrency=2", "--batch-size=10"
        target = "--endpoint-url", ",".join(urls), "--post", self.function.url
        copy = Trigger(log, "Orders", *target, *options)
        self.addCleanup(copy.kill)
        return copy

    def holder(self, copies: list[Trigger]) -> Trigger:
        def find() -> list[Trigger]:
            return [x for x in copies if f"in term {self.term}\n" in x.output()]

        return wait_until(find, WAIT_SECONDS, "a copy delivers")[0]

    def wait_for_deliveries(self, copies: list[Trigger]) -> None:
        goal = distinct_changes() + 25
        copies[0].wait_for(lambda: distinct_changes() >= goal, "more records are delivered")
        for copy in copies:
            self.assertIsNone(copy.process.poll(), copy.output())

    def leader(self) -> Any:
        def find() -> Any:
            status = self.cluster.covey("status", "--json", via="n1 n2 n3")
            partitions = json.loads(status.out)["partitions"] if status.out else []
            return partitions and partitions[0]["state"] == "healthy" and partitions[0]["leader"]

        return self.cluster[wait_until(find, WAIT_SECONDS, "the partition is healthy")]

    def test_a_handler_gets_every_record_in_order_while_leaders_and_triggers_die(self) -> None:
        first = self.client(self.cluster["n1"])
        create_table(
            first,
            "Orders",
            ["id"],
            AttributeDefinitions=definitions(id="S"),
            StreamSpecification=STREAM,
            Tags=tags({"covey:stream-shards": "4"}),
        )
        writers = [
            Worker(functools.partial(change_an_order, self.client(x)), 0.1) for x in self.cluster
        ]
        self.addCleanup(stop_workers, writers)
        copies = [self.start_copy(), self.start_copy()]
        for kills_leader, kills_copy in (True, False), (False, True), (True, True):
            self.wait_for_deliveries(copies)
            leader, holder = self.leader(), self.holder(copies)
            if kills_leader:
                leader.kill()
            if kills_copy:
                holder.kill()
                copies = [x for x in copies if x != holder] + [self.start_copy()]
            self.wait_for_deliveries(copies)
            if kills_leader:
                leader.start()
                wait_until(leader.is_ready, WAIT_SECONDS, f"{leader.name} is ready")
                wait_until_serving(leader)
        self.check_paused_holder(copies)
        stop_workers(writers)
        stored = {x["id"]: int(x["version"]) for x in scan(first, "Orders", ConsistentRead=True)}
        total = sum(stored.values())
        copies[0].wait_for(lambda: distinct_changes() >= total, "all records are delivered")
        for order, versions in versions_seen().items():
            # A repetition may go back, but no change may come before an earlier one has.
            self.assertEqual([*dict.fromkeys(versions)], [*range(1, stored[order] + 1)], order)
        self.assertTrue(lambda_orders.refused)

    def check_paused_holder(self, copies: list[Trigger]) -> None:
        holder, term = self.holder(copies), self.term
        losses = holder.output().count("lost the lease")
        holder.process.send_signal(signal.SIGSTOP)
        wait_until(lambda: self.term > term, WAIT_SECONDS, "the other copy takes over")
        holder.process.send_signal(signal.SIGCONT)
        holder.wait_for(lambda: holder.output().count("lost the lease") > losses, "it steps down")
        self.wait_for_deliveries(copies)

    def test_a_service_restarts_a_trigger_that_meets_a_quota(self) -> None:
        node = self.cluster["n1"]
        link = self.connect(node)
        link.call("CreateTable", TableName="Orders", StreamSpecification=STREAM, **KEYS)
        large = {"v": {"S": "x" * 300_000}}
        for number in range(20):
            link.call("PutItem", TableName="Orders", Item=item(number) | large)
        change = "dynamodb", "--max-mb", "1", "--delete-data"
        self.done(self.cluster.covey("keyspace", "alter", *change))

        def is_refused() -> bool:
            put = {"TableName": "Orders", "Item": item(20 + next(self.numbers))}
            return link.send(request("PutItem", put)).status == 400

        wait_until(is_refused, WAIT_SECONDS, "the quota is reached")
        trigger = Trigger(self.cluster.home / "trigger.log", "Orders", "--post", self.function.url,
                          "--endpoint-url", endpoint_of(node))
        self.addCleanup(trigger.kill)
        self.assertEqual(trigger.exit_code(), UNAVAILABLE, trigger.output())
        self.assertIn("quota", trigger.output())


class MockWithCheckpoints(Relay):
    """The mock has no conditional writes, so a node keeps the checkpoints."""

    def __init__(self, mock: MockDynamoDB, node_url: str) -> None:
        self.mock = mock
        super().__init__(node_url)

    def serve(self, operation: str, text: bytes, headers: Any) -> Any:
        is_for_node = json.loads(text).get("TableName") == "covey-triggers"
        if is_for_node or operation == "CoveyReportTrigger":
            return super().serve(operation, text, headers)
        return self.mock.serve(operation, text, headers)


class RolloverTest(SdkCase):
    def test_items_keep_their_order_while_shards_split_and_the_trigger_dies(self) -> None:
        cluster = self.start_dynamodb(1)
        mock = self.enterContext(contextlib.closing(MockDynamoDB()))
        mock.shard_records = 30
        endpoint = MockWithCheckpoints(mock, endpoint_of(cluster["n1"]))
        self.addCleanup(endpoint.close)
        keys = key_schema("id")
        mock.call("CreateTable", TableName="Orders", KeySchema=keys, StreamSpecification=STREAM)
        seen: list[tuple[str, int]] = []

        def handle(event: Any, headers: Any) -> None:
            if random.random() < 0.1:
                raise TimeoutError
            images = [plain(x["dynamodb"]["NewImage"]) for x in event["Records"]]
            seen.extend((x["id"], int(x["version"])) for x in images)

        function = Function(handle)
        self.addCleanup(function.close)
        function.start()
        options = "--post", function.url, "--lease-s=3", "--concurrency=4", "--batch-size=7"
        for last in 15, 30, 45:
            for version, order in itertools.product(range(last - 15, last), ORDERS):
                order_item = typed({"id": order, "version": version})
                mock.call("PutItem", TableName="Orders", Item=order_item)
            log = cluster.home / f"trigger{last}.log"
            trigger = Trigger(log, "Orders", "--endpoint-url", endpoint.url, *options)
            self.addCleanup(trigger.kill)
            goal = len(ORDERS) * (last if last == 45 else last - 5)
            trigger.wait_for(lambda: len(set(seen[:])) >= goal, f"{goal} records are delivered")
            trigger.kill()
        for order in ORDERS:
            versions = [version for name, version in seen if name == order]
            self.assertEqual([*dict.fromkeys(versions)], [*range(45)], order)
        self.assertTrue(any(x.parent for x in mock.tables["Orders"].shards))


if __name__ == "__main__":
    isolate()
    unittest.main()
