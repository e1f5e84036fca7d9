//! Plays `e2e/inputs/kafka-rules.txt` on the simulated Kafka. The suite `incidents` plays it on the real one.

use super::partition::Election;
use super::{KafkaState, replication};
use productionkafka_kafka_client::TopicPartition;

fn id() -> TopicPartition {
    TopicPartition::new("rules", 0)
}

/// Returns whether Kafka accepts the step.
fn play(state: &mut KafkaState, running: &mut Vec<i32>, step: &str) -> bool {
    let (verb, argument) = step.split_once(' ').unwrap_or((step, ""));
    let numbers: Vec<i32> = argument.split(',').flat_map(str::parse).collect();
    let setting = |key: &str, value: &str| [(key.to_owned(), value.to_owned())].into();

    match verb {
        "create" => state.put_topic("rules", vec![numbers], setting("min.insync.replicas", "2")),
        "write" => replication::produce(state, "rules", numbers[0].into()),
        "freeze" => running.retain(|broker| *broker != numbers[0]),
        "thaw" => running.push(numbers[0]),
        "crash" | "wipe" => {
            let volume = if verb == "wipe" { "empty" } else { argument };
            state.replication.crashed.insert(numbers[0]);
            state.replication.register(numbers[0], vec![volume.to_owned()]);
            running.push(numbers[0]);
        }
        "cordon" => drop(
            state
                .broker_configs
                .insert(numbers[0], setting("cordoned.log.dirs", "*")),
        ),
        "uncordon" => state.broker_configs.clear(),
        "reassign" => return replication::reassign(state, &id(), &numbers).is_ok(),
        "cancel" => return replication::cancel(state, &id()).is_ok(),
        "elect" if argument == "unclean" => return replication::elect(state, &id(), Election::Unclean),
        "elect" => return replication::elect(state, &id(), Election::Preferred),
        _ => panic!("unknown step {step}"),
    }
    true
}

fn describe(state: &KafkaState, running: &[i32]) -> String {
    let mut partition = replication::describe(state, running).remove(0);
    partition.isr.sort_unstable();
    let (ongoing, _) = state.moving.get(&id()).cloned().unwrap_or_default();
    let records = match partition.leader {
        Some(leader) if partition.isr.len() == partition.replicas.len() => state
            .replication
            .records(leader, &id())
            .map(|records| i32::try_from(records).unwrap()),
        _ => None,
    };

    let fields = [
        ("leader", Vec::from_iter(partition.leader)),
        ("replicas", partition.replicas),
        ("isr", partition.isr),
        ("elr", partition.elr.unwrap()),
        ("last", Vec::from_iter(partition.last_leader)),
        ("adding", ongoing.adding),
        ("removing", ongoing.removing),
        ("records", Vec::from_iter(records)),
    ];
    let fields = fields.iter().filter(|(_, numbers)| !numbers.is_empty());
    fields
        .map(|(name, numbers)| format!("{name}={numbers:?}").replace(['[', ']', ' '], ""))
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn the_simulation_answers_as_kafka_does() {
    let table = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/e2e/inputs/kafka-rules.txt")).unwrap();
    let mut state = KafkaState::default();
    let mut running = vec![100, 101, 102];
    state.replication.keeps_leaders = true;
    for broker in &running {
        state.replication.register(*broker, vec![broker.to_string()]);
    }

    for (step, expected) in table.lines().filter_map(|line| line.split_once(" | ")) {
        if step.trim() == "count marks" {
            assert_eq!(state.replication.partitions[&id()].recovery_marks.to_string(), expected);
            continue;
        }

        let is_accepted = play(&mut state, &mut running, step.trim());
        for _ in 0..50 {
            replication::update(&mut state, &running);
            replication::copy(&mut state);
        }

        let answer = if is_accepted {
            describe(&state, &running)
        } else {
            "rejected".into()
        };
        assert_eq!(answer, expected, "{step}");
    }

    assert_eq!(
        state.unclean_elections(),
        4,
        "the operator also finds the one without a mark"
    );
    assert_eq!(
        Vec::from_iter(state.violations),
        ["erased records: broker 100 truncates rules-0 from 100 to 0"]
    );
}
