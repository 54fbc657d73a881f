"""A TLS connection to a Redis or DynamoDB port that can look for replies without waiting."""

import contextlib
import dataclasses
import hashlib
import hmac
import json
import socket
import ssl
import time
import uuid
from typing import Any

from readme_cluster import ReadmeCluster
from tests.harness import dynamodb, resp

TIMEOUT_SECONDS = 300


@dataclasses.dataclass(frozen=True)
class Call:
    """A DynamoDB request."""

    operation: str
    body: dict[str, Any]


# A Redis request can be several commands, such as a MULTI block.
Request = list[resp.Command] | Call


def create_table(name: str, key: str) -> Call:
    return Call("CreateTable", {
        "TableName": name,
        "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": key, "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": key, "AttributeType": "S"}],
    })


def end_of_reply(text: bytes, start: int) -> int | None:
    """The end of the Redis reply at `start`, or None if the reply is incomplete."""
    end = text.find(b"\r\n", start) + 2
    kind = text[start : start + 1]
    if end < 2:
        return None
    if kind == b"-":
        raise RuntimeError(f"wrong reply: {text[start:end]!r}")
    size = int(text[start + 1 : end]) if kind in b"$*" else -1
    if kind == b"$" and size >= 0:
        return end + size + 2 if len(text) >= end + size + 2 else None
    for _ in range(size):
        if (found := end_of_reply(text, end)) is None:
            return None
        end = found
    return end


def end_of_response(text: bytes, start: int) -> int | None:
    """The end of the HTTP response at `start`, or None if the response is incomplete."""
    head, blank, body = text[start:].partition(b"\r\n\r\n")
    if not blank or len(body) < (size := int(head.lower().split(b"content-length:")[1].split()[0])):
        return None
    if not head.startswith(b"HTTP/1.1 200"):
        raise RuntimeError(f"wrong response: {body[:200]!r}")
    return start + len(head) + len(blank) + size


def sha256(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def signed(call: Call, key_id: str, secret: str) -> bytes:
    """The request with the headers that an SDK sends."""
    body, now = json.dumps(call.body), time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    covered = {
        "content-type": "application/x-amz-json-1.0",
        "host": "127.0.0.1",
        "x-amz-date": now,
        "x-amz-target": f"DynamoDB_20120810.{call.operation}",
    }
    names, scope = ";".join(covered), f"{now[:8]}/us-east-1/dynamodb/aws4_request"
    canonical = ["POST", "/", "", *map(":".join, covered.items()), "", names, sha256(body)]
    text = "\n".join(["AWS4-HMAC-SHA256", now, scope, sha256("\n".join(canonical))])
    digest = f"AWS4{secret}".encode()
    for part in *scope.split("/"), text:
        digest = hmac.digest(digest, part.encode(), "sha256")
    return dynamodb.request(
        call.operation,
        body.encode(),
        f"X-Amz-Date: {now}",
        f"Authorization: AWS4-HMAC-SHA256 Credential={key_id}/{scope}, SignedHeaders={names}, "
        f"Signature={digest.hex()}",
        f"amz-sdk-invocation-id: {uuid.uuid4()}",
        "amz-sdk-request: attempt=1; max=3",
    )


class Link:
    """Of the cluster's user. An error reply raises RuntimeError."""

    def __init__(self, stack: contextlib.ExitStack, cluster: ReadmeCluster, port: int) -> None:
        assert cluster.tls
        plain = stack.enter_context(socket.create_connection(("127.0.0.1", port), TIMEOUT_SECONDS))
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        secure = cluster.tls.wrap_socket(plain, server_hostname="127.0.0.1")
        self.socket = stack.enter_context(secure)
        self.cluster = cluster
        self.awaited, self.received = 0, b""
        self.find_end = end_of_reply

    def send(self, *requests: Request) -> None:
        parts = []
        for request in requests:
            if isinstance(request, Call):
                self.find_end = end_of_response
                parts.append(signed(request, self.cluster.key_id, self.cluster.secret))
            else:
                parts += [resp.encode(*words) for words in request]
        self.awaited += len(parts)
        self.socket.settimeout(TIMEOUT_SECONDS)
        self.socket.sendall(b"".join(parts))

    def has_all_replies(self, timeout: float = 0) -> bool:
        self.socket.settimeout(timeout)
        with contextlib.suppress(BlockingIOError, ssl.SSLWantReadError):
            while self.awaited:
                if not (received := self.socket.recv(1 << 16)):
                    raise RuntimeError("a node has closed a connection")
                self.received += received
                start = 0
                while self.awaited and (end := self.find_end(self.received, start)):
                    start, self.awaited = end, self.awaited - 1
                self.received = self.received[start:]
        return not self.awaited

    def ask(self, *requests: Request) -> None:
        """Also waits for the replies to earlier requests."""
        self.send(*requests)
        self.has_all_replies(TIMEOUT_SECONDS)
