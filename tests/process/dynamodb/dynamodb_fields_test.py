"""Table operations keep or refuse each field of botocore's model, and keep it for its region."""

import copy
import re
import time
import unittest

import botocore.session
from tests.harness.cluster import wait_until
from tests.harness.dynamodb import WAIT_SECONDS
from tests.harness.dynamodb_sdk import definitions, index, key_schema, tags
from tests.harness.global_tables import EAST, EUROPE, WEST, GlobalTableCase, table_arn
from tests.harness.loopback import isolate

MODEL = botocore.session.get_session().get_service_model("dynamodb")
ITEM_OPERATIONS = re.compile(r"(Get|Put|Update|Delete)Item|Query|Scan|Batch.*|Transact.*|Execute.*")
# These select a table, backup or page. They are no settings.
SELECTORS = {"ResourceArn", "BackupArn", "SourceTableName", "UseLatestRestorableTime",
             "RestoreDateTime"}
# How a description shows a field that has another name or value there.
DESCRIBED_AS = {
    "TargetTableName": lambda x: ("TableName", x),
    "BillingModeOverride": lambda x: ("BillingMode", x),
    "TableClassOverride": lambda x: ("TableClass", x),
    "TagKeys": lambda x: ("Key", x),
    "SSESpecification.KMSMasterKeyId": lambda x: ("KMSMasterKeyArn", x),
    "SSESpecification.Enabled": lambda x: ("SSEType", "KMS"),
    "TimeToLiveSpecification.Enabled": lambda x: ("TimeToLiveStatus", "ENABLED"),
    "PointInTimeRecoveryEnabled": lambda x: ("PointInTimeRecoveryStatus", "ENABLED"),
    "ContributorInsightsAction": lambda x: ("ContributorInsightsStatus", x + "D"),
}


def leaves(value, path=()):
    """The path and value of each scalar. A path omits the positions in lists."""
    if isinstance(value, dict):
        return [x for name, member in value.items() for x in leaves(member, (*path, name))]
    if isinstance(value, list):
        return [x for element in value for x in leaves(element, path)]
    return [(path, value)]


def objects(value):
    if isinstance(value, list):
        return [x for element in value for x in objects(element)]
    return [value, *objects(list(value.values()))] if isinstance(value, dict) else []


def single_fields(shape):
    """A value of this shape for each scalar in it, with only that scalar."""
    if shape.type_name == "structure":
        return [{name: x} for name, member in shape.members.items() for x in single_fields(member)]
    if shape.type_name == "list":
        return [[x] for x in single_fields(shape.member)]
    return ["any"]


def provisioned(units, suffix=""):
    return {"ProvisionedThroughput" + suffix:
            {"ReadCapacityUnits": units, "WriteCapacityUnits": units + 1}}


def on_demand(units, suffix=""):
    return {"OnDemandThroughput" + suffix:
            {"MaxReadRequestUnits": units, "MaxWriteRequestUnits": units + 1}}


def warm(units):
    return {"WarmThroughput": {"ReadUnitsPerSecond": units, "WriteUnitsPerSecond": units + 1}}


def encryption(key, suffix=""):
    return {"SSESpecification" + suffix:
            {"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": f"arn:{key}"}}


def including(name, *keys):
    projection = {"ProjectionType": "INCLUDE", "NonKeyAttributes": [f"of{name}"]}
    return index(name, *keys) | {"Projection": projection}


def replica(units, table_class):
    def overrides(reads):
        return {"ProvisionedThroughputOverride": {"ReadCapacityUnits": reads},
                "OnDemandThroughputOverride": {"MaxReadRequestUnits": reads + 1}}

    return overrides(units) | {
        "RegionName": WEST, "KMSMasterKeyId": f"arn:{units}", "TableClassOverride": table_class,
        "GlobalSecondaryIndexes": [{"IndexName": "Global"} | overrides(units + 2)]}


def new_table(name, **fields):
    return {"TableName": name, "KeySchema": key_schema("id", "n"),
            "AttributeDefinitions": definitions(id="S", n="N", a="B")} | fields


def recovery(enabled, **fields):
    return {"PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": enabled} | fields}


