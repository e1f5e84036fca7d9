//! Reads from one broker the traffic of users, who is throttled, who fails to log in, and who is denied. The log is read
//! only after the metrics have shown a failure.

use crate::controller::cluster::snapshot::exporter;
use crate::controller::context::Context;
use futures::AsyncBufReadExt as _;
use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, LogParams};
use percent_encoding::percent_decode_str;
use productionkafka_api::QuotaField;
use productionkafka_decisions::planner::capacity::rates::whole;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::users::access::decision::{Access, Decision};
use productionkafka_decisions::planner::users::access::rejected_login::RejectedLogin;
use productionkafka_decisions::planner::users::applications::activity::UserRate;
use productionkafka_runtime::scrape::sum;
use productionkafka_runtime::telemetry::message;
use std::time::Duration;

/// Short, because changes of users wait meanwhile.
const TIMEOUT: Duration = Duration::from_secs(2);
/// With a number of lines, the kubelet doesn't search the whole log.
const MAX_LINES: i64 = 1_000;
const MAX_LOG_BYTES: i64 = 1 << 20;

const FAILURES: &str = "kafka_server_socket_server_metrics_failed_authentication_total";
const FAILURE_RATE: &str = "kafka_server_socket_server_metrics_failed_authentication_rate";
const THROTTLE_TIME: &str = "kafka_server_quota_throttle_time_ms";
const BYTE_RATE: &str = "kafka_server_quota_byte_rate";
const ERRORS: &str = "kafka_network_requestmetrics_errors_total";

/// Kafka's `QuotaType`s under which brokers record the delays of clients.
const QUOTAS: [(&str, QuotaField); 3] = [
    ("Produce", QuotaField::ProducerByteRate),
    ("Fetch", QuotaField::ConsumerByteRate),
    ("Request", QuotaField::RequestPercentage),
];

#[derive(Debug, PartialEq)]
pub(super) struct Metrics {
    /// Failed logins since the broker has started. `None` if its pod exports neither this nor `throttled` yet.
    pub failures: Option<f64>,
    /// A login has failed within the last minute or so.
    pub has_recent_failure: bool,
    pub throttled: Vec<(String, QuotaField)>,
    pub rates: Vec<UserRate>,
    /// Requests that were denied since the broker has started.
    pub denials: Option<f64>,
}

#[derive(Default)]
pub(super) struct Rejections {
    pub logins: Vec<RejectedLogin>,
    pub denials: Vec<Access>,
}

/// `None` if the exporter doesn't answer, or Kafka has no listener yet.
pub(super) async fn metrics(context: &Context, pod: &KafkaPod, has_teams: bool) -> Option<Metrics> {
    let mut names = vec![FAILURES, FAILURE_RATE, THROTTLE_TIME];
    if has_teams {
        names.extend([BYTE_RATE, ERRORS]);
    }
    parse(&exporter::read(context, pod, &names, TIMEOUT).await?)
}

fn parse(text: &str) -> Option<Metrics> {
    let series = |name| text.lines().filter_map(move |line| of_user(line, name));
    Some(Metrics {
        failures: sum(text, FAILURES, |_| true),
        has_recent_failure: sum(text, FAILURE_RATE, |_| true)? > 0.0,
        throttled: series(THROTTLE_TIME).map(|(user, quota, _)| (user, quota)).collect(),
        rates: series(BYTE_RATE)
            .map(|(user, quota, rate)| (user, quota, whole(rate)))
            .collect(),
        denials: sum(text, ERRORS, |labels| labels.contains("_AUTHORIZATION_FAILED")),
    })
}

/// A series of one of Kafka's metrics by quota and user, if its value is above 0.
fn of_user(line: &str, metric: &str) -> Option<(String, QuotaField, f64)> {
    let labels = line.strip_prefix(metric)?.strip_prefix(r#"{quota=""#)?;
    let (quota, rest) = labels.split_once(r#"",user=""#)?;
    let (user, value) = rest.split_once(r#""} "#)?;
    let (_, field) = QUOTAS.iter().find(|(name, _)| *name == quota)?;

    // Kafka encodes the name as in a URL (`Sanitizer`).
    let user = percent_decode_str(user).decode_utf8_lossy().into_owned();
    let value: f64 = value.parse().ok()?;
    (value > 0.0).then_some((user, *field, value))
}

/// The failed logins and the denials at the end of the broker's log, as far as it can be read in time.
pub(super) async fn rejections(context: &Context, pod: &KafkaPod, period: SignedDuration) -> Rejections {
    let api: Api<Pod> = Api::namespaced(context.client.clone(), &pod.namespace);
    let params = LogParams {
        container: Some("kafka".into()),
        since_seconds: Some(period.as_secs()),
        tail_lines: Some(MAX_LINES),
        limit_bytes: Some(MAX_LOG_BYTES),
        ..LogParams::default()
    };

    let mut found = Rejections::default();
    let read = async {
        let mut stream = Box::pin(api.log_stream(&pod.name, &params).await?);
        let mut line = Vec::new();
        while stream
            .read_until(b'\n', &mut line)
            .await
            .map_err(kube::Error::ReadEvents)?
            > 0
        {
            let text = String::from_utf8_lossy(&line);
            let access = Decision::parse(&text).map(|decision| decision.access);
            found.logins.extend(RejectedLogin::parse(&text));
            found.denials.extend(access.filter(|access| !access.is_allowed));
            line.clear();
        }
        Ok::<(), kube::Error>(())
    };

    if let Ok(Err(error)) = tokio::time::timeout(TIMEOUT, read).await {
        tracing::info!(
            pod = pod.name,
            error = message(&error),
            "can't read who fails to log in"
        );
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_delayed_users_are_throttled_and_an_older_pod_has_no_counter() {
        let rate = format!(r#"{FAILURE_RATE}{{listener="SCRAM",network_processor="3"}} 0.0"#);
        let text = format!(
            r#"{rate}
{FAILURES}{{listener="SCRAM",network_processor="3"}} 2.0
{FAILURES}{{listener="SCRAM",network_processor="4"}} 1.0
{THROTTLE_TIME}{{quota="Fetch",user="billing%7E2"}} 1250.5
{THROTTLE_TIME}{{quota="Produce",user="idle"}} NaN
{THROTTLE_TIME}{{quota="Request",user="idle"}} 0.0
{BYTE_RATE}{{quota="Produce",user="billing"}} 2048.7
{ERRORS}{{error="NONE",request="Produce"}} 900.0
{ERRORS}{{error="TOPIC_AUTHORIZATION_FAILED",request="Metadata"}} 4.0"#
        );
        let expected = Metrics {
            failures: Some(3.0),
            has_recent_failure: false,
            throttled: vec![("billing~2".to_owned(), QuotaField::ConsumerByteRate)],
            rates: vec![("billing".to_owned(), QuotaField::ProducerByteRate, 2048)],
            denials: Some(4.0),
        };

        assert_eq!(parse(&text), Some(expected));
        assert_eq!(parse(&rate).unwrap().failures, None);
        assert_eq!(parse(""), None);
    }
}
