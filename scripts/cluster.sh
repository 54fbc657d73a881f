#!/usr/bin/env bash
# Starts and stops three nodes on this machine, from configs/three-nodes/, configs/redis/,
# configs/memcached/ or configs/dynamodb/. With `run`, they combine the presets of all protocols.
#
# usage: scripts/cluster.sh start|stop|foreground [run|redis|memcached|dynamodb]
#
# Data goes to $COVEY_DATA/n1 to n3 (./data, ./data/all for `run`, or ./data/redis and so on),
# process ids and logs to $COVEY_DATA/run.
# With $COVEY_CERTS, a folder of `make certs`, they speak
# TLS. foreground stops the nodes at Ctrl-C. A node that does not stop
# within $COVEY_STOP_SECONDS (60 if unset) is killed.
set -euo pipefail
cd "$(dirname "$0")/.."

bin=${COVEY_BIN:-build/release}
nodes=(n1 n2 n3)
# By "SECTION.NODE", where SECTION is the section of the port's setting, or redis-cluster.
declare -A port
case ${2:-} in
  run)
    configs='' target=run data=${COVEY_DATA:-data/all} protocols=(redis memcached dynamodb)
    port=(
      [node.n1]=7101 [redis.n1]=7379 [redis-cluster.n1]=18379 [memcached.n1]=11311 [dynamodb.n1]=8000 [http.n1]=7201
      [node.n2]=7102 [redis.n2]=7380 [redis-cluster.n2]=18380 [memcached.n2]=11312 [dynamodb.n2]=8001 [http.n2]=7202
      [node.n3]=7103 [redis.n3]=7381 [redis-cluster.n3]=18381 [memcached.n3]=11313 [dynamodb.n3]=8002 [http.n3]=7203
    )
    ;;
  redis | memcached | dynamodb) configs=configs/$2 target=$2 data=${COVEY_DATA:-data/$2} protocols=("$2") ;;
  *) configs=configs/three-nodes target=cluster data=${COVEY_DATA:-data} protocols=() ;;
esac
run=$data/run
if [ -n "$configs" ]; then
  for node in "${nodes[@]}"; do
    while read -r section number; do
      port[$section.$node]=$number
    done < <(awk -F '[][ ]' '/^\[/ {section = $2} /^port = / {print section, $3}
      /^cluster-port = / {print section "-cluster", $3}' "$configs/$node.conf")
  done
fi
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
  status=$("$bin/covey" --node "127.0.0.1:${port[node.$1]}" --timeout-ms 1000 --json status 2>/dev/null) || return 1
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
  done 2>/dev/null 3<>"/dev/tcp/127.0.0.1/${port[redis.$1]}"
}

# True if the owners of the cache accept writes through node $1. A read would only miss.
serves_memcached() {
  local key reply
  for key in cluster-sh-probe-{1..20}; do
    printf 'delete %s\r\n' "$key" >&3
    read -r -t 10 reply <&3 || return 1
    [[ $reply != SERVER_ERROR* || $reply == *read-only* ]] || return 1
  done 2>/dev/null 3<>"/dev/tcp/127.0.0.1/${port[memcached.$1]}"
}

