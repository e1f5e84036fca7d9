//! Decisions of the planner, one situation per test.

use super::*;

fn planned(input: &PlannerInput, goal: &Goal) -> Plan {
    plan(input, goal, Rules::default()).unwrap()
}

fn refused(input: &PlannerInput, goal: &Goal) -> Vec<Infeasible> {
    plan(input, goal, Rules::default()).unwrap_err()
}

fn changes(plan: &Plan) -> Vec<(i32, Vec<i32>)> {
    plan.moves
        .iter()
        .map(|next| (next.id.partition, next.to.clone()))
        .collect()
}

#[test]
fn a_drained_replica_is_replaced_in_its_place_and_rack() {
    // Brokers by rack: r0: 0, 3; r1: 1, 4; r2: 2, 5.
    let input = input(
        brokers(0..6, 3),
        vec![partition("t", 0, &[0, 4, 2], 10), partition("t", 1, &[5, 3, 1], 10)],
    );
    assert_eq!(changes(&planned(&input, &drain(&[4]))), [(0, vec![0, 1, 2])]);
}

#[test]
fn without_replicas_to_drain_the_plan_is_empty() {
    let input = input(brokers(0..3, 0), vec![partition("t", 0, &[0, 1], 10)]);
    assert!(planned(&input, &drain(&[2])).is_empty());
    assert!(planned(&input, &drain(&[77])).is_empty());
}

#[test]
fn a_broker_that_kafka_does_not_know_is_drained_too() {
    let input = input(brokers(0..3, 3), vec![partition("t", 0, &[77, 1, 0], 10)]);
    let mut to = planned(&input, &drain(&[77])).moves[0].to.clone();
    to.sort_unstable();
    assert_eq!(to, [0, 1, 2]);
}

#[test]
fn only_serving_brokers_get_replicas() {
    for state in [BrokerState::Draining, BrokerState::Cordoned, BrokerState::Down] {
        let mut input = input(brokers(0..4, 0), vec![partition("t", 0, &[0, 1], 10)]);
        input.brokers[2].state = state;
        assert_eq!(changes(&planned(&input, &drain(&[1]))), [(0, vec![0, 3])]);

        input.brokers[3].state = state;
        let finding = Infeasible::TooFewBrokers {
            topic: "t".to_owned(),
            replicas: 2,
            brokers: 1,
        };
        assert_eq!(refused(&input, &drain(&[1])), [finding]);
    }
}

#[test]
fn a_topic_that_cannot_be_placed_blocks_the_whole_drain() {
    let partitions = vec![partition("small", 0, &[2], 1), partition("wide", 0, &[0, 1, 2], 1)];
    let findings = refused(&input(brokers(0..3, 0), partitions), &drain(&[2]));
    assert_eq!(findings.len(), 1);
    assert_eq!(
        findings[0].to_string(),
        "topic wide needs 3 replicas, but only 2 brokers may hold one"
    );
}

#[test]
fn the_last_broker_of_a_rack_is_drained_only_if_fewer_racks_are_allowed() {
    // Brokers by rack: r0: 0, 3; r1: 1, 4; r2: 2.
    let input = input(brokers(0..5, 3), vec![partition("t", 0, &[0, 1, 2], 10)]);
    let finding = Infeasible::TooFewRacks {
        topic: "t".to_owned(),
        replicas: 3,
        racks: 2,
    };
    assert_eq!(refused(&input, &drain(&[2])), [finding]);

    let rules = Rules {
        allow_fewer_racks: true,
        ..Rules::default()
    };
    assert_eq!(
        changes(&plan(&input, &drain(&[2]), rules).unwrap()),
        [(0, vec![0, 1, 3])]
    );
}

#[test]
fn full_brokers_do_not_cause_more_replicas_in_one_rack() {
    // Brokers by rack: r0: 0, 2; r1: 1, 3.
    let mut input = input(brokers(0..4, 2), vec![partition("t", 0, &[0, 1], 10)]);
    input.brokers[3].capacity_bytes = Some(9);
    let finding = Infeasible::NoRoom {
        topic: "t".to_owned(),
        bytes: 10,
    };
    assert_eq!(refused(&input, &drain(&[1])), std::slice::from_ref(&finding));

    let factor = super::factor("t", 2);
    input.partitions[0] = partition("t", 0, &[0], 10);
    input.brokers[1].capacity_bytes = Some(9);
    assert_eq!(refused(&input, &factor), [finding]);

    input.brokers[3].capacity_bytes = Some(10);
    assert_eq!(changes(&planned(&input, &factor)), [(0, vec![0, 3])]);
}

