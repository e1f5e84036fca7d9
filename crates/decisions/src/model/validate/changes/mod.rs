//! Changes to an existing cluster that would lose data or that the operator can't carry out. They are rejected
//! before anything changes.

pub(super) mod removed_retention;
pub(super) mod restored;
pub(super) mod upgrade;

use super::disks::volumes;
use super::facts::ValidationFacts;
use super::findings::Findings;
use crate::model::{ClusterNames, ClusterState, Pool};
use std::collections::BTreeMap;

pub fn check(pools: &[Pool], names: &ClusterNames, facts: &ValidationFacts, findings: &mut Findings) {
    let Some(state) = &facts.state else { return };

    for pool in pools {
        let Some(&first) = state.pools.get(&pool.name) else {
            continue;
        };

        if pool.first_node_id.is_some_and(|given| given != first) {
            let path = format!("spec.nodePools[{}].firstNodeId", pool.name);
            findings.add(
                path,
                format!("the pool's node ids start at {first} and can't be changed: restore it"),
            );
        }
        volumes::check(pool, names, state, facts, findings);
    }

    static_quorum(pools, state, findings);

    // Otherwise no node has records, and the cluster starts over with these pools.
    if !state.has_never_started() {
        for pool in pools {
            roles(pool, facts, findings);
        }
        removed(pools, facts, findings);
    }
}

/// The voters of a static quorum can't change: a new controller that isn't in the list doesn't start, and a removed
/// one stays in the lists of the others.
fn static_quorum(pools: &[Pool], state: &ClusterState, findings: &mut Findings) {
    if state.static_voters.is_empty() || state.wanted_controllers(pools) == state.static_voters {
        return;
    }

    findings.add(
        "spec.nodePools",
        "the quorum is a static one (kraft.version 0), whose controllers can't be changed: restore them, and make it \
         dynamic first with the annotation productionkafka.dev/dynamic-quorum",
    );
}

/// Reports each removed pool that still has nodes, once per pool.
fn removed(pools: &[Pool], facts: &ValidationFacts, findings: &mut Findings) {
    let mut removed_pools = BTreeMap::new();
    for node in &facts.existing {
        if !pools.iter().any(|pool| pool.name == node.pool) {
            removed_pools.entry(&node.pool).or_insert(node.id);
        }
    }

    for (pool, id) in removed_pools {
        findings.add(
            format!("spec.nodePools[{pool}]"),
            format!(
                "the pool still has node {id}: restore it; a pool can be removed once it was emptied with replicas: 0"
            ),
        );
    }
}

/// A pool may gain a role, and its controllers may give up their vote. Removing the role Broker from existing brokers
/// would lose data.
fn roles(pool: &Pool, facts: &ValidationFacts, findings: &mut Findings) {
    let mut nodes = facts.existing.iter().filter(|node| node.pool == pool.name);
    if let Some(node) = nodes.find(|node| node.broker && !pool.roles.broker) {
        findings.add(
            format!("spec.nodePools[{}].roles", pool.name),
            format!(
                "broker {} of the pool holds data: restore the role, or move it with replicas: 0 and another pool",
                node.id
            ),
        );
    }
}
