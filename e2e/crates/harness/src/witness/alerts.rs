//! Runs the distribution's Prometheus with the chart's rules, and follows the operator to its new pods. It doesn't scrape
//! Kafka's nodes: that takes seconds of CPU time, and no rule that pages reads their metrics.

use super::timeline::Alert;
use crate::objects::Pod;
use crate::{Context, Server, install};
use anyhow::{Context as _, Result, ensure};
use local_cluster::build::toolchains::debian;
use local_cluster::{exec, paths};
use serde::Deserialize;
use serde_json::json;
use std::collections::BTreeMap;
use std::fs;
use std::sync::atomic::{AtomicU16, Ordering};
use tempfile::TempDir;

/// Time between two scrapes, and between two evaluations of the rules.
const INTERVAL: &str = "5s";
const TARGETS: &str = "targets.json";

/// Several can run at the same time, on the loopback address of the cluster's own network.
static NEXT_PORT: AtomicU16 = AtomicU16::new(19100);

/// Prometheus ends when this is dropped.
pub struct Alerts {
    address: String,
    _server: Server,
    folder: TempDir,
}

#[derive(Deserialize)]
struct Answer {
    data: Data,
}

#[derive(Deserialize)]
struct Data {
    result: Vec<Series>,
}

#[derive(Deserialize)]
struct Series {
    metric: BTreeMap<String, String>,
}

impl Series {
    fn label(&self, name: &str) -> &str {
        self.metric.get(name).map_or("", String::as_str)
    }

    /// Alerts about the operator have no namespace, and concern every cluster.
    fn is_about(&self, namespace: &str, cluster: &str) -> bool {
        let has_name = self.label("name") == cluster || self.label("resource") == cluster;
        self.label("namespace").is_empty() || (self.label("namespace") == namespace && has_name)
    }

    fn alert(&self) -> Alert {
        let is_firing = self.label("alertstate") == "firing";

        Alert {
            name: self.label("alertname").to_owned(),
            is_firing,
            pages: is_firing && self.label("severity") == "critical",
        }
    }
}

impl Alerts {
    pub fn start(context: &Context) -> Result<Self> {
        let folder = tempfile::tempdir().context("create a folder for Prometheus")?;
        let file = folder.path().join("prometheus.json");
        let discovery = json!({"files": [TARGETS], "refresh_interval": INTERVAL});
        let config = json!({
            "global": {"evaluation_interval": INTERVAL, "scrape_interval": INTERVAL},
            "rule_files": [paths::alert_rules()],
            "scrape_configs": [{"job_name": "operator", "honor_labels": true, "file_sd_configs": [discovery]}],
        });
        fs::write(&file, config.to_string()).context("write Prometheus's configuration")?;

        let address = format!("127.0.0.1:{}", NEXT_PORT.fetch_add(1, Ordering::Relaxed));
        let mut command = context.command(&[
            &debian::program("prometheus", "prometheus")?.to_string_lossy(),
            &format!("--config.file={}", file.display()),
            &format!("--storage.tsdb.path={}", folder.path().join("data").display()),
            &format!("--web.listen-address={address}"),
        ])?;

        let alerts = Self {
            address,
            _server: Server::start(&mut command)?,
            folder,
        };
        alerts.find_operator(context)?;
        Ok(alerts)
    }

    /// The pending and firing alerts about a cluster.
    pub fn current(&self, context: &Context, namespace: &str, cluster: &str) -> Result<Vec<Alert>> {
        let all = self.query(context, "ALERTS or productionkafka_leader == 1")?;
        let (alerts, leaders): (Vec<Series>, Vec<Series>) =
            all.into_iter().partition(|series| series.label("__name__") == "ALERTS");

        // An operator that runs but isn't scraped yet is a gap in the measurement, and not one in the product.
        if leaders.is_empty() {
            let has_ready_pod = self.find_operator(context)?;
            ensure!(!has_ready_pod, "Prometheus has no metrics of the leading operator");
        }

        let own = alerts.iter().filter(|series| series.is_about(namespace, cluster));
        let mut own: Vec<Alert> = own.map(Series::alert).collect();
        own.dedup();
        Ok(own)
    }

    fn query(&self, context: &Context, expression: &str) -> Result<Vec<Series>> {
        let url = format!("http://{}/api/v1/query", self.address);
        let query = format!("query={expression}");
        let options = ["--silent", "--show-error", "--max-time", "10", "--noproxy", "127.0.0.1"];

        let words = [&["curl", &url, "--data-urlencode", &query], options.as_slice()].concat();
        let text = exec::output(&mut context.command(&words)?)?;
        let answer: Answer =
            serde_json::from_str(&text).with_context(|| format!("parse Prometheus's answer {text}"))?;
        Ok(answer.data.result)
    }

    /// Gives Prometheus the addresses of the operator's pods. Returns whether one of them is ready.
    fn find_operator(&self, context: &Context) -> Result<bool> {
        let pods = install::pods(context)?;
        let addresses = pods.iter().filter_map(|pod| pod.status.pod_ip.as_ref());
        let targets: Vec<String> = addresses.map(|address| format!("{address}:8080")).collect();

        let text = json!([{"targets": targets}]).to_string();
        fs::write(self.folder.path().join(TARGETS), text).context("write Prometheus's targets")?;
        Ok(pods.iter().any(Pod::is_ready))
    }
}
