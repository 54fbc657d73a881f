"""The commands covey and coveyd as people and scripts meet them."""

import json
import re
import unittest

from tests.harness.cluster import (
    COVEY,
    COVEYD,
    PORT_POOL,
    ProcessTest,
    json_lines,
    run_program,
    wait_until,
)
from tests.harness.programs import ROOT

ANNOTATED = ROOT / "configs" / "annotated.conf"
SLOTS = 16384

GLOBAL_OPTIONS = ["--node", "--keyspace", "--consistency", "--timeout-ms", "--json", "--version"]
LEVELS = "ONE TWO THREE QUORUM ALL LOCAL_ONE LOCAL_QUORUM EACH_QUORUM".split()
COMMANDS = {
    "put": ["KEY", "VALUE", "--key64", "--context", "--ttl-s"],
    "get": ["KEY", "--key64"],
    "set": ["KEY", "VALUE", "--key64", "--ttl-s"],
    "delete": ["KEY", "--key64", "--context"],
    "import": ["FILE", "--in-flight", "--ack-log", "--skip-acked", "--overwrite", "--rejects"],
    "export": ["--prefix"],
    "keys": ["--prefix", "--limit"],
    "count": ["--prefix"],
    "may-stop": ["NAME", "--wait-s"],
    "upgrade": ["status", "finish"],
    "backup": ["DIR", "--full", "--rate"],
    "restore": ["DIR", "--at", "--as", "--replication", "--continue", "--skip-damaged"],
    "verify": ["DIR", "--at"],
    "clients": [],
    "status": [],
    "members": [],
    "repair": ["--slot"],
    "balance": ["pause", "resume"],
    "ring": ["KEY", "--key64"],
    "keyspace": ["add", "alter", "empty", "remove", "list"],
    "decommission": ["NAME", "--dry-run", "--no-wait"],
    "remove": ["NAME", "--dry-run", "--no-wait"],
    "weight": ["NAME", "W", "--dry-run", "--no-wait"],
    "joins": ["ACTION", "--dry-run", "--no-wait"],
    "cancel": ["NAME", "--dry-run"],
    "watch": ["--once", "--only-given", "--for-s", "--silence-ms", "node_restarted"],
}


def annotated_knobs():
    """Every knob of configs/annotated.conf, as --SECTION.KEY."""
    section, knobs = "", []
    for line in ANNOTATED.read_text().splitlines():
        if found := re.fullmatch(r"\[(.+)\]", line):
            section = found[1].replace("keyspaces.default", "keyspaces.NAME")
        elif found := re.match(r"([a-z0-9-]+) = |; ([a-z0-9-]+) = \S+$", line):
            knobs.append(f"--{section}.{found[1] or found[2]}")
    return knobs


class HelpTest(ProcessTest):
    def text(self, *command):
        outcome = run_program(command)
        self.assertEqual(outcome.err, "")
        return self.done(outcome).decode()

    def test_covey_help_names_every_option_command_level_and_exit_code(self):
        text = self.text(COVEY, "--help")
        for word in GLOBAL_OPTIONS + list(COMMANDS) + LEVELS:
            self.assertIn(word, text)
        for code in range(6):
            self.assertRegex(text, rf"(?m)^  {code}  \w")
        self.assertEqual(self.text(COVEY, "-h"), text)

    def test_the_help_of_a_command_names_every_option_of_it_and_an_example(self):
        for command, words in COMMANDS.items():
            with self.subTest(command=command):
                text = self.text(COVEY, command, "--help")
                for word in [*words, "covey --help"]:
                    self.assertIn(word, text)
                self.assertRegex(text, rf"(?m)^  covey .*\b{command}\b")

    def test_coveyd_help_names_every_knob_of_the_annotated_configuration(self):
        text = self.text(COVEYD, "--help")
        knobs = annotated_knobs()
        self.assertGreater(len(knobs), 40)
        for word in ["--config-file", "--dump-config", "--verify", "--version", *knobs]:
            self.assertRegex(text, rf"(?m)^  {re.escape(word)}\b")

    def test_both_programs_tell_one_version(self):
        covey, coveyd = self.text(COVEY, "--version"), self.text(COVEYD, "--version")
        self.assertRegex(covey, r"^covey \d+\.\d+\.\d+ \(commit [\w-]+\)\n$")
        self.assertEqual(covey.split()[1:], coveyd.split()[1:])


