#!/usr/bin/env bash
# Installs the Debian 12 or 13 packages that are missing: what the programs are built
# with; with the argument `all` what tests, benchmarks and checks need too; with
# `ci` also what some tests of the HTTP and the Redis port do without if it is missing;
# with `apps` the Redis and Memcached libraries of `make test-apps`; with `artifacts` what the tarball and
# the image need; with `containers` also what their tests need.
# With `peers`, the stores and queues that `make performance` compares covey with.
set -euo pipefail

packages=(
  g++ cmake ninja-build ccache mold make git python3 openssl
  libcaf-dev libwiredtiger-dev libspdlog-dev libfmt-dev protobuf-compiler libprotobuf-dev
  libcli11-dev nlohmann-json3-dev zlib1g-dev libzstd-dev libxxhash-dev libmimalloc-dev libssl-dev
  libboost-dev liblua5.1-0-dev lua-cjson-dev lua-bitop-dev libsimdjson-dev
  libcurl4-openssl-dev libpugixml-dev libabsl-dev libunistring-dev ca-certificates
)
if [[ ${1:-} == @(all|ci) ]]; then
  packages+=(clang clang-format clang-tidy shellcheck flake8 mypy faketime vde2
             redis-tools python3-redis libhiredis-dev libclang-rt-dev iproute2 procps xz-utils mount
             python3-boto3 python3-pymemcache awscli libmemcached-tools chromium valgrind curl)
fi
if [ "${1:-}" = ci ]; then
  packages+=(prometheus prometheus-redis-exporter)
fi
if [[ ${1:-} == @(artifacts|containers|ci) ]]; then
  packages+=(patchelf busybox curl)
fi
if [[ ${1:-} == @(containers|ci) ]]; then
  packages+=(umoci skopeo mmdebstrap iproute2 procps mount python3-yaml python3-redis redis-tools haproxy
             python3-boto3 python3-pymemcache)
fi
if [ "${1:-}" = peers ]; then
  packages+=(etcd-server)
fi
if [ "${1:-}" = apps ]; then
  packages+=(python3-redis python3-celery python3-rq python3-django-redis python3-django-cacheops
             python3-channels-redis ruby-redis ruby-actioncable iproute2)
fi
if [[ ${1:-} == @(ci|apps|peers) ]]; then
  packages+=(ruby-sidekiq haproxy php-cli php-redis)
  packages+=(memcached libmemcached-tools libsasl2-modules python3-pymemcache python3-pylibmc
             python3-django ruby-activesupport ruby-dalli php-memcached)
  # Others than Debian's may be there: they hold both.
  command -v npm >/dev/null || packages+=(nodejs npm)
fi

[ "${COVEY_SETUP:-}" != skip ] || exit 0

os_field() { sed -n "s/^$1=//p" "${COVEY_OS_RELEASE:-/etc/os-release}" 2>/dev/null | tr -d '"'; }
if [[ ${COVEY_SETUP:-} != apt && "$(os_field ID) $(os_field VERSION_ID)" != debian\ 1[23] ]]; then
  cat >&2 <<TEXT
setup: $(os_field PRETTY_NAME || uname -s) is not supported. covey builds on Debian 12 and 13. You can:
  - build in a Debian 13 container, virtual machine or chroot (docs/how-to/installing.md);
  - on a Debian derivative, try its packages: export COVEY_SETUP=apt
  - on another Linux, install CAF 0.17.6, WiredTiger 3.2.1 and the equivalents of the
    packages below yourself, then: export COVEY_SETUP=skip
${packages[*]}
TEXT
  exit 1
fi

missing=()
for package in "${packages[@]}"; do
  status=$(dpkg-query --show --showformat='${db:Status-Status}' "$package" 2>/dev/null || true)
  [ "$status" = installed ] || missing+=("$package")
done
[ ${#missing[@]} -gt 0 ] || exit 0

as_root=()
if [ "$(id -u)" -ne 0 ]; then
  if ! command -v sudo >/dev/null; then
    echo "setup: sudo is not available; install these packages as root: ${missing[*]}" >&2
    exit 1
  fi
  as_root=(sudo)
fi

echo "setup: installing ${missing[*]}"
apt=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=120)
"${apt[@]}" update
"${apt[@]}" install -y --no-install-recommends "${missing[@]}"
