#!/usr/bin/env python3
"""Compares covey with other stores on this machine, in one run, as ratios.

usage: bench/compare.py [--peers redis,redis-wait,dynomite,etcd,kvrocks] [--over redis]
                        [--connections 64] [--rounds 3] [--seconds 1]
                        [--policy linearizable] [--bin build/release]
                        [--baseline DIR]

Starts three covey nodes with default settings and each of the following stores. If a
store is not installed, prints the package that provides it.

  redis       one server that syncs its log before replying
  redis-wait  a primary and two replicas, all syncing; SET is followed by WAIT 1
  dynomite    three nodes, each backed by a syncing redis; DC_SAFE_QUORUM
  etcd        three members; gets are linearizable
  kvrocks     one server that syncs its log before replying
  baseline    with --baseline: three nodes of the coveyd in DIR, such as an earlier release

All stores run on 127.0.0.1 in a temporary directory. Measurements are interleaved so
that machine noise affects all stores equally. A ratio is covey's result divided by the
other store's in the same round. The report shows the median across rounds, with the
minimum and maximum in brackets.

Every store gets the same closed-loop workload: the same clients, keys, values and
number of connections. Three differences remain:

- covey is driven by its client library (covey-bench). The others are driven by
  bench/peer_load, which uses less CPU than a client library. Clients and servers share
  the CPUs, so this favours the other stores.
- By default, clients share one connection per node, as in an application server, and
  concurrent requests are batched. WAIT blocks its connection, so each redis-wait client
  always has its own. `--connections 64` does the same for every store.
- The guarantees differ. redis keeps one copy. redis-wait may lose an acknowledged write
  in a failover. A dynomite replica that misses a write stays stale unless read repair
  is enabled. etcd orders all writes; covey does so only with `--policy linearizable`.

With `--over redis`, peer_load also drives covey, through the Redis ports of all three
nodes. Each client has its own connection unless `--connections` is set. This removes
the first two differences, and adds a comparison with Redis for INCR on one key and
for pipelined puts.
"""

import argparse
import contextlib
import dataclasses
import json
import os
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any, NoReturn, Protocol

import checkout  # noqa: F401
import peers
from tables import spread

NODES = 3
POLICIES = ["lww", "linearizable"]
# For filling, and for what is under way at the end of a measurement.
PATIENCE_SECONDS = 60


@dataclasses.dataclass(frozen=True)
class Cell:
    clients: int
    reads: int
    # Every request increments the same key.
    counter: bool = False
    # Above 1: this many clients share each connection, and their requests are pipelined.
    pipelined: int = 1

    def __str__(self) -> str:
        if self.counter:
            return f"{self.clients} clients, INCR on one key"
        what = {0: "puts", 100: "gets"}.get(self.reads, "half gets, half puts")
        if self.pipelined > 1:
            connections = self.clients // self.pipelined
            return f"{connections} connections, {self.pipelined} pipelined {what}"
        return f"{self.clients} client{'s' if self.clients > 1 else ''}, {what}"


PUTS, GETS, MIXED = Cell(64, 0), Cell(64, 100), Cell(64, 50)
CELLS = [PUTS, GETS, MIXED, Cell(1, 0), Cell(1, 100)]
COUNTER_CELL = Cell(64, 0, counter=True)
PIPELINED_PUTS = Cell(48 * 16, 0, pipelined=16)
WORKLOADS = {0: "W", 50: "A", 100: "C"}


@dataclasses.dataclass(frozen=True)
class Variant:
    """A covey cluster that takes part as a store of its own."""

    baseline: bool = False
    # None keeps --policy.
    policy: str | None = None

    @property
    def name(self) -> str:
        return "-".join(filter(None, ["baseline" if self.baseline else "covey", self.policy]))


COVEY, BASELINE = Variant(), Variant(baseline=True)
Store = Variant | type[peers.Peer]


@dataclasses.dataclass(frozen=True)
class Figures:
    per_s: float
    p50_ms: float
    p99_ms: float
    # Processor time of the servers, and of the load, for an operation.
    servers_us: float
    client_us: float
    errors: int


class Contestant(Protocol):
    name: str
    promise: str

    def start(self) -> None: ...
    def fill(self) -> None: ...
    def measure(self, cell: Cell) -> Figures: ...
    def stop(self) -> None: ...


