"""The soak test's continuous backup, its standby, and a restore into a new cluster."""

import json
import math
import re
import secrets
import time
from typing import Any

from tests.harness.archive import Service, seconds_of, time_text
from tests.harness.programs import json_lines, wait_until
from deployment import WAIT_SECONDS, SecureCluster

# The keyspace of the tables is compared through the DynamoDB port, because nodes change its
# internal rows in the background.
COMPARED_KEYSPACES = "default", "db1", "sessions"
# The warnings with which the archiver and the follower repair a wrong point or a wrong standby.
REPAIR = r"warning: (the check of|keyspace \S+ (differs from its point|has lost|has \d+ keys))"


def contents(cluster: SecureCluster, keyspace: str) -> set[str]:
    """Omits keys that are about to expire, such as the locks of jobs."""
    records: list[Any] = json_lines(cluster.run("--keyspace", keyspace, "export"))
    soon_ms = (time.time() + 600) * 1000
    lasting = [x for x in records if x.get("expires_at_ms", math.inf) > soon_ms]
    return {json.dumps(x, sort_keys=True) for x in lasting}


class Backup:
    def __init__(self, cluster: SecureCluster, standby: SecureCluster) -> None:
        self.cluster = cluster
        self.standby = standby
        key = cluster.home / "backup.key"
        key.write_text(secrets.token_hex(32))
        self.location = cluster.home / "archive"
        self.arguments = self.location, "--secrets-key-file", key
        intervals = "--every", "5s", "--scan-every", "60s", "--compare-every", "10m"
        self.archiver = Service(cluster, "backup", *self.arguments, "--follow", *intervals)
        self.wait_until_archived(0)
        self.follower = Service(standby, "restore", self.location, "--follow", "--replication", 1)

    def deploy(self) -> None:
        """Restarts the archiver, which loads the present certificates."""
        self.archiver.stop()
        self.archiver.start()

    def close(self) -> None:
        self.archiver.kill()
        self.follower.kill()

    def wait_for_standby(self) -> None:
        """A promotion applies the missing points, so it would hide a follower that is stuck."""

        def newest(service: Service, keyspace: str) -> int:
            return max((int(x["point"]) for x in service.points(keyspace)), default=0)

        for name in "default", "dynamodb":
            goal = newest(self.archiver, name)
            what = f"the standby has point {goal} of {name}"
            wait_until(lambda: newest(self.follower, name) >= goal, WAIT_SECONDS, what)

    def check_no_repairs(self) -> None:
        """No fault touches the archive or the standby, so a repair there has hidden a bug."""
        lines = (self.archiver.log() + self.follower.log()).splitlines()
        repairs = [x for x in lines if re.search(REPAIR, x)]
        assert not repairs, f"the archive or the standby was wrong: {repairs[:10]}"

    def promote_standby(self) -> None:
        """A planned switch, which loses nothing. The applications must have stopped."""
        assert self.follower.process.poll() is None, "the follower has exited"
        stopped = time.time()
        self.cluster.run("backup", *self.arguments)
        self.wait_until_archived(stopped)
        self.standby.run("restore", *self.arguments, "--promote")
        for name in COMPARED_KEYSPACES:
            wanted, found = contents(self.cluster, name), contents(self.standby, name)
            assert wanted, f"{name} is empty"
            odd = [x[:200] for x in sorted(wanted ^ found)]
            assert not odd, f"the standby differs in {len(odd)} keys of {name}: {odd[:10]}"
        self.cluster.run("verify", self.location)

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
        # The time may lie in a gap between two scans of the leaderless keyspace.
        at = "--at", time_text(moment), "--accept-earlier"
        target.run("restore", *self.arguments, *at, "--replication", 1)
