//! Complete rolling updates: order, canary, halt and recovery, maintenance windows, pauses, restart requests, and
//! resuming after a crash.

use super::*;

/// Plans until nothing is left, and returns the order in which the pods restarted.
fn roll(case: &mut Case) -> Vec<Vec<i32>> {
    let mut order = Vec::new();
    for _ in 0..100 {
        match case.step() {
            Decision::Restart(restart) => {
                let ids: Vec<i32> = restart.pods.iter().map(|chosen| chosen.node).collect();
                for id in &ids {
                    case.come_back(*id);
                }
                order.push(ids);
            }
            Decision::Settled => return order,
            Decision::ElectPreferredLeaders { .. } => let_clients_follow(case),
            other => panic!("after {order:?}: {other}"),
        }
    }
    panic!("never ends: {order:?}");
}

#[test]
fn controllers_restart_first_with_the_active_one_last_then_brokers() {
    let mut case = Case::new();
    case.want(&[0, 1, 2, 100, 101, 102], "2");
    assert_eq!(roll(&mut case), [[1], [2], [0], [100], [101], [102]]);
    assert_eq!(case.state, State::default(), "nothing to remember");
}

#[test]
fn a_new_version_reaches_no_broker_before_all_controllers_have_it() {
    let mut case = Case::new();
    for node in &mut case.nodes {
        node.wants.image = "kafka:2".into();
        node.wants.revision = "2".into();
    }

    case.policy.window = WindowState::Closed { opens: None };
    case.node(100).urgent = true;
    assert_eq!(held(&case.plan().0), ["ControllersFirst"]);

    case.policy.window = WindowState::Always;
    assert_eq!(roll(&mut case).concat(), [1, 2, 0, 100, 101, 102]);
}

#[test]
fn a_lagging_broker_restarts_first() {
    let mut case = Case::new();
    case.want(&[100, 101, 102], "2");
    case.out_of_sync(102);
    case.kafka().partitions[0].replicas = vec![100, 101, 102, 103];
    assert_eq!(case.restarted(), [102]);
}

#[test]
fn a_bad_revision_stops_after_the_first_pod_and_reverting_the_spec_recovers() {
    let mut case = Case::new();
    case.want(&[100, 101, 102], "bad");
    assert_eq!(case.restarted(), [100]);

    case.come_back(100);
    case.pod(100).phase = Phase::Failing {
        why: "kafka ended with 1: invalid config".into(),
    };
    case.out_of_sync(100);
    for _ in 0..500 {
        case.later(60);
        let decision = case.step();
        assert_eq!(
            decision.to_string(),
            "restarts are halted: node 100 doesn't work with the new revision: kafka ended with 1: invalid config"
        );
    }
    assert_eq!(case.state.phase, productionkafka_api::RolloutPhase::Halted);

    case.want(&[100, 101, 102], "1");
    case.kafka = None;
    let Decision::Restart(restart) = case.step() else {
        panic!("not repaired")
    };
    assert_eq!((restart.pods[0].node, restart.repair), (100, true));

    case.kafka = Case::new().kafka;
    case.come_back(100);
    assert_eq!(case.step(), Decision::Settled);
}

#[test]
fn a_corrected_revision_repairs_the_canary_and_the_update_continues() {
    let mut case = Case::new();
    case.want(&[100, 101, 102], "bad");
    assert_eq!(case.restarted(), [100]);

    case.come_back(100);
    case.pod(100).phase = Phase::Failing {
        why: "OOMKilled".into(),
    };
    assert!(matches!(
        case.step(),
        Decision::Halted {
            node: 100,
            canary: true,
            ..
        }
    ));

    case.want(&[100, 101, 102], "good");
    assert_eq!(roll(&mut case).concat(), [100, 101, 102]);
}

#[test]
fn a_missing_or_stuck_pod_halts_the_update_but_log_recovery_does_not() {
    for (phase, halts) in [
        (None, true),
        (
            Some(Phase::Starting {
                since: second(0),
                recovery: Recovery::No,
            }),
            true,
        ),
        (
            Some(Phase::Starting {
                since: second(0),
                recovery: Recovery::Progressing { logs_left: 9 },
            }),
            false,
        ),
    ] {
        let mut case = Case::new();
        case.want(&[100, 101], "2");
        assert_eq!(case.restarted(), [100]);

        case.come_back(100);
        match phase.clone() {
            None => case.node(100).pod = None,
            Some(phase) => case.pod(100).phase = phase,
        }
        assert!(matches!(case.step(), Decision::Hold { .. }), "not yet");

        case.later(3600);
        assert_eq!(matches!(case.step(), Decision::Halted { .. }), halts, "{phase:?}");
    }
}

