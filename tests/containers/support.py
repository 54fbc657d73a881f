"""Where the artifacts and tools are, and how the tests run and wait for programs."""

import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.harness import skips  # noqa: E402, F401  the tests take it from here
from tests.harness.programs import COVEY  # noqa: E402, F401  likewise

SOURCE = pathlib.Path(__file__).resolve().parents[2]
ARTIFACTS = pathlib.Path(os.environ.get("COVEY_ARTIFACTS", SOURCE / "build/artifacts")).resolve()
IMAGE = ARTIFACTS / "covey-image.tar"
# docker-compose, helm, etcd and the programs of Kubernetes, which `make container-tools` installs.
TOOLS = pathlib.Path(os.environ.get("COVEY_TOOLS", SOURCE / "build/tools/bin")).resolve()
LONG = bool(os.environ.get("COVEY_LONG_TESTS"))
# Long enough for a busy machine: reaching it is always a failure.
WAIT_SECONDS = 240


def run(*command: str | pathlib.Path, **options: Any) -> str:
    """The output of a command that must succeed."""
    done = subprocess.run(command, capture_output=True, text=True, timeout=WAIT_SECONDS, **options)
    assert done.returncode == 0, f"{command} exited with code {done.returncode}: {done.stderr}"
    return str(done.stdout)


def wait_until(condition: Callable[[], object], what: str) -> None:
    started = time.monotonic()
    while not condition():
        waited = time.monotonic() - started
        assert waited < WAIT_SECONDS, f"not within {WAIT_SECONDS} s: {what}"
        time.sleep(min(0.02 + waited / 10, 0.5))
