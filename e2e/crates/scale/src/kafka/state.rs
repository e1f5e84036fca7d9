//! What the scripted clusters store.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs::File;
use std::io::{self, Write as _};
use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use bytes::Bytes;
use kafka_protocol::messages::create_acls_request::AclCreation;
use kafka_protocol::protocol::StrBytes;
use tokio_rustls::TlsAcceptor;
use uuid::Uuid;

use super::logs::RETENTION_MS;
use super::settings::TOPIC;
use crate::resources::Size;

/// Each node gets the next loopback address.
const FIRST_ADDRESS: Ipv4Addr = Ipv4Addr::new(127, 1, 0, 1);
const ADVERTISED_LISTENERS: &str = "advertised.listeners";

#[derive(Default)]
pub struct Locked<T>(Mutex<T>);

impl<T> Locked<T> {
    pub fn lock(&self) -> MutexGuard<'_, T> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Default)]
pub struct Clusters {
    by_namespace: Locked<HashMap<String, Arc<Locked<Cluster>>>>,
    nodes: Locked<HashMap<IpAddr, Node>>,
    existing_topics: u32,
    groups: u32,
    /// The operator's `/etc/hosts`.
    hosts: PathBuf,
}

#[derive(Clone)]
pub struct Node {
    pub id: i32,
    pub cluster: Arc<Locked<Cluster>>,
    pub internal: TlsAcceptor,
    pub for_clients: Option<TlsAcceptor>,
}

pub type Settings = BTreeMap<String, String>;

#[derive(Default)]
pub struct Cluster {
    pub id: String,
    /// Directory ids by node id.
    pub voters: BTreeMap<i32, Uuid>,
    pub brokers: BTreeSet<i32>,
    pub topics: BTreeMap<StrBytes, Topic>,
    /// The topic that each consumer group reads.
    pub groups: BTreeMap<StrBytes, StrBytes>,
    /// Settings in the brokers' files.
    pub files: Settings,
    /// Those that differ between the brokers, by node id.
    pub own_files: BTreeMap<i32, Settings>,
    /// Dynamic settings.
    pub dynamic: HashMap<ConfigResource, Settings>,
    /// Iterations by user and mechanism.
    pub passwords: BTreeMap<StrBytes, BTreeMap<i8, i32>>,
    pub acls: Vec<AclCreation>,
    /// Whether the operator has asked to move replicas. They stay where they are.
    pub is_reassigned: bool,
    /// Encoded responses that list all partitions, so that this program leaves the CPU to the operator.
    pub responses: HashMap<ResponseKey, Bytes>,
    activities: HashMap<Activity, u32>,
}

/// What the operator keeps doing in an idle cluster.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum Activity {
    ProbeWrite,
    ListenerCheck,
    GroupReading,
    /// Of the oldest record that a group hasn't read.
    RecordReading,
    LoginReading,
}

#[derive(PartialEq, Eq, Hash)]
pub struct ConfigResource {
    resource_type: i8,
    /// Empty for the defaults of all brokers.
    name: StrBytes,
}

impl ConfigResource {
    pub fn new(resource_type: i8, name: StrBytes) -> Self {
        Self { resource_type, name }
    }
}

#[derive(PartialEq, Eq, Hash)]
pub struct ResponseKey {
    pub api: i16,
    /// `None` if all nodes give the same response.
    pub node: Option<i32>,
    pub request: Bytes,
}

#[derive(Clone, Copy)]
pub struct Topic {
    /// Counts from 1. The topic's id follows from it.
    pub number: usize,
    /// The position of the first partition's leader in the list of brokers, which repeats.
    pub first_leader: usize,
    pub partitions: i32,
}

struct Voter {
    id: i32,
    directory_id: Uuid,
}

impl Voter {
    fn parse(text: &str) -> Option<Self> {
        let id = text.split('@').next()?.parse::<i32>().ok()?;
        let directory = BASE64_URL_SAFE_NO_PAD.decode(text.rsplit(':').next()?).ok()?;
        let directory_id = Uuid::from_slice(&directory).ok()?;
        Some(Self { id, directory_id })
    }
}

