#!/usr/bin/env bash
# Shows three nodes that keep the Debian package index through the death of
# one. Exits with a code other than 0 if anything is not as it should be.
set -euo pipefail
unset COVEY_CERTS COVEY_TLS_CERT COVEY_TLS_KEY COVEY_TLS_CA
cd "$(dirname "$0")/.."

export COVEY_DATA=data/demo
covey=build/release/covey
packages=$COVEY_DATA/packages.jsonl
n1=127.0.0.1:7101 n2=127.0.0.1:7102 n3=127.0.0.1:7103
all_nodes=$n1,$n2,$n3
survivors=$n1,$n3
redis_ports=(7201 7202 7203)
update_seconds=300
import_seconds=600

step() { printf '\n== %s\n' "$*"; }
fail() {
  echo "demo: $*" >&2
  exit 1
}

cleanup() {
  local code=$?
  trap - EXIT INT TERM
  scripts/cluster.sh stop >/dev/null || code=1
  if [ "$code" -eq 130 ]; then
    echo "demo: interrupted" >&2
  elif [ "$code" -ne 0 ]; then
    echo "demo: failed; the node logs are in $COVEY_DATA/run" >&2
  fi
  exit "$code"
}

fetch_packages() {
  local as_root=()
  if [ "$(apt-cache pkgnames | wc -l)" -lt 1000 ]; then
    echo "downloading the package index with apt-get"
    [ "$(id -u)" -eq 0 ] || as_root=(sudo)
    timeout "$update_seconds" "${as_root[@]}" apt-get -q update >/dev/null
  fi
  apt-cache dumpavail | scripts/packages-to-jsonl >"$packages"
  local count
  count=$(wc -l <"$packages")
  [ "$count" -ge 1000 ] || fail "the package index has only $count records; run apt-get update"
  echo "$count records, $(du -h "$packages" | cut -f 1)"
}

compare() { # compare NODES COUNT [OPTION...]
  local nodes=$1 count=$2
  shift 2
  echo "$nodes: $(scripts/compare-with-source --covey "$covey" --count "$count" "$packages" --node "$nodes" "$@")"
}

kill_node() {
  local pid
  pid=$(cat "$COVEY_DATA/run/$1.pid")
  kill -KILL "$pid"
  echo "$1 (process $pid) was killed"
}

write_and_read() { # write_and_read COUNT
  local i value
  for ((i = 0; i < $1; i++)); do
    "$covey" --node "$survivors" --consistency QUORUM put "demo-$i" "written without n2, $i" \
      || fail "a write at QUORUM failed"
    value=$("$covey" --node "$n3" --consistency QUORUM get "demo-$i") || fail "a read at QUORUM failed"
    [ "$value" = "written without n2, $i" ] || fail "demo-$i reads as '$value'"
  done
  echo "$1 of $1 writes and their reads succeeded"
}

expect_unavailable() { # expect_unavailable WHAT COMMAND...
  local what=$1 code=0 text
  shift
  text=$("$covey" --node "$survivors" --consistency ALL --timeout-ms 3000 "$@" 2>&1) || code=$?
  [ "$code" -eq 3 ] || fail "$what at ALL exited with code $code instead of 3: $text"
  echo "$what at ALL: exit code 3: $text"
}

trap cleanup EXIT
trap 'exit 130' INT TERM

for node in n1 n2 n3; do
  [ ! -e "$COVEY_DATA/run/$node.pid" ] || scripts/cluster.sh stop
done
rm -rf "$COVEY_DATA"
mkdir -p "$COVEY_DATA"

step "Use this machine's Debian package index as sample data"
fetch_packages
first_key=$(head -n 1 "$packages" | python3 -c 'import json, sys; print(json.loads(sys.stdin.readline())["key"])')

step "Start three nodes (three replicas per key, quorum of two)"
scripts/cluster.sh start

step "Import the records; each is acknowledged once a quorum has it on disk"
timeout "$import_seconds" "$covey" --node "$all_nodes" import "$packages" || fail "the import failed"

step "Read records through every node and compare them with the source"
for node in "$n1" "$n2" "$n3"; do
  compare "$node" 50
done

step "Pause n3 for two seconds while incrementing counters, then check every count"
scripts/count_through_pause.py "$packages" "$(cat "$COVEY_DATA/run/n3.pid")" "${redis_ports[@]}" \
  || fail "a count is wrong"

step "Kill n2 with SIGKILL"
kill_node n2

step "Read at QUORUM through the two remaining nodes"
compare "$n1" 25 --consistency QUORUM
compare "$n3" 25 --consistency QUORUM

step "Write at QUORUM and read the values back"
write_and_read 20

step "Check that requests at ALL fail while n2 is down"
expect_unavailable "a read" get -- "$first_key"
expect_unavailable "a write" put -- "$first_key" changed

step "Show the cluster status from n1"
"$covey" --node "$n1" status

step "Stop the nodes"
scripts/cluster.sh stop

step "All checks passed. To keep a cluster running: make cluster"
