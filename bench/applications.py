#!/usr/bin/env python3
"""Measures what applications wait for, as ratios within one run, and prints them with the targets.

  blocks   MULTI blocks from 50 callers on one ioredis connection, against Redis
  bullmq   BullMQ jobs run, against Redis
  zadd     ZADD from 50 connections, against Redis
  reads    GET p50 among 10% writes of other keys, with syncs of 10 ms, against no writes
  workers  CPU time of a hot GET on one node with eight workers, against one worker
  regions  round trips of 200 pipelined scripts or blocks, in the data centre that leads

The two sides of a ratio take turns. Three nodes run with a linearizable keyspace and without TLS,
and Redis is one server with `appendfsync always`. Each round of blocks and reads uses the next
node. A missed target does not change the exit code, because timings depend on the machine.

`make test-apps` installs the packages that blocks and bullmq need.
"""

import argparse
import contextlib
import dataclasses
import functools
import hashlib
import itertools
import os
import pathlib
import random
import select
import statistics
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import queues
from counted_nodes import SYNC_DELAY_US, CountedNode, require_shim
from partitions import wait_until_healthy
from redis_load import TIMEOUT_SECONDS, VALUE, connect, covey_and_redis, encode, exchange
from tables import Table, ratio_of_medians
from tests.harness import apps
from tests.harness.cluster import Cluster
from tests.harness.programs import COVEYD
from tests.harness.redis_case import with_redis
from tests.harness.regions import CENTRES, EVERYWHERE, RegionCluster
from tests.harness.resp import Connection
from workers import thread_micros

KEYSPACES = {"default": {"policy": "linearizable"}}
CALLERS = 50
# The connections that send ZADD to each node.
CONNECTIONS = 17, 17, 16
SYNC_MS, READ_KEYS = 10, 1000
REQUESTS_PER_SECOND, OPEN_LOOP_CONNECTIONS = 2000, 128
# The hot keys and the cache, as shares of the stored data.
HOT_SHARE, CACHE_SHARE = 16 / 470, 256 / 470
HOT_BYTES, COLD_BYTES, WRITE_OUT_SECONDS = 800, 25_000, 8
PIPELINED, ROUND_TRIP_MS = 200, 100
SCRIPT = "return redis.call('INCR', KEYS[1])"
DEFAULTS = argparse.Namespace(rounds=3, seconds=2.0, requests=30_000, jobs=5000, stored_mb=470)
QUICK = argparse.Namespace(rounds=1, seconds=0.3, requests=600, jobs=1500, stored_mb=16)


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    # For each round, covey's figure and the figure that it is compared with.
    rounds: list[list[float]]
    digits: int
    target: str


def take_turns(rounds: int, *sides: Callable[[int], float]) -> list[list[float]]:
    """Each side gets the number of the round. Every other round runs in reverse."""
    results = []
    for number in range(rounds):
        step = -1 if number % 2 else 1
        results.append([x(number) for x in sides[::step]][::step])
    return results


def against_redis(rounds: int, rate: Callable[[list[int], int], float]) -> list[list[float]]:
    """`rate` gets three ports of a store, and the number of the round."""
    with covey_and_redis() as servers:
        return take_turns(rounds, *(functools.partial(rate, x) for x in servers))


def blocks(asked: argparse.Namespace) -> list[Row]:
    script = pathlib.Path(__file__).with_name("shared_connection.cjs")
    environment = os.environ | {"NODE_PATH": str(apps.node_home() / "node_modules")}

    def rate(ports: list[int], number: int) -> float:
        command = ["node", script, ports[number % len(ports)], CALLERS, asked.seconds]
        return float(subprocess.check_output(list(map(str, command)), env=environment,
                                             timeout=TIMEOUT_SECONDS))

    name = f"MULTI blocks/s from {CALLERS} callers on one ioredis connection, against Redis"
    return [Row(name, against_redis(asked.rounds, rate), 0, "At least 0.5")]


def bullmq(asked: argparse.Namespace) -> list[Row]:
    options = argparse.Namespace(jobs=asked.jobs, concurrency=10)

    def rate(ports: list[int], _: int) -> float:
        with connect(ports[0]) as link:
            exchange(link, encode(["FLUSHDB"]))
        return queues.queue_rates(queues.QUEUES["BullMQ"], ports, options)[1]

    rounds = against_redis(asked.rounds, rate)
    return [Row("BullMQ jobs run per second, against Redis", rounds, 0, "At least 0.55")]


