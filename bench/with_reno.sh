#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Runs a command in a network namespace whose congestion control is Reno, which Gneiss selects on
# loopback anyway. Nothing can be downloaded there: Kafka must have run once before.
#   bench/with_reno.sh bench/warm.py --rounds 5
exec unshare --map-root-user --net sh -ec \
  'ip link set lo up; echo reno >/proc/sys/net/ipv4/tcp_congestion_control; exec "$@"' sh "$@"
