//! What the scripted clusters store.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use bytes::Bytes;
use kafka_protocol::messages::create_acls_request::AclCreation;
use kafka_protocol::protocol::StrBytes;
use tokio_rustls::TlsAcceptor;
use uuid::Uuid;

/// Each node gets the next loopback address.
const FIRST_ADDRESS: Ipv4Addr = Ipv4Addr::new(127, 1, 0, 1);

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
    /// Settings in the brokers' files.
    pub files: Settings,
    /// Dynamic settings.
    pub dynamic: HashMap<ConfigResource, Settings>,
    /// Iterations by user and mechanism.
    pub passwords: BTreeMap<StrBytes, BTreeMap<i8, i32>>,
    pub acls: Vec<AclCreation>,
    /// Whether the operator has asked to move replicas. They stay where they are.
    pub is_reassigned: bool,
    /// Encoded responses that list all partitions, so that this program leaves the CPU to the operator.
    pub responses: HashMap<ResponseKey, Bytes>,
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
    /// Counts from 1. The topic's id and the place of its replicas follow from it.
    pub number: usize,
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
    /// Each cluster begins with this number of topics.
    pub fn with_topics(existing_topics: u32) -> Self {
        Self {
            existing_topics,
            ..Self::default()
        }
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
        for number in 0..self.existing_topics {
            cluster.add_topic(format!("department.service.events-{number}").into(), 10);
        }
        Arc::new(Locked(Mutex::new(cluster)))
    }

    /// Returns the address at which the node answers from now on.
    pub fn start(&self, node: Node) -> IpAddr {
        let mut nodes = self.nodes.lock();
        let count = u32::try_from(nodes.len()).unwrap_or_default();
        let address = Ipv4Addr::from_bits(FIRST_ADDRESS.to_bits() + count).into();
        nodes.insert(address, node);
        address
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
            self.files.insert(key.to_owned(), value.to_owned());
        }

        // The replicas of every partition follow from the list of brokers.
        let is_new = self.brokers.insert(id);
        if is_new {
            self.responses.clear();
        }
    }

    pub fn add_topic(&mut self, name: StrBytes, partitions: i32) {
        let number = self.topics.len() + 1;
        self.topics.entry(name).or_insert(Topic { number, partitions });
        self.responses.clear();
    }
}
