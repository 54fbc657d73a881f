#!/usr/bin/env python3
"""Measures linearizable keyspaces across data centres, and how they follow their load.

strong, eventual, transaction: three data centres have one node each, and proxies delay the links
between them. The east leads. A row has the p50 of the clients in one data centre, divided by the
round trip. The clients pause at random, so that they saturate nothing.

cut-off: the data centre that leads is cut off, each in turn. A row has the longest time without
an acknowledged write in the other two.

growth: Queries saturate a table on three nodes, and three more join. Each node has one worker, and
a control group with the same CPU quota, which needs root. Clients use a node once it is ready.
Then the load continues, and the changes of leaders and voters are counted.

scans: the p50 of GetItem on one node, alone and beside clients that scan another table.
"""

import argparse
import contextlib
import itertools
import json
import os
import pathlib
import random
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

import checkout  # noqa: F401
from tables import Table
from tests.harness import dynamodb
from tests.harness.any_version import ClusterOfAnyVersion
from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.regions import (
    CENTRES,
    EVERYWHERE,
    KEYSPACES,
    WAIT_SECONDS,
    RegionCluster,
    create_table,
)

# The slots of these hash tags are in four different partitions.
TAGS = "abcd"
SHARDED = {"sharded": EVERYWHERE | {"partitions": len(TAGS), "transactions": True}}
ITEM = {"id": {"S": "item"}}
# The options of --only, in the order in which they run.
LATENCY_PARTS = "strong", "eventual", "transaction", "cut-off"
SCANNERS, SCANNED_ITEMS = 64, 30_000
QUERY_CLIENTS, QUERIED_KEYS, ITEMS_PER_KEY = 64, 96, 1000
WINDOW_SECONDS = 20
CONTROL_GROUPS = pathlib.Path("/sys/fs/cgroup")
QUOTA_PERIOD_US = 100_000

# Sends one request, and returns whether it has succeeded.
Request = Callable[[], bool]


class Sample(NamedTuple):
    start: float
    end: float
    succeeded: bool


@contextlib.contextmanager
def running(requests: list[Request], max_pause_s: float = 0) -> Iterator[list[Sample]]:
    """Repeats each request in a thread of its own, and yields their growing list of samples."""
    samples: list[Sample] = []
    stopping = threading.Event()

    def repeat(request: Request) -> None:
        while not stopping.wait(random.uniform(0, max_pause_s)):
            start = time.monotonic()
            succeeded = request()
            samples.append(Sample(start, time.monotonic(), succeeded))

    with ThreadPoolExecutor(len(requests)) as pool:
        clients = [pool.submit(repeat, x) for x in requests]
        try:
            yield samples
        finally:
            stopping.set()
    for client in clients:
        client.result()


def median_ms(requests: list[Request], seconds: float, max_pause_s: float) -> float:
    with running(requests, max_pause_s) as samples:
        time.sleep(seconds)
    if failed := sum(not x.succeeded for x in samples):
        raise SystemExit(f"regions: {failed} of {len(samples)} requests have failed")
    return 1000 * statistics.median(x.end - x.start for x in samples)


def call(connection: dynamodb.Connection, operation: str, **body: Any) -> bool:
    return connection.send(dynamodb.request(operation, body)).status == 200


def fill(port: int, table: str, items: list[dict[str, Any]]) -> None:
    def put_share(first: int) -> None:
        with contextlib.closing(dynamodb.Connection(port)) as connection:
            for i in range(first, len(items), 8 * 25):
                batch = {table: [{"PutRequest": {"Item": x}} for x in items[i : i + 25]]}
                while batch:
                    batch = connection.call("BatchWriteItem", RequestItems=batch).get(
                        "UnprocessedItems")

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(put_share, range(0, 8 * 25, 25)))


