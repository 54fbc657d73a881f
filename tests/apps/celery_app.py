"""Celery with Redis as broker and result backend: chains, chords, retries and remote control."""

import os
import sys
import time
from typing import Any

from celery import Celery, chord, group

from producer import enqueue_all

app = Celery()


@app.task(name="add")
def add(a: int, b: int) -> int:
    return a + b


@app.task(name="total")
def total(numbers: list[int]) -> int:
    return sum(numbers)


@app.task(name="now")
def now() -> float:
    return time.time()


@app.task(name="flaky", bind=True)
def flaky(task: Any) -> int:
    if task.request.retries < 2:
        raise task.retry(countdown=0.1)
    return task.request.retries


@app.task(name="numbered", ignore_result=True)
def numbered(number: int) -> None:
    # Celery redirects sys.stdout to its log.
    os.write(1, b"ran %d\n" % number)


def connect(url: str) -> None:
    app.conf.update(broker_url=url, result_backend=f"{url}/1")


def scenario(url: str, *_: str) -> None:
    connect(url)
    assert add.delay(2, 3).get() == 5
    assert (add.s(1, 1) | add.s(10) | add.s(100)).delay().get() == 112
    assert group(add.s(n, n) for n in range(20)).delay().get() == list(range(0, 40, 2))
    assert chord(add.s(n, n) for n in range(20))(total.s()).get() == 380
    assert flaky.delay().get() == 2
    assert isinstance(add.delay(1, "one").get(propagate=False), TypeError)
    start = time.time()
    assert now.apply_async(countdown=1).get() >= start + 1
    while len(app.control.ping()) < 2:
        pass


def work(url: str) -> None:
    connect(url)
    app.worker_main(["worker", f"--hostname=worker{os.getpid()}@localhost"])


def enqueue(url: str, first: str, end: str) -> None:
    connect(url)
    enqueue_all(numbered.delay, first, end)


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
