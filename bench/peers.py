"""Other stores on this machine, for the comparisons: how each is started and stopped.

All listen on 127.0.0.1 only, keep their data in a folder that they are given, and end
with the process that started them.
"""

import http.client
import json
import pathlib
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator

import checkout  # noqa: F401
from tests.harness.resp import Connection

START_SECONDS = 30
STOP_SECONDS = 10
COPIES = 3


def wait_until(condition: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + START_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise RuntimeError(f"timed out after {START_SECONDS} s waiting until {what}")
        time.sleep(0.05)


def redis_program() -> str:
    """Debian's redis-check-rdb is the server under another name, and comes without a service."""
    return shutil.which("redis-server") or shutil.which("redis-check-rdb") or "redis-server"


def ask_redis(port: int, *words: str) -> str:
    """The reply to a command as text; empty while the server does not respond."""
    try:
        with Connection(port, seconds=1) as connection:
            reply = connection.run(words)
    except OSError:
        return ""
    return reply.decode(errors="replace") if isinstance(reply, bytes) else str(reply)


def redis_version_line() -> str:
    command = ["redis-server", "--version"]
    return subprocess.check_output(command, executable=redis_program(), text=True)


class Peer:
    """Processes of another store."""

    name: str
    # What it promises when it answers a put.
    promise: str
    # Programs that it needs, and where they come from.
    programs: dict[str, str]
    protocol = "redis"
    # That must have a put before it counts, by the command WAIT.
    replicas = 0
    # The server that `start_redis` runs, and at what growth it rewrites its file; 0 is never.
    program = redis_program()
    rewrite_percentage = 0

    def __init__(self, home: pathlib.Path, ports: Iterator[int]) -> None:
        self.home = home / self.name
        self.home.mkdir()
        self.free_ports = ports
        self.processes: list[subprocess.Popen[bytes]] = []
        # Where clients ask.
        self.ports: list[int] = []

    @classmethod
    def missing(cls) -> list[str]:
        """Where the programs come from that are not installed."""
        return sorted({x for name, x in cls.programs.items() if not shutil.which(name)})

    def start(self) -> None:
        raise NotImplementedError

    def spawn(self, name: str, *command: object) -> None:
        with open(self.home / f"{name}.log", "ab") as log:
            process = subprocess.Popen(
                # Whatever ends this program, ends the servers; Ctrl-C reaches it alone.
                ["setpriv", "--pdeathsig", "KILL", *map(str, command)],
                cwd=self.home,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        self.processes.append(process)

    def wait_until(self, condition: Callable[[], bool]) -> None:
        """Waits until it is ready; fails with its logs if it ends or is not in time."""
        try:
            wait_until(lambda: self.has_ended() or condition(), f"{self.name} is ready")
            if self.has_ended():
                raise RuntimeError(f"{self.name} exited unexpectedly")
        except RuntimeError as failure:
            tails = [x.read_text(errors="replace")[-1000:] for x in self.home.glob("*.log")]
            raise RuntimeError("\n".join([str(failure), *tails])) from None

    def has_ended(self) -> bool:
        return any(process.poll() is not None for process in self.processes)

    def stop(self) -> None:
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            try:
                process.wait(STOP_SECONDS)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()

    def start_redis(self, *options: object) -> int:
        """One server that syncs its log before it answers; returns its port."""
        port = next(self.free_ports)
        folder = self.home / f"redis-{port}"
        folder.mkdir()
        program = folder / "redis-server"
        program.symlink_to(self.program)
        self.spawn(
            folder.name,
            *[program, "--port", port, "--bind", "127.0.0.1", "--dir", folder],
            *["--save", "", "--appendonly", "yes", "--appendfsync", "always"],
            *["--auto-aof-rewrite-percentage", self.rewrite_percentage, *options],
        )
        self.wait_until(lambda: ask_redis(port, "PING").startswith("+PONG"))
        return port


class Redis(Peer):
    name = "redis"
    promise = "one copy, on disk"
    programs = {redis_program(): "redis-tools"}

    def start(self) -> None:
        self.ports = [self.start_redis()]


class ReplicatedRedis(Peer):
    name = "redis-wait"
    promise = "two of three copies, on disk (WAIT 1)"
    programs = Redis.programs
    replicas = 1

    def start(self) -> None:
        primary = self.start_redis("--repl-diskless-sync-delay", 0)
        for _ in range(COPIES - 1):
            self.start_redis("--replicaof", "127.0.0.1", primary)
        self.wait_until(
            lambda: ask_redis(primary, "INFO", "replication").count("state=online") == COPIES - 1
        )
        self.ports = [primary]


class Dynomite(Peer):
    name = "dynomite"
    promise = "two of three copies, on disk (DC_SAFE_QUORUM)"
    programs = Redis.programs | {
        "dynomite": "github.com/Netflix/dynomite, which Debian 12 does not ship",
    }

    def start(self) -> None:
        # Three racks, each with all keys.
        nodes = [(next(self.free_ports), next(self.free_ports)) for _ in range(COPIES)]
        seeds = [f"127.0.0.1:{port}:rack{i}:dc:0" for i, (port, _) in enumerate(nodes)]
        for i, (peer_port, client_port) in enumerate(nodes):
            knobs = {
                "datacenter": "dc",
                "rack": f"rack{i}",
                "dyn_listen": f"127.0.0.1:{peer_port}",
                "dyn_seeds": [x for x in seeds if x != seeds[i]],
                "dyn_seed_provider": "simple_provider",
                "listen": f"127.0.0.1:{client_port}",
                "servers": [f"127.0.0.1:{self.start_redis()}:1"],
                "stats_listen": f"127.0.0.1:{next(self.free_ports)}",
                "tokens": "0",
                "secure_server_option": "none",
                "data_store": 0,
                "read_consistency": "DC_SAFE_QUORUM",
                "write_consistency": "DC_SAFE_QUORUM",
            }
            # JSON is YAML, but for the way its parser wants to read lists.
            lines = ["dyn_o_mite:"]
            for name, value in knobs.items():
                if isinstance(value, list):
                    lines += [f"  {name}:", *(f"  - {x}" for x in value)]
                else:
                    lines.append(f"  {name}: {value}")
            config = self.home / f"{i}.yml"
            config.write_text("\n".join(lines) + "\n")
            self.spawn(f"dynomite-{i}", "dynomite", "--conf-file", config)
        self.ports = [port for _, port in nodes]
        for port in self.ports:
            self.wait_until(lambda: ask_redis(port, "SET", "ready", "1").startswith("+OK"))


class Etcd(Peer):
    name = "etcd"
    promise = "two of three copies, on disk; linearizable"
    programs = {"etcd": "etcd-server"}
    protocol = "etcd"

    def start(self) -> None:
        members = [(next(self.free_ports), next(self.free_ports)) for _ in range(COPIES)]
        url = "http://127.0.0.1:{}".format
        cluster = ",".join(f"m{i}={url(peer)}" for i, (_, peer) in enumerate(members))
        for i, (client, peer) in enumerate(members):
            self.spawn(
                f"m{i}",
                *["etcd", "--name", f"m{i}", "--data-dir", self.home / f"m{i}"],
                *["--listen-client-urls", url(client), "--advertise-client-urls", url(client)],
                *["--listen-peer-urls", url(peer), "--initial-advertise-peer-urls", url(peer)],
                *["--initial-cluster", cluster, "--initial-cluster-state", "new"],
                *["--log-level", "error", "--logger", "zap"],
            )
        self.ports = [client for client, _ in members]
        for port in self.ports:
            self.wait_until(lambda: self.is_healthy(port))

    @staticmethod
    def is_healthy(port: int) -> bool:
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=1)
        try:
            connection.request("GET", "/health")
            return bool(json.load(connection.getresponse())["health"] == "true")
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()


class Kvrocks(Peer):
    name = "kvrocks"
    promise = "one copy, on disk"
    programs = {"kvrocks": "kvrocks from conda-forge"}

    def start(self) -> None:
        port = next(self.free_ports)
        self.spawn(
            self.name,
            *["kvrocks", "--bind", "127.0.0.1", "--port", port, "--dir", self.home],
            *["--log-dir", "stdout", "--rocksdb.write_options.sync", "yes"],
        )
        self.wait_until(lambda: ask_redis(port, "PING").startswith("+PONG"))
        self.ports = [port]


PEERS: list[type[Peer]] = [Redis, ReplicatedRedis, Dynomite, Etcd, Kvrocks]