class Clients(contextlib.ExitStack):
    """Creates requests on connections of their own, which last until its context ends."""

    def redis(self, cluster: RegionCluster, centre: str, keyspace: str, *lines: str) -> Request:
        connection = self.enter_context(cluster.connect(centre, keyspace))
        commands = [x.split() for x in lines]
        return lambda: not str(connection.run_pipeline(commands)[-1]).startswith("-")

    def dynamodb(self, port: int, operation: str, **body: Any) -> Request:
        connection = self.enter_context(contextlib.closing(dynamodb.Connection(port)))
        return lambda: call(connection, operation, **body)

    def by_name(self, cluster: RegionCluster, centre: str, name: str, client: int) -> Request:
        port = cluster.dynamodb_port(centre)
        match name:
            case "SET":
                return self.redis(cluster, centre, "default", f"SET key{client} value")
            case "GET":
                return self.redis(cluster, centre, "default", "GET key0")
            case "GET after READONLY":
                return self.redis(cluster, centre, "default", "READONLY", "GET key0")
            case "MULTI over four partitions":
                increments = [f"INCR {{{tag}}}{client}" for tag in TAGS]
                return self.redis(cluster, centre, "sharded", "MULTI", *increments, "EXEC")
            case "PutItem":
                return self.dynamodb(port, name, TableName="items", Item={"id": {"S": str(client)}})
        is_consistent = name == "GetItem with ConsistentRead"
        return self.dynamodb(port, "GetItem", TableName="items", Key=ITEM,
                             ConsistentRead=is_consistent)


@contextlib.contextmanager
def started(cluster: Any) -> Iterator[Any]:
    try:
        dynamodb.start_serving(cluster)
        yield cluster
    finally:
        cluster.kill_all()
        cluster.close()


def round_trips(cluster: RegionCluster, part: str, asked: argparse.Namespace) -> Table:
    names, centres, target = {
        "strong": (["SET", "GET", "PutItem", "GetItem with ConsistentRead"], ["east"], "1.1"),
        "eventual": (["GET after READONLY", "GetItem"], list(CENTRES), "0"),
        "transaction": (["MULTI over four partitions"], ["east"], "3"),
    }[part]
    table = Table([f"{asked.clients} clients", "Data centre", "p50, ms", "Round trips", "Target"])
    for name, centre in itertools.product(names, centres):
        with Clients() as clients:
            requests = [clients.by_name(cluster, centre, name, i) for i in range(asked.clients)]
            ms = median_ms(requests, asked.seconds, asked.round_trip_ms / 2000)
        table.add(name, centre, f"{ms:.1f}", f"{ms / asked.round_trip_ms:.2f}", target, samples=ms)
    return table


def pauses(cluster: RegionCluster) -> Table:
    table = Table(["Cut off", "Longest pause elsewhere, s", "Failed requests", "Target"])
    # The east leads already, so it comes last.
    for lost in reversed(CENTRES):
        cluster.lead_from(lost)
        with Clients() as clients:
            writes = itertools.product([x for x in CENTRES if x != lost], ("SET", "PutItem"))
            histories = [
                clients.enter_context(running([clients.by_name(cluster, *x, 0)], 0.02))
                for x in writes
            ]
            time.sleep(2)
            cluster.cut_off(lost)
            cut = time.monotonic()
            for history in histories:
                wait_until(lambda: any(x.succeeded and x.start > cut for x in history),
                           WAIT_SECONDS, f"writes succeed without {lost}")
        cluster.reconnect()
        longest = max(y - x for samples in histories
                      for x, y in itertools.pairwise(z.end for z in samples if z.succeeded))
        failed = sum(not x.succeeded for samples in histories for x in samples)
        table.add(lost, f"{longest:.1f}", f"{failed}", "5 s", samples=longest)
    return table


def measure_distance(parts: list[str], asked: argparse.Namespace) -> None:
    cluster = RegionCluster(CENTRES, KEYSPACES | SHARDED)
    cluster.delay(asked.round_trip_ms)
    with started(cluster):
        create_table(cluster.dynamodb_port("east"), "items")
        fill(cluster.dynamodb_port("east"), "items", [ITEM])
        cluster.lead_from("east")
        for part in parts:
            table = pauses(cluster) if part == "cut-off" else round_trips(cluster, part, asked)
            print(table, end="\n\n", flush=True)


