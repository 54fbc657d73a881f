"""boto3 with its default retries, while nodes die, partitions split and responses get lost."""

import base64
import collections
import functools
import itertools
import random
import socket
import socketserver
import threading
import unittest
from collections.abc import Callable
from typing import Any

from botocore.exceptions import ClientError, ConnectionError, HTTPClientError
from tests.harness.cluster import wait_until
from tests.harness.dynamodb import TABLES, WAIT_SECONDS, port_of, wait_until_serving
from tests.harness.dynamodb_sdk import (
    Item,
    SdkCase,
    StreamReader,
    Worker,
    create_table,
    definitions,
    index,
    key_schema,
    plain,
    ranges_of,
    scan,
    stop_workers,
    tags,
    typed,
    wait_for_indexes,
    wait_for_progress,
)
from tests.harness.loopback import isolate

ACCOUNTS = [f"account{i}" for i in range(12)]
COUNTERS = [f"counter{i}" for i in range(12)]
OPENING_BALANCE = 100
STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
SMALL_PARTITIONS = {"dynamodb": TABLES["dynamodb"] | {"split-mb": 1}}
# Three rounds make each table larger than a partition.
FILLERS_PER_ROUND = 20
FILLER = "f" * 20_000
ITEMS_PART = b"\x80\x80\x80"
# Leaves CPU time to the nodes.
PAUSE_SECONDS = 0.05
# After these, a write may have been applied or not.
TRANSIENT = "InternalServerError", "ThrottlingException", "TransactionInProgressException"


def attempt(call: Callable[..., Any], **parameters: Any) -> Any:
    """The result, or None if the SDK has given up on a fault."""
    try:
        return call(**parameters)
    except (ConnectionError, HTTPClientError):
        pass
    except ClientError as error:
        if error.response["Error"]["Code"] not in TRANSIENT:
            raise
    return None


def add(table: str, key: str, amount: int) -> Item:
    return {
        "TableName": table,
        "Key": typed({"id": key}),
        "UpdateExpression": "ADD n :n",
        "ExpressionAttributeValues": typed({":n": amount}),
    }


def is_filler(item: Item) -> bool:
    return "filler" in item


class Bank:
    """Each transfer also writes a receipt, from which the balances can be computed."""

    def __init__(self, client: Any) -> None:
        create_table(client, "Accounts", ["id"], AttributeDefinitions=definitions(id="S"))
        for name in ACCOUNTS:
            client.update_item(**add("Accounts", name, OPENING_BALANCE))
        self.numbers = itertools.count()
        self.acknowledged: set[str] = set()
        self.unknown: set[str] = set()

    def transfer(self, client: Any) -> bool:
        (source, target), amount = random.sample(ACCOUNTS, 2), random.randint(1, 40)
        name = f"receipt{next(self.numbers)}"
        withdrawal = add("Accounts", source, -amount)
        withdrawal["ConditionExpression"] = "n >= :least"
        withdrawal["ExpressionAttributeValues"] |= typed({":least": amount})
        receipt = typed({"id": name, "source": source, "target": target, "amount": amount})
        writes = [
            {"Update": withdrawal},
            {"Update": add("Accounts", target, amount)},
            {"Put": {"TableName": "Accounts", "Item": receipt}},
        ]
        try:
            result = attempt(client.transact_write_items, TransactItems=writes)
        except client.exceptions.TransactionCanceledException:
            return False
        (self.acknowledged if result else self.unknown).add(name)
        return bool(result)

    def audit(self, client: Any) -> bool:
        reads = [{"Get": {"TableName": "Accounts", "Key": typed({"id": x})}} for x in ACCOUNTS]
        try:
            result = attempt(client.transact_get_items, TransactItems=reads)
        except client.exceptions.TransactionCanceledException:
            return False
        if result:
            balances = [plain(x["Item"])["n"] for x in result["Responses"]]
            assert sum(balances) == OPENING_BALANCE * len(ACCOUNTS), balances
            assert min(balances) >= 0, balances
        return bool(result)

    def check(self, case: SdkCase, client: Any) -> None:
        items = {x["id"]: x for x in scan(client, "Accounts", ConsistentRead=True)}
        receipts = {name: x for name, x in items.items() if "amount" in x}
        case.assertEqual(receipts.keys() - self.unknown, self.acknowledged)
        balances = dict.fromkeys(ACCOUNTS, OPENING_BALANCE)
        for receipt in receipts.values():
            balances[receipt["source"]] -= receipt["amount"]
            balances[receipt["target"]] += receipt["amount"]
        case.assertEqual({x: items[x]["n"] for x in ACCOUNTS}, balances)


