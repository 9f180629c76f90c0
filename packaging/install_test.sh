#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# install_test.sh package|image|fetch-content: gets Gneiss in one of the ways that the manual gives,
# and sends a record through it. The first two need .ci/with_podman.sh.
set -euo pipefail
cd "$(dirname "$0")/.."
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

cat >"$scratch/my_test" <<'END'
#!/bin/bash
set -euo pipefail
coproc broker { exec "$1" --data_dir=data --listeners=PLAINTEXT://127.0.0.1:0; }
trap "kill $broker_PID; wait" EXIT
read -r _ listeners _ <&"${broker[0]}"
echo one | timeout 60 kcat -P -b "${listeners##*/}" -t hello
[ "$(timeout 60 kcat -C -b "${listeners##*/}" -t hello -e -q)" = one ]
END
chmod +x "$scratch/my_test"

case ${1:-} in
  package)
    rm -rf build/packages
    trap 'rm -rf "$scratch"; cmake -B build -DGNEISS_TESTS=ON' EXIT  # for later steps' ctest
    make package
    cp build/packages/*.deb "$scratch"
    . /etc/os-release
    # The broker has to start before kcat brings libraries of its own.
    podman run --rm --network=host --volume "$scratch:/mnt:ro" "debian:$VERSION_ID-slim" sh -ec '
      apt-get update -q && apt-get install -qy --no-install-recommends /mnt/*.deb
      gneiss version && kafka-topics --version
      apt-get install -qy --no-install-recommends kcat
      /mnt/my_test gneiss'
    ;;
  image)
    export COMPAT_IMAGE=localhost/gneiss-from-source:8.0.0
    podman build --network=host --format=docker --layers=false --tag "$COMPAT_IMAGE" .
    compat-tests/run_compat.py containers -- test_image
    podman rmi "$COMPAT_IMAGE"
    ;;
  fetch-content)
    {
      printf '%s\n' 'cmake_minimum_required(VERSION 4.4)' 'project(user)' 'enable_testing()'
      sed -n '/^include(FetchContent)/,/^add_test/p' docs/building.md |
        sed "s|REPOSITORY_URL GIT_TAG main|file://$PWD GIT_TAG $(git rev-parse HEAD)|"
    } >"$scratch/CMakeLists.txt"
    cmake -S "$scratch" -B "$scratch/build" -DCMAKE_BUILD_TYPE=Release
    cmake --build "$scratch/build" -j "$(cmake/jobs.sh)" --target gneiss
    PATH=$scratch:$PATH ctest --test-dir "$scratch/build" --no-tests=error --output-on-failure
    ;;
  *) echo "usage: $0 package|image|fetch-content" >&2 && exit 1 ;;
esac
