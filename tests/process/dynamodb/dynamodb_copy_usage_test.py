"""Table copies, exports and triggers with ordinary mistakes, and with other servers' habits."""

import contextlib
import os
import subprocess
import time
import unittest
from unittest import mock

from tests.harness.cluster import COVEY
from tests.harness.dynamodb import WAIT_SECONDS
from tests.harness.loopback import isolate
from tests.harness.mock_dynamodb import ApiError, MockDynamoDB
from tests.harness.programs import REJECTED, USAGE, run_program
from tests.harness.table_copies import CopyCase, NodeApi, fill, items_of, key
from tests.harness.triggers import Function, Reply, Trigger

TTL = {"Enabled": True, "AttributeName": "expires"}


class LaxServer(MockDynamoDB):
    """Like moto, it accepts any type of iterator. It also notes the regions of requests."""

    def __init__(self):
        self.regions = set()
        self.has_ttl = True
        super().__init__()

    def serve(self, operation, text, headers):
        self.regions.add(headers["Authorization"].split("/")[2])
        return super().serve(operation, text, headers)

    def GetShardIterator(self, StreamArn, ShardId, ShardIteratorType, **request):
        if ShardIteratorType != "AT_TIMESTAMP":
            return super().GetShardIterator(StreamArn, ShardId, ShardIteratorType, **request)
        shard = self.shard(StreamArn, ShardId)
        return {"ShardIterator": self.iterator(StreamArn, shard, len(shard.records))}

    def UpdateTimeToLive(self, TableName, TimeToLiveSpecification):
        if not self.has_ttl:
            raise ApiError("UnknownOperationException")
        return super().UpdateTimeToLive(TableName, TimeToLiveSpecification)


