#!/bin/sh
# An `autoscale.program` for Kubernetes. Each rack needs a StatefulSet named covey-RACK, or
# $COVEY_STATEFULSET if there is only one rack, with a volume claim named `data` and pods that
# run a node with `cluster.join`. Nodes must be named after their pods. A StatefulSet can only
# add or remove its last pod, so this script refuses to act while the members' numbers have a
# gap. See docs/how-to/kubernetes.md#enable-the-autoscaler.
#
# It uses kubectl if that is installed. In covey's image it uses curl and the pod's service account.
set -eu

set_name=${COVEY_STATEFULSET:-covey-$COVEY_RACK}

fail() {
  echo "$*" >&2
  exit 1
}

if command -v kubectl >/dev/null; then
  replicas() { kubectl get statefulset "$set_name" -o 'jsonpath={.spec.replicas}'; }
  scale() { kubectl scale statefulset "$set_name" --current-replicas="$1" --replicas="$2"; }
  delete_claim() { kubectl delete persistentvolumeclaim "$1" --ignore-not-found --wait=false; }
else
  account=/var/run/secrets/kubernetes.io/serviceaccount
  api() { # api METHOD GROUP RESOURCE [CURL OPTION...]: sets $reply
    method=$1
    url=https://kubernetes.default.svc/$2/namespaces/$(cat "$account/namespace")/$3
    shift 3
    # The token goes through stdin to keep it out of the process list.
    reply=$(echo "Authorization: Bearer $(cat "$account/token")" |
      curl --silent --show-error --max-time 30 --cacert "$account/ca.crt" --header @- \
        --request "$method" --write-out ' %{http_code}' "$@" "$url")
    case "$method ${reply##* }" in
    *" 2"?? | "DELETE 404") ;;
    *) fail "$method $url failed: $(echo "$reply" | tr -s ' \n' ' ')" ;;
    esac
  }
  replicas() {
    api GET apis/apps/v1 "statefulsets/$set_name/scale"
    echo "$reply" | tr -d ' \n' | sed -n 's/.*"spec":{"replicas":\([0-9]*\).*/\1/p' | grep . ||
      fail "$set_name has no replicas"
  }
  scale() { # scale FROM TO
    api PATCH apis/apps/v1 "statefulsets/$set_name/scale" \
      --header 'Content-Type: application/json-patch+json' --data "[
        {\"op\": \"test\", \"path\": \"/spec/replicas\", \"value\": $1},
        {\"op\": \"replace\", \"path\": \"/spec/replicas\", \"value\": $2}]"
  }
  delete_claim() { api DELETE api/v1 "persistentvolumeclaims/$1"; }
fi

is_member() {
  case ,$COVEY_MEMBERS, in
  *,"$1",*) return 0 ;;
  *) return 1 ;;
  esac
}

# Pods 0 to $1 - 1 must be members, and pod $1 must not.
check_members() {
  i=0
  while [ "$i" -lt "$1" ]; do
    is_member "$set_name-$i" ||
      fail "$set_name-$i is not a member: if it was removed, delete its claim and pod so that it rejoins"
    i=$((i + 1))
  done
  ! is_member "$set_name-$1" || fail "$set_name-$1 is still a member: see 'covey members'"
}

add() {
  check_members $((COVEY_RACK_NODES - 1))
  now=$(replicas)
  # Never scale down here: this call may be a retry of an old request.
  if [ "$now" -lt "$COVEY_RACK_NODES" ]; then
    scale "$now" "$COVEY_RACK_NODES"
  fi
}

retired() {
  # If four nodes remain, the pod to remove is covey-r1-4, even if it never joined.
  node=${COVEY_NODE:-$set_name-$COVEY_RACK_NODES}
  [ "$node" = "$set_name-$COVEY_RACK_NODES" ] ||
    fail "$node is not the last pod of $set_name, or a pod before it is not a member: remove it yourself"
  check_members "$COVEY_RACK_NODES"
  now=$(replicas)
  if [ "$now" -eq $((COVEY_RACK_NODES + 1)) ]; then
    scale "$now" "$COVEY_RACK_NODES"
  fi
  # The volume holds only the data of a removed member.
  if [ "$now" -le $((COVEY_RACK_NODES + 1)) ]; then
    delete_claim "data-$node"
  fi
}

case $COVEY_SCALING in
add) add ;;
retired) retired ;;
*)
  echo "COVEY_SCALING must be add or retired, not $COVEY_SCALING" >&2
  exit 2
  ;;
esac
