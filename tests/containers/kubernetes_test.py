"""The Kubernetes manifests, run in namespaces and applied to a real API server."""

import json
import subprocess
import time
import unittest
from typing import Any

from api_server import AVAILABLE, ApiServer
from kubelet import Cluster
from load import Load, known_hosts
from manifests import Kustomization
from network import isolate
from runtime import ContainerTest, runtime
from support import LONG, WAIT_SECONDS, skips, wait_until

SCALING_PROGRAM = "/usr/share/covey/scaling/kubernetes.sh"


class KubernetesCase(ContainerTest):
    def setUp(self) -> None:
        self.manifests = Kustomization()
        self.cluster = Cluster(self.manifests, self.start)
        self.addCleanup(self.cluster.close)
        # A second database, so that the load covers both ways of replicating.
        self.cluster.environment = {
            "COVEYD_KEYSPACES_CACHE_POLICY": "lww",
            "COVEYD_REDIS_DATABASES": "default,cache",
        }
        self.started = time.monotonic()

    def step(self, name: str) -> None:
        print(f"{time.monotonic() - self.started:5.0f} s: {name}", flush=True)

    def covey(self, *arguments: str, pod: str = "covey-1") -> str:
        return self.cluster.pods[pod].container.execute("covey", *arguments)

    def membership(self, pod: str) -> Any:
        return json.loads(self.covey("members", "--json", pod=pod))

    def member_ids(self) -> set[str]:
        return {x["id"] for x in self.membership("covey-1")["members"]}

    def wait_for_members(self, count: int) -> None:
        expected = [(f"covey-{i}", "up") for i in range(count)]

        def is_settled(pod: str) -> bool:
            view = self.membership(pod)
            states = sorted((x["name"], x["state"]) for x in view["members"])
            return states == expected and not view["changes"]

        for pod, _ in expected:
            wait_until(lambda: is_settled(pod), f"{pod} sees {count} members, all up")

    def start_load(self) -> Load:
        """Clients verify the host name of the Service, as they would inside the cluster."""
        name = f"covey-client.{self.cluster.domain}"
        self.enterContext(known_hosts({name: self.cluster.cluster_ips[name]}))
        certs = self.manifests.folder / "certs"
        options = {
            "host": name,
            "ssl": True,
            "ssl_check_hostname": True,
            "ssl_ca_certs": certs / "ca.crt",
            "ssl_certfile": certs / "app.crt",
            "ssl_keyfile": certs / "app.key",
        }
        load = Load([options | {"db": db} for db in (0, 0, 1, 1)])
        self.addCleanup(load.close)
        load.wait_for_progress()
        return load


class LifecycleTest(KubernetesCase):
    def test_no_acknowledged_write_is_lost(self) -> None:
        self.step("form")
        self.cluster.scale(self.cluster.spec["replicas"])
        self.wait_for_members(3)
        load = self.start_load()
        steps = [self.enable_access_control, self.scale_up, self.scale_down]
        steps += [self.restart, self.lose_volume, self.back_up]
        if LONG:
            # The removed pods return on their old volumes.
            steps += [self.scale_up, self.restart, self.scale_down, self.crash_all]
        for step in steps:
            self.step(step.__name__.replace("_", " "))
            step()
            load.wait_for_progress()
        self.step("verify")
        load.verify()

    def enable_access_control(self) -> None:
        self.covey("user", "add", "ops", "--certificate", "--role", "admin")
        self.covey("user", "add", "app", "--certificate", "--grant", "*=write")
        self.covey("user", "add", "backup", "--certificate", "--grant", "*=read")
        self.covey("user", "enable")

    def scale_up(self) -> None:
        self.cluster.scale(5)
        self.wait_for_members(5)

    def scale_down(self) -> None:
        for name in "covey-4", "covey-3":
            self.covey("decommission", name)
            pod = self.cluster.pods[name]
            wait_until(lambda: not pod.is_ready(), f"{name} leaves the Service")
            pod.wait_for("livenessProbe")
        self.cluster.scale(3)
        self.wait_for_members(3)

    def restart(self) -> None:
        before = self.member_ids()
        self.cluster.rolling_restart()
        self.wait_for_members(len(before))
        self.assertEqual(self.member_ids(), before)

    def lose_volume(self) -> None:
        before = self.member_ids()
        self.cluster.kill("covey-0")
        del self.cluster.claims["data-covey-0"]
        # While a member is missing, the preStop hook holds back every other pod.
        other = self.cluster.pods["covey-2"]
        hook = subprocess.Popen(
            other.container.command_inside(*other.pre_stop()), stdout=subprocess.DEVNULL
        )
        self.assertRaises(subprocess.TimeoutExpired, hook.wait, 2)
        self.cluster.create("covey-0").wait_for("readinessProbe")
        self.assertEqual(hook.wait(WAIT_SECONDS), 0)
        self.wait_for_members(3)
        self.assertEqual(len(self.member_ids() & before), 2)

    def back_up(self) -> None:
        settings = self.cluster.backup_settings()
        self.start(settings).wait()
        settings.command = ["covey", "verify", "/backups/covey"]
        verification = self.start(settings)
        verification.wait()
        self.assertRegex(verification.log(), r"Z +[1-9]\d+ .* sound")

    def crash_all(self) -> None:
        for name in list(self.cluster.pods):
            self.cluster.kill(name)
        self.cluster.scale(3)
        self.wait_for_members(3)


