"""The Memcached port: order, expiry, flushes, failures, limits, TLS and users."""

import random
import shutil
import ssl
import struct
import threading
import unittest
from typing import Any

from tests.harness import skips
from tests.harness.cluster import PORT_POOL, Certificates, Cluster, wait_until
from tests.harness.memcached import (
    CACHE,
    HEADER,
    LINEARIZABLE,
    PATIENT,
    SPREAD_KEYS,
    WAIT_SECONDS,
    Connection,
    MemcachedCase,
    add_ports,
    packet,
    reference_server,
    resets_connections,
    wait_until_writable,
)
from tests.harness.resources import memory_mb
from tests.harness.resp import Connection as RedisConnection

PASSWORD = "a long password"
SASL_LIST, SASL_AUTH, AUTH_ERROR = 0x20, 0x21, 0x20


class ClusterTest(MemcachedCase):
    def fill(self, connection: Connection) -> None:
        for key in SPREAD_KEYS:
            self.assertEqual(connection.set(key, key), "STORED")

    def hits(self, connection: Connection) -> int:
        return connection.text("get " + " ".join(SPREAD_KEYS)).count("VALUE")

    def check_order_and_atomicity(self, cluster: Any) -> None:
        connections = [self.connect(node) for node in cluster]
        script = "".join(
            f"set k{i % 7} 0 0 {len(str(i))} noreply\r\n{i}\r\nincr k{i % 7} 1\r\n"
            for i in range(500)
        )
        expected = "\r\n".join(str(i + 1) for i in range(500))
        self.assertEqual(connections[0].text(script.removesuffix("\r\n")), expected)
        connections[0].set("counter", "0")
        adds = "\r\n".join(["incr counter 1 noreply"] * 200)
        threads = [threading.Thread(target=x.text, args=[adds]) for x in connections]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual([x.get("counter") for x in connections], ["600"] * 3)
        # Commands that have arrived still run after their client has left.
        leaving = self.connect(cluster["n2"])
        leaving.socket.sendall(
            "".join(f"set {x} 0 0 1 noreply\r\nx\r\n" for x in SPREAD_KEYS).encode()
        )
        leaving.close()
        wait_until(
            lambda: self.hits(connections[0]) == len(SPREAD_KEYS), WAIT_SECONDS, "all are stored"
        )
        self.assertEqual(connections[1].text("flush_all"), "OK")
        self.assertEqual(self.hits(connections[2]), 0)
        self.assertEqual(connections[0].set("brief", "x", ttl=1), "STORED")
        wait_until(lambda: connections[1].get("brief") is None, WAIT_SECONDS, "the item expires")

    def test_a_cache_misses_while_an_owner_is_away_and_can_still_be_flushed(self) -> None:
        cluster = self.start_memcached(3, knobs=PATIENT | {"cluster.cache-failover": False})
        self.check_order_and_atomicity(cluster)
        client = self.connect(cluster["n1"])
        self.fill(client)
        self.assertEqual(client.text("flush_all 1"), "OK")
        wait_until(lambda: self.hits(client) == 0, WAIT_SECONDS, "the delayed flush happens")
        self.fill(client)
        cluster["n3"].freeze()
        self.assertIn(self.hits(client), range(1, len(SPREAD_KEYS)))
        lost = next(key for key in SPREAD_KEYS if client.get(key) is None)
        self.assertRegex(client.text(f"delete {lost}"), "^SERVER_ERROR ")
        self.assertRegex(client.text(f"gat -1 {lost}"), "^SERVER_ERROR ")
        wait_until(lambda: client.set(lost, "new") == "NOT_STORED", WAIT_SECONDS, "n3 is down")
        self.assertRegex(client.text("flush_all 100"), "^SERVER_ERROR ")
        self.assertEqual(client.text("flush_all"), "OK")
        cluster["n3"].thaw()
        self.assertEqual(self.hits(self.connect(cluster["n3"])), 0)

    def test_a_write_that_has_timed_out_does_not_run_when_its_owner_resumes(self) -> None:
        cluster = self.start_memcached(2, knobs={})
        client = self.connect(cluster["n1"])
        cluster["n2"].freeze()
        replies = client.text("\r\n".join(f"ms {key} 1 k\r\nx" for key in SPREAD_KEYS))
        failed = [x for x in SPREAD_KEYS if f"HD k{x}" not in replies.split("\r\n")]
        self.assertGreater(len(failed), 1)
        cluster["n2"].thaw()
        probe = failed.pop()
        wait_until(lambda: client.set(probe, "y") == "STORED", WAIT_SECONDS, "n2 serves again")
        self.assertEqual([key for key in failed if client.get(key) is not None], [])

    def test_linearizable_items_keep_their_flags_and_tokens_and_never_miss(self) -> None:
        redis_port = PORT_POOL.take()
        cluster = self.start_memcached(3, LINEARIZABLE)
        self.check_order_and_atomicity(cluster)
        client = self.connect(cluster["n1"])
        self.assertEqual(
            client.text("set session 77 0 4\r\ndata\r\nset plain 0 0 1\r\n5"), "STORED\r\nSTORED"
        )
        self.assertIn("needs a cache", client.text("flush_all 10"))
        before = client.text("gets session")
        backups = cluster.home / "backups"
        self.done(cluster.covey("backup", backups))
        cluster.kill_all()
        cluster["n1"].knobs["redis.port"] = redis_port
        cluster.start()
        client = self.connect(cluster["n1"])
        wait_until_writable(client)
        self.assertEqual(client.text("gets session"), before)
        client.text("flush_all")
        self.done(cluster.covey("restore", backups))
        redis = RedisConnection(redis_port)
        self.addCleanup(redis.close)
        self.assertEqual(
            [redis.run(["INCR", "plain"]), redis.run(["EXPIRE", "session", "900"])], [":6", ":1"]
        )
        self.assertEqual(
            client.text("get session plain").split(),
            "VALUE session 77 4 data VALUE plain 0 1 6 END".split(),
        )
        redis.run(["HSET", "hash", "field", "value"])
        self.assertEqual(client.text("get hash\r\nappend hash 0 0 1\r\nx"), "END\r\nNOT_STORED")
        self.assertEqual(redis.run(["HLEN", "hash"]), ":1")
        cluster["n2"].kill()
        cluster["n3"].kill()
        # A command that has started gets an error, and the connection then closes.
        client.socket.sendall(b"get session plain other\r\n")
        self.assertRegex(client.rest(), rb"\A(SERVER_ERROR [^\n]*\n)?\Z")
        wait_until(lambda: resets_connections(cluster["n1"]), WAIT_SECONDS, "new connections fail")
        cluster["n2"].start()
        self.assertEqual(self.connect_after_outage(cluster["n1"]).get("plain"), "6")


