//! Restores the identity of a cluster from its remaining objects, if its identity ConfigMap is missing. Every part
//! must be known for certain: a guessed identity would restart nodes or give them other volumes. The module must not
//! do any I/O.

use super::observed_state::ObservedState;
use crate::model::listeners::ports;
use crate::model::pool::BLOCK;
use crate::model::principals::Principals;
use crate::model::settings::client_tuning::Partitioner;
use crate::model::{ClusterNames, ClusterState, KafkaUuid, NodeNames, NodeVolume, NodeVolumes};
use productionkafka_api::{NodePool, ProductionKafkaStatus};
use std::collections::{BTreeMap, BTreeSet};

/// Directory id of a voter of a static quorum (`Uuid.ZERO_UUID`).
const NO_DIRECTORY: &str = "AAAAAAAAAAAAAAAAAAAAAA";

/// What the StatefulSet of a node says about it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RemainingNode {
    pub id: i32,
    pub pool: String,
    pub controller: bool,
    pub cluster_id: Option<String>,
    pub rack: Option<String>,
    /// The pod may still format its volume as an initial voter, or make itself the only voter.
    pub changes_quorum: bool,
    /// The principal names that the pod is configured for.
    pub principals: Principals,
    /// The cluster gives librdkafka the partitioner of Java.
    pub has_murmur2: bool,
    /// Names of the PVCs that the pod mounts.
    pub claims: Vec<String>,
}

/// A PVC of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RemainingClaim {
    pub name: String,
    pub uid: String,
    pub node: i32,
    pub pool: String,
    /// StorageClass that the spec named when the PVC was created, if any.
    pub class: Option<String>,
    pub deleting: bool,
}

/// Everything that is left of the cluster.
pub struct RemainingObjects<'a> {
    pub names: &'a ClusterNames,
    pub pools: &'a [NodePool],
    pub nodes: Vec<RemainingNode>,
    pub claims: Vec<RemainingClaim>,
    pub status: Option<&'a ProductionKafkaStatus>,
}

