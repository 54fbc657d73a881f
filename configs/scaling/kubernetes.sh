#!/bin/sh
# An `autoscale.program` for Kubernetes. Each rack needs a StatefulSet named covey-RACK,
# with a volume claim named `data` and pods that run a node with `cluster.join`. Nodes must
# be named after their pods. A StatefulSet can only add or remove its last pod, so this
# script refuses to act while the members' numbers have a gap. See docs/how-to/autoscale.md.
set -eu

set_name=covey-$COVEY_RACK

fail() {
  echo "$*" >&2
  exit 1
}

is_member() {
  case ,$COVEY_MEMBERS, in
  *,"$1",*) return 0 ;;
  *) return 1 ;;
  esac
}

# Pods 0 to $1 - 1 must be members, and pod $1 must not. Older releases do not list the members.
check_members() {
  [ -n "${COVEY_MEMBERS:-}" ] || return 0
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
  now=$(kubectl get statefulset "$set_name" -o 'jsonpath={.spec.replicas}')
  # Never scale down here: this call may be a retry of an old request.
  if [ "$now" -lt "$COVEY_RACK_NODES" ]; then
    kubectl scale statefulset "$set_name" --current-replicas="$now" --replicas="$COVEY_RACK_NODES"
  fi
}

retired() {
  # If four nodes remain, the pod to remove is covey-r1-4, even if it never joined.
  node=${COVEY_NODE:-$set_name-$COVEY_RACK_NODES}
  [ -n "${COVEY_NODE:-}${COVEY_MEMBERS:-}" ] ||
    fail "cannot tell whether $node is a member: upgrade coveyd, or remove the pod yourself"
  [ "$node" = "$set_name-$COVEY_RACK_NODES" ] ||
    fail "$node is not the last pod of $set_name, or a pod before it is not a member: remove it yourself"
  check_members "$COVEY_RACK_NODES"
  now=$(kubectl get statefulset "$set_name" -o 'jsonpath={.spec.replicas}')
  if [ "$now" -eq $((COVEY_RACK_NODES + 1)) ]; then
    kubectl scale statefulset "$set_name" --current-replicas="$now" --replicas="$COVEY_RACK_NODES"
  fi
  # Delete the volume, because a new node cannot start on a removed member's data.
  if [ "$now" -le $((COVEY_RACK_NODES + 1)) ]; then
    kubectl delete persistentvolumeclaim "data-$node" --ignore-not-found --wait=false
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
