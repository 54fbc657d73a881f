"""A running node and the files of `covey certs`: renewals, names, TLS versions and rejections."""

import contextlib
import re
import socket
import ssl
import unittest

from tests.harness import resp
from tests.harness.cluster import ProcessTest
from tests.harness.preset_cluster import WAIT_SECONDS, PresetCluster
from tests.harness.programs import COVEY, REJECTED, USAGE, json_lines, run_program, wait_until

CLIENT_PORTS = "redis", "memcached", "dynamodb", "http"


class CertificatesTest(ProcessTest):
    def start(self, size=1, **knobs):
        cluster = self.cluster = PresetCluster(size, is_secure=True)
        self.own(cluster)
        self.folder, self.node = cluster.home / "certs", cluster["n1"]
        self.audit = cluster.home / "audit"
        for node in cluster:
            node.knobs |= {"preset": "memcached,dynamodb", "log.audit-file": self.audit} | knobs
        cluster.start()

    def certs(self, *words):
        self.done(run_program([COVEY, "certs", self.folder, *words]))

    def port(self, name):
        return self.node.port if name == "native" else self.node.knobs[f"{name}.port"]

    def context(self, version=ssl.TLSVersion.TLSv1_3):
        result = ssl.create_default_context(cafile=self.folder / "ca.crt")
        result.maximum_version = version
        return result

    def wait_for_log(self, node, words):
        wait_until(lambda: re.search(words, node.log_text()), WAIT_SECONDS, words)

    def test_the_ca_is_replaced_while_connections_stay_open(self):
        self.start()
        old_context = self.context()
        old = self.enterContext(resp.Connection(self.port("redis"), WAIT_SECONDS, old_context))
        self.certs("--renew-ca", "begin")
        self.wait_for_log(self.node, "trusted CAs: 2")
        both = self.context()
        for step in "switch", "finish":
            self.certs("--renew-ca", step)
            resp.Connection(self.port("redis"), WAIT_SECONDS, both).close()
            self.done(self.cluster.covey("members"))
        shown = run_program(["openssl", "x509", "-noout", "-serial", "-in", self.folder / "n1.crt"])
        serial = shown.out.decode().strip().removeprefix("serial=")
        self.wait_for_log(self.node, f"loaded new TLS files; .* serial {serial} .* CAs: 1")
        self.assertIn("NOAUTH", old.run(["GET", "a"]))
        with self.assertRaises(ssl.SSLCertVerificationError):
            resp.Connection(self.port("redis"), WAIT_SECONDS, old_context)

    def test_any_node_warns_of_a_certificate_that_lacks_the_announced_address(self):
        self.start(2, **{"preset": "memcached", "dynamodb.port": 0})
        other = self.cluster["n2"]
        other.terminate()
        other.knobs["redis.announce-address"] = "two.test"
        other.start()

        def warns():
            return "certificate of n2 is not valid" in str(self.cluster.status("n1"))

        wait_until(warns, WAIT_SECONDS, "covey status warns")
        self.wait_for_log(other, "--renew n2 --host n2=two.test")
        self.assertEqual(self.cluster.statistic("n1", "security.certificate_mismatch"), 0)
        self.certs("--renew", "n2", "--host", "n2=two.test")
        metric = "n2", "security.certificate_mismatch"
        wait_until(lambda: self.cluster.statistic(*metric) == 0, WAIT_SECONDS, "it matches")
        self.assertFalse(warns())

    def handshake(self, port, context):
        with socket.create_connection(("127.0.0.1", self.port(port)), WAIT_SECONDS) as plain:
            with context.wrap_socket(plain, server_hostname="127.0.0.1") as secured:
                return secured.version()

    def test_only_client_ports_allow_tls_1_2_and_only_by_the_setting(self):
        self.start(**{"http.tls": "true"})
        old = self.context(ssl.TLSVersion.TLSv1_2)
        for port in CLIENT_PORTS:
            self.assertRaises(ssl.SSLError, self.handshake, port, old)
        self.node.terminate()
        self.node.start("--security.allow-tls12")
        self.cluster.wait_until_whole()
        for port in CLIENT_PORTS:
            self.assertEqual(self.handshake(port, old), "TLSv1.2")
            self.assertEqual(self.handshake(port, self.context()), "TLSv1.3")
        self.assertRaises(ssl.SSLError, self.handshake, "native", old)
        old.load_cert_chain(self.folder / "admin.crt", self.folder / "admin.key")
        with resp.Connection(self.port("redis"), WAIT_SECONDS, old) as client:
            self.assertEqual(client.run(["ECHO", "x" * 100_000]), b"x" * 100_000)
        old.set_ciphers("ECDHE-ECDSA-AES128-SHA256")
        self.assertRaises(ssl.SSLError, self.handshake, "redis", old)

    def test_each_port_audits_a_rejected_certificate(self):
        self.start(**{"http.tls": "true", "security.client-certificate": "required"})
        foreign = self.cluster.home / "foreign"
        self.done(run_program([COVEY, "certs", foreign, "--client", "stranger"]))
        stranger = self.context()
        stranger.load_cert_chain(foreign / "stranger.crt", foreign / "stranger.key")
        attempts = [(x, stranger, "name stranger") for x in ("native", *CLIENT_PORTS)]
        for port, context, words in [*attempts, ("redis", self.context(), "missing")]:
            with contextlib.suppress(OSError):
                with resp.Connection(self.port(port), WAIT_SECONDS, context) as client:
                    client.read()

            def is_audited(expected=("failed_login", port, "", "127.0.0.1"), words=words):
                return any(
                    (x["event"], x["port"], x["user"], x["address"]) == expected
                    and words in x["text"]
                    for x in json_lines(self.audit.read_text().rpartition("\n")[0])
                )

            wait_until(is_audited, WAIT_SECONDS, f"{port}: {words}")

    def test_another_certificate_of_the_folder_replaces_that_of_admin(self):
        self.start()
        self.certs("--client", "ops", "--client", "app")
        users = '[access]\nenabled = true\n[users.ops]\nrole = "admin"\ncertificate = true\n'
        self.done(self.cluster.covey("--user", "ops", "apply", "-", stdin=users.encode()))
        self.refused(self.cluster.covey("members"), REJECTED, "--user NAME", "app, ops")
        self.refused(self.cluster.covey("--user", "opps", "members"), USAGE, "opps.crt")
        self.done(self.cluster.covey("--user", "n1", "members"))
        (self.folder / "admin.crt").unlink()
        self.refused(self.cluster.covey("members"), USAGE, "app, ops")
        (self.folder / "app.key").unlink()
        self.assertIn(b"ops", self.done(self.cluster.covey("user", "whoami")))


if __name__ == "__main__":
    unittest.main()
