"""Nodes that run with bench/counts_shim.c, for the scripts that count their work."""

import contextlib
import mmap
import os
import pathlib
import re
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any, NoReturn

import checkout  # noqa: F401
from tests.harness.cluster import BIN, PORT_POOL, Cluster
from tests.harness.resp import Connection

SHIM = BIN / "libcovey_counts_shim.so"
# The words that a node shares with this script, in the order of the shim's enum.
COUNTS = "syscalls peer_sends syncs commits messages clock_reads peer_bytes log_bytes".split()
SLOW_SINCE, HOLDS_SYNCS, AWAITS_SYNC, SYNC_DELAY_US = range(len(COUNTS), len(COUNTS) + 4)
CLIENT_PORTS = "redis.port", "dynamodb.port", "memcached.port", "http.port"
PATIENCE_SECONDS = 300
# Lanes open, and leadership moves to the preferred replica.
SETTLING_SECONDS = 5
# Avoids work that depends on elapsed time: polling, hedged reads, hints, repair, checkpoints and
# the counting of usage.
SETTINGS = {
    "runtime.idle-poll-us": 0,
    "links.read-patience-ms": 60000,
    "hints.write-patience-ms": 60000,
    "repair.interval-s": 86400,
    "storage.checkpoint-interval-s": 3600,
    "storage.count-rows-per-s": 0,
    "redis.cluster": "false",
}
CALLGRIND = ["valgrind", "-q", "--tool=callgrind", "--instr-atstart=no"]
SIMULATED_CACHES = ["--cache-sim=yes", "--I1=32768,8,64", "--D1=32768,8,64", "--LL=524288,8,64"]
# Valgrind would count the string instructions of memset and memcpy once per byte.
TUNABLES = ":".join(f"glibc.cpu.x86_rep_{x}_threshold=0x40000000" for x in ("stosb", "movsb"))


def fail(why: str) -> NoReturn:
    print(f"{pathlib.Path(sys.argv[0]).stem}: {why}", file=sys.stderr)
    sys.exit(2)


def attempts(what: str) -> Iterator[int]:
    deadline = time.monotonic() + PATIENCE_SECONDS
    number = 0
    while time.monotonic() < deadline:
        yield number
        number += 1
    fail(f"timed out waiting until {what}")


class CountedNode:
    def __init__(
        self, stack: contextlib.ExitStack, node: Any, program: pathlib.Path, ramp_seconds: int = 0
    ) -> None:
        """With `ramp_seconds`, slow clocks almost stop after that time, so no timer fires."""
        self.node = node
        self.port: int = node.knobs.get("redis.port") or PORT_POOL.take()
        words, gate = node.data.with_suffix(".counts"), node.data.with_suffix(".gate")
        words.write_bytes(bytes(8 * (SYNC_DELAY_US + 1)))
        with open(words, "r+b") as file:
            self.shared = memoryview(mmap.mmap(file.fileno(), 0)).cast("q")
        os.mkfifo(gate)
        self.gate = stack.enter_context(open(gate, "r+b", buffering=0))
        node.knobs["redis.port"] = self.port
        ports = [str(node.knobs[x]) for x in CLIENT_PORTS if x in node.knobs]
        node.environment = {
            "LD_PRELOAD": str(SHIM),
            "COUNTS_FILE": str(words),
            "COUNTS_GATE": str(gate),
            "COUNTS_CLIENT_PORTS": " ".join(ports),
            "COUNTS_RAMP_SECONDS": str(ramp_seconds),
            "GLIBC_TUNABLES": TUNABLES,
        }
        node.command = [program, *node.command()[1:]].copy
        stack.callback(lambda: node.process and node.kill())

    def use_callgrind(self, *options: str) -> None:
        output = f"--callgrind-out-file={self.node.data}.profile"
        self.node.command = [*CALLGRIND, *options, output, *self.node.command()].copy

    def accepts_writes(self) -> bool:
        if self.node.process.poll() is not None:
            fail(f"a node has exited:\n{self.node.log_text()[-1000:]}")
        with contextlib.suppress(OSError), Connection(self.port, 10) as connection:
            return bool(connection.run(["SET", "ready", 1]) == "+OK")
        return False

    def of_threads(self, name: str) -> Iterator[bytes]:
        folder = f"/proc/{self.node.process.pid}/task"
        for thread in os.listdir(folder):
            with contextlib.suppress(OSError), open(f"{folder}/{thread}/{name}", "rb", 0) as file:
                yield file.read()

    def is_busy(self) -> bool:
        return any(x.rpartition(b") ")[2][:1] in (b"R", b"D") for x in self.of_threads("stat"))

    def sleeps(self) -> int:
        status = b"".join(self.of_threads("status"))
        return sum(map(int, re.findall(rb"\nvoluntary_ctxt_switches:\s+(\d+)", status)))

    def pause(self) -> None:
        self.node.signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.node.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def resume(self) -> None:
        self.node.thaw()

    def finish_sync(self) -> None:
        self.shared[AWAITS_SYNC] = 0
        self.gate.write(b"x")

    def tell_callgrind(self, *words: str) -> None:
        # `run` kills vgdb if this script is interrupted. A traced node could not be reaped.
        command = ["vgdb", f"--pid={self.node.process.pid}", *words]
        if subprocess.run(command, capture_output=True, timeout=PATIENCE_SECONDS).returncode:
            fail("vgdb cannot reach a node")

    def profiles(self) -> list[pathlib.Path]:
        return list(self.node.data.parent.glob(f"{self.node.name}.profile.*"))


