#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# install.sh DIR [release]: installs what the gate needs, or what the release check needs. The
# programs that Debian lacks go to DIR/tools/bin.
set -euo pipefail

python_version=$(<"$(dirname "$0")/../.python-version")
python=python$python_version
"$python" --version >/dev/null || { echo "This needs $python on the PATH." >&2 && exit 1; }

groups=(build raft package test gate)
if [ "${2:-}" = release ]; then
  command -v micromamba >/dev/null || {
    echo "The release check needs micromamba on the PATH, for MinIO, Helm and Kubernetes." >&2
    exit 1
  }
  micromamba create -y -p "$(realpath -m "$1")/tools" -c conda-forge \
    docker-compose etcd kubernetes-client kubernetes-helm kubernetes-server minio-server
  groups+=(long fuzz containers recipes)
fi
# The interpreter itself: a shim of pyenv adds 0.14 s to each start.
mkdir -p "$1/python"
"$python" -c 'import os, sys; print(os.path.realpath(sys.executable))' |
  xargs -I{} ln -sf {} "$1/python/python3"
PATH=$(realpath "$1/python"):$PATH DEPS=apt "$(dirname "$0")/../packaging/install_deps.sh" "${groups[@]}"
