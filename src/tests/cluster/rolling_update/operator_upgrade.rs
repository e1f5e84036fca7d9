//! A new version of the operator renders other defaults. That restarts no pod, and loses no restart that is needed.

use super::restart_steps::{BROKERS, CONTROLLERS, change_brokers_outside_the_window, once, ticks};
use crate::tests::cluster::tiered_storage;
use crate::tests::simulation::{CLUSTER, Fault, Simulation, on_one_thread};
use productionkafka_decisions::render::labels::{OPERATOR_VERSION, RENDERED_BY, TEMPLATE_HASH};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const GRACE: &str = "terminationGracePeriodSeconds";

/// The cluster as a version with another grace period, and therefore other hashes, would have left it.
fn left_by_former_version(simulation: &Simulation) -> Simulation {
    let mut text = simulation.store();
    for pod in [CONTROLLERS, BROKERS].concat() {
        let pod = simulation.get("pods", pod).unwrap();
        let hash = pod["metadata"]["annotations"][TEMPLATE_HASH].as_str().unwrap();
        text = text.replace(hash, &hash.chars().rev().collect::<String>());
    }

    let version = |version: &str| format!("\"{RENDERED_BY}\": \"{version}\"");
    let grace = |seconds: u32| format!("\"{GRACE}\": {seconds}");
    assert!(text.contains(&version(OPERATOR_VERSION)) && text.contains(&grace(600)));
    let text = text.replace(&version(OPERATOR_VERSION), &version("0.0.1"));
    Simulation::open(&text.replace(&grace(600), &grace(300)))
}

fn last_release() -> Simulation {
    Simulation::open(include_str!("../../released/clusters/0.6.0.json"))
}

fn edit(simulation: &Simulation, spec: &Value) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
        json_patch::merge(&mut resource["spec"], spec);
    });
}

fn edit_brokers(simulation: &Simulation) {
    let config = json!({"group.initial.rebalance.delay.ms": "4000"});
    edit(simulation, &json!({"tuning": {"config": config}}));
}

fn lose_observed_state(simulation: &mut Simulation) {
    simulation.kill();
    simulation.edit("configmaps", "orders-identity", |map| {
        map["data"].as_object_mut().unwrap().remove("observed.json").unwrap();
    });
}

async fn restarted(simulation: &mut Simulation) -> BTreeMap<String, usize> {
    simulation.settle().await.unwrap();
    simulation.assert_no_violations();
    simulation.disruptions()
}

#[test]
fn a_changed_default_restarts_nothing_and_comes_with_the_next_pod() {
    on_one_thread(async {
        let mut simulation = left_by_former_version(&Simulation::ready().await);
        let grace = |simulation: &Simulation| simulation.get("pods", BROKERS[0]).unwrap()["spec"][GRACE].clone();

        assert_eq!(restarted(&mut simulation).await, once(&[]));
        simulation.stay_quiet().await.unwrap();
        assert_eq!(grace(&simulation), 300);

        simulation.delete("pods", BROKERS[0]);
        assert_eq!(restarted(&mut simulation).await, once(&[]));
        assert_eq!(grace(&simulation), 600);
    });
}

#[test]
fn the_plan_before_an_upgrade_has_no_restart() {
    on_one_thread(async {
        let simulation = last_release();
        let mut file = simulation.file();
        file["spec"]["upgrade"]["soak"] = json!("7s");

        for file in [simulation.file(), file] {
            let plan = simulation.plan(file).await;
            assert!(plan.restarts.is_empty() && plan.left.is_empty());
        }
    });
}

#[test]
fn an_edit_just_before_or_after_the_upgrade_restarts_only_the_nodes_that_it_concerns() {
    for ticks_before_edit in [0, 2] {
        on_one_thread(async {
            let mut simulation = last_release();
            ticks(&mut simulation, ticks_before_edit).await;

            edit_brokers(&simulation);

            assert_eq!(restarted(&mut simulation).await, once(&BROKERS), "{ticks_before_edit}");
        });
    }
}

#[test]
fn a_restart_that_waits_for_its_window_survives_the_upgrade() {
    on_one_thread(async {
        let mut before = Simulation::ready().await;
        change_brokers_outside_the_window(&before);
        ticks(&mut before, 10).await;

        let mut simulation = left_by_former_version(&before);
        ticks(&mut simulation, 10).await;
        assert_eq!(simulation.disruptions(), once(&[]));

        edit(&simulation, &json!({"maintenance": {"windows": null}}));
        assert_eq!(restarted(&mut simulation).await, once(&BROKERS));
    });
}

#[test]
fn a_secret_that_changes_during_the_upgrade_restarts_the_nodes_that_read_it() {
    on_one_thread(async {
        let mut before = Simulation::ready().await;
        tiered_storage::put_key(&before, "first");
        edit(&before, &json!({"tieredStorage": tiered_storage::spec()}));
        before.settle().await.unwrap();

        let mut simulation = left_by_former_version(&before);
        tiered_storage::put_key(&simulation, "second");

        assert_eq!(restarted(&mut simulation).await, once(&BROKERS));
    });
}

#[test]
fn a_lost_observed_state_neither_causes_nor_loses_a_restart() {
    on_one_thread(async {
        let mut simulation = last_release();
        simulation.settle().await.unwrap();

        lose_observed_state(&mut simulation);
        assert_eq!(restarted(&mut simulation).await, once(&[]));

        lose_observed_state(&mut simulation);
        edit_brokers(&simulation);
        assert_eq!(restarted(&mut simulation).await, once(&BROKERS));
    });
}

#[test]
fn an_operator_that_is_killed_during_its_first_writes_restarts_nothing() {
    for write in 1..=8 {
        on_one_thread(async {
            let mut simulation = last_release();
            simulation.arm_fault((write, Fault::KillUnanswered));

            assert_eq!(restarted(&mut simulation).await, once(&[]), "{write}");
        });
    }
}
