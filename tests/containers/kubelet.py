"""Runs the pods of a set of manifests as the kubelet and the StatefulSet controller would."""

import contextlib
import functools
import http.client
import itertools
import os
import pathlib
import re
import ssl
from collections.abc import Callable, Mapping
from typing import Any

from manifests import Manifests
from network import Endpoint, Relay
from runtime import Container, Settings, runtime
from support import wait_until

ACCOUNT_PATH = "/var/run/secrets/kubernetes.io/serviceaccount"
# The kubelet does not verify the certificates of the pods that it probes.
PROBE_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
PROBE_TLS.check_hostname = False
PROBE_TLS.verify_mode = ssl.CERT_NONE


def expand(text: str, variables: dict[str, str]) -> str:
    return re.sub(r"\$\$|\$\((\w+)\)", lambda x: variables[x[1]] if x[1] else "$", text)


def environment_of(container: dict[str, Any], fields: dict[str, str]) -> dict[str, str]:
    result: dict[str, str] = {}
    for variable in container["env"]:
        if source := variable.get("valueFrom"):
            value = fields[source["fieldRef"]["fieldPath"]]
        else:
            value = expand(variable["value"], result)
        result[variable["name"]] = value
    return result


class Pod:
    def __init__(self, template: dict[str, Any], container: Container) -> None:
        self.labels = template["metadata"]["labels"]
        [self.spec] = template["spec"]["containers"]
        self.container = container
        self.in_dns = False
        self.terminating = False

    def endpoint(self, port_name: str) -> Endpoint:
        [port] = [x["containerPort"] for x in self.spec["ports"] if x["name"] == port_name]
        return self.container.address, port

    def passes(self, probe: str) -> bool:
        request = self.spec[probe]["httpGet"]
        timeout = self.spec[probe]["timeoutSeconds"]
        endpoint = self.endpoint(request["port"])
        connection = http.client.HTTPConnection(*endpoint, timeout=timeout)
        if request["scheme"] == "HTTPS":
            connection = http.client.HTTPSConnection(*endpoint, timeout=timeout, context=PROBE_TLS)
        with contextlib.suppress(OSError, http.client.HTTPException):
            with contextlib.closing(connection):
                connection.request("GET", request["path"])
                return connection.getresponse().status == 200
        return False

    def is_ready(self) -> bool:
        return not self.terminating and self.passes("readinessProbe")

    def wait_for(self, probe: str) -> None:
        node = self.container
        wait_until(lambda: node.exited() or self.passes(probe), f"{node.name} passes its {probe}")
        assert not node.exited(), f"{node.name} exited with code {node.parent.returncode}"

    def pre_stop(self) -> list[str]:
        return list(self.spec["lifecycle"]["preStop"]["exec"]["command"])


