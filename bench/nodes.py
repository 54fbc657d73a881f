"""Real nodes on 127.0.0.1, as the tests of processes start them (tests/process).

The programs are those of COVEY_BIN, or of build/release.
"""

import importlib
import os
import pathlib
import sys
from types import ModuleType
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parent.parent
os.environ.setdefault("COVEY_BIN", str(ROOT / "build/release"))


def process_tests(name: str) -> ModuleType:
    """A module of tests/harness, which reads COVEY_BIN when it is imported."""
    if str(ROOT) not in sys.path:
        sys.path.insert(0, str(ROOT))
    return importlib.import_module(f"tests.harness.{name}")


_cluster = process_tests("cluster")
BIN: pathlib.Path = _cluster.BIN
Certificates: Any = _cluster.Certificates
Cluster: Any = _cluster.Cluster
start_cluster: Any = _cluster.start_cluster
wait_until: Any = _cluster.wait_until
PORT_POOL: Any = _cluster.PORT_POOL
