//! Observes the other cluster: its id, and the report of the mirror that copies in the opposite direction.

use super::clients::Clients;
use super::report::Report;
use super::report::problems::{Problem, Severity, no_answer};
use super::settings::{PREFIX, own_name};
use jiff::Timestamp;
use productionkafka_api::{Partitioner, Pattern};
use productionkafka_kafka_client::KafkaError;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

/// Time between two observations: of a peer's report, and of a cluster in which each one searches for it.
const INTERVAL_WITH_PEER: Duration = Duration::from_secs(1);
const INTERVAL_WITHOUT_PEER: Duration = Duration::from_secs(2);
/// Time between two searches while there is a peer.
const SEARCH_INTERVAL: Duration = Duration::from_secs(30);
/// A mirror writes a report every 15 seconds.
const SILENT_AFTER: Duration = Duration::from_mins(2);

#[derive(Clone)]
pub struct Observation {
    pub begun: Instant,
    /// `None` if the other cluster didn't answer.
    pub cluster: Option<SourceCluster>,
    /// An error is a message.
    pub mirrors: Result<Mirrors, String>,
}

#[derive(Clone)]
pub struct SourceCluster {
    pub id: String,
    pub answered_at: Timestamp,
}

/// The mirrors of the other cluster that copy from this one.
#[derive(Clone, Default)]
pub struct Mirrors {
    /// The one with the same topics.
    pub peer: Option<Report>,
    /// Beginnings of the names of their copies. Those are never copied back.
    pub prefixes: BTreeSet<String>,
    /// The peer's report hasn't changed for a long time.
    pub is_silent: bool,
    /// Topics of mirrors whose last record isn't a report. One of them may be the peer's.
    pub unreadable: BTreeSet<String>,
}

/// Observes until it is dropped.
pub struct PeerWatch {
    pub last: watch::Receiver<Option<Observation>>,
    _task: AbortOnDropHandle<()>,
}

struct Observer {
    clients: Arc<Clients>,
    own_id: String,
    known: Mirrors,
    searched_at: Instant,
    /// When the peer's report was last new.
    changed_at: Instant,
}

impl PeerWatch {
    /// `own_id`: the id of this cluster.
    pub fn start(clients: Arc<Clients>, own_id: String) -> Self {
        let (sender, last) = watch::channel(None);
        let mut observer = Observer {
            clients,
            own_id,
            known: Mirrors::default(),
            searched_at: Instant::now(),
            changed_at: Instant::now(),
        };

        let task = tokio::spawn(async move {
            loop {
                sender.send_replace(Some(observer.observe_source_cluster().await));
                sleep(observer.interval()).await;
            }
        });

        Self {
            last,
            _task: AbortOnDropHandle::new(task),
        }
    }
}

impl Observer {
    fn interval(&self) -> Duration {
        if self.known.peer.is_some() {
            INTERVAL_WITH_PEER
        } else {
            INTERVAL_WITHOUT_PEER
        }
    }

    async fn observe_source_cluster(&mut self) -> Observation {
        let begun = Instant::now();

        match self.clients.source.layout(Some(Vec::new())).await {
            Ok(metadata) => {
                self.clients.source.use_brokers(&metadata);
                let cluster = SourceCluster {
                    id: metadata.cluster_id,
                    answered_at: Timestamp::now(),
                };

                let mirrors = self.mirrors().await.map_err(|error| {
                    let what = "the reports of the source cluster's mirrors can't be read";
                    format!("{what}, so its role isn't known: {}", error.explain())
                });
                Observation {
                    begun,
                    cluster: Some(cluster),
                    mirrors,
                }
            }
            Err(error) => Observation {
                begun,
                cluster: None,
                mirrors: Err(no_answer("the source cluster", &error)),
            },
        }
    }

    async fn mirrors(&mut self) -> Result<Mirrors, KafkaError> {
        let peer = self.find_peer().await?;

        let has_changed = match (&self.known.peer, &peer) {
            (Some(last), Some(current)) => last.mirror != current.mirror || last.at != current.at,
            (None, None) => false,
            _ => true,
        };
        if has_changed {
            self.changed_at = Instant::now();
        }

        self.known.is_silent = peer.is_some() && self.changed_at.elapsed() > SILENT_AFTER;
        self.known.peer = peer;
        Ok(self.known.clone())
    }

    async fn find_peer(&mut self) -> Result<Option<Report>, KafkaError> {
        let topics = self.clients.settings.spec.copies();

        // A search lists all topics, so between two of them only the known peer is read.
        if let Some(known) = &self.known.peer
            && self.searched_at.elapsed() < SEARCH_INTERVAL
        {
            let report = self.report(&own_name(&known.mirror)).await?;
            if let Some(peer) = choose(report, &topics) {
                return Ok(Some(peer));
            }
        }

        let reports = self.search().await?;

        // A mirror whose report has become unreadable still copies with its prefix.
        if self.known.unreadable.is_empty() {
            self.known.prefixes.clear();
        }
        let prefixes = reports.iter().filter_map(|report| report.topic_prefix.clone());
        self.known.prefixes.extend(prefixes);

        // A mirror that renames topics can't fail back, so it has no peer.
        if self.clients.settings.spec.topic_prefix.is_some() {
            return Ok(None);
        }
        Ok(choose(reports, &topics))
    }

    async fn search(&mut self) -> Result<Vec<Report>, KafkaError> {
        let topics = self.clients.source.layout(None).await?.topics;
        self.known.unreadable.clear();

        let mut reports = Vec::new();
        for topic in topics.into_keys().filter(|topic| topic.starts_with(PREFIX)) {
            reports.extend(self.report(&topic).await?);
        }

        self.searched_at = Instant::now();
        Ok(reports)
    }

