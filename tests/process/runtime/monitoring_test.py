"""The shipped alerts and dashboard, on a Prometheus that scrapes real nodes."""

import contextlib
import http.client
import json
import math
import re
import shutil
import subprocess
import unittest
import urllib.parse
from typing import Any

from tests.harness import dynamodb, memcached, skips
from tests.harness.cluster import COMMAND_SECONDS, PORT_POOL, ProcessTest, wait_until
from tests.harness.programs import ROOT
from tests.harness.redis_case import with_redis
from tests.harness.resp import Connection as RedisConnection

MONITORING = ROOT / "configs/monitoring"
ALERTS = MONITORING / "alerts.yml"
PANELS = json.loads((MONITORING / "grafana.json").read_text())["panels"]
TARGETS = {f"{x['title']} {y['refId']}": y for x in PANELS for y in x.get("targets", [])}
WAIT_SECONDS = 60
KEYSPACES = dynamodb.TABLES | {"default": {"policy": "lww"}, "cache": {"policy": "cache"}}
KNOBS = {"redis.databases": "default", "memcached.keyspace": "cache", "limits.memory-mb": 2048}
# The age of the last repair is absent until one has completed.
KNOBS |= memcached.PATIENT | {"repair.interval-s": 2}


def query_of(target: dict[str, str]) -> str:
    """With values for Grafana's variables."""
    return target["expr"].replace("$instance", ".+").replace("$__rate_interval", "5m")


class FilesTest(unittest.TestCase):
    @unittest.skipUnless(shutil.which("promtool"), "promtool is not installed")
    def test_alerts_fire_when_they_should(self) -> None:
        cases = ROOT / "tests/process/runtime/alert_cases.yml"
        for arguments in ("check", "rules", ALERTS), ("test", "rules", cases):
            check = subprocess.run(
                ["promtool", *map(str, arguments)],
                capture_output=True,
                text=True,
                timeout=COMMAND_SECONDS,
                check=False,
            )
            self.assertEqual((check.returncode, check.stderr), (0, ""), check.stdout)

    def test_panels_have_their_own_id_title_and_place(self) -> None:
        cells = [
            (at["x"] + x, at["y"] + y)
            for at in (panel["gridPos"] for panel in PANELS)
            for x in range(at["w"])
            for y in range(at["h"])
        ]
        for values in cells, [x["id"] for x in PANELS], [x["title"] for x in PANELS]:
            self.assertEqual(len(set(values)), len(values))


