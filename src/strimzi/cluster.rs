//! Converts a `Kafka` with its `KafkaNodePool`s.

use super::fields::{Source, as_number, merged};
use super::output::{CopiedKey, Draft, SecretCopy, Weight};
use super::replication::Replication;
use super::selectors::Renamed;
use super::topics_and_users::{ClusterDefaults, QUOTAS, keep_record_times, topic_name};
use super::{listeners, pods};
use serde_json::{Value, json};

const CONFIG: &str = "/spec/kafka/config";

/// `members`: its topics and users.
pub fn convert(kafka: &mut Source, pools: &mut [Source], name: &str, members: &[&Source]) -> (Draft, ClusterDefaults) {
    let topics = members
        .iter()
        .filter(|member| member.kind == "KafkaTopic")
        .map(|member| topic_name(member));
    let topics: Vec<String> = topics.filter(|name| !name.starts_with("__")).collect();

    keep_record_times(kafka, &format!("{CONFIG}/log.message.timestamp.type"));

    let old = kafka.name.clone();
    let pools = node_pools(kafka, pools, Renamed { old: &old, new: name });
    let brokers = pools.iter().filter(|pool| {
        pool.get("roles")
            .and_then(Value::as_array)
            .is_some_and(|roles| roles.contains(&json!("Broker")))
    });
    let broker_count = brokers
        .filter_map(|pool| pool.get("replicas")?.as_i64())
        .fold(0, i64::saturating_add);
    let replication = Replication::of(kafka, broker_count);
    let default_partitions = as_number(kafka.get(&format!("{CONFIG}/num.partitions"))).unwrap_or(1);

    let creation = format!("{CONFIG}/auto.create.topics.enable");
    if kafka.text(&creation).as_deref() != Some("false") {
        kafka.note(
            Weight::Breaks,
            &creation,
            format!(
                "applications can't create a topic by writing to it any more: write a KafkaTopic for each new one. \
                 The mirror copies all existing topics, and `topics {name}` then lists them. These have a KafkaTopic: \
                 [{}]",
                topics.join(", ")
            ),
        );
    }

    note_defaults(kafka);

    let listeners = listeners::convert(kafka);
    let has_certificates = listeners
        .iter()
        .any(|listener| listener.pointer("/authentication/type") == Some(&json!("Mtls")));
    let ca = has_certificates.then(|| clients_ca(kafka, name));

    let version = pods::version(kafka, "/spec/kafka/version");
    let authorization = authorization(kafka, members);
    let quotas = if kafka.take_if_equals("/spec/kafka/quotas/type", "kafka") {
        kafka.take_fields("/spec/kafka/quotas", &QUOTAS)
    } else {
        Value::Null
    };

    let spec = json!({
        "version": version,
        "nodePools": pools,
        "highAvailability": merged(replication.high_availability(), rack(kafka)),
        "maintenance": replication.maintenance(),
        "listeners": listeners,
        "security": {
            "authorization": authorization,
            "tls": {"clientsAuthority": {"secretName": ca.as_ref().map(|ca| &ca.name)}},
        },
        "defaultUserQuotas": quotas,
        "tuning": {"config": kafka.settings(CONFIG)},
    });
    let draft = Draft {
        secrets: Vec::from_iter(ca),
        ..Draft::new("ProductionKafka", name, spec)
    };
    let defaults = ClusterDefaults {
        replication,
        partitions: default_partitions,
    };
    (draft, defaults)
}

fn node_pools(kafka: &mut Source, pools: &mut [Source], cluster: Renamed<'_>) -> Vec<Value> {
    if pools.is_empty() && kafka.has("/spec/zookeeper") {
        let both = [
            ["/spec/zookeeper", "controllers", "Controller"],
            ["/spec/kafka", "brokers", "Broker"],
        ];
        return both
            .map(|[path, name, role]| merged(json!({"name": name, "roles": [role]}), pool(kafka, path, cluster)))
            .into();
    }

    if pools.is_empty() {
        kafka.note(
            Weight::Breaks,
            "/spec",
            "the input has no KafkaNodePool of this cluster: add them",
        );
    }

    for field in [
        "resources",
        "jvmOptions",
        "template/pod",
        "template/kafkaContainer",
        "template/persistentVolumeClaim",
    ] {
        let value = kafka.take(&format!("/spec/kafka/{field}"));
        for pool in pools.iter_mut() {
            pool.inherit(&format!("/spec/{field}"), &value);
        }
    }

    let converted = pools.iter_mut().map(|source| {
        let roles: Vec<_> = source
            .items("/spec/roles")
            .iter()
            .filter_map(|role| source.choice(role, &[["controller", "Controller"], ["broker", "Broker"]]))
            .collect();
        let name = pool_name(source);
        merged(json!({"name": name, "roles": roles}), pool(source, "/spec", cluster))
    });
    let converted: Vec<Value> = converted.collect();

    if converted.iter().any(|pool| pool.get("resources").is_none()) {
        kafka.note(
            Weight::Breaks,
            "/spec",
            "a pool without resources gets this operator's default memory limit: set resources to what the old pods \
             use (docs/cluster.md)",
        );
    }
    converted
}

fn pool_name(source: &mut Source) -> String {
    let name = short_pool_name(&source.name).to_owned();
    if name != source.name {
        source.note(
            Weight::Information,
            "/metadata/name",
            format!("can have 20 characters, so the pool is called {name}"),
        );
    }
    name
}

