"""The audit log of every port, and the ordinary log as JSON."""

import contextlib
import http.client
import json
import pathlib
import signal
import subprocess
import tempfile
import unittest

from tests.harness import dynamodb, memcached
from tests.harness.preset_cluster import WAIT_SECONDS, PresetCase
from tests.harness.programs import REJECTED, json_lines, wait_until

USERS = """
[access]
enabled = true
[users.admin]
certificate = true
role = "admin"
[users.app]
password-file = "password"
access-key-file = "key"
grants = ["default=admin", "memcached=admin", "dynamodb/Orders=admin"]
"""
SASL_AUTH, FLUSH = 0x21, 0x08


class AuditTest(PresetCase):
    def setUp(self):
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "audit"
        self.start_preset(is_secure=True, **{"log.audit-file": self.file, "log.format": "json"})
        self.done(self.cluster.apply(USERS))
        self.password = (self.cluster.home / "password").read_text().strip()

    def delete_table(self, name):
        key = ":".join(x.split("=")[1] for x in (self.cluster.home / "key").read_text().split())
        command = ["curl", "-s", "--noproxy", "*", "--cacert", self.cluster.home / "certs/ca.crt"]
        command += ["--aws-sigv4", "aws:amz:local:dynamodb", "--user", key]
        command += ["-H", "X-Amz-Target: DynamoDB_20120810.DeleteTable"]
        command += ["-d", json.dumps({"TableName": name})]
        url = f"https://127.0.0.1:{dynamodb.port_of(self.cluster['n1'])}/"
        subprocess.run([*command, url], capture_output=True, check=True, timeout=WAIT_SECONDS)

    def test_each_port_records_logins_refusals_and_actions_with_the_user(self):
        redis = self.connect_redis()
        redis.run(["AUTH", b'x"\n\xff{', "guess"])
        redis.run_pipeline([["AUTH", "app", self.password], ["FLUSHDB"], ["FLUSHALL"]])
        self.connect_memcached().text("get a")
        self.connect_memcached().set("session", "private value")
        cache = self.connect_memcached()
        cache.binary(memcached.packet(SASL_AUTH, b"PLAIN", f"\0app\0{self.password}".encode()))
        cache.binary(memcached.packet(FLUSH))
        self.delete_table("Orders")
        self.delete_table("Others")
        as_app = "--user", "app", "--password-file", self.cluster.home / "password"
        self.refused(self.cluster.covey(*as_app, "--keyspace", "db1", "get", "a"), REJECTED)
        port = self.cluster["n1"].knobs["http.port"]
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as console:
            console.request("GET", "/metrics")
            self.assertEqual(console.getresponse().status, 401)
        self.cluster.terminate_all()
        lines = json_lines(self.file.read_text())
        for expected in [
            ("native", "login", "admin", "certificate"),
            ("native", "admin", "admin", "access control is on"),
            ("native", "login", "app", "password"),
            ("native", "refusal", "app", "keyspace db1"),
            ("redis", "failed_login", 'x"\n\ufffd{', ""),
            ("redis", "login", "app", "password"),
            ("redis", "admin", "app", "flushdb"),
            ("redis", "refusal", "app", "flushall"),
            ("memcached", "refusal", "", "login"),
            ("memcached", "login", "app", "password"),
            ("memcached", "admin", "app", "flush_all"),
            ("dynamodb", "login", "app", "access key"),
            ("dynamodb", "admin", "app", "DeleteTable on table Orders"),
            ("dynamodb", "refusal", "app", "table Others"),
            ("http", "refusal", "", "login"),
        ]:
            found = [x for x in lines if (x["port"], x["event"], x["user"]) == expected[:3]]
            self.assertTrue(any(expected[3] in x["text"] for x in found), (expected, found))
            self.assertEqual({(x["node"], x["address"]) for x in found}, {("n1", "127.0.0.1")})
        for secret in self.password, "private":
            self.assertNotIn(secret, self.file.read_text() + self.cluster["n1"].log_text())
        for line in json_lines(self.cluster["n1"].log_text()):
            self.assertEqual(list(line), ["time", "level", "message"])

    def test_sighup_reopens_the_file(self):
        self.file.rename(self.file.with_suffix(".1"))
        node = self.cluster["n1"]
        node.signal(signal.SIGHUP)
        wait_until(lambda: "reopened the audit" in node.log_text(), WAIT_SECONDS, "SIGHUP")
        self.connect_redis().run(["GET", "a"])
        wait_until(lambda: "NOAUTH" in self.file.read_text(), WAIT_SECONDS, "the refusal")


if __name__ == "__main__":
    unittest.main()
