//! Mistakes in a resource, and the findings for them. Each mistake must cause exactly its findings, with the path of
//! the field and a message that says what to do.

mod changes;
mod cluster_settings;
mod crds;
mod kubernetes;
mod pod_template;
mod pools;
mod stars;
mod tuning;
mod unsupported_fields;

use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::ClusterState;
use productionkafka_decisions::model::state::next_state::StateInput;
use productionkafka_decisions::model::validate::facts::{AcceptedSpec, Claim, ExistingNode, ValidationFacts};
use productionkafka_decisions::model::validate::validate;
use productionkafka_decisions::test_support::resource::{VALID, facts, valid_cluster};

/// Replaces a text of the valid resource.
type Edit = (&'static str, &'static str);
/// Part of a finding's path and part of its message.
type Expected = (&'static str, &'static str);

/// A name, the edits, and the facts with which the resource is validated.
type Accepted = (&'static str, &'static [Edit], fn() -> ValidationFacts);

struct Case {
    name: &'static str,
    edits: &'static [Edit],
    facts: fn() -> ValidationFacts,
    findings: &'static [Expected],
}

const fn case(name: &'static str, edits: &'static [Edit], findings: &'static [Expected]) -> Case {
    Case {
        name,
        edits,
        facts,
        findings,
    }
}

const fn change(name: &'static str, edits: &'static [Edit], findings: &'static [Expected]) -> Case {
    Case {
        name,
        edits,
        facts: existing,
        findings,
    }
}

/// Facts about the valid cluster after its creation.
fn existing() -> ValidationFacts {
    let cluster = valid_cluster();
    let mut state = identity();
    state.volumes = (0..3).map(|id| (id, format!("uid-{id}"))).collect();
    let node = |node: productionkafka_decisions::model::Node<'_>| ExistingNode {
        id: node.id,
        pool: node.pool.name.clone(),
        broker: node.roles.broker,
        owned: true,
    };
    let claim = |node: productionkafka_decisions::model::Node<'_>| Claim {
        name: node.names.claim(0, 0),
        size: node.pool.volumes[0].size.clone(),
        class: Some("standard".into()),
        volume: Some("pv".into()),
        capacity: None,
        request: None,
    };

    ValidationFacts {
        claims: cluster.nodes(&state).into_iter().map(claim).collect(),
        existing: cluster.nodes(&state).into_iter().map(node).collect(),
        state: Some(state),
        metadata_version: Some(30),
        ..facts()
    }
}

/// Broker 101 got a new volume after an upgrade.
fn upgraded_once() -> ValidationFacts {
    let mut facts = existing();
    let state = facts.state.as_mut().unwrap();
    state.formatted_by.insert(101, "4.4.0".to_owned());
    facts
}

fn identity() -> ClusterState {
    let cluster = valid_cluster();
    let plan = StateInput {
        names: &cluster.names,
        pools: &cluster.pools,
        zones: &["a".into()],
    };
    plan.complete(None, &mut || [1; 16])
}

fn no_default_class() -> ValidationFacts {
    let mut facts = facts();
    for class in facts.storage_classes.iter_mut().flatten() {
        class.default = false;
    }
    facts
}

/// The StorageClass of the existing volumes isn't the default one any more.
fn class_renamed() -> ValidationFacts {
    ValidationFacts {
        storage_classes: no_default_class().storage_classes,
        ..existing()
    }
}

fn no_zones() -> ValidationFacts {
    ValidationFacts {
        zones: Some(Vec::new()),
        ..facts()
    }
}

const CONTROLLERS: &str = "roles: [Controller]\n    replicas: 3";
const BROKERS: &str = "roles: [Broker]\n    replicas: 3";
const BROKER_DISKS: &str = "storage: {volumes: [{size: 2Gi}]}";
const HA: &str = "highAvailability: {rack";
const LISTENERS: &str = "  listeners:\n";
const SCRAM: &str = "{name: scram, port: 9094, authentication: {type: ScramSha512}}";
const RACK: &str = "{topologyKey: topology.kubernetes.io/zone}";
const BROKER_MEMORY: &str =
    "storage: {volumes: [{size: 2Gi}]}\n    resources: {requests: {cpu: 50m, memory: 512Mi}, limits: {memory: 768Mi}}";

fn wrong() -> impl Iterator<Item = &'static Case> {
    let tables = [
        pools::WRONG,
        pod_template::WRONG,
        cluster_settings::WRONG,
        tuning::WRONG,
        unsupported_fields::WRONG,
        changes::WRONG,
        kubernetes::WRONG,
    ];
    tables.into_iter().flatten()
}

