"""The commands of the Helm chart's pods, run against real nodes."""

import json
import pathlib
import re
import shutil
import socket
import subprocess
import unittest
from typing import Any

from api_server import AVAILABLE
from kubelet import Cluster
from load import check_cluster_client, connect, known_hosts
from manifests import ARCHIVER, Chart, render
from network import isolate
from runtime import Container, ContainerTest, runtime
from support import WAIT_SECONDS, run, skips, wait_until
from tests.harness import releases

PASSWORD = "-p a\"s's $(id) `id` \\n é*"
AWKWARD = 'a: "b" #c {{ .Release.Name }} $(POD_NAME) $$ <&>'
DESCRIPTION = """
[users.reports]
grants = ["reports=write"]
password-file = "shop"

[keyspaces.reports]
policy = "linearizable"
serves = "redis:1"
"""


@unittest.skipUnless(AVAILABLE, "run make container-tools")
class NodesTest(ContainerTest):
    def deploy(self, values: dict[str, Any]) -> None:
        self.values = values
        self.chart = Chart(values)
        self.cluster = Cluster(self.chart, self.start)
        self.addCleanup(self.cluster.close)
        self.address = self.cluster.cluster_ips[f"covey-client.{self.cluster.domain}"]

    def covey(self, *arguments: str) -> str:
        return self.cluster.pods["covey-0"].container.execute("covey", *arguments)

    def start_hook(self, name: str = "covey-apply", **new_values: Any) -> Container:
        self.chart.objects = render(self.values | new_values)
        job = self.chart.specs("Job")[name]["template"]
        return self.start(self.cluster.settings(name, job))

    def start_finish(self, version: str, seconds: int = WAIT_SECONDS) -> Container:
        upgrade = {"finish": version, "waitSeconds": seconds}
        return self.start_hook("covey-finish-upgrade", upgrade=upgrade)

    def image_version(self) -> str:
        return self.covey("--version").split()[1]

    def cluster_version(self) -> str:
        return str(json.loads(self.covey("status", "--json"))["cluster_version"])

    def check_cluster_port(self, port: int, **options: Any) -> None:
        domain = f"{self.chart.namespace}.svc"
        pods = {f"{k}.covey.{domain}": x.container.address for k, x in self.cluster.pods.items()}
        with known_hosts(pods | {f"covey-client.{domain}": self.address}):
            masters = sorted(f"{name}:{port}" for name in pods)
            check_cluster_client(f"covey-client.{domain}", port, masters, **options)

    def check_pre_stop(self) -> None:
        pod = self.cluster.pods["covey-0"]
        self.assertIn("may be stopped", pod.container.execute(*pod.pre_stop()))
        self.cluster.kill("covey-2")
        hook = subprocess.Popen(
            pod.container.command_inside(*pod.pre_stop()), stdout=subprocess.DEVNULL
        )
        self.assertRaises(subprocess.TimeoutExpired, hook.wait, 1)
        self.cluster.create("covey-2")
        self.assertEqual(hook.wait(WAIT_SECONDS), 0)

    def test_first_users_with_tls_on_every_port(self) -> None:
        users = [
            {"name": "ops", "certificate": True, "role": "admin"},
            {"name": "-shop", "passwordKey": "shop", "grants": ["*=write", "a/Orders*=read"]},
        ]
        self.deploy(
            {
                "tls": {"clientCertificate": "optional"},
                "access": {"users": users},
                "monitoring": {"enabled": True},
                "backup": {"keySecret": "key"},
            }
        )
        self.chart.secrets["key"] = {"key": PASSWORD}

        # The job starts before the nodes. Without a password it fails, and a retry completes it.
        self.chart.secrets["covey-users"] = {"shop": ""}
        first = self.start_hook()
        self.cluster.scale(3)
        self.assertRaises(AssertionError, first.wait)
        self.assertIn("must hold the secret", first.log())
        self.covey("user", "add", "ops", "--certificate")
        self.chart.secrets["covey-users"] = {"shop": PASSWORD + "\n"}
        self.start_hook().wait()
        self.assertIn("Access control is on", self.covey("user", "list"))

        tls = {"ssl": True, "ssl_ca_certs": self.chart.certs / "ca.crt"}
        with connect(host=self.address, username="-shop", password=PASSWORD, **tls) as client:
            self.assertTrue(client.set("key", "value"))
        login = {"username": "-shop", "password": PASSWORD}
        with connect(host=self.address, db=15, **login, **tls) as client:
            self.assertTrue(client.set("key", bytes(2 << 20)))
        self.check_cluster_port(17379, ssl_check_hostname=True, **login, **tls)
        self.assertIn("covey_node_info", self.scrape())
        self.start(self.cluster.backup_settings()).wait()
        [manifest] = self.cluster.claims["covey-backups"].glob("covey/*/manifest.json")
        self.assertTrue(json.loads(manifest.read_text())["secrets"])
        for container in self.containers:
            self.assertNotIn(PASSWORD, container.log())

        self.covey("user", "remove", "backup")
        self.start_hook().wait()
        self.start_hook(description=DESCRIPTION).wait()
        for pod in self.cluster.pods.values():
            listing = "covey", "user", "list"
            wait_until(lambda: "reports" in pod.container.execute(*listing), "the user is known")
        with connect(host=self.address, username="reports", password=PASSWORD, db=1, **tls) as x:
            self.assertTrue(x.ping())
        self.assertNotIn("backup", self.covey("user", "list"))
        self.check_pre_stop()

    def scrape(self) -> str:
        [endpoint] = self.chart.specs("PodMonitor")["covey"]["podMetricsEndpoints"]
        address, port = self.cluster.pods["covey-1"].endpoint(endpoint["port"])
        host = f"{endpoint['tlsConfig']['serverName']}:{port}"
        files = "--cacert ca.crt --cert prometheus.crt --key prometheus.key".split()
        target = "--resolve", f"{host}:{address}", f"{endpoint['scheme']}://{host}/metrics"
        return run("curl", "--fail", *files, *target, cwd=self.chart.certs)

    def test_the_archiver_takes_points_with_the_rights_of_its_first_user(self) -> None:
        self.deploy(
            {
                "access": {"users": [{"name": "ops", "certificate": True, "role": "admin"}]},
                "monitoring": {"enabled": True},
                "backup": {"enabled": False},
                "archiver": ARCHIVER | {"encryptionKeySecret": "key", "every": "1s"},
            }
        )
        self.chart.secrets |= {"key": {"key": PASSWORD}, "covey-s3": {"credentials": ""}}
        self.cluster.scale(3)
        self.start_hook().wait()
        template = self.chart.specs("Deployment")["covey-archiver"]["template"]
        settings = self.cluster.settings("covey-archiver", template)
        # A directory in the spool volume replaces the bucket.
        settings.arguments[0] = "/tmp/points"
        archiver = self.start(settings)
        point = re.compile(r"^covey_newest_point_timestamp_seconds [1-9]", re.MULTILINE)
        wait_until(lambda: archiver.exited() or point.search(self.scrape()), "a point is reported")
        verify = "covey", "verify", "/tmp/points"
        archiver.execute(*verify, "--encryption-key-file=/etc/covey/encryption/key")
        self.assertFalse(archiver.succeeds(*verify))
        archiver.stop()

    def test_the_hook_finishes_an_upgrade_after_the_rollout_with_access_control(self) -> None:
        old = runtime().directory() / "release"
        try:
            releases.install(releases.RELEASES[-1], old)
        except releases.NotInHistory as missing:
            self.skipTest(str(missing))
        self.deploy({"access": {"users": [{"name": "ops", "certificate": True, "role": "admin"}]}})
        self.cluster.volumes = {"/usr/bin/coveyd": old / "coveyd"}
        self.cluster.scale(3)
        self.start_hook().wait()
        version = self.image_version()

        self.cluster.volumes = {}
        self.cluster.replace("covey-0")
        too_early = self.start_finish(version, seconds=1)
        self.assertRaises(AssertionError, too_early.wait)
        self.assertRegex(too_early.log(), "covey-[12]")
        self.assertEqual(self.cluster_version(), releases.LAST_VERSION)

        # The job outlasts every pod that it has first connected to, and each gets a new address.
        job = self.start_finish(version)
        for name in sorted(self.cluster.pods):
            self.assertFalse(job.exited())
            self.cluster.replace(name)
        job.wait()
        wait_until(lambda: self.cluster_version() == version, "the upgrade is finished")

        # A value that is left in place must not fail a later change that repairs a pod.
        self.cluster.kill("covey-2")
        self.start_finish(version).wait()

    def test_a_release_with_one_database_and_plain_http_takes_the_default_values(self) -> None:
        self.deploy({"tls": {"http": False}, "settings": {"redis": {"databases": "default"}}})
        self.cluster.scale(3)
        self.covey("put", "key", "value")
        self.chart.objects = render({})
        self.cluster.spec = self.chart.specs("StatefulSet")["covey"]
        self.cluster.rolling_restart()
        self.assertEqual(self.covey("get", "key").strip(), "value")
        self.assertNotIn("cannot serve", self.covey("status"))
        self.covey("keyspace", "add", "db1", "--policy=linearizable", "--serves=redis:1")

    def test_ports_keyspaces_and_retention_without_tls(self) -> None:
        self.deploy(
            {
                "tls": {"enabled": False},
                "redis": {"port": 6400},
                "memcached": {"enabled": True},
                "dynamodb": {"enabled": True},
                "keyspaces": {"My-Carts": {"policy": "lww", "ttl-s": 10000000}},
                "settings": {
                    "redis": {"databases": ["default", "My-Carts"]},
                    "autoscale": {"least-nodes": 3},
                    "log": {"file": f"/var/lib/covey/{AWKWARD}"},
                },
                "backup": {"chainLength": 2, "keepChains": 2},
            }
        )
        self.cluster.scale(3)
        self.assertTrue((self.cluster.claims["data-covey-0"] / AWKWARD).exists())
        with connect(host=self.address, port=6400, db=1) as client:
            client.set("key", "value")
            self.assertGreater(client.ttl("key"), 9000000)
        self.check_cluster_port(17400)
        with socket.create_connection((self.address, 11211), WAIT_SECONDS) as memcached:
            memcached.sendall(b"get key\r\n")
            self.assertEqual(memcached.recv(100), b"END\r\n")
        target = "X-Amz-Target: DynamoDB_20120810.ListTables"
        request = "curl", "--header", target, "--data", "{}", f"http://{self.address}:8000"
        wait_until(lambda: "TableNames" in run(*request), "the DynamoDB port lists tables")
        self.start_finish(self.image_version()).wait()
        self.check_description_repairs_a_port()
        self.check_retention()
        self.check_pre_stop()

    def check_description_repairs_a_port(self) -> None:
        pods = self.cluster.pods.values()
        self.covey("keyspace", "remove", "memcached", "--yes")
        wait_until(lambda: not any(x.is_ready() for x in pods), "no pod is ready")
        cache = '[keyspaces.pages]\npolicy = "cache"\nserves = "memcached"'
        self.start_hook(description=cache).wait()
        wait_until(lambda: all(x.is_ready() for x in pods), "all pods are ready")

    def back_up(self, **environment: str) -> list[pathlib.Path]:
        """Runs the job, and returns the backups that remain."""
        settings = self.cluster.backup_settings()
        settings.environment |= environment
        self.start(settings).wait()
        return sorted(self.cluster.claims["covey-backups"].glob("covey/2*Z"))

    def check_retention(self) -> None:
        def is_full(backup: pathlib.Path) -> bool:
            return "base" not in json.loads((backup / "manifest.json").read_text())

        self.back_up()
        first = self.back_up()
        self.assertEqual([is_full(x) for x in first], [True, False])
        folder = first[0].parent
        foreign = [folder / "notes", folder / "1999-01-01T00-00-00Z/a.rows"]
        for file in *foreign, first[0] / "notes":
            file.parent.mkdir(exist_ok=True)
            file.write_text("keep")
        foreign += [folder / f"{first[0].name}.other-files/notes"]

        # A damaged full backup is not extended, and does not count as one to keep.
        damaged = self.back_up()[-1]
        self.assertTrue(is_full(damaged))
        (damaged / "default-0.rows").write_text("damaged")
        *older, second = self.back_up()
        self.assertEqual(older, [*first, damaged])
        self.assertTrue(is_full(second))

        # Neither a failed backup nor keepChains 0 deletes anything.
        failing = {"KEEP_CHAINS": "2", "COVEY_NODES": "127.0.0.1:7101"}
        self.assertRaises(AssertionError, self.back_up, **failing)
        *older, third = self.back_up(CHAIN_LENGTH="1", KEEP_CHAINS="0")
        self.assertEqual(older, [*first, damaged, second])
        self.assertEqual(self.back_up()[:-1], [second, third])
        self.assertEqual([x.read_text() for x in foreign], ["keep"] * 3)

        shutil.rmtree(foreign[1].parent)
        [last] = self.back_up(KEEP_CHAINS="1")
        self.assertGreater(last, third)


if __name__ == "__main__":
    isolate()
    skips.main()