@contextlib.contextmanager
def cpu_quota(name: str, cores: float) -> Iterator[pathlib.Path]:
    """Yields a new control group, of version 1 or 2. Its processes must end within the context."""
    quota_us = round(cores * QUOTA_PERIOD_US)
    parent, settings = CONTROL_GROUPS, {"cpu.max": f"{quota_us} {QUOTA_PERIOD_US}"}
    if (CONTROL_GROUPS / "cpu/cpu.cfs_quota_us").exists():
        parent = CONTROL_GROUPS / "cpu"
        settings = {"cpu.cfs_period_us": f"{QUOTA_PERIOD_US}", "cpu.cfs_quota_us": f"{quota_us}"}
    group = parent / f"covey-bench-{os.getpid()}-{name}"
    with contextlib.ExitStack() as cleanup:
        try:
            group.mkdir()
            cleanup.callback(group.rmdir)
            for file, value in settings.items():
                (group / file).write_text(value)
        except OSError as error:
            raise SystemExit(f"regions: growth needs root and the controller cpu: {error}")
        yield group


def prepare(node: Any, group: pathlib.Path) -> None:
    """The node must begin in the group, because it reads its quota when it starts."""
    node.knobs["dynamodb.port"] = PORT_POOL.take()
    script = node.config.with_suffix(".sh")
    script.write_text(f'#!/bin/sh\necho $$ >{group}/cgroup.procs && exec "{node.program}" "$@"\n')
    script.chmod(0o755)
    node.program = str(script)


def query_client(clients: Clients, ports: list[int]) -> Request:
    """`ports` may grow. The filter matches nothing, so the client has little to do."""
    connections: dict[int, dynamodb.Connection] = {}

    def query() -> bool:
        port = random.choice(ports)
        if port not in connections:
            connections[port] = clients.enter_context(contextlib.closing(dynamodb.Connection(port)))
        values = {":p": {"N": str(random.randrange(QUERIED_KEYS))}, ":t": {"S": "ab"}}
        return call(connections[port], "Query", TableName="events", ConsistentRead=True,
                    KeyConditionExpression="p = :p", FilterExpression="contains(note, :t)",
                    ExpressionAttributeValues=values)

    return query


def placements(cluster: Any) -> dict[int, tuple[str, list[str]]]:
    """The leader and voters of each partition that has a leader."""
    found = (cluster.status("n1") or {}).get("partitions", [])
    return {x["partition"]: (x["leader"], sorted(x["voters"])) for x in found
            if x["keyspace"] == "dynamodb" and x["leader"]}


def epoch_number(cluster: Any) -> int:
    return int(json.loads(cluster.covey("members", "--json").out)["epoch"]["number"])


def count_moves(cluster: Any, seconds: float) -> int:
    """A split counts too. A move that is undone between two polls shows only as epochs."""
    known, moves = placements(cluster), 0
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        time.sleep(5)
        now = placements(cluster)
        moves += sum(known.get(partition) != x for partition, x in now.items())
        known |= now
    return moves


