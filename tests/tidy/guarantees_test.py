"""Which guarantees guarantees.py reports as untested in CI."""

import unittest

import guarantees

TIERS = """# A comment.

quick process.smoke
full sanitized.simulation.seeds
long simulation.*
full process.moves.join test_a_node_joins
long process.moves
"""
EXECUTED = {"core.ring", "process.smoke", "process.moves.join", "simulation.seeds"}
TESTS = EXECUTED | {"process.moves", "simulation.mixed"}
HEADER = "| Guarantee | Tests |", "| --- | --- |"


def untested(*lines: str) -> list[int]:
    return list(guarantees.untested_lines(enumerate(lines, start=1), TESTS, EXECUTED))


class GuaranteesTest(unittest.TestCase):
    def test_the_first_matching_row_decides_and_the_default_is_the_gate(self) -> None:
        self.assertEqual(guarantees.always_run(TESTS, guarantees.parse_tiers(TIERS)), EXECUTED)

    def test_a_row_needs_one_executed_test(self) -> None:
        covered = "| A | `process.moves`, `simulation.seeds` (one slot) |"
        slow = "| B | `process.moves`, `simulation.mixed` |"
        self.assertEqual(untested(*HEADER, covered, slow), [4])

    def test_only_tests_in_the_last_column_count(self) -> None:
        rows = "| A | |", "| B | `bench/regions.py` |", "| `core.ring` | `process.moves` |"
        self.assertEqual(untested(*HEADER, *rows), [3, 4, 5])

    def test_other_tables_and_plain_text_need_no_test(self) -> None:
        other = "| Level | Responses |", "| --- | --- |", "| ALL | N |"
        self.assertEqual(untested(*HEADER, "| A | `core.ring` |", "", *other, "", "Text."), [])

    def test_each_paragraph_and_list_item_that_cites_tests_is_a_guarantee(self) -> None:
        items = "- A (`process.moves`,", "  `core.ring`).", "- B (`process.moves`)."
        self.assertEqual(untested(*items, "", "C holds", "(`simulation.mixed`)."), [3, 5])


if __name__ == "__main__":
    unittest.main()