def throughput(ports: list[int], command: str, requests: int) -> float:
    def run(port: int, connections: int) -> None:
        options = ["-h", "127.0.0.1", "-p", port, "-c", connections, "-n", requests // len(ports)]
        line = ["redis-benchmark", *map(str, options), "-r", "1000000", "--csv", *command.split()]
        done = subprocess.run(line, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise SystemExit(f"applications: redis-benchmark failed: {done.stderr}")

    start = time.perf_counter()
    with ThreadPoolExecutor(len(ports)) as threads:
        list(threads.map(run, ports, CONNECTIONS))
    return requests / (time.perf_counter() - start)


def zadd(asked: argparse.Namespace) -> list[Row]:
    command = "ZADD zset __rand_int__ member:__rand_int__"
    rounds = against_redis(asked.rounds, lambda x, _: throughput(x, command, asked.requests))
    return [Row("ZADD/s, against Redis", rounds, 0, "At least 0.45")]


def start(stack: contextlib.ExitStack, cluster: Any) -> None:
    stack.callback(cluster.close)
    stack.callback(cluster.kill_all)
    cluster.start()
    wait_until_healthy(cluster, 1)


def read_p50_ms(port: int, seconds: float, has_writes: bool) -> float:
    """Sends requests on a schedule. In a closed loop, a read that waits would delay the writes."""
    samples = []
    with contextlib.ExitStack() as stack:
        idle = [stack.enter_context(Connection(port)) for _ in range(OPEN_LOOP_CONNECTIONS)]
        # By socket: the connection, and when its request was sent.
        busy: dict[Any, tuple[Connection, float]] = {}

        def receive(timeout: float) -> bool:
            readable = select.select(list(busy), [], [], timeout)[0]
            for connection, sent in map(busy.pop, readable):
                if (reply := connection.read()) == VALUE.encode():
                    samples.append(time.perf_counter() - sent)
                elif reply != "+OK":
                    raise SystemExit(f"applications: unexpected reply {reply!r}")
                idle.append(connection)
            return bool(readable)

        def await_idle(connections: int) -> None:
            while len(idle) < connections:
                if not receive(TIMEOUT_SECONDS):
                    raise SystemExit("applications: a node does not reply")

        began = time.perf_counter()
        for number in range(round(seconds * REQUESTS_PER_SECOND)):
            receive(0)
            while (wait := began + number / REQUESTS_PER_SECOND - time.perf_counter()) > 0:
                receive(wait)
            await_idle(1)
            connection, key = idle.pop(), random.randrange(READ_KEYS)
            busy[connection.socket] = connection, time.perf_counter()
            is_write = has_writes and number % 10 == 0
            connection.send(["SET", f"written{key}", VALUE] if is_write else ["GET", f"read{key}"])
        await_idle(OPEN_LOOP_CONNECTIONS)
    return 1000 * statistics.median(samples)


def reads(asked: argparse.Namespace) -> list[Row]:
    require_shim()
    with contextlib.ExitStack() as stack:
        cluster = Cluster(3, KEYSPACES)
        nodes = [CountedNode(stack, x, pathlib.Path(COVEYD)) for x in cluster]
        start(stack, cluster)
        with connect(nodes[0].port) as link:
            exchange(link, encode(f"SET read{i} {VALUE}" for i in range(READ_KEYS)))
        for x in nodes:
            x.shared[SYNC_DELAY_US] = 1000 * SYNC_MS

        def p50(has_writes: bool, number: int) -> float:
            return read_p50_ms(nodes[number % len(nodes)].port, asked.seconds, has_writes)

        rounds = take_turns(asked.rounds, *(functools.partial(p50, x) for x in (True, False)))
    name = f"GET p50 in ms among 10% writes of other keys, with syncs of {SYNC_MS} ms"
    return [Row(f"{name}, against no writes", rounds, 2, "At most 1.3")]


def pipelines(commands: Iterable[str], size: int) -> Iterator[bytes]:
    rest = iter(commands)
    while some := list(itertools.islice(rest, size)):
        yield encode(some)


def workers(asked: argparse.Namespace) -> list[Row]:
    stored = asked.stored_mb << 20
    hot_keys = int(stored * HOT_SHARE / HOT_BYTES)
    order = random.sample(range(hot_keys), hot_keys)
    gets = list(pipelines((f"GET hot{i}" for i in order), 500))

    def fill(stack: contextlib.ExitStack, count: int) -> Any:
        # Polling would count as CPU time. The default cache would depend on the machine.
        settings = {"runtime.workers": count, "runtime.idle-poll-us": 0}
        settings["storage.cache-mb"] = max(64, round(asked.stored_mb * CACHE_SHARE))
        cluster = Cluster(1, {"default": KEYSPACES["default"] | {"replication": 1}}, settings)
        port = with_redis(cluster)["n1"]
        start(stack, cluster)
        with connect(port) as link:
            for kind, keys, size in (
                ("hot", hot_keys, HOT_BYTES),
                ("cold", int(stored * (1 - HOT_SHARE) / COLD_BYTES), COLD_BYTES),
            ):
                sets = (f"SET {kind}{i} {os.urandom(size // 2).hex()}" for i in range(keys))
                for pipeline in pipelines(sets, 100):
                    exchange(link, pipeline)
        return cluster["n1"]

    def cpu_us(node: Any, _: int) -> float:
        with connect(node.knobs["redis.port"]) as link:
            before = thread_micros(node)
            for pipeline in gets * 3:
                exchange(link, pipeline)
            return sum((thread_micros(node) - before).values()) / (3 * hot_keys)

    with contextlib.ExitStack() as stack:
        sides = [functools.partial(cpu_us, fill(stack, x)) for x in (8, 1)]
        time.sleep(WRITE_OUT_SECONDS)
        # The first round fills the caches.
        rounds = take_turns(1 + asked.rounds, *sides)[1:]
    name = "CPU time in µs of a hot GET with eight workers, against one"
    return [Row(name, rounds, 1, "At most 1.3")]


def regions(asked: argparse.Namespace) -> list[Row]:
    sha = hashlib.sha1(SCRIPT.encode()).hexdigest()
    keys = [f"key{i}" for i in range(PIPELINED)]
    loads = {
        "scripts": encode(f"EVALSHA {sha} 1 {x}" for x in keys),
        "MULTI blocks": encode(y for x in keys for y in ("MULTI", f"INCR {x}", "EXEC")),
    }
    cluster = RegionCluster(CENTRES, {"default": EVERYWHERE})
    cluster.delay(ROUND_TRIP_MS)
    with contextlib.ExitStack() as stack:
        start(stack, cluster)
        cluster.lead_from("east")
        with cluster.connect("east") as connection:
            connection.run(["EVAL", SCRIPT, 1, keys[0]])
        link = stack.enter_context(connect(cluster.redis_port("east")))
        rows = [
            Row(f"Time in ms of {PIPELINED} pipelined {name} across regions, against a round trip",
                [[1000 * exchange(link, pipeline), ROUND_TRIP_MS] for _ in range(asked.rounds)],
                0, "At most 2")
            for name, pipeline in loads.items()
        ]
    return rows


PARTS = {x.__name__: x for x in (blocks, bullmq, zadd, reads, workers, regions)}


def measure(parts: Iterable[str], asked: argparse.Namespace) -> Table:
    table = Table(["Measurement", "Figure", "Compared with", "Ratio", "Target"])
    for part in parts:
        print(f"measuring {part}", flush=True)
        for row in PARTS[part](asked):
            sides = [list(x) for x in zip(*row.rounds)]
            medians = (f"{statistics.median(x):,.{row.digits}f}" for x in sides)
            table.add(row.name, *medians, ratio_of_medians(*sides), row.target, samples=row.rounds)
    return table


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rounds", type=int, help="of each ratio")
    parser.add_argument("--seconds", type=float, help="of a round of blocks or reads")
    parser.add_argument("--requests", type=int, help="of a round of zadd")
    parser.add_argument("--jobs", type=int, help="of a round of bullmq")
    parser.add_argument("--stored-mb", type=int, help="of each node of workers")
    parser.add_argument("--only", choices=PARTS, action="append", help="may be repeated")
    parser.add_argument("--quick", action="store_true",
                        help="only check that the benchmark works; the figures mean nothing")
    parser.set_defaults(**vars(QUICK if parser.parse_args().quick else DEFAULTS))
    asked = parser.parse_args()
    print(f"\n{measure(asked.only or PARTS, asked)}")


if __name__ == "__main__":
    main()
