"""Through a stall, Sidekiq and BullMQ lose and fail no more jobs on covey than on Redis.

The libraries have their default options. The test prints the figures of each stall.
"""

import contextlib
import os
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from typing import Any, NamedTuple

from tests.harness import skips
from tests.harness.apps import App, require_node_packages, url
from tests.harness.cluster import PORT_POOL, ProcessTest, wait_until
from tests.harness.failover import QUEUES, WAIT_SECONDS, DatabaseCluster
from tests.harness.node import is_listening
from tests.harness.redis_servers import SERVER
from tests.harness.resp import Connection

STALL_SECONDS = 2, 5, 9
JOB_SECONDS = 0.2
# Enough to keep each worker busy for four seconds. Sidekiq has ten threads, and BullMQ one.
JOBS = {"sidekiq": 200, "bullmq": 20}
# The commands that count the jobs that are unfinished, and those that have failed.
UNFINISHED = {
    "sidekiq": [["LLEN", "queue:default"]],
    "bullmq": [["LLEN", "bull:numbered:wait"], ["LLEN", "bull:numbered:active"]],
}
FAILED = {
    "sidekiq": [["ZCARD", "retry"], ["ZCARD", "dead"]],
    "bullmq": [["ZCARD", "bull:numbered:failed"]],
}


class Harm(NamedTuple):
    lost: int
    failed: int


def count(port: int, commands: list[list[str]]) -> int:
    with Connection(port, WAIT_SECONDS) as connection:
        return sum(int(x.removeprefix(":")) for x in connection.run_pipeline(commands))


class Queue:
    """A library's worker, and the jobs that it has been given."""

    def __init__(self, stack: contextlib.ExitStack, library: str, port: int) -> None:
        self.stack, self.library, self.port = stack, library, port
        self.worker = stack.enter_context(App(QUEUES[library], "work", url(port)))
        self.jobs = range(0)
        self.failed = 0

    def enqueue(self, jobs: int, seconds: float) -> App:
        self.jobs = range(self.jobs.stop, self.jobs.stop + jobs)
        arguments = url(self.port), self.jobs.start, self.jobs.stop, seconds
        return self.stack.enter_context(App(QUEUES[self.library], "enqueue", *arguments))

    def has_begun(self) -> bool:
        return not self.worker.jobs().isdisjoint(self.jobs)

    def harm(self) -> Harm:
        """What has happened to the latest jobs, once the worker has finished."""
        jobs = self.jobs
        unfinished = UNFINISHED[self.library]
        wait_until(lambda: count(self.port, unfinished) == 0, WAIT_SECONDS, "the queue is empty")
        # Sidekiq does not list the jobs that are running, but they end before this one.
        self.enqueue(1, 5 * JOB_SECONDS)
        wait_until(self.has_begun, WAIT_SECONDS, "the last job runs")
        before, self.failed = self.failed, count(self.port, FAILED[self.library])
        return Harm(len(set(jobs) - self.worker.jobs()), self.failed - before)


def measure(name: str, port: int, find_stalled: Any) -> dict[tuple[str, int], Harm]:
    """By library and length of the stall. `find_stalled` returns the processes to stop."""
    result = {}
    with contextlib.ExitStack() as stack:
        queues = [Queue(stack, library, port) for library in QUEUES]
        for queue in queues:
            queue.enqueue(1, 0)
        for queue in queues:
            wait_until(queue.has_begun, WAIT_SECONDS, "the worker runs")
        for seconds in STALL_SECONDS:
            stalled = find_stalled()
            for producer in [x.enqueue(JOBS[x.library], JOB_SECONDS) for x in queues]:
                producer.finish(WAIT_SECONDS)
            try:
                for process in stalled:
                    os.kill(process.pid, signal.SIGSTOP)
                time.sleep(seconds)
            finally:
                for process in stalled:
                    os.kill(process.pid, signal.SIGCONT)
            for queue in queues:
                harm = result[queue.library, seconds] = queue.harm()
                print(f"{name:10} {seconds} s {queue.library:8} {harm}", flush=True)
    return result


class JobStallsTest(ProcessTest):
    on_redis: dict[tuple[str, int], Harm]

    @classmethod
    def setUpClass(cls) -> None:
        if not (SERVER and shutil.which("sidekiq")):
            raise unittest.SkipTest("run scripts/setup-debian.sh apps")
        require_node_packages()
        port = int(PORT_POOL.take())
        command = ["redis-server", "--port", str(port), "--bind", "127.0.0.1", "--save", ""]
        with tempfile.TemporaryDirectory(prefix="covey-redis-") as home, subprocess.Popen(
            command, executable=SERVER, cwd=home, stdout=subprocess.DEVNULL
        ) as server:
            try:
                wait_until(lambda: is_listening(port), WAIT_SECONDS, "redis-server listens")
                cls.on_redis = measure("Redis", port, lambda: [server])
            finally:
                server.kill()

    def compare(self, name: str, choose: Any) -> None:
        """`choose` gets the nodes, with the leader first, and the node of the clients."""
        cluster = DatabaseCluster()
        self.own(cluster)
        cluster.start()
        own = cluster.leader_first()[-1 if name == "leader" else 0]

        def find_stalled() -> list[Any]:
            return [x.process for x in choose(cluster.leader_first(), own)]

        for case, harm in measure(name, cluster.ports[own.name], find_stalled).items():
            with self.subTest(case):
                self.assertLessEqual(harm.lost, self.on_redis[case].lost)
                self.assertLessEqual(harm.failed, self.on_redis[case].failed)

    def test_the_leader_stalls(self) -> None:
        self.compare("leader", lambda nodes, _: nodes[:1])

    def test_the_majority_stalls(self) -> None:
        self.compare("majority", lambda nodes, own: [x for x in nodes if x is not own])

    def test_the_node_of_the_clients_stalls(self) -> None:
        self.compare("own node", lambda _, own: [own])


if __name__ == "__main__":
    skips.main()
