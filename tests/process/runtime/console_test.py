"""The console of a cluster of three nodes, in a browser."""

import base64
import json
import unittest
import urllib.error
import urllib.request
from typing import Any

from tests.harness import skips
from tests.harness.browser import CHROMIUM, Browser
from tests.harness.cluster import PORT_POOL, Certificates, Cluster, ProcessTest, wait_until
from tests.harness.loopback import isolate
from tests.harness.redis_case import redis, with_redis

KEYSPACES = {"jobs": {"policy": "linearizable", "partitions": 8}, "shop": {"policy": "lww"}}
JOBS, SHOP = 0, 1
PASSWORD = "a-long-password"
WAIT_SECONDS = 60
MARKUP_KEY = "</code><img src=x onerror=alert(1)>".encode() + b"\xff\n" + "\u202eé".encode()
SHOWN_KEY = r"</code><img src=x onerror=alert(1)>\xff\x0a\xe2\x80\xae" + "é"
MARKUP_NAME = "<script>alert(1)</script>"
PRIVATE_KEY = "private-job"
USERS = {
    "root": ["--role", "admin", "--grant", "*=write"],
    "viewer": ["--role", "monitor", "--grant", "shop=read"],
    "archivist": ["--grant", "*=read"],
    "tenant": ["--grant", "shop=read", "--grant", "jobs=read"],
}


