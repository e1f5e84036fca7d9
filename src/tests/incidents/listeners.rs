//! Listeners change while applications use them.

use super::*;
use crate::tests::histories::addresses::reaches_every_broker;
use crate::tests::simulation::secrets;

fn address(simulation: &Simulation) -> String {
    let secret = simulation.get("secrets", "payments-app-kafka-credentials").unwrap();
    secrets::texts(&secret)["bootstrap.servers"].clone()
}

/// Ticks, and checks each time that the address in the Secret and the `former` one work.
async fn connect(simulation: &mut Simulation, former: &str, count: usize) {
    for tick in 0..count {
        simulation.tick().await;
        for address in [former, &address(simulation)] {
            assert_eq!(
                reaches_every_broker(&simulation.api.state(), address),
                Ok(()),
                "{address} in tick {tick}"
            );
        }
    }
}

fn scram(name: &str, port: i32, exposure: &str) -> Value {
    json!({"name": name, "port": port, "authentication": {"type": "ScramSha512"}, "exposure": {"type": exposure}})
}

#[test]
fn the_former_address_of_a_listener_works_until_clients_have_had_the_new_one() {
    let mtls = |name: &str, port: i32| json!({"name": name, "port": port, "authentication": {"type": "Mtls"}});
    let changes = [
        (
            "Internal",
            json!([scram("scram", 9096, "Internal"), mtls("mtls", 9095)]),
            1,
        ),
        (
            "Internal",
            json!([scram("sasl", 9094, "Internal"), mtls("mtls", 9095)]),
            2,
        ),
        (
            "Internal",
            json!([scram("scram", 9094, "ClusterIP"), mtls("mtls", 9095)]),
            1,
        ),
        (
            "ClusterIP",
            json!([scram("scram", 9094, "Internal"), mtls("mtls", 9095)]),
            1,
        ),
        (
            "Internal",
            json!([scram("sasl", 9096, "Internal"), mtls("mtls", 9095), mtls("scram", 9094)]),
            2,
        ),
    ];

    for (exposure, listeners, restarts) in changes {
        on_one_thread(async {
            let mut simulation = Simulation::new(None);
            simulation.api.state().assigns_addresses = true;
            simulation.create();
            spec(&simulation, |spec| {
                spec["listeners"][0] = scram("scram", 9094, exposure);
            });
            simulation.settle().await.unwrap();
            let former = address(&simulation);

            spec(&simulation, |spec| {
                spec["maintenance"]["paused"] = json!(true);
                spec["listeners"] = listeners.clone();
            });
            connect(&mut simulation, &former, 20).await;
            assert_eq!(address(&simulation), former, "{listeners}: no broker has the new one");

            spec(&simulation, |spec| spec["maintenance"]["paused"] = json!(false));
            connect(&mut simulation, &former, 90).await;
            let new = address(&simulation);
            assert_ne!(new, former, "{listeners}: {}", told(&simulation));
            assert!(
                status(&simulation)["nextAction"].to_string().contains(&former),
                "{listeners}: {}",
                told(&simulation)
            );

            Simulation::pass_time(3_600);
            connect(&mut simulation, &new, 90).await;
            assert_eq!(status(&simulation)["nextAction"], "nothing to do", "{listeners}");
            assert_eq!(
                simulation.disruptions(),
                BROKERS.map(|pod| (pod.to_owned(), restarts)).into(),
                "{listeners}"
            );

            let ports = &simulation.get("services", "orders-scram-bootstrap").unwrap_or_default()["spec"]["ports"];
            assert!(ports[1].is_null(), "{listeners}: {ports}");
            simulation.assert_no_violations();
        });
    }
}

#[test]
fn the_former_address_stays_while_a_rejected_user_has_it() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let former = address(&simulation);

        simulation.edit("kafkausers", "payments-app", |user| {
            user["spec"]["authentication"]["passwordFrom"] = json!({"secretName": "missing"});
        });
        spec(&simulation, |spec| spec["listeners"][0]["port"] = json!(9096));
        connect(&mut simulation, &former, 90).await;
        Simulation::pass_time(DAY);
        connect(&mut simulation, &former, 20).await;

        assert!(
            status(&simulation)["nextAction"]
                .to_string()
                .contains("KafkaUser payments-app"),
            "{}",
            told(&simulation)
        );
    });
}
