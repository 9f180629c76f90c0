#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Testcontainers' Kafka modules, compose files and the image itself, with the programs of
# COMPAT_BUILD_DIR or the image COMPAT_IMAGE. Skipped where no container engine answers.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BUILD_DIR:?a build directory}" "${COMPAT_WORK_DIR:?a folder for fetched packages}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
python3 "$here/engine.py" || exit 77
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/requirements.txt")
cd "$here"
# Docker's client leaves its sockets to Python.
exec "$python" -W ignore::ResourceWarning -m harness.unit "${@:-discover}"
