//! A cluster's objects, rendered and hashed once and cached until an input changes.

use crate::k8s::apply::HashedObject;
use productionkafka_decisions::model::{Cluster, ClusterState, ObservedListeners};
use productionkafka_decisions::planner::cluster::certificates::desired::desired_certificates;
use productionkafka_decisions::planner::cluster::rolling_update::pod_templates::{config_maps_of, revision};
use productionkafka_decisions::planner::cluster::status;
use productionkafka_decisions::planner::security_controls;
use productionkafka_decisions::render::input::Input;
use productionkafka_decisions::render::{self, ObjectKind};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone, Debug)]
pub struct RenderedCluster {
    pub cluster: Cluster,
    pub state: ClusterState,
    operator_image: String,
    certificates: BTreeMap<i32, String>,
    withheld: BTreeSet<i32>,
    addresses: ObservedListeners,
    mounted_certificates: Vec<MountedCertificate>,
    /// Objects that the pods mount or that protect them. They're applied before the StatefulSets.
    pub before: Vec<HashedObject>,
    pub stateful_sets: Vec<HashedObject>,
    /// Revision that each StatefulSet should have, by its name.
    pub revisions: BTreeMap<String, String>,
    /// Security controls that these objects violate.
    pub failed_controls: Vec<security_controls::Outcome>,
    /// Memory of these objects.
    pub bytes: usize,
}

/// The Secret with a node's certificate, and the StatefulSet that mounts it.
#[derive(Clone, Debug)]
struct MountedCertificate {
    secret: String,
    stateful_set: String,
}

impl RenderedCluster {
    /// Returns `known` if its input is the same, otherwise renders the objects.
    pub fn of(input: &Input<'_>, known: Option<Arc<Self>>) -> Arc<Self> {
        match known {
            Some(known) if known.follows_from(input) => known,
            _ => Arc::new(Self::new(input)),
        }
    }

    fn new(input: &Input<'_>) -> Self {
        let objects = render::desired_objects(input);
        let failed_controls = status::of_objects(&objects.iter().collect::<Vec<_>>());
        let revisions = objects
            .iter()
            .filter_map(|set| Some((set.name.clone(), revision(&set.body)?.to_owned())))
            .collect();
        let (stateful_sets, before): (Vec<HashedObject>, Vec<HashedObject>) = HashedObject::compressed(&objects)
            .into_iter()
            .partition(|object| object.kind == ObjectKind::StatefulSet);

        Self {
            bytes: before.iter().chain(&stateful_sets).map(HashedObject::bytes).sum(),
            failed_controls,
            cluster: input.cluster.clone(),
            state: input.state.clone(),
            operator_image: input.operator_image.to_owned(),
            certificates: input.certificates.clone(),
            withheld: input.withhold_voters.clone(),
            addresses: input.addresses.clone(),
            mounted_certificates: mounted_certificates(input),
            revisions,
            before,
            stateful_sets,
        }
    }

    /// The operator's namespace isn't compared: it can't change while this process runs.
    fn follows_from(&self, input: &Input<'_>) -> bool {
        self.state == *input.state
            && self.operator_image == input.operator_image
            && self.certificates == *input.certificates
            && self.withheld == *input.withhold_voters
            && self.addresses == *input.addresses
            && self.cluster == *input.cluster
    }

    /// The objects that come before the StatefulSets, without these PVCs.
    pub fn before_without(&self, claims: &BTreeSet<String>) -> Cow<'_, [HashedObject]> {
        if claims.is_empty() {
            return Cow::Borrowed(&self.before);
        }

