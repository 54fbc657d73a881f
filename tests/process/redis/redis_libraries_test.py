"""Current Redis libraries see one server or a cluster, also after the leader is killed."""

import contextlib
import shutil
import unittest
from typing import Any

from tests.harness import skips
from tests.harness.apps import REDIS_PY, App, require_node_packages, wait_for_rounds
from tests.harness.cluster import PORT_POOL, ProcessTest, wait_until
from tests.harness.failover import HAPROXY, WAIT_SECONDS, FailoverCluster
from tests.harness.resp import Connection


class Libraries:
    class Case(ProcessTest):
        mode = "cluster"
        keyspace: dict[str, Any] = {}
        cluster: FailoverCluster
        ports: list[int]

        @classmethod
        def setUpClass(cls) -> None:
            cls.cluster = FailoverCluster(**cls.keyspace)
            cls.addClassCleanup(cls.cluster.close)
            cls.shared = [cls.cluster]
            cls.ports = [PORT_POOL.take() for _ in cls.cluster]
            for node, port in zip(cls.cluster, cls.ports):
                node.knobs["redis.cluster"] = "false"
                node.knobs["redis.cluster-port"] = port
                node.knobs["redis.notify-keyspace-events"] = "Ex"
            cls.cluster.start()

        def setUp(self) -> None:
            self.cluster.leader_first()
            with Connection(self.cluster.ports["n1"]) as connection:
                for command in ["FLUSHALL"], ["FUNCTION", "FLUSH"]:
                    wait_until(lambda: connection.run(command) == "+OK", WAIT_SECONDS, command[0])

        def start_app(self, file: str, *arguments: str) -> App:
            if file.endswith(".js"):
                require_node_packages()
            elif not REDIS_PY.exists():
                self.skipTest("run make redis-py")
            words = "rounds", *arguments, self.mode, *self.ports
            return self.enterContext(App(file, *words, python=REDIS_PY))

        def survive(self, *apps: App) -> None:
            wait_for_rounds(apps, WAIT_SECONDS)
            leader = self.cluster.leader_first()[0]
            kill, start = self.cluster.fault("kill", leader)
            kill()
            with contextlib.ExitStack() as stack:
                stack.callback(self.cluster.wait_until_whole)
                stack.callback(start)
                wait_for_rounds(apps, WAIT_SECONDS)
            wait_until(lambda: self.has_recovered(leader.name), WAIT_SECONDS, "the node is back")
            wait_for_rounds(apps, WAIT_SECONDS)

        def has_recovered(self, name: str) -> bool:
            """With several partitions the node must lead one again, which clients must notice."""
            partitions = (self.cluster.status(name) or {}).get("partitions", [])
            leads = len(partitions) == 1 or any(x["leader"] == name for x in partitions)
            return leads and all(x["state"] == "healthy" for x in partitions)

        def test_socket_io(self) -> None:
            variants = [(x, y) for x in ("ioredis", "node-redis") for y in ("plain", "sharded")]
            self.survive(*(self.start_app("socket_io_rounds.js", *x) for x in variants))

        def test_valkey_glide(self) -> None:
            self.survive(self.start_app("glide.js"))

        def test_redis_py(self) -> None:
            self.survive(self.start_app("redis_py_rounds.py"))


@unittest.skipUnless(shutil.which(HAPROXY), "haproxy is not installed")
class OneServerTest(Libraries.Case):
    """The clients have one address, which gives each connection to the next node."""

    mode = "standalone"

    def setUp(self) -> None:
        super().setUp()
        self.ports = [self.enterContext(self.cluster.proxy(list(self.cluster), "roundrobin"))]

    def test_undici_cache_redis(self) -> None:
        self.survive(self.start_app("undici_cache.js"))


class OnePartitionClusterTest(Libraries.Case):
    """As with the presets, one master has all slots but one for each other node."""


class FourPartitionClusterTest(Libraries.Case):
    keyspace = {"partitions": 4, "hash-tags": True}


if __name__ == "__main__":
    skips.main()