/// Pools usually differ at the end of their names.
pub fn short_pool_name(name: &str) -> &str {
    let suffixes = name.match_indices('-').filter_map(|(index, _)| name.get(index + 1..));
    let mut candidates = std::iter::once(name).chain(suffixes);
    candidates
        .find(|short| short.len() <= 20 && short.starts_with(char::is_alphabetic))
        .unwrap_or(name)
}

fn pool(source: &mut Source, path: &str, cluster: Renamed<'_>) -> Value {
    let storage = format!("{path}/storage");
    let volumes = if source.take_if_equals(&format!("{storage}/type"), "jbod") {
        source.items(&format!("{storage}/volumes"))
    } else {
        vec![storage]
    };
    if let Some(first) = volumes.first() {
        source.take_if_equals(&format!("{first}/kraftMetadata"), "shared");
    }
    let volumes: Vec<Value> = volumes.iter().map(|path| volume(source, path)).collect();

    let claims = source.take_fields(
        &format!("{path}/template/persistentVolumeClaim/metadata"),
        &["labels", "annotations"],
    );
    let own = json!({
        "replicas": source.take(&format!("{path}/replicas")),
        "storage": {"volumes": volumes, "persistentVolumeClaims": claims},
    });
    merged(own, pods::settings(source, path, Some(cluster)))
}

fn volume(source: &mut Source, path: &str) -> Value {
    let at = |field: &str| format!("{path}/{field}");
    // The position in the list takes the place of the id.
    source.take(&at("id"));
    source.take_if_equals(&at("deleteClaim"), "false");

    if source.take_if_equals(&at("type"), "ephemeral") {
        let size = source.text(&at("sizeLimit")).unwrap_or_else(|| "10Gi".into());
        source.note(
            Weight::Lost,
            path,
            format!("there is no ephemeral storage, so each node gets a PVC of {size}: check that size"),
        );
        return json!({"size": size});
    }

    source.take_if_equals(&at("type"), "persistent-claim");
    json!({"size": source.take(&at("size")), "storageClassName": source.take(&at("class"))})
}

/// Notes where Strimzi did something else although no field says so.
fn note_defaults(kafka: &mut Source) {
    let everyone = format!("{CONFIG}/allow.everyone.if.no.acl.found");
    if kafka.take_if_equals(&everyone, "true") {
        kafka.note(
            Weight::Breaks,
            &everyone,
            "a topic or group without ACLs is closed here: give each KafkaUser the roles that it needs (docs/users.md)",
        );
    }

    if !kafka.has(&format!("{CONFIG}/max.connections.per.ip")) {
        kafka.note(
            Weight::Information,
            CONFIG,
            "each broker accepts 10,000 connections, 1,000 from one address, and 200 new ones a second: raise \
             max.connections, max.connections.per.ip or max.connection.creation.rate if that is too few",
        );
    }
}

fn rack(kafka: &mut Source) -> Value {
    kafka.take_if_equals("/spec/kafka/rack/type", "topology-label");
    json!({"rack": kafka.take_fields("/spec/kafka/rack", &["topologyKey"])})
}

fn authorization(kafka: &mut Source, members: &[&Source]) -> Value {
    let path = "/spec/kafka/authorization";
    if !kafka.has(path) {
        kafka.note(
            Weight::Breaks,
            path,
            "the old cluster allows everything, and the new one nothing without an ACL: give each KafkaUser the \
             roles that its application needs (docs/users.md)",
        );
    }
    kafka.take_if_equals(&format!("{path}/type"), "simple");

    // Here, the name of a certificate's user is its common name alone. That must not make another user a super user.
    let principal = |old: &Value| {
        let old = old
            .as_str()
            .filter(|name| *name != "ANONYMOUS" && !name.contains(','))?;
        let name = old.strip_prefix("CN=").unwrap_or(old);
        let user = members
            .iter()
            .find(|member| member.kind == "KafkaUser" && member.name == name);
        let has_certificate = user.map(|user| {
            matches!(
                user.get("/spec/authentication/type").as_str(),
                Some("tls" | "tls-external")
            )
        });

        let is_common_name = name != old;
        let is_same_user = has_certificate.is_none_or(|has_certificate| has_certificate == is_common_name);
        is_same_user.then(|| format!("User:{name}"))
    };

    let mut super_users = Vec::new();
    for item in kafka.items(&format!("{path}/superUsers")) {
        super_users.extend(kafka.convert(&item, principal));
        kafka.leave_out(
            Weight::Breaks,
            &item,
            "is no super user any more, because others could have its name here: give it ACLs, or add \
             User:COMMON-NAME to security.authorization.superUsers",
        );
    }
    json!({"superUsers": super_users})
}

fn clients_ca(kafka: &mut Source, name: &str) -> SecretCopy {
    let old = format!("{}-clients-ca", kafka.name);
    let name = format!("{name}-imported-clients-ca");
    kafka.note(
        Weight::Information,
        "/spec/clientsCa",
        format!(
            "users' certificates stay valid, but nobody renews the CA in Secret {name}: replace it before it expires \
             (docs/certificates.md)"
        ),
    );

    SecretCopy {
        name,
        annotations: json!({}),
        keys: vec![
            CopiedKey::new("tls.crt", format!("{old}-cert"), "ca.crt"),
            CopiedKey::new("tls.key", old, "ca.key"),
        ],
    }
}
