"""covey import over TLS, without PSYNC, and into several partitions."""

from typing import Any

from tests.harness import skips
from tests.harness.apps import url
from tests.harness.cluster import PORT_POOL, Certificates
from tests.harness.migration_case import fill_basic_types
from tests.harness.redis_servers import SERVER
from tests.harness.replay_case import (
    RESTRICTED,
    PartitionedCase,
    ReplayCase,
    port_of,
    run,
    write_round,
    writing,
)


class ScanTest(ReplayCase):
    def restricted_source(self, *options: str) -> Any:
        server = self.start_server(SERVER, *RESTRICTED, *options)
        self.url = url(port_of(server))
        return server

    def test_notifications_are_followed_and_the_last_run_repairs_their_gaps(self) -> None:
        server = self.restricted_source("--notify-keyspace-events", "EA")
        other = self.connect(port_of(server), 1)
        fill_basic_types(server)
        other.set("flushed", 1)
        with writing([server]):
            follower = self.follow()
            for phrase in "refuses PSYNC", "cannot guarantee", "refuses CONFIG":
                self.assertIn(phrase, self.said())
            server.move("number", 1)
            self.await_follower(lambda: self.db1.exists("number"), "the moved key")
            server.pipeline().client_kill_filter(_type="pubsub").delete("long").execute()
            self.await_follower(lambda: not self.default.exists("long"), "the missed deletion")
            follower.kill()
            self.assert_says(self.replay(self.url, "--verify"), 0, " 0 different")
        other.flushdb()
        self.assert_says(self.replay(self.url, "--finish"), 0, " 0 different", "is complete")
        self.assert_copied(server)

    def test_a_restarted_source_and_one_without_notifications_are_refused(self) -> None:
        server = self.restricted_source("--notify-keyspace-events", "EA")
        self.follow()
        self.await_write(server, "key")
        # Another server stands for one that has restarted without its data.
        self.source()
        self.assert_says(self.replay(self.url, "--finish"), 3, "has restarted", "--resync")
        self.assert_says(self.replay(self.url, "--follow", "--resync"), 2, "notify-keyspace-events")
        self.assertEqual(self.default.get("key"), b"1")


class PartitionsTest(PartitionedCase):
    def test_a_server_is_replayed_with_transactions_across_partitions(self) -> None:
        server = self.source()
        fill_basic_types(server)
        self.assert_says(self.replay(self.url, "--database", "0=db1"), 2, "--transactions on")
        alter = "keyspace", "alter", "default", "--eviction"
        self.done(self.cluster.covey(*alter, "allkeys-lru", "--max-mb", "100"))
        self.assert_says(self.replay(self.url), 2, "--eviction noeviction")
        self.done(self.cluster.covey(*alter, "noeviction", "--max-mb", "0"))
        with writing([server]):
            self.follow()
            run(server, "FLUSHDB", "MSETNX a 1 b 2 c 3", "DEL a b")
            self.await_write(server, "c")
        self.finish()
        self.assert_copied(server)


class TlsTest(ReplayCase):
    def setUp(self) -> None:
        super().setUp()
        certificates = Certificates(only_good=True)
        self.addCleanup(certificates.close)
        files = {"ca-cert": "ca.crt", "cert": "n1.crt", "key": "n1.key"}
        path = certificates.path
        self.files = [x for k, v in files.items() for x in (f"--tls-{k}-file", path(v))]
        self.options = [x.replace("--tls", "--source-tls") for x in certificates.options()]

    def test_a_single_copy_of_a_cluster(self) -> None:
        primaries = self.cluster_source(2, "--tls-cluster", "yes", *self.files)
        for number in range(50):
            write_round(primaries, number)
        source = "rediss://127.0.0.1:" + primaries[0].config_get("tls-port")["tls-port"]
        self.assert_says(self.replay(source, *self.options), 0, "2 shards", "is complete")
        self.assert_has_shards(primaries)

    def test_both_certificates_and_the_host_name_are_checked(self) -> None:
        options, port = self.options, int(PORT_POOL.take())
        settings = f"--tls-port {port} --tls-protocols TLSv1.2 --repl-diskless-sync-delay 0"
        server = self.start_server(SERVER, *settings.split(), *self.files)
        fill_basic_types(server)
        self.url = f"rediss://127.0.0.1:{port}"
        self.assert_says(self.replay(url(port), *options), 2, "rediss://")
        self.assert_says(self.replay(self.url, *options[:4]), 3, "certificate verify failed")
        self.assert_says(self.replay(self.url, *options[4:]), 3, "--source-tls")
        # The same address, under a name that the certificate lacks.
        self.assert_says(self.replay(f"rediss://127.1:{port}", *options), 3, "mismatch")
        self.follow(*options)
        run(server, "CONFIG SET tls-protocols TLSv1.3")
        self.await_write(server, "later")
        self.assert_says(self.replay(self.url, "--finish", "--verify", *options), 0, " 0 different")
        self.assert_copied(server)


if __name__ == "__main__":
    skips.main()
