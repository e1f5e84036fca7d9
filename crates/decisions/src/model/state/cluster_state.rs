//! The identity of a cluster: ids that must never be generated twice, and what else must survive the resource. The
//! operator writes it to a ConfigMap before the first node exists. That ConfigMap outlives the ProductionKafka
//! resource, so a resource that is deleted and created again adopts the identity, and with it the data.

use super::observed_state::ObservedState;
use crate::model::pool::BLOCK;
use crate::model::principals::Principals;
use crate::model::settings::client_tuning::Partitioner;
use crate::model::{KafkaUuid, KafkaVersion, NodeVolumes, Pool};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Key of the identity in its ConfigMap.
pub const KEY: &str = "identity.json";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ClusterState {
    pub cluster_id: KafkaUuid,
    /// First node id of each pool, including pools that were removed.
    pub pools: BTreeMap<String, i32>,
    /// Directory ids of the initial voters, by node id. They are never used again for an empty volume.
    pub directory_ids: BTreeMap<i32, KafkaUuid>,
    /// Value of `--initial-controllers` for the quorum bootstrap: `id@host:port:directoryId,…`.
    pub initial_voters: String,
    /// Failure domain (`broker.rack`) of each node.
    #[serde(default)]
    pub racks: BTreeMap<i32, String>,
    /// True once the quorum was observed with a leader and all initial voters running. From then on no volume is
    /// formatted as an initial voter.
    #[serde(default)]
    pub bootstrapped: bool,
    /// UID of each controller's first metadata PVC. A different UID during the quorum bootstrap means that the volume
    /// was lost.
    #[serde(default)]
    pub volumes: BTreeMap<i32, String>,
    /// During the quorum bootstrap: how each controller's pod may format its volume (see `FirstFormat`). A permission
    /// is valid for one pod, whose PVC the operator has checked. A replacement pod needs a new permission.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub formats: BTreeMap<i32, String>,
    /// Nodes with the role `Controller`: those in the spec, and removed ones that still have a vote.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub controllers: BTreeSet<i32>,
    /// Controllers that were removed from the spec. They keep running unchanged until the quorum has committed the
    /// removal of their vote.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub retiring: BTreeSet<i32>,
    /// Controllers that were decommissioned but are still registered in Kafka. Kafka can unregister controllers only
    /// from 4.4 on (KIP-1312).
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub departed: BTreeSet<i32>,
    /// Time of the last voter change that was requested (RFC 3339), until Kafka has answered. Without an answer it may
    /// still take effect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub voting: Option<String>,
    /// Voters of a quorum that was created with `controller.quorum.voters` and isn't dynamic yet (`kraft.version` 0).
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub static_voters: BTreeSet<i32>,
    /// A user's decision to continue with a single controller, while it's being carried out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovery: Option<RecoveryDecision>,
    /// The last such decision that was carried out, exactly as the user wrote it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovered: Option<String>,
    /// Brokers that are being decommissioned. They keep running unchanged until they have no replicas.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub leaving: BTreeSet<i32>,
    /// Nodes that have no data and no vote any more and are being removed. This can't be undone.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub drained: BTreeSet<i32>,
    /// The volumes of each node, which determine the names of its PVCs.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub disks: BTreeMap<i32, NodeVolumes>,
    /// Kafka version that formatted a volume of the node, if earlier versions can't read that volume.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub formatted_by: BTreeMap<i32, String>,
    /// Which principal names of nodes and of the operator Kafka accepts.
    #[serde(default, skip_serializing_if = "is_default")]
    pub principals: Principals,
    /// The partitioner in new Secrets of users. It's chosen when the cluster is created, or by the spec.
    #[serde(default, skip_serializing_if = "is_default")]
    pub partitioner: Partitioner,
    /// Stored under its own key.
    #[serde(skip)]
    pub observed: ObservedState,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// The decision to continue with one controller after the volumes of the others were lost for good.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RecoveryDecision {
    pub survivor: i32,
    /// End offset of the survivor's metadata log, as the user saw it when deciding.
    pub log_end: i64,
    /// Pods created before this time are replaced (RFC 3339).
    pub since: String,
    /// The decision exactly as the user wrote it.
    pub asked: String,
}