        let is_left_out =
            |object: &HashedObject| object.kind == ObjectKind::PersistentVolumeClaim && claims.contains(&object.name);
        self.before
            .iter()
            .filter(|object| !is_left_out(object))
            .cloned()
            .collect()
    }

    /// Every object, in the order in which they're applied.
    pub fn children(&self) -> impl Iterator<Item = &HashedObject> {
        self.before.iter().chain(&self.stateful_sets)
    }

    /// StatefulSets whose ConfigMaps and certificates have all been written. Without one of them, a pod would never
    /// start. `has_secret` tells whether the Secret of a certificate has been written.
    pub fn mountable(
        &self,
        is_written: impl Fn(&HashedObject) -> bool,
        has_secret: impl Fn(&str) -> bool,
    ) -> impl Iterator<Item = &HashedObject> {
        let without_certificate: BTreeSet<&str> = self
            .mounted_certificates
            .iter()
            .filter(|certificate| !has_secret(&certificate.secret))
            .map(|certificate| certificate.stateful_set.as_str())
            .collect();

        let maps = self
            .before
            .iter()
            .filter(|desired| desired.kind == ObjectKind::ConfigMap);
        let missing: BTreeSet<&str> = maps
            .filter(|desired| !is_written(desired))
            .map(|desired| desired.name.as_str())
            .collect();

        let sets = self.stateful_sets.iter();
        let sets = sets.filter(move |desired| !without_certificate.contains(desired.name.as_str()));
        sets.filter(move |desired| {
            // One that can't be parsed fails when it's applied.
            missing.is_empty()
                || !desired
                    .object()
                    .is_ok_and(|set| config_maps_of(&set.body).any(|name| missing.contains(name)))
        })
    }
}

fn mounted_certificates(input: &Input<'_>) -> Vec<MountedCertificate> {
    let nodes = input.cluster.nodes(input.state).into_iter();
    let stateful_sets: BTreeMap<i32, String> = nodes.map(|node| (node.id, node.names.stateful_set)).collect();

    desired_certificates(input.cluster, input.state, input.addresses)
        .into_iter()
        .filter_map(|certificate| {
            Some(MountedCertificate {
                stateful_set: stateful_sets.get(&certificate.node?)?.clone(),
                secret: certificate.secret,
            })
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_decisions::test_support::objects::identity_of;
    use productionkafka_decisions::test_support::resource::valid_cluster;

    #[test]
    fn objects_are_rendered_again_only_if_an_input_has_changed() {
        let cluster = valid_cluster();
        let state = identity_of(&cluster);
        let no_voters = BTreeSet::new();
        let serials = BTreeMap::new();
        let no_addresses = ObservedListeners::default();
        let input = Input {
            cluster: &cluster,
            state: &state,
            operator_image: "operator:1",
            operator_namespace: None,
            metrics_from: &[],
            certificates: &serials,
            withhold_voters: &no_voters,
            addresses: &no_addresses,
        };

        let first = RenderedCluster::of(&input, None);
        assert_eq!(first.revisions.len(), 6);
        assert_eq!(first.children().count(), render::desired_objects(&input).len());

        let same = (cluster.clone(), state.clone());
        let equal = Input {
            cluster: &same.0,
            state: &same.1,
            ..input
        };
        assert!(Arc::ptr_eq(
            &first,
            &RenderedCluster::of(&equal, Some(Arc::clone(&first)))
        ));

        let newer = Cluster {
            jmx_exporter: !cluster.jmx_exporter,
            ..cluster.clone()
        };
        let formed = ClusterState {
            bootstrapped: true,
            ..state.clone()
        };
        let users = ObservedListeners {
            listener_files: Some("1".to_owned()),
            ..ObservedListeners::default()
        };
        let renewed = BTreeMap::from([(100, "01".to_owned())]);
        let withheld = BTreeSet::from([0]);
        let changes = [
            Input {
                cluster: &newer,
                ..input
            },
            Input {
                state: &formed,
                ..input
            },
            Input {
                operator_image: "operator:2",
                ..input
            },
            Input {
                certificates: &renewed,
                ..input
            },
            Input {
                addresses: &users,
                ..input
            },
            Input {
                withhold_voters: &withheld,
                ..input
            },
        ];

        for (index, changed) in changes.into_iter().enumerate() {
            let other = RenderedCluster::of(&changed, Some(Arc::clone(&first)));
            assert!(!Arc::ptr_eq(&first, &other), "{index}");
        }
    }
}