@unittest.skipUnless(AVAILABLE, "run make container-tools")
class ApiTest(KubernetesCase):
    def setUp(self) -> None:
        super().setUp()
        self.api = ApiServer(self.manifests.namespace)
        self.addCleanup(self.api.close)
        # Unknown fields and violations of the restricted Pod Security Standard are errors.
        self.apply = "apply", "--server-side", "--validate=strict", "-k", self.manifests.folder
        self.api.kubectl(*self.apply)
        self.cluster.volumes |= self.api.serve(self.cluster, "covey")

    def grant_permissions(self) -> None:
        role = self.manifests.folder / "autoscaler.yaml"
        self.api.kubectl("apply", "--validate=strict", "-f", role)
        wait_until(lambda: "statefulsets" in self.permissions(), "the role takes effect")

    def permissions(self) -> str:
        account = f"system:serviceaccount:{self.manifests.namespace}:covey"
        return self.api.kubectl("auth", "can-i", "--list", f"--as={account}")

    def run_program(self, action: str, nodes: int, members: int) -> None:
        settings = self.cluster.node_settings("covey-0")
        settings.command = [SCALING_PROGRAM]
        settings.environment |= {
            "COVEY_SCALING": action,
            "COVEY_RACK": "r1",
            "COVEY_RACK_NODES": str(nodes),
            "COVEY_MEMBERS": ",".join(f"covey-{i}" for i in range(members)),
        }
        self.start(settings).wait()

    def create_claim(self, name: str) -> None:
        [template] = self.cluster.spec["volumeClaimTemplates"]
        claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name}}
        file = runtime().directory() / "claim.json"
        file.write_text(json.dumps(template | claim))
        self.api.kubectl("create", "-f", file)

    def test_the_scaling_program_works_in_the_image_with_its_role(self) -> None:
        self.assertRaises(AssertionError, self.run_program, "add", 4, members=3)
        self.assertIn("forbidden", self.containers[-1].log())
        self.grant_permissions()
        for _ in range(2):
            self.run_program("add", 4, members=3)
            self.assertEqual(self.api.replicas(), 4)
        # Applying the manifests again must not remove the new pod.
        self.assertRaisesRegex(AssertionError, "conflict", self.api.kubectl, *self.apply)
        for name in "data-covey-2", "data-covey-3":
            self.create_claim(name)
        for _ in range(2):
            self.run_program("retired", 3, members=3)
            self.assertEqual(self.api.replicas(), 3)
        claims = self.api.kubectl("get", "pvc", "-o", "jsonpath={.items[*].metadata.name}")
        self.assertEqual(claims, "covey-backups data-covey-2")

    @unittest.skipUnless(LONG, "runs in make test-long")
    def test_the_autoscaler_adds_and_retires_a_pod(self) -> None:
        self.grant_permissions()
        quick = {"EVERY_S": 1, "ADD_AFTER_S": 0, "RETIRE_AFTER_S": 0, "REST_S": 0}
        settings = {"PROGRAM": SCALING_PROGRAM, "LEAST_NODES": 4, "MOST_NODES": 4, **quick}
        self.cluster.environment |= {f"COVEYD_AUTOSCALE_{k}": str(v) for k, v in settings.items()}
        self.cluster.scale(3)
        load = self.start_load()
        wait_until(lambda: self.api.replicas() == 4, "the autoscaler adds a pod")
        self.cluster.scale(4)
        self.wait_for_members(4)

        self.covey("autoscale", "pause")
        self.cluster.environment["COVEYD_AUTOSCALE_LEAST_NODES"] = "3"
        self.cluster.rolling_restart()
        self.covey("autoscale", "resume")
        wait_until(lambda: self.api.replicas() == 3, "the autoscaler retires a pod")
        self.cluster.scale(3)
        self.wait_for_members(3)
        load.verify()


if __name__ == "__main__":
    isolate()
    skips.main()
