#!/usr/bin/python3
"""Enqueues jobs on the cluster of `make redis`, kills its own node, and continues."""

import os
import signal
import time
from pathlib import Path

import redis

NODES = {7379: "n1", 7380: "n2", 7381: "n3"}

# Every covey node is a sentinel, so this is the usual code for Redis Sentinel.
sentinel = redis.Sentinel([("127.0.0.1", port) for port in NODES])
client = sentinel.master_for("mymaster")


def enqueue(job: int) -> None:
    """A command that loses its connection may have run, so this can enqueue a job twice."""
    for _ in range(300):
        try:
            client.rpush("example-jobs", job)
            return
        except redis.ConnectionError:
            time.sleep(0.1)
    raise SystemExit("no node is available; start them with: make redis DETACH=1")


def port_in_use() -> int:
    return int(client.connection_pool.master_address[1])


def main() -> None:
    for job in range(100):
        enqueue(job)
    print("enqueued 100 jobs through port", port_in_use())

    os.kill(int(Path(f"data/redis/run/{NODES[port_in_use()]}.pid").read_text()), signal.SIGKILL)
    print("killed that node")

    for job in range(100, 200):
        enqueue(job)
    print("enqueued 100 more through port", port_in_use())

    missing = set(range(200)) - set(map(int, client.lrange("example-jobs", 0, -1)))
    print(f"{len(missing)} jobs are missing" if missing else "the queue has all 200 jobs")
    client.delete("example-jobs")


if __name__ == "__main__":
    main()
