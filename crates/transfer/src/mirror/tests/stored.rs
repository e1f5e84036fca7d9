//! What releases have stored in Kafka opens whole, and what can't be read is reported.
//!
//! Each sample has every field of its format, none with its default. Format 1 is that of commit `95f8c4d`, and format 2
//! that of `d667b2b9`.

use super::Sites;
use crate::mirror::mirror_maker::Lease;
use crate::mirror::position::StoredPosition;
use crate::mirror::report::{Engine, Report};
use crate::mirror::saved_settings::{self, SavedSettings};
use crate::mirror::settings::{own_name, own_prefix};
use productionkafka_api::{MirrorRole, PromotionLoss};
use productionkafka_kafka_client::{CommittedOffset, LogPosition, Positions, TopicPartition};
use serde_json::{Value, json};

const REPORTS: [&str; 4] = [
    include_str!("stored/report-format-1.json"),
    include_str!("stored/report-format-2.json"),
    include_str!("stored/report-0.5.0.json"),
    include_str!("stored/report-0.6.0.json"),
];

fn committed(next: LogPosition, note: &str) -> CommittedOffset {
    let note = note.to_owned();
    CommittedOffset { next, note }
}

#[test]
fn reports_of_all_releases_lose_no_key() {
    for sample in REPORTS {
        let written = json!(Report::parse(sample.as_bytes()).unwrap());
        let stored: Value = serde_json::from_str(sample).unwrap();

        for (key, value) in stored.as_object().unwrap() {
            assert_eq!(&written[key], value, "{key}");
        }
    }
}

#[test]
fn the_last_sample_of_a_report_has_every_released_key() {
    let stored: Value = serde_json::from_str(REPORTS[3]).unwrap();
    let empty = json!(Report::default());

    let unset = empty.as_object().unwrap().iter();
    let unset = unset.filter(|(key, default)| stored.get(key).is_none_or(|value| value == *default));
    let keys: Vec<_> = unset.map(|(key, _)| key).collect();
    assert_eq!(keys, Vec::<&String>::new());
}

/// All releases have the same format.
#[test]
fn positions_are_written_as_they_were_read() {
    let next = LogPosition {
        offset: 30,
        epoch: Some(4),
    };
    for runs in ["", "7 0 3 0 1 20", "7 0 3 0 1 15 5 1 0"] {
        let position = committed(next, &format!("2 TEgxAmaTT0OrL3bKwUBMwg {runs}"));
        let stored = StoredPosition::parse(&position).unwrap();
        assert_eq!((stored.primary_epoch, stored.to_position()), (2, position));
    }
}

#[test]
fn missed_tombstones_are_stored_as_a_sign_that_all_releases_read_as_part_of_the_epoch() {
    let position = committed(LogPosition::at(30), "+2 TEgxAmaTT0OrL3bKwUBMwg 7 0 3");
    let stored = StoredPosition::parse(&position).unwrap();

    assert!(stored.misses_tombstones);
    assert_eq!((stored.primary_epoch, stored.to_position()), (2, position));
}

#[test]
fn saved_settings_are_written_as_they_were_read() {
    let note = r#"{"message.timestamp.after.max.ms":null,"message.timestamp.type":"LogAppendTime"}"#;
    let stored = Positions::from([(TopicPartition::new("audit", 0), committed(LogPosition::at(0), note))]);

    let saved = SavedSettings::parse(stored.clone());
    assert_eq!(saved_settings::to_positions(&saved.readable), stored);
}

#[test]
fn leases_are_written_as_they_were_read() {
    for stored in [json!({"tasks": 6, "offsets": 120, "syncs": 45}), Value::Null] {
        let lease: Option<Lease> = serde_json::from_str(&stored.to_string()).unwrap();
        assert_eq!(json!(lease), stored);
    }
}

#[tokio::test]
async fn an_unreadable_position_is_reported_and_holds_up_no_other_topic() {
    let sites = Sites::with_orders().await;
    sites.east.state().create("audit");
    sites.east.state().write("audit", &["1"]);
    sites.west.state().create("audit");
    sites.west.state().commit(&own_name("east"), "audit", 1, "by hand");

    let steps = async {
        sites.until_copied("orders", &["1", "2", "3"]).await;
        sites.until_problem("audit-0 isn't copied: its offset in group").await;
    };
    Box::pin(sites.mirror(steps)).await;

    assert_eq!(sites.west.state().values("audit"), [""; 0]);
}

#[tokio::test]
async fn an_unreadable_report_of_the_other_cluster_blocks_a_switch_but_not_the_copying() {
    let sites = Sites::with_orders().await;
    sites.east.state().create(&own_name("west"));
    sites.east.state().write(&own_name("west"), &[r#"{"mark": "new"}"#]);

    let steps = async {
        sites.until_copied("orders", &["1", "2", "3"]).await;
        let report = sites.until_problem("on the source cluster isn't a report").await;
        assert!(report.blocks_switch.is_some());
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn unreadable_saved_settings_are_reported_after_a_takeover() {
    let mut sites = Sites::with_orders().await;
    Box::pin(sites.mirror(sites.until_copied("orders", &["1", "2", "3"]))).await;

    let group = format!("{}settings", own_prefix("east"));
    sites.west.state().commit(&group, "orders", 0, "[]");
    sites.role = MirrorRole::Primary;
    sites.promotion.loss = PromotionLoss::Accept;

    let steps = async { assert!(sites.until_problem("the saved settings of topic orders").await.open) };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn nothing_is_copied_beside_a_mirror_maker_whose_lease_is_unreadable() {
    let sites = Sites::with_orders().await;
    {
        let report = Report {
            engine: Engine::MirrorMaker,
            ..Report::default()
        };
        let name = own_name("east");
        let mut west = sites.west.state();
        west.create(&name);
        west.write(&name, &[&json!(report).to_string()]);
        west.commit(&name, &name, 0, r#"{"workers": 2}"#);
    }

    let steps = async { drop(sites.until_problem("the lease of MirrorMaker").await) };
    Box::pin(sites.mirror(steps)).await;

    assert_eq!(sites.west.state().values("orders"), [""; 0]);
}
