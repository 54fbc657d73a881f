"""A boto3 application: transfers in transactions, an audit, a global index and a stream reader."""

import collections
import contextlib
import functools
import logging
import math
import random
import re
import time
from collections.abc import Callable
from typing import Any

import boto3
from botocore import exceptions
from botocore.config import Config

from tests.harness import dynamodb_sdk as sdk
from tests.harness.programs import wait_until
import checks
from deployment import WAIT_SECONDS, SecureCluster
from monitoring import eventually

# Records the errors that the workers retry, which explain a stall.
RETRIES = logging.getLogger("bank")
TABLE = "Accounts"
INDEX = "ByBalance"
ACCOUNTS = [f"account{i}" for i in range(20)]
TELLERS = [f"teller{i}" for i in range(3)]
RETRYABLE = {
    "InternalServerError",
    "ServiceUnavailable",
    "ThrottlingException",
    "ThrottlingError",
    "TransactionConflict",
    "TransactionInProgressException",
}
# A later change of an account hides one that a copy of the table has lost. A receipt never changes.
TRANSFERS_PER_RECEIPT = 5
SLOW_STEP_SECONDS = 2
AVOIDED_SECONDS = 20
# Workers soon try another node. The set-up and the final checks wait for a busy one.
IMPATIENT = Config(connect_timeout=2, read_timeout=5, retries={"total_max_attempts": 2})
PATIENT = Config(read_timeout=WAIT_SECONDS, retries={"total_max_attempts": 10})


def start_worker(
    name: str, step: Callable[[Any], bool], clients: list[Any], first: int
) -> sdk.Worker:
    """Uses the nodes in turn, so a failed step is retried in another data centre.

    Like a load balancer, it avoids a node for a while after a slow step.
    """
    turns = collections.deque(clients)
    turns.rotate(first)
    avoided, avoided_until = None, 0.0

    def attempt() -> bool:
        nonlocal avoided, avoided_until
        turns.rotate()
        start = time.monotonic()
        if turns[0] is avoided and start < avoided_until:
            turns.rotate()
        try:
            return step(turns[0])
        except exceptions.ClientError as error:
            reasons = error.response.get("CancellationReasons") or [error.response["Error"]]
            codes = {x["Code"] for x in reasons} - {"None"}
            if codes - RETRYABLE:
                raise
            cause = ", ".join(sorted(codes))
        except (exceptions.ConnectionError, exceptions.HTTPClientError) as error:
            cause = type(error).__name__
        finally:
            if (end := time.monotonic()) > start + SLOW_STEP_SECONDS:
                avoided, avoided_until = turns[0], end + AVOIDED_SECONDS
        url = turns[0].meta.endpoint_url
        RETRIES.warning("%s failed at %s after %.1f s: %s", name, url, end - start, cause)
        return False

    return sdk.Worker(attempt, 0.4)


def address(name: str) -> sdk.Item:
    return {"TableName": TABLE, "Key": sdk.typed({"id": name})}


def addition(name: str, amount: int) -> sdk.Item:
    return address(name) | {
        "UpdateExpression": "ADD balance :amount, changes :one",
        "ExpressionAttributeValues": sdk.typed({":amount": amount, ":one": 1}),
    }


def items_of(client: Any, **options: Any) -> list[sdk.Item]:
    return sorted(sdk.scan(client, TABLE, **options), key=lambda x: x["id"])


def balances_of(client: Any) -> list[sdk.Item]:
    """All items except the receipts."""
    return [x for x in items_of(client, ConsistentRead=True) if "balance" in x]


def check_index(client: Any) -> None:
    table, index = balances_of(client), items_of(client, IndexName=INDEX)
    assert index == table, f"the index has {index} instead of {table}"


