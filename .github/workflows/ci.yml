# Runs `make test` for every change, and `make test-all` every night.
name: ci

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # One suite upgrades from the last release, which is compiled from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version-file: e2e/go/programs/go.mod
          cache: false
      - name: Install micromamba, so that the programs of Kubernetes needn't be compiled
        continue-on-error: true
        run: |
          "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/conda" --override-channels --channel conda-forge micromamba
          echo "$RUNNER_TEMP/conda/bin" >> "$GITHUB_PATH"
      - name: Run the checks and suites
        env:
          TARGET: ${{ github.event_name == 'schedule' && 'test-all' || 'test' }}
        # The local cluster needs root.
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/run "$TARGET"
