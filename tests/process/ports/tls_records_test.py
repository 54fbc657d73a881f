"""A node reads TLS records ahead, and must leave none of them unread in its buffer."""

import socket
import ssl
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness import skips
from tests.harness.cluster import Certificates, Cluster, ProcessTest, wait_until
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection, encode

WAIT_SECONDS = 60


class RecordClient:
    """Encrypts in memory, so that a test chooses how the records reach the socket."""

    def __init__(self, port: int, tls: ssl.SSLContext) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), WAIT_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.session = tls.wrap_bio(self.incoming, self.outgoing, server_hostname="127.0.0.1")
        # The last message of the handshake leaves with the first records.
        self.complete(self.session.do_handshake)

    def complete(self, step: Callable[[], Any]) -> Any:
        while True:
            try:
                return step()
            except ssl.SSLWantReadError:
                if self.outgoing.pending:
                    self.socket.sendall(self.outgoing.read())
                if not (received := self.socket.recv(1 << 16)):
                    raise ConnectionResetError("the server has closed the connection") from None
                self.incoming.write(received)

    def records(self, *texts: bytes) -> bytes:
        """Each text is one record, or several if it exceeds 16 KB."""
        for text in texts:
            self.session.write(text)
        return self.outgoing.read()

    def read(self, size: int) -> bytes:
        result = bytearray()
        while len(result) < size:
            result += self.complete(lambda: self.session.read(min(size - len(result), 1 << 14)))
        return bytes(result)


def bulk(value: bytes) -> bytes:
    return b"$%d\r\n%s\r\n" % (len(value), value)


class TlsRecordsTest(ProcessTest):
    tls: ssl.SSLContext
    port: int

    @classmethod
    def setUpClass(cls) -> None:
        certificates = Certificates(only_good=True)
        cls.addClassCleanup(certificates.close)
        cls.tls = ssl.create_default_context(cafile=certificates.path("ca.crt"))
        cls.tls.load_cert_chain(certificates.path("client.crt"), certificates.path("client.key"))
        cluster = Cluster(1, {"default": {"policy": "linearizable"}}, None, certificates)
        cls.addClassCleanup(cluster.close)
        cls.shared = [cluster]
        cls.port = with_redis(cluster)["n1"]
        cluster.start()
        wait_until(lambda: cluster.covey("count").code == 0, WAIT_SECONDS, "there is a leader")

    def setUp(self) -> None:
        self.client = RecordClient(self.port, self.tls)
        self.addCleanup(self.client.socket.close)
        self.other = self.enterContext(Connection(self.port, WAIT_SECONDS, self.tls))

    def expect(self, replies: bytes) -> None:
        self.assertTrue(self.client.read(len(replies)) == replies, "the replies differ")

    def let_the_node_read(self) -> None:
        self.assertEqual(self.other.run(["SET", "barrier", 1]), "+OK")

    def test_many_records_in_one_write_are_all_answered(self) -> None:
        for count in 2, 3, 500, 5000:
            words = [b"%d" % i for i in range(count)]
            self.client.socket.sendall(self.client.records(*(encode("ECHO", x) for x in words)))
            self.expect(b"".join(map(bulk, words)))

    def test_a_record_may_be_cut_anywhere(self) -> None:
        client = self.client
        for cut in range(1, 40):
            whole, divided = (client.records(encode("ECHO", x)) for x in ("whole", "divided"))
            client.socket.sendall(whole + divided[:cut])
            self.expect(bulk(b"whole"))
            client.socket.sendall(divided[cut:])
            self.expect(bulk(b"divided"))

    def test_records_that_end_at_the_size_of_a_buffer_are_answered(self) -> None:
        # OpenSSL's buffer holds a little more than one record of 16 KB.
        for size in *range(16_200, 16_800, 3), 32_768, 65_536, 262_144:
            value = b"x" * size
            self.client.socket.sendall(self.client.records(encode("ECHO", value), b"PING\r\n"))
            self.expect(bulk(value) + b"+PONG\r\n")

    def test_a_client_that_reads_late_gets_every_reply(self) -> None:
        value = b"x" * 100_000
        self.other.run(["SET", "large", value])
        # The replies exceed the limit of one client, so the node stops reading for a while.
        commands = [encode("GET", "large"), *[encode("ECHO", "y" * 100)] * 20]
        rounds = 400
        records = self.client.records(*commands * rounds)
        with ThreadPoolExecutor(1) as pool:
            sent = pool.submit(self.client.socket.sendall, records)
            for _ in range(50):
                self.let_the_node_read()
            for _ in range(rounds):
                self.expect(bulk(value) + bulk(b"y" * 100) * 20)
            sent.result()

    def test_records_behind_a_blocked_command_are_answered(self) -> None:
        pings = [b"PING\r\n"] * 3000
        self.client.socket.sendall(self.client.records(b"BLPOP jobs 0\r\n", *pings))
        self.let_the_node_read()
        self.other.run(["RPUSH", "jobs", "job"])
        self.expect(b"*2\r\n" + bulk(b"jobs") + bulk(b"job") + b"+PONG\r\n" * len(pings))


if __name__ == "__main__":
    skips.main()
