"""Runs the unpacked image as a container runtime would, but without cgroups or seccomp."""

import atexit
import contextlib
import functools
import json
import os
import pathlib
import shlex
import signal
import subprocess
import tempfile
import unittest
from dataclasses import dataclass, field
from typing import Any

from network import GATEWAY, Network
from support import IMAGE, WAIT_SECONDS, run, wait_until


@dataclass
class Settings:
    """What a manifest says about one container."""

    hostname: str
    environment: dict[str, str] = field(default_factory=dict)
    # Replaces the image's entry point.
    command: list[str] | None = None
    arguments: list[str] = field(default_factory=list)
    # Directories of this machine, by their path in the container.
    volumes: dict[str, pathlib.Path] = field(default_factory=dict)
    user: tuple[int, int] | None = None
    aliases: str = ""
    resolver: str = ""


class Runtime:
    """The unpacked image, and the network that its containers share."""

    def __init__(self) -> None:
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="covey-containers-"))
        atexit.register(run, "rm", "-rf", "--one-file-system", self.home)
        layout, bundle = self.directory(), self.home / "bundle"
        run("tar", "xf", IMAGE, "-C", layout)
        run("umoci", "unpack", "--image", f"{layout}:latest", bundle)
        self.root = bundle / "rootfs"
        self.process: dict[str, Any] = json.loads((bundle / "config.json").read_text())["process"]
        self.network = Network(self.home)

    def directory(self) -> pathlib.Path:
        return pathlib.Path(tempfile.mkdtemp(dir=self.home))

    def volume_from_image(self, path: str) -> pathlib.Path:
        """A new Docker volume gets the owner and mode of the image's directory."""
        volume = self.directory() / "volume"
        run("cp", "-a", f"{self.root}{path}", volume)
        return volume


@functools.cache
def runtime() -> Runtime:
    return Runtime()


class Container:
    """PID 1 of its own namespaces, on a read-only root and with a new address."""

    def __init__(self, settings: Settings) -> None:
        image = runtime().process
        self.name = settings.hostname
        self.address, namespace = runtime().network.attach()
        self.home = runtime().directory()
        self.removed = False
        uid, gid = settings.user or (image["user"]["uid"], image["user"]["gid"])
        self.user = [f"--setuid={uid}", f"--setgid={gid}"]
        variables = [f"{name}={value}" for name, value in settings.environment.items()]
        self.with_environment = ["/usr/bin/env", "-i", *image["env"], *variables]
        enter = ["unshare", f"--root={runtime().root}", f"--wd={image['cwd']}", *self.user]
        command = [*(settings.command or image["args"]), *settings.arguments]
        start = ["exec", "setpriv", "--no-new-privs", *enter, *self.with_environment, *command]
        script = "\n".join(shlex.join(x) for x in [*self.preparation(settings), start])
        unshare = "unshare --mount --uts --ipc --pid --fork sh -ec".split()
        with open(self.home / "log", "wb") as log:
            self.parent = subprocess.Popen(
                ["nsenter", f"--net={namespace}", *unshare, script],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        wait_until(lambda: self.exited() or self.has_started(), f"{self.name} starts")

    def preparation(self, settings: Settings) -> list[list[str]]:
        root = str(runtime().root)
        names = f"{settings.aliases} {self.name}"
        (self.home / "hosts").write_text(f"127.0.0.1 localhost\n{self.address} {names}\n")
        (self.home / "resolv.conf").write_text(f"nameserver {GATEWAY}\n{settings.resolver}\n")
        mounts = {f"/etc/{x}": self.home / x for x in ("hosts", "resolv.conf")}
        mounts |= {f"/dev/{x}": pathlib.Path("/dev", x) for x in ("null", "urandom")}
        mounts |= settings.volumes
        commands = [["hostname", self.name], ["mount", "--bind", "-o", "ro", root, root]]
        for path, source in mounts.items():
            target = pathlib.Path(root + path)
            (target if source.is_dir() else target.parent).mkdir(parents=True, exist_ok=True)
            target.touch()
            commands.append(["mount", "--bind", str(source), str(target)])
        (runtime().root / "proc").mkdir(exist_ok=True)
        return [*commands, ["mount", "-t", "proc", "proc", f"{root}/proc"]]

    def pid(self) -> int:
        return int(run("pgrep", "--parent", str(self.parent.pid)))

    def has_started(self) -> bool:
        with contextlib.suppress(AssertionError, OSError):
            return os.path.samefile(f"/proc/{self.pid()}/root", runtime().root)
        return False

    def exited(self) -> bool:
        return self.parent.poll() is not None

    def log(self) -> str:
        return (self.home / "log").read_text(errors="replace")

    def command_inside(self, *command: str) -> list[str]:
        assert not self.exited(), f"{self.name} exited with code {self.parent.returncode}"
        options = "--mount --uts --ipc --net --pid --root --wd".split()
        enter = ["nsenter", f"--target={self.pid()}", *options, *self.user]
        return [*enter, *self.with_environment, *command]

    def execute(self, *command: str) -> str:
        return run(*self.command_inside(*command))

    def succeeds(self, *command: str) -> bool:
        inside = self.command_inside(*command)
        return subprocess.run(inside, capture_output=True, timeout=WAIT_SECONDS).returncode == 0

    def wait(self) -> None:
        code = self.parent.wait(WAIT_SECONDS)
        assert code == 0, f"{self.name} exited with code {code}"
        self.remove()

    def stop(self) -> None:
        os.kill(self.pid(), signal.SIGTERM)
        self.wait()

    def remove(self) -> None:
        """Kills the container if it is still running."""
        if self.removed:
            return
        self.removed = True
        if not self.exited():
            os.kill(self.pid(), signal.SIGKILL)
        self.parent.wait()
        runtime().network.detach(self.address)


class ContainerTest(unittest.TestCase):
    """Removes a test's containers, and shows their logs if it fails."""

    def start(self, settings: Settings) -> Container:
        self.containers.append(Container(settings))
        return self.containers[-1]

    def run(self, result: Any = None) -> Any:
        self.containers: list[Container] = []
        problems = len(result.errors + result.failures)
        super().run(result)
        for container in self.containers:
            container.remove()
            if len(result.errors + result.failures) > problems:
                print(f"--- {container.name} at {container.address}\n{container.log()[-6000:]}")
        return result
