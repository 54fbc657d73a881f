#!/bin/sh
# Applies the chart's descriptions: the first users while access control is off, and then the
# value `description`. Arguments are options for applying the latter.
set -eu
first_users=/etc/covey/scripts/first-users.conf
description=/etc/covey/description/cluster.conf

# The job's deadline ends the wait.
until users=$(covey --json user list); do
  echo "waiting for the cluster to form"
  sleep 2
done

if [ -e "$first_users" ]; then
  # An upgrade must not bring back a user or a password that an administrator has revoked.
  if echo "$users" | grep -q '^  "enforced": true'; then
    echo "access control is on already, so access.users is ignored"
  else
    covey apply "$first_users"
  fi
fi
[ ! -e "$description" ] || covey apply "$description" "$@"
