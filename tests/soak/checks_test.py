"""Each check of the soak test accepts a correct history and rejects wrong ones."""

import unittest

import checks


class ChecksTest(unittest.TestCase):
    def test_a_snapshot_has_whole_transactions_of_its_time(self) -> None:
        history = {"client": [checks.Write(1, 3, {"client": 1, "a": -5, "b": 5})]}

        def check(time: float, **balances: int) -> None:
            items = [{"id": name, "balance": x} for name, x in balances.items()]
            checks.check_balances(items, history, time, time)

        check(2)
        check(2, client=1, a=-5, b=5)
        self.assertRaises(AssertionError, check, 4)
        self.assertRaises(AssertionError, check, 0, client=1, a=-5, b=5)
        self.assertRaises(AssertionError, check, 4, client=1, a=-5)
        self.assertRaises(AssertionError, check, 4, client=2, a=-10, b=10)

    def test_a_stream_neither_repeats_nor_skips_a_change(self) -> None:
        first, second, third = ({"id": "a", "changes": x} for x in (1, 2, 3))
        checks.apply_change({"a": first}, first, second)
        for old, new in ({}, first), (second, third), (first, third):
            self.assertRaises(AssertionError, checks.apply_change, {"a": first}, old, new)

    def test_a_job_is_neither_lost_nor_completed_twice(self) -> None:
        checks.check_jobs({1}, {1, 2}, [1])
        self.assertRaises(AssertionError, checks.check_jobs, {1, 2}, {1}, [1])
        self.assertRaises(AssertionError, checks.check_jobs, {1}, {1}, [1, 1])

    def test_a_cache_returns_no_replaced_value(self) -> None:
        key = checks.CachedKey()
        key.current, key.unacknowledged = 1, {2}
        for value in 1, 2, None:
            key.check_read(value)
        self.assertRaises(AssertionError, key.check_read, 1)
        key.current = None
        self.assertRaises(AssertionError, key.check_read, 2)

    def test_a_trigger_may_repeat_a_change_but_not_skip_one(self) -> None:
        first, second, third = ({"id": "a", "changes": x} for x in (1, 2, 3))
        items = {"a": second}
        checks.apply_delivery(items, first)
        self.assertEqual(items, {"a": second})
        self.assertRaises(AssertionError, checks.apply_delivery, {"a": first}, third)

    def test_a_copy_has_exactly_the_items_of_its_table(self) -> None:
        checks.check_same_items("the copy", {"a": 1}, {"a": 1})
        for copy in {"b": 1}, {"a": 2}, {"a": 1, "b": 1}, dict[str, int]():
            self.assertRaises(AssertionError, checks.check_same_items, "the copy", copy, {"a": 1})

    def test_an_outage_needs_an_alert_that_names_its_cause(self) -> None:
        cause = {"alertname": "CoveyNodeSick", "instance": "n1"}

        def outage(seconds: int, *firing: checks.Alert) -> None:
            judge = checks.AlertJudge()
            judge.observe(0, {"app": 1}, [cause], [cause])
            judge.observe(1, {"app": 2}, [], [cause])
            judge.observe(2, {"app": 2}, list(firing), [cause])
            judge.observe(1 + seconds, {"app": 3}, [], [cause])

        outage(10)
        outage(11, cause | {"cause": "disk"})
        self.assertRaises(AssertionError, outage, 11)
        self.assertRaises(AssertionError, outage, 12, cause)
        self.assertRaises(AssertionError, outage, 11, {"alertname": "CoveyRequestsFail"})
        self.assertRaises(AssertionError, outage, 2, cause | {"instance": "n2"})

    def test_no_alert_may_fire_in_a_calm_period(self) -> None:
        symptoms = [{"alertname": "CoveySlow"}]
        checks.AlertJudge().observe(0, {}, symptoms, [])
        self.assertRaises(AssertionError, checks.AlertJudge().observe, 0, {}, symptoms, None)

    def test_steady_growth_is_a_leak_but_warming_up_is_not(self) -> None:
        for resource in checks.MAX_GROWTH:
            self.assertTrue(checks.is_level(resource, [min(x, 200) for x in range(100, 400)]))
            self.assertFalse(checks.is_level(resource, range(100, 400)))


if __name__ == "__main__":
    unittest.main()
