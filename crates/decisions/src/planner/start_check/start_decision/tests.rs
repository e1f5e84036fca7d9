//! Broker 1 is about to start, and shares the partition `a-0` with the brokers 2 and 3.

use super::*;
use crate::test_support::partitions::{logs, offline};
use productionkafka_kafka_client::TopicId;

const CRASHED: VolumeFacts = VolumeFacts {
    has_crashed: true,
    may_be_snapshot: false,
    has_lost_one: false,
};

fn stored(epoch: i32, offset: i64) -> StoredLogs {
    let log = StoredLog {
        topic_id: TopicId::default().to_string(),
        end: LogEnd { epoch, offset },
        accepts_copies: true,
    };
    [("a-0".to_owned(), log)].into()
}

/// The own log ends at offset 500 of epoch 1. The others are given by broker, epoch and end.
fn known(peers: &[(i32, i32, i64)]) -> KnownLogs {
    let peers = peers.iter().map(|&(broker, epoch, offset)| {
        let peer = Peer {
            logs: stored(epoch, offset),
            is_waiting: true,
        };
        (broker, peer)
    });
    KnownLogs {
        own: stored(1, 500),
        peers: peers.collect(),
        ..KnownLogs::default()
    }
}

fn input(kafka: Option<&KafkaFacts>, waited: Duration) -> StartInput<'_> {
    StartInput {
        broker: 1,
        brokers: [1, 2, 3].into(),
        abandoned: BTreeSet::new(),
        volumes: CRASHED,
        kafka: kafka.ok_or("no broker runs"),
        is_first_controller: false,
        waited,
    }
}

fn decide(input: &StartInput<'_>, known: &KnownLogs) -> StartDecision {
    let local = LocalLog {
        end_offset: 500,
        epoch: 1,
        may_be_stale: false,
    };
    input.decide(known, |_| Some(local))
}

fn kinds(decision: &StartDecision) -> Vec<String> {
    let kind = |obstacle| format!("{obstacle:?}").split(' ').next().unwrap().to_owned();
    decision.obstacles.iter().map(kind).collect()
}

fn led(isr: &[i32], running: &[(i32, i32, i64)]) -> KafkaFacts {
    let partition = PartitionState {
        leader: Some(1),
        isr: isr.to_vec(),
        last_leader: None,
        ..offline()
    };
    KafkaFacts {
        partitions: vec![partition],
        logs: logs(running),
        ..KafkaFacts::default()
    }
}

#[test]
fn the_log_with_the_latest_epoch_is_copied_and_of_those_the_longest() {
    for (peers, expected) in [
        (&[(2, 1, 900), (3, 1, 1000)][..], Some(3)),
        (&[(2, 2, 600), (3, 1, 1000)], Some(2)),
        (&[(2, 0, 1000), (3, 1, 500)], None),
    ] {
        let source = known(peers).copies().pop().map(|missing| missing.broker);
        assert_eq!(source, expected, "{peers:?}");
    }
}

#[test]
fn a_log_of_an_earlier_topic_with_the_same_name_is_not_copied() {
    let mut known = known(&[(2, 1, 1000)]);
    known.own.get_mut("a-0").unwrap().topic_id = "another".into();
    assert_eq!(known.copies(), []);
}

#[test]
fn without_a_running_broker_a_crashed_one_starts_when_all_logs_are_equal() {
    let at_once = Duration::ZERO;

    for (peers, waited, expected) in [
        (&[(2, 1, 500), (3, 1, 500)][..], at_once, &[][..]),
        (&[(2, 1, 500)], at_once, &["BrokerAbsent"]),
        (&[(2, 1, 500)], TIME_LIMIT, &[]),
        (&[(2, 1, 500), (3, 1, 400)], at_once, &["BrokerCopying"]),
        (&[(2, 1, 500), (3, 1, 400)], TIME_LIMIT, &[]),
        (&[(2, 1, 500), (3, 1, 600)], at_once, &["NotCopied"]),
        (&[(2, 1, 500), (3, 1, 600)], TIME_LIMIT, &[]),
    ] {
        assert_eq!(
            kinds(&decide(&input(None, waited), &known(peers))),
            expected,
            "{peers:?}"
        );
    }
}

#[test]
fn a_log_that_cannot_be_copied_waits_for_a_fuller_broker_that_has_started() {
    let mut known = known(&[(2, 1, 500), (3, 1, 600)]);
    assert!(decide(&input(None, Duration::ZERO), &known).waits_with_time_limit());

    known.peers.get_mut(&3).unwrap().is_waiting = false;
    assert_eq!(kinds(&decide(&input(None, TIME_LIMIT), &known)), ["NotCopied"]);
}

