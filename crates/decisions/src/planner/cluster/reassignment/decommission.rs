//! Decides whether the nodes that the cluster state lists in `drained` are removed. That can't be undone, so Kafka is
//! asked again: a broker that was empty earlier may have a replica by now.
//!
//! Kafka only changes the configuration of a broker that is registered, and a running broker registers again. So the
//! pod is deleted first, then the broker's configuration, then its registration. Its volumes are deleted last, if the
//! pool had `storage.reclaim: Delete`.

use crate::model::NodeNames;
use crate::planner::cluster::action::{Action, BUSY_INTERVAL, Plan};
use crate::planner::cluster::cause::Cause;
use crate::planner::cluster::disks::volume_reclaim;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::objects::{ObjectReads, Undecided, WatchedObjects};
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::cluster::state::state_change::StateChange;
use crate::render::ObjectKind;
use kube::ResourceExt;
use kube::core::DynamicObject;
use std::collections::BTreeSet;

const STARTS_OVER: &str = "Kafka has never started, so all nodes are created again as the resource describes them now";

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let drained = &input.state.drained;
    plan.report.decommission = None;
    if !drained.is_empty() && input.state.has_never_started() {
        plan.report.decommission = Some(Cause::NodesLeaving.with(STARTS_OVER));
        return plan.push(Action::RemoveNodes(drained.clone()));
    }
    if drained.is_empty() || input.partitions().is_none() {
        return;
    }

    let Some(kafka) = plan.read_kafka(input) else {
        plan.report.decommission = Some(Cause::NodesLeaving.with(input.live.kafka_problem()));
        return plan.again_in(BUSY_INTERVAL);
    };

    // A removal can't be undone, and a broker that was empty earlier may have a replica by now.
    let has_replicas = |id: &i32| kafka.partitions.iter().any(|partition| partition.replicas.contains(id));
    let refilled: BTreeSet<i32> = drained.iter().copied().filter(has_replicas).collect();
    if refilled.is_empty() {
        plan.push(Action::RemoveNodes(drained.clone()));
    } else {
        plan.save(StateChange::BrokersRefilled(refilled));
    }
}

/// The next step of the removal of a node or a volume.
#[derive(Debug, PartialEq)]
pub enum RemovalAction {
    Delete(Vec<Deletion>),
    Wait,
    UnregisterBroker,
    Finish,
}

#[derive(Debug, PartialEq)]
pub struct Deletion {
    pub kind: ObjectKind,
    pub name: String,
    pub uid: String,
}

/// The objects of a node that aren't pruned, without its volumes.
pub(crate) fn objects_of(names: &NodeNames) -> [(ObjectKind, &str); 3] {
    [
        (ObjectKind::StatefulSet, &names.stateful_set),
        (ObjectKind::Secret, &names.tls_secret),
        (ObjectKind::Secret, &names.server_tls_secret),
    ]
}

pub fn plan_removal(
    input: &ClusterInput,
    id: i32,
    watched: &WatchedObjects,
    live: &ObjectReads,
) -> Result<RemovalAction, Undecided> {
    let starts_over = input.state.has_never_started();
    let kafka = input.live.kafka.as_ref();
    let Some(pool) = input.state.pool_of(id) else {
        return Ok(RemovalAction::Wait);
    };
    if kafka.is_none() && !starts_over {
        return Ok(RemovalAction::Wait);
    }

    let names = input.cluster.names.node(pool, id);
    let [set, secrets @ ..] = objects_of(&names);
    let is_owned = |live: &DynamicObject| {
        live.owner_references()
            .iter()
            .any(|owner| owner.uid == input.cluster.uid)
    };
    let action = deletion_action([set], is_owned, live)?;
    if action != RemovalAction::Finish {
        return Ok(action);
    }

    // A running broker would register again, so its pod must be gone first.
    if input.snapshot.pods.iter().any(|pod| pod.name == names.pod) || live.has_pod(&names.pod)? {
        return Ok(RemovalAction::Wait);
    }

    // A former broker that still runs would register with the new controllers.
    let is_former = |pod: &KafkaPod| pod.node_id.is_some_and(|id| input.state.drained.contains(&id));
    if starts_over && input.snapshot.pods.iter().any(is_former) {
        return Ok(RemovalAction::Wait);
    }

    let action = match kafka.and_then(|kafka| kafka.brokers.get(&id)) {
        Some(broker) if broker.fenced => RemovalAction::UnregisterBroker,
        Some(_) => RemovalAction::Wait,
        None => deletion_action(secrets, is_owned, live)?,
    };
    if action != RemovalAction::Finish {
        return Ok(action);
    }

    // Kafka hasn't confirmed that these volumes are empty, and somebody may have restored one.
    let claims = if starts_over {
        Vec::new()
    } else {
        volume_reclaim::of_removed(input, id, &names)
    };
    match plan_volume_deletion(input, id, &claims, live)? {
        // The node would count as an existing one, and be decommissioned again.
        RemovalAction::Finish if watched.has(ObjectKind::StatefulSet, &names.stateful_set) => Ok(RemovalAction::Wait),
        action => Ok(action),
    }
}