def workers_per_node(nodes: int = NODES) -> int:
    """The nodes share the default of one node: a worker for every two cores."""
    return max(1, len(os.sched_getaffinity(0)) // 2 // nodes)


def covey_cluster(asked: argparse.Namespace, nodes: Any, variant: Variant) -> Any:
    policy = variant.policy or asked.policy
    keyspace = {"policy": policy} | ({} if policy == "cache" else {"replication": NODES})
    cluster = nodes.Cluster(NODES, {"default": keyspace}, {"runtime.workers": workers_per_node()})
    if variant.baseline:
        program = asked.baseline.resolve() / "coveyd"
        for node in cluster:
            node.command = lambda own=node.command: [program, *own()[1:]]
    return cluster


def stop_cluster(cluster: Any) -> None:
    for node in cluster:
        if node.process:
            node.kill()
    cluster.close()


class Covey:
    """Three nodes, and covey-bench to load them."""

    promise = "two of three copies, on disk"

    def __init__(self, asked: argparse.Namespace, nodes: Any, variant: Variant) -> None:
        self.name = variant.name
        self.asked = asked
        self.program = nodes.BIN / "covey-bench"
        self.cluster = covey_cluster(asked, nodes, variant)

    def start(self) -> None:
        self.cluster.start()

    def bench(self, *options: object) -> Any:
        pids = ",".join(str(node.process.pid) for node in self.cluster)
        command = [self.program, "--json", "--node", self.cluster.addresses(), "--pids", pids]
        command += ["--keys", self.asked.keys, "--value-size", self.asked.value_size]
        command += ["--consistency", "QUORUM", *options]
        # Exit code 3: some requests failed. The report counts them.
        return run_load(command, PATIENCE_SECONDS + self.asked.seconds, (0, 3))

    def fill(self) -> None:
        self.bench("--load", "--duration-s", 0)

    def measure(self, cell: Cell) -> Figures:
        run = self.bench(
            *["--workload", WORKLOADS[cell.reads], "--distribution", "uniform"],
            *["--clients", cell.clients],
            *["--connections", min(cell.clients, self.asked.connections)],
            *["--warm-up-s", 1, "--duration-s", self.asked.seconds],
        )["run"]
        latency, cpu = run["latency_ms"]["all"], run["cpu"]
        return Figures(
            per_s=run["throughput"],
            p50_ms=latency["p50"],
            p99_ms=latency["p99"],
            servers_us=(cpu["servers_s_per_1000_operations"] or 0) * 1000,
            client_us=(cpu["own_s_per_1000_operations"] or 0) * 1000,
            errors=run["error_count"],
        )

    def stop(self) -> None:
        stop_cluster(self.cluster)


class CoveyOverRedis(peers.Peer):
    """A covey cluster behind its Redis ports, loaded like any other store."""

    def __init__(
        self, home: pathlib.Path, ports: Iterator[int], variant: Variant, cluster: Any
    ) -> None:
        self.name = variant.name
        self.promise = f"{Covey.promise}; accessed through its Redis ports"
        super().__init__(home, ports)
        self.cluster = cluster

    def start(self) -> None:
        for node in self.cluster:
            port = next(self.free_ports)
            node.knobs = node.knobs | {"redis.port": port}
            self.ports.append(port)
        self.cluster.start()
        self.processes = [node.process for node in self.cluster]

    def stop(self) -> None:
        stop_cluster(self.cluster)


class LoadedPeer:
    """Another store, or covey's Redis ports, and bench/peer_load to load it."""

    def __init__(self, asked: argparse.Namespace, peer: peers.Peer, load: pathlib.Path) -> None:
        self.name, self.promise = peer.name, peer.promise
        self.start, self.stop = peer.start, peer.stop
        self.asked, self.peer, self.program = asked, peer, load

    def load(self, cell: Cell, seconds: float) -> Figures:
        connections = max(self.asked.connections, len(self.peer.ports))
        if cell.pipelined > 1:
            connections = cell.clients // cell.pipelined
        options = {
            "protocol": self.peer.protocol,
            "ports": ",".join(map(str, self.peer.ports)),
            "pids": ",".join(str(x.pid) for x in self.peer.processes),
            "keys": self.asked.keys,
            "value-size": self.asked.value_size,
            "clients": cell.clients,
            "connections": cell.clients if self.peer.replicas else connections,
            "replicas": self.peer.replicas,
            "reads": cell.reads,
            "counter": int(cell.counter),
            "warm-up-s": self.asked.seconds / 2,
            "seconds": seconds,
        }
        command = [self.program, *(f"{name}={value}" for name, value in options.items())]
        report = run_load(command, PATIENCE_SECONDS + seconds, (0,))
        if report["first_error"]:
            print(f"{self.name}: {report['first_error']}", file=sys.stderr)
        return Figures(**{x.name: report[x.name] for x in dataclasses.fields(Figures)})

    def fill(self) -> None:
        every_key_once = -1
        if self.load(Cell(256, every_key_once, pipelined=16), PATIENCE_SECONDS).errors:
            raise RuntimeError(f"{self.name} did not load all keys within {PATIENCE_SECONDS} s")

    def measure(self, cell: Cell) -> Figures:
        return self.load(cell, self.asked.seconds)


def run_load(command: list[Any], seconds: float, good: tuple[int, ...]) -> Any:
    done = subprocess.run(
        list(map(str, command)), stdout=subprocess.PIPE, timeout=seconds, check=False
    )
    if done.returncode not in good:
        raise RuntimeError(f"{command[0]} exited with {done.returncode}")
    return json.loads(done.stdout)


def ratios_by_round(ours: list[Figures], theirs: list[Figures], field: str) -> list[float]:
    pairs = [(getattr(a, field), getattr(b, field)) for a, b in zip(ours, theirs)]
    return [a / b for a, b in pairs if b]


# The names of the stores that run each workload.
Plan = dict[Cell, list[str]]
Results = dict[Cell, dict[str, list[Figures]]]


def print_cell(cell: Cell, measured: dict[str, list[Figures]]) -> None:
    print(f"\n{cell}: medians\n")
    width = max(12, *map(len, measured))
    print(f"{'':{width}}{'op/s':>9}{'p50 ms':>9}{'p99 ms':>9}{'servers us':>12}{'load us':>9}")
    for name, rounds in measured.items():

        def median(field: str) -> float:
            return float(statistics.median(getattr(x, field) for x in rounds))

        errors = sum(x.errors for x in rounds)
        print(
            f"{name:{width}}{median('per_s'):9.0f}{median('p50_ms'):9.3f}{median('p99_ms'):9.2f}"
            f"{median('servers_us'):12.1f}{median('client_us'):9.1f}"
            f"{f'  {errors} errors' if errors else ''}",
            flush=True,
        )


def print_ratios(title: str, results: Results, field: str, digits: int) -> None:
    names = list(next(iter(results.values())))
    heads = [title, "covey", *(f"covey / {x}" for x in names[1:])]
    print(f"\n| {' | '.join(heads)} |")
    print("| --- " * len(heads) + "|")
    for cell, measured in results.items():
        ours, *others = measured.values()
        ratios = [spread(ratios_by_round(ours, theirs, field)) for theirs in others]
        median = statistics.median(getattr(x, field) for x in ours)
        row = [str(cell), f"{median:,.{digits}f}", *ratios]
        print(f"| {' | '.join(row)} |")


def compare(contestants: dict[str, Contestant], plan: Plan, rounds: int) -> Results:
    results: Results = {}
    for cell, names in plan.items():
        results[cell] = {name: [] for name in names}
        for i in range(rounds):
            for name in names if i % 2 == 0 else reversed(names):
                results[cell][name].append(contestants[name].measure(cell))
        print_cell(cell, results[cell])
    return results


def chosen_peers(names: str) -> Iterator[type[peers.Peer]]:
    """Those that are installed; tells where the others come from."""
    known = {x.name: x for x in peers.PEERS}
    for name in filter(None, names.split(",")):
        if name not in known:
            sys.exit(f"compare: unknown peer {name}; choose from {', '.join(known)}")
        if missing := known[name].missing():
            print(f"{name} is skipped: install {' and '.join(missing)}", flush=True)
        else:
            yield known[name]


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--peers", default=",".join(x.name for x in peers.PEERS))
    parser.add_argument(
        "--over",
        choices=["library", "redis"],
        default="library",
        help="access covey through its client library or its Redis ports",
    )
    parser.add_argument("--policy", choices=POLICIES, default="lww")
    parser.add_argument("--bin", help="folder of coveyd and covey-bench (or COVEY_BIN)")
    parser.add_argument(
        "--baseline", type=pathlib.Path, metavar="DIR", help="folder of another build's coveyd"
    )
    parser.add_argument("--keys", type=int, default=100_000)
    parser.add_argument("--value-size", type=int, default=100, help="bytes")
    parser.add_argument(
        "--connections",
        type=int,
        help="connections per node, 1 to 64 (default 1, or 64 with --over redis)",
    )
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=1, help="duration of each run")
    parser.add_argument("--limit-s", type=int, default=900, help="overall time limit")
    asked = parser.parse_args()
    if asked.connections is None:
        asked.connections = 64 if asked.over == "redis" else 1
    if not 1 <= asked.connections <= 64:
        parser.error("--connections: from 1 to 64")
    if min(asked.rounds, asked.seconds, asked.keys, asked.value_size, asked.limit_s) < 1:
        parser.error("numbers must be positive")
    if asked.baseline and not (asked.baseline / "coveyd").is_file():
        parser.error(f"--baseline: no coveyd in {asked.baseline}")
    return asked


