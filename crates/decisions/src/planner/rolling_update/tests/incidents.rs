//! Restarts in a cluster that isn't healthy.

use super::*;

fn request(case: &mut Case, id: i32, request: PodRequest) {
    case.node(id).restart_asked = Some(second(-1));
    case.node(id).pod_request = Some(request);
}

#[test]
fn two_lagging_brokers_get_an_edit_but_the_healthy_one_waits() {
    let mut case = Case::new();
    case.out_of_sync(101);
    case.out_of_sync(102);
    case.want(&[100], "2");
    assert!(held(&case.step()).contains(&"ReplicasOutOfSync"));

    case.want(&[101, 102], "2");
    assert_eq!(case.restarted(), [101]);
}

#[test]
fn a_requested_restart_waits_only_for_its_own_partitions_unless_it_is_forced() {
    let mut case = Case::new();
    request(&mut case, 100, PodRequest::Restart);
    // Kafka still has this broker in the ISR.
    case.node(102).pod = None;
    assert_eq!(held(&case.plan().0), ["WouldBreakMinIsr"]);

    request(&mut case, 100, PodRequest::Force);
    assert_eq!(restarted(&case.plan().0), [100]);
    case.node(100).disks = Disks::Replaced;
    assert!(held(&case.plan().0).contains(&"PodNotReady"));

    case.node(100).disks = Disks::Kept;
    request(&mut case, 100, PodRequest::Restart);
    case.kafka().partitions = vec![partition(0, &[100, 101], 1), partition(1, &[101, 102], 1)];
    assert_eq!(case.restarted(), [100]);
}

#[test]
fn an_urgent_restart_does_not_wait_for_a_move() {
    let mut case = Case::of(&[0, 1, 2], &[100, 101, 102, 103]);
    case.kafka().partitions = vec![Partition {
        isr: vec![100, 101, 102],
        adding: vec![103],
        reassigning: true,
        ..partition(0, &[100, 101, 103, 102], 2)
    }];
    case.want(&[100], "2");
    assert_eq!(held(&case.step()), ["Reassigning"]);

    case.node(100).urgent = true;
    assert_eq!(case.restarted(), [100]);
}

#[test]
fn a_later_crash_of_the_canary_halts_until_the_edit_is_reverted() {
    let mut case = Case::new();
    // Crashes before the rolling update don't count.
    let crashed = Phase::Ready {
        since: second(-600),
        restarts: 1,
    };
    case.pod(102).phase = crashed.clone();
    case.want(&[100, 101, 102], "2");
    for id in [100, 101] {
        assert_eq!(case.restarted(), [id]);
        case.come_back(id);
    }

    case.pod(100).phase = crashed;
    assert!(matches!(case.step(), Decision::Halted { node: 100, .. }));
    case.want(&[100, 101, 102], "1");
    assert_eq!(case.restarted(), [100]);
}

#[test]
fn a_broker_with_stale_metadata_blocks_all_restarts_but_its_own() {
    let mut case = Case::new();
    case.kafka().quorum.stale_brokers.insert(102);
    request(&mut case, 100, PodRequest::Restart);
    assert_eq!(held(&case.step()), ["StaleMetadata"]);

    request(&mut case, 102, PodRequest::Restart);
    assert_eq!(case.restarted(), [102]);
}

/// The canary 100 has crashed once, and broker 101, which hasn't had its turn, is out of sync.
fn halted_beside_a_failure() -> Case {
    let mut case = Case::new();
    case.want(&[100, 101, 102], "2");
    assert_eq!(case.restarted(), [100]);
    case.come_back(100);

    case.pod(100).phase = Phase::Ready {
        since: second(-600),
        restarts: 1,
    };
    case.out_of_sync(101);
    assert!(matches!(case.step(), Decision::Halted { node: 100, .. }));
    case
}

/// What `restart --node` does: it annotates the pod.
fn annotate_pod(case: &mut Case, id: i32) {
    let created = case.pod(id).created;
    case.node(id).restart_asked = Some(created + SignedDuration::from_millis(1));
    case.node(id).pod_request = Some(PodRequest::Restart);
}

#[test]
fn a_halt_says_why_a_requested_restart_is_blocked() {
    let mut case = halted_beside_a_failure();
    case.later(1);
    annotate_pod(&mut case, 100);

    let message = case.step().to_string();
    assert!(
        message.contains("the requested restart of node 100 is blocked: restarting broker 100 would leave"),
        "{message}"
    );
}

#[test]
fn a_node_that_keeps_its_revision_is_no_canary() {
    let mut case = halted_beside_a_failure();
    annotate_pod(&mut case, 101);

    let (decision, state) = case.plan();
    assert_eq!(restarted(&decision), [101]);
    assert_eq!(Vec::from_iter(state.updated), [100]);
    assert_ne!(state.soaking, Some(101));
}

#[test]
fn the_restart_of_another_node_answers_no_request_for_the_halted_one() {
    for is_on_pod in [true, false] {
        let mut case = halted_beside_a_failure();
        case.later(1);
        annotate_pod(&mut case, 100);
        if !is_on_pod {
            case.node(100).pod_request = None;
        }

        // The recorded halt adds its node to the batch, without a uid.
        let halted = productionkafka_api::RolloutPod {
            node: 100,
            uid: String::new(),
        };
        case.state.batch = Some(Batch {
            members: vec![halted],
            canary: true,
            since: case.now,
        });

        let (_, state) = case.plan();
        assert!(state.answered.is_empty(), "{state:?}");
    }
}

#[test]
fn a_repair_does_not_wait_for_a_broker_that_has_no_leader_to_catch_up_with() {
    let offline = Partition {
        isr: Vec::new(),
        elr: vec![102],
        leader: None,
        ..partition(0, &[100, 101, 102], 2)
    };
    let lagging = Partition {
        isr: vec![102],
        leader: Some(102),
        ..partition(0, &[100, 101, 102], 1)
    };

    for (shared, goes_on) in [(offline, true), (lagging, false)] {
        let mut case = Case::new();
        case.kafka().partitions = vec![shared.clone()];
        annotate_pod(&mut case, 100);
        annotate_pod(&mut case, 101);
        assert_eq!(case.restarted(), [100]);
        assert!(!matches!(case.plan().0, Decision::Restart(restart) if restart.nodes() == "101"));

        case.come_back(100);
        case.node(100).pod_request = None;
        case.kafka().partitions = vec![shared];
        assert_eq!(
            matches!(case.step(), Decision::Restart(restart) if restart.nodes() == "101"),
            goes_on
        );
    }
}