impl ClusterState {
    /// Starts a recovery: assigns new volumes to all controllers but the survivor. With their old volumes and the old
    /// set of voters they could form a second quorum.
    pub fn abandon_others(&mut self, recovery: &RecoveryDecision) {
        for (id, disks) in &mut self.disks {
            if *id != recovery.survivor && self.controllers.contains(id) {
                *disks = std::mem::take(disks).abandoned();
                if self.observed.served_claims.contains_key(id) {
                    self.observed.abandoned_brokers.insert(*id);
                }
            }
        }

        self.voting = None;
        self.recovery = Some(recovery.clone());
    }

    /// Records which Kafka version formats the volumes that are new compared to `last`. Volumes of a new cluster need
    /// no record: its `metadata.version` already prevents a downgrade.
    pub fn record_formats(&mut self, last: &Self, version: KafkaVersion) {
        for (id, disks) in &self.disks {
            let previous = last.disks.get(id).map_or_default(|disks| disks.disks.as_slice());
            if disks.disks.iter().all(|disk| previous.contains(disk)) {
                continue;
            }

            if version.formats_for_itself() {
                self.formatted_by.insert(*id, version.to_string());
            } else {
                self.formatted_by.remove(id);
            }
        }
    }

    /// Updates which nodes are being decommissioned. Brokers are included only if they exist; controllers always,
    /// since they may have a vote. A node that is back in the spec stays, unless its removal has already begun.
    pub fn part(&mut self, pools: &[Pool], existing: impl IntoIterator<Item = i32>) {
        let known: BTreeSet<i32> = existing.into_iter().chain(self.leaving.iter().copied()).collect();

        let mut leaving = BTreeSet::new();
        for pool in pools.iter().filter(|pool| pool.roles.broker) {
            let Some(&first) = self.pools.get(&pool.name) else {
                continue;
            };
            let wanted: BTreeSet<i32> = pool.ids(first).collect();
            let surplus = known.range(first..first.saturating_add(BLOCK));
            leaving.extend(surplus.filter(|id| !wanted.contains(id) && !self.drained.contains(id)));
        }
        self.leaving = leaving;

        let wanted = self.wanted_controllers(pools);
        let surplus = self.controllers.difference(&wanted);
        self.retiring = surplus.filter(|id| !self.drained.contains(id)).copied().collect();
        self.controllers = wanted.union(&self.retiring).copied().collect();

        self.departed.retain(|id| !self.controllers.contains(id));
        self.complete_volumes(pools);
    }

    /// A node that was found running, and that the state doesn't know, would otherwise restart without volumes.
    fn complete_volumes(&mut self, pools: &[Pool]) {
        for id in self.leaving.union(&self.retiring).copied().collect::<Vec<_>>() {
            let pool = pools.iter().find(|pool| self.pool_of(id) == Some(&pool.name));
            let has_no_volumes = self.disks.get(&id).is_none_or(|known| known.disks.is_empty());
            if has_no_volumes && let Some(pool) = pool {
                self.disks.entry(id).or_default().extend(&pool.volumes);
            }
        }
    }

    /// Whether the quorum can't have had a leader, because no majority of its voters was permitted to format a volume. No
    /// node has records then.
    pub fn has_never_started(&self) -> bool {
        let permitted = self.directory_ids.keys().filter(|id| self.volumes.contains_key(id));
        !self.bootstrapped && permitted.count() * 2 <= self.directory_ids.len()
    }

    /// Whether the node may have written to a volume.
    pub fn may_have_run(&self, id: i32) -> bool {
        let in_use = &self.observed.volumes_in_use;
        // A cluster that has formed has nodes that run, so an empty list was lost.
        self.volumes.contains_key(&id) || in_use.contains_key(&id) || (self.bootstrapped && in_use.is_empty())
    }

    /// Controllers in the spec, without ids whose previous node is still being removed.
    pub fn wanted_controllers(&self, pools: &[Pool]) -> BTreeSet<i32> {
        let pools = pools.iter().filter(|pool| pool.roles.controller);
        let ids = pools.filter_map(|pool| Some(pool.ids(*self.pools.get(&pool.name)?)));
        ids.flatten().filter(|id| !self.drained.contains(id)).collect()
    }

