# Runs `make test` for every change. Every night it runs the parts of `make test-all` as jobs of their own: the checks, and
# the shards from one build.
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
    name: ${{ github.event_name == 'schedule' && 'checks' || 'test' }}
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
          go-version-file: e2e/programs/go/programs/go.mod
          cache: false
      - name: Install Node.js, and micromamba so that the programs of Kubernetes needn't be compiled
        continue-on-error: true
        run: |
          "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/conda" --override-channels --channel conda-forge micromamba nodejs=26
          echo "$RUNNER_TEMP/conda/bin" >> "$GITHUB_PATH"
      - name: Run the checks and the tour
        if: github.event_name != 'schedule'
        # The local cluster needs root.
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/run test
      - name: Run the nightly checks
        if: github.event_name == 'schedule'
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo e2e test --shard checks
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: ${{ !cancelled() && github.event_name == 'schedule' }}
        with:
          name: results-checks
          path: ~/.cache/productionkafka/results
          overwrite: true

  build:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Install micromamba
        continue-on-error: true
        run: |
          "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/conda" --override-channels --channel conda-forge micromamba nodejs=26
          echo "$RUNNER_TEMP/conda/bin" >> "$GITHUB_PATH"
      - name: Compile the runner and the operators
        # An artifact keeps neither modes nor links, so the files are in an archive.
        run: |
          sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo e2e build --to target/build
          sudo tar -cf "$RUNNER_TEMP/build.tar" -C target build
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: build
          path: ${{ runner.temp }}/build.tar
          if-no-files-found: error
          retention-days: 3
          overwrite: true

  # The runner contains the path of the checkout, which is the same in all jobs.
  shards:
    needs: build
    runs-on: ubuntu-24.04
    # A shard is planned at 45 minutes. Before that, a new computer builds Kafka's images and the cluster's programs.
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        # `cargo e2e shards` lists them, and a unit test compares this line with that list.
        shard: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version-file: e2e/programs/go/programs/go.mod
          cache: false
      - name: Install micromamba
        continue-on-error: true
        run: |
          "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/conda" --override-channels --channel conda-forge micromamba nodejs=26
          echo "$RUNNER_TEMP/conda/bin" >> "$GITHUB_PATH"
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: build
          path: target
      - name: Unpack the build
        run: tar -xf target/build.tar -C target
      - name: Run the suites of the shard
        env:
          SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" target/build/e2e test --built target/build --shard "$SHARD"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: ${{ !cancelled() }}
        with:
          name: results-${{ matrix.shard }}
          path: ~/.cache/productionkafka/results
          overwrite: true

  # Compares the operator's permissions with those that it has used in all shards. It fails if a result is missing.
  last:
    needs: [test, build, shards]
    if: ${{ !cancelled() && needs.build.result == 'success' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version-file: e2e/programs/go/programs/go.mod
          cache: false
      - name: Install micromamba
        continue-on-error: true
        run: |
          "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/conda" --override-channels --channel conda-forge micromamba nodejs=26
          echo "$RUNNER_TEMP/conda/bin" >> "$GITHUB_PATH"
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: build
          path: target
      - name: Unpack the build
        run: tar -xf target/build.tar -C target
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: results-*
          path: ~/.cache/productionkafka/results
          merge-multiple: true
      - name: Check that every permission was used
        run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" target/build/e2e test --built target/build --shard last
      - name: Show all results
        if: ${{ !cancelled() }}
        run: target/build/e2e results
