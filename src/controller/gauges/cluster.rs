//! The gauges of a cluster: its status in numbers, other observed values, and the thresholds that alerts compare with.

use super::cluster_facts::{ClusterFacts, due_rollout};
use super::probe_verdicts;
use super::table::{self, Row, unix_time, unsigned};
use crate::controller::cluster::snapshot::consumer_lag::Measure;
use jiff::Timestamp;
use productionkafka_api::{ConditionStatus, ConditionType, NodeStatus, ProductionKafkaStatus, Writes, conditions};
use productionkafka_decisions::planner::capacity::Supply;
use productionkafka_decisions::planner::cluster::snapshot::watched_certificate::WatchedCertificate;
use productionkafka_decisions::stored::data_loss;
use productionkafka_runtime::metrics::GaugeFamily;
use std::collections::BTreeMap;

const GAUGES: &[Row<ClusterFacts>] = &[
    (
        "cluster_hibernated",
        "1 if no Kafka pod should run (spec.maintenance.hibernated)",
        |cluster| Some(cluster.is_hibernated().into()),
    ),
    // Absent while the cluster is hibernated: an alert compares it with the leader of the quorum.
    (
        "cluster_ready",
        "1 if the cluster's Ready condition is true",
        |cluster| Some(is_true(cluster.observed_status()?, ConditionType::Ready)),
    ),
    (
        "cluster_stalled",
        "1 if the resource must be corrected (condition Stalled)",
        |cluster| Some(is_true(cluster.status()?, ConditionType::Stalled)),
    ),
    (
        "cluster_data_lost",
        "1 from a loss of records until it is acknowledged (status.dataLoss)",
        |cluster| Some(cluster.status()?.data_loss.is_some().into()),
    ),
    (
        "cluster_data_certainly_lost",
        "1 while status.dataLoss has a certain loss",
        |cluster| Some(data_loss::is_certain(cluster.status()?).into()),
    ),
    (
        "cluster_deletion_held",
        "1 if the resource was deleted and deletion protection keeps it (condition DeletionHeld)",
        |cluster| Some(is_true(cluster.status()?, ConditionType::DeletionHeld)),
    ),
    (
        "cluster_topics_not_ready",
        "KafkaTopics that are rejected or have waited for two minutes (status.notReady)",
        |cluster| cluster.not_ready(|not_ready| not_ready.topics),
    ),
    (
        "cluster_users_not_ready",
        "KafkaUsers that are rejected or have waited for two minutes (status.notReady)",
        |cluster| cluster.not_ready(|not_ready| not_ready.users),
    ),
    (
        "cluster_users_locked_out",
        "KafkaUsers that have lost their access by a change of spec.teams",
        |cluster| cluster.not_ready(|not_ready| not_ready.locked_out_users),
    ),
    (
        "cluster_leaving_volumes",
        "PVCs that somebody has deleted and that pods still use",
        |cluster| unsigned(cluster.leaving_volumes),
    ),
    (
        "cluster_certificates_valid",
        "1 if the condition CertificatesValid is true",
        |cluster| if_known(cluster.status()?, ConditionType::CertificatesValid),
    ),
    (
        "cluster_capacity_sufficient",
        "1 if no volume is nearly full and the stated workload fits (condition CapacitySufficient)",
        |cluster| if_known(cluster.observed_status()?, ConditionType::CapacitySufficient),
    ),
    (
        "cluster_writes_throttled",
        "1 while protectDisks slows producers down; absent without protectDisks",
        |cluster| cluster.is_throttled().map(i64::from),
    ),
    (
        "cluster_writes_denied",
        "1 while protectDisks rejects writes; absent without protectDisks",
        |cluster| Some((cluster.capacity()?.writes? == Writes::Denied).into()),
    ),
    (
        "cluster_tiered_storage_healthy",
        "1 if no upload to the bucket and no read from it fails (condition TieredStorageHealthy)",
        |cluster| if_known(cluster.observed_status()?, ConditionType::TieredStorageHealthy),
    ),
    (
        "cluster_tiered_storage_hours_until_full",
        "While tiered storage fails: hours until the first volume is full",
        |cluster| unsigned(cluster.observed_status()?.tiered_storage.as_ref()?.hours_until_full?),
    ),
    ("cluster_partitions", "Partitions of all topics", |cluster| {
        unsigned(cluster.replication()?.partitions)
    }),
    (
        "cluster_under_replicated_partitions",
        "Partitions with fewer in-sync replicas than assigned",
        |cluster| unsigned(cluster.replication()?.under_replicated),
    ),
    (
        "cluster_planned_under_replicated_partitions",
        "Under-replicated partitions that take writes, and only miss brokers that are stopped on request or returning",
        |cluster| unsigned(cluster.replication()?.planned.unwrap_or(0)),
    ),
    ("cluster_offline_partitions", "Partitions without a leader", |cluster| {
        unsigned(cluster.replication()?.offline)
    }),
    (
        "cluster_under_min_isr_partitions",
        "Partitions below min.insync.replicas",
        |cluster| unsigned(cluster.replication()?.under_min_isr),
    ),
    (
        "cluster_stalled_partitions",
        "Partitions whose leader hangs, according to the probe",
        |cluster| unsigned(cluster.replication()?.stalled.unwrap_or(0)),
    ),
    ("cluster_brokers_ready", "Brokers whose pod is ready", |cluster| {
        cluster.brokers()?.ready
    }),
    (
        "cluster_brokers_desired",
        "Brokers that the resource asks for",
        |cluster| cluster.brokers()?.desired,
    ),
    (
        "cluster_brokers_stopped",
        "Brokers that have no pod because of spec.maintenance.outOfService",
        ClusterFacts::stopped_brokers,
    ),
    (
        "cluster_out_of_service_since_timestamp_seconds",
        "The earliest time in status.outOfService, in Unix time; absent while all nodes are in service",
        |cluster| {
            let entries = cluster.observed_status()?.out_of_service.iter();
            entries.filter_map(|entry| unix_time(Some(&entry.since))).min()
        },
    ),
    (
        "cluster_controllers_ready",
        "Controllers whose pod is ready",
        |cluster| cluster.nodes(NodeStatus::is_controller)?.ready,
    ),
    (
        "cluster_controllers_desired",
        "Controllers that the resource asks for",
        |cluster| cluster.nodes(NodeStatus::is_controller)?.desired,
    ),
    ("cluster_quorum_leader", "Node id of the active controller", |cluster| {
        unsigned(cluster.quorum()?.leader_id?)
    }),
    ("cluster_quorum_voters", "Controllers that vote", |cluster| {
        unsigned(cluster.quorum()?.voters.len()).filter(|voters| *voters > 0)
    }),
    (
        "cluster_quorum_tolerates",
        "Voters that may be lost before no controller can lead",
        |cluster| unsigned(cluster.quorum()?.tolerates),
    ),
    (
        "cluster_quorum_epoch",
        "Epoch of the quorum, which rises with every election",
        |cluster| unsigned(cluster.quorum()?.leader_epoch),
    ),
    (
        "cluster_quorum_max_lag_records",
        "Records of the metadata log by which the slowest voter is behind",
        |cluster| {
            unsigned(
                cluster
                    .observations()?
                    .kafka
                    .last
                    .as_ref()?
                    .quorum
                    .as_ref()?
                    .max_lag()?,
            )
        },
    ),
    (
        "cluster_certificate_expiry_seconds",
        "Expiry of the certificate that expires first, in Unix time",
        |cluster| Some(cluster.cache.certificate_expiry.watched.first()?.not_after.as_second()),
    ),
    (
        "cluster_exception_expiry_seconds",
        "End of the security exception that ends first, in Unix time; absent without exceptions",
        ClusterFacts::first_exception_end,
    ),
    (
        "cluster_exception_connections",
        "Open connections to listeners without TLS or login",
        ClusterFacts::exception_connections,
    ),
    (
        "cluster_observed_timestamp_seconds",
        "When the operator last observed Kafka, in Unix time",
        ClusterFacts::answered_at,
    ),
    (
        "cluster_disk_used_percent",
        "How full the fullest volume of all brokers is",
        |cluster| unsigned(cluster.disk_usage()?.fullest()?.percent()),
    ),
    (
        "cluster_disk_days_until_full",
        "Days until the first volume is full, given the write rates, retention and maxSize",
        |cluster| unsigned(cluster.observations()?.monitors.disk_usage.days?),
    ),
    ("cluster_data_bytes", "Bytes of all replicas of all topics", |cluster| {
        unsigned(cluster.disk_usage()?.data.0)
    }),
    (
        "cluster_rollout_waiting_nodes",
        "Nodes that wait for their restart",
        ClusterFacts::nodes_before_restart,
    ),
    (
        "cluster_rollout_since_timestamp_seconds",
        "When the present phase of a rolling restart began, in Unix time; absent while none is due",
        |cluster| unix_time(due_rollout(cluster.observed_status()?)?.since.as_deref()),
    ),
    (
        "cluster_disk_warning_threshold_percent",
        "spec.monitoring.thresholds.diskWarningPercent",
        ClusterFacts::disk_warning_percent,
    ),
    (
        "cluster_disk_critical_threshold_percent",
        "spec.monitoring.thresholds.diskCriticalPercent",
        |cluster| unsigned(cluster.thresholds().disk_critical_percent),
    ),
    (
        "cluster_consumer_lag_warning_threshold",
        "spec.monitoring.thresholds.consumerLagWarning, in records",
        |cluster| unsigned(cluster.thresholds().consumer_lag_warning),
    ),
    (
        "cluster_consumer_lag_critical_threshold",
        "spec.monitoring.thresholds.consumerLagCritical, in records",
        |cluster| unsigned(cluster.thresholds().consumer_lag_critical),
    ),
    (
        "cluster_network_threshold_percent",
        "spec.monitoring.thresholds.networkPercent",
        |cluster| unsigned(cluster.thresholds().network_percent),
    ),
    (
        "cluster_network_limit_bytes_per_second",
        "spec.capacity.broker.networkThroughput of each broker, each way",
        |cluster| unsigned(cluster.cache.cluster.as_ref()?.broker_limits.network?),
    ),
    (
        "cluster_request_p99_threshold_milliseconds",
        "spec.monitoring.thresholds.requestP99Milliseconds",
        |cluster| unsigned(cluster.thresholds().request_p99_milliseconds),
    ),
    ("cluster_max_connections", "max.connections of each broker", |cluster| {
        unsigned(Supply::of(cluster.cache.cluster.as_ref()?).connections)
    }),
];

