//! Dry run: reports what the operator would do if a resource were applied.
//!
//! The steps are those of a reconciliation: observe, validate, render, decide. Each calls the same function as the
//! operator, but differences are reported instead of written. It must not change anything: its client sends only reads,
//! its context is never the leader, and Kafka is only queried.

mod budgets;
mod capacity;
pub(crate) mod draft;
mod exceptions;
mod kafka;
mod live;
mod nodes;
mod notes;
mod objects;
mod observe;
mod rebalance;
mod removed;
mod requests;
mod restarts;
mod settings;
mod users;
mod value;
pub(super) mod workloads;

use super::cluster::problems::Problems;
use super::cluster::snapshot::live::LiveReader;
use super::cluster::snapshot::validation_facts::{self, CachedFacts};
use super::cluster::state::StateCache;
use super::context::Context;
use crate::error::ReconcileError;
use draft::Draft;
use kube::ResourceExt;
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::text::changed_fields::waiting_clause;
use productionkafka_decisions::model::{Cluster, Finding, validate};
use productionkafka_decisions::planner::cluster::forecast::{self, Forecast, Scenario};
use productionkafka_decisions::planner::cluster::input::ClusterInput;
use productionkafka_decisions::planner::cluster::snapshot::live::Read;
use productionkafka_decisions::planner::cluster::spec::deletion_protection::{is_deletion_blocked, is_managed};
use productionkafka_decisions::planner::cluster::spec::rejected_edit::RejectedEdit;
use productionkafka_decisions::render;
use std::sync::Arc;
pub use value::{
    CapacityChange, Hold, LevelChange, LoadChange, NodeChange, ObjectAction, ObjectChange, PodRestart, Preview,
    Problem, ReplicaMove, RestartStep, SettingChange, Verdict, VolumeMove, VoterAction, VoterChange,
};

/// Returns what would happen if this resource were applied. `operator_image`: image of the operator to simulate, unless
/// it's the one that the cluster's pods already use.
pub async fn draft(
    context: &Context,
    given: &ProductionKafka,
    operator_image: Option<&str>,
) -> Result<Preview, ReconcileError> {
    Box::pin(draft_with_request(context, given, operator_image, None)).await
}

#[derive(Clone, Copy)]
pub struct RestartRequest {
    pub node: i32,
    pub is_forced: bool,
}

impl RestartRequest {
    /// Does to the observed pods what the annotation would.
    fn apply(self, input: &mut ClusterInput) {
        let live = input
            .live
            .pods
            .iter_mut()
            .flat_map(|pods| pods.values_mut())
            .map(|pod| &mut pod.summary);
        for pod in live
            .chain(&mut input.snapshot.pods)
            .filter(|pod| pod.node_id == Some(self.node))
        {
            pod.restart_asked = true;
            pod.restart_forced = self.is_forced;
        }
    }
}

/// Like [`draft`], if a restart were requested, too.
pub async fn draft_with_request(
    context: &Context,
    given: &ProductionKafka,
    operator_image: Option<&str>,
    restart: Option<RestartRequest>,
) -> Result<Preview, ReconcileError> {
    let key = ClusterKey::of(given);
    let (resource, before) = live::as_applied(context, given).await?;
    let mut teams = resource.spec.teams.clone();
    teams.extend(before.iter().flat_map(|before| before.spec.teams.clone()));
    let unlisted = live::fill(context, &key, &teams).await?;
    let mut state_cache = StateCache::default();
    let gathering = validation_facts::gather(context, &resource, CachedFacts::default(), &mut state_cache);
    let facts = Box::pin(gathering).await?;

    let mut preview = Preview::of(&key.namespace, &key.name);
    preview.notes = unlisted;
    preview.exists = resource.uid().is_some();
    if is_deletion_blocked(&resource) {
        let note =
            "the resource was deleted, but deletionProtection keeps the cluster: the operator manages it as before";
        preview.notes.push(note.to_owned());
    } else if !is_managed(&resource) {
        preview.hold("the resource is being deleted, so nothing is changed any more");
    }

    let cluster = match validate(&resource, &facts) {
        Ok(cluster) => cluster,
        Err(findings) => {
            if let Some(accepted) = &facts.accepted {
                let edit = RejectedEdit {
                    valid: &accepted.spec,
                    edited: &resource.spec,
                    findings: &findings,
                };
                let waiting = waiting_clause(&edit.waiting_fields());
                let generation = accepted.generation;
                preview.hold(format!(
                    "the cluster keeps running with generation {generation}{waiting}"
                ));
            }
            preview.findings = findings.0.into_iter().map(problem).collect();
            return Ok(preview);
        }
    };

    preview.notes.extend(validate::empty_zones(&resource.spec, &facts));
    for warning in validate::warnings(&resource.spec, &facts) {
        preview.warn(warning);
    }
    if let Some(before) = &before {
        let users = context.stores.users.naming(&key).objects;
        preview.lost_access = users::notes(&users, &before.spec, &resource.spec);
        preview.notes.extend(preview.lost_access.clone());
        preview.notes.extend(exceptions::notes(before, &resource.spec));
    }

    let before = before.and_then(|before| validate(&before, &facts).ok());
    preview.capacity = capacity::change(before.as_ref(), &cluster);
    if let Some(before) = &before {
        let topics = context.stores.topics.naming(&key).objects;
        let users = context.stores.users.naming(&key).objects;
        for warning in budgets::warnings(&topics, &users, before, &cluster) {
            preview.warn_of_spec("OverBudget", warning);
        }
    }
    for warning in requests::warnings(context, before.as_ref(), &cluster).await? {
        preview.warn(warning);
    }

    let mut settings = context.settings.clone();
    let policies = live::network_policies(context, &key).await?;
    settings.operator_namespace = policies.iter().find_map(render::operator_namespace);
    settings.metrics_from = policies.iter().find_map(render::metrics_from).unwrap_or_default();
    settings.operator_image = match operator_image {
        Some(image) => image.to_owned(),
        None => live::operator_image(context, &key).await?,
    };

    let spec = Arc::new(cluster);
    let specs = observe::Specs {
        before: before.as_ref(),
        edited: &spec,
    };
    let mut draft = Box::pin(observe::draft(context, resource, specs, facts, settings)).await?;
    Box::pin(fill_preview(&mut draft, before.as_ref(), &spec, restart, &mut preview)).await?;
    Ok(preview)
}

