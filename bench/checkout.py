"""Importing this lets the programs of this folder use tests.harness with the default settings."""

import os
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
os.environ.setdefault("COVEYD_RUNTIME_WORKERS", "0")
