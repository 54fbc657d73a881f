"""Memcached libraries with their default settings work, also when a node is killed.

Each application in tests/apps checks its library's commands on the servers that it is given.
It then reads lines of "KEY [VALUE]", stores the value if there is one, and prints what the key
has, "missing", or "failed ...".
"""

import contextlib
import shutil
import subprocess
import unittest
from typing import Any

from tests.harness import skips
from tests.harness.apps import INTERPRETERS, SOURCES
from tests.harness.cluster import wait_until
from tests.harness.memcached import (
    CACHE,
    LINEARIZABLE,
    WAIT_SECONDS,
    MemcachedCase,
    port_of,
    wait_until_writable,
)

PYTHON_LIBRARIES = "pymemcache", "pylibmc", "pylibmc-binary", "django"
APPLICATIONS = [
    *(["memcached_python.py", library] for library in PYTHON_LIBRARIES),
    ["memcached_dalli.rb"],
    ["memcached_sessions.php"],
]
KEYS = 24


class Application:
    def __init__(self, command: list[str], servers: list[str]) -> None:
        source = SOURCES / command[0]
        self.name = "".join(filter(str.isalnum, command[-1]))
        self.keys = [f"{self.name}{i}" for i in range(KEYS)]
        self.process = subprocess.Popen(
            [*INTERPRETERS[source.suffix], source, *command[1:], *servers],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )

    def ask(self, *words: str) -> str:
        """Raises BrokenPipeError if the application has ended."""
        assert self.process.stdin and self.process.stdout
        print(*words, file=self.process.stdin, flush=True)
        if not (reply := self.process.stdout.readline()):
            raise BrokenPipeError(f"{self.name} has ended")
        return reply.strip()

    def close(self) -> None:
        self.process.kill()
        with contextlib.suppress(BrokenPipeError):
            self.process.communicate()


@unittest.skipUnless(shutil.which("memccapable"), "run scripts/setup-debian.sh apps")
class ClientsTest(MemcachedCase):
    def kill_a_node(self, keyspaces: Any) -> tuple[Any, list[Application]]:
        """All keys have the value "old" when n3 dies. The applications use n1 and n2."""
        cluster = self.start_memcached(3, keyspaces)
        servers = [f"127.0.0.1:{port_of(cluster[x])}" for x in ("n1", "n2")]
        applications = []
        for command in APPLICATIONS:
            applications.append(Application(command, servers))
            self.addCleanup(applications[-1].close)
            # One at a time, because Django clears the cache.
            self.assertEqual(applications[-1].ask("ready", "yes"), "yes", command)
        for x in applications:
            self.assertEqual([x.ask(key, "old") for key in x.keys], ["old"] * KEYS, x.name)
        cluster["n3"].kill()
        return cluster, applications

    def test_a_cache_loses_only_the_items_of_the_killed_node(self) -> None:
        cluster, applications = self.kill_a_node(CACHE)
        for x in applications:
            found = {key: x.ask(key).split()[0] for key in x.keys}
            self.assertIn("old", found.values(), x.name)
            self.assertLessEqual(set(found.values()), {"old", "missing", "failed"}, x.name)
            for key in found:
                if found[key] == "old":
                    self.assertEqual(x.ask(key, "new"), "new", x.name)
        cluster["n3"].start()
        cluster.wait_until_whole()
        self.check_all_are_writable(cluster, applications)

    def test_a_linearizable_keyspace_loses_nothing(self) -> None:
        cluster, applications = self.kill_a_node(LINEARIZABLE)
        for x in applications:
            for key in x.keys:
                # Only a request in the moment of the failover may fail, and none may miss.
                def read() -> str:
                    return "" if (found := x.ask(key)).startswith("failed") else found

                self.assertEqual(wait_until(read, WAIT_SECONDS, key), "old", x.name)
        self.check_all_are_writable(cluster, applications)

    def check_all_are_writable(self, cluster: Any, applications: list[Application]) -> None:
        for name in "n1", "n2":
            wait_until_writable(self.connect(cluster[name]))
        for x in applications:
            for key in x.keys:
                wait_until(lambda: x.ask(key, "last") == "last", WAIT_SECONDS, key)


if __name__ == "__main__":
    skips.main()
