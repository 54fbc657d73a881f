"""Which files clang_tidy.py checks, with the real clang-tidy on a small CMake project."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
PROJECT = """cmake_minimum_required(VERSION 3.25)
set(CMAKE_CXX_COMPILER_FORCED ON)
project(sample CXX)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
add_library(core core/a.cpp core/b.cpp)
set_target_properties(core PROPERTIES UNITY_BUILD ON)
add_executable(server runtime/main.cpp)
"""


class ClangTidyTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.append(".clang-tidy", (HERE.parents[1] / ".clang-tidy").read_text())
        self.append(".gitignore", "build")
        self.append("CMakeLists.txt", PROJECT)
        self.append("tests/tidy/accepted.txt", "")
        self.append("core/shared.hpp", "#pragma once")
        self.append("core/a.cpp", '#include "shared.hpp"')
        self.append("core/b.cpp", "")
        self.append("runtime/main.cpp", "int main() {}")
        for command in "git init", "git add .", "cmake -GNinja -Bbuild":
            subprocess.run(command.split(), cwd=self.root, check=True, capture_output=True)
        self.tidy(0, "4 files in 2 units")

    def append(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        with open(self.root / name, "a") as file:
            print(text, file=file)

    def tidy(self, code, *expected, options=()):
        command = [sys.executable, HERE / "clang_tidy.py", "build", *options]
        run = subprocess.run(command, cwd=self.root, capture_output=True, text=True)
        self.assertEqual(run.returncode, code, run)
        for text in expected:
            self.assertIn(text, run.stdout, run.stderr)

    def test_content_and_configuration_decide_what_is_checked(self):
        (self.root / "core/a.cpp").touch()
        self.tidy(0, "checking 0 files")
        self.append("core/a.cpp", "void first();")
        self.append("runtime/main.cpp", "void second();")
        self.tidy(0, "checking 1 files", options=["core"])
        self.tidy(0, "checking 1 files", "runtime/main.cpp")
        self.tidy(0, "checking 4 files", options=["--all"])
        self.append(".clang-tidy", "# changed")
        self.tidy(0, "checking 4 files")

    def test_every_kind_of_file_is_reported_in_one_run_and_again_in_the_next(self):
        names = {
            "core/a.cpp": "InUnitySource",
            "core/shared.hpp": "InHeader",
            "core/unused.hpp": "InUnusedHeader",
            "runtime/main.cpp": "InPlainSource",
            "bench/new.cpp": "InSourceWithoutTarget",
            "examples/alone.hpp": "InFolderWithoutSources",
        }
        for file, name in names.items():
            self.append(file, f"void {name}();")
        self.append("core/b.cpp", "void valid();")
        self.tidy(1, "checking 7 files", *names.values())
        self.tidy(1, "checking 6 files", *names.values())

    def test_the_analyzer_covers_merged_sources_even_if_names_clash(self):
        self.append("core/a.cpp", "static int helper() { return 1; }")
        self.append("core/b.cpp", "static int helper() { int* p = nullptr; return *p; }")
        self.tidy(1, "NullDereference", "tidy: 1 findings")

    def test_sources_with_the_same_private_name_are_not_merged(self):
        for file in "core/a.cpp", "core/b.cpp":
            self.append(file, "namespace {\nconstexpr int limit = 1;\n} // namespace")
        self.tidy(0, "2 files in 2 units")

    def test_a_compile_error_accepts_nothing_in_its_unit(self):
        self.append("core/a.cpp", '#include "missing.hpp"')
        self.append("core/b.cpp", "void valid();")
        self.tidy(1, "missing.hpp")
        self.tidy(1, "checking 2 files")


if __name__ == "__main__":
    unittest.main()
