#!/usr/bin/env python3
"""Measures the DynamoDB port on local nodes, as ratios within one run.

Three nodes: PutItem and GetItem take turns with SET and GET on the Redis ports of the same
cluster, in a keyspace with the same settings. One client's p50 is the mean over the three nodes,
because the leaders of the two keyspaces may differ.

One node: PutItem and GetItem take turns with those of dynalite, if --dynalite is given.

Query: a partition key with 100 items is read from a small and a large table in turn. Each table
has a node of its own, because all tables of a cluster share one tree.

covey_peer_load sends all requests, one at a time on each connection, and checks every response.
Access control is on, requests are signed, and reads are consistent. Nodes use TLS with each
other, and clients do not.
"""

import argparse
import base64
import contextlib
import dataclasses
import json
import math
import pathlib
import random
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

import checkout  # noqa: F401
from compare import workers_per_node
from partitions import WAIT_SECONDS, partitions, wait_until_healthy
from tests.harness import dynamodb
from tests.harness.cluster import BIN, PORT_POOL, Certificates, wait_until
from tests.harness.node import is_listening

QUERY_ITEMS = 100
USER, PASSWORD = "bench", "bench-password"
# The percentage of reads, as covey_peer_load takes it.
PUTS, GETS, EVERY_KEY_ONCE = 0, 100, -1
QUICK = {"keys": 200, "small": 200, "large": 2000, "rounds": 1, "seconds": 0.3}

Report = dict[str, Any]
failed_loads: list[Report] = []


@dataclasses.dataclass(frozen=True)
class Target:
    """The fields are options of covey_peer_load."""

    protocol: str
    ports: list[int]
    pids: list[int]
    user: str
    secret: str
    keys: int
    query_items: int = 0
    database: str = ""
    certs: str = ""
    certificate: str = ""


def load(target: Target, asked: argparse.Namespace, reads: int, clients: int) -> Report:
    options = dataclasses.asdict(target) | {
        "value_size": asked.value_bytes,
        "clients": clients,
        "connections": clients,
        "replicas": 0,
        "reads": reads,
        "counter": 0,
        "warm_up_s": asked.seconds / 5,
        "seconds": 10 * WAIT_SECONDS if reads == EVERY_KEY_ONCE else asked.seconds,
    }
    command = [str(BIN / "covey_peer_load")]
    for name, value in options.items():
        text = ",".join(map(str, value)) if isinstance(value, list) else value
        command.append(f"{name.replace('_', '-')}={text}")
    done = subprocess.run(command, stdout=subprocess.PIPE, check=False)
    if done.returncode != 0:
        raise SystemExit(f"dynamodb: covey_peer_load has exited with {done.returncode}")
    report: Report = json.loads(done.stdout)
    if report["errors"]:
        failed_loads.append(report)
        print(f"dynamodb: {report['errors']} requests have failed, so the next row is invalid:",
              report["first_error"] or "no response", flush=True)
    return report


def exit_if_failed() -> None:
    if failed_loads:
        raise SystemExit(f"dynamodb: requests have failed in {len(failed_loads)} measurements")


def create_table(port: int, has_sort_key: bool = False) -> None:
    """The request has no valid signature, but dynalite requires the form of one."""
    keys = [("k", "S", "HASH"), ("n", "N", "RANGE")][: 1 + has_sort_key]
    table = {
        "TableName": "bench",
        "AttributeDefinitions": [{"AttributeName": x, "AttributeType": y} for x, y, _ in keys],
        "KeySchema": [{"AttributeName": x, "KeyType": y} for x, _, y in keys],
        "BillingMode": "PAY_PER_REQUEST",
    }
    headers = (
        "Authorization: AWS4-HMAC-SHA256 Credential=none, SignedHeaders=host, Signature=none",
        "X-Amz-Date: 20200101T000000Z",
    )
    with contextlib.closing(dynamodb.Connection(port)) as connection:
        response = connection.send(dynamodb.request("CreateTable", table, *headers))
    if response.status != 200:
        raise SystemExit(f"dynamodb: CreateTable has failed: {response.body!r}")


def manage_users(cluster: Any, *arguments: str, stdin: bytes = b"") -> Any:
    outcome = cluster.covey("user", *arguments, "--json", stdin=stdin)
    if outcome.code != 0:
        raise SystemExit(f"dynamodb: {outcome.err}")
    return json.loads(outcome.out)


