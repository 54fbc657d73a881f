"""The manual's page on undoing a deletion, and OpenTofu with point-in-time recovery."""

import contextlib
import os
import re
import subprocess

from tests.harness import skips
from tests.harness.archive import WAIT_SECONDS, ArchiveCase
from tests.harness.cluster import BIN, ROOT, wait_until
from tests.harness.dynamodb import endpoint_of
from tests.harness.dynamodb_sdk import create_table, definitions, scan, typed
from tests.harness.loopback import isolate
from tests.harness.preset_cluster import PresetCase
from tests.harness.s3 import BUCKET, TOOLS, S3Server

CONFIGURATION = """
terraform {
  required_providers {
    aws = { source = "registry.terraform.io/hashicorp/aws" }
  }
}
provider "aws" {
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
  endpoints { dynamodb = "ENDPOINT" }
}
resource "aws_dynamodb_table" "orders" {
  name         = "Orders"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  attribute {
    name = "id"
    type = "S"
  }
  point_in_time_recovery {
    enabled                 = true
    recovery_period_in_days = 7
  }
}
"""


class ToolsTest(ArchiveCase, PresetCase):
    def run_script(self, script, cluster):
        environment = os.environ | {
            "PATH": f"{BIN}:{TOOLS}/bin:{os.environ['PATH']}",
            "COVEY_NODES": cluster.addresses(),
            "HOME": str(self.directory),
        }
        command = ["bash", "-exc", script]
        subprocess.run(command, env=environment, cwd=self.directory, check=True, timeout=300)

    def test_the_manual_brings_back_a_table_and_a_flushed_database(self):
        self.enterContext(contextlib.closing(S3Server()))
        self.location = f"s3://{BUCKET}/prod"
        cluster = self.start_preset()
        # With the default settings.
        self.start_service(cluster, "backup")
        sdk, redis = self.client(cluster["n1"]), self.redis(cluster)
        create_table(sdk, "Orders", ["id"], AttributeDefinitions=definitions(id="S"))
        sdk.put_item(TableName="Orders", Item=typed({"id": "1"}))
        redis.run(["SET", "cart", "tea"])
        before = self.archived_time(cluster)
        sdk.delete_table(TableName="Orders")
        self.assertEqual(redis.run(["FLUSHDB"]), "+OK")
        self.archived_time(cluster)
        page = (ROOT / "docs/how-to/undo-a-deletion.md").read_text()
        script = "".join(re.findall(r"```sh\n(.*?)```", page, re.DOTALL))
        self.run_script(script.replace("10m", before), cluster)
        self.assertEqual(scan(sdk, "Orders"), [{"id": "1"}])
        self.assertEqual(self.redis(cluster).run(["GET", "cart"]), b"tea")

    def test_a_secure_standby_takes_the_ports_and_users_of_its_primary(self):
        def add_user(cluster, name, password, *options):
            command = "user", "add", name, "--password-stdin", *options
            self.done(cluster.covey(*command, stdin=password))

        primary, standby = self.start_preset(1, True), self.start_preset(1, True)
        add_user(primary, "shop", b"current password", "--grant", "*=write")
        add_user(standby, "shop", b"former password")
        add_user(standby, "departed", b"former password")
        self.done(primary.covey("user", "add", "admin", "--certificate", "--role", "admin"))
        self.done(primary.covey("user", "enable"))
        described = self.done(primary.covey("describe", "--all")).decode()
        (self.directory / "key").write_text("k" * 32)
        key = "--secrets-key-file", self.directory / "key"
        archiver = self.start_archiver(primary, *key)
        self.done(primary.apply(described))
        change = "db15", "--serves", "redis:15", "--ttl-s", 9, "--delete-data"
        self.done(standby.covey("keyspace", "alter", *change))
        follower = self.start_service(standby, "restore")
        self.wait_for_standby(follower, archiver, "db15")
        add = "keyspace add new --policy linearizable --serves redis:15"
        self.done(primary.covey(*add.split()))
        self.done(primary.covey("keyspace", "remove", "db15", "--yes"))
        self.done(primary.covey("--keyspace", "new", "set", "cart", "tea"))
        wait_until(lambda: follower.points("new"), WAIT_SECONDS, "the standby has the keyspace")
        self.archived_time(primary)
        promoted = standby.covey("restore", self.location, "--promote", *key)
        self.done(promoted)
        self.assertIn("can still log in here: departed", promoted.err)
        commands = ["AUTH", "shop", "current password"], ["SELECT", 15], ["GETDEL", "cart"]
        self.assertEqual(self.connect_redis().run_pipeline(commands), ["+OK", "+OK", b"tea"])

    def test_opentofu_enables_recovery_and_then_plans_no_change(self):
        if not (TOOLS / "plugins").exists():
            self.skipTest("run make backup-tools")
        cluster = self.start_ports()
        self.start_archiver(cluster)
        node = cluster["n1"]
        configuration = CONFIGURATION.replace("ENDPOINT", endpoint_of(node))
        (self.directory / "main.tf").write_text(configuration)
        init = f"init -plugin-dir='{TOOLS}/plugins'"
        steps = init, "apply -auto-approve", "plan -detailed-exitcode"
        self.run_script("\n".join(f"tofu {x} -no-color" for x in steps), cluster)
        state = self.client(node).describe_continuous_backups(TableName="Orders")
        recovery = state["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"]
        self.assertEqual(recovery["PointInTimeRecoveryStatus"], "ENABLED")


if __name__ == "__main__":
    isolate()
    skips.main()
