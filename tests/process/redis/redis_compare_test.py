"""The Redis port replies to random commands as Redis 7.0 does.

COVEY_COMMANDS sets the commands per generator, COVEY_SEED the seed, and COVEY_GENERATOR selects one
module of tests/harness/redis_commands by its name.
"""

import importlib
import os
import re
import unittest
from pkgutil import iter_modules
from typing import Any

from tests.harness import redis_commands, skips
from tests.harness.redis_commands import basic
from tests.harness.redis_differential import (
    COMMANDS,
    DEFAULT_COMMANDS,
    SEED,
    Author,
    DifferentialCase,
    Generator,
    draw_lines,
)
from tests.harness.redis_servers import has_redis_7_0


def generators() -> list[Any]:
    selected = os.environ.get("COVEY_GENERATOR")
    names = [selected] if selected else [x.name for x in iter_modules(redis_commands.__path__)]
    return [importlib.import_module(f"{redis_commands.__name__}.{name}") for name in names]


def without_scans(command: Generator) -> Generator:
    """With several partitions, these commands are refused in MULTI and in scripts."""

    def draw(author: Author) -> Any:
        while re.search(r"(?i)\b(scan|dbsize|flushdb)\b|'keys'", str(drawn := command(author))):
            pass
        return drawn

    return draw


@unittest.skipUnless(has_redis_7_0(), "redis-tools 7.0 is not installed")
class RedisCompareTest(DifferentialCase):
    def test_a_leaderless_keyspace(self) -> None:
        self.compare(basic.single_command, basic.normalize, COMMANDS, "siblings", SEED)

    def test_a_linearizable_keyspace(self) -> None:
        for generator in generators():
            with self.subTest(generator.__name__):
                normalize = getattr(generator, "normalize", lambda words, reply: reply)
                self.compare(generator.command, normalize, COMMANDS, seed=SEED)
                self.doCleanups()

    def test_a_keyspace_with_several_partitions(self) -> None:
        for generator in generators():
            with self.subTest(generator.__name__):
                normalize = getattr(generator, "normalize", lambda words, reply: reply)
                self.compare(without_scans(generator.command), normalize, COMMANDS // 2, seed=SEED,
                             partitions=4, splits="manual")
                self.doCleanups()

    def test_the_generators_send_every_command_that_redis_has_too(self) -> None:
        _, ports = self.start_redis(1)
        ours, theirs = (
            {name.decode() for name in self.connect(port).run(["COMMAND", "LIST"])}
            for port in (ports["n1"], self.start_server())
        )
        # QUIT ends each comparison. Other tests check the commands that describe the server.
        sent = {"quit", "monitor", "role"}
        # functions_test.py compares these with Valkey.
        sent |= {"function", "fcall", "fcall_ro"}
        for generator in generators():
            lines = draw_lines(generator.command, Author(2), DEFAULT_COMMANDS // 2)
            sent |= {words[0].lower() for group in lines for words in group}
        self.assertEqual(ours & theirs - sent, set())


if __name__ == "__main__":
    skips.main()
