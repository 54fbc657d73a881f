"""OpenTofu manages a global table with the AWS provider."""

import http.server
import os
import subprocess
import threading

from tests.harness import skips
from tests.harness.dynamodb import endpoint_of
from tests.harness.global_tables import EAST, EUROPE, REGIONS, WEST, GlobalTableCase
from tests.harness.loopback import isolate
from tests.harness.s3 import TOOLS

STEP_SECONDS = 600
CONFIGURATION = """
terraform {
  required_providers {
    aws = { source = "registry.terraform.io/hashicorp/aws" }
  }
}
variable "endpoint" {}
variable "sts" {}
variable "consistency" {}
variable "team" { default = "shop" }

provider "aws" {
  region                  = "us-east-1"
  skip_metadata_api_check = true
  # The provider looks up the default key of an encrypted table, and ignores covey's refusal.
  endpoints {
    dynamodb = var.endpoint
    kms      = var.endpoint
    sts      = var.sts
  }
}
resource "aws_dynamodb_table" "orders" {
  name             = "Orders"
  billing_mode     = "PAY_PER_REQUEST"
  hash_key         = "id"
  range_key        = "line"
  stream_enabled   = true
  stream_view_type = "NEW_AND_OLD_IMAGES"
  tags             = { team = var.team }

  dynamic "attribute" {
    for_each = { id = "S", line = "N", customer = "S", placed = "N" }
    content {
      name = attribute.key
      type = attribute.value
    }
  }
  global_secondary_index {
    name               = "ByCustomer"
    projection_type    = "INCLUDE"
    non_key_attributes = ["total"]
    key_schema {
      attribute_name = "customer"
      key_type       = "HASH"
    }
  }
  local_secondary_index {
    name            = "ByTime"
    range_key       = "placed"
    projection_type = "KEYS_ONLY"
  }
  ttl {
    enabled        = true
    attribute_name = "expires"
  }
  point_in_time_recovery {
    enabled                 = true
    recovery_period_in_days = 7
  }
  server_side_encryption { enabled = true }
  replica {
    region_name      = "us-west-2"
    consistency_mode = var.consistency
  }
  replica {
    region_name            = "eu-west-1"
    consistency_mode       = var.consistency
    point_in_time_recovery = true
    propagate_tags         = true
  }
}
resource "aws_dynamodb_contributor_insights" "orders" {
  table_name = aws_dynamodb_table.orders.name
}
"""


class Identity(http.server.BaseHTTPRequestHandler):
    """A mock of STS. The provider puts the account into the ID of contributor insights."""

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        body = (b"<GetCallerIdentityResponse><GetCallerIdentityResult>"
                b"<Arn>arn:aws:iam::000000000000:root</Arn><Account>000000000000</Account>"
                b"</GetCallerIdentityResult></GetCallerIdentityResponse>")
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class OpenTofuTest(GlobalTableCase):
    def start_sts(self):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Identity))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def tofu(self, *arguments):
        command = [TOOLS / "bin/tofu", *arguments, "-no-color"]
        subprocess.run(command, env=self.environment, cwd=self.directory, check=True,
                       stdin=subprocess.DEVNULL, timeout=STEP_SECONDS)

    def apply_and_plan_nothing(self, *variables):
        self.tofu("apply", "-auto-approve", *variables)
        self.tofu("plan", "-detailed-exitcode", *variables)

    def recovery_days(self):
        return {x: self.recovery("Orders", x).get("RecoveryPeriodInDays") for x in REGIONS}

    def create_table(self, consistency):
        if not (TOOLS / "plugins").exists():
            self.skipTest("run make backup-tools")
        self.environment = os.environ | {
            "HOME": str(self.directory),
            "TF_VAR_endpoint": endpoint_of(self.start_regions()["n1"]),
            "TF_VAR_sts": self.start_sts(),
            "TF_VAR_consistency": consistency,
        }
        (self.directory / "main.tf").write_text(CONFIGURATION)
        self.tofu("init", f"-plugin-dir={TOOLS}/plugins")
        self.apply_and_plan_nothing()
        self.assertEqual(self.recovery_days(), {EAST: 7, WEST: None, EUROPE: 35})
        table = self.call("DescribeTable", WEST, TableName="Orders")["Table"]
        self.assertEqual(table["SSEDescription"]["Status"], "ENABLED")

    def test_a_table_in_the_default_mode_needs_no_change_after_its_creation(self):
        """The provider sleeps for 90 s after each such replica."""
        self.create_table("EVENTUAL")

    def test_a_strongly_consistent_table_is_created_changed_and_destroyed(self):
        self.create_table("STRONG")
        self.apply_and_plan_nothing("-var=team=sales")
        self.assertEqual([self.tags("Orders", x).get("team") for x in REGIONS],
                         ["sales", None, "sales"])
        self.tofu("destroy", "-auto-approve")
        self.assertEqual([self.call("ListTables", x)["TableNames"] for x in REGIONS], [[], [], []])


if __name__ == "__main__":
    isolate()
    skips.main()
