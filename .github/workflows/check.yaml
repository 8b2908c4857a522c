# SPDX-License-Identifier: Apache-2.0
# Runs each lane of `make check` on a machine of its own. The job check has the result of all.
name: check
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: check-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  lane:
    strategy:
      fail-fast: false
      matrix:
        lane: [test, vm, integration, cluster]
    uses: ./.github/workflows/make.yaml
    with:
      target: check-lane
      lane: ${{ matrix.lane }}
  check:
    needs: lane
    if: always() # GitHub counts a skipped job as passed
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          pattern: lane-*
          merge-multiple: true
          path: build/test/lanes
      - run: make check-lanes
