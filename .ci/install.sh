#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# install.sh DIR [release]: installs what the gate needs, or what the release check needs. The
# programs that Debian lacks go to DIR/tools/bin.
set -euo pipefail

# require VERSION COMMAND...: the first version number that the command prints is at least that.
require() {
  local wanted=$1 found
  found=$("${@:2}" 2>/dev/null | grep -oE '[0-9]+(\.[0-9]+)*' | sed -n 1p) || true
  printf '%s\n' "$wanted" "$found" | sort -CV && return
  echo "This needs $2 $wanted or later on the PATH, but found ${found:-none} (docs/CONTRIBUTING.md)." >&2
  exit 1
}
python_version=$(<"$(dirname "$0")/../.python-version")
python=python$python_version
"$python" --version >/dev/null || { echo "This needs $python on the PATH." >&2 && exit 1; }
require 4.4 cmake --version
require 1.27 go env GOVERSION
require 25 javac --version
require 3.10 mvn --batch-mode --version
require 26 node --version

groups=(build raft package test gate ci)
if [ "${2:-}" = release ]; then
  command -v micromamba >/dev/null || {
    echo "The release check needs micromamba on the PATH, for MinIO, Helm and Kubernetes." >&2
    exit 1
  }
  micromamba create -qy -p "$(realpath -m "$1")/tools" -c conda-forge \
    docker-compose etcd kubernetes-client kubernetes-helm kubernetes-server minio-server
  groups+=(long sanitizers containers recipes)
fi
"$(dirname "$0")/../packaging/install_deps.sh" "${groups[@]}"
# The interpreter itself: a shim of pyenv adds 0.14 s to each start.
mkdir -p "$1/python"
"$python" -c 'import os, sys; print(os.path.realpath(sys.executable))' |
  xargs -I{} ln -sf {} "$1/python/python3"
