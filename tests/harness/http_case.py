"""Nodes with an HTTP port, and requests to that port."""

import contextlib
import http.client
import socket
from typing import Any

from tests.harness.cluster import PORT_POOL, Cluster, ProcessTest
from tests.harness.node import Node

PATIENCE = 30


class HttpTest(ProcessTest):
    """A test of nodes with a port for operators."""

    @staticmethod
    def open_ports(cluster: Cluster) -> None:
        for node in cluster:
            node.knobs["http.port"] = PORT_POOL.take()

    def started(self, size: int) -> Cluster:
        cluster = Cluster(size)
        self.own(cluster)
        self.open_ports(cluster)
        cluster.start()
        return cluster

    @staticmethod
    def ask(node: Node, path: str, method: str = "GET", body: bytes | None = None) -> Any:
        """Status, headers and text of the answer."""
        port = node.knobs["http.port"]
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)
        with contextlib.closing(connection):
            connection.request(method, path, body)
            answer = connection.getresponse()
            return answer.status, answer.headers, answer.read().decode()

    @staticmethod
    def ask_raw(node: Node, request: bytes) -> bytes:
        """The whole answer to whatever is sent."""
        address = "127.0.0.1", node.knobs["http.port"]
        with socket.create_connection(address, PATIENCE) as connection:
            connection.sendall(request)
            with connection.makefile("rb") as answer:
                return answer.read()
