"""Transfers across partitions keep their total while bits flip and partitions split."""

import contextlib
import os
import time
from typing import Any

from tests.harness import dynamodb, mixed_load, skips, sorted_runs
from tests.harness.cluster import wait_until
from tests.harness.partition_cases import LINEARIZABLE, WAIT_SECONDS, TransactionCase
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection

WRITERS = 8
# After each split. One more bit flips just before it.
FLIPS = 3
SPLITS = 2
PHOTOS = SPLITS * (1 + FLIPS)


def photo(name: str) -> bytes:
    """A value that no transfer uses."""
    return f"<photo {name}>".encode().ljust(9000, b"v")


class RedisBank:
    """The payers stay in the first partition, and the photos are always in the newest one.

    Each split moves payees. The slots of the tags b, d and a are 3300, 11298 and 15495.
    """

    keyspace = "default"

    def __init__(self, test: TransactionCase) -> None:
        self.test = test
        self.payers = [f"{{b}}{i}" for i in range(WRITERS)]
        self.payees = [f"{{{'da'[i % 2]}}}{i}" for i in range(WRITERS)]
        self.photos = [f"{{a}}photo{i}" for i in range(PHOTOS)]
        self.split_options = [["--slot", 8192], ["--slot", 12288]]
        writes = (["SET", x, photo(x)] for x in self.photos)
        test.assertEqual({*sorted_runs.run_all(test.ports["n1"], writes)}, {"+OK"})
        self.reader = self.connect("n1")

    def connect(self, node: str) -> Connection:
        return self.test.enterContext(Connection(self.test.ports[node], WAIT_SECONDS))

    def transfer(self, connection: Connection, payer: str, payee: str) -> bool:
        block = [["MULTI"], ["DECR", payer], ["INCR", payee], ["EXEC"]]
        return isinstance(connection.run_pipeline(block)[-1], list)

    def read(self, name: str) -> bytes | None:
        reply = self.reader.run(["GET", name])
        return reply if isinstance(reply, bytes) else None