def end_by_signal(number: int, _: object) -> NoReturn:
    late = number == signal.SIGALRM
    sys.exit("compare: not done within --limit-s" if late else 128 + number)


def start_stores(
    asked: argparse.Namespace, stores: list[Store], home: pathlib.Path, ending: contextlib.ExitStack
) -> dict[str, Contestant]:
    # The module reads COVEY_BIN, which --bin sets.
    from tests.harness import cluster as nodes

    over_redis = asked.over == "redis"
    needed = "coveyd" if over_redis else "covey-bench"
    if not (nodes.BIN / needed).exists():
        sys.exit(f"compare: no {needed} in {nodes.BIN}: build it (make everything)")
    ports: Iterator[int] = iter(nodes.PORT_POOL.take, None)
    load = nodes.BIN / "covey_peer_load"
    needs_load = over_redis or not all(isinstance(x, Variant) for x in stores)
    if needs_load and not load.exists():
        sys.exit(f"compare: no {load.name} in {nodes.BIN}: build it (make everything)")

    def make(store: Store) -> Contestant:
        if not isinstance(store, Variant):
            return LoadedPeer(asked, store(home, ports), load)
        if not over_redis:
            return Covey(asked, nodes, store)
        cluster = covey_cluster(asked, nodes, store)
        return LoadedPeer(asked, CoveyOverRedis(home, ports, store, cluster), load)

    contestants: dict[str, Contestant] = {}
    for store in dict.fromkeys(stores):
        contestant = make(store)
        ending.callback(contestant.stop)
        contestant.start()
        contestant.fill()
        contestants[contestant.name] = contestant
        print(f"{contestant.name} acknowledges a put after: {contestant.promise}", flush=True)
    return contestants


