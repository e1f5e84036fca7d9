//! Asks the JMX exporter of a Kafka pod for some of its metrics.

use crate::controller::context::Context;
use productionkafka_decisions::model::listeners::ports;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_runtime::scrape::sum;
use std::time::Duration;

/// `None` if the pod has no address, or doesn't answer in time.
pub async fn read(context: &Context, pod: &KafkaPod, metrics: &[&str], timeout: Duration) -> Option<String> {
    let address = format!("{}:{}", pod.host()?, ports::METRICS);
    context.connections.metrics(address, path(metrics), timeout).await
}

/// The exporter selects a counter by its name without `_total`.
pub fn path(metrics: &[&str]) -> String {
    let names: Vec<&str> = metrics.iter().map(|name| name.trim_end_matches("_total")).collect();
    format!("/metrics?name[]={}", names.join("&name[]="))
}

/// Each network thread of a listener has a series.
pub fn of_listener(text: &str, metric: &str, listener: &str) -> Option<f64> {
    let label = format!(r#"listener="{}""#, listener.to_ascii_uppercase());
    sum(text, metric, |labels| labels.contains(&label))
}
