"""Runs the applications in tests/apps, each of which uses one Redis or DynamoDB library.

An application takes an action and its arguments. It connects only to the URLs it is given.

  scenario URL...        asserts results, and exits with 0 if they hold
  work URL [THREADS]     job queues only: runs jobs, and prints "ran N" for each numbered job
  enqueue URL FIRST END  job queues only: retries each job until it can print "acknowledged N".
                         Sidekiq and BullMQ also take the number of seconds that each job lasts.

A writer takes KEY MODE PORT..., where MODE is proxy, sentinel or cluster. It appends numbers to
the list KEY for ever, and prints "acknowledged N", "error reply: ..." or "no reply: ..." for each.
It has its library's default options, unless MODE ends in "+timeouts".
Sidekiq and BullMQ enqueue them in the queue KEY instead, and their `consume` runs those jobs.

`rounds` ends with MODE PORT..., where MODE is standalone or cluster. It repeats its checks for ever
with the same clients, and prints "acknowledged N" for each round that passes. A round may fail
while a leader changes.
"""

import contextlib
import fcntl
import functools
import os
import re
import shutil
import signal
import subprocess
import tempfile
import unittest
from collections.abc import Sequence
from pathlib import Path

from tests.harness.programs import BIN, ROOT, wait_until

SOURCES = ROOT / "tests/apps"
INSTALL_SECONDS = 300
# `make redis-py` installs this interpreter, with a newer redis-py than Debian has.
REDIS_PY = ROOT / "build/redis-py/bin/python"
# Debian's interpreters, which find Debian's packages.
INTERPRETERS = {
    ".php": ["/usr/bin/php"],
    ".py": ["/usr/bin/python3", "-B"],
    ".rb": ["/usr/bin/ruby"],
}


def url(port: int) -> str:
    return f"redis://127.0.0.1:{port}"


@functools.cache
def node_home() -> Path:
    """A copy of the Node.js applications, beside the packages that package-lock.json names."""
    home = BIN / "redis-apps"
    home.mkdir(exist_ok=True)
    # Several tests share the folder.
    with open(home / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        for source in SOURCES.glob("*.js*"):
            if not same_content(source, home / source.name):
                shutil.copy(source, home)
        wanted, installed = home / "package-lock.json", home / "installed.json"
        if not same_content(wanted, installed):
            command = ["npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts"]
            subprocess.run(command, cwd=home, timeout=INSTALL_SECONDS, check=True)
            shutil.copy(wanted, installed)
    return home


def same_content(source: Path, copy: Path) -> bool:
    return copy.exists() and copy.read_bytes() == source.read_bytes()


class App:
    """A running application. Leaving the context kills it and its children."""

    def __init__(self, file: str, *arguments: object, python: Path | None = None) -> None:
        """`python` replaces Debian's interpreter."""
        source = SOURCES / file
        if source.suffix == ".js":
            command = ["node", str(node_home() / "main.js"), file]
        elif source.suffix == ".py" and python:
            command = [str(python), "-B", str(source)]
        else:
            command = [*INTERPRETERS[source.suffix], str(source)]
        self.title = " ".join([file, *map(str, arguments)])
        self.log = tempfile.NamedTemporaryFile(prefix="covey-app-")
        self.numbers: set[int] = set()
        self.unread = b""
        with open(self.log.name, "ab") as output:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", *command, *map(str, arguments)],
                # These variables would override the URLs.
                env={k: v for k, v in os.environ.items() if not k.startswith(("REDIS", "CELERY"))},
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )

    def __enter__(self) -> "App":
        return self

    def __exit__(self, *_: object) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.log.close()

    def output(self) -> str:
        return Path(self.log.name).read_text(errors="replace")

    def failure(self, what: str) -> AssertionError:
        return AssertionError(f"{self.title} {what}; its output ends:\n{self.output()[-4000:]}")

    def finish(self, seconds: float) -> None:
        """Fails unless the application exits with 0 in time."""
        try:
            self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            raise self.failure(f"did not finish within {seconds} s") from None
        self.check()

    def check(self) -> None:
        if self.process.poll():
            raise self.failure(f"exited with {self.process.returncode}")

    def jobs(self) -> set[int]:
        """The numbered jobs that this worker has run, or that this producer has enqueued."""
        self.check()
        lines, _, self.unread = (self.unread + self.log.read()).rpartition(b"\n")
        self.numbers.update(map(int, re.findall(rb"^(?:ran|acknowledged) (\d+)$", lines, re.M)))
        return self.numbers


def jobs_of(apps: list[App]) -> set[int]:
    return set().union(*(app.jobs() for app in apps))


def wait_for_rounds(apps: Sequence[App], seconds: float) -> None:
    """Waits until each application has passed three rounds in a row that begin after this call."""
    firsts = [max(app.jobs(), default=-1) + 2 for app in apps]
    for app, first in zip(apps, firsts):

        def has_passed() -> bool:
            passed = app.jobs()
            return any({n + 1, n + 2} <= passed for n in passed if n >= first)

        try:
            wait_until(has_passed, seconds, "three rounds pass")
        except AssertionError:
            raise app.failure("did not pass three rounds in a row") from None


def start_producers(
    stack: contextlib.ExitStack, file: str, urls: list[str], jobs: range
) -> list[App]:
    """One producer per URL, each with an equal share of the jobs."""
    bounds = [jobs.start + len(jobs) * i // len(urls) for i in range(len(urls) + 1)]
    shares = zip(urls, bounds, bounds[1:])
    return [stack.enter_context(App(file, "enqueue", *share)) for share in shares]


def require_node_packages() -> None:
    if not shutil.which("npm"):
        raise unittest.SkipTest("npm is not installed")
    try:
        node_home()
    except subprocess.SubprocessError as error:
        raise unittest.SkipTest(f"npm does not reach its registry: {error}") from error