class Counters:
    """Each ADD has a number, which becomes the item's key in both global indexes."""

    def __init__(self, client: Any, streams: Any) -> None:
        table = create_table(
            client,
            "Counters",
            ["id"],
            AttributeDefinitions=definitions(id="S", serial="N"),
            GlobalSecondaryIndexes=[index("early", "serial")],
            StreamSpecification=STREAM,
            Tags=tags({"covey:stream-shards": "2"}),
        )
        self.reader = StreamReader(streams, table["LatestStreamArn"])
        self.serials = itertools.count()
        # The item that each ADD has returned.
        self.acknowledged: dict[int, Item] = {}
        self.unknown: set[int] = set()

    def add_index(self, client: Any) -> None:
        client.update_table(
            TableName="Counters",
            AttributeDefinitions=definitions(id="S", serial="N"),
            GlobalSecondaryIndexUpdates=[
                {"Create": index("late", "serial", "id", projection="KEYS_ONLY")}
            ],
        )

    def add(self, client: Any) -> bool:
        serial = next(self.serials)
        update = add("Counters", random.choice(COUNTERS), 1)
        update["UpdateExpression"] += " SET serial = :serial"
        update["ExpressionAttributeValues"] |= typed({":serial": serial})
        result = attempt(client.update_item, **update, ReturnValues="ALL_NEW")
        if result:
            self.acknowledged[serial] = plain(result["Attributes"])
        else:
            self.unknown.add(serial)
        return bool(result)

    def follow(self, streams: Any) -> bool:
        return attempt(self.reader.read, client=streams) is not None

    def check(self, case: SdkCase, client: Any, streams: Any) -> None:
        wait_for_indexes(client, "Counters")
        items = scan(client, "Counters", ConsistentRead=True)
        changes = sum(x.get("n", 1) for x in items)
        adds = changes - sum(map(is_filler, items))
        case.assertIn(adds - len(self.acknowledged), range(len(self.unknown) + 1))
        keys = [{"id": x["id"], "serial": x["serial"]} for x in items]
        for name, expected in ("early", items), ("late", keys):
            read = functools.partial(scan, client, "Counters", IndexName=name)
            case.wait_for_same_items(read, expected, "id")
        wait_until(lambda: len(self.reader.read(streams)) >= changes, WAIT_SECONDS, "all records")
        case.assertEqual(len(self.reader.records), changes)
        self.check_records(case, items)

    def check_records(self, case: SdkCase, items: list[Item]) -> None:
        latest: dict[str, Item] = {}
        by_serial = {}
        for record in self.reader.records:
            old, new = (plain(record["dynamodb"].get(x, {})) for x in ("OldImage", "NewImage"))
            case.assertEqual(old, latest.get(new["id"], {}), "a record is missing or out of order")
            latest[new["id"]] = new
            if not is_filler(new):
                case.assertEqual(new["n"], old.get("n", 0) + 1)
                case.assertFalse(new["serial"] in by_serial, f"applied twice: {new}")
                by_serial[new["serial"]] = new
        case.assert_same_items([*latest.values()], items, "id")
        known = [item for serial, item in by_serial.items() if serial not in self.unknown]
        case.assert_same_items(known, [*self.acknowledged.values()], "serial")


