"""Access keys and rights per table on the DynamoDB port, through boto3."""

import datetime
import json
import unittest
from unittest import mock

import boto3
import botocore.auth
from botocore.config import Config
from botocore.exceptions import ClientError
from tests.harness.cluster import START_SECONDS, Certificates, ProcessTest, wait_until
from tests.harness.dynamodb import TABLES, dynamodb_cluster, endpoint_of
from tests.harness.loopback import isolate
from tests.harness.programs import REJECTED

DENIED = "AccessDeniedException"
ITEM = {"id": {"S": "1"}}
UNKNOWN_KEY = "unknown", "secret"


def create_table(client, name):
    """Returns the ARN of the table's stream."""
    return client.create_table(
        TableName=name,
        KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
        BillingMode="PAY_PER_REQUEST",
        StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"},
    )["TableDescription"]["LatestStreamArn"]


def error_of(call, **parameters):
    """The type of the call's error, or None."""
    try:
        call(**parameters)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return None


def signing_clock_ahead(minutes):
    """Shifts the timestamps that botocore signs."""

    class ShiftedSigner(botocore.auth.SigV4Auth):
        def _modify_request_before_signing(self, request):
            now = datetime.datetime.now(datetime.timezone.utc)
            time = now + datetime.timedelta(minutes=minutes)
            request.context["timestamp"] = time.strftime(botocore.auth.SIGV4_TIMESTAMP)
            super()._modify_request_before_signing(request)

    # The default signer is another class where the AWS CLI has installed awscrt.
    return mock.patch.dict(botocore.auth.AUTH_TYPE_MAPS, v4=ShiftedSigner)


