//! Runs a mirror between two clusters that exist in memory.

mod fake_cluster;
mod groups;
mod positions;
mod retention;
mod stored;
mod tombstones;

use super::clients::Clients;
use super::report::Report;
use super::roles::Mark;
use super::run::run_until;
use super::session::QUIET;
use super::settings::{Revision, Settings, own_name};
use fake_cluster::{FakeCluster, RemoteFault, State};
use productionkafka_api::{MirrorPhase, MirrorRole, Partitioner, Promotion, PromotionLoss};
use tempfile::TempDir;

/// Kafka's error codes.
const MESSAGE_TOO_LARGE: i16 = 10;
const NOT_ENOUGH_REPLICAS: i16 = 19;
const POLICY_VIOLATION: i16 = 44;

struct Sites {
    east: FakeCluster,
    west: FakeCluster,
    east_credentials: TempDir,
    west_credentials: TempDir,
    role: MirrorRole,
    promotion: Promotion,
    /// `spec.groups`; omitted if it's null.
    groups: serde_json::Value,
    /// Where the mirror looks for east.
    source: String,
}

impl Sites {
    async fn start() -> Self {
        let east_credentials = tempfile::tempdir().unwrap();
        let west_credentials = tempfile::tempdir().unwrap();
        let east = FakeCluster::start("east", east_credentials.path()).await;
        let west = FakeCluster::start("west", west_credentials.path()).await;

        Self {
            role: MirrorRole::Standby,
            promotion: Promotion::default(),
            groups: serde_json::Value::Null,
            source: east.address(),
            east,
            west,
            east_credentials,
            west_credentials,
        }
    }

    /// East has the topic `orders` with the records 1, 2 and 3.
    async fn with_orders() -> Self {
        let sites = Self::start().await;
        sites.east.state().create("orders");
        sites.east.state().write("orders", &["1", "2", "3"]);
        sites
    }

    /// Copies all topics from east to west until `until` is done.
    async fn mirror(&self, until: impl Future<Output = ()>) {
        run_until(self.clients().await, until).await.unwrap();
    }

    async fn clients(&self) -> Clients {
        let spec = serde_json::json!({
            "cluster": "west",
            "role": self.role,
            "promotion": self.promotion,
            "source": {
                "bootstrapServers": [self.source],
                "authentication": {"type": "Mtls", "secretName": "east"},
            },
            "topics": [{"name": "*"}],
            "groups": self.groups,
        });
        let settings = Settings {
            mirror_maker: None,
            name: "east".into(),
            bootstrap: vec![self.west.address()],
            spec: serde_json::from_value(spec).unwrap(),
            revision: Revision::default(),
            memory: None,
            offsets_retention_minutes: None,
            has_tiered_storage: false,
            partitioner: Partitioner::Murmur2,
        };

        Clients::new(settings, self.west_credentials.path(), self.east_credentials.path())
            .await
            .unwrap()
    }

    /// Writes the report of a mirror in east that became the primary after west was.
    fn east_takes_over(&self) {
        let report = Report {
            mirror: "west".into(),
            source_id: "west".into(),
            topics: serde_json::from_value(serde_json::json!([{"name": "*"}])).unwrap(),
            partitioner: Some(Partitioner::Murmur2),
            mark: Mark {
                epoch: 2,
                ..Mark::new(MirrorRole::Primary)
            },
            ..Report::default()
        };
        let mut east = self.east.state();
        east.create(&own_name("west"));
        east.write(&own_name("west"), &[&serde_json::to_string(&report).unwrap()]);
    }

    async fn until_copied(&self, topic: &str, values: &[&str]) {
        let what = format!("{topic} has {values:?}");
        self.west.until(&what, |west| west.values(topic) == values).await;
    }

    /// Waits until the mirror reports a problem with this text.
    async fn until_problem(&self, text: &str) -> Report {
        self.until_reported(text, |report| report.problems.concat().contains(text))
            .await
    }