#[test]
fn the_canary_is_observed_for_the_configured_time() {
    let mut case = Case::new();
    case.policy.canary_soak = SignedDuration::from_secs(30);
    case.want(&[100, 101], "2");
    assert_eq!(case.restarted(), [100]);

    case.come_back(100);
    assert_eq!(held(&case.step()), ["CanarySoaking"]);

    case.later(30);
    assert_eq!(case.restarted(), [101]);
}

#[test]
fn a_canary_that_fails_the_probe_halts_until_the_edit_is_reverted() {
    use crate::planner::rolling_update::LeaderVerdict;

    let mut case = Case::new();
    case.want(&[100, 101], "2");
    assert_eq!(case.restarted(), [100]);

    case.come_back(100);
    case.node(100).as_leader = LeaderVerdict::Pending;
    assert_eq!(held(&case.step()), ["WriteUnconfirmed"]);

    case.node(100).as_leader = LeaderVerdict::Fails("a listener doesn't answer".into());
    assert!(matches!(case.step(), Decision::Halted { node: 100, .. }));

    case.want(&[100, 101], "1");
    assert_eq!(case.restarted(), [100]);
}

#[test]
fn only_a_failing_broker_restarts_while_the_probe_fails() {
    use crate::planner::rolling_update::{LeaderVerdict, PodRequest};

    let failing = |broker: i32| {
        let mut case = Case::new();
        case.want(&[100, 101], "2");
        case.node(broker).as_leader = LeaderVerdict::Fails("a listener doesn't answer".into());
        case
    };
    assert_eq!(held(&failing(102).step()), ["ProbeFailing"]);
    assert_eq!(failing(101).restarted(), [101]);

    let mut case = failing(102);
    case.node(101).pod_request = Some(PodRequest::Force);
    assert_eq!(case.restarted(), [101]);
}

#[test]
fn no_node_restarts_without_dns_unless_its_certificate_is_about_to_expire() {
    for node in [1, 100] {
        let mut case = Case::new();
        case.want(&[node], "2");
        case.node(102).is_unresolved = true;
        assert_eq!(held(&case.step()), ["DnsFailing"]);

        case.node(node).urgent = true;
        assert_eq!(case.restarted(), [node]);
    }
}

