"""Connections to a Memcached port, and nodes that have one."""

import contextlib
import getpass
import socket
import ssl
import struct
import subprocess
from collections.abc import Iterator
from typing import Any, NamedTuple

from tests.harness.cluster import PORT_POOL, Cluster, ProcessTest, wait_until
from tests.harness.node import is_listening

WAIT_SECONDS = 60
CACHE = {"default": {"policy": "cache"}}
CLIENT_SHARDED = {"default": {"policy": "cache", "sharding": "client"}}
LINEARIZABLE = {"default": {"policy": "linearizable", "partitions": 4}}
PATIENT = {"memcached.cache-timeout-ms": 10_000, "gossip.suspect-pause-ms": 3_500}
HEADER = struct.Struct(">BBHBBHIIQ")
NOOP = 0x0A
# Enough keys for every node and partition to have some.
SPREAD_KEYS = [f"spread:{i}" for i in range(40)]


class Packet(NamedTuple):
    opcode: int
    status: int
    opaque: int
    cas: int
    extras: bytes
    key: bytes
    value: bytes


def packet(
    opcode: int, key: bytes = b"", value: bytes = b"", extras: bytes = b"", cas: int = 0
) -> bytes:
    body = extras + key + value
    return HEADER.pack(0x80, opcode, len(key), len(extras), 0, 0, len(body), 7, cas) + body


class Connection:
    def __init__(
        self, port: int, host: str = "127.0.0.1", tls: ssl.SSLContext | None = None
    ) -> None:
        self.socket = socket.create_connection((host, port), WAIT_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname=host)
        self.input = self.socket.makefile("rb")

    def close(self) -> None:
        self.input.close()
        self.socket.close()

    def line(self) -> bytes:
        result = self.input.readline()
        if not result:
            raise ConnectionResetError("the server has closed the connection")
        return result

    def text(self, commands: str | bytes) -> str:
        """All replies to some lines. A meta no-op marks their end."""
        sent = commands.encode() if isinstance(commands, str) else commands
        self.socket.sendall(sent + b"\r\nmn\r\n")
        replies = []
        while (line := self.line()) != b"MN\r\n":
            replies.append(line)
            if line.startswith((b"VALUE ", b"VA ")):
                replies.append(self.input.read(int(line.split()[3 if line[2] != 32 else 1]) + 2))
        return b"".join(replies).decode("latin-1").removesuffix("\r\n")

    def set(self, key: str, value: str, ttl: int = 0) -> str:
        return self.text(f"set {key} 0 {ttl} {len(value)}\r\n{value}")

    def get(self, key: str) -> str | None:
        lines = self.text(f"get {key}").split("\r\n")
        assert lines[-1] == "END", lines
        return lines[1] if len(lines) > 1 else None

    def statistics(self) -> dict[str, str]:
        return dict(line.split()[1:] for line in self.text("stats").split("\r\n")[:-1])

    def next_packet(self) -> Packet:
        header = self.input.read(HEADER.size)
        if not header:
            raise ConnectionResetError("the server has closed the connection")
        _, opcode, key_size, extras_size, _, status, size, opaque, cas = HEADER.unpack(header)
        body = self.input.read(size)
        extras, rest = body[:extras_size], body[extras_size:]
        return Packet(opcode, status, opaque, cas, extras, rest[:key_size], rest[key_size:])

    def binary(self, packets: bytes) -> list[Packet]:
        self.socket.sendall(packets + packet(NOOP))
        replies = []
        while (reply := self.next_packet()).opcode != NOOP:
            replies.append(reply)
        return replies

    def rest(self) -> bytes:
        """What arrives until the server closes the connection."""
        try:
            return self.input.read()
        except ConnectionResetError:
            return b""


def reference_command(port: int) -> list[str]:
    return ["memcached", "-l", "127.0.0.1", "-p", str(port), "-U", "0", "-u", getpass.getuser()]


@contextlib.contextmanager
def reference_server(*options: str) -> Iterator[int]:
    """The port of Debian's memcached."""
    port = PORT_POOL.take()
    with subprocess.Popen([*reference_command(port), *options]) as server:
        try:
            wait_until(lambda: is_listening(port), WAIT_SECONDS, "memcached listens")
            yield port
        finally:
            server.kill()


def add_ports(cluster: Any) -> None:
    for node in cluster:
        node.knobs = node.knobs | {"memcached.port": PORT_POOL.take()}


def port_of(node: Any) -> int:
    return int(node.knobs["memcached.port"])


def wait_until_writable(connection: Connection) -> None:
    """Until every slot has an owner that is ready, or every partition a leader."""
    for key in SPREAD_KEYS:
        wait_until(lambda: connection.text(f"delete {key}") == "NOT_FOUND", WAIT_SECONDS, key)


def resets_connections(node: Any) -> bool:
    """Whether a new connection fails in a way that every client library counts."""
    try:
        with socket.create_connection(("127.0.0.1", port_of(node)), WAIT_SECONDS) as client:
            client.sendall(b"version\r\n")
            client.recv(100)
    except (ConnectionResetError, BrokenPipeError):
        return True
    return False


class MemcachedCase(ProcessTest):
    def start_memcached(
        self, size: int, keyspaces: Any = CACHE, knobs: dict[str, Any] | None = None
    ) -> Any:
        """By default, a node that a busy machine delays causes no miss."""
        cluster = Cluster(size, keyspaces, PATIENT if knobs is None else knobs)
        self.own(cluster)
        add_ports(cluster)
        cluster.start()
        for node in cluster:
            wait_until_writable(self.connect(node))
        return cluster

    def connect(self, node: Any, tls: ssl.SSLContext | None = None) -> Connection:
        connection = Connection(port_of(node), tls=tls)
        self.addCleanup(connection.close)
        return connection

    def connect_after_outage(self, node: Any) -> Connection:
        """A connection that has written. An accepted connection proves nothing, because each
        worker of the node notices the start and the end of an outage at its own next check."""

        def writable_connection() -> Connection | None:
            try:
                connection = self.connect(node)
                wait_until_writable(connection)
            except (ConnectionResetError, BrokenPipeError):
                return None
            return connection

        result: Connection = wait_until(writable_connection, WAIT_SECONDS, "the port opens")
        return result
