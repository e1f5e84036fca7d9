//! A copy only keeps less if somebody has asked for that.

use super::Sites;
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
