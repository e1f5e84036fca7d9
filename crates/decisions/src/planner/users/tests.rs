//! What the tests of the decisions about users share.

use super::credentials::credentials_input::{CredentialsInput, Endpoint, ExistingCredentials, ObservedUser};
use super::credentials::password_from::Source;
use super::credentials::stored_credentials::{PASSWORD, SecretTexts, StoredCredentials};
use super::foreign_access::Others;
use super::input::{ClusterFacts, Users};
use super::known::{KnownAcls, KnownUser, RunningJob};
use super::principals::FINALIZER;
use super::snapshot::UsersSnapshot;
use crate::model::Cluster;
use crate::model::listeners::listener_changes::ListenerRecords;
use crate::model::principals::Principals;
use crate::model::settings::client_tuning::Partitioner;
use crate::planner::users::acl::batches;
use crate::planner::users::credentials::credential_rotation::{Phase, Rotation};
use crate::test_support::resource::valid_cluster;
use jiff::Timestamp;
use productionkafka_api::{KafkaUser, TeamResource};
use productionkafka_kafka_client::{
    AclBinding, AclOperation, AclPatternType, AclPermission, AclResourceType, ScramCredential, ScramMechanism,
};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

pub fn at(second: i64) -> Timestamp {
    Timestamp::from_second(second).unwrap()
}

/// A SCRAM user with the finalizer, changed by a merge patch. `shop/app` is the user `app` of the team `shop`.
pub fn user(full_name: &str, patch: &Value) -> KafkaUser {
    let (namespace, name) = full_name.split_once('/').unwrap_or(("kafka", full_name));
    let mut user = json!({
        "metadata": {"name": name, "namespace": namespace, "uid": full_name, "generation": 1, "finalizers": [FINALIZER]},
        "spec": {"cluster": "orders", "clusterNamespace": "kafka", "authentication": {"type": "ScramSha512"}},
    });
    json_patch::merge(&mut user, patch);
    serde_json::from_value(user).unwrap()
}

/// The patch that sets fields of `spec.authentication`.
pub fn login(authentication: &Value) -> Value {
    json!({"spec": {"authentication": authentication}})
}

/// The patch that lets a user read a topic.
pub fn reading(topic: &str) -> Value {
    json!({"spec": {"acls": [{"resource": {"type": "Topic", "name": topic}, "operations": ["Read"]}]}})
}

/// The ACL that lets a user read a topic.
pub fn acl(name: &str, topic: &str) -> AclBinding {
    AclBinding {
        principal: format!("User:{name}"),
        resource_type: AclResourceType::Topic,
        resource_name: topic.into(),
        pattern_type: AclPatternType::Literal,
        operation: AclOperation::Read,
        permission: AclPermission::Allow,
        host: "*".into(),
    }
}

pub fn topics<'a>(acls: impl IntoIterator<Item = &'a AclBinding>) -> Vec<&'a str> {
    acls.into_iter().map(|acl| acl.resource_name.as_str()).collect()
}

/// The password `present` with 5000 iterations, in a phase that began at second 0.
pub fn stored_password(phase: Phase, generation: u32) -> StoredCredentials {
    StoredCredentials {
        texts: SecretTexts::of([(PASSWORD, "present".to_owned())]),
        rotation: Rotation {
            phase,
            generation,
            iterations: Some(5_000),
            ..Rotation::first(None, at(0))
        },
        until: None,
        partitioner: None,
    }
}

pub const fn sha512(iterations: i32) -> ScramCredential {
    ScramCredential {
        mechanism: ScramMechanism::Sha512,
        iterations,
    }
}

/// A Job of an earlier process, which may change any principal.
pub fn unknown_job() -> RunningJob {
    RunningJob {
        name: "job".into(),
        grants: None,
        start_problem: None,
        since: at(0),
    }
}