    /// Waits until the mirror reports this. Returns the report.
    async fn until_reported(&self, what: &str, condition: impl Fn(&Report) -> bool) -> Report {
        let mut found = None;
        let wanted = |west: &mut State| {
            found = last_report(west).filter(|report| condition(report));
            found.is_some()
        };

        self.west.until(what, wanted).await;
        found.unwrap()
    }
}

fn has_problems(report: &Report) -> bool {
    !report.problems.is_empty()
}

fn last_report(west: &State) -> Option<Report> {
    Report::parse(west.values(&own_name("east")).last()?.as_bytes())
}

#[tokio::test]
async fn a_topic_whose_records_are_rejected_holds_up_no_other() {
    let sites = Sites::start().await;
    for topic in ["large", "orders"] {
        sites.east.state().create(topic);
    }
    sites.west.state().rejects.insert("large".into(), MESSAGE_TOO_LARGE);

    let steps = async {
        sites.east.state().write("large", &["1", "2"]);
        let report = sites.until_reported("the problem", has_problems).await;
        assert!(report.problems[0].contains("large-0 isn't copied"), "{report:?}");

        for value in ["1", "2", "3"] {
            sites.east.state().write("orders", &[value]);
            sites
                .west
                .until("the next record of orders", |west| {
                    west.values("orders").last().is_some_and(|last| last == value)
                })
                .await;
        }

        let is_reported = |report: &Report| report.effect.lost_records == 2;
        let report = sites.until_reported("what a failover would lose", is_reported).await;
        assert!(report.problems[0].contains("large-0 isn't copied"), "{report:?}");
    };
    Box::pin(sites.mirror(steps)).await;

    assert_eq!(sites.west.state().aborted, 0, "some consumers would see records twice");

    sites.west.state().rejects.clear();
    sites.mirror(sites.until_copied("large", &["1", "2"])).await;
}