impl Clusters {
    /// Each cluster begins with the topics and groups of `size`. The file `hosts` gets the names of the brokers.
    pub fn new(size: &Size, hosts: &Path) -> io::Result<Self> {
        std::fs::write(hosts, "127.0.0.1 localhost\n")?;
        Ok(Self {
            existing_topics: size.existing_topics,
            groups: size.groups,
            hosts: hosts.to_owned(),
            ..Self::default()
        })
    }

    /// How often it has happened so far, in all clusters.
    pub fn count_of(&self, activity: Activity) -> u32 {
        let clusters = self.by_namespace.lock();
        let counts = clusters
            .values()
            .filter_map(|cluster| cluster.lock().activities.get(&activity).copied());
        counts.sum()
    }

    /// The cluster in this namespace. The first call creates it.
    pub fn of(&self, namespace: &str) -> Arc<Locked<Cluster>> {
        let mut clusters = self.by_namespace.lock();
        let cluster = clusters
            .entry(namespace.to_owned())
            .or_insert_with(|| self.new_cluster());
        Arc::clone(cluster)
    }

    fn new_cluster(&self) -> Arc<Locked<Cluster>> {
        let mut cluster = Cluster::default();
        let topic = |number: u32| StrBytes::from(format!("department.service.events-{number}"));
        for number in 0..self.existing_topics {
            cluster.add_topic(topic(number), 10);
        }

        let limits = Settings::from([
            ("cleanup.policy".to_owned(), "delete".to_owned()),
            ("retention.ms".to_owned(), RETENTION_MS.to_string()),
        ]);
        for (group, number) in (0..self.groups).zip((0..self.existing_topics).cycle()) {
            cluster
                .groups
                .insert(format!("department.service-{group}").into(), topic(number));
            cluster
                .dynamic
                .insert(ConfigResource::new(TOPIC, topic(number)), limits.clone());
        }
        Arc::new(Locked(Mutex::new(cluster)))
    }

    /// Returns the address at which the node answers from now on.
    pub fn start(&self, node: Node) -> io::Result<IpAddr> {
        let host = node.cluster.lock().advertised_host(node.id);

        let mut nodes = self.nodes.lock();
        let count = u32::try_from(nodes.len()).unwrap_or_default();
        let address = Ipv4Addr::from_bits(FIRST_ADDRESS.to_bits() + count).into();
        nodes.insert(address, node);

        // The former address of a broker that has restarted comes first, and still answers.
        if let Some(host) = host {
            let mut hosts = File::options().append(true).open(&self.hosts)?;
            hosts.write_all(format!("{address} {host}\n").as_bytes())?;
        }
        Ok(address)
    }

    pub fn node_at(&self, address: IpAddr) -> Option<Node> {
        self.nodes.lock().get(&address).cloned()
    }
}

impl Cluster {
    /// `voters` is a list of `id@host:port:directory`, as `kafka-storage format` takes it.
    pub fn format(&mut self, id: &str, voters: &str) {
        id.clone_into(&mut self.id);
        for voter in voters.split(',').filter_map(Voter::parse) {
            self.voters.insert(voter.id, voter.directory_id);
        }
    }

    pub fn add_broker<'a>(&mut self, id: i32, properties: impl Iterator<Item = &'a str>) {
        for (key, value) in properties.filter_map(|line| line.split_once('=')) {
            let settings = if key == ADVERTISED_LISTENERS {
                self.own_files.entry(id).or_default()
            } else {
                &mut self.files
            };
            settings.insert(key.to_owned(), value.to_owned());
        }

        // The replicas of every partition follow from the list of brokers.
        let is_new = self.brokers.insert(id);
        if is_new {
            self.responses.clear();
        }
    }

    /// All listeners of a broker have the same host.
    fn advertised_host(&self, broker: i32) -> Option<String> {
        let listeners = self.own_files.get(&broker)?.get(ADVERTISED_LISTENERS)?;
        let (host, _port) = listeners.rsplit_once("://")?.1.split_once(':')?;
        Some(host.to_owned())
    }

    pub fn add_topic(&mut self, name: StrBytes, partitions: i32) -> &mut Topic {
        self.responses.clear();

        let number = self.topics.len() + 1;
        self.topics.entry(name).or_insert(Topic {
            number,
            first_leader: number,
            partitions,
        })
    }

    pub fn count(&mut self, activity: Activity) {
        *self.activities.entry(activity).or_default() += 1;
    }
}
