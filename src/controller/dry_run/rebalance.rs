//! What a rebalance would do to the load of each broker.

use super::draft::Draft;
use super::{LoadChange, Preview, VolumeMove};
use crate::controller::cluster::snapshot::broker_load;
use crate::controller::cluster::snapshot::disks::disk_usage;
use crate::controller::cluster::traffic_server;
use crate::controller::context::Context;
use futures::{StreamExt as _, stream};
use productionkafka_decisions::model::names::cluster_key;
use productionkafka_decisions::planner::capacity::rates::{ConsumerRates, PartitionRates, TrafficByTopic, whole};
use productionkafka_decisions::planner::cluster::forecast::Forecast;
use productionkafka_decisions::planner::cluster::input::ClusterInput;
use productionkafka_decisions::planner::reassignment::load::{Load, Measured};
use productionkafka_kafka_client::KafkaAdmin;
use productionkafka_runtime::scrape::ReadingQueue;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// With several intervals, one remains for a partition of which retention has deleted a segment.
const INTERVAL: Duration = Duration::from_secs(5);
const INTERVALS: u32 = 3;
const MAX_CONCURRENT_READS: usize = 8;

/// Takes the traffic that the operator would plan with, or else measures it.
pub async fn add_traffic(draft: &mut Draft<'_>, admin: &dyn KafkaAdmin, preview: &mut Preview) {
    match traffic_of_operator(draft).await {
        Ok(traffic) => draft.input.snapshot.rates = Some(Arc::new(PartitionRates::of_traffic(traffic))),
        Err(why) => {
            preview.notes.push(format!(
                "the operator's moves, which may differ: this command has measured the traffic for {} s, because {why}",
                (INTERVAL * INTERVALS).as_secs()
            ));
            measure_traffic(draft.context, admin, &mut draft.input, preview).await;
        }
    }
}

async fn traffic_of_operator(draft: &Draft<'_>) -> Result<TrafficByTopic, String> {
    let namespace = draft.settings.operator_namespace.clone();
    let namespace = namespace.ok_or("no NetworkPolicy of the cluster names the operator's namespace")?;
    let path = traffic_server::path(&cluster_key(&draft.input.cluster.names));

    let answer = draft.context.connections.ask_operator(namespace, path).await;
    let answer = answer.map_err(|error| format!("it can't ask the operator: {error}"))?;
    let traffic: Option<TrafficByTopic> = serde_json::from_str(&answer)
        .map_err(|error| format!("it can't read the answer of another version of the operator: {error}"))?;
    traffic.ok_or_else(|| "the operator hasn't measured five minutes of it yet".to_owned())
}

async fn measure_traffic(context: &Context, admin: &dyn KafkaAdmin, input: &mut ClusterInput, preview: &mut Preview) {
    let Some((kafka, view)) = input.kafka().zip(input.partitions()) else {
        return;
    };
    let brokers: Vec<i32> = kafka.all_serving().collect();

    let mut consumers = BTreeMap::new();
    read_consumers(context, input, &brokers, &mut consumers).await;

    let mut rates = PartitionRates::default();
    let mut errors = BTreeMap::new();
    for interval in 0..=INTERVALS {
        if interval > 0 {
            tokio::time::sleep(INTERVAL).await;
        }
        match admin.describe_log_dirs(brokers.clone()).await {
            Ok(answers) => {
                rates.record(context.now(), &view.partitions, &disk_usage::successful(&answers));
                errors.extend(
                    answers
                        .into_iter()
                        .filter_map(|(broker, answer)| Some((broker, answer.err()?))),
                );
            }
            Err(error) => {
                return preview
                    .notes
                    .push(format!("the traffic can't be measured: {}", error.explain()));
            }
        }
    }

    for (broker, error) in errors {
        preview.notes.push(format!(
            "the traffic of broker {broker} can't be measured: {}",
            error.explain()
        ));
    }

    read_consumers(context, input, &brokers, &mut consumers).await;
    rates.record_consumers(&ConsumerRates::by_topic(consumers.values()));
    rates.assume_known();
    input.snapshot.rates = Some(Arc::new(rates));
}

async fn read_consumers(
    context: &Context,
    input: &ClusterInput,
    brokers: &[i32],
    consumers: &mut BTreeMap<i32, ConsumerRates>,
) {
    if !input.cluster.jmx_exporter {
        return;
    }

    let queue = &ReadingQueue::default();
    let input = &input.base();
    let read = |id: i32| async move { (id, queue.run(broker_load::read(context, input, id, true)).await) };
    let mut answers = stream::iter(brokers.iter().copied().map(read)).buffer_unordered(MAX_CONCURRENT_READS);
    while let Some((id, text)) = answers.next().await {
        if let Some(text) = text {
            consumers
                .entry(id)
                .or_default()
                .record(context.now(), broker_load::consumed_by_topic(&text));
        }
    }
}

pub fn describe(forecast: &Forecast, preview: &mut Preview) {
    let volume_moves = forecast.moves_within_brokers.iter().map(|next| VolumeMove {
        broker: next.broker,
        partition: next.id.to_string(),
        from: next.from.clone(),
        to: next.to.clone(),
        bytes: next.bytes,
    });
    preview.volume_moves.extend(volume_moves);

    let Some(spread) = &forecast.spread else { return };
    preview.rebalance_notes.clone_from(&spread.notes);

    let measured = spread.after.measured;
    for ((id, before), after) in spread.before.brokers.iter().zip(spread.after.brokers.values()) {
        let ratios = named(before.ratios(), measured).zip(named(after.ratios(), measured));
        preview
            .loads
            .extend(ratios.map(|((load, before), (_, after))| LoadChange {
                broker: *id,
                load,
                before: whole((100.0 * before).round()),
                after: whole((100.0 * after).round()),
            }));
    }
}

fn named(load: Load, measured: Measured) -> impl Iterator<Item = (&'static str, f64)> {
    let all = [
        measured.disk.then_some(("disk", load.disk)),
        Some((if measured.bytes_in { "bytes in" } else { "replicas" }, load.bytes_in)),
        Some((if measured.bytes_out { "bytes out" } else { "leaders" }, load.bytes_out)),
    ];
    all.into_iter().flatten()
}
