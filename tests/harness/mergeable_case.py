"""What the process tests of mergeable keyspaces share: Redis clients and split clusters."""

from typing import Any

from tests.harness.cluster import ProcessTest, wait_until
from tests.harness.node import Node
from tests.harness.resp import Connection
from tests.harness.split_cluster import SplitCluster

MERGEABLE = {"default": {"policy": "mergeable"}}
WAIT_SECONDS = 120


class Client(Connection):
    """Takes commands as text. Bulk replies are text, and integers are numbers."""

    def __call__(self, line: str) -> Any:
        return decode(self.run(line.split()))

    def pipeline(self, *lines: str) -> list[Any]:
        for line in lines:
            self.send(line.split())
        return [decode(self.read()) for _ in lines]

    def value(self, key: str) -> Any:
        """A string, a set, a dictionary, or None if the key does not exist."""
        kind = self(f"TYPE {key}")
        if kind == "+set":
            return set(self(f"SMEMBERS {key}"))
        if kind == "+hash":
            items = self(f"HGETALL {key}")
            return dict(zip(items[::2], items[1::2]))
        return self(f"GET {key}")


def decode(reply: Any) -> Any:
    if isinstance(reply, list):
        return [decode(x) for x in reply]
    if isinstance(reply, bytes):
        return reply.decode("latin1")
    if reply == "$-1":
        return None
    return int(reply[1:]) if reply.startswith(":") else reply


class MergeableCase(ProcessTest):
    def client(self, node: Node, level: str = "") -> Client:
        client = Client(node.knobs["redis.port"])
        self.addCleanup(client.close)
        if level:
            self.assertEqual(client(f"COVEY.CONSISTENCY {level}"), "+OK")
        return client

    def start_split(self, each: int, policies: dict[str, str], **settings: Any) -> SplitCluster:
        cluster = SplitCluster(each, policies, settings)
        self.own(cluster)
        cluster.start()
        return cluster

    def write(self, client: Client, *lines: str) -> None:
        for line, reply in zip(lines, client.pipeline(*lines)):
            self.assertTrue(reply == "+OK" or isinstance(reply, int), f"{line}: {reply}")

    def wait_for_replicas(self, cluster: Any, expected: dict[str, Any]) -> None:
        """Reads each node's own copy, so that read repair plays no part."""
        for node in cluster:
            client = self.client(node, "LOCAL_ONE")

            def values() -> dict[str, Any]:
                return {key: client.value(key) for key in expected}

            try:
                wait_until(lambda: values() == expected, WAIT_SECONDS, "the replicas converge")
            except AssertionError:
                self.assertEqual(values(), expected, node.name)
