"""The notation, budgets and summary of bench/width.py. Nothing here starts a server."""

import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bench"))

import figures  # noqa: E402
import width  # noqa: E402
import width_dynamodb  # noqa: E402
from width_cases import (FAMILIES, FILLS, OWN_BUDGETS, Case, expand, key_letters,  # noqa: E402
                         parse_cases, select)
from width_meter import ErrorReply, Row  # noqa: E402

CASES = [x for cases in select("").values() for x in cases]


def words(text, n=10, first=7, count=1):
    return list(expand(text, n, range(first, first + count)))


class NotationTest(unittest.TestCase):
    def test_an_entry_gives_a_case_for_each_size(self):
        cases = parse_cases("redis", "\nac GET @v | - PING\nS get @v = GET @v\n")
        self.assertEqual([(x.name, x.n) for x in cases], [
            ("redis GET @v 100B", 100), ("redis GET @v 1MB", 10**6), ("redis PING", 100),
            ("redis get @v n=10", 10),
        ])

    def test_an_operation_has_all_commands_of_its_case(self):
        self.assertEqual(words("SET k#i #v;DEL k#i", n=3, count=2),
                         [["SET", "k7", "vvv"], ["DEL", "k7"], ["SET", "k8", "vvv"], ["DEL", "k8"]])

    def test_a_star_repeats_words_only_if_a_number_follows(self):
        self.assertEqual(words("MSET k#j,#n*2"), [["MSET", "k0", "10", "k1", "10"]])
        self.assertEqual(words("KEYS a* *"), [["KEYS", "a*", "*"]])

    def test_small_keys_take_turns_and_a_large_one_is_alone(self):
        self.assertEqual(words("HLEN @h", first=499, count=2),
                         [["HLEN", "h10:499"], ["HLEN", "h10:0"]])
        self.assertEqual(words("HLEN @h", n=10**5), [["HLEN", "h100000:0"]])

    def test_a_later_command_can_put_back_the_random_element(self):
        commands = words("SREM @s m#r;SADD @s m#r", n=10**5, count=20)
        self.assertEqual([x[2] for x in commands[::2]], [x[2] for x in commands[1::2]])
        self.assertGreater(len({x[2] for x in commands}), 10)


class CasesTest(unittest.TestCase):
    def test_names_are_unique_and_fit_their_column(self):
        self.assertEqual(len({x.name for x in CASES}), len(CASES))
        self.assertLessEqual(max(len(x.name) for x in CASES), width.NAME_WIDTH)

    def test_every_case_can_be_turned_into_requests(self):
        for case in CASES:
            with self.subTest(case.name):
                self.assertLessEqual(key_letters(case.text), set(FILLS))
                if case.family.endswith("dynamodb"):
                    width_dynamodb.body(*width_dynamodb.request_and_indexes(case), case.n, 0)
                else:
                    self.assertTrue(words(case.text))

    def test_every_family_has_servers_and_a_case_in_the_smoke_run(self):
        self.assertEqual(list(width.SETUPS), list(FAMILIES))
        self.assertEqual(list(select(figures.WIDTH_SAMPLE)), list(FAMILIES))

    def test_every_own_budget_applies_to_a_case_but_to_none_of_the_scale_families(self):
        for start, budget in OWN_BUDGETS.items():
            self.assertIn(budget, [x.budget for x in CASES if x.name.startswith(start)], start)
        for family, cases in select("^scale").items():
            self.assertEqual({x.budget for x in cases}, {FAMILIES[family][1]})


class SummaryTest(unittest.TestCase):
    def test_the_worst_case_is_the_furthest_over_its_own_budget(self):
        micros = {"PING": 2, "GET @v": 12, "DBSIZE": 100}
        rows = [Row(Case("redis", text, 100, ""), x, 2, "") for text, x in micros.items()]
        self.assertEqual(width.summary(rows).rows,
                         [["`redis`", "3", "6.00", "1", "`GET @v`", "6.00", "5"]])

    def test_a_refused_operation_is_over_budget(self):
        row = Row.failed(CASES[0], ErrorReply("-ERR refused"))
        self.assertRegex(width.report([row]), "-ERR refused\n1 of 1 are over budget$")


if __name__ == "__main__":
    unittest.main()