    /// Call this once the quorum has committed the removal of a controller's vote. If the spec still has the node as a
    /// broker, it continues as one; otherwise it's removed.
    pub fn retire(&mut self, id: i32, pools: &[Pool]) {
        self.retiring.remove(&id);
        self.controllers.remove(&id);
        self.departed.insert(id);

        let is_in_spec = pools.iter().any(|pool| {
            self.pools
                .get(&pool.name)
                .is_some_and(|first| pool.ids(*first).any(|wanted| wanted == id))
        });
        if !is_in_spec && !self.leaving.contains(&id) {
            self.drained.insert(id);
        }
    }

    /// The pool that a node's id belongs to.
    pub fn pool_of(&self, id: i32) -> Option<&str> {
        let mut blocks = self.pools.iter();
        let found = blocks.find(|(_, first)| (**first..first.saturating_add(BLOCK)).contains(&id));
        found.map(|(pool, _)| pool.as_str())
    }
}

/// How a controller may format its volume during the quorum bootstrap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FirstFormat {
    /// As an initial voter, with the directory id that the other voters expect.
    Voter,
    /// As an observer, because this isn't the controller's first volume. With the old directory id it would vote with
    /// an empty log.
    Observer,
}

impl FirstFormat {
    const ALL: [(Self, &str); 2] = [(Self::Voter, "Voter"), (Self::Observer, "Observer")];

    /// The permission for the pod with this UID, as stored in the identity.
    pub fn permit(self, pod_uid: &str) -> String {
        let word = Self::ALL.iter().find(|(role, _)| *role == self).map(|(_, word)| *word);
        format!("{pod_uid} {}", word.unwrap_or_default())
    }

    /// What a stored permission allows the pod with this UID to do; `None` if it was given to another pod.
    pub fn permitted(permit: &str, pod_uid: &str) -> Option<Self> {
        let (uid, word) = permit.split_once(' ')?;
        if pod_uid.is_empty() || uid != pod_uid {
            return None;
        }

        Self::ALL
            .iter()
            .find(|(_, known)| *known == word)
            .map(|(role, _)| *role)
    }
}

