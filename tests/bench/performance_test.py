"""How bench/performance.py guards, keeps and writes results, in a repository of its own."""

import contextlib
import io
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bench"))

import performance  # noqa: E402
from tables import Table, ratio_of_medians, read_blocks, replace_blocks  # noqa: E402

COLUMNS = ["Protocol", "Policy", "Writes/s", "Write p99, ms"]


def block(name, text="old"):
    return f"<!-- figures: {name} -->\n{text}\n\n<!-- end -->\n"


class PublishTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.page, self.readme = (self.root / x for x in performance.PAGES)
        self.page.parent.mkdir(parents=True)
        self.page.write_text(f"before\n{block('origin')}between\n{block('throughput')}after\n")
        self.readme.write_text(block("headlines"))
        self.git("init")
        self.git("add", ".")
        self.commit()
        self.measured = []

    def git(self, *arguments):
        user = "-c", "user.name=test", "-c", "user.email=test@example.com"
        return subprocess.check_output(["git", "-C", self.root, *user, *arguments], text=True,
                                       stderr=subprocess.DEVNULL)

    def commit(self):
        self.git("commit", "--all", "--allow-empty", "--message", "Change")
        self.hash = self.git("rev-parse", "HEAD")[:7]
        self.build(self.hash)

    def build(self, commit, programs=performance.PROGRAMS):
        for name in programs:
            (self.root / name).write_text(f"#!/bin/sh\necho '{name} 1.0.0 (commit {commit})'\n")
            (self.root / name).chmod(0o755)

    def row(self, policy):
        self.measured.append(policy)
        table = Table(COLUMNS, caption="Medians.")
        table.add("Redis", f"`{policy}`", "1,000", "2.50", samples=[999, 1000, 1001])
        return {"throughput": table}

    def publish(self, second=None):
        measurements = {
            "first": lambda _: self.row("linearizable"),
            "second": second or (lambda _: self.row("lww")),
        }
        performance.publish(self.root, self.root, measurements)

    def interrupt(self):
        def interrupted(_):
            raise KeyboardInterrupt

        with self.assertRaises(KeyboardInterrupt):
            self.publish(interrupted)

    def result(self, name):
        return self.root / "build/performance" / self.hash / f"{name}.json"

    def assert_refused(self, error, words, second=None):
        before = self.page.read_text(), self.readme.read_text()
        with self.assertRaisesRegex(error, words):
            self.publish(second)
        self.assertEqual((self.page.read_text(), self.readme.read_text()), before)

    def test_only_the_blocks_change(self):
        self.publish()
        origin = f"Measured at commit {self.hash} on {performance.describe_machine(self.root)}."
        table = (
            "Medians.\n\n| Protocol | Policy | Writes/s | Write p99, ms |\n"
            "| --- | --- | --- | --- |\n"
            "| Redis | `linearizable` | 1,000 | 2.50 |\n| Redis | `lww` | 1,000 | 2.50 |"
            f"\n\n{origin}"
        )
        self.assertEqual(
            self.page.read_text(),
            f"before\n{block('origin', origin)}between\n{block('throughput', table)}after\n",
        )
        headline = (
            "Medians.\n\n| Protocol | Policy | Writes/s |\n| --- | --- | --- |\n"
            f"| Redis | `linearizable` | 1,000 |\n\n{origin}"
        )
        self.assertEqual(self.readme.read_text(), block("headlines", headline))
        kept = json.loads(self.result("first").read_text())
        self.assertEqual(kept["tables"]["throughput"]["samples"], [[999, 1000, 1001]])

    def test_other_tables_keep_their_commit_if_only_the_throughput_is_measured(self):
        others = block("origin", "Measured earlier.") + block("peers", "Caption.\n\n| A |")
        self.page.write_text(others + block("throughput"))
        self.commit()
        measurements = {"first": lambda _: self.row("linearizable")}
        performance.publish(self.root, self.root, measurements, is_partial=True)
        self.assertIn(others, self.page.read_text())
        for file, name in (self.page, "throughput"), (self.readme, "headlines"):
            written = read_blocks(file.read_text())[name]
            self.assertIn("| Redis | `linearizable` | 1,000 |", written)
            self.assertIn(f"Measured at commit {self.hash}", written)

    def test_a_selected_table_names_its_commit_and_leaves_the_readme_alone(self):
        self.publish()
        self.page.write_text(self.page.read_text() + block("peers"))
        self.commit()
        before, readme = read_blocks(self.page.read_text()), self.readme.read_text()
        measurements = {"peers": lambda _: {"peers": Table(["A"])}}
        performance.publish(self.root, self.root, measurements, is_partial=True)
        after = read_blocks(self.page.read_text())
        self.assertIn(f"| A |\n| --- |\n\nMeasured at commit {self.hash}", after["peers"])
        self.assertEqual(after | {"peers": "old"}, before)
        self.assertEqual(self.readme.read_text(), readme)

    def test_an_interrupted_run_changes_no_page_and_resumes(self):
        self.interrupt()
        self.assertEqual(self.git("status", "--porcelain", "-uno"), "")
        self.publish()
        self.assertEqual(self.measured, ["linearizable", "lww"])
        self.assertIn("`linearizable`", self.page.read_text())

    def test_results_of_another_commit_are_not_used(self):
        self.interrupt()
        self.commit()
        self.publish()
        self.assertEqual(self.measured, ["linearizable", "linearizable", "lww"])

    def test_results_of_another_machine_are_not_used(self):
        self.interrupt()
        file = self.result("first")
        file.write_text(json.dumps(json.loads(file.read_text()) | {"machine": "another"}))
        self.publish()
        self.assertEqual(self.measured, ["linearizable", "linearizable", "lww"])

    def test_uncommitted_changes_are_refused(self):
        self.readme.write_text("changed")
        self.assert_refused(RuntimeError, "commit these changes first:\n.*README.md")
        self.assertEqual(self.measured, [])

    def test_each_program_must_be_of_the_commit(self):
        for name in performance.PROGRAMS:
            for commit in "0000000", f"{self.hash}-dirty":
                self.build(self.hash)
                self.build(commit, [name])
                self.assert_refused(RuntimeError, f"{name} .* is not of commit {self.hash}")
        self.assertEqual(self.measured, [])

    def test_covey_bench_is_needed_only_by_the_measurements_that_may_run_it(self):
        self.publish()
        self.commit()
        (self.root / "covey-bench").unlink()
        measurements = dict.fromkeys(["valkey", "width"], lambda _: {})
        performance.publish(self.root, self.root, measurements, is_partial=True)
        with self.assertRaises(FileNotFoundError):
            performance.publish(self.root, self.root, measurements | {"feed": lambda _: {}}, True)

    def test_a_result_is_dropped_if_a_program_was_replaced_meanwhile(self):
        def rebuilds(_):
            self.build("0000000")
            return self.row("lww")

        self.assert_refused(RuntimeError, "is not of commit", rebuilds)
        self.assertFalse(self.result("second").exists())

    def test_a_table_without_a_block_is_refused(self):
        self.assert_refused(ValueError, "add markers.*extra", lambda _: {"extra": Table(["A"])})

    def test_a_block_without_a_table_is_refused(self):
        self.readme.write_text(block("headlines") + block("stale"))
        self.commit()
        self.assert_refused(ValueError, "no measurement fills the block stale")

    def test_a_block_without_an_end_is_refused(self):
        self.page.write_text(f"<!-- figures: origin -->\nprose\n{block('throughput')}")
        self.commit()
        self.assert_refused(ValueError, "origin needs exactly one line")


class PagesTest(unittest.TestCase):
    def test_the_throughput_table_is_selected_with_all_of_its_rows(self):
        self.assertEqual(list(performance.selected(["feed", "throughput"])),
                         [*performance.THROUGHPUT, "feed"])
        self.assertEqual(performance.selected(performance.SELECTIONS), performance.MEASUREMENTS)

    def test_a_ratio_is_that_of_the_medians_and_not_the_median_of_the_rounds(self):
        self.assertEqual(ratio_of_medians([2, 4, 9], [4, 1, 3]), "1.33 (0.50-4.00)")

    def test_every_table_of_the_performance_page_is_in_a_block(self):
        page = (performance.ROOT / performance.PAGES[0]).read_text()
        self.assertNotIn("\n|", replace_blocks(page, dict.fromkeys(read_blocks(page), "")))

    def test_the_rows_of_the_readme_equal_those_of_the_performance_page(self):
        page, readme = (read_blocks((performance.ROOT / x).read_text()) for x in performance.PAGES)
        self.assertEqual(readme, {"headlines": performance.headlines(page["throughput"])})
        for protocol, policy in performance.HEADLINES:
            self.assertIn(f"| {protocol} | {policy} |", readme["headlines"])


if __name__ == "__main__":
    unittest.main()
