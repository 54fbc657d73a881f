"""Clusters that start from `covey certs`, the combined presets and --join."""

import contextlib
import pathlib
import ssl
from typing import Any

from tests.harness import dynamodb, memcached, resp
from tests.harness.cluster import PORT_POOL, Cluster, ProcessTest
from tests.harness.node import Node
from tests.harness.programs import COVEY, COVEYD, Outcome, run_program, wait_until

WAIT_SECONDS = 60


class FlagsNode(Node):
    def command(self, **replaced: Any) -> list[str]:
        return [COVEYD, *super().command(**replaced)[2:]]


class PresetCluster(Cluster):
    node_type = FlagsNode

    def __init__(self, size: int, is_secure: bool = False) -> None:
        super().__init__(size, knobs=memcached.PATIENT | {"preset": "redis,memcached,dynamodb"})
        nodes = [f"{x.name}={x.address}" for x in self]
        self.tls: ssl.SSLContext | None = None
        shared = {"join": ",".join(nodes)}
        if is_secure:
            certs = str(self.home / "certs")
            made = run_program([COVEY, "certs", certs, *nodes])
            assert made.code == 0, made.err
            self.options = ["--certs", certs]
            self.tls = ssl.create_default_context(cafile=f"{certs}/ca.crt")
            self.tls.verify_flags |= ssl.VERIFY_X509_STRICT
            shared = {"certs": certs, "join": self.addresses()}
        for node in self:
            node.knobs |= shared | {"node.name": node.name, "node.data-directory": node.data}
            for port in "redis", "memcached", "dynamodb", "http":
                node.knobs[f"{port}.port"] = PORT_POOL.take()

    def apply(self, text: str, *options: str) -> Outcome:
        file: pathlib.Path = self.home / "cluster.conf"
        file.write_text(text)
        return self.covey("apply", file, *options)


class PresetCase(ProcessTest):
    def start_preset(self, size: int = 1, is_secure: bool = False, **knobs: Any) -> PresetCluster:
        self.cluster = PresetCluster(size, is_secure)
        self.own(self.cluster)
        for node in self.cluster:
            node.knobs |= knobs
        self.cluster.start()
        for name in "default", "dynamodb", *(f"db{i}" for i in range(1, 16)):
            self.wait_for_keyspace(name)
        wait_until(self.has_stored_limit, WAIT_SECONDS, "the cluster stores the preset's limit")
        return self.cluster

    def has_stored_limit(self) -> bool:
        return b"value-bytes" in self.cluster.covey("describe").out

    def wait_for_keyspace(self, name: str) -> None:
        command = "--keyspace", name, "count"
        wait_until(lambda: self.cluster.covey(*command).code == 0, WAIT_SECONDS, f"{name} serves")

    def describe(self) -> str:
        return str(self.done(self.cluster.covey("describe", "--all")).decode())

    def connect_redis(self, node: str = "n1") -> resp.Connection:
        port = self.cluster[node].knobs["redis.port"]
        return self.enterContext(resp.Connection(port, WAIT_SECONDS, self.cluster.tls))

    def connect_memcached(self, node: str = "n1") -> memcached.Connection:
        port = memcached.port_of(self.cluster[node])
        connection = memcached.Connection(port, tls=self.cluster.tls)
        return self.enterContext(contextlib.closing(connection))

    def connect_dynamodb(self, node: str = "n1") -> dynamodb.Connection:
        port = dynamodb.port_of(self.cluster[node])
        return self.enterContext(contextlib.closing(dynamodb.Connection(port, self.cluster.tls)))