fn edited(edits: &[Edit]) -> ProductionKafka {
    let mut text = VALID.to_owned();
    for (from, to) in edits {
        assert!(text.contains(from), "the valid resource has no {from:?}");
        text = text.replacen(from, to, 1);
    }
    crate::cli::manifests::yaml::typed(&text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

#[test]
fn at_least_80_mistakes_are_tested() {
    assert!(wrong().count() >= 80);
}

#[test]
fn each_mistake_causes_exactly_its_findings() {
    let mut missed = Vec::new();
    for case in wrong() {
        let found = match validate(&edited(case.edits), &(case.facts)()) {
            Ok(_) => Vec::new(),
            Err(findings) => findings.0,
        };

        let fits = found.len() == case.findings.len()
            && found
                .iter()
                .zip(case.findings)
                .all(|(found, (path, message))| found.path.contains(path) && found.message.contains(message));
        if !fits {
            missed.push(format!("{}: {found:#?}", case.name));
        }
    }

    assert!(missed.is_empty(), "{}", missed.join("\n"));
}

/// Each message has 16 to 259 characters: enough to say what to do, and short enough to read at a glance.
#[test]
fn every_message_says_what_to_do() {
    for case in wrong() {
        let findings = validate(&edited(case.edits), &(case.facts)()).unwrap_err();
        for finding in findings.0 {
            assert!(finding.message.len() > 15 && finding.message.len() < 260, "{finding}");
            assert!(
                finding.path.starts_with("spec.") || finding.path.starts_with("metadata."),
                "{finding}"
            );
        }
    }
}

#[test]
fn valid_settings_are_accepted() {
    let fine: &[Accepted] = &[
        ("unchanged", &[], existing),
        ("an edit after the default class has gone", &[], class_renamed),
        ("a newer version", &[("version: 4.3.1", "version: 4.4.0")], existing),
        (
            "a version without published vulnerabilities",
            &[(
                "version: 4.3.1",
                "version: 4.4.0\n  upgrade: {knownVulnerabilities: Refuse, finalize: Manual, soak: 7d}",
            )],
            existing,
        ),
        (
            "the same size in other words",
            &[(BROKER_DISKS, "storage: {volumes: [{size: 2048Mi}]}")],
            existing,
        ),
        (
            "larger disks",
            &[(BROKER_DISKS, "storage: {volumes: [{size: 4Gi}]}")],
            existing,
        ),
        (
            "another disk",
            &[(BROKER_DISKS, "storage: {volumes: [{size: 2Gi}, {size: 2Gi}]}")],
            existing,
        ),
        (
            "another class",
            &[(
                BROKER_DISKS,
                "storage: {volumes: [{size: 1Gi, storageClassName: fixed}]}",
            )],
            existing,
        ),
        (
            "the class that disks have, by its name",
            &[(
                BROKER_DISKS,
                "storage: {volumes: [{size: 2Gi, storageClassName: standard}]}",
            )],
            existing,
        ),
        (
            "the pool's own first id",
            &[(BROKERS, "roles: [Broker]\n    replicas: 3\n    firstNodeId: 100")],
            existing,
        ),
        (
            "nothing known of the world",
            &[(RACK, "{topologyKey: zone, zones: [a, b]}")],
            ValidationFacts::default,
        ),
        (
            "keys, flushes and options",
            &[(
                LISTENERS,
                "  tuning: {flush: {acknowledgeCost: true}, config: {log.flush.interval.ms: '1000', \
                 num.partitions: '6', log.retention.ms: '1', log.flush.offset.checkpoint.interval.ms: '1'}, \
                 jvm: {heap: 256m, options: ['-XX:+UseZGC', -Duser.timezone=UTC]}}\n  listeners:\n",
            )],
            facts,
        ),
        (
            "a pool with labels",
            &[(
                BROKER_DISKS,
                "storage: {volumes: [{size: 2Gi}]}\n    template: {labels: {example.com/Team: A_b.c-1, empty: ''}, \
                 annotations: {Example.com/note: any text}}",
            )],
            facts,
        ),
        (
            "the longest names",
            &[
                ("name: orders,", "name: a23456789-123456789-1234567890,"),
                ("name: brokers", "name: b23456789-123456"),
            ],
            facts,
        ),
    ];

    accepted(fine);
}

#[test]
fn brokers_can_be_added_and_removed() {
    let fine: &[Accepted] = &[
        (
            "more brokers",
            &[(BROKERS, "roles: [Broker]\n    replicas: 5")],
            existing,
        ),
        (
            "fewer brokers",
            &[
                (BROKERS, "roles: [Broker]\n    replicas: 2"),
                (
                    HA,
                    "highAvailability: {replicationFactor: 2, minInSyncReplicas: 1, rack",
                ),
            ],
            existing,
        ),
        (
            "another broker in the place of one",
            &[(BROKERS, "roles: [Broker]\n    replicas: 3\n    excludedNodeIds: [101]")],
            existing,
        ),
        (
            "requests by annotation",
            &[(
                "name: orders,",
                "name: orders, annotations: {productionkafka.dev/rebalance: '2026-11-23T12:00:00Z', \
                 productionkafka.dev/rebalance-throttle: 20Mi},",
            )],
            existing,
        ),
    ];

    accepted(fine);
}

fn accepted(fine: &[Accepted]) {
    for (name, edits, facts) in fine {
        if let Err(findings) = validate(&edited(edits), &facts()) {
            panic!("{name}: {}", findings.summary(2_000));
        }
    }
}
