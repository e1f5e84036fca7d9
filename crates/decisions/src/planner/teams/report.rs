//! What a team is told about its cluster and its own use of it, and what the cluster's owner is told about all teams. A
//! report is a ConfigMap, because a team can read nothing outside of its namespace. It must say nothing about other teams.

use super::ledger::Amounts;
use crate::model::names::ClusterKey;
use crate::model::validate::is_dns_label;
use crate::planner::cluster::cause::{Cause, Health};
use crate::planner::cluster::status::summary;
use crate::render::{self, DesiredObject};
use kube::core::DynamicObject;
use productionkafka_api::{DataLossEntry, FailedLogin, LaggingGroup, ProductionKafkaStatus, QuotaField};
use serde::{Deserialize, Serialize};

const KEY: &str = "report.json";

/// The content of a ConfigMap.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    pub cluster_namespace: String,
    pub cluster: String,
    pub service: Service,
    /// A report has no time, because an idle cluster causes no writes. It is current while an operator renews this Lease.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operator_lease: Option<LeaseName>,
    /// One in a team's namespace, and all in the cluster's.
    pub teams: Vec<TeamUsage>,
    /// Only in a team's namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub details: Option<Details>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LeaseName {
    pub namespace: String,
    pub name: String,
}

impl LeaseName {
    /// A team can edit its report, and these names become part of a URL.
    pub fn is_valid(&self) -> bool {
        is_dns_label(&self.namespace) && self.name.split('.').all(is_dns_label)
    }
}

/// Whether the cluster works for applications. It has no free text, which could name what belongs to others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "state")]
pub enum Service {
    Works,
    Hibernated,
    /// No broker is ready.
    Down,
    Failing {
        /// In one word.
        cause: String,
    },
    Unknown,
}

impl Service {
    pub fn of(status: Option<&ProductionKafkaStatus>, is_hibernated: bool) -> Self {
        if is_hibernated {
            return Self::Hibernated;
        }
        let Some(status) = status else { return Self::Unknown };

        if status.brokers.is_some_and(|brokers| brokers.ready == 0) {
            Self::Down
        } else if let Some(cause) = cause_for_clients(status) {
            Self::Failing {
                cause: cause.to_owned(),
            }
        } else if summary::is_outdated(status) || status.replication.is_none() {
            Self::Unknown
        } else {
            Self::Works
        }
    }
}

/// `status.cause` has room for one, and a failing node or an invalid spec can hide what clients suffer from.
fn cause_for_clients(status: &ProductionKafkaStatus) -> Option<&'static str> {
    // A loss stays in the status until the owner acknowledges it, and may be that of another team.
    let is_urgent = |cause: &Cause| cause.properties().health == Health::Critical && *cause != Cause::DataLost;
    if let Some(cause) = Cause::of(status).filter(is_urgent) {
        return Some(cause.reason());
    }

    let replication = status.replication.as_ref()?;
    let fails_probe = status
        .probe
        .as_ref()
        .is_some_and(|probe| !probe.failures.is_empty() && !probe.cut_off);
    let problems = [
        (replication.offline > 0, Cause::PartitionsOffline.reason()),
        (replication.under_min_isr > 0, "UnderMinIsr"),
        (fails_probe, "ProbeFailing"),
    ];
    problems
        .into_iter()
        .find_map(|(applies, cause)| applies.then_some(cause))
}

/// A number that is `None` is unknown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TeamUsage {
    pub team: String,
    pub budget: Amounts,
    /// What counts for the budget.
    pub declared: Amounts,
    #[serde(flatten)]
    pub topics: TopicFigures,
    /// By the team's users, of any topic.
    pub read_bytes_per_second: Option<u64>,
    pub throttled_users: usize,
}

/// Of one topic, or of several.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TopicFigures {
    /// With their replicas, like the bytes that are stored.
    pub partitions: Option<u64>,
    pub stored_bytes: Option<u64>,
    pub written_bytes_per_second: Option<u64>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Details {
    /// The largest first.
    pub topics: Vec<TopicUsage>,
    /// The busiest first.
    pub users: Vec<UserUsage>,
    /// The one that is furthest behind first. `None` if they can't be read.
    pub groups: Option<Vec<GroupUsage>>,
    /// The team's part of `status.laggingGroups`, with ten places of its own. `None` if the report has no such list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lagging_groups: Option<Vec<LaggingGroup>>,
    /// Why that list may be incomplete or old.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lag_unknown: Option<String>,
    /// The team's part of `status.dataLoss`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub data_losses: Vec<DataLossEntry>,
    /// The status has no room for all losses, so the team may have more.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_more_losses: bool,
    pub denials: Vec<Denial>,
    /// Topics with no more replicas than the cluster's default for `min.insync.replicas`, and without a `KafkaTopic`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_spare_replica: Vec<String>,
    /// Of pods that have the Secrets of several users, or of none. The others are in the status of their user.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failed_logins: Vec<FailedLogin>,
    /// Topics, users and groups for which the lists have no room.
    pub unlisted: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicUsage {
    pub name: String,
    #[serde(flatten)]
    pub figures: TopicFigures,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct UserUsage {
    pub name: String,
    pub written_bytes_per_second: Option<u64>,
    pub read_bytes_per_second: Option<u64>,
    pub throttled: Vec<QuotaField>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct GroupUsage {
    pub name: String,
    pub lag: Option<u64>,
    /// The timestamp of its oldest unread record (RFC 3339).
    pub oldest_unread_at: Option<String>,
    pub deleted_unread: u64,
}

/// A request that Kafka has recently denied, and that the user's ACLs still don't allow.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Denial {
    pub user: String,
    pub operation: String,
    pub resource_type: String,
    pub name: String,
}

/// The name of a cluster's report, which is the same in every namespace.
pub fn name(cluster: &ClusterKey) -> String {
    format!("kafka-report.{}.{}", cluster.namespace, cluster.name)
}

impl Report {
    /// Whether it says more than new figures. A new process needs minutes for those, but a problem must not wait.
    pub fn has_news(&self, stored: &Self) -> bool {
        let has_new_details = self
            .details
            .as_ref()
            .zip(stored.details.as_ref())
            .is_some_and(|(new, old)| {
                (new.groups.is_some() && new.lagging_groups != old.lagging_groups)
                    || new.data_losses != old.data_losses
                    || new.has_more_losses != old.has_more_losses
            });
        self.service != stored.service || self.operator_lease != stored.operator_lease || has_new_details
    }

    pub fn config_map(&self, namespace: &str) -> DesiredObject {
        let cluster = ClusterKey {
            namespace: self.cluster_namespace.clone(),
            name: self.cluster.clone(),
        };
        let text = serde_json::to_string(self).unwrap_or_default();
        render::report_config_map(namespace, &name(&cluster), [(KEY.to_owned(), text)].into())
    }

    pub fn of_object(config_map: &DynamicObject) -> Result<Self, serde_json::Error> {
        let text = config_map.data.get("data").and_then(|data| data.get(KEY)?.as_str());
        serde_json::from_str(text.unwrap_or_default())
    }
}
