//! A Kafka that this operator doesn't manage, with the resources, Secrets and Service that Strimzi would have. Strimzi itself
//! doesn't run.

use crate::harness::Context;
use crate::harness::client_pod::{BIN, Client};
use crate::harness::plugin::Plugin;
use anyhow::Result;
use local_cluster::paths;
use serde_json::{Value, json};

pub const NAMESPACE: &str = "kafka";
pub const KINDS: [&str; 4] = ["Kafka", "KafkaNodePool", "KafkaTopic", "KafkaUser"];
/// Shorter than this operator allows for a new password.
pub const PASSWORD: &str = "twelve-signs";
const MIRROR: &str = "orders-productionkafka-mirror";
const LOCAL: &str = "--bootstrap-server localhost:9094";

const SECRETS: &str = r#"set -e
new="openssl req -x509 -nodes -newkey rsa:2048 -sha512 -days 365"
secret="kubectl -n kafka create secret generic"
for ca in cluster-ca clients-ca; do
  $new -subj "/O=io.strimzi/CN=$ca v0" -keyout $ca.key -out $ca.crt -addext basicConstraints=critical,CA:true,pathlen:0 -addext keyUsage=keyCertSign,cRLSign
  $secret orders-$ca --from-file=ca.key=$ca.key
  $secret orders-$ca-cert --from-file=ca.crt=$ca.crt
done
leaf() {
  $new -subj /CN=$1 -CA $2.crt -CAkey $2.key -keyout $1.key -out $1.crt -addext basicConstraints=CA:false $3
  cat $1.key $1.crt > $1.pem
}
leaf server cluster-ca "-addext subjectAltName=DNS:orders-kafka-bootstrap.kafka.svc"
leaf audit clients-ca
$secret billing --from-literal=password=$PASSWORD
$secret old --from-file=server.pem,audit.pem,clients-ca.crt,cluster-ca.crt --from-file="$FILES/server.properties"
kubectl -n kafka apply -f "$FILES/running.yaml"
own() {
  owner=$(kubectl -n kafka get $2 -o jsonpath='"kind": "{.kind}", "name": "{.metadata.name}", "uid": "{.metadata.uid}"')
  kubectl -n kafka patch secret $1 -p "{\"metadata\": {\"ownerReferences\": [{\"apiVersion\": \"kafka.strimzi.io/v1\", $owner}]}}"
}
own billing kafkausers.kafka.strimzi.io/billing
own orders-cluster-ca-cert kafkas.kafka.strimzi.io/orders"#;

pub fn definition(kind: &str) -> String {
    format!("{}s.kafka.strimzi.io", kind.to_lowercase())
}

/// Creates CRDs with Strimzi's names that accept any content.
pub fn define_kinds(context: &Context) -> Result<()> {
    for kind in KINDS {
        let version = json!({"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}});
        let spec = json!({"group": "kafka.strimzi.io", "scope": "Namespaced", "names": {"kind": kind, "plural": kind.to_lowercase() + "s"}, "versions": [version]});
        context.apply(&json!({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": definition(kind)}, "spec": spec}).to_string())?;
    }
    context
        .kubectl(&["wait", "--for=condition=Established", "crd", "--all"])
        .map(drop)
}

pub fn start<'a>(plugin: &Plugin<'a>) -> Result<Client<'a>> {
    let context = plugin.context;
    define_kinds(context)?;
    plugin.sh(&format!(
        "PASSWORD={PASSWORD} FILES='{}/e2e/strimzi'; {SECRETS}",
        paths::repository().display()
    ))?;
    let pod = Client::start(context, NAMESPACE, "old", &["old"])?;
    context.kubectl(&[
        "-n",
        NAMESPACE,
        "expose",
        "pod",
        "old",
        "--name=orders-kafka-bootstrap",
        "--port=9092,9095",
    ])?;
    pod.run(150, &format!(
        "set -e; cd {BIN}; settings=/secrets/old/server.properties
        ./kafka-storage.sh format -t b2xkLWNsdXN0ZXItaWQtMQ -c $settings --add-scram 'SCRAM-SHA-512=[name=billing,password={PASSWORD}]'
        KAFKA_HEAP_OPTS=-Xmx256m ./kafka-server-start.sh $settings > /tmp/server.log 2>&1 < /dev/null &
        ./kafka-topics.sh {LOCAL} --create --topic payments --partitions 3 --config retention.ms=86400000"
    ))?;
    Ok(pod)
}

/// Does what Strimzi does for the mirror's KafkaUser. It gets exactly the ACLs of that resource.
pub fn create_user(context: &Context, pod: &Client<'_>) -> Result<()> {
    let user = context.kubectl_json(&["-n", NAMESPACE, "get", &definition("KafkaUser"), MIRROR])?;
    let list = |value: Option<&Value>| value.and_then(Value::as_array).cloned().unwrap_or_default();
    for acl in list(user.pointer("/spec/authorization/acls")) {
        let [kind, name] = ["/resource/type", "/resource/name"].map(|path| acl.pointer(path).unwrap_or_default());
        let operations: String = list(acl.get("operations"))
            .iter()
            .map(|operation| format!(" --operation {operation}"))
            .collect();
        pod.run(
            60,
            &format!("{BIN}/kafka-acls.sh {LOCAL} --add --allow-principal User:{MIRROR} --{kind} {name}{operations}"),
        )?;
    }
    pod.run(60, &format!("{BIN}/kafka-configs.sh {LOCAL} --alter --user {MIRROR} --add-config 'SCRAM-SHA-512=[password=of-the-mirror]'"))?;
    context
        .kubectl(&[
            "-n",
            NAMESPACE,
            "create",
            "secret",
            "generic",
            MIRROR,
            "--from-literal=password=of-the-mirror",
        ])
        .map(drop)
}
