//! `protectDisks`.

use super::{BROKERS, denied_topics, edit, fill, readings, status};
use crate::planner::cluster::disk_protection::denial;
use crate::tests::simulation::{Fault, Simulation, on_one_thread};
use serde_json::json;
use std::collections::BTreeMap;

async fn protected() -> Simulation {
    let mut simulation = Simulation::new(None);
    simulation.create();
    edit(&simulation, &json!({"capacity": {"protectDisks": true}}));
    simulation.settle().await.unwrap();
    simulation
}

/// A sudden jump counts as a high rate. So the operator gets to see the new level only.
async fn find_filled(simulation: &mut Simulation, brokers: &[i32], percent: i64) {
    fill(simulation, brokers, percent);
    simulation.kill();
    readings(simulation, 1).await;
}

#[test]
fn writes_are_denied_only_while_full_volumes_would_cause_an_outage() {
    on_one_thread(async {
        let mut simulation = protected().await;
        edit(&simulation, &json!({"security": {"authorization": {"prune": true}}}));
        simulation
            .kafka
            .state()
            .put_topic("scratch", vec![vec![100]], BTreeMap::new());
        simulation
            .kafka
            .state()
            .put_topic("elsewhere", vec![vec![102]], BTreeMap::new());

        find_filled(&mut simulation, &BROKERS, 96).await;
        find_filled(&mut simulation, &[100], 99).await;
        assert_eq!(status(&simulation)["capacity"]["writes"], "Open", "one broker may fail");

        find_filled(&mut simulation, &[101], 97).await;
        readings(&mut simulation, 2).await;
        let writes = simulation.writes();
        readings(&mut simulation, 2).await;
        assert_eq!(simulation.writes(), writes, "prune leaves the ACLs alone");
        assert_eq!(denied_topics(&simulation), ["payments", "scratch"]);
        assert_eq!(simulation.gauge("writes_denied"), "1");

        let next = status(&simulation)["nextAction"].to_string();
        assert!(
            next.contains("data-0 of broker 101") && next.contains("largest topics are payments"),
            "{next}"
        );

        find_filled(&mut simulation, &BROKERS, 90).await;
        assert_eq!(status(&simulation)["capacity"]["writes"], "Denied");

        find_filled(&mut simulation, &BROKERS, 89).await;
        assert_eq!(status(&simulation)["capacity"]["writes"], "Open");
        assert!(denied_topics(&simulation).is_empty());
        simulation.assert_no_violations();
    });
}

#[test]
fn without_the_field_nothing_is_denied_and_removing_it_ends_a_denial() {
    on_one_thread(async {
        let mut simulation = protected().await;
        find_filled(&mut simulation, &BROKERS, 99).await;
        assert_eq!(denied_topics(&simulation), ["payments"]);

        edit(&simulation, &json!({"capacity": {"protectDisks": false}}));
        readings(&mut simulation, 2).await;
        assert!(denied_topics(&simulation).is_empty() && status(&simulation)["capacity"]["writes"].is_null());
    });
}

#[test]
fn volumes_that_fill_fast_are_protected_earlier_and_stay_so_until_there_is_more_room() {
    on_one_thread(async {
        let mut simulation = protected().await;
        fill(&simulation, &BROKERS, 70);
        readings(&mut simulation, 1).await;

        let mut percent = 70;
        while denied_topics(&simulation).is_empty() {
            percent += 1;
            assert!(percent < 90);
            fill(&simulation, &BROKERS, percent);
            simulation.tick().await;
            simulation.tick().await;
        }
        assert!(percent >= 85);

        readings(&mut simulation, 3).await;
        assert_eq!(
            denied_topics(&simulation),
            ["payments"],
            "nothing fills, but only because of the ACL"
        );

        fill(&simulation, &BROKERS, 79);
        readings(&mut simulation, 1).await;
        assert!(denied_topics(&simulation).is_empty());
    });
}