class UsageTest(ProcessTest):
    def test_wrong_usage_is_one_line_and_exit_code_2(self):
        cases = [
            [],
            ["fetch", "key"],
            ["get"],
            ["get", "one", "two"],
            ["put", "key"],
            ["get", "key", "--fast"],
            ["get", "key", "--consistency", "MOST"],
            ["get", "key", "--consistency", "0"],
            ["get", "key", "--consistency", "17"],
            ["get", "key", "--timeout-ms", "0"],
            ["get", "key", "--timeout-ms", "soon"],
            ["get", "key", "--node", "nowhere"],
            ["get", "key", "--node", "127.0.0.1:99999"],
            ["get", "--key64", "no base64!"],
            ["put", "key", "value", "--context", "no base64!"],
            ["put", "key", "value", "--ttl-s", "-1"],
            ["import", "file", "--in-flight", "0"],
            ["import", "/nonexistent/records.jsonl"],
            ["import", "/"],
        ]
        for arguments in cases:
            with self.subTest(arguments=arguments):
                outcome = run_program([COVEY, *arguments])
                self.refused(outcome, 2, "covey: ")
                self.assertEqual(outcome.out, b"")

    def test_a_node_that_is_not_there_is_named(self):
        node = f"127.0.0.1:{PORT_POOL.take()}"
        for command in (["get", "key"], ["put", "key", "v"], ["status"], ["ring"], ["export"]):
            with self.subTest(command=command[0]):
                limits = ["--node", node, "--timeout-ms", "300"]
                outcome = run_program([COVEY, *limits, *command])
                self.refused(outcome, 3, f"covey: {command[0]}: unavailable", node)
                self.assertEqual(outcome.out, b"")