    /// The last report in this topic, if its mirror copies from this cluster.
    async fn report(&mut self, topic: &str) -> Result<Option<Report>, KafkaError> {
        let Some(value) = self.clients.source.value_before(topic, None).await? else {
            return Ok(None);
        };

        let report = Report::parse(&value.bytes);
        if report.is_none() {
            self.known.unreadable.insert(topic.to_owned());
        }
        Ok(report.filter(|report| report.source_id == self.own_id))
    }
}

fn are_same(left: &[Pattern], right: &[Pattern]) -> bool {
    left.iter().all(|pattern| right.contains(pattern)) && right.iter().all(|pattern| left.contains(pattern))
}

/// The peer of a mirror with these topics: one with the same topics, or else with some of them.
fn choose(reports: impl IntoIterator<Item = Report>, topics: &[Pattern]) -> Option<Report> {
    let overlaps = |pattern: &Pattern| topics.iter().any(|own| own.overlaps(pattern));

    reports
        .into_iter()
        .filter(|report| report.topic_prefix.is_none())
        .filter(|report| report.topics.iter().any(overlaps))
        .min_by_key(|report| !are_same(&report.topics, topics))
}

impl Mirrors {
    /// What is wrong with the pair, for a mirror with these topics and a cluster with this partitioner.
    pub fn problems(&self, topics: &[Pattern], partitioner: Partitioner) -> Vec<Problem> {
        let mut problems: Vec<Problem> = self.unreadable.iter().map(|topic| self.not_a_report(topic)).collect();
        let Some(peer) = &self.peer else { return problems };
        let name = &peer.mirror;

        if !are_same(&peer.topics, topics) {
            let names: Vec<&str> = peer.topics.iter().map(|pattern| pattern.name.as_str()).collect();
            let text = format!(
                "the two mirrors name different topics, so a switch would lose records: KafkaMirror {name} of the \
                 source cluster has {:.300}; give both the same spec.topics",
                names.join(", ")
            );
            problems.push(Problem::new(Severity::Missing, "topics of the peer", text));
        }

        problems.extend(other_partitioner(peer, partitioner));

        if self.is_silent {
            let text = format!(
                "KafkaMirror {name} of the source cluster has stopped reporting, and its last role still counts: \
                 start its pod; if it was deleted, delete topic {PREFIX}{name} there"
            );
            problems.push(Problem::new(Severity::Difference, "report of the peer", text));
        }
        problems
    }

    fn not_a_report(&self, topic: &str) -> Problem {
        let text = format!(
            "the last record of topic {topic} on the source cluster isn't a report, so the role of its mirror isn't \
             known: upgrade this operator, or delete the topic there and restart that mirror"
        );
        let severity = if self.peer.is_some() {
            Severity::Difference
        } else {
            Severity::Missing
        };
        Problem::new(severity, topic, text)
    }
}

/// After a switch, applications would send the later records of a key, and its tombstone, to another partition.
fn other_partitioner(peer: &Report, own: Partitioner) -> Option<Problem> {
    let (severity, text) = match peer.partitioner {
        Some(other) if other == own => return None,
        Some(other) => (
            Severity::Missing,
            format!(
                "this cluster gives librdkafka the partitioner {own:?}, and the source cluster {other:?}, so a switch \
                 would move keys: set spec.tuning.partitioner of the standby's ProductionKafka to the primary's"
            ),
        ),
        None => (
            Severity::Difference,
            "the partitioner of the source cluster isn't known, so a switch may move keys: upgrade its operator"
                .to_owned(),
        ),
    };
    Some(Problem::new(severity, "partitioner of the peer", text))
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_api::PatternType;

    fn prefixes(names: &[&str]) -> Vec<Pattern> {
        let pattern = |name: &&str| Pattern {
            name: (*name).to_owned(),
            pattern_type: PatternType::Prefixed,
        };
        names.iter().map(pattern).collect()
    }

    #[test]
    fn the_peer_is_the_mirror_with_the_same_topics() {
        let report = |name: &str, topics: &[&str]| Report {
            mirror: name.to_owned(),
            topics: prefixes(topics),
            ..Report::default()
        };
        let all = [
            report("other", &["audit"]),
            report("some", &["payments"]),
            report("same", &["stock", "pay"]),
        ];
        let topics = prefixes(&["pay", "stock"]);

        for (count, name, is_blocked) in [(2, "some", true), (3, "same", false)] {
            let mirrors = Mirrors {
                peer: choose(all[..count].to_vec(), &topics),
                ..Mirrors::default()
            };
            assert_eq!(mirrors.peer.as_ref().unwrap().mirror, name);
            assert_eq!(
                mirrors
                    .problems(&topics, Partitioner::Murmur2)
                    .iter()
                    .any(Problem::blocks_switch),
                is_blocked
            );
        }
        assert_eq!(choose(all[..1].to_vec(), &topics), None);

        let of_format_1 = Report::parse(br#"{"mirror": "east"}"#);
        assert!(choose(of_format_1, &topics).is_some(), "its role must count");
    }

    #[test]
    fn different_partitioners_block_a_switch_and_an_unknown_one_is_reported() {
        for (partitioner, expected) in [
            (Some(Partitioner::Murmur2), None),
            (Some(Partitioner::Crc32), Some(Severity::Missing)),
            (None, Some(Severity::Difference)),
        ] {
            let mirrors = Mirrors {
                peer: Some(Report {
                    partitioner,
                    ..Report::default()
                }),
                ..Mirrors::default()
            };
            let problems = mirrors.problems(&[], Partitioner::Murmur2);
            assert_eq!(problems.first().map(|problem| problem.severity), expected);
        }
    }
}