#[test]
fn an_intact_node_with_both_roles_waits_shortly_for_the_nodes_that_its_quorum_needs() {
    let at_once = Duration::ZERO;
    let mut with_intact_peer = known(&[(2, 1, 500)]);
    for log in with_intact_peer
        .peers
        .values_mut()
        .flat_map(|peer| peer.logs.values_mut())
    {
        log.accepts_copies = false;
    }

    for (case, known, waited, expected) in [
        (
            "nobody answers",
            known(&[]),
            at_once,
            &["BrokerAbsent", "BrokerAbsent"][..],
        ),
        (
            "a crashed node answers",
            known(&[(2, 1, 500)]),
            at_once,
            &["BrokerAbsent"],
        ),
        ("all answer", known(&[(2, 1, 500), (3, 1, 500)]), at_once, &[]),
        ("most nodes are intact", with_intact_peer, at_once, &[]),
        ("the time is over", known(&[]), SHORT_WAIT, &[]),
    ] {
        let first = StartInput {
            volumes: VolumeFacts::default(),
            is_first_controller: true,
            ..input(None, waited)
        };

        let decision = decide(&first, &known);
        assert_eq!(kinds(&decision), expected, "{case}");
        assert_eq!(decision.is_short_wait(), !expected.is_empty(), "{case}");
    }
}

#[test]
fn a_clean_start_and_a_single_crash_wait_for_nobody() {
    let clean = StartInput {
        volumes: VolumeFacts::default(),
        ..input(None, Duration::ZERO)
    };
    let kafka = led(&[1, 2], &[(2, 1, 900)]);

    for input in [clean, input(Some(&kafka), Duration::ZERO)] {
        assert!(!input.needs_peers());
        assert_eq!(decide(&input, &KnownLogs::default()).obstacles, []);
    }
}

#[test]
fn a_broker_that_kafka_still_counts_as_the_leader_compares_too() {
    let kafka = led(&[1, 2], &[]);
    let decision = decide(
        &input(Some(&kafka), Duration::ZERO),
        &known(&[(2, 1, 900), (3, 1, 500)]),
    );
    assert_eq!(kinds(&decision), ["FewerRecords"]);
    assert_eq!(decision.elections, []);
}

#[test]
fn a_fuller_replica_that_runs_is_elected_once_no_other_may_have_more() {
    let at_once = Duration::ZERO;
    let fuller = (2, 1, 900);

    for (running, peers, eligible, waited, expected) in [
        (&[fuller, (3, 1, 950)][..], &[][..], 1, at_once, Some(3)),
        (&[fuller], &[(3, 1, 900)], 3, at_once, Some(2)),
        (&[fuller], &[(3, 1, 950)], 1, TIME_LIMIT, None),
        (&[fuller], &[], 1, at_once, None),
        (&[fuller], &[], 1, TIME_LIMIT, Some(2)),
        (&[fuller], &[], 3, TIME_LIMIT, None),
    ] {
        let partition = PartitionState {
            elr: Some(vec![eligible]),
            ..offline()
        };
        let kafka = KafkaFacts {
            partitions: vec![partition],
            logs: logs(running),
            starting: [3].into(),
            ..KafkaFacts::default()
        };

        let decision = decide(&input(Some(&kafka), waited), &known(peers));
        let elected = decision.elections.first().map(|election| election.broker);
        assert_eq!(elected, expected, "{running:?} {peers:?} {eligible} {waited:?}");
        assert!(decision.without_leader["a-0"].blocks_start);
    }
}

#[test]
fn without_a_quorum_an_empty_replica_starts_if_one_in_sync_answers() {
    for (lacks_quorum, isr, expected) in [
        (true, [1, 2], &[][..]),
        (true, [1, 3], &["NoQuorum"]),
        (false, [1, 2], &["InSync"]),
    ] {
        let kafka = KafkaFacts {
            lacks_quorum,
            ..led(&isr, &[(2, 1, 900)])
        };
        let decision = input(Some(&kafka), Duration::ZERO).decide(&KnownLogs::default(), |_| Some(LocalLog::MISSING));
        assert_eq!(kinds(&decision), expected);
    }
}

#[test]
fn after_a_clean_shutdown_a_broker_waits_only_for_those_that_copy_from_it() {
    let clean = StartInput {
        volumes: VolumeFacts::default(),
        ..input(None, Duration::ZERO)
    };

    assert_eq!(kinds(&decide(&clean, &known(&[(2, 1, 400)]))), ["BrokerCopying"]);
    assert_eq!(decide(&clean, &known(&[(2, 1, 600)])).obstacles, []);
}

