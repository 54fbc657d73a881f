"""A node and a Redis server to move data between, with sample keys of every type."""

import json
import math
import pathlib
import subprocess
import tempfile
import unittest
from typing import Any

from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.redis_case import RedisCase, empty_databases, redis
from tests.harness.redis_servers import SERVER

LINEARIZABLE = {"policy": "linearizable"}
# In the order of their database numbers.
KEYSPACES: dict[str, Any] = {"default": LINEARIZABLE, "db1": LINEARIZABLE, "plain": {}}
# More than one part has.
LARGE = 5000
EXPIRY_S = 4102444800
PACKED_HASH = bytes.fromhex("00c07e59fe1d 01 01 0161 0131")
LOOKALIKES = [PACKED_HASH, PACKED_HASH[:7] + b"payload", PACKED_HASH[:7] + b"\0"]


def fill_basic_types(client: Any) -> None:
    client.mset({"text": b"\0\xff", "empty": "", "number": "-70000", "long": "abc" * 9000})
    client.mset({f"lookalike{i}": value for i, value in enumerate(LOOKALIKES)})
    for name, size in ("small", 3), ("large", LARGE):
        client.hset(f"{name} hash", mapping={f"f{i}": i**3 for i in range(size)})
        client.sadd(f"{name} set", *(f"m{i}" for i in range(size)))
    client.sadd("integers", 1, -2, 2**40)
    for key in "text", "large hash":
        client.expireat(key, EXPIRY_S)


def fill_all_types(client: Any) -> None:
    fill_basic_types(client)
    for name, size in ("small", 5), ("large", LARGE):
        client.rpush(f"{name} list", "", "x" * 5000, *((-7) ** (i % 23) for i in range(size)))
        client.zadd(f"{name} zset", {f"m{i}": i / 4 for i in range(size)} | {"end": math.inf})
        stream, pipeline = f"{name} stream", client.pipeline(transaction=False)
        for i in range(1, size + 1):
            fields = {"n": str(i)} if i % 3 else {"a": "x" * 200, "b": ""}
            pipeline.xadd(stream, fields, f"{i}-{i % 7}")
        pipeline.execute()
        for group in "workers", "idle":
            client.xgroup_create(stream, group, 0)
        client.xreadgroup("workers", "b", {stream: ">"}, 2)
        client.xreadgroup("workers", "a", {stream: ">"}, size - 3)
        client.xdel(stream, "2-2", f"{size}-{size % 7}")
    client.xgroup_create("empty stream", "workers", "$", mkstream=True)
    client.expireat("large list", EXPIRY_S)


def stream_of(client: Any, key: bytes) -> Any:
    """Leaves out what describes the server's own data structures."""
    reply = client.execute_command("XINFO", "STREAM", key, "FULL", "COUNT", 0)
    pairs = zip(reply[::2], reply[1::2], strict=True)
    stream = {name: value for name, value in pairs if not name.startswith(b"radix")}
    for consumer in (x for group in stream[b"groups"] for x in group[-1]):
        # Redis 7.2 added this field, and covey replies as 7.0 does.
        if consumer[4] == b"active-time":
            del consumer[4:6]
    return stream


def contents(client: Any) -> dict[bytes, Any]:
    readers = {
        b"string": client.get,
        b"hash": client.hgetall,
        b"set": client.smembers,
        b"list": lambda key: client.lrange(key, 0, -1),
        b"zset": lambda key: client.zrange(key, 0, -1, withscores=True),
        b"stream": lambda key: stream_of(client, key),
    }
    # An import may move an expiry by the time that its request takes.
    return {
        key: (readers[client.type(key)](key), round(client.execute_command("EXPIRETIME", key), -2))
        for key in client.scan_iter()
    }


@unittest.skipIf(redis is None or SERVER is None, "python3-redis or redis-tools is missing")
class MigrationCase(RedisCase):
    """The tests of a class share the node. Each begins without keys and functions."""

    keyspaces = KEYSPACES

    def setUp(self) -> None:
        keyspaces = {name: x | {"replication": 1} for name, x in self.keyspaces.items()}
        self.cluster, ports = self.share(
            self.start_redis, 1, keyspaces, **{"redis.databases": json.dumps([*KEYSPACES])}
        )
        self.port = ports["n1"]
        self.default, self.db1, self.plain = (self.connect(self.port, i) for i in range(3))
        home = tempfile.TemporaryDirectory(prefix="covey-migration-")
        self.addCleanup(home.cleanup)
        self.home = pathlib.Path(home.name)
        # The node still runs the commands that a killed import has sent.
        wait_until(
            lambda: self.default.info("clients")["connected_clients"] == 1, 60, "no other client"
        )
        empty_databases(ports)
        for client in self.default, self.db1:
            client.execute_command("FUNCTION", "FLUSH")

    def covey(self, keyspace: str, *arguments: Any, **options: Any) -> Any:
        return self.cluster.covey("--keyspace", keyspace, *arguments, **options)

    def connect(self, port: int, database: int = 0) -> Any:
        client = redis.Redis("127.0.0.1", port, database, socket_timeout=60)
        self.addCleanup(client.connection_pool.disconnect)
        return client

    def start_server(self, program: Any = SERVER, *first: str) -> Any:
        """The server loads dump.rdb if an earlier one has saved it."""
        port = int(PORT_POOL.take())
        options = [*first, "--port", str(port), "--bind", "127.0.0.1", "--dir", str(self.home)]
        process = subprocess.Popen(
            ["redis-server", *options, "--save", ""], executable=program, stdout=subprocess.DEVNULL
        )
        self.addCleanup(process.wait, 20)
        self.addCleanup(process.terminate)
        client = self.connect(port)

        def responds() -> bool:
            try:
                return bool(client.ping())
            except redis.ConnectionError:
                return False

        wait_until(responds, 20, "redis-server responds")
        return client

    def assert_holds(self, client: Any, expected: dict[bytes, Any]) -> None:
        """Names only the keys, since a difference of large values takes minutes to print."""
        found = contents(client)
        self.assertEqual([x for x in found | expected if found.get(x) != expected.get(x)], [])

    def assert_says(self, outcome: Any, code: int, *phrases: str) -> None:
        self.assertEqual(outcome.code, code, outcome.err)
        for phrase in phrases:
            self.assertIn(phrase, outcome.err)
