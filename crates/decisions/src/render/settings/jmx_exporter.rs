//! `jmx-exporter.yaml`: selects the MBeans of Kafka that become metrics, and names the metrics. MBeans of single
//! partitions are left out: their number grows with the cluster, and the aggregated metrics and the resource's status
//! have the same information. The agent adds metrics of the JVM by itself.

use serde_json::json;
use std::collections::BTreeMap;

/// Text of the file. The first matching rule determines the name of a metric; an MBean without a matching rule isn't
/// exported. `images/operator/metrics-agent` reads it, and supports only the features of the JMX exporter that are used
/// here. A node gets edited rules with its next restart.
const JMX_EXPORTER: &str = r#"lowercaseOutputName: true
lowercaseOutputLabelNames: true
startDelaySeconds: 0
includeObjectNames:
- "kafka.controller:*"
- "kafka.coordinator.*:*"
- "kafka.log:*"
- "kafka.network:*"
- "kafka.server:*"
- "kafka.utils:*"
excludeObjectNames:
- "kafka.log:type=Log,*"
- "kafka.cluster:*"
- "kafka.server:type=FetcherStats,*"
- "kafka.server:type=app-info,*"
- "kafka.network:type=RequestMetrics,name=ResponseSendTimeMs,*"
- "kafka.network:type=RequestMetrics,name=ThrottleTimeMs,*"
rules:
# Percentiles of histograms, as one metric with a label.
- pattern: "kafka\\.([\\w.]+)<type=(.+), name=(.+), (.+)=(.+), (.+)=(.+)><>(50|99|999)thPercentile"
  cache: true
  name: kafka_$1_$2_$3
  type: GAUGE
  labels: {"$4": "$5", "$6": "$7", quantile: "0.$8"}
- pattern: "kafka\\.([\\w.]+)<type=(.+), name=(.+), (.+)=(.+)><>(50|99|999)thPercentile"
  cache: true
  name: kafka_$1_$2_$3
  type: GAUGE
  labels: {"$4": "$5", quantile: "0.$6"}
- pattern: "kafka\\.([\\w.]+)<type=(.+), name=(.+)><>(50|99|999)thPercentile"
  cache: true
  name: kafka_$1_$2_$3
  type: GAUGE
  labels: {quantile: "0.$4"}
# How idle the handler pools are is a rate of a meter.
- pattern: "kafka\\.([\\w.]+)<type=(.+), name=(.+)Percent\\w*><>(MeanRate|OneMinuteRate)"
  cache: true
  name: kafka_$1_$2_$3_percent
  type: GAUGE
  labels: {rate: "$4"}
# Meters and histograms: the count, from which Prometheus makes rates.
- pattern: "kafka\\.([\\w.]+)<type=(.+), name=(.+)PerSec\\w*, (.+)=(.+), (.+)=(.+)><>Count"
  cache: true
  name: kafka_$1_$2_$3_total
  type: COUNTER
  labels: {"$4": "$5", "$6": "$7"}
- pattern: "kafka\\.([\\w.]+)<type=(.+), name=(.+)PerSec\\w*, (.+)=(.+)><>Count"
  cache: true
  name: kafka_$1_$2_$3_total
  type: COUNTER
  labels: {"$4": "$5"}
- pattern: "kafka\\.([\\w.]+)<type=(.+), name=(.+)PerSec\\w*><>Count"
  cache: true
  name: kafka_$1_$2_$3_total
  type: COUNTER
- pattern: "kafka\\.([\\w.]+)<type=(.+), name=(.+), (.+)=(.+), (.+)=(.+)><>Count"
  cache: true
  name: kafka_$1_$2_$3_count
  type: COUNTER
  labels: {"$4": "$5", "$6": "$7"}
- pattern: "kafka\\.([\\w.]+)<type=(.+), name=(.+), (.+)=(.+)><>Count"
  cache: true
  name: kafka_$1_$2_$3_count
  type: COUNTER
  labels: {"$4": "$5"}
- pattern: "kafka\\.([\\w.]+)<type=(.+), name=(.+)><>Count"
  cache: true
  name: kafka_$1_$2_$3_count
  type: COUNTER
# Gauges.
- pattern: "kafka\\.([\\w.]+)<type=(.+), name=(.+), (.+)=(.+), (.+)=(.+)><>Value"
  cache: true
  name: kafka_$1_$2_$3
  type: GAUGE
  labels: {"$4": "$5", "$6": "$7"}
- pattern: "kafka\\.([\\w.]+)<type=(.+), name=(.+), (.+)=(.+)><>Value"
  cache: true
  name: kafka_$1_$2_$3
  type: GAUGE
  labels: {"$4": "$5"}
- pattern: "kafka\\.([\\w.]+)<type=(.+), name=(.+)><>Value"
  cache: true
  name: kafka_$1_$2_$3
  type: GAUGE
