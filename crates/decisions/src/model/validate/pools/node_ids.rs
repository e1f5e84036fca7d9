//! Validates node ids. Blocks of ids from the spec must not overlap with those that the operator allocates, and a pool
//! can only exclude ids of its own block.

use crate::model::pool::BLOCK;
use crate::model::state::next_state::StateInput;
use crate::model::validate::facts::{Subject, ValidationFacts};
use crate::model::validate::findings::Findings;
use crate::model::{ClusterNames, ClusterState, MaintenancePolicy, Pool};
use productionkafka_api::OutOfService;

pub fn check(
    names: &ClusterNames,
    pools: &[Pool],
    maintenance: &MaintenancePolicy,
    facts: &ValidationFacts,
    findings: &mut Findings,
) {
    let plan = StateInput {
        names,
        pools,
        zones: &[],
    };
    // The ids generated here are discarded: only the blocks matter.
    let state = plan.complete(facts.state.clone(), &mut || [1; 16]);

    for pool in pools {
        if let Some(&first) = state.pools.get(&pool.name) {
            check_excluded_ids(pool, first, findings);
        }
    }

    // A node may have been removed since its spec was stored.
    if facts.subject == Subject::Resource {
        for (id, level) in &maintenance.out_of_service {
            if let Some(problem) = out_of_service_problem(*id, *level, pools, &state) {
                findings.add(format!("spec.maintenance.outOfService[{id}]"), problem);
            }
        }
    }

    for pool in pools.iter().filter(|pool| pool.first_node_id.is_some()) {
        let Some(&first) = state.pools.get(&pool.name) else {
            continue;
        };
        let overlaps = |(name, other): &(&String, &i32)| **name != pool.name && (first - **other).abs() < BLOCK;
        if let Some((name, other)) = state.pools.iter().find(overlaps) {
            findings.add(
                format!("spec.nodePools[{}].firstNodeId", pool.name),
                format!("{first} is less than {BLOCK} from {other}, where the ids of pool {name} start: move it"),
            );
        }
    }
}

/// A node that is being removed may stay out of service, or a sick broker would have to start for its removal.
fn out_of_service_problem(id: i32, level: OutOfService, pools: &[Pool], state: &ClusterState) -> Option<String> {
    let is_own = |pool: &&Pool| state.pool_of(id) == Some(pool.name.as_str());
    let has_node = |pool: &&Pool| {
        let mut ids = state
            .pools
            .get(&pool.name)
            .into_iter()
            .flat_map(|first| pool.ids(*first));
        ids.any(|own| own == id) || pool.excluded.contains(&id) || state.disks.contains_key(&id)
    };

    match pools.iter().find(is_own).filter(has_node) {
        None => Some(format!(
            "the cluster has no node {id}: correct the id, or remove the entry"
        )),
        Some(pool) if level == OutOfService::Demoted && !pool.roles.broker => Some(format!(
            "node {id} is no broker, so it leads no partitions: write Stopped, or remove the entry"
        )),
        Some(_) => None,
    }
}

/// Excluding an id of another pool has no effect, so it must be a mistake.
fn check_excluded_ids(pool: &Pool, first: i32, findings: &mut Findings) {
    let block = first..first.saturating_add(BLOCK);
    if let Some(id) = pool.excluded.iter().find(|id| !block.contains(id)) {
        findings.add(
            format!("spec.nodePools[{}].excludedNodeIds", pool.name),
            format!(
                "{id} isn't one of the pool's ids, {first} to {}: remove it",
                block.end - 1
            ),
        );
    }
}