#[test]
fn a_partition_with_nothing_to_copy_from_does_not_move() {
    let mut input = input(
        brokers(0..3, 0),
        vec![partition("t", 0, &[0, 1], 10), partition("t", 1, &[0, 1], 10)],
    );
    input.brokers[0].state = BrokerState::Down;
    input.partitions[0].isr = vec![0];

    for goal in [drain(&[0]), super::factor("t", 1)] {
        let plan = planned(&input, &goal);
        assert_eq!(plan.held, [id("t", 0)]);
        assert_eq!(plan.moves.len(), 1);
        assert!(!plan.is_empty());
    }
}

#[test]
fn a_drained_preferred_leader_moves_to_the_broker_with_the_fewest() {
    let partitions = vec![
        partition("t", 0, &[0, 1], 10),
        partition("t", 1, &[1, 0], 10),
        partition("t", 2, &[2, 1], 10),
        partition("t", 3, &[2, 0], 10),
    ];
    let plan = planned(&input(brokers(0..4, 0), partitions), &drain(&[1]));
    // Broker 3 gets all replicas. Of brokers 0 and 3, only 3 is no preferred leader yet.
    assert_eq!(changes(&plan), [(0, vec![0, 3]), (1, vec![3, 0]), (2, vec![2, 3])]);
}

#[test]
fn a_replication_factor_is_raised_across_racks_and_lowered_without_data_loss() {
    let factor = |replicas| super::factor("t", replicas);
    // Brokers by rack: r0: 0, 3; r1: 1; r2: 2.
    let mut input = input(
        brokers(0..4, 3),
        vec![partition("t", 0, &[0], 10), partition("other", 0, &[0], 10)],
    );

    let plan = planned(&input, &factor(3));
    assert_eq!((plan.moves.len(), plan.work()), (1, Work { replicas: 2, bytes: 20 }));
    assert_eq!(racks_of(&input, &plan.moves[0].to).len(), 3);
    assert_eq!(plan.moves[0].to[0], 0);

    let too_many = Infeasible::TooFewBrokers {
        topic: "t".to_owned(),
        replicas: 5,
        brokers: 4,
    };
    assert_eq!(refused(&input, &factor(5)), [too_many]);
    assert!(matches!(
        refused(&input, &factor(0))[..],
        [Infeasible::NoReplicas { .. }]
    ));

    input.partitions[0] = partition("t", 0, &[0, 3, 1, 2], 10);
    input.partitions[0].isr = vec![0, 1, 3];
    let steps = [(3, vec![0, 3, 1]), (2, vec![0, 1]), (1, vec![0])];
    for (replicas, expected) in steps {
        assert_eq!(changes(&planned(&input, &factor(replicas))), [(0, expected)]);
    }

    input.partitions[0].isr = vec![2];
    assert_eq!(changes(&planned(&input, &factor(1))), [(0, vec![2])]);

    let unknown = super::factor("nobody", 1);
    assert!(matches!(
        refused(&input, &unknown)[..],
        [Infeasible::UnknownTopic { .. }]
    ));
}

#[test]
fn an_ongoing_move_counts_as_done() {
    let mut input = input(brokers(0..3, 0), vec![partition("t", 0, &[0, 1], 10)]);
    let first = planned(&input, &drain(&[1]));
    order(&mut input, &first.moves[0]);
    assert!(planned(&input, &drain(&[1])).is_empty());
    assert_eq!(under_way(&input), Work { replicas: 1, bytes: 10 });
}