/// Checks the live PVCs, because somebody may have just changed their annotation.
pub fn plan_volume_deletion(
    input: &ClusterInput,
    node: i32,
    claims: &[String],
    live: &ObjectReads,
) -> Result<RemovalAction, Undecided> {
    if !input.snapshot.volumes.may_delete {
        return Ok(RemovalAction::Finish);
    }

    let claims = claims
        .iter()
        .map(|name| (ObjectKind::PersistentVolumeClaim, name.as_str()));
    deletion_action(claims, |claim| volume_reclaim::may_reclaim(claim, node), live)
}

/// Finishes once no object is left that `may_delete` accepts.
fn deletion_action<'a>(
    objects: impl IntoIterator<Item = (ObjectKind, &'a str)>,
    may_delete: impl Fn(&DynamicObject) -> bool,
    live: &ObjectReads,
) -> Result<RemovalAction, Undecided> {
    let mut deletions = Vec::new();
    let mut otherwise = RemovalAction::Finish;
    for (kind, name) in objects {
        match live.get(kind, name)?.filter(|object| may_delete(object)) {
            Some(object) if object.metadata.deletion_timestamp.is_some() => otherwise = RemovalAction::Wait,
            Some(object) => deletions.push(Deletion {
                kind,
                name: name.to_owned(),
                uid: object.uid().unwrap_or_default(),
            }),
            None => {}
        }
    }

    Ok(if deletions.is_empty() {
        otherwise
    } else {
        RemovalAction::Delete(deletions)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::rolling_update::{Broker, unseen};
    use crate::render::labels;
    use crate::test_support::objects::identity_of;
    use crate::test_support::resource::valid_cluster;
    use crate::test_support::snapshot::input_of;
    use serde_json::json;

    /// The next step for broker 102, of which only these things are left.
    fn next(left: &[&str]) -> String {
        let mut cluster = valid_cluster();
        let now = jiff::Timestamp::UNIX_EPOCH;
        cluster.pools[1].reclaim = productionkafka_api::Reclaim::Delete;
        let resource = json!({"metadata": {}, "spec": {"version": "4.3.1", "nodePools": [], "listeners": []}});
        let resource = serde_json::from_value(resource).unwrap();
        let mut state = identity_of(&cluster);
        state.bootstrapped = true;
        let mut input = input_of(resource, cluster.into(), state, now);

        let mut kafka = unseen(&[], None, now);
        if left.contains(&"registration") {
            let fenced = !left.contains(&"unfenced");
            kafka.brokers.insert(102, Broker { fenced });
        }
        input.live.kafka = (!left.contains(&"no answer")).then_some(kafka);
        input.snapshot.volumes.may_delete = !left.contains(&"no permission");

        let uid = if left.contains(&"foreign") {
            "other"
        } else {
            &input.cluster.uid
        };
        let owned = json!({"metadata": {"ownerReferences": [{"apiVersion": "", "kind": "", "name": "", "uid": uid}]}});
        let claim = json!({"metadata": {
                "labels": {labels::MANAGED_BY: labels::OPERATOR, labels::NODE_ID: "102"},
                "annotations": {labels::RECLAIM: if left.contains(&"Retain") { "Retain" } else { "Delete" }},
        }});

        let mut live = ObjectReads::default();
        loop {
            match plan_removal(&input, 102, &WatchedObjects::default(), &live) {
                Err(Undecided::NeedsPod(name)) => drop(live.pods.insert(name, left.contains(&"Pod"))),
                Err(Undecided::NeedsObject { kind, name }) => {
                    let object = if kind == ObjectKind::PersistentVolumeClaim {
                        &claim
                    } else {
                        &owned
                    };
                    let object = serde_json::from_value(object.clone()).unwrap();
                    live.objects
                        .insert((kind, name), left.contains(&kind.as_str()).then_some(object));
                }
                Ok(RemovalAction::Delete(objects)) => return objects[0].kind.as_str().to_owned(),
                other => return format!("{:?}", other.unwrap()),
            }
        }
    }

    #[test]
    fn a_node_is_removed_in_order_and_its_volumes_last() {
        let left = ["StatefulSet", "Pod", "registration", "Secret", "PersistentVolumeClaim"];
        let steps: Vec<_> = (0..=left.len()).map(|done| next(&left[done..])).collect();
        assert_eq!(
            steps,
            [
                "StatefulSet",
                "Wait",
                "UnregisterBroker",
                "Secret",
                "PersistentVolumeClaim",
                "Finish"
            ]
        );
    }

    #[test]
    fn nothing_is_deleted_that_is_in_use_foreign_or_retained() {
        assert_eq!(next(&["no answer", "StatefulSet"]), "Wait");
        assert_eq!(next(&["unfenced", "registration", "PersistentVolumeClaim"]), "Wait");
        assert_eq!(next(&["foreign", "StatefulSet", "Secret"]), "Finish");
        assert_eq!(next(&["Retain", "PersistentVolumeClaim"]), "Finish");
        assert_eq!(next(&["no permission", "PersistentVolumeClaim"]), "Finish");
    }
}
