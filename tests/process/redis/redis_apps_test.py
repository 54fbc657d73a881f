"""Redis libraries run unchanged on linearizable keyspaces, and job queues survive a failover.

By default only Sidekiq, BullMQ and socket.io run. `make test-apps` sets COVEY_ALL_APPS, which
runs every library, uses more jobs, and makes a missing package an error.
"""

import contextlib
import json
import os
import shutil
import unittest
from collections.abc import Callable
from typing import Any

from tests.harness import skips
from tests.harness.apps import App, jobs_of, require_node_packages, start_producers, url
from tests.harness.cluster import Cluster, ProcessTest, wait_until
from tests.harness.redis_case import connect, redis, reply_or_error, with_redis

ALL_APPS = bool(os.environ.get("COVEY_ALL_APPS"))
DEFAULT_APPS = "sidekiq_app.rb", "bullmq.js", "socket_io.js"
FAILOVER_JOBS = 10_000 if ALL_APPS else 1_000
KEYSPACES = {name: {"policy": "linearizable"} for name in ("default", "db1")}
# Longer than BullMQ takes to recover a stalled job.
WAIT_SECONDS = 120


@unittest.skipIf(redis is None and not ALL_APPS, "python3-redis is not installed")
class AppsCase(ProcessTest):
    """The nodes keep the default of redis.cluster, which standalone clients must tolerate."""

    cluster: Any
    ports: dict[str, int]
    keyspaces: dict[str, Any] = KEYSPACES

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Cluster(3, cls.keyspaces)
        cls.addClassCleanup(cls.cluster.close)
        cls.shared = [cls.cluster]
        cls.ports = with_redis(cls.cluster, **{"redis.databases": json.dumps([*KEYSPACES])})
        cls.cluster.start()

    def prepare(self, file: str) -> contextlib.ExitStack:
        """Empties the databases, and returns the owner of the test's applications."""
        if not ALL_APPS:
            if file not in DEFAULT_APPS:
                self.skipTest("runs in make test-apps")
            if file.endswith(".js"):
                require_node_packages()
            elif not shutil.which("sidekiq"):
                self.skipTest("ruby-sidekiq is not installed")
        for port in self.ports.values():
            with connect(port, 0) as client:
                wait_until(
                    lambda: reply_or_error(client, "FLUSHALL") is True, WAIT_SECONDS, "leaders"
                )
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        return stack

    def wait_for_jobs(self, apps: list[App], done: Callable[[set[int]], bool]) -> None:
        """Fails if the applications make no progress for WAIT_SECONDS."""
        while not done(jobs := jobs_of(apps)):
            try:
                wait_until(lambda: jobs_of(apps) != jobs, WAIT_SECONDS, "another job")
            except AssertionError:
                logs = [app.failure(f"stopped after {len(app.jobs())} jobs") for app in apps]
                self.fail("\n".join(map(str, logs)))


class ScenariosTest(AppsCase):
    def scenario(self, file: str, with_workers: bool = False) -> None:
        stack = self.prepare(file)
        urls = [url(port) for port in self.ports.values()]
        workers = [stack.enter_context(App(file, "work", x)) for x in urls[1:] if with_workers]
        try:
            stack.enter_context(App(file, "scenario", *urls)).finish(WAIT_SECONDS)
        except AssertionError as failure:
            logs = [worker.failure("was a worker") for worker in workers]
            self.fail("\n".join(map(str, [failure, *logs])))
        for worker in workers:
            worker.check()

    def test_action_cable(self) -> None:
        self.scenario("action_cable_app.rb")

    def test_bee_queue(self) -> None:
        self.scenario("bee_queue.js")

    def test_bottleneck(self) -> None:
        self.scenario("bottleneck.js")

    def test_bull(self) -> None:
        self.scenario("bull.js")

    def test_bullmq(self) -> None:
        self.scenario("bullmq.js")

    def test_celery(self) -> None:
        self.scenario("celery_app.py", with_workers=True)

    def test_channels_redis(self) -> None:
        self.scenario("channels_app.py")

    def test_django_cacheops(self) -> None:
        self.scenario("cacheops_app.py")

    def test_django_redis(self) -> None:
        self.scenario("django_redis_app.py")

    def test_rails_cache(self) -> None:
        self.scenario("rails_cache_app.rb")

    def test_rate_limiter_flexible(self) -> None:
        self.scenario("rate_limiter.js")

    def test_redis_rank(self) -> None:
        self.scenario("rank.js")

    def test_redis_semaphore(self) -> None:
        self.scenario("semaphore.js")

    def test_redlock(self) -> None:
        self.scenario("redlock.js")

    def test_rq(self) -> None:
        self.scenario("rq_app.py", with_workers=True)

    def test_sidekiq(self) -> None:
        self.scenario("sidekiq_app.rb", with_workers=True)

    def test_socket_io(self) -> None:
        self.scenario("socket_io.js")


