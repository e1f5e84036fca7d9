//! An in-memory Kafka cluster: formatted volumes, a quorum that has a leader while most of its voters run, brokers,
//! topics, credentials and ACLs. It survives when the operator is killed.

pub mod brokers;
mod bucket;
pub(super) mod kafka_admin;
mod kafka_changes;
mod kafka_rules;
mod loggers;
mod partition;
mod replicas;
pub mod replication;
pub mod settings;

use super::apiserver::Apiserver;
use super::faults::Gate;
use super::invariants::voters;
use super::request::Key;
use super::secrets::Credentials;
use productionkafka_decisions::planner::users::acl::AclDocument;
use productionkafka_decisions::render::labels;
use productionkafka_kafka_client::groups::lag::GroupLag;
use productionkafka_kafka_client::log::metadata_log::{LeaderChange, Leadership};
use productionkafka_kafka_client::views::Readers;
use productionkafka_kafka_client::{
    AclBinding, BrokerError, ErrorCode, QuotaEntity, QuotaValues, Reassignment, ScramMechanism, ScramUpsert, TopicId,
    TopicPartition,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use settings::Settings;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Mutex, MutexGuard};
use uuid::Uuid;

/// What a volume was formatted as.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disk {
    pub cluster: String,
    pub directory: String,
    /// The initial voters, if it was formatted as one of them.
    pub voters: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Topic {
    /// Not stored: a restored cluster has other ids.
    #[serde(skip)]
    pub id: TopicId,
    pub replicas: Vec<Vec<i32>>,
    pub config: BTreeMap<String, String>,
}

