"""A redis-py application that stores documents in a linearizable and a leaderless keyspace."""

import functools
import itertools
import random
from collections.abc import Callable, Iterable
from typing import Any

import redis

from tests.harness.dynamodb_sdk import Worker, stop_workers
from tests.harness.sorted_runs import cold_value
from deployment import WAIT_SECONDS, SecureCluster

DATABASES = {"db1": 1, "sessions": 2}
LINEARIZABLE = "db1"
# Cold documents never change, so they stay in the oldest files.
COLD_KEYS = 1000
# A new document is read back and deleted after this many further writes.
HOT_KEYS = 100
# No document expires during the test, but a standby must keep the times.
HOT_TTL_SECONDS = 86_400
BATCH = 100
# Most requests must be simple reads. Otherwise a node's p99 is that of the bank's transactions,
# which wait for each other across data centres, and CoveySlow fires without a fault.
READS_PER_STEP = 40


def batches(prefix: str, first: int = 0) -> Iterable[dict[str, bytes]]:
    for start in itertools.count(first, BATCH):
        yield {f"{prefix}:{i}": cold_value(i) for i in range(start, start + BATCH)}


class Documents:
    def __init__(self, cluster: SecureCluster, seed: int) -> None:
        self.cluster = cluster
        self.rng = random.Random(seed)
        self.written = dict.fromkeys(DATABASES, 0)
        self.deploy()
        for keyspace in DATABASES:
            with self.connect(keyspace) as client:
                for batch in itertools.islice(batches("cold"), COLD_KEYS // BATCH):
                    client.mset(batch)
        self.workers = {
            f"{kind} in {x}": Worker(functools.partial(self.attempt, step, x), 0.2)
            for x in DATABASES
            for kind, step in (("reads", self.read), ("writes", self.write))
        }

    def connect(self, keyspace: str, port: int = 0, seconds: float = WAIT_SECONDS) -> Any:
        return redis.Redis(
            "127.0.0.1",
            port or self.cluster.ports("redis")[0],
            DATABASES[keyspace],
            username="docs",
            password=self.password,
            ssl=True,
            ssl_ca_certs=self.cluster.ca_file,
            socket_timeout=seconds,
        )

    def deploy(self) -> None:
        """Loads the present password."""
        self.password = (self.cluster.home / "docs.password").read_text().strip()
        ports = self.cluster.ports("redis")
        self.clients = {x: [self.connect(x, port, 2) for port in ports] for x in DATABASES}

    def attempt(self, step: Callable[[Any, str], bool], keyspace: str) -> bool:
        """A failed step is retried through a random node. A failed login fails the test."""
        try:
            return step(self.rng.choice(self.clients[keyspace]), keyspace)
        except redis.RedisError as error:
            if isinstance(error, redis.AuthenticationError) or "WRONGPASS" in str(error):
                raise
            return False

    def read(self, client: Any, keyspace: str) -> bool:
        numbers = self.rng.sample(range(COLD_KEYS), READS_PER_STEP)
        commands = client.pipeline(transaction=False)
        for number in numbers:
            commands.get(f"cold:{number}")
        for number, value in zip(numbers, commands.execute()):
            assert value == cold_value(number), f"cold:{number} in {keyspace} is {value!r:.80}"
        return True

    def write(self, client: Any, keyspace: str) -> bool:
        """A leaderless read can miss a write for a while. A lost write stops all progress."""
        number = self.written[keyspace]
        old = number - HOT_KEYS
        commands = client.pipeline(transaction=False)
        commands.set(f"hot:{number}", cold_value(number), ex=HOT_TTL_SECONDS)
        _, value, _ = commands.get(f"hot:{old}").delete(f"hot:{old - 1}").execute()
        if old >= 0 and value != cold_value(old):
            assert keyspace != LINEARIZABLE and value is None, f"hot:{old} is {value!r:.80}"
            return False
        self.written[keyspace] += 1
        return True

    def fill_quota(self) -> list[str]:
        """Uploads documents until the quota refuses them. Returns the keys to delete."""
        keys: list[str] = []
        with self.connect(LINEARIZABLE) as client:
            for batch in itertools.islice(batches("upload"), 500):
                keys += batch
                try:
                    client.mset(batch)
                except redis.ResponseError as error:
                    if str(error).startswith("OOM"):
                        return keys
                    raise
        raise AssertionError("the quota has refused no write")

    def delete(self, keys: list[str]) -> None:
        with self.connect(LINEARIZABLE) as client:
            for first in range(0, len(keys), 10 * BATCH):
                client.delete(*keys[first:first + 10 * BATCH])

    def progress(self) -> dict[str, int]:
        return {name: x.progress() for name, x in self.workers.items()}

    def stop(self) -> None:
        stop_workers(list(self.workers.values()))