class DynamodbAccessTest(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cls.certificates = Certificates(only_good=True)
        cls.addClassCleanup(cls.certificates.close)
        knobs = {"security.client-certificate": "optional"}
        cls.cluster = cluster = dynamodb_cluster(3, TABLES, knobs, cls.certificates)
        cls.addClassCleanup(cluster.close)
        cls.shared = [cluster]
        cluster.start()
        for arguments in ("add", "client", "--certificate", "--role", "admin"), ("enable",):
            outcome = cluster.covey("user", *arguments)
            assert outcome.code == 0, outcome.err
        cls.admin_key = cls.new_key("alter", "client")
        admin = cls.connect(cls.admin_key)
        wait_until(lambda: error_of(admin.list_tables) is None, START_SECONDS, "a leader")
        cls.streams = {x: create_table(admin, x) for x in ("Orders", "Prices", "Salaries")}

    @classmethod
    def new_key(cls, *arguments):
        outcome = cls.cluster.covey("user", *arguments, "--access-key", "--json")
        assert outcome.code == 0, outcome.err
        result = json.loads(outcome.out)
        return result["access_key_id"], result["secret_access_key"]

    @classmethod
    def connect(cls, key, service="dynamodb", via="n2", **options):
        client = boto3.session.Session().client(
            service,
            endpoint_url=endpoint_of(cls.cluster[via]),
            region_name="eu-west-1",
            aws_access_key_id=key[0],
            aws_secret_access_key=key[1],
            verify=cls.certificates.path("ca.crt"),
            config=Config(retries={"max_attempts": 0}, **options),
        )
        cls.addClassCleanup(client.close)
        return client

    def user(self, *arguments, stdin=b""):
        return self.cluster.covey("user", *arguments, stdin=stdin)

    def add_shop(self, name):
        grants = "--grant", "dynamodb/Orders=write", "--grant", "dynamodb/Pri*=read"
        return self.new_key("add", name, *grants)

    def read_error(self, client, table="Orders"):
        return error_of(client.get_item, TableName=table, Key=ITEM)

    def test_every_node_accepts_only_the_right_key_and_secret(self):
        key_id, secret = self.admin_key
        for name in self.cluster.nodes:
            for key, error in (
                ((key_id, secret), None),
                ((key_id, secret[::-1]), "InvalidSignatureException"),
                (UNKNOWN_KEY, "UnrecognizedClientException"),
            ):
                self.assertEqual(self.read_error(self.connect(key, via=name)), error)

    def test_covey_clients_shows_the_user_the_application_and_the_sdk(self):
        client = self.connect(self.add_shop("listed"), user_agent_extra="app/checkout md/more")
        self.assertIsNone(self.read_error(client))
        labels = "listed", "checkout", "Boto3", boto3.__version__
        self.assertIn(labels, self.cluster.client_labels("n2", "dynamodb"))

    def test_a_dropped_key_stops_working_on_an_open_connection(self):
        first = self.add_shop("rotating")
        second = self.new_key("alter", "rotating")
        self.refused(self.user("alter", "rotating", "--access-key"), REJECTED, "two access keys")
        self.done(self.user("alter", "rotating", "--password-stdin", stdin=b"word\n"))
        old, new = self.connect(first), self.connect(second)
        self.assertEqual([self.read_error(x) for x in (old, new)], [None, None])
        self.done(self.user("alter", "rotating", "--drop-access-key", first[0]))
        self.assertEqual(self.read_error(old), "UnrecognizedClientException")
        self.assertIsNone(self.read_error(new))
        self.done(self.user("alter", "rotating", "--revoke", "dynamodb/Orders"))
        self.assertEqual(self.read_error(new), DENIED)
        self.done(self.user("remove", "rotating"))
        self.assertEqual(self.read_error(new), "UnrecognizedClientException")

    def test_the_secret_is_shown_only_once(self):
        lines = self.done(self.user("add", "quiet", "--access-key")).decode().splitlines()
        key = dict(line.split("=", 1) for line in lines[1:])
        key_id, secret = key["AWS_ACCESS_KEY_ID"], key["AWS_SECRET_ACCESS_KEY"]
        self.assertEqual(self.read_error(self.connect((key_id, secret))), DENIED)
        texts = [lines[0], *(node.log_text() for node in self.cluster)]
        for command in "user list", "user whoami", "status", "members", "keyspace list":
            for options in [], ["--json"]:
                texts.append(self.done(self.cluster.covey(*command.split(), *options)).decode())
                if command == "user list":
                    self.assertIn(key_id, texts[-1])
        backup = self.cluster.home / "backup"
        self.done(self.cluster.covey("backup", backup))
        texts += [x.read_text("latin-1") for x in backup.rglob("*") if x.is_file()]
        for text in texts:
            self.assertNotIn(secret, text)
            self.assertNotIn(self.admin_key[1], text)

    def test_the_status_names_only_the_tables_of_the_user(self):
        password = self.cluster.home / "viewer-password"
        password.write_text("a long password of the viewer")
        self.done(self.user("add", "viewer", "--grant", "dynamodb/Pri*=read", "--password-stdin",
                            stdin=password.read_bytes()))
        self.done(self.cluster.covey("keyspace", "alter", "dynamodb", "--table-max-mb", "Orders=9"))

        def listing(*login):
            return self.done(self.cluster.covey(*login, "keyspace", "list"))

        wait_until(lambda: b"dynamodb/Salaries" in listing(), START_SECONDS, "tables are listed")
        text = listing("--user", "viewer", "--password-file", password)
        self.assertIn(b"dynamodb/Prices", text)
        self.assertNotIn(b"Orders", text)

    def test_clocks_may_differ_by_15_minutes(self):
        client = self.connect(self.admin_key)
        for minutes in -13, 13:
            with signing_clock_ahead(minutes):
                self.assertIsNone(self.read_error(client))
        for minutes, text in (-17, "Signature expired"), (17, "Signature not yet current"):
            with signing_clock_ahead(minutes), self.assertRaisesRegex(ClientError, text) as caught:
                client.list_tables()
            # SDKs correct their clocks by this header.
            self.assertIn("date", caught.exception.response["ResponseMetadata"]["HTTPHeaders"])

    def test_a_body_that_changes_after_signing_is_refused(self):
        def change_table(request, **_):
            request.body = request.body.replace(b"Orders", b"Prices")

        client = self.connect(self.admin_key)
        client.meta.events.register("before-send", change_table)
        self.assertEqual(self.read_error(client), "InvalidSignatureException")

    def test_each_table_needs_its_own_right(self):
        shop = self.connect(self.add_shop("single"))
        for table, read, write in (
            ("Orders", None, None),
            ("Prices", None, DENIED),
            ("Salaries", DENIED, DENIED),
            ("Missing", DENIED, DENIED),
        ):
            with self.subTest(table):
                self.assertEqual(self.read_error(shop, table), read)
                self.assertEqual(error_of(shop.scan, TableName=table), read)
                select = f'SELECT * FROM "{table}"'
                insert = f"INSERT INTO \"{table}\" VALUE {{'id':'q'}}"
                self.assertEqual(error_of(shop.execute_statement, Statement=select), read)
                self.assertEqual(error_of(shop.execute_statement, Statement=insert), write)
                self.assertEqual(error_of(shop.put_item, TableName=table, Item=ITEM), write)
                self.assertEqual(error_of(shop.delete_table, TableName=table), DENIED)
        self.assertEqual(error_of(create_table, client=shop, name="Own"), DENIED)
        self.done(self.user("alter", "single", "--grant", "dynamodb/Own=admin"))
        create_table(shop, "Own")
        shop.delete_table(TableName="Own")

    def test_batches_and_transactions_need_the_right_on_every_table(self):
        shop = self.connect(self.add_shop("several"))
        item = {"id": {"S": "several"}}

        def read_errors(*tables):
            batch = {x: {"Keys": [item]} for x in tables}
            gets = [{"Get": {"TableName": x, "Key": item}} for x in tables]
            return {
                error_of(shop.batch_get_item, RequestItems=batch),
                error_of(shop.transact_get_items, TransactItems=gets),
            }

        def write_errors(*tables):
            batch = {x: [{"PutRequest": {"Item": item}}] for x in tables}
            puts = [{"Put": {"TableName": x, "Item": item}} for x in tables]
            return {
                error_of(shop.batch_write_item, RequestItems=batch),
                error_of(shop.transact_write_items, TransactItems=puts),
            }

        self.assertEqual(read_errors("Orders", "Prices"), {None})
        self.assertEqual(read_errors("Orders", "Salaries"), {DENIED})
        self.assertEqual(write_errors("Orders", "Prices"), {DENIED})
        self.assertNotIn("Item", shop.get_item(TableName="Orders", Key=item, ConsistentRead=True))
        self.assertEqual(write_errors("Orders"), {None})

    def test_a_stream_needs_the_right_to_read_its_table(self):
        admin = self.connect(self.admin_key, "dynamodbstreams")
        shop = self.connect(self.add_shop("follower"), "dynamodbstreams")
        for table, error in ("Prices", None), ("Salaries", DENIED):
            stream = {"StreamArn": self.streams[table]}
            shard = admin.describe_stream(**stream)["StreamDescription"]["Shards"][0]["ShardId"]
            start = stream | {"ShardId": shard, "ShardIteratorType": "TRIM_HORIZON"}
            iterator = admin.get_shard_iterator(**start)["ShardIterator"]
            self.assertEqual(error_of(shop.describe_stream, **stream), error)
            self.assertEqual(error_of(shop.get_shard_iterator, **start), error)
            self.assertEqual(error_of(shop.get_records, ShardIterator=iterator), error)

    def test_a_grant_on_the_keyspace_covers_its_tables_but_not_the_reverse(self):
        reader = self.connect(self.new_key("add", "reader", "--grant", "dynamodb=read"))
        self.assertIsNone(self.read_error(reader, "Salaries"))
        self.assertEqual(error_of(reader.put_item, TableName="Salaries", Item=ITEM), DENIED)
        grant = "--grant", "dynamodb/*=admin"
        self.done(self.user("add", "tables", "--password-stdin", *grant, stdin=b"word\n"))
        password = self.cluster.home / "password"
        password.write_text("word\n")
        login = "--user", "tables", "--password-file", password
        outcome = self.cluster.covey(*login, "--keyspace", "dynamodb", "get", "k")
        self.refused(outcome, REJECTED, "lacks the right read")

    def test_without_access_control_only_clients_without_a_certificate_need_a_key(self):
        self.done(self.user("disable"))
        self.addCleanup(self.user, "enable")
        certificate = self.certificates.path("client.crt"), self.certificates.path("client.key")
        self.assertIsNone(self.read_error(self.connect(UNKNOWN_KEY, client_cert=certificate)))
        self.assertEqual(self.read_error(self.connect(UNKNOWN_KEY)), "UnrecognizedClientException")
        self.assertIsNone(self.read_error(self.connect(self.admin_key)))


if __name__ == "__main__":
    isolate()
    unittest.main()
