//! Until something was really created, an edit of the spec is all that it takes to correct it.

use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread};
use serde_json::{Value, json};

const CONTROLLERS: usize = 0;
const BROKERS: usize = 1;

/// The StorageClass `broken` exists, but creates no volumes.
fn add_broken_class(simulation: &Simulation) {
    simulation.put_like("storageclasses", "standard", "broken");
    simulation.api.state().broken_class = Some("broken".into());
    simulation.edit("storageclasses", "broken", |class| {
        class["provisioner"] = json!("simulated");
    });
}

fn edit_pools(simulation: &Simulation, change: impl FnOnce(&mut Value)) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        change(&mut cluster["spec"]["nodePools"]);
    });
}

fn set_class(pool: &mut Value, class: &str) {
    pool["storage"]["volumes"][0]["storageClassName"] = json!(class);
}

async fn run(simulation: &mut Simulation, ticks: usize) {
    for _ in 0..ticks {
        simulation.tick().await;
    }
}

/// A new cluster whose controllers are never scheduled.
async fn without_controllers() -> Simulation {
    let mut simulation = Simulation::new(None);
    add_broken_class(&simulation);
    simulation.create();
    edit_pools(&simulation, |pools| set_class(&mut pools[CONTROLLERS], "broken"));

    run(&mut simulation, 20).await;
    assert!(simulation.get("pods", "orders-controllers-2-0").is_some());
    assert_eq!(simulation.kafka.quorum().1, None);
    simulation
}

async fn assert_settles(simulation: &mut Simulation) {
    simulation.settle().await.unwrap();
    simulation.stay_quiet().await.unwrap();
    simulation.assert_no_violations();
}

fn voters(simulation: &Simulation) -> Vec<i32> {
    simulation.kafka.quorum().0.into_iter().map(|(id, _)| id).collect()
}

#[test]
fn pools_that_never_started_can_be_renamed() {
    on_one_thread(async {
        let mut simulation = without_controllers().await;

        let mut file = simulation.file();
        let pools = &mut file["spec"]["nodePools"];
        set_class(&mut pools[CONTROLLERS], "standard");
        pools[CONTROLLERS]["name"] = json!("quorum");
        pools[BROKERS]["name"] = json!("data");

        let plan = simulation.plan(file.clone()).await;
        assert!(
            plan.nodes.iter().map(|change| change.node).eq([0, 1, 2, 100, 101, 102]),
            "{plan:?}"
        );
        simulation.apply(&file);

        assert_settles(&mut simulation).await;
        assert_eq!(voters(&simulation), [200, 201, 202]);
        for former in ["orders-controllers-0", "orders-brokers-100"] {
            assert_eq!(simulation.get("statefulsets", former), None);
        }
    });
}

#[test]
fn brokers_can_take_the_place_of_controllers_that_never_started() {
    on_one_thread(async {
        let mut simulation = without_controllers().await;

        edit_pools(&simulation, |pools| {
            pools[BROKERS]["roles"] = json!(["Controller", "Broker"]);
            pools.as_array_mut().unwrap().remove(CONTROLLERS);
        });

        assert_settles(&mut simulation).await;
        assert_eq!(voters(&simulation), [100, 101, 102]);
    });
}

#[test]
fn a_volume_that_never_bound_can_be_removed_again() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        add_broken_class(&simulation);
        edit_pools(&simulation, |pools| {
            let volumes = pools[BROKERS]["storage"]["volumes"].as_array_mut().unwrap();
            volumes.push(json!({"size": "2Gi", "storageClassName": "broken"}));
        });
        assert!(simulation.until(|simulation| !simulation.taken().is_empty()).await);
        run(&mut simulation, 10).await;

        edit_pools(&simulation, |pools| {
            pools[BROKERS]["storage"]["volumes"].as_array_mut().unwrap().pop();
        });

        assert_settles(&mut simulation).await;
        assert_eq!(simulation.disruptions().len(), 1, "only the first broker has restarted");
    });
}

#[test]
fn a_pvc_that_kubernetes_has_rejected_can_get_another_class() {
    on_one_thread(async {
        let mut simulation = Simulation::new(None);
        add_broken_class(&simulation);
        let claim = |id: i32| format!("data-0-orders-controllers-{id}-0");
        for id in 0..3 {
            simulation.deny("persistentvolumeclaims", &claim(id), true);
        }
        simulation.create();
        edit_pools(&simulation, |pools| set_class(&mut pools[CONTROLLERS], "broken"));
        run(&mut simulation, 20).await;
        assert!(simulation.get("statefulsets", "orders-controllers-0").is_some());
        assert_eq!(simulation.get("persistentvolumeclaims", &claim(0)), None);

        edit_pools(&simulation, |pools| set_class(&mut pools[CONTROLLERS], "standard"));

        assert_settles(&mut simulation).await;
    });
}
