# SPDX-License-Identifier: Apache-2.0
# Runs one target of the tests, for the other workflows.
name: make
on:
  workflow_call:
    inputs:
      target: {type: string, required: true}
      part: {type: string, default: ""}
      lane: {type: string, default: ""}
permissions:
  contents: read
jobs:
  make:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests create namespaces and cgroups, run programs from /dev/shm, and mount overlays in /tmp.
      options: --privileged --init --cgroupns=host --tmpfs /dev/shm:exec,dev,size=8g --volume /tmp
    env:
      NETCLAIM_CACHE: /var/cache/netclaim
      TARGET: ${{ inputs.target }}
      PART: ${{ inputs.part }}
      LANE: ${{ inputs.lane }}
    steps:
      - run: apt-get update && apt-get install --yes ca-certificates git make && git config --system safe.directory '*'
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests build the releases
          persist-credentials: false
      - uses: actions/cache@v4
        with:
          path: /var/cache/netclaim
          # GitHub never rewrites an entry, so the objects and lint results of each commit need a new key.
          key: tests-${{ inputs.target }}-${{ inputs.lane }}-${{ github.sha }}
          restore-keys: |
            tests-${{ inputs.target }}-${{ inputs.lane }}-
            tests-
      - run: make "$TARGET" PART="$PART" LANE="$LANE"
      - uses: actions/upload-artifact@v4
        if: ${{ inputs.lane && !cancelled() }}
        with:
          name: lane-${{ inputs.lane }}
          path: build/test/lanes
          overwrite: true
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs-${{ inputs.part || inputs.lane || inputs.target }}
          path: build/test/**/*.log
