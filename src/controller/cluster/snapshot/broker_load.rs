//! Reads the latency, the traffic and the connections of brokers from their JMX exporters.

use super::exporter::{self, of_listener};
use crate::controller::context::Context;
use jiff::{SignedDuration, Timestamp};
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::capacity::rates::ConsumerRates;
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::snapshot::{BrokerLoad, LoadSample};
use productionkafka_runtime::scrape::{ReadingQueue, by_topic, sum};
use std::collections::BTreeMap;
use std::time::Duration;

/// Brokers that one reconciliation reads. Each answer may take 1 MiB.
const MAX_READS: usize = 4;
/// Time between such groups, so that exporters that don't answer delay few reconciliations.
const PAUSE: SignedDuration = SignedDuration::from_secs(25);
const TIMEOUT: Duration = Duration::from_secs(5);

const LATENCY: &str = "kafka_network_requestmetrics_totaltimems";
const REQUESTS: &str = "kafka_network_requestmetrics_requests_total";
const CONNECTIONS: &str = "kafka_server_socket_server_metrics_connection_count";
const OPENED_CONNECTIONS: &str = "kafka_server_socket_server_metrics_connections_opened";
const BYTES_IN: [&str; 2] = [
    "kafka_server_brokertopicmetrics_bytesin_total",
    "kafka_server_brokertopicmetrics_replicationbytesin_total",
];
const CONSUMED: &str = "kafka_server_brokertopicmetrics_bytesout_total";
const BYTES_OUT: [&str; 2] = [CONSUMED, "kafka_server_brokertopicmetrics_replicationbytesout_total"];

#[derive(Clone, Default)]
pub struct LoadCache {
    pub brokers: BTreeMap<i32, BrokerLoad>,
    consumers: BTreeMap<i32, ConsumerRates>,
    read_at: Timestamp,
}

impl LoadCache {
    /// Keeps only the ready brokers, and forgets the readings of former processes.
    pub fn follow_pods(&mut self, input: &BaseInput<'_>) {
        let mut known = std::mem::take(&mut self.brokers);
        let mut consumers = std::mem::take(&mut self.consumers);
        if !input.cluster.jmx_exporter {
            return;
        }

        for node in input.nodes().iter().filter(|node| node.roles.broker) {
            if let Some(pod) = input.pod(node).filter(|pod| pod.ready && !pod.terminating) {
                let load = known.remove(&node.id).filter(|load| load.process == pod.process);
                let reads = load.as_ref().and(consumers.remove(&node.id));
                self.consumers.insert(node.id, reads.unwrap_or_default());

                let new = || BrokerLoad {
                    process: pod.process.clone(),
                    tried_at: input.now,
                    ..BrokerLoad::default()
                };
                self.brokers.insert(node.id, load.unwrap_or_else(new));
            }
        }
    }

    /// Bytes per second that consumers read of each topic. `None` until each broker has answered twice, or has failed to.
    pub fn consumed(&self) -> Option<BTreeMap<&str, f64>> {
        let mut brokers = self.brokers.values().zip(self.consumers.values());
        let is_complete = brokers.all(|(load, reads)| reads.is_known() || load.previous.is_some() || load.is_unknown());
        is_complete.then(|| ConsumerRates::by_topic(self.consumers.values()))
    }

    /// Reads the brokers that have waited longest, for the next status.
    pub async fn refresh(&mut self, context: &Context, input: &BaseInput<'_>) {
        let now = context.now();
        let mut due: Vec<_> = self.brokers.iter_mut().zip(self.consumers.values_mut()).collect();
        due.retain(|((_, load), _)| !is_recent(load.tried_at, interval(load, input.cluster.timing.load_interval), now));
        if due.is_empty() || is_recent(self.read_at, PAUSE, now) {
            return;
        }

        self.read_at = now;
        due.sort_by_key(|((_, load), _)| load.tried_at);

        let queue = &ReadingQueue::default();
        let mut reads = Vec::new();
        for ((id, load), consumers) in due.into_iter().take(MAX_READS) {
            reads.push(async move {
                // With very many topics, their lines make the answer too long. So the next attempt leaves them out.
                let has_topics = load.failures == 0;
                load.tried_at = now;
                load.failures = load.failures.saturating_add(1);

                let text = queue
                    .run(read(context, input, *id, has_topics))
                    .await
                    .unwrap_or_default();
                let sample = parse(&text, context.now());
                if sample.is_none() {
                    tracing::info!(broker = id, "the JMX exporter hasn't reported the load");
                }

                match sample {
                    Some(sample) => {
                        load.previous = load.last.replace(sample);
                        load.connections = connections(&text, with_exceptions(input.cluster));
                        note_use(load, &text, now);
                        load.failures = 0;
                        if has_topics {
                            consumers.record(sample.at, consumed_by_topic(&text));
                        }
                    }
                    None if load.is_unknown() => {
                        load.previous = None;
                        load.last = None;
                        load.connections.clear();
                    }
                    None => {}
                }
            });
        }
        futures::future::join_all(reads).await;
    }
}

/// A rate needs two readings, and a rebalance waits for it. So the second follows sooner.
fn interval(load: &BrokerLoad, usual: SignedDuration) -> SignedDuration {
    if load.last.is_some() && load.previous.is_none() {
        usual / 4
    } else {
        usual
    }
}

pub async fn read(context: &Context, input: &BaseInput<'_>, id: i32, has_topics: bool) -> Option<String> {
    let pod = input.pod(&input.node(id)?)?;
    exporter::read(context, pod, &metrics(input.cluster, has_topics), TIMEOUT).await
}

