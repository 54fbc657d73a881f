"""The measurements behind docs/reference/performance.md, built from the other scripts."""

import asyncio
import contextlib
import dataclasses
import functools
import json
import pathlib
import re
import shutil
import statistics
import subprocess
import tempfile
from argparse import Namespace
from collections.abc import Callable
from typing import Any

import applications
import cache
import checkout  # noqa: F401
import compare
import dynamodb_port as dynamodb
import feed
import leaderless
import partitions
import peers
import queues
import redis_load
import replicated
import throughput
import transactions
import width
import width_cases
import workers
from compare import COUNTER_CELL, GETS, PIPELINED_PUTS, PUTS, Cell, Variant
from counted_nodes import SHIM
from tables import Table, ratio_of_medians
from tests.harness.cluster import BIN
from tests.harness.redis_servers import VALKEY
from width import DYNALITE
from width_meter import QUICK, THOROUGH

KEYS = 100_000
VALUE_BYTES = 100
# Long enough for a run to include background work, such as compaction.
THROUGHPUT_SECONDS = 10
# The cases of bench/width.py that a smoke run measures: a few of each family.
WIDTH_SAMPLE = r"(?i) get @v 100B|GetItem.* 1KB|TYPE @v 100B|export, "
ONE_PUT, ONE_GET = Cell(1, 0), Cell(1, 100)
CELLS = [PUTS, GETS, ONE_PUT, ONE_GET]
WORKLOADS = {
    "SET, 1 client": ONE_PUT,
    "GET, 1 client": ONE_GET,
    "SET, 64 clients": PUTS,
    "GET, 64 clients": GETS,
    "INCR on one key, 64 clients": COUNTER_CELL,
    "SET, 48 pipelines of 16": PIPELINED_PUTS,
}


