"""A real S3 server, and a proxy that makes it fail. Tests call `loopback.isolate` first."""

import http.client
import http.server
import os
import shutil
import subprocess
import tempfile
import threading
import unittest
import urllib.request
from collections.abc import Callable
from typing import Any

import boto3
from tests.harness.cluster import PORT_POOL, ROOT, START_SECONDS, wait_until
from tests.harness.loopback import is_isolated

TOOLS = ROOT / "build/backup-tools"
BUCKET = "backups"
KEY = {"AWS_ACCESS_KEY_ID": "covey-test", "AWS_SECRET_ACCESS_KEY": "test/secret+1"}


class S3Server:
    """MinIO with one bucket. The environment names it to the `covey` commands that follow."""

    def __init__(self) -> None:
        assert is_isolated(), "run this file as a program"
        if not (TOOLS / "bin/minio").exists():
            raise unittest.SkipTest("run make backup-tools")
        self.home = tempfile.mkdtemp(prefix="covey-s3-")
        self.port = PORT_POOL.take()
        self.endpoint = f"http://127.0.0.1:{self.port}"
        os.environ.update(KEY, AWS_ENDPOINT_URL_S3=self.endpoint)
        self.start()
        self.client = boto3.Session().client("s3", endpoint_url=self.endpoint)
        self.client.create_bucket(Bucket=BUCKET)

    def start(self) -> None:
        settings = dict(zip(("MINIO_ROOT_USER", "MINIO_ROOT_PASSWORD"), KEY.values()))
        settings |= {"MINIO_UPDATE": "off", "MINIO_BROWSER": "off", "HOME": self.home}
        server = f"{TOOLS}/bin/minio", "server", f"--address=127.0.0.1:{self.port}"
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", *server, f"{self.home}/data"],
            env=os.environ | settings,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        wait_until(self.is_ready, START_SECONDS, "MinIO is ready")

    def is_ready(self) -> bool:
        try:
            urllib.request.urlopen(f"{self.endpoint}/minio/health/cluster", timeout=10).close()
        except OSError:
            return False
        return True

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def close(self) -> None:
        self.client.close()
        self.kill()
        shutil.rmtree(self.home)

    def sizes(self, prefix: str) -> dict[str, int]:
        pages = self.client.get_paginator("list_objects_v2").paginate(Bucket=BUCKET, Prefix=prefix)
        return {x["Key"]: x["Size"] for page in pages for x in page.get("Contents", [])}

    def get(self, key: str) -> bytes:
        return bytes(self.client.get_object(Bucket=BUCKET, Key=key)["Body"].read())

    def put(self, key: str, body: bytes) -> None:
        self.client.put_object(Bucket=BUCKET, Key=key, Body=body)

    def delete(self, key: str) -> None:
        self.client.delete_object(Bucket=BUCKET, Key=key)


# The request is executed, and its connection is closed instead of a response.
LOST_RESPONSE = 0, ""


class FaultyProxy(http.server.ThreadingHTTPServer):
    """`fault` takes a method and a path, and returns a status and S3's error code, or None."""

    request_queue_size = 64

    def __init__(self, target: S3Server, fault: Callable[[str, str], Any]) -> None:
        super().__init__(("127.0.0.1", 0), ProxyHandler)
        self.target, self.fault = target, fault
        self.option = f"--s3-endpoint=http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()


class ProxyHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: FaultyProxy

    def forward(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        fault = self.server.fault(self.command, self.path)
        if fault and fault != LOST_RESPONSE:
            return self.respond(fault[0], f"<Error><Code>{fault[1]}</Code></Error>".encode())
        target = http.client.HTTPConnection("127.0.0.1", self.server.target.port, timeout=60)
        del self.headers["Expect"]
        target.request(self.command, self.path, body, dict(self.headers))
        response = target.getresponse()
        if fault:
            self.close_connection = True
        else:
            self.respond(response.status, response.read())
        target.close()

    def respond(self, status: int, body: bytes) -> None:
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_DELETE = forward
