//! Controls of what users may request: by the custom resource definitions, and by how the API server responds.

use super::live_objects::LiveObjects;
use super::verdict::{ControlResult, Verdict, items, name, text, unless};
use crate::planner::users::acl::{bindings, line};
use productionkafka_api::{AclRule, json};
use productionkafka_kafka_client::AclOperation::{All, Alter, AlterConfigs, ClusterAction};
use productionkafka_kafka_client::{AclBinding, AclPermission, AclResourceType};
use serde_json::Value;

/// Collects the paths of fields that could name another namespace. `namespaces` and `namespaceSelector` don't count:
/// they belong to affinity and network policies, which refer to no object.
fn namespace_fields(schema: &Value, path: &str, found: &mut Vec<String>) {
    let properties = schema.get("properties").and_then(Value::as_object);
    for (field, inner) in properties.into_iter().flatten() {
        let path = format!("{path}.{field}");
        if field.to_lowercase().ends_with("namespace") && !WITH_CONSENT.contains(&path.as_str()) {
            found.push(path.clone());
        }
        namespace_fields(inner, &path, found);
    }

    for inner in ["items", "additionalProperties"]
        .into_iter()
        .filter_map(|key| schema.get(key))
    {
        namespace_fields(inner, path, found);
    }
}

pub fn storage_plugin(seen: &LiveObjects) -> ControlResult {
    let Some(plugin) = seen.resource.pointer("/spec/tieredStorage/plugin") else {
        return (Verdict::NotApplicable, "the cluster has no tiered storage".into());
    };

    let image = text(plugin, "/image");
    if !image.is_empty() && !image.contains("@sha256:") {
        return (Verdict::Fail, format!("the brokers run code of {image}, by tag"));
    }

    let mut sources: Vec<String> = items(plugin, "/archives")
        .map(|archive| {
            // The query of an address may be a signature.
            let address = text(archive, "/url").split('?').next().unwrap_or_default();
            format!("{address} with sha512 {}", text(archive, "/sha512"))
        })
        .collect();
    sources.extend((!image.is_empty()).then(|| image.to_owned()));
    (Verdict::Pass, format!("the brokers run code of {}", sources.join(", ")))
}

pub fn nothing_in_other_namespaces(seen: &LiveObjects) -> ControlResult {
    seen.definitions.judge(|definitions| {
        let mut problems = Vec::new();
        for definition in definitions {
            for version in items(definition, "/spec/versions") {
                let schema = version.pointer("/schema/openAPIV3Schema").unwrap_or(&Value::Null);
                namespace_fields(schema, text(definition, "/spec/names/kind"), &mut problems);
            }
        }

        unless(
            &problems,
            format!(
                "{} definitions, whose only fields for a namespace are those of teams",
                definitions.len()
            ),
        )
    })
}

pub fn dangerous_settings_are_rejected(seen: &LiveObjects) -> ControlResult {
    seen.attempts.judge(|attempts| {
        let problems = attempts.iter().filter(|attempt| !attempt.rejected);
        let problems: Vec<String> = problems
            .map(|attempt| format!("the API server accepts {}", attempt.setting))
            .collect();

        unless(
            &problems,
            format!("the API server rejects all of {} dangerous settings", attempts.len()),
        )
    })
}

/// Whether the ACL lets its principal change ACLs or settings of the cluster, or act as a broker.
fn is_administration(acl: &AclBinding) -> bool {
    acl.resource_type == AclResourceType::Cluster
        && acl.permission == AclPermission::Allow
        && matches!(acl.operation, All | Alter | AlterConfigs | ClusterAction)
}

/// What a `KafkaUser` may administer: by its spec, and by other ACLs of its principal.
fn administrative_grants(user: &Value) -> Vec<String> {
    // Each rule is read on its own, so that a field of another version of the operator hides none of the others.
    let mut acls = Vec::new();
    for rule in items(user, "/spec/acls").filter_map(|rule| json::typed::<AclRule>(rule).ok()) {
        acls.extend(bindings::rule_from_spec(&rule).bindings(""));
    }
    let others = items(user, "/status/otherAcls").filter_map(Value::as_str);
    acls.extend(others.filter_map(|text| line::read(text, "")));

    let mut grants: Vec<String> = acls
        .into_iter()
        .filter(is_administration)
        .map(|acl| format!("KafkaUser {} has {:?} on the cluster", name(user), acl.operation))
        .collect();
    grants.dedup();
    grants
}

pub fn administration_of_kafka(seen: &LiveObjects) -> ControlResult {
    seen.users.judge(|users| {
        let of_cluster = users
            .iter()
            .filter(|user| text(user, "/spec/cluster") == name(&seen.resource));
        let problems: Vec<String> = of_cluster.flat_map(administrative_grants).collect();

        let prunes = seen.resource.pointer("/spec/security/authorization/prune") == Some(&Value::Bool(true));
        if problems.is_empty() && !prunes {
            let why = "no KafkaUser may; ACLs of others stay in Kafka, since security.authorization.prune is off";
            return (Verdict::NotChecked, why.into());
        }

        unless(
            &problems,
            "no KafkaUser may, and ACLs that no KafkaUser lists are removed".into(),
        )
    })
}

/// What a `KafkaMirror` has opted out of.
fn weaknesses(mirror: &Value) -> impl Iterator<Item = String> {
    let all = [
        ("/spec/source/tls", "Disabled", "connects without TLS"),
        ("/spec/source/authentication/type", "None", "doesn't log in"),
    ];
    let found = all.into_iter().filter(|(field, weak, _)| text(mirror, field) == *weak);
    found.map(|(_, _, what)| format!("KafkaMirror {} {what}", name(mirror)))
}

pub fn sources_of_mirrors(seen: &LiveObjects) -> ControlResult {
    seen.mirrors.judge(|mirrors| {
        let of_cluster = mirrors
            .iter()
            .filter(|mirror| text(mirror, "/spec/cluster") == name(&seen.resource));
        let problems: Vec<String> = of_cluster.flat_map(weaknesses).collect();

        unless(
            &problems,
            "no KafkaMirror of this cluster does without TLS or a login".into(),
        )
    })
}

/// These fields have an effect only if both namespaces name each other.
const WITH_CONSENT: [&str; 3] = [
    "ProductionKafka.spec.teams.namespace",
    "KafkaTopic.spec.clusterNamespace",
    "KafkaUser.spec.clusterNamespace",
];
