#!/usr/bin/env bash
# Installs the packages of `make package` on this very system, serves with them,
# removes and purges them. For machines that are thrown away afterwards; needs
# root, but no systemd: install_test.sh sees to that.
set -euo pipefail
cd "$(dirname "$0")/../.."
export COVEY_NODES=127.0.0.1:7101

say() { echo "in_place: $*"; }
is() { # is WHAT IS EXPECTED
  [ "$2" = "$3" ] || { say "$1 is \"$2\", not \"$3\""; exit 1; }
}
serve() { # serve COMMAND...: runs it beside a node as the package configures it
  setpriv --reuid covey --regid covey --init-groups -- coveyd --config-file=/etc/covey/covey.conf >/dev/null 2>&1 &
  local node=$! code=0
  "$@" || code=$?
  kill "$node"
  wait "$node"
  return "$code"
}

scripts/setup-debian.sh containers
DEBIAN_FRONTEND=noninteractive dpkg --install build/packages/{covey-client,covey-server,libcovey-dev}_*.deb
serve covey --timeout-ms 20000 set greeting hello
for page in man1/covey.1 man8/coveyd.8; do
  [ -s "/usr/share/man/$page.gz" ] || { say "$page is missing"; exit 1; }
done
[ -x /usr/share/covey/scaling/kubernetes.sh ] || { say "the scaling programs are missing"; exit 1; }
is "an enabled archive unit" "$(compgen -G '/etc/systemd/system/*.wants/covey-*')" ""
# The user covey may be unable to read the checkout.
serve setpriv --reuid covey --regid covey --init-groups -- env -u TMPDIR bash -c "$(<tests/package/archive_units.sh)"
COVEY_BIN=/usr/bin /usr/bin/python3 -B tests/containers/journey_test.py -v
dpkg --remove covey-server
[ -d /var/lib/covey/data ] || { say "the data went with the package"; exit 1; }
dpkg --install build/packages/covey-server_*.deb
is "the value" "$(serve covey --timeout-ms 20000 get greeting)" hello
dpkg --purge libcovey-dev covey-server covey-client
[ ! -e /var/lib/covey ] || { say "a purge leaves data behind"; exit 1; }
say "all is well"
