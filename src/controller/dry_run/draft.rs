//! The input of a dry run.

use crate::controller::cluster::listeners::ListenerForecast;
use crate::controller::cluster::observe::render_input;
use crate::controller::cluster::render_cache::RenderedCluster;
use crate::controller::context::Context;
use crate::k8s::apply::applied_cache::ObjectKey;
use productionkafka_decisions::model::validate::facts::ValidationFacts;
use productionkafka_decisions::planner::cluster::certificates::forecast::CertificateForecast;
use productionkafka_decisions::planner::cluster::input::ClusterInput;
use productionkafka_decisions::planner::cluster::snapshot::objects::WatchedObjects;
use productionkafka_decisions::render::ObjectKind;
use productionkafka_decisions::render::input::Input;
use productionkafka_kafka_client::KafkaAdmin;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A cluster as it would be once the resource is applied.
pub struct Draft<'a> {
    pub context: &'a Context,
    pub input: ClusterInput,
    pub validation_facts: ValidationFacts,
    /// `None`: there's no permission to read the Secrets.
    pub certificates: Option<CertificateForecast>,
    pub listeners: ListenerForecast,
    pub watched: WatchedObjects,
    pub withheld: BTreeSet<i32>,
    /// The objects that the operator would apply first.
    pub rendered: Arc<RenderedCluster>,
    pub admin: Option<Arc<dyn KafkaAdmin>>,
    /// Why Kafka can't be reached from here, although it has pods.
    pub why_unreachable: Option<String>,
    /// The settings of the operator that runs the cluster.
    pub settings: crate::controller::context::Settings,
}

impl Draft<'_> {
    pub fn key(&self, kind: ObjectKind, name: &str) -> ObjectKey {
        ObjectKey::new(kind, &self.input.cluster.names.namespace, name)
    }

    pub fn render_input<'a>(&'a self, input: &'a ClusterInput) -> Input<'a> {
        render_input(
            input.view(&self.watched),
            &input.snapshot.addresses,
            &self.settings,
            &input.snapshot.certificates.nodes.serials,
            &self.withheld,
        )
    }

    pub fn render(&self, input: &ClusterInput) -> Arc<RenderedCluster> {
        RenderedCluster::of(&self.render_input(input), None)
    }

    /// Whether the node has no StatefulSet yet.
    pub fn is_new(&self, id: i32) -> bool {
        self.validation_facts.existing.iter().all(|node| node.id != id)
    }
}