class CopyUsageTest(CopyCase):
    def servers(self):
        source, target = (self.enterContext(contextlib.closing(LaxServer())) for _ in range(2))
        self.create(source, 3)
        return source, target

    def test_a_source_that_ignores_the_type_of_an_iterator_loses_no_change(self):
        source, target = self.servers()
        self.done(self.copy(source, target))
        fill(source, self.table, range(3, 6))
        self.finish(source, target)
        self.assert_equal_tables(source, target)

    def test_an_end_without_a_region_takes_that_of_the_other(self):
        config = self.home / "credentials"
        config.write_text("[new]\naws_access_key_id=a\naws_secret_access_key=b\nregion=sa-east-1\n")
        environment = os.environ | {"AWS_SHARED_CREDENTIALS_FILE": str(config)}
        for regions, *options in [
            (("us-east-1", "us-east-1"),),
            (("eu-west-1", "eu-west-1"), "--from-region=eu-west-1"),
            (("eu-west-1", "eu-west-1"), "--to-region=eu-west-1"),
            (("eu-west-1", "us-west-2"), "--from-region=eu-west-1", "--to-region=us-west-2"),
            (("eu-west-1", "sa-east-1"), "--from-region=eu-west-1", "--to-profile=new"),
        ]:
            source, target = self.servers()
            outcome = self.copy(source, target, *options, env=environment)
            self.fails(outcome, 0, f"in region {regions[1]}")
            self.assertEqual([source.regions, target.regions], [{x} for x in regions])

    def test_a_second_switch_does_not_pass_over_writes_since_the_first(self):
        source, target = self.servers()
        source.call("UpdateTimeToLive", TableName=self.table, TimeToLiveSpecification=TTL)
        expired = key(9) | {"expires": {"N": str(int(time.time()) - 60)}}
        source.call("PutItem", TableName=self.table, Item=expired)
        self.finish(source, target)
        expiry = {"Type": "Service", "PrincipalId": "dynamodb.amazonaws.com"}
        with source.lock:
            source.table(self.table).write(key(9), is_delete=True, userIdentity=expiry)
        self.finish(source, target)
        fill(source, self.table, [3])
        outcome = self.copy(source, target, "--finish", "--quiet-s=1")
        self.fails(outcome, REJECTED, "written since", "--changes-only")
        self.assertNotIn(3, items_of(target, self.table))
        self.state_file().unlink()
        self.finish(source, target, "--changes-only", "--verify")
        self.assert_equal_tables(source, target)

    def test_the_way_back_names_the_missing_option(self):
        source, target = self.servers()
        self.create(target, 3, StreamSpecification=None)
        self.fails(self.copy(source, target, "--follow"), REJECTED, "add --changes-only")

    def test_a_target_that_already_has_a_stream_gets_a_warning(self):
        source, target = self.servers()
        self.assertNotIn("warning:", self.copy(source, target, "--as=Other").err)
        self.create(target, 0)
        self.fails(self.copy(source, target), 0, "a record for each copied item")

    def test_a_failed_switch_says_what_remains(self):
        source, target = self.servers()
        source.call("UpdateTimeToLive", TableName=self.table, TimeToLiveSpecification=TTL)
        target.has_ttl = False
        outcome = self.copy(source, target, "--finish", "--quiet-s=1")
        self.fails(outcome, REJECTED, "UpdateTimeToLive", "The items are copied")
        target.has_ttl = True
        self.finish(source, target)

    def test_a_missing_profile_is_named_without_the_options_of_s3(self):
        outcome = self.copy(*self.servers(), "--to-profile=absent")
        self.fails(outcome, USAGE, "profile absent has no access key")
        self.assertNotIn("--s3", outcome.err)

    def test_profiles_are_read_as_by_the_tools_of_aws(self):
        source, _ = self.servers()
        program = self.home / "my #1 tool"
        program.write_text('#!/bin/sh\necho \'{"AccessKeyId":"TOOL","SecretAccessKey":"x"}\'\n')
        program.chmod(0o700)
        secret = "aws_secret_access_key = x\n"
        (self.home / "config").write_text(
            f'[default]\ncredential_process = "{program}"\n'
            f"[profile x]\naws_access_key_id = RIGHT\n{secret}"
            "[x]\naws_access_key_id = WRONG\nregion = wrong\n"
            "[profile half]\naws_access_key_id = HALF\n")

        def export(name, **variables):
            kept = {k: v for k, v in os.environ.items() if not k.startswith("AWS_")}
            kept |= {"HOME": str(self.home), "AWS_CONFIG_FILE": "config"}
            command = [COVEY, "export", "--table", self.table, name, "--endpoint-url", source.url]
            return subprocess.run(command, cwd=self.home, env=kept | variables, text=True,
                                  capture_output=True, timeout=WAIT_SECONDS)

        for profile, signer in ("default", "TOOL"), ("x", "RIGHT"):
            self.assertEqual(export(profile, AWS_PROFILE=profile).returncode, 0)
            self.assertRegex(source.last_headers["Authorization"], rf"={signer}/\d+/us-east-1/")
        source.calls.clear()
        self.assertIn("profile typo of AWS_PROFILE", export("a", AWS_PROFILE="typo").stderr)
        self.assertIn("has no access key", export("b", AWS_PROFILE="half").stderr)
        self.assertIn("must be set together", export("c", AWS_ACCESS_KEY_ID="HALF").stderr)
        self.assertEqual(source.calls, set())

    def test_a_source_whose_ttl_may_not_be_read_is_refused_at_the_start(self):
        source, target = self.servers()
        source.DescribeTimeToLive = mock.Mock(side_effect=ApiError("AccessDeniedException"))
        self.fails(self.copy(source, target), REJECTED, "DescribeTimeToLive")
        self.assertEqual(target.tables, {})

    def test_an_export_refuses_a_url_and_names_the_region_of_a_missing_table(self):
        source, _ = self.servers()
        for table, place, code, words in [
            (self.table, "s3://bucket/orders", USAGE, "local directory"),
            ("Missing", "export", REJECTED, "region is us-east-1"),
        ]:
            command = [COVEY, "export", "--table", table, place, "--endpoint-url", source.url]
            done = subprocess.run(
                command, cwd=self.home, capture_output=True, text=True, timeout=WAIT_SECONDS)
            self.assertEqual((done.returncode, words in done.stderr), (code, True), done)
        self.assertFalse((self.home / "s3:").exists())

    def test_a_trigger_follows_its_headers_file(self):
        node = NodeApi(self.start_dynamodb(1)["n1"])
        self.create(node, 1)
        file = self.home / "headers"
        token = ["first"]
        accepted = []

        def handle(event, headers):
            if headers["Authorization"] != token[0]:
                return Reply(401)
            accepted.append(headers)
            return None

        function = Function(handle)
        self.addCleanup(function.close)
        function.start()
        options = self.table, "--endpoint-url", node.url, "--post", function.url
        options += "--headers-file", str(file)
        for line in "Authorization secret", "Authorization: ", "\u201cA: secret\u201d":
            file.write_text(f"# a comment\n{line}\n", encoding="utf-8")
            outcome = run_program([COVEY, "trigger", *options])
            self.fails(outcome, USAGE, "line 2 of --headers-file")
            self.assertNotIn("secret", outcome.err)
        for text, cause in (b"", "no header"), (b"\r", "no header"), (b"# x\rA: b\r", "CR alone"):
            file.write_bytes(text)
            self.fails(run_program([COVEY, "trigger", *options]), USAGE, cause)
        file.write_bytes(
            b"\xef\xbb\xbfAuthorization: first \r\n \r\n#Old: x\r\n  content-type: text/json\r\n")
        trigger = Trigger(self.home / "log", *options)
        self.addCleanup(trigger.kill)
        trigger.wait_for(lambda: accepted, "the first token is accepted")
        self.assertEqual(accepted[0].get_all("Content-Type"), ["text/json"])
        self.assertNotIn("#Old", accepted[0])

        token[0] = "second"
        file.write_text("half a li")
        fill(node, self.table, [1])
        trigger.wait_for_output("HTTP status 401")
        file.write_text("Authorization: second\n")
        trigger.wait_for(lambda: len(accepted) == 2, "the second token is accepted")
        self.assertEqual(accepted[1]["Content-Type"], "application/json")
        self.assertEqual(accepted[1]["X-Covey-Trigger-Term"], "1")


if __name__ == "__main__":
    isolate()
    unittest.main()
