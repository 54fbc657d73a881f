"""RQ: results, dependencies, scheduled jobs, retries and registries."""

import os
import sys
import time
from datetime import timedelta
from typing import Any

from redis import Redis  # type: ignore[import]
from rq import Queue, Retry, Worker, get_current_job

from producer import enqueue_all


def sum_of_dependencies() -> int:
    return sum(job.result for job in get_current_job().fetch_dependencies())


def flaky() -> int:
    attempts = get_current_job().connection.incr("attempts")
    if attempts < 3:
        raise RuntimeError("not yet")
    return attempts


def numbered(number: int) -> None:
    os.write(1, b"ran %d\n" % number)


def result(job: Any, status: str = "finished") -> Any:
    while job.get_status() != status:
        time.sleep(0.05)
    return job.result


def scenario(url: str, *_: str) -> None:
    connection = Redis.from_url(url)
    queue, urgent = Queue(connection=connection), Queue("urgent", connection=connection)
    start = time.time()
    scheduled = queue.enqueue_in(timedelta(seconds=2), "time.time")
    gate = queue.enqueue("time.time", depends_on=scheduled)
    squares = [urgent.enqueue("operator.mul", n, n, depends_on=gate) for n in range(10)]
    total = queue.enqueue("rq_app.sum_of_dependencies", depends_on=squares)
    assert result(total) == 285
    # RQ schedules in whole seconds.
    assert result(gate) >= result(scheduled) >= start + 1
    assert result(queue.enqueue("rq_app.flaky", retry=Retry(max=2))) == 3

    failed = queue.enqueue("operator.truediv", 1, 0)
    result(failed, "failed")
    assert "ZeroDivisionError" in failed.latest_result().exc_string
    assert queue.failed_job_registry.get_job_ids() == [failed.id]
    assert (len(queue), urgent.finished_job_registry.count) == (0, 10)
    while Worker.count(connection=connection) < 2:
        time.sleep(0.05)


def work(url: str) -> None:
    Worker(["urgent", "default"], connection=Redis.from_url(url)).work(with_scheduler=True)


def enqueue(url: str, first: str, end: str) -> None:
    queue = Queue(connection=Redis.from_url(url))
    enqueue_all(lambda number: queue.enqueue("rq_app.numbered", number), first, end)


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