class Profiles:
    """Each writer renames its own item, and reads it back through a synchronous index."""

    def __init__(self, client: Any) -> None:
        create_table(
            client,
            "Profiles",
            ["id"],
            AttributeDefinitions=definitions(id="S", serial="N"),
            GlobalSecondaryIndexes=[index("by-serial", "serial", projection="KEYS_ONLY")],
            Tags=tags({"covey:synchronous-indexes": "true"}),
        )
        self.serials = itertools.count()
        self.failures: dict[str, int] = collections.Counter()

    def rename(self, client: Any, name: str) -> bool:
        # A write that the SDK has given up on could still replace the next one.
        new: Item = {"id": f"{name}.{self.failures[name]}", "serial": next(self.serials)}
        put = {"TableName": "Profiles", "Item": typed(new), "ReturnValues": "ALL_OLD"}
        result = attempt(client.put_item, **put)
        if not result:
            self.failures[name] += 1
            return False
        expected = {new["serial"]: [new]}
        if "Attributes" in result:
            expected[plain(result["Attributes"])["serial"]] = []
        for serial, items in expected.items():
            found = attempt(
                client.query,
                TableName="Profiles",
                IndexName="by-serial",
                ConsistentRead=True,
                KeyConditionExpression="serial = :serial",
                ExpressionAttributeValues=typed({":serial": serial}),
            )
            assert not found or [*map(plain, found["Items"])] == items, (new, serial, found)
        return True

    def check(self, case: SdkCase, client: Any) -> None:
        keys = scan(client, "Profiles", ConsistentRead=True, ProjectionExpression="id, serial")
        read = functools.partial(scan, client, "Profiles", IndexName="by-serial")
        case.wait_for_same_items(read, keys, "id")


def split_parts(cluster: Any) -> dict[bytes, set[bytes]]:
    """By table, the parts in which a partition ends (docs/internals/format/dynamodb.md)."""
    parts = collections.defaultdict(set)
    for x in ranges_of(cluster)[1:]:
        key = base64.b64decode(x["after_key64"]) if "after_key64" in x else x["after_key"].encode()
        parts[key[1:6]].add(key[6:9])
    return parts


def are_tables_split(cluster: Any) -> bool:
    """The items of all three tables, and also an index and the stream of one of them."""
    tables = [x for x in split_parts(cluster).values() if ITEMS_PART in x]
    return len(tables) == 3 and any(len(x) >= 3 for x in tables)


class FaultsTest(SdkCase):
    def fill(self, client: Any, round_number: int) -> None:
        for i in range(round_number * FILLERS_PER_ROUND, (round_number + 1) * FILLERS_PER_ROUND):
            item = typed({"id": f"filler{i}", "serial": -1 - i, "filler": FILLER})
            for table in "Accounts", "Counters", "Profiles":
                put = functools.partial(attempt, client.put_item, TableName=table, Item=item)
                wait_until(put, WAIT_SECONDS, "a filler is written")

    def test_transactions_counters_indexes_and_streams_survive_faults_and_splits(self) -> None:
        cluster = self.start_dynamodb(3, SMALL_PARTITIONS)
        nodes = [*cluster]
        first, streams = self.client(nodes[0]), self.client(nodes[0], "dynamodbstreams")
        bank, counters, profiles = Bank(first), Counters(first, streams), Profiles(first)
        workers: list[Worker] = []
        self.addCleanup(stop_workers, workers)

        def start(step: Callable[..., bool], *arguments: Any) -> Worker:
            workers.append(Worker(functools.partial(step, *arguments), PAUSE_SECONDS))
            return workers[-1]

        writers = {
            node: [
                start(bank.transfer, self.client(node)),
                start(counters.add, self.client(node)),
                start(profiles.rename, self.client(node), node.name),
            ]
            for node in nodes
        }
        start(bank.audit, self.client(nodes[1]))
        start(counters.follow, self.client(nodes[2], "dynamodbstreams"))
        for round_number, victim in enumerate(nodes):
            self.fill(self.client(victim), round_number)
            wait_for_progress(workers, 3)
            if round_number == 1:
                # The node that begins the backfill is killed next.
                counters.add_index(self.client(victim))
            victim.kill()
            wait_for_progress([x for node in nodes if node != victim for x in writers[node]], 3)
            victim.start()
            wait_until(victim.is_ready, WAIT_SECONDS, f"{victim.name} is ready")
            wait_until_serving(victim)
        wait_until(lambda: are_tables_split(cluster), WAIT_SECONDS, "the tables split")
        wait_for_progress(workers, 3)
        # Now transactions and deliveries certainly cross partitions.
        # Each node is paused in turn, so a leader resumes with an outdated role and schemas.
        for victim in nodes:
            victim.freeze()
            try:
                wait_for_progress([x for node in nodes if node != victim for x in writers[node]], 3)
            finally:
                victim.thaw()
            wait_for_progress(workers, 3)
        victim = random.choice(nodes)
        victim.kill()
        victim.start()
        wait_for_progress(workers, 10)
        stop_workers(workers)
        bank.check(self, first)
        counters.check(self, first, streams)
        profiles.check(self, first)