#[test]
fn the_last_leader_waits_only_for_a_replica_that_may_have_more_and_can_answer() {
    let with_elr = |elr: &[i32]| PartitionState {
        elr: Some(elr.to_vec()),
        offline: vec![1, 3],
        ..offline()
    };
    let without_elr = PartitionState {
        isr: vec![1],
        ..with_elr(&[])
    };

    for (broker_3, partition, starting, serving, waits) in [
        ("is dead and eligible", with_elr(&[1, 3]), None, None, true),
        ("is dead and out of sync", with_elr(&[1]), None, None, false),
        ("recovers its logs", with_elr(&[1]), Some(3), None, true),
        ("has just been unfenced", with_elr(&[1]), Some(3), Some(3), true),
        ("has a failed volume", with_elr(&[1, 3]), None, Some(3), false),
        ("is dead, and Kafka has no ELR", without_elr, None, None, true),
    ] {
        let kafka = KafkaFacts {
            partitions: vec![partition],
            logs: logs(&[(2, 1, 500)]),
            serving: serving.into_iter().collect(),
            starting: starting.into_iter().collect(),
            ..KafkaFacts::default()
        };

        let decision = decide(&input(Some(&kafka), Duration::ZERO), &known(&[]));
        let limit = WaitLimit::Long;
        let expected = Vec::from_iter(waits.then_some(StartObstacle::BrokerAbsent { broker: 3, limit }));
        assert_eq!(decision.obstacles, expected, "broker 3 {broker_3}");
    }
}

#[test]
fn the_last_leader_waits_for_a_broker_that_reads_its_logs_although_it_is_not_eligible() {
    let kafka = KafkaFacts {
        partitions: vec![offline()],
        logs: logs(&[(2, 1, 500)]),
        ..KafkaFacts::default()
    };
    let mut known = known(&[]);
    known.read_by_peers.insert(3, 40);

    assert_eq!(
        kinds(&decide(&input(Some(&kafka), Duration::ZERO), &known)),
        ["BrokerAbsent"]
    );
}

#[test]
fn the_clock_stands_still_while_an_awaited_broker_recovers_its_logs() {
    for (recovering, has_time_limit) in [(Some(3), false), (Some(4), true), (None, true)] {
        let kafka = KafkaFacts {
            partitions: vec![offline()],
            logs: logs(&[(2, 1, 500)]),
            starting: [3, 4].into(),
            recovering: recovering.into_iter().collect(),
            ..KafkaFacts::default()
        };

        let decision = decide(&input(Some(&kafka), Duration::ZERO), &known(&[]));
        assert!(matches!(
            decision.obstacles[..],
            [StartObstacle::BrokerAbsent { broker: 3, .. }]
        ));
        assert_eq!(decision.waits_with_time_limit(), has_time_limit, "{recovering:?}");
    }
}

#[test]
fn after_a_recovery_of_the_quorum_an_abandoned_broker_waits_until_the_survivor_leads() {
    let survivor = [(3, 1, 900)];
    let offline_after = |last_leader, elr: &[i32], running: &[(i32, i32, i64)]| KafkaFacts {
        partitions: vec![PartitionState {
            last_leader: Some(last_leader),
            elr: Some(elr.to_vec()),
            offline: vec![1, 2],
            ..offline()
        }],
        logs: logs(running),
        ..KafkaFacts::default()
    };
    let before_recovery = KafkaFacts {
        lacks_quorum: true,
        ..led(&[1, 2, 3], &survivor)
    };

    for (kafka, expected, elected) in [
        (before_recovery, &["QuorumRecovering"][..], None),
        (led(&[1, 2, 3], &survivor), &["InSync"], None),
        // Broker 2 may still become the last leader, and this one must not run when 3 is elected.
        (led(&[2, 3], &survivor), &["InSync"], None),
        (led(&[2, 3], &[(2, 1, 900), (3, 1, 900)]), &[], None),
        (offline_after(1, &[1, 2], &survivor), &["FewerRecords"], Some((3, true))),
        (
            offline_after(2, &[1, 2], &[(3, -1, 0)]),
            &["FewerRecords"],
            Some((3, true)),
        ),
        (
            offline_after(1, &[1], &[(2, -1, 0), (3, 1, 900)]),
            &["FewerRecords"],
            Some((3, false)),
        ),
        (offline_after(1, &[1, 2], &[]), &["ReplicaUnknown"], None),
        (offline_after(1, &[1, 3], &survivor), &["ReplicaUnknown"], None),
        (offline_after(3, &[2], &survivor), &[], None),
        (led(&[3], &survivor), &[], None),
    ] {
        let input = StartInput {
            abandoned: [1, 2].into(),
            volumes: VolumeFacts {
                has_lost_one: true,
                ..VolumeFacts::default()
            },
            ..input(Some(&kafka), Duration::ZERO)
        };
        let decision = input.decide(&KnownLogs::default(), |_| Some(LocalLog::MISSING));

        assert_eq!(kinds(&decision), expected, "{:?}", kafka.partitions);
        let election = decision.elections.first();
        assert_eq!(
            election.map(|election| (election.broker, election.is_only_candidate)),
            elected
        );
    }
}
