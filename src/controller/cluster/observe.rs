//! Builds the planner's input from the results of the observers, for the operator and for a dry run. It must not change
//! anything.

use super::pod_templates;
use super::render_cache::RenderedCluster;
use super::snapshot::kafka::KafkaReading;
use super::snapshot::monitors::Measurements;
use super::snapshot::objects::{ask_planner, watched};
use super::snapshot::pods::PodReading;
use crate::controller::context::{Context, Settings};
use crate::controller::topics::snapshot::changed_replication_factors;
use crate::error::ReconcileError;
use jiff::Timestamp;
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::disks::encryption_at_rest::VolumeEncryption;
use productionkafka_decisions::model::names::{ClusterKey, cluster_key};
use productionkafka_decisions::model::{Cluster, ClusterState, ObservedListeners};
use productionkafka_decisions::planner::cluster::certificates::annotations::RotationRequests;
use productionkafka_decisions::planner::cluster::hibernation;
use productionkafka_decisions::planner::cluster::input::{BaseInput, ClusterInput};
use productionkafka_decisions::planner::cluster::plan::{ServedCluster, served_cluster};
use productionkafka_decisions::planner::cluster::probe::results::ProbeResults;
use productionkafka_decisions::planner::cluster::report::Report;
use productionkafka_decisions::planner::cluster::rolling_update::restart_input::unreadable_request;
use productionkafka_decisions::planner::cluster::snapshot::live::LiveState;
use productionkafka_decisions::planner::cluster::snapshot::objects::{KubernetesView, WatchedObjects};
use productionkafka_decisions::planner::cluster::snapshot::users::UsersReport;
use productionkafka_decisions::planner::cluster::snapshot::{CertificateSnapshot, Snapshot, VolumeSnapshot};
use productionkafka_decisions::planner::connect::writers::WritingConnectors;
use productionkafka_decisions::planner::security_controls;
use productionkafka_decisions::render::input::Input;
use productionkafka_decisions::render::{ObjectKind, labels};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// What is known before the listeners and certificates are.
pub struct Start {
    pub resource: ProductionKafka,
    pub served: ServedCluster,
    pub state: ClusterState,
    pub watched: WatchedObjects,
    /// PVCs that were deleted while the cluster is hibernated.
    pub lost_claims: BTreeSet<String>,
}

impl Start {
    pub async fn observe(
        context: &Context,
        resource: ProductionKafka,
        spec: Arc<Cluster>,
        state: ClusterState,
    ) -> Result<Self, ReconcileError> {
        let watched = watched(context, &ClusterKey::of(&resource));
        let now = context.now();
        let served = served_cluster(spec, &state, &watched, now);

        let view = KubernetesView {
            cluster: &served.cluster,
            state: &state,
            watched: &watched,
            now,
        };
        let lost_claims = ask_planner(context, view.cluster, |live| {
            hibernation::lost_volumes(view, &served.hibernation, live)
        })
        .await?;

        Ok(Self {
            resource,
            served,
            state,
            watched,
            lost_claims,
        })
    }

    pub fn view(&self, now: Timestamp) -> KubernetesView<'_> {
        KubernetesView {
            cluster: &self.served.cluster,
            state: &self.state,
            watched: &self.watched,
            now,
        }
    }

    /// The cluster state in which the pods keep the revisions that another version of the operator has given them. An
    /// edit mustn't hide those, so they are compared with the cluster `before` it, if there is one.
    pub async fn with_carried_revisions(
        &self,
        context: &Context,
        before: Option<Cluster>,
        is_stored_spec: bool,
        render: impl FnOnce(KubernetesView<'_>) -> Arc<RenderedCluster>,
    ) -> Result<Option<ClusterState>, ReconcileError> {
        let pods = &self.watched.pods;
        let before = before.map(|before| served_cluster(Arc::new(before), &self.state, &self.watched, context.now()));
        let unedited = render(KubernetesView {
            cluster: &before.as_ref().unwrap_or(&self.served).cluster,
            ..self.view(context.now())
        });

        let status = self.resource.status.as_ref();
        pod_templates::with_carried_revisions(context, &unedited, status, pods, is_stored_spec).await
    }

    pub fn base<'a>(
        &'a self,
        addresses: &'a ObservedListeners,
        revisions: &'a BTreeMap<String, String>,
        now: Timestamp,
    ) -> BaseInput<'a> {
        BaseInput {
            resource: &self.resource,
            cluster: &self.served.cluster,
            state: &self.state,
            revisions,
            pods: &self.watched.pods,
            addresses,
            hibernation: &self.served.hibernation,
            nodes_without_claims: &self.served.nodes_without_claims,
            now,
        }
    }
}

