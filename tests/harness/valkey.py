"""Valkey 9 as one server or as a cluster, for comparisons with covey."""

import subprocess
import tempfile
import unittest
from collections.abc import Callable

from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.node import is_listening
from tests.harness.redis_servers import VALKEY
from tests.harness.resp import Connection

WAIT_SECONDS = 60
SLOTS = 16384
# A method of unittest.TestCase, such as addCleanup.
AddCleanup = Callable[..., None]

needs_valkey = unittest.skipUnless(VALKEY.exists(), "needs Valkey: make redis-servers")


def start_valkey(add_cleanup: AddCleanup, *options: str, program: object = VALKEY) -> int:
    """Returns the port of a new server."""
    port = int(PORT_POOL.take())
    home = tempfile.TemporaryDirectory(prefix="covey-valkey-")
    add_cleanup(home.cleanup)
    command = [str(program), "--port", str(port), "--bind", "127.0.0.1", "--dir", home.name]
    process = subprocess.Popen(
        ["setpriv", "--pdeathsig", "KILL", *command, "--save", "", *options],
        stdout=subprocess.DEVNULL,
    )
    add_cleanup(process.wait, WAIT_SECONDS)
    add_cleanup(process.kill)
    wait_until(lambda: is_listening(port), WAIT_SECONDS, "the server listens")
    return port


def start_valkey_cluster(add_cleanup: AddCleanup, size: int = 3) -> list[int]:
    """Returns the ports of the masters, once each knows all slots."""
    buses = [int(PORT_POOL.take()) for _ in range(size)]
    ports = [
        start_valkey(add_cleanup, "--cluster-enabled", "yes", "--cluster-port", str(bus))
        for bus in buses
    ]
    for i, port in enumerate(ports):
        with Connection(port) as master:
            master.run(["CLUSTER", "ADDSLOTSRANGE", SLOTS * i // size, SLOTS * (i + 1) // size - 1])
            for other, bus in zip(ports[:i], buses):
                master.run(["CLUSTER", "MEET", "127.0.0.1", other, bus])
    for port in ports:
        with Connection(port) as master:
            wait_until(
                lambda: b"cluster_state:ok" in master.run(["CLUSTER", "INFO"]),
                WAIT_SECONDS,
                "the cluster has formed",
            )
    return ports
