"""A cluster with linearizable and leaderless Redis databases, which the tests of a class share."""

import json
import unittest
from typing import Any

from tests.harness.cluster import Cluster, ProcessTest, wait_until
from tests.harness.redis_case import connect, redis, reply_or_error, with_redis
from tests.harness.resp import Connection

# In the order of their database numbers. Cluster clients use database 0.
KEYSPACES = {
    "sharded": {"policy": "linearizable", "partitions": 8},
    "default": {"policy": "linearizable"},
    "lww": {"policy": "lww"},
    "siblings": {"policy": "siblings"},
}
SHARDED, DEFAULT, LWW, SIBLINGS = range(4)
WAIT_SECONDS = 60
ENDLESS_SCRIPT = "redis.call('incr', 'a'); redis.call('sadd', 's', 'x'); while true do end"


def wait_until_served(port: int) -> None:
    """DBSIZE needs the leader of every partition."""
    for database in SHARDED, DEFAULT:
        with connect(port, database) as client:
            wait_until(
                lambda: isinstance(reply_or_error(client, "DBSIZE"), int), WAIT_SECONDS, "leaders"
            )


@unittest.skipIf(redis is None, "python3-redis is not installed")
class LinearizableCase(ProcessTest):
    """Shares a cluster with three replicas of each keyspace."""

    size = 3
    knobs: dict[str, Any] = {}
    cluster: Any
    ports: dict[str, int]

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Cluster(cls.size, KEYSPACES)
        cls.addClassCleanup(cls.cluster.close)
        cls.shared = [cls.cluster]
        databases = {"redis.databases": json.dumps([*KEYSPACES])}
        cls.ports = with_redis(cls.cluster, **databases, **cls.knobs)
        cls.cluster.start()
        for port in cls.ports.values():
            wait_until_served(port)

    def client(self, node: str = "n1", database: int = DEFAULT) -> Any:
        client = connect(self.ports[node], database)
        self.addCleanup(client.close)
        return client

    def connection(self, node: str, *commands: str) -> Connection:
        """A RESP connection to database 0 that has run these commands."""
        connection = Connection(self.ports[node])
        self.addCleanup(connection.close)
        for command in commands:
            connection.run(command.split())
        return connection

    def fails(self, text: str) -> Any:
        return self.assertRaisesRegex(redis.ResponseError, text)

    def partitions(self, keyspace: str) -> list[Any]:
        """As `covey status` reports them."""
        return [x for x in self.cluster.status("n1")["partitions"] if x["keyspace"] == keyspace]

    def leader(self) -> str:
        """Of the keyspace with one partition."""
        return wait_until(
            lambda: self.partitions("default")[0]["leader"], WAIT_SECONDS, "there is a leader"
        )


class BlockingCase(LinearizableCase):
    def wait_for_blocked(self, node: str, count: int) -> None:
        client = self.client(node)
        wait_until(
            lambda: client.info("clients")["blocked_clients"] == count,
            WAIT_SECONDS,
            f"{count} clients are blocked on {node}",
        )

    def block(self, node: str, command: str) -> Connection:
        """Returns once the command has found nothing."""
        client = self.client(node)
        before = client.info("clients")["blocked_clients"]
        connection = self.connection(node, f"SELECT {DEFAULT}")
        connection.send(command.split())
        self.wait_for_blocked(node, before + 1)
        # A node's writes can overtake one batch, but this one waits for both.
        for _ in range(2):
            client.delete("barrier")
        return connection
