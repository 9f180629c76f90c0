#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# install_deps.sh build [raft] [package] [test] [long]: installs what these need from the packages
# of Debian 12 or 13. Does nothing, and needs no root, when all are there.
set -euo pipefail

boost=1.83 jdk=openjdk-21-jdk-headless
if grep -qx 'VERSION_ID="12"' /etc/os-release; then
  boost=1.81 jdk=openjdk-17-jdk-headless
fi
build=(
  ca-certificates ccache clang-19 cmake git "libboost$boost-dev" "libboost-url$boost-dev"
  libgflags-dev libgoogle-glog-dev libprotobuf-dev libprotoc-dev libyaml-dev
  libisal-dev liblz4-dev librdkafka-dev libre2-dev librocksdb-dev libsnappy-dev libssl-dev
  libzstd-dev lld-19 make ninja-build pkg-config prometheus-cpp-dev python3 zlib1g-dev
)
# etcd's Raft library, for the controller quorum.
raft=(golang-go golang-etcd-server-dev)
# CPack finds out by them which packages a .deb depends on.
package=(dpkg-dev file)
# For the wheel and the jar.
package+=(patchelf maven "$jdk")
# Real clients, sanitizers, linters; libbz2 and friends come with librocksdb-dev.
test=(
  clang-format-19 clang-tidy-19 kcat libbenchmark-dev libclang-rt-19-dev libgmock-dev libgtest-dev
  llvm-19 maven "$jdk" procps python3-venv rocksdb-tools
)
# For the console's browser tests.
long=(chromium chromium-driver)
# For KafkaJS and Biome. Node from elsewhere serves as well, and Debian's npm conflicts with some.
command -v npm >/dev/null || long+=(nodejs npm)

wanted=()
for group in "$@"; do
  declare -n packages=$group
  wanted+=("${packages[@]}")
done

missing=()
for name in "${wanted[@]}"; do
  dpkg-query -W -f='${Status}' "$name" 2>/dev/null | grep -q 'ok installed' || missing+=("$name")
done
[ ${#missing[@]} -eq 0 ] && exit 0

command -v apt-get >/dev/null || {
  echo "only Debian's packages are known here, and apt-get is missing; docker build works as well" >&2
  exit 1
}
echo "installing: ${missing[*]}"
sudo=()
if [ "$(id -u)" -ne 0 ]; then
  command -v sudo >/dev/null || { echo "root or sudo is needed to install packages" >&2; exit 1; }
  sudo=(sudo)
fi
# clang 19 is in Debian 12 and 13 themselves.
"${sudo[@]}" apt-get update -q
"${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends \
  "${missing[@]}"