class FailoverTest(AppsCase):
    """Producers use all three nodes. Workers use the node that is neither killed nor paused."""

    def leader(self) -> str:
        """Waits until database 0 has three current replicas."""

        def healthy_leader() -> Any:
            partitions = (self.cluster.status("n1") or {}).get("partitions", [])
            healthy = {x["keyspace"]: x["leader"] for x in partitions if x["state"] == "healthy"}
            return healthy.get("default")

        return wait_until(healthy_leader, WAIT_SECONDS, "database 0 is healthy")

    def failover(self, file: str) -> None:
        stack = self.prepare(file)
        leader = self.cluster[self.leader()]
        paused, stable = (node for node in self.cluster if node is not leader)
        urls = [url(self.ports[node.name]) for node in (leader, paused, stable)]
        workers = [stack.enter_context(App(file, "work", urls[2])) for _ in range(2)]
        # One extra job shows that the workers have started.
        stack.enter_context(App(file, "enqueue", urls[2], FAILOVER_JOBS, FAILOVER_JOBS + 1))
        self.wait_for_jobs(workers, bool)

        def run_jobs(jobs: range, victim: int, fail: Any, recover: Any) -> None:
            producers = start_producers(stack, file, urls, jobs)
            # The fault strikes while the victim acknowledges jobs.
            self.wait_for_jobs([producers[victim]], bool)
            fail()
            try:
                others = [x for i, x in enumerate(producers) if i != victim]
                self.wait_for_jobs(others, lambda enqueued: len(enqueued) >= len(jobs) * 2 // 3)
            finally:
                recover()
            self.wait_for_jobs(producers, lambda enqueued: enqueued == set(jobs))
            self.wait_for_jobs(workers, lambda ran: ran.issuperset(jobs))
            self.leader()

        half = FAILOVER_JOBS // 2
        run_jobs(range(half), 0, leader.kill, leader.start)
        run_jobs(range(half, FAILOVER_JOBS), 1, paused.freeze, paused.thaw)

    def test_bullmq_runs_every_acknowledged_job(self) -> None:
        self.failover("bullmq.js")

    def test_celery_runs_every_acknowledged_job(self) -> None:
        self.failover("celery_app.py")

    def test_rq_runs_every_acknowledged_job(self) -> None:
        self.failover("rq_app.py")

    def test_sidekiq_runs_every_acknowledged_job(self) -> None:
        self.failover("sidekiq_app.rb")


@unittest.skipUnless(ALL_APPS, "runs in make test-apps")
class PartitionedScenariosTest(ScenariosTest):
    """The same applications, without hash tags, on databases that have four partitions."""

    keyspaces = {x: y | {"partitions": 4, "splits": "manual"} for x, y in KEYSPACES.items()}

    def test_channels_redis(self) -> None:
        """Its `flush` runs KEYS in a script, which several partitions do not allow."""
        with self.assertRaisesRegex(AssertionError, "only in a keyspace with one partition"):
            super().test_channels_redis()


if __name__ == "__main__":
    skips.main()
