"""The Redis port: a C program does its job with hiredis while its node is killed."""

import shutil
import subprocess
import tempfile
from pathlib import Path

from tests.harness import skips
from tests.harness.programs import ROOT
from tests.harness.redis_case import RedisCase

SOURCE = ROOT / "tests/clients/hiredis.c"


def why_not() -> str:
    """What is missing to compile it; empty if nothing is."""
    if not shutil.which("cc"):
        return "no C compiler is installed"
    include = ["cc", "-E", "-include", "hiredis/hiredis.h", "-x", "c", "/dev/null"]
    found = subprocess.run(include, capture_output=True, timeout=60, check=False)
    return "libhiredis-dev is not installed" if found.returncode else ""


class HiredisTest(RedisCase):
    def compiled(self) -> Path:
        home = tempfile.TemporaryDirectory(prefix="covey-hiredis-")
        self.addCleanup(home.cleanup)
        program = Path(home.name) / "hiredis"
        options = ["-Wall", "-Wextra", "-Werror", "-o", str(program), str(SOURCE), "-lhiredis"]
        subprocess.run(["cc", *options], timeout=60, check=True)
        return program

    def test_a_program_loses_nothing_while_its_node_is_killed(self) -> None:
        if missing := why_not():
            self.skipTest(missing)
        program = self.compiled()
        cluster, ports = self.start_redis()
        process = subprocess.Popen(
            [program, str(ports["n1"]), str(ports["n2"])], stdout=subprocess.PIPE, text=True
        )
        self.addCleanup(process.kill)
        assert process.stdout
        self.assertEqual(process.stdout.readline(), "half\n")
        cluster["n1"].kill()
        self.assertEqual(process.communicate(timeout=120)[0], "done\n")
        self.assertEqual(process.returncode, 0)


if __name__ == "__main__":
    skips.main()