class DynamoDBBank:
    """The same with items, whose order in the keyspace is that of a scan."""

    keyspace = "dynamodb"

    def __init__(self, test: TransactionCase) -> None:
        self.test = test
        mixed_load.create_table(test.cluster["n1"])
        self.reader = connection = self.connect("n1")
        for i in range(2 * WRITERS + PHOTOS):
            connection.call("PutItem", TableName="items", Item={"id": {"S": str(i)}})
        scanned = connection.call("Scan", TableName="items", ConsistentRead=True)["Items"]
        names = [x["id"]["S"] for x in scanned]
        self.payers, self.payees = names[:WRITERS], names[WRITERS:2 * WRITERS]
        self.photos = names[2 * WRITERS:]
        for name in self.photos:
            item = {"id": {"S": name}, "v": {"S": photo(name).decode()}}
            connection.call("PutItem", TableName="items", Item=item)
        # The keys of the catalog follow those of the items (docs/internals/format/dynamodb.md).
        keys = test.done(test.cluster.covey("keys", "--keyspace", "dynamodb")).split(b"\n")
        self.split_options = [
            ["--after", os.fsdecode(keys[count - 1])] for count in (WRITERS, WRITERS * 3 // 2)
        ]

    def connect(self, node: str) -> dynamodb.Connection:
        connection = dynamodb.Connection(dynamodb.port_of(self.test.cluster[node]))
        return self.test.enterContext(contextlib.closing(connection))

    def transfer(self, connection: dynamodb.Connection, payer: str, payee: str) -> bool:
        updates = [
            {"Update": {"TableName": "items", "Key": {"id": {"S": name}},
                        "UpdateExpression": "ADD v :n",
                        "ExpressionAttributeValues": {":n": {"N": amount}}}}
            for name, amount in ((payer, "-1"), (payee, "1"))
        ]
        request = dynamodb.request("TransactWriteItems", {"TransactItems": updates})
        return connection.send(request).status == 200

    def read(self, name: str) -> bytes | None:
        get = {"TableName": "items", "Key": {"id": {"S": name}}, "ConsistentRead": True}
        response = self.reader.send(dynamodb.request("GetItem", get))
        if response.status != 200:
            return None
        (value,) = response.json()["Item"]["v"].values()
        return str(value).encode()


class Writer:
    """Moves one unit at a time between two accounts that no other writer uses."""

    def __init__(self, bank: Any, number: int) -> None:
        self.bank = bank
        self.connection = bank.connect(f"n{number % 3 + 1}")
        self.accounts = bank.payers[number], bank.payees[number]
        self.acknowledged = self.failed = 0

    def transfer(self) -> None:
        # The pause leaves the processors to the nodes.
        time.sleep(0.02)
        if self.bank.transfer(self.connection, *self.accounts):
            self.acknowledged += 1
        else:
            self.failed += 1


class DamagedTransfersTest(TransactionCase):
    def setUp(self) -> None:
        keyspaces = {"default": LINEARIZABLE | {"transactions": True}} | dynamodb.TABLES
        self.cluster = dynamodb.dynamodb_cluster(3, keyspaces)
        self.own(self.cluster)
        self.ports = with_redis(self.cluster)
        dynamodb.start_serving(self.cluster)

    def compact(self) -> None:
        """Writes all rows to sorted runs. It reads every block, so it also finds all damage."""
        self.done(self.cluster.covey("compact"))

    def repairs(self) -> int:
        return sum(self.cluster.statistic(x.name, "damage.repaired_ranges") for x in self.cluster)

    def flip_bit(self, keyspace: str, name: str) -> None:
        """In a photo, on the leader of the newest partition."""
        newest = self.keyspace(keyspace)["ranges"][-1]["partition"]

        def leader() -> str | None:
            rows = (self.cluster.status("n1") or {}).get("partitions", [])
            leaders = {(x["keyspace"], x["partition"]): x["leader"] for x in rows}
            return leaders.get((keyspace, newest))

        node = self.cluster[wait_until(leader, WAIT_SECONDS, "the partition has a leader")]

        def find() -> Any:
            # The repair of a photo also returns the others of its block to the memtable.
            # The Redis port stores a photo in pieces of 4 KB.
            if not (found := sorted_runs.find_in_files(node, photo(name)[:4000], "run.*")):
                self.compact()
            return found

        for path, offset in wait_until(find, WAIT_SECONDS, f"a run of {node.name} has {name}"):
            with contextlib.suppress(FileNotFoundError):
                sorted_runs.flip_bit(path, offset + 100)

    def wait_for_transfers(self, writers: list[Writer]) -> None:
        goals = [(x, x.acknowledged + 3) for x in writers]
        wait_until(lambda: all(x.acknowledged >= n for x, n in goals), WAIT_SECONDS, "transfers")

    def read(self, bank: Any, name: str) -> bytes:
        return bytes(wait_until(lambda: bank.read(name), WAIT_SECONDS, f"{name} is read"))

    def damage_until_repaired(self, bank: Any, names: list[str], writers: list[Writer]) -> None:
        before = self.repairs()
        for name in names:
            self.wait_for_transfers(writers)
            self.flip_bit(bank.keyspace, name)
            self.assertEqual(self.read(bank, name), photo(name))
        # Another node may have become the leader, and served the reads.
        if self.repairs() == before:
            self.compact()
        wait_until(lambda: self.repairs() > before, WAIT_SECONDS, "the damage is repaired")

    def test_redis_and_dynamodb_transfers_keep_their_total(self) -> None:
        banks: list[Any] = [RedisBank(self), DynamoDBBank(self)]
        writers = [Writer(bank, i) for bank in banks for i in range(WRITERS)]
        ends = [self.in_background(x.transfer) for x in writers]
        self.compact()
        for i in range(SPLITS):
            photos = {x: x.photos[i::SPLITS] for x in banks}
            for bank in banks:
                # The split must copy this photo.
                self.flip_bit(bank.keyspace, photos[bank].pop())
                options = bank.split_options[i]
                self.done(self.cluster.covey("keyspace", "split", bank.keyspace, *options))
                self.assertEqual(len(self.keyspace(bank.keyspace)["ranges"]), i + 2)
            self.compact()
            for bank in banks:
                self.damage_until_repaired(bank, photos[bank], writers)
        self.wait_for_transfers(writers)
        for end in ends:
            end()

        print(f"{sum(x.acknowledged for x in writers)} transfers, "
              f"{sum(x.failed for x in writers)} failures, {self.repairs()} repairs")
        for writer in writers:
            debited, credited = (int(self.read(writer.bank, x)) for x in writer.accounts)
            self.assertEqual(debited + credited, 0, (writer.bank.keyspace, writer.accounts))
            self.assertIn(credited - writer.acknowledged, range(writer.failed + 1))
        for bank in banks:
            self.assertEqual([self.read(bank, x) for x in bank.photos], [*map(photo, bank.photos)])


if __name__ == "__main__":
    skips.main()
