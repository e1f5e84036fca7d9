//! Clusters with everything that is needed to render their objects.

use super::resource::{facts, valid_cluster};
use super::yaml;
use crate::model::state::next_state::StateInput;
use crate::model::{Cluster, ClusterState, Node, ObservedListeners, validate};
use crate::render::{DesiredObject, Input, ObjectKind, acl_job, desired_objects, labels};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// A cluster with one node that has both roles and two volumes.
pub const COMBINED: &str = "
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata: {name: small, namespace: lab, uid: 99999999-2222-4333-8444-555555555555, generation: 1}
spec:
  version: 4.4.0
  image: registry.example/kafka@sha256:0000000000000000000000000000000000000000000000000000000000000000
  nodePools:
  - name: all
    roles: [Controller, Broker]
    replicas: 1
    storage: {volumes: [{size: 10Gi, storageClassName: standard}, {size: 20Gi}]}
    resources: {requests: {cpu: '6', memory: 32Gi, ephemeral-storage: 1Gi}}
    template:
      labels: {team: data, app.example/tier: '1'}
      annotations: {note: hello}
      nodeSelector: {disk: fast}
      tolerations: [{key: dedicated, operator: Equal, value: kafka, effect: NoSchedule}]
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions: [{key: arch, operator: In, values: [amd64]}]
            - matchExpressions: [{key: arch, operator: In, values: [arm64]}]
      priorityClassName: high
  highAvailability: {replicationFactor: 1, minInSyncReplicas: 1, rack: {topologyKey: zone}}
  security:
    tls: {minimumVersion: TLSv1.2}
    authorization: {superUsers: ['User:root'], audit: All}
  listeners:
  - name: apps
    port: 9093
    authentication: {type: Mtls}
    allowedPeers:
    - podSelector: {matchLabels: {app: billing}}
      namespaceSelector: {matchLabels: {team: data}}
  tuning:
    config: {num.partitions: '6', num.io.threads: '16'}
    jvm: {options: ['-XX:+UseZGC']}
  monitoring: {jmxExporter: false}
";

pub fn combined_cluster() -> Cluster {
    validate(&yaml::typed(COMBINED).unwrap(), &facts()).unwrap()
}

/// Identity of a new cluster, with counted instead of random ids.
pub fn identity_of(cluster: &Cluster) -> ClusterState {
    let zones: Vec<String> = match cluster.topology_key {
        Some(_) => ["a", "b", "c"].map(String::from).to_vec(),
        None => Vec::new(),
    };
    let plan = StateInput {
        names: &cluster.names,
        pools: &cluster.pools,
        zones: &zones,
    };
    let mut next = 0_u8;
    plan.complete(None, &mut || {
        next += 1;
        [next; 16]
    })
}

/// Owns everything that an [`Input`] borrows.
pub struct World {
    pub cluster: Cluster,
    pub state: ClusterState,
    pub operator_image: String,
    pub operator_namespace: Option<String>,
    pub metrics_from: Vec<productionkafka_api::NetworkPeer>,
    pub certificates: BTreeMap<i32, String>,
    pub withhold_voters: BTreeSet<i32>,
    pub addresses: ObservedListeners,
}

impl World {
    pub fn of(cluster: Cluster) -> Self {
        let state = identity_of(&cluster);
        let ids: Vec<i32> = cluster.nodes(&state).iter().map(|node| node.id).collect();
        Self {
            state,
            operator_image: "docker.io/productionkafka/operator:0.1.0".into(),
            operator_namespace: Some("operators".into()),
            metrics_from: Vec::new(),
            certificates: ids.into_iter().map(|id| (id, format!("0{id}af"))).collect(),
            withhold_voters: BTreeSet::new(),
            addresses: ObservedListeners::default(),
            cluster,
        }
    }

    pub fn input(&self) -> Input<'_> {
        Input {
            cluster: &self.cluster,
            state: &self.state,
            operator_image: &self.operator_image,
            operator_namespace: self.operator_namespace.as_deref(),
            metrics_from: &self.metrics_from,
            certificates: &self.certificates,
            withhold_voters: &self.withhold_voters,
            addresses: &self.addresses,
        }
    }

    pub fn children(&self) -> Vec<DesiredObject> {
        desired_objects(&self.input())
    }

    pub fn node(&self, id: i32) -> Node<'_> {
        let nodes = self.cluster.nodes(&self.state);
        nodes.into_iter().find(|node| node.id == id).unwrap()
    }

    /// Pod template in the StatefulSet of one node.
    pub fn template(&self, id: i32) -> Value {
        let name = self.node(id).names.stateful_set;
        let children = self.children();
        let of_node = |child: &&DesiredObject| child.kind == ObjectKind::StatefulSet && child.name == name;
        children.iter().find(of_node).unwrap().body["spec"]["template"].clone()
    }

    pub fn revision(&self, id: i32) -> String {
        let template = self.template(id);
        template["metadata"]["annotations"][labels::REVISION]
            .as_str()
            .unwrap()
            .to_owned()
    }
}

pub fn demo() -> World {
    World::of(valid_cluster())
}

pub fn combined() -> World {
    World::of(combined_cluster())
}

pub fn demo_acl_job() -> Vec<DesiredObject> {
    let world = demo();
    acl_job(
        &world.cluster,
        &world.state,
        "operator:1",
        "0123456789abcdef",
        &["{\"acls\":[]}".to_owned(), "{}".to_owned()],
    )
}

/// Pod specs of all StatefulSets and Jobs.
pub fn pod_specs(children: &[DesiredObject]) -> Vec<&Value> {
    children
        .iter()
        .filter(|child| matches!(child.kind, ObjectKind::StatefulSet | ObjectKind::Job))
        .map(|child| &child.body["spec"]["template"]["spec"])
        .collect()
}