# Beans of Kafka's own metrics library: the quorum, and connections by listener.
- pattern: "kafka.server<type=raft-metrics><>([a-z-]+)"
  cache: true
  name: kafka_server_raft_metrics_$1
  type: GAUGE
- pattern: "kafka.server<type=(broker-metadata-metrics|MetadataLoader|SnapshotEmitter)><>([a-z-]+)"
  cache: true
  name: kafka_server_$1_$2
  type: GAUGE
- pattern: "kafka.server<type=socket-server-metrics, listener=(.+), networkProcessor=(.+)><>(connection-count|connection-creation-rate|failed-authentication-rate|successful-authentication-rate|expired-connections-killed-count)"
  cache: true
  name: kafka_server_socket_server_metrics_$3
  type: GAUGE
  labels: {listener: "$1", network_processor: "$2"}
- pattern: "kafka.server<type=socket-server-metrics, listener=(.+), networkProcessor=(.+)><>connection-creation-total"
  cache: true
  name: kafka_server_socket_server_metrics_connections_opened
  type: GAUGE
  labels: {listener: "$1", network_processor: "$2"}
# Brokers share this counter with clients, where what is sent is a request.
- pattern: "kafka.server<type=socket-server-metrics, listener=(.+), networkProcessor=(.+)><>request-total"
  cache: true
  name: kafka_server_socket_server_metrics_responses_sent
  type: GAUGE
  labels: {listener: "$1", network_processor: "$2"}
- pattern: "kafka.server<type=socket-server-metrics, listener=(.+), networkProcessor=(.+)><>failed-authentication-total"
  cache: true
  name: kafka_server_socket_server_metrics_failed_authentication_total
  type: COUNTER
  labels: {listener: "$1", network_processor: "$2"}
# Quotas by user. Those by client id are left out, because clients can choose any number of ids.
- pattern: "kafka.server<type=(Produce|Fetch|Request|ControllerMutation), user=([^,]+)><>throttle-time"
  cache: true
  name: kafka_server_quota_throttle_time_ms
  type: GAUGE
  labels: {quota: "$1", user: "$2"}
- pattern: "kafka.server<type=(Produce|Fetch), user=([^,]+)><>byte-rate"
  cache: true
  name: kafka_server_quota_byte_rate
  type: GAUGE
  labels: {quota: "$1", user: "$2"}
"#;

/// The whole file. `plugin_domain` is the beginning of the JMX domains of a plugin for tiered storage.
pub(crate) fn file(plugin_domain: Option<&str>) -> String {
    const EXCLUDED: &str = "excludeObjectNames:\n";

    let Some(domain) = plugin_domain else {
        return JMX_EXPORTER.to_owned();
    };

    // The list of included MBeans ends where that of the excluded ones begins.
    let included = json!(format!("{domain}*:*"));
    let excluded = json!(format!("{domain}*:partition=*,*"));
    let mut text = JMX_EXPORTER.replacen(EXCLUDED, &format!("- {included}\n{EXCLUDED}- {excluded}\n"), 1);

    for labels in 0..=2 {
        text += &plugin_rule(domain, labels, "-total", "COUNTER");
        text += &plugin_rule(domain, labels, "", "GAUGE");
    }
    text
}

/// A rule for the attributes with this suffix, of MBeans that have this many properties after `type`.
fn plugin_rule(domain: &str, labels: usize, suffix: &str, kind: &str) -> String {
    let domain = domain.replace('.', r"\.");
    let properties = ", ([^,=]+)=([^,]+)".repeat(labels);

    // The groups are the domain, the type, a key and a value for each label, and the attribute.
    let attribute = 3 + 2 * labels;
    let keys = (3..attribute).step_by(2);
    let labels: BTreeMap<String, String> = keys.map(|key| (format!("${key}"), format!("${}", key + 1))).collect();

    let rule = json!({
        "pattern": format!(r"({domain}[^<]*)<type=([^,]+){properties}><>([\w-]+{suffix})$"),
        "name": format!("$1_$2_${attribute}"),
        "type": kind,
        "labels": labels,
    });
    format!("- {rule}\n")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::Value;

    #[test]
    fn the_rules_use_only_what_the_metrics_agent_supports() {
        let file: Value = serde_saphyr::from_str(JMX_EXPORTER).unwrap();

        for rule in file["rules"].as_array().unwrap() {
            for key in rule.as_object().unwrap().keys() {
                assert!(
                    ["pattern", "cache", "name", "type", "labels"].contains(&key.as_str()),
                    "{rule}"
                );
            }
            assert!(rule["type"] == "GAUGE" || rule["type"] == "COUNTER", "{rule}");

            // The agent matches from the beginning, and first tries the part for the attribute.
            let pattern = rule["pattern"].as_str().unwrap();
            assert!(pattern.starts_with("kafka") && pattern.contains("><>"), "{rule}");
        }
    }
}
