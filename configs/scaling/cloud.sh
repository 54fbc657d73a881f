#!/bin/sh
# An `autoscale.program` that manages EC2 instances with the `aws` command. Each rack is an
# availability zone and needs a launch template named covey-RACK. The template must start a
# node with `cluster.join` and tag the instance with covey=CLUSTER. See
# docs/how-to/autoscale.md.
set -eu

add() {
  # The client token makes retries idempotent: at most one instance is started.
  aws ec2 run-instances --count 1 --client-token "$COVEY_SCALING_ID" \
    --launch-template "LaunchTemplateName=covey-$COVEY_RACK" >/dev/null
}

end_machine() {
  machine=$(aws ec2 describe-instances --output text \
    --query 'Reservations[].Instances[].InstanceId' \
    --filters "$@" 'Name=instance-state-name,Values=pending,running,stopping,stopped')
  # An earlier attempt may already have terminated the instance.
  if [ -n "$machine" ]; then
    aws ec2 terminate-instances --instance-ids "$machine" >/dev/null
  fi
}

retired() {
  # A node that never joined has no address, so find its instance by the client token.
  if [ -z "$COVEY_ADDRESS" ]; then
    end_machine "Name=client-token,Values=$COVEY_SCALING_ID"
    return
  fi
  host=${COVEY_ADDRESS%:*}
  # Do not terminate the instance if a current member has reused the address.
  case ,$COVEY_NODES in
  *",$host:"*)
    echo "$host is the address of another member: terminate the instance of $COVEY_NODE manually" >&2
    exit 1
    ;;
  esac
  found=$(getent ahosts "$host" | cut -d ' ' -f 1 | sort -u | paste -s -d ,)
  if [ -z "$found" ]; then
    echo "cannot resolve $host: terminate the instance of $COVEY_NODE manually" >&2
    exit 1
  fi
  end_machine "Name=private-ip-address,Values=$found" "Name=tag:covey,Values=$COVEY_CLUSTER"
}

case $COVEY_SCALING in
add) add ;;
retired) retired ;;
*)
  echo "COVEY_SCALING must be add or retired, not $COVEY_SCALING" >&2
  exit 2
  ;;
esac
