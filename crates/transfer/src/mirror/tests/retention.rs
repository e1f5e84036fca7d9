//! A copy only keeps less if somebody has asked for that.

use super::{Sites, last_report};
use crate::mirror::report::Report;
use std::time::Duration;

const ORDERS: &str = "orders";
const RETENTION: &str = "retention.ms";

impl Sites {
    async fn until_retention(&self, value: &str) {
        let what = format!("the copy has {RETENTION}={value}");
        self.west
            .until(&what, |west| west.own_setting(ORDERS, RETENTION) == Some(value))
            .await;
    }
}

#[tokio::test]
async fn a_retention_that_is_removed_on_the_source_deletes_nothing_here() {
    let sites = Sites::with_orders().await;
    sites.east.state().configure(ORDERS, RETENTION, Some("-1"));

    let steps = async {
        sites.until_copied(ORDERS, &["1", "2", "3"]).await;

        // The source deletes its records before the next check of the settings.
        sites.east.state().configure(ORDERS, RETENTION, None);
        sites.east.state().expire(ORDERS, 3);

        sites
            .until_problem("retention.ms is -1 here and should be 604800000")
            .await;
        tokio::time::sleep(Duration::from_secs(3)).await;
    };
    Box::pin(sites.mirror(steps)).await;
    assert_eq!(sites.west.state().own_setting(ORDERS, RETENTION), Some("-1"));
    assert_eq!(sites.west.state().values(ORDERS), ["1", "2", "3"]);

    sites.east.state().configure(ORDERS, RETENTION, Some("1000"));
    let follows = async {
        sites.until_retention("1000").await;
        sites.until_copied(ORDERS, &[]).await;
    };
    Box::pin(sites.mirror(follows)).await;
}

#[tokio::test]
async fn a_longer_retention_that_somebody_has_set_here_stays() {
    let sites = Sites::with_orders().await;
    sites.east.state().configure(ORDERS, RETENTION, Some("1000"));
    Box::pin(sites.mirror(sites.until_copied(ORDERS, &["1", "2", "3"]))).await;

    // That's what a deleted KafkaTopic leaves behind.
    sites.west.state().configure(ORDERS, RETENTION, Some("-1"));
    let is_reported = async { drop(sites.until_problem("retention.ms is -1 here").await) };
    Box::pin(sites.mirror(is_reported)).await;

    assert_eq!(sites.west.state().own_setting(ORDERS, RETENTION), Some("-1"));
}

#[tokio::test]
async fn a_rejected_setting_does_not_hold_back_a_longer_retention() {
    let sites = Sites::with_orders().await;
    Box::pin(sites.mirror(sites.until_copied(ORDERS, &["1", "2", "3"]))).await;

    sites.west.state().invalid_settings.push("compression.type".into());
    sites.east.state().configure(ORDERS, "compression.type", Some("brotli"));
    sites.east.state().configure(ORDERS, RETENTION, Some("-1"));

    let steps = async {
        sites.until_retention("-1").await;
        sites.until_problem("compression.type is producer here").await;
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn a_tombstone_that_may_have_expired_during_an_outage_is_a_loss() {
    let sites = Sites::start().await;
    for (topic, tombstone_retention) in [("brief", "1"), ("lasting", "86400000"), ("uncleaned", "1")] {
        let mut east = sites.east.state();
        east.create(topic);
        east.configure(topic, "cleanup.policy", Some("compact"));
        east.configure(topic, "delete.retention.ms", Some(tombstone_retention));
        east.write(topic, &["1"]);
    }
    let is_complete = |report: &Report| report.complete_until.is_some();
    let first_copy = async { drop(sites.until_reported("a complete copy", is_complete).await) };
    Box::pin(sites.mirror(first_copy)).await;

    for topic in ["brief", "lasting", "uncleaned"] {
        sites.east.state().write(topic, &["2", "3"]);
    }
    sites.east.state().compact("brief", 1);
    sites.east.state().compact("lasting", 1);

    let steps = async {
        sites.until_copied("brief", &["1", "3"]).await;
        sites.until_copied("lasting", &["1", "3"]).await;
        sites.until_copied("uncleaned", &["1", "2", "3"]).await;
    };
    Box::pin(sites.mirror(steps)).await;

    let lost = last_report(&sites.west.state()).unwrap().lost;
    assert_eq!(lost.len(), 1, "{lost:?}");
    assert!(
        lost[0].starts_with("brief may have keys here that were deleted"),
        "{lost:?}"
    );
}
