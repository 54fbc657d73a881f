"""A private network for containers: addresses, DNS and port forwarding, with no way out."""

import contextlib
import itertools
import os
import pathlib
import select
import socket
import struct
import subprocess
import sys
import threading
from collections.abc import Callable

# Reserved for documentation (RFC 5737). The test process is the router and the DNS server.
SUBNET = "192.0.2"
GATEWAY = f"{SUBNET}.1"
Endpoint = tuple[str, int]


def isolate() -> None:
    """Restarts this program in new namespaces, so that nothing it starts or mounts outlives it."""
    if os.getpid() == 1 and os.environ.get("COVEY_ISOLATED"):
        for name in [x for x in os.environ if x.lower().endswith("_proxy")]:
            del os.environ[name]
        return
    if os.geteuid() != 0:
        sys.exit("this test creates namespaces: run it as root")
    os.environ["COVEY_ISOLATED"] = "1"
    options = "--net --pid --mount-proc --fork --kill-child".split()
    os.execvp("unshare", ["unshare", *options, sys.executable, "-B", *sys.argv])


def ip(*commands: str, inside: pathlib.Path | None = None) -> None:
    enter = ["nsenter", f"--net={inside}"] if inside else []
    subprocess.run([*enter, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


class Network:
    """Routes between network namespaces. Every address is used only once."""

    def __init__(self, home: pathlib.Path) -> None:
        if os.getpid() != 1 or not os.environ.get("COVEY_ISOLATED"):
            raise RuntimeError("call isolate() first")
        self.home = home
        self.numbers = itertools.count(2)
        self.resolve: Callable[[str], list[str]] = lambda name: []
        ip("link set lo up", f"address add {GATEWAY}/32 dev lo")
        pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        self.dns = socket.socket(type=socket.SOCK_DGRAM)
        self.dns.bind((GATEWAY, 53))
        threading.Thread(target=self.serve_dns, daemon=True).start()

    def virtual_address(self) -> str:
        """An address at which containers reach this process."""
        address = f"{SUBNET}.{next(self.numbers)}"
        ip(f"address add {address}/32 dev lo")
        return address

    def attach(self) -> tuple[str, pathlib.Path]:
        """Creates a network namespace, and returns its address and its file."""
        number = next(self.numbers)
        address, namespace = f"{SUBNET}.{number}", self.home / f"net-{number}"
        namespace.touch()
        subprocess.run(["unshare", f"--net={namespace}", "true"], check=True)
        ip(
            f"link add veth{number} type veth peer name eth0 netns {namespace}",
            f"address add {GATEWAY} peer {address} dev veth{number}",
            f"link set veth{number} up",
        )
        ip(
            "link set lo up",
            f"address add {address} peer {GATEWAY} dev eth0",
            "link set eth0 up",
            f"route add default via {GATEWAY}",
            inside=namespace,
        )
        return address, namespace

    def detach(self, address: str) -> None:
        """Packets to the address are dropped without a response, as for a deleted pod."""
        number = address.rpartition(".")[2]
        ip(f"route replace blackhole {address}", f"link delete veth{number}")
        subprocess.run(["umount", "--lazy", self.home / f"net-{number}"], check=True)

    def serve_dns(self) -> None:
        while True:
            query, client = self.dns.recvfrom(512)
            labels, end = [], 12
            while length := query[end]:
                labels.append(query[end + 1 : end + 1 + length].decode())
                end += 1 + length
            addresses = self.resolve(".".join(labels))
            flags = 0x8580 if addresses else 0x8583  # NXDOMAIN
            if query[end + 1 : end + 3] != b"\0\1":  # not an A record
                addresses = []
            record = struct.pack("!HHHIH", 0xC00C, 1, 1, 0, 4)
            header = query[:2] + struct.pack("!5H", flags, 1, len(addresses), 0, 0)
            answers = b"".join(record + socket.inet_aton(x) for x in addresses)
            with contextlib.suppress(OSError):
                self.dns.sendto(header + query[12 : end + 5] + answers, client)


class Relay:
    """Forwards TCP connections, as a published port or a Service does."""

    def __init__(self, endpoint: Endpoint, target: Callable[[], Endpoint]) -> None:
        self.target = target
        self.listener = socket.create_server(endpoint)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                threading.Thread(target=self.forward, args=[client], daemon=True).start()

    def forward(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError, LookupError), client:
            with socket.create_connection(self.target(), timeout=10) as server:
                while True:
                    source = select.select([client, server], [], [])[0][0]
                    if not (data := source.recv(65536)):
                        return
                    (server if source is client else client).sendall(data)

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
