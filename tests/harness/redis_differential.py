"""Compares covey's replies with those of a Redis server, for seeded random commands."""

import json
import os
import random
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from typing import Any

from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.node import is_listening
from tests.harness.redis_case import RedisCase
from tests.harness.redis_servers import SERVER
from tests.harness.resp import Connection

NUMBERS = ["0", "1", "-1", "2", "5", "7", "8", "15", "16", "63", "64", "-3", "-8", "255", "256"]
NUMBERS += ["-129", "1099511627776", "-9223372036854775808", "9223372036854775807", "", "1.5", "x"]

Line = list[str]
Generator = Callable[["Author"], Any]
Normalizer = Callable[[Line, Any], Any]
DEFAULT_COMMANDS = 4_000
COMMANDS = int(os.environ.get("COVEY_COMMANDS", DEFAULT_COMMANDS))
SEED = int(os.environ.get("COVEY_SEED", 0))


class Author:
    """Draws the parts of commands. Some commands should make no sense."""

    def __init__(self, seed: int) -> None:
        self.draw = random.Random(seed)

    def one(self, *choices: Any) -> Any:
        return self.draw.choice(choices)

    def some(self, choices: list[str], most: int = 3) -> Line:
        return [self.draw.choice(choices) for _ in range(self.draw.randrange(1, most + 1))]

    def maybe(self, *choices: Line) -> Line:
        return self.draw.choice([[], *choices])

    def number(self) -> str:
        return self.draw.choice(NUMBERS)


def draw_lines(command: Generator, author: Author, count: int) -> Iterator[list[Line]]:
    """Yields groups of lines until there are `count` lines."""
    while count > 0:
        drawn = command(author)
        lines = list(drawn) if isinstance(drawn[0], list) else [drawn]
        count -= len(lines)
        yield lines


def run_all(connection: Connection, lines: list[Line], normalize: Normalizer) -> list[Any]:
    """Each command with its reply, followed by the queued ones with their parts of EXEC's."""
    results: list[Any] = []
    queued: list[Line] = []
    for words in lines:
        reply = connection.run(words)
        if reply == "+QUEUED":
            queued.append(words)
            results.append((words, reply, b""))
        elif words == ["EXEC"] and isinstance(reply, list):
            results += [(x, normalize(x, y), b"") for x, y in zip(queued, reply, strict=True)]
        else:
            results.append((words, normalize(words, reply), connection.shape[:1]))
        if words[0] in ("EXEC", "DISCARD"):
            queued = []
    return results


class DifferentialCase(RedisCase):
    def start_server(self) -> int:
        port = int(PORT_POOL.take())
        home = tempfile.TemporaryDirectory(prefix="covey-redis-")
        self.addCleanup(home.cleanup)
        options = ["--port", str(port), "--bind", "127.0.0.1", "--dir", home.name, "--save", ""]
        options += ["--databases", "2"]
        process = subprocess.Popen(
            ["redis-server", *options],
            executable=SERVER,
            stdout=subprocess.DEVNULL,
            # SORT ALPHA follows the locale.
            env={"LC_ALL": "C"},
        )
        self.addCleanup(process.wait, 20)
        self.addCleanup(process.terminate)
        wait_until(lambda: is_listening(port), 20, "redis-server listens")
        return port

    def connect(self, port: int) -> Connection:
        connection = Connection(port)
        self.addCleanup(connection.close)
        wait_until(lambda: connection.run(["FLUSHALL"]) == "+OK", 60, "the server accepts writes")
        return connection

    def compare(
        self,
        command: Generator,
        normalize: Normalizer,
        count: int,
        policy: str = "linearizable",
        seed: int = 0,
        **layout: Any,
    ) -> None:
        """Sends about `count` commands to both servers, half of them in RESP3."""
        server = self.start_server()
        keyspaces = {name: {"policy": policy} | layout for name in ("default", "other")}
        settings = {"redis.databases": json.dumps([*keyspaces]), "redis.cluster": "false"}
        _, ports = self.share(self.start_redis, 1, keyspaces, **settings)
        # The server is new, but the node may have the scripts of an earlier comparison.
        with Connection(ports["n1"]) as connection:
            self.assertEqual(connection.run(["SCRIPT", "FLUSH"]), "+OK")
        for protocol in 2, 3:
            both = [self.connect(server), self.connect(ports["n1"])]
            hello = ["HELLO", str(protocol)]
            for connection in both:
                connection.run(hello)
            recent: list[Line] = []
            for lines in draw_lines(command, Author(seed * 2 + protocol), count // 2):
                recent += lines
                expected, found = (run_all(x, lines, normalize) for x in both)
                for theirs, ours in zip(expected, found, strict=True):
                    self.assertEqual(ours, theirs, f"RESP{protocol}, after {recent[-8:]}")
                if lines[0][0] in ("HELLO", "RESET"):
                    for connection in both:
                        connection.run(hello)
            self.assertEqual(*(x.run(["QUIT"]) for x in both))
