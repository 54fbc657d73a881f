"""The store in a process of its own, and the test case that has its disk fail.

usage of the tests: x_test.py STORE_PROGRAM FAULT_LIBRARY [unittest arguments]
"""

import os
import pathlib
import queue
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.harness import skips  # noqa: E402

STORE = ""
FAULT = ""
ANSWER_S = 60  # no answer takes longer, or it is a hang
ROWS = 4000  # in shard 0 of the store that is damaged


class Store:
    """The store in a process of its own, spoken to line by line."""

    def __init__(self, directory, *options, fault=None, user=None, limits=None):
        env = dict(os.environ)
        if fault:
            env["LD_PRELOAD"] = FAULT
            env["COVEY_FAULT"] = fault

        def prepare():
            for what, limit in (limits or {}).items():
                resource.setrlimit(what, (limit, limit))
            if user:
                os.setgid(user)
                os.setuid(user)

        self.process = subprocess.Popen(
            [STORE, directory, *options], env=env, text=True, bufsize=1,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, preexec_fn=prepare)
        self.answers = queue.Queue()
        self.ended = False
        self.lines = []
        self.readers = [threading.Thread(target=self.read_answers),
                        threading.Thread(target=self.read_lines)]
        for reader in self.readers:
            reader.start()
        self.greeting = self.answer()

    def read_answers(self):
        for line in self.process.stdout:
            self.answers.put(line.rstrip("\n"))
        self.answers.put(None)

    def read_lines(self):
        for line in self.process.stderr:
            self.lines.append(line.rstrip("\n"))

    def answer(self):
        """The next answer, None if the process ended instead."""
        if self.ended:
            return None
        try:
            line = self.answers.get(timeout=ANSWER_S)
        except queue.Empty:
            self.kill()
            raise AssertionError("the store hangs") from None
        self.ended = line is None
        return line

    def ask(self, command):
        try:
            self.process.stdin.write(command + "\n")
        except BrokenPipeError:
            pass
        return self.answer()

    def figure(self, name: str) -> int:
        answer = self.ask(f"figure {name}")
        assert answer is not None, self.lines
        return int(answer)

    def wait(self):
        """Exit code, when all it said has been read."""
        try:
            code = self.process.wait(ANSWER_S)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError("the store does not end") from None
        for reader in self.readers:
            reader.join()
        for pipe in (self.process.stdin, self.process.stdout,
                     self.process.stderr):
            try:
                pipe.close()
            except BrokenPipeError:
                pass
        return code

    def kill(self):
        self.process.send_signal(signal.SIGKILL)
        self.wait()

    def finish(self):
        if self.process.poll() is None:
            self.ask("close")
            self.process.stdin.close()
        self.wait()


class FaultCase(unittest.TestCase):
    # What `open` passes before its own options. The store has sorted runs.
    defaults: list[str] = []

    def setUp(self):
        self.place = tempfile.mkdtemp(prefix="covey-faults-")
        self.addCleanup(shutil.rmtree, self.place, True)
        self.directory = os.path.join(self.place, "data")
        self.fault_file = os.path.join(self.place, "fault")

    def mount(self, *arguments):
        """True if mounted; unmounted at the end of the test."""
        done = subprocess.run(["mount", *arguments], capture_output=True,
                              text=True, check=False)
        if done.returncode == 0:
            self.addCleanup(subprocess.run, ["umount", "-l", arguments[-1]],
                            check=False, stderr=subprocess.DEVNULL)
        else:
            print(f"\nmounting is not possible here: {done.stderr.strip()}",
                  file=sys.stderr)
        return done.returncode == 0

    def inject(self, call, code, part, spared=0, failing=10**9):
        # Renamed into place, so that no call sees half of it.
        with open(self.fault_file + ".new", "w") as out:
            out.write(f"{call} {code} {part} {spared} {failing}")
        os.rename(self.fault_file + ".new", self.fault_file)

    def clear(self):
        os.unlink(self.fault_file)

    def open(self, *options, **more):
        store = Store(self.directory, *self.defaults, *options, **more)
        self.addCleanup(store.kill)
        self.assertEqual(store.greeting, "opened", store.lines)
        return store

    def files(self, pattern: str) -> list[pathlib.Path]:
        return sorted(pathlib.Path(self.directory).glob(pattern))

    def wait_until(self, condition: Callable[[], object], what: str) -> None:
        deadline = time.monotonic() + ANSWER_S
        while not condition():
            self.assertLess(time.monotonic(), deadline, what)
            time.sleep(0.01)

    def wait_for(self, store: Store, statistic: str, least: int = 1) -> None:
        self.wait_until(lambda: store.figure(statistic) >= least, f"{statistic} reaches {least}")

    def damaged(self, pattern, *options, **more):
        """Opens a store that must be refused for what it lacks."""
        self.refused("^error: damage: .*" + pattern, *options, **more)

    def untouched(self, kind, pattern, *options, **more):
        """Opens a store that must be refused for something else."""
        self.refused(f"^error: {kind}: .*{pattern}", *options, **more)

    def refused(self, pattern, *options, **more):
        """Opens a store that must be refused with one line."""
        store = Store(self.directory, *options, **more)
        self.addCleanup(lambda: store.process.poll() is None and store.kill())
        self.assertRegex(store.greeting or "", "^error: .")
        self.assertEqual(store.wait(), 1)
        self.assertIsNone(store.answer())
        self.assertRegex(store.greeting, pattern)
        if os.environ.get("COVEY_SHOW_LINES"):
            print("", store.greeting, *store.lines, sep="\n  ")

    def panics(self, store, pattern):
        """The process ends at once with a line that says why."""
        began = time.monotonic()
        self.assertEqual(store.wait(), 70, store.lines)
        self.assertLess(time.monotonic() - began, 10)
        last = [line for line in store.lines if "exiting immediately" in line]
        self.assertEqual(len(last), 1, store.lines)
        self.assertRegex(last[0], pattern)


def main():
    """Runs the tests of the script that calls it."""
    global STORE, FAULT
    STORE, FAULT = sys.argv[1:3]
    skips.main(argv=[sys.argv[0], *sys.argv[3:]], verbosity=2)
