#!/usr/bin/env bash
# Builds the Debian packages of the last commit in build/packages. Debian's tools
# for it are installed if they are missing.
#
# usage: scripts/build-packages.sh [JOBS]
set -euo pipefail
cd "$(dirname "$0")/.."

jobs=${1:-$(nproc)}
out=build/packages
source=$out/source

# The version of the last release stays until the next one, so the date of the
# commit has a later build replace an earlier one.
version=$(sed -n 's/^project(covey VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
if [ "$(git tag --points-at HEAD "v$version")" = "" ]; then
  version+=$(TZ=UTC git log -1 --date=format-local:%Y%m%d.%H%M%S --format=+git%cd.%h)
fi
date=$(git log -1 --format=%cD)
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH

git diff --quiet HEAD || echo "packages: uncommitted changes are not included"
rm -rf "$out"
mkdir -p "$source"
git archive HEAD | tar x -C "$source"
cp -r "$source/configs/debian" "$source/debian"
cat >"$source/debian/changelog" <<TEXT
covey ($version) unstable; urgency=medium

  * Built from commit $(git log -1 --format=%h). See CHANGELOG.md in the source tree for changes.

 -- $(sed -n 's/^Maintainer: //p' configs/debian/control)  $date
TEXT

cd "$source"
if ! dpkg-checkbuilddeps 2>/dev/null; then
  as_root=()
  [ "$(id -u)" -eq 0 ] || as_root=(sudo)
  apt=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=120)
  "${apt[@]}" update
  "${apt[@]}" build-dep -y --no-install-recommends ./
fi
dpkg-buildpackage -b -us -uc "-j$jobs"
cd - >/dev/null
rm -rf "$source"
ls -sh "$out"/*.deb
