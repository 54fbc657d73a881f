"""Clients are killed in mid-pipeline, and the node gets their memory and connections back."""

import contextlib
import pathlib
import signal
import socket
import struct
import subprocess
from collections.abc import Callable, Iterable
from typing import Any

from tests.harness import dynamodb, memcached, mixed_load, skips
from tests.harness.cluster import BIN, PORT_POOL, Cluster, ProcessTest, wait_until
from tests.harness.mixed_load import LARGE
from tests.harness.resp import Command, Connection, encode

WAIT_SECONDS = 120
MB = 1 << 20
READERS = 3
# A client's further commands wait once it has this much unread (limits.client-answer-mb).
UNREAD_BYTES = 16 * MB
BUDGETS = "clients.buffer_bytes", "clients.bytes_under_way", "answers.bytes"
CONNECTIONS = "clients.redis", "clients.memcached", "clients.dynamodb"


class DepartedClientsTest(ProcessTest):
    cluster: Any

    @classmethod
    def setUpClass(cls) -> None:
        knobs = mixed_load.KNOBS | {"redis.cluster-port": PORT_POOL.take()}
        del knobs["redis.cluster"]
        cls.cluster = Cluster(1, mixed_load.KEYSPACES, knobs)
        cls.addClassCleanup(cls.cluster.close)
        cls.shared = [cls.cluster]
        cls.cluster["n1"].knobs |= {port: PORT_POOL.take() for port in mixed_load.PORTS}
        cls.cluster.start()
        mixed_load.create_table(cls.cluster["n1"])

    def setUp(self) -> None:
        self.node = self.cluster["n1"]

    def statistic(self, name: str) -> int:
        return int(self.cluster.statistic("n1", name))

    def start_clients(self, port: int, requests: Iterable[bytes]) -> Callable[[], None]:
        """Gives one connection for each request to a process that never reads. Returns its end."""
        with contextlib.ExitStack() as sockets:
            descriptors = []
            for request in requests:
                x = sockets.enter_context(socket.create_connection(("127.0.0.1", port)))
                x.sendall(request)
                descriptors.append(x.fileno())
            process = subprocess.Popen(["sleep", "600"], pass_fds=descriptors)

        def kill() -> None:
            process.kill()
            process.wait()

        self.addCleanup(kill)
        return kill

    def kill_readers(self, port: int, pipeline: bytes, others: Iterable[bytes]) -> None:
        """Kills all clients once the end of each `pipeline` waits behind unread replies."""
        kill = self.start_clients(port, [*others, *[pipeline] * READERS])
        wait_until(
            lambda: self.statistic("clients.buffer_bytes") >= READERS * UNREAD_BYTES,
            WAIT_SECONDS,
            "the replies pile up",
        )
        kill()
        self.wait_until_released()

    def wait_until_released(self) -> None:
        for name in BUDGETS + CONNECTIONS:
            wait_until(lambda x=name: self.statistic(x) == 0, WAIT_SECONDS, f"{name} is 0")
        # No deadline was needed.
        self.assertNotIn("discarding the remaining commands", self.node.log_text())

    def check_redis(self, port: int, database: int, others: list[bytes]) -> None:
        select = ["SELECT", database]
        setup: list[Command] = [select, ["SET", "page", LARGE], ["SET", "done", 0]]
        with Connection(port) as x:
            wait_until(lambda: x.run_pipeline(setup) == ["+OK"] * 3, WAIT_SECONDS, "a write")
        write = encode("SET", "page", LARGE)
        others += [write[: len(write) // 2], encode("MULTI") + write * 2]
        pipeline = encode(*select) + encode("GET", "page") * 60 + encode("INCR", "done")
        self.kill_readers(port, pipeline, [encode(*select) + x for x in others])
        with Connection(port) as x:
            self.assertEqual(x.run_pipeline([select, ["GET", "done"]])[1], b"%d" % READERS)

    def test_redis_clients_of_a_linearizable_keyspace(self) -> None:
        others = [
            encode("BLPOP", "queue", 0) + encode("GET", "page"),
            encode("WATCH", "k" * 10_000),
            encode("SUBSCRIBE", "news"),
            encode("MONITOR"),
        ]
        port = self.node.knobs["redis.port"]
        self.check_redis(port, 0, others)
        with Connection(port) as x:
            commands = [["RPUSH", "queue", "job"], ["PUBLISH", "news", "x"], ["LLEN", "queue"]]
            self.assertEqual(x.run_pipeline(commands), [":1", ":0", ":1"])

    def test_redis_clients_of_a_leaderless_keyspace(self) -> None:
        self.check_redis(self.node.knobs["redis.port"], 1, [])

    def test_redis_cluster_clients(self) -> None:
        self.check_redis(self.node.knobs["redis.cluster-port"], 0, [])

    def test_memcached_clients(self) -> None:
        port = memcached.port_of(self.node)
        with contextlib.closing(memcached.Connection(port)) as x:
            memcached.wait_until_writable(x)
            self.assertEqual([x.set("page", LARGE.decode()), x.set("done", "0")], ["STORED"] * 2)
        half_a_write = b"set other 0 0 1000000\r\n" + LARGE[:500_000]
        self.kill_readers(port, b"get page\r\n" * 60 + b"incr done 1\r\n", [half_a_write])
        with contextlib.closing(memcached.Connection(port)) as x:
            self.assertEqual(x.get("done"), str(READERS))

    def test_dynamodb_clients(self) -> None:
        port = dynamodb.port_of(self.node)
        page, done = ({"TableName": "items", "Key": {"id": {"S": x}}} for x in ("page", "done"))
        put = {"TableName": "items", "Item": {"id": {"S": "page"}, "text": {"S": "v" * 390_000}}}
        with contextlib.closing(dynamodb.Connection(port)) as x:
            x.call("PutItem", **put)
        add = {"UpdateExpression": "ADD n :n", "ExpressionAttributeValues": {":n": {"N": "1"}}}
        pipeline = dynamodb.request("GetItem", page) * 100
        pipeline += dynamodb.request("UpdateItem", done | add)
        self.kill_readers(port, pipeline, [dynamodb.request("PutItem", put)[:200_000]])
        with contextlib.closing(dynamodb.Connection(port)) as x:
            self.assertEqual(x.call("GetItem", **done)["Item"]["n"], {"N": str(READERS)})

    def sockets_on(self, port: int) -> int:
        """The connections to that port that the node has open."""
        files = pathlib.Path(f"/proc/{self.node.process.pid}/net/tcp").read_text().splitlines()
        rows = [x.split() for x in files[1:]]
        listening, no_inode = "0A", "0"
        return sum(
            x[1].endswith(f":{port:04X}") and x[3] != listening and x[9] != no_inode for x in rows
        )

    def test_http_clients(self) -> None:
        port = self.node.knobs["http.port"]
        request = b"GET /metrics HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"
        self.start_clients(port, [request * 10, request[:20]] * READERS)()
        with socket.create_connection(("127.0.0.1", port), WAIT_SECONDS) as later:
            later.sendall(request)
            self.assertEqual(later.recv(12), b"HTTP/1.1 200")
        wait_until(lambda: self.sockets_on(port) == 0, WAIT_SECONDS, "the sockets are closed")
        self.wait_until_released()

    def test_native_clients(self) -> None:
        options = f"--node {self.node.address} --keyspace lww --duration-s 600 --workload A"
        options += f" --keys 4 --value-size {len(LARGE)} --clients 8"
        process = subprocess.Popen([BIN / "covey-bench", *options.split()],
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

        def stops_with_unread_responses() -> bool:
            process.send_signal(signal.SIGSTOP)
            if self.statistic("clients.bytes_under_way") >= len(LARGE):
                return True
            process.send_signal(signal.SIGCONT)
            return False

        wait_until(stops_with_unread_responses, WAIT_SECONDS, "responses are unread")
        process.kill()
        self.wait_until_released()
        # The other session is that of `covey status`.
        wait_until(lambda: self.statistic("clients") <= 1, WAIT_SECONDS, "the session ends")

    def test_a_native_message_that_cannot_fit_is_not_buffered(self) -> None:
        direct_message = 2
        header = struct.pack("!BHBIQQQ", direct_message, 0, 0, 3000 * MB, 0, 1, 1)
        self.start_clients(self.node.port, [header])
        warning = "too many large messages"
        wait_until(lambda: warning in self.node.log_text(), WAIT_SECONDS, "the node refuses it")


if __name__ == "__main__":
    skips.main()
