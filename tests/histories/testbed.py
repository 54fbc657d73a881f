"""A cluster with default settings and Redis ports, optionally on a private network."""

import asyncio
import contextlib
import functools
import itertools
import json
import random
import subprocess
from pathlib import Path
from time import monotonic
from typing import Any

import checkout  # noqa: F401
from history import POLICIES, Error, Event, History
from recording_client import Client, Endpoint
from tests.harness.bridge import Bridge, host_of
from tests.harness.cluster import (
    COVEY,
    KEYSPACES,
    PORT_POOL,
    PROMPT_STOP_SECONDS,
    Cluster,
    Node,
    use_small_log_files,
)

# In the order of POLICIES. With several partitions, a fault on any node is likely to hit a leader.
DATABASES: dict[str, Any] = {
    **KEYSPACES,
    "raft": {"policy": "linearizable", "partitions": 8},
    "hashed": {"policy": "linearizable", "partitions": 2, "transactions": True},
    "ordered": {"policy": "linearizable", "ordered": True},
}


class RedisNode(Node):
    stop_seconds = PROMPT_STOP_SECONDS

    def __init__(self, name: str, port: int, home: Path) -> None:
        super().__init__(name, port, home)
        self.redis = Endpoint(name, "127.0.0.1", PORT_POOL.take(), self.covey)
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


class IsolatedNode(RedisNode):
    """Has a network namespace of its own, attached to the bridge of the test's namespace."""

    def __init__(self, bridge: Bridge, name: str, port: int, home: Path) -> None:
        super().__init__(name, port, home)
        self.namespace = bridge.attach(name)
        self.redis.host, self.address = host_of(name), f"{host_of(name)}:{port}"

    def command(self, **replaced: Any) -> list[str]:
        listen = {"node.address": self.redis.host, "security.insecure": "true"}
        return self.namespace.enter + super().command(**listen, **replaced)


class Testbed(Cluster):
    node_type: Any = RedisNode

    def __init__(self, size: int, isolated: bool, keyspaces: Any = DATABASES) -> None:
        """`isolated`: this process runs under UNSHARE."""
        use_small_log_files()
        if isolated:
            self.bridge = Bridge()
            self.node_type = functools.partial(IsolatedNode, self.bridge)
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
