"""Places that are far apart: network namespaces, and lines between them that are slow and lose
packets.

A line is two virtual switches with a `wirefilter` between them (Debian's vde2), since not every
kernel has netem. All of it ends with this process: a namespace lives as long as its holder, and
switches and filters end with their standard input.
"""

import ctypes
import itertools
import os
import pathlib
import shutil
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.harness.injectors import Fault
from tests.harness.namespace import WITH_US, Namespace
from tests.harness.programs import wait_until

TUN = pathlib.Path("/dev/net/tun")
REACTION_SECONDS = 20
LOSS_PERCENT = 0.5
# Of the one-way delay, in milliseconds.
JITTER_MS = 3
CLONE_NEWNET = 0x40000000


def why_not() -> str:
    """Why this machine cannot have such places; empty if it can."""
    if os.geteuid() != 0:
        return "network namespaces need root"
    if not TUN.exists():
        return f"there is no {TUN}"
    missing = [x for x in ("wirefilter", "vde_switch", "ip") if not shutil.which(x)]
    if missing:
        return f"{' and '.join(missing)} cannot be found: install vde2 and iproute2"
    made = subprocess.run(["unshare", "--net", "true"], capture_output=True, check=False)
    return made.stderr.decode().strip()


class Place(Namespace):
    """A network of its own, with the addresses 10.77.NUMBER.x."""

    def __init__(self, name: str, number: int, hosts: int) -> None:
        super().__init__()
        self.name = name
        self.number = number
        self.ip(*(f"address add {self.address(x)}/32 dev lo" for x in range(1, hosts + 1)))

    def address(self, host: int) -> str:
        return f"10.77.{self.number}.{host}"

    def inside(self, *command: Any) -> list[str]:
        """`command`, to be run in this place.

        In a session of its own: Linux shares the processor among sessions, and one that has no
        more than a shell's share for all nodes is slower than any line.
        """
        return ["setsid", *self.enter, *map(str, command)]

    def socket(self) -> socket.socket:
        """A new TCP socket in this network. Only a temporary thread enters the namespace."""

        def create() -> socket.socket:
            with open(self.path, "rb") as namespace:
                if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
                    raise OSError(ctypes.get_errno(), f"cannot enter the network of {self.name}")
            return socket.socket()

        with ThreadPoolExecutor(1) as thread:
            return thread.submit(create).result()


class Line:
    """What connects two places; delays are one way."""

    def __init__(self, ends: tuple[Place, Place], delay_ms: int, home: pathlib.Path) -> None:
        self.ends = ends
        self.delay_ms = delay_ms
        self.processes: list[subprocess.Popen[bytes]] = []
        sockets = [home / f"line-{x.name}-{y.name}" for x, y in (ends, ends[::-1])]
        for place, other, switch in zip(ends, ends[::-1], sockets):
            device = f"to-{other.name}"
            self.start(place.inside("vde_switch", "-s", switch, "-tap", device), switch)
            wait_until((switch / "ctl").exists, REACTION_SECONDS, f"{device} is there")
            place.ip(f"link set {device} up")
            source = place.address(1)
            place.ip(f"route add 10.77.{other.number}.0/24 dev {device} src {source}")
        self.filter = self.start(["wirefilter", "-v", f"{sockets[0]}:{sockets[1]}"], sockets[0])
        self.set(delay_ms, LOSS_PERCENT)

    def start(self, command: list[str], log: pathlib.Path) -> "subprocess.Popen[bytes]":
        with open(log.with_suffix(".log"), "ab") as errors:
            process = subprocess.Popen(
                [*WITH_US, *command],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
            )
        self.processes.append(process)
        return process

    def set(self, delay_ms: float, loss_percent: float) -> None:
        self.say(f"delay {delay_ms}+{JITTER_MS}")
        self.say(f"loss {loss_percent}")

    def say(self, command: str) -> None:
        """The filter takes one command at a time, and drops what comes before it has answered."""
        assert self.filter.stdin and self.filter.stdout
        self.filter.stdin.write(f"{command}\n".encode())
        self.filter.stdin.flush()
        for line in self.filter.stdout:
            if b"1000 Success" in line:
                return
        raise AssertionError(f"wirefilter does not take: {command}")

    def close(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
            assert process.stdin and process.stdout
            process.stdin.close()
            process.stdout.close()


def degrade(lines: list[Line], delay_factor: float, loss_percent: float) -> Fault:
    """A loss of 100% cuts the lines."""

    def change(factor: float, loss: float) -> None:
        for line in lines:
            line.set(line.delay_ms * factor, loss)

    return Fault(lambda: change(delay_factor, loss_percent), lambda: change(1, LOSS_PERCENT))


class WideArea:
    """Places by name, each connected with each other."""

    def __init__(self, hosts: int, delays_ms: dict[tuple[str, str], int], home: pathlib.Path):
        names = sorted(set(itertools.chain(*delays_ms)))
        self.places = {x: Place(x, i, hosts) for i, x in enumerate(names, 1)}
        self.lines = [
            Line((self.places[x], self.places[y]), delay, home)
            for (x, y), delay in delays_ms.items()
        ]

    def lines_of(self, name: str) -> list[Line]:
        return [x for x in self.lines if name in (x.ends[0].name, x.ends[1].name)]

    def close(self) -> None:
        for line in self.lines:
            line.close()
        for place in self.places.values():
            place.close()
