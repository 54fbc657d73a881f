#!/usr/bin/env python3
"""Measures Sidekiq and BullMQ on a linearizable keyspace of three local nodes, in jobs/s.

One producer for each node enqueues the jobs, and then one worker for each node runs them. The same
runs against one Redis server with `appendfsync always`.

`make test-apps` installs the packages that this needs.
"""

import argparse
import contextlib
import time
from typing import Any

import checkout  # noqa: F401
from redis_load import TIMEOUT_SECONDS, Servers, covey_and_redis
from tables import Table
from tests.harness import apps

QUEUES = {"Sidekiq": "sidekiq_app.rb", "BullMQ": "bullmq.js"}


def with_ratio(ours: float, theirs: float) -> list[str]:
    return [f"{ours:,.0f}", f"{theirs:,.0f}", f"{ours / theirs:.2f}"]


def job_rate(processes: list[Any], jobs: int) -> float:
    """Leaves out the first tenth of the jobs, during which the processes start."""

    def reach(wanted: int) -> tuple[int, float]:
        deadline = time.monotonic() + TIMEOUT_SECONDS + jobs / 100
        while (count := sum(len(x.jobs()) for x in processes)) < wanted:
            if time.monotonic() > deadline:
                raise processes[0].failure("is too slow")
            time.sleep(0.02)
        return count, time.perf_counter()

    (first, start), (last, end) = reach(jobs // 10), reach(jobs)
    if first == last:
        raise SystemExit("queues: too few jobs to measure; raise --jobs")
    return (last - first) / (end - start)


def queue_rates(file: str, ports: list[int], asked: argparse.Namespace) -> tuple[float, float]:
    urls = [apps.url(port) for port in ports]
    with contextlib.ExitStack() as stack:
        producers = apps.start_producers(stack, file, urls, range(asked.jobs))
        enqueued = job_rate(producers, asked.jobs)
        workers = [stack.enter_context(apps.App(file, "work", x, asked.concurrency)) for x in urls]
        ran = job_rate(workers, asked.jobs)
    return enqueued, ran


def measure_queues(servers: Servers, asked: argparse.Namespace) -> Table:
    table = Table(["Queue", "covey, jobs/s", "Redis, jobs/s", "covey / Redis"])
    for name, file in QUEUES.items():
        rates = [queue_rates(file, ports, asked) for ports in servers]
        for phase, ours, theirs in zip(("enqueue", "run"), *rates):
            table.add(f"{name}, {phase}", *with_ratio(ours, theirs), samples=[ours, theirs])
    return table


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--jobs", type=int, default=10_000, help="for each queue library")
    parser.add_argument("--concurrency", type=int, default=10, help="jobs at once per worker")
    asked = parser.parse_args()
    with covey_and_redis() as servers:
        print(measure_queues(servers, asked))


if __name__ == "__main__":
    main()
