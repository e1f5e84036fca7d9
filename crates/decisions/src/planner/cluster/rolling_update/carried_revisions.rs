//! Decides which pods keep their revision although a new version of the operator renders other defaults. Pure.
//!
//! The new version can't calculate what the former one would render now. So it keeps a revision only if nothing but the
//! operator has changed, and in doubt the node restarts:
//!
//! 1. The status says that the pod needed no restart, and was written for the spec that is compared. After an edit,
//!    that is the spec before it, so that the edit restarts only the nodes that it concerns.
//! 2. The StatefulSet has that revision, and another version has rendered its template.
//! 3. What can change without an edit of the spec is the same in both templates: Secrets, addresses, volumes and roles.
//!
//! The cluster state stores the result. If it's lost, the hash in the template restores it.

use super::pod_templates::{TEMPLATE, annotation};
use crate::model::settings::properties::Properties;
use crate::model::state::observed_state::CarriedRevision;
use crate::model::{Cluster, ValidationFacts, validate};
use crate::planner::cluster::cause::Cause;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::cluster::spec::as_accepted;
use crate::render::{self, labels};
use productionkafka_api::{ConditionType, NodePhase, ProductionKafka, ProductionKafkaStatus};
use serde_json::Value;
use std::collections::BTreeMap;

/// Annotations of a pod that follow from Secrets and from the cluster state.
const MARKS: [&str; 4] = [
    labels::DELEGATION_KEY,
    labels::LISTENER_FILES,
    labels::PRINCIPALS,
    labels::TIERED_STORAGE,
];

/// Settings that follow from the cluster state and from the addresses that Kubernetes assigns.
const NODE_SETTINGS: [&str; 8] = [
    "advertised.listeners",
    "broker.rack",
    "controller.quorum.voters",
    "listener.security.protocol.map",
    "listeners",
    "log.dirs",
    "process.roles",
    "super.users",
];

/// The cluster before an edit that the last status doesn't know yet, if its spec is still stored.
pub fn cluster_before_edit(resource: &ProductionKafka, facts: &ValidationFacts) -> Option<Cluster> {
    let accepted = facts.accepted.as_ref()?;
    let generation = Some(accepted.generation);
    if generation == resource.metadata.generation || generation != compared_generation(resource.status.as_ref()?) {
        return None;
    }

    let mut before = resource.clone();
    before.spec.clone_from(&accepted.spec);
    before.metadata.generation = generation;
    let (lenient, facts) = as_accepted(&before, facts.clone());
    validate(&lenient, &facts).ok()
}

/// The last status, if its nodes were compared with this generation. `is_stored_spec`: the spec is the last accepted one
/// instead of the resource's own.
pub fn comparable_status(
    status: Option<&ProductionKafkaStatus>,
    generation: i64,
    is_stored_spec: bool,
) -> Option<&ProductionKafkaStatus> {
    let status = status?;

    // Version 0.6.0 has applied and stored only the valid parts of a rejected generation.
    let was_rejected = matches!(Cause::of(status), Some(Cause::InvalidSpec | Cause::Waiting));
    (compared_generation(status) == Some(generation) && (is_stored_spec || !was_rejected)).then_some(status)
}

/// `status.observedGeneration` also rises when a spec is rejected, but this condition is written only with the nodes.
fn compared_generation(status: &ProductionKafkaStatus) -> Option<i64> {
    let mut conditions = status.conditions.iter();
    conditions
        .find(|condition| condition.is(ConditionType::Upgradeable))?
        .observed_generation
}

/// The revision with which the node needed no restart, according to the status.
pub fn confirmed_revision<'a>(status: &'a ProductionKafkaStatus, id: i32, pods: &'a [KafkaPod]) -> Option<&'a str> {
    if let Some(node) = status.nodes.iter().find(|node| node.id == id) {
        return if node.pending_reasons.is_empty() {
            node.revision.as_deref()
        } else {
            None
        };
    }

    // A full list has a running broker that needs no restart only if all that it leaves out are such brokers, too.
    let mut brokers = status.nodes.iter().filter(|node| !node.is_controller());
    if status.omits_nodes() && brokers.any(|node| node.phase == NodePhase::Running && node.pending_reasons.is_empty()) {
        pods.iter().find(|pod| pod.node_id == Some(id))?.revision.as_deref()
    } else {
        None
    }
}

/// The StatefulSet of a node, and the ConfigMap with its files.
pub struct NodeObjects<'a> {
    pub set: &'a Value,
    pub config_map: &'a Value,
}

/// Whether [`carried`] can have a result, so that the ConfigMap is worth reading.
pub fn may_be_carried(confirmed: &str, live_set: &Value, wanted_set: &Value) -> bool {
    annotation(live_set, labels::REVISION) == Some(confirmed)
        && (is_same(live_set, wanted_set, labels::TEMPLATE_HASH) || !is_same(live_set, wanted_set, labels::RENDERED_BY))
}

/// What to store so that the node keeps the `confirmed` revision. `None`: it has to restart.
pub fn carried(confirmed: &str, live: &NodeObjects<'_>, wanted: &NodeObjects<'_>) -> Option<CarriedRevision> {
    let hash = annotation(wanted.set, labels::TEMPLATE_HASH)?;
    let is_unchanged = may_be_carried(confirmed, live.set, wanted.set)
        && MARKS.iter().all(|mark| is_same(live.set, wanted.set, mark))
        && image(live.set) == image(wanted.set)
        && claims(live.set) == claims(wanted.set)
        && advertised_listeners(live.set) == advertised_listeners(wanted.set)
        && node_settings(live.config_map) == node_settings(wanted.config_map);

    is_unchanged.then(|| CarriedRevision {
        hash: hash.to_owned(),
        revision: confirmed.to_owned(),
    })
}