#[test]
fn an_ongoing_move_to_a_drained_broker_gets_no_second_target() {
    let mut input = input(brokers(0..4, 0), vec![partition("t", 0, &[0, 1], 10)]);
    let first = planned(&input, &drain(&[1]));
    order(&mut input, &first.moves[0]);
    assert_eq!(input.target(&input.partitions[0]), [0, 2]);

    let plan = planned(&input, &drain(&[1, 2]));
    assert_eq!(changes(&plan), [(0, vec![0, 3])]);
    let limits = Limits {
        partitions: 1,
        bytes: 10,
    };
    assert_eq!(next_batch(&plan, &input, limits), Vec::<&Move>::new());

    // The planner waits for a copy that is wanted, although another replica of the partition must move, too.
    let plan = planned(&input, &drain(&[1, 0]));
    assert_eq!(plan.moves.len(), 1);
    let mut target = plan.moves[0].to.clone();
    target.sort_unstable();
    assert_eq!(target, [2, 3]);
    assert_eq!(next_batch(&plan, &input, limits), Vec::<&Move>::new());
}

#[test]
fn a_batch_respects_the_limits_and_ongoing_moves() {
    let partitions = (0..6).map(|number| partition("t", number, &[0], 10)).collect();
    let mut input = input(brokers(0..2, 0), partitions);
    let plan = planned(&input, &drain(&[0]));
    let batch = |input: &PlannerInput, partitions, bytes| next_batch(&plan, input, Limits { partitions, bytes }).len();
    assert_eq!(batch(&input, 4, 1000), 4);
    assert_eq!(batch(&input, 4, 25), 2);
    assert_eq!(batch(&input, 4, 5), 1, "a large one goes alone");
    assert_eq!(batch(&input, 0, 0), 1);

    order(&mut input, &plan.moves[5].clone());
    assert_eq!(batch(&input, 4, 1000), 3);
    assert_eq!(batch(&input, 4, 25), 1);
    assert_eq!(batch(&input, 4, 5), 0, "a large one waits for others");
    assert_eq!(batch(&input, 100, 1000), 5, "what moves isn't ordered again");
}

#[test]
fn new_brokers_get_exactly_their_share() {
    let partitions = (0..30)
        .map(|number| partition("t", number, &[number % 3], 10))
        .collect();
    let plan = planned(&input(brokers(0..5, 0), partitions), &Goal::Spread);
    assert_eq!(plan.work().replicas, 12);
    assert!(plan.moves.iter().all(|next| next.to[0] >= 3));
}

#[test]
fn preferred_leaders_are_balanced_without_moving_data() {
    let partitions = (0..9).map(|number| partition("t", number, &[0, 1, 2], 10)).collect();
    let mut input = input(brokers(0..3, 0), partitions);
    input.partitions[0].isr = vec![0];

    let plan = planned(&input, &Goal::Spread);
    assert_eq!(plan.work(), Work::default());
    assert!(
        plan.moves.iter().all(|next| next.id.partition != 0),
        "only who is in sync may lead"
    );

    for next in &plan.moves {
        order(&mut input, next);
    }
    let leads = |id: i32| {
        input
            .partitions
            .iter()
            .filter(|partition| partition.replicas[0] == id)
            .count()
    };
    assert_eq!([leads(0), leads(1), leads(2)], [3, 3, 3]);
}

#[test]
fn spreading_ignores_partitions_that_cannot_be_copied() {
    let partitions = (0..6).map(|number| partition("t", number, &[0, 1], 10)).collect();
    let mut input = input(brokers(0..4, 0), partitions);
    for partition in &mut input.partitions {
        partition.isr = vec![77];
    }
    assert!(planned(&input, &Goal::Spread).is_empty(), "nothing is in sync anywhere");

    input.partitions[3].isr = vec![0, 1];
    let plan = planned(&input, &Goal::Spread);
    assert!(
        plan.held.is_empty() && plan.moves.iter().all(|next| next.id.partition == 3),
        "{plan:?}"
    );
}

#[test]
fn spreading_keeps_replicas_in_different_racks() {
    // Brokers by rack: r0: 0, 2; r1: 1. Broker 2 is empty and may only get replicas from broker 0.
    let partitions = (0..6).map(|number| partition("t", number, &[0, 1], 10)).collect();
    let input = input(brokers(0..3, 2), partitions);
    let plan = planned(&input, &Goal::Spread);
    assert_eq!(plan.work().replicas, 3);
    assert!(plan.moves.iter().all(|next| next.to.contains(&1)), "{plan:?}");
}
