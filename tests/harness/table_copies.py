"""Runs covey copy-table between mocks and clusters, and writes to their tables meanwhile."""

import contextlib
import json
import pathlib
import random
import subprocess
import tempfile
import threading
from collections.abc import Iterable
from typing import Any

from tests.harness.cluster import COVEY, wait_until
from tests.harness.dynamodb import WAIT_SECONDS, Connection, DynamoDBCase, endpoint_of, port_of
from tests.harness.loopback import is_isolated
from tests.harness.mock_dynamodb import MockDynamoDB
from tests.harness.programs import Outcome

DIFFERENT = 6
READY = "applications can use the target"
STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
KEYS = {
    "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"},
                  {"AttributeName": "n", "KeyType": "RANGE"}],
    "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"},
                             {"AttributeName": "n", "AttributeType": "N"}],
    "BillingMode": "PAY_PER_REQUEST",
}


def key(number: int) -> Any:
    return {"id": {"S": f'k"é{number % 97}'}, "n": {"N": str(number)}}


def item(number: int, version: int = 0) -> Any:
    return key(number) | {"version": {"N": str(version)}}


class NodeApi:
    """Has the `call` and `url` of a mock."""

    def __init__(self, node: Any) -> None:
        self.port = port_of(node)
        self.url = endpoint_of(node)

    def call(self, operation: str, **request: Any) -> Any:
        with contextlib.closing(Connection(self.port)) as link:
            return link.call(operation, **request)


def fill(api: Any, table: str, numbers: Iterable[int]) -> None:
    writes = [{"PutRequest": {"Item": item(x)}} for x in numbers]
    while writes:
        left = api.call("BatchWriteItem", RequestItems={table: writes[:25]})["UnprocessedItems"]
        writes = writes[25:] + left.get(table, [])


def items_of(api: Any, table: str) -> Any:
    found: list[Any] = []
    options: dict[str, Any] = {}
    while True:
        page = api.call("Scan", TableName=table, ConsistentRead=True, **options)
        found += page["Items"]
        if "LastEvaluatedKey" not in page:
            return {int(x["n"]["N"]): x for x in found}
        options = {"ExclusiveStartKey": page["LastEvaluatedKey"]}


class Writer:
    """Puts and deletes random items, a few of them very often."""

    def __init__(self, api: Any, table: str, count: int) -> None:
        self.writes = 0
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run, args=(api, table, count), daemon=True)
        self.thread.start()

    def run(self, api: Any, table: str, count: int) -> None:
        choices = random.Random(count)
        while not self.stopping.wait(0.01):
            number = choices.randrange(choices.choice([5, count + 100]))
            if choices.random() < 0.25:
                api.call("DeleteItem", TableName=table, Key=key(number))
            else:
                api.call("PutItem", TableName=table, Item=item(number, self.writes + 1))
            self.writes += 1

    def wait_for(self, writes: int) -> None:
        goal = self.writes + writes
        wait_until(lambda: self.writes >= goal, WAIT_SECONDS, "the writer goes on")

    def stop(self) -> None:
        self.wait_for(0 if self.stopping.is_set() else 1)
        self.stopping.set()
        self.thread.join()


class CopyCase(DynamoDBCase):
    def setUp(self) -> None:
        assert is_isolated(), "run this file as a program"
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.table = self._testMethodName[:60]

    def mock(self) -> MockDynamoDB:
        return self.enterContext(contextlib.closing(MockDynamoDB()))

    def create(self, api: Any, count: int, **options: Any) -> None:
        request = KEYS | {"StreamSpecification": STREAM} | options
        api.call("CreateTable", TableName=self.table, **{k: v for k, v in request.items() if v})
        fill(api, self.table, range(count))

    def start_writer(self, api: Any, count: int) -> Writer:
        writer = Writer(api, self.table, count)
        self.addCleanup(writer.thread.join)
        self.addCleanup(writer.stopping.set)
        return writer

    def start_copy(self, source: Any, target: Any, *options: Any,
                   **settings: Any) -> subprocess.Popen[bytes]:
        command = [COVEY, "copy-table", self.table, "--from", source.url, "--to", target.url]
        process = self.enterContext(subprocess.Popen(
            [*command, *map(str, options)], cwd=self.home, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, **settings))
        self.addCleanup(process.kill)
        return process

    def outcome(self, process: Any) -> Outcome:
        out, err = process.communicate(timeout=4 * WAIT_SECONDS)
        return Outcome(process.returncode, out, err.decode())

    def copy(self, source: Any, target: Any, *options: Any, **settings: Any) -> Outcome:
        return self.outcome(self.start_copy(source, target, *options, **settings))

    def finish(self, source: Any, target: Any, *options: Any) -> None:
        out = self.done(self.copy(source, target, "--finish", "--quiet-s", 1, *options))
        self.assertIn(READY, out.decode())

    def fails(self, outcome: Outcome, code: int, *words: str) -> None:
        self.assertEqual(outcome.code, code, outcome)
        self.assertNotIn(READY.encode(), outcome.out)
        for word in words:
            self.assertIn(word, outcome.err)

    def state_file(self) -> Any:
        return max(self.home.glob("copy-*.json"), key=lambda x: x.stat().st_mtime, default=None)

    def wait_for_state(self, condition: Any, what: str) -> None:
        def holds() -> bool:
            return self.state_file() and condition(json.loads(self.state_file().read_text()))

        wait_until(holds, 2 * WAIT_SECONDS, what)

    def assert_equal_tables(self, source: Any, target: Any) -> None:
        self.assertEqual(items_of(target, self.table), items_of(source, self.table))
