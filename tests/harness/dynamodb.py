"""Nodes with a DynamoDB port, and unsigned HTTP connections to it."""

import contextlib
import http.client
import json
import socket
import ssl
from typing import Any, NamedTuple

from tests.harness.cluster import PORT_POOL, Cluster, ProcessTest, wait_until

WAIT_SECONDS = 60
TABLES = {"dynamodb": {"policy": "linearizable", "ordered": True, "splits": "auto"}}


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def json(self) -> Any:
        return json.loads(self.body)

    def error(self) -> str:
        """The type of the error without its namespace."""
        return str(self.json()["__type"].split("#")[-1])


def head(operation: str, *headers: str) -> bytes:
    lines = [
        "POST / HTTP/1.1",
        "Host: 127.0.0.1",
        "Content-Type: application/x-amz-json-1.0",
        f"X-Amz-Target: DynamoDB_20120810.{operation}",
        *headers,
    ]
    return ("\r\n".join(lines) + "\r\n\r\n").encode()


def request(operation: str, body: Any, *headers: str) -> bytes:
    """A `body` of bytes is sent as it is, and any other as JSON."""
    text = body if isinstance(body, bytes) else json.dumps(body).encode()
    return head(operation, f"Content-Length: {len(text)}", *headers) + text


class Connection:
    def __init__(self, port: int, tls: ssl.SSLContext | None = None) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), WAIT_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname="127.0.0.1")
        self.input = self.socket.makefile("rb")

    def close(self) -> None:
        self.input.close()
        self.socket.close()

    def response(self, has_body: bool = True) -> Response:
        line = self.input.readline()
        if not line.startswith(b"HTTP/1.1 "):
            raise ConnectionResetError(f"the server has sent {line!r} instead of a response")
        headers = http.client.parse_headers(self.input)
        length = int(headers.get("Content-Length", 0)) if has_body else 0
        return Response(int(line.split()[1]), headers, self.input.read(length))

    def send(self, text: bytes) -> Response:
        self.socket.sendall(text)
        return self.response()

    def call(self, operation: str, **body: Any) -> Any:
        """The JSON result of an operation that must succeed."""
        response = self.send(request(operation, body))
        assert response.status == 200, response
        return response.json()

    def is_closed(self) -> bool:
        """Waits until the server closes the connection or sends more."""
        try:
            return self.input.read(1) == b""
        except ConnectionResetError:
            return True


def port_of(node: Any) -> int:
    return int(node.knobs["dynamodb.port"])


def endpoint_of(node: Any) -> str:
    scheme = "https" if "security.certificate" in node.knobs else "http"
    return f"{scheme}://127.0.0.1:{port_of(node)}"


def dynamodb_cluster(
    size: int, keyspaces: Any = TABLES, knobs: Any = None, certificates: Any = None
) -> Any:
    """A cluster that has not started yet. Each node has a DynamoDB port and an HTTP port."""
    cluster = Cluster(size, keyspaces, knobs, certificates)
    for node in cluster:
        node.knobs |= {"dynamodb.port": PORT_POOL.take(), "http.port": PORT_POOL.take()}
    return cluster


def wait_until_serving(node: Any, tls: ssl.SSLContext | None = None) -> None:
    """Needs access control to be off."""

    def serves() -> bool:
        with contextlib.closing(Connection(port_of(node), tls)) as connection:
            return connection.send(request("ListTables", {})).status == 200

    wait_until(serves, WAIT_SECONDS, f"{node.name} lists its tables")


def start_serving(cluster: Any, tls: ssl.SSLContext | None = None) -> None:
    cluster.start()
    for node in cluster:
        wait_until_serving(node, tls)


class DynamoDBCase(ProcessTest):
    @classmethod
    def share_dynamodb(cls, size: int, knobs: Any = None) -> Any:
        """Starts a cluster for all tests of the class."""
        cluster = dynamodb_cluster(size, knobs=knobs)
        cls.addClassCleanup(cluster.close)
        cls.shared = [cluster]
        start_serving(cluster)
        return cluster

    def start_dynamodb(self, size: int, keyspaces: Any = TABLES, knobs: Any = None) -> Any:
        cluster = dynamodb_cluster(size, keyspaces, knobs)
        self.own(cluster)
        start_serving(cluster)
        return cluster

    def connect(self, node: Any, tls: ssl.SSLContext | None = None) -> Connection:
        connection = Connection(port_of(node), tls)
        self.addCleanup(connection.close)
        return connection
