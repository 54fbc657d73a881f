"""The RESP2 and RESP3 client of the tests and benchmarks. It never retries or reconnects.

A bulk string is read as bytes, and an aggregate as a flat list. Any other reply, including an
error, is a string that begins with its type: "+OK", "-ERR ...", ":1", ",1.5", "$-1", "*-1" or "_".
"""

import asyncio
import socket
import ssl
from collections.abc import Iterable, Sequence
from typing import Any

NULLS = "$-1", "*-1", "_"
BULK_TYPES = b"$", b"="
AGGREGATE_TYPES = b"*", b"~", b"%", b">"

# A word that is not bytes is sent as text in Latin-1, so that a string can hold any byte.
Command = Sequence[object]


def encode(*words: object) -> bytes:
    parts = [x if isinstance(x, bytes) else str(x).encode("latin1") for x in words]
    return b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(x), x) for x in parts)


def encode_all(commands: Iterable[Command]) -> bytes:
    return b"".join(encode(*words) for words in commands)


def parse(line: bytes) -> str | int:
    """The reply if this line is all of it, or else the number of bytes or replies that follow."""
    kind, rest = line[:1], line[1:-2]
    if not line:
        raise ConnectionResetError("the server has closed the connection")
    if kind in b"+-:,#(_" or rest == b"-1":
        # Redis and covey word the position of an error in a script differently.
        return line[:-2].decode("latin1").split(" script: ")[0]
    if kind not in BULK_TYPES + AGGREGATE_TYPES:
        raise AssertionError(f"not a reply: {line!r}")
    return int(rest) * (2 if kind == b"%" else 1)


class Connection:
    """To a port of 127.0.0.1. A send or read that waits for `seconds` raises TimeoutError."""

    # The types of the aggregates that were read since the last `run` began.
    shape = b""

    def __init__(self, port: int, seconds: float = 20, tls: ssl.SSLContext | None = None) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), seconds)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname="127.0.0.1")
        self.replies = self.socket.makefile("rb")

    def __enter__(self) -> "Connection":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.replies.close()
        self.socket.close()

    def send(self, words: Command) -> None:
        self.socket.sendall(encode(*words))

    def read(self) -> Any:
        line = self.replies.readline()
        if isinstance(head := parse(line), str):
            return head
        if line.startswith(BULK_TYPES):
            return self.replies.read(head + 2)[:-2]
        self.shape += line[:1]
        return [self.read() for _ in range(head)]

    def run(self, words: Command) -> Any:
        self.send(words)
        self.shape = b""
        return self.read()

    def run_pipeline(self, commands: Sequence[Command]) -> list[Any]:
        """Sends the commands in one write, and returns their replies."""
        self.socket.sendall(encode_all(commands))
        return [self.read() for _ in commands]


class AsyncConnection:
    """For asyncio. It has no timeout, and raises EOFError if the server closes the connection."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer

    async def read(self) -> Any:
        line = await self.reader.readuntil(b"\r\n")
        if isinstance(head := parse(line), str):
            return head
        if line.startswith(BULK_TYPES):
            return (await self.reader.readexactly(head + 2))[:-2]
        return [await self.read() for _ in range(head)]

    async def run_pipeline(self, commands: Sequence[Command]) -> list[Any]:
        """Sends the commands in one write, and returns their replies."""
        self.writer.write(encode_all(commands))
        return [await self.read() for _ in commands]
