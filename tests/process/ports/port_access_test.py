"""Access control on the Redis and HTTP ports of real nodes."""

import base64
import hashlib
import http.client
import itertools
import signal
import ssl
import unittest
from typing import Any

from tests.harness import skips
from tests.harness.cluster import PORT_POOL, Certificates, Cluster, wait_until
from tests.harness.redis_case import RedisCase, redis, with_redis

KEYSPACES = {"jobs": {"policy": "linearizable", "partitions": 1}, "cache": {"policy": "lww"}}
JOBS, CACHE = 0, 1
PASSWORD = "a long password"
WAIT_SECONDS = 60


@unittest.skipUnless(redis, "python3-redis is not installed")
class PortAccessTest(RedisCase):
    def setUp(self) -> None:
        self.certificates = Certificates(only_good=True)
        self.addCleanup(self.certificates.close)
        knobs = {"security.client-certificate": "optional", "http.tls": "true"}
        self.cluster = Cluster(3, KEYSPACES, knobs, self.certificates)
        self.own(self.cluster)
        self.ports = with_redis(self.cluster, **{"redis.databases": "jobs,cache"})
        self.cluster["n1"].knobs["http.port"] = PORT_POOL.take()
        self.cluster.start()

    def user(self, *arguments: str) -> None:
        self.done(self.cluster.covey("user", *arguments, stdin=PASSWORD.encode()))

    def client(self, node: str, user: str | None, database: int = JOBS, **options: str) -> Any:
        client = redis.Redis.from_url(
            f"rediss://127.0.0.1:{self.ports[node]}/{database}",
            username=user,
            password=user and PASSWORD,
            ssl_ca_certs=self.certificates.path("ca.crt"),
            socket_timeout=WAIT_SECONDS,
            **options,
        )
        # Keeps the client alive: redis-py 6 closes the connections of a client that it collects.
        self.addCleanup(lambda: client.connection_pool.disconnect())
        return client

    def certificate(self) -> dict[str, str]:
        path = self.certificates.path
        return {"ssl_certfile": path("client.crt"), "ssl_keyfile": path("client.key")}

    def blocked(self, node: str, user: str, **options: str) -> Any:
        """A connection that waits in BLPOP."""
        client = self.client(node, user, JOBS, **options)
        connection = client.connection_pool.get_connection("")
        connection.send_command("BLPOP", "queue", 0)
        wait_until(lambda: client.info("clients")["blocked_clients"], WAIT_SECONDS, "BLPOP blocks")
        return connection

    def wait_for_leader(self) -> None:
        app = self.client("n1", "app")

        def writes() -> bool:
            try:
                return bool(app.eval("return redis.call('set', 'k', 'v')", 0))
            except redis.ResponseError:
                return False

        wait_until(writes, WAIT_SECONDS, "the partition has a leader")

    def connection(self, node: str, user: str, database: int, *command: Any) -> Any:
        """Has sent the command, and does not reconnect when it reads."""
        connection = self.client(node, user, database).connection_pool.get_connection("")
        connection.send_command(*command)
        return connection

    def http_status(self, path: str, login: str = "", certificate: str = "") -> int:
        tls = ssl.create_default_context(cafile=self.certificates.path("ca.crt"))
        if certificate:
            stem = self.certificates.path(certificate)
            tls.load_cert_chain(f"{stem}.crt", f"{stem}.key")
        port = self.cluster["n1"].knobs["http.port"]
        connection = http.client.HTTPSConnection("127.0.0.1", port, context=tls)
        self.addCleanup(connection.close)
        token = base64.b64encode(login.encode()).decode()
        headers = {"Authorization": f"Basic {token}"} if login else {}
        connection.request("GET", path, headers=headers)
        response = connection.getresponse()
        self.assertTrue(response.read())
        self.assertEqual(response.status == 401, "WWW-Authenticate" in response.headers)
        return response.status

    def test_users_from_creation_to_removal(self) -> None:
        self.user("add", "client", "--certificate", "--role", "admin")
        self.user("add", "app", "--password-stdin", "--grant", "jobs=write")
        self.user("add", "viewer", "--password-stdin", "--role", "monitor", "--grant", "cache=read")
        self.assertRaises(redis.AuthenticationError, self.client("n1", None).ping)
        self.assertEqual(self.http_status("/metrics"), 200)
        early = self.connection("n2", "app", JOBS, "SUBSCRIBE", "news")
        early.read_response()
        self.wait_for_leader()
        # With a certificate, it has all rights until access control is on.
        blocked = self.blocked("n1", "viewer", **self.certificate())
        self.user("enable")
        self.assertRaisesRegex(redis.ResponseError, "right write", blocked.read_response)
        self.assertIn("app", [x[0] for x in self.cluster.client_labels("n2", "redis")])
        self.check_scripts()
        self.check_monitor()
        self.check_unknown_subcommand()
        self.check_http()
        self.check_pubsub(early)
        self.check_revocation(early)
        self.check_http_login_limit()

    def test_one_user_cannot_take_all_connections_or_transaction_memory(self) -> None:
        limit = 16
        self.cluster["n1"].terminate()
        self.cluster["n1"].start(f"--redis.clients={limit}", "--limits.answers-mb=32")
        self.cluster.wait_until_whole()
        self.user("add", "client", "--certificate", "--role", "admin")
        for name in "greedy", "app":
            self.user("add", name, "--password-stdin", "--grant", "cache=write")
        self.user("enable")
        greedy = [self.client("n1", "greedy", CACHE) for _ in range(limit)]
        for client in greedy:
            client.ping()
        with self.assertRaisesRegex(redis.ConnectionError, "max number of clients"):
            self.client("n1", "greedy", CACHE).ping()
        large = b"x" * 1_000_000
        greedy[0].execute_command("MULTI")
        for _ in range(20):
            greedy[0].set("k", large)
        with self.assertRaisesRegex(redis.ResponseError, "limits.answers-mb"):
            greedy[1].pipeline().set("k", large).execute()
        app = self.client("n1", "app", CACHE)
        self.assertEqual(app.pipeline().set("k", large).execute(), [True])

    def check_scripts(self) -> None:
        app = self.client("n1", "app")
        flush = "return redis.call('FlushDB')"
        self.assertRaisesRegex(redis.ResponseError, "right admin", app.flushdb)
        self.assertRaisesRegex(redis.ResponseError, "right admin", app.eval, flush, 0)
        with self.assertRaisesRegex(redis.ResponseError, "right admin"):
            app.pipeline().eval(flush, 0).execute()
        with self.assertRaisesRegex(redis.ResponseError, "read-only"):
            app.execute_command("EVAL_RO", "return redis.call('publish', 'news', 'x')", 0)
        self.assertEqual(app.get("k"), b"v")
        check = "return {redis.acl_check_cmd('get', 'k'), redis.acl_check_cmd('set', 'k', 'v')}"
        viewer = self.client("n1", "viewer", CACHE)
        self.assertEqual(app.execute_command("EVAL_RO", check, 0), [1, 1])
        self.assertEqual(viewer.execute_command("EVAL_RO", check, 0), [1, None])

    def check_monitor(self) -> None:
        self.user("add", "operator", "--password-stdin", "--role", "admin")
        monitor = self.connection("n1", "operator", JOBS, "MONITOR")
        self.assertEqual(monitor.read_response(), b"OK")
        monitor.send_command("AUTH", "app", PASSWORD)
        while monitor.read_response() != b"OK":
            pass
        for _ in range(2):
            self.client("n1", "app").get("k")
            monitor.send_command("PING")
            self.assertEqual(monitor.read_response(), b"PONG")

    def check_unknown_subcommand(self) -> None:
        """ioredis sends this command on each connection. It is not a denied request."""
        before = self.cluster.statistic("n1", "access.denied_requests")
        with self.assertRaisesRegex(redis.ResponseError, "unsupported subcommand"):
            self.client("n1", "app").execute_command("CLIENT", "MAINT_NOTIFICATIONS", "ON")
        self.assertEqual(self.cluster.statistic("n1", "access.denied_requests"), before)

    def check_http(self) -> None:
        self.assertEqual(self.http_status("/health/ready"), 200)
        for path in "/", "/metrics", "/status.json":
            self.assertEqual(self.http_status(path), 401)
            self.assertEqual(self.http_status(path, f"app:{PASSWORD}"), 403)
            self.assertEqual(self.http_status(path, f"viewer:{PASSWORD}"), 200)
            self.assertEqual(self.http_status(path, certificate="client"), 200)
        self.assertEqual(self.http_status("/metrics", "viewer:wrong"), 401)
        self.assertIn("on the HTTP port", self.cluster["n1"].log_text())
        self.assertEqual(self.cluster.statistic("n1", "access.denied_requests"), 8)

    def check_http_login_limit(self) -> None:
        guesses = itertools.count()

        def attempt() -> int:
            return self.http_status("/metrics", f"stranger:wrong{next(guesses)}")

        self.assertEqual({attempt() for _ in range(10)}, {401})
        # One more attempt is allowed every five seconds.
        wait_until(lambda: attempt() == 429, WAIT_SECONDS, "the logins are refused")
        self.assertEqual(self.http_status("/metrics", f"viewer:{PASSWORD}"), 200)

    def check_pubsub(self, of_jobs: Any) -> None:
        of_cache = self.connection("n2", "viewer", CACHE, "SUBSCRIBE", "news", "private")
        for _ in range(2):
            of_cache.read_response()
        app = self.client("n1", "app")
        self.assertEqual(app.pubsub_channels(), [b"news"])
        admin = self.client("n1", None, CACHE, **self.certificate())
        app.publish("news", "first job")
        admin.publish("news", "cache")
        app.eval("redis.call('publish', 'news', 'second job')", 0)
        self.assertEqual(of_cache.read_response()[-1], b"cache")
        self.assertEqual(of_jobs.read_response()[-1], b"first job")
        self.assertEqual(of_jobs.read_response()[-1], b"second job")
        admin.script_flush()
        self.assertIn("script|flush by user client at 127.0.0.1", self.cluster["n1"].log_text())

    def check_revocation(self, subscriber: Any) -> None:
        blocked = self.blocked("n3", "app")
        self.user("remove", "app")
        for connection in subscriber, blocked:
            self.assertRaises(redis.ConnectionError, connection.read_response)
        self.assertRaisesRegex(redis.RedisError, "invalid username", self.client("n2", "app").ping)


