"""Three nodes with the configuration and the store that a release wrote.

tests/released/ has a store of each release: one node was killed, one has pending hints, and some
keys are deleted. From 71a5e4d on, the store also has linearizable and mergeable keyspaces and a
user. From 19a2068 on, it has splits, a feed, a DynamoDB table and Memcached items. From 8519a4f5
on, it has linearizable rows in sorted runs, a keyspace with eviction, and an encrypted archive.
From aa2b48a5 on, it has a cluster version, expiring fields, a function and cluster settings."""

import pathlib
import shutil
import signal
import subprocess
import tempfile
import unittest

from tests.harness.cluster import PROMPT_STOP_SECONDS
from tests.harness.programs import BIN, ROOT, START_SECONDS, run_program, wait_until

STORES = ROOT / "tests/released"
# The store's epoch has these addresses.
NODES = ["127.0.0.1:27101", "127.0.0.1:27102", "127.0.0.1:27103"]
# The ports of n1.
REDIS_PORT, DYNAMODB_PORT, MEMCACHED_PORT = 27111, 27121, 27131
NEW = pathlib.Path(BIN)


class ReleaseCase(unittest.TestCase):
    def __init__(self, method: str, release: str = "") -> None:
        super().__init__(method)
        self.release = release
        self.store = STORES / release

    def shortDescription(self) -> str:
        return f"release {self.release}"

    def setUp(self) -> None:
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="covey-upgrade-"))
        self.addCleanup(shutil.rmtree, self.home)
        self.running: dict[int, subprocess.Popen[bytes]] = {}
        self.addCleanup(self.kill_all)
        self.old = self.home / "old"
        self.flags: list[str] = []
        subprocess.run(["tar", "-xf", self.store / "data.tar.xz", "-C", self.home], check=True)

    def tearDown(self) -> None:
        for number in list(self.running):
            self.stop(number)

    def kill_all(self) -> None:
        for node in self.running.values():
            node.kill()
            node.wait()

    def start(self, number: int, programs: pathlib.Path) -> None:
        with open(self.home / f"n{number}.log", "ab") as log:
            self.running[number] = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", programs / "coveyd",
                 f"--config-file=n{number}.conf", *self.flags],
                cwd=self.home, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            )  # fmt: skip

    def stop(self, number: int) -> None:
        node = self.running[number]
        node.send_signal(signal.SIGTERM)
        self.assertEqual(node.wait(PROMPT_STOP_SECONDS), 0, self.logs())

    def logs(self) -> str:
        return "\n".join(log.read_text()[-1500:] for log in sorted(self.home.glob("*.log")))

    def wait_until_whole(self) -> None:
        """Each node sees all others, and every replica answers."""

        def is_whole() -> bool:
            command = [NEW / "covey", "--timeout-ms", "1000", "--keyspace", "lww"]
            level = ["--consistency", "ALL", "get", "ready"]
            return all(
                run_program([*command, "--node", node, *level]).code in (0, 1) for node in NODES
            )

        wait_until(is_whole, START_SECONDS, "every replica answers at each node")

    def covey(self, keyspace: str, *arguments: str) -> bytes:
        command = [NEW / "covey", "--node", ",".join(NODES), "--keyspace", keyspace]
        outcome = run_program([*command, *arguments])
        self.assertEqual(outcome.code, 0, outcome.err)
        return outcome.out