@contextlib.contextmanager
def covey_cluster(size: int, keys: int, has_sort_key: bool = False) -> Iterator[tuple[Any, Target]]:
    """A cluster with an empty table and access control, and its DynamoDB ports."""
    settings = dynamodb.TABLES["dynamodb"]
    keyspaces = {"default": settings, "dynamodb": settings}
    with contextlib.ExitStack() as cleanup:
        certificates = cleanup.enter_context(contextlib.closing(Certificates(only_good=True)))
        knobs = {"security.tls": "preferred", "runtime.workers": workers_per_node(size)}
        cluster = dynamodb.dynamodb_cluster(size, keyspaces, knobs, certificates)
        cleanup.callback(cluster.close)
        cleanup.callback(cluster.kill_all)
        for node in cluster:
            node.knobs |= {"redis.port": PORT_POOL.take()}
        dynamodb.start_serving(cluster)
        wait_until_healthy(cluster, len(keyspaces))
        ports = [dynamodb.port_of(x) for x in cluster]
        create_table(ports[0], has_sort_key)
        manage_users(cluster, "add", "client", "--certificate", "--role", "admin")
        grants = "--grant", "default=write", "--grant", "dynamodb/bench=write"
        key = manage_users(cluster, "add", USER, "--access-key", "--password-stdin", *grants,
                           stdin=PASSWORD.encode())
        manage_users(cluster, "enable")
        for port in ports:
            wait_until(lambda port=port: needs_signature(port), WAIT_SECONDS, "access control")
        pids = [x.process.pid for x in cluster]
        yield cluster, Target("dynamodb", ports, pids, key["access_key_id"],
                              key["secret_access_key"], keys)


def needs_signature(port: int) -> bool:
    with contextlib.closing(dynamodb.Connection(port)) as connection:
        return bool(connection.send(dynamodb.request("ListTables", {})).status == 400)


@contextlib.contextmanager
def dynalite(asked: argparse.Namespace, is_on_disk: bool) -> Iterator[Target]:
    port = PORT_POOL.take()

    with tempfile.TemporaryDirectory(prefix="covey-dynalite-") as home:
        command = [asked.dynalite, "--host", "127.0.0.1", "--port", str(port)]
        command += ["--createTableMs", "0", *(["--path", home] if is_on_disk else [])]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
            try:
                wait_until(lambda: is_listening(port), WAIT_SECONDS, "dynalite listens")
                create_table(port)
                # The table becomes active after the response.
                time.sleep(0.5)
                yield Target("dynamodb", [port], [process.pid], "none", "none", asked.keys)
            finally:
                process.kill()


def take_turns(targets: list[Target], rounds: int,
               measure: Callable[[Target], Report]) -> list[list[Report]]:
    """Returns the reports of each target. Every other round runs in reverse."""
    reports: list[list[Report]] = [[] for _ in targets]
    for i in range(rounds):
        for target, own in list(zip(targets, reports))[:: -1 if i % 2 else 1]:
            own.append(measure(target))
    return reports


def print_heading(title: str, ours: str, theirs: str) -> None:
    print(f"\n| {title} | {ours} | {theirs} | Ratio | Range | Target",
          "Server CPU, µs | Generator CPU, µs |", sep=" | ")
    print("| --- " * 8 + "|", flush=True)


def print_row(label: str, field: str, pair: list[list[Report]], target: str) -> None:
    """The ratio is the median over the rounds."""

    def medians(name: str, form: str) -> list[str]:
        return [format(statistics.median(x[name] for x in own), form) for own in pair]

    ratios = [x[field] / y[field] if y[field] else math.nan for x, y in zip(*pair)]
    print(f"| {label}", *medians(field, ",.0f" if field == "per_s" else ".3f"),
          f"{statistics.median(ratios):.2f}", f"{min(ratios):.2f} to {max(ratios):.2f}", target,
          *("; ".join(medians(x, ".1f")) for x in ("servers_us", "client_us")),
          sep=" | ", end=" |\n", flush=True)


def compare_throughput(targets: list[Target], asked: argparse.Namespace,
                       reads: int) -> list[list[Report]]:
    return take_turns(targets, asked.rounds, lambda x: load(x, asked, reads, asked.connections))


def compare_latency(targets: list[Target], asked: argparse.Namespace,
                    reads: int) -> list[list[Report]]:
    def through_each_node(target: Target) -> Report:
        reports = [load(dataclasses.replace(target, ports=[x]), asked, reads, 1)
                   for x in target.ports]
        return {name: statistics.mean(x[name] for x in reports)
                for name in ("p50_ms", "servers_us", "client_us")}

    return take_turns(targets, asked.rounds, through_each_node)


