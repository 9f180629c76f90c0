#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# install_deps.sh build [raft] [package] [test] [long] [arm64]: installs what these need from
# the packages that apt offers. Does nothing, and needs no root, when all are there. Of names that
# are joined by "|" it takes one that is installed, or else the first that is offered.
# After --list, it only prints those that are installed.
set -euo pipefail

boost='libboost-url1.83-dev|libboost-url1.81-dev|libboost-url1.88-dev'  # brings Boost's headers
jdk='openjdk-21-jdk-headless|openjdk-17-jdk-headless'
build=(
  ca-certificates ccache cmake git "$boost"
  'libcurl4-openssl-dev|libcurl4-gnutls-dev' libexpat1-dev libkrb5-dev
  libgflags-dev libgoogle-glog-dev libprotobuf-dev libprotoc-dev libyaml-dev
  libisal-dev liblz4-dev libre2-dev librocksdb-dev libsnappy-dev libssl-dev
  libzstd-dev make ninja-build pkg-config prometheus-cpp-dev python3 zlib1g-dev
)
case ${CXX:-} in
  '') build+=('clang-19|clang-20|clang-21|clang-22' 'lld-19|lld-20|lld-21|lld-22') ;;
  g++ | g++-?? | clang++ | clang++-??) command -v "$CXX" >/dev/null || build+=("${CXX/clang++/clang}") ;;
esac
# etcd's Raft library, for the controller quorum.
raft=(golang-go golang-etcd-server-dev)
# CPack finds out by them which packages a .deb depends on.
package=(dpkg-dev file)
# For the wheel and the jar.
package+=(patchelf maven "$jdk")
# Real clients, sanitizers, linters; libbz2 and friends come with librocksdb-dev.
test=(
  clang-format-19 clang-tidy-19 kcat libbenchmark-dev libclang-rt-19-dev libgmock-dev libgtest-dev
  librdkafka-dev llvm-19 maven "$jdk" procps python3-venv rocksdb-tools
)
# For the console's browser tests.
long=(chromium chromium-driver)
# A KDC and kinit, and GSSAPI for librdkafka.
long+=(krb5-kdc krb5-admin-server krb5-user libsasl2-modules-gssapi-mit)
# For KafkaJS and Biome. Node from elsewhere serves as well, and Debian's npm conflicts with some.
command -v npm >/dev/null || long+=(nodejs npm)
# To cross-compile, and to run the result.
arm64=(binutils-aarch64-linux-gnu clang-19 lld-19 qemu-user)

only_lists=false
if [ "${1:-}" = --list ]; then only_lists=true && shift; fi
wanted=()
for group in "$@"; do
  declare -n packages=$group
  wanted+=("${packages[@]}")
done

is_installed() { [[ $(dpkg-query -W -f='${Status}' "$1" 2>/dev/null) == *'ok installed'* ]]; }
is_offered() { [[ $(LC_ALL=C apt-cache policy "$1") == *'Candidate: '[0-9]* ]]; }
# first_that TEST 'a|b'
first_that() {
  local name
  for name in ${2//|/ }; do
    if "$1" "$name"; then
      echo "$name"
      return
    fi
  done
  return 1
}

if $only_lists; then
  for names in "${wanted[@]}"; do first_that is_installed "$names" || true; done
  exit 0
fi

missing=()
for names in "${wanted[@]}"; do
  first_that is_installed "$names" >/dev/null || missing+=("$names")
done
[ ${#missing[@]} -eq 0 ] && exit 0

command -v apt-get >/dev/null || {
  echo "apt-get is missing. Use docker build, or run CMake yourself with this system's" \
    "equivalents of: ${missing[*]}" >&2
  exit 1
}
sudo=()
if [ "$(id -u)" -ne 0 ]; then
  command -v sudo >/dev/null || { echo "root or sudo is needed to install packages" >&2; exit 1; }
  sudo=(sudo)
fi
"${sudo[@]}" apt-get update -q
chosen=() unavailable=()
for names in "${missing[@]}"; do
  if name=$(first_that is_offered "$names"); then chosen+=("$name"); else unavailable+=("$names"); fi
done
if [ ${#unavailable[@]} -gt 0 ]; then
  echo "nothing was installed, because this system does not offer: ${unavailable[*]}" >&2
  exit 1
fi
echo "installing: ${chosen[*]}"
"${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends \
  "${chosen[@]}"