class Cluster:
    """The StatefulSet `covey`, with its volumes, secrets, Services and DNS names."""

    def __init__(self, manifests: Manifests, start: Callable[[Settings], Container]) -> None:
        self.manifests = manifests
        self.start_container = start
        self.spec = manifests.specs("StatefulSet")["covey"]
        self.domain = f"{manifests.namespace}.svc.cluster.local"
        self.pods: dict[str, Pod] = {}
        self.claims: dict[str, pathlib.Path] = {}
        # Added to every pod of the StatefulSet.
        self.environment: dict[str, str] = {}
        self.volumes: dict[str, pathlib.Path] = {}
        self.cluster_ips: dict[str, str] = {}
        self.relays: list[Relay] = []
        self.turns = itertools.count()
        runtime().network.resolve = self.resolve
        for name, service in manifests.specs("Service").items():
            if service.get("clusterIP") != "None":
                ports = {
                    x["port"]: functools.partial(self.route, service, x["targetPort"])
                    for x in service["ports"]
                }
                self.add_service(f"{name}.{self.domain}", ports)

    def add_service(self, name: str, ports: Mapping[int, Callable[[], Endpoint]]) -> None:
        address = self.cluster_ips[name] = runtime().network.virtual_address()
        self.relays += [Relay((address, port), target) for port, target in ports.items()]

    def close(self) -> None:
        for relay in self.relays:
            relay.close()

    def endpoints(self, service: dict[str, Any]) -> dict[str, Pod]:
        return {
            name: pod
            for name, pod in list(self.pods.items())
            if pod.in_dns
            and service["selector"].items() <= pod.labels.items()
            and (service.get("publishNotReadyAddresses") or pod.is_ready())
        }

    def route(self, service: dict[str, Any], port_name: str) -> Endpoint:
        pods = list(self.endpoints(service).values())
        return pods[next(self.turns) % max(len(pods), 1)].endpoint(port_name)

    def resolve(self, name: str) -> list[str]:
        if name in self.cluster_ips:
            return [self.cluster_ips[name]]
        headless = f"{self.spec['serviceName']}.{self.domain}"
        pods = self.endpoints(self.manifests.specs("Service")[self.spec["serviceName"]])
        named = (x for host, x in pods.items() if name in (headless, f"{host}.{headless}"))
        return [x.container.address for x in named]

    def volume(self, source: dict[str, Any], group: int) -> pathlib.Path:
        """Volumes belong to root, and fsGroup makes them accessible to one group."""
        claim = source.get("persistentVolumeClaim", {}).get("claimName")
        if claim in self.claims:
            return self.claims[claim]
        folder = runtime().directory()
        os.chown(folder, 0, group)
        if "emptyDir" in source:
            folder.chmod(0o2777)
            return folder
        folder.chmod(0o2775 if claim else 0o2755)
        if claim:
            (folder / "lost+found").mkdir(0o700)
            self.claims[claim] = folder
            return folder
        projection = source.get("projected", {"sources": [source]})
        for part in projection["sources"]:
            if files := part.get("secret"):
                name, secrets = files.get("secretName") or files["name"], self.manifests.secrets
                data = secrets.get(name, {}) if files.get("optional") else secrets[name]
            else:
                files = part["configMap"]
                data = self.manifests.find("ConfigMap", files["name"])["data"]
            mode = (projection | files).get("defaultMode", 0o644) | 0o440
            for item in files.get("items") or [{"key": x, "path": x} for x in data]:
                (folder / item["path"]).write_text(data[item["key"]])
                (folder / item["path"]).chmod(mode)
        return folder

    def settings(self, name: str, template: dict[str, Any]) -> Settings:
        pod = template["spec"]
        [container], security = pod["containers"], pod["securityContext"]
        sources = {x["name"]: x for x in pod.get("volumes", [])}
        for claim in (x["metadata"]["name"] for x in self.spec["volumeClaimTemplates"]):
            sources.setdefault(claim, {"persistentVolumeClaim": {"claimName": f"{claim}-{name}"}})
        fields = {"metadata.name": name, "metadata.namespace": self.manifests.namespace}
        environment = environment_of(container, fields)
        return Settings(
            hostname=name,
            environment=environment,
            command=container.get("command"),
            arguments=[expand(x, environment) for x in container.get("args", [])],
            volumes={
                x["mountPath"]: self.volume(sources[x["name"]], security["fsGroup"])
                for x in container.get("volumeMounts", [])
            },
            user=(security["runAsUser"], security["runAsGroup"]),
            resolver=f"search {self.domain} svc.cluster.local cluster.local\noptions ndots:5",
        )

    def node_settings(self, name: str) -> Settings:
        settings = self.settings(name, self.spec["template"])
        settings.environment |= self.environment
        settings.volumes |= self.volumes
        settings.aliases = f"{name}.{self.spec['serviceName']}.{self.domain}"
        return settings

    def backup_settings(self) -> Settings:
        job = self.manifests.specs("CronJob")["covey-backup"]["jobTemplate"]
        return self.settings("covey-backup-1", job["spec"]["template"])

    def create(self, name: str) -> Pod:
        container = self.start_container(self.node_settings(name))
        pod = self.pods[name] = Pod(self.spec["template"], container)
        # DNS records appear some time after a pod has started.
        pod.wait_for("livenessProbe")
        pod.in_dns = True
        return pod

    def delete(self, name: str) -> None:
        pod = self.pods[name]
        pod.terminating = True
        pod.container.execute(*pod.pre_stop())
        pod.container.stop()
        del self.pods[name]

    def kill(self, name: str) -> None:
        self.pods.pop(name).container.remove()

    def scale(self, replicas: int) -> None:
        for ordinal in reversed(range(replicas, len(self.pods))):
            self.delete(f"covey-{ordinal}")
        for ordinal in range(len(self.pods), replicas):
            pod = self.create(f"covey-{ordinal}")
            if self.spec.get("podManagementPolicy") != "Parallel":
                pod.wait_for("readinessProbe")
        for pod in self.pods.values():
            pod.wait_for("readinessProbe")

    def replace(self, name: str) -> None:
        self.delete(name)
        self.create(name).wait_for("readinessProbe")

    def rolling_restart(self) -> None:
        """Ignores minReadySeconds, so that only the preStop hook protects the cluster."""
        for name in sorted(self.pods, reverse=True):
            self.replace(name)
