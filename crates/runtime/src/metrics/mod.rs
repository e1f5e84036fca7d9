//! Metrics of the operator and its Kafka clusters, in `OpenMetrics` text format.
//!
//! Counters and histograms have label values that are fixed in the code: kinds, verbs, API names and outcomes. The gauges
//! of resources are computed for each scrape. Error messages never become labels.

use std::sync::Arc;
use std::time::Duration;

use productionkafka_kafka_client::Observer;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::{Registry, Unit};

use gauges::GaugeSources;
pub use gauges::{GaugeFamily, ProblemLabels};
use measurements::MeasurementSources;
pub use measurements::{Latencies, MeasuredFamily, Measurement};

mod gauges;
mod measurements;

/// Result of a reconciliation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum Outcome {
    Completed,
    Waiting,
    Rejected,
    Failed,
    Abandoned,
}

/// Kind of write to the Kubernetes API.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum Verb {
    Apply,
    Create,
    Delete,
    Evict,
    Status,
}

/// The names and values of the labels of a series.
type Labels<const N: usize> = [(&'static str, &'static str); N];

/// All metrics of the process. Clones share the same series.
#[derive(Clone)]
pub struct Metrics {
    registry: Arc<Registry>,
    reconciles: Family<Labels<2>, Counter>,
    reconcile_seconds: Family<Labels<1>, Histogram>,
    kafka_requests: Family<Labels<2>, Counter>,
    kafka_seconds: Family<Labels<1>, Histogram>,
    kube_writes: Family<Labels<2>, Counter>,
    leader: Gauge,
    gauges: Arc<GaugeSources>,
    measurements: Arc<MeasurementSources>,
}

impl Metrics {
    /// `version` becomes a label of `productionkafka_build_info`.
    pub fn new(version: &'static str) -> Self {
        let mut registry = Registry::with_prefix("productionkafka");
        let metrics = Self {
            reconciles: Family::default(),
            reconcile_seconds: Family::new_with_constructor(seconds_histogram),
            kafka_requests: Family::default(),
            kafka_seconds: Family::new_with_constructor(seconds_histogram),
            kube_writes: Family::default(),
            leader: Gauge::default(),
            gauges: Arc::default(),
            measurements: Arc::default(),
            registry: Arc::default(),
        };

        metrics.register_process_metrics(&mut registry, version);
        Self {
            registry: Arc::new(registry),
            ..metrics
        }
    }

    fn register_process_metrics(&self, registry: &mut Registry, version: &'static str) {
        registry.register("build", "Version of the operator", Info::new([("version", version)]));
        registry.register("reconcile", "Finished reconciliations", self.reconciles.clone());
        registry.register_with_unit(
            "reconcile_duration",
            "Duration of reconciliations",
            Unit::Seconds,
            self.reconcile_seconds.clone(),
        );

        registry.register(
            "kafka_requests",
            "Requests to Kafka clusters",
            self.kafka_requests.clone(),
        );
        registry.register_with_unit(
            "kafka_request_duration",
            "Duration of requests to Kafka clusters",
            Unit::Seconds,
            self.kafka_seconds.clone(),
        );

        registry.register("kube_writes", "Writes to the Kubernetes API", self.kube_writes.clone());
        registry.register(
            "leader",
            "1 while this process holds the leader lease",
            self.leader.clone(),
        );
        registry.register_collector(Box::new(Arc::clone(&self.gauges)));
        registry.register_collector(Box::new(Arc::clone(&self.measurements)));
    }

    /// From now on, each scrape has the gauges that `source` returns.
    pub fn export(&self, source: impl Fn() -> Vec<GaugeFamily> + Send + Sync + 'static) {
        self.gauges.add(Box::new(source));
    }

    /// The same for counters and histograms.
    pub fn export_measurements(&self, source: impl Fn() -> Vec<MeasuredFamily> + Send + Sync + 'static) {
        self.measurements.add(Box::new(source));
    }

