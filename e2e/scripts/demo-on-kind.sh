#!/bin/sh
# The demo for computers on which the local cluster can't run. It builds the operator's image, installs the operator in a
# kind cluster of its own, creates a Kafka cluster with one node, and writes and reads a record. It needs Docker, kind,
# kubectl and Helm, and leaves everything running.
#
# With --install-only, it ends before it creates the Kafka cluster.
set -eu
cd "$(dirname "$0")/../.."

cluster=productionkafka-demo
image=localhost/productionkafka/operator:$(sed -n 's/^appVersion: //p' charts/productionkafka/Chart.yaml)
oldest_minor=$(sed -n 's/^kubeVersion: [^0-9]*1\.\([0-9]*\).*/\1/p' charts/productionkafka/Chart.yaml)

# Each command names the context, so the demo never changes another cluster.
demo_kubectl() {
    kubectl --context "kind-$cluster" "$@"
}

install_chart() {
    helm --kube-context "kind-$cluster" upgrade --install "$1" "charts/$1" --namespace "$2" --create-namespace --wait
}

productionkafka() {
    demo_kubectl -n productionkafka-system exec -i deploy/productionkafka -- /productionkafka "$@" -n kafka
}

# Each step sets `advice` for the case that it fails.
explain_failure() {
    [ $? = 0 ] || printf '\n%s\n%s\n' "$advice" \
        "You can run the same command again, or delete what is left: kind delete cluster --name $cluster" >&2
}

is_repeated=false
if kind get clusters 2>/dev/null | grep -qx "$cluster"; then
    is_repeated=true

    # A cluster keeps its version of Kubernetes when kind is upgraded.
    minor=$(demo_kubectl get --raw /version | sed -n 's/.*"minor": *"\([0-9]*\).*/\1/p')
    if [ -n "$minor" ] && [ "$minor" -lt "$oldest_minor" ]; then
        echo "The kind cluster $cluster has Kubernetes 1.$minor, but the operator needs 1.$oldest_minor or newer." >&2
        echo "Delete it, and run the same command again: kind delete cluster --name $cluster" >&2
        exit 1
    fi
fi

trap explain_failure EXIT

advice="The image wasn't built. That needs Docker 23 or newer with the plugin buildx, and 4 GiB of free memory."
# The compiler needs about 4 GiB of memory, so it runs before kind takes its share.
echo "building the operator's image; the first time takes about a quarter of an hour on two cores"
docker build -f images/operator/Dockerfile -t "$image" .

advice="kind has failed to start its cluster, or to load the image."
$is_repeated || kind create cluster --name "$cluster"
kind load docker-image "$image" --name "$cluster"

advice="The operator doesn't run. See why: kubectl --context kind-$cluster -n productionkafka-system describe pods"
# The releases are where docs/install.md has them, so its commands can upgrade them.
install_chart productionkafka-crds default
install_chart productionkafka productionkafka-system
if $is_repeated; then
    # The new image has the same name as the one that runs.
    demo_kubectl -n productionkafka-system rollout restart deploy/productionkafka
    demo_kubectl -n productionkafka-system rollout status deploy/productionkafka --timeout=5m
fi

if [ "${1:-}" = --install-only ]; then
    # kind selects its context only when it creates a cluster.
    kubectl config use-context "kind-$cluster"
    echo "The operator runs. Continue with docs/tutorial.md, or delete everything: kind delete cluster --name $cluster"
    exit
fi

advice="No record was written and read. See why: kubectl --context kind-$cluster -n kafka describe pk dev"
echo "starting Kafka"
demo_kubectl apply -f examples/dev.yaml
demo_kubectl -n kafka wait --for=condition=Ready pk/dev pkt/hello pku/app --timeout=10m

echo 'Hello, Kafka' | productionkafka topic produce hello --user app
productionkafka topic consume hello --offset -1 </dev/null | grep 'Hello, Kafka'

cat <<END

The demo has written and read a record. Kafka keeps running in the kind cluster $cluster.
  Look around:  kubectl --context kind-$cluster -n kafka get pkafka
  Read on:      docs/tutorial.md
  Delete it:    kind delete cluster --name $cluster
END
