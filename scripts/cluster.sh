#!/usr/bin/env bash
# Starts and stops three nodes on this machine, from configs/three-nodes/, configs/redis/,
# configs/memcached/ or configs/dynamodb/.
#
# usage: scripts/cluster.sh start|stop|foreground [redis|memcached|dynamodb]
#
# Data goes to $COVEY_DATA/n1 to n3 (./data, or ./data/redis and so on), process ids and logs to
# $COVEY_DATA/run. With $COVEY_CERTS, a folder of scripts/make-certs.sh, they speak
# TLS. foreground stops the nodes at Ctrl-C. A node that does not stop
# within $COVEY_STOP_SECONDS (60 if unset) is killed.
set -euo pipefail
cd "$(dirname "$0")/.."

bin=${COVEY_BIN:-build/release}
nodes=(n1 n2 n3)
if [[ ${2:-} == @(redis|memcached|dynamodb) ]]; then
  configs=configs/$2 target=$2 data=${COVEY_DATA:-data/$2}
else
  configs=configs/three-nodes target=cluster data=${COVEY_DATA:-data}
fi
run=$data/run
declare -A port client_port
for node in "${nodes[@]}"; do
  # The first port of a file is in [node], and the second in the section of its protocol.
  { read -r "port[$node]"; read -r "client_port[$node]"; } < <(sed -n 's/^port = //p' "$configs/$node.conf")
done
start_seconds=60
certs=${COVEY_CERTS:-}
unset COVEY_TLS_CERT COVEY_TLS_KEY COVEY_TLS_CA
if [ -n "$certs" ]; then
  export COVEY_TLS_CERT=$certs/client.crt COVEY_TLS_KEY=$certs/client.key COVEY_TLS_CA=$certs/ca.crt
fi
stop_seconds=${COVEY_STOP_SECONDS:-60}

say() { echo "cluster: $*"; }
fail() {
  echo "cluster: $*" >&2
  exit 1
}

# True while the process that we started for node $1 lives. The program's name
# guards against a process id that the system has given to somebody else since.
alive() {
  local pid program=
  pid=$(cat "$run/$1.pid" 2>/dev/null) || return 1
  [ -r "/proc/${pid:-none}/cmdline" ] || return 1
  # Nothing can be read of a process that has ended.
  IFS= read -r -d '' program 2>/dev/null <"/proc/$pid/cmdline" || true
  [[ $program == *coveyd ]]
}

gone() { ! alive "$1"; }

# True once process $2 is coveyd for node $1, or has ended.
launched() { alive "$1" || ! kill -0 "$2" 2>/dev/null; }

