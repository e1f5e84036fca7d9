//! The brokers with slow requests or a busy network. The status has no values, because they change all the time.

use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::LoadSample;
use jiff::Timestamp;
use productionkafka_api::{BrokerLoadStatus, ProbeFault, ProbeStatus};

/// Kafka keeps the percentile of earlier requests until new ones replace them, so that of an idle broker says nothing.
const MIN_REQUESTS: f64 = 100.0;
/// Kafka computes the percentile from a sample of this many requests, in which a request loses 1.5 % of its weight each
/// second (Yammer's `ExponentiallyDecayingSample`). After this many seconds, less than 1 % of the weight is left.
const SAMPLE_REQUESTS: f64 = 1028.0;
const DECAY_SECONDS: f64 = 310.0;

pub fn status(input: &ClusterInput, probe: Option<&ProbeStatus>) -> Option<BrokerLoadStatus> {
    let thresholds = &input.resource.spec.monitoring.thresholds;
    let old = input
        .status()
        .and_then(|status| status.broker_load.clone())
        .unwrap_or_default();

    let awaited = probe.map_or_default(awaited_brokers);
    let past_incident = last_incident(input).filter(|_| awaited.is_empty());

    let mut status = BrokerLoadStatus::default();
    for (id, load) in input.snapshot.broker_loads() {
        if load.is_unknown() || load.previous.is_none() && old.unknown.contains(id) {
            status.unknown.push(*id);
            continue;
        }

        let (slow, busy) = match load.previous.zip(load.last) {
            Some((previous, last)) => (
                is_slow(previous, last, thresholds.request_p99_milliseconds)
                    && !past_incident.is_some_and(|at| still_shows(at, previous, last)),
                input
                    .cluster
                    .broker_limits
                    .network
                    .is_some_and(|limit| is_busy(previous, last, limit, thresholds.network_percent)),
            ),
            // A restart of the operator doesn't end a problem.
            None => (old.slow_requests.contains(id), old.network_busy.contains(id)),
        };
        if slow {
            status.slow_requests.push(*id);
        }
        if busy {
            status.network_busy.push(*id);
        }
    }

    // The time of a request includes the wait for followers, so healthy leaders look slow, too.
    if !status.slow_requests.is_empty() && !awaited.is_empty() {
        status.slow_requests = awaited;
    }

    (status != BrokerLoadStatus::default()).then_some(status)
}

/// The last start or failure of a node. `None` without the probe, because nothing else would notice a slow broker while
/// the percentiles are ignored.
fn last_incident(input: &ClusterInput) -> Option<Timestamp> {
    let found = input.snapshot.probe.as_ref()?.last_incident;
    let starts = input.snapshot.pods.iter().filter_map(|pod| pod.created);
    starts.chain(found).max()
}

/// Whether the percentile still has the requests of that time, and so says nothing about the present.
fn still_shows(incident: Timestamp, previous: LoadSample, last: LoadSample) -> bool {
    let rate = (last.produce_requests - previous.produce_requests) / last.at.duration_since(previous.at).as_secs_f64();
    last.at.duration_since(incident).as_secs_f64() < DECAY_SECONDS + SAMPLE_REQUESTS / rate
}

fn awaited_brokers(probe: &ProbeStatus) -> Vec<i32> {
    let hanging = probe.failing_leaders(ProbeFault::NoAnswer);
    hanging.iter().copied().chain(probe.slow_broker).collect()
}

fn is_slow(previous: LoadSample, last: LoadSample, milliseconds: i32) -> bool {
    last.produce_requests - previous.produce_requests >= MIN_REQUESTS
        && last.produce_p99_milliseconds.min(previous.produce_p99_milliseconds) > f64::from(milliseconds)
}

#[expect(clippy::cast_precision_loss, reason = "exact up to 9 PB/s")]
fn is_busy(previous: LoadSample, last: LoadSample, bytes_per_second: u64, percent: i32) -> bool {
    let seconds = last.at.duration_since(previous.at).as_secs_f64();
    let allowed = bytes_per_second as f64 * seconds * f64::from(percent) / 100.0;
    let directions = [
        previous.bytes_in.zip(last.bytes_in),
        previous.bytes_out.zip(last.bytes_out),
    ];
    seconds > 0.0
        && directions
            .into_iter()
            .flatten()
            .any(|(before, now)| now - before > allowed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_peak_or_an_idle_broker_is_not_slow() {
        let sample = |produce_p99_milliseconds, produce_requests| LoadSample {
            produce_p99_milliseconds,
            produce_requests,
            ..LoadSample::default()
        };
        for (previous, last, requests, expected) in [
            (101.0, 101.0, 100.0, true),
            (100.0, 900.0, 100.0, false),
            (900.0, 100.0, 100.0, false),
            (900.0, 900.0, 99.0, false),
        ] {
            assert_eq!(
                is_slow(sample(previous, 500.0), sample(last, 500.0 + requests), 100),
                expected,
                "{previous} {last} {requests}"
            );
        }
    }

    #[test]
    fn the_percentile_shows_an_incident_for_longer_if_there_are_few_requests() {
        let sample = |second, produce_requests| LoadSample {
            at: Timestamp::from_second(second).unwrap(),
            produce_requests,
            ..LoadSample::default()
        };
        for (since, requests, expected) in [
            (-60, 1e6, true),
            (300, 1e6, true),
            (320, 1e6, false),
            (1_300, 120.0, true),
            (1_400, 120.0, false),
        ] {
            let shows = still_shows(Timestamp::UNIX_EPOCH, sample(since - 120, 0.0), sample(since, requests));
            assert_eq!(shows, expected, "{since} {requests}");
        }
    }

    #[test]
    fn each_direction_of_the_network_has_the_whole_limit() {
        let sample = |second, received, sent| LoadSample {
            at: Timestamp::from_second(second).unwrap(),
            bytes_in: Some(received),
            bytes_out: Some(sent),
            ..LoadSample::default()
        };
        for (second, received, sent, expected) in [
            (10, 800.0, 800.0, false),
            (10, 801.0, 0.0, true),
            (10, 0.0, 801.0, true),
            (-10, 0.0, 0.0, false),
        ] {
            assert_eq!(
                is_busy(sample(0, 0.0, 0.0), sample(second, received, sent), 100, 80),
                expected,
                "{second} {received} {sent}"
            );
        }
    }
}
