"""Memcached applications with their default settings, and what they see when a server fails.

Each application in tests/apps checks its library's commands on the servers that it is given,
unless SKIP_CHECKS is set. It then reads lines of "KEY [VALUE]", stores the value or deletes the
key if that is "-", and prints what the key has, "missing", or "failed ...".
"""

import contextlib
import os
import subprocess
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from tests.harness.apps import INTERPRETERS, SOURCES

PYTHON_LIBRARIES = "pymemcache", "pylibmc", "pylibmc-binary", "django"
APPLICATIONS = {
    **{x: ["memcached_python.py", x] for x in PYTHON_LIBRARIES},
    "rails": ["memcached_dalli.rb"],
    "php": ["memcached_sessions.php"],
}
KEYS = 24


class Application:
    def __init__(self, name: str, ports: list[int], runs_checks: bool) -> None:
        file, *arguments = APPLICATIONS[name]
        source, servers = SOURCES / file, [f"127.0.0.1:{x}" for x in ports]
        self.name = name
        self.keys = [f"{name}{i}" for i in range(KEYS)]
        self.process = subprocess.Popen(
            [*INTERPRETERS[source.suffix], source, *arguments, *servers],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            env=os.environ | ({} if runs_checks else {"SKIP_CHECKS": "1"}),
        )

    def ask(self, *words: str) -> str:
        """Raises BrokenPipeError if the application has ended."""
        assert self.process.stdin and self.process.stdout
        print(*words, file=self.process.stdin, flush=True)
        if not (reply := self.process.stdout.readline()):
            raise BrokenPipeError(f"{self.name} has ended")
        return reply.strip()

    def replace_all(self) -> None:
        """Overwrites or deletes each key once, and ignores failures."""
        for i, key in enumerate(self.keys):
            self.ask(key, "new" if i % 2 else "-")

    def close(self) -> None:
        self.process.kill()
        with contextlib.suppress(BrokenPipeError):
            self.process.communicate()


def for_each(applications: list[Application], step: Callable[[Application], object]) -> None:
    """Runs the step in all of them at the same time."""
    with ThreadPoolExecutor(len(applications)) as threads:
        list(threads.map(step, applications))


@contextlib.contextmanager
def started_processes(ports: list[int], runs_checks: bool = False) -> Iterator[list[Application]]:
    """One process of each application, which has stored a value."""
    with contextlib.ExitStack() as stack:
        result = []
        for name in APPLICATIONS:
            process = Application(name, ports, runs_checks)
            result.append(stack.enter_context(contextlib.closing(process)))
            # One at a time, because Django's checks clear the cache.
            assert process.ask("ready", "yes") == "yes", name
        yield result


@contextlib.contextmanager
def running_applications(ports: list[int], runs_checks: bool = True) -> Iterator[list[Application]]:
    """All their keys have the value "old"."""
    with started_processes(ports, runs_checks) as result:
        for x in result:
            assert [x.ask(key, "old") for key in x.keys] == ["old"] * KEYS, x.name
        yield result