class FieldsTest(GlobalTableCase):
    def setUp(self):
        super().setUp()
        self.cluster = self.start_regions()
        self.sent = set()

    def refusal(self, operation, body, region=EAST):
        response = self.send(operation, body, region)
        self.assertEqual(response.status, 400, f"{operation} accepts {body}")
        return response.error() + ": " + response.json()["message"]

    def accept(self, operation, **body):
        """First sends the request with an unknown field in each of its objects."""
        for position in range(len(objects(body))):
            extended = copy.deepcopy(body)
            objects(extended)[position]["Novelty"] = 1
            self.assertRegex(self.refusal(operation, extended), "^Validation.*Novelty is not supp")
        self.sent |= {(operation, path) for path, _ in leaves(body)}
        return self.call(operation, **body)

    def described(self, table):
        def is_settled():
            return not re.search("CREATING|ENABLING", str(replies()))

        def replies():
            operations = "Table", "TimeToLive", "ContinuousBackups"
            return [
                *(self.call("Describe" + x, TableName=table) for x in operations),
                self.call("ListTagsOfResource", ResourceArn=table_arn(table)),
                self.call("ListBackups", TableName=table),
                self.send("DescribeContributorInsights",
                          {"TableName": table, "IndexName": "Global"}).json()]

        wait_until(is_settled, WAIT_SECONDS, f"{table} is active")
        found = replies()
        # As in DynamoDB, only a table that has been on-demand has this summary.
        found[0]["Table"].setdefault("BillingModeSummary", {"BillingMode": "PROVISIONED"})
        return {(path[-1], value) for path, value in leaves(found)}

    def keep(self, operation, **body):
        """Each field must show in the table's descriptions, or vanish if it names a removal."""
        self.accept(operation, **body)
        shown = self.described(body.get("TargetTableName") or body.get("TableName", "Fixed"))
        for path, value in leaves(body):
            if path[0] in SELECTORS:
                continue
            name = ".".join(path).replace("SSESpecificationOverride", "SSESpecification")
            renamed = DESCRIBED_AS.get(name) or DESCRIBED_AS.get(path[-1])
            expected = renamed(value) if renamed else (path[-1], value)
            is_removal = "Delete" in path or "TagKeys" in path
            self.assertEqual(expected in shown, not is_removal, f"{operation}: {name} = {value}")

    def create_and_update_tables(self):
        self.keep("CreateTable", **new_table(
            "Fixed", BillingMode="PROVISIONED", TableClass="STANDARD_INFREQUENT_ACCESS",
            LocalSecondaryIndexes=[including("Local", "id", "a")],
            GlobalSecondaryIndexes=[including("Global", "a") | provisioned(10) | warm(20_000)],
            StreamSpecification={"StreamEnabled": True, "StreamViewType": "OLD_IMAGE"},
            Tags=tags({"team": "shop"}), DeletionProtectionEnabled=True,
            **provisioned(12), **warm(20_002), **encryption("first")))
        self.keep("CreateTable", **new_table(
            "Elastic", BillingMode="PAY_PER_REQUEST", **on_demand(14),
            GlobalSecondaryIndexes=[index("Global", "a") | on_demand(16)]))
        self.keep(
            "UpdateTable", TableName="Elastic", AttributeDefinitions=definitions(b="S"),
            TableClass="STANDARD", DeletionProtectionEnabled=True,
            StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"},
            **on_demand(18), **warm(20_004), **encryption("second"),
            GlobalSecondaryIndexUpdates=[
                {"Create": including("Added", "b") | on_demand(20) | warm(20_006)},
                {"Update": {"IndexName": "Global"} | on_demand(22) | warm(20_008)}])
        self.keep(
            "UpdateTable", TableName="Elastic", BillingMode="PROVISIONED", **provisioned(24),
            GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "Added"}},
                                         {"Update": {"IndexName": "Global"} | provisioned(26)}])
        self.keep("UpdateTable", TableName="Elastic", AttributeDefinitions=definitions(c="N"),
                  GlobalSecondaryIndexUpdates=[{"Create": index("Third", "c") | provisioned(28)}])

    def change_replicas(self):
        self.keep("UpdateTable", TableName="Elastic", MultiRegionConsistency="STRONG",
                  ReplicaUpdates=[{"Create": replica(30, "STANDARD")}],
                  GlobalTableWitnessUpdates=[{"Create": {"RegionName": EUROPE}}])
        self.keep("UpdateTable", TableName="Elastic",
                  ReplicaUpdates=[{"Update": replica(40, "STANDARD_INFREQUENT_ACCESS")}])
        self.keep("UpdateTable", TableName="Elastic",
                  ReplicaUpdates=[{"Delete": {"RegionName": WEST}}],
                  GlobalTableWitnessUpdates=[{"Delete": {"RegionName": EUROPE}}])

    def change_settings(self):
        self.keep("TagResource", ResourceArn=table_arn("Fixed"), Tags=tags({"stage": "test"}))
        self.keep("UntagResource", ResourceArn=table_arn("Fixed"), TagKeys=["team"])
        self.keep("UpdateTimeToLive", TableName="Fixed",
                  TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"})
        self.keep("UpdateContributorInsights", TableName="Fixed", IndexName="Global",
                  ContributorInsightsAction="ENABLE", ContributorInsightsMode="THROTTLED_KEYS")
        self.keep("UpdateContinuousBackups", TableName="Fixed",
                  **recovery(True, RecoveryPeriodInDays=9))

    def back_up_and_restore(self):
        self.keep("CreateBackup", TableName="Fixed", BackupName="Nightly")
        arn = self.call("ListBackups")["BackupSummaries"][0]["BackupArn"]
        self.archived_time(self.cluster)
        latest = self.recovery("Fixed")["LatestRestorableDateTime"]
        at_time = {"SourceTableArn": table_arn("Fixed"), "RestoreDateTime": latest}
        at_end = {"SourceTableName": "Fixed", "UseLatestRestorableTime": True}
        for operation, sources in (("RestoreTableFromBackup", [{"BackupArn": arn}] * 2),
                                   ("RestoreTableToPointInTime", [at_time, at_end])):
            modes = ("PROVISIONED", provisioned), ("PAY_PER_REQUEST", on_demand)
            for source, (mode, units) in zip(sources, modes):
                self.keep(
                    operation, TargetTableName=operation + mode, BillingModeOverride=mode,
                    LocalSecondaryIndexOverride=[including("Local", "id", "a")],
                    GlobalSecondaryIndexOverride=[
                        including("Global", "a") | units(50) | warm(20_010)],
                    **source, **units(52, "Override"), **encryption("restored", "Override"))
        self.assertIn("name different tables", self.refusal(
            "RestoreTableToPointInTime",
            at_time | {"SourceTableName": "Elastic", "TargetTableName": "Unclear"}))
        self.assertIn("arn:first", str(self.accept("DescribeBackup", BackupArn=arn)))
        page = self.accept(
            "ListBackups", TableName="Fixed", Limit=1, BackupType="ALL", TimeRangeLowerBound=1,
            TimeRangeUpperBound=time.time() + 60, ExclusiveStartBackupArn=arn)
        self.assertEqual(page["BackupSummaries"], [])
        self.accept("DeleteBackup", BackupArn=arn)

    def read_and_delete(self):
        for subject in "Table", "TimeToLive", "ContinuousBackups", "KinesisStreamingDestination":
            self.accept("Describe" + subject, TableName="Fixed")
        self.accept("DescribeContributorInsights", TableName="Fixed", IndexName="Global")
        self.accept("DescribeLimits")
        page = self.accept("ListTables", ExclusiveStartTableName="Elastic", Limit=1)
        self.assertEqual(page["TableNames"], ["Fixed"])
        resource = {"ResourceArn": table_arn("Fixed")}
        self.accept("ListTagsOfResource", **resource, NextToken="")
        later_page = resource | {"NextToken": "x"}
        self.assertIn("NextToken", self.refusal("ListTagsOfResource", later_page))
        self.assertIn("PolicyNotFound", self.refusal("GetResourcePolicy", resource))
        self.sent.add(("GetResourcePolicy", ("ResourceArn",)))
        self.accept("DeleteTable", TableName="RestoreTableFromBackupPROVISIONED")

    def test_each_field_of_the_model_is_described_back_or_refused(self):
        self.create_and_update_tables()
        self.change_replicas()
        self.change_settings()
        self.back_up_and_restore()
        self.read_and_delete()
        for operation in MODEL.operation_names:
            if ITEM_OPERATIONS.fullmatch(operation):
                continue
            for body in single_fields(MODEL.operation_model(operation).input_shape):
                [(path, _)] = leaves(body)
                if (operation, path) not in self.sent:
                    self.assertRegex(self.refusal(operation, body),
                                     f"^UnknownOperation|({'|'.join(path)}) is not supported")

    def test_each_replica_has_its_own_recovery_tags_and_insights(self):
        def state(region):
            insights = self.call("DescribeContributorInsights", region, TableName="Orders")
            return (self.recovery("Orders", region).get("RecoveryPeriodInDays"),
                    self.tags("Orders", region), insights["ContributorInsightsStatus"])

        def configure(region, days, insights):
            self.call("UpdateContinuousBackups", region, TableName="Orders",
                      **recovery(True, RecoveryPeriodInDays=days))
            self.call("TagResource", region, ResourceArn=table_arn("Orders", region),
                      Tags=tags({"place": region}))
            self.call("UpdateContributorInsights", region, TableName="Orders",
                      ContributorInsightsAction=insights)

        self.call("CreateTable", **new_table(
            "Orders", BillingMode="PAY_PER_REQUEST", GlobalSecondaryIndexes=[index("Global", "a")]))
        configure(EAST, 7, "ENABLE")
        self.call("UpdateTable", TableName="Orders",
                  ReplicaUpdates=[{"Create": {"RegionName": x}} for x in (WEST, EUROPE)])
        self.assertEqual(state(WEST), (None, {}, "DISABLED"))
        configure(WEST, 3, "DISABLE")
        self.call("UpdateContinuousBackups", EUROPE, TableName="Orders", **recovery(False))
        self.assertEqual(state(EAST), (7, {"place": EAST}, "ENABLED"))
        restore = {"SourceTableName": "Orders", "TargetTableName": "Restored",
                   "UseLatestRestorableTime": True}
        self.assertIn("PointInTimeRecoveryUnavailable",
                      self.refusal("RestoreTableToPointInTime", restore, EUROPE))

        # The last replica keeps its settings, and so leaves a system backup.
        self.call("UpdateContinuousBackups", TableName="Orders", **recovery(False))
        self.call("UpdateTable", WEST, TableName="Orders",
                  ReplicaUpdates=[{"Delete": {"RegionName": x}} for x in (EAST, EUROPE)])
        self.assertEqual(state(WEST), (3, {"place": WEST}, "DISABLED"))
        self.call("DeleteTable", WEST, TableName="Orders")
        self.call("RestoreTableToPointInTime", WEST, **restore)


if __name__ == "__main__":
    isolate()
    unittest.main()
