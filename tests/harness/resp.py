"""The RESP client of the tests and benchmarks."""

import socket
from typing import Any


class Connection:
    """Sends one command at a time.

    A bulk string is read as bytes, and an aggregate as a flat list. Anything else is a string that
    begins with its type: "+OK", ":1", ",1.5", "$-1", "*-1" or "_".
    """

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), 20)
        self.replies = self.socket.makefile("rb")
        # The types of the aggregates in the last reply.
        self.shape = b""

    def close(self) -> None:
        self.replies.close()
        self.socket.close()

    def send(self, words: list[str]) -> None:
        parts = [word.encode("latin1") for word in words]
        text = b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts)
        self.socket.sendall(b"*%d\r\n" % len(parts) + text)

    def run(self, words: list[str]) -> Any:
        self.send(words)
        self.shape = b""
        return self.read()

    def read(self) -> Any:
        line = self.replies.readline()
        kind, rest = line[:1], line[1:-2]
        if kind in (b"+", b"-", b":", b",", b"#", b"(", b"_") or rest == b"-1":
            # The position of an error in a script is worded differently.
            return (kind + rest).decode("latin1").split(" script: ")[0]
        if kind in (b"$", b"="):
            return self.replies.read(int(rest) + 2)[:-2]
        if kind in (b"*", b"~", b"%", b">"):
            self.shape += kind
            return [self.read() for _ in range(int(rest) * (2 if kind == b"%" else 1))]
        raise AssertionError(f"no reply: {line!r}")
