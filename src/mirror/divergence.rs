//! Records that this cluster accepted and the other one never got, because it took over before it had them.

use super::clients::Clients;
use super::position;
use super::problems::{Problem, Severity};
use super::scan::{self, Scan};
use super::settings::own_name;
use crate::kafka::log_client::{Log, by_leader};
use crate::kafka::{KafkaError, TopicPartition};
use std::collections::BTreeMap;

/// Counts them while this cluster is replaced. Applications may write until the ACLs that deny it exist, so the numbers can
/// still grow.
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
        let (mut logs, mut unknown) = (Vec::new(), Vec::new());
        for (name, topic) in clients.target.layout(None).await?.topics {
            if clients.settings.original_of(&name).is_none() {
                continue;
            }
            for (number, one) in topic.partitions {
                let (partition, topic) = (TopicPartition::new(name.clone(), number), topic.id);
                match one.leader {
                    Some(leader) => logs.push(Log {
                        partition,
                        topic,
                        leader,
                    }),
                    None => unknown.push(not_compared(&partition, "it has no leader here")),
                }
            }
        }
        let ids: Vec<TopicPartition> = logs.iter().map(|log| log.partition.clone()).collect();
        let copied = position::read(&clients.source, &own_name(peer), &ids).await?;
        let mut ranges = clients.target.log_ranges(&by_leader(&logs)).await;
        let mut earlier = std::mem::take(&mut self.0);
        for log in logs {
            let id = log.partition.clone();
            // Without a position, nothing was copied.
            let stored = copied.get(&id).filter(|stored| stored.topic == log.topic);
            let from = stored.map_or(0, |stored| stored.next.offset);
            match ranges.remove(&id).transpose() {
                Ok(range) => {
                    let scan = range.map(|range| Scan::continued(earlier.remove(&id), log, from, range));
                    self.0.extend(scan.map(|scan| (id, scan)));
                }
                Err(error) => unknown.push(not_compared(&id, &error.explain())),
            }
        }
        let largest = clients.settings.largest_batch();
        scan::advance(&clients.target, self.0.values_mut().collect(), largest).await;
        let mut problems = by_topic(self.0.values());
        let is_diverged = !problems.is_empty();
        problems.extend(self.0.values().filter_map(unfinished).chain(unknown));
        Ok(DivergenceCheck { problems, is_diverged })
    }
}

fn not_compared(id: &TopicPartition, why: &str) -> Problem {
    let text = format!("{id} isn't compared with the other cluster yet: {why}");
    Problem::new(Severity::Transient, &id.topic, text)
}

/// Why a scan hasn't ended, if it hasn't.
pub fn unfinished(scan: &Scan) -> Option<Problem> {
    let why = scan
        .error
        .as_deref()
        .unwrap_or("its records are being counted, or a transaction is open");
    (!scan.is_done()).then(|| not_compared(&scan.log.partition, why))
}

/// One problem for each topic in which these scans have found records.
pub fn by_topic<'a>(scans: impl Iterator<Item = &'a Scan>) -> Vec<Problem> {
    /// Partitions whose first offset is named.
    const NAMED: usize = 10;
    let mut topics: BTreeMap<&str, Vec<&Scan>> = BTreeMap::new();
    for scan in scans.filter(|scan| scan.found > 0) {
        topics.entry(&scan.log.partition.topic).or_default().push(scan);
    }
    let problem = |(topic, scans): (&str, Vec<&Scan>)| {
        let records: i64 = scans.iter().map(|scan| scan.found).sum();
        let place = |scan: &&Scan| format!("{}:{}", scan.log.partition.partition, scan.first.unwrap_or_default());
        let mut places: Vec<String> = scans.iter().take(NAMED).map(place).collect();
        places.extend((scans.len() > NAMED).then(|| "and more".to_owned()));
        let least = if scans.iter().all(|scan| scan.is_done()) {
            ""
        } else {
            "at least "
        };
        let text = format!(
            "{topic}: {least}{records} records in {} partitions exist only here, because the other cluster took over before it \
             had them (from partition:offset {}); these partitions aren't copied until you delete the topic here, or keep \
             the records with a new spec.acknowledge",
            scans.len(),
            places.join(", ")
        );
        Problem::new(Severity::Missing, topic, text)
    };
    topics.into_iter().map(problem).collect()
}