    /// Records a finished reconciliation of an object of `kind`.
    pub fn reconciled(&self, kind: &'static str, outcome: Outcome, duration: Duration) {
        let labels = [("kind", kind), ("outcome", outcome.into())];
        self.reconciles.get_or_create(&labels).inc();
        self.reconcile_seconds
            .get_or_create(&[("kind", kind)])
            .observe(duration.as_secs_f64());
    }

    /// Records a write to the Kubernetes API.
    pub fn kube_write(&self, kind: &'static str, verb: Verb) {
        self.kube_writes
            .get_or_create(&[("kind", kind), ("verb", verb.into())])
            .inc();
    }

    pub fn set_leader(&self, is_leader: bool) {
        self.leader.set(i64::from(is_leader));
    }

    /// All metrics in `OpenMetrics` text format (`application/openmetrics-text; version=1.0.0`).
    pub fn encode(&self) -> Result<String, std::fmt::Error> {
        let mut text = String::new();
        prometheus_client::encoding::text::encode(&mut text, &self.registry)?;
        Ok(text)
    }
}

/// Buckets from 1 ms to about 65 s: reconciliations without changes are in the first ones, requests that time out in
/// the last.
fn seconds_histogram() -> Histogram {
    Histogram::new(exponential_buckets(0.001, 4.0, 9))
}

impl Observer for Metrics {
    /// `api`: name of the request in the Kafka protocol; `outcome`: the error category.
    fn called(&self, api: &'static str, outcome: &'static str, took: Duration) {
        self.kafka_requests
            .get_or_create(&[("api", api), ("outcome", outcome)])
            .inc();
        self.kafka_seconds
            .get_or_create(&[("api", api)])
            .observe(took.as_secs_f64());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Mutex;

    #[test]
    fn operator_metrics_have_their_documented_names() {
        let metrics = Metrics::new("1.2.3");
        metrics.reconciled("ProductionKafka", Outcome::Waiting, Duration::from_millis(20));
        metrics.called("Metadata", "ok", Duration::from_millis(3));
        metrics.kube_write("StatefulSet", Verb::Apply);
        metrics.set_leader(true);

        let text = metrics.encode().unwrap();
        for line in [
            r#"productionkafka_build_info{version="1.2.3"} 1"#,
            r#"productionkafka_reconcile_total{kind="ProductionKafka",outcome="waiting"} 1"#,
            r#"productionkafka_reconcile_duration_seconds_count{kind="ProductionKafka"} 1"#,
            r#"productionkafka_kafka_requests_total{api="Metadata",outcome="ok"} 1"#,
            r#"productionkafka_kafka_request_duration_seconds_count{api="Metadata"} 1"#,
            r#"productionkafka_kube_writes_total{kind="StatefulSet",verb="apply"} 1"#,
            "productionkafka_leader 1",
        ] {
            assert!(text.lines().any(|found| found == line), "{line} is not in\n{text}");
        }
        assert!(text.ends_with("# EOF\n"));
    }

    #[test]
    fn each_scrape_has_the_series_that_exist_at_that_time() {
        let metrics = Metrics::new("1");
        let groups = Arc::new(Mutex::new(vec!["slow \"one\""]));
        let current = Arc::clone(&groups);
        metrics.export(move || {
            let groups = current.lock().unwrap();
            let series = groups
                .iter()
                .map(|group| (vec!["kafka".to_owned(), (*group).to_owned()], 7));
            vec![GaugeFamily {
                name: "lag",
                help: "Records",
                label_names: &["namespace", "group"],
                series: series.collect(),
            }]
        });

        let text = metrics.encode().unwrap();
        for line in [
            "# HELP productionkafka_lag Records.",
            "# TYPE productionkafka_lag gauge",
            r#"productionkafka_lag{namespace="kafka",group="slow \"one\""} 7"#,
        ] {
            assert!(text.lines().any(|found| found == line), "{line} is not in\n{text}");
        }

        groups.lock().unwrap().clear();
        assert!(!metrics.encode().unwrap().contains("productionkafka_lag"));
    }
}