@dataclasses.dataclass(frozen=True)
class Scale:
    rounds: int
    # Divides every number of keys, requests and seconds.
    divisor: int
    # The duration of each run in the comparisons with Redis, etcd and Valkey.
    seconds: int = 1

    def of(self, full: int) -> int:
        return max(1, full // self.divisor)

    def medians(self, each: str) -> str:
        return f"Medians of {self.rounds} rounds of {each}."


FULL, SMOKE = Scale(rounds=3, divisor=1), Scale(rounds=1, divisor=20)

# By the name of their block. Tables of several measurements with the same name are joined.
Tables = dict[str, Table]
Measurement = Callable[[Scale], Tables]
# The reports of one workload, one for each round, with the fields of compare.Figures.
Rounds = list[dict[str, Any]]


def missing_programs() -> list[str]:
    programs = ["redis-benchmark", "etcd", "memcached", "memcaslap", "sidekiq", "npm"]
    programs += map(str, [BIN / "covey-bench", BIN / "covey_peer_load", SHIM, DYNALITE])
    programs += map(str, [VALKEY, replicated.BENCHMARK])
    return [x for x in programs if not shutil.which(x)]


def version_in(text: str) -> str:
    return str(re.findall(r"\d+\.\d+\.\d+", text)[0])


def version(program: str) -> str:
    return f"{program} {version_in(subprocess.check_output([program, '--version'], text=True))}"


def redis_version() -> str:
    return f"Redis {version_in(peers.redis_version_line())}"


def dynalite_version() -> str:
    package = json.loads(DYNALITE.resolve().with_name("package.json").read_text())
    return f"dynalite {package['version']}"


def captioned(table: Table, caption: str) -> Table:
    return dataclasses.replace(table, caption=caption)


def median(rounds: Rounds, field: str) -> float:
    return float(statistics.median(x[field] for x in rounds))


def ratio(ours: Rounds, theirs: Rounds) -> str:
    return ratio_of_medians([x["per_s"] for x in ours], [x["per_s"] for x in theirs])


def load_in_turn(
    scale: Scale, stores: list[compare.Store], plan: compare.Plan
) -> dict[str, dict[Cell, Rounds]]:
    """Returns the reports by the name of the store."""
    asked = Namespace(over="redis", keys=scale.of(KEYS), value_size=VALUE_BYTES)
    asked.seconds, asked.connections = scale.seconds, 64
    with tempfile.TemporaryDirectory() as home, contextlib.ExitStack() as ending:
        contestants = compare.start_stores(asked, stores, pathlib.Path(home), ending)
        results = compare.compare(contestants, plan, scale.rounds)
    reports: dict[str, dict[Cell, Rounds]] = {x.name: {} for x in stores}
    for cell, measured in results.items():
        for name, rounds in measured.items():
            if any(x.errors or not x.per_s for x in rounds):
                raise RuntimeError(f"requests to {name} have failed or stalled with {cell}")
            reports[name][cell] = [dataclasses.asdict(x) for x in rounds]
    return reports


def mixed_load(protocol: str, policy: str, scale: Scale) -> Tables:
    seconds = scale.of(THROUGHPUT_SECONDS)
    return {"throughput": throughput.measure(protocol, policy, scale.of(KEYS), seconds)}


def redis_and_etcd(scale: Scale) -> Tables:
    policies = "linearizable", "lww"
    stores: list[compare.Store] = [*(Variant(policy=x) for x in policies), peers.Redis, peers.Etcd]
    plan = {
        cell: [x.name for x in stores if cell in CELLS or x is not peers.Etcd]
        for cell in WORKLOADS.values()
    }
    linearizable, lww, redis, etcd = load_in_turn(scale, stores, plan).values()

    ratios = Table(
        ["Workload", "Redis, requests/s", "`lww` / Redis", "`linearizable` / Redis"]
        + ["etcd, requests/s", "`linearizable` / etcd"],
        caption=f"{redis_version()} and {version('etcd')}. {scale.medians(f'{scale.seconds} s')}",
    )
    for name, cell in WORKLOADS.items():
        cells = [f"{median(redis[cell], 'per_s'):,.0f}"]
        cells += [ratio(x[cell], redis[cell]) for x in (lww, linearizable)]
        if cell in etcd:
            cells += [f"{median(etcd[cell], 'per_s'):,.0f}", ratio(linearizable[cell], etcd[cell])]
        else:
            cells += ["-", "-"]
        ratios.add(name, *cells, samples=[x.get(cell) for x in (lww, linearizable, redis, etcd)])

    cost = Table(["CPU time, µs", "`lww`", "`linearizable`", "Redis", "etcd"])
    for name, cell in ("SET", PUTS), ("GET", GETS):
        runs = [x[cell] for x in (lww, linearizable, redis, etcd)]
        cost.add(name, *(f"{median(x, 'servers_us'):,.0f}" for x in runs), samples=runs)
    return {"peers": ratios, "cost": cost}


def dynamodb_options(scale: Scale, seconds: int) -> Namespace:
    asked = Namespace(keys=scale.of(KEYS), value_bytes=VALUE_BYTES, connections=64)
    asked.rounds, asked.seconds, asked.dynalite = scale.rounds, scale.of(seconds), DYNALITE
    return asked


def dynamodb_throughput(targets: list[dynamodb.Target], asked: Namespace) -> list[list[Rounds]]:
    """The reports of each target, for puts and then for gets."""
    for target in targets:
        dynamodb.load(target, asked, dynamodb.EVERY_KEY_ONCE, asked.connections)
    return [dynamodb.compare_throughput(targets, asked, x) for x in (dynamodb.PUTS, dynamodb.GETS)]


def dynalite(scale: Scale) -> Tables:
    asked = dynamodb_options(scale, 2)
    with dynamodb.covey_cluster(1, asked.keys) as (_, port), dynamodb.dynalite(asked, True) as peer:
        runs = dynamodb_throughput([port, peer], asked)
    dynamodb.exit_if_failed()
    table = Table(["Request", "covey, requests/s", "dynalite, requests/s", "Ratio"])
    table.caption = f"{dynalite_version()}. {scale.medians(f'{asked.seconds} s')}"
    for name, pair in zip(("PutItem", "GetItem"), runs):
        table.add(name, *(f"{median(x, 'per_s'):,.0f}" for x in pair), ratio(*pair), samples=pair)
    return {"dynalite": table}


def memcached(scale: Scale) -> Tables:
    asked = Namespace(threads=1, runs=scale.rounds, seconds=scale.of(2))
    asked.requests, asked.largest = scale.of(1_000_000), [4000]
    caption = f"{version('memcached')}. {scale.medians(f'{asked.seconds} s')}"
    rates = captioned(cache.throughput(asked), caption)
    return {"memcached": rates, "hits": cache.hit_rates(asked)}


def replicated_valkey(scale: Scale) -> Tables:
    asked = Namespace(rounds=scale.rounds, seconds=scale.seconds, keys=scale.of(KEYS))
    rates, cost = replicated.measure(asked)
    release = version_in(subprocess.check_output([VALKEY, "--version"], text=True))
    rates.caption = f"Valkey {release}. {scale.medians(f'{asked.seconds} s')}"
    return {"valkey": rates, "valkey cost": cost}


def command_costs(scale: Scale) -> Tables:
    pattern, pace = ("", THOROUGH) if scale is FULL else (WIDTH_SAMPLE, QUICK)
    rows = width.measure(width_cases.select(pattern), pace)
    # The page has only a summary, so the log keeps the rows.
    print(width.report(rows))
    if failed := [f"{x.case.name}: {x.notes}" for x in rows if x.has_failed]:
        raise RuntimeError("\n".join(["these operations have failed:", *failed]))
    caption = f"{redis_version()}, {version('memcached')} and {dynalite_version()}. One run."
    return {"width": captioned(width.summary(rows), caption)}


def job_queues(scale: Scale) -> Tables:
    # Fewer jobs could all be done between two looks at the progress.
    asked = Namespace(jobs=max(1500, scale.of(10_000)), concurrency=10)
    with redis_load.covey_and_redis() as servers:
        table = queues.measure_queues(servers, asked)
    return {"queues": captioned(table, f"One run of {asked.jobs:,} jobs.")}


def application_waits(scale: Scale) -> Tables:
    asked = applications.DEFAULTS if scale is FULL else applications.QUICK
    # The tables of command costs and of queues cover ZADD and BullMQ.
    table = applications.measure(["blocks", "reads", "workers", "regions"], asked)
    caption = f"{redis_version()}. Medians of {asked.rounds} rounds."
    return {"applications": captioned(table, caption)}


def change_feed(scale: Scale) -> Tables:
    asked = Namespace(rounds=scale.rounds, writes=scale.of(30_000), pipeline=1)
    with partitions.linearizable_cluster() as cluster:
        table = captioned(feed.throughput(cluster, asked), scale.medians(f"{asked.writes:,} SETs"))
        return {"feed": table, "feed delay": feed.delay(cluster, scale.of(300))}


def across_partitions(scale: Scale) -> Tables:
    asked = Namespace(rounds=scale.rounds, seconds=scale.of(3), clients=64, accounts=10)
    with partitions.linearizable_cluster(transactions.KEYSPACE) as cluster:
        latency = asyncio.run(transactions.latency(cluster, scale.of(300)))
        transfers = transactions.contention(cluster, asked)
    transfers.caption = f"{version('etcd')}. {scale.medians(f'{asked.seconds} s')}"
    return {"transaction latency": latency, "transfers": transfers}


def overload_and_failover(scale: Scale) -> Tables:
    short, long = scale.of(3), scale.of(12)
    with leaderless.loaded_cluster(scale.of(KEYS)) as loaded:
        return {
            "overload": captioned(leaderless.overload(loaded, short), f"Runs of {short} s."),
            "replica failover": leaderless.failover(loaded, long),
        }


def leader_failover(scale: Scale) -> Tables:
    with partitions.linearizable_cluster() as cluster:
        table = partitions.failovers(cluster, scale.rounds)
    return {"leader failover": captioned(table, f"Each fault occurs {scale.rounds} times.")}


def sizing(scale: Scale) -> Tables:
    seconds = scale.of(9)
    with leaderless.loaded_cluster(scale.of(20 * KEYS)) as loaded:
        return {"sizing": captioned(leaderless.sizing(loaded, seconds), f"Runs of {seconds} s.")}


def second_worker(scale: Scale) -> Tables:
    asked = Namespace(rounds=scale.rounds, requests=scale.of(80_000), baseline=None)
    each = f"{asked.requests:,} requests, or a quarter as many without pipelining"
    return {"workers": captioned(workers.speedup(asked), scale.medians(each))}


# The rows of the throughput table, in order. They need no other store.
THROUGHPUT: dict[str, Measurement] = {
    "redis-linearizable": functools.partial(mixed_load, "Redis", "linearizable"),
    "redis-lww": functools.partial(mixed_load, "Redis", "lww"),
    "redis-mergeable": functools.partial(mixed_load, "Redis", "mergeable"),
    "redis-siblings": functools.partial(mixed_load, "Redis", "siblings"),
    "redis-cache": functools.partial(mixed_load, "Redis", "cache"),
    "dynamodb": functools.partial(mixed_load, "DynamoDB", "linearizable"),
    "native-linearizable": functools.partial(mixed_load, "Native", "linearizable"),
    "native-lww": functools.partial(mixed_load, "Native", "lww"),
}
MEASUREMENTS: dict[str, Measurement] = {
    **THROUGHPUT,
    "redis-and-etcd": redis_and_etcd,
    "valkey": replicated_valkey,
    "width": command_costs,
    "dynalite": dynalite,
    "memcached": memcached,
    "queues": job_queues,
    "applications": application_waits,
    "feed": change_feed,
    "transactions": across_partitions,
    "overload": overload_and_failover,
    "leader-failover": leader_failover,
    "sizing": sizing,
    "workers": second_worker,
}
