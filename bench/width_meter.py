"""The servers of bench/width.py, and how the CPU time of an operation is measured."""

import contextlib
import dataclasses
import hashlib
import pathlib
import re
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable

import checkout  # noqa: F401
import peers
from tests.harness.node import PORT_POOL
from tests.harness.programs import COVEYD, START_SECONDS
from width_cases import Case

PASSWORD = "secret"
REPLY_SECONDS = 300
# A measurement ends early after this many operations, or bytes of requests.
MAX_OPERATIONS, MAX_BYTES = 20_000, 48 << 20
# The most operations in flight.
DEPTH = 100
# A node that has written less during a measurement has nothing to write out afterwards.
WRITE_OUT_BYTES = 30_000
# By this time after a write, a node has begun to write it out.
WRITE_OUT_SECONDS = 5.6

# Runs the operations with these numbers, and returns the bytes sent.
Batch = Callable[[range], int]


@dataclasses.dataclass(frozen=True)
class Pace:
    # An operation is repeated until the server has spent this much CPU time.
    cpu_seconds: float
    # Whether a measurement includes the work after the replies.
    awaits_later_work: bool
    # How long a node is watched to learn its idle cost.
    idle_seconds: float


THOROUGH, QUICK = Pace(0.25, True, 6), Pace(0.03, False, 1)


class ErrorReply(RuntimeError):
    """A server has refused a request. Its connection is still usable."""


@dataclasses.dataclass(frozen=True)
class Cost:
    # CPU time for each operation, including the work after the replies.
    micros: float
    operations: int
    # The share of `micros` that came after the last reply.
    later: float
    # For each operation.
    written_bytes: int

    def __str__(self) -> str:
        return f"{self.later:6.0%} {self.written_bytes:11,}"


@dataclasses.dataclass(frozen=True)
class Row:
    case: Case
    # CPU time in µs for each operation. covey's is infinite if the case has failed.
    ours: float
    peer: float
    notes: str

    @classmethod
    def failed(cls, case: Case, error: ErrorReply) -> "Row":
        return cls(case, float("inf"), 1, str(error))

    @property
    def has_failed(self) -> bool:
        return self.ours == float("inf")

    @property
    def ratio(self) -> float:
        return self.ours / self.peer

    @property
    def is_over_budget(self) -> bool:
        return self.ratio > self.case.budget


def receive(link: socket.socket) -> bytes:
    if not (data := link.recv(1 << 20)):
        raise ConnectionError("the server has closed the connection")
    return data


def exchange(link: socket.socket, requests: bytes, end: bytes) -> None:
    """Reads until `end`. Raises ErrorReply for a Redis or Memcached error among the first 20 KB."""
    link.sendall(requests)
    replies = bytearray()
    while not replies.endswith(end):
        replies += receive(link)
    if error := re.search(rb"(?m)^(-[A-Z]{3}|[A-Z_]*ERROR)[^\r]*", replies[:20_000]):
        raise ErrorReply(error[0].decode(errors="replace"))


