"""Restores and a promotion keep a cluster as closed as it was, with default settings."""

import contextlib
import shutil
import ssl

from tests.harness import dynamodb, memcached, resp, skips
from tests.harness.archive import WAIT_SECONDS, ArchiveCase, Service
from tests.harness.loopback import isolate
from tests.harness.preset_cluster import PresetCase, PresetCluster
from tests.harness.programs import COVEY, REJECTED, UNAVAILABLE, run_program, wait_until

# The Helm chart gives its backup user this grant, or *=admin if it runs the archiver.
USERS = """
[access]
enabled = true
[users.admin]
certificate = true
role = "admin"
[users.backup]
certificate = true
grants = ["*=read"]
[users.app]
certificate = true
grants = ["default=write"]
[users.reports]
certificate = true
grants = ["db1=read"]
[users.shop]
password-file = "shop.password"
grants = ["default=read"]
"""
DEPARTED = '[users.departed]\ncertificate = true\ngrants = ["*=write"]\n'
LEAKED, PASSWORD = "the leaked password", "the present password"


class RestoredAccessTest(ArchiveCase, PresetCase):
    def start_primary(self, **knobs):
        primary = self.start_preset(1, True, **knobs)
        self.certs = self.directory / "certs"
        shutil.copytree(primary.home / "certs", self.certs)
        clients = [f"--client={x}" for x in ("backup", "app", "reports", "departed")]
        self.done(run_program([COVEY, "certs", self.certs, *clients]))
        for suffix in "crt", "key":
            shutil.copy(self.certs / f"app.{suffix}", self.certs / f"stolen.{suffix}")
        self.done(run_program([COVEY, "certs", self.certs, "--renew", "app"]))
        primary.options = ["--certs", self.certs]
        self.done(primary.covey("set", "card", "4111"))
        return primary

    def start_empty(self):
        """A cluster with the primary's CA."""
        cluster = PresetCluster(1, True)
        self.own(cluster)
        for name in "ca.crt", "n1.crt", "n1.key":
            shutil.copy(self.certs / name, cluster.home / "certs")
        cluster.options = ["--certs", self.certs]
        cluster.start()
        self.cluster = cluster
        for name in "default", "dynamodb", *(f"db{i}" for i in range(1, 16)):
            self.wait_for_keyspace(name)
        return cluster

    def tls(self, certificate=None):
        context = ssl.create_default_context(cafile=self.certs / "ca.crt")
        if certificate:
            files = (self.certs / f"{certificate}.{x}" for x in ("crt", "key"))
            context.load_cert_chain(*files)
        return context

    def read_card(self, cluster, certificate=None, password=None):
        """The value, the first word of an error, or the TLS alert."""
        port = cluster["n1"].knobs["redis.port"]
        try:
            with resp.Connection(port, WAIT_SECONDS, self.tls(certificate)) as client:
                # In TLS 1.3, the server judges the certificate after the client has finished.
                if certificate == "stolen":
                    client.read()
                if password:
                    client.run(["AUTH", "shop", password])
                reply = client.run(["GET", "card"])
        except ssl.SSLError as error:
            return error.reason
        return reply.split()[0] if isinstance(reply, str) else reply

    def apply_users(self, cluster, password, text=USERS, *options):
        (cluster.home / "shop.password").write_text(password)
        return cluster.apply(text, *options)

    def revoke(self, cluster):
        stolen = self.certs / "stolen.crt"
        self.done(cluster.covey("user", "alter", "app", "--revoke-certificate", stolen))

    def take_credentials(self, primary):
        self.revoke(primary)
        self.done(self.apply_users(primary, PASSWORD, USERS, "--prune"))

    def check_logins(self, cluster):
        names = "admin", "app", "reports", "departed", "stolen", None
        found = [self.read_card(cluster, x) for x in names]
        revoked = "SSLV3_ALERT_CERTIFICATE_REVOKED"
        self.assertEqual(found, [b"4111", b"4111", "-NOPERM", "-NOAUTH", revoked, "-NOAUTH"])
        denied = cluster.covey("--user", "backup", "user", "disable")
        self.refused(denied, REJECTED, "lacks the role admin")
        self.assertIn("taken from user shop", self.apply_users(cluster, LEAKED).err)
        self.assertEqual(self.read_card(cluster, password=LEAKED), "-NOAUTH")

    def test_a_restore_and_a_promotion_keep_the_data_and_every_login(self):
        primary = self.start_primary()
        self.done(self.apply_users(primary, LEAKED, USERS + DEPARTED))
        self.done(primary.covey("user", "alter", "backup", "--grant", "*=admin"))
        archiver = Service(primary, "--user", "backup", "backup", self.location, "--follow")
        self.addCleanup(archiver.close)
        self.archived_time(primary)
        standby = self.start_empty()
        follower = self.start_service(standby, "restore")
        self.wait_for_standby(follower, archiver, "default")
        opening = "keyspace", "alter", "default", "--standby", 0
        self.refused(standby.covey("--user", "reports", *opening), REJECTED, "lacks")

        self.revoke(primary)
        kept = USERS.replace("*=read", "*=admin")
        self.done(self.apply_users(primary, PASSWORD, kept, "--prune"))
        self.archived_time(primary)
        archiver.stop()
        self.done(self.apply_users(primary, PASSWORD))
        nightly = self.directory / "nightly"
        self.done(primary.covey("--user", "backup", "backup", nightly))
        self.check_logins(primary)
        primary.kill_all()

        self.done(standby.covey("restore", self.location, "--promote"))
        rebuilt = self.start_empty()
        self.done(rebuilt.covey("--user", "backup", "restore", nightly))
        for cluster in standby, rebuilt:
            self.check_logins(cluster)
            self.done(self.apply_users(cluster, PASSWORD))
            self.assertEqual(self.read_card(cluster, password=PASSWORD), b"4111")

    def test_an_earlier_backup_gets_the_later_revocations_and_keeps_a_good_password(self):
        primary = self.start_primary()
        self.done(self.apply_users(primary, LEAKED, USERS + DEPARTED))
        self.done(primary.covey("--user", "backup", "backup", self.location))
        (earlier,) = (x.name for x in self.location.iterdir() if (x / "manifest.json").exists())
        self.take_credentials(primary)
        self.done(primary.covey("--user", "backup", "backup", self.location))
        rebuilt = self.start_empty()
        self.done(self.apply_users(rebuilt, PASSWORD))
        self.done(rebuilt.covey("restore", self.location, "--at", earlier))
        self.check_logins(rebuilt)
        self.done(self.apply_users(rebuilt, PASSWORD))
        self.assertEqual(self.read_card(rebuilt, password=PASSWORD), b"4111")

    def test_the_administrator_of_a_keyspace_meets_the_guard(self):
        cluster = self.start_primary()
        self.done(self.apply_users(cluster, PASSWORD))
        self.done(cluster.covey("user", "alter", "app", "--grant", "default=admin"))
        alter = "--user", "app", "keyspace", "alter", "default"
        self.done(cluster.covey(*alter, "--feed", "keys"))
        self.refused(cluster.covey(*alter, "--ttl-s", 1), REJECTED, "add --delete-data")

    def test_a_restore_takes_back_what_a_stale_description_has_given(self):
        primary = self.start_primary()
        stale = USERS.replace("db1=read", "*=read") + DEPARTED
        self.done(self.apply_users(primary, LEAKED, stale))
        self.take_credentials(primary)
        for password in b"a first password", b"a second password":
            self.done(primary.covey("user", "alter", "admin", "--password-stdin", stdin=password))
        self.done(primary.covey("--user", "backup", "backup", self.location))
        rebuilt = self.start_empty()
        self.done(self.apply_users(rebuilt, LEAKED, stale))
        self.done(rebuilt.covey("restore", self.location))
        self.check_logins(rebuilt)
        # The backup user has learnt nothing of an administrator's passwords.
        (rebuilt.home / "admin.password").write_text("any password")
        admin = '[users.admin]\nrole = "admin"\ncertificate = true\n'
        doubtful = rebuilt.apply(admin + 'password-file = "admin.password"\n')
        self.assertIn("may have a password that was taken from user admin", doubtful.err)

    def test_a_restore_without_the_users_is_refused_while_the_cluster_is_open(self):
        primary = self.start_primary()
        self.done(self.apply_users(primary, PASSWORD))
        whole, one, bare = (self.directory / x for x in ("whole", "one", "bare"))
        self.done(primary.covey("--user", "backup", "backup", whole))
        self.done(primary.covey("--user", "app", "--keyspace", "default", "backup", one))
        names = "default", "dynamodb", *(f"db{i}" for i in range(1, 16))
        self.done(primary.covey("user", "alter", "reports", *(f"--grant={x}=read" for x in names)))
        # As in the backups that release 0.6.0 took without the role admin.
        self.assertIn("users are left out", primary.covey("--user", "reports", "backup", bare).err)
        plain = self.start_preset()
        self.refused(plain.covey("restore", whole), REJECTED, "needs TLS", "--data-only")
        self.assertEqual(self.done(plain.covey("count")), b"0\n")
        self.done(plain.covey("restore", whole, "--data-only"))
        rebuilt = self.start_empty()
        for source in [whole, "--keyspace", "default"], [one], [bare]:
            self.refused(rebuilt.covey("restore", *source), REJECTED, "access control is off")
        self.assertEqual(self.done(rebuilt.covey("count")), b"0\n")
        self.done(self.apply_users(rebuilt, PASSWORD))
        self.done(rebuilt.covey("restore", bare))
        self.assertEqual(self.read_card(rebuilt, "app"), b"4111")

    def test_a_table_backup_is_refused_while_the_cluster_is_open(self):
        primary = self.start_primary()
        tables = dynamodb.Connection(dynamodb.port_of(primary["n1"]), self.tls("admin"))
        self.addCleanup(tables.close)
        tables.call(
            "CreateTable",
            TableName="cards",
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
            BillingMode="PAY_PER_REQUEST",
        )
        self.start_archiver(primary)
        tables.call("CreateBackup", TableName="cards", BackupName="first")
        (manifest,) = wait_until(
            lambda: [*self.location.glob("tables/*/manifest.json")], WAIT_SECONDS, "the backup"
        )
        self.done(self.apply_users(primary, PASSWORD))
        self.archived_time(primary)
        restore = "restore", self.location, "--table", "cards"
        restore += "--at", manifest.parent.relative_to(self.location)
        rebuilt = self.start_empty()
        self.refused(rebuilt.covey(*restore), REJECTED, "access control is off")
        self.done(rebuilt.covey(*restore, "--data-only"))

    def test_a_restore_that_fails_halfway_leaves_the_cluster_closed(self):
        primary = self.start_primary()
        self.done(self.apply_users(primary, PASSWORD))
        self.done(primary.covey("--keyspace", "db1", "set", "sum", "7"))
        self.done(primary.covey("--user", "backup", "backup", self.location))
        rows = max(self.location.glob("*/db1-*.rows"), key=lambda x: x.stat().st_size)
        rows.rename(self.directory / "rows")
        rebuilt = self.start_empty()
        self.assertEqual(rebuilt.covey("restore", self.location).code, UNAVAILABLE)
        found = [self.read_card(rebuilt, x) for x in ("app", "reports")]
        self.assertEqual(found, [b"4111", "-NOPERM"])
        (self.directory / "rows").rename(rows)
        # Neither another cluster nor a complete keyspace has anything to continue.
        resume = "restore", self.location, "--continue"
        self.refused(primary.covey(*resume), REJECTED, "no restore into it was interrupted")
        self.done(rebuilt.covey("delete", "card"))
        self.done(rebuilt.covey(*resume))
        self.assertEqual(self.done(rebuilt.covey("count")), b"0\n")
        self.assertEqual(self.done(rebuilt.covey("--keyspace", "db1", "get", "sum")), b"7")
        self.refused(rebuilt.covey(*resume), REJECTED, "no restore into it was interrupted")

    def test_every_port_refuses_a_revoked_certificate_without_access_control(self):
        cluster = self.start_primary(**{"http.tls": True})
        node = cluster["n1"]
        self.done(cluster.covey("user", "add", "app", "--certificate"))

        def connect(port):
            link = dynamodb.Connection(node.knobs.get(f"{port}.port", node.port), tls)
            return self.enterContext(contextlib.closing(link))

        tls = self.tls("stolen")
        redis = self.enterContext(resp.Connection(node.knobs["redis.port"], WAIT_SECONDS, tls))
        self.assertEqual(redis.run(["GET", "card"]), b"4111")
        cache = memcached.Connection(memcached.port_of(node), tls=tls)
        self.assertIsNone(self.enterContext(contextlib.closing(cache)).get("page"))
        tables = connect("dynamodb")
        self.assertEqual(tables.call("ListTables")["TableNames"], [])
        files = "--tls-ca", "ca.crt", "--tls-cert", "stolen.crt", "--tls-key", "stolen.key"
        stolen = [x if x.startswith("--") else self.certs / x for x in files]
        native = [COVEY, "--node", node.address, *stolen]
        self.done(run_program([*native, "get", "card"]))

        self.revoke(cluster)
        for stream in redis.replies, cache.input, tables.input:
            self.assertEqual(stream.read(), b"")
        for port in "redis", "memcached", "dynamodb", "http", "node":
            with self.subTest(port), self.assertRaisesRegex(ssl.SSLError, "CERTIFICATE_REVOKED"):
                connect(port).input.read()
        self.assertIn("certificate revoked", run_program([*native, "get", "card"]).err)
        wait_until(lambda: self.read_card(cluster, "app") == b"4111", WAIT_SECONDS, "its successor")


if __name__ == "__main__":
    isolate()
    skips.main()