/// `certificates`: the serial number of each node's certificate.
pub fn render_input<'a>(
    view: KubernetesView<'a>,
    addresses: &'a ObservedListeners,
    settings: &'a Settings,
    certificates: &'a BTreeMap<i32, String>,
    withhold_voters: &'a BTreeSet<i32>,
) -> Input<'a> {
    Input {
        cluster: view.cluster,
        state: view.state,
        operator_image: &settings.operator_image,
        operator_namespace: settings.operator_namespace.as_deref(),
        metrics_from: &settings.metrics_from,
        certificates,
        withhold_voters,
        addresses,
    }
}

/// The results of the observers.
pub struct Readings {
    pub kafka: KafkaReading,
    pub pods: PodReading,
    pub certificates: CertificateSnapshot,
    /// `None` in a dry run.
    pub measurements: Option<Measurements>,
    /// `None` in a dry run, which assumes that every write succeeds.
    pub earlier_steps: Option<EarlierSteps>,
}

/// What the operator has found before it observes Kafka.
pub struct EarlierSteps {
    pub users: UsersReport,
    pub probe: Option<Arc<ProbeResults>>,
    /// `None` if the StorageClasses can't be read.
    pub encryption: Option<Vec<VolumeEncryption>>,
    pub failed_controls: Vec<security_controls::Outcome>,
    pub postponed: BTreeMap<String, String>,
    pub invalid_requests: Option<String>,
    pub finalizer_failed: bool,
    pub apply_failed: bool,
    pub is_spec_rejected: bool,
}

/// Adds what the watch caches say. Sends no request. `report`: that of the last plan.
pub fn input(
    context: &Context,
    start: &Start,
    base: &BaseInput<'_>,
    readings: Readings,
    report: Report,
) -> ClusterInput {
    ClusterInput {
        resource: start.resource.clone(),
        cluster: Arc::clone(&start.served.cluster),
        state: start.state.clone(),
        revisions: base.revisions.clone(),
        snapshot: snapshot(context, base, &start.lost_claims, readings),
        live: LiveState::default(),
        report,
        now: context.now(),
    }
}

