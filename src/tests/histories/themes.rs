//! Generates histories. A defect needs two or three events that concern the same part of the cluster, and a draw from
//! all events rarely brings them together. So each history takes most of its events from one theme (Groce et al.,
//! "Swarm Testing", 2012).

use super::events::{Event, ResourceEvent, Restore, Step, Trouble, Wait};
use super::world::{MTLS_USER, SCRAM_USER};
use crate::tests::simulation::Fault;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value, json};

/// The Kubernetes cluster in which a history begins.
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
#[derive(Clone, Copy, Debug, Default)]
pub struct Start {
    /// The events begin while the Kafka cluster is being created.
    pub is_early: bool,
    pub names_digests: bool,
    pub binds_at_once: bool,
    /// The brokers are also the controllers.
    pub has_both_roles: bool,
    /// The probe runs, and only the operator gives brokers their partitions back.
    pub has_probe: bool,
    /// There are four brokers.
    pub has_spare_broker: bool,
}

pub struct History {
    pub start: BoxedStrategy<Start>,
    pub steps: BoxedStrategy<Vec<Step>>,
}

pub const FAULTS: [Fault; 5] = [
    Fault::KillBefore,
    Fault::KillUnanswered,
    Fault::KillAfter,
    Fault::Refuse(500),
    Fault::LoseAnswer,
];

type Events = BoxedStrategy<Event>;

const fn theme_of(number: u64) -> u64 {
    if number % 13 == 12 {
        12
    } else if number % 17 == 16 {
        13
    } else if number % 19 == 15 {
        15
    } else if number % 23 == 19 {
        16
    } else if number % 29 == 18 {
        17
    } else if number % 7 == 6 {
        14
    } else if number % 11 == 6 {
        18
    } else if number % 5 == 4 && number > 11 {
        19
    } else {
        number % 12
    }
}

/// The theme follows from the number of the history.
pub fn history(number: u64) -> History {
    let mostly = |theme: Events| prop_oneof![8 => theme, 1 => troubles(), 1 => settings()].boxed();
    let theme = theme_of(number);

    let events = match theme {
        0 => prop_oneof![
            settings(),
            revisions(),
            troubles(),
            Just(Event::LoseVolume(1)),
            broker_counts()
        ]
        .boxed(),
        1 => mostly(rolling_updates()),
        2 => mostly(volumes()),
        3 => mostly(users(SCRAM_USER)),
        4 => mostly(users(MTLS_USER)),
        5 => mostly(listeners()),
        6 => mostly(hibernation()),
        7 => prop_oneof![settings(), maintenance(), Just(Event::LoseQuorum)].boxed(),
        8 => mostly(certificates()),
        9 => mostly(scaling()),
        10 => mostly(mistakes()),
        12 => prop_oneof![
            5 => super::connect::events().prop_map(Event::Connect),
            4 => super::backup::events().prop_map(Event::Backup),
            2 => troubles(),
            1 => listeners(),
            1 => hibernation(),
        ]
        .boxed(),
        13 => prop_oneof![
            2 => super::teams::events().prop_map(Event::Team),
            2 => edits("teams", super::teams::consents()),
            1 => troubles(),
        ]
        .boxed(),
        14 => mostly(super::records::events().prop_map(Event::Records).boxed()),
        15 => mostly(super::capacity::events().prop_map(Event::Capacity).boxed()),
        16 => prop_oneof![
            6 => super::tiered_storage::events().prop_map(Event::Tiered),
            1 => broker_counts(),
            1 => edits("nodePools/1/storage/volumes/0/storageClassName", [json!("fast"), json!("slow")]),
            1 => hibernation(),
            2 => troubles(),
        ]
        .boxed(),
        17 => prop_oneof![
            6 => super::records::events_with_both_roles().prop_map(Event::Records),
            1 => trouble(select(vec![Trouble::RestartOperator, Trouble::KafkaUnreachable])),
        ]
        .boxed(),
        18 => mostly(expiring_certificates()),
        19 => edits_and_reverts(),
        _ => everything(),
    };

    // Every third history has the probe, and a grey failure among its first events. A revert can't outlast one.
    let has_probe = number % 3 == 2;
    let has_grey_failure = has_probe && theme != 19;

    let wait = prop_oneof![
        3 => (0..4_usize).prop_map(Wait::Ticks),
        4 => (4..25_usize).prop_map(Wait::Ticks),
        2 => Just(Wait::Ticks(45)),
        1 => (1..3_usize).prop_map(Wait::Decisions),
    ];
    let step = (events, wait).prop_map(|(event, wait)| Step { event, wait });

    let sometimes = || prop::bool::weighted(0.25);
    let start = (sometimes(), sometimes()).prop_map(move |(names_digests, binds_at_once)| Start {
        is_early: theme == 0,
        has_both_roles: theme == 17,
        has_probe,
        names_digests,
        binds_at_once,
        ..Start::default()
    });

    let steps = prop::collection::vec(step.no_shrink(), 1..11);
    let with_grey_failure = move |(mut steps, event, place): (Vec<Step>, Event, usize)| {
        if has_grey_failure {
            let wait = Wait::Ticks(5);
            steps.insert(place.min(steps.len()), Step { event, wait });
        }
        steps
    };
    let steps = (steps, super::grey_failures::of_one_broker().no_shrink(), 0..3_usize);

    History {
        start: start.boxed(),
        steps: steps.prop_map(with_grey_failure).boxed(),
    }
}

