#!/usr/bin/env python3
"""Measures Redis data types and job queues on a linearizable keyspace of three local nodes.

Each section also measures one Redis server with `appendfsync always`.

  commands   throughput of six write commands from 50 connections, spread over the nodes
  queues     Sidekiq and BullMQ jobs/s, with one producer and then one worker per node

`make test-apps` installs the packages that the section queues needs.
"""

import argparse
import contextlib
import pathlib
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import checkout  # noqa: F401
import peers
from partitions import linearizable_cluster
from tables import Table
from tests.harness import apps, resp
from tests.harness.cluster import PORT_POOL

CONNECTIONS = 17, 17, 16
TIMEOUT_SECONDS = 120
VALUE = "v" * 100
COMMANDS = [
    f"LPUSH list {VALUE}",
    "RPOP list",
    f"HSET hash field:__rand_int__ {VALUE}",
    "SADD set member:__rand_int__",
    "ZADD zset __rand_int__ member:__rand_int__",
    f"XADD stream * field {VALUE}",
]
QUEUES = {"Sidekiq": "sidekiq_app.rb", "BullMQ": "bullmq.js"}

# The three ports of covey, then the port of Redis three times.
Servers = tuple[list[int], list[int]]


def encode(commands: Iterable[str]) -> bytes:
    """A pipeline that ends with PING, so that its replies need no parsing."""
    return resp.encode_all(map(str.split, [*commands, "PING"]))


def connect(port: int) -> socket.socket:
    link = socket.create_connection(("127.0.0.1", port), TIMEOUT_SECONDS)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return link


def exchange(link: socket.socket, pipeline: bytes) -> float:
    """Returns the seconds until the last reply. Exits if any reply is an error or nil."""
    start = time.perf_counter()
    link.sendall(pipeline)
    replies = bytearray(b"\n")
    while not replies.endswith(b"+PONG\r\n"):
        if not (received := link.recv(1 << 16)):
            raise SystemExit("redis_types: the server closed the connection")
        replies += received
    seconds = time.perf_counter() - start
    for start_of_failure in b"\n-", b"\n$-1":
        if (at := replies.find(start_of_failure)) >= 0:
            raise SystemExit(f"redis_types: unexpected reply {bytes(replies[at + 1:at + 200])!r}")
    return seconds


def print_row(*cells: str) -> None:
    print("|", " | ".join(cells), "|", flush=True)


def print_header(*cells: str) -> None:
    print()
    print_row(*cells)
    print_row(*["---"] * len(cells))


def with_ratio(ours: float, theirs: float) -> list[str]:
    return [f"{ours:,.0f}", f"{theirs:,.0f}", f"{ours / theirs:.2f}"]


def throughput(ports: list[int], command: str, requests: int) -> float:
    def run(port: int, connections: int) -> None:
        options = ["-h", "127.0.0.1", "-p", port, "-c", connections, "-n", requests // len(ports)]
        line = ["redis-benchmark", *map(str, options), "-r", "1000000", "--csv", *command.split()]
        done = subprocess.run(line, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise SystemExit(f"redis_types: redis-benchmark failed: {done.stderr}")

    start = time.perf_counter()
    with ThreadPoolExecutor(len(ports)) as threads:
        list(threads.map(run, ports, CONNECTIONS))
    return requests / (time.perf_counter() - start)


def measure_commands(servers: Servers, asked: argparse.Namespace) -> Table:
    table = Table(["Command", "covey, requests/s", "Redis, requests/s", "covey / Redis"])
    for command in COMMANDS:
        rounds = [
            [throughput(ports, command, asked.requests) for ports in servers]
            for _ in range(asked.rounds)
        ]
        ours, theirs = (statistics.median(x) for x in zip(*rounds))
        table.add(command.split()[0], *with_ratio(ours, theirs), samples=rounds)
    return table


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
        raise SystemExit("redis_types: too few jobs to measure; raise --jobs")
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


def disk_mb(node: Any) -> int:
    # du fails if the engine removes a log file meanwhile, but still prints the total.
    usage = subprocess.run(["du", "-sm", node.data], capture_output=True, check=False)
    return int(usage.stdout.split()[0])


def redis_ports(cluster: Any) -> list[int]:
    return [node.knobs["redis.port"] for node in cluster]


COMPARISONS: dict[str, Callable[[Servers, argparse.Namespace], Table]] = {
    "commands": measure_commands,
    "queues": measure_queues,
}


@contextlib.contextmanager
def covey_and_redis() -> Iterator[Servers]:
    if peers.Redis.missing():
        raise SystemExit("redis_types: install the package redis-tools")
    with linearizable_cluster() as cluster, tempfile.TemporaryDirectory() as home:
        redis = peers.Redis(pathlib.Path(home), iter(PORT_POOL.take, None))
        try:
            redis.start()
            yield redis_ports(cluster), redis.ports * 3
        finally:
            redis.stop()


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--sections", nargs="+", choices=COMPARISONS, default=[*COMPARISONS])
    parser.add_argument("--rounds", type=int, default=3, help="for commands")
    parser.add_argument("--requests", type=int, default=45_000, help="of a command per round")
    parser.add_argument("--jobs", type=int, default=10_000, help="for each queue library")
    parser.add_argument("--concurrency", type=int, default=10, help="jobs at once per worker")
    asked = parser.parse_args()
    with covey_and_redis() as servers:
        for section in asked.sections:
            print(f"\n{COMPARISONS[section](servers, asked)}", flush=True)


if __name__ == "__main__":
    main()
