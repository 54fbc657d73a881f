"""`covey certs` remembers names, renews certificates and replaces the CA."""

import pathlib
import re
import tempfile
import unittest

from tests.harness.cluster import ProcessTest
from tests.harness.programs import COVEY, USAGE, run_program

LOOPBACK = {"localhost", "127.0.0.1", "0:0:0:0:0:0:0:1"}


class CertsTest(ProcessTest):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "certs"

    def run_certs(self, *words):
        return run_program([COVEY, "certs", self.folder, *words])

    def certs(self, *words):
        return self.done(self.run_certs(*words)).decode()

    def show(self, file, *options):
        command = ["openssl", "x509", "-noout", "-in", self.folder / file, *options]
        return self.done(run_program(command)).decode().strip()

    def hosts(self, name):
        text = self.show(f"{name}.crt", "-ext", "subjectAltName")
        return set(re.findall(r"(?:DNS|IP Address):([^,\s]+)", text)) - LOOPBACK - {name}

    def is_trusted(self, name, authorities, *checks):
        command = ["openssl", "verify", "-x509_strict", "-CAfile", "/dev/stdin", *checks]
        return run_program([*command, self.folder / f"{name}.crt"], authorities).code == 0

    def files(self):
        return {x.name: x.read_bytes() for x in self.folder.iterdir()}

    def test_renewed_and_later_certificates_get_the_remembered_names(self):
        self.certs("n1=10.0.0.1", "n2=10.0.0.2", "--host", "lb.test", "--host", "n2=two.test")
        for name in "n1.crt", "n1.key", "n2.crt", "n2.key":
            (self.folder / name).unlink()
        self.certs("n1=10.0.0.1", "n3=10.0.0.3")
        self.certs("--renew", "n2=10.0.0.5")
        self.assertEqual(self.hosts("n1"), {"10.0.0.1", "lb.test"})
        self.assertEqual(self.hosts("n2"), {"10.0.0.5", "lb.test", "two.test"})
        self.assertEqual(self.hosts("n3"), {"10.0.0.3", "lb.test"})
        self.assertIn("n3.crt is not valid for new.test", self.run_certs("--host", "new.test").err)
        self.refused(self.run_certs("--renew", "n1", "--drop-host", "lb.test"), USAGE, "n2 has")
        self.certs("--renew", "--drop-host", "lb.test")
        self.certs("--renew", "n2=10.0.0.6")
        self.assertEqual(self.hosts("n2"), {"10.0.0.6", "new.test", "two.test"})

    def test_a_folder_without_a_list_of_hosts_has_the_names_in_its_certificates(self):
        self.certs("n1=10.0.0.1", "n2=10.0.0.2", "--host", "lb.test", "--host", "n2=two.test")
        (self.folder / "hosts").unlink()
        self.certs("--renew", "n2", "n3=10.0.0.3")
        self.assertEqual(self.hosts("n2"), {"10.0.0.2", "lb.test", "two.test"})
        self.assertEqual(self.hosts("n3"), {"10.0.0.3", "lb.test"})

    def test_only_a_node_is_a_server_and_only_under_its_own_names(self):
        self.certs("n1=10.0.0.1", "n2=10.0.0.2", "--host", "*.db.test", "--client", "alice")
        authority = self.files()["ca.crt"]
        for name, check, is_valid in [
            ("n1", "-purpose sslserver -verify_hostname n1", True),
            ("n1", "-verify_hostname localhost -verify_ip 127.0.0.1", True),
            ("n1", "-verify_hostname any.db.test", True),
            ("n1", "-verify_hostname n2", False),
            ("n1", "-verify_ip 10.0.0.2", False),
            ("alice", "-purpose sslclient", True),
            ("alice", "-purpose sslserver", False),
        ]:
            self.assertEqual(self.is_trusted(name, authority, *check.split()), is_valid, check)

    def test_a_folder_without_lists_and_with_a_traditional_key_can_be_renewed(self):
        hosts = ["--host", "*.covey.test", "--host", "n1=fd00::1"]
        self.certs("n1=n1", "n2=n2", "--client", "client", *hosts)
        for name in "nodes", "hosts":
            (self.folder / name).unlink()
        key = self.folder / "ca.key"
        key.write_bytes(self.done(run_program(["openssl", "pkey", "-traditional", "-in", key])))
        before = [self.hosts(x) for x in ("n1", "n2")]
        self.assertEqual(self.certs("--renew").count(" certificate "), 4)
        self.assertEqual([self.hosts(x) for x in ("n1", "n2")], before)
        self.assertNotIn("Server", self.show("client.crt", "-ext", "extendedKeyUsage"))

    def test_the_lists_may_come_from_any_editor(self):
        self.certs("n1=10.0.0.1")
        (self.folder / "hosts").write_bytes(b"\xef\xbb\xbf# Ours\r\n LB.test \r\n\r\n")
        (self.folder / "nodes").write_bytes(b"\xef\xbb\xbfn1=10.0.0.1:7101\r\n")
        self.certs("--renew")
        self.assertEqual(self.hosts("n1"), {"10.0.0.1", "lb.test"})
        (self.folder / "hosts").write_text("a.test,IP:10.9.9.9\n")
        self.refused(self.run_certs("--renew"), USAGE, "hosts: entry 1")

    def test_a_renewed_user_has_a_new_key_and_serial_and_the_old_certificate_stays(self):
        self.certs("n1=10.0.0.1", "--client", "app")
        before, serial = self.files(), self.show("app.crt", "-serial")
        self.assertIn(serial.split("=")[1], self.certs("--renew", "app"))
        changed = {name for name, text in self.files().items() if before.get(name) != text}
        self.assertEqual(changed, {"app.crt", "app.key", "app.crt.old"})
        self.assertEqual(self.show("app.crt.old", "-serial"), serial)
        self.assertNotEqual(self.show("app.crt", "-serial"), serial)
        self.assertEqual((self.folder / "app.key").stat().st_mode & 0o777, 0o600)

    def test_mistakes_change_no_file(self):
        self.refused(self.run_certs("--renew"), USAGE, "has no CA")
        self.assertFalse(self.folder.exists())
        self.certs("n1=10.0.0.1", "--client", "app")
        before = self.files()
        for words, error in [
            (["--renew", "n9"], "no node or user"),
            (["--renew", "app=10.0.0.2"], "a user's"),
            (["n1=10.0.0.2"], "--renew"),
            (["--host", "n9=a.test"], "names no node"),
            (["--renew", "--drop-host", "a.test"], "is not in the file"),
            (["--renew-ca", "switch"], "--renew-ca begin"),
            (["--renew-ca", "begin", "n1"], "takes no names"),
        ]:
            self.refused(self.run_certs(*words), USAGE, error)
        self.assertEqual(self.files(), before)

    def test_neighbouring_steps_of_a_new_ca_trust_each_other_and_can_be_repeated(self):
        self.certs("n1=10.0.0.1", "--host", "lb.test")
        trusted = [self.files()["ca.crt"]]
        for step in "begin", "switch", "finish":
            self.certs("--renew-ca", step)
            files = self.files()
            self.certs("--renew-ca", step)
            self.assertEqual(self.files(), files)
            trusted.append(files["ca.crt"])
            if step == "begin":
                self.refused(self.run_certs("--renew-ca", "finish"), USAGE, "switch")
                self.certs("n2=10.0.0.2")
            if step == "switch":
                self.refused(self.run_certs("--renew-ca", "begin"), USAGE, "finish")
            for name in "n1", "n2", "admin":
                self.assertTrue(all(self.is_trusted(name, x) for x in trusted[-2:]), (step, name))
        self.assertEqual([x.count(b"BEGIN CERTIFICATE") for x in trusted], [1, 2, 2, 1])
        self.assertFalse(self.is_trusted("n1", trusted[0]))
        self.assertEqual(self.hosts("n1"), {"10.0.0.1", "lb.test"})


if __name__ == "__main__":
    unittest.main()