#[test]
fn the_next_node_waits_until_the_previous_one_is_healthy() {
    type Wrong = (i32, fn(&mut Case), &'static str);
    let wrong: [Wrong; 5] = [
        (100, |case| case.out_of_sync(100), "ReplicasOutOfSync"),
        (
            100,
            |case| {
                case.kafka().brokers.insert(100, Broker { fenced: true });
            },
            "BrokerFenced",
        ),
        (100, |case| case.kafka().taken_at = second(0), "ViewOlderThanPods"),
        (
            1,
            |case| case.kafka().quorum.voters[1].caught_up = false,
            "ControllerNotCaughtUp",
        ),
        (
            1,
            |case| {
                case.kafka().quorum.voters.remove(1);
            },
            "ControllerNotCaughtUp",
        ),
    ];

    for (first, wrong, expected) in wrong {
        let mut case = Case::new();
        case.kafka().partitions[0].min_isr = 1;
        let pool = if first == 1 { [1, 2] } else { [100, 101] };
        case.want(&pool, "2");
        assert_eq!(case.restarted(), [first]);

        case.come_back(first);
        wrong(&mut case);
        assert_eq!(held(&case.step()), [expected]);
    }
}

#[test]
fn a_closed_window_blocks_new_restarts_but_not_a_batch_in_progress() {
    let mut case = Case::new();
    case.want(&[100, 101], "2");
    assert_eq!(case.restarted(), [100]);

    case.policy.window = WindowState::Closed {
        opens: Some(second(900)),
    };
    assert_eq!(
        case.restarted(),
        [100],
        "the pod that was chosen inside the window lives still"
    );

    case.come_back(100);
    assert_eq!(held(&case.step()), ["WindowClosed"]);

    case.node(101).urgent = true;
    assert_eq!(case.restarted(), [101], "urgent");
}

#[test]
fn a_pause_blocks_all_restarts_and_reports_what_would_happen() {
    let mut case = Case::new();
    case.want(&[100], "2");
    case.pod(100).phase = Phase::Failing { why: "x".into() };
    case.policy.paused = true;

    let decision = case.step();
    assert_eq!(held(&decision), ["Paused"]);
    assert!(
        decision
            .to_string()
            .contains("would replace node 100, as a canary: ConfigChanged"),
        "{decision}"
    );
    assert_eq!(case.state.batch, None);

    case.want(&[100], "1");
    case.pod(100).phase = ready();
    assert_eq!(case.step(), Decision::Settled);
}

#[test]
fn a_request_restarts_each_pod_once_even_if_clocks_differ() {
    let mut case = Case::new();
    for id in [100, 101] {
        case.node(id).restart_asked = Some(second(-60));
    }
    assert_eq!(roll(&mut case).concat(), [100, 101]);

    let mut case = Case::new();
    case.node(100).restart_asked = Some(second(-60));
    assert_eq!(case.restarted(), [100]);
    case.come_back(100);
    case.pod(100).created = second(-3600);
    assert_eq!(case.step(), Decision::Settled, "made by a clock that is an hour late");
    case.later(100);
    assert_eq!(case.step(), Decision::Settled);

    case.node(100).restart_asked = Some(second(50));
    assert_eq!(case.restarted(), [100], "asked anew");

    let mut case = Case::new();
    case.node(100).restart_asked = Some(second(86_400));
    assert_eq!(case.step(), Decision::Settled, "a date in the future");
}

#[test]
fn an_up_to_date_pod_is_never_restarted() {
    let mut case = Case::new();
    assert_eq!(case.step(), Decision::Settled);

    case.pod(100).phase = Phase::Failing { why: "disk".into() };
    case.want(&[101], "2");
    assert_eq!(held(&case.step()), ["PodNotReady"]);

    case.node(101).leaving = true;
    assert_eq!(case.step(), Decision::Settled, "who leaves isn't restarted");
}

#[test]
fn preferred_leaders_are_restored_once_when_all_replicas_are_in_sync() {
    let mut case = Case::new();
    case.want(&[100], "2");
    assert_eq!(case.restarted(), [100]);

    case.come_back(100);
    case.kafka().partitions[0].leader = Some(101);
    case.out_of_sync(102);
    assert_eq!(held(&case.step()), ["LeadersWaitForSync"]);

    case.kafka().partitions[0].isr.push(102);
    let elected = Decision::ElectPreferredLeaders {
        partitions: vec![("orders".into(), 7)],
    };
    assert_eq!(case.step(), elected);
    assert_eq!(case.step(), Decision::Settled, "once");
}

#[test]
fn a_restarted_broker_leads_its_partitions_again_before_the_next_one_restarts() {
    let mut case = Case::new();
    case.want(&[100, 101, 102], "2");
    assert_eq!(case.restarted(), [100]);

    case.come_back(100);
    case.kafka().partitions[0].leader = Some(101);
    case.out_of_sync(100);
    assert_eq!(held(&case.step()), ["ReplicasOutOfSync"]);

    case.kafka().partitions[0].isr.push(100);
    let elected = Decision::ElectPreferredLeaders {
        partitions: vec![("orders".into(), 7)],
    };
    assert_eq!(case.step(), elected);
    let_clients_follow(&mut case);
    assert_eq!(case.restarted(), [101], "although Kafka didn't elect it");

    case.come_back(101);
    assert_eq!(case.step(), elected, "once after each restart");
    let_clients_follow(&mut case);
    assert_eq!(case.restarted(), [102]);
}

#[test]
fn an_interrupted_restart_is_resumed_at_every_step() {
    let mut case = Case::new();
    case.want(&[100, 101, 102], "2");
    assert_eq!(case.restarted(), [100]);
    assert_eq!(case.restarted(), [100], "after the intent, before the delete");

    case.pod(100).phase = Phase::Terminating { since: case.now };
    case.out_of_sync(100);
    assert!(matches!(case.step(), Decision::Hold { .. }), "after the delete");

    case.node(100).pod = None;
    assert!(matches!(case.step(), Decision::Hold { .. }), "pod gone");

    case.come_back(100);
    case.pod(100).phase = Phase::Pending {
        since: case.now,
        why: String::new(),
    };
    assert!(matches!(case.step(), Decision::Hold { .. }), "pod created");

    case.pod(100).phase = ready();
    assert_eq!(held(&case.step()), ["ReplicasOutOfSync"], "ready");

    case.kafka().partitions[0].isr.push(100);
    assert_eq!(case.restarted(), [101], "in sync");
}

#[test]
fn a_saved_batch_is_checked_again_before_it_is_deleted() {
    let mut case = Case::new();
    case.want(&[100, 101], "2");
    assert_eq!(case.restarted(), [100]);
    case.out_of_sync(101);
    assert!(held(&case.step()).contains(&"WouldBreakMinIsr"));
    assert_eq!(case.state.batch, None);

    let mut case = Case::new();
    case.want(&[100], "2");
    assert_eq!(case.restarted(), [100]);
    case.want(&[100], "1");
    assert_eq!(case.step(), Decision::Settled, "reverted in between");
}

#[test]
fn a_batch_with_one_deleted_pod_continues_with_the_other() {
    let brokers = [100, 101, 102, 103];
    let mut case = Case::of(&[0, 1, 2], &brokers);
    case.policy.max_unavailable = 2;
    case.kafka().partitions = vec![partition(0, &[100, 101, 102], 2), partition(1, &[103, 101, 102], 2)];
    case.want(&brokers, "2");
    case.state.target = case.plan().1.target;
    case.state.proven.insert("brokers".into());

    assert_eq!(case.restarted(), [100, 103]);

    case.node(100).pod = None;
    case.out_of_sync(100);
    case.kafka().brokers.insert(100, Broker { fenced: true });
    assert_eq!(case.restarted(), [103]);

    case.policy.max_unavailable = 1;
    assert!(
        held(&case.step()).contains(&"BatchTooLarge"),
        "the limit was lowered in between"
    );
    assert!(
        !held(&case.step()).contains(&"BatchTooLarge"),
        "103 has to wait for its turn"
    );
}

#[test]
fn changes_after_a_batch_was_saved_can_block_it() {
    let mut recovering = Case::new();
    recovering.want(&[100], "2");
    assert_eq!(recovering.restarted(), [100]);
    recovering.pod(100).phase = Phase::Starting {
        since: second(-1),
        recovery: Recovery::Progressing { logs_left: 9 },
    };
    assert!(
        held(&recovering.step()).contains(&"LogRecovery"),
        "its process ended before the pod was deleted"
    );

    let mut elected = Case::new();
    elected.want(&[1, 2], "2");
    assert_eq!(elected.restarted(), [1]);
    elected.kafka().quorum.leader = Some(1);
    assert!(
        held(&elected.step()).contains(&"ActiveControllerLast"),
        "it has become active"
    );
    assert_eq!(elected.restarted(), [2]);

    for (ids, expected) in [([100, 101], "BatchTooLarge"), ([1, 2], "OneControllerAtATime")] {
        let mut two = Case::new();
        two.policy.max_unavailable = 2;
        two.kafka().partitions.clear();
        two.want(&ids, "2");
        two.state = two.plan().1;
        two.state.batch.as_mut().unwrap().members = ids
            .map(|node| productionkafka_api::RolloutPod {
                node,
                uid: format!("old-{node}"),
            })
            .to_vec();
        assert!(held(&two.step()).contains(&expected), "two racks, or two controllers");
    }
}

#[test]
fn no_repair_begins_if_kubernetes_rejects_the_new_pod_or_the_kubernetes_node_is_lost() {
    let mut case = Case::new();
    case.want(&[100], "2");
    case.pod(100).phase = Phase::Failing { why: "x".into() };
    assert_eq!(case.restarted(), [100]);

    case.node(100).refused = Some("denied".into());
    for _ in 0..2 {
        let decision = case.step();
        assert!(held(&decision).contains(&"ReplacementRefused"), "{decision}");
    }

    case.state = State::default();
    assert_eq!(held(&case.step()), ["ReplacementRefused", "PodNotReady"]);

    case.node(100).refused = None;
    case.state = State::default();
    case.pod(100).phase = Phase::Lost { why: "NodeLost".into() };
    assert_eq!(held(&case.step()), ["PodNotReady"]);
}

#[test]
fn a_new_target_needs_a_new_canary() {
    let brokers = [100, 101, 102, 103];
    let mut case = Case::of(&[0, 1, 2], &brokers);
    case.policy.max_unavailable = 2;
    case.kafka().partitions.clear();
    case.want(&brokers, "2");

    for id in [100, 101] {
        assert_eq!(case.restarted(), [id]);
        case.come_back(id);
    }

    case.want(&brokers, "3");
    assert_eq!(case.restarted(), [100], "100 and 103 are of one rack");
}

#[test]
fn nodes_with_expired_certificates_restart_together_only_if_kafka_is_unreachable() {
    let all = [0, 1, 2, 100, 101, 102];
    let mut case = Case::new();
    for id in all {
        case.node(id).ended = true;
    }
    assert_eq!(case.restarted(), [1], "Kafka answers: one after the other");

    case.state = State::default();
    case.kafka = None;
    case.node(102).ended = false;
    assert!(case.restarted().is_empty(), "one still talks");

    case.node(102).ended = true;
    case.policy.paused = true;
    assert_eq!(case.restarted(), [] as [i32; 0]);

    case.policy.paused = false;
    assert_eq!(case.restarted(), all);

    for id in all {
        let now = case.now;
        case.pod(id).phase = Phase::Terminating { since: now };
    }
    assert!(case.restarted().is_empty(), "once");
}

fn let_clients_follow(case: &mut Case) {
    case.state.elected = case.state.elected.map(|at| at - jiff::SignedDuration::from_secs(2));
}

#[test]
fn a_restarted_broker_gets_a_few_partitions_first_and_clients_get_time_after_each_election() {
    let mut case = Case::new();
    case.want(&[100, 101], "2");
    assert_eq!(case.restarted(), [100]);
    case.come_back(100);

    let misplaced = Partition {
        leader: Some(101),
        ..case.kafka().partitions[0].clone()
    };
    case.kafka().partitions = (0..20)
        .map(|partition| Partition {
            partition,
            ..misplaced.clone()
        })
        .collect();

    for count in [2, 20] {
        let decision = case.step();
        assert!(
            matches!(&decision, Decision::ElectPreferredLeaders { partitions } if partitions.len() == count),
            "{decision}"
        );
        assert_eq!(held(&case.step()), ["LeadersMoved"]);
        let_clients_follow(&mut case);
    }

    case.state.elected = Some(jiff::Timestamp::MAX);
    assert_eq!(case.restarted(), [101], "a clock that was ahead blocks nothing");
}

#[test]
fn nothing_follows_a_restart_until_the_former_address_has_left_dns_caches() {
    for [first, next] in [[100, 101], [1, 2]] {
        let mut case = Case::new();
        case.policy.dns_cache_time = SignedDuration::from_secs(30);
        case.want(&[first, next], "2");
        assert_eq!(case.restarted(), [first]);

        case.come_back(first);
        case.node(first).address_since = Some(case.now);
        case.kafka().partitions[0].leader = Some(102);
        case.later(31);
        assert_eq!(held(&case.step()), ["AddressCached"]);

        case.later(1);
        let decision = case.step();
        if first == 100 {
            assert!(matches!(decision, Decision::ElectPreferredLeaders { .. }), "{decision}");
        } else {
            assert_eq!(restarted(&decision), [next]);
        }
    }
}

#[test]
fn a_short_ttl_or_a_clock_that_is_far_ahead_delays_no_restart() {
    for (ttl, age) in [(5, 7), (30, -3_600)] {
        let mut case = Case::new();
        case.policy.dns_cache_time = SignedDuration::from_secs(ttl);
        case.want(&[100, 101], "2");
        assert_eq!(case.restarted(), [100]);

        case.come_back(100);
        case.node(100).address_since = Some(case.now - SignedDuration::from_secs(age));

        assert_eq!(case.restarted(), [101]);
    }
}