@unittest.skipUnless(redis, "python3-redis is not installed")
class SettingsTest(RedisCase):
    def test_https_needs_a_certificate(self) -> None:
        cluster = Cluster(1)
        self.own(cluster)
        refused = cluster["n1"].start_refused(**{"http.tls": "true"})
        self.assertIn("http.tls = true needs the node's certificate", refused.err)

    def test_the_users_file_is_reloaded_unless_it_is_invalid(self) -> None:
        cluster = Cluster(1)
        self.own(cluster)
        node, users = cluster["n1"], cluster.home / "users"
        digest = hashlib.sha256(PASSWORD.encode()).hexdigest()
        users.write_text(f"old {digest}\nold {'0' * 64}\n")
        port = with_redis(cluster, **{"redis.users-file": users})["n1"]
        cluster.start()
        old = redis.Connection(
            "127.0.0.1", port, username="old", password=PASSWORD, socket_timeout=WAIT_SECONDS
        )
        self.addCleanup(old.disconnect)
        old.connect()
        users.write_text("new\n")
        node.signal(signal.SIGHUP)
        wait_until(lambda: "keeping the current" in node.log_text(), WAIT_SECONDS, "a warning")
        old.send_command("PING")
        self.assertEqual(old.read_response(), b"PONG")
        users.write_text(f"new {digest}\n")
        self.assertRaises(redis.ConnectionError, old.read_response)
        with redis.Redis("127.0.0.1", port, username="new", password=PASSWORD) as new:
            self.assertEqual(new.acl_whoami(), "new")


if __name__ == "__main__":
    skips.main()