/// Name of the ConfigMap with the node's files.
pub fn config_map_of(set: &Value) -> Option<&str> {
    let volume = items(set, "/spec/volumes").find(|volume| has_name(volume, render::CONFIG_VOLUME))?;
    volume.pointer("/configMap/name")?.as_str()
}

fn is_same(live_set: &Value, wanted_set: &Value, name: &str) -> bool {
    annotation(live_set, name) == annotation(wanted_set, name)
}

/// An admission webhook may replace the container's image, so the annotation counts if there is one.
fn image(set: &Value) -> Option<&str> {
    annotation(set, labels::IMAGE).or_else(|| set.pointer(TEMPLATE)?.pointer("/spec/containers/0/image")?.as_str())
}

fn claims(set: &Value) -> Vec<&Value> {
    items(set, "/spec/volumes")
        .filter_map(|volume| volume.pointer("/persistentVolumeClaim/claimName"))
        .collect()
}

fn advertised_listeners(set: &Value) -> Option<&Value> {
    items(set, "/spec/containers/0/env")
        .find(|variable| has_name(variable, render::ADVERTISED_LISTENERS))?
        .get("value")
}

fn node_settings(config_map: &Value) -> BTreeMap<String, String> {
    let files = config_map.get("data");
    let text = files.and_then(|files| files.get(render::SERVER_PROPERTIES)?.as_str());

    Properties::parse(text.unwrap_or_default())
        .entries()
        .filter(|(key, _)| NODE_SETTINGS.contains(&key.as_str()) || key.ends_with(".sasl.enabled.mechanisms"))
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect()
}

/// The items of a list in the pod template.
fn items<'a>(set: &'a Value, path: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    let list = set.pointer(TEMPLATE).and_then(|template| template.pointer(path));
    list.and_then(Value::as_array).into_iter().flatten()
}

fn has_name(item: &Value, name: &str) -> bool {
    item.get("name").and_then(Value::as_str) == Some(name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::NodeVolumes;
    use crate::test_support::objects::{World, demo};
    use productionkafka_api::NodeStatus;
    use serde_json::json;

    fn objects_of_broker(world: &World) -> (Value, Value) {
        let objects = world.children();
        let body = |name: &str| objects.iter().find(|object| object.name == name).unwrap().body.clone();
        let set = body(&world.node(100).names.stateful_set);
        let config_map = body(config_map_of(&set).unwrap());
        (set, config_map)
    }

    /// Whether a pod of the unchanged cluster keeps its revision in this one. `rendered_by` has had other defaults.
    fn keeps_revision(now: &World, rendered_by: &str) -> bool {
        let (mut set, mut config_map) = objects_of_broker(&demo());
        let annotations = &mut set["spec"]["template"]["metadata"]["annotations"];
        annotations[labels::RENDERED_BY] = json!(rendered_by);
        annotations[labels::TEMPLATE_HASH] = json!("former");
        annotations[labels::REVISION] = json!("former");
        let file = &mut config_map["data"][render::SERVER_PROPERTIES];
        *file = json!(format!("{}max.connections=5\n", file.as_str().unwrap()));

        let (wanted_set, wanted_config_map) = objects_of_broker(now);
        let live = NodeObjects {
            set: &set,
            config_map: &config_map,
        };
        let wanted = NodeObjects {
            set: &wanted_set,
            config_map: &wanted_config_map,
        };
        carried("former", &live, &wanted).is_some()
    }

    #[test]
    fn a_revision_is_kept_only_if_nothing_but_the_operator_has_changed() {
        type Change = (&'static str, fn(&mut World));
        let changes: [Change; 6] = [
            ("image", |world| world.cluster.image = "other".into()),
            ("Secret", |world| world.addresses.delegation_key = Some("new".into())),
            ("listener", |world| world.cluster.listeners[0].port = 9200),
            ("rack", |world| world.state.racks.extend([(100, "z".to_owned())])),
            ("voters", |world| world.state.static_voters.extend([0, 1, 2])),
            ("volume", |world| {
                let disks = world.state.disks.remove(&100).map(NodeVolumes::abandoned);
                world.state.disks.insert(100, disks.unwrap());
            }),
        ];

        assert!(keeps_revision(&demo(), "0.0.1"));
        assert!(!keeps_revision(&demo(), labels::OPERATOR_VERSION));
        for (name, change) in changes {
            let mut world = demo();
            change(&mut world);
            assert!(!keeps_revision(&world, "0.0.1"), "{name}");
        }
    }

    #[test]
    fn a_full_status_confirms_the_brokers_that_it_leaves_out_unless_all_listed_ones_wait() {
        let pods = [KafkaPod {
            node_id: Some(100),
            revision: Some("runs".into()),
            ..KafkaPod::default()
        }];
        let status = |count: i32, waiting: i32| {
            let node = |id| NodeStatus {
                id,
                roles: "Broker".into(),
                phase: NodePhase::Running,
                pending_reasons: (id < waiting).then(String::new).into_iter().collect(),
                ..NodeStatus::default()
            };
            ProductionKafkaStatus {
                nodes: (0..count).map(node).collect(),
                ..ProductionKafkaStatus::default()
            }
        };

        assert_eq!(confirmed_revision(&status(100, 99), 100, &pods), Some("runs"));
        assert_eq!(confirmed_revision(&status(100, 100), 100, &pods), None);
        assert_eq!(confirmed_revision(&status(99, 0), 100, &pods), None);
    }
}
