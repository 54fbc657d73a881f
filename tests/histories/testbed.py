"""A cluster with default settings and Redis ports, optionally on a private network."""

import asyncio
import contextlib
import itertools
import json
import os
import random
import subprocess
from pathlib import Path
from time import monotonic
from typing import Any

import checkout  # noqa: F401
from history import POLICIES, Error, Event, History
from recording_client import Client, Endpoint
from tests.harness.clocks import fake_clock, set_clock_offset
from tests.harness.cluster import (
    COVEY,
    KEYSPACES,
    PORT_POOL,
    PROMPT_STOP_SECONDS,
    Cluster,
    Node,
    use_small_log_files,
)

UNSHARE = ["unshare", "--net"] + ([] if os.geteuid() == 0 else ["--map-root-user"])
# In the order of POLICIES. With several partitions, a fault on any node is likely to hit a leader.
DATABASES: dict[str, Any] = {
    **KEYSPACES,
    "raft": {"policy": "linearizable", "partitions": 8},
    "hashed": {"policy": "linearizable", "partitions": 2, "transactions": True},
    "ordered": {"policy": "linearizable", "ordered": True},
}


def can_isolate() -> bool:
    probe = [*UNSHARE, "ip", "link", "add", "name", "hub", "type", "bridge"]
    return subprocess.run(probe, capture_output=True).returncode == 0


def ip(*lines: str, pid: int = os.getpid()) -> None:
    """Runs `ip` commands in the network namespace of a process."""
    command = ["nsenter", "--net", f"--target={pid}", "ip", "-batch", "-"]
    subprocess.run(command, input="\n".join(lines) + "\n", text=True, check=True)


class RedisNode(Node):
    stop_seconds = PROMPT_STOP_SECONDS

    def __init__(self, name: str, port: int, home: Path) -> None:
        super().__init__(name, port, home)
        self.redis = Endpoint(name, "127.0.0.1", PORT_POOL.take(), self.covey)
        self.clock = home / f"{name}.clock"
        # It serves the keyspace "cache", which only some testbeds have.
        self.memcached_port = PORT_POOL.take()

    def command(self, **replaced: Any) -> list[str]:
        redis = {"redis.port": self.redis.port, "redis.databases": json.dumps([*DATABASES])}
        memcached = {"memcached.port": self.memcached_port, "memcached.keyspace": "cache"}
        return super().command(**redis, **memcached, **replaced)

    async def covey(self, *arguments: str) -> str:
        """The command's stdout, or an Error."""
        process = await asyncio.create_subprocess_exec(
            *(COVEY, "--node", self.address, *arguments),
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )
        try:
            out, err = await process.communicate()
        finally:
            if process.returncode is None:
                with contextlib.suppress(ProcessLookupError):
                    process.kill()
                await process.wait()
        return Error(f"EXIT{process.returncode} {err!r}") if process.returncode else out.decode()

    async def set_clock(self, offset: str) -> None:
        """The first call restarts the node under libfaketime."""
        set_clock_offset(self.clock, offset)
        if not self.environment:
            self.environment = fake_clock(self.clock) | {"FAKETIME_CACHE_DURATION": "1"}
            # Reading the file at each call is too slow for a node under load.
            del self.environment["FAKETIME_NO_CACHE"]
            await asyncio.to_thread(self.terminate)
            self.start()


class IsolatedNode(RedisNode):
    """Has a network namespace of its own, attached to the bridge of the test's namespace."""

    def __init__(self, name: str, port: int, home: Path) -> None:
        super().__init__(name, port, home)
        # Keeps the namespace while the node is down; exits when its stdin closes.
        self.holder = subprocess.Popen(
            ["unshare", "--net", "sh", "-c", "echo; exec cat"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        assert self.holder.stdout and self.holder.stdout.readline()
        pid, host = self.holder.pid, f"192.0.2.{name[1:]}"
        ip(f"link add name {name} type veth peer name eth0 netns {pid}")
        ip(f"link set dev {name} master hub up")
        ip(f"addr add {host}/24 dev eth0", "link set eth0 up", "link set lo up", pid=pid)
        self.redis.host, self.address = host, f"{host}:{port}"

    def command(self, **replaced: Any) -> list[str]:
        listen = {"node.address": self.redis.host, "security.insecure": "true"}
        enter = ["nsenter", "--net", f"--target={self.holder.pid}"]
        return enter + super().command(**listen, **replaced)

    def block(self, peer: RedisNode) -> None:
        """Silently drops packets to a peer, by sending them to an unused hardware address."""
        nowhere = "02:00:00:00:00:00"
        ip(f"neigh replace {peer.redis.host} lladdr {nowhere} dev eth0", pid=self.holder.pid)

    def unblock(self, peer: RedisNode) -> None:
        ip(f"neigh del {peer.redis.host} dev eth0", pid=self.holder.pid)


class Testbed(Cluster):
    def __init__(self, size: int, isolated: bool, keyspaces: Any = DATABASES) -> None:
        """`isolated`: this process runs under UNSHARE."""
        use_small_log_files()
        if isolated:
            ip("link add name hub address 02:00:00:00:00:fe type bridge")
            ip("addr add 192.0.2.254/24 dev hub", "link set hub up", "link set lo up")
        self.node_type = IsolatedNode if isolated else RedisNode
        super().__init__(size, keyspaces)
        # The nodes that new clients connect to.
        self.members = list(self)
        self.events: list[Event] = []

    def shuffled(self) -> list[Any]:
        return random.sample(self.members, len(self.members))

    def note(self, event: str) -> None:
        self.events.append((monotonic(), event))

    async def serves(self, *nodes: RedisNode) -> None:
        """Waits until a read-modify-write succeeds through each node, under each policy."""
        for node, policy in itertools.product(nodes, POLICIES):
            await Client(node.redis, History("", policy, "ready")).insist("INCR")

    async def admin(self, *arguments: str) -> bytes:
        outcome = await asyncio.to_thread(self.covey, *arguments, via=self.members[0].name)
        if outcome.code != 0:
            raise AssertionError(f"covey {' '.join(arguments)}: {outcome.err}")
        return outcome.out
