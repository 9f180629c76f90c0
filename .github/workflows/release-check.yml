# SPDX-License-Identifier: Apache-2.0
name: Release check
on:
  schedule:
    - cron: "17 1 * * 6"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  check:
    name: ${{ matrix.steps }}
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # Steps start containers, whose storage cannot be on the overlay of this one.
      options: --init --privileged -v /var/lib/containers
    timeout-minutes: 360  # the most that GitHub allows, hence several jobs
    strategy:
      fail-fast: false
      matrix:
        steps:
          - "test-.* long-.* lint package"
          - "upgrade mutations.* recipes"
          - "asan-.*"
          - "tsan-.*"
          - "cores-.*"
          - "kafka-tests-.*"
          - "soak-damage-.*"
          - "soak-(?!damage).*"
          - "image fetch-content debian-13 arm64"
          - "rootless portable-packages rocksdb-.*"
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with: {fetch-depth: 0}  # it builds the last release
      - run: git config --global --add safe.directory '*'
      - uses: ./.github/actions/toolchain
      - run: make release-check CANDIDATE=HEAD MINUTES=330 'STEPS=${{ matrix.steps }}'
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: results-${{ strategy.job-index }}
          include-hidden-files: true
          path: |
            .ci/release_results.txt
            .ci/flaky.txt
            build-rc/*.log