/// The bytes that consumers have read of each topic since the broker has started.
pub fn consumed_by_topic(text: &str) -> impl Iterator<Item = (&str, f64)> {
    by_topic(text, CONSUMED).filter(|(_, bytes)| *bytes > 0.0)
}

/// Names of the listeners without TLS or login.
fn with_exceptions(cluster: &Cluster) -> impl Iterator<Item = &str> {
    cluster
        .listeners
        .iter()
        .filter(|listener| listener.authentication.is_exception())
        .map(|listener| listener.name.as_str())
}

fn note_use(load: &mut BrokerLoad, text: &str, now: Timestamp) {
    for (listener, open) in &load.connections {
        let opened = of_listener(text, OPENED_CONNECTIONS, listener).unwrap_or_default();
        let opened_before = load.opened_connections.insert(listener.clone(), opened);

        // At the first reading, the time of earlier connections is unknown. A date that is too late is the safe error.
        if *open > 0 || opened > opened_before.unwrap_or_default() {
            load.last_used.insert(listener.clone(), now);
        }
    }
}

#[expect(clippy::cast_possible_truncation, reason = "a count, far below the limit of i32")]
fn connections<'a>(text: &str, listeners: impl Iterator<Item = &'a str>) -> BTreeMap<String, i32> {
    let count = |listener: &str| {
        let count = of_listener(text, CONNECTIONS, listener)?;
        Some((listener.to_owned(), count.clamp(0.0, 1e6) as i32))
    };
    listeners.filter_map(count).collect()
}

/// The traffic has lines for each topic, too.
fn metrics(cluster: &Cluster, has_topics: bool) -> Vec<&'static str> {
    let mut metrics: Vec<&str> = Vec::new();
    if cluster.broker_limits.network.is_some() {
        metrics.extend(BYTES_IN);
        metrics.extend(BYTES_OUT);
    } else if has_topics {
        metrics.push(CONSUMED);
    }
    if with_exceptions(cluster).next().is_some() {
        metrics.extend([CONNECTIONS, OPENED_CONNECTIONS]);
    }
    metrics.extend([LATENCY, REQUESTS]);
    metrics
}

fn parse(text: &str, at: Timestamp) -> Option<LoadSample> {
    let is_produce = |labels: &str| labels.contains(r#"request="Produce""#);
    let of_broker = |names: [&str; 2]| names.into_iter().map(|name| sum(text, name, str::is_empty)).sum();
    Some(LoadSample {
        at,
        produce_p99_milliseconds: sum(text, LATENCY, |labels| {
            is_produce(labels) && labels.contains(r#"quantile="0.99""#)
        })?,
        // Kafka creates this counter with the first request.
        produce_requests: sum(text, REQUESTS, is_produce).unwrap_or_default(),
        bytes_in: of_broker(BYTES_IN),
        bytes_out: of_broker(BYTES_OUT),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_are_counted_for_each_topic_without_the_sum_of_the_broker() {
        let text = format!("{CONSUMED} 9.0\n{CONSUMED}{{topic=\"a.b\"}} 2.0E3\n{CONSUMED}{{topic=\"idle\"}} 0.0");
        assert_eq!(consumed_by_topic(&text).collect::<Vec<_>>(), [("a.b", 2_000.0)]);
    }

    #[test]
    fn a_listener_that_the_broker_does_not_report_has_no_count() {
        let text = format!(
            r#"{CONNECTIONS}{{listener="PLAIN",network_processor="0"}} 2.0
{CONNECTIONS}{{listener="PLAIN",network_processor="1"}} 1.0
{CONNECTIONS}{{listener="PLAIN2",network_processor="2"}} 9.0"#
        );
        let counts = connections(&text, ["plain", "new"].into_iter());
        assert_eq!(counts, BTreeMap::from([("plain".to_owned(), 3)]));
    }

    #[test]
    fn other_requests_percentiles_and_single_topics_are_left_out() {
        let [clients, replication] = BYTES_IN;
        let text = format!(
            r#"{LATENCY}{{quantile="0.99",request="Produce"}} 12.5
{LATENCY}{{quantile="0.999",request="Produce"}} 90.0
{LATENCY}{{quantile="0.99",request="Fetch"}} 500.0
{REQUESTS}{{request="Produce",version="12"}} 3.0
{REQUESTS}{{request="Produce",version="13"}} 4.0
{clients} 1.0E9
{clients}{{topic="payments"}} 1.0E9
{replication} 2.0E9"#
        );
        let expected = LoadSample {
            produce_p99_milliseconds: 12.5,
            produce_requests: 7.0,
            bytes_in: Some(3e9),
            ..LoadSample::default()
        };

        assert_eq!(parse(&text, expected.at), Some(expected));
        assert_eq!(parse(&text.replace("12.5", "NaN"), expected.at), None);
    }

    #[test]
    fn a_client_that_connects_between_two_readings_has_used_the_listener() {
        let mut load = BrokerLoad {
            connections: [("open".to_owned(), 0)].into(),
            ..BrokerLoad::default()
        };

        for (second, opened, last_used) in [(1, 0, None), (2, 3, Some(2)), (3, 3, Some(2))] {
            let text = format!("{OPENED_CONNECTIONS}{{listener=\"OPEN\"}} {opened}\n");
            note_use(&mut load, &text, Timestamp::from_second(second).unwrap());

            assert_eq!(load.last_used.get("open").map(|time| time.as_second()), last_used);
        }
    }
}
