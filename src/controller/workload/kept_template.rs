//! What still changes in a StatefulSet that keeps its pod template, because the spec or the new pod is rejected:
//! whether its pods run, their credentials, and the Secrets that they must not have.

use super::objects::{live_set, set_key};
use super::secrets::{Secrets, is_of_ca};
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply;
use kube::core::DynamicObject;
use productionkafka_decisions::render::labels;
use productionkafka_decisions::render::pods::workload::Group;
use productionkafka_decisions::render::workers::mirror_maker::logins_secret;
use serde_json::{Value, json};
use std::collections::BTreeSet;

#[derive(Clone, Copy, Default)]
pub struct Changes<'a> {
    /// Passes only if it stops the pods, or starts them again.
    pub replicas: Option<i32>,
    /// Restarts the pods.
    pub credentials: Option<&'a str>,
}

/// Reads the Secrets that the spec names. One that has become privileged, for example as the CA of a cluster, makes the
/// spec invalid, and is taken away from the pods that mount it.
pub async fn read_secrets(
    context: &Context,
    group: &Group,
    names: BTreeSet<&String>,
    secrets: &mut Secrets,
) -> Result<(), ReconcileError> {
    secrets.refresh(context, group, names).await?;
    if secrets.facts.own_secrets.is_empty() {
        return Ok(());
    }
    keep_template(context, group, None, secrets).await
}

/// For a spec that is invalid. Does nothing if the workload has no StatefulSet.
pub async fn keep_template(
    context: &Context,
    group: &Group,
    replicas: Option<i32>,
    secrets: &Secrets,
) -> Result<(), ReconcileError> {
    let Some(live) = live_set(context, group).await? else {
        return Ok(());
    };

    let changes = Changes {
        replicas,
        ..Changes::default()
    };
    change(context, group, &live, changes, secrets).await
}

/// Writes only if something differs.
pub async fn change(
    context: &Context,
    group: &Group,
    live: &DynamicObject,
    changes: Changes<'_>,
    secrets: &Secrets,
) -> Result<(), ReconcileError> {
    let Some(old) = live.data.get("spec") else {
        return Ok(());
    };

    let mut spec = old.clone();
    if let (Some(wanted), Some(spec)) = (changes.replicas, spec.as_object_mut()) {
        spec.insert("replicas".into(), kept_replicas(live, wanted).into());
    }
    let annotations = spec.pointer_mut("/template/metadata/annotations");
    if let (Some(credentials), Some(Value::Object(annotations))) = (changes.credentials, annotations) {
        annotations.insert(labels::CERTIFICATE.into(), credentials.into());
    }

    // A spec may not name these, but the pods need the keys that the operator mounts.
    let own = [
        group.tls_secret(),
        group.client_secret(),
        group.settings_secret(),
        logins_secret(group),
    ];
    let is_privileged = |name: &str| {
        let is_foreign = own.iter().all(|own| own != name);
        is_foreign && (secrets.facts.own_secrets.contains(name) || is_of_ca(context, group, name))
    };
    withhold(&mut spec, &format!("{}-withheld", group.name), &is_privileged);

    if spec == *old {
        return Ok(());
    }
    apply::correct(context, &set_key(group), live, json!({"spec": spec})).await
}

/// The number of pods while a spec that asks for `wanted` is rejected.
pub fn kept_replicas(live: &DynamicObject, wanted: i32) -> i32 {
    let running = live.data.pointer("/spec/replicas").and_then(Value::as_i64);
    match running.and_then(|running| i32::try_from(running).ok()) {
        Some(running @ 1..) if wanted > 0 => running,
        _ => wanted,
    }
}

/// Points each volume and variable with a privileged Secret to an optional one that doesn't exist. The directory has to
/// stay, because a worker doesn't start without that of its config provider.
fn withhold(part: &mut Value, absent: &str, is_privileged: &dyn Fn(&str) -> bool) {
    for (source, field) in [("secret", "secretName"), ("secretKeyRef", "name")] {
        if let Some(Value::Object(source)) = part.get_mut(source)
            && source.get(field).and_then(Value::as_str).is_some_and(is_privileged)
        {
            source.insert(field.into(), absent.into());
            source.insert("optional".into(), true.into());
        }
    }

    let children: Vec<&mut Value> = match part {
        Value::Object(fields) => fields.values_mut().collect(),
        Value::Array(items) => items.iter_mut().collect(),
        _ => Vec::new(),
    };
    for child in children {
        withhold(child, absent, is_privileged);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_privileged_secret_leaves_volumes_and_variables() {
        let pod = |volume: Value, variable: Value| {
            json!({
                "volumes": [{"name": "a", "secret": volume}, {"name": "b", "secret": {"secretName": "db"}}],
                "initContainers": [{"env": [{"name": "KEY", "valueFrom": {"secretKeyRef": variable}}]}],
            })
        };
        let mut mounting = pod(json!({"secretName": "ca"}), json!({"name": "ca", "key": "tls.key"}));

        withhold(&mut mounting, "none", &|name| name == "ca");

        let expected = pod(
            json!({"secretName": "none", "optional": true}),
            json!({"name": "none", "key": "tls.key", "optional": true}),
        );
        assert_eq!(mounting, expected);
    }
}
