#!/usr/bin/env python3
"""Measures Redis data types and job queues on a linearizable keyspace of three local nodes.

All sections but the last also measure one Redis server with `appendfsync always`.

  commands   throughput of six write commands from 50 connections, spread over the nodes
  queues     Sidekiq and BullMQ jobs/s, with one producer and then one worker per node
  sizes      the pipelined cost of an operation on one element, in a small and a large key
  delete     the worst latency of another client while a large key is deleted
  endurance  speed, memory and disk of a list that serves as a queue for many jobs

`make test-apps` installs the packages that the section queues needs.
"""

import argparse
import contextlib
import functools
import itertools
import pathlib
import random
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
from partitions import linearizable_cluster, resident_mb
from tables import Table
from tests.harness import apps, resp
from tests.harness.cluster import PORT_POOL
from tests.harness.resources import cpu_seconds

CONNECTIONS = 17, 17, 16
TIMEOUT_SECONDS = 120
SMALL = 1000
PIPELINE = 200
# Enough random operations to bring the pages of a large key back into the cache.
WARM_UP_PIPELINES = 200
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
# For each type, the command that adds elements, and the arguments of element {n}.
LOADERS = {
    "list": ("RPUSH", "e{n}"),
    "hash": ("HSET", "e{n} value"),
    "set": ("SADD", "e{n}"),
    "zset": ("ZADD", "{n} e{n}"),
    "stream": ("XADD", "1-{n} field value"),
}
# {n} and {m} are random elements of the key. No operation changes its size.
OPERATIONS = [
    "LINDEX list:{size} {n}",
    "LSET list:{size} {n} e{m}",
    "HGET hash:{size} e{n}",
    "HSET hash:{size} e{n} {m}",
    "SISMEMBER set:{size} e{n}",
    "ZSCORE zset:{size} e{n}",
    "ZRANK zset:{size} e{n}",
    "ZRANGE zset:{size} {n} {n}",
    "ZADD zset:{size} {m} e{n}",
    "XRANGE stream:{size} 1-{n} + COUNT 1",
]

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


def with_ratio(ours: float, theirs: float, digits: int = 0) -> list[str]:
    return [f"{ours:,.{digits}f}", f"{theirs:,.{digits}f}", f"{ours / theirs:.2f}"]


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


@functools.cache
def load(port: int, size: int) -> None:
    """Creates the key TYPE:SIZE of each type, with the elements 0 to size - 1."""
    with connect(port) as link:
        for kind, (command, element) in LOADERS.items():
            for first in range(0, size, SMALL):
                batch = [element.format(n=n) for n in range(first, min(first + SMALL, size))]
                arguments = batch if kind == "stream" else [" ".join(batch)]
                exchange(link, encode(f"{command} {kind}:{size} {x}" for x in arguments))


def microseconds(port: int, operation: str, sizes: list[int], rounds: int) -> list[float]:
    """The median cost of the operation for each size. The sizes take turns."""

    def pipeline(size: int) -> bytes:
        draw = functools.partial(random.randrange, size)
        return encode(operation.format(size=size, n=draw(), m=draw()) for _ in range(PIPELINE))

    with connect(port) as link:
        samples = [[exchange(link, pipeline(x)) for x in sizes] for _ in range(rounds)]
    return [statistics.median(x) / PIPELINE * 1e6 for x in zip(*samples)]


def measure_sizes(servers: Servers, asked: argparse.Namespace) -> Table:
    sizes = [SMALL, asked.elements]
    for ports, size in itertools.product(servers, sizes):
        load(ports[0], size)
    columns = [f"µs among {size:,}" for size in sizes]
    columns += ["Large / small", "Before warm-up", "Redis, large / small"]
    table = Table(["Operation", *columns])
    rounds = 15 * asked.rounds
    for operation in OPERATIONS:
        cold = microseconds(servers[0][0], operation, sizes, rounds)
        microseconds(servers[0][0], operation, [asked.elements], WARM_UP_PIPELINES)
        ours, theirs = (microseconds(x[0], operation, sizes, rounds) for x in servers)
        ratios = [f"{large / small:.2f}" for small, large in (ours, cold, theirs)]
        costs = (f"{x:.1f}" for x in ours)
        table.add(operation.split()[0], *costs, *ratios, samples=[ours, cold, theirs])
    return table


