//! Dry run: reports what the operator would do if a resource were applied.
//!
//! The steps are those of a reconciliation: observe, validate, render, decide. Each calls the same function as the
//! operator, but differences are reported instead of written. It must not change anything: its client sends only reads,
//! its context is never the leader, and Kafka is only queried.

mod asked;
mod capacity;
pub(crate) mod draft;
mod live;
mod nodes;
mod objects;
mod removed;
mod restarts;
mod settings;
mod value;

use super::cluster::execute::action::Subject;
use super::cluster::execute::quorum_bootstrap;
use super::cluster::render_cache::RenderedCluster;
use super::cluster::snapshot::validation_facts::{self, CachedFacts};
use super::cluster::state::{self, StateCache};
use super::cluster::status::HIBERNATED;
use super::cluster::{certificates, deletion_protection, effective_spec, listeners};
use super::context::Context;
use crate::api::{ConditionType, ProductionKafka};
use crate::error::ReconcileError;
use crate::k8s::request::allowed;
use crate::model::names::{self, ClusterKey};
use crate::model::{Cluster, ClusterState, Finding, ValidationFacts, validate};
use crate::planner::cluster::node_certificates::NodeCertificates;
use crate::render::input::Input;
use draft::Draft;
use kube::ResourceExt;
use std::sync::Arc;
pub use value::{
    Action, CapacityChange, Hold, LevelChange, NodeChange, ObjectChange, Plan, PodRestart, Problem, RestartStep,
    SettingChange, Verdict,
};

/// Returns what would happen if this resource were applied. `operator_image`: image of the operator to simulate, unless
/// it's the one that the cluster's pods already use.
pub async fn draft(
    context: &Context,
    given: &ProductionKafka,
    operator_image: Option<&str>,
) -> Result<Plan, ReconcileError> {
    let key = ClusterKey::of(given);
    let (resource, before) = live::as_applied(context, given).await?;
    live::fill(context, &key).await?;
    let facts =
        validation_facts::gather(context, &resource, CachedFacts::default(), &mut StateCache::default()).await?;
    let mut plan = Plan::of(&key.namespace, &key.name);
    plan.exists = resource.uid().is_some();
    if deletion_protection::is_deletion_blocked(&resource) {
        let note =
            "the resource was deleted, but deletionProtection keeps the cluster: the operator manages it as before";
        plan.notes.push(note.to_owned());
    } else if resource.metadata.deletion_timestamp.is_some() {
        plan.hold("the resource is being deleted, so nothing is changed any more");
    }
    let cluster = match validate(&resource, &facts) {
        Ok(cluster) => cluster,
        Err(findings) => {
            plan.findings = findings.0.into_iter().map(problem).collect();
            return Ok(plan);
        }
    };
    plan.notes.extend(validate::empty_zones(&resource.spec, &facts));
    let before = before.and_then(|before| validate(&before, &facts).ok());
    plan.capacity = capacity::change(before.as_ref(), &cluster);
    let state = state::wanted(
        context,
        &cluster,
        &effective_spec::places(&resource, &facts),
        facts.state.clone(),
    )?;
    let pods = context.stores.pods_of(&names::cluster_key(&cluster.names));
    let cluster = listeners::as_served(Arc::new(cluster), &state, &pods);
    plan.notes.extend(
        state
            .observed
            .listeners
            .is_changing()
            .then(|| LISTENERS_CHANGE.to_owned()),
    );
    let draft = Box::pin(Draft::new(context, &resource, &cluster, &facts, operator_image)).await?;
    draft.fill(&mut plan).await?;
    Ok(plan)
}

const LISTENERS_CHANGE: &str = "a listener changes: users' Secrets get its address once every broker has it, and a former address \
    stays for spec.maintenance.listenerOverlap; if a former listener has to stay in the brokers, they restart again after that";

fn problem(finding: Finding) -> Problem {
    Problem {
        path: finding.path,
        message: finding.message,
    }
}