@unittest.skipUnless(CHROMIUM and redis, "chromium or python3-redis is not installed")
class ConsoleTest(ProcessTest):
    def setUp(self) -> None:
        self.certificates = Certificates(only_good=True)
        self.addCleanup(self.certificates.close)
        knobs = {"security.client-certificate": "optional"}
        self.cluster = Cluster(3, KEYSPACES, knobs, self.certificates)
        self.own(self.cluster)
        self.redis_ports = with_redis(self.cluster, **{"redis.databases": "jobs,shop"})
        for node in self.cluster:
            node.knobs["http.port"] = PORT_POOL.take()
        self.cluster.start()
        self.browser = Browser()
        self.addCleanup(self.browser.close)

    def host(self, node: str) -> str:
        return f"127.0.0.1:{self.cluster[node].knobs['http.port']}"

    def fetch(self, path: str, user: str = "", node: str = "n1", method: str = "GET") -> Any:
        """The status, the headers and the text of the response."""
        request = urllib.request.Request(f"http://{self.host(node)}{path}", method=method)
        if user:
            token = base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()
            request.add_header("Authorization", f"Basic {token}")
        try:
            response = urllib.request.urlopen(request, timeout=WAIT_SECONDS)
        except urllib.error.HTTPError as refusal:
            response = refusal
        with response:
            return response.status, response.headers, response.read().decode()

    def open(self, node: str, user: str) -> None:
        self.browser.open(f"http://{user}:{PASSWORD}@{self.host(node)}/")
        self.wait_for("overview", "#source", f"user {user}")

    def wait_for(self, view: str, selector: str, *words: str) -> None:
        """Until one visible element has all the words."""

        def is_shown() -> bool:
            self.browser.evaluate(f"if (window.refresh) location.hash = '{view}'")
            return any(all(x in text for x in words) for text in self.browser.texts(selector))

        wait_until(is_shown, WAIT_SECONDS, f"{selector} shows {words}")

    def last_backup(self, node: str) -> int:
        lines = self.fetch("/metrics", "viewer", node)[2].splitlines()
        name = "covey_last_backup_timestamp_seconds "
        return next(int(x.removeprefix(name)) for x in lines if x.startswith(name))

    def back_up(self, user: str, folder: str, *options: str) -> str:
        """Returns the warnings."""
        password = self.cluster.home / "password"
        password.write_text(PASSWORD)
        login = "--user", user, "--password-file", password
        target = self.cluster.home / folder
        outcome = self.cluster.covey(*login, *options, "backup", target, via="n3")
        self.done(outcome)
        return outcome.err

    def make_traffic(self, node: str, database: int, key: bytes | str) -> None:
        """Makes `key` hot, and logs commands with it as slow."""
        url = f"rediss://root:{PASSWORD}@127.0.0.1:{self.redis_ports[node]}/{database}"
        options = {"ssl_ca_certs": self.certificates.path("ca.crt"), "client_name": MARKUP_NAME}
        with redis.Redis.from_url(url, socket_timeout=WAIT_SECONDS, **options) as client:
            client.set(key, "value")
            client.config_set("slowlog-log-slower-than", 0)
            pipeline = client.pipeline(transaction=False)
            for _ in range(1000):
                pipeline.get(key)
            pipeline.execute()

    def test_the_console_from_a_healthy_cluster_to_one_without_a_majority(self) -> None:
        self.done(self.cluster.covey("user", "add", "client", "--certificate", "--role", "admin"))
        for name, rights in USERS.items():
            arguments = "user", "add", name, "--password-stdin", *rights
            self.done(self.cluster.covey(*arguments, stdin=PASSWORD.encode()))
        self.assertEqual(self.fetch("/cluster.json")[0], 200)
        self.done(self.cluster.covey("user", "enable"))
        self.check_requests()
        self.check_healthy_cluster()
        self.check_text_stays_text()
        self.check_what_a_monitor_sees()
        self.check_backups()
        self.check_one_node_down()
        self.check_backup_survives_restart()

    def check_requests(self) -> None:
        for path in "/", "/console.js", "/cluster.json":
            self.assertEqual(self.fetch(path)[0], 401)
            self.assertEqual(self.fetch(path, "tenant")[0], 403)
            status, headers, _ = self.fetch(path, "viewer")
            self.assertEqual(status, 200)
            self.assertIn("default-src 'none'", headers["Content-Security-Policy"])
            self.assertNotIn("unsafe", headers["Content-Security-Policy"])
            for method in "POST", "PUT", "DELETE":
                self.assertEqual(self.fetch(path, "root", method=method)[0], 405)

    def check_healthy_cluster(self) -> None:
        self.open("n1", "root")
        self.wait_for("overview", ".tile", "Healthy partitions", "8 of 8")
        self.wait_for("overview", ".tile", "Nodes up", "3 of 3")
        self.wait_for("overview", "#findings li", "No backup is recorded")
        self.wait_for("overview", "#keyspaces tr", "shop", "lww")
        self.assertEqual(self.browser.texts("#gaps"), [])
        self.wait_for("nodes", "#members tr", "n3", "up", self.cluster["n3"].address)
        self.wait_for("partitions", "#partition-list tr", "jobs", "7", "healthy")
        self.wait_for("events", "#event-list tr", "n3 started")
        self.wait_for("events", "#event-list tr", "became the leader of", "jobs")
        self.wait_for("events", "#event-list tr", "access control changed", "n1, n2, n3")
        self.wait_for("this-node", "#state tr", "Clock", "in sync")

    def check_text_stays_text(self) -> None:
        self.make_traffic("n2", SHOP, MARKUP_KEY)
        self.make_traffic("n3", JOBS, PRIVATE_KEY)
        self.assertEqual(self.fetch("/", MARKUP_NAME, "n2")[0], 401)
        self.wait_for("traffic", "#hot-keys tr", SHOWN_KEY, "shop", "n2")
        self.wait_for("traffic", "#slow-commands tr", SHOWN_KEY, MARKUP_NAME, "n2")
        self.wait_for("traffic", "#slow-commands tr", PRIVATE_KEY, "n3")
        self.wait_for("overview", "#top-keys tr", SHOWN_KEY, "shop")
        self.wait_for("overview", "#top-clients tr", MARKUP_NAME, "root", "redis")
        self.wait_for("overview", "#hour-charts figure", "Latency", "execution", "waiting")
        self.wait_for("events", "#warnings tr", "failed login", MARKUP_NAME, "n2")
        injected = "document.querySelectorAll('main img, main script').length"
        self.assertEqual(self.browser.evaluate(injected), 0)
        self.assertEqual(self.browser.errors(), [])
        hosts = {x.split("/")[2].split("@")[-1] for x in self.browser.requested_urls()}
        self.assertEqual(hosts, {self.host("n1")})

    def check_what_a_monitor_sees(self) -> None:
        # Keys are hot only for a minute.
        self.make_traffic("n2", SHOP, MARKUP_KEY)
        self.make_traffic("n3", JOBS, PRIVATE_KEY)
        self.open("n1", "viewer")
        self.wait_for("overview", "#top-note", "only the keys and scripts that you may read")
        self.wait_for("traffic", "#hot-keys tr", SHOWN_KEY)
        self.wait_for("traffic", "#slow-commands tr", "GET", "(redacted)", "jobs")
        self.wait_for("events", "#warnings", "need the role admin")
        everything = self.fetch("/cluster.json", "viewer")[2]
        for secret in PRIVATE_KEY, "failed login", "archivist":
            self.assertNotIn(secret, everything)

    def check_backups(self) -> None:
        self.assertIn("has not recorded it", self.back_up("tenant", "without-right"))
        self.assertEqual(self.back_up("archivist", "part", "--keyspace", "shop"), "")
        self.assertEqual(self.last_backup("n3"), 0)
        self.assertRegex(self.back_up("archivist", "all"), "^.*access keys are left out.*$")
        # The metrics may be 100 ms old, and a backup can take less than that.
        self.backup_time = wait_until(lambda: self.last_backup("n3"), WAIT_SECONDS, "the metric")
        self.wait_for("overview", ".tile", "Last backup", "ago", "2 keys")

    def check_one_node_down(self) -> None:
        self.cluster["n3"].kill()
        self.wait_for("overview", "#findings li", "Down: n3", "restart it")
        self.wait_for("overview", "#findings li", "Degraded partitions: 8 of 8 in jobs")
        self.wait_for("overview", "#gaps", "No response from n3")
        self.wait_for("overview", ".tile", "Last backup", "2 keys")
        self.wait_for("events", "#event-list tr", "n3 is down", "n1, n2")
        self.make_traffic("n2", SHOP, MARKUP_KEY)
        self.wait_for("traffic", "#hot-keys tr", SHOWN_KEY)

    def check_backup_survives_restart(self) -> None:
        self.cluster.kill_all()
        self.wait_for("overview", "#trouble", "No data since")
        self.cluster["n1"].start()
        self.wait_for("overview", "#findings li", "Partitions without a leader: 8 of 8 in jobs")
        self.wait_for("overview", "#findings li", "n1 reaches only 1 of 3 members")
        self.assertEqual(self.browser.texts("#trouble"), [])
        self.assertEqual(self.last_backup("n1"), self.backup_time)
        keyspaces = json.loads(self.fetch("/status.json", "viewer")[2])["keyspaces"]
        self.assertEqual(keyspaces[0]["quota"], {"max_mb": 0, "max_rate": 0})


if __name__ == "__main__":
    isolate()
    skips.main()
