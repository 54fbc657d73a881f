"""Every kind of client load on one node at once, each as fast as the node takes it."""

import collections
import contextlib
import selectors
import signal
import socket
import struct
import subprocess
import threading
from typing import Any, NamedTuple

from tests.harness import dynamodb
from tests.harness.cluster import BIN
from tests.harness.resp import encode

KEYSPACES = {
    "default": {"policy": "linearizable", "partitions": 4},
    "lww": {"policy": "lww"},
    "cache": {"policy": "cache", "cache-mb": 16},
} | dynamodb.TABLES
KNOBS = {"redis.databases": "default,lww", "redis.cluster": "false", "memcached.keyspace": "cache"}
PORTS = "redis.port", "memcached.port", "dynamodb.port", "http.port"
LARGE = b"v" * 1_000_000
MEDIUM = b"v" * 10_000
GREEDY_SCRIPT = "local t = {} for i = 1, 1e4 do t[i] = string.rep('x', 1e5) .. i end return #t"
WRITING_SCRIPT = (
    "for i = 1, 8 do redis.call('SET', KEYS[1] .. i, string.rep('x', 1e5)) end return 'written'"
)
TABLE = {
    "TableName": "items",
    "BillingMode": "PAY_PER_REQUEST",
    "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
    "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
}


class Kind(NamedTuple):
    """Each connection sends `first` once, and then `repeated` without waiting for replies."""

    port: str
    connections: int
    repeated: bytes
    # Appears in a reply that was served. None: the client never reads.
    success: bytes | None
    first: bytes = b""


def redis_kinds(name: str, database: int) -> dict[str, Kind]:
    def kind(connections: int, commands: list[bytes], success: bytes | None) -> Kind:
        select = encode("SELECT", database)
        return Kind("redis.port", connections, b"".join(commands), success, select)

    small_writes = [encode("SET", i, "v" * 100) for i in range(50_000)]
    reads = [encode("GET", f"large{i}") for i in range(16)]
    stored = b"+OK\r\n+OK"
    return {
        f"{name} pipelines": kind(8, small_writes, stored),
        f"{name} 10 KB": kind(8, [encode("SET", f"m{i}", MEDIUM) for i in range(5_000)], stored),
        f"{name} 1 MB": kind(16, [encode("SET", f"large{i}", LARGE) for i in range(16)], b"+OK"),
        f"{name} reads": kind(8, reads, b"vvvv"),
        f"{name} slow readers": kind(16, reads * 100, None),
        f"{name} scans": kind(2, [encode("SCAN", 0, "COUNT", 1000)], b"*2"),
    }


def all_kinds() -> dict[str, Kind]:
    sets = b"".join(b"set k%d 0 0 %d\r\n%s\r\n" % (i, len(LARGE), LARGE) for i in range(6))
    gets = b"get k0 k1 k2 k3 k4 k5\r\n"
    items = [{"id": {"S": str(i)}, "text": {"S": "v" * 300_000}} for i in range(20)]
    puts = b"".join(dynamodb.request("PutItem", {"TableName": "items", "Item": x}) for x in items)
    writes = {"items": [{"PutRequest": {"Item": x}} for x in items]}
    batch = dynamodb.request("BatchWriteItem", {"RequestItems": writes})
    scan = dynamodb.request("Scan", {"TableName": "items"})
    # What a node has read still runs after the load has ended. The padding keeps that short.
    greedy = b"".join(encode("EVAL", GREEDY_SCRIPT, 1, f"s{i}", MEDIUM * 5) for i in range(8))
    script = encode("EVAL", WRITING_SCRIPT, 1, "{s}", MEDIUM * 5)
    transaction = encode("MULTI") + encode("SET", "queued", LARGE) * 8 + encode("EXEC")
    return redis_kinds("linearizable", 0) | redis_kinds("lww", 1) | {
        "transactions": Kind("redis.port", 8, transaction, b"+QUEUED"),
        "publishers": Kind("redis.port", 4, encode("PUBLISH", "news", MEDIUM * 10), b":"),
        "subscribers": Kind("redis.port", 2, b"", b"vvvv", encode("SUBSCRIBE", "news")),
        "slow subscribers": Kind("redis.port", 16, b"", None, encode("SUBSCRIBE", "news")),
        "scripts": Kind("redis.port", 2, script, b"written"),
        "greedy scripts": Kind("redis.port", 4, greedy, b"-"),
        "memcached writes": Kind("memcached.port", 16, sets, b"STORED"),
        "memcached reads": Kind("memcached.port", 4, gets, b"VALUE"),
        "memcached slow readers": Kind("memcached.port", 16, gets * 100, None),
        "dynamodb writes": Kind("dynamodb.port", 16, puts, b" 200 "),
        "dynamodb batches": Kind("dynamodb.port", 4, batch, b"HTTP"),
        "dynamodb scans": Kind("dynamodb.port", 4, scan, b" 200 "),
        "dynamodb slow readers": Kind("dynamodb.port", 16, scan * 100, None),
    }