#[expect(clippy::struct_excessive_bools, reason = "independent troubles")]
#[derive(Default)]
pub struct KafkaState {
    /// By uid of the PVC.
    pub disks: BTreeMap<String, Disk>,
    pub defaults: BTreeMap<String, String>,
    /// What each broker's process runs with.
    pub settings: BTreeMap<i32, Settings>,
    /// Log levels that were set, by process.
    pub log_levels: BTreeMap<String, BTreeMap<String, String>>,
    /// Dynamic settings in an old metadata snapshot. A process starts with them before it reads the current ones.
    pub snapshot: BTreeMap<String, String>,
    /// Every change of the configuration of brokers and topics, in order.
    pub alterations: Vec<String>,
    pub topics: BTreeMap<String, Topic>,
    /// How often a topic of this name was created.
    pub(super) births: BTreeMap<String, u64>,
    /// Topics that the operator may delete.
    pub may_go: BTreeSet<String>,
    /// Kafka rejects the deletion of topics (`delete.topic.enable`).
    pub keeps_topics: bool,
    /// Topics that the controller has created, but that no broker knows yet.
    pub unheard: BTreeSet<String>,
    /// How often a topic wasn't created because it existed.
    pub already: usize,
    /// Finalized feature levels that differ from the default.
    pub features: BTreeMap<String, i16>,
    /// Brokers that are registered, running or not.
    pub registered: BTreeSet<i32>,
    /// Dynamic settings of single brokers.
    pub broker_configs: BTreeMap<i32, BTreeMap<String, String>>,
    /// Settings of single groups.
    pub group_configs: BTreeMap<String, BTreeMap<String, String>>,
    /// The offsets that each share group has passed, by topic.
    pub share_groups: BTreeMap<String, BTreeMap<String, i64>>,
    /// Reassignments in progress, and their age in steps.
    pub moving: BTreeMap<TopicPartition, (Reassignment, usize)>,
    pub replication: replicas::Replication,
    /// What brokers whose start is blocked have logged.
    pub waiting: BTreeMap<i32, brokers::WaitingPod>,
    /// Brokers that are behind on the metadata log.
    pub stale_metadata: BTreeSet<i32>,
    /// How many reassignments were started.
    pub moves: usize,
    /// Kafka nodes whose Kubernetes node is dead: their pods don't start.
    pub dead: BTreeSet<i32>,
    /// Kafka nodes whose Kubernetes node is unreachable: their pods stay in deletion.
    pub unreachable: BTreeSet<i32>,
    /// Reassignments never finish.
    pub copies_stall: bool,
    pub quotas: BTreeMap<QuotaEntity, QuotaValues>,
    pub scram: BTreeMap<(String, ScramMechanism), ScramUpsert>,
    pub upserts: usize,
    pub acls: BTreeSet<AclBinding>,
    pub violations: BTreeSet<String>,
    /// Voters as node and directory id, if they have changed since the quorum bootstrap.
    pub voters: Option<Vec<(i32, String)>>,
    /// Highest `metadata.version` that the Kafka version supports; `None`: 30.
    pub supports: Option<i16>,
    /// Registered controllers, and the highest `metadata.version` that each supports.
    pub controllers: BTreeMap<i32, i16>,
    pub leader: Option<i32>,
    pub former_leader: Option<i32>,
    /// Each reassignment that was requested: the partition and its new replicas.
    pub reassignments: Vec<String>,
    /// Length of the metadata log.
    pub records: i64,
    /// Those that begin or end a time without a leader, and all unclean elections.
    pub leader_changes: Vec<LeaderChange>,
    /// The active controller answers a fetch without records.
    pub withholds_metadata_log: bool,
    /// Changes of voters in order: `+id`, `-id`, or `=id` for a voter that became the only one.
    pub votes: Vec<String>,
    /// How often the ACLs of all principals were requested.
    pub access_looks: usize,
    /// How often all partitions were requested.
    pub looks: usize,
    /// By consumer group.
    pub group_lags: BTreeMap<String, GroupLag>,
    pub readers: Readers,
    /// Brokers whose replicas don't get in sync.
    pub lagging: BTreeSet<i32>,
    /// `OffsetForLeaderEpoch` has an error for each partition, as shortly after an election.
    pub hides_epoch_ends: bool,
    /// Brokers whose only log directory has failed.
    pub failed_disks: BTreeSet<i32>,
    /// Brokers whose second volume is offline until they restart.
    pub full_volumes: BTreeSet<i32>,
    /// Nodes that don't become ready.
    pub slow: BTreeSet<i32>,
    /// How many logs a node that isn't ready still has to recover.
    pub recovering: u64,
    /// What each broker exports of failed logins and quotas. `None`: no client has a problem.
    pub client_metrics: Option<String>,
    /// IP addresses whose JMX exporter doesn't answer.
    pub silent_exporters: BTreeSet<String>,
    pub grey_failure: Option<super::GreyFailure>,
    /// The operator can't reach Kafka.
    pub cut_off: bool,
    /// Certificates of client listeners by broker: `mounted` as the kubelet has written the files, `read` as Kafka has
    /// loaded them.
    pub mounted: BTreeMap<i32, Files>,
    pub read: BTreeMap<i32, Files>,
    /// The minute in which kubelets have last updated the files.
    pub mounted_in: i64,
    /// The certificates with which each node connects to others, as it loaded them at start.
    pub between_nodes: BTreeMap<i32, Arc<Credentials>>,
    /// How often a broker was told to reload its certificates.
    pub told: usize,
    /// The operator can't read the certificates that client listeners present.
    pub hidden: bool,
    /// Brokers that don't reload their certificates.
    pub deaf: BTreeSet<i32>,
    pub bucket: bucket::Bucket,
    pub connect: super::connect::Connectors,
    /// ACL Jobs fail.
    /// Seconds for which DNS caches keep an address.
    pub dns_ttl: u64,
    pub is_dns_silent: bool,
    pub jobs_fail: bool,
    /// Value of the last record, by topic.
    pub last_values: BTreeMap<String, bytes::Bytes>,
}

/// Serial number of the certificate in each file.
pub type Files = BTreeMap<String, String>;

/// A running Kafka node.
#[derive(Clone, Debug)]
pub struct Process {
    pub id: i32,
    pub broker: bool,
    pub controller: bool,
    pub disk: Disk,
}

pub struct Kafka {
    pub api: Arc<Apiserver>,
    pub gate: Arc<Gate>,
    state: Mutex<KafkaState>,
}

