//! The planner's input for a cluster of which nothing exists or was read.

use crate::model::{Cluster, ClusterState, ObservedListeners};
use crate::planner::cluster::certificates::node_certificates::NodeCertificates;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::report::Report;
use crate::planner::cluster::snapshot::live::LiveState;
use crate::planner::cluster::snapshot::{CertificateSnapshot, Snapshot, VolumeSnapshot};
use crate::planner::hibernation::Stage;
use jiff::Timestamp;
use productionkafka_api::ProductionKafka;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

pub fn input_of(resource: ProductionKafka, cluster: Arc<Cluster>, state: ClusterState, now: Timestamp) -> ClusterInput {
    ClusterInput {
        resource,
        cluster,
        state,
        revisions: BTreeMap::new(),
        snapshot: empty_snapshot(),
        live: LiveState::default(),
        report: Report::default(),
        now,
    }
}

pub fn empty_snapshot() -> Snapshot {
    Snapshot {
        pods: Vec::new(),
        kafka: None,
        kafka_before: None,
        addresses: ObservedListeners::default(),
        delays: BTreeMap::new(),
        eligible_nodes: None,
        dns_cache_time: Duration::ZERO,
        log_ends: None,
        certificates: CertificateSnapshot {
            nodes: NodeCertificates::default(),
            served: BTreeMap::new(),
            public_listeners: BTreeSet::new(),
            checks: None,
        },
        volumes: VolumeSnapshot {
            may_delete: false,
            claims: BTreeMap::new(),
            deleted: BTreeSet::new(),
            lost: BTreeSet::new(),
            marked_unused: BTreeSet::new(),
            nodes_without_claims: BTreeSet::new(),
            resizes: BTreeMap::new(),
            sizes: BTreeMap::new(),
            refused_class: None,
            usage: None,
            load: None,
            days_until_full: None,
            encryption: None,
            offline_full: None,
        },
        users: None,
        writing_connectors: None,
        not_ready: None,
        team_topics_without_spare: BTreeMap::new(),
        consumer_lag: None,
        losses: None,
        probe: None,
        broker_load: None,
        rates: None,
        tiered_storage: None,
        restart_requests: BTreeMap::new(),
        replication_factors: BTreeMap::new(),
        unreachable_listeners: Vec::new(),
        hibernation: Stage::Awake,
        failed_controls: Vec::new(),
        postponed: BTreeMap::new(),
        invalid_requests: None,
        finalizer_failed: false,
        apply_failed: false,
        is_spec_rejected: false,
    }
}
