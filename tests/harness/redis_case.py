"""Nodes with a Redis port, and redis-py and redis-cli as their clients."""

import itertools
import subprocess
import sys
from typing import Any

from tests.harness.cluster import PORT_POOL, Cluster, ProcessTest, wait_until
from tests.harness.resp import Connection

# Debian's redis-py, whichever Python runs the tests. A test skips if `redis` is None.
sys.path.append("/usr/lib/python3/dist-packages")
try:
    import redis  # type: ignore[import]
except ImportError:
    redis = None

KEYSPACES = {"default": {}, "lww": {"policy": "lww"}}
WAIT_SECONDS = 60


def with_redis(cluster: Any, **knobs: Any) -> dict[str, int]:
    """Gives each node a Redis port before it starts."""
    ports = {}
    for node in cluster:
        ports[node.name] = int(PORT_POOL.take())
        node.knobs = node.knobs | {"redis.port": ports[node.name]} | knobs
    return ports


def empty_databases(ports: dict[str, int]) -> None:
    """Deletes the keys that earlier tests have left, and waits until no node counts any."""
    for port in ports.values():
        with Connection(port, WAIT_SECONDS) as client:

            def is_empty() -> bool:
                size = client.run(["DBSIZE"])
                if size != ":0" and size.startswith(":"):
                    client.run(["FLUSHDB"])
                return bool(size == ":0")

            for database in itertools.count():
                if client.run(["SELECT", database]) != "+OK":
                    break
                wait_until(is_empty, WAIT_SECONDS, f"database {database} is empty")


class RedisCase(ProcessTest):
    def start_redis(
        self, size: int = 3, keyspaces: Any = KEYSPACES, **knobs: Any
    ) -> tuple[Any, dict[str, int]]:
        cluster = Cluster(size, keyspaces)
        self.own(cluster)
        ports = with_redis(cluster, **knobs)
        cluster.start()
        return cluster, ports

    def share_redis(
        self, size: int = 3, keyspaces: Any = KEYSPACES, **knobs: Any
    ) -> tuple[Any, dict[str, int]]:
        """Like `start_redis`, for tests that break no node. The databases are empty."""
        cluster, ports = self.share(self.start_redis, size, keyspaces, **knobs)
        empty_databases(ports)
        return cluster, ports

    def talk(self, port: int, *commands: str) -> str:
        """What redis-cli prints for these lines."""
        done = subprocess.run(
            ["redis-cli", "-p", str(port)],
            input="\n".join(commands).encode(),
            capture_output=True,
            timeout=60,
            check=False,
        )
        return done.stdout.decode(errors="replace")


def reply_or_error(client: Any, *command: Any) -> Any:
    try:
        return client.execute_command(*command)
    except redis.ResponseError as error:
        return error


def connect(port: int, database: int) -> Any:
    return redis.Redis("127.0.0.1", port, database, socket_timeout=60, decode_responses=True)
