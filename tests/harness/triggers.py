"""`covey trigger` as a process, and a server that runs a Lambda handler for it."""

import contextlib
import http.server
import json
import os
import pathlib
import subprocess
import threading
from collections.abc import Callable
from typing import Any, NamedTuple

from tests.harness.cluster import PORT_POOL, wait_until
from tests.harness.dynamodb import WAIT_SECONDS
from tests.harness.programs import COVEY

STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
Handler = Callable[[Any, Any], Any]


class Reply(NamedTuple):
    """A handler returns it to choose the whole response. The status 0 closes the connection."""

    status: int
    body: str = ""
    headers: dict[str, str] = {}


class Function:
    """Replies as the Runtime Interface Emulator does. The handler's context is the headers."""

    def __init__(self, handler: Handler) -> None:
        self.handler = handler
        self.port = PORT_POOL.take()
        self.url = f"http://127.0.0.1:{self.port}/2015-03-31/functions/function/invocations"
        self.events: list[Any] = []
        self.server: http.server.ThreadingHTTPServer | None = None

    def invoke(self, event: Any, headers: Any) -> Reply:
        try:
            result = self.handler(event, headers)
        except Exception as error:
            result = {"errorMessage": str(error), "errorType": type(error).__name__}
        self.events.append(event)
        return result if isinstance(result, Reply) else Reply(200, json.dumps(result))

    def start(self) -> None:
        invoke = self.invoke

        class Requests(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def handle(self) -> None:
                # A trigger may be killed in the middle of a request.
                with contextlib.suppress(ConnectionError, json.JSONDecodeError):
                    super().handle()

            def do_POST(self) -> None:
                event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                status, body, headers = invoke(event, self.headers)
                if status == 0:
                    self.close_connection = True
                    return
                self.send_response(status)
                for name, value in (headers | {"Content-Length": str(len(body.encode()))}).items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(body.encode())

            def log_message(self, *_: Any) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", self.port), Requests)
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()

    def close(self) -> None:
        if self.server:
            self.server.shutdown()
            self.server.server_close()

    def batches(self) -> list[list[str]]:
        """The values of the key `id` in each event so far."""
        return [ids_of(x) for x in self.events[:]]


def ids_of(event: Any) -> list[str]:
    return [x["dynamodb"]["Keys"]["id"]["S"] for x in event["Records"]]


class Trigger:
    """Its output goes to the file `log`."""

    def __init__(self, log: pathlib.Path, *arguments: Any, **variables: str) -> None:
        self.log = log
        with log.open("w") as output:
            self.process = subprocess.Popen(
                [COVEY, "trigger", *map(str, arguments)],
                stdout=output,
                stderr=output,
                env=os.environ | variables,
            )

    def output(self) -> str:
        return self.log.read_text()

    def wait_for(self, condition: Callable[[], Any], what: str) -> Any:
        """Fails early if the trigger exits."""

        def holds() -> Any:
            has_exited = self.process.poll() is not None
            result = condition()
            assert result or not has_exited, "the trigger has exited"
            return result

        try:
            return wait_until(holds, WAIT_SECONDS, what)
        except AssertionError as failure:
            raise AssertionError(f"{failure}\n{self.output()[-3000:]}") from None

    def wait_for_output(self, text: str) -> None:
        self.wait_for(lambda: text in self.output(), f"the trigger says '{text}'")

    def exit_code(self) -> int:
        return self.process.wait(WAIT_SECONDS)

    def stop(self) -> None:
        self.process.terminate()
        assert self.exit_code() == 0, self.output()

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
