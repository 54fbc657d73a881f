"""One BullMQ queue, with a producer and a worker in each data centre."""

import contextlib
import re
import time

import redis

from tests.harness.apps import App, jobs_of
from tests.harness.programs import wait_until
import checks
from deployment import PASSWORD, WAIT_SECONDS, SecureCluster
from monitoring import eventually

JOBS_PER_PRODUCER = 10**9
# How long the queue keeps a completed job.
KEEP_SECONDS = 600
PREFIX = "bull:soak:"


def writes_of(app: App) -> dict[int, checks.Write]:
    writes = {}
    for event, job, when in re.findall(r"^(started|enqueued) (\d+) (\S+)\n", app.output(), re.M):
        if event == "started":
            writes[int(job)] = checks.Write(float(when))
        else:
            writes[int(job)].acknowledged = float(when)
    return writes


def jobs_that(event: str, *apps: App) -> list[int]:
    return [int(x) for app in apps for x in re.findall(rf"^{event} (\d+)\s", app.output(), re.M)]


def read_queue(cluster: SecureCluster) -> list[list[int]] | None:
    """All jobs, and then those in each state. None after an error, as during an election."""
    url = f"rediss://jobs:{PASSWORD}@127.0.0.1:{cluster.ports('redis')[0]}"
    with redis.from_url(url, ssl_ca_certs=cluster.ca_file, socket_timeout=WAIT_SECONDS) as client:
        snapshot = client.pipeline().keys(f"{PREFIX}job*[0-9]")
        snapshot.zrange(f"{PREFIX}completed", 0, -1).zrange(f"{PREFIX}delayed", 0, -1)
        snapshot.lrange(f"{PREFIX}wait", 0, -1).lrange(f"{PREFIX}active", 0, -1)
        snapshot.zrange(f"{PREFIX}failed", 0, -1)
        try:
            return [[int(x.split(b"job")[1]) for x in ids] for ids in snapshot.execute()]
        except redis.RedisError as error:
            print(f"cannot read the queue: {error}")
            return None


def stored_jobs(cluster: SecureCluster) -> tuple[set[int], set[int]]:
    """All jobs, and the completed ones. Each job must be in exactly one state."""
    queue = wait_until(lambda: read_queue(cluster), WAIT_SECONDS, "the queue is read")
    jobs, *states, failed = queue
    assert not failed, f"jobs have failed: {failed}"
    listed = [x for state in states for x in state]
    assert len(listed) == len(set(listed)), "a job is listed twice"
    assert not (odd := set(jobs) ^ set(listed)), f"jobs lack data or a state: {odd}"
    return set(jobs), set(states[0])


class JobQueue:
    def __init__(self, cluster: SecureCluster, stack: contextlib.ExitStack) -> None:
        self.cluster = cluster
        self.apps: dict[str, App] = {}
        # For each job, a time by which its completion was acknowledged.
        self.completed_by: dict[int, float] = {}
        for i, (name, port) in enumerate(zip(cluster.nodes, cluster.ports("redis"))):
            arguments = port, cluster.ca_file, PASSWORD, i * JOBS_PER_PRODUCER, KEEP_SECONDS
            self.apps[name] = stack.enter_context(App("bullmq_soak.js", "run", *arguments))

    def progress(self) -> dict[str, int]:
        """The workers compete for jobs, so only their sum must grow."""
        outputs = {name: x.output() for name, x in self.apps.items()}
        counts = {f"jobs enqueued on {name}": x.count("\nenqueued ") for name, x in outputs.items()}
        return counts | {"jobs run": sum(x.count("\nran ") for x in outputs.values())}

    def check(self) -> None:
        """Must run throughout the test, because the queue removes old jobs."""
        for job in jobs_that("completed", *self.apps.values()):
            self.completed_by.setdefault(job, time.time())
        start = time.time()
        jobs, completed = stored_jobs(self.cluster)
        self.check_snapshot(jobs, completed, start, time.time())

    def finish(self) -> None:
        apps = list(self.apps.values())
        enqueued = set(jobs_that("enqueued", *apps))

        def check() -> None:
            checks.check_jobs(enqueued, jobs_of(apps), jobs_that("completed", *apps))
            jobs, completed = stored_jobs(self.cluster)
            assert not (stuck := enqueued & (jobs - completed)), f"jobs are stuck: {stuck}"

        eventually(check)

    def stop(self) -> None:
        for app in self.apps.values():
            app.process.kill()

    def check_restored(self, cluster: SecureCluster, start: float, end: float) -> None:
        self.check_snapshot(*stored_jobs(cluster), start, end)

    def check_snapshot(self, jobs: set[int], completed: set[int], start: float, end: float) -> None:
        undone = [x for x in jobs - completed if self.completed_by.get(x, start) < start]
        assert not undone, f"jobs are no longer completed: {undone}"
        for app in self.apps.values():
            kept = {job: x for job, x in writes_of(app).items() if x.started > end - KEEP_SECONDS}
            found = [x for x in kept if x in jobs]
            lost = set(list(kept)[: len(found)]) - jobs
            assert not lost, f"jobs are lost: {sorted(lost)}"
            checks.check_prefix(len(found), list(kept.values()), start, end)
