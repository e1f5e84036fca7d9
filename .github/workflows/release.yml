# A tag such as v0.6.0 publishes a release: image, charts, command line, install.yaml and notes. `cargo e2e release` does
# the work. To see the files before you push a tag, run it on your computer without --push.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  PRODUCTIONKAFKA_COMMIT: ${{ github.sha }}
  IMAGE: ghcr.io/${{ github.repository_owner }}/productionkafka-operator

jobs:
  image:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # It compiles the operator twice at the same time, and one build takes 35 minutes on two cores.
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Build the image and the command line
        run: cargo e2e release --only-image --tag "$GITHUB_REF_NAME" --image-repository "$IMAGE" --to built
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: built-${{ runner.arch }}
          path: built
          if-no-files-found: error

  command-line:
    # The tests run on Linux only. If the command line doesn't compile here, the release goes without it.
    continue-on-error: true
    strategy:
      fail-fast: false
      matrix:
        include:
          - {runner: macos-15, target: aarch64-apple-darwin, file: darwin-arm64}
          - {runner: macos-15, target: x86_64-apple-darwin, file: darwin-amd64}
          - {runner: windows-2025, target: x86_64-pc-windows-msvc, file: windows-amd64.exe}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Build the command line
        shell: bash
        run: |
          rustup toolchain install --no-self-update
          rustup target add "$TARGET"
          cargo install --locked --path . --root built --target "$TARGET"
          mv built/bin/productionkafka* "built/productionkafka-$FILE"
        env:
          TARGET: ${{ matrix.target }}
          FILE: ${{ matrix.file }}
          AWS_LC_SYS_PREBUILT_NASM: "1"
          # The main thread has 1 MiB of stack on Windows, and 8 MiB where the tests run.
          CARGO_TARGET_X86_64_PC_WINDOWS_MSVC_RUSTFLAGS: -Clink-arg=-STACK:8388608 -Ctarget-feature=+crt-static
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: built-${{ matrix.file }}
          path: built/productionkafka-${{ matrix.file }}
          if-no-files-found: error

  publish:
    needs: [image, command-line]
    # It also runs if a job of `command-line` has reached its time limit.
    if: ${{ !cancelled() && needs.image.result == 'success' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write # creates the release
      packages: write # pushes the image and the charts
      id-token: write # proves to Sigstore which workflow signs
      attestations: write # stores the attestations
    steps:
      # Another run would replace the charts in the registry by ones that differ from the release's checksums.
      - name: Stop if the release is already published
        run: |
          published=$(gh api --paginate "repos/$GITHUB_REPOSITORY/releases" --jq '.[] | select(.draft | not) | .tag_name')
          if grep --quiet --line-regexp --fixed-strings "$GITHUB_REF_NAME" <<< "$published"; then
            echo "::error::The release $GITHUB_REF_NAME exists. Tag a new version, or delete the release and run this job again."
            exit 1
          fi
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # The notes list the commits since the last tag.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version-file: e2e/programs/go/programs/go.mod
          cache: false
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: built-*
          path: built
          merge-multiple: true
      - name: Log in to the registry
        run: echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
        env:
          TOKEN: ${{ github.token }}
      - name: Build the other files, push the image and the charts, and sign them
        id: release
        run: |
          cargo e2e release --tag "$GITHUB_REF_NAME" --image-repository "$IMAGE" --built built --to release --push --sign \
            --download-url "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME"
          # The line is NAME:TAG@DIGEST.
          echo "name=$(cut -d: -f1 release/image.txt)" >> "$GITHUB_OUTPUT"
          echo "digest=$(cut -d@ -f2 release/image.txt)" >> "$GITHUB_OUTPUT"
      # In a private repository, attestations need GitHub Enterprise Cloud.
      - name: Attest the provenance of the files
        if: ${{ !github.event.repository.private }}
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-checksums: release/SHA256SUMS
      - name: Attest the provenance of the image
        if: ${{ !github.event.repository.private }}
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ steps.release.outputs.name }}
          subject-digest: ${{ steps.release.outputs.digest }}
          push-to-registry: true
          create-storage-record: false
      - name: Attest the bill of materials of the image
        if: ${{ !github.event.repository.private }}
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ steps.release.outputs.name }}
          subject-digest: ${{ steps.release.outputs.digest }}
          sbom-path: release/sbom.cdx.json
          push-to-registry: true
          create-storage-record: false
      - name: Create the release
        run: >-
          gh release create "$GITHUB_REF_NAME" release/* --verify-tag --notes-file release/notes.md
          --prerelease="$PRERELEASE"
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
