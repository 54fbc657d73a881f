"""A file with a skipped test does not exit like one that passed."""

import re
import sys
import unittest

from tests.harness import skips
from tests.harness.programs import ROOT, run_program

PASSES, FAILS = "pass", "self.fail()"
LACKS_A_TOOL = "self.skipTest('memcached is not installed')"
RUNS_ELSEWHERE = "self.skipTest('runs in make test-long')"


def exit_codes(*bodies: str) -> tuple[int, int]:
    """Of a file with these tests: on a developer's machine, and in CI."""
    tests = [f"    def test_{i}(self): {body}" for i, body in enumerate(bodies)]
    head = ["from tests.harness import skips", "import unittest", "class T(unittest.TestCase):"]
    text = "\n".join([*head, *tests, "skips.main()"])
    command = [f"PYTHONPATH={ROOT}", sys.executable, "-B", "-c", text]
    local, ci = (run_program(["env", f"COVEY_REQUIRE_ALL_TESTS={x}", *command]) for x in ("", "1"))
    return local.code, ci.code


class SkipsTest(unittest.TestCase):
    def test_a_missing_tool_is_reported_as_a_skip_and_fails_ci(self) -> None:
        self.assertEqual(exit_codes(PASSES, LACKS_A_TOOL), (77, 1))
        self.assertEqual(exit_codes(FAILS, LACKS_A_TOOL), (1, 1))

    def test_a_test_may_be_left_to_another_run_unless_none_remains(self) -> None:
        self.assertEqual(exit_codes(PASSES, RUNS_ELSEWHERE), (0, 0))
        self.assertEqual(exit_codes(RUNS_ELSEWHERE), (77, 1))

    def test_every_file_that_can_skip_uses_the_shared_main_function(self) -> None:
        # A test also inherits the skips of the base classes in these modules.
        cases = r"harness\.(linearizable_case|migration_case|partition_cases)"
        can_skip = re.compile(rf"unittest\.skip|[sS]kipTest|require_node_packages|{cases}")
        for file in (ROOT / "tests").rglob("*_test.py"):
            text = file.read_text()
            if can_skip.search(text):
                self.assertNotRegex(text, r"unittest\.main\(", f"{file} must call skips.main")


if __name__ == "__main__":
    skips.main()
