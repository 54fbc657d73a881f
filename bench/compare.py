#!/usr/bin/env python3
"""Compares covey with other stores on this machine, in one run, as ratios.

usage: bench/compare.py [--peers redis,redis-wait,dynomite,etcd] [--over redis]
                        [--connections 64] [--rounds 3] [--seconds 1]
                        [--policy linearizable] [--bin build/release]

Starts three covey nodes with default settings and each of the following stores. If a
store is not installed, prints the package that provides it.

  redis       one server that syncs its log before replying
  redis-wait  a primary and two replicas, all syncing; SET is followed by WAIT 1
  dynomite    three nodes, each backed by a syncing redis; DC_SAFE_QUORUM
  etcd        three members; gets are linearizable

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
from collections.abc import Callable, Iterator
from typing import Any, NoReturn, Protocol

import peers

HERE = pathlib.Path(__file__).resolve().parent
NODES = 3
WARM_UP_SECONDS = 1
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
        if self.pipelined > 1:
            return f"{self.clients // self.pipelined} connections, {self.pipelined} pipelined puts"
        what = {0: "puts", 100: "gets"}.get(self.reads, "half gets, half puts")
        return f"{self.clients} client{'s' if self.clients > 1 else ''}, {what}"


CELLS = [Cell(64, 0), Cell(64, 100), Cell(64, 50), Cell(1, 0), Cell(1, 100)]
COUNTER_CELL = Cell(64, 0, counter=True)
PIPELINED_CELL = Cell(48 * 16, 0, pipelined=16)
WORKLOADS = {0: "W", 50: "A", 100: "C"}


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


def covey_cluster(asked: argparse.Namespace, nodes: Any) -> Any:
    return nodes.Cluster(NODES, {"default": {"policy": asked.policy}})


def stop_cluster(cluster: Any) -> None:
    for node in cluster:
        if node.process:
            node.kill()
    cluster.close()


class Covey:
    """Three nodes, and covey-bench to load them."""

    name = "covey"
    promise = "two of three copies, on disk"

    def __init__(self, asked: argparse.Namespace, nodes: Any) -> None:
        self.asked = asked
        self.program = nodes.BIN / "covey-bench"
        self.cluster = covey_cluster(asked, nodes)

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
            *["--warm-up-s", WARM_UP_SECONDS, "--duration-s", self.asked.seconds],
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
    """Three nodes that clients of Redis ask, as they would another store."""

    name = Covey.name
    promise = f"{Covey.promise}; accessed through its Redis ports"

    def __init__(self, home: pathlib.Path, ports: Iterator[int], cluster: Any) -> None:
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
            "warm-up-s": WARM_UP_SECONDS,
            "seconds": seconds,
        }
        command = [self.program, *(f"{name}={value}" for name, value in options.items())]
        report = run_load(command, PATIENCE_SECONDS + seconds, (0,))
        if report["first_error"]:
            print(f"{self.name}: {report['first_error']}", file=sys.stderr)
        return Figures(**{x.name: report[x.name] for x in dataclasses.fields(Figures)})

    def fill(self) -> None:
        every_key_once = -1
        if self.load(Cell(64, every_key_once), PATIENCE_SECONDS).errors:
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


def compile_load(program: pathlib.Path) -> None:
    """Makes `program` of bench/peer_load."""
    includes = program.parent / "include"
    includes.mkdir()
    (includes / "covey").symlink_to(HERE.parent)
    sources = [*HERE.glob("peer_load/*.cpp"), HERE / "histogram.cpp", HERE / "cpu.cpp"]
    compiler = os.environ.get("CXX", "g++")
    subprocess.run(
        [compiler, "-std=c++17", "-O2", f"-I{includes}", "-o", program, *sources],
        env=os.environ | {"TMPDIR": str(program.parent)},
        check=True,
    )


def spread(ours: list[float], theirs: list[float]) -> str:
    """Of the ratios of the rounds."""
    ratios = sorted(a / b for a, b in zip(ours, theirs) if b)
    if not ratios:
        return "-"
    return f"{statistics.median(ratios):.2f} ({ratios[0]:.2f}-{ratios[-1]:.2f})"


Results = dict[Cell, dict[str, list[Figures]]]


def print_cell(cell: Cell, measured: dict[str, list[Figures]]) -> None:
    print(f"\n{cell}: medians\n")
    print(f"{'':12}{'op/s':>9}{'p50 ms':>9}{'p99 ms':>9}{'servers us':>12}{'load us':>9}")
    for name, rounds in measured.items():

        def median(field: str) -> float:
            return float(statistics.median(getattr(x, field) for x in rounds))

        errors = sum(x.errors for x in rounds)
        print(
            f"{name:12}{median('per_s'):9.0f}{median('p50_ms'):9.3f}{median('p99_ms'):9.2f}"
            f"{median('servers_us'):12.1f}{median('client_us'):9.1f}"
            f"{f'  {errors} errors' if errors else ''}",
            flush=True,
        )


def print_ratios(title: str, results: Results, field: str, digits: int) -> None:
    """A table for docs/reference/performance.md."""
    names = list(next(iter(results.values())))
    heads = [title, "covey", *(f"covey / {x}" for x in names[1:])]
    print(f"\n| {' | '.join(heads)} |")
    print("| --- " * len(heads) + "|")
    for cell, measured in results.items():
        columns = {name: [getattr(x, field) for x in rounds] for name, rounds in measured.items()}
        ours = columns.pop("covey")
        ratios = [spread(ours, theirs) for theirs in columns.values()]
        row = [str(cell), f"{statistics.median(ours):,.{digits}f}", *ratios]
        print(f"| {' | '.join(row)} |")


def compare(contestants: list[Contestant], cells: list[Cell], rounds: int) -> Results:
    results: Results = {}
    for cell in cells:
        results[cell] = {x.name: [] for x in contestants}
        for i in range(rounds):
            for x in contestants if i % 2 == 0 else reversed(contestants):
                results[cell][x.name].append(x.measure(cell))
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
    parser.add_argument("--policy", choices=["lww", "linearizable"], default="lww")
    parser.add_argument("--bin", help="folder of coveyd and covey-bench (or COVEY_BIN)")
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
    return asked


def end_by_signal(number: int, _: object) -> NoReturn:
    late = number == signal.SIGALRM
    sys.exit("compare: not done within --limit-s" if late else 128 + number)


def run(asked: argparse.Namespace, ending: contextlib.ExitStack) -> None:
    # Reads COVEY_BIN.
    import nodes

    over_redis = asked.over == "redis"
    needed = "coveyd" if over_redis else "covey-bench"
    if not (nodes.BIN / needed).exists():
        sys.exit(f"compare: no {needed} in {nodes.BIN}: build it (make everything)")
    home = pathlib.Path(tempfile.mkdtemp(prefix="covey-compare-"))
    ending.callback(shutil.rmtree, home, ignore_errors=True)
    ports: Iterator[int] = iter(nodes.PORT_POOL.take, None)
    chosen = [x(home, ports) for x in chosen_peers(asked.peers)]
    load = home / "peer_load"
    if chosen or over_redis:
        compile_load(load)

    def covey() -> Contestant:
        if over_redis:
            cluster = covey_cluster(asked, nodes)
            return LoadedPeer(asked, CoveyOverRedis(home, ports, cluster), load)
        return Covey(asked, nodes)

    starters: list[Callable[[], Contestant]] = [covey]
    starters += [lambda x=x: LoadedPeer(asked, x, load) for x in chosen]  # type: ignore
    contestants: list[Contestant] = []
    for make in starters:
        contestant = make()
        ending.callback(contestant.stop)
        contestant.start()
        contestant.fill()
        contestants.append(contestant)
        print(f"{contestant.name} acknowledges a put after: {contestant.promise}", flush=True)
    # The library with fewer clients than connections is what it was with one connection.
    cells = [x for x in CELLS if over_redis or x.clients >= asked.connections]
    results = compare(contestants, cells, asked.rounds)
    how = ", over Redis" if over_redis else ""
    print_ratios(f"operations/s{how}", results, "per_s", 0)
    print_ratios(f"CPU time of the servers, us{how}", results, "servers_us", 1)
    counting = [x for x in contestants if x.name in (Covey.name, peers.Redis.name)]
    if over_redis and len(counting) > 1:
        results = compare(counting, [COUNTER_CELL, PIPELINED_CELL], asked.rounds)
        print_ratios("operations/s", results, "per_s", 0)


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
