//! The condition `Secure`. It covers the controls of the command `verify` that the operator can check by itself, from
//! the objects that it writes (it reverts changes by others) and from the resource. The command also checks those that
//! need more permissions or other objects.

use super::exceptions;
use super::verdict::Verdict;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::security_controls::live_objects::LiveObjects;
use crate::planner::security_controls::{self, OF_OBJECTS, OF_RESOURCE, Outcome};
use crate::render::{DesiredObject, ObjectKind};
use productionkafka_api::conditions::bounded;
use productionkafka_api::{DELETION_PROTECTION, ProductionKafkaStatus};
use serde_json::json;

/// Controls that a cluster's rendered objects violate.
pub fn of_objects(children: &[&DesiredObject]) -> Vec<Outcome> {
    let of_kind = |kind: ObjectKind| children.iter().filter(move |child| child.kind == kind);
    let files = of_kind(ObjectKind::ConfigMap).map(|map| {
        let data = map.body.get("data").cloned().unwrap_or_default();
        (map.name.clone(), serde_json::from_value(data).unwrap_or_default())
    });
    let seen = LiveObjects {
        pods: of_kind(ObjectKind::StatefulSet)
            .map(|set| security_controls::of_workload(&format!("{}-0", set.name), &set.body))
            .collect(),
        policies: of_kind(ObjectKind::NetworkPolicy)
            .map(|policy| policy.body.clone())
            .collect(),
        files: files.collect(),
        ..LiveObjects::default()
    };

    security_controls::failing(&seen, &OF_OBJECTS)
}

/// Controls that no default can pass, because they need a digest, several zones, a decision about deletions or evidence
/// of encryption. They fail in `verify`, but don't make the condition false.
const ADVICE: [u8; 4] = [8, 11, 21, 43];

/// Reason while Kafka has SCRAM users with names that are reserved for the operator or for nodes.
const RESERVED_USERS: &str = "ReservedUsers";

/// Determines `Secure`, also from the other conditions of the same status.
pub fn secure(input: &ClusterInput, status: &ProductionKafkaStatus) -> Verdict {
    let cluster = &input.cluster;
    let impostors = input.snapshot.users.as_ref().and_then(|users| users.impostors.as_ref());
    let mut last = input.status().into_iter().flat_map(|status| &status.conditions);
    if impostors.is_none()
        && let Some(last) = last.find(|condition| condition.reason == RESERVED_USERS)
    {
        // It holds until this process has read the users from Kafka.
        return Verdict::no(RESERVED_USERS, &last.message);
    }
    if let Some(impostors) = impostors.filter(|names| !names.is_empty()) {
        let message = format!(
            "Kafka has SCRAM users with names of its nodes or of the operator, who may do everything: {}; delete them \
             with kafka-configs.sh, and find out who created them",
            impostors.join("; ")
        );
        return Verdict::no(RESERVED_USERS, bounded(&message));
    }

    let checks = input.snapshot.certificates.checks.as_ref();
    if checks.is_some_and(|checks| checks.are_stacked) {
        let message = "the cluster CA and the clients CA share a key, or one has signed the other, so a user's \
                       certificate can pass for a node's, which may do everything; replace the clients CA by one that \
                       the cluster CA hasn't signed (docs/certificates.md)";
        return Verdict::no("StackedCertificateAuthorities", message.to_owned());
    }

    if !status.exceptions.is_empty() {
        return Verdict::no("SecurityExceptions", bounded(&exceptions::message(&status.exceptions)));
    }

    let finalizers: &[&str] = if input.snapshot.finalizer_failed {
        &[]
    } else {
        &[DELETION_PROTECTION]
    };
    let resource = json!({
        "metadata": {"finalizers": finalizers},
        "spec": {
            "highAvailability": {
                "replicationFactor": cluster.replication_factor, "minInSyncReplicas": cluster.min_in_sync_replicas,
            },
            "maintenance": {"deletionProtection": input.resource.spec.maintenance.deletion_protection},
        },
        "status": {"conditions": status.conditions, "nodes": status.nodes},
    });
    let seen = LiveObjects {
        resource,
        ..LiveObjects::default()
    };

    let mut failing = security_controls::failing(&seen, &OF_RESOURCE);
    failing.extend_from_slice(&input.snapshot.failed_controls);
    failing.sort_by_key(|control| control.id);

    let (advised, failing): (Vec<Outcome>, Vec<Outcome>) =
        failing.into_iter().partition(|control| ADVICE.contains(&control.id));
    let known = OF_OBJECTS.len() + OF_RESOURCE.len() - ADVICE.len();
    let command = input.command("verify", "");

    if !failing.is_empty() {
        let message = format!(
            "{} of {known} security controls fail: {}; {command} says why and what to do",
            failing.len(),
            titles(&failing)
        );
        return Verdict::no("ControlsFail", bounded(&message));
    }

    let passed = format!("{known} security controls pass; {command} checks the others, too");
    if advised.is_empty() {
        return Verdict::yes("ControlsPass", passed);
    }
    Verdict::yes(
        "ControlsPass",
        bounded(&format!("{passed}, and has advice on {}", titles(&advised))),
    )
}

fn titles(controls: &[Outcome]) -> String {
    let titles = controls
        .iter()
        .map(|control| format!("{} ({})", control.id, control.title));
    titles.collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::objects::demo;

    fn ids(children: &[DesiredObject]) -> Vec<u8> {
        let all: Vec<&DesiredObject> = children.iter().collect();
        of_objects(&all).iter().map(|control| control.id).collect()
    }

    #[test]
    fn rendered_objects_violate_no_control_except_for_images_by_tag() {
        let mut children = demo().children();
        assert_eq!(ids(&children), [8]);

        for set in children
            .iter_mut()
            .filter(|child| child.kind == ObjectKind::StatefulSet)
        {
            for list in ["containers", "initContainers"] {
                let pointer = format!("/spec/template/spec/{list}");
                for container in set.body.pointer_mut(&pointer).unwrap().as_array_mut().unwrap() {
                    container["image"] = json!(format!("registry.example/kafka@sha256:{}", "0".repeat(64)));
                }
            }
        }
        assert_eq!(ids(&children), Vec::<u8>::new());

        children.retain(|child| child.kind != ObjectKind::NetworkPolicy);
        assert_eq!(ids(&children), [42]);
    }
}