impl<'a> Draft<'a> {
    async fn new(
        context: &'a Context,
        resource: &'a ProductionKafka,
        cluster: &'a Cluster,
        facts: &'a ValidationFacts,
        operator_image: Option<&str>,
    ) -> Result<Self, ReconcileError> {
        let key = names::cluster_key(&cluster.names);
        let pods = context.stores.pods_of(&key);
        let zones = effective_spec::places(resource, facts);
        let state = state::wanted(context, cluster, &zones, facts.state.clone())?;
        let (state, withheld) = quorum_bootstrap::observe(context, cluster, &state, &pods).await?;
        let addresses = listeners::observe(context, cluster, &state, &pods).await?;
        let certificates = allowed(certificates::read(context, resource, cluster, &state, &addresses).await)?;
        let of_pods = || NodeCertificates {
            serials: pods
                .iter()
                .filter_map(|pod| Some((pod.node_id?, pod.certificate.clone()?)))
                .collect(),
            ..NodeCertificates::default()
        };
        let running = certificates.as_ref().map(|stored| stored.running.clone());
        let operator_image = match operator_image {
            Some(image) => image.to_owned(),
            None => live::operator_image(context, &key).await?,
        };
        Ok(Self {
            context,
            resource,
            cluster,
            facts,
            state,
            running: running.unwrap_or_else(of_pods),
            pods,
            certificates,
            withheld,
            addresses,
            operator_image,
            operator_namespace: live::operator_namespace(context, &key).await?,
        })
    }

    /// Fills in everything except the findings.
    async fn fill(&self, plan: &mut Plan) -> Result<(), ReconcileError> {
        let rendered = self.rendered(&self.state);
        let roll = restarts::Rolling::observe(self, &rendered).await?;
        let asked = asked::ask(self).await;
        match self.hibernation() {
            Some(note) => plan.notes.push(note.to_owned()),
            None => roll.restarts(&asked, plan).await?,
        }
        for subject in Subject::ORDER {
            match subject {
                Subject::BrokerConfig => plan.settings = settings::changes(&asked),
                Subject::FeatureLevels => self.levels(&asked, plan),
                Subject::Quorum => self.voters_and_nodes(&asked, plan),
                Subject::Decommission => self.empty_brokers(plan),
                Subject::Reassignment => self.reassignment(plan),
                Subject::Volumes => self.disks(roll.policy(), plan),
                // The restarts contain what follows from reserved names. The others change nothing that a user asks for.
                Subject::Bootstrap | Subject::LogLevels | Subject::ReplacedVolumes | Subject::Principals => {}
            }
        }
        self.objects(&rendered, plan).await?;
        let own = &self.resource.spec.tuning.config;
        settings::explain(plan.settings.iter_mut(), own);
        let pods = plan
            .restarts
            .iter_mut()
            .flat_map(|step| &mut step.pods)
            .chain(&mut plan.left);
        settings::explain(pods.flat_map(|pod| &mut pod.settings), own);
        asked.tell(self.resource, plan);
        Ok(())
    }

    fn rendered(&self, state: &ClusterState) -> Arc<RenderedCluster> {
        let input = Input {
            cluster: self.cluster,
            state,
            operator_image: &self.operator_image,
            operator_namespace: self.operator_namespace.as_deref(),
            certificates: &self.running.serials,
            withhold_voters: &self.withheld,
            addresses: &self.addresses,
        };
        RenderedCluster::of(&input, None)
    }

    /// What happens instead of restarts if the cluster is hibernated, or is to be.
    fn hibernation(&self) -> Option<&'static str> {
        let status = self.resource.status.as_ref();
        let mut conditions = status.into_iter().flat_map(|status| &status.conditions);
        let is_hibernated =
            conditions.any(|condition| condition.is(ConditionType::Ready) && condition.reason == HIBERNATED);
        match (self.cluster.maintenance.hibernated, is_hibernated) {
            (true, false) => Some(
                "the cluster hibernates: all Kafka pods stop, the brokers first; volumes, certificates, addresses, users and \
                 topics are kept",
            ),
            (true, true) => {
                Some("the cluster stays hibernated: changes of its nodes take effect when Kafka starts again")
            }
            (false, true) => {
                Some("the hibernation ends: all Kafka nodes start at once, as the resource describes them now")
            }
            (false, false) => None,
        }
    }

    /// Whether the node has no StatefulSet yet.
    fn is_new(&self, id: i32) -> bool {
        self.facts.existing.iter().all(|node| node.id != id)
    }
}
