"""A running cluster switches to TLS and then to access control, and `covey user` manages it."""

import json
import threading
import time
import unittest

from tests.harness.cluster import (
    COVEY,
    START_SECONDS,
    Certificates,
    Cluster,
    ProcessTest,
    wait_until,
)
from tests.harness.programs import REJECTED, run_program


class UsersTest(ProcessTest):
    def setUp(self):
        self.certificates = Certificates(only_good=True)
        self.addCleanup(self.certificates.close)

    def covey_with(self, options, *arguments, via="n1", stdin=b""):
        nodes = self.cluster.addresses(*via.split())
        return run_program([COVEY, "--node", nodes, *options, *map(str, arguments)], stdin)

    def password_options(self, user, password):
        file = self.cluster.home / f"{user}-{password}"
        # As Notepad saves it.
        file.write_bytes(b"\xef\xbb\xbf" + password.encode() + b"\r\n")
        ca = self.certificates.path("ca.crt")
        return ["--tls-ca", ca, "--user", user, "--password-file", file]

    def user(self, *arguments, password=""):
        return self.cluster.covey("user", *arguments, stdin=password.encode() + b"\n")

    def restart_with_tls(self, name, mode):
        node = self.cluster[name]
        node.terminate()
        node.knobs = node.knobs | self.certificates.knobs(f"{name}.crt", f"{name}.key")
        node.knobs["security.tls"] = mode
        node.start()
        self.cluster.wait_until_whole()

    def start_writer(self):
        """Writes through all nodes, with whatever options the cluster has at the time."""
        stop, outcomes = threading.Event(), []

        def write():
            while not stop.wait(0.1):
                outcomes.append(self.cluster.covey("put", "--keyspace", "lww", "k", "v", via=""))

        thread = threading.Thread(target=write)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(stop.set)
        return outcomes

    def test_a_cluster_switches_to_tls_and_access_control_while_it_serves(self):
        self.cluster = self.start_cluster(3)
        outcomes = self.start_writer()
        self.done(self.user("add", "client", "--certificate", "--role", "admin"))
        for name in self.cluster.nodes:
            self.restart_with_tls(name, "accepted")
        self.cluster.options = self.certificates.options()
        self.restart_with_tls("n1", "preferred")
        self.refused(self.user("enable"), REJECTED, "n2 connects without it")
        for name in "n2", "n3":
            self.restart_with_tls(name, "preferred")
        self.restart_with_tls("n1", "required")
        self.done(self.user("enable"))
        count = len(outcomes)
        wait_until(lambda: len(outcomes) > count + 3, START_SECONDS, "further writes")
        self.assertEqual([x for x in outcomes if x.code != 0], [])
        # n2 still accepts plaintext, but no longer serves it.
        self.assertNotEqual(self.covey_with([], "--timeout-ms", 500, "status", via="n2").code, 0)
        self.done(self.cluster.covey("put", "--consistency", "ALL", "k", "v"))

    def test_users_are_managed_for_the_whole_cluster(self):
        knobs = {"security.client-certificate": "optional"}
        self.cluster = cluster = Cluster(3, None, knobs, self.certificates)
        self.own(cluster)
        cluster.start()
        self.refused(self.user("enable"), REJECTED, "needs a user with the role admin")
        self.done(self.user("add", "client", "--certificate", "--role", "admin"))
        self.done(self.user("enable"))
        # A node that is down learns of the user later.
        cluster["n3"].kill()
        grant = "--grant", "lww=write"
        self.done(self.user("add", "shop", "--password-stdin", *grant, password="first"))
        cluster["n3"].start()
        cluster.wait_until_whole()
        shop = self.password_options("shop", "first")

        def put(options, via="n3"):
            return self.covey_with(options, "--keyspace", "lww", "put", "k", "v", via=via)

        wait_until(lambda: put(shop).code == 0, START_SECONDS, "n3 knows the user")
        self.refused(self.covey_with(shop, "get", "k"), REJECTED, "lacks the right read")
        self.refused(self.covey_with(shop, "decommission", "n2"), REJECTED, "lacks the role")
        self.done(self.covey_with(shop, "--keyspace", "lww", "backup", cluster.home / "own"))
        self.refused(self.covey_with(shop, "backup", cluster.home / "all"), REJECTED, "lacks")
        self.refused(self.covey_with(shop, "may-stop", "n2"), REJECTED, "lacks the role")
        reader = "reader", "--password-stdin", "--grant", "lww=read"
        self.done(self.user("add", *reader, password="r"))
        restore = "restore", cluster.home / "own", "--missing-keys"
        self.done(self.covey_with(shop, "--keyspace", "lww", "delete", "k"))
        denied = self.covey_with(self.password_options("reader", "r"), *restore)
        self.assertEqual(denied.code, REJECTED, denied)
        self.assertIn("may not restore into keyspace lww", denied.err)
        self.done(self.user("remove", "reader"))
        self.assertIn("lww=write", self.done(self.covey_with(shop, "user", "whoami")).decode())

        keep = "--password-stdin", "--keep-old-password"
        self.done(self.user("alter", "shop", *keep, password="second"))
        self.done(put(shop))
        self.done(self.user("alter", "shop", "--drop-old-password"))
        self.refused(put(shop), REJECTED, "wrong user name or password")
        self.assertIn('failed login of user "shop" from 127.0.0.1', cluster["n3"].log_text())
        self.assertIn("by user client at 127.0.0.1: user shop has", cluster["n1"].log_text())
        self.assertGreater(cluster.statistic("n3", "access.failed_logins"), 0)

        # Users outlast a restart of all nodes, and only their hashes are stored.
        cluster.terminate_all()
        for file in cluster["n1"].data.iterdir():
            self.assertNotIn(b"second", file.read_bytes(), file)
        node_without_tls = {f"security.{x}": "" for x in ("certificate", "key", "ca-file")}
        self.assertIn("needs TLS", cluster["n1"].start_refused(**node_without_tls).err)
        cluster.start()
        self.done(put(self.password_options("shop", "second")))

        # The way back in after the administrator's credential is lost.
        node = self.certificates.options("n1.crt", "n1.key")
        rescue = "user", "add", "rescue", "--certificate", "--role", "admin"
        self.done(self.covey_with(node, *rescue))
        self.done(self.covey_with(node, "user", "remove", "client"))
        self.refused(self.user("list"), REJECTED, "belongs to no user")
        listed = json.loads(self.done(self.covey_with(node, "user", "list", "--json")))
        self.assertEqual([x["name"] for x in listed["users"]], ["rescue", "shop"])

        # A new node needs only its certificate.
        cluster.options = node
        cluster.add_joiner("n4").start()
        cluster.wait_until_whole()
        self.done(put(self.password_options("shop", "second"), via="n4"))
        days = (cluster.statistic("n4", "security.certificate_expiry_s") - time.time()) / 86400
        self.assertEqual(round(days), 825)

    def test_a_change_that_revokes_the_senders_rights_reports_success(self):
        knobs = {"security.client-certificate": "optional"}
        self.cluster = cluster = Cluster(3, None, knobs, self.certificates)
        self.own(cluster)
        for node in cluster:
            node.start()
        # Gossip may not have brought the members' versions yet.
        cluster.wait_until_whole()
        admin = "--role", "admin", "--timeout-ms", 30_000
        self.done(self.user("add", "ops", "--password-stdin", *admin, password="first"))
        self.done(self.user("add", "other", "--certificate", *admin))
        self.done(self.user("enable"))
        self.refused(self.user("list"), REJECTED, "belongs to no user")
        first, second = (self.password_options("ops", x) for x in ("first", "second"))
        change = "user", "alter", "ops", "--password-stdin"
        self.done(self.covey_with(first, *change, stdin=b"second\n"))
        self.refused(self.covey_with(first, "watch", "--once"), REJECTED, "wrong user name")
        self.done(self.covey_with(second, "user", "alter", "ops", "--role", "none"))
        for options in ["--once"], []:
            denied = self.covey_with(second, "watch", *options)
            self.refused(denied, REJECTED, "lacks the role monitor")
            self.assertEqual(denied.out, b"")

    def test_a_paused_node_delays_a_revocation_only_on_itself(self):
        self.cluster = cluster = Cluster(3, None, None, self.certificates)
        self.own(cluster)
        cluster.start()
        node = self.certificates.options("n1.crt", "n1.key")
        self.done(self.user("add", "ops", "--certificate", "--role", "admin"))
        self.done(self.user("add", "client", "--certificate", "--grant", "lww=write"))
        self.done(self.user("enable"))

        def put(via):
            return cluster.covey("--keyspace", "lww", "put", "k", "v", via=via)

        self.done(put("n3"))
        cluster["n3"].freeze()
        try:
            self.done(self.covey_with(node, "user", "remove", "client"))
            for name in "n1", "n2":
                self.refused(put(name), REJECTED, "belongs to no user")
        finally:
            cluster["n3"].thaw()
        wait_until(lambda: put("n3").code == REJECTED, START_SECONDS, "n3 refuses the user")

    def test_a_node_warns_of_a_certificate_that_expires_soon(self):
        path = self.certificates.path
        sign = ["openssl", "req", "-new", "-key", path("n1.key"), "-subj", "/CN=n1", "-days", "2"]
        sign += ["-CA", path("ca.crt"), "-CAkey", path("ca.key"), "-out", path("short.crt")]
        self.done(run_program(sign))
        cluster = Cluster(1, None, None, self.certificates)
        self.own(cluster)
        cluster["n1"].knobs["security.certificate"] = path("short.crt")
        cluster.start()
        warning = "a TLS certificate expires in"
        wait_until(lambda: warning in cluster["n1"].log_text(), START_SECONDS, "the warning")


if __name__ == "__main__":
    unittest.main()