/// The PVC of a pod's first volume, which holds the metadata log.
pub fn metadata_claim(pod: &Value) -> Option<Key> {
    let volumes = pod["spec"]["volumes"].as_array()?;
    let first = volumes.iter().find(|volume| volume["name"] == "data-0")?;
    let name = first["persistentVolumeClaim"]["claimName"].as_str()?;
    Some(Key::new("persistentvolumeclaims", name))
}

/// The file with the certificate that a pod serves on a listener.
pub fn served_file(pod: &Value, listener: &str) -> String {
    let own = format!("{listener}.pem");
    let volumes = pod["spec"]["volumes"].as_array().into_iter().flatten();
    let mut items = volumes.flat_map(|volume| volume["secret"]["items"].as_array().into_iter().flatten());

    if items.any(|item| item["key"] == own.as_str()) {
        own
    } else {
        "server.pem".to_owned()
    }
}

impl KafkaState {
    /// Reloads a broker's certificates. Every change of the broker's own configuration causes that.
    pub fn read_files_again(&mut self, id: i32) {
        self.told += 1;
        if !self.deaf.contains(&id)
            && let Some(mounted) = self.mounted.get(&id)
        {
            self.read.insert(id, mounted.clone());
        }
    }

    pub fn unclean_elections(&self) -> usize {
        let is_unclean = |change: &&LeaderChange| matches!(change.leadership, Leadership::UncleanElection { .. });
        self.leader_changes.iter().filter(is_unclean).count()
    }

    /// Stores a new topic with a new id.
    pub fn put_topic(&mut self, name: &str, replicas: Vec<Vec<i32>>, config: BTreeMap<String, String>) {
        let births = self.births.entry(name.to_owned()).or_default();
        *births += 1;

        let mut hasher = DefaultHasher::new();
        name.hash(&mut hasher);
        let topic = Topic {
            id: TopicId(Uuid::from_u64_pair(hasher.finish(), *births)),
            replicas,
            config,
        };
        self.topics.insert(name.to_owned(), topic);

        if self.births[name] > 1 {
            self.replication.partitions.retain(|id, _| id.topic != name);
            for replicas in self.replication.volumes.values_mut() {
                replicas.retain(|id, _| id.topic != name);
            }
        }
    }

    pub fn replicas_of(&mut self, id: &TopicPartition) -> &mut Vec<i32> {
        let topic = self.topics.get_mut(&id.topic).unwrap();
        &mut topic.replicas[usize::try_from(id.partition).unwrap()]
    }

    pub fn counts(&self) -> BTreeMap<i32, usize> {
        let mut counts = BTreeMap::new();
        for id in self.topics.values().flat_map(|topic| topic.replicas.iter().flatten()) {
            *counts.entry(*id).or_default() += 1;
        }
        counts
    }
}

impl Kafka {
    pub fn new(api: &Arc<Apiserver>, gate: &Arc<Gate>) -> Arc<Self> {
        Arc::new(Self {
            api: Arc::clone(api),
            gate: Arc::clone(gate),
            state: Mutex::default(),
        })
    }