/// Edits of the resource whose outcome depends on no fault.
pub fn previewed() -> Events {
    let requests = ["restart", "rebalance", "renew-certificates", "renew-node-certificates"];
    let all = prop_oneof![
        2 => settings(),
        2 => revisions(),
        1 => maintenance(),
        2 => listeners(),
        2 => one_of(&requests.map(Event::Request)),
        3 => edits("nodePools/0/replicas", [json!(1), json!(3), json!(5)]),
        4 => edits("nodePools/1/replicas", [json!(3), json!(4), json!(6)]),
        1 => Just(Event::Request("rebalance")),
        1 => edits("nodePools/1/storage/volumes/0/storageClassName", [json!("fast"), json!("slow")]),
        1 => edits("highAvailability/maxUnavailable", [json!(1), json!(2)]),
        1 => (0..6_usize).prop_map(Event::RolloutRestart),
    ];
    all.prop_filter("a fault", |event| {
        !matches!(event, Event::ImageThatFails | Event::Trouble(_))
    })
    .boxed()
}

fn everything() -> Events {
    let resources = prop_oneof![users(SCRAM_USER), users(MTLS_USER)];
    prop_oneof![
        settings(),
        troubles(),
        rolling_updates(),
        volumes(),
        resources,
        listeners(),
        hibernation(),
        certificates(),
        scaling(),
        mistakes()
    ]
    .boxed()
}

fn one_of(events: &[Event]) -> Events {
    select(events.to_vec()).boxed()
}

fn edits<const N: usize>(path: &'static str, values: [Value; N]) -> Events {
    one_of(&values.map(|value| Event::Edit(path, value)))
}

fn trouble(troubles: impl Strategy<Value = Trouble> + 'static) -> Events {
    troubles.prop_map(Event::Trouble).boxed()
}

fn fault_at(write: &'static str) -> Events {
    trouble(select(FAULTS.to_vec()).prop_map(move |fault| Trouble::At(write, fault)))
}

/// Edits of each section that has no theme of its own.
fn settings() -> Events {
    prop_oneof![
        edits(
            "tuning/profile",
            [json!("Balanced"), json!("Throughput"), json!("Latency")]
        ),
        edits("tuning/config/log.retention.ms", [json!("1000001"), json!(1_000_002)]),
        edits("nodePools/0/resources/limits/memory", [json!("1Gi"), json!("768Mi")]),
        edits("highAvailability/minInSyncReplicas", [json!(1), json!(2)]),
        edits("logging/loggers", [json!({"kafka": "WARN"}), json!({})]),
        edits("monitoring/allowedPeers", [json!([{"podSelector": {}}]), json!([])]),
        edits("services/labels", [json!({"team": "a"}), json!({})]),
        edits("defaultUserQuotas", [json!({"producerByteRate": 1_048_576}), json!({})]),
        edits("security/authorization/prune", [json!(true), json!(false)]),
        one_of(&[
            Event::Edit("upgrade/soak", json!("1h")),
            Event::Edit("upgrade/soak", json!("2h")),
            Event::Edit("tuning/config/log.roll.hours", json!(24)),
            Event::Edit("tuning/config/default.replication.factor", json!(3)),
        ]),
    ]
    .boxed()
}