def worst_latency_ms(ports: list[int], command: str, seconds: float) -> float:
    """Of a client that writes another key, while the command runs and for some time after."""
    write = encode(["INCR counter"])
    with connect(ports[0]) as link, connect(ports[1]) as other, ThreadPoolExecutor(1) as thread:
        worst = exchange(other, write)
        running = thread.submit(exchange, link, encode([command]))
        end = time.monotonic() + seconds
        while time.monotonic() < end or not running.done():
            worst = max(worst, exchange(other, write))
        running.result()
    return worst * 1000


def measure_delete(servers: Servers, asked: argparse.Namespace) -> Table:
    for ports in servers:
        load(ports[0], asked.elements)
    table = Table(["Deleted key", "covey, worst ms", "Redis, worst ms", "covey / Redis"])
    for kind in "absent", *LOADERS:
        command = f"DEL {kind}:{asked.elements}"
        ours, theirs = (worst_latency_ms(x, command, asked.watch_seconds) for x in servers)
        table.add(kind, *with_ratio(ours, theirs, digits=1), samples=[ours, theirs])
    return table


def disk_mb(node: Any) -> int:
    # du fails if the engine removes a log file meanwhile, but still prints the total.
    usage = subprocess.run(["du", "-sm", node.data], capture_output=True, check=False)
    return int(usage.stdout.split()[0])


def measure_endurance(cluster: Any, jobs: int) -> None:
    """A job is an LPUSH and an RPOP. Each row covers a tenth of the jobs.

    CPU time is the sum over the nodes. Memory and disk are those of the largest node.
    """
    pipeline = encode([f"LPUSH queue {VALUE}"] * PIPELINE + ["RPOP queue"] * PIPELINE)
    ports = redis_ports(cluster)
    batches = -(-jobs // (10 * len(ports) * PIPELINE))
    step = batches * len(ports) * PIPELINE

    def run(port: int) -> None:
        with connect(port) as link:
            for _ in range(batches):
                exchange(link, pipeline)

    def footprint() -> list[int]:
        return [max(map(measure, cluster)) for measure in (resident_mb, disk_mb)]

    print_header("Jobs", "Jobs/s", "Jobs per CPU second", "Memory, MB", "Disk, MB")
    print_row("0", "", "", *map(str, footprint()))
    rows = []
    for tenth in range(1, 11):
        start, cpu_before = time.perf_counter(), sum(map(cpu_seconds, cluster))
        with ThreadPoolExecutor(len(ports)) as threads:
            list(threads.map(run, ports))
        seconds, cpu = time.perf_counter() - start, sum(map(cpu_seconds, cluster)) - cpu_before
        rows.append([step / seconds, step / cpu, *footprint()])
        print_row(f"{tenth * step:,}", *(f"{x:,.0f}" for x in rows[-1]))
    print_row("Last / first tenth", *(f"{b / a:.2f}" for a, b in zip(rows[0], rows[-1])))


def redis_ports(cluster: Any) -> list[int]:
    return [node.knobs["redis.port"] for node in cluster]


COMPARISONS: dict[str, Callable[[Servers, argparse.Namespace], Table]] = {
    "commands": measure_commands,
    "queues": measure_queues,
    "sizes": measure_sizes,
    "delete": measure_delete,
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
    known = [*COMPARISONS, "endurance"]
    parser.add_argument("--sections", nargs="+", choices=known, default=known)
    parser.add_argument("--rounds", type=int, default=3, help="for commands and sizes")
    parser.add_argument("--requests", type=int, default=45_000, help="of a command per round")
    parser.add_argument("--jobs", type=int, default=10_000, help="for each queue library")
    parser.add_argument("--concurrency", type=int, default=10, help="jobs at once per worker")
    parser.add_argument("--elements", type=int, default=1_000_000, help="of a large key")
    parser.add_argument("--watch-seconds", type=float, default=3, help="after each deletion")
    parser.add_argument("--endurance-jobs", type=int, default=10_000_000)
    asked = parser.parse_args()
    if sections := [x for x in COMPARISONS if x in asked.sections]:
        with covey_and_redis() as servers:
            for section in sections:
                print(f"\n{COMPARISONS[section](servers, asked)}", flush=True)
    if "endurance" in asked.sections:
        with linearizable_cluster() as cluster:
            measure_endurance(cluster, asked.endurance_jobs)


if __name__ == "__main__":
    main()
