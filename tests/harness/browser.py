"""Drives a headless Chromium through its DevTools pipe."""

import base64
import fcntl
import json
import os
import pathlib
import select
import shutil
import signal
import subprocess
import tempfile
from typing import Any

from tests.harness.loopback import is_isolated

CHROMIUM = shutil.which("chromium")
REPLY_SECONDS = 60
FLAGS = [
    *("--headless", "--no-sandbox", "--disable-gpu", "--remote-debugging-pipe"),
    *("--no-first-run", "--disable-extensions", "--disable-sync", "--disable-breakpad"),
    *("--disable-background-networking", "--disable-component-update"),
    "--disable-features=AutofillServerCommunication,NetworkTimeServiceQuerying,OptimizationHints",
    # The updater ignores those flags. With these, it cannot look up a host.
    *("--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"),
]


class Browser:
    """One page at a time, each with its own credentials."""

    def __init__(self) -> None:
        assert is_isolated(), "call loopback.isolate() first, so that Chromium has no network"
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="covey-browser-"))
        commands, self.to_browser = os.pipe()
        self.from_browser, replies = os.pipe()

        def place_pipes() -> None:
            # Chromium reads descriptor 3 and writes to 4.
            ends = [fcntl.fcntl(x, fcntl.F_DUPFD_CLOEXEC, 5) for x in (commands, replies)]
            for number, end in enumerate(ends, 3):
                os.dup2(end, number)

        self.process = subprocess.Popen(
            [str(CHROMIUM), *FLAGS, f"--user-data-dir={self.home}", "about:blank"],
            preexec_fn=place_pipes,
            close_fds=False,
            start_new_session=True,
            env=os.environ | {"HOME": str(self.home)},
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        os.close(commands)
        os.close(replies)
        self.unread = b""
        self.last_id = 0
        self.context = self.session = ""
        self.events: list[dict[str, Any]] = []

    def close(self) -> None:
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        os.close(self.to_browser)
        os.close(self.from_browser)
        shutil.rmtree(self.home, ignore_errors=True)

    def receive(self) -> Any:
        while b"\0" not in self.unread:
            ready = select.select([self.from_browser], [], [], REPLY_SECONDS)[0]
            more = os.read(self.from_browser, 1 << 20) if ready else b""
            assert more, "Chromium has exited or does not respond"
            self.unread += more
        message, self.unread = self.unread.split(b"\0", 1)
        return json.loads(message)

    def call(self, method: str, **parameters: Any) -> Any:
        self.last_id += 1
        command = {"id": self.last_id, "method": method, "params": parameters}
        if not method.startswith("Target."):
            command["sessionId"] = self.session
        os.write(self.to_browser, json.dumps(command).encode() + b"\0")
        while (message := self.receive()).get("id") != self.last_id:
            self.events.append(message)
        assert "error" not in message, message
        return message["result"]

    def open(self, url: str) -> None:
        if self.context:
            self.call("Target.disposeBrowserContext", browserContextId=self.context)
        self.context = self.call("Target.createBrowserContext")["browserContextId"]
        page = self.call("Target.createTarget", url="about:blank", browserContextId=self.context)
        self.session = self.call("Target.attachToTarget", flatten=True, **page)["sessionId"]
        self.events = []
        for domain in "Log", "Network", "Runtime":
            self.call(f"{domain}.enable")
        self.call("Page.navigate", url=url)

    def evaluate(self, script: str) -> Any:
        result = self.call("Runtime.evaluate", expression=script, returnByValue=True)
        assert "exceptionDetails" not in result, result
        return result["result"].get("value")

    def texts(self, selector: str) -> list[str]:
        """Of the visible elements that match."""
        return self.evaluate(
            f"[...document.querySelectorAll({json.dumps(selector)})]"
            ".filter(x => x.checkVisibility()).map(x => x.innerText)"
        )

    def parameters_of(self, *methods: str) -> list[Any]:
        return [x["params"] for x in self.events if x.get("method") in methods]

    def requested_urls(self) -> list[str]:
        return [x["request"]["url"] for x in self.parameters_of("Network.requestWillBeSent")]

    def errors(self) -> list[Any]:
        """Exceptions, violations of the security policy and failed requests of this page."""
        return self.parameters_of("Runtime.exceptionThrown", "Log.entryAdded")

    def screenshot(self, width: int, height: int, scheme: str = "light") -> bytes:
        features = [{"name": "prefers-color-scheme", "value": scheme}]
        self.call("Emulation.setEmulatedMedia", features=features)
        size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        self.call("Emulation.setDeviceMetricsOverride", **size)
        return base64.b64decode(self.call("Page.captureScreenshot")["data"])
