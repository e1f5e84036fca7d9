//! Records that this cluster accepted and the other one never got, because it took over before it had them.

use super::clients::Clients;
use super::position;
use super::report::problems::{Problem, Severity};
use super::scan::{self, Scan};
use super::settings::own_name;
use productionkafka_kafka_client::log::log_client::by_leader;
use productionkafka_kafka_client::{KafkaError, TopicPartition};
use std::collections::BTreeMap;

/// Partitions of a topic whose first offset a problem names.
const MAX_NAMED_PARTITIONS: usize = 10;

/// Counts them while this cluster is replaced. Applications may write until the ACLs that deny it exist, so the numbers
/// can still grow.
#[derive(Default)]
pub struct Divergence(BTreeMap<TopicPartition, Scan>);

/// What a check has found.
#[derive(Default)]
pub struct DivergenceCheck {
    pub problems: Vec<Problem>,
    /// Some records exist only here.
    pub is_diverged: bool,
}

impl Divergence {
    /// `peer`: name of the mirror that copied from here to the other cluster.
    pub async fn check(&mut self, clients: &Clients, peer: &str) -> Result<DivergenceCheck, KafkaError> {
        let mut logs = Vec::new();
        let mut uncompared = Vec::new();
        let metadata = clients.target.layout(None).await?;
        for (name, topic) in &metadata.topics {
            if clients.settings.original_of(name).is_none() {
                continue;
            }
            for id in topic.partitions.keys().map(|number| TopicPartition::new(name, *number)) {
                match metadata.log(&id) {
                    Some(log) => logs.push(log),
                    None => uncompared.push(not_compared(&id, "it has no leader here")),
                }
            }
        }

        let ids: Vec<TopicPartition> = logs.iter().map(|log| log.partition.clone()).collect();
        let peer_positions = position::read(&clients.source, &own_name(peer), &ids).await?;
        let mut ranges = clients.target.log_ranges(&by_leader(&logs)).await;

        let mut earlier_scans = std::mem::take(&mut self.0);
        for log in logs {
            let id = log.partition.clone();
            if peer_positions.unreadable.contains(&id) {
                let why = format!("the position of KafkaMirror {peer} there can't be read; upgrade this operator");
                uncompared.push(not_compared(&id, &why));
                continue;
            }

            let first_uncopied = match peer_positions.readable.get(&id) {
                Some(stored) if stored.topic == log.topic => stored.next.offset,
                // Without a position in the topic with this id, nothing of it was copied.
                _ => 0,
            };

            match ranges.remove(&id) {
                Some(Ok(range)) => {
                    let scan = Scan::continued(earlier_scans.remove(&id), log, first_uncopied, range);
                    self.0.insert(id, scan);
                }
                Some(Err(error)) => uncompared.push(not_compared(&id, &error.explain())),
                None => {}
            }
        }

        let largest_batch = clients.settings.largest_batch();
        scan::advance(&clients.target, self.0.values_mut().collect(), largest_batch).await;

        let mut problems = by_topic(self.0.values());
        let is_diverged = !problems.is_empty();
        problems.extend(self.0.values().filter_map(unfinished));
        problems.extend(uncompared);
        Ok(DivergenceCheck { problems, is_diverged })
    }
}

fn not_compared(id: &TopicPartition, why: &str) -> Problem {
    let text = format!("{id} isn't compared with the source cluster yet: {why}");
    Problem::of_partition(Severity::Transient, id, text)
}

/// Why a scan hasn't ended, if it hasn't.
pub fn unfinished(scan: &Scan) -> Option<Problem> {
    if scan.is_done() {
        return None;
    }

    let why = scan
        .error
        .as_deref()
        .unwrap_or("its records are being counted, or a transaction is open");
    Some(not_compared(&scan.log.partition, why))
}

/// One problem for each topic in which these scans have found records.
pub fn by_topic<'a>(scans: impl Iterator<Item = &'a Scan>) -> Vec<Problem> {
    let mut topics: BTreeMap<&str, Vec<&Scan>> = BTreeMap::new();
    for scan in scans.filter(|scan| scan.found > 0) {
        topics.entry(&scan.log.partition.topic).or_default().push(scan);
    }

    topics
        .into_iter()
        .map(|(topic, scans)| diverged_topic(topic, &scans))
        .collect()
}

fn diverged_topic(topic: &str, scans: &[&Scan]) -> Problem {
    let mut places: Vec<String> = scans
        .iter()
        .take(MAX_NAMED_PARTITIONS)
        .map(|scan| format!("{}:{}", scan.log.partition.partition, scan.first.unwrap_or_default()))
        .collect();
    if scans.len() > MAX_NAMED_PARTITIONS {
        places.push("and more".to_owned());
    }

    let records: i64 = scans.iter().map(|scan| scan.found).sum();
    let is_exact = scans.iter().all(|scan| scan.is_done());
    let least = if is_exact { "" } else { "at least " };

    let text = format!(
        "{topic}: {least}{records} records in {} partitions exist only here, because the source cluster took over \
         before it had them (from partition:offset {}); these partitions aren't copied until you delete the topic \
         here, or keep the records with a new spec.acknowledge",
        scans.len(),
        places.join(", ")
    );
    Problem::new(Severity::Missing, topic, text)
}