def settle(nodes: list[CountedNode]) -> None:
    """Waits until no thread can run. One look can miss work that passes between threads."""
    for i in attempts("the nodes are idle"):
        if not any(x.is_busy() for x in nodes * 2):
            return
        time.sleep(min(0.001 * (i + 1), 0.05))


def require_shim() -> None:
    if not SHIM.exists():
        fail(f"{SHIM} is missing: build it (make everything)")


def start_all(nodes: list[CountedNode]) -> None:
    for x in nodes:
        x.node.start()
    for _ in attempts("the nodes form a cluster"):
        if all(x.accepts_writes() for x in nodes):
            break
        time.sleep(0.3)
    time.sleep(SETTLING_SECONDS)


def start_cluster(
    stack: contextlib.ExitStack,
    program: pathlib.Path,
    policy: str,
    workers: int,
    valgrind: bool,
    size: int = 3,
) -> list[CountedNode]:
    """The clocks of the nodes run slowly afterwards."""
    settings = SETTINGS | {"runtime.workers": workers}
    cluster = Cluster(size, {"default": {"policy": policy}}, settings)
    stack.callback(cluster.close)
    nodes = [CountedNode(stack, x, program) for x in cluster]
    start_all(nodes)
    if valgrind:
        # A node that has just found the others restarts itself, where Valgrind cannot follow.
        cluster.terminate_all()
        for x in nodes:
            x.use_callgrind(*SIMULATED_CACHES)
        start_all(nodes)
    now = time.monotonic_ns()
    for x in nodes:
        x.shared[SLOW_SINCE] = now
    return nodes


def read_profile(path: pathlib.Path) -> tuple[int, int]:
    """Instructions and cache misses, without those of the shim."""
    instructions = misses = 0
    names: dict[str, str] = {}
    is_shim = is_call = False
    for line in path.read_text().splitlines():
        if found := re.match(r"(c?)ob=(\(\d+\))(.*)", line):
            name = names.setdefault(found[2], found[3])
            is_shim = is_shim if found[1] else name.endswith(SHIM.name)
        elif line and line[0] in "0123456789+-*" and not is_shim and not is_call:
            events = [int(x) for x in line.split()[1:]]
            instructions += sum(events[:1])
            misses += sum(events[6:9])
        is_call = line.startswith("calls=")
    return instructions, misses