class CommandTest(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.share_cluster(3)

    def covey(self, *arguments, **how):
        return self.cluster.covey(*arguments, **how)

    def test_what_begins_with_a_dash_goes_after_two(self):
        self.done(self.covey("put", "--", "-key", "-value"))
        self.assertEqual(self.done(self.covey("get", "--", "-key")), b"-value")

    def test_options_for_all_commands_stand_before_or_after_the_command(self):
        self.done(self.covey("--keyspace", "lww", "put", "place", "v"))
        self.assertEqual(self.done(self.covey("get", "place", "--keyspace", "lww")), b"v")

    def test_a_stdout_that_takes_nothing_is_an_error(self):
        self.done(self.covey("put", "key", "value"))
        node = self.cluster["n1"].address
        for command in ("get key", "get key --json", "export"):
            with self.subTest(command=command):
                full = ["sh", "-c", f"exec {COVEY} --node {node} {command} > /dev/full"]
                self.refused(run_program(full), 3, "cannot write to stdout")

    def test_the_error_is_that_of_the_write(self):
        # More than any buffer on the way.
        self.done(self.covey("put", "big", "-", stdin=b"v" * 1_000_000))
        node = self.cluster["n1"].address
        for command in "get big", "get big --json", "export", "keys", "members", "put k v --json":
            with self.subTest(command=command):
                full = f"exec {COVEY} --node {node} {command} > /dev/full"
                refused = run_program(["sh", "-c", full])
                self.refused(refused, 3, "cannot write to stdout: No space left on device")
        cut = f"{COVEY} --node {node} get big | head -c 10"
        self.assertIn("cannot write to stdout: Broken pipe", run_program(["sh", "-c", cut]).err)

    def test_a_number_is_counted_in_decimal_and_what_is_none_is_named(self):
        self.assertEqual(self.done(self.covey("increment", "number", "010")), b"10\n")
        self.assertEqual(self.done(self.covey("increment", "number", "08")), b"18\n")
        self.done(self.covey("set", "text", "three"))
        self.done(self.covey("set", "most", str(2**63 - 1)))
        for key, word in ("text", "not an integer"), ("most", "overflow"):
            line = self.refused(self.covey("increment", key), 5, word, "nothing was written")
            self.assertNotIn("version", line)
        for wrong in "", "9223372036854775808":
            self.refused(self.covey("increment", "number", wrong), 2, "BY")
        self.assertEqual(self.done(self.covey("get", "number")), b"18")

    def test_a_delete_of_several_keys_begins_when_all_can_be_deleted(self):
        for key in "several 1", "several 2":
            self.done(self.covey("set", key, "v"))
        refused = self.covey("delete", "several 1", "", "several 2")
        self.refused(refused, 5, "key ''", "nothing was written")
        self.done(self.covey("delete", "k" * 1025, "several 3"))
        self.assertEqual(self.done(self.covey("count", "--prefix", "several ")), b"2\n")
        told = json_lines(self.done(self.covey("delete", "several 1", "several 2", "--json")))
        self.assertEqual([x["key"] for x in told], ["several 1", "several 2"])

    def test_a_context_that_a_failed_get_left_empty_is_refused(self):
        self.done(self.covey("set", "followed", "v"))
        for command in ["put", "followed", "w"], ["delete", "followed"]:
            self.refused(self.covey(*command, "--context", ""), 2, "--context", "is empty")
        self.assertEqual(self.done(self.covey("get", "followed")), b"v")

    def test_set_replaces_what_a_key_has_and_keys_and_count_show_it(self):
        for value in ("one", "two"):
            self.done(self.covey("put", "many values", value))
        self.assertEqual(self.covey("get", "many values").code, 4)
        self.done(self.covey("set", "many values", "three"))
        self.assertEqual(self.done(self.covey("get", "many values")), b"three")
        self.done(self.covey("set", "many keys", "v"))
        listed = self.done(self.covey("keys", "--prefix", "many "))
        self.assertEqual(sorted(listed.splitlines()), [b"many keys", b"many values"])
        one = self.done(self.covey("keys", "--prefix", "many ", "--limit", "1"))
        self.assertEqual(one.count(b"\n"), 1)
        self.assertEqual(self.done(self.covey("keys", "--limit", "0")), b"")
        self.assertEqual(self.done(self.covey("count", "--prefix", "many ")), b"2\n")
        self.done(self.covey("delete", "many keys", "many values"))
        self.assertEqual(self.done(self.covey("count", "--prefix", "many ")), b"0\n")

    def test_an_unknown_command_is_named_with_the_one_that_is_meant(self):
        self.refused(self.covey("ls"), 2, "unknown command 'ls'; did you mean 'keys'?")
        shown = self.done(self.covey("get", "--help"))
        self.assertEqual(self.done(run_program([COVEY, "help", "get"])), shown)

    def test_every_node_tells_the_same_homes_of_a_key(self):
        for key in ["a", "b", "c"]:
            answers = [
                json.loads(self.done(self.covey("ring", key, "--json", via=node)))
                for node in self.cluster.nodes
            ]
            self.assertEqual(answers, answers[:1] * 3)
            self.assertEqual(sorted(answers[0]["homes"]), ["n1", "n2", "n3"])
            self.assertEqual(answers[0]["fallbacks"], [])
        text = self.done(self.covey("ring", "a")).decode()
        self.assertRegex(text, r"^slot +15495\nhomes +n\d n\d n\d\nfallbacks +none\n$")

    def test_the_slot_is_the_one_that_the_published_vector_gives(self):
        ring = json.loads(self.done(self.covey("ring", "123456789", "--json")))
        self.assertEqual(ring["slot"], 0x31C3)

    def test_the_ring_accounts_for_every_slot_of_every_replica(self):
        members = json.loads(self.done(self.covey("ring", "--json")))["members"]
        self.assertEqual([x["name"] for x in members], ["n1", "n2", "n3"])
        self.assertEqual(sum(x["slots"] for x in members), 3 * SLOTS)
        self.assertIn("OF IDEAL", self.done(self.covey("ring")).decode())

    def test_members_tells_who_is_up_since_when_and_with_which_run(self):
        def told(node):
            text = self.done(self.covey("members", "--json", via=node))
            return json.loads(text)

        for node in ("n1", "n3"):
            # Runs are learnt by the first gossip.
            wait_until(
                lambda node=node: all(x["run"] for x in told(node)["members"]),
                30,
                f"{node} has met all",
            )
            answer = told(node)
            self.assertEqual(answer["node"], node)
            self.assertEqual([x["name"] for x in answer["members"]], ["n1", "n2", "n3"])
            for member in answer["members"]:
                self.assertEqual(member["state"], "up")
                self.assertEqual(member["accusers"], [])
                self.assertRegex(member["id"], r"^[0-9a-f-]{36}$")
                self.assertTrue(member["rack"])
                self.assertEqual(member["data_centre"], "dc1")
                self.assertGreater(member["since_us"], 0)
                self.assertIn("round_trip_us", member)
                self.assertIn("heartbeat_age_ms", member)
                self.assertFalse(member["stalled"])
        text = self.done(self.covey("members")).decode()
        for word in ["MEMBER", "STATE", "ACCORDING TO", "RUN", "HEARTBEAT", "n2", "up"]:
            self.assertIn(word, text)

    def test_the_status_tells_members_keyspaces_and_statistics(self):
        for node in self.cluster.nodes:
            status = json.loads(self.done(self.covey("status", "--json", via=node)))
            self.assertEqual(status["node"], node)
            self.assertEqual(status["cluster"], "process-test")
            members = {x["name"]: x["address"] for x in status["members"]}
            self.assertEqual(members, {x.name: x.address for x in self.cluster})
            self.assertTrue(all(x["up"] for x in status["members"]))
            policies = {x["name"]: x["policy"] for x in status["keyspaces"]}
            self.assertEqual(policies, {"default": "siblings", "lww": "lww"})
            self.assertIn("requests.puts", status["statistics"])
        text = self.done(self.covey("status")).decode()
        for word in ["cluster process-test, seen from n1", "MEMBER", "KEYSPACE", "STATISTIC"]:
            self.assertIn(word, text)

    def test_the_environment_names_the_nodes_where_the_command_does_not(self):
        self.done(self.covey("put", "environment", "value"))
        variable = f"COVEY_NODES={self.cluster['n2'].address}"
        asked = run_program(["env", variable, COVEY, "get", "environment"])
        self.assertEqual(self.done(asked), b"value")


if __name__ == "__main__":
    unittest.main()
