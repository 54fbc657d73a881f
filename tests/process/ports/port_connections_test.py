"""The ends of connections on all ports: clients that stop sending, and those that never log in."""

import contextlib
import socket
import ssl
import struct
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness import dynamodb
from tests.harness.cluster import PORT_POOL, Certificates, Cluster, ProcessTest, wait_until

WAIT_SECONDS = 60
KEYSPACES = {"default": {"policy": "linearizable"}} | dynamodb.TABLES
PASSWORD = "a long password"
CLIENTS = 8
# For each port, a request and a part of its reply.
EXCHANGES = {
    "redis.port": (b"EXISTS absent\r\n", b":0\r\n"),
    "memcached.port": (b"get absent other\r\n", b"END\r\n"),
    "dynamodb.port": (b"GET / HTTP/1.1\r\nHost: x\r\n\r\n", b"healthy"),
    "http.port": (b"GET /health/ready HTTP/1.1\r\nHost: x\r\n\r\n", b" 200 OK"),
}
CLIENT_PORTS = "redis.port", "memcached.port", "dynamodb.port"
# The header of a heartbeat on the native port.
HEARTBEAT = struct.pack(">B31x", 6)


def read_to_end(connection: socket.socket) -> bytes:
    return b"".join(iter(lambda: connection.recv(1 << 20), b""))


def is_open_after(connection: socket.socket, sent: bytes = b"") -> bool:
    """Discards what has arrived."""
    connection.setblocking(False)
    try:
        if sent:
            connection.send(sent)
        while connection.recv(1 << 20):
            pass
    except (BlockingIOError, ssl.SSLWantReadError):
        return True
    except OSError:
        pass
    return False


class PortsCase(ProcessTest):
    def start_node(self, has_tls: bool, knobs: dict[str, Any] | None = None) -> None:
        knobs = (knobs or {}) | {port: PORT_POOL.take() for port in EXCHANGES}
        self.certificates: Any = None
        if has_tls:
            self.certificates = Certificates(only_good=True)
            self.addCleanup(self.certificates.close)
            knobs |= {"security.client-certificate": "optional", "http.tls": "true"}
        self.cluster = Cluster(1, KEYSPACES, knobs | {"runtime.workers": 2}, self.certificates)
        self.own(self.cluster)
        self.cluster.start()
        self.ports = {port: int(knobs[port]) for port in EXCHANGES}
        self.ports["node.port"] = int(self.cluster["n1"].port)

    def tls(self, with_certificate: bool) -> ssl.SSLContext:
        path = self.certificates.path
        result = ssl.create_default_context(cafile=path("ca.crt"))
        if with_certificate:
            result.load_cert_chain(path("client.crt"), path("client.key"))
        return result

    def connect(self, port: str, tls: ssl.SSLContext | None = None) -> socket.socket:
        result = socket.create_connection(("127.0.0.1", self.ports[port]), WAIT_SECONDS)
        if tls:
            result = tls.wrap_socket(result, server_hostname="127.0.0.1")
        self.addCleanup(result.close)
        return result


class HalfCloseTest(PortsCase):
    def send_all(self, port: str, request: bytes) -> socket.socket:
        connection = self.connect(port, self.certificates and self.tls(True))
        connection.sendall(request)
        # The method of a TLS socket would also stop decrypting.
        socket.socket.shutdown(connection, socket.SHUT_WR)
        return connection

    def replies(self, port: str, request: bytes) -> bytes:
        return read_to_end(self.send_all(port, request))

    def replies_after_close_notify(self, port: str, request: bytes) -> bytes:
        connection, received, to_send = self.connect(port), ssl.MemoryBIO(), ssl.MemoryBIO()
        tls = self.tls(True).wrap_bio(received, to_send, server_hostname="127.0.0.1")
        while True:
            with contextlib.suppress(ssl.SSLWantReadError):
                tls.do_handshake()
                break
            connection.sendall(to_send.read())
            self.assertTrue(received.write(connection.recv(1 << 20)))
        tls.write(request)
        with contextlib.suppress(ssl.SSLWantReadError):
            tls.unwrap()
        connection.sendall(to_send.read())
        received.write(read_to_end(connection))
        result = b""
        with contextlib.suppress(ssl.SSLZeroReturnError):
            while part := tls.read():
                result += part
        return result

    def check_every_port(self) -> None:
        tables = "dynamodb.port", (dynamodb.request("ListTables", {}), b"TableNames")
        for port, (request, reply) in [*EXCHANGES.items(), tables]:
            wait_until(
                lambda p=port, x=request, y=reply: y in self.replies(p, x), WAIT_SECONDS, port
            )
            count = 1 if port == "http.port" else 20
            self.assertEqual(self.replies(port, request * count).count(reply), count, port)
        # The replies exceed all buffers, and the last command is incomplete.
        commands = b"SETRANGE large 999999 x\r\n" + b"GET large\r\n" * 30 + b"GET"
        self.assertEqual(self.replies("redis.port", commands).count(b"x\r\n"), 30)

    def test_replies_arrive_but_no_command_waits_for_other_clients(self) -> None:
        self.start_node(has_tls=False)
        self.check_every_port()
        waits = b"BLPOP jobs 0\r\nBLPOP jobs 0\r\nSUBSCRIBE news\r\n"
        self.assertRegex(self.replies("redis.port", waits), rb"(?s)\A(\*-1\r\n){2}.*news")
        others = b"RPUSH jobs job\r\nPUBLISH news x\r\nLLEN jobs\r\n"
        self.assertEqual(self.replies("redis.port", others), b":1\r\n:0\r\n:1\r\n")

    def test_replies_arrive_over_tls(self) -> None:
        self.start_node(has_tls=True)
        self.check_every_port()
        for port, (request, reply) in EXCHANGES.items():
            self.assertIn(reply, self.replies_after_close_notify(port, request), port)