def print_summary(asked: argparse.Namespace, results: Results) -> None:
    how = ", over Redis" if asked.over == "redis" else ""
    print_ratios(f"operations/s{how}", results, "per_s", 0)
    print_ratios(f"CPU time of the servers, us{how}", results, "servers_us", 1)


def run(asked: argparse.Namespace, ending: contextlib.ExitStack) -> None:
    home = pathlib.Path(tempfile.mkdtemp(prefix="covey-compare-"))
    ending.callback(shutil.rmtree, home, ignore_errors=True)
    stores: list[Store] = [COVEY, BASELINE] if asked.baseline else [COVEY]
    stores += chosen_peers(asked.peers)
    names = [x.name for x in stores]
    over_redis = asked.over == "redis"
    contestants = start_stores(asked, stores, home, ending)
    # The library with fewer clients than connections is what it was with one connection.
    plan = {x: names for x in CELLS if over_redis or x.clients >= asked.connections}
    print_summary(asked, compare(contestants, plan, asked.rounds))
    if over_redis and peers.Redis in stores:
        plan = {x: [COVEY.name, peers.Redis.name] for x in (COUNTER_CELL, PIPELINED_PUTS)}
        print_ratios("operations/s", compare(contestants, plan, asked.rounds), "per_s", 0)


def main() -> None:
    asked = arguments()
    if asked.bin:
        os.environ["COVEY_BIN"] = str(pathlib.Path(asked.bin).resolve())
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGALRM):
        signal.signal(number, end_by_signal)
    signal.alarm(asked.limit_s)
    try:
        with contextlib.ExitStack() as ending:
            run(asked, ending)
    except KeyboardInterrupt:
        sys.exit(130)
    except (AssertionError, RuntimeError, OSError, subprocess.SubprocessError) as failure:
        sys.exit(f"compare: {failure}")


if __name__ == "__main__":
    main()