class Stream:
    """One connection of a kind."""

    def __init__(self, kind: Kind, port: int) -> None:
        self.kind = kind
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setblocking(False)
        # Closing discards what has not been sent.
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.unsent = memoryview(kind.first or kind.repeated)

    def events(self) -> int:
        reads = selectors.EVENT_READ if self.kind.success else 0
        return reads | (selectors.EVENT_WRITE if self.unsent else 0)

    def write(self) -> int:
        sent = self.socket.send(self.unsent[: 1 << 18])
        self.unsent = self.unsent[sent:] or memoryview(self.kind.repeated)
        return sent

    def read_success(self) -> bool:
        data = self.socket.recv(1 << 18)
        if not data:
            raise ConnectionResetError
        return self.kind.success is not None and self.kind.success in data


class PortLoad:
    """Runs `kinds` against a node on a thread. A client that is dropped connects again."""

    def __init__(self, node: Any, kinds: dict[str, Kind]) -> None:
        self.node = node
        # The ports that have not served any client yet.
        self.unserved = {kind.port for kind in kinds.values()}
        self.sent_bytes = 0
        self.streams: set[Stream] = set()
        self.selector = selectors.DefaultSelector()
        self.stopping = threading.Event()
        self.unconnected = collections.deque(
            kind for kind in kinds.values() for _ in range(kind.connections)
        )
        while self.unconnected:
            self.connect_next()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def connect_next(self) -> None:
        kind = self.unconnected.popleft()
        stream = Stream(kind, self.node.knobs[kind.port])
        self.streams.add(stream)
        self.selector.register(stream.socket, stream.events(), stream)

    def run(self) -> None:
        # The pause leaves the processors to the nodes.
        while not self.stopping.wait(0.02):
            if self.unconnected:
                self.connect_next()
            for key, events in self.selector.select(0):
                self.advance(key.data, events)

    def advance(self, stream: Stream, events: int) -> None:
        try:
            if events & selectors.EVENT_READ and stream.read_success():
                self.unserved.discard(stream.kind.port)
            if events & selectors.EVENT_WRITE:
                self.sent_bytes += stream.write()
        except ConnectionError:
            self.selector.unregister(stream.socket)
            self.streams.remove(stream)
            stream.socket.close()
            self.unconnected.append(stream.kind)
            return
        if stream.events():
            self.selector.modify(stream.socket, stream.events(), stream)
        else:
            self.selector.unregister(stream.socket)

    def close(self) -> None:
        self.stopping.set()
        self.thread.join()
        self.selector.close()
        for stream in self.streams:
            stream.socket.close()


class NativeLoad:
    """Small and large puts and gets, and scans, of covey-bench."""

    def __init__(self, node: Any) -> None:
        def start(options: str) -> subprocess.Popen[bytes]:
            command = f"--node {node.address} --keyspace lww --duration-s 3600 {options}"
            return subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", str(BIN / "covey-bench"), *command.split()],
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )

        large = f"--keys 100 --value-size {len(LARGE)} --clients 200 --distribution uniform"
        self.reader = start(f"--workload C {large}")
        self.others = [
            start(f"--workload A {large}"),
            start("--workload A --clients 2000"),
            start("--workload E --keys 100 --clients 32"),
        ]

    def stop_reading(self) -> None:
        self.reader.send_signal(signal.SIGSTOP)

    def close(self) -> None:
        for process in [self.reader, *self.others]:
            process.kill()
            process.wait()


def create_table(node: Any) -> None:
    dynamodb.wait_until_serving(node)
    with contextlib.closing(dynamodb.Connection(dynamodb.port_of(node))) as connection:
        connection.call("CreateTable", **TABLE)
