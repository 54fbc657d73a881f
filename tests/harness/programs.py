"""The programs of a build: how they are run, and how their output is read."""

import base64
import collections
import functools
import json
import os
import pathlib
import subprocess
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
BIN = pathlib.Path(os.environ.get("COVEY_BIN", ROOT / "build/release")).resolve()
COVEYD = str(BIN / "coveyd")
COVEY = str(BIN / "covey")

# Long enough for a busy machine: reaching one of these is always a failure.
START_SECONDS = 60
STOP_SECONDS = 60
COMMAND_SECONDS = 60

# Whoever runs the tests may have set these for a cluster of theirs.
for name in "COVEY_TLS_CERT", "COVEY_TLS_KEY", "COVEY_TLS_CA", "COVEY_TLS_DIR":
    os.environ.pop(name, None)

Outcome = collections.namedtuple("Outcome", "code out err")
# Exit codes of covey.
NOT_HELD, USAGE, UNAVAILABLE, REJECTED = 1, 2, 3, 5


@functools.cache
def is_sanitized():
    """Whether coveyd was built with AddressSanitizer, which is slow and keeps freed memory."""
    return b"__asan_init" in pathlib.Path(COVEYD).read_bytes()


def wait_until(condition, seconds, what):
    """Returns the first true value of `condition`; fails if there is none in time."""
    started = time.monotonic()
    deadline = started + seconds
    while True:
        asked = time.monotonic()
        value = condition()
        if value:
            return value
        now = time.monotonic()
        if now > deadline:
            raise AssertionError(f"not within {seconds} s: {what}")
        # What takes long to ask leaves half of the time to those that it waits for.
        pause = min(max(0.01, now - asked), 0.1)
        # Most polls start a process, so long waits back off to leave the CPU to other tests.
        time.sleep(max(pause, min((now - started) / 25, 0.25)))


def run_program(command, stdin=b"", seconds=COMMAND_SECONDS):
    """Runs `command` to its end; fails if it does not end in time."""
    try:
        done = subprocess.run(
            command, input=stdin, capture_output=True, timeout=seconds, check=False
        )
    except subprocess.TimeoutExpired as expired:
        raise AssertionError(
            f"does not end within {seconds} s: {command}; stderr: {expired.stderr}"
        ) from None
    return Outcome(done.returncode, done.stdout, done.stderr.decode(errors="replace"))


def json_lines(text):
    return [json.loads(line) for line in text.splitlines()]


def record_bytes(record):
    """Key and value of a line of `covey export` or `get --json`, as bytes."""

    def field(name):
        if name in record:
            return record[name].encode()
        return base64.b64decode(record[name + "64"])

    return field("key"), field("value")


def to_base64(data):
    return base64.b64encode(data).decode()
