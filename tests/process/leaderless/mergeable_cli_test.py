"""The covey commands for counters, sets and maps."""

import json
import shutil
import time
import unittest

from tests.harness.cluster import ProcessTest, to_base64, wait_until

KEYSPACES = {
    "default": {"policy": "mergeable", "replication": 2},
    "lww": {"policy": "lww", "replication": 2},
    "strict": {"policy": "linearizable", "replication": 1},
}


class CommandsTest(ProcessTest):
    @classmethod
    def setUpClass(cls):
        # With two replicas on three nodes, n1 forwards some of the keys.
        cls.cluster = cls.share_cluster(3, KEYSPACES)

    def text(self, *arguments, **options):
        return self.done(self.cluster.covey(*arguments, **options)).decode()

    def parsed(self, *arguments):
        return json.loads(self.text("--json", *arguments))

    def fails(self, arguments, code, *words):
        return self.refused(self.cluster.covey(*arguments.split()), code, *words)

    def test_a_counter_adds_up_through_every_node(self):
        self.assertEqual(self.text("counter", "add", "n"), "1\n")
        self.assertEqual(self.text("counter", "add", "n", "010", via="n2"), "11\n")
        self.assertEqual(self.text("increment", "n", via="n3"), "12\n")
        self.assertEqual(self.parsed("counter", "add", "n", "-12")["value"], 0)
        self.assertEqual(self.parsed("counter", "get", "n")["value"], 0)
        self.assertEqual(self.text("counter", "get", "n"), "0\n")
        self.assertEqual(self.text("get", "n"), "0")
        self.text("delete", "n")
        self.fails("counter get n", 1, "not found")

    def test_sets_and_maps_work_under_other_policies_too(self):
        for keyspace in KEYSPACES:
            with self.subTest(keyspace):

                def text(line):
                    return self.text("--keyspace", keyspace, *line.split())

                self.assertEqual(text("set-add s c a b a"), "3\n")
                self.assertEqual(text("set-add s a"), "0\n")
                self.assertEqual(text("set-remove s b x"), "1\n")
                self.assertEqual(text("set-members s"), "a\nc\n")
                self.assertEqual(text("map set m f 1 g 2 n 5"), "3\n")
                self.assertEqual(text("map increment m n -7"), "-2\n")
                self.assertEqual(text("map remove m g"), "1\n")
                self.assertEqual(text("map get m"), "f\t1\nn\t-2\n")
                self.assertEqual(text("map get m n"), "-2")
                self.fails(f"--keyspace {keyspace} map get m g", 1, "no such field")

    def test_words_are_stored_as_typed(self):
        words = ["[a,b]", "{}", "007", "", "get", "a b", "grün", "-", "x\ny", "[]"]
        for i, word in enumerate(words):
            self.text("set-add", f"word{i}", word)
            self.assertEqual(self.parsed("set-members", f"word{i}")["members"], [word])
            self.text("map", "set", f"pair{i}", word, word)
            self.assertEqual(self.parsed("map", "get", f"pair{i}", word)["value"], word)
        self.text("set-add", "words", *words, "--", "-x", "--json")
        self.text("set-add", "words", "\udcff")
        found = self.parsed("set-members", "words")
        self.assertCountEqual(found["members"], [*words, "-x", "--json"])
        self.assertEqual(found["members64"], [to_base64(b"\xff")])
        self.text("map", "set", "pairs", "n", "007", "raw", "\udcff")
        found = self.parsed("map", "get", "pairs")
        self.assertEqual(found["fields"], {"n": "007"})
        self.assertEqual(found["fields64"], {to_base64(b"raw"): to_base64(b"\xff")})

    def test_set_still_writes_keys_that_are_named_like_verbs(self):
        for key in "add", "members":
            self.text("set", key, "value")
            self.assertEqual(self.text("get", key), "value")

    def test_get_lists_elements_and_keeps_the_bytes_for_older_scripts(self):
        self.text("set-add", "listed", "a", "b")
        self.assertEqual(self.text("get", "listed"), "a\nb\n")
        self.assertEqual(self.parsed("get", "listed")["members"], ["a", "b"])
        self.text("--keyspace", "lww", "map", "set", "listed", "f", "v")
        packed = self.done(self.cluster.covey("--keyspace", "lww", "get", "listed"))
        self.text("put", "listed", "-", stdin=packed)
        self.assertEqual(self.text("get", "listed"), "f\tv\n")

    def test_a_context_spares_later_adds(self):
        self.text("set-add", "seen", "a", "b", "c")
        context = self.parsed("set-members", "seen")["context"]
        self.text("set-add", "seen", "a", "d")
        self.assertEqual(self.text("set-remove", "seen", "a", "b", "--context", context), "1\n")
        self.assertEqual(self.text("set-members", "seen"), "a\nc\nd\n")
        self.text("delete", "seen", "--context", context)
        self.assertEqual(self.text("set-members", "seen"), "a\nd\n")
        self.fails(f"set-remove other a --context {context}", 5, "bad_context")

    def test_every_policy_gives_a_time_to_live_only_to_a_new_key(self):
        for keyspace in KEYSPACES:
            for command, read in (
                ("counter add new-n", "counter get new-n"),
                ("set-add new-s a", "set-members new-s"),
                ("map set new-m f 1", "map get new-m"),
                ("map increment new-i f", "map get new-i"),
            ):
                with self.subTest(keyspace=keyspace, command=command):
                    for ttl in "2h", "9h":
                        self.text("--keyspace", keyspace, *command.split(), "--ttl-s", ttl)
                    at_ms = self.parsed("--keyspace", keyspace, *read.split())["expires_at_ms"]
                    self.assertEqual(round((at_ms / 1000 - time.time()) / 3600), 2)

    def test_a_time_to_live_applies_to_a_new_key_until_it_is_changed(self):
        for key in "abcdef":

            def hours_left():
                at_ms = self.parsed("counter", "get", "ttl" + key).get("expires_at_ms")
                return at_ms and round((at_ms / 1000 - time.time()) / 3600)

            self.text("counter", "add", "ttl" + key, "--ttl-s", "2h")
            self.text("counter", "add", "ttl" + key, "--ttl-s", "9h")
            self.assertEqual(hours_left(), 2)
        self.text("expire", "ttlf", "1d")
        self.assertEqual(hours_left(), 24)
        self.text("persist", "ttlf")
        self.assertIsNone(hours_left())
        self.fails("persist ttlf", 1, "no time to live")
        self.text("expire", "ttlf", "1")
        wait_until(lambda: self.cluster.covey("get", "ttlf").code == 1, 60, "the key expires")
        self.fails("expire ttlf 5", 1, "no value")

    def test_refusals_say_what_is_wrong(self):
        self.text("put", "text", "x")
        self.fails("set-add text a", 5, "nothing was written", "not a set")
        self.fails("map increment text f", 5, "not a map")
        self.fails("counter add text", 5, "not an integer")
        for command in "set-members", "map get", "counter get":
            self.fails(f"{command} text", 5, "covey get")
        self.fails("put text y --if-equal x", 5, "'linearizable'")
        self.fails("map set m f", 2, "no value")
        self.fails("set-add m", 2, "MEMBER")
        self.text("set-add", "full", *range(1000))
        error = self.fails("set-add full more", 5, "value_too_large", "1000 elements")
        self.assertNotIn("limits.value-bytes", error)


class RetryTest(ProcessTest):
    def test_an_uncertain_increment_counts_once_and_names_its_cause(self):
        cluster = self.start_cluster(3, {"default": KEYSPACES["default"]})
        # A replica with a full disk serves the read before a write, but refuses the write. The
        # coordinator tries it anyway, because there is a fallback node.
        free_mb = shutil.disk_usage(cluster.home).free >> 20
        for node in cluster["n2"], cluster["n3"]:
            node.terminate()
            node.knobs["storage.min-free-mb"] = free_mb * 7 // 5
            node.start()
        cluster.wait_until_whole()
        # n1 must be a replica of the key.
        for key in map(str, range(40)):
            added = cluster.covey("--consistency", "ALL", "counter", "add", key)
            if "nothing was written" not in added.err:
                break
        self.refused(added, 3, "may have been applied", "earlier attempt failed with")
        cluster["n2"].terminate()
        cluster["n3"].terminate()
        read = cluster.covey("--consistency", "ONE", "counter", "get", key)
        self.assertEqual(self.done(read), b"1\n")


if __name__ == "__main__":
    unittest.main()