class ShutdownTest(PortsCase):
    def test_a_stopping_node_does_not_discard_a_reply_that_is_in_its_socket(self) -> None:
        self.start_node(has_tls=False)
        node, size = self.cluster["n1"], 20_000
        self.done(self.cluster.covey("put", "large", "x" * size))
        slow = socket.socket()
        self.addCleanup(slow.close)
        slow.settimeout(WAIT_SECONDS)
        slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
        slow.connect(("127.0.0.1", self.ports["redis.port"]))
        slow.sendall(b"GET large\r\n")
        received = slow.recv(1)
        idle = self.connect("redis.port")
        idle.sendall(b"PING\r\n")
        self.assertEqual(idle.recv(100), b"+PONG\r\n")
        node.ask_to_stop()
        self.assertEqual(read_to_end(idle), b"")
        # A closed socket would answer this command with a reset, and drop the rest of the reply.
        slow.sendall(b"PING\r\n")
        with contextlib.suppress(ConnectionResetError):
            while chunk := slow.recv(size):
                received += chunk
        self.assertEqual(received.count(b"x"), size)
        node.wait_for_clean_exit()


class LoginTest(PortsCase):
    def start_with_users(self, login_timeout_s: int) -> None:
        limits = {port.replace("port", "clients"): CLIENTS for port in CLIENT_PORTS}
        self.start_node(True, limits | {"security.login-timeout-s": login_timeout_s})
        for arguments in (
            ["add", "client", "--certificate", "--role", "admin"],
            ["add", "app", "--password-stdin", "--grant", "default=write"],
            ["enable"],
        ):
            self.done(self.cluster.covey("user", *arguments, stdin=PASSWORD.encode()))

    def check_served(self, port: str, connection: socket.socket) -> None:
        request, reply = EXCHANGES[port]
        connection.sendall(request)
        self.assertIn(reply, connection.recv(1 << 20), port)

    def user(self, port: str) -> socket.socket:
        result = self.connect(port, self.tls(True))
        self.check_served(port, result)
        return result

    def test_a_full_port_replaces_only_connections_without_a_login(self) -> None:
        self.start_with_users(login_timeout_s=3600)
        anonymous = self.tls(False)
        for port in CLIENT_PORTS:
            users = [self.user(port)]
            for i in range(2 * CLIENTS):
                # Every other connection does not even begin its handshake.
                self.connect(port, anonymous if i % 2 else None)
            users += [self.user(port) for _ in range(CLIENTS - 1)]
            with self.assertRaises((OSError, AssertionError)):
                self.user(port)
            for connection in users:
                self.check_served(port, connection)

    def test_only_connections_without_a_login_time_out(self) -> None:
        self.start_with_users(login_timeout_s=4)
        anonymous = self.tls(False)
        users = [(port, self.user(port)) for port in CLIENT_PORTS]
        by_password, logged_out = (self.connect("redis.port", anonymous) for _ in range(2))
        for connection in by_password, logged_out:
            connection.sendall(f'AUTH app "{PASSWORD}"\r\n'.encode())
            self.assertEqual(connection.recv(100), b"+OK\r\n")
        others = [(logged_out, b"RESET\r\n"), (self.connect("node.port", anonymous), HEARTBEAT)]
        for port in CLIENT_PORTS:
            others.append((self.connect(port), b""))
            others += [(self.connect(port, anonymous), x) for x in (b"", b"G", EXCHANGES[port][0])]
        self.assertTrue(is_open_after(*others[-1]))

        def is_open(other: tuple[socket.socket, bytes]) -> bool:
            # Python 3.13 can report the error of a failed TLS write again on the same thread,
            # for another connection.
            with ThreadPoolExecutor(1) as thread:
                return thread.submit(is_open_after, *other).result()

        wait_until(lambda: not sum(map(is_open, others)), WAIT_SECONDS, "they are closed")
        for port, connection in [*users, ("redis.port", by_password)]:
            self.check_served(port, connection)
        self.assertIn("node: closing the connection of an anon", self.cluster["n1"].log_text())

    def test_a_cluster_without_access_control_keeps_idle_connections(self) -> None:
        self.start_node(True, {"security.login-timeout-s": 2})
        idle = {port: self.connect(port, self.tls(True)) for port in CLIENT_PORTS}
        for connection in [self.connect(port) for port in CLIENT_PORTS]:
            self.assertEqual(read_to_end(connection), b"")
        for port, connection in idle.items():
            self.check_served(port, connection)


if __name__ == "__main__":
    unittest.main()
