//! Observes a cluster with the operator's observers, as far as a process without earlier readings can.

use super::draft::Draft;
use crate::controller::cluster::certificates::{self, served};
use crate::controller::cluster::observe::{self, Readings, Start, render_input};
use crate::controller::cluster::render_cache::RenderedCluster;
use crate::controller::cluster::snapshot::kafka::{KafkaObserver, KafkaReading};
use crate::controller::cluster::snapshot::pods::PodObserver;
use crate::controller::cluster::{format_permissions, listeners, state};
use crate::controller::context::{Context, Settings};
use crate::error::ReconcileError;
use crate::k8s::request::allowed;
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::{Cluster, ValidationFacts};
use productionkafka_decisions::planner::cluster::certificates::annotations::RotationRequests;
use productionkafka_decisions::planner::cluster::certificates::bundle::ClusterCertificates;
use productionkafka_decisions::planner::cluster::certificates::node_certificates::NodeCertificates;
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::listeners::public_trust;
use productionkafka_decisions::planner::cluster::report::Report;
use productionkafka_decisions::planner::cluster::snapshot::objects::KubernetesView;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::cluster::snapshot::{CertificateSnapshot, ServedCertificates};
use productionkafka_decisions::planner::cluster::spec::zones_of;
use std::sync::Arc;
use std::time::Duration;

/// Timeout of the first request. Kafka counts as unreachable after that.
const FIRST_REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Timeout of all further requests together.
const OBSERVATION_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Clone, Copy)]
pub struct Specs<'a> {
    /// The spec in Kubernetes, if it is valid.
    pub before: Option<&'a Cluster>,
    pub edited: &'a Arc<Cluster>,
}

/// The steps of a reconciliation before it plans, without their writes.
pub async fn draft<'a>(
    context: &'a Context,
    resource: ProductionKafka,
    Specs { before, edited }: Specs<'_>,
    facts: ValidationFacts,
    settings: Settings,
) -> Result<Draft<'a>, ReconcileError> {
    let zones = zones_of(&resource, &facts);
    let state = state::next(context, edited, &zones, &facts.claims, facts.state.clone()).await?;
    let mut start = Box::pin(Start::observe(context, resource, Arc::clone(edited), state)).await?;

    let view = start.view(context.now());
    let requests = RotationRequests::of(&start.resource);
    let listeners = listeners::observe(context, view).await?;
    let certificates = allowed(certificates::observe(context, view, &listeners.addresses, requests).await)?;
    let certs = certificates.as_ref().and_then(|stored| stored.certs.as_ref());

    let (state, withheld) = format_permissions::observe(context, view).await?;
    start.state = state;

    let nodes = certs.map_or_else(|| certificates_of(&start.watched.pods), |certs| certs.running.clone());
    let render = |view: KubernetesView<'_>| {
        let input = render_input(view, &listeners.addresses, &settings, &nodes.serials, &withheld);
        RenderedCluster::of(&input, None)
    };
    if let Some(state) = Box::pin(start.with_carried_revisions(context, before.cloned(), false, render)).await? {
        start.state = state;
    }
    let rendered = render(start.view(context.now()));
    let base = start.base(&listeners.addresses, &rendered.revisions, context.now());

    let not_read = || (KafkaReading::NOT_READ, ServedCertificates::new());
    let ((kafka, served), why_unreachable) = if base.pods.is_empty() {
        (not_read(), None)
    } else {
        match Box::pin(observe_kafka(context, &base, certs)).await {
            Ok(answers) => (answers, None),
            Err(why) => (not_read(), Some(why)),
        }
    };
    let admin = kafka.admin.clone();

    let cluster_ca = certs.and_then(|certs| certs.cluster_ca.public());
    let readings = Readings {
        kafka,
        pods: Box::pin(PodObserver::default().observe(context, &base)).await,
        certificates: CertificateSnapshot {
            nodes,
            served,
            public_listeners: public_trust::listeners(&base, cluster_ca.unwrap_or_default()),
            checks: None,
        },
        measurements: None,
        earlier_steps: None,
    };
    let input = observe::input(context, &start, &base, readings, Report::default());

    Ok(Draft {
        context,
        input,
        validation_facts: facts,
        certificates,
        listeners,
        watched: start.watched,
        withheld,
        rendered,
        admin,
        why_unreachable,
        settings,
    })
}

/// Without the Secrets, each node is assumed to keep the certificate that it runs with.
fn certificates_of(pods: &[KafkaPod]) -> NodeCertificates {
    let serial = |pod: &KafkaPod| Some((pod.node_id?, pod.certificate.clone()?));
    NodeCertificates {
        serials: pods.iter().filter_map(serial).collect(),
        ..NodeCertificates::default()
    }
}

/// The error says why Kafka can't be reached.
async fn observe_kafka(
    context: &Context,
    base: &BaseInput<'_>,
    certs: Option<&ClusterCertificates>,
) -> Result<(KafkaReading, ServedCertificates), String> {
    let certs = certs.ok_or("the Secrets with the certificates can't be read")?;
    let mut observer = KafkaObserver::default();
    let access = observer.connect(context, base, certs);
    let access = access.ok_or_else(|| ReconcileError::NoKafkaClient.to_string())?;

    let timed_out = |bound: Duration| format!("no answer within {} s", bound.as_secs());
    let first = tokio::time::timeout(FIRST_REQUEST_TIMEOUT, access.admin.describe_quorum(access.target())).await;
    first
        .map_err(|_| timed_out(FIRST_REQUEST_TIMEOUT))?
        .map_err(|error| error.to_string())?;

    let unchecked = ServedCertificates::new();
    let read = futures::future::join(
        observer.observe(context, base, certs),
        served::observe(context, base, certs, &unchecked),
    );
    let answers = tokio::time::timeout(OBSERVATION_TIMEOUT, read).await;
    let (kafka, mut served) = answers.map_err(|_| timed_out(OBSERVATION_TIMEOUT))?;
    if let Some(incomplete) = kafka.current.as_ref().filter(|kafka| kafka.partitions.is_none()) {
        return Err(incomplete.problem.as_deref().unwrap_or("no broker is ready").to_owned());
    }

    // The operator has watched the listeners since their certificates were issued.
    for listener in served.values_mut() {
        listener.since = listener.issued.unwrap_or(listener.since);
    }
    Ok((kafka, served))
}