class Server:
    """A process in a temporary folder, which serves 127.0.0.1 until `stack` closes."""

    def __init__(self, stack: contextlib.ExitStack, command: list[str], is_redis: bool,
                 pace: Pace) -> None:
        """`command` may have {port} and {native}. `is_redis` is about the protocol of {port}."""
        self.is_covey, self.is_redis, self.pace = command[0] == COVEYD, is_redis, pace
        self.home = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.port, self.native_port = PORT_POOL.take(), PORT_POOL.take()
        # CPU seconds for each second without requests.
        self.idle_share = 0.0
        # The CPU seconds of each thread that has been seen, by its folder in /proc.
        self.threads: dict[pathlib.Path, float] = {}
        digest = hashlib.sha256(PASSWORD.encode()).hexdigest()
        (self.home / "users").write_text(f"default {digest}\n")
        (self.home / "redis-server").symlink_to(peers.redis_program())
        options = [x.format(port=self.port, native=self.native_port) for x in command[1:]]
        with open(self.home / "log", "wb") as log:
            self.process = stack.enter_context(subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", command[0], *options],
                cwd=self.home, stdin=subprocess.DEVNULL, stdout=log, stderr=log))
        stack.callback(self.process.kill)
        self.link = stack.enter_context(self.connect_once_started(command[0]))

    def connect_once_started(self, program: str) -> socket.socket:
        deadline = time.monotonic() + START_SECONDS
        while self.process.poll() is None and time.monotonic() < deadline:
            time.sleep(1)
            with contextlib.suppress(ConnectionError):
                return self.connect()
        log = (self.home / "log").read_text(errors="replace")
        raise RuntimeError(f"{program} does not serve:\n{log[-1000:]}")

    def connect(self) -> socket.socket:
        link = socket.create_connection(("127.0.0.1", self.port), REPLY_SECONDS)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if self.is_redis:
            exchange(link, f"AUTH {PASSWORD}\r\n".encode(), b"\r\n")
        return link

    def cpu_seconds(self, name: str = "") -> float:
        """Of the running threads with `name` in theirs, or else of all, even if they have ended."""
        named = 0.0
        for task in pathlib.Path(f"/proc/{self.process.pid}/task").iterdir():
            with contextlib.suppress(OSError):
                self.threads[task] = int((task / "schedstat").read_text().split()[0]) / 1e9
                if name and name in (task / "comm").read_text():
                    named += self.threads[task]
        return named if name else sum(self.threads.values())

    def work_seconds(self) -> float:
        """A clock of the CPU time beyond the idle cost. Only its differences have a meaning."""
        return self.cpu_seconds() - self.idle_share * time.monotonic()

    def written_bytes(self) -> int:
        return int(pathlib.Path(f"/proc/{self.process.pid}/io").read_text().split()[3])

    def settle(self, since: float | None = None, quiet_seconds: float = 0.004) -> None:
        """Waits for the write-out of what was sent at `since`, or now, and for the work to end."""
        elapsed = time.monotonic() - since if since else 0
        time.sleep(max(WRITE_OUT_SECONDS - elapsed, 0))
        for _ in range(120):
            before = self.work_seconds()
            time.sleep(0.4)
            if self.work_seconds() - before < quiet_seconds:
                break

    def learn_idle_cost(self) -> None:
        # The idle cost still counts as work here, so more work passes for quiet.
        self.settle(quiet_seconds=0.016)
        start, before = time.monotonic(), self.cpu_seconds()
        time.sleep(self.pace.idle_seconds)
        self.idle_share = (self.cpu_seconds() - before) / (time.monotonic() - start)


def measure(server: Server, batch: Batch, first: int, most: int = MAX_OPERATIONS,
            defers_work: bool = False) -> Cost:
    """Runs operations from the number `first` on. The last batch can exceed `most`.

    With `defers_work`, it waits for a node's later work even if the node has written little.
    """
    start, before, written = time.monotonic(), server.work_seconds(), server.written_bytes()
    count, sent = 1, batch(range(first, first + 1))
    spent = server.work_seconds() - before
    while count < most and spent < server.pace.cpu_seconds and sent < MAX_BYTES:
        # A batch has at most 20 ms of work and 2 MB of requests.
        depth = max(1, min(DEPTH, int(0.02 * count / max(spent, 1e-6)), (2 << 20) * count // sent))
        # Reading the clock takes longer than a batch of cheap operations.
        for _ in range(max(1, min(16, count // DEPTH))):
            sent += batch(range(first + count, first + count + depth))
            count += depth
        spent = server.work_seconds() - before
    has_later_work = defers_work or server.written_bytes() - written > WRITE_OUT_BYTES
    if server.is_covey and server.pace.awaits_later_work and has_later_work:
        server.settle(since=start)
    total = max(server.work_seconds() - before, spent, 1e-6)
    written = server.written_bytes() - written
    return Cost(total / count * 1e6, count, 1 - spent / total, written // count)


def numbered(cases: list[Case]) -> list[tuple[int, Case]]:
    """Each case with the number of its first operation, so that #i never repeats."""
    return [(10**6 * i, x) for i, x in enumerate(cases, start=1)]
