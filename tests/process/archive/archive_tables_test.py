"""DynamoDB's backups and point-in-time recovery through boto3, and covey restore --table."""

import datetime
import json
import shutil
import time

from botocore.exceptions import ClientError
from tests.harness import skips
from tests.harness.archive import WAIT_SECONDS, ArchiveCase, Service, time_text
from tests.harness.clocks import fake_clock
from tests.harness.cluster import wait_until
from tests.harness.dynamodb_sdk import create_table, definitions, index, scan, tags, typed
from tests.harness.loopback import isolate

KEYS = "owner", "title"
ENABLED = {"PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": True}}


class TablesTest(ArchiveCase):
    def setUp(self):
        super().setUp()
        self.cluster = self.start_ports()
        self.sdk = self.client(self.cluster["n1"])
        for name in "Notes", "Other":
            create_table(
                self.sdk,
                name,
                KEYS,
                AttributeDefinitions=definitions(owner="S", title="S", rank="N", topic="S"),
                LocalSecondaryIndexes=[index("ranks", "owner", "rank")],
                GlobalSecondaryIndexes=[index("topics", "topic", projection="KEYS_ONLY")],
                StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"},
                Tags=tags({"team": "docs"}),
            )
        self.write("other", "Other")

    def write(self, topic, table="Notes"):
        items = [{"owner": f"o{i % 3}", "title": f"t{i}", "rank": i} for i in range(20)]
        items = [x | {"topic": topic} for x in items[:15]] + items[15:]
        puts = [{"PutRequest": {"Item": typed(x)}} for x in items]
        self.sdk.batch_write_item(RequestItems={table: puts})
        return items

    def fails(self, code, operation, **request):
        with self.assertRaises(ClientError) as caught:
            getattr(self.sdk, operation)(**request)
        self.assertEqual(caught.exception.response["Error"]["Code"], code, caught.exception)

    def active(self, name):
        def described():
            table = self.sdk.describe_table(TableName=name)["Table"]
            return table["TableStatus"] == "ACTIVE" and table

        return wait_until(described, WAIT_SECONDS, f"{name} is active")

    def check_table(self, name, items):
        table = self.active(name)
        self.assertNotIn("StreamSpecification", table)
        self.assertEqual(self.sdk.list_tags_of_resource(ResourceArn=table["TableArn"])["Tags"], [])
        self.assert_same_items(scan(self.sdk, name), items, *KEYS)
        self.assert_same_items(scan(self.sdk, name, IndexName="ranks"), items, *KEYS)
        for written in lambda: items, lambda: self.write("written later", name):
            entries = [{k: x[k] for k in (*KEYS, "topic")} for x in written() if "topic" in x]
            self.wait_for_same_items(
                lambda: scan(self.sdk, name, IndexName="topics"), entries, *KEYS
            )

    def backup(self, table, name):
        arn = self.sdk.create_backup(TableName=table, BackupName=name)["BackupDetails"]["BackupArn"]
        wait_until(
            lambda: "AVAILABLE" in str(self.sdk.describe_backup(BackupArn=arn)), WAIT_SECONDS, name
        )
        return arn

    def test_a_backup_outlives_its_table_until_it_is_deleted(self):
        self.fails("ValidationException", "create_backup", TableName="Notes", BackupName="first")
        self.start_archiver(self.cluster)
        self.fails("TableNotFoundException", "create_backup", TableName="None", BackupName="first")
        items = self.write("saved")
        arns = [self.backup(x, "first") for x in ("Notes", "Other")]
        source = {"BackupArn": arns[0]}
        self.sdk.delete_table(TableName="Notes")
        details = self.sdk.describe_backup(**source)["BackupDescription"]["SourceTableDetails"]
        self.assertEqual((details["TableName"], details["ItemCount"]), ("Notes", 20))
        pages = self.sdk.get_paginator("list_backups").paginate(Limit=1)
        self.assertEqual([x["BackupSummaries"][0]["BackupArn"] for x in pages], arns)
        self.assertEqual(len(self.sdk.list_backups(TableName="Other")["BackupSummaries"]), 1)
        self.assertEqual(self.sdk.list_backups(TimeRangeUpperBound=1000)["BackupSummaries"], [])
        verified = self.done(self.cluster.covey("verify", self.location))
        self.assertEqual(verified.count(b"tables/"), 2)

        restore = "restore_table_from_backup"
        self.fails("TableAlreadyExistsException", restore, TargetTableName="Other", **source)
        self.sdk.restore_table_from_backup(TargetTableName="Notes", **source)
        self.sdk.restore_table_from_backup(
            TargetTableName="Plain",
            GlobalSecondaryIndexOverride=[],
            BillingModeOverride="PROVISIONED",
            ProvisionedThroughputOverride={"ReadCapacityUnits": 7, "WriteCapacityUnits": 7},
            **source,
        )
        self.check_table("Notes", items)
        plain = self.active("Plain")
        self.sdk.delete_backup(**source)
        self.assertNotIn("GlobalSecondaryIndexes", plain)
        self.assertEqual(plain["ProvisionedThroughput"]["ReadCapacityUnits"], 7)
        self.assertEqual(plain["RestoreSummary"]["SourceBackupArn"], arns[0])
        self.fails("BackupNotFoundException", "describe_backup", **source)
        wait_until(lambda: len([*self.location.glob("tables/*")]) == 1, WAIT_SECONDS, "files go")

    def test_a_live_or_deleted_table_is_restored_to_a_time(self):
        def restore(name, **when):
            self.sdk.restore_table_to_point_in_time(
                SourceTableName="Notes", TargetTableName=name, **when
            )

        self.fails("ValidationException", "update_continuous_backups", TableName="Notes", **ENABLED)
        self.start_archiver(self.cluster)
        with self.assertRaisesRegex(ClientError, "PointInTimeRecoveryUnavailableException"):
            restore("Latest", UseLatestRestorableTime=True)
        self.sdk.update_continuous_backups(TableName="Notes", **ENABLED)
        early = self.write("early")
        self.archived_time(self.cluster)
        self.archived_time(self.cluster)
        state = self.sdk.describe_continuous_backups(TableName="Notes")
        times = state["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"]
        then = times["LatestRestorableDateTime"]
        late = self.write("late")
        restore("Latest", UseLatestRestorableTime=True)
        restore("Early", RestoreDateTime=then)
        for hours in -1, 1:
            with self.assertRaisesRegex(ClientError, "InvalidRestoreTimeException"):
                restore("Never", RestoreDateTime=then + datetime.timedelta(hours=hours))
        self.check_table("Latest", late)
        self.check_table("Early", early)

        self.sdk.delete_table(TableName="Notes")
        (kept,) = self.sdk.list_backups(BackupType="SYSTEM")["BackupSummaries"]
        self.sdk.restore_table_from_backup(TargetTableName="Notes", BackupArn=kept["BackupArn"])
        self.check_table("Notes", late)

    def test_recovery_covers_the_items_from_its_start_up_to_the_deletion(self):
        # Only the requests cause points.
        self.start_service(self.cluster, "backup", "--every", "1h")
        newest = "n1", "backup.newest_point_s"
        wait_until(lambda: self.cluster.statistic(*newest), WAIT_SECONDS, "the first point")
        first = self.write("first")
        state = self.sdk.update_continuous_backups(TableName="Notes", **ENABLED)
        times = state["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"]
        last = self.write("last")
        self.sdk.delete_table(TableName="Notes")
        for name, items, when in (
            ("First", first, {"RestoreDateTime": times["EarliestRestorableDateTime"]}),
            ("Last", last, {"UseLatestRestorableTime": True}),
        ):
            self.sdk.restore_table_to_point_in_time(
                SourceTableName="Notes", TargetTableName=name, **when
            )
            self.check_table(name, items)

    def test_a_backup_belongs_to_its_keyspace_and_its_location(self):
        items = self.write("saved")
        archiver = self.start_archiver(self.cluster)
        arn = self.backup("Notes", "first")
        # This point has the backup's job, which therefore runs again in the copy.
        (manifest,) = self.location.glob("tables/*/manifest.json")
        at = time_text(json.loads(manifest.read_text())["time_ms"] / 1000)
        self.done(self.restore_as(self.cluster, "copy", "--at", at, source="dynamodb"))
        wait_until(lambda: any(self.location.glob("tables/copy@*")), WAIT_SECONDS, "the job runs")
        self.sdk.restore_table_from_backup(TargetTableName="Copy", BackupArn=arn)
        self.check_table("Copy", items)
        archiver.stop()
        old, self.location = self.location, self.directory / "new"
        archiver = self.start_archiver(self.cluster)
        wait_until(lambda: "no longer listed" in archiver.log(), WAIT_SECONDS, "it says so")
        # That line can be about the backup in the copy.
        wait_until(lambda: not self.sdk.list_backups()["BackupSummaries"], WAIT_SECONDS, "it goes")
        restore = "restore_table_from_backup"
        self.fails("BackupNotFoundException", restore, TargetTableName="Lost", BackupArn=arn)

        shutil.copytree(old / "tables", self.location / "tables")
        self.sdk.restore_table_from_backup(TargetTableName="Moved", BackupArn=arn)
        self.check_table("Moved", items)
        max(self.location.glob("tables/dynamodb@*/*"), key=lambda x: x.suffix != ".json").unlink()
        self.fails("BackupNotFoundException", restore, TargetTableName="Lost", BackupArn=arn)

    def test_a_second_archiver_leaves_the_jobs_to_the_first(self):
        self.start_archiver(self.cluster)
        first, self.location = self.location, self.directory / "second"
        second = self.start_service(self.cluster, "backup", "--every", "1s")
        wait_until(lambda: "another location" in second.log(), WAIT_SECONDS, "it says so")
        for i in range(3):
            items = self.write(f"topic{i}")
            arn = self.backup("Notes", f"backup{i}")
            self.sdk.restore_table_from_backup(TargetTableName=f"Copy{i}", BackupArn=arn)
            self.check_table(f"Copy{i}", items)
        self.assertEqual(len([*first.glob("tables/*")]), 3)
        self.assertTrue(second.points("dynamodb"))

    def test_the_backup_of_a_deleted_table_does_not_depend_on_the_archivers_clock(self):
        (clock := self.directory / "clock").write_text("+0.8s")
        options = "backup", self.location, "--follow", "--every", "1h"
        self.addCleanup(Service(self.cluster, *options, environment=fake_clock(clock)).close)
        newest = "n1", "backup.newest_point_s"
        wait_until(lambda: self.cluster.statistic(*newest), WAIT_SECONDS, "the first point")
        self.sdk.update_continuous_backups(TableName="Notes", **ENABLED)
        items = self.write("last")
        self.sdk.delete_table(TableName="Notes")
        (kept,) = self.sdk.list_backups(BackupType="SYSTEM")["BackupSummaries"]
        self.sdk.restore_table_from_backup(TargetTableName="Copy", BackupArn=kept["BackupArn"])
        self.check_table("Copy", items)

    def test_jobs_wait_for_a_stopped_archiver(self):
        items = self.write("saved")
        archiver = self.start_archiver(self.cluster)
        arn = self.backup("Notes", "first")
        archiver.stop()
        for name in "Copy", "Cancelled":
            made = self.sdk.restore_table_from_backup(TargetTableName=name, BackupArn=arn)
            self.assertEqual(made["TableDescription"]["TableStatus"], "CREATING")
        self.fails("ResourceNotFoundException", "scan", TableName="Copy")
        self.fails("BackupInUseException", "delete_backup", BackupArn=arn)
        update = {"TableName": "Copy", "TableClass": "STANDARD_INFREQUENT_ACCESS"}
        self.fails("ResourceInUseException", "update_table", **update)
        self.sdk.delete_table(TableName="Cancelled")
        self.sdk.create_backup(TableName="Other", BackupName="second")
        self.fails("ResourceInUseException", "delete_table", TableName="Other")
        archiver.start()
        self.check_table("Copy", items)
        self.assertEqual(self.sdk.list_tables()["TableNames"], ["Copy", "Notes", "Other"])

    def test_the_command_restores_one_table_without_an_archiver(self):
        items = self.write("saved")
        self.done(self.cluster.covey("backup", self.location))
        between = datetime.datetime.now().astimezone().isoformat()
        time.sleep(0.01)
        self.sdk.delete_table(TableName="Notes")
        self.done(self.cluster.covey("backup", self.location))
        restore = "restore", self.location, "--table", "Notes"
        self.refused(self.cluster.covey(*restore), 2, "has no table Notes", "--at")
        self.refused(self.cluster.covey(*restore, "--at", between, "--as", "Other"), 5, "exists")
        restored = self.cluster.covey(*restore, "--at", between)
        self.assertIn(b"Notes: 20 items", self.done(restored))
        self.assertIn("stream, tags", restored.err)
        self.check_table("Notes", items)


if __name__ == "__main__":
    isolate()
    skips.main()
