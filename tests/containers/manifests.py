"""The objects of the plain manifests or the Helm chart, and the Secrets of the guide."""

import json
import pathlib
import re
import shlex
import shutil
from typing import Any

import yaml
from runtime import runtime
from support import COVEY, SOURCE, TOOLS, run

CHART = SOURCE / "configs/helm/covey"
ARCHIVER = {"enabled": True, "location": "s3://backups/a", "endpoint": "https://127.0.0.1:9000"}


def command_in_guide(start: str) -> list[str]:
    guide = (SOURCE / "docs/how-to/kubernetes.md").read_text().replace("\\\n", "")
    return shlex.split(re.findall(f"{re.escape(start)} .*", guide)[0])


def render(values: dict[str, Any], release: str = "covey") -> list[Any]:
    options = "--kubeconfig=/dev/null", "--namespace=covey", "--values=-"
    text = run(TOOLS / "helm", "template", release, CHART, *options, input=json.dumps(values))
    return [x for x in yaml.safe_load_all(text) if x]


class Manifests:
    """Objects in the namespace `covey`, with the certificates that the guide says to create."""

    namespace = "covey"

    def __init__(self, objects: list[Any]) -> None:
        self.objects = objects
        home = runtime().directory()
        _, _, folder, *arguments = command_in_guide("covey certs")
        run(COVEY, "certs", folder, *arguments, cwd=home)
        self.certs = home / folder
        self.secrets: dict[str, dict[str, str]] = {}

    def find(self, kind: str, name: str) -> Any:
        [found] = [x for x in self.objects if (x["kind"], x["metadata"]["name"]) == (kind, name)]
        return found

    def specs(self, kind: str) -> dict[str, Any]:
        return {x["metadata"]["name"]: x["spec"] for x in self.objects if x["kind"] == kind}


class Chart(Manifests):
    def __init__(self, values: dict[str, Any]) -> None:
        super().__init__(render(values))
        for name in "node", "backup", "prometheus":
            files = {"tls.crt": f"{name}.crt", "tls.key": f"{name}.key", "ca.crt": "ca.crt"}
            data = {key: (self.certs / file).read_text() for key, file in files.items()}
            self.secrets[f"covey-{name}-tls"] = data


class Kustomization(Manifests):
    """A copy of configs/kubernetes."""

    def __init__(self) -> None:
        super().__init__([])
        self.folder = runtime().directory() / "kubernetes"
        without_keys = shutil.ignore_patterns("certs")
        shutil.copytree(SOURCE / "configs/kubernetes", self.folder, ignore=without_keys)
        shutil.copytree(self.certs, self.folder / "certs")
        kustomization = yaml.safe_load((self.folder / "kustomization.yaml").read_text())
        for file in kustomization["resources"]:
            self.objects += yaml.safe_load_all((self.folder / file).read_text())
        for secret in kustomization["secretGenerator"]:
            entries = (x.rpartition("=") for x in secret["files"])
            self.secrets[secret["name"]] = {
                key or pathlib.Path(file).name: (self.folder / file).read_text()
                for key, _, file in entries
            }
