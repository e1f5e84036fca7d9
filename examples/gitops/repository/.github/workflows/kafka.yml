name: Kafka
on: pull_request
permissions:
  contents: read
env:
  # The image that your operator runs, so that both have the same rules.
  IMAGE: registry.example.com/productionkafka/operator:0.7.0
jobs:
  validate:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - name: Check the files, and annotate their lines
        run: docker run --rm -v "$PWD:/repository:ro" -w /repository "$IMAGE" validate --strict -o github -f .
      - name: Check what each overlay makes of them
        shell: bash
        run: |
          for overlay in overlays/*; do
            kubectl kustomize "$overlay" | docker run --rm -i "$IMAGE" validate --strict -o github -f -
          done
