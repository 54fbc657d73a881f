"""Health checks and the systemd watchdog follow the event loop; shutdown does not hang."""

import contextlib
import ctypes
import os
import pathlib
import select
import socket
import unittest
from collections.abc import Iterator

from tests.harness import skips
from tests.harness.cluster import Cluster, wait_until
from tests.harness.http_case import HttpTest

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
WAIT_FOR_THREADS = 0x40000000


@contextlib.contextmanager
def blocked_event_loop(pid: int, worker: int) -> Iterator[None]:
    """Suspends one worker of a node."""
    tasks = pathlib.Path(f"/proc/{pid}/task").iterdir()
    name = f"covey.worker.{worker}\n"
    thread = min(int(x.name) for x in tasks if (x / "comm").read_text() == name)
    ptrace = ctypes.CDLL(None).ptrace
    if ptrace(PTRACE_SEIZE, thread, None, None) != 0:
        raise unittest.SkipTest("ptrace is not permitted")
    ptrace(PTRACE_INTERRUPT, thread, None, None)
    os.waitpid(thread, WAIT_FOR_THREADS)
    try:
        yield
    finally:
        ptrace(PTRACE_DETACH, thread, None, None)


class EventLoopTest(HttpTest):
    def test_a_node_stops_cleanly_after_a_scrape(self) -> None:
        node = self.started(1)["n1"]
        self.assertEqual(self.ask(node, "/metrics")[0], 200)
        self.assertEqual(node.terminate(), 0)
        self.assertIn("has stopped", node.log_text())

    def test_a_blocked_loop_fails_health_checks_and_silences_the_watchdog(self) -> None:
        cluster = Cluster(1, knobs={"runtime.workers": 2})
        self.own(cluster)
        self.open_ports(cluster)
        node, path = cluster["n1"], str(cluster.home / "notify")
        systemd = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(systemd.close)
        systemd.bind(path)
        systemd.settimeout(30)
        node.environment = {"NOTIFY_SOCKET": path, "WATCHDOG_USEC": "400000"}
        cluster.start()

        def health() -> set[int]:
            return {self.ask(node, f"/health/{x}")[0] for x in ("live", "ready")}

        def silent() -> bool:
            return not (select.select([systemd], [], [], 0.5)[0] and systemd.recv(99))

        self.assertEqual(systemd.recv(99), b"WATCHDOG=1")
        with blocked_event_loop(node.process.pid, 1):
            wait_until(lambda: health() == {503}, 30, "health checks fail")
            wait_until(silent, 30, "keep-alive messages stop")
        wait_until(lambda: health() == {200}, 30, "health checks pass again")
        self.assertEqual(systemd.recv(99), b"WATCHDOG=1")


if __name__ == "__main__":
    skips.main()