# True if node $1 reaches the leader of the partition that lists the tables.
serves_dynamodb() {
  local status
  {
    printf '%s\r\n' 'POST / HTTP/1.1' 'Host: 127.0.0.1' 'Content-Length: 2' \
      'X-Amz-Target: DynamoDB_20120810.ListTables' '' >&3
    printf '{}' >&3
    read -r -t 10 status <&3
  } 2>/dev/null 3<>"/dev/tcp/127.0.0.1/${port[dynamodb.$1]}" || return 1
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

# Prints the flags of node $1, one per line.
flags_of() {
  local node section
  echo "--node.data-directory=$data/$1"
  [ -z "$certs" ] ||
    printf -- '--security.%s\n' "certificate=$certs/$1.crt" "key=$certs/$1.key" "ca-file=$certs/ca.crt"
  if [ -n "$configs" ]; then
    echo "--config-file=$configs/$1.conf"
    return
  fi
  echo "--node.name=$1"
  printf -- '--preset=%s\n' "${protocols[@]}"
  for node in "${nodes[@]}"; do echo "--join=$node=127.0.0.1:${port[node.$node]}"; done
  for section in "${protocols[@]}" http; do echo "--$section.port=${port[$section.$1]}"; done
  echo "--redis.cluster-port=${port[redis-cluster.$1]}"
}

# Prints the addresses of each protocol once all nodes serve it.
announce_ports() {
  local node protocol
  local -A title=([redis]=Redis [memcached]=Memcached [dynamodb]=DynamoDB) scheme=([redis]=redis:// [dynamodb]=http://)
  say "n1, n2 and n3 are listening on ports ${port[node.n1]} to ${port[node.n3]}; data and logs are in $data"
  for protocol in "${protocols[@]}"; do
    for node in "${nodes[@]}"; do
      poll "$start_seconds" "serves_$protocol" "$node" ||
        start_failed "$node" "did not serve ${title[$protocol]} requests within $start_seconds seconds"
    done
    say "${title[$protocol]} clients can use ${scheme[$protocol]:-}127.0.0.1:${port[$protocol.n1]}," \
      "or port ${port[$protocol.n2]} or ${port[$protocol.n3]}"
    [ "$protocol" != redis ] || [ -z "${port[redis-cluster.n1]:-}" ] ||
      say "Redis Cluster clients can use 127.0.0.1:${port[redis-cluster.n1]}," \
        "or port ${port[redis-cluster.n2]} or ${port[redis-cluster.n3]}"
  done
  [ "$target" != run ] || say "the console is at http://127.0.0.1:${port[http.n1]}/"
  [ "127.0.0.1:${port[node.n1]}" = "${COVEY_NODES:-127.0.0.1:7101}" ] ||
    say "for $bin/covey, run: export COVEY_NODES=127.0.0.1:${port[node.n1]},127.0.0.1:${port[node.n2]},127.0.0.1:${port[node.n3]}"
}

check_can_start() {
  local node program key
  for program in coveyd covey; do
    [ -x "$bin/$program" ] || fail "$bin/$program does not exist: run make build"
  done
  for node in "${nodes[@]}"; do
    ! alive "$node" || fail "$node is already running (process $(cat "$run/$node.pid")): run make $target-stop"
  done
  for key in "${!port[@]}"; do
    ! port_taken "${port[$key]}" ||
      fail "port ${port[$key]} for ${key#*.} is in use: stop the program that is using it, such as the nodes of another make target"
  done
}

start_all() {
  local node flags
  # The logs can name keys.
  umask 077
  mkdir -p "$run"
  # The nodes share the default of one node: a worker for every two cores.
  local workers=$(($(nproc) / 2 / ${#nodes[@]}))
  [ "$workers" -ge 1 ] || workers=1
  [ "$workers" -le 64 ] || workers=64
  for node in "${nodes[@]}"; do
    mapfile -t flags < <(flags_of "$node")
    # A session of its own keeps Ctrl-C from a node, so that we stop it in order.
    COVEYD_RUNTIME_WORKERS=${COVEYD_RUNTIME_WORKERS:-$workers} setsid "$bin/coveyd" "${flags[@]}" \
      >>"$run/$node.log" 2>&1 </dev/null &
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
  announce_ports
}

foreground() {
  # Before the traps, which would stop nodes that were already running.
  check_can_start
  trap 'echo; say "stopping"; stop_all; exit 0' INT TERM
  trap stop_all EXIT
  start_all
  local node example="$bin/covey put greeting hello"
  [ "$target" != redis ] || example="redis-cli -p ${port[redis.n1]} SET greeting hello"
  [ "$target" != memcached ] || example="memcstat --servers=127.0.0.1:${port[memcached.n1]}"
  [ "$target" != dynamodb ] ||
    example="aws dynamodb list-tables --region us-east-1 --no-sign-request --endpoint-url http://127.0.0.1:${port[dynamodb.n1]}"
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
    check_can_start
    # Nothing is left behind if the start is interrupted.
    trap 'stop_all; exit 130' INT TERM
    start_all
    ;;
  stop)
    stop_all
    say "stopped"
    ;;
  foreground) foreground ;;
  *) fail "usage: scripts/cluster.sh start|stop|foreground [run|redis|memcached|dynamodb]" ;;
esac