/// Edits that restart every node.
fn revisions() -> Events {
    let delay = edits(
        "tuning/config/group.initial.rebalance.delay.ms",
        [json!("1001"), json!("1002")],
    );
    let others = [
        Event::ImageThatWorks,
        Event::ImageThatFails,
        Event::ImageThatFails,
        Event::Request("restart"),
        Event::Edit("logging/format", json!("Json")),
    ];
    prop_oneof![1 => delay, 2 => one_of(&others)].boxed()
}

fn maintenance() -> Events {
    let saturdays = json!([{"cron": "0 2 * * 6", "duration": "4h", "timeZone": "UTC"}]);
    prop_oneof![
        edits("maintenance/paused", [json!(true), json!(true), json!(false)]),
        edits("maintenance/dnsCacheTime", [json!("30s"), json!("1s")]),
        edits("maintenance/windows", [saturdays.clone(), saturdays, json!([])]),
    ]
    .boxed()
}

fn troubles() -> Events {
    let lasting = vec![
        Trouble::KafkaUnreachable,
        Trouble::SilentWatches,
        Trouble::DenyNewPods,
        Trouble::Lag,
        Trouble::Overload,
        Trouble::RestartOperator,
        Trouble::End,
        Trouble::End,
    ];
    trouble(prop_oneof![
        4 => select(lasting),
        2 => (1..13_usize, select(FAULTS.to_vec())).prop_map(|(ahead, fault)| Trouble::AtWrite(ahead, fault)),
        2 => (0..8_usize).prop_map(Trouble::DeletePod),
        1 => (0..8_usize).prop_map(Trouble::Crash),
        1 => (0..100_usize).prop_map(Trouble::DeleteObject),
        1 => (0..100_usize).prop_map(Trouble::DeleteObjectWithoutOperator),
        2 => (0..100_usize).prop_map(Trouble::Deny),
        1 => select(vec![0, 1, 2, 100, 101, 102]).prop_map(Trouble::DeadWorkerNode),
    ])
}

/// With only those faults that end by themselves, because a revert has a time limit.
fn edits_and_reverts() -> Events {
    prop_oneof![
        6 => super::ways_back::trials().prop_map(Event::Trial),
        1 => trouble(Just(Trouble::RestartOperator)),
        1 => trouble((0..6_usize).prop_map(Trouble::DeletePod)),
    ]
    .boxed()
}

fn rolling_updates() -> Events {
    let crash = trouble((0..3_usize).prop_map(Trouble::CrashBroker));
    prop_oneof![
        3 => revisions(),
        1 => maintenance(),
        1 => crash,
        1 => (0..6_usize).prop_map(Event::RolloutRestart),
        1 => trouble(Just(Trouble::Overload)),
    ]
    .boxed()
}

fn volumes() -> Events {
    let restores = vec![
        Restore::Nothing,
        Restore::FromSnapshots,
        Restore::FromSnapshotsLarger,
        Restore::FromSnapshotsInAnotherClass,
    ];
    let of_first_broker = vec![
        Trouble::Lag,
        Trouble::Lag,
        Trouble::DeleteBrokerPod(0),
        Trouble::DeleteBrokerSet(0),
        Trouble::DenyBrokerEvictions,
    ];
    prop_oneof![
        6 => edits("nodePools/1/storage/volumes/0/storageClassName", [json!("fast"), json!("slow")]),
        2 => fault_at("/eviction"),
        10 => trouble(select(of_first_broker)),
        1 => select(restores).prop_map(Event::Recreate),
        1 => (0..8_usize).prop_map(Event::LoseVolume),
    ]
    .boxed()
}

