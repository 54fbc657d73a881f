"""What an operator sees: the console's findings, and the shipped alerts in Prometheus."""

import base64
import json
import re
import subprocess
import urllib.request
from collections.abc import Callable
from typing import Any

from tests.harness.node import PORT_POOL
from tests.harness.programs import ROOT, wait_until
from deployment import PASSWORD, WAIT_SECONDS, Deployment

# The lowest severity of a finding in the console.
NOTICE = 0

LONGEST_PROBATION_SECONDS = 480


def eventually(check: Callable[[], None], seconds: float = WAIT_SECONDS) -> None:
    """Repeats a check until it passes, and otherwise fails with its last error."""
    errors: list[Exception] = []

    def passes() -> bool:
        try:
            check()
        except (AssertionError, OSError) as error:
            errors[:] = [error]
            return False
        return True

    try:
        wait_until(passes, seconds, "the check passes")
    except AssertionError:
        raise AssertionError(f"after {WAIT_SECONDS} s: {errors[0]}") from errors[0]


def fetch(port: int, path: str) -> Any:
    login = {"Authorization": "Basic " + base64.b64encode(f"viewer:{PASSWORD}".encode()).decode()}
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", headers=login)
    with urllib.request.urlopen(request, timeout=WAIT_SECONDS) as response:
        return json.load(response)


def console(node: Any) -> Any:
    return fetch(node.knobs["http.port"], "/cluster.json")["overview"]


def problems(node: Any) -> list[str]:
    return [x["problem"] for x in console(node)["findings"] if x["severity"] > NOTICE]


class Monitoring:
    """Scrapes the founding nodes. Alerts wait a second for each minute of their `for`."""

    def __init__(self, cluster: Deployment) -> None:
        self.cluster = cluster
        self.port = PORT_POOL.take()
        home = cluster.home
        rules = (ROOT / "configs/monitoring/alerts.yml").read_text()
        # Otherwise one counted failure would keep its alert firing for minutes.
        rules = re.sub(r"(increase\(\w+)\[5m\]", r"\1[30s]", rules)
        (home / "alerts.yml").write_text(re.sub(r"(for: \d+)m", r"\1s", rules))
        job = {
            "job_name": "covey",
            "basic_auth": {"username": "viewer", "password": PASSWORD},
            "static_configs": [
                {"targets": [f"127.0.0.1:{x.knobs['http.port']}"], "labels": {"instance": x.name}}
                for x in cluster.founders
            ],
        }
        config = {
            "global": {"scrape_interval": "3s", "evaluation_interval": "2s"},
            "rule_files": ["alerts.yml"],
            "scrape_configs": [job],
        }
        (home / "prometheus.yml").write_text(json.dumps(config))
        command = ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=prometheus"]
        command += [f"--web.listen-address=127.0.0.1:{self.port}", "--log.level=error"]
        self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], cwd=home)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def firing(self) -> list[dict[str, str]]:
        """Omits alerts on rates, which outlast a fault by minutes and depend on the machine."""
        groups = fetch(self.port, "/api/v1/rules")["data"]["groups"]
        rules = [x for group in groups for x in group["rules"]]
        assert rules and all(x["health"] == "ok" for x in rules), "some rules are not evaluated"
        alerts = [x for rule in rules if "rate(" not in rule["query"] for x in rule["alerts"]]
        return [x["labels"] for x in alerts if x["state"] == "firing"]

    def wait_for_report(self, victim: Any, problem: str, alert: str, **labels: str) -> None:
        """The consoles of all other founders must show the problem."""
        wanted = labels | {"alertname": alert}

        def check() -> None:
            firing = self.firing()
            assert any(wanted.items() <= x.items() for x in firing), f"no {wanted} in {firing}"
            for node in self.cluster.founders:
                if node is not victim:
                    shown = problems(node)
                    assert problem in shown, f"{node.name} shows {shown}, but not {problem!r}"

        eventually(check)

    def wait_until_clear(self) -> None:
        def check() -> None:
            up = fetch(self.port, "/api/v1/query?query=sum(up)")["data"]["result"]
            assert up and int(up[0]["value"][1]) == len(self.cluster.founders), "a scrape fails"
            assert not (firing := self.firing()), f"alerts are firing: {firing}"
            for node in self.cluster:
                assert not (shown := problems(node)), f"{node.name} shows {shown}"

        # Leaders return to the preferred data centre only after its node's probation.
        eventually(check, WAIT_SECONDS + LONGEST_PROBATION_SECONDS)

    def wait_for_members(self) -> None:
        def check() -> None:
            for node in self.cluster:
                shown = console(node)
                names = sorted(x["name"] for x in shown["members"])
                assert not shown["changes"], f"{node.name} shows {shown['changes']}"
                assert names == sorted(self.cluster.nodes), f"{node.name} lists {names}"

        eventually(check)
