#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# package.sh: puts the tar.gz, the wheel and the jar that need only glibc 2.28 into build/packages.
# It builds them in the environment of environment.yml: in build, if that uses it, or else in
# build-portable.
set -euo pipefail
cd "$(dirname "$0")/../.."
WHY="The portable packages are built with conda-forge's libraries." \
  packaging/conda/install.sh compiler tools build raft package
jobs=${JOBS:-$(cmake/jobs.sh)}
export PATH=$PWD/build-conda/bin:$PATH
build=build plugin=()
if [ ! -L build/conda ]; then
  build=build-portable plugin=(--plugin_of=build)
  cmake --preset portable
fi
cmake/with_lock.sh $build cmake --build $build -j "$jobs"
packaging/conda/build_archive.py --build_dir=$build --to=build/packages "${plugin[@]}"
rm -f build/packages/*.whl  # its name has the version of glibc
packaging/testing/build_packages.py --build_dir=$build --to=build/packages