class StatisticsTest(MemcachedCase):
    @unittest.skipUnless(shutil.which("memcached"), "memcached is not installed")
    def test_the_counters_are_those_of_memcached(self) -> None:
        def run_commands(client: Connection) -> dict[str, int]:
            before = client.statistics()
            for key in SPREAD_KEYS:
                commands = f"get {key}\r\nincr {key} 1\r\ndecr {key} 1\r\ntouch {key} 900\r\n"
                commands += f"gat 900 {key}\r\ncas {key} 0 0 1 999999\r\n1\r\ndelete {key}"
                client.text(commands)
                client.set(key, "1")
                client.text(f"cas {key} 0 0 1 {client.text(f'gets {key}').split()[4]}\r\n2")
                client.text(commands)
            client.text("flush_all")
            after = client.statistics()
            for name in "bytes_read", "bytes_written", "total_connections", "total_items":
                self.assertGreater(int(after[name]), 0)
            names = ["cmd_get", "cmd_set", "cmd_touch", "cmd_flush", "cas_badval"]
            for command in "get", "delete", "incr", "decr", "touch", "cas":
                names += [f"{command}_hits", f"{command}_misses"]
            return {x: int(after[x]) - int(before[x]) for x in names}

        reference = Connection(self.enterContext(reference_server()))
        self.addCleanup(reference.close)
        ours = self.connect(self.start_memcached(2)["n1"])
        self.assertEqual(run_commands(ours), run_commands(reference))