fn problem(finding: Finding) -> Problem {
    Problem {
        path: finding.path,
        message: finding.message,
    }
}

/// Asks the planner, and describes the result.
async fn fill_preview(
    draft: &mut Draft<'_>,
    before: Option<&Cluster>,
    spec: &Arc<Cluster>,
    restart: Option<RestartRequest>,
    preview: &mut Preview,
) -> Result<(), ReconcileError> {
    let context = draft.context;
    let rendered = Arc::clone(&draft.rendered);
    let admin = draft.admin.clone();
    let mut reader = LiveReader::new(context, admin.clone(), &rendered.stateful_sets);

    let mut forecast = Forecast::default();
    let mut problems = Problems::default();
    forecast.reads = [Read::Pods].into();
    let mut has_measured = false;
    let mut end = draft.input.clone();
    while reader.read(&forecast.reads, &mut draft.input, &mut problems).await? {
        if let Some(request) = restart {
            request.apply(&mut draft.input);
        }

        let scenario = Scenario {
            spec,
            existing_nodes: draft.validation_facts.existing.iter().map(|node| node.id).collect(),
            certificates: draft.certificates.as_ref(),
            revisions: &|input| draft.render(input).revisions.clone(),
        };
        end.clone_from(&draft.input);
        forecast = forecast::forecast(&mut end, &scenario);
        if forecast.reads.contains(&Read::Traffic)
            && !std::mem::replace(&mut has_measured, true)
            && let Some(admin) = admin.as_deref()
        {
            rebalance::add_traffic(draft, admin, preview).await;
        }

        // The dry run of a pod needs the permission to create one.
        forecast.reads.retain(|read| !matches!(read, Read::Replacement { .. }));
    }

    problems.into_result()?;

    if let Some(why) = &draft.why_unreachable {
        kafka::add_status(&draft.input, why, &forecast, preview);
        preview.settings = before.map_or_default(|before| settings::of_specs(before, spec));
        // The disruption budgets close while Kafka is unknown, but the operator knows it.
        draft.input.snapshot.kafka.clone_from(&end.snapshot.kafka);
    } else {
        preview.settings = settings::changes(&draft.input, &forecast.settings);
    }

    nodes::describe(draft, &forecast, preview);
    rebalance::describe(&forecast, preview);
    restarts::PodComparison {
        draft,
        rendered: &rendered,
        live: &reader.pods,
    }
    .describe(&forecast, preview)
    .await?;

    let pods = preview.restarts.iter_mut().flat_map(|step| &mut step.pods);
    let pod_settings = pods.chain(&mut preview.left).flat_map(|pod| &mut pod.settings);
    settings::explain(
        pod_settings.chain(&mut preview.settings),
        &draft.input.resource.spec.tuning.config,
    );

    if let (Some(before), Some(state)) = (before, &draft.validation_facts.state) {
        let after = (&*end.cluster, &end.state);
        preview.other_restarts = workloads::restarts(context, (before, state), after, &mut preview.notes).await?;
    }

    notes::describe(draft, &forecast, preview);
    objects::describe(draft, &end, preview).await
}
