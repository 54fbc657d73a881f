"""The Redis and Valkey servers that tests compare covey with, or import from."""

import shutil
import subprocess

from tests.harness.programs import ROOT

# The server itself, as redis-tools has it: the program's name selects what it does.
SERVER = shutil.which("redis-check-rdb")
SERVERS = ROOT / "build" / "redis-servers"
REDIS_8 = SERVERS / "redis" / "bin" / "redis-server"
VALKEY = SERVERS / "valkey" / "bin" / "valkey-server"


def has_redis_7_0() -> bool:
    """Later versions differ in the format of scores and in the order of some checks."""
    command = ["redis-server", "--version"]
    return SERVER is not None and b" v=7.0." in subprocess.check_output(command, executable=SERVER)
