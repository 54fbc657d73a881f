"""The credentials that AWS's tools use, against a real S3 server and an STS of our own."""

import http.server
import json
import os
import threading
import time
import unittest.mock
import urllib.parse

from tests.harness import skips
from tests.harness.archive import WAIT_SECONDS, ArchiveCase, time_text
from tests.harness.cluster import wait_until
from tests.harness.loopback import isolate
from tests.harness.s3 import BUCKET, KEY, FaultyProxy, S3Server

KEY_ID, SECRET = KEY.values()
ROLE = "arn:aws:iam::123456789012:role/backup"


class TokenHandler(http.server.BaseHTTPRequestHandler):
    """Answers AssumeRoleWithWebIdentity with keys that last two seconds."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        form = dict(urllib.parse.parse_qsl(body))
        self.server.tokens.append(form["WebIdentityToken"])
        action = form["Action"]
        status, reply = 200, (
            f'<{action}Response xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><{action}Result>'
            f"<Credentials><AccessKeyId>{KEY_ID}</AccessKeyId>"
            f"<SecretAccessKey>{SECRET}</SecretAccessKey>"
            f"<Expiration>{time_text(time.time() + 2)}</Expiration>"
            f"</Credentials></{action}Result></{action}Response>"
        )
        if form["RoleArn"] != ROLE:
            status, reply = 403, "<ErrorResponse><Error><Code>Denied</Code></Error></ErrorResponse>"
        self.send_response_only(status)
        self.end_headers()
        self.wfile.write(reply.encode())


class CredentialsTest(ArchiveCase):
    @classmethod
    def setUpClass(cls):
        cls.s3 = S3Server()
        cls.addClassCleanup(cls.s3.close)

    def setUp(self):
        super().setUp()
        self.location = f"s3://{BUCKET}/{self._testMethodName}"
        (self.directory / ".aws").mkdir()

    def start_source(self):
        self.cluster = self.start_ports()
        self.load(self.cluster, range(10), "v")

    def use_only(self, **variables):
        kept = {name: x for name, x in os.environ.items() if not name.startswith("AWS_")}
        variables |= {"HOME": str(self.directory)}
        self.enterContext(unittest.mock.patch.dict(os.environ, kept | variables, clear=True))

    def test_the_default_files_and_a_credential_process(self):
        self.share(self.start_source)
        key = {"Version": 1, "AccessKeyId": KEY_ID, "SecretAccessKey": SECRET}
        (self.directory / "the key").write_text(json.dumps(key))
        endpoint = f"endpoint_url = {self.s3.endpoint}\n"
        (self.directory / ".aws/config").write_text(
            f"[default]\n{endpoint}s3 =\n  endpoint_url = nested\n# region = ignored\n"
            f'[profile "my tool"]\n{endpoint}credential_process: cat "{self.directory}/the key"\n'
            "aws_access_key_id = stale\naws_secret_access_key = stale\n"
            f"[profile failing]\n{endpoint}credential_process = false\n"
            f"[profile garbled]\n{endpoint}credential_process = echo secret\n"
            f"[profile sso]\n{endpoint}sso_account_id = 1\n"
        )
        self.use_only()
        self.refused(self.cluster.covey("backup", self.location), 3, "~/.aws/credentials")
        profile = "".join(f"{name.lower()}={x}\r\n" for name, x in KEY.items())
        (self.directory / ".aws/credentials").write_text(f"[default]\r\n{profile}")
        self.done(self.cluster.covey("backup", self.location))
        self.use_only(AWS_DEFAULT_PROFILE="my tool")
        self.done(self.cluster.covey("verify", self.location))
        for name, words in ("failing", "has failed"), ("garbled", "valid"), ("sso", "a login"):
            self.use_only(AWS_PROFILE=name)
            self.refused(self.cluster.covey("verify", self.location), 3, words)

    def test_a_web_identity_is_renewed_with_the_current_token(self):
        self.start_source()
        sts = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), TokenHandler))
        sts.tokens = []
        threading.Thread(target=sts.serve_forever, daemon=True).start()
        self.addCleanup(sts.shutdown)
        token = self.directory / "token"
        token.write_text("first+token\n")
        variables = {
            "AWS_ENDPOINT_URL_S3": self.s3.endpoint,
            "AWS_ENDPOINT_URL_STS": f"http://127.0.0.1:{sts.server_port}",
            "AWS_WEB_IDENTITY_TOKEN_FILE": str(token),
        }
        self.use_only(**variables, AWS_ROLE_ARN="other")
        self.refused(self.cluster.covey("backup", self.location), 3, "HTTP 403 Denied")
        self.use_only(**variables, AWS_ROLE_ARN=ROLE)
        self.start_archiver(self.cluster)
        token.write_text("second")
        wait_until(lambda: "second" in sts.tokens, WAIT_SECONDS, "the key is renewed")
        self.assertEqual(sts.tokens[0], "first+token")
        self.assertIn(b"10 of 10", self.done(self.restore_as(self.cluster, "copy")))

    def test_a_standby_follows_and_is_promoted_without_writing_to_the_bucket(self):
        self.start_source()
        writes = []

        def fault(method, path):
            return method != "GET" and (writes.append(path) or (403, "AccessDenied"))

        proxy, standby = self.enterContext(FaultyProxy(self.s3, fault)), self.start_ports()
        archiver = self.start_archiver(self.cluster)
        follower = self.start_service(standby, "restore", proxy.option)
        self.wait_for_standby(follower, archiver, "default")
        self.done(standby.covey("restore", self.location, "--promote", proxy.option))
        self.assertEqual(self.exported(standby), self.exported(self.cluster))
        self.assertEqual(writes, [])

    def test_the_service_is_asked_to_encrypt_and_the_bucket_is_checked(self):
        self.share(self.start_source)
        # This server has no key service, and refuses the header.
        self.refused(self.cluster.covey("backup", self.location, "--s3-sse", "AES256"), 3, "KMS")
        endpoint = "--s3-virtual-host", "--s3-endpoint", f"{self.s3.endpoint}/{BUCKET}"
        self.refused(self.cluster.covey("verify", "s3://other", *endpoint), 2, "not of other")


if __name__ == "__main__":
    isolate()
    skips.main()
