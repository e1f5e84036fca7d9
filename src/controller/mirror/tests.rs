//! Tests of the pure parts. `tests::mirrors` runs the whole reconciliation.

use super::cache::MirrorCache;
use super::ownership::{self, Ownership};
use super::snapshot::MirrorSnapshot;
use super::{gauges, permissions, pod_settings, read_only_topics, status};
use jiff::Timestamp;
use productionkafka_api::{CopiedCounts, KafkaMirror, KafkaMirrorStatus, MirrorPhase, MirrorRole, Pattern};
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::CommonReason;
use productionkafka_kafka_client::{AclBinding, AclPermission};
use productionkafka_transfer::mirror::report::Report;
use productionkafka_transfer::mirror::roles::Mark;
use serde_json::{Value, json};
use std::sync::Arc;

const NOW: i64 = 1_000;

fn at(second: i64) -> Timestamp {
    Timestamp::from_second(second).unwrap()
}

/// `pay*` is the prefix `pay`.
fn patterns(names: &[&str]) -> Vec<Pattern> {
    let pattern = |name: &&str| match name.strip_suffix('*') {
        Some(start) if !start.is_empty() => json!({"name": start, "patternType": "Prefixed"}),
        _ => json!({"name": name}),
    };
    serde_json::from_value(names.iter().map(pattern).collect()).unwrap()
}

/// A standby. Mirrors are as old as the order of their names says.
fn mirror(name: &str, topics: &[&str]) -> KafkaMirror {
    let source = json!({"bootstrapServers": [], "authentication": {"type": "Mtls", "secretName": "east"}});
    let spec = json!({"cluster": "west", "source": source, "topics": patterns(topics), "groups": [{"name": "app"}]});
    let metadata = json!({"name": name, "uid": "1", "generation": 3});
    serde_json::from_value(json!({"metadata": metadata, "spec": spec})).unwrap()
}

fn with_spec(mirror: &KafkaMirror, change: impl FnOnce(&mut Value)) -> KafkaMirror {
    let mut object = serde_json::to_value(mirror).unwrap();
    change(&mut object["spec"]);
    serde_json::from_value(object).unwrap()
}

/// A mirror that has a status. `owned` is `None` in that of an earlier release.
fn started(name: &str, topics: &[&str], owned: Option<&[&str]>) -> KafkaMirror {
    KafkaMirror {
        status: Some(KafkaMirrorStatus {
            phase: Some(MirrorPhase::Mirroring),
            owned_topics: owned.map(patterns),
            ..KafkaMirrorStatus::default()
        }),
        ..mirror(name, topics)
    }
}

fn owners<const COUNT: usize>(mirrors: [KafkaMirror; COUNT]) -> [Ownership; COUNT] {
    ownership::of(&mirrors.map(Arc::new)).try_into().ok().unwrap()
}

#[test]
fn the_newer_of_two_overlapping_mirrors_is_rejected_and_closes_nothing() {
    let mirrors = [mirror("a", &["pay*"]), mirror("b", &["payments", "orders"])];
    let closed = read_only_topics::topics(&mirrors.clone().map(Arc::new));
    assert_eq!(closed, patterns(&["pay*"]));
    let all = owners(mirrors);
    assert_eq!(all[0].rejection, None);
    let expected =
        "spec.topics: KafkaMirror a already copies pay*, which overlaps with payments: remove it from one of them";
    assert_eq!(all[1].rejection.as_ref().unwrap().to_string(), expected);
    assert_eq!(
        permissions::bindings(&all, &[], "User:m"),
        permissions::bindings(&all[..1], &[], "User:m")
    );
}

#[test]
fn copies_with_different_prefixes_do_not_overlap() {
    let prefixed = |name: &str| with_spec(&mirror(name, &["*"]), |spec| spec["topicPrefix"] = json!(name));
    let closed = read_only_topics::topics(&[prefixed("a."), prefixed("b.")].map(Arc::new));
    assert_eq!(closed, patterns(&["a.*", "b.*"]));
}

