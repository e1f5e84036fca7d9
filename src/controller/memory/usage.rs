//! How much memory the operator's caches take, in bytes, as far as that depends on what Kafka and Secrets contain. It
//! isn't known in advance, so it's counted after each reconciliation.

use crate::controller::cluster::cache::ClusterCache;
use crate::controller::cluster::certificates::CertificateCache;
use crate::controller::topics::cache::TopicsCache;
use crate::controller::topics::snapshot::TopicsSnapshot;
use crate::controller::users::cache::UsersCache;
use productionkafka_decisions::planner::topics::ExistingTopic;
use productionkafka_kafka_client::secret::SecretData;
use std::sync::Arc;

/// What the caches of one namespace may keep between reconciliations, with the chart's default memory limit.
pub const LIMIT: usize = 48 << 20;

/// Texts of a user's credentials that the estimate for the user covers, in bytes.
const USUAL_CREDENTIALS_BYTES: usize = 2 << 10;

/// Texts of a certificate's Secret, three times. Normal are 20 KB.
const MAX_CERTIFICATE_BYTES: usize = 200 << 10;

/// Something that Kafka has listed, such as a user or a topic.
const ENTRY_BYTES: usize = 200;

/// A cache whose size depends on what Kafka and Secrets contain.
pub trait SizedCache {
    /// Its size without what is the same for every resource.
    fn bytes(&self) -> usize;

    /// Forgets what the next reconciliation reads or computes again.
    fn forget(&mut self);
}

impl SizedCache for ClusterCache {
    fn bytes(&self) -> usize {
        let rendered = self.rendered.as_ref().map_or(0, |rendered| rendered.bytes);
        let partitions = self.kafka.last.as_ref().map_or(0, |kafka| kafka.partitions_bytes());
        rendered + partitions + self.monitors.disk_usage.rates.bytes() + certificate_bytes(self)
    }

    fn forget(&mut self) {
        self.rendered = None;
        self.monitors.disk_usage.rates = Arc::default();
        self.kafka.last = self
            .kafka
            .last
            .as_ref()
            .map(|kafka| Arc::new(kafka.without_partitions()));

        // Users and topics need the certificates, unless somebody has put much else into their Secrets.
        let leaves = self.certificates.known.as_ref().map_or(0, |certs| certs.leaves.len());
        if certificate_bytes(self) > leaves * MAX_CERTIFICATE_BYTES {
            self.certificates = CertificateCache::default();
        }
    }
}

/// Certificates and keys are kept as text, and again in the rendered Secrets.
fn certificate_bytes(cache: &ClusterCache) -> usize {
    let leaves = cache.certificates.known.iter().flat_map(|certs| certs.leaves.values());
    leaves.map(|leaf| 3 * length(&leaf.data)).sum()
}

fn length(SecretData(data): &SecretData) -> usize {
    data.values().map(String::len).sum()
}

impl SizedCache for UsersCache {
    fn bytes(&self) -> usize {
        let own = self.users.values().filter_map(|user| user.secret.credentials.as_ref());
        let lengths = own.map(|own| own.texts.iter().map(|(_, text)| text.len()).sum::<usize>());
        let excess = lengths.map(|length| length.saturating_sub(USUAL_CREDENTIALS_BYTES));

        let snapshot = self.snapshot.as_ref().map_or(0, |snapshot| {
            let acls = snapshot.acls.values().map(|acls| acls.len() * ENTRY_BYTES);
            (snapshot.scram.len() + snapshot.quotas.len() + snapshot.principals.len()) * ENTRY_BYTES
                + acls.sum::<usize>()
        });

        let partial_acls = self.users.values().filter_map(|user| user.access.partial_acls());
        let partial: usize = partial_acls.map(|acls| acls.len() * ENTRY_BYTES).sum();

        excess.sum::<usize>() + snapshot + partial
    }

    /// The credentials stay, because reading thousands of Secrets again takes many reconciliations. Their length has a
    /// limit.
    fn forget(&mut self) {
        self.snapshot = None;
        for partial in self.users.values_mut().filter_map(|user| user.access.partial.as_mut()) {
            partial.acls = None;
        }
    }
}

impl SizedCache for TopicsCache {
    fn bytes(&self) -> usize {
        let topics = self.snapshot.topics.iter();
        let setting_bytes = |(name, text): (&String, &String)| name.len() + text.len() + ENTRY_BYTES / 2;
        let topic_bytes = |(name, topic): (&String, &ExistingTopic)| {
            let config = topic.config.iter().flatten();
            name.len() + ENTRY_BYTES + config.map(setting_bytes).sum::<usize>()
        };
        topics.map(topic_bytes).sum()
    }

    fn forget(&mut self) {
        self.snapshot = TopicsSnapshot::default();
    }
}