#[tokio::test]
async fn a_partition_whose_remote_reads_time_out_is_named_and_holds_up_no_other() {
    let sites = Sites::start().await;
    for topic in ["history", "orders"] {
        sites.east.state().create(topic);
        sites.east.state().write(topic, &["1"]);
    }
    sites.east.state().remote.insert("history".into(), RemoteFault::Timeout);

    let steps = async {
        sites.until_copied("orders", &["1"]).await;
        let report = sites.until_reported("the problem", has_problems).await;
        assert!(
            report.problems[0].contains("history-0") && report.problems[0].contains("tiered"),
            "{report:?}"
        );

        sites.east.state().remote.clear();
        sites.until_copied("history", &["1"]).await;
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn a_position_whose_remote_segment_is_missing_is_kept() {
    let sites = Sites::start().await;
    sites.east.state().create("history");
    sites.east.state().write("history", &["1"]);
    sites.mirror(sites.until_copied("history", &["1"])).await;

    sites.east.state().write("history", &["2"]);
    sites
        .east
        .state()
        .remote
        .insert("history".into(), RemoteFault::MissingMetadata);

    let steps = async {
        let is_named = |report: &Report| report.problems.concat().contains("doesn't find its segment");
        sites.until_reported("the problem", is_named).await;

        sites.east.state().remote.clear();
        sites.until_copied("history", &["1", "2"]).await;
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn a_transient_error_is_retried() {
    let sites = Sites::start().await;
    sites.east.state().create("orders");
    sites.east.state().write("orders", &["1"]);
    sites.west.state().rejects.insert("orders".into(), NOT_ENOUGH_REPLICAS);

    let steps = async {
        sites
            .until_reported("the backlog", |report| report.effect.lost_records == 1)
            .await;

        sites.west.state().rejects.clear();
        sites.until_copied("orders", &["1"]).await;
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn a_hidden_topic_is_a_problem_also_after_a_restart_and_continues_when_it_is_back() {
    let sites = Sites::start().await;
    for topic in ["orders", "hidden"] {
        sites.east.state().create(topic);
        sites.east.state().write(topic, &["1"]);
    }
    sites.mirror(sites.until_copied("hidden", &["1"])).await;

    sites.east.state().hidden.push("hidden".into());
    sites.east.state().write("hidden", &["2"]);

    let steps = async {
        let report = sites
            .until_reported("the problem", |report| report.checked && !report.problems.is_empty())
            .await;
        assert!(report.blocks_switch.unwrap().starts_with("hidden isn't copied"));
        assert_eq!(report.complete_until, None);

        sites.east.state().hidden.clear();
        sites.until_copied("hidden", &["1", "2"]).await;
        sites
            .until_reported("no problem", |report| report.checked && report.problems.is_empty())
            .await;
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn a_record_that_somebody_else_writes_to_a_copy_is_reported() {
    let sites = Sites::start().await;
    sites.east.state().create("orders");
    sites.east.state().write("orders", &["1"]);
    sites.mirror(sites.until_copied("orders", &["1"])).await;

    sites.west.state().write("orders", &["drill"]);
    sites.east.state().write("orders", &["2"]);

    let steps = async {
        let report = sites
            .until_reported("the record", |report| !report.lost.is_empty())
            .await;
        assert!(
            report.lost[0].starts_with("orders-0: 1 records from offset 2 on"),
            "{report:?}"
        );
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn a_cluster_is_not_copied_into_itself() {
    let mut sites = Sites::start().await;
    for file in ["ca.crt", "user.crt", "user.key"] {
        std::fs::copy(
            sites.west_credentials.path().join(file),
            sites.east_credentials.path().join(file),
        )
        .unwrap();
    }
    sites.source = sites.west.address();

    let steps = async {
        let report = sites.until_reported("the problem", has_problems).await;
        assert!(report.problems[0].contains("is this cluster itself"), "{report:?}");
        assert_eq!(report.phase, MirrorPhase::WaitingForSource);
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn records_are_copied_once_although_the_mirror_starts_again() {
    let sites = Sites::start().await;
    sites.east.state().create("orders");

    let mut values = Vec::new();
    for value in ["1", "2", "3", "4"] {
        values.push(value);
        sites.east.state().write("orders", &[value]);
        sites.mirror(sites.until_copied("orders", &values)).await;
    }
}

#[tokio::test]
async fn topics_that_cannot_be_copied_count_as_lost_and_hold_up_no_other() {
    let sites = Sites::start().await;
    for topic in ["forbidden", "used", "orders"] {
        sites.east.state().create(topic);
        sites.east.state().write(topic, &["1", "2", "3"]);
    }
    {
        let mut west = sites.west.state();
        west.forbids.insert("forbidden".into(), POLICY_VIOLATION);
        west.create("used");
        west.write("used", &["somebody else's"]);
    }

    let steps = async {
        sites.until_copied("orders", &["1", "2", "3"]).await;
        let report = sites
            .until_reported("both problems", |report| {
                report.problems.len() == 2 && report.effect.lost_records == 6
            })
            .await;
        assert!(
            report.problems[0].contains("Kafka doesn't create the topic here"),
            "{report:?}"
        );
        assert!(
            report.problems[1].contains("has records that the mirror didn't write"),
            "{report:?}"
        );
        assert_eq!(report.behind.len(), 2);
    };
    Box::pin(sites.mirror(steps)).await;

    assert_eq!(sites.west.state().values("used"), ["somebody else's"]);
}

#[tokio::test]
async fn records_that_expired_and_topics_that_were_recreated_are_reported() {
    let sites = Sites::start().await;
    for topic in ["expired", "recreated"] {
        sites.east.state().create(topic);
        sites.east.state().write(topic, &["1", "2", "3"]);
        sites.mirror(sites.until_copied(topic, &["1", "2", "3"])).await;
    }

    {
        let mut east = sites.east.state();
        east.write("expired", &["4", "5", "6"]);
        east.expire("expired", 5);
        east.create("recreated");
        east.write("recreated", &["a"]);
    }

    let steps = async {
        sites.until_copied("expired", &["6"]).await;
        sites.until_copied("recreated", &["1", "2", "3", "a"]).await;
        let report = sites
            .until_reported("both losses", |report| report.lost.len() == 2)
            .await;
        let losses = report.lost.join("\n");
        assert!(
            losses.contains("expired-0: 2 records were deleted on the source cluster"),
            "{losses}"
        );
        assert!(
            losses.contains("recreated-0: the topic was deleted and created again"),
            "{losses}"
        );
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn a_topic_that_is_recreated_while_it_is_copied_is_noticed() {
    let sites = Sites::start().await;
    sites.east.state().create("orders");
    sites.east.state().write("orders", &["1", "2"]);

    let steps = async {
        sites.until_copied("orders", &["1", "2"]).await;
        {
            let mut east = sites.east.state();
            east.create("orders");
            east.write("orders", &["a", "b", "c", "d"]);
        }
        sites.until_copied("orders", &["1", "2", "a", "b", "c", "d"]).await;
        let report = sites.until_reported("the loss", |report| !report.lost.is_empty()).await;
        assert!(report.lost[0].contains("created again"), "{report:?}");
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn a_copy_that_somebody_deletes_is_made_again() {
    let sites = Sites::start().await;
    sites.east.state().create("orders");
    sites.east.state().write("orders", &["1", "2"]);

    let steps = async {
        sites.until_copied("orders", &["1", "2"]).await;

        sites.west.state().create("orders");
        sites.until_copied("orders", &["1", "2"]).await;

        sites.east.state().write("orders", &["3"]);
        sites.until_copied("orders", &["1", "2", "3"]).await;
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn a_move_from_another_kafka_waits_until_that_rejects_writes() {
    let mut sites = Sites::with_orders().await;
    sites.mirror(sites.until_copied("orders", &["1", "2", "3"])).await;
    sites.role = MirrorRole::Primary;

    let steps = async {
        tokio::time::sleep(QUIET.unsigned_abs().mul_f32(1.5)).await;
        let report = sites.until_problem("topic orders still accepts writes").await;
        assert!(!report.open, "a slow producer's next record would be lost");
        assert!(report.awaits_write_block);

        sites.east.state().write("orders", &["late"]);
        sites.east.state().configure("orders", "max.message.bytes", Some("0"));
        sites.until_reported("the new role", |report| report.open).await;
    };
    Box::pin(sites.mirror(steps)).await;

    assert_eq!(sites.west.state().values("orders"), ["1", "2", "3", "late"]);
}

#[tokio::test]
async fn a_move_from_another_kafka_names_a_group_that_still_runs_there() {
    let mut sites = Sites::start().await;
    sites.east.state().create("orders");
    sites.east.state().write("orders", &["1"]);
    sites.mirror(sites.until_copied("orders", &["1"])).await;

    sites.east.state().groups_with_members.push("billing".into());
    sites.promotion.source_must_reject_writes = Some(false);
    sites.role = MirrorRole::Primary;

    let names_group = |report: &Report| report.problems.concat().contains("group billing still has members");
    let steps = async {
        sites.until_reported("the group", names_group).await;
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn a_move_from_another_kafka_waits_for_a_partition_without_a_leader() {
    let mut sites = Sites::start().await;
    sites.east.state().create("orders");
    sites.east.state().write("orders", &["1"]);
    sites.mirror(sites.until_copied("orders", &["1"])).await;
    sites.east.state().write("orders", &["2"]);
    sites.east.state().offline.push("orders".into());
    sites.promotion.source_must_reject_writes = Some(false);
    sites.role = MirrorRole::Primary;

    let steps = async {
        tokio::time::sleep(QUIET.unsigned_abs().mul_f32(1.3)).await;
        let report = sites.until_reported("the problem", has_problems).await;
        assert!(!report.open, "record 2 would be lost");
        assert!(report.problems[0].contains("orders-0"), "{report:?}");

        sites.east.state().offline.clear();
        let report = sites.until_reported("the new role", |report| report.open).await;
        assert!(report.problems.is_empty(), "{report:?}");
    };
    Box::pin(sites.mirror(steps)).await;

    assert_eq!(sites.west.state().values("orders"), ["1", "2"]);
}

#[tokio::test]
async fn a_blocked_port_is_reported_with_its_address_and_what_to_check() {
    let mut sites = Sites::start().await;
    // Bound, so that nobody else gets the port, but not listening.
    let closed = tokio::net::TcpSocket::new_v4().unwrap();
    closed.bind(([127, 0, 0, 1], 0).into()).unwrap();
    sites.source = closed.local_addr().unwrap().to_string();

    let steps = async {
        let report = sites.until_reported("the problem", has_problems).await;
        for part in [sites.source.as_str(), "spec.source.morePorts"] {
            assert!(report.problems[0].contains(part), "{report:?}");
        }
    };
    Box::pin(sites.mirror(steps)).await;
}

#[tokio::test]
async fn a_former_primary_takes_over_again_only_with_a_new_request() {
    let mut sites = Sites::start().await;
    sites.role = MirrorRole::Primary;
    sites.promotion.loss = PromotionLoss::Accept;
    let leads = async { drop(sites.until_reported("it leads", |report| report.open).await) };
    Box::pin(sites.mirror(leads)).await;

    sites.east_takes_over();
    let comes_back = async {
        let replaced = sites
            .until_reported("a new role", |report| !report.open || report.mark.epoch > 1)
            .await;
        let later = sites
            .until_reported("a later report", |report| report.at > replaced.at)
            .await;
        assert_eq!((later.phase, later.open), (MirrorPhase::Replaced, false));
    };
    Box::pin(sites.mirror(comes_back)).await;

    sites.promotion.request = "again".into();
    let takes_over = async {
        let report = sites.until_reported("it leads again", |report| report.open).await;
        assert_eq!(report.mark.epoch, 3);
    };
    Box::pin(sites.mirror(takes_over)).await;
}

#[tokio::test]
async fn an_accepted_loss_that_stays_in_the_manifest_does_not_count_for_a_later_switch() {
    let mut sites = Sites::start().await;
    sites.promotion.loss = PromotionLoss::Accept;
    sites.role = MirrorRole::Primary;
    let leads = async { drop(sites.until_reported("it leads", |report| report.open).await) };
    Box::pin(sites.mirror(leads)).await;

    sites.east_takes_over();
    sites.role = MirrorRole::Standby;
    let is_following = |report: &Report| report.mark.epoch == 2 && report.phase == MirrorPhase::Mirroring;
    let follows = async { drop(sites.until_reported("it follows", is_following).await) };
    Box::pin(sites.mirror(follows)).await;

    sites.role = MirrorRole::Primary;
    let waits = async {
        let decided = |report: &Report| report.open || report.phase == MirrorPhase::Promoting;
        let report = sites.until_reported("a decision", decided).await;
        assert!(!report.open, "it has taken over while east accepts writes");
    };
    Box::pin(sites.mirror(waits)).await;
}

#[tokio::test]
async fn the_consent_of_a_reverted_command_expires_and_one_from_the_manifest_stays() {
    for (request, takes_over) in [("2026-11-03T14-03-20Z", false), ("prepared", true)] {
        let mut sites = Sites::start().await;
        sites.east_takes_over();
        sites.promotion.loss = PromotionLoss::Accept;
        sites.promotion.request = request.into();
        let is_following = |report: &Report| report.phase == MirrorPhase::Mirroring;
        let follows = async { drop(sites.until_reported("it follows", is_following).await) };
        Box::pin(sites.mirror(follows)).await;

        sites.role = MirrorRole::Primary;
        let decides = async {
            let decided = |report: &Report| report.open || report.phase == MirrorPhase::Promoting;
            let report = sites.until_reported("a decision", decided).await;
            assert_eq!(report.mark.epoch == 3, takes_over, "{request}");
        };
        Box::pin(sites.mirror(decides)).await;
    }
}