#[test]
fn of_overlapping_mirrors_of_an_earlier_release_the_narrower_one_is_rejected() {
    let narrow = ["payments", "orders"];
    for (narrow_name, is_listed) in [("a", false), ("a", true), ("z", false), ("z", true)] {
        let mut all = owners([
            started("m", &["pay*"], is_listed.then_some(&["pay*"])),
            started(narrow_name, &narrow, is_listed.then_some(&narrow)),
        ]);
        all.sort_by_key(|one| one.rejection.is_some());

        let [wide, narrow] = all;
        assert_eq!((wide.rejection, wide.topics), (None, patterns(&["pay*"])));
        assert_eq!(narrow.effective().spec.topics, patterns(&["orders"]));
        assert!(
            narrow
                .rejection
                .unwrap()
                .message
                .contains("KafkaMirror m already copies pay*")
        );
    }
}

#[test]
fn the_pod_may_commit_for_all_groups_unless_some_are_listed() {
    for (groups, may) in [
        (Value::Null, true),
        (json!([]), false),
        (json!([{"name": "app"}]), false),
    ] {
        let mirror = with_spec(&east(), |spec| spec["groups"] = groups);
        let acls = permissions::bindings(&owners([mirror]), &[], "User:m");
        assert_eq!(acls.iter().any(|acl| acl.resource_name == "*"), may);
    }
}

#[test]
fn the_pod_can_tell_omitted_fields_from_written_ones() {
    let world = productionkafka_decisions::test_support::objects::demo();
    let passed = |mirror: &KafkaMirror| json!(pod_settings::of(mirror, &world.cluster, &world.state))["spec"].take();

    let omitted = passed(&with_spec(&east(), |spec| spec["groups"] = Value::Null));
    assert_eq!(
        (omitted.get("groups"), &omitted["promotion"]),
        (None, &json!({"loss": "Refuse"}))
    );

    let written = passed(&with_spec(&east(), |spec| {
        spec["groups"] = json!([]);
        spec["promotion"]["sourceMustRejectWrites"] = json!(false);
    }));
    assert_eq!(written["groups"], json!([]));
    assert_eq!(written["promotion"]["sourceMustRejectWrites"], json!(false));
}

#[test]
fn a_mirror_that_an_earlier_release_has_rejected_stays_rejected() {
    let [a, b] = owners([started("a", &["pay"], None), started("b", &["pay", "orders"], None)]);
    assert!(a.rejection.is_none() && b.rejection.is_some());
    assert_eq!(b.topics, patterns(&["orders"]));
}

#[test]
fn an_edit_takes_no_topics_from_another_mirror_and_keeps_the_own_ones() {
    let edited = started("a", &["pay*"], Some(&["payments"]));
    let [a, b] = owners([edited, started("b", &["payroll"], Some(&["payroll"]))]);
    assert!(a.rejection.is_some() && b.rejection.is_none());
    assert_eq!(a.topics, patterns(&["payments"]));
}

#[test]
fn two_mirrors_can_swap_their_topics() {
    let all = owners([started("a", &["y"], Some(&["x"])), started("b", &["x"], Some(&["y"]))]);
    assert!(all.iter().all(|one| one.rejection.is_none()));
}

#[test]
fn the_pod_may_change_the_settings_of_copies_without_a_kafka_topic() {
    let mirror = with_spec(&mirror("east", &["pay*"]), |spec| spec["topicPrefix"] = json!("e."));
    let managed = ["e.payments", "payments"].map(str::to_owned);
    let acls = permissions::bindings(&owners([mirror]), &managed, "User:m");
    let text = |acl: &AclBinding| {
        let (operation, kind, pattern) = (acl.operation, acl.resource_type, acl.pattern_type);
        format!("{operation:?} {kind:?} {pattern:?} {}", acl.resource_name)
    };
    let with = |permission| -> Vec<String> {
        acls.iter()
            .filter(|acl| acl.permission == permission)
            .map(text)
            .collect()
    };
    assert_eq!(with(AclPermission::Deny), ["AlterConfigs Topic Literal e.payments"]);
    for expected in [
        "Delete Topic Prefixed e.pay",
        "DescribeConfigs Topic Prefixed e.pay",
        "AlterConfigs Topic Prefixed e.pay",
        "Read Group Prefixed __productionkafka-mirror-east:",
        "Write TransactionalId Prefixed __productionkafka-mirror-east:",
        "Describe TransactionalId Prefixed __productionkafka-mirror-east:",
    ] {
        assert!(with(AclPermission::Allow).contains(&expected.to_owned()), "{expected}");
    }
    assert!(acls.iter().all(|acl| acl.resource_name != "pay"));
}