fn snapshot(context: &Context, base: &BaseInput<'_>, lost_claims: &BTreeSet<String>, readings: Readings) -> Snapshot {
    let Readings { kafka, pods, .. } = readings;
    let measured = readings.measurements.as_ref();
    let steps = readings.earlier_steps.as_ref();
    let cluster = base.cluster;
    let key = cluster_key(&cluster.names);

    let replication_factors = kafka
        .current
        .as_ref()
        .map(|kafka| changed_replication_factors(context, cluster, kafka));
    let invalid_requests = unreadable_request(base.resource).or_else(|| RotationRequests::unreadable(base.resource));
    // A dry run doesn't list connectors.
    let reads_connectors = cluster.protects_disks && steps.is_some();
    let is_probed = cluster.probe && !cluster.maintenance.hibernated;

    Snapshot {
        pods: base.pods.to_vec(),
        kafka: kafka.current,
        kafka_before: kafka.before,
        addresses: base.addresses.clone(),
        delays: pods.delays,
        eligible_nodes: pods.eligible_nodes,
        dns_cache_time: pods.dns_cache_time,
        log_ends: kafka.log_ends,
        certificates: readings.certificates,
        volumes: VolumeSnapshot {
            may_delete: context.settings.may_delete_volumes,
            claims: claims(context, &key),
            marked_unused: marked_unused(context, &key),
            deleted: context.objects.leaving_claims(&key),
            lost: lost_claims.clone(),
            nodes_without_claims: base.nodes_without_claims.clone(),
            resizes: pods.claims.waiting,
            sizes: pods.claims.sizes,
            refused_class: pods.claims.refused_class,
            usage: measured.and_then(|measured| measured.usage.clone()),
            load: measured.and_then(|measured| measured.load.clone()),
            days_until_full: measured.and_then(|measured| measured.days_until_full),
            encryption: steps.and_then(|steps| steps.encryption.clone()),
            offline_full: measured.map(|measured| measured.offline_full.clone()),
        },
        users: steps.map(|steps| steps.users.clone()),
        writing_connectors: reads_connectors
            .then(|| WritingConnectors::of(&context.stores.connectors_with_workers(&key))),
        not_ready: context.stores.not_ready(cluster, base.now),
        team_topics_without_spare: context.stores.team_topics_without_spare(cluster),
        consumer_lag: measured.and_then(|measured| measured.consumer_lag.clone()),
        losses: measured.map(|measured| measured.losses.clone()),
        probe: steps.filter(|_| is_probed).and_then(|steps| steps.probe.clone()),
        broker_load: measured.map(|measured| measured.broker_load.clone()),
        rates: measured.map(|measured| Arc::clone(&measured.rates)),
        tiered_storage: measured.map(|measured| measured.tiered_storage.clone()),
        restart_requests: pods.restart_requests,
        replication_factors: replication_factors.unwrap_or_default(),
        unreachable_listeners: unreachable_listeners(context, cluster),
        hibernation: base.hibernation.clone(),
        failed_controls: steps.map_or_else(Vec::new, |steps| steps.failed_controls.clone()),
        postponed: steps.map_or_else(BTreeMap::new, |steps| steps.postponed.clone()),
        invalid_requests: invalid_requests.or_else(|| steps?.invalid_requests.clone()),
        finalizer_failed: steps.is_some_and(|steps| steps.finalizer_failed),
        apply_failed: steps.is_some_and(|steps| steps.apply_failed),
        is_spec_rejected: steps.is_some_and(|steps| steps.is_spec_rejected),
    }
}

/// The cluster's PVCs, and whether each has the reclaim policy `Delete`.
fn claims(context: &Context, key: &ClusterKey) -> BTreeMap<String, bool> {
    let is_delete = |(name, value): &(String, String)| name == labels::RECLAIM && value == "Delete";
    let children = context.objects.children_of(key).into_iter();
    let claims = children.filter(|(object, _)| object.kind == ObjectKind::PersistentVolumeClaim);
    claims
        .map(|(object, meta)| (object.name, meta.annotations.iter().any(is_delete)))
        .collect()
}

fn marked_unused(context: &Context, key: &ClusterKey) -> BTreeSet<String> {
    let is_mark = |(name, value): &(String, String)| name == labels::UNUSED && value == "true";
    let children = context.objects.children_of(key).into_iter();
    let claims = children.filter(|(object, _)| object.kind == ObjectKind::PersistentVolumeClaim);
    let marked = claims.filter(|(_, meta)| meta.annotations.iter().any(is_mark));
    marked.map(|(object, _)| object.name).collect()
}

fn unreachable_listeners(context: &Context, cluster: &Cluster) -> Vec<String> {
    let names = &cluster.names;
    let unreachable = cluster.listeners.iter().filter(|listener| {
        let service = names.bootstrap_service(&listener.name);
        context.stores.ready_endpoints(&names.namespace, &service) == Some(0)
    });
    unreachable.map(|listener| listener.name.clone()).collect()
}
