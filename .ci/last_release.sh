#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# last_release.sh build COMMIT DIR: builds that release, and the clients of its suites, in DIR.
# last_release.sh suites COMMIT DIR CTEST_ARGUMENT...: runs its suites with real clients, unedited,
# on the programs in ./build. They follow that release's manual, and use this commit's packaging.
set -euo pipefail
task=$1 commit=$2 old=$(realpath -m "$3")
cd "$(dirname "$0")/.."
new=$PWD

# The release's suites were written for Debian 12's Python, Java and GCC.
debian=$old-toolchain
JAVA_HOME=/usr/lib/jvm/java-17-openjdk-$(dpkg --print-architecture)
mkdir -p "$debian"
ln -sf /usr/bin/{python3,gcc,g++} "$debian/"
ln -sf "$(dpkg -L libstdc++6 | grep -E '/libstdc\+\+\.so\.6\.[0-9.]+$')" "$debian/libstdc++.so.6"
export JAVA_HOME PATH=$debian:$JAVA_HOME/bin:$PATH LD_LIBRARY_PATH=$debian

build() {
  [ -d "$old" ] || git clone --quiet --no-checkout . "$old"
  cd "$old"
  git fetch --quiet "$new" HEAD
  git checkout --quiet --force --detach "$commit"
  cmake --preset release -DGNEISS_TESTS=ON -DGNEISS_OPTIMIZE_ALL=OFF -DPython3_EXECUTABLE=/usr/bin/python3
  cmake --build build -j "$(cmake/jobs.sh)" --target gneiss gneiss_raft \
    compat_librdkafka compat_group_member compat_faulty_disk
}

suites() {
  local mixed=$old-suites theirs=(compat-tests docs README.md)
  # The fetched clients in build/compat stay. It is no link, since a suite compares paths in it.
  mkdir -p "$mixed/build"
  find "$mixed" "$mixed/build" -mindepth 1 -maxdepth 1 ! -name build ! -name compat -exec rm -rf {} +
  mkdir "$mixed/build/tests"
  git archive HEAD -- "${theirs[@]/#/:!}" | tar -x -C "$mixed"
  git archive "$commit" -- "${theirs[@]}" | tar -x -C "$mixed"
  ln -s "$new"/build/{bin,lib,THIRD_PARTY_NOTICES} "$mixed/build/"
  ln -s "$new"/build/tests/* "$mixed/build/tests/"
  ln -sf "$old"/build/tests/*compat_* "$mixed/build/tests/"
  # The entries of the subfolders test libraries, which would be the release's own.
  sed -e '/^subdirs/d' -e "s|$old/|$mixed/|g" "$old/build/compat-tests/CTestTestfile.cmake" \
    >"$mixed/build/CTestTestfile.cmake"
  # These two compile into one folder, and here they share a run.
  echo 'set_tests_properties(compat_java_newest compat_java_proxy PROPERTIES RESOURCE_LOCK java)' \
    >>"$mixed/build/CTestTestfile.cmake"
  COMPAT_SEED=1 COMPACTION_SEED=1 cmake/run_tests.py "$mixed/build/suites.xml" \
    --test-dir "$mixed/build" --expected=.ci/last_release_failures.txt "$@"
}

case $task in
  build) build ;;
  suites) suites "${@:4}" ;;
  *) echo "$task is invalid: it must be build or suites" >&2 && exit 1 ;;
esac
