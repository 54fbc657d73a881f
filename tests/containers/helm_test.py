"""What the Helm chart renders, and what a real API server and its controllers make of it."""

import json
import re
import shutil
import unittest
from typing import Any

from api_server import AVAILABLE, ApiServer
from kubelet import Cluster
from manifests import ARCHIVER, CHART, Chart, Kustomization, command_in_guide, render
from network import isolate
from runtime import Container, ContainerTest, runtime
from support import SOURCE, TOOLS, run, skips, wait_until

RELEASE = "71a5e4d"
ADMIN = {"name": "ops", "certificate": True, "role": "admin"}
AWKWARD = 'a: "b" #c\n{{ .Release.Name }} $(POD_NAME) $$ \\ é <&>'
SAME_TEAM = {"topologyKey": "zone", "labelSelector": {"matchLabels": {"team": "1"}}}
APART = {"requiredDuringSchedulingIgnoredDuringExecution": [SAME_TEAM]}
MACHINE = "kubernetes.io/hostname"
TRIGGER = {"table": "Orders", "url": "http://function:8080/$(A)"}
EVERYTHING: dict[str, Any] = {
    "image": {"tag": "1.10", "pullSecrets": ["007"]},
    "storage": {"className": "no"},
    "memcached": {"enabled": True},
    "dynamodb": {"enabled": True},
    "tls": {"http": True, "secret": "1e3"},
    "access": {"users": [ADMIN, {"name": "null", "passwordKey": "on"}]},
    "backup": {"schedule": "*/5 * * * *", "deadlineSeconds": 1000000, "keySecret": "12"},
    "monitoring": {"enabled": True, "labels": {"release": "true"}},
    "archiver": ARCHIVER | {"caSecret": "1", "encryptionKeySecret": "no", "extraArgs": [AWKWARD]},
    "triggers": {"off": TRIGGER | {"table": "1e3", "caSecret": "1", "extraArgs": [AWKWARD]}},
    "dashboard": {"enabled": True},
    "upgrade": {"finish": "0.6.0"},
    "autoscaler": {"enabled": True},
    "placement": {
        "nodeSelector": {"disk": "1"},
        "tolerations": [{"operator": "Exists"}],
        "affinity": {"podAntiAffinity": APART},
    },
    "description": AWKWARD,
    "service": {"type": "NodePort", "annotations": {"note": AWKWARD}},
    "podLabels": {"team": "1"},
    "podAnnotations": {"note": AWKWARD},
}


def spec_of(kind: str, values: dict[str, Any]) -> Any:
    [spec] = [x["spec"] for x in render(values) if x["kind"] == kind]
    return spec


def node_container(values: dict[str, Any]) -> Any:
    [container] = spec_of("StatefulSet", values)["template"]["spec"]["containers"]
    return container


