#!/usr/bin/env bash
# Runs the commands of the installed archiver and standby units without systemd, from the first
# point to a promotion. in_place.sh runs it as the user covey, beside a node that has "greeting".
set -euo pipefail
home=$(mktemp -d)
cd "$home"
trap 'jobs -p | xargs -r kill -KILL || true; wait; rm -rf "$home"' EXIT
primary=127.0.0.1:7101
standby=127.0.0.1:7102

wait_for() { # wait_for COMMAND...
  local deadline=$((SECONDS + 240))
  until "$@" >output 2>&1; do
    ((SECONDS < deadline)) || { echo "archive_units: timed out: $*: $(<output)"; exit 1; }
    sleep 0.2
  done
}

run_unit() { # run_unit NAME NODE [FLAGS]
  set -a
  # shellcheck source=/dev/null
  . /usr/share/covey/archive.env
  COVEY_LOCATION=$home/points COVEY_NODES=$2 COVEY_FLAGS="--timeout-ms=60000 ${3:-}" \
    exec sh -c "exec $(sed -n 's/^ExecStart=//p' "/lib/systemd/system/covey-$1.service")"
}

has_point() { covey --node "$1" --json status | grep -E '"backup.newest_point_s": *[1-9]'; }

coveyd --node.port="${standby#*:}" --node.data-directory=standby >/dev/null &
wait_for covey --node "$primary" get greeting
run_unit archiver "$primary" --every=1s &
archiver=$!
wait_for has_point "$primary"
kill "$archiver"
wait "$archiver"

wait_for covey --node "$standby" members
run_unit standby "$standby" &
follower=$!
wait_for has_point "$standby"
covey --node "$standby" --timeout-ms 60000 restore points --promote
wait_for test ! -e "/proc/$follower"
# With any other code than 0, systemd would restart it.
wait "$follower"
wait_for covey --node "$standby" get greeting