def read_message(source: Any) -> bytes:
    """One HTTP request or response, or nothing at the end of the connection."""
    head, length = b"", 0
    for line in iter(source.readline, b""):
        head += line
        if line.lower().startswith(b"content-length:"):
            length = int(line.split(b":")[1])
        if line == b"\r\n":
            return head + source.read(length)
    return b""


class LossyProxy(socketserver.ThreadingTCPServer):
    """Drops every other response with its connection. Each request goes to the next node."""

    daemon_threads = True

    def __init__(self, cluster: Any) -> None:
        super().__init__(("127.0.0.1", 0), LossyHandler)
        self.routes = zip(itertools.cycle(map(port_of, cluster)), itertools.cycle([True, False]))
        self.dropped: list[bytes] = []


class LossyHandler(socketserver.StreamRequestHandler):
    server: LossyProxy

    def handle(self) -> None:
        while request := read_message(self.rfile):
            port, drops = next(self.server.routes)
            with socket.create_connection(("127.0.0.1", port), WAIT_SECONDS) as node:
                node.sendall(request)
                with node.makefile("rb") as source:
                    response = read_message(source)
            if drops and response.startswith(b"HTTP/1.1 200"):
                self.server.dropped.append(response)
                return
            self.wfile.write(response)


class LostResponsesTest(SdkCase):
    def test_a_retry_through_another_node_applies_once_and_gets_the_first_result(self) -> None:
        cluster = self.start_dynamodb(3)
        direct = self.client(cluster["n1"])
        proxy = self.enterContext(LossyProxy(cluster))
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.shutdown)
        client = self.client_at(f"http://127.0.0.1:{proxy.server_address[1]}")

        def retried(operation: str, **parameters: Any) -> Any:
            before = len(proxy.dropped)
            result = getattr(client, operation)(**parameters)
            self.assertGreater(len(proxy.dropped), before, operation)
            return result

        created = retried(
            "create_table",
            TableName="Once",
            KeySchema=key_schema("id"),
            AttributeDefinitions=definitions(id="S"),
            BillingMode="PAY_PER_REQUEST",
            StreamSpecification=STREAM,
        )["TableDescription"]
        for count in 1, 2:
            added = retried("update_item", **add("Once", "a", 1), ReturnValues="UPDATED_NEW")
            self.assertEqual(plain(added["Attributes"]), {"n": count})
        transfer = [{"Update": add("Once", "a", 10)}, {"Update": add("Once", "b", -10)}]
        retried("transact_write_items", TransactItems=transfer)
        retried("execute_statement", Statement="UPDATE Once SET n = n + 100 WHERE id = 'a'")
        lock = typed({"id": "lock"})
        is_new = "attribute_not_exists(id)"
        retried("put_item", TableName="Once", Item=lock, ConditionExpression=is_new)
        deleted = retried("delete_item", TableName="Once", Key=lock, ReturnValues="ALL_OLD")
        self.assertEqual(deleted["Attributes"], lock)
        expected = [{"id": "a", "n": 112}, {"id": "b", "n": -10}]
        self.assert_same_items(scan(direct, "Once", ConsistentRead=True), expected, "id")
        streams = self.client(cluster["n2"], "dynamodbstreams")
        reader = StreamReader(streams, created["LatestStreamArn"])
        wait_until(lambda: len(reader.read(streams)) >= 7, WAIT_SECONDS, "all records")
        keys = [x["dynamodb"]["Keys"]["id"]["S"] for x in reader.records]
        self.assertEqual(collections.Counter(keys), {"a": 4, "b": 1, "lock": 2})


if __name__ == "__main__":
    isolate()
    unittest.main()
