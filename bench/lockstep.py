"""A load on three nodes whose batch sizes hardly depend on the machine.

Requests share the cost of their batch, and batch sizes normally depend on how the processes are
scheduled. Here only one process runs at a time, until all of its threads wait. Each therefore
finds everything that the others have sent.
"""

import contextlib
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

import checkout  # noqa: F401
from tests.harness.cluster import BIN, PORT_POOL, Cluster
from tests.harness.resp import Connection, encode

CONNECTIONS = 48
PIPELINE = 16
KEYS = 2 * CONNECTIONS * PIPELINE
SMALL = 100
MAX_TURN_SECONDS = 0.2
MAX_LOAD_SECONDS = 300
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


def is_busy(pid: int) -> bool:
    """Whether a thread of the process is runnable, or waits for the disk."""
    for thread in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(OSError):
            stat = pathlib.Path(f"/proc/{pid}/task/{thread}/stat").read_bytes()
            if stat.rpartition(b") ")[2][:1] in (b"R", b"D"):
                return True
    return False


def pause(process: subprocess.Popen[bytes]) -> None:
    process.send_signal(signal.SIGSTOP)
    if process.returncode is None:
        os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)


def take_turns(processes: list[subprocess.Popen[bytes]], is_done: Callable[[], bool]) -> None:
    """The processes are paused before and afterwards."""
    deadline = time.monotonic() + MAX_LOAD_SECONDS
    while not is_done():
        for process in processes:
            process.send_signal(signal.SIGCONT)
            if time.monotonic() > deadline or process.returncode:
                sys.exit("a process has failed, or the load does not finish")
            end = time.monotonic() + MAX_TURN_SECONDS
            # One look can miss work that passes from one thread to another.
            while process.returncode is None and time.monotonic() < end:
                if not is_busy(process.pid) and not is_busy(process.pid):
                    break
            pause(process)


class LockstepCluster:
    """Start `cluster`, and then call `connect`."""

    def __init__(self, stack: contextlib.ExitStack, policy: str, workers: int) -> None:
        settings = SETTINGS | {"runtime.workers": workers}
        self.stack = stack
        self.cluster: Any = Cluster(3, {"default": {"policy": policy}}, settings)
        stack.callback(self.cluster.close)
        for node in self.cluster:
            node.knobs["redis.port"] = PORT_POOL.take()
        self.sockets: list[socket.socket] = []

    def connect(self) -> None:
        ports = [node.knobs["redis.port"] for node in self.cluster]
        for i in range(CONNECTIONS):
            x = self.stack.enter_context(Connection(ports[i % 3], 60))
            x.run(["CONFIG", "SET", "slowlog-log-slower-than", -1])
            # A linearizable keyspace may still be electing its leader.
            deadline = time.monotonic() + MAX_LOAD_SECONDS
            while x.run(["SET", "ready", 1]) != "+OK":
                if time.monotonic() > deadline:
                    sys.exit("the cluster accepts no writes")
            x.socket.setblocking(False)
            self.sockets.append(x.socket)

    def pause_nodes(self, stack: contextlib.ExitStack) -> list[subprocess.Popen[bytes]]:
        for node in self.cluster:
            stack.callback(node.thaw)
            pause(node.process)
        return [node.process for node in self.cluster]

    def send(self, request: str, size: int, depth: int, rounds: int) -> int:
        """In each round, every connection sends `depth` requests. Returns their number.

        Lower-case requests are those of the native API. Reads must follow their writes.
        """
        with contextlib.ExitStack() as stack:
            nodes = self.pause_nodes(stack)
            if request.islower():
                return self.send_native(nodes, request, rounds * CONNECTIONS)
            for i in range(rounds):
                self.send_round(nodes, request, size, range(i * depth, (i + 1) * depth))
        return rounds * depth * CONNECTIONS

    def send_round(
        self, nodes: list[subprocess.Popen[bytes]], command: str, size: int, numbers: range
    ) -> None:
        value = [b"v" * size] if command in ("SET", "LPUSH") else []
        prefix = b"key" if command in ("SET", "GET") else command.encode()
        for i, x in enumerate(self.sockets):
            keys = (b"%s:%d:%09d" % (prefix, size, (n * CONNECTIONS + i) % KEYS) for n in numbers)
            x.sendall(b"".join(encode(command, key, *value) for key in keys))
        lines = dict.fromkeys(self.sockets, len(numbers) * (2 if command == "GET" else 1))

        def has_all_replies() -> bool:
            for x in self.sockets:
                with contextlib.suppress(BlockingIOError):
                    replies = x.recv(1 << 16)
                    # Only errors and nil contain a minus sign.
                    if not replies or b"-" in replies:
                        sys.exit(f"wrong reply to {command}: {replies[:200]!r}")
                    lines[x] -= replies.count(b"\n")
            return not any(lines.values())

        take_turns(nodes, has_all_replies)

    def send_native(self, nodes: list[subprocess.Popen[bytes]], request: str, keys: int) -> int:
        load = ["--load", "--duration-s", "0"] if request == "put" else ["--duration-s", "2"]
        command = [str(BIN / "covey-bench"), "--json", "--node", self.cluster.addresses(), *load]
        command += ["--keys", str(keys), "--clients", str(CONNECTIONS), "--warm-up-s", "0"]
        command += ["--workload", "C", "--distribution", "uniform", "--consistency", "QUORUM"]
        client = subprocess.Popen([*command, "--timeout-ms", "60000"], stdout=subprocess.PIPE)
        self.stack.callback(client.kill)
        take_turns([client, *nodes], lambda: client.poll() == 0)
        report = json.loads(client.communicate()[0])
        phase = report["run"] or report["load"]
        if phase["error_count"]:
            sys.exit(f"native requests failed: {phase['errors']}")
        return int(phase["latency_ms"]["all"]["count"])
