#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# install_deps.sh GROUP...: installs the packages of the groups below with apt. Of names that are
# joined by "|" it takes one that is installed, or else the first that is offered. Does nothing, and
# needs no root, when all are there or with DEPS=no.
# Where apt cannot be used or lacks packages, and with DEPS=conda, it installs environment.yml
# instead. The link build/conda then selects that for the build, until `make clean` or DEPS=apt.
# After --list, it only prints the Debian packages that are installed.
set -euo pipefail

boost='libboost-url1.83-dev|libboost-url1.81-dev|libboost-url1.88-dev|libboost-url1.90-dev'  # and its headers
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
# For .ci/with_jemalloc.sh.
ci=(libjemalloc2)
# CPack finds out by them which packages a .deb depends on.
package=(dpkg-dev file)
# For the wheel and the jar.
package+=(patchelf maven "$jdk")
# Real clients and linters; libbz2 and friends come with librocksdb-dev.
test=(
  clang-format-19 clang-tidy-19 curl kcat libbenchmark-dev libgmock-dev libgtest-dev
  librdkafka-dev maven "$jdk" procps python3-venv rocksdb-tools
)
# Not in `test`: the runtime needs the newest C library, whose upgrade recompiles everything.
sanitizers=(libclang-rt-19-dev llvm-19)
# A container engine, and a base image without a registry. crun refuses mixed cgroup versions.
containers=(aardvark-dns buildah conmon iptables mmdebstrap netavark podman runc)
# For the console's browser tests.
long=(chromium chromium-driver)
# For the network namespace of Kafka's own tests.
long+=(iproute2)
# For the C++ program of docs/clients.md.
long+=(g++)
# A KDC and kinit, and GSSAPI for librdkafka.
long+=(krb5-kdc krb5-admin-server krb5-user libsasl2-modules-gssapi-mit)
# Tunnels to upstream, and the PROXY protocol.
long+=(haproxy openssh-client tinyproxy-bin)
# File systems on loop devices.
long+=(e2fsprogs mount xfsprogs)
# For KafkaJS and Biome. Node from elsewhere serves as well, and Debian's npm conflicts with some.
gate=()
command -v npm >/dev/null || gate+=(nodejs npm)
long+=("${gate[@]}")
# For docs/recipes.md. Not in `long`, because syslog-ng replaces the machine's syslog daemon.
recipes=(postgresql syslog-ng-mod-rdkafka)
# To cross-compile, and to run the result.
arm64=(binutils-aarch64-linux-gnu clang-19 lld-19 qemu-user)

only_lists=false
if [ "${1:-}" = --list ]; then only_lists=true && shift; fi
groups=("$@") wanted=()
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

deps=${DEPS:-yes}
here=${0%/*}
build_dir=$here/../build

# The libraries and the compiler are others now, so CMake has to look for them again.
forget_configuration() { rm -rf "$build_dir"/{CMakeCache.txt,CMakeFiles,conda,rocksdb-tools}; }

# Only apt has the other groups; the tests that need them are skipped without.
use_conda() {
  "$here/conda/install.sh" build "${groups[@]}" || return
  if [ ! -L "$build_dir/conda" ]; then
    forget_configuration
    mkdir -p "$build_dir"
    ln -s ../build-conda "$build_dir/conda"
  fi
  exit 0
}

case $deps in
  yes) [ ! -L "$build_dir/conda" ] || use_conda || exit 1 ;;
  conda) use_conda || exit 1 ;;
  apt) [ ! -L "$build_dir/conda" ] || forget_configuration ;;
  no) exit 0 ;;
  *) echo "DEPS=$DEPS is invalid: it must be yes, apt, conda or no" >&2 && exit 1 ;;
esac

missing=()
for names in "${wanted[@]}"; do
  first_that is_installed "$names" >/dev/null || missing+=("$names")
done
[ ${#missing[@]} -eq 0 ] && exit 0

# fail LINE...
fail() {
  printf '%s\n' "$@" "If you have these from another source, run make with DEPS=no, and name their" \
    "directories in CMAKE_PREFIX_PATH and PATH (docs/building.md)." >&2
  exit 1
}

# without_apt REASON [LINE...]: takes conda-forge's packages, or else fails with these lines.
without_apt() {
  local name conda_helps=false
  for name in "${missing[@]}"; do
    [[ " ${build[*]} ${raft[*]} ${package[*]} ${test[*]} " != *" $name "* ]] || conda_helps=true
  done
  if [ "$deps" = yes ] && $conda_helps; then
    WHY="$1" use_conda || [ $? -eq 3 ] || exit 1
    [ $# -gt 1 ] || exit 1
    shift
  fi
  fail "$@"
}

command -v apt-get >/dev/null || without_apt "This system has no apt-get."
sudo=()
if [ "$(id -u)" -ne 0 ]; then
  if ! command -v sudo >/dev/null || ! sudo apt-get --version >/dev/null; then
    # `satisfy` takes alternatives, between which only a current package index can decide.
    list=$(printf '%s, ' "${missing[@]}")
    without_apt "Packages are missing, and apt needs root." "With root, this installs them:" \
      "  apt-get update && apt-get satisfy --no-install-recommends '${list%, }'"
  fi
  sudo=(sudo)
fi
# One unreachable source need not matter: another may have the packages.
cause="Check apt's message above, and that this system offers them."
has_index=true
if ! "${sudo[@]}" apt-get update -q --error-on=any; then
  cause="apt could not update its package index: check the network, and apt's sources and proxy."
  has_index=false
fi
# Debian 12 and 13 have all of them, and apt-cache can take a second for each name.
has_all=false
if [ -r /etc/os-release ] && [[ $(. /etc/os-release && echo "$ID ${VERSION_ID:-}") = 'debian 1'[23] ]]; then
  has_all=true
fi
chosen=() unavailable=()
for names in "${missing[@]}"; do
  if $has_all && [[ $names != *'|'* ]]; then
    chosen+=("$names")
  elif name=$(first_that is_offered "$names"); then
    chosen+=("$name")
  else
    unavailable+=("$names")
  fi
done
if [ ${#unavailable[@]} -gt 0 ]; then
  $has_index || without_apt "apt does not find ${unavailable[*]}." "$cause"
  without_apt "apt does not offer ${unavailable[*]}."
fi
echo "installing: ${chosen[*]}"
"${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends \
  "${chosen[@]}" || fail "Could not install: ${chosen[*]}" "$cause"