class LimitsTest(MemcachedCase):
    def test_bad_and_oversized_input_costs_only_its_request_or_connection(self) -> None:
        node = self.start_memcached(1, knobs={"memcached.clients": 8})["n1"]
        witness = self.connect(node)
        witness.set("large", "x" * 1_000_000)
        before_mb = memory_mb(node)

        huge = 300 << 20
        for header in f"set k 0 0 {huge - 2}\r\n".encode(), HEADER.pack(
            0x80, 1, 1, 8, 0, 0, huge + 9, 0, 0
        ) + bytes(9):
            client = self.connect(node)
            client.socket.sendall(header)
            for _ in range(300):
                client.socket.sendall(bytes(1 << 20))
            if header.startswith(b"set"):
                self.assertEqual(
                    client.text("get k"), "SERVER_ERROR object too large for cache\r\nEND"
                )
            else:
                self.assertEqual([x.value for x in client.binary(b"")], [b"Too large."])
            client.close()

        for line in b"x" * 4096, b"get " + b"k " * (3 << 20):
            client = self.connect(node)
            with self.assertRaises(OSError):
                client.text(line)
            client.close()

        # A gigabyte of replies is produced only as fast as the client reads.
        client = self.connect(node)
        client.socket.sendall(b"get" + b" large" * 1000 + b"\r\n")
        self.assertEqual(witness.set("small", "1"), "STORED")
        for _ in range(1000):
            self.assertEqual(client.line(), b"VALUE large 0 1000000\r\n")
            client.input.read(1_000_002)
        client.close()
        self.assertLess(memory_mb(node) - before_mb, 250)

        draw = random.Random(1)
        for _ in range(200):
            client = self.connect(node)
            client.socket.sendall(draw.choice([b"", b"\x80", b"m", b"set "]) + draw.randbytes(300))
            client.close()
        wait_until(
            lambda: witness.statistics()["curr_connections"] == "2", WAIT_SECONDS, "they close"
        )

        def admit() -> Connection | None:
            """Connections that were still in the backlog can fill the port for a moment."""
            client = self.connect(node)
            try:
                return client if client.text("version") else None
            except OSError:
                return None

        admitted = [wait_until(admit, WAIT_SECONDS, "there is room") for _ in range(6)]
        self.assertEqual(self.connect(node).rest(), b"ERROR Too many open connections\r\n")
        self.assertEqual([x.get("small") for x in admitted], ["1"] * 6)

    def test_the_body_of_an_http_request_does_not_run(self) -> None:
        node = self.start_memcached(1)["n1"]
        client, browser = self.connect(node), self.connect(node)
        client.set("HTTP/1.1", "mine")
        browser.socket.sendall(b"POST / HTTP/1.1\r\nHost: x\r\n\r\ndelete HTTP/1.1\r\n")
        self.assertRegex(browser.rest(), rb"\ACLIENT_ERROR [^\n]* not HTTP\r\n\Z")
        self.assertEqual(client.get("HTTP/1.1"), "mine")

    def test_a_keyspace_that_cannot_serve_the_port_is_explained(self) -> None:
        cluster = Cluster(1, {"default": {"policy": "lww"}})
        self.own(cluster)
        add_ports(cluster)
        self.assertIn("cache or linearizable", cluster["n1"].start_refused().err)
        cluster["n1"].knobs["memcached.keyspace"] = "pages"
        cluster.start()
        cluster["n1"].terminate()
        as_cache = cluster["n1"].start_refused(**{"keyspaces.default.policy": "cache"})
        self.assertIn("would hide stored data", as_cache.err)
        cluster.start()
        client = self.connect(cluster["n1"])
        self.assertRegex(client.text("get a b"), "^SERVER_ERROR .* pages: .*covey keyspace add")
        self.done(cluster.covey("keyspace", "add", "pages", "--policy", "cache"))
        wait_until_writable(client)
        client.set("a", "1")
        self.done(cluster.covey("keyspace", "alter", "pages", "--read-only", "on"))
        wait_until(lambda: "read-only" in client.set("a", "1"), WAIT_SECONDS, "writes stop")
        self.assertEqual(client.get("a"), "1")


