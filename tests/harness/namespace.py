"""A network namespace that outlasts the nodes in it, and ends with this process."""

import subprocess
from collections.abc import Sequence

WITH_US = ["setpriv", "--pdeathsig", "KILL"]


def ip(*commands: str, enter: Sequence[str] = ()) -> None:
    subprocess.run([*enter, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


class Namespace:
    def __init__(self) -> None:
        command = [*WITH_US, "unshare", "--net", "sh", "-c", "echo; exec sleep infinity"]
        self.holder = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        assert self.holder.stdout
        with self.holder.stdout as output:
            assert output.readline(), "cannot create a network namespace"
        self.path = f"/proc/{self.holder.pid}/ns/net"
        # The start of a command line that runs inside.
        self.enter = ["nsenter", f"--net={self.path}"]
        self.ip("link set lo up")

    def ip(self, *commands: str) -> None:
        ip(*commands, enter=self.enter)

    def close(self) -> None:
        self.holder.kill()
        self.holder.wait()
