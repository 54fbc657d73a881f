"""What operators and their programs get from a node by HTTP."""

import contextlib
import http.client
import json
import re
import shutil
import signal
import socket
import ssl
import subprocess
import unittest

from tests.harness import skips
from tests.harness.cluster import (
    COMMAND_SECONDS,
    KEYSPACES,
    PORT_POOL,
    Certificates,
    Cluster,
    wait_until,
)
from tests.harness.http_case import PATIENCE, HttpTest
from tests.harness.node import Node

# More than the port takes at once.
CROWD = 40
# Less than the time that each connection has.
CUT_OFF_SECONDS = 5
SAMPLE = re.compile(r'(\w+)(?:\{(\w+="(?:[^"\\]|\\.)*",?)+\})? (\S+)')


class AnswersTest(HttpTest):
    """What a node that serves answers."""

    node: Node

    @classmethod
    def setUpClass(cls):
        cluster = Cluster(1, KEYSPACES | {"locks": {"policy": "linearizable", "partitions": 4}})
        cls.addClassCleanup(cluster.close)
        cls.shared = [cluster]
        cls.open_ports(cluster)
        cluster.start()
        cls.cluster = cluster
        cls.node = cluster["n1"]
        wait_until(lambda: cluster.statistic("n1", "raft.leaders") == 4, PATIENCE, "n1 leads")

    def metrics(self) -> dict[str, float]:
        """Samples by name and labels."""
        status, headers, text = self.ask(self.node, "/metrics")
        self.assertEqual(status, 200)
        self.assertEqual(
            headers["Content-Type"], "text/plain; version=0.0.4; charset=utf-8"
        )
        samples: dict[str, float] = {}
        for line in text.splitlines():
            if not line.startswith("#"):
                self.assertRegex(line, SAMPLE)
                name, value = line.rsplit(" ", 1)
                self.assertNotIn(name, samples)
                samples[name] = float(value)
        return samples

    def test_every_statistic_is_a_metric_with_a_name_of_its_own(self):
        statistics = self.cluster.status("n1")["statistics"]
        metrics = self.metrics()
        self.assertGreaterEqual(len(metrics), len(statistics))
        self.assertEqual([x for x in metrics if x.startswith("covey_statistic{")], [])
        self.assertEqual(metrics['covey_member_up{member="n1"}'], 1)
        self.assertGreater(metrics["covey_engine_disk_free_bytes"], 0)

    def test_names_tell_counts_from_levels_and_have_no_short_units(self):
        text = self.ask(self.node, "/metrics")[2]
        types = re.findall(r"^# HELP (\w+) .+\.\n# TYPE \1 (\w+)$", text, re.MULTILINE)
        self.assertEqual(len(types), text.count("# TYPE "))
        for name, kind in types:
            with self.subTest(name=name):
                self.assertEqual(kind == "counter", name.endswith("_total"))
                self.assertNotRegex(name, r"_(us|ms|s|kb|mb)(_|$)")

    @unittest.skipUnless(shutil.which("promtool"), "promtool is not installed")
    def test_prometheus_finds_nothing_wrong_with_the_metrics(self):
        self.done(self.cluster.covey("put", "key", "value"))
        text = self.ask(self.node, "/metrics")[2]
        check = subprocess.run(
            ["promtool", "check", "metrics"],
            input=text.encode(),
            capture_output=True,
            timeout=COMMAND_SECONDS,
            check=False,
        )
        self.assertEqual((check.returncode, check.stderr), (0, b""))

    def test_requests_are_counted_by_keyspace_verb_and_outcome(self):
        def count(verb: str, outcome: str) -> float:
            labels = f'keyspace="lww",verb="{verb}",outcome="{outcome}"'
            name = f"covey_request_duration_seconds_count{{{labels}}}"
            return self.metrics().get(name, 0)

        for _ in range(3):
            self.done(self.cluster.covey("--keyspace", "lww", "put", "key", "value"))
        self.done(self.cluster.covey("--keyspace", "lww", "get", "key"))
        self.cluster.covey("--keyspace", "lww", "put", "k" * 2000, "value")
        self.assertEqual(count("put", "ok"), 3)
        self.assertEqual(count("get", "ok"), 1)
        self.assertEqual(count("put", "invalid"), 1)

    def test_what_is_not_there_or_not_allowed_is_refused(self):
        self.assertEqual(self.ask(self.node, "/none")[0], 404)
        for method in "POST", "PUT", "DELETE", "OPTIONS":
            with self.subTest(method=method):
                status, headers, _ = self.ask(self.node, "/metrics", method, b"x" * 20000)
                self.assertEqual((status, headers["Allow"]), (405, "GET, HEAD"))
        for request, status in [
            (b"nonsense\r\n\r\n", b"400"),
            (b"GET metrics HTTP/1.1\r\n\r\n", b"400"),
            (b"GET / HTTP/1.1\r\nx: " + b"x" * 20000 + b"\r\n\r\n", b"431"),
        ]:
            with self.subTest(request=request[:20]):
                self.assertEqual(self.ask_raw(self.node, request).split()[1], status)

    def test_status_json_has_the_members_the_statistics_and_a_history(self):
        def status_json():
            shown = json.loads(self.ask(self.node, "/status.json")[2])
            return shown["history"] and shown

        shown = wait_until(status_json, PATIENCE, "there is a history")
        self.assertEqual([x["name"] for x in shown["members"]], ["n1"])
        self.assertEqual([x["leaders"] for x in shown["linearizable"]], [{"n1": 4}])
        self.assertEqual(
            shown["statistics"].keys(), self.cluster.status("n1")["statistics"].keys()
        )

    def test_a_head_has_the_length_and_nothing_else(self):
        answer = self.ask_raw(self.node, b"HEAD /health/live HTTP/1.1\r\n\r\n")
        whole = self.ask(self.node, "/health/live")[2]
        self.assertTrue(answer.startswith(b"HTTP/1.1 200 OK\r\n"))
        self.assertIn(b"\r\nContent-Length: %d\r\n" % len(whole), answer)
        self.assertTrue(answer.endswith(b"\r\n\r\n"))

    def test_who_asks_nothing_keeps_nobody_out(self):
        address = "127.0.0.1", self.node.knobs["http.port"]
        with contextlib.ExitStack() as stack:
            idle = [
                stack.enter_context(socket.create_connection(address, PATIENCE))
                for _ in range(CROWD)
            ]
            self.assertEqual(self.ask(self.node, "/health/live")[0], 200)
            # The oldest is cut off at once, the others when their time is up.
            idle[0].settimeout(CUT_OFF_SECONDS)
            self.assertEqual(idle[0].recv(1), b"")
            self.assertEqual(idle[-1].recv(1), b"")