class AccessTest(MemcachedCase):
    def test_certificates_and_passwords_identify_users(self) -> None:
        certificates = Certificates(only_good=True)
        self.addCleanup(certificates.close)
        cluster = Cluster(1, CACHE, {"security.client-certificate": "optional"}, certificates)
        self.own(cluster)
        add_ports(cluster)
        cluster.start()

        def user(*arguments: str) -> None:
            self.done(cluster.covey("user", *arguments, stdin=PASSWORD.encode()))

        def connect(with_certificate: bool = False) -> Connection:
            tls = ssl.create_default_context(cafile=certificates.path("ca.crt"))
            if with_certificate:
                tls.load_cert_chain(
                    certificates.path("client.crt"), certificates.path("client.key")
                )
            return self.connect(cluster["n1"], tls)

        def log_in(client: Connection, name: str, password: str = PASSWORD) -> int:
            return client.binary(packet(SASL_AUTH, b"PLAIN", f"\0{name}\0{password}".encode()))[
                0
            ].status

        user("add", "client", "--certificate", "--role", "admin")
        user("add", "app", "--password-stdin", "--grant", "default=write")
        user("add", "viewer", "--password-stdin", "--grant", "default=read")
        user("enable")
        admin = connect(with_certificate=True)
        wait_until_writable(admin)
        admin.set("k", "secret")
        with self.assertRaises(OSError):
            self.connect(cluster["n1"]).text("get k")

        text = connect()
        for command in "get k", "get k k", "mg k v", "delete k", "flush_all", "stats":
            self.assertRegex(text.text(command), r"\ACLIENT_ERROR unauthenticated[^\n]*\Z")
        self.assertIn("authentication failure", text.set("any", "app wrong"))
        login = f"app {PASSWORD}"
        self.assertEqual(
            text.text(f"set any 0 0 {len(login)}\r\n{login}\r\nget k").split(),
            "STORED VALUE k 0 6 secret END".split(),
        )
        self.assertIsNone(text.get("any"))
        self.assertIn("lacks the right admin", text.text("flush_all"))

        binary = connect()
        get, store = packet(0x00, b"k"), packet(0x01, b"k", b"other", bytes(8))
        self.assertEqual(binary.binary(packet(SASL_LIST))[0].value, b"PLAIN")
        self.assertEqual(log_in(binary, "viewer", "wrong"), AUTH_ERROR)
        self.assertEqual([x.status for x in binary.binary(get + store)], [AUTH_ERROR] * 2)
        self.assertEqual(log_in(binary, "viewer"), 0)
        touch = packet(0x1D, b"k", extras=struct.pack(">I", 1))
        self.assertEqual(
            [x.status for x in binary.binary(get + store + touch)], [0, AUTH_ERROR, AUTH_ERROR]
        )
        users = [x[0] for x in cluster.client_labels("n1", "memcached")]
        self.assertEqual(users, ["app", "client", "viewer"])
        self.assertIn(("client", "", "", ""), cluster.client_labels("n1", "covey"))

        user("remove", "app")
        with self.assertRaises(OSError):
            text.get("k")
        self.assertEqual(admin.get("k"), "secret")
        self.assertGreater(cluster.statistic("n1", "access.failed_logins"), 1)


if __name__ == "__main__":
    skips.main()
