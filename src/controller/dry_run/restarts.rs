//! Simulates the rolling update: which pods would restart, in which order, and why. The rolling-update planner decides
//! on the order and on what blocks a restart. The reasons come from comparing each running pod with its new template.

use super::asked::Asked;
use super::draft::Draft;
use super::{Hold, Plan, PodRestart, RestartStep, SettingChange, settings};
use crate::controller::cluster::execute::rolling_update::RollingUpdate;
use crate::controller::cluster::render_cache::RenderedCluster;
use crate::controller::cluster::snapshot::log_recovery::{self, StartupDelays};
use crate::controller::cluster::snapshot::restart_requests::RestartRequests;
use crate::error::ReconcileError;
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::apply::HashedObject;
use crate::k8s::{compare, request};
use crate::model::ClusterState;
use crate::planner::rolling_update::{
    Broker, KafkaView, Node, Phase, PlannerInput, Pod as RolloutPod, PodToRestart, Policy, RestartReason,
    SimulatedUpdate, State, simulate, unseen,
};
use crate::render::{CONFIG_HASH, DesiredObject, ObjectKind, PREPARE, labels};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::Value;
use std::collections::BTreeMap;

/// The input of the simulation, without Kafka's state.
pub(crate) struct Rolling<'a> {
    draft: &'a Draft<'a>,
    rendered: &'a RenderedCluster,
    policy: Policy,
    nodes: Vec<Node>,
    pods_at: Timestamp,
    live: Vec<Pod>,
    unreadable: Option<String>,
}

impl<'a> Rolling<'a> {
    /// Lists the pods and checks why pods aren't ready.
    pub async fn observe(draft: &'a Draft<'a>, rendered: &'a RenderedCluster) -> Result<Self, ReconcileError> {
        let context = draft.context;
        let delays =
            log_recovery::observe(context, draft.cluster, &draft.state, &draft.pods, &StartupDelays::new()).await;
        let mut requests = RestartRequests::default();
        requests.observe(context, &draft.cluster.names).await;
        let roll = RollingUpdate {
            context,
            resource: draft.resource,
            cluster: draft.cluster,
            state: &draft.state,
            delays: &delays,
            revisions: &rendered.revisions,
            sets: &rendered.stateful_sets,
            running: &draft.running,
            extra_restart_reasons: BTreeMap::new(),
            restart_requests: requests.times,
            settings: None,
        };
        let pods_at = context.now();
        let live = roll.pods().await?;
        Ok(Self {
            draft,
            rendered,
            policy: roll.policy(),
            nodes: roll.nodes(&live),
            pods_at,
            live,
            unreadable: roll.unreadable_request(),
        })
    }

    pub fn policy(&self) -> &Policy {
        &self.policy
    }

    /// Fills in the restarts and what blocks them.
    pub async fn restarts(&self, asked: &Asked, plan: &mut Plan) -> Result<(), ReconcileError> {
        let last = self
            .draft
            .resource
            .status
            .as_ref()
            .and_then(|status| status.rollout.as_ref());
        let mut foreseen = self.foresee(self.nodes.clone(), asked, &State::read(last));
        self.tell(&foreseen, plan).await?;
        for decision in self.draft.later_decisions() {
            let nodes = self.with_state(foreseen.nodes, &decision.next);
            foreseen = self.foresee(nodes, asked, &State::default());
            self.tell(&foreseen, plan).await?;
        }
        if let Some(why) = &self.unreadable {
            plan.hold(why.clone());
        }
        Ok(())
    }

    fn foresee(&self, mut nodes: Vec<Node>, asked: &Asked, state: &State) -> SimulatedUpdate {
        let now = self.draft.context.now();
        let new: Vec<i32> = nodes
            .iter()
            .map(|node| node.id)
            .filter(|id| self.draft.is_new(*id))
            .collect();
        for node in nodes.iter_mut().filter(|node| new.contains(&node.id)) {
            node.pod = Some(pod_of_new_node(node, now));
        }
        let mut kafka = match &asked.view {
            Some(view) => view.clone(),
            None => unseen(&nodes, self.leader(), now),
        };
        register(&mut kafka, &nodes, &new);
        simulate(&PlannerInput {
            now,
            pods_at: self.pods_at,
            kafka: Some(&kafka),
            nodes: &nodes,
            policy: &self.policy,
            state,
        })
    }