@unittest.skipUnless(AVAILABLE, "run make container-tools")
class RenderTest(unittest.TestCase):
    def test_the_chart_passes_lint(self) -> None:
        for values in {}, EVERYTHING:
            options = "--strict", "--kubeconfig=/dev/null", "--values=-"
            run(TOOLS / "helm", "lint", CHART, *options, input=json.dumps(values))

    def test_the_plain_manifests_are_current(self) -> None:
        folder = runtime().directory()
        run(SOURCE / "scripts/generate-manifests.sh", folder)
        for file in (SOURCE / "configs/kubernetes").glob("*.yaml"):
            if file.name != "kustomization.yaml":
                is_current = file.read_text() == (folder / file.name).read_text()
                self.assertTrue(is_current, f"{file} is out of date; run make manifests")

    def test_values_that_cannot_work_are_refused(self) -> None:
        refused: list[tuple[str, dict[str, Any]]] = [
            ("replicas", {"replicas": 2}),
            ("tag", {"image": {"tag": 1.10}}),
            ("digest", {"image": {"digest": "latest"}}),
            ("finish", {"upgrade": {"finish": True}}),
            ("finish", {"upgrade": {"finish": "latest"}}),
            ("waitSeconds", {"upgrade": {"waitSeconds": 0}}),
            ("podLabels", {"podLabels": {"app.kubernetes.io/name": "other"}}),
            ("keySecret", EVERYTHING | {"backup": {"keySecret": "key", "user": "null"}}),
            ("keepChain", {"backup": {"keepChain": 1}}),
            ("location", {"archiver": ARCHIVER | {"location": ""}}),
            ("location", {"archiver": ARCHIVER | {"location": "/tmp/lost-with-the-pod"}}),
            ("endpoint", {"archiver": ARCHIVER | {"endpoint": ""}}),
            ("keep", {"archiver": ARCHIVER | {"keep": "35"}}),
            ("dynamodb.enabled", {"triggers": {"mail": TRIGGER}}),
            ("url", EVERYTHING | {"triggers": {"mail": {"table": "Orders"}}}),
            ("Mail", EVERYTHING | {"triggers": {"Mail": TRIGGER}}),
            # An empty list of names would allow the deletion of every claim.
            ("mostNodes", {"autoscaler": {"mostNodes": 3}}),
            ("password", {"access": {"users": [ADMIN | {"password": "secret"}]}}),
            ("grants", {"access": {"users": [ADMIN | {"grants": ["a=read --role=admin"]}]}}),
            ("administrator", {"access": {"users": [ADMIN | {"role": "monitor"}]}}),
            ("cannot log in", {"access": {"users": [ADMIN, {"name": "app"}]}}),
            ("twice", {"access": {"users": [ADMIN, ADMIN]}}),
            ("tls.enabled", {"access": {"users": [ADMIN]}, "tls": {"enabled": False}}),
            ("tls.http", EVERYTHING | {"tls": {"http": False}}),
            ("different ports", {"redis": {"port": 7201}}),
            ("different ports", {"settings": {"redis": {"cluster-port": 6379}}}),
            ("manages http.tls", {"settings": {"http": {"tls": True}}}),
            ("manages cluster.join", {"settings": {"cluster": {"join": "a:1"}}}),
        ]
        for reason, values in refused:
            self.assertRaisesRegex(AssertionError, f"(?s)Error.*{reason}", render, values)

    def test_keyspace_settings_are_added_to_the_defaults_of_their_port(self) -> None:
        def flags(keyspaces: dict[str, Any], databases: Any) -> set[str]:
            values = {"keyspaces": keyspaces, "settings": {"redis": {"databases": databases}}}
            prefix = "--keyspaces."
            arguments = node_container(EVERYTHING | values)["args"]
            return {x.removeprefix(prefix) for x in arguments if x.startswith(prefix)}

        defaults = {"dynamodb.policy=linearizable", "dynamodb.ordered=true", "dynamodb.splits=auto"}
        defaults |= {"memcached.policy=cache", "db1.policy=linearizable"}
        self.assertEqual(flags({}, "default,db1"), defaults)
        sizes = {"dynamodb": {"max-mb": 512}, "memcached": {"cache-mb": 9}, "db1": {"max-mb": 5}}
        added = {"dynamodb.max-mb=512", "memcached.cache-mb=9", "db1.max-mb=5"}
        self.assertEqual(flags(sizes, ["default", "db1"]), defaults | added)
        others = {"dynamodb": {"policy": "lww"}, "memcached": {"policy": "linearizable"}}
        self.assertEqual(
            flags(others, "default"), {"dynamodb.policy=lww", "memcached.policy=linearizable"}
        )
        self.assertIn("dynamodb.ordered=false", flags({"dynamodb": {"ordered": False}}, "default"))

    def test_the_cluster_port_is_published_wherever_the_nodes_open_it(self) -> None:
        cases: list[tuple[dict[str, Any], list[int]]] = [
            ({}, [17379]),
            ({"redis": {"port": 6400}, "settings": {"redis": None}}, [17400]),
            ({"settings": {"redis": {"cluster-port": 7000}}}, [7000]),
            ({"settings": {"redis": {"cluster-port": 0}}}, []),
            ({"redis": {"enabled": False}}, []),
            # Values that leave no room for the port.
            ({"redis": {"port": 60000}}, []),
            ({"memcached": {"enabled": True, "port": 17379}}, []),
            ({"settings": {"redis": {"sentinel-port": 17379}}}, []),
        ]
        for values, expected in cases:
            services = [x["spec"] for x in render(values) if x["kind"] == "Service"]
            published = [x for service in services for x in service["ports"]]
            opened = node_container(values)["ports"]
            for ports, key in (published, "port"), (opened, "containerPort"):
                found = [x[key] for x in ports if x["name"] == "redis-cluster"]
                self.assertEqual(found, expected, values)

    def test_redis_has_16_databases_unless_the_values_choose_others(self) -> None:
        def served(values: dict[str, Any]) -> int:
            return sum(".serves=redis:" in x for x in node_container(values).get("args", []))

        self.assertEqual(served({}), 15)
        self.assertEqual(served({"redis": {"enabled": False}}), 0)
        self.assertEqual(served({"settings": {"redis": {"databases": "default"}}}), 0)
        self.assertEqual(served({"keyspaces": {"jobs": {"serves": "redis:1"}}}), 1)

    def test_the_http_port_follows_tls_and_prometheus_needs_no_new_secret(self) -> None:
        for tls, scheme in ({}, "https"), ({"enabled": False}, "http"), ({"http": False}, "http"):
            values = {"tls": tls, "monitoring": {"enabled": True}}
            container = node_container(values)
            [endpoint] = spec_of("PodMonitor", values)["podMetricsEndpoints"]
            self.assertEqual(container["readinessProbe"]["httpGet"]["scheme"], scheme.upper())
            self.assertEqual("COVEYD_HTTP_TLS" in str(container["env"]), scheme == "https")
            self.assertEqual(endpoint.get("scheme", "http"), scheme)
            self.assertNotIn("prometheus-tls", str(endpoint))

    def test_the_nodes_migrate_old_data_only_on_request(self) -> None:
        self.assertIn("--migrate", node_container({"upgrade": {"migrate": True}})["args"])
        self.assertNotIn("--migrate", node_container({}).get("args", []))

    def test_an_archiver_with_a_service_account_needs_no_access_key(self) -> None:
        text = json.dumps(render({"archiver": ARCHIVER | {"serviceAccount": "with-role"}}))
        self.assertIn('"serviceAccountName": "with-role"', text)
        self.assertNotIn("--s3-credentials-file", text)
        self.assertIn("--s3-credentials-file", json.dumps(render({"archiver": ARCHIVER})))

    def test_a_trigger_runs_twice_and_may_reach_the_dynamodb_port(self) -> None:
        values = {"dynamodb": {"enabled": True}, "triggers": {"mail": TRIGGER}}
        values |= {"tls": {"enabled": False}, "networkPolicy": {"enabled": True}}
        [spec] = [x["spec"] for x in render(values) if x["metadata"]["name"].endswith("-mail")]
        self.assertEqual(spec["replicas"], 2)
        [container] = spec["template"]["spec"]["containers"]
        command = "covey trigger Orders --name=mail --post=http://function:8080/$$(A)"
        command += " --endpoint-url=http://covey-client:8000"
        self.assertEqual(container["command"] + container["args"], command.split())
        own_pods = spec_of("NetworkPolicy", values)["ingress"][0]
        self.assertIn({"port": 8000}, own_pods["ports"])

    def test_a_digest_replaces_the_tag_in_every_pod(self) -> None:
        digest = "sha256:" + "0" * 64
        text = json.dumps(render(EVERYTHING | {"image": {"digest": digest}}))
        self.assertEqual(set(re.findall('"image": "(.*?)"', text)), {f"localhost/covey@{digest}"})

    def test_an_upgrade_with_reuse_values_can_omit_the_newer_values(self) -> None:
        values: dict[str, Any] = {"access": {"users": [ADMIN]}}
        newer = "description", "service", "podLabels", "archiver", "upgrade", "triggers"
        older = values | dict.fromkeys(newer)
        for section, key in ("image", "digest"), ("backup", "keySecret"), ("placement", "affinity"):
            older[section] = {key: None}
        self.assertEqual(render(older), render(values))
        finish = {"finish": "0.6.0"}
        without_wait = {"upgrade": finish | {"waitSeconds": None}}
        self.assertEqual(render(without_wait), render({"upgrade": finish}))

    def test_finishing_an_upgrade_only_adds_a_hook_that_runs_before_the_description(self) -> None:
        before = render(EVERYTHING | {"upgrade": {}})
        after = render(EVERYTHING | {"upgrade": {"finish": "1.10.0", "waitSeconds": 900}})
        [job] = [x for x in after if x not in before]
        self.assertEqual(len(after), len(before) + 1)
        [container] = job["spec"]["template"]["spec"]["containers"]
        command = "covey upgrade finish --to=1.10.0 --wait-s=900"
        self.assertEqual(container["command"], command.split())
        self.assertGreater(job["spec"]["activeDeadlineSeconds"], 900)
        self.assertEqual(job["metadata"]["annotations"]["helm.sh/hook"], "post-upgrade")
        weights = {
            x["name"]: int(x.get("annotations", {}).get("helm.sh/hook-weight", 0))
            for x in (y["metadata"] for y in after if y["kind"] == "Job")
        }
        self.assertLess(weights["covey-finish-upgrade"], weights["covey-apply"])

    def test_the_memory_request_follows_the_limit_unless_it_is_set(self) -> None:
        def requests(resources: dict[str, Any]) -> Any:
            return node_container({"resources": resources})["resources"]["requests"]

        self.assertEqual(requests({"limits": {"memory": "1Gi"}}), {"cpu": "1", "memory": "1Gi"})
        self.assertEqual(requests({"requests": {"memory": "1Gi"}}), {"cpu": "1", "memory": "1Gi"})
        self.assertEqual(requests({"limits": None}), {"cpu": "1"})

    def test_the_network_policy_admits_nobody_for_an_empty_list(self) -> None:
        def admitted(values: dict[str, Any]) -> list[set[int]]:
            rules = spec_of("NetworkPolicy", values)["ingress"]
            self.assertTrue(all(x["from"] for x in rules))
            return [{x["port"] for x in rule["ports"]} for rule in rules]

        clients = {7101, 6379, 17379, 8000, 11211}
        self.assertEqual(admitted(EVERYTHING), [{7101, 8000}, clients, {7201}])
        self.assertEqual(admitted({"networkPolicy": {"clients": [], "monitors": []}}), [{7101}])

    @unittest.skipUnless(shutil.which("promtool"), "promtool is not installed")
    def test_the_alerts_fire_for_the_targets_of_the_pod_monitor(self) -> None:
        [endpoint] = spec_of("PodMonitor", EVERYTHING)["podMetricsEndpoints"]
        [job] = [x["replacement"] for x in endpoint["relabelings"] if x["targetLabel"] == "job"]

        def case(metric: str, pod: str, value: int, alert: str, fires: bool) -> Any:
            series = f'{metric}{{job="{job}", namespace="covey", pod="{pod}"}}'
            count = f'count(ALERTS{{alertname="{alert}", alertstate="firing"}})'
            expected = [{"value": 1}] if fires else []
            return {
                "interval": "5m",
                "input_series": [{"series": series, "values": f"{value}+0x400"}],
                "promql_expr_test": [{"expr": count, "eval_time": "27h", "exp_samples": expected}],
            }

        backup = "covey_last_backup_timestamp_seconds"
        deadline = "covey_point_deadline_timestamp_seconds"
        cases = [
            case("up", "covey-0", 0, "CoveyNodeSilent", True),
            case(backup, "covey-0", 0, "CoveyNeverBackedUp", True),
            case(backup, "covey-other-0", 1, "CoveyNeverBackedUp", True),
            case(backup, "covey-0", 1, "CoveyNeverBackedUp", False),
            case(deadline, "covey-0", 0, "CoveyArchiverNeverStarted", True),
            case(deadline, "covey-0", 1, "CoveyArchiverNeverStarted", False),
            case(deadline, "covey-0", 1, "CoveyTriggerNeverStarted", True),
        ]
        folder = runtime().directory()
        (folder / "rules").write_text(json.dumps(spec_of("PrometheusRule", EVERYTHING)))
        tests = {"rule_files": ["rules"], "evaluation_interval": "30m", "tests": cases}
        (folder / "tests").write_text(json.dumps(tests))
        run("promtool", "check", "rules", "rules", cwd=folder)
        run("promtool", "test", "rules", "tests", cwd=folder)