    pub fn state(&self) -> MutexGuard<'_, KafkaState> {
        self.state.lock().unwrap()
    }

    /// The init container `format`. It formats an empty volume as the pod says, if it may, and doesn't change other
    /// volumes. Returns false if the container fails; the kubelet then tries again.
    pub fn format(&self, pod: &Value, claim: &Value) -> bool {
        let uid = claim["metadata"]["uid"].as_str().unwrap().to_owned();
        let permit = self.permit(pod);
        let mut state = self.state();

        if let Some(disk) = state.disks.get(&uid).cloned() {
            drop(state);
            // `node-init` rejects a volume of another cluster.
            if environment(pod, "PK_CLUSTER_ID") != Some(disk.cluster.as_str()) {
                return false;
            }
            if environment(pod, "PK_SOLE_VOTER").is_some() {
                self.stand_alone(node_id(pod), &disk);
            }
            return true;
        }

        let id = node_id(pod).to_string();
        let own_uid = pod["metadata"]["uid"].as_str().unwrap();
        let voters = match (voters(pod), permit) {
            (Some(voters), Some(permit)) if permit == format!("{own_uid} Voter") => Some(voters.to_owned()),
            (Some(_), Some(permit)) if permit == format!("{own_uid} Observer") => None,
            (Some(_), _) => return false,
            (None, _) => None,
        };

        let own = voters
            .iter()
            .flat_map(|all| all.split(','))
            .find(|voter| voter.split('@').next() == Some(&id));
        let directory = own
            .and_then(|voter| voter.rsplit(':').next())
            .map_or_else(|| format!("later-{uid}"), str::to_owned);
        let cluster = environment(pod, "PK_CLUSTER_ID").unwrap_or_default().to_owned();
        let disk = Disk {
            cluster,
            directory,
            voters,
        };

        let violations: Vec<String> = state
            .disks
            .values()
            .filter_map(|other| conflict(&disk, other))
            .collect();
        state.violations.extend(violations);
        state.disks.insert(uid, disk);
        true
    }

    /// What the ConfigMap that the init container references permits; empty if it doesn't exist. `None`: no reference.
    fn permit(&self, pod: &Value) -> Option<String> {
        let containers = pod["spec"]["initContainers"].as_array().into_iter().flatten();
        let mut variables = containers.flat_map(|container| container["env"].as_array().into_iter().flatten());
        let variable = variables.find(|variable| variable["name"] == "PK_FIRST_FORMAT")?;
        let source = &variable["valueFrom"]["configMapKeyRef"];

        let api = self.api.state();
        let map = api.get(&Key::new("configmaps", source["name"].as_str().unwrap()));
        let text = map.and_then(|map| map["data"][source["key"].as_str().unwrap()].as_str());
        Some(text.unwrap_or_default().to_owned())
    }

    /// Registers the running brokers, and checks invariants.
    pub fn step(&self) {
        let running: Vec<i32> = self.brokers_up();
        self.judge_settings(&running);

        let sets: Vec<String> = self
            .api
            .state()
            .of_kind("statefulsets")
            .map(|(key, _)| key.name.clone())
            .collect();
        let drained: Vec<i32> = serde_json::from_value(self.identity()["drained"].clone()).unwrap_or_default();

        let mut state = self.state();
        state.registered.extend(&running);
        state.step_tiered_storage(&running);

        let held: BTreeSet<i32> = state
            .topics
            .values()
            .flat_map(|topic| topic.replicas.iter().flatten().copied())
            .collect();
        for id in held.into_iter().filter(|id| drained.contains(id)) {
            if !sets.iter().any(|name| name.ends_with(&format!("-{id}"))) {
                state
                    .violations
                    .insert(format!("broker {id} was taken away with its replicas"));
            }
        }
    }

    pub fn brokers_up(&self) -> Vec<i32> {
        self.processes()
            .iter()
            .filter(|process| process.broker)
            .map(|process| process.id)
            .collect()
    }

    /// `broker.rack` of each node.
    pub fn racks(&self) -> BTreeMap<i32, String> {
        serde_json::from_value(self.identity()["racks"].clone()).unwrap_or_default()
    }

    /// The content of the identity ConfigMap, in which the operator records its decisions about nodes.
    fn identity(&self) -> Value {
        let api = self.api.state();
        let map = api.get(&Key::new("configmaps", "orders-identity"));
        let text = map
            .and_then(|map| map["data"]["identity.json"].as_str())
            .unwrap_or("{}");
        serde_json::from_str(text).unwrap_or_default()
    }

    pub fn processes(&self) -> Vec<Process> {
        let api = self.api.state();
        let state = self.state();

        let running = |pod: &Value| !pod["status"]["containerStatuses"][0]["state"]["running"].is_null();
        let process = |(_, pod): (&Key, &Value)| {
            if !running(pod) {
                return None;
            }
            let claim = api.get(&metadata_claim(pod)?)?;
            let disk = state.disks.get(claim["metadata"]["uid"].as_str()?)?.clone();
            let has_role = |role: &str| pod["metadata"]["labels"][role] == "true";
            Some(Process {
                id: node_id(pod),
                broker: has_role(labels::BROKER),
                controller: has_role(labels::CONTROLLER),
                disk,
            })
        };

        api.of_kind("pods").filter_map(process).collect()
    }

    /// The voters as node and directory id, and the leader, which is elected while most of the voters run.
    pub fn quorum(&self) -> (Vec<(i32, String)>, Option<i32>) {
        let processes = self.processes();
        let initial_voters = processes
            .iter()
            .find_map(|process| process.disk.voters.clone())
            .unwrap_or_default();
        let changed = self.state().voters.clone();
        let voters = changed.unwrap_or_else(|| parse_voters(&initial_voters));

        let up: Vec<i32> = voters
            .iter()
            .filter(|(id, directory)| {
                processes
                    .iter()
                    .any(|process| process.controller && process.id == *id && process.disk.directory == *directory)
            })
            .map(|(id, _)| *id)
            .collect();
        let majority = up.len() * 2 > voters.len();

        let mut state = self.state();
        if let Some(gone) = state.leader.take_if(|leader| !up.contains(leader)) {
            state.former_leader = Some(gone);
        }
        if state.leader.is_none() && majority {
            // The last leader is elected only if no other voter runs.
            let other = up.iter().find(|id| Some(**id) != state.former_leader);
            state.leader = other.or(up.first()).copied();
        }

        let leader = if majority { state.leader } else { None };
        if leader.is_some() {
            let level = state.supports.unwrap_or(30);
            let running = processes.iter().filter(|process| process.controller);
            state.controllers.extend(running.map(|process| (process.id, level)));
        }

        drop(state);
        (voters, leader)
    }

    /// Makes a voter the only one, as an unsafe recovery does.
    fn stand_alone(&self, id: i32, disk: &Disk) {
        let own = (id, disk.directory.clone());
        let changed = self.state().voters.clone();
        let voters = changed.unwrap_or_else(|| parse_voters(disk.voters.as_deref().unwrap_or_default()));
        if voters.len() == 1 || !voters.contains(&own) {
            return;
        }

        let processes = self.processes();
        let former = processes
            .iter()
            .find(|process| voters.contains(&(process.id, process.disk.directory.clone())) && process.id != id);
        let mut state = self.state();
        if let Some(former) = former {
            let id = former.id;
            state.violations.insert(format!(
                "controller {id} runs with a vote of a quorum that was given up"
            ));
        }

        state.voters = Some(vec![own]);
        state.leader = None;
        state.votes.push(format!("={id}"));
    }

    /// True if the certificates of all running controllers, or of all running brokers, have expired. Then nobody can
    /// connect to them.
    pub fn shows_nothing_that_holds(&self, controllers: bool) -> bool {
        let has_role = |process: &Process| {
            if controllers {
                process.controller
            } else {
                process.broker
            }
        };
        let mut running = self.processes();
        running.retain(has_role);

        let state = self.state();
        let mut known = running
            .iter()
            .filter_map(|process| state.between_nodes.get(&process.id))
            .peekable();
        known.peek().is_some() && known.all(|credentials| credentials.are_over())
    }

    /// Serial number of the certificate that a broker presents at `host:port`.
    pub fn shown_at(&self, address: &str) -> Option<String> {
        if self.state().hidden {
            return None;
        }

        let (host, port) = address.rsplit_once(':')?;
        let id: i32 = host.rsplit('.').next()?.parse().ok()?;
        let api = self.api.state();

        let is_node = |pod: &Value| pod["metadata"]["labels"][labels::NODE_ID] == id.to_string().as_str();
        let (_, pod) = api.of_kind("pods").find(|(_, pod)| is_node(pod))?;
        let mut ports = pod["spec"]["containers"][0]["ports"].as_array()?.iter();
        let name = &ports.find(|declared| declared["containerPort"].as_i64() == port.parse().ok())?["name"];

        let file = served_file(pod, name.as_str()?);
        self.state().read.get(&id)?.get(&file).cloned()
    }

    /// The Raft metrics of a controller: voters have the whole metadata log, other controllers none of it.
    pub fn raft_metrics(&self, address: &str) -> Option<String> {
        let id = address.split(':').next()?.rsplit('.').next()?.parse::<i32>().ok()?;
        let process = self.processes().into_iter().find(|process| process.id == id)?;
        let votes = self.quorum().0.contains(&(id, process.disk.directory));
        let end = if votes { self.state().records } else { 0 };

        let gauge = |(name, value): (&str, i64)| format!("kafka_server_raft_metrics_{name} {value}.0\n");
        let gauges = [
            ("current_epoch", i64::from(votes)),
            ("log_end_offset", end),
            ("high_watermark", end),
        ];
        Some(gauges.map(gauge).concat())
    }

    /// Running controllers that aren't voters.
    pub fn observers(&self) -> Vec<(i32, String)> {
        let voters = self.quorum().0;
        let processes = self.processes().into_iter().filter(|process| process.controller);
        let known = processes.map(|process| (process.id, process.disk.directory));
        known.filter(|controller| !voters.contains(controller)).collect()
    }

    /// Adds or removes a voter as the leader does. Only an observer can be added.
    pub fn change_voters(&self, id: i32, directory: &str, add: bool) -> Result<(), BrokerError> {
        let (mut voters, leader) = self.quorum();
        let refused = |code: ErrorCode| Err(BrokerError::new(code, None));
        let known = voters.iter().position(|(voter, _)| *voter == id);
        let replica = (id, directory.to_owned());

        match (add, known) {
            (true, Some(_)) => return refused(ErrorCode::DUPLICATE_VOTER),
            (true, None) if !self.observers().contains(&replica) => return refused(ErrorCode::REQUEST_TIMED_OUT),
            (true, None) => voters.push(replica),
            (false, Some(at)) if voters[at] == replica => drop(voters.remove(at)),
            (false, _) => return refused(ErrorCode::VOTER_NOT_FOUND),
        }
        voters.sort();

        let mut state = self.state();
        let sign = if add { '+' } else { '-' };
        state.votes.push(format!("{sign}{id}"));
        if !add && leader == Some(id) && voters.len() == 1 {
            state.note_violation("one of two voters took its own vote away");
        }

        state.voters = Some(voters);
        Ok(())
    }

    /// What an ACL Job does: it changes the ACLs to those of its documents. Fails unless each principal in `names` has
    /// ACLs.
    pub fn sync(&self, documents: &[String], names: &BTreeSet<String>) -> bool {
        let all = documents.iter().map(|text| AclDocument::parse(text.as_bytes()));
        let Ok(all) = all.collect::<Result<Vec<_>, _>>() else {
            return false;
        };
        let document = all.into_iter().fold(AclDocument::default(), AclDocument::and);

        if self.quorum().1.is_none() {
            return false;
        }

        let mut state = self.state();
        let has_acls = |name: &String| state.acls.iter().any(|acl| acl.principal == *name);
        if !names.iter().all(has_acls) {
            return false;
        }

        let diff = document.diff(&state.acls);
        state.acls.extend(diff.grant);
        state.acls.retain(|acl| !diff.revoke.contains(acl));
        true
    }
}