port_taken() {
  (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null
}

# Polls until "$@" succeeds or $1 seconds have passed.
poll() {
  local deadline=$((SECONDS + $1))
  shift
  until "$@"; do
    [ "$SECONDS" -lt "$deadline" ] || return 1
    sleep 0.1
  done
}

# True if node $1 answers and sees every member up.
answers() {
  local status
  status=$("$bin/covey" --node "127.0.0.1:${port[$1]}" --timeout-ms 1000 --json status 2>/dev/null) || return 1
  [ "$(grep -oE '"up": ?true' <<<"$status" | wc -l)" -eq ${#nodes[@]} ]
}

# True if node $1 answers or is dead, so that waiting for it is over.
settled() { ! alive "$1" || answers "$1"; }

# True if node $1 reaches the leaders of all 16 databases. A leader serves reads only
# after it has committed a write, so this leaves no key behind.
serves_redis() {
  local database selected reply
  for database in {0..15}; do
    printf 'SELECT %s\r\nEXISTS key\r\n' "$database" >&3
    read -r -t 10 selected <&3 && read -r -t 10 reply <&3 || return 1
    [[ $selected == +OK* && $reply == :* ]] || return 1
  done 2>/dev/null 3<>"/dev/tcp/127.0.0.1/${client_port[$1]}"
}

# True if node $1 reaches the leader of the partition that lists the tables.
serves_dynamodb() {
  local status
  {
    printf '%s\r\n' 'POST / HTTP/1.1' 'Host: 127.0.0.1' 'Content-Length: 2' \
      'X-Amz-Target: DynamoDB_20120810.ListTables' '' >&3
    printf '{}' >&3
    read -r -t 10 status <&3
  } 2>/dev/null 3<>"/dev/tcp/127.0.0.1/${client_port[$1]}" || return 1
  # With access control on, the unsigned request is refused with 400.
  [[ $status == 'HTTP/1.1 '[24]00* ]]
}

# Asks all at once, so that they drain side by side; then waits for each.
stop_all() {
  local node pid
  for node in "${nodes[@]}"; do
    if alive "$node"; then
      kill -TERM "$(cat "$run/$node.pid")" 2>/dev/null || true
    fi
  done
  for node in "${nodes[@]}"; do
    if ! poll "$stop_seconds" gone "$node"; then
      pid=$(cat "$run/$node.pid")
      say "$node (process $pid) did not stop within $stop_seconds seconds; killing it"
      kill -KILL "$pid" 2>/dev/null || true
      poll 10 gone "$node" || fail "$node (process $pid) cannot be killed"
    fi
    rm -f "$run/$node.pid"
  done
}

start_failed() { # start_failed NODE WHY
  echo "cluster: $1 $2; last lines of $run/$1.log:" >&2
  tail -n 20 "$run/$1.log" >&2
  stop_all
  exit 1
}

start_all() {
  local node program number security=()
  for program in coveyd covey; do
    [ -x "$bin/$program" ] || fail "$bin/$program does not exist: run make build"
  done
  for node in "${nodes[@]}"; do
    ! alive "$node" || fail "$node is already running (process $(cat "$run/$node.pid")): run make $target-stop"
    for number in "${port[$node]}" "${client_port[$node]}"; do
      ! port_taken "$number" || fail "port $number for $node is in use: stop the program that is using it"
    done
  done
  mkdir -p "$run"
  # The nodes share the default of one node: a worker for every two cores.
  local workers=$(($(nproc) / 2 / ${#nodes[@]}))
  [ "$workers" -ge 1 ] || workers=1
  [ "$workers" -le 64 ] || workers=64
  for node in "${nodes[@]}"; do
    [ -z "$certs" ] || security=(--security.certificate="$certs/$node.crt"
      --security.key="$certs/$node.key" --security.ca-file="$certs/ca.crt")
    # A session of its own keeps Ctrl-C from a node, so that we stop it in order.
    COVEYD_RUNTIME_WORKERS=${COVEYD_RUNTIME_WORKERS:-$workers} setsid "$bin/coveyd" --config-file="$configs/$node.conf" \
      --node.data-directory="$data/$node" "${security[@]}" >>"$run/$node.log" 2>&1 </dev/null &
    echo $! >"$run/$node.pid"
    poll 10 launched "$node" $! || true
    # The shell need not announce how it ends: we do.
    disown
  done
  for node in "${nodes[@]}"; do
    if ! poll "$start_seconds" settled "$node"; then
      start_failed "$node" "did not connect to the other nodes within $start_seconds seconds"
    elif ! alive "$node"; then
      start_failed "$node" "exited"
    fi
  done
  say "n1, n2 and n3 are listening on ports ${port[n1]} to ${port[n3]}; data and logs are in $data"
  [ "$target" != memcached ] ||
    say "Memcached clients can use 127.0.0.1:${client_port[n1]}, or port ${client_port[n2]} or ${client_port[n3]}"
  if [ "$target" = dynamodb ]; then
    for node in "${nodes[@]}"; do
      poll "$start_seconds" serves_dynamodb "$node" ||
        start_failed "$node" "did not serve DynamoDB requests within $start_seconds seconds"
    done
    say "DynamoDB clients can use http://127.0.0.1:${client_port[n1]}, or port ${client_port[n2]} or ${client_port[n3]}"
  fi
  [ "$target" = redis ] || return 0
  for node in "${nodes[@]}"; do
    poll "$start_seconds" serves_redis "$node" ||
      start_failed "$node" "did not serve all Redis databases within $start_seconds seconds"
  done
  say "Redis clients can use redis://127.0.0.1:${client_port[n1]}, or port ${client_port[n2]} or ${client_port[n3]}"
}

foreground() {
  trap 'echo; say "stopping"; stop_all; exit 0' INT TERM
  trap stop_all EXIT
  start_all
  local node example="$bin/covey put greeting hello"
  [ "$target" != redis ] || example="redis-cli -p ${client_port[n1]} SET greeting hello"
  [ "$target" != memcached ] || example="memcstat --servers=127.0.0.1:${client_port[n1]}"
  [ "$target" != dynamodb ] ||
    example="aws dynamodb list-tables --region us-east-1 --no-sign-request --endpoint-url http://127.0.0.1:${client_port[n1]}"
  say "try: $example; stop with Ctrl-C"
  declare -A told=()
  while [ ${#told[@]} -lt ${#nodes[@]} ]; do
    sleep 0.5
    for node in "${nodes[@]}"; do
      if [ -z "${told[$node]:-}" ] && gone "$node"; then
        told[$node]=yes
        say "$node exited; see $run/$node.log"
      fi
    done
  done
}

case "${1:-}" in
  start)
    # Nothing is left behind if the start is interrupted.
    trap 'stop_all; exit 130' INT TERM
    start_all
    ;;
  stop)
    stop_all
    say "stopped"
    ;;
  foreground) foreground ;;
  *) fail "usage: scripts/cluster.sh start|stop|foreground [redis|memcached|dynamodb]" ;;
esac
