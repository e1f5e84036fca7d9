//! Validates a resource that adopts the identity of a deleted one. The existing controllers must be able to form the
//! quorum again. If they can't, the resource is rejected before any object is created, because new volumes would
//! replace the old ones.

use crate::model::validate::facts::ValidationFacts;
use crate::model::validate::findings::Findings;
use crate::model::{ClusterNames, ClusterState, Pool};
use std::collections::BTreeMap;

pub fn check(pools: &[Pool], names: &ClusterNames, facts: &ValidationFacts, findings: &mut Findings) {
    let Some(state) = facts.state.as_ref().filter(|state| !state.has_never_started()) else {
        return;
    };
    check_voter_pools(pools, state, facts, findings);

    let has_own_nodes = facts.existing.iter().any(|node| node.owned);
    if has_own_nodes || !state.bootstrapped {
        return;
    }

    if let Some(namespace) = other_namespace(names, state) {
        findings.add(
            "metadata.namespace",
            format!(
                "ConfigMap {} is that of a cluster in namespace {namespace}, and the addresses of its controllers \
                 contain that name: restore the backup into a namespace {namespace}, for example of another Kubernetes \
                 cluster; or create a new cluster here and copy the topics with MirrorMaker",
                names.identity()
            ),
        );
    } else if volumes_are_gone(names, state, facts) {
        findings.add(
            "metadata.name",
            format!(
                "ConfigMap {} is that of a cluster whose controllers had volumes, and their PVCs are gone: restore the \
                 PVCs; or, for a new, empty cluster, delete this resource, then that ConfigMap, and create the \
                 resource again",
                names.identity()
            ),
        );
    }
}

/// The pools of all voters in the identity must be in the spec. Pools that still have nodes are reported elsewhere.
fn check_voter_pools(pools: &[Pool], state: &ClusterState, facts: &ValidationFacts, findings: &mut Findings) {
    let mut missing: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for id in &state.controllers {
        let Some(pool) = state.pool_of(*id) else { continue };
        let is_known =
            pools.iter().any(|known| known.name == pool) || facts.existing.iter().any(|node| node.pool == pool);
        if !is_known {
            missing.entry(pool).or_default().push(id.to_string());
        }
    }

    for (pool, ids) in missing {
        findings.add(
            format!("spec.nodePools[{pool}]"),
            format!(
                "the pool is missing, and its controllers {} vote in the quorum: restore the pool; to replace it, add \
                 another one and set its replicas to 0 first",
                ids.join(", ")
            ),
        );
    }
}

/// The namespace in the identity's voter endpoints, if it's another one. Voters find each other by the addresses in
/// their metadata log. A single voter doesn't need them.
fn other_namespace<'a>(names: &ClusterNames, state: &'a ClusterState) -> Option<&'a str> {
    let first = state.initial_voters.split(',').next()?;
    let host = first.split_once('@')?.1.split(':').next()?;

    let mut parts = host.rsplit('.');
    let is_service = parts.next() == Some("svc");
    let namespace = parts.next()?;
    (is_service && namespace != names.namespace && state.controllers.len() > 1).then_some(namespace)
}

/// Whether the metadata volumes of all controllers are gone. If some are left, the quorum can be recovered.
fn volumes_are_gone(names: &ClusterNames, state: &ClusterState, facts: &ValidationFacts) -> bool {
    let metadata_claim = |id: &i32| {
        let pool = state.pool_of(*id)?;
        let disk = state.disks.get(id).and_then(|known| known.disks.first());
        let generation = disk.map_or(0, |disk| disk.generation);
        let claim = names.node(pool, *id).claim(0, generation);
        facts.claims.iter().find(|existing| existing.name == claim)
    };
    !state.controllers.is_empty() && state.controllers.iter().all(|id| metadata_claim(id).is_none())
}
