#!/bin/sh
# Does what the tests need of Strimzi for the Kafka `orders`. `secrets` creates its Secrets, and `reconcile` repairs its Services
# unless it is paused.
set -eu

kafka=kafkas.kafka.strimzi.io/orders
labels='"strimzi.io/cluster": "orders", "app.kubernetes.io/managed-by": "strimzi-cluster-operator"'

kube() {
  kubectl -n kafka "$@"
}

owned_by() {
  owner=$(kube get "$1" -o jsonpath='"apiVersion": "{.apiVersion}", "kind": "{.kind}", "name": "{.metadata.name}", "uid": "{.metadata.uid}"')
  echo "\"labels\": {$labels}, \"ownerReferences\": [{$owner}]"
}

# The CA has five days of its year left.
create_ca() {
  printf '%s\n' '[ca]' default_ca=own '[own]' database=index serial=serial new_certs_dir=. policy=any default_md=sha512 x509_extensions=usage \
    '[any]' organizationName=supplied commonName=supplied \
    '[usage]' basicConstraints=critical,CA:true,pathlen:0 keyUsage=keyCertSign,cRLSign subjectKeyIdentifier=hash >ca.conf
  : >index
  openssl req -new -nodes -newkey rsa:2048 -subj "/O=io.strimzi/CN=$1 v0" -keyout "$1.key" -out request
  openssl ca -batch -notext -config ca.conf -selfsign -rand_serial -keyfile "$1.key" -in request -out "$1.crt" \
    -startdate "$(date -u -d '360 days ago' +%y%m%d%H%M%SZ)" -days 5

  kube create secret generic "orders-$1" --from-file="ca.key=$1.key"
  kube create secret generic "orders-$1-cert" --from-file="ca.crt=$1.crt" --from-literal=ca.password=of-strimzi
  kube patch secret "orders-$1-cert" -p "{\"metadata\": {$(owned_by $kafka)}}"
}

issue() {
  openssl req -x509 -nodes -newkey rsa:2048 -subj "/CN=$1" -CA "$2.crt" -CAkey "$2.key" -keyout "$1.key" -out "$1.crt" \
    -addext basicConstraints=CA:false \
    -addext subjectAltName=DNS:orders-kafka-bootstrap.kafka.svc,DNS:old.kafka.svc,DNS:orders-nodes-1.orders-kafka-brokers.kafka.svc
}

secrets() {
  create_ca cluster-ca
  create_ca clients-ca
  issue server cluster-ca
  issue cluster-operator cluster-ca
  issue audit clients-ca

  cat server.key server.crt >server.pem
  cat cluster-ca.crt clients-ca.crt >trusted.crt
  kube create secret generic old --from-file=server.pem,trusted.crt
  kube create secret generic orders-cluster-operator-certs --from-file=cluster-operator.crt,cluster-operator.key
  kube create secret generic audit --from-file=user.crt=audit.crt,user.key=audit.key
  kube create secret generic billing --from-literal=password="$PASSWORD"
  for user in $(kube get kafkausers.kafka.strimzi.io -o name); do
    kube patch secret "${user#*/}" -p "{\"metadata\": {$(owned_by "$user")}}"
  done
}

service() {
  kube apply --server-side --force-conflicts --field-manager=strimzi-kafka-operator -f - <<END
{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "$1", $ownership},
 "spec": {"type": "$2", "selector": {"strimzi.io/name": "orders-kafka"}, "ports": $3}}
END
}

reconcile() {
  # A test creates this file for a reconciliation that takes long.
  if [ -e busy ]; then
    return
  fi

  # It fails once the Kafka is deleted, for which Strimzi writes no Service either.
  ownership=$(owned_by $kafka)

  if [ "$(kube get $kafka -o jsonpath='{.metadata.annotations.strimzi\.io/pause-reconciliation}')" = true ]; then
    condition=ReconciliationPaused
  elif service orders-kafka-bootstrap ClusterIP '[{"name": "tcp-scram", "port": 9092}, {"name": "tcp-mtls", "port": 9095}]'; then
    service orders-kafka-external-bootstrap NodePort '[{"name": "tcp-external", "port": 9094}]'
    condition=Ready
  else
    condition=NotReady
  fi
  kube patch $kafka --type=merge -p "{\"status\": {\"conditions\": [{\"type\": \"$condition\", \"status\": \"True\"}]}}"
}

"$1"
