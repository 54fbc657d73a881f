"""The soak test's continuous backup, and its restore into a new cluster."""

import secrets

from tests.harness.archive import Service, seconds_of, time_text
from tests.harness.programs import wait_until
from deployment import WAIT_SECONDS, SecureCluster


class Backup:
    def __init__(self, cluster: SecureCluster) -> None:
        self.cluster = cluster
        key = cluster.home / "backup.key"
        key.write_text(secrets.token_hex(32))
        self.arguments = cluster.home / "archive", "--secrets-key-file", key
        self.archiver = Service(cluster, "backup", *self.arguments, "--follow", "--every", "5s")

    def close(self) -> None:
        self.archiver.close()

    def point_times(self, keyspace: str) -> list[float]:
        assert self.archiver.process.poll() is None, "the archiver has exited"
        return [seconds_of(x["time"]) for x in self.archiver.points(keyspace)]

    def wait_for_points(self, count: int) -> None:
        goals = {x: len(self.point_times(x)) + count for x in ("default", "dynamodb")}
        wait_until(
            lambda: all(len(self.point_times(x)) >= goal for x, goal in goals.items()),
            WAIT_SECONDS,
            "the archiver adds points",
        )

    def wait_until_archived(self, moment: float) -> None:
        """Afterwards, every keyspace has a point, and none up to `moment` is still to come."""

        def is_archived() -> bool:
            status = self.cluster.status("n1")
            return bool(status and status["statistics"]["backup.newest_point_s"] > moment)

        wait_until(is_archived, WAIT_SECONDS, "all keyspaces are archived")

    def snapshot_interval(self, keyspace: str, moment: float) -> tuple[float, float]:
        """The last point up to `moment` was read between its predecessor's time and its own."""
        *_, start, end = (x for x in self.point_times(keyspace) if x <= moment)
        return start, end

    def restore(self, target: SecureCluster, moment: float) -> None:
        self.wait_until_archived(moment)
        target.run("restore", *self.arguments, "--at", time_text(moment), "--replication", 1)
