//! A copy that may have missed a tombstone isn't complete until it is copied again.

use super::{Sites, last_report};
use crate::mirror::mirror_maker::{Check, CopyProgress, verify};
use crate::mirror::offset_map::OffsetMap;
use crate::mirror::position::StoredPosition;
use crate::mirror::report::Report;
use crate::mirror::settings::own_name;
use crate::mirror::tombstones::DEFAULT_RETENTION;
use jiff::{SignedDuration, Timestamp};
use productionkafka_kafka_client::{LogPosition, TopicPartition};
use serde_json::json;

const INEXACT: &str = "brief-0 may have keys here that were deleted";

impl Sites {
    /// Copies compacted topics with one record. Then they get two more, and Kafka removes the first of those, except
    /// in `uncleaned`.
    async fn after_outage() -> Self {
        let sites = Self::start().await;
        for (topic, tombstone_retention) in [("brief", "1"), ("lasting", "86400000"), ("uncleaned", "1")] {
            let mut east = sites.east.state();
            east.create(topic);
            east.configure(topic, "cleanup.policy", Some("compact"));
            east.configure(topic, "delete.retention.ms", Some(tombstone_retention));
            east.write(topic, &["1"]);
        }
        Box::pin(sites.mirror(sites.until_complete())).await;

        for topic in ["brief", "lasting", "uncleaned"] {
            sites.east.state().write(topic, &["2", "3"]);
        }
        sites.east.state().compact("brief", 1);
        sites.east.state().compact("lasting", 1);
        sites
    }

    async fn until_complete(&self) {
        let is_complete = |report: &Report| report.complete_until.is_some() && report.blocks_switch.is_none();
        self.until_reported("a complete copy", is_complete).await;
    }

    async fn until_caught_up(&self) {
        self.until_copied("brief", &["1", "3"]).await;
        self.until_copied("lasting", &["1", "3"]).await;
        self.until_copied("uncleaned", &["1", "2", "3"]).await;
        self.until_problem(INEXACT).await;
    }

    fn edit_report(&self, edit: impl FnOnce(&mut Report)) {
        let mut west = self.west.state();
        let mut report = last_report(&west).unwrap();
        edit(&mut report);
        west.write(&own_name("east"), &[&json!(report).to_string()]);
    }
}

#[tokio::test]
async fn a_tombstone_that_may_have_expired_blocks_a_switch_until_the_topic_is_copied_again() {
    let sites = Sites::after_outage().await;
    Box::pin(sites.mirror(sites.until_caught_up())).await;

    let lost = last_report(&sites.west.state()).unwrap().lost;
    assert_eq!(lost.len(), 1, "{lost:?}");
    assert!(lost[0].starts_with("brief may have keys here"), "{lost:?}");

    // Neither an acknowledgement nor a restart ends it.
    sites.edit_report(|report| {
        report.lost.clear();
        report.checked = false;
    });
    let is_blocked = async {
        let report = sites.until_reported("a check", |report| report.checked).await;
        assert_eq!(report.complete_until, None);
        assert!(report.blocks_switch.unwrap().starts_with(INEXACT));
    };
    Box::pin(sites.mirror(is_blocked)).await;

    sites.west.state().create("brief");
    Box::pin(sites.mirror(sites.until_complete())).await;
    assert_eq!(sites.west.state().values("brief"), ["1", "3"]);
}

#[tokio::test]
async fn a_mirror_that_has_never_been_complete_can_miss_a_tombstone_too() {
    let sites = Sites::after_outage().await;
    sites.edit_report(|report| report.complete_until = None);

    Box::pin(sites.mirror(sites.until_caught_up())).await;
}

#[tokio::test]
async fn only_the_copy_of_a_topic_that_is_added_to_the_spec_again_is_of_unknown_age() {
    for (earlier_topic, losses) in [("lasting", 1), ("brief", 2)] {
        let sites = Sites::after_outage().await;
        sites.edit_report(|report| report.topics = serde_json::from_value(json!([{"name": earlier_topic}])).unwrap());
        Box::pin(sites.mirror(sites.until_caught_up())).await;

        let lost = last_report(&sites.west.state()).unwrap().lost;
        assert_eq!(lost.len(), losses, "{lost:?}");
    }
}

#[tokio::test]
async fn a_late_mirror_maker_misses_tombstones_unless_the_source_has_every_record() {
    let sites = Sites::after_outage().await;
    let clients = sites.clients().await;
    let metadata = clients.source.layout(None).await.unwrap();
    clients.source.use_brokers(&metadata);

    for (topic, hours_behind, is_reachable, expected) in [
        ("lasting", 25, true, true),
        ("lasting", 23, true, false),
        ("uncleaned", 25, true, false),
        ("uncleaned", 25, false, true),
        ("uncleaned", 23, false, false),
    ] {
        let log = metadata.log(&TopicPartition::new(topic, 0)).unwrap();
        let stored = StoredPosition {
            next: LogPosition::at(1),
            primary_epoch: 0,
            topic: log.topic,
            map: OffsetMap::parse("0 0 1").unwrap(),
            misses_tombstones: false,
        };
        let progress = CopyProgress {
            next: Some(3),
            end: Some(4),
            ..CopyProgress::default()
        };

        let mut checks = [Check::new(log.clone(), is_reachable.then_some(log), stored, progress)];
        let followed_until = Timestamp::now() - SignedDuration::from_hours(hours_behind);
        checks[0].note_age(followed_until, Some(DEFAULT_RETENTION));
        verify(&clients, &mut checks, !is_reachable).await;

        let stored = &checks[0].stored;
        let case = format!("{topic} {hours_behind} {is_reachable}");
        assert_eq!((stored.next.offset, stored.misses_tombstones), (3, expected), "{case}");
    }
}
