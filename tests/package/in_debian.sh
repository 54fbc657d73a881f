#!/usr/bin/env bash
# The part of install_test.sh that runs in the container, beside its systemd.
set -euo pipefail
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8

say() { echo "install_test: $*"; }

failed() { # failed LINE
  trap - ERR
  say "failed at line $1"
  systemctl status --no-pager --full covey || true
  tail -n 20 /var/log/covey/covey.log || true
  exit 1
}
trap 'failed $LINENO' ERR

wait_for() { # wait_for COMMAND...: until it succeeds
  for _ in {1..300}; do
    "$@" >/dev/null 2>&1 && return
    sleep 0.1
  done
  say "never came true: $*"
  return 1
}

property() { systemctl show --property="$1" --value covey; }
is() { # is WHAT IS EXPECTED
  [ "$2" = "$3" ] || { say "$1 is \"$2\", not \"$3\""; return 1; }
}
# One that is to be started again is "activating" from then on.
has_ended() { ! property ActiveState | grep -qx 'active\|deactivating'; }
has_started_again() { [ "$(property MainPID)" != "$1" ] && covey get greeting; }

say "installs an older version"
dpkg --install /old/*.deb
wait_for covey put greeting hello
is "the owner of the data" "$(stat -c '%U %a' /var/lib/covey)" "covey 750"
is "the owner of the log" "$(stat -c '%U %a' /var/log/covey/covey.log)" "covey 640"
is "the user of the node" "$(stat -c %U "/proc/$(property MainPID)")" covey
systemd-analyze verify --man=no covey{,-archiver,-standby,-trigger@orders}.service
systemd-analyze security --no-pager covey.service | tail -n 1

say "starts the archiver"
for unit in covey-archiver covey-standby; do
  is "$unit" "$(systemctl show --property=UnitFileState --value "$unit")" disabled
done
install -d -o covey -g covey -m 0750 /var/backups/covey
cp /usr/share/covey/archive.env /etc/covey/archiver.env
systemctl start covey-archiver
wait_for covey verify /var/backups/covey
systemctl stop covey-archiver
is "the archiver's result" "$(systemctl show --property=Result --value covey-archiver)" success
rm /etc/covey/archiver.env

say "kills the node"
process=$(property MainPID)
kill -KILL "$process"
wait_for has_started_again "$process"

say "rotates the log"
process=$(property MainPID)
logrotate --force /etc/logrotate.d/covey
wait_for test -e /var/log/covey/covey.log
grep -q "is ready" /var/log/covey/covey.log.1
is "the node after a reload" "$(property MainPID)" "$process"
is "the value" "$(covey get greeting)" hello

say "upgrades"
echo "; by the operator" >>/etc/covey/covey.conf
dpkg --install /new/*.deb
wait_for has_started_again "$process"
is "the value" "$(covey get greeting)" hello
tail -n 1 /etc/covey/covey.conf | grep -q "by the operator"
grep -q "has stopped$" /var/log/covey/covey.log

say "stops the node without systemd"
kill -TERM "$(property MainPID)"
wait_for has_ended
is "the node" "$(property ActiveState) $(property ExecMainStatus)" "inactive 0"

say "starts with a faulty configuration"
sound=$(mktemp)
cp /etc/covey/covey.conf "$sound"
echo "no-such-knob = 1" >>/etc/covey/covey.conf
systemctl restart covey
wait_for has_ended
is "the node" "$(property ActiveState) $(property ExecMainStatus)" "failed 1"
cp "$sound" /etc/covey/covey.conf
systemctl restart covey
wait_for covey get greeting

say "removes"
dpkg --remove covey-server
is "the unit" "$(systemctl is-active covey)" inactive
[ -d /var/lib/covey/data ]
dpkg --install /new/covey-server_*.deb
wait_for covey get greeting

say "purges"
dpkg --purge covey-server covey-client
for left in /var/lib/covey /var/log/covey /etc/covey /usr/share/covey; do
  [ ! -e "$left" ]
done
say "all is well"
