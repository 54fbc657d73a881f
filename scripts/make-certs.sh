#!/usr/bin/env bash
# Creates a private CA and TLS certificates for nodes and clients. Run with --help for the usage.
set -euo pipefail

usage() {
  cat <<'TEXT'
usage: make-certs.sh [--host [NODE=]HOST]... [--client NAME]... [FOLDER [NODE...]]

Creates FOLDER/ca.crt and ca.key, and NAME.crt and NAME.key for each NODE and client.
FOLDER defaults to data/certs. Existing files are never overwritten, so you can run the
script again to add a node or a client.

  --host HOST       Add a host name or IP address to the certificate of every NODE. These are
                    always valid for the node's name, localhost, 127.0.0.1 and ::1.
  --host NODE=HOST  Add it to the certificate of one node.
  --client NAME     Create a client certificate for the user NAME.

Without --client, the nodes default to n1 n2 n3, and one client named "client" is created.
TEXT
}

fail() {
  echo "make-certs: $*" >&2
  exit 1
}

days=825
words=() hosts=() clients=()
while [ $# -gt 0 ]; do
  case $1 in
  --host=* | --client=*) set -- "${1%%=*}" "${1#*=}" "${@:2}" && continue ;;
  --host) hosts+=("${2:-}") ;;
  --client) clients+=("${2:-}") ;;
  -h | --help) usage && exit ;;
  -*) fail "unknown option $1; see --help" ;;
  *) words+=("$1") && shift && continue ;;
  esac
  shift 2 || fail "$1 needs a value"
done
folder=${words[0]:-data/certs}
nodes=("${words[@]:1}")
if [ ${#clients[@]} -eq 0 ]; then
  clients=(client)
  [ ${#nodes[@]} -gt 0 ] || nodes=(n1 n2 n3)
fi

is_node() { [[ " ${nodes[*]} " == *" $1 "* ]]; }

command -v openssl >/dev/null || fail "openssl is not installed: apt-get install openssl"
for name in "${nodes[@]}"; do
  [[ $name =~ ^[A-Za-z0-9._-]{1,64}$ ]] || fail "\"$name\" is not a valid node name"
  [[ $name != ca && $name != client ]] || fail "\"$name\" is reserved; choose another node name"
done
for name in "${clients[@]}"; do
  [[ $name =~ ^[A-Za-z0-9._][A-Za-z0-9._@-]{0,63}$ ]] || fail "\"$name\" is not a valid user name"
  # A node certificate has all rights, so it must never be mistaken for a user's.
  if [ "$name" = ca ] || is_node "$name" ||
    [[ $(openssl x509 -noout -ext extendedKeyUsage -in "$folder/$name.crt" 2>&1) == *"Web Server"* ]]; then
    fail "\"$name\" is the name of the CA or of a node; choose another user name"
  fi
done
for host in "${hosts[@]}"; do
  [[ ${host#*=} =~ ^(\*\.)?[A-Za-z0-9._:-]+$ ]] || fail "\"${host#*=}\" is not a host name or IP address"
  [ ${#nodes[@]} -gt 0 ] || fail "--host applies to node certificates: name a node"
  [[ $host != *=* ]] || is_node "${host%%=*}" || fail "--host $host: ${host%%=*} is not among the nodes"
done

# Only the owner may read the keys.
umask 077
mkdir -p "$folder"
cd "$folder"

new_key() { openssl ecparam -name prime256v1 -genkey -noout -out "$1"; }

if [ ! -e ca.key ]; then
  [ ! -e ca.crt ] || fail "$folder has ca.crt but no ca.key: use another folder"
  new_key ca.key
  openssl req -x509 -new -key ca.key -sha256 -days 3650 -out ca.crt -subj "/CN=covey private CA" \
    -addext "basicConstraints=critical,CA:TRUE,pathlen:0" \
    -addext "keyUsage=critical,keyCertSign,cRLSign"
fi

alternative_names() { # alternative_names NODE
  local host names=DNS:localhost,IP:127.0.0.1,IP:::1
  for host in "$1" "${hosts[@]}"; do
    [[ $host != *=* || $host == "$1="* ]] || continue
    host=${host#*=}
    if [[ $host == *:* || $host =~ ^[0-9]+(\.[0-9]+){3}$ ]]; then
      names+=,IP:$host
    else
      names+=,DNS:$host
    fi
  done
  echo "$names"
}

issue() { # issue NAME EXTENSION...
  [ ! -e "$1.crt" ] && [ ! -e "$1.key" ] || return 0
  local errors
  new_key "./$1.key.new"
  if ! errors=$(openssl req -new -key "./$1.key.new" -subj "/CN=$1" |
    openssl x509 -req -in /dev/stdin -CA ca.crt -CAkey ca.key -set_serial "0x$(openssl rand -hex 16)" \
      -sha256 -days "$days" -out "./$1.crt.new" -extfile <(
        printf '%s\n' basicConstraints=critical,CA:FALSE keyUsage=critical,digitalSignature "${@:2}"
      ) 2>&1); then
    rm -f "./$1.key.new" "./$1.crt.new"
    fail "cannot create the certificate for $1: $errors"
  fi
  mv "./$1.key.new" "./$1.key"
  mv "./$1.crt.new" "./$1.crt"
  made+=("$1")
}

made=()
for name in "${nodes[@]}"; do
  issue "$name" extendedKeyUsage=serverAuth,clientAuth "subjectAltName=$(alternative_names "$name")"
done
for name in "${clients[@]}"; do
  issue "$name" extendedKeyUsage=clientAuth
done

[ ${#made[@]} -gt 0 ] || fail "$folder already has all certificates; to reissue one, delete its .crt and .key files"
here=$(pwd)
echo "make-certs: created ${made[*]} in $here, valid for $days days"
[ ${#nodes[@]} -eq 0 ] || cat <<TEXT

Add this to each node's configuration (shown for ${nodes[0]}):

  [security]
  certificate = "$here/${nodes[0]}.crt"
  key = "$here/${nodes[0]}.key"
  ca-file = "$here/ca.crt"
TEXT
cat <<TEXT

For the covey command:

  export COVEY_TLS_CERT=$here/${clients[0]}.crt COVEY_TLS_KEY=$here/${clients[0]}.key COVEY_TLS_CA=$here/ca.crt

Do not copy ca.key to the nodes: anyone who has it can join the cluster.
TEXT