fn users(name: &'static str) -> Events {
    use ResourceEvent::{DeleteTopic, DeleteUser, InvalidUser, LoseSecret, PutTopic, PutTwin, PutUser, Rotate};
    let own = if name == SCRAM_USER {
        one_of(&[PutTwin("ScramSha512"), PutTwin("External"), DeleteUser("twin")].map(Event::Resource))
    } else {
        prop_oneof![trouble(Just(Trouble::DeleteRecordOfUsers)), fault_at("PATCH jobs/")].boxed()
    };
    prop_oneof![
        10 => one_of(&[PutUser(name), DeleteUser(name), Rotate(name)].map(Event::Resource)),
        2 => Just(Event::Resource(InvalidUser(name))),
        1 => Just(Event::Resource(LoseSecret(name))),
        3 => own,
        2 => trouble(Just(Trouble::RestartOperator)),
        1 => one_of(&[PutTopic { retention: 1 }, PutTopic { retention: 2 }, DeleteTopic].map(Event::Resource)),
    ]
    .boxed()
}

fn listeners() -> Events {
    prop_oneof![
        2 => edits("listeners/0/port", [json!(9094), json!(9096), json!(9097)]),
        1 => edits("listeners/0/name", [json!("scram"), json!("sasl")]),
        1 => edits("listeners/1/exposure", [json!({"type": "ClusterIP"}), json!({"type": "Internal"})]),
        1 => maintenance(),
        2 => Just(Event::ToggleExceptions),
        1 => edits("bootstrapAliases", [json!(["old-kafka-bootstrap"]), json!([])]),
        1 => one_of(&[Event::ToggleNodePort, Event::Resource(ResourceEvent::ChooseListener)]),
        1 => trouble((0..3_usize).prop_map(Trouble::DeleteBrokerPod)),
    ]
    .boxed()
}

fn hibernation() -> Events {
    let others = [
        Event::ImageThatFails,
        Event::RemoveWorkerNodes,
        Event::DeleteVolumesWhileHibernated,
    ];
    prop_oneof![
        edits("maintenance/hibernated", [json!(true), json!(true), json!(false)]),
        one_of(&others)
    ]
    .boxed()
}

fn certificates() -> Events {
    prop_oneof![
        4 => select(vec![30, 150, 190]).prop_map(Event::PassDays),
        2 => trouble(Just(Trouble::DenyBrokerEvictions)),
        1 => edits("security/tls/caSecretAlias", [json!("old-cluster-ca-cert"), json!("other-ca")]),
        1 => one_of(&[Event::Request("renew-certificates"), Event::Request("renew-node-certificates")]),
    ]
    .boxed()
}

fn expiring_certificates() -> Events {
    prop_oneof![
        5 => super::certificates::events().prop_map(Event::Certificate),
        1 => select(vec![10, 30, 90]).prop_map(Event::PassDays),
    ]
    .boxed()
}

fn broker_counts() -> Events {
    edits("nodePools/1/replicas", [json!(3), json!(3), json!(4)])
}

fn scaling() -> Events {
    prop_oneof![
        3 => broker_counts(),
        2 => edits("nodePools/0/replicas", [json!(3), json!(5), json!(5)]),
        2 => maintenance(),
        2 => revisions(),
        1 => edits("maintenance/hibernated", [json!(true)]),
        1 => Just(Event::Request("rebalance")),
    ]
    .boxed()
}

fn mistakes() -> Events {
    let invalid = [
        ("highAvailability/replicationFactor", json!(9)),
        ("listeners/0/port", json!(80)),
        ("tuning/config/node.id", json!("1")),
        ("nodePools/1/resources/limits/memory", json!("1Mi")),
        ("upgrade/soak", json!("soon")),
    ];
    prop_oneof![
        one_of(&invalid.map(|(path, value)| Event::InvalidEdit(path, value))),
        one_of(&["rebalance", "rebalance-throttle", "reserve-principals", "restart"].map(Event::InvalidAnnotation)),
        Just(Event::Downgrade),
        trouble(select(vec![Trouble::Lag, Trouble::KafkaUnreachable, Trouble::End])),
    ]
    .boxed()
}
