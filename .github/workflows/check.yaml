# SPDX-License-Identifier: Apache-2.0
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
  check:
    uses: ./.github/workflows/make.yaml
    with:
      target: check
