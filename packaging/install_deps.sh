#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# install_deps.sh GROUP...: checks the tools on the PATH that the groups below need, and installs
# their packages with apt. Of names that are joined by "|" it takes one that is installed, or else the
# first that is offered. Does nothing, and needs no root, when all are there or with DEPS=no.
# If a tool is too old, where apt cannot be used or lacks packages, and with DEPS=conda, it installs
# environment.yml instead. The link build/conda then selects that for the build, until `make clean`
# or DEPS=apt. After --list, it only prints the Debian packages that are installed.
set -euo pipefail

boost='libboost-url1.83-dev|libboost-url1.81-dev|libboost-url1.88-dev|libboost-url1.90-dev'  # and its headers
build=(
  binutils ca-certificates git "$boost" libc6-dev
  libcurl4-openssl-dev libexpat1-dev libkrb5-dev
  libgflags-dev libgoogle-glog-dev libprotobuf-dev libprotoc-dev libyaml-dev
  libisal-dev liblz4-dev libre2-dev librocksdb-dev libsnappy-dev libssl-dev
  libzstd-dev make mold ninja-build patchelf pkg-config prometheus-cpp-dev zlib1g-dev
)
# The controller quorum needs only Go.
raft=()
# CPack finds out by them which packages a .deb depends on.
package=(dpkg-dev file)
# Real clients and linters; libbz2 and friends come with librocksdb-dev.
test=(
  clang-format-22 clang-tidy-22 curl kcat libbenchmark-dev libgmock-dev libgtest-dev
  librdkafka-dev procps rocksdb-tools
)
# Not in `test`: the runtime needs the newest C library, whose upgrade recompiles everything.
fuzz=(clang-22 libclang-rt-22-dev llvm-22)
# A container engine, and a base image without a registry. crun refuses mixed cgroup versions.
containers=(aardvark-dns buildah conmon iptables mmdebstrap netavark podman runc)
# For the console's browser tests.
long=(chromium chromium-driver)
# For the network namespace of Kafka's own tests.
long+=(iproute2)
# For Kafka 2.8's broker, whose SASL fails on Java 23 and later.
long+=(default-jre-headless)
# A KDC and kinit, and GSSAPI for librdkafka.
long+=(krb5-kdc krb5-admin-server krb5-user libsasl2-modules-gssapi-mit)
# Tunnels to upstream, and the PROXY protocol.
long+=(haproxy openssh-client tinyproxy-bin)
# File systems on loop devices.
long+=(e2fsprogs mount xfsprogs)
# Biome needs only Node.js.
gate=()
# For docs/recipes.md. Not in `long`, because syslog-ng replaces the machine's syslog daemon.
recipes=(postgresql syslog-ng-mod-rdkafka)
# To cross-compile, and to run the result.
arm64=(binutils-aarch64-linux-gnu clang-22 lld-22 qemu-user)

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
  "$here/conda/install.sh" compiler tools build "${groups[@]}" || return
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

# lacks NAME VERSION COMMAND...: says so if the first version that the command prints is older.
lacks() {
  local found=none
  [[ ! $("${@:3}" 2>/dev/null) =~ [0-9]+(\.[0-9]+)* ]] || found=${BASH_REMATCH[0]}
  [ "$found" != none ] && printf '%s\n' "$2" "$found" | sort -CV || printf '%s' "$1 $2 (found $found), "
}
too_old=$(for group in "${groups[@]}"; do
  case $group in
    build)
      lacks GCC 16 ${CXX:-g++} -dumpfullversion
      lacks CMake 4.4 cmake --version
      lacks Python 3.14 python3 --version
      ;;
    raft) lacks Go 1.27 go -C "$here/../server/cluster/raft/go" env GOVERSION ;;
    package) lacks Java 25 javac --version && lacks Maven 3.10 mvn --batch-mode --version ;;
    gate | long) lacks Node.js 26 node --version ;;
  esac
done)
if [ -n "$too_old" ]; then
  why="The PATH lacks ${too_old%, }."
  if [[ $deps = apt || " $* " =~ \ (long|fuzz|arm64|containers|recipes)\  ]]; then  # only apt has them
    echo "$why packaging/conda/toolchain.sh installs them (docs/building.md)." >&2 && exit 1
  fi
  WHY=$why use_conda || exit 1
fi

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
    [[ " ${build[*]} ${package[*]} ${test[*]} " != *" $name "* ]] || conda_helps=true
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
