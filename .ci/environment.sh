# SPDX-License-Identifier: Apache-2.0
# Sourced in the root of a checkout by the gate, and by each step of the release check.
export WERROR=ON
export GNEISS_ALLOWED_SKIPS=$PWD/.ci/allowed_skips.txt
# The Go clients of tests compile faster without inlining and debug information.
export GOFLAGS="$(go env GOFLAGS) '-gcflags=all=-l -dwarf=false' -ldflags=-w"
PATH=$PWD/build/ci/python:$PATH:$PWD/build/ci/tools/bin  # install.sh fills them
