//! Completes the identity of a cluster with what its pools need.

use super::cluster_state::ClusterState;
use super::observed_state::ObservedState;
use crate::model::listeners::ports;
use crate::model::pool::BLOCK;
use crate::model::principals::Principals;
use crate::model::settings::client_tuning::Partitioner;
use crate::model::{ClusterNames, KafkaUuid, Pool, Zones};
use std::collections::{BTreeMap, BTreeSet};

/// What the identity is completed from.
pub struct StateInput<'a> {
    pub names: &'a ClusterNames,
    pub pools: &'a [Pool],
    /// Failure domains, in order; empty if racks aren't used.
    pub zones: &'a [String],
}

impl StateInput<'_> {
    /// Returns the identity that these pools need: `old` with missing parts added, or a new identity. Ids that `old`
    /// already has don't change.
    pub fn complete(&self, old: Option<ClusterState>, random: &mut dyn FnMut() -> [u8; 16]) -> ClusterState {
        let mut state = old.unwrap_or_else(|| self.new_identity(random));

        for pool in self.pools {
            if !state.pools.contains_key(&pool.name) {
                let first = first_node_id(pool, &state.pools);
                state.pools.insert(pool.name.clone(), first);
            }
        }

        Zones::of_new_nodes(self.pools, self.zones).assign(&mut state, self.pools);
        self.add_disks(&mut state);
        state
    }

    fn new_identity(&self, random: &mut dyn FnMut() -> [u8; 16]) -> ClusterState {
        let mut pools = BTreeMap::new();
        let mut directory_ids = BTreeMap::new();
        let mut voters = Vec::new();
        for pool in self.pools.iter().filter(|pool| pool.roles.controller) {
            let first = first_node_id(pool, &pools);
            pools.insert(pool.name.clone(), first);
            for id in pool.ids(first) {
                let directory = KafkaUuid::draw(random);
                let host = self.names.node(&pool.name, id).host;
                voters.push(format!("{id}@{host}:{}:{directory}", ports::CONTROLLER));
                directory_ids.insert(id, directory);
            }
        }

        ClusterState {
            cluster_id: KafkaUuid::draw(random),
            pools,
            directory_ids,
            initial_voters: voters.join(","),
            racks: BTreeMap::new(),
            bootstrapped: false,
            volumes: BTreeMap::new(),
            formats: BTreeMap::new(),
            controllers: BTreeSet::new(),
            retiring: BTreeSet::new(),
            departed: BTreeSet::new(),
            voting: None,
            static_voters: BTreeSet::new(),
            recovery: None,
            recovered: None,
            leaving: BTreeSet::new(),
            drained: BTreeSet::new(),
            disks: BTreeMap::new(),
            formatted_by: BTreeMap::new(),
            principals: Principals::Reserved,
            partitioner: Partitioner::Murmur2,
            observed: ObservedState::default(),
        }
    }

    /// Adds missing volumes to every node.
    fn add_disks(&self, state: &mut ClusterState) {
        for pool in self.pools {
            let Some(&first) = state.pools.get(&pool.name) else {
                continue;
            };
            for id in pool.ids(first) {
                state.disks.entry(id).or_default().extend(&pool.volumes);
            }
        }
    }
}

pub(crate) fn first_node_id(pool: &Pool, taken: &BTreeMap<String, i32>) -> i32 {
    if let Some(first) = pool.first_node_id {
        return first;
    }

    let start = if pool.roles.controller && !taken.values().any(|first| *first < BLOCK) {
        0
    } else {
        BLOCK
    };
    (start..)
        .step_by(100)
        .find(|block| taken.values().all(|first| (first - block).abs() >= BLOCK))
        .unwrap_or(start)
}
