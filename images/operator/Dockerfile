# syntax=docker/dockerfile:1
# The operator's image: one static binary, and two jars that export Kafka's metrics. Build from the root of the checkout:
#   docker build -f images/operator/Dockerfile -t localhost/productionkafka/operator:0.7.0 .
# Add --platform linux/amd64 or linux/arm64 for other nodes than this computer. The compiler runs without emulation.
FROM --platform=$BUILDPLATFORM rust:1.100.1-bookworm AS build
ARG BUILDARCH
ARG TARGETARCH
RUN [ "$TARGETARCH" = "$BUILDARCH" ] \
 || { apt-get update && apt-get install --yes --no-install-recommends "crossbuild-essential-$TARGETARCH"; }
WORKDIR /source
COPY . .
# Shown by --version and in the metric build_info.
ARG PRODUCTIONKAFKA_COMMIT
# The profile of Cargo.toml. Tagged releases use `image`, which takes longer to compile and needs less memory.
ARG PROFILE=release
# AWS-LC seeds its random numbers from the kernel and the CPU's generator. By default it measures CPU jitter instead,
# which takes most of the time of each readiness probe.
ENV AWS_LC_SYS_NO_JITTER_ENTROPY=1
# Static, because the binary also runs inside the Kafka image, whatever libc that has. Packed relocations save 2.5 MB
# of the binary and of its memory; they need glibc 2.36.
# All checkouts share the cache of `target`. Without `touch`, one with older files would get the binary of another.
RUN --mount=type=cache,target=/usr/local/cargo/registry,sharing=locked --mount=type=cache,target=/source/target,sharing=locked \
    cpu=$(echo "$TARGETARCH" | sed 's/amd64/x86_64/; s/arm64/aarch64/') \
 && touch src/lib.rs src/main.rs crates/*/src/lib.rs \
 && rustup target add "$cpu-unknown-linux-gnu" \
 && RUSTFLAGS="-C linker=$cpu-linux-gnu-gcc -C target-feature=+crt-static -C link-arg=-Wl,-z,pack-relative-relocs" \
    cargo build --profile "$PROFILE" --locked --package productionkafka --target "$cpu-unknown-linux-gnu" \
 && cp "target/$cpu-unknown-linux-gnu/$PROFILE/productionkafka" productionkafka

FROM --platform=$BUILDPLATFORM eclipse-temurin:25-jdk AS jars
ADD --checksum=sha256:7d61f737fd661610ccc14aea79764faa1ea94a340cbc8f0029b3d2edea3d80c1 \
    https://repo1.maven.org/maven2/io/prometheus/jmx/jmx_prometheus_javaagent/1.0.1/jmx_prometheus_javaagent-1.0.1.jar \
    /jars/jmx_prometheus_javaagent.jar
COPY images/operator/metrics-agent /source
RUN sh /source/build.sh /jars

FROM scratch
COPY --from=build --chmod=0755 /source/productionkafka /productionkafka
COPY --from=jars --chmod=0644 /jars/*.jar /
USER 65532:65532
ENTRYPOINT ["/productionkafka"]
