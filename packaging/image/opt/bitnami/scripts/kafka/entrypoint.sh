#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
case "$*" in */run.sh*) /opt/bitnami/scripts/kafka/setup.sh || exit ;; esac
exec "$@"
