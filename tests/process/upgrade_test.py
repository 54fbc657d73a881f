"""The promises to users of a release: its store reads the same, and its nodes can be replaced
one by one while clients of both versions keep running.

tests/released/ has a store written by each release: three nodes, one of them killed, with
pending hints and deleted keys. From 71a5e4d on, it also has linearizable and mergeable keyspaces
and a user. releases.py provides the programs."""

import contextlib
import itertools
import json
import lzma
import pathlib
import shutil
import signal
import subprocess
import tempfile
import threading
import unittest

import releases
from cluster import PROMPT_STOP_SECONDS
from programs import BIN, START_SECONDS, run_program, wait_until

STORES = releases.ROOT / "tests/released"
# The store's epoch has these addresses.
NODES = ["127.0.0.1:27101", "127.0.0.1:27102", "127.0.0.1:27103"]
REDIS_PORT = "27111"
NEW = pathlib.Path(BIN)
# The keyspaces of these policies in the configuration of a release that has them.
COUNTER_KEYSPACES = {"linearizable": "jobs", "mergeable": "carts"}
Record = tuple[str, str]


def records(lines: bytes) -> set[Record]:
    """Key and value of each line; later versions may add fields."""
    rows = [json.loads(line) for line in lines.splitlines()]
    return {(r.get("key", r.get("key64")), r.get("value", r.get("value64"))) for r in rows}


class Load(threading.Thread):
    """A client that puts a key, reads it back, and goes on until it is told to stop."""

    def __init__(self, programs: pathlib.Path, name: str) -> None:
        super().__init__(daemon=True)
        self.command = [programs / "covey", "--node", ",".join(NODES), "--keyspace", "lww"]
        self.label = name
        self.over = threading.Event()
        self.done = 0
        self.failures: list[str] = []

    def run(self) -> None:
        for n in itertools.count():
            if self.over.is_set():
                return
            key, value = f"{self.label}:{n}", str(n)
            for command, said in (["put", key, value], None), (["get", key], value):
                outcome = run_program([*self.command, *command])
                if outcome.code != 0 or said not in (None, outcome.out.decode().strip()):
                    self.failures.append(f"{command}: {outcome}")
            self.done += 1


class Counting(threading.Thread):
    """Increments one counter. An increment that fails may still have been applied."""

    def __init__(self, programs: pathlib.Path, keyspace: str) -> None:
        super().__init__(daemon=True)
        self.command = [programs / "covey", "--node", ",".join(NODES), "--keyspace", keyspace]
        self.keyspace = keyspace
        self.over = threading.Event()
        self.done = 0
        self.failed = 0

    def run(self) -> None:
        while not self.over.wait(0.05):
            if run_program([*self.command, "counter", "add", "counted", "1"]).code == 0:
                self.done += 1
            else:
                self.failed += 1