/// A gauge with a third label.
struct LabelledRow {
    name: &'static str,
    help: &'static str,
    label_names: [&'static str; 3],
    /// The numbers of a cluster, by the value of that label.
    read: fn(&ClusterFacts) -> Option<BTreeMap<&str, i64>>,
}

static LABELLED_GAUGES: [LabelledRow; 10] = [
    LabelledRow {
        name: "cluster_cause",
        help: "1 for the cause of status.nextAction",
        label_names: ["namespace", "name", "cause"],
        read: |cluster| Some([(cluster.status()?.cause.as_deref()?, 1)].into()),
    },
    LabelledRow {
        name: "consumer_group_lag_records",
        help: "Records that a consumer group is behind, of the 100 furthest behind",
        label_names: ["namespace", "name", "group"],
        read: |cluster| by_group(cluster, Measure::Records),
    },
    LabelledRow {
        name: "consumer_group_lag_unknown",
        help: "1 for a group without an offset for an assigned partition with records, or whose lag can't be read",
        label_names: ["namespace", "name", "group"],
        read: |cluster| by_group(cluster, Measure::Unknown),
    },
    LabelledRow {
        name: "consumer_group_lag_seconds",
        help: "Age of the oldest unread record of a group, of the 100 oldest",
        label_names: ["namespace", "name", "group"],
        read: |cluster| by_group(cluster, Measure::Age),
    },
    LabelledRow {
        name: "consumer_group_retention_left_seconds",
        help: "Time until retention may delete an unread record of a group, of the 100 shortest",
        label_names: ["namespace", "name", "group"],
        read: |cluster| by_group(cluster, Measure::TimeLeft),
    },
    LabelledRow {
        name: "consumer_group_retention_used_percent",
        help: "How much of retention.ms or retention.bytes a group's unread records have used up, of the 100 highest",
        label_names: ["namespace", "name", "group"],
        read: |cluster| by_group(cluster, Measure::RetentionUsed),
    },
    LabelledRow {
        name: "consumer_group_deleted_unread_records",
        help: "Records after a group's committed offsets that Kafka has deleted, of the 100 groups with the most",
        label_names: ["namespace", "name", "group"],
        read: |cluster| by_group(cluster, Measure::Deleted),
    },
    LabelledRow {
        name: "consumer_group_transaction_wait_seconds",
        help: "Age of the first record of an open transaction that a group waits for, of the 100 oldest",
        label_names: ["namespace", "name", "group"],
        read: |cluster| by_group(cluster, Measure::TransactionWait),
    },
    LabelledRow {
        name: "certificate_expiry_timestamp_seconds",
        help: "When the first certificate of a Secret expires that the cluster depends on, in Unix time",
        label_names: ["namespace", "name", "secret"],
        read: |cluster| by_secret(cluster, |certificate| Some(certificate.not_after.as_second())),
    },
    LabelledRow {
        name: "certificate_warning_seconds",
        help: "How long before that time the status warns",
        label_names: ["namespace", "name", "secret"],
        read: |cluster| by_secret(cluster, |certificate| unsigned(certificate.notice.warning.as_secs())),
    },
];

pub(super) fn families(clusters: &[ClusterFacts]) -> Vec<GaugeFamily> {
    let mut all = table::families(GAUGES, &["namespace", "name"], clusters, ClusterFacts::labels);

    for row in &LABELLED_GAUGES {
        let mut series = Vec::new();
        for cluster in clusters {
            for (label, value) in (row.read)(cluster).unwrap_or_default() {
                let mut labels = cluster.labels();
                labels.push(label.to_owned());
                series.push((labels, value));
            }
        }
        all.push(GaugeFamily {
            name: row.name,
            help: row.help,
            label_names: &row.label_names,
            series,
        });
    }

    all.extend(probe_verdicts::families(clusters));
    all
}

fn by_group(cluster: &ClusterFacts, measure: Measure) -> Option<BTreeMap<&str, i64>> {
    let lag = &cluster.observations()?.monitors.consumer_lag;
    Some(lag.worst(measure, Timestamp::now()))
}

/// A number of the certificate of each Secret that expires first.
fn by_secret(cluster: &ClusterFacts, read: fn(&WatchedCertificate) -> Option<i64>) -> Option<BTreeMap<&str, i64>> {
    let mut numbers = BTreeMap::new();
    for certificate in &cluster.cache.certificate_expiry.watched {
        numbers.entry(certificate.secret.as_str()).or_insert(read(certificate)?);
    }
    Some(numbers)
}

fn is_true(status: &ProductionKafkaStatus, kind: ConditionType) -> i64 {
    conditions::is_true(&status.conditions, kind).into()
}

/// `None` if the condition is `Unknown` or absent.
fn if_known(status: &ProductionKafkaStatus, kind: ConditionType) -> Option<i64> {
    let condition = status.conditions.iter().find(|condition| condition.is(kind))?;
    match condition.status {
        ConditionStatus::True => Some(1),
        ConditionStatus::False => Some(0),
        ConditionStatus::Unknown => None,
    }
}
