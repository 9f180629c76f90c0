# SPDX-License-Identifier: Apache-2.0
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    name: ${{ matrix.command }} on Debian ${{ matrix.debian }}
    runs-on: ubuntu-24.04
    container:
      image: debian:${{ matrix.debian }}
      options: --init
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include:
          - {debian: 12, command: .ci/run}
          - {debian: 12, command: make asan}
          - {debian: 12, command: make tsan}
          - {debian: 13, command: make test}
          - {debian: 13, command: CC=gcc CXX=g++ make build}
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: ${{ matrix.command }}