@unittest.skipUnless(AVAILABLE, "run make container-tools")
class ControllerTest(ContainerTest):
    """The nodes' pods are not run: the tests report their state, as a kubelet would."""

    api: ApiServer

    @classmethod
    def setUpClass(cls) -> None:
        cls.api = ApiServer("covey")
        cls.addClassCleanup(cls.api.close)
        cls.api.start_controllers()
        cls.api.kubectl("create", "serviceaccount", "default")
        for kind in "PodMonitor", "PrometheusRule":
            cls.api.kubectl("create", "--filename=-", input=json.dumps(operator_resource(kind)))

    def pods(self) -> dict[str, str]:
        pods = self.api.get("pods", "--selector=app.kubernetes.io/name=covey")["items"]
        return {x["metadata"]["name"]: x["metadata"]["uid"] for x in pods}

    def report(self, pod: str, ready: bool) -> None:
        since = "2020-01-01T00:00:00Z"
        condition = {"type": "Ready", "status": str(ready), "lastTransitionTime": since}
        patch = json.dumps({"status": {"phase": "Running", "conditions": [condition]}})
        self.api.kubectl("patch", "pod", pod, "--subresource=status", "--type=merge", "-p", patch)

    def install(self, release: str, values: dict[str, Any]) -> str:
        # Without a kubelet, the job that adds the users would never end.
        options = "--install", "--values=-", "--no-hooks"
        return self.api.helm("upgrade", release, CHART, *options, input=json.dumps(values))

    def start_rollout(self) -> Container:
        cluster = Cluster(Chart({}), self.start)
        self.addCleanup(cluster.close)
        template = self.api.get("deployment/covey-rollout")["spec"]["template"]
        settings = cluster.settings("covey-rollout", template)
        settings.volumes |= self.api.serve(cluster, template["spec"]["serviceAccountName"])
        settings.environment["PAUSE_SECONDS"] = "0.2"
        return self.start(settings)

    def apply_release(self, manifests: Kustomization) -> None:
        folder = runtime().directory()
        shutil.copytree(manifests.certs, folder / "certs")
        for name in "kustomization", "statefulset", "services", "backup":
            text = run("git", "-C", SOURCE, "show", f"{RELEASE}:configs/kubernetes/{name}.yaml")
            (folder / f"{name}.yaml").write_text(text)
        self.api.kubectl("apply", "--server-side", "-k", folder)

    def test_a_released_installation_is_upgraded_one_pod_at_a_time(self) -> None:
        manifests = Kustomization()
        self.apply_release(manifests)
        wait_until(lambda: len(self.pods()) == 3, "the pods exist")
        before = self.pods()
        for pod in before:
            self.report(pod, ready=True)
        # Only a server-side apply needs the patch.
        client_side = "apply", "--dry-run=server", "--warnings-as-errors=false"
        self.api.kubectl(*client_side, "-k", manifests.folder)
        self.api.kubectl(*command_in_guide("kubectl -n covey patch")[1:])
        self.api.kubectl("apply", "--server-side", "--validate=strict", "-k", manifests.folder)
        for name in "monitoring", "network-policy":
            self.api.kubectl("apply", "--dry-run=server", "-f", manifests.folder / f"{name}.yaml")

        def replaced() -> list[str]:
            now = self.pods()
            return [x for x in before if now.get(x, before[x]) != before[x]]

        # An unready pod goes first, and the others wait until its replacement is ready.
        self.report("covey-0", ready=False)
        self.api.kubectl("wait", "pdb/covey", "--for=jsonpath={.status.currentHealthy}=2")
        rollout = self.start_rollout()
        wait_until(lambda: "waiting to evict covey-1" in rollout.log(), "the rollout waits")
        self.assertEqual(replaced(), ["covey-0"])
        self.report("covey-0", ready=True)
        wait_until(lambda: len(replaced()) > 1, "a second pod is replaced")
        [second] = replaced()[1:]
        wait_until(lambda: "waiting" in rollout.log().partition(f"evicted {second}")[2], "it waits")
        self.assertEqual(len(replaced()), 2)
        self.report(second, ready=True)
        wait_until(lambda: "all pods are up to date" in rollout.log(), "the rollout ends")
        self.assertEqual(len(replaced()), 3)
        self.assertEqual(rollout.log().count("evicted"), 3)
        rollout.stop()

    def test_an_upgrade_keeps_the_autoscalers_pods_and_an_uninstall_the_backups(self) -> None:
        # Names and values that YAML would take for something other than text.
        self.assertIn("dynamodb: 8000", self.install("true", EVERYTHING))
        hook = self.api.helm("get", "hooks", "true")
        self.api.kubectl("create", "--dry-run=server", "--filename=-", input=hook)
        self.api.kubectl("scale", "statefulset/true", "--replicas=5")
        notes = self.install("true", EVERYTHING | {"image": {"tag": "2"}})
        self.assertIn("cannot be rolled back to a version before 0.6.0", notes)
        spec = self.api.get("statefulset/true")["spec"]
        self.assertEqual(spec["replicas"], 5)
        self.assertEqual(spec["template"]["spec"]["containers"][0]["image"], "localhost/covey:2")
        self.assertEqual(spec["template"]["metadata"]["annotations"], {"note": AWKWARD})
        self.assertEqual(spec["template"]["metadata"]["labels"]["team"], "1")
        [terms] = spec["template"]["spec"]["affinity"]["podAntiAffinity"].values()
        self.assertEqual([x["topologyKey"] for x in terms], ["zone", MACHINE])
        self.assertEqual(self.api.get("service/true-client")["spec"]["type"], "NodePort")
        self.assertEqual(self.api.get("configmap/true-apply")["data"]["cluster.conf"], AWKWARD)
        dashboard = json.loads(self.api.get("configmap/true-dashboard")["data"]["covey.json"])
        source = SOURCE / "configs/monitoring/grafana.json"
        self.assertEqual(dashboard, json.loads(source.read_text()))
        self.api.helm("uninstall", "true")
        self.api.get("pvc/true-backups")

    def install_pods(self, release: str, values: dict[str, Any], count: int) -> None:
        self.install(release, values)
        selector = f"app.kubernetes.io/name={release},app.kubernetes.io/component=node"
        wait_until(lambda: len(self.api.get("pods", "-l", selector)["items"]) == count, "the pods")

    def test_nodes_get_their_own_machines_unless_they_already_share_one(self) -> None:
        def keeps_apart(release: str) -> bool:
            spec = self.api.get(f"statefulset/{release}")["spec"]["template"]["spec"]
            return MACHINE in str(spec.get("affinity"))

        for release, machines in ("spread", "abc"), ("crowded", "aab"):
            self.install_pods(release, {"placement": {"shareMachines": True}}, 3)
            self.assertFalse(keeps_apart(release))
            for i, machine in enumerate(machines):
                pod = {"name": f"{release}-{i}"}
                binding = {"apiVersion": "v1", "kind": "Binding", "metadata": pod}
                text = json.dumps(binding | {"target": {"name": machine}})
                self.api.kubectl("create", "--filename=-", input=text)
            notes = self.install(release, {"image": {"tag": "2"}})
            self.assertEqual(keeps_apart(release), release == "spread")
            self.assertEqual("Some nodes share a machine" in notes, release == "crowded")

    def test_replicas_are_not_lowered_while_a_removed_pod_is_a_member(self) -> None:
        self.install_pods("four", {"replicas": 4}, 4)
        self.report("four-3", ready=True)
        three = "four", {"replicas": 3}
        self.assertRaisesRegex(AssertionError, "covey decommission four-3", self.install, *three)
        self.report("four-3", ready=False)
        self.install(*three)

    def test_the_permission_to_delete_data_counts_for_one_upgrade(self) -> None:
        def may_delete(allows: bool) -> bool:
            self.install("once", {"description": "[keyspaces.a]", "deleteData": allows})
            return "--delete-data" in self.api.helm("get", "hooks", "once")

        granted = [may_delete(x) for x in (False, True, True, True, False, True)]
        self.assertEqual(granted, [False, True, False, False, False, True])

    def test_a_pod_uses_the_backup_claim_before_any_hook_or_backup_runs(self) -> None:
        self.install("new", {})
        selector = "--selector=app.kubernetes.io/name=new,app.kubernetes.io/component=bind"
        wait_until(lambda: self.api.get("pods", selector)["items"], "the pod exists")
        [volume] = self.api.get("pods", selector)["items"][0]["spec"]["volumes"]
        self.assertEqual(volume["persistentVolumeClaim"], {"claimName": "new-backups"})

    def test_a_backup_whose_pod_never_starts_fails_at_its_deadline(self) -> None:
        self.install("stuck", {"backup": {"deadlineSeconds": 1}})
        self.api.kubectl("create", "job", "--from=cronjob/stuck-backup", "stuck")
        self.api.kubectl("wait", "job/stuck", "--for=condition=Failed", "--timeout=200s")


def operator_resource(kind: str) -> Any:
    """Stands in for a definition of the Prometheus Operator, and accepts any fields."""
    plural, group = f"{kind.lower()}s", "monitoring.coreos.com"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{group}"},
        "spec": {
            "group": group,
            "scope": "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
        },
    }


if __name__ == "__main__":
    isolate()
    skips.main()
