"""A stall only delays the requests of the Redis port and of the Memcached port."""

import contextlib
import time
from typing import Any

from tests.harness import memcached, skips
from tests.harness.cluster import PORT_POOL, ProcessTest, wait_until
from tests.harness.failover import WAIT_SECONDS, DatabaseCluster
from tests.harness.resp import Connection, encode_all

# Longer than the default timeout, and than a node takes to find that it is cut off.
STALL_SECONDS = 7
# The preparation, the commands and their replies. Each case has its own keys in place of "@".
CASES: list[tuple[str, str, list[Any]]] = [
    ("RPUSH @ x y", "BRPOP @ 1; LLEN @", [["@", "y"], ":1"]),
    ("RPUSH @ x y", "LPOP @; LLEN @", ["x", ":1"]),
    ("ZADD @ 1 x 2 y", "BZPOPMIN @ 1; ZCARD @", [["@", "x", "1"], ":1"]),
    (
        "XADD @ 1-1 f x; XGROUP CREATE @ g 0",
        "XREADGROUP GROUP g c BLOCK 1000 STREAMS @ >",
        [[["@", [["1-1", ["f", "x"]]]]]],
    ),
    ("DEL @", "BLPOP @ 1", ["*-1"]),
    ("DEL @", "EVAL return(redis.call('INCR',KEYS[1])) 1 @; GET @", [":1", "1"]),
    ("DEL @", "MULTI; INCR @; EXEC; GET @", ["+OK", "+QUEUED", [":1"], "1"]),
    # These two tags are in different partitions.
    (
        "DEL {a}@ {b}@",
        "MULTI; DECR {a}@; INCR {b}@; EXEC; MGET {a}@ {b}@",
        ["+OK", "+QUEUED", "+QUEUED", [":-1", ":1"], ["-1", "1"]],
    ),
]


def commands(text: str, key: str) -> list[list[str]]:
    return [x.split(" ") for x in text.replace("@", key).split("; ")]


def without_key(reply: Any, key: str) -> Any:
    if isinstance(reply, list):
        return [without_key(x, key) for x in reply]
    return reply.decode().replace(key, "@") if isinstance(reply, bytes) else reply


class Clients:
    """One connection to a node for each case, and one to its Memcached port."""

    def __init__(self, test: "StallTest", node: Any, name: str) -> None:
        self.test, self.node, self.name = test, node, name
        self.keys = [f"{name}{i}" for i in range(len(CASES))]
        self.connect()
        for connection, key, (preparation, _, _) in zip(self.connections, self.keys, CASES):
            connection.run_pipeline(commands(preparation, key))
        test.assertEqual(self.items.set(name, "0"), "STORED")

    def connect(self) -> None:
        self.connections = [self.test.connect(self.node) for _ in CASES]
        self.items = memcached.Connection(memcached.port_of(self.node))
        self.test.addCleanup(self.items.close)

    def send(self) -> None:
        for connection, key, (_, text, _) in zip(self.connections, self.keys, CASES):
            connection.socket.sendall(encode_all(commands(text, key)))
        self.items.socket.sendall(f"incr {self.name} 1\r\n".encode())

    def check(self) -> None:
        for connection, key, (_, text, expected) in zip(self.connections, self.keys, CASES):
            replies = [without_key(connection.read(), key) for _ in expected]
            self.test.assertEqual(replies, expected, f"{self.name}: {text}")
        self.test.assertEqual(self.items.line(), b"1\r\n", self.name)
        self.test.assertEqual(self.items.get(self.name), "1", self.name)


class StallTest(ProcessTest):
    """Every node leads a partition, so each stall also includes a leader."""

    def setUp(self) -> None:
        self.cluster = DatabaseCluster(partitions=4, transactions=True)
        self.own(self.cluster)
        memcached.add_ports(self.cluster)
        for node in self.cluster:
            node.knobs["redis.cluster-port"] = PORT_POOL.take()
        self.cluster.start()
        for node in self.cluster:
            with contextlib.closing(memcached.Connection(memcached.port_of(node))) as items:
                memcached.wait_until_writable(items)

    def connect(self, node: Any, setting: str = "redis.port") -> Connection:
        return self.enterContext(Connection(node.knobs[setting], WAIT_SECONDS))

    def test_a_stall_of_the_majority_redirects_clients_but_fails_no_request(self) -> None:
        node, *others = self.cluster
        early, late = Clients(self, node, "early"), Clients(self, node, "late")
        blocked = self.connect(node)
        blocked.send(["BLPOP", "jobs", 0])
        self.connect(node).run(["RPUSH", "kept", "job"])
        subscriber = self.connect(node)
        subscriber.run(["SUBSCRIBE", "news"])
        for x in others:
            x.freeze()
        ends_at = time.monotonic() + STALL_SECONDS
        early.send()

        def is_cut_off() -> bool:
            with contextlib.suppress(ConnectionError):
                self.connect(node).run(["SENTINEL", "MASTERS"])
                return False
            return True

        wait_until(is_cut_off, WAIT_SECONDS, "the node stops answering as a sentinel")
        self.assertEqual(self.cluster.health(node, "serving"), 503)
        # Another worker of the node may not have noticed yet, and then replies with an error.
        with contextlib.suppress(ConnectionError):
            self.assertRegex(self.connect(node, "redis.cluster-port").run(["GET", "a"]), "^-")
        late.connect()
        late.send()
        self.assertIn(b"standalone", self.connect(node).run(["HELLO"]))
        self.assertEqual(subscriber.run(["PING"]), [b"pong", b""])
        with self.connect(node) as departed:
            departed.send(["BRPOP", "kept", 0])
        time.sleep(max(0, ends_at - time.monotonic()))
        for x in others:
            x.thaw()
        early.check()
        late.check()
        replies = early.connections[0].run_pipeline([["RPUSH", "jobs", "job"], ["LLEN", "kept"]])
        self.assertEqual((replies, blocked.read()), ([":1", ":1"], [b"jobs", b"job"]))

    def test_a_stall_of_one_node_fails_no_request_of_any_node(self) -> None:
        node, *others = self.cluster
        clients = [Clients(self, x, name) for x, name in zip([node, node, *others], "pqrs")]
        # The first requests are in flight when their node stalls.
        for x in others:
            x.freeze()
        clients[0].send()
        self.connect(node).run(["PING"])
        node.freeze()
        for x in others:
            x.thaw()
        for x in clients[1:]:
            x.send()
        time.sleep(STALL_SECONDS)
        node.thaw()
        for x in clients:
            x.check()


if __name__ == "__main__":
    skips.main()
