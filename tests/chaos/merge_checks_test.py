"""Each check of the mergeable workload accepts a correct result and reports a wrong one."""

import unittest

from merge_checks import (
    Command,
    Period,
    contested_elements,
    differences,
    failures,
    value_violations,
)

ELEMENT = "key", "x"
CUT = [Period("dc1", 10, 20)]


def sent(name: str, at: float, centre: str = "dc1", value: str = "", error: str = "") -> Command:
    return Command(centre, name, ELEMENT, value, at, at + 1, error)


def accepted(commands: list[Command], *candidates: str | None) -> list[str | None]:
    """The candidates that are valid final values. None stands for a missing element."""
    return [
        x
        for x in candidates
        if not value_violations(commands, {} if x is None else {ELEMENT: x}, CUT)
    ]


class MergeChecksTest(unittest.TestCase):
    def test_increments_count_once_if_acknowledged_and_at_most_once_if_unknown(self) -> None:
        commands = [
            sent("HINCRBY", 0, value="5"),
            sent("HINCRBY", 2, value="3", error="-UNKNOWN"),
            sent("HINCRBY", 4, value="1", error="-CLUSTERDOWN"),
        ]
        self.assertEqual(accepted(commands, None, *map(str, range(20))), ["5", "8"])

    def test_an_add_survives_an_earlier_remove(self) -> None:
        self.assertEqual(accepted([sent("SREM", 0), sent("SADD", 2, "dc2")], None, ""), [""])

    def test_an_add_survives_a_later_remove_across_a_partition(self) -> None:
        commands = [sent("SADD", 11), sent("SREM", 15, "dc2")]
        self.assertEqual(accepted(commands, None, ""), [""])
        self.assertEqual(contested_elements(commands, CUT), 1)

    def test_a_remove_that_may_have_seen_the_add_allows_both_results(self) -> None:
        for commands in (
            [sent("SADD", 5), sent("SREM", 15, "dc2")],
            [sent("SADD", 11), sent("SREM", 19.5, "dc2")],
            [sent("SADD", 11, "dc3"), sent("SREM", 15, "dc2")],
            [sent("SREM", 0, error="-UNKNOWN"), sent("SADD", 2)],
        ):
            self.assertEqual(accepted(commands, None, ""), [None, ""], commands)

    def test_removed_replaced_and_unwritten_values_are_reported(self) -> None:
        self.assertEqual(accepted([sent("SADD", 0), sent("SREM", 2)], None, ""), [None])
        commands = [sent("HSET", 0, value="a"), sent("HSET", 2, value="b")]
        self.assertEqual(accepted(commands, None, "a", "b", "c"), ["b"])
        self.assertEqual(accepted([], None, "a"), [None])

    def test_a_node_that_differs_is_reported(self) -> None:
        (text,) = differences({"n1": {ELEMENT: "1"}, "n2": {ELEMENT: "1"}, "n3": {ELEMENT: "2"}})
        self.assertIn("n1 and n3", text)

    def test_a_command_may_fail_only_during_an_outage_of_its_data_centre(self) -> None:
        for at, centre, count in (15, "dc1", 0), (15, "dc2", 1), (25, "dc1", 1):
            failed = sent("SADD", at, centre, error="-CLUSTERDOWN")
            self.assertEqual(len(failures([failed], CUT, 100)), count)

    def test_overload_is_tolerated_up_to_the_given_share(self) -> None:
        commands = [sent("SADD", 0), sent("SADD", 2, error="-TRYAGAIN")]
        self.assertEqual([len(failures(commands, [], x)) for x in (49, 50)], [1, 0])


if __name__ == "__main__":
    unittest.main()