def compare_with_redis_port(asked: argparse.Namespace) -> None:
    with covey_cluster(3, asked.keys) as (cluster, table):
        ports = [x.knobs["redis.port"] for x in cluster]
        targets = [table, Target("redis", ports, table.pids, USER, PASSWORD, asked.keys)]
        for target in targets:
            load(target, asked, EVERY_KEY_ONCE, asked.connections)
        print_heading("Three nodes", "DynamoDB port", "Redis port")
        operations = ("PutItem and SET", PUTS), ("GetItem and GET", GETS)
        for name, reads in operations:
            print_row(f"{name}, one client's p50 in ms", "p50_ms",
                      compare_latency(targets, asked, reads), "At most 1.5")
        for name, reads in operations:
            print_row(f"{name} per second", "per_s",
                      compare_throughput(targets, asked, reads), "At least 0.6")
        print(f"\nThe two keyspaces ended with {len(partitions(cluster))} partitions in total.")


def compare_with_dynalite(asked: argparse.Namespace) -> None:
    with covey_cluster(1, asked.keys) as (_, table), \
            dynalite(asked, True) as on_disk, dynalite(asked, False) as in_memory:
        targets = [table, on_disk, in_memory]
        for target in targets:
            load(target, asked, EVERY_KEY_ONCE, asked.connections)
        print_heading("One node", "covey", "dynalite")
        for name, reads in ("PutItem", PUTS), ("GetItem", GETS):
            ours, *theirs = compare_throughput(targets, asked, reads)
            for place, reports in zip(("on disk", "in memory"), theirs):
                print_row(f"{name} per second, dynalite {place}", "per_s", [ours, reports],
                          "At least 5")
        print("\ncovey syncs each write to disk. dynalite on disk uses LevelDB without syncs.")


def import_items(table: Target, value_bytes: int) -> None:
    command = [str(BIN / "covey"), "import", "-", "--table", "bench", "--timeout-ms", "30000"]
    command += ["--endpoint-url", f"http://127.0.0.1:{table.ports[0]}"]
    key = {"AWS_ACCESS_KEY_ID": table.user, "AWS_SECRET_ACCESS_KEY": table.secret}
    line = b'{"Item":{"k":{"S":"user%012d"},"n":{"N":"%d"},"v":{"B":"%s"}}}\n'
    with contextlib.suppress(BrokenPipeError), \
            subprocess.Popen(command, stdin=subprocess.PIPE, env=key) as process:
        assert process.stdin
        for number in range(table.keys):
            process.stdin.writelines(
                line % (number, i, base64.b64encode(random.randbytes(value_bytes)))
                for i in range(QUERY_ITEMS))
    if process.wait() != 0:
        raise SystemExit("dynamodb: the import has failed")


def compare_queries(asked: argparse.Namespace) -> None:
    with covey_cluster(1, asked.large // QUERY_ITEMS, True) as (_, large), \
            covey_cluster(1, asked.small // QUERY_ITEMS, True) as (_, small):
        targets = [dataclasses.replace(x, query_items=QUERY_ITEMS) for x in (large, small)]
        for target in targets:
            import_items(target, asked.value_bytes)
        print_heading("One node", *(f"{x.keys * QUERY_ITEMS:,} items" for x in targets))
        print_row(f"Query of {QUERY_ITEMS} items, one client's p50 in ms", "p50_ms",
                  compare_latency(targets, asked, GETS), "At most 3")


PARTS = {"redis": compare_with_redis_port, "dynalite": compare_with_dynalite,
         "query": compare_queries}


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    for name, default, text in (
        ("connections", 64, "of the throughput"),
        ("keys", 100_000, "of the puts and gets"),
        ("value-bytes", 100, "of each value or item"),
        ("small", 10_000, "items of the small table"),
        ("large", 10_000_000, "items of the large table"),
        ("rounds", 5, "of each row"),
        ("seconds", 3.0, "of each measurement, after a fifth as long of warm-up"),
    ):
        parser.add_argument(f"--{name}", type=type(default), default=default, help=text)
    parser.add_argument("--dynalite", type=pathlib.Path, metavar="PATH",
                        help="DIR/node_modules/.bin/dynalite after: npm install --prefix DIR "
                        "dynalite")
    parser.add_argument("--only", choices=PARTS, action="append", help="may be repeated")
    parser.add_argument("--quick", action="store_true",
                        help="only check that the benchmark works; the figures mean nothing")
    if parser.parse_args().quick:
        parser.set_defaults(**QUICK)
    asked = parser.parse_args()
    if min(asked.small, asked.large) < QUERY_ITEMS:
        parser.error(f"--small and --large must be at least {QUERY_ITEMS}")
    if asked.dynalite and not asked.dynalite.is_file():
        parser.error(f"--dynalite: {asked.dynalite} is not a file")
    return asked


def main() -> None:
    asked = parse_options()
    for name in asked.only or PARTS:
        if name == "dynalite" and not asked.dynalite:
            print("\ndynalite is skipped; give its path with --dynalite")
        else:
            PARTS[name](asked)
    exit_if_failed()


if __name__ == "__main__":
    main()