/// Key of a node's permission in the identity ConfigMap.
pub fn format_key(node_id: i32) -> String {
    format!("format-{node_id}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::state::next_state::StateInput;
    use crate::test_support::resource::valid_cluster;

    fn counter() -> impl FnMut() -> [u8; 16] {
        let mut next = 0_u8;
        move || {
            next += 1;
            [next; 16]
        }
    }

    #[test]
    fn a_new_identity_lists_every_controller_as_an_initial_voter() {
        let cluster = valid_cluster();
        let plan = StateInput {
            names: &cluster.names,
            pools: &cluster.pools,
            zones: &["a".into(), "b".into()],
        };
        let state = plan.complete(None, &mut counter());

        assert_eq!(
            state.pools,
            BTreeMap::from([("controllers".into(), 0), ("brokers".into(), 100)])
        );
        assert_eq!(state.directory_ids.keys().copied().collect::<Vec<_>>(), [0, 1, 2]);
        assert!(
            state
                .initial_voters
                .starts_with("0@orders-controllers-0-0.orders-nodes.kafka.svc:9090:")
        );
        assert_eq!(state.racks[&100], "a");
        assert_eq!(state.racks[&101], "b");
        assert_eq!(state.racks[&102], "a");
        assert!(!state.bootstrapped);
    }

    #[test]
    fn a_broker_that_the_state_did_not_know_is_decommissioned_with_a_volume() {
        let cluster = valid_cluster();
        let plan = StateInput {
            names: &cluster.names,
            pools: &cluster.pools,
            zones: &[],
        };

        let mut state = plan.complete(None, &mut counter());
        state.part(&cluster.pools, [100, 101, 102, 103]);
        let nodes = cluster.nodes(&state);
        assert!(nodes.iter().any(|node| node.id == 103 && node.leaving));
        assert!(nodes.iter().all(|node| !node.disks.is_empty()));
    }

    #[test]
    fn a_new_broker_waits_until_the_state_has_its_volumes() {
        let mut cluster = valid_cluster();
        let plan = StateInput {
            names: &cluster.names,
            pools: &cluster.pools,
            zones: &[],
        };
        let state = plan.complete(None, &mut counter());

        let before = cluster.nodes(&state).len();
        cluster.pools[1].replicas += 1;
        assert_eq!(cluster.nodes(&state).len(), before);
    }

    #[test]
    fn only_volumes_added_after_an_upgrade_are_recorded() {
        let cluster = valid_cluster();
        let version = |text| KafkaVersion::parse(text).unwrap();
        let plan = StateInput {
            names: &cluster.names,
            pools: &cluster.pools,
            zones: &[],
        };

        let first = plan.complete(None, &mut counter());
        let mut upgraded = first.clone();
        upgraded.record_formats(&first, version("4.4.0"));
        assert_eq!(upgraded, first);

        let disks = upgraded.disks.get_mut(&101).unwrap();
        disks.renew(0, None);
        upgraded.record_formats(&first, version("4.4.0"));
        assert_eq!(upgraded.formatted_by, BTreeMap::from([(101, "4.4.0".to_owned())]));

        let mut back = upgraded.clone();
        back.disks.get_mut(&101).unwrap().renew(0, None);
        back.record_formats(&upgraded, version("4.3.1"));
        assert_eq!(back.formatted_by, BTreeMap::new());
    }

    #[test]
    fn adding_a_pool_does_not_change_existing_ids() {
        let mut cluster = valid_cluster();
        let plan = StateInput {
            names: &cluster.names,
            pools: &cluster.pools,
            zones: &[],
        };
        let first = plan.complete(None, &mut counter());

        let mut more = cluster.pools[1].clone();
        more.name = "more".into();
        cluster.pools.insert(0, more);
        let plan = StateInput {
            names: &cluster.names,
            pools: &cluster.pools,
            zones: &["z".into()],
        };
        let second = plan.complete(Some(first.clone()), &mut counter());

        assert_eq!(second.cluster_id, first.cluster_id);
        assert_eq!(second.directory_ids, first.directory_ids);
        assert_eq!(second.initial_voters, first.initial_voters);
        assert_eq!(second.pools["brokers"], 100);
        assert_eq!(second.pools["more"], 200);
    }

    #[test]
    fn a_format_permission_is_valid_for_one_pod_only() {
        for role in [FirstFormat::Voter, FirstFormat::Observer] {
            let permit = role.permit("uid-1");
            assert_eq!(FirstFormat::permitted(&permit, "uid-1"), Some(role));
            assert_eq!(FirstFormat::permitted(&permit, "uid-2"), None);
        }
        for text in ["", "uid-1", "uid-1 Leader", " Voter"] {
            assert_eq!(FirstFormat::permitted(text, "uid-1"), None, "{text}");
        }
        assert_eq!(FirstFormat::permitted(" Voter", ""), None);
    }

    #[test]
    fn a_broker_removed_from_the_spec_is_decommissioned_unless_it_is_added_back() {
        let mut cluster = valid_cluster();
        let complete = |cluster: &crate::model::Cluster, old| {
            let plan = StateInput {
                names: &cluster.names,
                pools: &cluster.pools,
                zones: &["a".into(), "b".into(), "c".into()],
            };
            plan.complete(old, &mut counter())
        };
        let ids = |cluster: &crate::model::Cluster, state: &ClusterState| -> Vec<(i32, bool)> {
            let nodes = cluster.nodes(state).into_iter();
            nodes
                .filter(|node| node.id >= 100)
                .map(|node| (node.id, node.leaving))
                .collect()
        };

        let mut state = complete(&cluster, None);
        let existing = [0, 1, 2, 100, 101, 102];
        state.part(&cluster.pools, existing);
        assert_eq!(state.leaving, BTreeSet::new());

        cluster.pools[1].excluded = BTreeSet::from([101]);
        let mut state = complete(&cluster, Some(state));
        state.part(&cluster.pools, existing);
        assert_eq!(
            ids(&cluster, &state),
            [(100, false), (101, true), (102, false), (103, false)]
        );
        assert_eq!(state.racks[&103], "b", "its successor takes its rack");

        cluster.pools[1].replicas = 1;
        state.part(&cluster.pools, []);
        assert_eq!(state.leaving, BTreeSet::from([101]), "what never existed needn't leave");
        state.part(&cluster.pools, [102]);
        assert_eq!(state.leaving, BTreeSet::from([101, 102]));

        cluster.pools[1].replicas = 2;
        state.part(&cluster.pools, [102]);
        assert_eq!(ids(&cluster, &state), [(100, false), (101, true), (102, false)]);

        state.leaving.clear();
        state.drained = BTreeSet::from([101, 102]);
        state.part(&cluster.pools, existing);
        assert_eq!(
            ids(&cluster, &state),
            [(100, false)],
            "removed first, made again after that"
        );

        cluster.pools[1].excluded.clear();
        assert_eq!(state.pool_of(102), Some("brokers"));
    }

    #[test]
    fn a_removed_controller_keeps_its_role_until_it_has_no_vote() {
        let mut cluster = valid_cluster();
        let complete = |cluster: &crate::model::Cluster, old| {
            let plan = StateInput {
                names: &cluster.names,
                pools: &cluster.pools,
                zones: &[],
            };
            let mut state = plan.complete(old, &mut counter());
            state.part(&cluster.pools, [0, 1, 2, 100, 101, 102]);
            state
        };

        let state = complete(&cluster, None);
        assert_eq!((state.controllers.len(), state.retiring.len()), (3, 0));

        cluster.pools[0].replicas = 1;
        let mut state = complete(&cluster, Some(state));
        assert_eq!(state.retiring, BTreeSet::from([1, 2]));
        let nodes = |cluster: &crate::model::Cluster, state: &ClusterState| -> Vec<(i32, bool)> {
            let nodes = cluster.controller_nodes(state).into_iter();
            nodes.map(|node| (node.id, node.leaving)).collect()
        };
        assert_eq!(nodes(&cluster, &state), [(0, false), (1, true), (2, true)]);

        state.retire(2, &cluster.pools);
        assert_eq!((state.retiring.len(), state.drained.clone()), (1, BTreeSet::from([2])));
        assert_eq!(nodes(&cluster, &state), [(0, false), (1, true)]);

        // Controller 1 was still retiring, so it stays. Controller 2 is already being removed, which must finish
        // first.
        cluster.pools[0].replicas = 3;
        let state = complete(&cluster, Some(state));
        assert_eq!(nodes(&cluster, &state), [(0, false), (1, false)]);
    }

    #[test]
    fn a_combined_node_can_continue_as_a_broker() {
        let mut cluster = valid_cluster();
        cluster.pools[1].roles.controller = true;
        cluster.pools[0].replicas = 0;
        let plan = StateInput {
            names: &cluster.names,
            pools: &cluster.pools,
            zones: &[],
        };

        let mut state = plan.complete(None, &mut counter());
        state.part(&cluster.pools, [100, 101, 102]);
        assert_eq!(state.controllers, BTreeSet::from([100, 101, 102]));

        cluster.pools[1].roles.controller = false;
        cluster.pools[0].replicas = 3;
        state.part(&cluster.pools, [100, 101, 102]);
        assert_eq!(state.retiring, BTreeSet::from([100, 101, 102]));
        let roles = |cluster: &crate::model::Cluster, state: &ClusterState| {
            let nodes = cluster.nodes(state);
            let node = nodes.iter().find(|node| node.id == 101).unwrap();
            (node.roles.display(), node.leaving)
        };
        assert_eq!(roles(&cluster, &state), ("Controller,Broker", false));

        state.retire(101, &cluster.pools);
        assert_eq!(roles(&cluster, &state), ("Broker", false));
        let controllers: Vec<i32> = cluster.controller_nodes(&state).iter().map(|node| node.id).collect();
        assert!(controllers.ends_with(&[100, 102]), "{controllers:?}");
        assert!(state.drained.is_empty());
    }

    #[test]
    fn an_identity_is_unchanged_after_serialization() {
        let cluster = valid_cluster();
        let plan = StateInput {
            names: &cluster.names,
            pools: &cluster.pools,
            zones: &["a".into()],
        };

        let state = plan.complete(None, &mut counter());
        let text = serde_json::to_string(&state).unwrap();
        assert_eq!(serde_json::from_str::<ClusterState>(&text).unwrap(), state);
    }
}