    /// The quorum's leader according to the status.
    fn leader(&self) -> Option<i32> {
        self.draft.resource.status.as_ref()?.quorum.as_ref()?.leader_id
    }

    /// The nodes with the revisions that they get from this cluster state.
    fn with_state(&self, mut nodes: Vec<Node>, state: &ClusterState) -> Vec<Node> {
        let rendered = self.draft.rendered(state);
        for node in &mut nodes {
            let revision = self.set_name(node.id).and_then(|set| rendered.revisions.get(&set));
            node.wants.revision = revision.cloned().unwrap_or_default();
        }
        nodes
    }

    fn set_name(&self, id: i32) -> Option<String> {
        let nodes = self.draft.cluster.nodes(&self.draft.state);
        nodes
            .into_iter()
            .find(|node| node.id == id)
            .map(|node| node.names.stateful_set)
    }

    async fn tell(&self, foreseen: &SimulatedUpdate, plan: &mut Plan) -> Result<(), ReconcileError> {
        let first = plan.restarts.len();
        for step in &foreseen.steps {
            let mut pods = Vec::new();
            for chosen in &step.pods {
                pods.push(self.restart(chosen).await?);
            }
            let warnings = step.warnings.iter().map(ToString::to_string).collect();
            plan.restarts.push(RestartStep { pods, warnings });
        }
        for held in &foreseen.holds {
            let step = plan.restarts.get(first + held.after);
            let before = step.and_then(|step| step.pods.first()).map(|pod| pod.pod.clone());
            let why = held.decision.to_string();
            plan.holds.push(Hold { before, why });
        }
        for chosen in &foreseen.left {
            plan.left.push(self.restart(chosen).await?);
        }
        Ok(())
    }

    async fn restart(&self, chosen: &PodToRestart) -> Result<PodRestart, ReconcileError> {
        let set = self.set_name(chosen.node).unwrap_or_default();
        let pod = format!("{set}-0");
        let live = self.live.iter().find(|live| live.name_any() == pod);
        let wanted = self.rendered.stateful_sets.iter().find(|desired| desired.name == set);
        let wanted = wanted.map(HashedObject::object);
        let template = wanted.as_ref().and_then(|set| set.body.pointer("/spec/template"));
        let differs = match (live, template) {
            (Some(live), Some(template)) => {
                let live = serde_json::to_value(live).unwrap_or_default();
                compare::differences(&live, template)
            }
            _ => Vec::new(),
        };
        let settings = match (live, template) {
            (Some(live), Some(template)) => self.settings(live, template, &differs).await?,
            _ => Vec::new(),
        };
        Ok(PodRestart {
            node: chosen.node,
            pod,
            reasons: chosen.why.iter().map(|why| why.name()).collect(),
            parts: parts(&chosen.why, &differs),
            settings,
        })
    }

    /// Changes in `server.properties`, if the pod gets another ConfigMap.
    async fn settings(
        &self,
        live: &Pod,
        template: &Value,
        differs: &[String],
    ) -> Result<Vec<SettingChange>, ReconcileError> {
        let Some(volume) = differs.iter().find_map(|path| volume_of(path)) else {
            return Ok(Vec::new());
        };
        let volumes = live.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
        let mut maps = volumes
            .filter(|one| one.name == volume)
            .filter_map(|one| one.config_map.as_ref());
        let Some(old) = maps.next().map(|map| map.name.clone()) else {
            return Ok(Vec::new());
        };
        let key = ObjectKey::new(ObjectKind::ConfigMap, &self.draft.cluster.names.namespace, &old);
        let old = request::get(self.draft.context, &key).await?;
        let old = old.and_then(|old| properties(&old.data).map(str::to_owned));
        let new = self.config_map(template, volume);
        let new = new.as_ref().and_then(|map| properties(&map.body));
        Ok(match (old, new) {
            (Some(old), Some(new)) => settings::of_files(&old, new),
            _ => Vec::new(),
        })
    }

    fn config_map(&self, template: &Value, volume: &str) -> Option<DesiredObject> {
        let volumes = template.pointer("/spec/volumes")?.as_array()?;
        let is = |one: &&Value| one.get("name").and_then(Value::as_str) == Some(volume);
        let name = volumes.iter().find(is)?.pointer("/configMap/name")?.as_str()?;
        let mut all = self.rendered.children();
        all.find(|child| child.kind == ObjectKind::ConfigMap && child.name == name)
            .map(HashedObject::object)
    }
}

