"""The rows of the throughput table: a mixed load on the cluster that the README sets up."""

import contextlib
import dataclasses
import statistics
from argparse import Namespace
from collections.abc import Iterator
from typing import Any

import compare
import dynamodb_port
from client_link import Link, create_table
from partitions import WAIT_SECONDS, partitions
from readme_cluster import USER, ReadmeCluster
from tables import Table
from tests.harness.programs import BIN, wait_until

READ_PERCENT, CLIENTS, VALUE_BYTES = 90, 64, 100
# A policy other than linearizable gets a keyspace of its own, which is this Redis database.
OTHER_DATABASE = 16

# With the fields of the report of covey_peer_load.
Report = dict[str, Any]


@contextlib.contextmanager
def serving_cluster(policy: str) -> Iterator[ReadmeCluster]:
    settings = {"runtime.workers": compare.workers_per_node()}
    with contextlib.closing(ReadmeCluster(settings)) as cluster:
        try:
            cluster.start()
            other = f'policy = "{policy}"\nserves = "redis:{OTHER_DATABASE}"\n'
            other += "" if policy == "cache" else "replication = 3\n"
            cluster.configure({} if policy == "linearizable" else {policy: other})
            wait_until(lambda: {x["state"] for x in partitions(cluster)} == {"healthy"},
                       WAIT_SECONDS, "the partitions are healthy")
            yield cluster
        finally:
            cluster.kill_all()


def through_ports(
    cluster: ReadmeCluster, protocol: str, policy: str, keys: int, seconds: int
) -> tuple[Report, list[Report]]:
    """Returns the report of all clients, and those of a single client of each node."""
    ports = [x.knobs[f"{protocol}.port"] for x in cluster]
    pids = [x.process.pid for x in cluster]
    target = dynamodb_port.Target(protocol, ports, pids, "", "", keys,
                                  certs=str(cluster.certs), certificate=USER)
    if protocol == "dynamodb":
        target = dataclasses.replace(target, user=cluster.key_id, secret=cluster.secret)
        with contextlib.ExitStack() as stack:
            Link(stack, cluster, ports[0]).ask(create_table("bench", "k"))
    elif policy != "linearizable":
        target = dataclasses.replace(target, database=str(OTHER_DATABASE))

    def load(through: list[int], reads: int, clients: int, duration: float) -> Report:
        asked = Namespace(value_bytes=VALUE_BYTES, seconds=duration)
        return dynamodb_port.load(dataclasses.replace(target, ports=through), asked, reads, clients)

    load(ports, dynamodb_port.EVERY_KEY_ONCE, CLIENTS, seconds)
    busy = load(ports, READ_PERCENT, CLIENTS, seconds)
    singles = [load([x], READ_PERCENT, 1, seconds / 10) for x in ports]
    dynamodb_port.exit_if_failed()
    return busy, singles


def through_library(
    cluster: ReadmeCluster, policy: str, keys: int, seconds: int
) -> tuple[Report, list[Report]]:
    """Returns the report of all clients, and that of a single client."""
    command = [BIN / "covey-bench", "--json", "--node", cluster.addresses()]
    command += ["--certs", cluster.certs, "--user", USER, "--workload", "M"]
    command += ["--keyspace", "default" if policy == "linearizable" else policy]
    command += ["--keys", keys, "--value-size", VALUE_BYTES]

    def load(*options: object) -> Report:
        run = compare.run_load([*command, *options], WAIT_SECONDS + seconds, (0,))["run"]
        latency = run["latency_ms"]
        report = {"per_s": run["throughput"], "operations": latency["all"]["count"]}
        for ours, theirs in ("put", "update"), ("get", "read"):
            report |= {f"{ours}_{x}_ms": latency[theirs][x] for x in ("p50", "p99")}
        return report | {"puts": latency["update"]["count"]}

    busy = load("--load", "--clients", CLIENTS, "--duration-s", seconds)
    return busy, [load("--clients", 1, "--duration-s", max(1, seconds // 3))]


def measure(protocol: str, policy: str, keys: int, seconds: int) -> Table:
    """Returns a table with one row. `protocol` is Redis, DynamoDB or Native."""
    with serving_cluster(policy) as cluster:
        if protocol == "Native":
            busy, singles = through_library(cluster, policy, keys, seconds)
        else:
            busy, singles = through_ports(cluster, protocol.lower(), policy, keys, seconds)
    if not all(x["puts"] for x in (busy, *singles)) or not busy["operations"]:
        raise RuntimeError(f"requests to {protocol} with {policy} have stalled")
    table = Table(
        ["Protocol", "Policy", "Requests/s", "Writes/s among them", "Read p50, ms", "Write p50, ms"]
        + ["Read p99, ms", "Write p99, ms", "Single read, ms", "Single write, ms"],
        caption="The nodes run with all presets, TLS, access control and the change feed of "
        f"continuous backup. The load is {READ_PERCENT}% reads and {100 - READ_PERCENT}% writes.\n"
        f"Runs of {seconds} s. Workers per node: {compare.workers_per_node()}.",
    )
    table.add(
        protocol,
        f"`{policy}`",
        f"{busy['per_s']:,.0f}",
        f"{busy['per_s'] * busy['puts'] / busy['operations']:,.0f}",
        *(f"{busy[f'{x}_ms']:.2f}" for x in ("get_p50", "put_p50", "get_p99", "put_p99")),
        *(f"{statistics.mean(y[f'{x}_p50_ms'] for y in singles):.2f}" for x in ("get", "put")),
        samples=[busy, singles],
    )
    return table
