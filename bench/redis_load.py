"""Three nodes beside one Redis server, and pipelines that load either without parsing replies."""

import contextlib
import pathlib
import socket
import tempfile
import time
from collections.abc import Iterable, Iterator

import checkout  # noqa: F401
import peers
from partitions import linearizable_cluster, redis_ports
from tests.harness import resp
from tests.harness.cluster import PORT_POOL

TIMEOUT_SECONDS = 120
VALUE = "v" * 100

# The three ports of covey, then the port of Redis three times.
Servers = tuple[list[int], list[int]]


def encode(commands: Iterable[str]) -> bytes:
    """A pipeline that ends with PING, so that its replies need no parsing."""
    return resp.encode_all(map(str.split, [*commands, "PING"]))


def connect(port: int) -> socket.socket:
    link = socket.create_connection(("127.0.0.1", port), TIMEOUT_SECONDS)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return link


def exchange(link: socket.socket, pipeline: bytes) -> float:
    """Returns the seconds until the last reply. Exits if any reply is an error or nil."""
    start = time.perf_counter()
    link.sendall(pipeline)
    replies = bytearray(b"\n")
    while not replies.endswith(b"+PONG\r\n"):
        if not (received := link.recv(1 << 16)):
            raise SystemExit("redis_load: the server closed the connection")
        replies += received
    seconds = time.perf_counter() - start
    for start_of_failure in b"\n-", b"\n$-1":
        if (at := replies.find(start_of_failure)) >= 0:
            raise SystemExit(f"redis_load: unexpected reply {bytes(replies[at + 1:at + 200])!r}")
    return seconds


@contextlib.contextmanager
def covey_and_redis() -> Iterator[Servers]:
    if peers.Redis.missing():
        raise SystemExit("redis_load: install the package redis-tools")
    with linearizable_cluster() as cluster, tempfile.TemporaryDirectory() as home:
        redis = peers.Redis(pathlib.Path(home), iter(PORT_POOL.take, None))
        try:
            redis.start()
            yield redis_ports(cluster), redis.ports * 3
        finally:
            redis.stop()
