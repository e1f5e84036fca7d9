//! How much memory the operator needs for what it remembers of each resource, in bytes. A test measures it
//! (`tests::operator_memory`). What Kafka and Secrets contain isn't known in advance, so it's counted after each
//! reconciliation.

use super::cluster::cache::ClusterCache;
use super::cluster::certificates::CertificateCache;
use super::resource::IGNORED;
use super::topic::cache::TopicsCache;
use super::topic::snapshot::{ExistingTopic, TopicsSnapshot};
use super::user::cache::UsersCache;
use crate::api::{
    Condition, ConditionType, KafkaMirror, KafkaTopic, KafkaUser, ProductionKafka, ProductionKafkaStatus,
};
use crate::k8s::memory_budget::Purpose;
use crate::k8s::object_cache::Counted;
use crate::k8s::secrets::SecretData;
use std::sync::Arc;

/// For each cluster: its validated spec, status and metrics.
const CLUSTER: usize = 300 << 10;
/// For each Kafka node: metadata of its objects, and its connection.
const NODE: usize = 30 << 10;

/// A running cluster whose resource itself takes more, in bytes, counts as a new one. Its annotations may have grown.
const LARGEST_RUNNING: usize = 2 << 20;

/// Texts of a user's credentials that the estimate for the user covers, in bytes.
const CREDENTIALS: usize = 2 << 10;
/// Texts of a certificate's Secret, three times. Normal are 20 KB.
const LARGEST_CERTIFICATE: usize = 200 << 10;
/// Something that Kafka has listed, such as a user or a topic.
const ENTRY: usize = 200;

impl Counted for ProductionKafka {
    const NEW: Purpose = Purpose::NewCluster;

    /// A cluster runs if the operator has formed it, and doesn't get more nodes now.
    fn purpose(&self, bytes: usize) -> Purpose {
        let status = self.status.as_ref().filter(|status| status.cluster_id.is_some());
        let runs = status.is_some_and(|status| {
            status.observed_generation == self.metadata.generation || nodes(self) <= reported_nodes(status)
        });
        if runs && bytes.saturating_sub(self.remembered()) <= LARGEST_RUNNING {
            Purpose::RunningCluster
        } else {
            Self::NEW
        }
    }

    fn remembered(&self) -> usize {
        nodes(self).saturating_mul(NODE).saturating_add(CLUSTER)
    }

    fn says_ignored(&self) -> bool {
        says_ignored(self.status.as_ref().map(|status| status.conditions.as_slice()))
    }
}

fn reported_nodes(status: &ProductionKafkaStatus) -> usize {
    let Some([_, brokers]) = status.broker_counts() else {
        return status.nodes.len();
    };
    let controllers = status
        .nodes
        .iter()
        .filter(|node| !node.roles.contains("Broker"))
        .count();
    controllers.saturating_add(usize::try_from(brokers).unwrap_or_default())
}

fn nodes(cluster: &ProductionKafka) -> usize {
    let pools = cluster.spec.node_pools.iter();
    pools.fold(0, |all, pool| {
        all.saturating_add(usize::try_from(pool.replicas).unwrap_or_default())
    })
}

impl Counted for KafkaUser {
    const NEW: Purpose = Purpose::Other;

    fn purpose(&self, _bytes: usize) -> Purpose {
        Self::NEW
    }

    fn says_ignored(&self) -> bool {
        says_ignored(self.status.as_ref().map(|status| status.conditions.as_slice()))
    }
}

impl Counted for KafkaTopic {
    const NEW: Purpose = Purpose::Other;

    fn purpose(&self, _bytes: usize) -> Purpose {
        Self::NEW
    }

    fn says_ignored(&self) -> bool {
        says_ignored(self.status.as_ref().map(|status| status.conditions.as_slice()))
    }
}

impl Counted for KafkaMirror {
    const NEW: Purpose = Purpose::Other;

    fn purpose(&self, _bytes: usize) -> Purpose {
        Self::NEW
    }

    fn says_ignored(&self) -> bool {
        says_ignored(self.status.as_ref().map(|status| status.conditions.as_slice()))
    }
}

fn says_ignored(conditions: Option<&[Condition]>) -> bool {
    let mut conditions = conditions.into_iter().flatten();
    conditions.any(|condition| condition.is(ConditionType::Ready) && condition.reason == IGNORED)
}

/// A cache whose size depends on what Kafka and Secrets contain.
pub trait Remembered {
    /// Its size without what is the same for every resource.
    fn bytes(&self) -> usize;

    /// Forgets what the next reconciliation reads or computes again.
    fn forget(&mut self);
}

impl Remembered for ClusterCache {
    fn bytes(&self) -> usize {
        let rendered = self.rendered.as_ref().map_or(0, |rendered| rendered.bytes);
        let partitions = self.observed.kafka.as_ref().map_or(0, |kafka| kafka.partitions_bytes());
        rendered + partitions + certificates(self)
    }

    fn forget(&mut self) {
        self.rendered = None;
        self.observed.kafka = self
            .observed
            .kafka
            .as_ref()
            .map(|kafka| Arc::new(kafka.without_partitions()));
        // Users and topics need the certificates, unless somebody has put much else into their Secrets.
        let leaves = self.certificates.known.as_ref().map_or(0, |certs| certs.leaves.len());
        if certificates(self) > leaves * LARGEST_CERTIFICATE {
            self.certificates = CertificateCache::default();
        }
    }
}

/// Certificates and keys are kept as text, and again in the rendered Secrets.
fn certificates(cache: &ClusterCache) -> usize {
    let leaves = cache.certificates.known.iter().flat_map(|certs| certs.leaves.values());
    leaves.map(|leaf| 3 * length(&leaf.data)).sum()
}

fn length(SecretData(data): &SecretData) -> usize {
    data.values().map(String::len).sum()
}

impl Remembered for UsersCache {
    fn bytes(&self) -> usize {
        let own = self.users.values().filter_map(|user| user.own.as_ref());
        let lengths = own.map(|own| own.texts.iter().map(|(_, text)| text.len()).sum::<usize>());
        let more = lengths.map(|length| length.saturating_sub(CREDENTIALS));
        let snapshot = self.snapshot.as_ref().map_or(0, |snapshot| {
            let acls = snapshot.acls.values().map(|acls| acls.len() * ENTRY);
            (snapshot.scram.len() + snapshot.quotas.len() + snapshot.principals.len()) * ENTRY + acls.sum::<usize>()
        });
        more.sum::<usize>() + snapshot
    }

    /// Only once the resources of all users are ignored: reading thousands of Secrets again takes many reconciliations.
    fn forget(&mut self) {
        if self.users.is_empty() {
            self.snapshot = None;
        }
    }
}

impl Remembered for TopicsCache {
    fn bytes(&self) -> usize {
        let topics = self.snapshot.topics.iter();
        let settings = |(name, text): (&String, &String)| name.len() + text.len() + ENTRY / 2;
        let topic = |(name, topic): (&String, &ExistingTopic)| {
            let config = topic.config.iter().flatten();
            name.len() + ENTRY + config.map(settings).sum::<usize>()
        };
        topics.map(topic).sum()
    }

    fn forget(&mut self) {
        self.snapshot = TopicsSnapshot::default();
    }
}
