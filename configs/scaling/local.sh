#!/bin/sh
# A minimal `autoscale.program` that runs nodes as local processes, each in its own
# directory under $COVEY_SCALING_HOME. Like any such program it must be idempotent: if the
# result of a call is unknown, the call is retried with the same COVEY_SCALING_ID and must
# not start a second node.
set -eu

home=${COVEY_SCALING_HOME:?must be set to the parent directory for new nodes}
first_port=${COVEY_SCALING_PORT:-7110}

add() {
  if [ -e "$home/done/$COVEY_SCALING_ID" ]; then
    exit 0
  fi
  mkdir -p "$home/done"
  number=1
  while [ -e "$home/s$number" ]; do
    number=$((number + 1))
  done
  node=$home/s$number
  mkdir "$node"
  join=$(printf '"%s"' "$COVEY_NODES" | sed 's/,/", "/g')
  cat >"$node/covey.conf" <<END
[cluster]
name = "$COVEY_CLUSTER"
join = [$join]
[node]
name = "s$number"
port = $((first_port + number))
data-directory = "$node/data"
rack = "$COVEY_RACK"
data-centre = "$COVEY_DATA_CENTRE"
END
  setsid coveyd --config-file="$node/covey.conf" >"$node/log" 2>&1 </dev/null &
  echo $! >"$node/pid"
  echo "s$number" >"$home/done/$COVEY_SCALING_ID"
}

# A decommissioned node exits automatically. A node that never joined must be stopped;
# COVEY_NODE is then empty, so find the node by the ID of the request that started it.
retired() {
  name=$COVEY_NODE
  started=$home/done/$COVEY_SCALING_ID
  if [ -z "$name" ] && [ -e "$started" ]; then
    name=$(cat "$started")
    pid=$(cat "$home/$name/pid" 2>/dev/null || true)
    if [ -n "$pid" ] && grep -q "$home/$name/covey.conf" "/proc/$pid/cmdline" 2>/dev/null; then
      kill "$pid" || true
    fi
  fi
  case $name in
  s*) rm -rf "${home:?}/$name" ;;
  esac
}

case $COVEY_SCALING in
add) add ;;
retired) retired ;;
*)
  echo "COVEY_SCALING must be add or retired, not $COVEY_SCALING" >&2
  exit 2
  ;;
esac
