"""The checks of linearizable counters accept possible histories, and reject the others."""

import unittest

from raft_checks import INCREMENT, STALE_READ, STRONG_READ, Operation, violations

COUNTER = "ranked", "a"


def at(start: float, kind: str, result: int | None, error: str = "") -> Operation:
    """The operation takes one second."""
    return Operation("dc1", COUNTER, kind, start, start + 1, result, error)


class ChecksTest(unittest.TestCase):
    def test_possible_histories_pass(self) -> None:
        first = at(0, INCREMENT, 1)
        for history in (
            [first, at(0.5, STRONG_READ, 0), at(2, STALE_READ, 0), at(2, STRONG_READ, 1)],
            [first, at(2, INCREMENT, None, "-UNKNOWN"), at(4, STALE_READ, 1), at(6, INCREMENT, 3)],
        ):
            self.assertEqual(violations(history), [])

    def test_each_anomaly_is_found(self) -> None:
        first, unknown = at(0, INCREMENT, 1), at(0, INCREMENT, None, "-UNKNOWN")
        for history, words in (
            ([first, at(0.5, INCREMENT, 1)], "2 increments returned 1"),
            ([first, at(2, STRONG_READ, 0)], "had returned 1"),
            ([unknown, at(2, STALE_READ, 1), at(4, INCREMENT, 1)], "had returned 1"),
            ([at(0, INCREMENT, None, "-CLUSTERDOWN"), at(2, STALE_READ, 1)], "fewer increments"),
            ([at(0, STALE_READ, None)], "missing"),
        ):
            [found] = violations(history)
            self.assertIn(words, found)


if __name__ == "__main__":
    unittest.main()
