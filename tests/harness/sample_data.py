"""Values of every type, written through every port into keyspaces of every policy."""

import contextlib
import functools
import uuid
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from tests.harness import dynamodb, memcached, resp
from tests.harness.node import PORT_POOL
from tests.harness.programs import wait_until

WAIT_SECONDS = 60
STORED_KEYSPACES: dict[str, Any] = {
    "default": {"policy": "linearizable", "splits": "manual", "transactions": True},
    "siblings": {"policy": "siblings"},
    "lww": {"policy": "lww"},
    "mergeable": {"policy": "mergeable"},
    "items": {"policy": "linearizable"},
    **dynamodb.TABLES,
}
KEYSPACES = STORED_KEYSPACES | {"cache": {"policy": "cache"}}
DATABASES = ["default", "siblings", "lww", "mergeable", "cache"]
# Each row has a Redis command that writes the key `@`, a command that reads it, and the reply.
REDIS_VALUES: list[tuple[str, str, object]] = [
    ("SET @ text EX 86400", "GET @", b"text"),
    ("INCRBY @ 7", "GET @", b"7"),
    ("HSET @ f 1 g 2", "HMGET @ f g", [b"1", b"2"]),
    ("SADD @ a b", "SMISMEMBER @ a b c", [":1", ":1", ":0"]),
]
LINEARIZABLE_VALUES: list[tuple[str, str, object]] = [
    ("RPUSH @ a b", "LRANGE @ 0 -1", [b"a", b"b"]),
    ("ZADD @ 2 a 1 b", "ZRANGE @ 0 -1", [b"b", b"a"]),
    ("XADD @ 1-1 f v", "XRANGE @ - +", [[b"1-1", [b"f", b"v"]]]),
    ("SETRANGE @ 300000 end", "GETRANGE @ 299999 -1", b"\0end"),
    ("MSET @a 1 @b 2 @c 3", "MGET @a @b @c", [b"1", b"2", b"3"]),
]
TABLE = {
    "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": x, "AttributeType": "S"} for x in ("id", "stage")],
    "GlobalSecondaryIndexes": [
        {
            "IndexName": "ByStage",
            "KeySchema": [{"AttributeName": "stage", "KeyType": "HASH"}],
            "Projection": {"ProjectionType": "ALL"},
        }
    ],
    "BillingMode": "PAY_PER_REQUEST",
    "StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
}


class Sample(NamedTuple):
    """One value. Requests are retried, because they can fail while partitions elect leaders."""

    name: str
    write: Callable[[], object]
    read: Callable[[], object]
    expected: object

    def store(self) -> None:
        def is_stored() -> bool:
            self.write()
            return self.read() == self.expected

        wait_until(is_stored, WAIT_SECONDS, f"{self.name} is written")

    def check(self) -> None:
        try:
            wait_until(lambda: self.read() == self.expected, WAIT_SECONDS, f"{self.name} is read")
        except AssertionError as failure:
            raise AssertionError(f"{failure}: {self.read()!r} is not {self.expected!r}") from None


def add_ports(node: Any) -> None:
    node.knobs |= {f"{x}.port": PORT_POOL.take() for x in ("redis", "memcached", "dynamodb")}
    node.knobs |= {
        "redis.cluster": "false",
        "redis.databases": ",".join(DATABASES),
        "memcached.keyspace": "items",
    }


def redis_sample(node: Any, keyspace: str, key: str, row: tuple[str, str, object]) -> Sample:
    def run(*commands: str) -> object:
        lines = [f"SELECT {DATABASES.index(keyspace)}", *commands]
        with resp.Connection(node.knobs["redis.port"], WAIT_SECONDS) as connection:
            selected, *replies = [connection.run(x.replace("@", key).split()) for x in lines]
        assert selected == "+OK", selected
        return replies[-1]

    write, read, expected = row
    # Deleting the key first makes the write safe to retry.
    return Sample(f"{key} in {keyspace}", lambda: run("DEL @", write), lambda: run(read), expected)


def native_sample(cluster: Any, node: Any, keyspace: str, key: str) -> Sample:
    run = functools.partial(cluster.covey, "--keyspace", keyspace, via=node.name)
    name = f"{key} in {keyspace}"
    return Sample(name, lambda: run("set", key, "text"), lambda: run("get", key).out, b"text")


def memcached_sample(node: Any, key: str) -> Sample:
    def run(command: str) -> str:
        with contextlib.closing(memcached.Connection(memcached.port_of(node))) as connection:
            return connection.text(command)

    write, expected = f"set {key} 42 0 4\r\ntext", f"VALUE {key} 42 4\r\ntext\r\nEND"
    return Sample(f"the item {key}", lambda: run(write), lambda: run(f"get {key}"), expected)


def dynamodb_sample(node: Any, table: str) -> Sample:
    item = {"id": {"S": "a"}, "stage": {"S": "open"}, "more": {"L": [{"N": "1.5"}, {"B": "AP8="}]}}

    def run(operation: str, **body: object) -> Any:
        # As for a call of an SDK, the node then also stores the result.
        headers = f"amz-sdk-invocation-id: {uuid.uuid4()}", "amz-sdk-request: attempt=1"
        request = dynamodb.request(operation, body | {"TableName": table}, *headers)
        with contextlib.closing(dynamodb.Connection(dynamodb.port_of(node))) as connection:
            return connection.send(request).json()

    return Sample(
        f"the table {table}",
        lambda: (run("CreateTable", **TABLE), run("PutItem", Item=item)),
        lambda: [x.get("Items") for x in (run("Scan"), run("Scan", IndexName="ByStage"))],
        [[item], [item]],
    )


def stored_samples(cluster: Any, node: Any, label: str) -> Iterator[Sample]:
    for keyspace in (x for x in DATABASES if x in STORED_KEYSPACES):
        yield native_sample(cluster, node, keyspace, f"{label}:native")
        for row in REDIS_VALUES + (LINEARIZABLE_VALUES if keyspace == "default" else []):
            yield redis_sample(node, keyspace, f"{label}:{row[0].split()[0]}", row)
    yield memcached_sample(node, label)
    yield dynamodb_sample(node, label)


def write(cluster: Any, via: str, label: str) -> None:
    """Writes one set of values through the node `via`. Their keys start with `label`."""
    for sample in stored_samples(cluster, cluster[via], label):
        sample.store()
    redis_sample(cluster[via], "cache", label, REDIS_VALUES[0]).store()


def check(cluster: Any, via: str, *labels: str) -> None:
    """Reads the sets of values with these labels, except from the cache, which restarts empty."""
    for label in labels:
        for sample in stored_samples(cluster, cluster[via], label):
            sample.check()
