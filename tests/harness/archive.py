"""Clusters with an archiver or a standby's follower."""

import datetime
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from typing import Any

from tests.harness import dynamodb, resp
from tests.harness.cluster import COVEY, PORT_POOL, json_lines, wait_until
from tests.harness.dynamodb_sdk import SdkCase

WAIT_SECONDS = 120
KEYSPACES = {
    "default": {"policy": "linearizable", "splits": "manual", "transactions": True},
    "dynamodb": {"policy": "linearizable", "splits": "manual", "ordered": True},
}


def time_text(seconds: float) -> str:
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).isoformat()


def seconds_of(text: str) -> float:
    return datetime.datetime.fromisoformat(text).timestamp()


class Service:
    """A `covey` command that runs until it is stopped. Its output lasts across restarts."""

    def __init__(
        self, cluster: Any, *arguments: object, program: str = COVEY, environment: Any = None
    ) -> None:
        self.environment = environment or {}
        self.command = [program, "--node", cluster.addresses(), *cluster.options, "--json"]
        self.command += map(str, arguments)
        self.home = pathlib.Path(tempfile.mkdtemp(dir=cluster.home))
        self.start()

    def start(self) -> None:
        with open(self.home / "out", "ab") as out, open(self.home / "err", "ab") as err:
            command = ["setpriv", "--pdeathsig", "KILL", *self.command]
            self.process = subprocess.Popen(
                command, stdout=out, stderr=err, env=os.environ | self.environment
            )

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def stop(self) -> None:
        self.process.terminate()
        assert self.process.wait(WAIT_SECONDS) == 0, self.log()

    def close(self) -> None:
        self.kill()
        print(self.log()[-3000:], end="", file=sys.stderr)

    def log(self) -> str:
        return (self.home / "err").read_text()

    def points(self, keyspace: str = "default") -> list[Any]:
        lines = json_lines((self.home / "out").read_text().rpartition("\n")[0])
        return [x for x in lines if x["keyspace"] == keyspace]


class ArchiveCase(SdkCase):
    def setUp(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.location: Any = self.directory / "archive"

    def start_ports(self, size: int = 1, **keyspaces: Any) -> Any:
        wanted = {name: x | {"replication": size} for name, x in (KEYSPACES | keyspaces).items()}
        cluster = dynamodb.dynamodb_cluster(size, wanted)
        self.own(cluster)
        for node in cluster:
            node.knobs["redis.port"] = PORT_POOL.take()
        dynamodb.start_serving(cluster)
        for name in wanted:
            count = "--keyspace", name, "count"
            wait_until(lambda: cluster.covey(*count).code == 0, WAIT_SECONDS, f"{name} serves")
        return cluster

    def redis(self, cluster: Any) -> resp.Connection:
        return self.enterContext(resp.Connection(cluster["n1"].knobs["redis.port"], WAIT_SECONDS))

    def start_service(self, cluster: Any, command: str, *options: object) -> Service:
        service = Service(cluster, command, self.location, "--follow", *options)
        self.addCleanup(service.close)
        return service

    def start_archiver(self, cluster: Any, *options: object) -> Service:
        archiver = self.start_service(cluster, "backup", "--every", "1s", *options)
        self.archived_time(cluster)
        return archiver

    def archived_time(self, cluster: Any) -> str:
        """Waits until the archive has all writes so far, and returns a time that restores them."""

        def newest() -> int:
            status = cluster.status("n1")
            return status["statistics"]["backup.newest_point_s"] if status else 0

        now = time.time()
        wait_until(lambda: newest() > now, WAIT_SECONDS, "the archive has all writes")
        return time_text(time.time())

    def wait_for_standby(self, follower: Service, archiver: Service, keyspace: str) -> None:
        wanted = archiver.points(keyspace)[-1]["point"]
        wait_until(
            lambda: any(x["point"] >= wanted for x in follower.points(keyspace)),
            WAIT_SECONDS,
            f"the standby has point {wanted} of {keyspace}",
        )

    def exported(self, cluster: Any, keyspace: str = "default") -> list[bytes]:
        return sorted(self.done(cluster.covey("--keyspace", keyspace, "export")).splitlines())

    def load(self, cluster: Any, keys: range, value: str, keyspace: str = "default") -> None:
        lines = "\n".join(json.dumps({"key": f"k{i}", "value": value}) for i in keys)
        self.done(cluster.covey("--keyspace", keyspace, "import", "-", stdin=lines.encode()))

    def restore_as(self, cluster: Any, name: str, *options: object, source: str = "default") -> Any:
        return cluster.covey("--keyspace", source, "restore", self.location, "--as", name, *options)