/// A cluster with the team `shop`, its users, and what Kafka had at second 100.
pub struct World {
    pub staying: Vec<Arc<KafkaUser>>,
    pub leaving: Vec<Arc<KafkaUser>>,
    pub known: HashMap<String, KnownUser>,
    pub acls: KnownAcls,
    pub snapshot: UsersSnapshot,
    pub cluster: Cluster,
    pub listeners: ListenerRecords,
    /// The credentials of the user in [`World::credentials_input`].
    pub existing: ExistingCredentials,
    pub observed: ObservedUser,
}

impl World {
    pub fn empty() -> Self {
        let team = json!({"namespace": "shop", "topicPrefixes": ["shop."], "userPrefixes": ["shop-"]});
        let mut cluster = valid_cluster();
        cluster.teams = vec![serde_json::from_value(team).unwrap()];

        let mut acls = KnownAcls {
            has_listed_jobs: true,
            ..KnownAcls::default()
        };
        acls.in_kafka.seen(&[]);

        Self {
            staying: Vec::new(),
            leaving: Vec::new(),
            known: HashMap::new(),
            acls,
            snapshot: UsersSnapshot {
                at: at(100),
                compared: at(100),
                scram: BTreeMap::new(),
                quotas: BTreeMap::new(),
                principals: BTreeSet::new(),
                acls: BTreeMap::new(),
                entries: 0,
            },
            cluster,
            listeners: ListenerRecords::default(),
            existing: ExistingCredentials {
                stored: None,
                source: Source::Generated,
            },
            observed: ObservedUser::default(),
        }
    }

    /// Adds a resource that was never applied.
    pub fn add_new(&mut self, user: KafkaUser) -> &mut KnownUser {
        let name = user.full_name();
        self.staying.push(Arc::new(user));
        self.known.entry(name).or_default()
    }

    /// Adds a user whose Secret is written.
    pub fn add_applied(&mut self, user: KafkaUser) -> &mut KnownUser {
        let hash = self.facts().secret_inputs_hash(&user);
        let known = self.add_new(user);
        known.ownership.others = Some(Others::default());
        known.secret.inputs_hash = Some(hash);
        known.secret.credentials = Some(stored_password(Phase::Steady, 1));
        known
    }

    /// Adds a user that was applied, and is being deleted.
    pub fn add_deleted(&mut self, user: KafkaUser) {
        self.add_applied(user);
        self.leaving.extend(self.staying.pop());
    }

    pub fn known_mut(&mut self, name: &str) -> &mut KnownUser {
        self.known.get_mut(name).unwrap()
    }

    pub fn add_to_kafka(&mut self, acl: AclBinding) {
        self.snapshot.principals.insert(acl.principal.clone());
        self.snapshot.acls.entry(acl.principal.clone()).or_default().insert(acl);

        let mut all = self.snapshot.acls.values().flatten().cloned().collect();
        self.acls.in_kafka.seen(&batches::by_principal(&mut all));
    }

    pub fn users(&self) -> Users<'_> {
        Users {
            staying: &self.staying,
            leaving: &self.leaving,
            known: &self.known,
            acls: &self.acls,
        }
    }

    pub fn facts(&self) -> ClusterFacts<'_> {
        ClusterFacts {
            cluster: &self.cluster,
            listeners: &self.listeners,
            metadata_version: Some(i32::MAX),
            principals: Principals::default(),
            partitioner: Partitioner::Murmur2,
            throttle: None,
            denies_writes: false,
            inputs_hash: 0,
        }
    }

    /// At second 100, without a clients CA.
    pub fn credentials_input<'a>(&'a self, user: &'a KafkaUser) -> CredentialsInput<'a> {
        CredentialsInput {
            user,
            facts: self.facts(),
            endpoint: Some(Endpoint {
                bootstrap: "orders:9094".into(),
                authority: Some("the CA".into()),
                is_public: false,
            }),
            signer: None,
            ca_problems: Vec::new(),
            existing: &self.existing,
            observed: &self.observed,
            deleted_generation: None,
            now: at(100),
        }
    }
}

/// How one row of a table differs from the others.
pub type Edit = fn(&mut World);
