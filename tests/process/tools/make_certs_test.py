"""scripts/make-certs.sh, judged by OpenSSL's strict verification."""

import pathlib
import tempfile
import unittest

from tests.harness.programs import ROOT, run_program

SCRIPT = ROOT / "scripts/make-certs.sh"


class MakeCertsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def make(self, *arguments: str) -> int:
        return run_program([SCRIPT, self.home, *arguments]).code

    def verifies(self, name: str, *checks: str) -> bool:
        verify = ["openssl", "verify", "-x509_strict", "-CAfile", self.home / "ca.crt"]
        return run_program([*verify, *checks, self.home / f"{name}.crt"]).code == 0

    def certificates(self) -> list[str]:
        return sorted(x.stem for x in self.home.glob("*.crt"))

    def test_default_nodes_are_valid_for_their_name_and_loopback(self) -> None:
        self.assertEqual(self.make(), 0)
        self.assertEqual(self.certificates(), ["ca", "client", "n1", "n2", "n3"])
        for host in "n1", "localhost":
            self.assertTrue(self.verifies("n1", "-purpose", "sslserver", "-verify_hostname", host))
        self.assertTrue(self.verifies("n1", "-verify_ip", "127.0.0.1"))
        self.assertFalse(self.verifies("n1", "-verify_hostname", "n2"))

    def test_hosts_apply_to_all_nodes_or_to_one(self) -> None:
        self.assertEqual(self.make("a", "b", "--host", "*.db.test", "--host=b=10.0.0.2"), 0)
        for name in "a", "b":
            self.assertTrue(self.verifies(name, "-verify_hostname", "any.db.test"))
            self.assertEqual(self.verifies(name, "-verify_ip", "10.0.0.2"), name == "b")

    def test_a_user_gets_a_client_certificate_and_nothing_else(self) -> None:
        self.assertEqual(self.make("a"), 0)
        self.assertEqual(self.make("--client", "alice"), 0)
        self.assertEqual(self.certificates(), ["a", "alice", "ca", "client"])
        self.assertTrue(self.verifies("alice", "-purpose", "sslclient"))
        self.assertFalse(self.verifies("alice", "-purpose", "sslserver"))
        show = ["openssl", "x509", "-noout", "-subject", "-in", self.home / "alice.crt"]
        self.assertRegex(run_program([*show]).out.decode(), r"^subject=CN ?= ?alice$")

    def test_bad_arguments_leave_no_files(self) -> None:
        self.assertEqual(self.make("a"), 0)
        before = sorted(self.home.iterdir())
        for arguments in (
            "b --client a",
            "b --client b",
            "--client ca",
            "--client x/y",
            "--client",
            "b --host x,DNS:y",
            "b --host c=x",
            "b --host 1.2.3.999",
            "--hosts x",
        ):
            self.assertEqual(self.make(*arguments.split()), 1, arguments)
            self.assertEqual(sorted(self.home.iterdir()), before, arguments)


if __name__ == "__main__":
    unittest.main()