fn conflict(disk: &Disk, other: &Disk) -> Option<String> {
    if disk.cluster != other.cluster {
        return Some(format!("two cluster ids: {} and {}", disk.cluster, other.cluster));
    }
    if disk.voters.is_some() && other.voters.is_some() && disk.voters != other.voters {
        return Some(format!("two sets of voters: {:?} and {:?}", disk.voters, other.voters));
    }
    (disk.directory == other.directory).then(|| format!("two disks are the voter {}", disk.directory))
}

pub fn node_id(pod: &Value) -> i32 {
    pod["metadata"]["labels"]["productionkafka.dev/node-id"]
        .as_str()
        .unwrap()
        .parse()
        .unwrap()
}

/// Node and directory ids in `id@host:port:directory,…`.
fn parse_voters(voters: &str) -> Vec<(i32, String)> {
    let voter = |entry: &str| {
        let (id, rest) = entry.split_once('@')?;
        Some((id.parse().ok()?, rest.rsplit(':').next()?.to_owned()))
    };
    voters.split(',').filter_map(voter).collect()
}

fn environment<'a>(pod: &'a Value, name: &str) -> Option<&'a str> {
    let containers = pod["spec"]["initContainers"].as_array().into_iter().flatten();
    let mut variables = containers.flat_map(|container| container["env"].as_array().into_iter().flatten());
    variables.find(|variable| variable["name"] == name)?["value"].as_str()
}
