//! What the pod of a mirror reads when it starts. Pure.

use kube::ResourceExt;
use productionkafka_api::KafkaMirror;
use productionkafka_decisions::model::{Cluster, ClusterState, quantities};
use productionkafka_transfer::mirror::settings::{Revision, Settings};

/// The settings, without what only the operator needs.
pub fn of(mirror: &KafkaMirror, cluster: &Cluster, state: &ClusterState) -> Settings {
    let mut spec = mirror.spec.clone();
    let resources = spec.resources.take();
    spec.mirror_maker = None;
    spec.source.more_ports.clear();

    let retention = cluster.config.get("offsets.retention.minutes");
    Settings {
        name: mirror.name_any(),
        bootstrap: cluster.internal_bootstrap(state),
        spec,
        mirror_maker: None,
        revision: revision(mirror),
        memory: resources.and_then(|resources| quantities::bytes(resources.limits.get("memory")?)),
        has_tiered_storage: cluster.has_tiered_storage(state),
        partitioner: state.partitioner,
        offsets_retention_minutes: retention.and_then(|minutes| minutes.trim().parse().ok()),
    }
}

pub fn revision(mirror: &KafkaMirror) -> Revision {
    Revision {
        uid: mirror.uid().unwrap_or_default(),
        generation: mirror.metadata.generation.unwrap_or_default(),
    }
}
