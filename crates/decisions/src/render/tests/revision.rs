//! The revision must change with everything that only a restart can change, and with nothing else. Otherwise a change
//! would never take effect, or a pod would restart without need.

use super::*;
use crate::model::{ClientAuth, ClientListener, VolumeClaim};
use productionkafka_api::{Audit, LogLevel, Quantity, TlsVersion};
use std::collections::BTreeMap;

type Edit = (&'static str, fn(&mut World));

/// Changes that need a restart of broker 100.
const RESTARTS: [Edit; 26] = [
    ("image", |world| {
        world.cluster.image = "docker.io/apache/kafka:4.4.0".into();
    }),
    ("broker key", |world| {
        world.cluster.config.insert("queued.max.requests".into(), "9".into());
    }),
    ("JVM option", |world| {
        world.cluster.jvm_options.push("-XX:+UseSerialGC".into());
    }),
    ("JVM option of the pool", |world| {
        world.cluster.pools[1].jvm_options.push("-XX:+UseZGC".into());
    }),
    ("JMX exporter", |world| world.cluster.jmx_exporter = false),
    ("replication factor", |world| world.cluster.replication_factor = 2),
    ("min in-sync replicas", |world| world.cluster.min_in_sync_replicas = 1),
    ("topology key", |world| world.cluster.topology_key = Some("rack".into())),
    ("no topology key", |world| world.cluster.topology_key = None),
    ("rack of the node", |world| {
        world.state.racks.insert(100, "z".into());
    }),
    ("TLS version", |world| {
        world.cluster.security.minimum_tls = TlsVersion::V12;
    }),
    ("super user", |world| {
        world.cluster.security.super_users.push("User:root".into());
    }),
    ("audit", |world| world.cluster.security.audit = Audit::All),
    ("listener port", |world| world.cluster.listeners[0].port = 9200),
    ("listener name", |world| {
        world.cluster.listeners[0].name = "other".into();
    }),
    ("listener authentication", |world| {
        world.cluster.listeners[0].authentication = ClientAuth::Mtls;
    }),
    ("another listener", |world| {
        world.cluster.listeners.push(ClientListener {
            name: "more".into(),
            port: 9300,
            authentication: ClientAuth::Mtls,
            exposure: productionkafka_api::Exposure::default(),
            certificate: None,
            allowed_peers: Vec::new(),
            transition: crate::model::ListenerTransition::default(),
        });
    }),
    ("heap", |world| world.cluster.pools[1].heap_mib += 1),
    ("memory", |world| {
        let resources = &mut world.cluster.pools[1].resources;
        resources.limits.insert("memory".into(), Quantity("1Gi".into()));
    }),
    ("one more disk", |world| {
        world.cluster.pools[1].volumes.push(VolumeClaim {
            size: "1Gi".into(),
            ..VolumeClaim::default()
        });
        let volumes = &world.cluster.pools[1].volumes;
        world.state.disks.get_mut(&100).unwrap().extend(volumes);
    }),
    ("another disk in the place of one", |world| {
        world.cluster.pools[1].volumes[0].storage_class = Some("fast".into());
        let disks = world.state.disks.remove(&100).unwrap();
        world
            .state
            .disks
            .insert(100, disks.replaced(&world.cluster.pools[1].volumes));
    }),
    ("label", |world| {
        world.cluster.pools[1].template.labels.insert("a".into(), "b".into());
    }),
    ("annotation", |world| {
        world.cluster.pools[1]
            .template
            .annotations
            .insert("a".into(), "b".into());
    }),
    ("node selector", |world| {
        world.cluster.pools[1]
            .template
            .node_selector
            .insert("a".into(), "b".into());
    }),
    ("tolerations, affinity", |world| {
        world.cluster.pools[1].template = combined_cluster().pools[0].template.clone();
    }),
    ("priority class", |world| {
        world.cluster.pools[1].template.priority_class_name = Some("high".into());
    }),
];

/// Changes that must not restart any pod.
const NO_RESTART: [Edit; 17] = [
    ("dynamic broker key", |world| {
        world.cluster.config.insert("num.io.threads".into(), "9".into());
    }),
    ("operator image", |world| world.operator_image = "operator:2".into()),
    ("voters withheld", |world| {
        world.withhold_voters.insert(0);
    }),
    ("quorum stands", |world| world.state.bootstrapped = true),
    ("certificate renewed", |world| {
        world.certificates.insert(100, "other".into());
        world.certificates.insert(0, "other".into());
    }),
    ("certificate not known", |world| world.certificates.clear()),
    ("volume seen", |world| {
        world.state.volumes.insert(0, "uid".into());
    }),
    ("order of listeners", |world| world.cluster.listeners.reverse()),
    ("more room", |world| {
        world.cluster.pools[1].volumes[0].size = "9Gi".into();
    }),
    ("a class that isn't taken up yet", |world| {
        world.cluster.pools[1].volumes[0].storage_class = Some("fast".into());
    }),
    ("network policies", |world| {
        world.cluster.security.network_policy = false;
    }),
    ("allowed peers", |world| {
        world.cluster.listeners[0]
            .allowed_peers
            .push(productionkafka_api::NetworkPeer::default());
    }),
    ("lifetime of certificates", |world| {
        world.cluster.security.leaf_lifetime = std::time::Duration::from_hours(2);
    }),
    ("log level", |world| {
        world.cluster.log_levels.insert("root".into(), LogLevel::Warn);
    }),
    ("labels of PVCs", |world| {
        world.cluster.pools[1]
            .claim_metadata
            .labels
            .insert("a".into(), "b".into());
    }),
    ("labels of Services", |world| {
        world.cluster.service_metadata.labels.insert("a".into(), "b".into());
    }),
    ("generation", |world| world.cluster.generation += 1),
];

#[test]
fn changes_that_need_a_restart_change_the_revision() {
    let before = demo().revision(100);
    let mut seen = BTreeMap::from([(before, "unchanged")]);
    for (name, edit) in RESTARTS {
        let mut world = demo();
        edit(&mut world);
        let revision = world.revision(100);
        assert_eq!(seen.insert(revision, name), None, "{name}");
    }
}

#[test]
fn other_changes_keep_the_revision() {
    for (name, edit) in NO_RESTART {
        let mut world = demo();
        edit(&mut world);
        for id in [0, 100] {
            assert_eq!(world.revision(id), demo().revision(id), "{name}");
        }
    }
}

/// The first zone matters, because the volume then binds the pod to it for good.
#[test]
fn pods_are_spread_over_zones_if_the_spec_names_no_failure_domain() {
    let mut world = demo();
    let keys = |world: &World| {
        let constraints = world.template(100)["spec"]["topologySpreadConstraints"].clone();
        let key = |constraint: &serde_json::Value| constraint["topologyKey"].as_str().unwrap().to_owned();
        constraints.as_array().unwrap().iter().map(key).collect::<Vec<_>>()
    };

    world.cluster.topology_key = None;
    assert_eq!(keys(&world), ["kubernetes.io/hostname", "topology.kubernetes.io/zone"]);

    world.cluster.topology_key = Some("room".into());
    world.state.racks.clear();
    assert_eq!(keys(&world), ["kubernetes.io/hostname", "room"]);
}

#[test]
fn another_config_map_in_a_volume_of_the_user_changes_the_revision() {
    let revision = |name: &str| {
        let template = serde_json::json!({"volumes": [{"name": "files", "configMap": {"name": name}}]});
        let mut world = demo();
        world.cluster.pools[1].template = serde_json::from_value(template).unwrap();
        world.revision(100)
    };

    assert_ne!(revision("first"), revision("second"));
}

#[test]
fn a_change_to_one_pool_does_not_restart_the_other() {
    let mut world = demo();
    world.cluster.pools[1].heap_mib += 1;
    world.cluster.config.insert("queued.max.requests".into(), "9".into());
    assert_eq!(world.revision(0), demo().revision(0));

    world.cluster.config.insert("num.partitions".into(), "9".into());
    assert_ne!(world.revision(0), demo().revision(0));
}

#[test]
fn initial_voters_are_set_only_during_the_quorum_bootstrap() {
    let offered = |world: &World, id: i32| {
        let env = world.template(id)["spec"]["initContainers"][1]["env"].clone();
        let voters = env
            .as_array()
            .unwrap()
            .iter()
            .find(|variable| variable["name"] == INITIAL_VOTERS)
            .cloned();
        voters.map(|variable| variable["value"].as_str().unwrap().to_owned())
    };

    let mut world = demo();
    assert_eq!(offered(&world, 0), Some(world.state.initial_voters.clone()));
    assert_eq!(offered(&world, 100), None);

    world.withhold_voters.insert(0);
    assert_eq!((offered(&world, 0), offered(&world, 1).is_some()), (None, true));

    world.withhold_voters.clear();
    world.state.directory_ids.remove(&2);
    assert_eq!((offered(&world, 0).is_some(), offered(&world, 2)), (true, None));

    world.state.bootstrapped = true;
    assert_eq!((offered(&world, 0), offered(&world, 1)), (None, None));
}

#[test]
fn the_pod_has_the_serial_number_of_its_certificate() {
    let mut world = demo();
    assert_eq!(
        world.template(100)["metadata"]["annotations"][labels::CERTIFICATE],
        "0100af"
    );

    world.certificates.clear();
    assert!(world.template(100)["metadata"]["annotations"][labels::CERTIFICATE].is_null());
}
