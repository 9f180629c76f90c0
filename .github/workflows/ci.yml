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
    name: ${{ matrix.command }} on ${{ matrix.image }}
    runs-on: ubuntu-24.04
    container:
      image: ${{ matrix.image }}
      options: --init
    env:
      OPTIMIZE_ALL: "ON"  # as the packages are built; there is time for it here
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include:
          - {image: "debian:12", command: .ci/run}
          - {image: "debian:13", command: make test}
          - {image: "ubuntu:24.04", command: make build}
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with: {fetch-depth: 0}  # clang-tidy compares with an earlier commit
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/toolchain
      - run: ${{ matrix.command }}
      - if: always()  # the machine is discarded, and with it what a retry has left
        uses: actions/upload-artifact@v4
        with:
          name: flaky-${{ strategy.job-index }}
          path: ~/.local/state/gneiss/flaky
          include-hidden-files: true
          if-no-files-found: ignore
