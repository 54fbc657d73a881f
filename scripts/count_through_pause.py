#!/usr/bin/env python3
"""Counts packages by their first letter while one node is paused, and checks every count.

usage: count_through_pause.py PACKAGES.jsonl PID REDIS_PORT...
"""

import json
import os
import signal
import socket
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from itertools import cycle

PAUSE_S = 2


class Connection:
    """Sends INCRBY to a node on this machine."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=30)
        self.lines = self.socket.makefile()

    def add(self, key: str, amount: int) -> int:
        self.socket.sendall(f"INCRBY {key} {amount}\r\n".encode())
        reply = self.lines.readline().strip()
        if not reply.startswith(":"):
            sys.exit(f"INCRBY {key} failed: {reply}")
        return int(reply[1:])


def count(port: int, keys: list[str], until: float) -> list[tuple[str, int]]:
    connection = Connection(port)
    replies = []
    for key in cycle(keys):
        if time.monotonic() > until:
            break
        replies.append((key, connection.add(key, 1)))
    return replies


def main() -> None:
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    pid, *ports = map(int, sys.argv[2:])
    with open(sys.argv[1], encoding="utf-8") as packages:
        keys = ["count:" + json.loads(line)["key"][0] for line in packages][::50]
    until = time.monotonic() + PAUSE_S + 2
    with ThreadPoolExecutor(len(ports)) as pool:
        clients = [pool.submit(count, port, keys, until) for port in ports]
        time.sleep(1)
        try:
            os.kill(pid, signal.SIGSTOP)
            time.sleep(PAUSE_S)
        finally:
            os.kill(pid, signal.SIGCONT)
        replies = [reply for client in clients for reply in client.result()]
    if len(set(replies)) < len(replies):
        sys.exit("two clients were given the same number")
    expected = Counter(key for key, _ in replies)
    for port in ports:
        connection = Connection(port)
        for key, total in expected.items():
            if (found := connection.add(key, 0)) != total:
                sys.exit(f"{key} is {found} on port {port} after {total} increments")
    print(f"{len(replies)} increments through {len(ports)} nodes: {len(expected)} counts are exact")


if __name__ == "__main__":
    main()