class Bank:
    def __init__(self, cluster: SecureCluster, seed: int) -> None:
        credentials = (cluster.home / "shop.credentials").read_text()
        key = dict(re.findall(r"AWS_(\w+)=(\S+)", credentials))
        self.session = boto3.Session(key["ACCESS_KEY_ID"], key["SECRET_ACCESS_KEY"])
        self.clients = self.connect(cluster)
        self.streams = self.connect(cluster, "dynamodbstreams")
        table = sdk.create_table(
            self.clients[0],
            TABLE,
            ["id"],
            AttributeDefinitions=sdk.definitions(id="S", balance="N"),
            GlobalSecondaryIndexes=[sdk.index(INDEX, "balance")],
            StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
        )
        self.reader = sdk.StreamReader(self.streams[0], table["LatestStreamArn"])
        self.streamed: dict[str, sdk.Item] = {}
        self.indexed: set[tuple[str, int]] = set()
        self.histories: dict[str, list[checks.Write]] = {x: [] for x in TELLERS}
        clients = self.connect(cluster, "dynamodb", IMPATIENT)
        streams = self.connect(cluster, "dynamodbstreams", IMPATIENT)
        self.workers = {
            "audit": start_worker("audit", self.audit, clients, 0),
            "index": start_worker("index", self.read_index, clients, 0),
            "stream": start_worker("stream", self.read_stream, streams, 0),
        }
        for i, teller in enumerate(TELLERS):
            step = functools.partial(self.transfer, teller, random.Random(f"{seed} {teller}"))
            self.workers[teller] = start_worker(teller, step, clients, i)

    def connect(
        self, cluster: SecureCluster, service: str = "dynamodb", config: Config = PATIENT
    ) -> list[Any]:
        options = {"verify": cluster.ca_file, "config": config}
        urls = [f"https://127.0.0.1:{x}" for x in cluster.ports("dynamodb")]
        return [self.session.client(service, endpoint_url=x, **options) for x in urls]

    def transfer(self, teller: str, rng: random.Random, client: Any) -> bool:
        """Only the token keeps a retried transfer from applying twice."""
        writes = self.histories[teller]
        if not writes or math.isfinite(writes[-1].acknowledged):
            source, target = rng.sample(ACCOUNTS, 2)
            amount = rng.randint(1, 1000)
            amounts = {teller: 1, source: -amount, target: amount}
            writes.append(checks.Write(time.time(), amounts=amounts))
        token = f"{teller}-{len(writes)}"
        actions = [{"Update": addition(*x)} for x in writes[-1].amounts.items()]
        if len(writes) % TRANSFERS_PER_RECEIPT == 0:
            receipt = sdk.typed({"id": f"receipt-{token}", "changes": 1})
            actions.append({"Put": {"TableName": TABLE, "Item": receipt}})
        client.transact_write_items(TransactItems=actions, ClientRequestToken=token)
        writes[-1].acknowledged = time.time()
        return True

    def audit(self, client: Any) -> bool:
        start = time.time()
        gets = [{"Get": address(x)} for x in ACCOUNTS + TELLERS]
        responses = client.transact_get_items(TransactItems=gets)["Responses"]
        items = [sdk.plain(x["Item"]) for x in responses if "Item" in x]
        checks.check_balances(items, self.histories, start, time.time())
        return True

    def read_index(self, client: Any) -> bool:
        """Returns whether the index has a new version of an item."""
        versions = {(x["id"], x["changes"]) for x in items_of(client, IndexName=INDEX)}
        has_advanced = not versions <= self.indexed
        self.indexed |= versions
        return has_advanced

    def read_stream(self, client: Any) -> bool:
        """Returns whether there were new records."""
        for record in self.reader.read(client):
            old, new = (sdk.plain(record["dynamodb"].get(x, {})) for x in ("OldImage", "NewImage"))
            checks.apply_change(self.streamed, old, new)
        has_advanced = bool(self.reader.records)
        self.reader.records.clear()
        return has_advanced

    def progress(self) -> dict[str, int]:
        return {name: x.progress() for name, x in self.workers.items()}

    def stop(self) -> None:
        sdk.stop_workers(list(self.workers.values()))

    def table(self, cluster: SecureCluster | None = None) -> dict[str, sdk.Item]:
        """The items in the application's cluster, or in another one."""
        client = (self.connect(cluster) if cluster else self.clients)[0]
        return {x["id"]: x for x in items_of(client, ConsistentRead=True)}

    def wait_until_copied(self, cluster: SecureCluster) -> None:
        """Waits until the table in another cluster has one teller's transfers so far."""
        teller = TELLERS[0]
        goal = len(self.histories[teller])
        (client,) = self.connect(cluster)

        def is_copied() -> bool:
            item = sdk.plain(client.get_item(**address(teller)).get("Item", {}))
            return bool(item.get("balance", 0) >= goal)

        with contextlib.closing(client):
            wait_until(is_copied, WAIT_SECONDS, f"the copy has {goal} transfers of {teller}")

    def finish(self) -> None:
        def check_stream() -> None:
            self.read_stream(self.streams[0])
            checks.check_same_items("the stream", self.streamed, self.table())
            checks.check_balances(balances_of(self.clients[0]), self.histories, math.inf, math.inf)

        self.stop()
        eventually(check_stream)
        for client in self.clients:
            eventually(functools.partial(check_index, client))

    def check_restored(self, cluster: SecureCluster, start: float, end: float) -> None:
        (client,) = self.connect(cluster)
        checks.check_balances(balances_of(client), self.histories, start, end)
        eventually(lambda: check_index(client))
