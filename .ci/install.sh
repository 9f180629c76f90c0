#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# install.sh DIR: installs all that CI needs. The programs that Debian lacks go to DIR/tools/bin.
set -euo pipefail
command -v micromamba >/dev/null || {
  echo "CI needs micromamba on the PATH, to install MinIO, Helm and Kubernetes from conda-forge." >&2
  exit 1
}
"$(dirname "$0")/../packaging/install_deps.sh" build raft package test long sanitizers containers ci
# Debian's Python, whatever else is on the PATH: a shim of pyenv adds 0.14 s to each start.
mkdir -p "$1/python"
ln -sf /usr/bin/python3 "$1/python/"
micromamba create -qy -p "$(realpath -m "$1")/tools" -c conda-forge \
  docker-compose etcd kubernetes-client kubernetes-helm kubernetes-server minio-server