@unittest.skipUnless(shutil.which("prometheus"), "prometheus is not installed")
class PrometheusTest(ProcessTest):
    def setUp(self) -> None:
        self.cluster = dynamodb.dynamodb_cluster(2, KEYSPACES, KNOBS)
        self.own(self.cluster)
        memcached.add_ports(self.cluster)
        redis_port = with_redis(self.cluster)["n1"]
        dynamodb.start_serving(self.cluster)
        self.redis = RedisConnection(redis_port)
        self.memcached = memcached.Connection(memcached.port_of(self.cluster["n1"]))
        self.dynamodb = dynamodb.Connection(dynamodb.port_of(self.cluster["n2"]))
        for close in self.redis.close, self.memcached.close, self.dynamodb.close:
            self.addCleanup(close)
        self.port = PORT_POOL.take()

    def start_prometheus(self) -> None:
        targets = [f"127.0.0.1:{node.knobs['http.port']}" for node in self.cluster]
        config = {
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": [str(ALERTS)],
            "scrape_configs": [{"job_name": "covey", "static_configs": [{"targets": targets}]}],
        }
        home = self.cluster.home
        # JSON is YAML.
        (home / "prometheus.yml").write_text(json.dumps(config))
        options = {
            "config.file": home / "prometheus.yml",
            "storage.tsdb.path": home / "prometheus",
            "web.listen-address": f"127.0.0.1:{self.port}",
            "log.level": "error",
        }
        process = subprocess.Popen(["prometheus", *(f"--{x}={y}" for x, y in options.items())])
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

        def is_ready() -> bool:
            with contextlib.suppress(ConnectionError):
                return self.get("/-/ready")[0] == 200
            return False

        wait_until(is_ready, WAIT_SECONDS, "Prometheus is ready")

    def get(self, path: str) -> tuple[int, bytes]:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=WAIT_SECONDS)
        with contextlib.closing(connection):
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read()

    def api(self, path: str, **parameters: str) -> Any:
        status, body = self.get(f"/api/v1/{path}?{urllib.parse.urlencode(parameters)}")
        self.assertEqual(status, 200, (parameters, body))
        return json.loads(body)["data"]

    def series(self, query: str) -> list[dict[str, str]]:
        """The labels of the results that Grafana can draw."""
        results = self.api("query", query=query)["result"]
        return [x["metric"] for x in results if math.isfinite(float(x["value"][1]))]

    def alter(self, *arguments: str) -> None:
        self.done(self.cluster.covey("keyspace", "alter", *arguments))

    def use_ports(self) -> None:
        """Sends each port a request that succeeds and one that fails."""
        for command in "SET text a", "GET text", "INCR text":
            self.redis.run(command.split())
        self.memcached.text("get key\r\ndelete key")
        for operation in "ListTables", "GetItem":
            self.dynamodb.send(dynamodb.request(operation, {}))

    def take_point(self) -> None:
        arguments = "backup", self.cluster.home / "points", "--follow", "--every=1s"
        with self.cluster.start_covey(*arguments) as archiver:
            try:
                query = "covey_newest_point_timestamp_seconds > 0"
                wait_until(lambda: self.series(query), WAIT_SECONDS, "a point is reported")
            finally:
                archiver.terminate()
                archiver.communicate()

    def exceed_quotas(self) -> None:
        self.done(self.cluster.covey("keyspace", "add", "small", "--replication", "2"))
        for key in "a", "b", "c":
            put = "--keyspace", "small", "put", key, "-"
            self.done(self.cluster.covey(*put, stdin=bytes(500_000)))
        self.alter("small", "--max-mb", "1", "--max-rate", "1")

    def add_table_with_quotas(self) -> None:
        self.dynamodb.call(
            "CreateTable",
            TableName="Orders",
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
            BillingMode="PAY_PER_REQUEST",
        )
        self.dynamodb.call("CoveyReportTrigger", TableName="Orders", Name="default")
        self.alter("dynamodb", "--table-max-mb", "Orders=1", "--table-max-rate", "Orders=1")

    def empty_panels(self) -> list[str]:
        self.use_ports()
        put = {"TableName": "Orders", "Item": {"id": {"S": "1"}}}
        self.dynamodb.send(dynamodb.request("PutItem", put))
        self.cluster.covey("--keyspace", "small", "put", "more", "data")
        return [name for name, x in TARGETS.items() if not self.series(query_of(x))]

    def check_legends(self) -> None:
        """A legend uses only labels that exist, and tells all series apart."""
        for name, target in TARGETS.items():
            labels = re.findall(r"{{(\w+)}}", target["legendFormat"])
            legends = [tuple(x[y] for y in labels) for x in self.series(query_of(target))]
            self.assertEqual(len(set(legends)), len(legends), name)

    def check_alerts(self) -> None:
        (group,) = self.api("rules")["groups"]
        self.assertEqual([x for x in group["rules"] if x["health"] != "ok"], [])
        used = set(re.findall(r"\bcovey_\w+", ALERTS.read_text()))
        self.assertEqual(used - set(self.api("label/__name__/values")), set())
        query = 'ALERTS{alertname="CoveyKeyspaceOverQuota",cluster="process-test"}'
        wait_until(lambda: self.series(query), WAIT_SECONDS, "the alert is pending")
        self.assertEqual([x["keyspace"] for x in self.series(query)], ["small"])

    def test_every_panel_has_data_and_every_alert_its_metrics(self) -> None:
        self.start_prometheus()
        self.done(self.cluster.covey("backup", self.cluster.home / "backup"))
        self.take_point()
        self.exceed_quotas()
        self.add_table_with_quotas()
        self.alter("cache", "--read-only", "on")
        with contextlib.suppress(AssertionError):
            wait_until(lambda: not self.empty_panels(), WAIT_SECONDS, "all panels have data")
        self.assertEqual(self.empty_panels(), [])
        self.check_legends()
        self.check_alerts()
        ports = self.series("sum by (protocol) (covey_port_request_duration_seconds_count)")
        self.assertCountEqual(
            [x["protocol"] for x in ports], ["native", "redis", "memcached", "dynamodb"]
        )


if __name__ == "__main__":
    skips.main()
