"""Nodes with addresses and disks of their own. The test needs private networks and mounts."""

import json
import shutil
from typing import Any

from tests.harness.cluster import Cluster
from tests.harness.disks import Disk
from tests.harness.node import Node
from tests.harness.programs import COVEY, COVEYD, Outcome, run_program, wait_until

WAIT_SECONDS = 180
RESERVE_MB = 48
# A dozen nodes share this machine, and each has only a few hundred megabytes of disk.
SMALL_MACHINE = {
    "COVEYD_RUNTIME_WORKERS": "1",
    "COVEYD_RUNTIME_IDLE_POLL_US": "0",
    "COVEYD_STORAGE_CACHE_MB": "64",
    "COVEYD_STORAGE_MIN_FREE_MB": str(RESERVE_MB),
    "COVEYD_HTTP_PORT": "0",
    "COVEYD_MEMCACHED_CACHE_TIMEOUT_MS": "10000",
}


class Machine(Node):
    """The node nN has the usual ports on 127.0.0.N."""

    def __init__(self, number: int, disk_mb: int, cluster: Cluster) -> None:
        super().__init__(f"n{number}", 7101, cluster.home)
        self.host = f"127.0.0.{number}"
        self.address = f"{self.host}:{self.port}"
        self.disk = Disk(self.data)
        error = self.disk.mount(disk_mb)
        assert not error, error
        self.environment = SMALL_MACHINE | {"COVEYD_NODE_DATA_DIRECTORY": str(self.data / "data")}
        self.workers = 0

    def command(self, **replaced: Any) -> list[str]:
        return ["env", f"--chdir={self.data}", COVEYD]

    def room_mb(self) -> int:
        return (shutil.disk_usage(self.data).free >> 20) - RESERVE_MB

    def resize_disk(self, size_mb: int) -> None:
        error = self.disk.run_mount("-o", f"remount,size={size_mb}m")
        assert not error, error


class Machines(Cluster):
    def __init__(self) -> None:
        super().__init__(0)

    def add(self, number: int, disk_mb: int) -> Machine:
        machine = self.nodes[f"n{number}"] = Machine(number, disk_mb, self)
        return machine

    def run(self, *arguments: str) -> Outcome:
        """Unlike `covey`, it names no node, and waits as long as a change may take."""
        return run_program(["env", f"--chdir={self.home}", COVEY, *arguments], seconds=WAIT_SECONDS)

    def ask(self, *arguments: str) -> Any:
        """The command's JSON output, or None if it fails."""
        outcome = self.covey(*arguments, "--json")
        return json.loads(outcome.out) if outcome.code == 0 else None

    def wait_for_members(self, count: int) -> None:
        def is_settled() -> bool:
            now = self.ask("members")
            return bool(now) and not now["changes"] and [
                (x["state"], x["membership"]) for x in now["members"]
            ] == [("up", "member")] * count

        wait_until(is_settled, WAIT_SECONDS, f"the cluster has {count} members")

    def voters(self) -> dict[str, set[str]]:
        """By keyspace: those of its last partition, or none while any is not healthy."""
        result: dict[str, set[str]] = {}
        for x in (self.ask("status", "--all") or {}).get("partitions", []):
            is_whole = x["state"] == "healthy" and result.get(x["keyspace"]) != set()
            result[x["keyspace"]] = set(x["voters"]) if is_whole else set()
        return result

    def close(self) -> None:
        try:
            self.terminate_all()
        finally:
            self.kill_all()
            for machine in self:
                machine.disk.close()
            super().close()
