"""The load of a chaos run as a process, and what it tells."""

import collections
import json
import pathlib
import subprocess
import threading
from typing import Any

import checkout  # noqa: F401
from tests.harness.cluster import wait_until

# Beside the patience of the reads at the end.
END_SECONDS = 180


class Load:
    """The clients, and what they tell."""

    def __init__(self, command: list[str], patience_s: int, log: pathlib.Path) -> None:
        """Starts `command`, a covey_chaos_load; `log` gets what it complains of."""
        self.patience_s = patience_s
        self.errors = open(log, "wb")
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", *command],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self.errors,
            text=True,
        )
        self.seconds: list[Any] = []
        self.answers: collections.deque[Any] = collections.deque()
        self.label = ""
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self) -> None:
        assert self.process.stdout
        for line in self.process.stdout:
            told = json.loads(line)
            if "second" in told:
                self.seconds.append(told)
                print_second(told, self.label)
            else:
                self.answers.append(told)

    def say(self, command: str) -> None:
        assert self.process.stdin
        self.process.stdin.write(command + "\n")
        self.process.stdin.flush()

    def time(self, command: str = "time") -> float:
        """Returns the load's time when it has done `command`."""
        self.say(command)
        wait_until(lambda: self.answers or self.ended(), 30, "the load answers")
        return self.answer()["at_s"]

    def answer(self) -> Any:
        if not self.answers:
            raise AssertionError(f"the load ended with code {self.process.returncode}")
        return self.answers.popleft()

    def ended(self) -> bool:
        return self.process.poll() is not None

    def finish(self) -> Any:
        """Its verdict, once every key is read."""
        self.say("finish")
        return self.verdict()

    def verdict(self) -> Any:
        wait_until(self.ended, END_SECONDS + self.patience_s, "the load ends")
        self.reader.join()
        return self.answer()

    def close(self) -> None:
        if not self.ended():
            self.process.kill()
            self.process.wait()
        self.reader.join()
        for stream in self.process.stdin, self.process.stdout, self.errors:
            assert stream
            stream.close()


def print_second(told: Any, label: str) -> None:
    kinds = ", ".join(f"{n} {kind}" for kind, n in sorted(told["failed"].items()))
    print(
        f"{told['second']:5} s {told['ok']:5} ok {sum(told['failed'].values()):4} failed"
        f"  p99 {told['p99_ms']:7.1f} ms  {label}{' (' + kinds + ')' if kinds else ''}",
        flush=True,
    )
