"""Base classes for tests of the feed, splits, transactions and merges of a keyspace."""

import contextlib
import itertools
import json
import random
import subprocess
import threading
import unittest
from collections.abc import Callable, Iterable, Sized
from typing import Any

from tests.harness.cluster import COVEY, Cluster, ProcessTest, wait_until
from tests.harness.programs import Outcome
from tests.harness.redis_case import empty_databases, redis, with_redis
from tests.harness.resp import Connection

WAIT_SECONDS = 120
LINEARIZABLE = {"policy": "linearizable"}
# With four partitions, each has one of these. Their slots are 15495, 3300, 7365 and 11298.
KEYS = "a", "b", "c", "d"
ACCOUNTS = [*KEYS, *(f"account{i}" for i in range(6))]


def step(op: str, key: str, **fields: Any) -> dict[str, Any]:
    return {"op": op, "key": key, **fields}


def ordered(version: str) -> tuple[int, ...]:
    return tuple(map(int, version.split(".")))


@unittest.skipIf(redis is None, "python3-redis is not installed")
class FeedCase(ProcessTest):
    def start(self, size: int, **settings: Any) -> None:
        self.cluster = Cluster(size, {"default": LINEARIZABLE | settings, "plain": {}})
        self.own(self.cluster)
        self.ports = with_redis(self.cluster)
        self.cluster.start()
        self.cursor = self.cluster.home / "cursor.txt"
        wait_until(lambda: self.cluster.covey("count").code == 0, WAIT_SECONDS, "leaders")

    def share_node(self, **settings: Any) -> None:
        """Like `start(1)`, for tests that change only keys. The keyspace is empty."""
        self.share(self.start, 1, **settings)
        empty_databases(self.ports)

    def connect(self, node: str = "n1") -> Any:
        client = redis.Redis("127.0.0.1", self.ports[node], socket_timeout=WAIT_SECONDS)
        self.addCleanup(client.close)
        return client

    def alter(self, *options: Any) -> None:
        self.done(self.cluster.covey("keyspace", "alter", "default", "--delete-data", *options))

    def changes(self, *options: Any) -> list[Any]:
        lines = self.done(self.cluster.covey("changes", *options)).splitlines()
        return [json.loads(x) for x in lines]

    def resume(self, *options: Any) -> list[Any]:
        return self.changes("--cursor-file", self.cursor, *options)

    def follow(self, name: str, *options: Any) -> tuple[Any, Callable[[], list[Any]]]:
        """Returns the process, and a function that returns its records so far."""
        output = self.cluster.home / f"{name}.jsonl"
        command = [COVEY, "--node", self.cluster.addresses(), "changes", "--follow", *options]
        with open(output, "wb") as out:
            process = subprocess.Popen(command, stdout=out)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process, lambda: [json.loads(x) for x in output.read_bytes().split(b"\n")[:-1]]


class SplitCase(FeedCase):
    via = "n1"

    def keyspace(self, name: str = "default") -> Any:
        listed = self.cluster.covey("keyspace", "list", "--json", via=self.via)
        listed = json.loads(self.done(listed))
        return next(x for x in listed["keyspaces"] if x["name"] == name)

    def split(self, *options: Any) -> Outcome:
        return self.cluster.covey("keyspace", "split", "default", *options)

    def first_slots(self) -> list[int]:
        return [x["first_slot"] for x in self.keyspace()["ranges"]]

    def wait_for_split(self) -> None:
        wait_until(lambda: self.keyspace()["split"] is None, WAIT_SECONDS, "the split ends")

    def fill(self, client: Any, megabytes: int) -> None:
        with client.pipeline(transaction=False) as pipe:
            for i in range(megabytes * 100):
                pipe.set(f"filler{i}", b"x" * 10_000)
            pipe.execute()

    def in_background(self, work: Callable[[], object]) -> Callable[[], None]:
        """Repeats `work`. Returns a function that ends that, and raises what `work` has."""
        stop = threading.Event()
        errors: list[Exception] = []

        def repeat() -> None:
            try:
                while not stop.is_set():
                    work()
            except Exception as error:
                errors.append(error)

        thread = threading.Thread(target=repeat)
        thread.start()

        def end() -> None:
            stop.set()
            thread.join()
            if errors:
                raise errors.pop()

        self.addCleanup(end)
        return end