#[test]
fn a_denial_stays_while_the_full_brokers_do_not_answer() {
    on_one_thread(async {
        let mut simulation = protected().await;
        find_filled(&mut simulation, &[100, 101], 99).await;

        simulation.kafka.state().dead = [100, 101].into();
        simulation.end_process("orders-brokers-100-0");
        simulation.end_process("orders-brokers-101-0");
        simulation.kill();
        readings(&mut simulation, 2).await;
        assert_eq!(denied_topics(&simulation), ["payments"]);
    });
}

#[test]
fn an_equal_acl_of_somebody_else_stays() {
    on_one_thread(async {
        let mut simulation = protected().await;
        edit(&simulation, &json!({"security": {"authorization": {"prune": false}}}));
        readings(&mut simulation, 1).await;
        simulation
            .kafka
            .state()
            .put_topic("frozen", vec![BROKERS.into()], BTreeMap::new());
        simulation.kafka.state().acls.insert(denial("frozen"));

        find_filled(&mut simulation, &BROKERS, 99).await;
        assert_eq!(denied_topics(&simulation), ["frozen", "payments"]);
        find_filled(&mut simulation, &BROKERS, 50).await;
        assert_eq!(denied_topics(&simulation), ["frozen"]);
    });
}

#[test]
fn no_acl_is_left_wherever_the_operator_is_killed() {
    for fault in [Fault::KillAfter, Fault::KillUnanswered] {
        for write in 1..=3 {
            on_one_thread(async {
                let mut simulation = protected().await;
                for (percent, denied) in [(99, 1), (50, 0)] {
                    simulation.arm_fault((simulation.writes() + write, fault));
                    find_filled(&mut simulation, &BROKERS, percent).await;
                    assert_eq!(denied_topics(&simulation).len(), denied, "{fault:?} at write {write}");
                }
                assert_eq!(simulation.deaths, 2);
            });
        }
    }
}

fn has_event(simulation: &Simulation, reason: &str) -> bool {
    format!("{:?}", simulation.api.state().events).contains(reason)
}

#[test]
fn the_topics_of_workers_and_backups_stay_open_however_many_topics_are_denied() {
    on_one_thread(async {
        let mut simulation = protected().await;
        let spared = ["__connect-pipes.status", "__productionkafka-backup-x"].map(str::to_owned);
        for name in (0..501).map(|index| format!("topic-{index}")).chain(spared) {
            simulation
                .kafka
                .state()
                .put_topic(&name, vec![BROKERS.into()], BTreeMap::new());
        }

        find_filled(&mut simulation, &BROKERS, 99).await;
        let denied = denied_topics(&simulation);
        assert_eq!(denied.len(), 502);
        assert!(!denied.iter().any(|topic| topic.starts_with(['_', '*'])));
    });
}

#[test]
fn a_broker_that_is_away_causes_a_denial_only_if_the_full_volume_may_not_last() {
    on_one_thread(async {
        let mut simulation = protected().await;
        find_filled(&mut simulation, &[100], 97).await;
        simulation.kafka.state().dead = [101].into();
        simulation.end_process("orders-brokers-101-0");
        readings(&mut simulation, 2).await;
        assert!(!has_event(&simulation, "WritesDenied"));

        fill(&simulation, &[100], 99);
        readings(&mut simulation, 1).await;
        assert_eq!(denied_topics(&simulation), ["payments"]);
    });
}

#[test]
fn the_end_of_a_denial_has_its_event_also_while_a_restart_is_due() {
    on_one_thread(async {
        let mut simulation = protected().await;
        find_filled(&mut simulation, &BROKERS, 99).await;

        edit(&simulation, &json!({"capacity": {"protectDisks": false}}));
        super::edit_brokers(&simulation, &json!({"resources": {"limits": {"memory": "3Gi"}}}));
        readings(&mut simulation, 1).await;
        assert!(!simulation.disruptions().is_empty());
        assert!(has_event(&simulation, "WritesAllowed"));
    });
}