fn properties(map: &Value) -> Option<&str> {
    map.pointer("/data/server.properties")?.as_str()
}

/// The name of the volume, if the path says that it mounts another ConfigMap.
fn volume_of(path: &str) -> Option<&str> {
    path.strip_prefix("spec.volumes[")?.strip_suffix("].configMap.name")
}

/// The pod of a new node. The simulation treats it as ready, because new pods start before any restart.
fn pod_of_new_node(node: &Node, now: Timestamp) -> RolloutPod {
    let since = now.checked_sub(SignedDuration::from_hours(1)).unwrap_or(now);
    RolloutPod {
        uid: "to come".to_owned(),
        created: now,
        runs: node.wants.clone(),
        phase: Phase::Ready { since, restarts: 0 },
    }
}

/// Adds new brokers to Kafka's view: no pod restarts before they have registered.
fn register(kafka: &mut KafkaView, nodes: &[Node], new: &[i32]) {
    let brokers = nodes.iter().filter(|node| node.roles.broker && new.contains(&node.id));
    let registered: BTreeMap<i32, Broker> = brokers.map(|node| (node.id, Broker { fenced: false })).collect();
    kafka.brokers.extend(registered);
}

/// Names of the parts of the pod that differ, without duplicates.
fn parts(why: &[RestartReason], differs: &[String]) -> Vec<String> {
    let from_reasons = why.iter().filter_map(|reason| match reason {
        RestartReason::ImageChanged => Some("image"),
        RestartReason::CertificateRenewed | RestartReason::CertificateEnded => Some("certificate"),
        RestartReason::VolumeChanged | RestartReason::FileSystemResizePending => Some("volume"),
        RestartReason::ManualRestart => Some("asked for"),
        RestartReason::ConfigChanged => None,
    });
    // A new image can come with other changes, so the templates are compared then, too.
    let changed = [RestartReason::ConfigChanged, RestartReason::ImageChanged];
    let is_compared = why.iter().any(|reason| changed.contains(reason));
    let found = differs.iter().filter(|_| is_compared).filter_map(|path| part(path));
    let mut parts: Vec<String> = Vec::new();
    for one in from_reasons.map(str::to_owned).chain(found) {
        if !parts.contains(&one) {
            parts.push(one);
        }
    }
    if parts.is_empty() {
        parts.push("template".to_owned());
    }
    parts
}

/// The part that a path belongs to; `None` if its change alone doesn't cause a restart.
fn part(path: &str) -> Option<String> {
    let annotation = |name: &str| format!("metadata.annotations.{name}");
    let prepare = format!("spec.initContainers[{PREPARE}].image");
    let marks = [labels::REVISION, labels::CERTIFICATE, labels::IMAGE].map(annotation);
    if marks.iter().any(|mark| path == mark) || path == prepare {
        return None;
    }
    if volume_of(path).is_some() || path.contains(CONFIG_HASH) {
        return Some("configuration".to_owned());
    }
    if path.ends_with("].image") {
        return Some("image".to_owned());
    }
    Some(format!("template ({path})"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restart_names_the_parts_of_the_pod_that_differ() {
        let paths = |all: &[&str]| -> Vec<String> { all.iter().map(|path| (*path).to_owned()).collect() };
        let (config, image) = (RestartReason::ConfigChanged, RestartReason::ImageChanged);
        let revision = "metadata.annotations.productionkafka.dev/revision";
        for (why, differs, expected) in [
            (
                vec![config],
                paths(&[revision, "spec.volumes[config].configMap.name"]),
                paths(&["configuration"]),
            ),
            (
                vec![image],
                paths(&["spec.containers[kafka].image", "spec.initContainers[format].image"]),
                paths(&["image"]),
            ),
            (
                vec![config],
                paths(&["spec.containers[kafka].resources.limits.memory"]),
                paths(&["template (spec.containers[kafka].resources.limits.memory)"]),
            ),
            (vec![config], paths(&[revision]), paths(&["template"])),
            (
                vec![RestartReason::CertificateRenewed],
                paths(&["spec.initContainers[prepare].image"]),
                paths(&["certificate"]),
            ),
            (vec![RestartReason::ManualRestart], paths(&[]), paths(&["asked for"])),
        ] {
            assert_eq!(parts(&why, &differs), expected, "{why:?} {differs:?}");
        }
    }
}
