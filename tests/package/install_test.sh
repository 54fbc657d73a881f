#!/usr/bin/env bash
# Installs, upgrades, removes and purges the packages of `make package` in a
# clean Debian of this version with systemd, in a container without a network. Needs root.
#
# usage: tests/package/install_test.sh
set -euo pipefail
cd "$(dirname "$0")/../.."

packages=(build/packages/covey-{server,client}_*.deb)
[ -e "${packages[0]}" ] || { echo "install_test: no packages: run make package" >&2; exit 1; }

if ! type mmdebstrap systemd-nspawn &>/dev/null; then
  apt-get -q -o DPkg::Lock::Timeout=120 update
  DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=120 install -y \
    --no-install-recommends mmdebstrap systemd-container
fi

home=$(mktemp -d /var/tmp/covey-install-XXXXXX)
trap 'rm -rf "$home"' EXIT
root=$home/root

# What the packages depend on; the container itself cannot fetch it.
needed=$(for package in "${packages[@]}"; do dpkg-deb --field "$package" Depends; done |
  sed 's/ ([^)]*)//g; s/ *| *[^,]*//g; s/, */\n/g' | sort -u | paste -sd ,)
mmdebstrap --quiet --variant=minbase --include="systemd-sysv,dbus,logrotate,$needed" \
  "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" "$root"

# The same packages in the version of the release before: something to upgrade.
mkdir "$root/new" "$root/old"
cp "${packages[@]}" "$root/new"
for package in "${packages[@]}"; do
  dpkg-deb --raw-extract "$package" "$home/old"
  sed -i 's/^Version: .*/Version: 0.1.0/' "$home/old/DEBIAN/control"
  dpkg-deb --root-owner-group -Znone --build "$home/old" "$root/old" >/dev/null
  rm -r "$home/old"
done

cp tests/package/in_debian.sh "$root/"
cat >"$root/etc/systemd/system/in-debian.service" <<'TEXT'
[Unit]
After=multi-user.target
SuccessAction=exit
FailureAction=exit

[Service]
Type=oneshot
ExecStart=/in_debian.sh
StandardOutput=file:/result
StandardError=file:/result
TimeoutStartSec=300
TEXT
mkdir -p "$root/etc/systemd/system/default.target.wants"
ln -s ../in-debian.service "$root/etc/systemd/system/default.target.wants/"

# Where systemd does not run, nobody is there to give the container a unit.
options=()
[ -d /run/systemd/system ] || options=(--register=no --keep-unit)
code=0
timeout --kill-after=10 400 systemd-nspawn --quiet --boot --private-network "${options[@]}" \
  --machine="${home##*/}" --directory="$root" </dev/null >"$home/console" 2>&1 || code=$?
cat "$root/result" || cat "$home/console"
tail -n 1 "$root/result" | grep -qx "install_test: all is well" && [ "$code" -eq 0 ]
