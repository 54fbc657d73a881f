"""The tarball runs from any directory, on this system and on a minimal Debian 13."""

import os
import pathlib
import re
import tempfile
import unittest

from support import ARTIFACTS, run

# Runs in a network namespace of its own, with the tarball's directory as $1 and an empty one as $2.
SESSION = """
cd "$2"
ln -s "$1/bin/coveyd" "$1/bin/covey" .
for compression in snappy zlib; do
  ./coveyd --storage.compression=$compression --node.data-directory=$compression >&2 &
  ./covey --timeout-ms 60000 set greeting "hello $compression"
  ./covey get greeting
  cat /proc/$!/maps
  kill $!
  wait $!
done
"""
GLIBC = re.compile(r"ld-linux.*|lib(c|m|dl|rt|pthread)\.so\.\d")


class TarballTest(unittest.TestCase):
    def setUp(self) -> None:
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def check(self, root: pathlib.Path, place: pathlib.Path) -> None:
        """Unpacks the tarball in `place`, and serves with `root` as the root directory."""
        tarball = max(ARTIFACTS.glob("covey-*.tar.gz"), key=os.path.getmtime)
        prefix, work = place / "moved here", place / "work"
        prefix.mkdir()
        work.mkdir()
        run("tar", "xf", tarball, "-C", prefix, "--strip-components=1")
        for name in "cluster.conf", "alerts.yml", "grafana.json":
            self.assertTrue((prefix / "share/covey" / name).is_file(), name)
        inside = [pathlib.Path("/", x.relative_to(root)) for x in (prefix, work)]
        isolated = ["unshare", "--net", "--pid", "--kill-child", f"--mount-proc={root / 'proc'}"]
        loopback = ["sh", "-ec", 'ip link set lo up; exec "$@"', "sh"]
        output = run(*isolated, *loopback, "chroot", root, "sh", "-ec", SESSION, "sh", *inside)
        self.assertIn("hello snappy", output)
        self.assertIn("hello zlib", output)
        loaded = {pathlib.Path(x) for x in re.findall(r" (/.*\.so[.\d]*)$", output, re.MULTILINE)}
        self.assertIn(inside[0] / "lib/libwiredtiger_snappy.so", loaded)
        from_system = [x.name for x in loaded if inside[0] not in x.parents]
        self.assertEqual([x for x in from_system if not GLIBC.fullmatch(x)], [])

    def test_it_loads_only_glibc_from_this_system(self) -> None:
        self.check(pathlib.Path("/"), self.home)

    def test_it_runs_on_debian_13(self) -> None:
        # The mirror is reached with this machine's settings.
        settings = re.findall(r"^Acquire::(?:https?::|Check-).*", run("apt-config", "dump"), re.M)
        root = self.home / "trixie"
        run(
            "mmdebstrap",
            "--variant=extract",
            "--include=base-files,coreutils,dash",
            *(f"--aptopt={x}" for x in [*settings, 'Acquire::Retries "3"']),
            "trixie",
            root,
        )
        self.assertIn('VERSION_ID="13"', (root / "usr/lib/os-release").read_text())
        self.check(root, root / "tmp")


if __name__ == "__main__":
    unittest.main()
