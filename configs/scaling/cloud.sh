#!/bin/sh
# For `autoscale.program`: machines of a cloud, by its command line `aws`. For each rack, which
# is an availability zone, there is a launch template covey-RACK that starts a node with
# `cluster.join` (docs/how-to/tuning.md) and gives its machine the tag covey=CLUSTER.
set -eu

add() {
  # The token has the cloud start one machine, however often it is asked for it.
  aws ec2 run-instances --count 1 --client-token "$COVEY_SCALING_ID" \
    --launch-template "LaunchTemplateName=covey-$COVEY_RACK" >/dev/null
}

end_machine() {
  machine=$(aws ec2 describe-instances --output text \
    --query 'Reservations[].Instances[].InstanceId' \
    --filters "$@" 'Name=instance-state-name,Values=pending,running,stopping,stopped')
  # It is free already if it was asked for before.
  if [ -n "$machine" ]; then
    aws ec2 terminate-instances --instance-ids "$machine" >/dev/null
  fi
}

retired() {
  # Its node has never joined: it is known by the token that it was started with.
  if [ -z "$COVEY_ADDRESS" ]; then
    end_machine "Name=client-token,Values=$COVEY_SCALING_ID"
    return
  fi
  host=${COVEY_ADDRESS%:*}
  # Another node has the address by now.
  case ,$COVEY_NODES in
  *",$host:"*)
    echo "$host is the address of another member: free the machine of $COVEY_NODE yourself" >&2
    exit 1
    ;;
  esac
  found=$(getent ahosts "$host" | cut -d ' ' -f 1 | sort -u | paste -s -d ,)
  if [ -z "$found" ]; then
    echo "$host is not known: free the machine of $COVEY_NODE yourself" >&2
    exit 1
  fi
  end_machine "Name=private-ip-address,Values=$found" "Name=tag:covey,Values=$COVEY_CLUSTER"
}

case $COVEY_SCALING in
add) add ;;
retired) retired ;;
*)
  echo "COVEY_SCALING is $COVEY_SCALING, neither add nor retired" >&2
  exit 2
  ;;
esac
