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
from checks import Alert, matches
from deployment import PASSWORD, WAIT_SECONDS, Deployment

# The lowest severity of a finding in the console.
NOTICE = 0
# Leaders return to the preferred data centre after its node's probation. That lasts up to eight
# minutes of the nodes' own time, which the test cannot speed up, so this alert keeps its delay.
UNSCALED_ALERT = "CoveyLeadersMisplaced"
# An alert with this delay or more waits for periodic work, and may be pending in a calm period.
PATIENT_ALERT_SECONDS = 60
# A rate needs several scrapes.
MIN_WINDOW_SECONDS = 5
MINUTES = {"m": 1, "h": 60, "d": 1440}


def sped_up(rule: str) -> str:
    """The alerting rule with a second for each minute of its `for` and its windows."""

    def scale(found: re.Match[str]) -> str:
        seconds = int(found[2]) * MINUTES[found[3]]
        return f"{found[1]}{max(seconds, MIN_WINDOW_SECONDS if found[1] == '[' else 0)}s"

    return rule if UNSCALED_ALERT in rule else re.sub(r"(for: |\[)(\d+)([mhd])\b", scale, rule)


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
        raise AssertionError(f"after {seconds} s: {errors[0]}") from errors[0]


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
    """Scrapes the founding nodes. Time passes 60 times faster for the alerts."""

    def __init__(self, cluster: Deployment) -> None:
        self.cluster = cluster
        self.port = PORT_POOL.take()
        home = cluster.home
        rules = (ROOT / "configs/monitoring/alerts.yml").read_text()
        parts = re.split("(?=- alert: )", rules)
        (home / "alerts.yml").write_text("".join(map(sped_up, parts)))
        job = {
            "job_name": "covey",
            "basic_auth": {"username": "viewer", "password": PASSWORD},
            "static_configs": [
                {"targets": [f"127.0.0.1:{x.knobs['http.port']}"], "labels": {"instance": x.name}}
                for x in cluster.founders
            ],
        }
        config = {
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": ["alerts.yml"],
            "scrape_configs": [job],
        }
        (home / "prometheus.yml").write_text(json.dumps(config))
        command = ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=prometheus"]
        command += [f"--web.listen-address=127.0.0.1:{self.port}", "--log.level=error"]
        self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], cwd=home)
        # The alerts that would name the present fault, or None in a calm period.
        self.causes: list[Alert] | None = []

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def firing(self) -> list[Alert]:
        alerts = fetch(self.port, "/api/v1/alerts")["data"]["alerts"]
        return [x["labels"] for x in alerts if x["state"] == "firing"]

    def allow(self, alert: str, **labels: str) -> Alert:
        """Declares that the alert names the cause of the fault that is about to begin."""
        cause = labels | {"alertname": alert}
        self.causes = [*(self.causes or []), cause]
        return cause

    def wait_for_report(self, alert: Alert, problem: str, *blind: Any) -> None:
        """The consoles of all founders except the `blind` ones must match the problem."""

        def check() -> None:
            firing = self.firing()
            assert any(matches(x, [alert]) for x in firing), f"no {alert} in {firing}"
            for node in self.cluster.founders:
                if node not in blind:
                    shown = problems(node)
                    is_shown = any(re.fullmatch(problem, x) for x in shown)
                    assert is_shown, f"{node.name} shows {shown}, but not {problem!r}"

        eventually(check)

    def wait_until_calm(self) -> None:
        """From then on, no alert may fire until the next call of `allow`."""

        def check() -> None:
            groups = fetch(self.port, "/api/v1/rules")["data"]["groups"]
            rules = [x for group in groups for x in group["rules"]]
            assert {x["health"] for x in rules} == {"ok"}, "some rules are not evaluated"
            up = fetch(self.port, "/api/v1/query?query=sum(up)")["data"]["result"]
            assert up and int(up[0]["value"][1]) == len(self.cluster.founders), "a scrape fails"
            for node in self.cluster:
                assert not (shown := problems(node)), f"{node.name} shows {shown}"
            active = [
                x["labels"]
                for rule in rules
                for x in rule["alerts"]
                if x["state"] == "firing" or rule["duration"] < PATIENT_ALERT_SECONDS
            ]
            assert not active, f"alerts are pending or firing: {active}"

        eventually(check)
        self.causes = None

    def wait_for_members(self) -> None:
        def check() -> None:
            for node in self.cluster:
                shown = console(node)
                names = sorted(x["name"] for x in shown["members"])
                assert not shown["changes"], f"{node.name} shows {shown['changes']}"
                assert names == sorted(self.cluster.nodes), f"{node.name} lists {names}"

        eventually(check)
