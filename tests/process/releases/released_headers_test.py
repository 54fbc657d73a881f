"""Every include path of every release compiles against the installed headers."""

import hashlib
import pathlib
import tempfile
import unittest

from tests.harness import skips
from tests.harness.cluster import BIN, run_program
from tests.harness.programs import ROOT

TABLE = ROOT / "client/released_headers.txt"


def released_paths() -> list[str]:
    rows = [x.split() for x in TABLE.read_text().splitlines() if not x.startswith("#")]
    return sorted({path for row in rows for path in row[1:]})


class ReleasedHeadersTest(unittest.TestCase):
    def test_the_table_is_frozen(self) -> None:
        paths = released_paths()
        digest = hashlib.sha256(" ".join(paths).encode()).hexdigest()[:16]
        self.assertEqual((len(paths), digest), (1515, "8d6752df773a1e37"))

    def test_every_path_compiles(self) -> None:
        with tempfile.TemporaryDirectory(prefix="covey-headers-") as folder:
            prefix = pathlib.Path(folder)
            install = ["cmake", "--install", BIN, "--prefix", prefix, "--component=headers"]
            done = run_program(install)
            self.assertEqual(done.code, 0, done)
            source = prefix / "all.cpp"
            source.write_text("".join(f"#include <{x}>\n" for x in released_paths()))
            folders = [f"-I{x}" for x in (prefix / "include", *prefix.rglob("include-0.1"))]
            compile_all = ["c++", "-std=c++17", "-fsyntax-only", *folders, source]
            done = run_program(compile_all, seconds=400)
            self.assertEqual(done.code, 0, done)


if __name__ == "__main__":
    skips.main()