class UpgradeTest(unittest.TestCase):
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

    def expected(self, keyspace: str) -> set[Record]:
        return records(lzma.decompress((self.store / f"expected.{keyspace}.jsonl.xz").read_bytes()))

    def check_redis_replies(self, name: str) -> None:
        commands = (self.store / f"{name}.commands").read_bytes()
        expected = (self.store / f"{name}.expected").read_bytes()

        def replies() -> bytes:
            return bytes(run_program(["redis-cli", "-p", REDIS_PORT], commands).out)

        # The commands only read, and fail until the partitions have elected leaders.
        with contextlib.suppress(AssertionError):
            wait_until(lambda: replies() == expected, START_SECONDS, "the replies match")
        self.assertEqual(replies(), expected)

    def check_counter(self, keyspace: str, clients: list[Counting]) -> None:
        least = sum(x.done for x in clients)
        most = least + sum(x.failed for x in clients)
        value = int(self.covey(keyspace, "--consistency", "ALL", "counter", "get", "counted"))
        self.assertTrue(least <= value <= most, f"{keyspace}: {least} <= {value} <= {most}")

    def test_a_store_of_the_release_reads_the_same(self) -> None:
        for number in 1, 2, 3:
            self.start(number, NEW)
        self.wait_until_whole()
        for keyspace in "default", "lww", "photos":
            with self.subTest(keyspace):
                self.assertEqual(records(self.covey(keyspace, "export")), self.expected(keyspace))
        if (self.home / "backups").exists():
            self.covey("lww", "restore", str(self.home / "backups"), "--as", "restored")
            self.assertEqual(records(self.covey("restored", "export")), self.expected("lww"))
        if (self.store / "redis.commands").exists():
            self.check_redis_replies("redis")
        if (restored := self.store / "restored.keyspaces").exists():
            for name in restored.read_text().split():
                self.covey(name, "restore", str(self.home / "backups"), "--as", f"{name}-restored")
            self.check_redis_replies("restored")
            for password, reply in ("released-password", b"OK"), ("wrong", b"WRONGPASS"):
                login = run_program(["redis-cli", "-p", REDIS_PORT, "auth", "shop", password])
                self.assertEqual(login.out.split()[0], reply)

    def test_a_store_of_the_release_reads_the_same_with_more_shards(self) -> None:
        self.flags = ["--storage.shards=5"]
        self.test_a_store_of_the_release_reads_the_same()
        for log in self.home.glob("n?.log"):
            self.assertIn("rewrote the store with 5 shards", log.read_text())

    def test_nodes_are_upgraded_and_rolled_back_under_load(self) -> None:
        try:
            releases.install(self.release, self.old)
        except releases.NotInHistory as missing:
            self.skipTest(str(missing))
        shutil.rmtree(self.home / "data")
        (self.home / "data").mkdir()
        for number in 1, 2, 3:
            self.start(number, self.old)
        self.wait_until_whole()
        clients = [Load(self.old, "old"), Load(NEW, "new")]
        configured = (self.home / "n1.conf").read_text()
        counted = [name for policy, name in COUNTER_KEYSPACES.items() if policy in configured]
        counters = [Counting(programs, name) for name in counted for programs in (self.old, NEW)]
        threads: list[Load | Counting] = [*clients, *counters]
        for thread in threads:
            thread.start()
            self.addCleanup(thread.over.set)
        # A policy that the release lacks is refused until all members are upgraded.
        new_policies = [x for x in COUNTER_KEYSPACES if x not in configured]
        add = [NEW / "covey", "--node", NODES[0], "keyspace", "add", "--replication", "3"]
        additions = [[*add, x, "--policy", x] for x in new_policies]
        for number, programs in (1, NEW), (2, NEW), (2, self.old), (2, NEW), (3, NEW):
            # As the page for operators says.
            asked = ["may-stop", f"n{number}", "--wait-s", str(START_SECONDS)]
            may = run_program(
                [NEW / "covey", "--node", ",".join(NODES), *asked], seconds=2 * START_SECONDS
            )
            self.assertEqual(may.code, 0, may.err)
            for addition in additions:
                refusal = run_program(addition)
                self.assertEqual(refusal.code, 5, refusal)
            self.stop(number)
            self.start(number, programs)
            self.wait_until_whole()
            goals = [(x, x.done + 5) for x in threads]
            wait_until(lambda: all(x.done >= n for x, n in goals), START_SECONDS, "all progress")
        for thread in threads:
            thread.over.set()
            thread.join()
        for name in counted:
            self.check_counter(name, [x for x in counters if x.keyspace == name])
        for client in clients:
            self.assertEqual(client.failures, [], self.logs())
        for policy, addition in zip(new_policies, additions):
            wait_until(lambda: run_program(addition).code == 0, START_SECONDS, f"{policy} is added")
            self.covey(policy, "put", "key", "value")


def load_tests(*_: object) -> unittest.TestSuite:
    store = UpgradeTest.test_a_store_of_the_release_reads_the_same.__name__
    rewritten = UpgradeTest.test_a_store_of_the_release_reads_the_same_with_more_shards.__name__
    rolling = UpgradeTest.test_nodes_are_upgraded_and_rolled_back_under_load.__name__
    return unittest.TestSuite(
        [UpgradeTest(test, release) for test in (store, rewritten) for release in releases.RELEASES]
        + [UpgradeTest(rolling, release) for release in releases.selected()]
    )


if __name__ == "__main__":
    unittest.main(verbosity=2)
