#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# with_jemalloc.sh COMPILER ARGUMENT...: compiles faster, and keeps its memory until it exits.
export LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=thp:always,metadata_thp:always,dirty_decay_ms:-1
exec "$@"
