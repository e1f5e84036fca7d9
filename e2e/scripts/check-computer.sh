#!/bin/sh
# Says how a target of the Makefile can run on this computer, before anything is compiled. It prints "local" for the local
# cluster, or "kind" for the demo on kind. If the target can't run, it prints the command that helps, and fails.
#
# Usage: check-computer.sh TARGET
#
# The script also runs with the tools of macOS and BusyBox.
set -eu

target=$1
with_root="sudo --preserve-env env \"PATH=\$PATH\" \"HOME=\$HOME\" make $target"
oldest_go=$(sed -n 's/^go //p' "$(dirname "$0")/../programs/go/programs/go.mod")
# An older kind creates a Kubernetes that the charts reject.
oldest_kind=0.28.0

has() {
    command -v "$1" >/dev/null 2>&1
}

# Usage: is_at_least VERSION OLDEST
is_at_least() {
    [ "$(printf '%s\n' "$2" "$1" | sort -t . -k 1,1n -k 2,2n -k 3,3n | head -n 1)" = "$2" ]
}

has_recent_go() {
    has go && is_at_least "$(GOTOOLCHAIN=local go env GOVERSION | sed 's/^go//')" "$oldest_go"
}

# kind prints a line such as "kind v0.28.0 go1.24.2 linux/amd64".
has_recent_kind() {
    is_at_least "$(kind version | sed -n 's/^kind v\([0-9.]*\).*/\1/p')" "$oldest_kind"
}

# Prints what keeps the local cluster from running, or nothing.
local_obstacle() {
    if [ "$(uname -s)" != Linux ] || ! has apt-get; then
        echo "The local cluster needs Debian or Ubuntu. Run \`make $target\` in a virtual machine that has one of them."
        return
    elif ! has cargo && [ -n "${SUDO_USER:-}" ]; then
        echo "cargo isn't found, because sudo has replaced your PATH. Run: $with_root"
        return
    fi

    has cargo || echo "The local cluster needs Rust. Install it from https://rustup.rs."
    has_recent_go || echo "The local cluster needs Go $oldest_go or newer. Install it from https://go.dev/dl."
    if [ "$(id -u)" != 0 ]; then
        echo "The local cluster needs root. Run: $with_root"
    elif has unshare && ! unshare --mount --net true 2>/dev/null; then
        echo "The local cluster needs Linux namespaces, which root may not create here. Run \`make $target\` outside of a container."
    fi
}

# Prints what keeps the target from running on kind, or nothing.
kind_obstacle() {
    if ! has docker; then
        echo "To run make $target on kind, install Docker, kind, kubectl and Helm. That needs no root, Rust or Go."
        return
    fi

    # Docker Desktop answers only once it has started, and macOS has no `timeout`.
    echo "waiting for Docker" >&2
    if ! error=$(docker version 2>&1 >/dev/null); then
        echo "On kind, make $target needs Docker, but Docker doesn't answer: $error"
        echo "Start Docker, or give your user access to it. Then check it with: docker version"
        return
    fi

    missing=
    for program in kind kubectl helm; do
        has "$program" || missing="$missing $program"
    done
    if [ -n "$missing" ]; then
        echo "Docker answers. To run make $target on kind, install:$missing"
    fi

    # Without the plugin, Docker uses its old builder, which can't read the Dockerfile.
    if ! docker buildx version >/dev/null 2>&1; then
        echo "On kind, make $target needs Docker's plugin buildx. On Ubuntu, install the package docker-buildx."
    fi
    if has kind && ! has_recent_kind; then
        echo "On kind, make $target needs kind $oldest_kind or newer. Install it from https://kind.sigs.k8s.io."
    fi
}

fail() {
    printf '%s\n' "make $target can't run on this computer." "$@" >&2
    exit 1
}

if [ "$target" = kind-install ]; then
    obstacle=$(kind_obstacle)
    [ -z "$obstacle" ] || fail "$obstacle"
    echo kind
    exit
fi

# `cargo e2e` then uses the caller's own cluster.
if [ "${E2E_USE_CURRENT_CONTEXT:-}" = true ]; then
    echo local
    exit
fi

obstacle=$(local_obstacle)
if [ -z "$obstacle" ]; then
    echo local
    exit
fi

if [ "$target" = demo ]; then
    alternative=$(kind_obstacle)
    if [ -z "$alternative" ]; then
        echo kind
        exit
    fi
else
    alternative="The unit tests need only Rust, from https://rustup.rs. Run: make unit"
fi

fail "$obstacle" "$alternative"
