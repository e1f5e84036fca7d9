//! Settings that are copied unchanged into Kubernetes objects.

use super::*;

pub const WRONG: &[Case] = &[
    case(
        "tolerations that no taint matches",
        &[(
            BROKER_DISKS,
            "storage: {volumes: [{size: 2Gi}]}\n    template: {tolerations: [{key: dedicated, operator: Equals, \
             value: kafka}, {operator: Equal, value: x}, {key: a, operator: Exists, value: b}, \
             {key: a, effect: Never}, {key: a, tolerationSeconds: 3}]}",
        )],
        &[
            (
                "spec.nodePools[brokers].template.tolerations[0].operator",
                "write Equal or Exists",
            ),
            ("tolerations[1].operator", "name a key"),
            ("tolerations[2].value", "is empty with the operator Exists"),
            ("tolerations[3].effect", "write NoSchedule"),
            ("tolerations[4].effect", "is NoExecute with tolerationSeconds"),
        ],
    ),
    case(
        "resources that Kubernetes doesn't know or share",
        &[(
            "limits: {memory: 768Mi}}\n  highAvailability",
            "limits: {memory: 768Mi, mem: 8Gi, nvidia.com/gpu: 2}}\n  highAvailability",
        )],
        &[("spec.nodePools[brokers].resources.limits.mem", "isn't a resource")],
    ),
    case(
        "an affinity that says nothing",
        &[(
            BROKER_DISKS,
            "storage: {volumes: [{size: 2Gi}]}\n    template: {priorityClassName: High, \
             affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 0, \
             preference: {matchExpressions: [{key: disk, operator: In, values: []}]}}]}}}",
        )],
        &[
            (
                "template.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution[0].preference.\
                 matchExpressions[0].values",
                "name at least one value",
            ),
            (
                "preferredDuringSchedulingIgnoredDuringExecution[0].weight",
                "a weight from 1 to 100",
            ),
            ("template.priorityClassName", "isn't a name"),
        ],
    ),
    case(
        "peers that select nobody",
        &[(
            SCRAM,
            "{name: scram, port: 9094, authentication: {type: ScramSha512}, \
             allowedPeers: [{podSelector: {matchExpressions: [{key: app, operator: In}]}}, \
             {ipBlock: {cidr: 192.0.2.0}}]}",
        )],
        &[
            ("spec.listeners[scram].allowedPeers[1].ipBlock", "isn't a network"),
            (
                "spec.listeners[scram].allowedPeers[0].podSelector.matchExpressions[0].values",
                "name at least one value",
            ),
        ],
    ),
    case(
        "settings that Kafka doesn't take",
        &[(
            LISTENERS,
            "  tuning: {config: {num.partitions: abc, num.partition: '6'}, \
             jvm: {options: [-Dmy.password=hunter2]}}\n  listeners:\n",
        )],
        &[
            ("spec.tuning.config[num.partition]", "is num.partitions meant?"),
            ("spec.tuning.config[num.partitions]", "a whole number from 1 on"),
            ("spec.tuning.jvm.options[-Dmy.password]", "is a secret"),
        ],
    ),
    case(
        "options and settings that weaken",
        &[(
            LISTENERS,
            "  tuning: {config: {connections.max.reauth.ms: '-1', group.consumer.assignors: com.example.Mine}, \
             jvm: {options: [-Djavax.net.debug=all, -DLog4jContextSelector=evil, '-Xlog:gc:file=/tmp/x', \
             '-XX:+ManagementServer']}}\n  listeners:\n",
        )],
        &[
            ("options[-Djavax.net.debug=all]", "passwords included"),
            ("config[group.consumer.assignors]", "use uniform, range"),
            ("options[-DLog4jContextSelector=evil]", "isn't a property"),
            ("options[-Xlog:gc:file=/tmp/x]", "writes files"),
            ("options[-XX:+ManagementServer]", "isn't known to be harmless"),
            ("config[connections.max.reauth.ms]", "keeps users connected"),
        ],
    ),
    case(
        "images that no registry has",
        &[(
            "version: 4.3.1",
            "version: 4.3.1\n  image: registry.example.com/Team/kafka:4.3.1",
        )],
        &[("spec.image", "the path in lower case")],
    ),
    case(
        "a newer patch release without its image",
        &[("version: 4.3.1", "version: 4.3.9")],
        &[("spec.version", "name the image of Kafka 4.3.9 in spec.image")],
    ),
    case(
        "lifetimes that nothing has",
        &[(
            LISTENERS,
            "  security: {tls: {caLifetime: 8000y}, delegationTokens: {maxLifetime: 300000000y}}\n  listeners:\n",
        )],
        &[
            ("spec.security.delegationTokens.maxLifetime", "is more than 1000y"),
            ("spec.security.tls.caLifetime", "is more than 1000y"),
        ],
    ),
    case(
        "a workload that nobody can count",
        &[(
            LISTENERS,
            "  capacity: {workload: {messagesPerSecond: 1000000000000, messageBytes: 1Pi, \
             retention: 30d}}\n  listeners:\n",
        )],
        &[("spec.capacity.workload", "more than can be counted")],
    ),
    case(
        "a heap in another alphabet",
        &[(LISTENERS, "  tuning: {jvm: {heap: 2г}}\n  listeners:\n")],
        &[("spec.tuning.jvm.heap", "isn't a size")],
    ),
];

#[test]
fn what_an_earlier_release_has_accepted_is_rejected_except_in_the_stored_spec() {
    for tuning in [
        "{config: {num.partition: '6'}}",
        "{config: {connections.max.reauth.ms: '0'}}",
        "{jvm: {options: ['-Dx=y']}}",
    ] {
        let mut resource = edited(&[]);
        resource.spec.tuning = crate::cli::manifests::yaml::from_str(tuning).unwrap();
        let facts = ValidationFacts {
            accepted: Some(AcceptedSpec {
                generation: 1,
                spec: resource.spec.clone(),
            }),
            ..facts()
        };

        assert_eq!(validate(&resource, &facts).unwrap_err().0.len(), 1, "{tuning}");
        let (stored, lenient) = productionkafka_decisions::planner::cluster::spec::as_accepted(&resource, facts);
        assert!(validate(&stored, &lenient).is_ok(), "{tuning}");
    }
}

#[test]
fn unusual_but_valid_settings_are_accepted() {
    let fine: &[Accepted] = &[
        (
            "a newer patch release than the operator knows, by its image",
            &[(
                "version: 4.3.1",
                "version: 4.3.9\n  image: registry.example.com/kafka:4.3.9",
            )],
            existing,
        ),
        (
            "a proxy and hosts without it",
            &[(
                LISTENERS,
                "  tuning: {jvm: {options: [-Dhttps.proxyHost=proxy.example.com, \
                 '-Dhttp.nonProxyHosts=localhost|*.svc']}}\n  listeners:\n",
            )],
            facts,
        ),
    ];
    accepted(fine);
}
