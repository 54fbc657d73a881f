"""Three regions with an archiver, in which a global table can use every setting."""

from typing import Any

from tests.harness.archive import ArchiveCase
from tests.harness.centres import place
from tests.harness.dynamodb import TABLES, dynamodb_cluster, request, start_serving

REGIONS = EAST, WEST, EUROPE = "us-east-1", "us-west-2", "eu-west-1"


class GlobalTableCase(ArchiveCase):
    def start_regions(self) -> Any:
        replication = ",".join(f"{x}:1" for x in REGIONS)
        keyspaces = {"dynamodb": TABLES["dynamodb"] | {"replication": replication}}
        cluster = dynamodb_cluster(3, keyspaces, {"dynamodb.encrypted-disks": "true"})
        self.own(cluster)
        place(cluster, dict(zip(cluster.nodes, REGIONS)))
        start_serving(cluster)
        self.start_archiver(cluster)
        self.connection = self.connect(cluster["n1"])
        return cluster

    def send(self, operation: str, body: Any, region: str = EAST) -> Any:
        """Unlike an SDK, it sends fields that the installed botocore does not know."""
        header = (f"Authorization: AWS4-HMAC-SHA256 Credential=dummy/20270101/{region}/dynamodb/"
                  "aws4_request, SignedHeaders=host, Signature=0")
        return self.connection.send(request(operation, body, header))

    def call(self, operation: str, region: str = EAST, **body: Any) -> Any:
        response = self.send(operation, body, region)
        self.assertEqual(response.status, 200, f"{operation}: {response.body!r}")
        return response.json() if response.body else {}

    def recovery(self, table: str, region: str = EAST) -> Any:
        reply = self.call("DescribeContinuousBackups", region, TableName=table)
        return reply["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"]

    def tags(self, table: str, region: str = EAST) -> dict[str, str]:
        reply = self.call("ListTagsOfResource", region, ResourceArn=table_arn(table, region))
        return {x["Key"]: x["Value"] for x in reply["Tags"]}


def table_arn(table: str, region: str = EAST) -> str:
    return f"arn:aws:dynamodb:{region}:000000000000:table/{table}"
