"""What `covey import` makes of files, of what it is given beside them, and of a second run."""

import json
import os
import pathlib
import unittest
from typing import Any

from tests.harness.cluster import (
    COVEY,
    ProcessTest,
    json_lines,
    record_bytes,
    run_program,
    to_base64,
)


class ImportTest(ProcessTest):
    cluster: Any

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.share_cluster(3)

    def covey(self, *arguments, **how):
        return self.cluster.covey(*arguments, **how)

    def file(self, name, *lines) -> pathlib.Path:
        path = self.cluster.home / name
        path.write_text("".join(f"{line}\n" for line in lines))
        return path

    def test_fields_may_be_written_as_data_frames_do(self):
        year_2100 = 4102444800000
        forms = {"null": 0, '""': 0}
        forms |= {x: year_2100 for x in ("4102444800000.0", "4.1024448e12", '"4102444800000"')}
        lines = [
            f'{{"key":"form {i}","value":"v","value64":null,"sibling":null,"expires_at_ms":{x}}}'
            for i, x in enumerate(forms)
        ]
        self.done(self.covey("import", self.file("forms", *lines)))
        exported = json_lines(self.done(self.covey("export", "--prefix", "form ")))
        expiry = {x["key"]: x.get("expires_at_ms", 0) for x in exported}
        for i, expected in enumerate(forms.values()):
            self.assertEqual(expiry[f"form {i}"], expected)

    def test_expired_records_are_reported_and_mistaken_expiries_rejected(self):
        def overwrite(expiry):
            line = json.dumps({"key": "session", "value": "new", "expires_at_ms": expiry})
            return self.covey("import", "-", "--overwrite", "--json", stdin=line.encode())

        self.done(self.covey("put", "session", "old"))
        self.refused(overwrite(4102444800), 5, "seconds", "1000")
        for wrong in -1, 2**64 - 1, "2100-01-01", True, [1]:
            self.refused(overwrite(wrong), 5, "milliseconds since 1970")
        self.assertEqual(self.done(self.covey("get", "session")), b"old")
        past = overwrite(1_500_000_000_000)
        self.assertEqual(json.loads(self.done(past))["expired"], 1)
        self.assertIn("1 already expired", past.err)

    def test_common_json_mistakes_are_named(self):
        record = b'{"key":"k","value":"v"'
        for rest, cause in (b"}\r{}", "CR"), (b',"expires_at_ms":NaN}', "NaN"), (b",}", "comma"):
            self.refused(self.covey("import", "-", stdin=record + rest), 5, cause)

    def test_an_import_counts_and_names_bad_lines_and_takes_the_others(self):
        lines = [
            '{"key": "good 1", "value": "1"}',
            "no json",
            "",
            '{"key": "no value"}',
            '{"value": "no key"}',
            '{"key64": "!", "value": "no base64"}',
            '["key", "value"]',
            '{"key": "", "value": "empty key"}',
            '{"key": 1, "value": "number"}',
            '{"key64": "' + to_base64(b"good 2") + '", "value64": "' + to_base64(b"2") + '"}',
        ]
        stdin = "\n".join(lines).encode()
        outcome = self.covey("import", "-", "--json", stdin=stdin)
        self.refused(outcome, 5, "2 acknowledged", "7 bad lines", "first 2 4 5 6 7")
        counts = json.loads(outcome.out)
        self.assertEqual(counts["acknowledged"], 2)
        self.assertEqual(counts["rejected_lines"], 7)
        self.assertEqual(counts["first_rejected_lines"], [2, 4, 5, 6, 7])
        self.assertEqual(self.done(self.covey("get", "good 1")), b"1")
        self.assertEqual(self.done(self.covey("get", "good 2")), b"2")

    def test_an_import_counts_what_the_nodes_reject(self):
        lines = [
            {"key": "fits", "value": "v"},
            {"key": "k" * 1025, "value": "v"},
            {"key": "large", "value": "v" * ((1 << 20) + 1)},
        ]
        stdin = "\n".join(map(json.dumps, lines)).encode()
        outcome = self.covey("import", "-", "--json", stdin=stdin)
        self.assertEqual(outcome.code, 5, outcome.err)
        counts = json.loads(outcome.out)
        self.assertEqual(counts["acknowledged"], 1)
        self.assertEqual(counts["failed"], {"key_too_large": 1, "value_too_large": 1})

    def test_an_import_notes_what_was_acknowledged_and_skips_it_next_time(self):
        records = [{"key": f"noted {i}", "value": str(i)} for i in range(100)]
        stdin = "\n".join(map(json.dumps, records)).encode()
        log = self.cluster.home / "noted"
        notes = ["--ack-log", log, "--skip-acked", log, "--json"]
        # The first run begins the log.
        first = json.loads(self.done(self.covey("import", "-", *notes, stdin=stdin)))
        self.assertEqual((first["acknowledged"], first["skipped"]), (100, 0))
        noted = sorted(line.split()[0] for line in log.read_text().splitlines())
        self.assertEqual(noted, sorted(to_base64(x["key"].encode()) for x in records))
        second = json.loads(self.done(self.covey("import", "-", *notes, stdin=stdin)))
        self.assertEqual((second["acknowledged"], second["skipped"]), (0, 100))

    def test_a_resumed_import_writes_nothing_twice(self):
        records = [{"key": f"resumed {i}", "value": str(i)} for i in range(50)]
        stdin = "\n".join(map(json.dumps, records)).encode()
        self.done(self.covey("import", "-", stdin=stdin))
        # Nothing was noted as acknowledged: all of it is looked at again.
        nothing = self.cluster.home / "noted-nothing"
        nothing.touch()
        self.done(self.covey("import", "-", "--skip-acked", nothing, stdin=stdin))
        for record in records:
            self.assertEqual(self.done(self.covey("get", record["key"])).decode(), record["value"])

    def test_lines_of_one_key_take_effect_in_their_order(self):
        keys = [f"ordered {i}" for i in range(50)]
        lines = [{"key": key, "value": str(n)} for n in range(20) for key in keys]
        stdin = "\n".join(map(json.dumps, lines)).encode()
        for keyspace, options in (("lww", []), ("default", ["--overwrite"])):
            with self.subTest(keyspace=keyspace):
                where = ["--keyspace", keyspace]
                self.done(self.covey("import", "-", *where, *options, stdin=stdin))
                found = self.done(self.covey("export", "--prefix", "ordered ", *where))
                self.assertEqual([x["value"] for x in json_lines(found)], ["19"] * len(keys))

    def test_what_was_not_taken_can_be_mended_and_imported(self):
        rejects = self.cluster.home / "rejects"
        too_long = '{"key":"' + "k" * 1025 + '","value":"v"}'
        lines = ['{"key":"taken","value":"v"}', "no json", too_long]
        outcome = self.covey("import", "-", "--rejects", rejects, stdin="\n".join(lines).encode())
        self.assertEqual(outcome.code, 5, outcome.err)
        self.assertIn("rejected records saved to", outcome.err)
        self.assertEqual(sorted(rejects.read_text().splitlines()), sorted(lines[1:]))

    def test_an_import_replaces_what_is_there_only_when_told_to(self):
        self.done(self.covey("put", "replaced", "old"))
        record = b'{"key":"replaced","value":"new"}\n'
        self.done(self.covey("import", "-", "--overwrite", stdin=record))
        self.assertEqual(self.done(self.covey("get", "replaced")), b"new")
        self.done(self.covey("import", "-", stdin=record.replace(b"new", b"newer")))
        self.assertEqual(self.covey("get", "replaced").code, 4)

    def test_what_one_cluster_exports_another_imports_and_exports_again(self):
        keys = [b"text", "täxt ☂".encode(), b"line\nbreak", b'"quoted"\\', bytes(range(256))]
        records = {key: key[::-1] * 2 for key in keys} | {b"empty": b""}
        records |= {f"key {i}".encode(): b"v" * i for i in range(500)}
        lines = "".join(
            json.dumps({"key64": to_base64(key), "value64": to_base64(value)}) + "\n"
            for key, value in records.items()
        )
        one, other = self.start_cluster(1), self.start_cluster(3)
        self.done(one.covey("import", "-", stdin=lines.encode()))
        exported = self.done(one.covey("export"))
        self.assertEqual(dict(map(record_bytes, json_lines(exported))), records)
        self.done(other.covey("import", "-", stdin=exported))
        some = self.done(one.covey("export", "--prefix", "key 1"))
        self.assertEqual(
            dict(map(record_bytes, json_lines(some))),
            {k: v for k, v in records.items() if k.startswith(b"key 1")},
        )
        again = self.done(other.covey("export", via="n2"))
        self.assertEqual(sorted(again.splitlines()), sorted(exported.splitlines()))

    def test_what_is_read_is_never_written_to(self):
        text = '{"key":"kept","value":"v"}'
        # Without its last line end, which a log of acknowledgements would lose.
        records = self.file("kept", text)
        records.write_text(f"{text}\n{text}")
        link, hard = self.cluster.home / "link", self.cluster.home / "hard"
        link.symlink_to(records)
        os.link(records, hard)
        before = records.read_text()
        for name in records, link, hard, f"{self.cluster.home}/./kept":
            for option in "--rejects", "--ack-log":
                with self.subTest(name=name, option=option):
                    self.refused(self.covey("import", records, option, name), 2, option)
                    self.assertEqual(records.read_text(), before)
        node = self.cluster["n1"].address
        shell = f"exec {COVEY} --node {node} import - --rejects {link} < {records}"
        self.refused(run_program(["sh", "-c", shell]), 2, "--rejects")
        self.assertEqual(records.read_text(), before)

    def test_nothing_is_emptied_for_an_import_that_cannot_begin(self):
        rejects = self.file("precious", "no json")
        log = self.file("precious log", to_base64(b"k"))
        records = self.file("precious records", '{"key":"k","value":"v"}')
        for wrong in (
            ["typo"],
            [records, "--skip-acked", "typo"],
            [records, "--skip-acked", records],
            [records, "--ack-log", "/nonexistent/log"],
        ):
            with self.subTest(wrong=wrong):
                refused = self.covey("import", *wrong, "--rejects", rejects)
                self.refused(refused, 2, "covey: import: ")
                self.assertEqual(rejects.read_text(), "no json\n")
        for option in "--ack-log", "--skip-acked":
            refused = self.covey("import", records, option, log, "--rejects", log)
            self.refused(refused, 2, "--rejects")
            self.assertEqual(log.read_text(), to_base64(b"k") + "\n")

    def test_a_line_that_was_mended_is_written_whatever_else_its_key_had(self):
        other = '{"key":"mended","value":"other"}'
        bad, good = '{"key":"mended","value":7}', '{"key":"mended","value":"7"}'
        log, rejects = self.cluster.home / "mended log", self.cluster.home / "mended rejects"
        resumed = ["--ack-log", log, "--skip-acked", log, "--json"]
        where = ["--keyspace", "lww"]

        def values(*options):
            found = self.covey("get", "mended", "--json", *options).out
            return {x["value"] for x in json_lines(found)}

        records = self.file("mended records", bad, other)
        for options in where, []:
            log.unlink(missing_ok=True)
            outcome = self.covey("import", records, *resumed, "--rejects", rejects, *options)
            self.assertEqual(outcome.code, 5, outcome.err)
            self.assertEqual(rejects.read_text(), bad + "\n")
            mended = self.file("mended again", good, other)
            self.done(self.covey("import", mended, *resumed, *options))
            # In lww the last line of the file wins.
            self.assertEqual(values(*options), {"other"} if options else {"7", "other"})
            again = json.loads(self.done(self.covey("import", mended, *resumed, *options)))
            self.assertEqual((again["acknowledged"], again["skipped"]), (0, 2))
        # The rejects alone.
        log.write_text("")
        self.done(self.covey("import", self.file("one", other), *resumed, *where))
        self.done(self.covey("import", self.file("rest", good), *resumed, *where))
        self.assertEqual(values(*where), {"7"})


if __name__ == "__main__":
    unittest.main()
