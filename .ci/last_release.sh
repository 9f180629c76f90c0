#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# last_release.sh COMMIT DIR: builds the broker of that release in DIR, for the upgrade tests.
set -euo pipefail
commit=$1 old=$(realpath -m "$2")
cd "$(dirname "$0")/.."
new=$PWD

[ -d "$old" ] || git clone --quiet --no-checkout . "$old"
cd "$old"
git fetch --quiet "$new" HEAD
git checkout --quiet --force --detach "$commit"
packaging/install_deps.sh build raft  # its own compiler and Raft library
cmake --preset release -DGNEISS_TESTS=OFF -DGNEISS_OPTIMIZE_ALL=OFF
cmake --build build -j "$(cmake/jobs.sh)" --target gneiss gneiss_raft
