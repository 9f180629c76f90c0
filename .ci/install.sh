#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# install.sh DIR [release]: installs what the gate needs, or what the release check needs. The
# programs that Debian lacks go to DIR/tools/bin.
set -euo pipefail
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
# Debian's Python, whatever else is on the PATH: a shim of pyenv adds 0.14 s to each start.
mkdir -p "$1/python"
ln -sf /usr/bin/python3 "$1/python/"
