# SPDX-License-Identifier: Apache-2.0
# For a tag: publishes image and chart as packages of this repository, the Debian package in a release, and the site on its Pages.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  check:
    uses: ./.github/workflows/make.yaml
    with:
      target: check
  publish:
    needs: check
    runs-on: ubuntu-latest
    container: debian:12
    permissions:
      contents: write
      packages: write
    steps:
      - run: apt-get update && apt-get install --yes ca-certificates git make && git config --system safe.directory '*'
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: make publish REGISTRY="ghcr.io/$GITHUB_REPOSITORY" TAG="$GITHUB_REF_NAME"
        env:
          REGISTRY_USER: ${{ github.actor }}
          REGISTRY_PASSWORD: ${{ github.token }}
      - run: make github-release
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
      - uses: actions/upload-pages-artifact@v4
        with:
          path: build/site
  site:
    needs: publish
    runs-on: ubuntu-latest
    permissions:
      pages: write
      id-token: write
    environment: github-pages
    steps:
      - uses: actions/deploy-pages@v4
