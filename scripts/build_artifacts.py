#!/usr/bin/env python3
"""Packages built programs with the Debian libraries that they load. Needs no root or daemon.

  tarball  OUT/covey-VERSION-linux-ARCH.tar.gz, which runs from any directory
  image    OUT/covey-image.tar, which is both an OCI archive and a Docker archive
  root     the image's file system in the new directory OUT, for the Dockerfile (needs root)
"""

import argparse
import gzip
import hashlib
import io
import json
import os
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Any

SOURCE = Path(__file__).resolve().parents[1]
PROGRAMS = "coveyd", "covey"
# coveyd runs the autoscaler's program with /bin/sh. Health checks and that program use curl.
IMAGE_TOOLS = Path("/bin/busybox"), Path("/usr/bin/curl")
IMAGE_NAME, IMAGE_TAG = "localhost/covey", "latest"
IMAGE_USER = 65532
IMAGE_VOLUME = "var/lib/covey"
OCI = "application/vnd.oci.image"
STATICALLY_LINKED = {"liblua5.1-0-dev", "lua-cjson-dev", "lua-bitop-dev"}
# Patterns in the source tree, by their directory under share/covey.
SHARED_FILES = {
    ".": [
        "configs/annotated.conf",
        "configs/cluster.conf",
        "configs/haproxy.cfg",
        "configs/monitoring/*",
    ],
    "scaling": ["configs/scaling/*.sh"],
    "kubernetes": ["configs/kubernetes/*.yaml"],
}


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def install(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(source, target)
    target.chmod(0o755 if source.stat().st_mode & 0o100 else 0o644)


def write(target: Path, text: str) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    target.write_text(text)


def linked_libraries(files: list[Path]) -> set[Path]:
    listing = output_of("ldd", *files)
    if missing := re.findall(r"(\S+) => not found", listing):
        sys.exit(f"build_artifacts: {missing[0]} is not installed; run make setup")
    return {Path(x) for x in re.findall(r"(/\S+) \(0x", listing)}


def libraries_of(programs: list[Path]) -> dict[Path, str]:
    """Maps each library that the programs load to the Debian package that owns it."""
    linked = linked_libraries(programs)
    # The storage engine loads its compressors at run time, from its own directory.
    engine = next(x for x in linked if x.name.startswith("libwiredtiger.so"))
    compressors = [engine.with_name(f"libwiredtiger_{x}.so") for x in ("snappy", "zlib")]
    return packages_of(linked | set(compressors) | linked_libraries(compressors))


def packages_of(files: set[Path]) -> dict[Path, str]:
    # dpkg knows a file under either /usr/lib or /lib.
    patterns = {x: str(x.resolve()).removeprefix("/usr") for x in files}
    listing = output_of("dpkg-query", "--search", *(f"*{x}" for x in patterns.values()))
    owners = {
        path.removeprefix("/usr"): package
        for package, path in re.findall(r"^([^\s:,]+)\S*: (/.*)$", listing, re.MULTILINE)
    }
    return {file: owners[path] for file, path in patterns.items()}


def install_covey(programs: Path, prefix: Path, packages: set[str]) -> None:
    """Installs the programs, the example files and the licences of the bundled packages."""
    (prefix / "bin").mkdir(parents=True, exist_ok=True)
    for name in PROGRAMS:
        output_of("strip", "-o", prefix / "bin" / name, programs / name)
    for folder, patterns in SHARED_FILES.items():
        for file in (x for pattern in patterns for x in SOURCE.glob(pattern)):
            install(file, prefix / "share/covey" / folder / file.name)
    install(SOURCE / "configs/debian/copyright", prefix / "share/doc/covey/copyright")
    for package in packages | STATICALLY_LINKED:
        notice = Path("share/doc", package, "copyright")
        install("/usr" / notice, prefix / notice)


def assemble_relocatable(programs: Path, prefix: Path) -> None:
    # glibc must match the system's loader, so it is the one library that is not bundled.
    found = libraries_of([programs / x for x in PROGRAMS])
    libraries = {file: package for file, package in found.items() if package != "libc6"}
    install_covey(programs, prefix, set(libraries.values()))
    for file in libraries:
        install(file, prefix / "lib" / file.name)
    for file in [*prefix.glob("bin/*"), *prefix.glob("lib/*")]:
        output_of("patchelf", "--set-rpath", "$ORIGIN/../lib", file)


def assemble_root(programs: Path, root: Path) -> None:
    libraries = libraries_of([*(programs / x for x in PROGRAMS), *IMAGE_TOOLS])
    files = libraries | packages_of(set(IMAGE_TOOLS))
    for name in "bin", "lib", "lib64":
        (root / "usr" / name).mkdir(parents=True)
        (root / name).symlink_to(f"usr/{name}")
    install_covey(programs, root / "usr", {*files.values(), "ca-certificates"})
    for file in files:
        install(file, root / file.relative_to("/"))
    for applet in set(output_of(IMAGE_TOOLS[0], "--list").split()) - {"busybox"}:
        (root / "usr/bin" / applet).symlink_to("busybox")

    # For S3 over HTTPS. This machine's own bundle may also trust private authorities.
    authorities = sorted(Path("/usr/share/ca-certificates/mozilla").iterdir())
    write(root / "etc/ssl/certs/ca-certificates.crt", "".join(x.read_text() for x in authorities))

    # Vulnerability scanners read these to learn the versions of the bundled packages.
    install(Path("/etc/os-release"), root / "etc/os-release")
    for package in set(files.values()):
        status = output_of("dpkg-query", "--status", f"{package}:{architecture()}")
        write(root / "var/lib/dpkg/status.d" / package, status)

    account = f"covey:x:{IMAGE_USER}:{IMAGE_USER}::/{IMAGE_VOLUME}:/bin/false"
    write(root / "etc/passwd", f"root:x:0:0::/:/bin/false\n{account}\n")
    write(root / "etc/group", f"root:x:0:\ncovey:x:{IMAGE_USER}:\n")
    write(root / "etc/nsswitch.conf", "hosts: files dns\n")
    write(root / "etc/host.conf", "multi on\n")
    (root / IMAGE_VOLUME).mkdir()
    (root / "tmp").mkdir()
    (root / "tmp").chmod(0o1777)


def architecture() -> str:
    return output_of("dpkg", "--print-architecture").strip()


def archive(root: Path) -> bytes:
    """A tar file that depends only on the files' contents, so that builds are reproducible."""

    def normalize(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid = entry.gid = IMAGE_USER if entry.name == IMAGE_VOLUME else 0
        entry.uname = entry.gname = ""
        entry.mtime = int(os.environ.get("SOURCE_DATE_EPOCH", 1_000_000_000))
        return entry

    result = io.BytesIO()
    with tarfile.open(fileobj=result, mode="w") as tar:
        for path in sorted(root.iterdir()):
            tar.add(path, path.name, filter=normalize)
    return result.getvalue()


def compress(data: bytes) -> bytes:
    return gzip.compress(data, compresslevel=6, mtime=0)


def runtime_settings() -> dict[str, Any]:
    """The image configuration that the last stage of the Dockerfile describes."""
    stage = (SOURCE / "Dockerfile").read_text().split("\nFROM scratch\n")[1]
    settings: dict[str, Any] = {}
    for instruction, value in re.findall(r"^([A-Z]+) (.*)$", stage, re.MULTILINE):
        match instruction:
            case "ENV":
                settings.setdefault("Env", []).append(value)
            case "USER":
                settings["User"] = value
            case "WORKDIR":
                settings["WorkingDir"] = value
            case "VOLUME":
                settings["Volumes"] = {x: {} for x in json.loads(value)}
            case "EXPOSE":
                settings["ExposedPorts"] = {f"{x}/tcp": {} for x in value.split()}
            case "ENTRYPOINT":
                settings["Entrypoint"] = json.loads(value)
            case other if other != "COPY":
                sys.exit(f"build_artifacts: the Dockerfile's last stage cannot use {other}")
    return settings


def write_layout(layer: bytes, layout: Path) -> None:
    """Writes an OCI image layout with one layer, and the manifest.json that Docker reads."""
    (layout / "blobs/sha256").mkdir(parents=True)

    def digest(data: bytes) -> str:
        return f"sha256:{hashlib.sha256(data).hexdigest()}"

    def path_of(descriptor: dict[str, Any]) -> str:
        return "blobs/" + str(descriptor["digest"]).replace(":", "/")

    def store(kind: str, data: bytes) -> dict[str, Any]:
        descriptor = {"mediaType": f"{OCI}.{kind}", "digest": digest(data), "size": len(data)}
        (layout / path_of(descriptor)).write_bytes(data)
        return descriptor

    def document(kind: str, **fields: Any) -> str:
        return json.dumps({"schemaVersion": 2, "mediaType": f"{OCI}.{kind}", **fields})

    description = {
        "architecture": architecture(),
        "os": "linux",
        "config": runtime_settings(),
        "rootfs": {"type": "layers", "diff_ids": [digest(layer)]},
        "history": [{"created_by": "make image"}],
    }
    config = store("config.v1+json", json.dumps(description).encode())
    files = store("layer.v1.tar+gzip", compress(layer))
    contents = document("manifest.v1+json", config=config, layers=[files])
    manifest = store("manifest.v1+json", contents.encode())
    name = f"{IMAGE_NAME}:{IMAGE_TAG}"
    manifest["annotations"] = {
        "io.containerd.image.name": name,
        "org.opencontainers.image.ref.name": IMAGE_TAG,
    }
    write(layout / "index.json", document("index.v1+json", manifests=[manifest]))
    write(layout / "oci-layout", json.dumps({"imageLayoutVersion": "1.0.0"}))
    for_docker = {"Config": path_of(config), "RepoTags": [name], "Layers": [path_of(files)]}
    write(layout / "manifest.json", json.dumps([for_docker]))


def build_tarball(programs: Path, work: Path) -> tuple[str, bytes]:
    version = output_of(programs / "coveyd", "--version").split()[1]
    name = f"covey-{version}-linux-{platform.machine()}"
    assemble_relocatable(programs, work / name)
    return f"{name}.tar.gz", compress(archive(work))


def build_image(programs: Path, work: Path) -> tuple[str, bytes]:
    assemble_root(programs, work / "root")
    write_layout(archive(work / "root"), work / "layout")
    return "covey-image.tar", archive(work / "layout")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kind", choices=["tarball", "image", "root"])
    parser.add_argument("programs", type=Path, metavar="BIN", help="has coveyd and covey")
    parser.add_argument("out", type=Path, metavar="OUT")
    arguments = parser.parse_args()
    programs, out = arguments.programs.resolve(), arguments.out
    for name in PROGRAMS:
        if not (programs / name).is_file():
            parser.error(f"{programs / name} does not exist; run make build")

    os.umask(0o022)
    if arguments.kind == "root":
        assemble_root(programs, out)
        os.chown(out / IMAGE_VOLUME, IMAGE_USER, IMAGE_USER)
        return
    build = build_tarball if arguments.kind == "tarball" else build_image
    with tempfile.TemporaryDirectory(prefix="covey-artifact-") as work:
        name, data = build(programs, Path(work))
    out.mkdir(parents=True, exist_ok=True)
    (out / name).write_bytes(data)
    print(f"{out / name}: {len(data) / 1e6:.1f} MB")


if __name__ == "__main__":
    try:
        main()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"build_artifacts: {error}")
