"""The nodes of the last release can be replaced one by one, and one back again, and the upgrade can
be finished, while clients of both versions keep running. releases.py provides the programs."""

import contextlib
import itertools
import json
import pathlib
import shutil
import threading
import unittest
import uuid

from tests.harness import dynamodb, memcached, releases, skips
from tests.harness.programs import START_SECONDS, run_program, wait_until
from tests.harness.release_case import DYNAMODB_PORT, MEMCACHED_PORT, NEW, NODES, ReleaseCase

# A linearizable and a mergeable keyspace of the release's configuration.
COUNTER_KEYSPACES = "jobs", "carts"


class Load(threading.Thread):
    """A client that puts a key, reads it back, and goes on until it is told to stop."""

    def __init__(self, programs: pathlib.Path, name: str) -> None:
        super().__init__(daemon=True)
        self.command = [programs / "covey", "--node", ",".join(NODES), "--keyspace", "lww"]
        self.label = name
        self.over = threading.Event()
        self.done = 0
        self.failures: list[str] = []

    def run(self) -> None:
        for n in itertools.count():
            if self.over.is_set():
                return
            key, value = f"{self.label}:{n}", str(n)
            for command, said in (["put", key, value], None), (["get", key], value):
                outcome = run_program([*self.command, *command])
                if outcome.code != 0 or said not in (None, outcome.out.decode().strip()):
                    self.failures.append(f"{command}: {outcome}")
            self.done += 1


class Counting(threading.Thread):
    """Increments one counter. An increment that fails may still have been applied."""

    def __init__(self, keyspace: str) -> None:
        super().__init__(daemon=True)
        self.keyspace = keyspace
        self.over = threading.Event()
        self.done = 0
        self.failed = 0

    def add(self, amount: int) -> int | None:
        """The counter's new value, if the addition was acknowledged."""
        raise NotImplementedError

    def run(self) -> None:
        while not self.over.wait(0.05):
            try:
                is_acknowledged = self.add(1) is not None
            except ConnectionRefusedError:
                continue
            except OSError:
                is_acknowledged = False
            self.done += is_acknowledged
            self.failed += not is_acknowledged


class NativeCounting(Counting):
    def __init__(self, programs: pathlib.Path, keyspace: str) -> None:
        super().__init__(keyspace)
        self.command = [programs / "covey", "--node", ",".join(NODES), "--keyspace", keyspace]

    def add(self, amount: int) -> int | None:
        read = ["--consistency", "ALL", "counter", "get", "counted"]
        words = ["counter", "add", "counted", str(amount)] if amount else read
        outcome = run_program([*self.command, *words])
        return int(outcome.out or 0) if outcome.code == 0 else None


class TableCounting(Counting):
    """Counts in a table with a stream, through each node in turn."""

    def __init__(self) -> None:
        super().__init__("dynamodb")
        self.ports = itertools.cycle(range(DYNAMODB_PORT, DYNAMODB_PORT + len(NODES)))
        table = {
            "TableName": "counters",
            "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
            "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
            "BillingMode": "PAY_PER_REQUEST",
            "StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"},
        }
        wait_until(lambda: self.send("ListTables", {}).status == 200, START_SECONDS, "a leader")
        created = self.send("CreateTable", table)
        assert created.status == 200, created

    def send(self, operation: str, body: object) -> dynamodb.Response:
        headers = f"amz-sdk-invocation-id: {uuid.uuid4()}", "amz-sdk-request: attempt=1"
        with contextlib.closing(dynamodb.Connection(next(self.ports))) as connection:
            return connection.send(dynamodb.request(operation, body, *headers))

    def add(self, amount: int) -> int | None:
        update = {
            "TableName": "counters",
            "Key": {"id": {"S": "counted"}},
            "UpdateExpression": "ADD n :amount",
            "ExpressionAttributeValues": {":amount": {"N": str(amount)}},
            "ReturnValues": "ALL_NEW",
        }
        response = self.send("UpdateItem", update)
        return int(response.json()["Attributes"]["n"]["N"]) if response.status == 200 else None


class MemcachedCounting(Counting):
    """Counts in a linearizable keyspace, through each node in turn."""

    def __init__(self) -> None:
        super().__init__("items")
        self.ports = itertools.cycle(range(MEMCACHED_PORT, MEMCACHED_PORT + len(NODES)))
        wait_until(lambda: self.send("set counted 0 0 1\r\n0") == "STORED", START_SECONDS, "a set")

    def send(self, command: str) -> str:
        with contextlib.closing(memcached.Connection(next(self.ports))) as connection:
            return connection.text(command)

    def add(self, amount: int) -> int | None:
        reply = self.send(f"incr counted {amount}")
        return int(reply) if reply.isdigit() else None


def wait_for_progress(threads: list[Load | Counting]) -> None:
    goals = [(x, x.done + 5) for x in threads]
    wait_until(lambda: all(x.done >= n for x, n in goals), START_SECONDS, "all progress")


class UpgradeTest(ReleaseCase):
    def is_unfinished(self) -> bool:
        return bool(json.loads(self.covey("default", "status", "--json"))["upgrade_unfinished"])

    def check_counter(self, clients: list[Counting]) -> None:
        least = sum(x.done for x in clients)
        most = least + sum(x.failed for x in clients)
        reader = clients[-1]
        value = wait_until(lambda: reader.add(0), START_SECONDS, "the counter is read")
        self.assertTrue(least <= value <= most, f"{reader.keyspace}: {least} <= {value} <= {most}")

    def test_nodes_are_upgraded_and_rolled_back_under_load(self) -> None:
        try:
            releases.install(self.release, self.old)
        except releases.NotInHistory as missing:
            self.skipTest(str(missing))
        shutil.rmtree(self.home / "data")
        (self.home / "data").mkdir()
        for number in 1, 2, 3:
            self.start(number, self.old)
        self.wait_until_whole()
        clients = [Load(self.old, "old"), Load(NEW, "new")]
        counters: list[Counting] = [
            NativeCounting(x, y) for y in COUNTER_KEYSPACES for x in (self.old, NEW)
        ]
        counters += [TableCounting(), MemcachedCounting()]
        threads: list[Load | Counting] = [*clients, *counters]
        for thread in threads:
            thread.start()
            self.addCleanup(thread.over.set)
        for number, programs in (1, NEW), (2, NEW), (2, self.old), (2, NEW), (3, NEW):
            # As the page for operators says.
            asked = ["may-stop", f"n{number}", "--wait-s", str(START_SECONDS)]
            may = run_program(
                [NEW / "covey", "--node", ",".join(NODES), *asked], seconds=2 * START_SECONDS
            )
            self.assertEqual(may.code, 0, may.err)
            self.stop(number)
            self.start(number, programs)
            self.wait_until_whole()
            wait_for_progress(threads)
        self.assertTrue(self.is_unfinished())
        self.covey("default", "upgrade", "finish", "--wait-s", str(START_SECONDS))
        wait_until(lambda: not self.is_unfinished(), START_SECONDS, "the upgrade is finished")
        wait_for_progress(threads)
        for thread in threads:
            thread.over.set()
            thread.join()
        for name in {x.keyspace for x in counters}:
            self.check_counter([x for x in counters if x.keyspace == name])
        for client in clients:
            self.assertEqual(client.failures, [], self.logs())


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    names = loader.getTestCaseNames(UpgradeTest)
    return unittest.TestSuite(UpgradeTest(x, releases.RELEASES[-1]) for x in names)


if __name__ == "__main__":
    skips.main(verbosity=2)