class HealthTest(HttpTest):
    """Whether a node is alive, and whether it is to be sent requests."""

    def test_a_node_that_stops_is_alive_and_not_ready(self):
        # No timeout ends the put before the test thaws n2.
        cluster = Cluster(2, None, {"links.timeout-ms": 60_000, "limits.drain-timeout-ms": 60_000})
        self.own(cluster)
        self.open_ports(cluster)
        cluster.start()
        node = cluster["n1"]
        self.assertEqual(self.ask(node, "/health/ready")[0], 200)
        # A request that is under way keeps it from ending.
        cluster["n2"].freeze()
        options = "--consistency", "ALL", "--timeout-ms", "60000"
        put = cluster.start_covey("put", "key", "value", *options)
        self.addCleanup(put.communicate)
        wait_until(
            lambda: cluster.statistic("n1", "requests.in_flight") > 0,
            PATIENCE,
            "the put is under way",
        )
        node.signal(signal.SIGTERM)
        status, _, text = wait_until(
            lambda: (answer := self.ask(node, "/health/ready"))[0] != 200 and answer,
            PATIENCE,
            "the node is not ready",
        )
        self.assertEqual((status, text), (503, "the node is shutting down\n"))
        self.assertEqual(self.ask(node, "/health/live")[0], 200)
        cluster["n2"].thaw()
        self.assertEqual(node.wait(), 0)


class PrivacyTest(HttpTest):
    """Who sees keys while access control is off."""

    def start(self, certificates: Certificates | None = None, **knobs: str) -> None:
        self.cluster = Cluster(1, {"default": {"policy": "lww"}}, knobs, certificates)
        self.own(self.cluster)
        self.open_ports(self.cluster)
        self.cluster.start()

    def get(self, path: str, host: str, tls: ssl.SSLContext | None = None) -> tuple[int, bool]:
        """The status, and whether the response has the key."""
        address = "127.0.0.1", self.cluster["n1"].knobs["http.port"]
        connection = http.client.HTTPConnection(*address, timeout=PATIENCE)
        if tls:
            connection = http.client.HTTPSConnection(*address, timeout=PATIENCE, context=tls)
        with contextlib.closing(connection):
            connection.request("GET", path, headers={"Host": host})
            response = connection.getresponse()
            return response.status, b"private" in response.read()

    def await_hot_key(self, tls: ssl.SSLContext | None = None) -> None:
        def is_shown() -> bool:
            records = b'{"key":"private","value":"v"}\n' * 500
            self.done(self.cluster.covey("import", "-", stdin=records))
            return self.get("/cluster.json", "localhost", tls)[1]

        wait_until(is_shown, PATIENCE, "the console shows the key")

    def test_on_loopback_a_web_page_gets_nothing(self):
        self.start()
        self.await_hot_key()
        for host in "127.0.0.1:9", "[::1]:9", "LOCALHOST.", "n1.localhost:9":
            self.assertEqual(self.get("/cluster.json", host), (200, True), host)
        for path in "/cluster.json", "/status.json", "/metrics", "/":
            for host in "other.example:9", "localhost.example", "127.0.0.1.example":
                self.assertEqual(self.get(path, host), (403, False), host)
            for host in "host.docker.internal:9", "192.0.2.1:9":
                self.assertEqual(self.get(path, host), (200, False), host)
        self.assertEqual(self.get("/health/ready", "other.example")[0], 200)

    def test_beyond_loopback_keys_need_a_certificate(self):
        certificates = Certificates(only_good=True)
        self.addCleanup(certificates.close)
        self.start(certificates, **{"http.address": "0.0.0.0", "http.tls": "true"})
        anonymous, user = (
            ssl.create_default_context(cafile=certificates.path("ca.crt")) for _ in range(2)
        )
        user.load_cert_chain(certificates.path("client.crt"), certificates.path("client.key"))
        self.await_hot_key(user)
        for path in "/cluster.json", "/status.json", "/metrics":
            for host in "localhost", "n1.example":
                self.assertEqual(self.get(path, host, anonymous), (200, False))


class StartTest(HttpTest):
    """Ports that a node does not start with."""

    def test_other_addresses_than_loopback_need_tls_or_insecure(self):
        cluster = self.started(1)
        node = cluster["n1"]
        node.terminate()
        outcome = node.start_refused(**{"http.address": "0.0.0.0"})
        self.refused(outcome, 1, "http.address", "not a loopback address", "security.insecure")

    def test_a_port_that_is_in_use_is_named(self):
        cluster = self.started(1)
        node = cluster["n1"]
        knobs = {"node.port": PORT_POOL.take(), "cluster.members": "[]"}
        outcome = node.start_refused(**knobs)
        self.refused(outcome, 1, str(node.knobs["http.port"]), "in use", "http.port")


if __name__ == "__main__":
    skips.main()
