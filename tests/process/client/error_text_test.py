"""A real node produces each phrase that client/error_text.cpp searches for.

If a test fails because a node's message was reworded, keep the phrase in the message: released
commands search for the phrase too.
"""

import json
from typing import Any

from tests.harness import skips
from tests.harness.cluster import Cluster, ProcessTest
from tests.harness.programs import START_SECONDS, Outcome, wait_until

UNAVAILABLE, REJECTED = 3, 5
KEYSPACES: dict[str, dict[str, Any]] = {
    "default": {"policy": "lww"},
    "strong": {"policy": "linearizable", "partitions": 1},
    "merged": {"policy": "mergeable"},
    "cache": {"policy": "cache", "cache-mb": 8},
}
# A part of what the command advises for each error code, unless it recognizes the node's text.
USUAL_ADVICE = {
    "bad_message": "same version as the nodes",
    "behind": "a membership change is in progress",
    "unavailable": "lower --consistency",
    "value_too_large": "raise limits.value-bytes",
}


class ErrorTextCase(ProcessTest):
    cluster: Cluster

    def covey(self, keyspace: str, *arguments: object) -> Outcome:
        return self.cluster.covey("--keyspace", keyspace, *arguments)

    def assert_recognized(self, outcome: Outcome, error: str, phrase: str) -> None:
        self.assertIn(f": {error}: ", outcome.err)
        self.assertIn(phrase, outcome.err)
        self.assertNotIn(USUAL_ADVICE[error], outcome.err)


class RefusalTest(ErrorTextCase):
    keyspaces = {name: settings | {"replication": 1} for name, settings in KEYSPACES.items()}

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.share_cluster(1, cls.keyspaces)

    def test_a_refusal_names_a_keyspace_command(self) -> None:
        outcome = self.covey("default", "keys", "--from", "a")
        self.assert_recognized(outcome, "bad_message", "'covey keyspace ")

    def test_a_refusal_names_another_policy(self) -> None:
        outcome = self.covey("cache", "export")
        self.assert_recognized(outcome, "bad_message", "a keyspace with the policy")

    def test_a_set_is_too_large_for_its_policy(self) -> None:
        outcome = self.covey("merged", "set-add", "large", *range(1001))
        self.assert_recognized(outcome, "value_too_large", "a keyspace with the policy")

    def test_a_context_is_ahead_of_the_replica(self) -> None:
        # A cluster of the same name issues a valid context for a write that this cluster lacks.
        twin = self.start_cluster(1, self.keyspaces)
        self.done(twin.covey("--keyspace", "merged", "set-add", "ahead", "a"))
        read = self.done(twin.covey("--keyspace", "merged", "set-members", "ahead", "--json"))
        context = json.loads(read)["context"]
        outcome = self.covey("merged", "set-remove", "ahead", "a", "--context", context)
        self.assert_recognized(outcome, "behind", "read the key again")

    def test_a_keyspace_is_a_standby(self) -> None:
        standby = self.start_cluster(1, self.keyspaces)
        self.done(standby.covey("keyspace", "alter", "default", "--standby", 1, "--delete-data"))
        self.assert_recognized(standby.covey("get", "key"), "unavailable", "is a standby")

    def test_the_prefix_err_is_removed(self) -> None:
        self.done(self.covey("default", "put", "word", "text"))
        outcome = self.covey("default", "increment", "word")
        self.refused(outcome, REJECTED, "nothing was written: value is not an integer")

    def test_the_prefix_wrongtype_is_translated(self) -> None:
        self.done(self.covey("merged", "put", "string", "text"))
        outcome = self.covey("merged", "set-add", "string", "a")
        self.refused(outcome, REJECTED, "the key holds a value that is not a set")


class MinorityTest(ErrorTextCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.share_cluster(3, KEYSPACES)
        cls.cluster["n2"].kill()
        cls.cluster["n3"].kill()
        wait_until(lambda: cls.cluster.members_up("n1") == {"n1"}, START_SECONDS, "n1 is alone")

    def unavailable(self, keyspace: str, *arguments: str) -> Outcome:
        """Repeats a request, which may succeed or time out until the leases of n1 have ended."""
        outcomes = []

        def is_unavailable() -> bool:
            outcomes.append(self.covey(keyspace, "--timeout-ms", 1000, *arguments))
            return ": unavailable: " in outcomes[-1].err

        wait_until(is_unavailable, START_SECONDS, "n1 refuses the request")
        return outcomes[-1]

    def test_a_partition_lacks_a_majority(self) -> None:
        self.assert_recognized(self.unavailable("strong", "get", "k"), "unavailable", "majority")

    def test_a_change_lacks_voting_members(self) -> None:
        outcome = self.unavailable("default", "keyspace", "add", "other", "--replication", "1")
        self.assert_recognized(outcome, "unavailable", "voting members")

    def test_a_cache_slot_lacks_its_owner(self) -> None:
        outcome = self.unavailable("cache", "put", "k", "v")
        self.assert_recognized(outcome, "unavailable", "the key's slot")

    def test_any_other_text_gets_the_usual_advice(self) -> None:
        outcome = self.unavailable("default", "--consistency", "ALL", "get", "k")
        self.refused(outcome, UNAVAILABLE, USUAL_ADVICE["unavailable"])


if __name__ == "__main__":
    skips.main()
