#!/usr/bin/env bash
# CAF 0.17 may hang while it shuts down detached actors. This runs a suite again, at most twice,
# if the suite times out. A failure is never retried.
#
# usage: retry_after_hang.sh SECONDS COMMAND...
for attempt in 1 2 3; do
  timeout "$@"
  code=$?
  [ "$code" = 124 ] || exit "$code"
  echo "attempt $attempt timed out after $1 s" >&2
done
exit 124
