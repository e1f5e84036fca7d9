//! A simulated update has the same order as the real one, and reports where and why the planner would wait.

use super::*;

fn simulated(case: &Case) -> SimulatedUpdate {
    simulate(&PlannerInput {
        now: case.now,
        pods_at: case.now,
        kafka: case.kafka.as_ref(),
        nodes: &case.nodes,
        policy: &case.policy,
        state: &case.state,
    })
}

fn order(update: &SimulatedUpdate) -> Vec<Vec<i32>> {
    let ids = |restart: &Restart| restart.pods.iter().map(|chosen| chosen.node).collect();
    update.steps.iter().map(ids).collect()
}

fn holds(update: &SimulatedUpdate) -> Vec<(usize, String)> {
    let held = update.holds.iter();
    held.map(|held| (held.after, held.decision.to_string())).collect()
}

fn all_due() -> Case {
    let mut case = Case::new();
    case.want(&[0, 1, 2, 100, 101, 102], "2");
    case
}

const WHOLE: [[i32; 1]; 6] = [[1], [2], [0], [100], [101], [102]];

#[test]
fn a_healthy_cluster_restarts_in_the_order_of_the_planner() {
    let update = simulated(&all_due());
    assert_eq!(order(&update), WHOLE);
    assert_eq!(holds(&update), []);
    assert_eq!(update.left, []);

    let why: Vec<RestartReason> = update.steps[0].pods[0].why.clone();
    assert_eq!(why, [RestartReason::ConfigChanged]);
    let as_wanted = |node: &Node| node.pod.as_ref().is_some_and(|pod| pod.runs == node.wants);
    assert!(update.nodes.iter().all(as_wanted));
}

#[test]
fn without_due_pods_the_simulation_is_empty() {
    let update = simulated(&Case::new());
    assert!(update.steps.is_empty() && update.holds.is_empty() && update.left.is_empty());
}

#[test]
fn brokers_of_one_rack_restart_together_after_the_canary() {
    let mut case = Case::of(&[0, 1, 2], &[100, 101, 102, 103, 104, 105]);
    case.policy.max_unavailable = 2;
    case.kafka().partitions.clear();
    case.want(&[100, 101, 102, 103, 104, 105], "2");

    let order = order(&simulated(&case));
    assert_eq!(order[0], [100], "the first one alone");
    assert_eq!(order.concat().len(), 6);
    assert!(order.contains(&vec![101, 104]), "{order:?}");
}

#[test]
fn every_wait_is_reported_at_its_step_and_the_order_is_complete() {
    let mut case = all_due();
    case.out_of_sync(101);
    case.policy.window = WindowState::Closed { opens: None };

    let update = simulated(&case);
    assert_eq!(update.steps.len(), 6);
    let waits = holds(&update);
    assert!(waits[0].1.contains("waits for a maintenance window"), "{waits:?}");
    assert!(
        waits[1].1.contains("broker 101 isn't in sync yet: orders-7"),
        "{waits:?}"
    );
    assert_eq!((waits[0].0, waits[1].0, waits.len()), (0, 1, 2), "{waits:?}");
    assert_eq!(order(&update)[0], [101], "what lags goes first, as in the roll itself");
}

#[test]
fn a_wait_that_no_restart_follows_is_not_reported() {
    let mut case = Case::new();
    case.want(&[101], "2");
    case.out_of_sync(101);

    let update = simulated(&case);

    assert_eq!(order(&update), [[101]]);
    assert_eq!(holds(&update), []);
}

#[test]
fn a_pause_is_reported_once_with_what_it_blocks() {
    let mut case = all_due();
    case.policy.paused = true;

    let update = simulated(&case);
    assert_eq!(order(&update), WHOLE);
    let waits = holds(&update);
    assert_eq!(waits.len(), 1, "{waits:?}");
    assert!(
        waits[0]
            .1
            .contains("paused by spec.maintenance.paused; would restart node 1")
    );

    case.policy.window = WindowState::Closed { opens: None };
    let waits = holds(&simulated(&case));
    assert_eq!(waits.len(), 1, "the window is in what the pause says: {waits:?}");
    assert!(waits[0].1.contains("waits for a maintenance window"), "{waits:?}");
}

#[test]
fn partitions_without_a_spare_replica_block_their_brokers() {
    let mut case = Case::new();
    case.kafka().partitions = vec![partition(3, &[101], 1)];
    case.want(&[100, 101, 102], "2");

    let update = simulated(&case);
    assert_eq!(order(&update), [[100], [102], [101]]);
    let waits = holds(&update);
    assert!(waits[0].1.contains("no spare replica: orders-3"), "{waits:?}");
    assert_eq!(waits[0].0, 2);
}

#[test]
fn pods_that_stay_blocked_are_listed() {
    let mut case = Case::of(&[0, 1], &[100, 101, 102]);
    case.want(&[0], "2");
    let update = simulated(&case);
    assert_eq!(update.steps, []);
    assert_eq!(update.left.iter().map(|chosen| chosen.node).collect::<Vec<_>>(), [0]);
    assert!(holds(&update)[0].1.contains("majority 2"));
}

#[test]
fn a_failed_pod_is_repaired_first_and_blocks_no_other() {
    let mut case = all_due();
    case.pod(102).phase = Phase::Failing {
        why: "invalid config".into(),
    };
    case.kafka().brokers.insert(102, Broker { fenced: true });
    case.out_of_sync(102);

    let update = simulated(&case);
    assert_eq!(order(&update), [[102], [1], [2], [0], [100], [101]]);
    assert_eq!(holds(&update), []);
}

#[test]
fn if_kafka_is_unreachable_the_simulation_assumes_a_healthy_cluster() {
    let mut case = all_due();
    case.kafka = Some(unseen(&case.nodes, Some(0), case.now));
    assert_eq!(order(&simulated(&case)), WHOLE);

    case.kafka = None;
    let update = simulated(&case);
    assert!(holds(&update)[0].1.contains("Kafka can't be reached"));
    assert_eq!(update.steps.len(), 6);
}

/// Whatever is wrong, the simulation ends, and no pod restarts twice.
#[test]
fn the_simulation_always_ends_and_restarts_no_pod_twice() {
    for broken in 0..6 {
        let mut case = all_due();
        match broken {
            0 => case.node(101).pod = None,
            1 => case.pod(0).phase = Phase::Terminating { since: case.now },
            2 => case.node(100).refused = Some("denied".into()),
            3 => case.node(102).restart_asked = Some(second(-1)),
            4 => case.kafka().quorum.leader = None,
            _ => case.kafka().complete = false,
        }

        let update = simulated(&case);
        let mut gone = order(&update).concat();
        let count = gone.len();
        gone.sort_unstable();
        gone.dedup();
        assert_eq!(gone.len(), count, "{broken}: a pod goes twice");
        assert!(count + update.left.len() >= 5, "{broken}: {:?}", holds(&update));
    }
}