def transaction(steps: Any, conditions: Any = ()) -> bytes:
    return json.dumps({"conditions": conditions, "steps": steps}).encode()


class TransactionCase(SplitCase):
    def transact(self, steps: Any, conditions: Any = (), keyspace: str = "default") -> Outcome:
        options = "--keyspace", keyspace, "--timeout-ms", 30_000
        return self.cluster.covey(*options, "transact", "-", stdin=transaction(steps, conditions))

    def values(self, keys: Iterable[str] = KEYS, keyspace: str = "default") -> list[Any]:
        """Reads them in one native transaction."""
        read = self.done(self.transact([step("get", x) for x in keys], keyspace=keyspace))
        return [x.get("value") for x in json.loads(read)["steps"]]

    def open(self, node: str = "n1") -> Connection:
        connection = Connection(self.ports[node])
        self.addCleanup(connection.close)
        return connection

    def replies(self, commands: str, connection: Connection | None = None) -> list[Any]:
        """Sends commands, which semicolons separate, before it reads any reply."""
        connection = connection or self.open()
        lines = [x.split() for x in commands.split(";")]
        for line in lines:
            connection.send(line)
        return [connection.read() for _ in lines]

    def wait_for(self, items: Sized, more: int = 50) -> None:
        goal = len(items) + more
        wait_until(lambda: len(items) >= goal, WAIT_SECONDS, "the writers make progress")

    def start_transfers(
        self, node: str, tolerated: Iterable[type[Exception]] = ()
    ) -> tuple[list[tuple[str, str]], Callable[[], None]]:
        """The balances add up to 0. Returns the transfers that have succeeded, and the end."""
        client = self.connect(node)
        made = []

        def transfer() -> None:
            payer, payee = random.sample(ACCOUNTS, 2)
            with contextlib.suppress(*tolerated):
                client.pipeline().decrby(payer, 7).incrby(payee, 7).execute()
                made.append((payer, payee))
                self.assert_balanced(client.mget(ACCOUNTS))

        return made, self.in_background(transfer)

    def assert_balanced(self, balances: list[Any]) -> None:
        self.assertEqual(sum(int(x or 0) for x in balances), 0, balances)

    def assert_applied_once(self, transfers: list[tuple[str, str]]) -> None:
        balances = dict.fromkeys(ACCOUNTS, 0)
        for payer, payee in transfers:
            balances[payer] -= 7
            balances[payee] += 7
        self.assertEqual([int(x or 0) for x in self.values(ACCOUNTS)], [*balances.values()])


class MergeCase(TransactionCase):
    def merge(self, partition: int, *options: Any) -> Outcome:
        return self.cluster.covey("keyspace", "merge", "default", "--partition", partition,
                                  *options)

    def partitions(self) -> list[int]:
        return [x["partition"] for x in self.keyspace()["ranges"]]

    def check_feed_across_merges(self, *split_options: Any) -> None:
        """The split moves the key "d", and keeps "b". The retention must be a few seconds."""
        client = self.connect()
        selections: dict[str, list[str]] = {"bd": [], "d": ["--key", "d"], "b": ["--prefix", "b"]}
        followers: dict[str, Callable[[], list[Any]]] = {}
        saved: dict[str, list[Any]] = {}
        counts = itertools.count(1)

        def catch_up(keys: str) -> None:
            cursor = self.cluster.home / f"{keys}.txt"
            saved[keys] += self.changes("--cursor-file", cursor, *selections[keys])

        def write_and_check() -> None:
            count = next(counts)
            client.mset({"b": count, "d": count})
            for keys in selections:
                catch_up(keys)
            for keys, followed in followers.items():
                wait_until(lambda: len(followed()) >= count * len(keys), WAIT_SECONDS, "records")
                for records in followed(), saved[keys]:
                    by_key = sorted(records, key=lambda x: x["key"])
                    self.assertEqual([(x["key"], int(x["value"])) for x in by_key],
                                     [*itertools.product(keys, range(1, count + 1))])

        for keys, options in selections.items():
            followers[keys], saved[keys] = self.follow(keys, *options)[1], []
            catch_up(keys)
        write_and_check()
        for _ in range(2):
            self.done(self.split(*split_options))
            write_and_check()
            source = self.partitions()[-1]
            wait_until(lambda: self.merge(source).code == 0, WAIT_SECONDS, "the feed is silent")
            write_and_check()