impl RemainingObjects<'_> {
    /// The Kafka cluster id, from the status or else from a StatefulSet.
    pub fn cluster_id(&self) -> Option<&str> {
        let named = self.status.and_then(|status| status.cluster_id.as_deref());
        named.or_else(|| self.nodes.iter().find_map(|node| node.cluster_id.as_deref()))
    }

    /// Objects that prove that the cluster exists, for an error message.
    pub fn evidence(&self) -> String {
        let stateful_set = self.nodes.first().map(|node| {
            let names = self.names.node(&node.pool, node.id);
            format!("StatefulSet {}", names.stateful_set)
        });
        let claim = self.claims.first().map(|claim| format!("PVC {}", claim.name));

        let found: Vec<String> = stateful_set.into_iter().chain(claim).collect();
        if found.is_empty() {
            "status.clusterId".to_owned()
        } else {
            found.join(", ")
        }
    }

    /// The restored identity, or the reason why it can't be restored.
    pub fn identity(&self) -> Result<ClusterState, String> {
        if let Some(claim) = self.claims.iter().find(|claim| claim.deleting) {
            return Err(format!("PVC {} is being deleted", claim.name));
        }
        if self.nodes.is_empty() {
            return Err("no StatefulSet is left".to_owned());
        }
        if let Some(node) = self.nodes.iter().find(|node| node.changes_quorum) {
            return Err(format!(
                "controller {} was forming or recovering the quorum at that time",
                node.id
            ));
        }

        let directory_ids = self.directory_ids()?;
        let controllers = self.nodes.iter().filter(|node| node.controller);
        Ok(ClusterState {
            cluster_id: self.agreed_cluster_id()?,
            pools: self.first_node_ids()?,
            initial_voters: self.voters(&directory_ids),
            directory_ids,
            racks: self.racks(),
            bootstrapped: true,
            volumes: self.first_volumes(),
            formats: BTreeMap::new(),
            controllers: controllers.map(|node| node.id).collect(),
            retiring: BTreeSet::new(),
            departed: BTreeSet::new(),
            voting: None,
            static_voters: BTreeSet::new(),
            recovery: None,
            recovered: None,
            leaving: BTreeSet::new(),
            drained: BTreeSet::new(),
            disks: self.disks(),
            formatted_by: BTreeMap::new(),
            principals: self.nodes.iter().map(|node| node.principals).min().unwrap_or_default(),
            partitioner: if self.nodes.iter().any(|node| node.has_murmur2) {
                Partitioner::Murmur2
            } else {
                Partitioner::Crc32
            },
            observed: ObservedState::default(),
        })
    }

    fn agreed_cluster_id(&self) -> Result<KafkaUuid, String> {
        let id = self.cluster_id().and_then(KafkaUuid::parse);
        let id = id.ok_or_else(|| "the cluster id isn't known".to_owned())?;

        let differs = |node: &&RemainingNode| node.cluster_id.as_deref() != Some(id.as_str());
        match self.nodes.iter().find(differs) {
            Some(node) => Err(format!("node {} has another cluster id than {id}", node.id)),
            None => Ok(id),
        }
    }

    /// Directory ids of the voters, from the status.
    fn directory_ids(&self) -> Result<BTreeMap<i32, KafkaUuid>, String> {
        let quorum = self.status.and_then(|status| status.quorum.as_ref());
        let voters = quorum.map_or_default(|quorum| quorum.voters.as_slice());
        if voters.is_empty() {
            return Err("the status doesn't name the voters".to_owned());
        }
        if voters.iter().any(|voter| voter.directory_id == NO_DIRECTORY) {
            return Err("the quorum is static (kraft.version 0)".to_owned());
        }
        let is_controller = |id: i32| self.nodes.iter().any(|node| node.id == id && node.controller);
        if let Some(voter) = voters.iter().find(|voter| !is_controller(voter.id)) {
            return Err(format!("the StatefulSet of controller {} is missing", voter.id));
        }

        Ok(voters
            .iter()
            .filter_map(|voter| Some((voter.id, KafkaUuid::parse(&voter.directory_id)?)))
            .collect())
    }

    fn voters(&self, directory_ids: &BTreeMap<i32, KafkaUuid>) -> String {
        let voter = |(id, directory): (&i32, &KafkaUuid)| {
            let node = self.nodes.iter().find(|node| node.id == *id)?;
            let host = self.names.node(&node.pool, *id).host;
            Some(format!("{id}@{host}:{}:{directory}", ports::CONTROLLER))
        };
        directory_ids.iter().filter_map(voter).collect::<Vec<_>>().join(",")
    }

    /// First node id of each pool.
    fn first_node_ids(&self) -> Result<BTreeMap<String, i32>, String> {
        let mut ids: BTreeMap<&str, BTreeSet<i32>> = BTreeMap::new();
        for node in &self.nodes {
            ids.entry(&node.pool).or_default().insert(node.id);
        }
        for claim in &self.claims {
            ids.entry(&claim.pool).or_default().insert(claim.node);
        }

        let mut first = BTreeMap::new();
        for (pool, ids) in ids {
            let start = self.first_node_id(pool, &ids);
            let start =
                start.ok_or_else(|| format!("the first node id of pool {pool} isn't known: set firstNodeId"))?;
            first.insert(pool.to_owned(), start);
        }
        Ok(first)
    }

    /// First node id of one pool: from the spec, else the start of the block of 100 ids that has the pool's nodes.
    /// `None` if the ids don't fit in one block, or if the pool's first node is missing.
    fn first_node_id(&self, name: &str, ids: &BTreeSet<i32>) -> Option<i32> {
        let pool = self.pools.iter().find(|pool| pool.name == name);
        let given = pool.and_then(|pool| pool.first_node_id);
        let first = given.or_else(|| Some(ids.first()? / BLOCK * BLOCK))?;
        let block = first..first.saturating_add(BLOCK);

        let has_first_node = |pool: &NodePool| {
            let wanted = block.clone().find(|id| !pool.excluded_node_ids.contains(id));
            pool.replicas == 0 || wanted.is_some_and(|id| ids.contains(&id))
        };
        let fits_in_block = ids.iter().all(|id| block.contains(id));
        let is_certain = given.is_some() || pool.is_none_or(has_first_node);
        (fits_in_block && is_certain).then_some(first)
    }

    fn racks(&self) -> BTreeMap<i32, String> {
        let racks = self.nodes.iter().filter_map(|node| Some((node.id, node.rack.clone()?)));
        racks.collect()
    }

    /// UID of the first metadata PVC of each controller.
    fn first_volumes(&self) -> BTreeMap<i32, String> {
        let controllers = self.nodes.iter().filter(|node| node.controller);
        let uid = |node: &RemainingNode| {
            let name = self.names.node(&node.pool, node.id).claim(0, 0);
            let claim = self.claims.iter().find(|claim| claim.name == name)?;
            Some((node.id, claim.uid.clone()))
        };
        controllers.filter_map(uid).collect()
    }

    fn disks(&self) -> BTreeMap<i32, NodeVolumes> {
        let nodes = self.nodes.iter().map(|node| (node.id, node.pool.as_str()));
        let claims = self.claims.iter().map(|claim| (claim.node, claim.pool.as_str()));
        let all: BTreeMap<i32, &str> = claims.chain(nodes).collect();
        all.into_iter()
            .map(|(id, pool)| (id, self.disks_of(id, &self.names.node(pool, id))))
            .collect()
    }

    /// The PVCs that the pod mounts. For a node without a StatefulSet, the latest PVC of each volume.
    fn disks_of(&self, id: i32, names: &NodeNames) -> NodeVolumes {
        let mounted = self.nodes.iter().find(|node| node.id == id).map(|node| &node.claims);
        let existing = self.claims.iter().filter(|claim| claim.node == id);
        let claim_names = existing.map(|claim| &claim.name).chain(mounted.into_iter().flatten());

        let mut used: Vec<u32> = Vec::new();
        for disk in claim_names.filter_map(|name| names.disk_of(name)) {
            used.resize(used.len().max(disk.index + 1), 0);
            if let Some(used) = used.get_mut(disk.index) {
                *used = (*used).max(disk.generation + 1);
            }
        }

        let latest = |index: usize, used: u32| names.claim(index, used.saturating_sub(1));
        let current: Vec<String> = match mounted {
            Some(mounted) => mounted.clone(),
            None => used
                .iter()
                .enumerate()
                .map(|(index, used)| latest(index, *used))
                .collect(),
        };

        let disk = |name: &String| {
            let claim = self.claims.iter().find(|claim| claim.name == *name);
            Some(NodeVolume {
                generation: names.disk_of(name)?.generation,
                class: claim.and_then(|claim| claim.class.clone()),
            })
        };
        NodeVolumes {
            disks: current.iter().filter_map(disk).collect(),
            used,
        }
    }
}
