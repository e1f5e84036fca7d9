//! The gauges of applications that can't work. A series exists only while its problem does.

use super::cluster_facts::ClusterFacts;
use productionkafka_runtime::metrics::GaugeFamily;
use std::collections::BTreeSet;

pub(super) fn families(clusters: &[ClusterFacts]) -> [GaugeFamily; 2] {
    // Sets, because the pods of one workload can have different users.
    let mut logins = BTreeSet::new();
    let mut throttled = BTreeSet::new();

    for cluster in clusters {
        let status = cluster.observed_status();
        let Some(applications) = status.and_then(|status| status.applications.as_ref()) else {
            continue;
        };

        for login in &applications.failed_logins {
            logins.insert([cluster.labels(), vec![login.client.clone(), login.reason.to_string()]].concat());
        }
        for entry in &applications.throttled {
            throttled.insert([cluster.labels(), vec![entry.user.clone(), entry.quota.to_string()]].concat());
        }
    }

    [
        GaugeFamily {
            name: "failed_logins",
            help: "1 for each client that keeps failing to log in (status.applications)",
            label_names: &["namespace", "name", "client", "reason"],
            series: logins.into_iter().map(|labels| (labels, 1)).collect(),
        },
        GaugeFamily {
            name: "user_throttled",
            help: "1 for each user that a quota keeps delaying (status.applications)",
            label_names: &["namespace", "name", "user", "quota"],
            series: throttled.into_iter().map(|labels| (labels, 1)).collect(),
        },
    ]
}