#[test]
fn the_pod_learns_its_revision_its_memory_and_the_retention_of_offsets() {
    let mut world = productionkafka_decisions::test_support::objects::demo();
    let plain = mirror("east", &["pay"]);
    let settings = pod_settings::of(&plain, &world.cluster, &world.state);
    assert_eq!((settings.memory, settings.offsets_retention_minutes), (None, None));
    assert_eq!((settings.revision.uid.as_str(), settings.revision.generation), ("1", 3));
    let config = &mut world.cluster.config;
    config.insert("offsets.retention.minutes".into(), "60".into());
    let limited = with_spec(&plain, |spec| spec["resources"] = json!({"limits": {"memory": "1Gi"}}));
    let settings = pod_settings::of(&limited, &world.cluster, &world.state);
    assert_eq!(settings.memory, Some(1 << 30));
    assert_eq!(settings.offsets_retention_minutes, Some(60));
}

fn east() -> KafkaMirror {
    mirror("east", &["pay"])
}

/// The report of a mirror that has nothing to complain about.
fn healthy() -> Report {
    Report {
        revision: pod_settings::revision(&east()),
        phase: MirrorPhase::Mirroring,
        at: Some(at(NOW)),
        complete_until: Some(at(NOW - 1)),
        counted_at: Some(at(NOW - 1)),
        copied: Some(CopiedCounts::default()),
        checked: true,
        ..Report::default()
    }
}

fn seen(mirror: &KafkaMirror, change: impl FnOnce(&mut Report)) -> MirrorSnapshot {
    let mut report = healthy();
    change(&mut report);
    MirrorSnapshot::of(mirror, Some(report), None, at(NOW))
}

fn status_of(mirror: &KafkaMirror, seen: &MirrorSnapshot) -> KafkaMirrorStatus {
    let [owner] = owners([mirror.clone()]);
    status::next(&owner, seen, true, &mut MirrorCache::default(), at(NOW))
}

/// The status of `Ready`, `CaughtUp`, `Complete` and `SwitchReady`.
fn verdicts(mirror: &KafkaMirror, seen: &MirrorSnapshot) -> String {
    let all = status_of(mirror, seen).conditions;
    let of = |kind: &str| {
        let found = all.iter().find(|condition| condition.kind == kind);
        found.map_or_else(|| "-".to_owned(), |condition| format!("{:?}", condition.status))
    };
    ["Ready", "CaughtUp", "Complete", "SwitchReady"].map(of).join(" ")
}

#[test]
fn conditions_are_true_only_if_a_current_report_proves_them() {
    type Change = fn(&mut Report);
    let cases: [(Change, &str); 11] = [
        (|_| {}, "True True True True"),
        (|report| report.at = Some(at(NOW + 2)), "True True True True"),
        (|report| report.checked = false, "True True Unknown Unknown"),
        (|report| report.at = Some(at(NOW - 60)), "False Unknown Unknown Unknown"),
        (|report| report.revision.generation = 2, "False Unknown Unknown Unknown"),
        (|report| report.revision.uid.clear(), "False Unknown Unknown Unknown"),
        (|report| report.lost = vec!["gone".into()], "True True False True"),
        (|report| report.more_lost = 1, "True True False True"),
        (
            |report| report.blocks_switch = Some("no".into()),
            "True True True False",
        ),
        (|report| report.complete_until = None, "True False True True"),
        (
            |report| report.phase = MirrorPhase::WaitingForSource,
            "False True True True",
        ),
    ];
    for (index, (change, expected)) in cases.into_iter().enumerate() {
        assert_eq!(verdicts(&east(), &seen(&east(), change)), expected, "case {index}");
    }
}

