"""Memcached applications with their default settings, and what they see when a server fails.

Each application in tests/apps checks its library's commands on the servers that it is given.
It then reads lines of "KEY [VALUE]", stores the value or deletes the key if that is "-", and
prints what the key has, "missing", or "failed ...".
"""

import contextlib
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
    def __init__(self, name: str, ports: list[int]) -> None:
        file, *arguments = APPLICATIONS[name]
        source, servers = SOURCES / file, [f"127.0.0.1:{x}" for x in ports]
        self.name = name
        self.keys = [f"{name}{i}" for i in range(KEYS)]
        self.stale_reads: list[str] = []
        # PHP does not try to write a session that it cannot lock.
        self.unwritten: set[str] = set()
        self.process = subprocess.Popen(
            [*INTERPRETERS[source.suffix], source, *arguments, *servers],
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

    def replace_all(self) -> None:
        """Overwrites or deletes each key once, and ignores failures."""
        for i, key in enumerate(self.keys):
            if (found := self.ask(key, "new" if i % 2 else "-")) == "old":
                self.stale_reads.append(key)
            elif found == "failed to start the session":
                self.unwritten.add(key)
        self.read_all()

    def read_all(self) -> None:
        self.stale_reads += [x for x in self.keys if self.ask(x) == "old"]

    def close(self) -> None:
        self.process.kill()
        with contextlib.suppress(BrokenPipeError):
            self.process.communicate()


@contextlib.contextmanager
def running_applications(ports: list[int]) -> Iterator[list[Application]]:
    """All their keys have the value "old"."""
    with contextlib.ExitStack() as stack:
        result = []
        for name in APPLICATIONS:
            result.append(stack.enter_context(contextlib.closing(Application(name, ports))))
            # One at a time, because Django clears the cache.
            assert result[-1].ask("ready", "yes") == "yes", name
        for x in result:
            assert [x.ask(key, "old") for key in x.keys] == ["old"] * KEYS, x.name
        yield result


def replace_values(applications: list[Application], meanwhile: Callable[[], object] = int) -> None:
    """`meanwhile` can end a pause, for the libraries that have no timeout."""
    with ThreadPoolExecutor(len(applications)) as threads:
        results = threads.map(Application.replace_all, applications)
        meanwhile()
        list(results)
