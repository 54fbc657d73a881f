#!/usr/bin/env bash
# Builds CAF with ThreadSanitizer in build/caf-tsan, from Debian's source package.
# The sanitizer cannot see the atomics in Debian's binary, so it would report
# every message between two threads as a race.
set -euo pipefail
cd "$(dirname "$0")/.."

root=$PWD
work=$root/build/caf-tsan
[[ -f $work/built ]] && exit 0
mkdir -p "$work/lists/partial" "$work/cache" "$work/source"
cd "$work"

# A private source list leaves the machine's apt configuration unchanged.
keyring=/usr/share/keyrings/debian-archive-keyring.gpg
# shellcheck source=/dev/null
release=$(. /etc/os-release && echo "$VERSION_CODENAME")
apt-get indextargets "Release: $release" "Component: main" \
  --format "deb-src [signed-by=$keyring] \$(REPO_URI) $release main" | sort -u >sources.list
apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=-
  -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work/cache")
echo "Downloading the source of CAF"
"${apt[@]}" update
"${apt[@]}" source --download-only --tar-only actor-framework
tar -xf actor-framework_*.orig.tar.* --strip-components=1 -C source

# The I/O library lacks an include, and two of its files define the same helper.
cat >>source/CMakeLists.txt <<'END'
target_compile_options(libcaf_io_static PRIVATE -includelimits)
set_source_files_properties(libcaf_io/src/io/network/native_socket.cpp DIRECTORY libcaf_io
                            PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
END
export CCACHE_BASEDIR=$root CCACHE_NOHASHDIR=1
cmake -S source -B objects -G Ninja -Wno-dev --log-level=WARNING \
  -DCMAKE_C_COMPILER=clang -DCMAKE_CXX_COMPILER=clang++ -DCMAKE_CXX_COMPILER_LAUNCHER=ccache \
  -DCMAKE_BUILD_TYPE=None -DCMAKE_CXX_FLAGS='-std=c++17 -g1 -w -fsanitize=thread' \
  -DCMAKE_UNITY_BUILD=ON -DCMAKE_UNITY_BUILD_BATCH_SIZE=16 -DCAF_LOG_LEVEL=QUIET \
  -DCAF_BUILD_STATIC_ONLY=ON -DCAF_NO_AUTO_LIBCPP=ON -DCAF_NO_EXAMPLES=ON -DCAF_NO_OPENCL=ON \
  -DCAF_NO_OPENSSL=ON -DCAF_NO_PYTHON=ON -DCAF_NO_TOOLS=ON -DCAF_NO_UNIT_TESTS=ON
cmake --build objects -j "${JOBS:-$(nproc)}"
touch built