#[test]
fn a_standby_without_a_report_is_unknown_and_keeps_the_metric_for_its_alert() {
    let seen = MirrorSnapshot::waiting(ReadyState::waiting(CommonReason::Failed, "no answer"));
    assert_eq!(verdicts(&east(), &seen), "False Unknown Unknown Unknown");
    let gauges = gauges::of(&east(), &seen, at(NOW));
    assert_eq!((gauges.tolerated_delay, gauges.complete_until), (Some(30), None));
}

#[test]
fn a_drill_is_behind_and_a_primary_cluster_is_not() {
    let primary = with_spec(&east(), |spec| spec["role"] = json!("Primary"));
    let open = |role| {
        seen(&primary, |report| {
            (report.open, report.phase, report.mark) = (true, MirrorPhase::Primary, Mark::new(role));
        })
    };
    let delay = |seen: &MirrorSnapshot| {
        let gauges = gauges::of(&primary, seen, at(NOW));
        (gauges.complete_until, gauges.tolerated_delay)
    };
    let (drill, leader) = (open(MirrorRole::Standby), open(MirrorRole::Primary));
    assert_eq!(verdicts(&primary, &drill), "True False True -");
    assert_eq!(delay(&drill), (Some(NOW - 1), Some(30)));
    assert_eq!(verdicts(&primary, &leader), "True - True -");
    assert_eq!(delay(&leader), (None, None));
}

#[test]
fn a_source_without_tls_or_login_is_not_secure() {
    for (tls, login, expected) in [
        ("PublicCa", "Plain", "True Secure"),
        ("Disabled", "Plain", "False TlsDisabled"),
        ("PublicCa", "None", "False NoAuthentication"),
        ("Disabled", "None", "False TlsDisabled"),
    ] {
        let mirror = with_spec(&east(), |spec| {
            spec["source"]["tls"] = json!(tls);
            spec["source"]["authentication"]["type"] = json!(login);
        });
        let all = status_of(&mirror, &seen(&mirror, |_| {})).conditions;
        let secure = all.iter().find(|condition| condition.kind == "Secure").unwrap();
        assert_eq!(format!("{:?} {}", secure.status, secure.reason), expected);
    }
}

#[test]
fn the_last_problem_says_how_many_more_there_are() {
    for (problems, lost, more, expected) in [(5, 5, 0, "lost"), (10, 2, 0, "and 3 more"), (2, 0, 4, "and 8 more")] {
        let seen = seen(&east(), |report| {
            (report.problems, report.lost) = (vec!["problem".into(); problems], vec!["lost".into(); lost]);
            (report.more_problems, report.more_lost) = (more, more);
        });
        let listed = status_of(&east(), &seen).problems;
        assert!(
            listed.len() <= 10 && listed.last().unwrap().starts_with(expected),
            "{listed:?}"
        );
        let counted = gauges::of(&east(), &seen, at(NOW)).problems;
        assert_eq!(counted, i64::try_from(problems + lost + 2 * more).ok());
    }
}

#[test]
fn live_numbers_are_written_once_a_minute_and_only_while_something_is_wrong() {
    let (mut mirror, mut cached) = (east(), MirrorCache::default());
    let mut step = |second: i64, phase: MirrorPhase, is_known: bool| {
        let time = Some(at(NOW + second));
        let mut seen = seen(&mirror, |report| {
            (report.phase, report.counted_at) = (phase, time);
            report.complete_until = time.filter(|_| is_known);
        });
        let [owner] = owners([mirror.clone()]);
        seen.report.as_mut().unwrap().at = time;
        let new = status::next(&owner, &seen, true, &mut cached, at(NOW + second));
        if mirror.status.as_ref() == Some(&new) {
            return None;
        }
        assert!(new.copied.is_some());
        let has = (new.counted_at.is_some(), new.complete_until.is_some());
        mirror.status = Some(new);
        Some(has)
    };
    assert_eq!(step(0, MirrorPhase::Mirroring, true), Some((false, false)));
    assert_eq!(step(100, MirrorPhase::Mirroring, true), None);
    assert_eq!(step(110, MirrorPhase::CatchingUp, true), Some((true, true)));
    assert_eq!(step(120, MirrorPhase::CatchingUp, true), None);
    assert_eq!(step(170, MirrorPhase::CatchingUp, true), Some((true, true)));
    assert_eq!(step(180, MirrorPhase::CatchingUp, false), Some((true, false)));
}