def measure_growth(asked: argparse.Namespace) -> None:
    table = Table(["Phase", "Queries/s at its end", "Ratio", "Failed requests", "Partitions",
                   "Nodes that lead"])
    with contextlib.ExitStack() as cleanup:
        groups = [cleanup.enter_context(cpu_quota(f"n{i}", asked.cores)) for i in range(1, 7)]
        cluster = ClusterOfAnyVersion(
            3, dynamodb.TABLES | {"default": {}}, {"runtime.workers": 1, "runtime.idle-poll-us": 0})
        for node, group in zip(cluster, groups):
            prepare(node, group)
        cleanup.enter_context(started(cluster))
        ports = [dynamodb.port_of(x) for x in cluster]
        create_table(ports[0], "events", p="N", s="N")
        fill(ports[0], "events", [
            {"p": {"N": str(p)}, "s": {"N": str(s)}, "note": {"S": "a" * 100}}
            for p, s in itertools.product(range(QUERIED_KEYS), range(ITEMS_PER_KEY))])
        clients = cleanup.enter_context(Clients())
        samples = cleanup.enter_context(
            running([query_client(clients, ports) for _ in range(QUERY_CLIENTS)]))
        rates: list[float] = []

        def end_phase(name: str, start: float, seconds: float) -> None:
            time.sleep(max(0, start + seconds - time.monotonic()))
            own = [x for x in samples if start <= x.end < start + seconds]
            window = min(WINDOW_SECONDS, seconds)
            last = [x for x in own if x.succeeded and x.end >= start + seconds - window]
            rates.append(len(last) / window)
            leaders = [leader for leader, _ in placements(cluster).values()]
            table.add(name, f"{rates[-1]:,.0f}", f"{rates[-1] / rates[0]:.2f}",
                      f"{sum(not x.succeeded for x in own)}", f"{len(leaders)}",
                      f"{len(set(leaders))}", samples=rates[-1])

        end_phase("Three nodes", time.monotonic(), asked.growth_seconds)
        start = time.monotonic()
        joiners = [cluster.add_joiner(f"n{i}") for i in range(4, 7)]
        for node, group in zip(joiners, groups[3:]):
            prepare(node, group)
            node.start()
        for node in joiners:
            wait_until(node.is_ready, WAIT_SECONDS, f"{node.name} is ready")
            dynamodb.wait_until_serving(node)
            ports.append(dynamodb.port_of(node))
        end_phase("Six nodes", start, asked.growth_seconds)
        start, epoch = time.monotonic(), epoch_number(cluster)
        moves = count_moves(cluster, asked.steady_seconds)
        end_phase("Steady load", start, asked.steady_seconds)
        epochs = epoch_number(cluster) - epoch
        print(f"{table}\n\nUnder steady load: {moves} moves and {epochs} epochs")
    print("Targets: a ratio of at least 1.6, no failed request and no move\n", flush=True)


def measure_scans(asked: argparse.Namespace) -> None:
    with started(dynamodb.dynamodb_cluster(1)) as cluster, Clients() as clients:
        port = dynamodb.port_of(cluster["n1"])
        reports = [{"id": {"S": str(i)}, "text": {"S": "x" * 100}} for i in range(SCANNED_ITEMS)]
        for name, items in ("sessions", [ITEM]), ("reports", reports):
            create_table(port, name)
            fill(port, name, items)
        get = [clients.dynamodb(port, "GetItem", TableName="sessions", Key=ITEM)]
        alone = median_ms(get, asked.seconds, 0.04)
        scans = [clients.dynamodb(port, "Scan", TableName="reports",
                                  FilterExpression="attribute_exists(absent)")
                 for _ in range(SCANNERS)]
        with running(scans) as pages:
            time.sleep(asked.seconds)
            beside = median_ms(get, asked.seconds, 0.04)
    table = Table(["GetItem alone, ms", f"Beside {SCANNERS} scans, ms", "Ratio", "Target",
                   "Scanned pages", "Failed pages"])
    failed = sum(not x.succeeded for x in pages)
    table.add(f"{alone:.2f}", f"{beside:.2f}", f"{beside / alone:.1f}", "5",
              f"{len(pages) - failed}", f"{failed}", samples=[alone, beside])
    print(table, end="\n\n", flush=True)


OTHER_PARTS = {"scans": measure_scans, "growth": measure_growth}


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    for name, default, text in (
        ("round-trip-ms", 200, "between any two data centres"),
        ("clients", 20, "of each count of round trips"),
        ("seconds", 6.0, "of each latency"),
        ("cores", 0.2, "the CPU quota of each node; the clients need about half a core more"),
        ("growth-seconds", 120, "with three nodes, and after the others have started"),
        ("steady-seconds", 300, "in which moves are counted"),
    ):
        parser.add_argument(f"--{name}", type=type(default), default=default, help=text)
    parser.add_argument("--only", choices=[*LATENCY_PARTS, *OTHER_PARTS], action="append",
                        help="may be repeated")
    return parser.parse_args()


def main() -> None:
    asked = parse_options()
    wanted = asked.only or [*LATENCY_PARTS, *OTHER_PARTS]
    if parts := [x for x in LATENCY_PARTS if x in wanted]:
        measure_distance(parts, asked)
    for name, measure in OTHER_PARTS.items():
        if name in wanted:
            measure(asked)


if __name__ == "__main__":
    main()
