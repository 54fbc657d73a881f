#!/usr/bin/env bash
# Runs a shell command on the last commit in a Debian chroot. Needs root.
#
# usage: scripts/in-debian.sh SUITE COMMAND      e.g. trixie 'make test-all'
#
# The chroot is $COVEY_CHROOTS/SUITE (default /var/cache/covey-chroots). It keeps its
# packages, its clone in /covey and the build directory, so a rerun is incremental.
set -euo pipefail
cd "$(dirname "$0")/.."

fail() {
  echo "in-debian: $*" >&2
  exit 1
}

[[ $# -eq 2 && $1 =~ ^[a-z]+$ ]] || fail "usage: scripts/in-debian.sh SUITE COMMAND"
[ "$(id -u)" -eq 0 ] || fail "a chroot needs root: run this with sudo"
suite=$1
root=$(realpath -m "${COVEY_CHROOTS:-/var/cache/covey-chroots}/$suite")

create() {
  if ! command -v mmdebstrap >/dev/null; then
    apt-get -q update
    DEBIAN_FRONTEND=noninteractive apt-get -q install -y --no-install-recommends mmdebstrap
  fi
  # The chroot reaches the mirror the way this machine does.
  local options
  mapfile -t options < <(apt-config dump |
    sed -nE 's/^Acquire::(https?::|Check-).*/--aptopt=&/p')
  rm -rf --one-file-system "$root.partial"
  mmdebstrap --variant=apt --include=make,git "${options[@]}" "$suite" "$root.partial"
  git init -q "$root.partial/covey"
  mv "$root.partial" "$root"
}

mkdir -p "$(dirname "$root")"
exec {lock}>"$root.lock"
flock -n "$lock" || fail "$root is in use: wait for the other run to finish"
[ -d "$root" ] || create

git diff --quiet HEAD || echo "in-debian: uncommitted changes are left out"
git -C "$root/covey" fetch -q --update-shallow "$PWD" HEAD
git -C "$root/covey" checkout -q --force --detach FETCH_HEAD
cp --remove-destination /etc/hosts /etc/resolv.conf "$root/etc/"

# Mounts and processes end with their namespaces. The root is made a mount point so
# that tests can create mount namespaces of their own.
# shellcheck disable=SC2016
unshare --mount --pid --fork --kill-child bash -ec '
  mount --bind "$1" "$1"
  mount -t proc proc "$1/proc"
  mount --rbind /dev "$1/dev"
  mount --rbind /sys "$1/sys"
  chroot "$1" env -i -C /covey HOME=/root LANG=C.UTF-8 PATH=/usr/sbin:/usr/bin bash -c "$2"
  exit' in-debian "$root" "$2"
