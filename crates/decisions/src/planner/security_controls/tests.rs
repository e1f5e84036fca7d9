//! What the operator writes passes all controls, and each sabotage fails exactly the control that it is for.

use super::*;
use crate::pki::{AuthorityRequest, CertificateAuthority, KeyAlgorithm, LeafRequest, Usages, issue};
use crate::planner::security_controls::live_objects::Rule;
use crate::render::ObjectKind;
use crate::test_support::objects::demo;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::sync::LazyLock;
use std::time::Duration;

fn authority(name: &str) -> CertificateAuthority {
    let request = AuthorityRequest {
        common_name: name.to_owned(),
        organisation: None,
        algorithm: KeyAlgorithm::EcdsaP256,
        lifetime: Duration::from_hours(1_000),
    };
    CertificateAuthority::generate(
        &request,
        jiff::Timestamp::UNIX_EPOCH + jiff::SignedDuration::from_hours(9),
    )
    .unwrap()
}

fn leaf(ca: &CertificateAuthority, usages: Usages) -> String {
    let request = LeafRequest {
        common_name: "kafka".into(),
        organisation: None,
        dns_names: Vec::new(),
        ip_addresses: Vec::new(),
        usages,
        algorithm: KeyAlgorithm::EcdsaP256,
        lifetime: Duration::from_hours(100),
    };
    let now = jiff::Timestamp::UNIX_EPOCH + jiff::SignedDuration::from_hours(10);
    public_part(issue(ca, &request, now).unwrap().keystore_pem().expose())
}

/// Both CAs and a certificate of each kind, created once.
struct Issued {
    cluster: String,
    clients: String,
    node: String,
    server: String,
}

static ISSUED: LazyLock<Issued> = LazyLock::new(|| {
    let cluster = authority("cluster");
    let clients = authority("clients");
    Issued {
        node: leaf(&cluster, Usages::Both),
        server: leaf(&cluster, Usages::Server),
        cluster: cluster.cert_pem().to_owned(),
        clients: clients.cert_pem().to_owned(),
    }
});

/// The certificates in the Secrets that the operator writes for these pods.
fn certificates(pods: &[Value]) -> Certificates {
    let entries = |keys: &[(&str, &String)]| {
        keys.iter()
            .map(|(key, pem)| ((*key).to_owned(), (*pem).clone()))
            .collect()
    };
    let secret = |name: String| {
        let keys = if name.ends_with("-cluster-ca-cert") {
            entries(&[("ca.crt", &ISSUED.cluster)])
        } else if name.ends_with("-clients-ca") {
            entries(&[("ca.crt", &ISSUED.clients)])
        } else if name.ends_with("-server-tls") {
            entries(&[("server.pem", &ISSUED.server), ("clients-ca.crt", &ISSUED.clients)])
        } else {
            entries(&[("node.pem", &ISSUED.node), ("cluster-ca.crt", &ISSUED.cluster)])
        };
        (name, keys)
    };
    secrets("orders", pods).into_iter().map(secret).collect()
}

/// The operator's Deployment as the chart creates it.
fn deployment() -> Value {
    let metadata = json!({"namespace": "ops", "name": "productionkafka"});
    json!({"metadata": metadata, "spec": {"template": {"metadata": {}, "spec": {
        "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [{
            "name": "operator", "args": ["run"], "ports": [{"containerPort": 8080}],
            "env": [{"name": "WATCH_NAMESPACES", "value": "kafka,shop"}],
            "resources": {"limits": {"memory": "256Mi"}},
            "securityContext": {
                "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": {"drop": ["ALL"]},
            },
        }],
    }}}})
}

fn definitions() -> Vec<Value> {
    use kube::CustomResourceExt as _;
    let all = [
        productionkafka_api::ProductionKafka::crd(),
        productionkafka_api::KafkaUser::crd(),
        productionkafka_api::KafkaTopic::crd(),
    ];
    all.iter()
        .map(|definition| serde_json::to_value(definition).unwrap())
        .collect()
}

/// Suffixes of the names of the chart's admission policies.
const POLICIES: [&str; 5] = ["workloads", "objects", "resources", "protected-clusters", "kept-data"];

fn sound_resource() -> Value {
    let condition = |kind: &str, reason: &str| json!({"type": kind, "status": "True", "reason": reason, "message": ""});
    let node = |id: i32, rack: &str| json!({"id": id, "roles": "Controller", "rack": rack});
    json!({
        "metadata": {"name": "orders", "finalizers": ["productionkafka.dev/deletion-protection"]},
        "spec": {
            "highAvailability": {"replicationFactor": 3, "minInSyncReplicas": 2},
            "maintenance": {"deletionProtection": true},
            "security": {"authorization": {"prune": true}},
        },
        "status": {
            "conditions": [
                condition("Upgradeable", "Newest"),
                condition("CertificatesValid", "Current"),
                condition("EncryptedAtRest", "ShownByStorageClass"),
            ],
            "nodes": [node(0, "a"), node(1, "b"), node(2, "c")],
        },
    })
}

/// The documented cluster as it would run, with pinned images and after all manual steps.
fn sound() -> LiveObjects {
    let world = demo();
    let children = world.children();
    let of_kind = |kind: ObjectKind| {
        children
            .iter()
            .filter(move |child| child.kind == kind)
            .map(|child| child.body.clone())
    };

    let pods = of_kind(ObjectKind::StatefulSet).map(|set| {
        let mut pod = set["spec"]["template"].clone();
        pod["metadata"]["name"] = json!(format!("{}-0", set["metadata"]["name"].as_str().unwrap()));
        for list in ["containers", "initContainers"] {
            for container in pod["spec"][list].as_array_mut().unwrap() {
                container["image"] = json!(format!("registry.example/kafka@sha256:{}", "0".repeat(64)));
            }
        }
        pod
    });
    let files = of_kind(ObjectKind::ConfigMap).map(|map| {
        let name = map["metadata"]["name"].as_str().unwrap().to_owned();
        (name, serde_json::from_value(map["data"].clone()).unwrap_or_default())
    });
    let pods: Vec<Value> = pods.collect();

    let user = json!({"metadata": {"name": "billing"}, "spec": {"cluster": "orders", "acls": [
        {"resource": {"type": "Cluster"}, "operations": ["Describe"]},
    ]}});
    let spare = crate::render::DisruptionsAllowed {
        brokers: true,
        controllers: true,
    };
    let rule = |resources: &[&str], verbs: &[&str]| Rule {
        groups: vec![String::new()],
        resources: resources.iter().map(|resource| (*resource).to_owned()).collect(),
        verbs: verbs.iter().map(|verb| (*verb).to_owned()).collect(),
    };

    LiveObjects {
        resource: sound_resource(),
        namespace: json!({"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}}),
        certificates: Answer(Ok(certificates(&pods))),
        pods,
        files: files.collect(),
        claims: of_kind(ObjectKind::PersistentVolumeClaim).collect(),
        budgets: crate::render::budgets(&world.cluster, spare, false)
            .into_iter()
            .map(|child| child.body)
            .collect(),
        policies: of_kind(ObjectKind::NetworkPolicy).collect(),
        admission: Some(POLICIES.map(|end| format!("ops-productionkafka-{end}")).to_vec()),
        rules: Some(vec![
            rule(&["secrets"], &["create", "get", "patch"]),
            rule(&["pods"], &["get", "list", "watch"]),
        ]),
        own_rules: Answer(Ok(vec![
            rule(&["secrets"], &["create", "get", "patch"]),
            rule(&["nodes"], &["get", "list"]),
        ])),
        elsewhere: Answer(Ok(vec![NamespacePermissions {
            namespace: "kube-system".into(),
            rules: vec![rule(&["nodes"], &["get", "list"])],
        }])),
        operator: Answer(Ok(deployment())),
        definitions: Answer(Ok(definitions())),
        attempts: Answer(Ok(vec![Attempt {
            setting: "a Java agent".into(),
            rejected: true,
        }])),
        readers: Answer(Ok(vec![Reader {
            who: "Group admins".into(),
            administrator: true,
        }])),
        users: Answer(Ok(vec![user])),
        mirrors: Answer(Ok(Vec::new())),
        workers: workers("", ""),
    }
}

fn failed(seen: &LiveObjects) -> BTreeSet<u8> {
    judge(seen)
        .iter()
        .filter(|outcome| outcome.verdict == Verdict::Fail)
        .map(|outcome| outcome.id)
        .collect()
}

#[test]
fn what_the_operator_writes_passes_and_no_control_is_skipped() {
    let outcomes = judge(&sound());
    let ids: Vec<u8> = outcomes.iter().map(|outcome| outcome.id).collect();
    assert_eq!(ids, (1..=52).collect::<Vec<u8>>());

    for outcome in &outcomes {
        let expected = match CONTROLS[usize::from(outcome.id) - 1].check {
            Some(_) if [5, 52].contains(&outcome.id) => Verdict::NotApplicable,
            Some(_) => Verdict::Pass,
            None => Verdict::NotChecked,
        };
        assert_eq!(outcome.verdict, expected, "{outcome:?}");
        assert!(!outcome.evidence.is_empty() && !outcome.title.is_empty());
        assert_eq!(
            outcome.advice.is_empty(),
            matches!(outcome.verdict, Verdict::Pass | Verdict::NotApplicable),
            "{outcome:?}"
        );
    }
}

#[test]
fn the_token_of_a_cloud_identity_is_none_for_the_api_server() {
    let mut seen = sound();
    let source = json!({"serviceAccountToken": {"path": "token", "audience": "sts.amazonaws.com"}});
    let volumes = broker(&mut seen)["spec"]["volumes"].as_array_mut().unwrap();
    volumes.push(json!({"name": "aws-iam-token", "projected": {"sources": [source]}}));

    assert_eq!(judge(&seen)[5].verdict, Verdict::Pass);
}

type Sabotage = (u8, fn(&mut LiveObjects));

/// The pod of the first broker.
fn broker(seen: &mut LiveObjects) -> &mut Value {
    seen.pods
        .iter_mut()
        .find(|pod| pod["metadata"]["name"] == "orders-brokers-100-0")
        .unwrap()
}

fn property(seen: &mut LiveObjects, key: &str, value: Option<&str>) {
    let map = broker(seen)["spec"]["volumes"][0]["configMap"]["name"]
        .as_str()
        .unwrap()
        .to_owned();
    let file = seen.files.get_mut(&map).unwrap().get_mut("server.properties").unwrap();

    let mut lines: Vec<String> = file
        .lines()
        .filter(|line| !line.starts_with(&format!("{key}=")))
        .map(str::to_owned)
        .collect();
    lines.extend(value.map(|value| format!("{key}={value}")));
    *file = lines.join("\n");
}

fn right(resource: &str, verb: &str) -> Rule {
    Rule {
        groups: vec![String::new()],
        resources: vec![resource.into()],
        verbs: vec![verb.into()],
    }
}

/// Grants a permission to the operator's account alone.
fn account(seen: &mut LiveObjects, resource: &str, verb: &str) {
    seen.rules.as_mut().unwrap().push(right(resource, verb));
    seen.own_rules.0.as_mut().unwrap().push(right(resource, verb));
}

/// The operator's container.
fn operator(seen: &mut LiveObjects) -> &mut Value {
    &mut seen.operator.0.as_mut().unwrap()["spec"]["template"]["spec"]["containers"][0]
}

/// Writes a certificate to one of the cluster's Secrets.
fn put(seen: &mut LiveObjects, secret: &str, key: &str, pem: String) {
    let all = seen.certificates.0.as_mut().unwrap();
    all.get_mut(secret).unwrap().insert(key.into(), pem);
}

fn grant(seen: &mut LiveObjects, rule: Value) {
    seen.users.0.as_mut().unwrap()[0]["spec"]["acls"]
        .as_array_mut()
        .unwrap()
        .push(rule);
}

fn reason(seen: &mut LiveObjects, kind: &str, status: &str, reason: &str) {
    let conditions = seen.resource["status"]["conditions"].as_array_mut().unwrap();
    let condition = conditions
        .iter_mut()
        .find(|condition| condition["type"] == kind)
        .unwrap();
    condition["status"] = json!(status);
    condition["reason"] = json!(reason);
}

#[expect(clippy::semicolon_if_nothing_returned, reason = "one expression each")]
const SABOTAGES: &[Sabotage] = &[
    (
        1,
        |seen| seen.namespace = json!({"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "baseline"}}}),
    ),
    (2, |seen| {
        broker(seen)["spec"]["containers"][0]["securityContext"]["allowPrivilegeEscalation"] = json!(true)
    }),
    (2, |seen| {
        broker(seen)["spec"]["containers"][0]["securityContext"]["capabilities"] = json!({"drop": []})
    }),
    (2, |seen| broker(seen)["spec"]["hostNetwork"] = json!(true)),
    (2, |seen| {
        broker(seen)["spec"]["volumes"]
            .as_array_mut()
            .unwrap()
            .push(json!({"name": "x", "hostPath": {"path": "/"}}))
    }),
    (2, |seen| {
        broker(seen)["spec"]["securityContext"]["seccompProfile"] = json!({"type": "Unconfined"})
    }),
    (3, |seen| {
        broker(seen)["spec"]["initContainers"][0]["securityContext"]["readOnlyRootFilesystem"] = json!(false)
    }),
    (4, |seen| {
        broker(seen)["spec"]["securityContext"]["runAsUser"] = json!(0)
    }),
    (6, |seen| {
        broker(seen)["spec"]["automountServiceAccountToken"] = json!(true)
    }),
    (6, |seen| {
        let token = json!({"name": "x", "projected": {"sources": [{"serviceAccountToken": {"path": "t"}}]}});
        broker(seen)["spec"]["volumes"].as_array_mut().unwrap().push(token);
    }),
    (7, |seen| {
        drop(
            broker(seen)["spec"]["containers"][0]["resources"]["limits"]
                .as_object_mut()
                .unwrap()
                .remove("memory"),
        )
    }),
    (8, |seen| {
        broker(seen)["spec"]["containers"][0]["image"] = json!("docker.io/apache/kafka:4.3.1")
    }),
    (10, |seen| drop(seen.budgets.pop())),
    (11, |seen| seen.resource["status"]["nodes"][1]["rack"] = json!("a")),
    (12, |seen| {
        seen.admission
            .as_mut()
            .unwrap()
            .retain(|name| !name.ends_with("-objects"))
    }),
    (12, |seen| {
        seen.admission
            .as_mut()
            .unwrap()
            .retain(|name| !name.ends_with("-resources"))
    }),
    (13, |seen| {
        account(seen, "leases", "get");
        seen.rules.as_mut().unwrap().last_mut().unwrap().groups = vec!["*".into()];
        seen.own_rules.0.as_mut().unwrap().last_mut().unwrap().groups = vec!["*".into()];
    }),
    (14, |seen| account(seen, "rolebindings", "create")),
    (15, |seen| account(seen, "pods/exec", "create")),
    (15, |seen| account(seen, "users", "impersonate")),
    (16, |seen| account(seen, "secrets", "list")),
    (17, |seen| {
        seen.elsewhere.0.as_mut().unwrap()[0]
            .rules
            .push(right("secrets", "get"))
    }),
    (18, |seen| account(seen, "deployments", "create")),
    (18, |seen| account(seen, "nodes", "patch")),
    (18, |seen| account(seen, "persistentvolumeclaims", "delete")),
    (19, |seen| {
        let schema = &mut seen.definitions.0.as_mut().unwrap()[0]["spec"]["versions"][0]["schema"]["openAPIV3Schema"];
        schema["properties"]["spec"]["properties"]["secretNamespace"] = json!({"type": "string"});
    }),
    (20, |seen| seen.attempts.0.as_mut().unwrap()[0].rejected = false),
    (21, |seen| {
        seen.resource["spec"]["maintenance"]["deletionProtection"] = json!(false)
    }),
    (21, |seen| seen.resource["metadata"]["finalizers"] = json!([])),
    (21, |seen| {
        seen.claims[0]["metadata"]["ownerReferences"] = json!([{"kind": "StatefulSet"}])
    }),
    (22, |seen| reason(seen, "Upgradeable", "True", "Vulnerable")),
    (23, |seen| {
        property(
            seen,
            "listener.security.protocol.map",
            Some("REPLICATION:SSL,APPS:SASL_PLAINTEXT"),
        )
    }),
    (24, |seen| {
        property(seen, "ssl.enabled.protocols", Some("TLSv1.1,TLSv1.3"))
    }),
    (25, |seen| {
        property(seen, "listener.name.replication.ssl.client.auth", Some("requested"))
    }),
    (26, |seen| {
        property(seen, "ssl.endpoint.identification.algorithm", Some(""))
    }),
    (27, |seen| {
        put(seen, "orders-brokers-100-tls", "node.pem", ISSUED.server.clone())
    }),
    (27, |seen| {
        put(
            seen,
            "orders-brokers-100-server-tls",
            "server.pem",
            ISSUED.cluster.clone(),
        )
    }),
    (27, |seen| {
        put(seen, "orders-cluster-ca-cert", "ca.crt", ISSUED.node.clone())
    }),
    (28, |seen| {
        let both = format!("{}{}", ISSUED.clients, ISSUED.cluster);
        put(seen, "orders-brokers-100-server-tls", "clients-ca.crt", both);
    }),
    (29, |seen| {
        broker(seen)["spec"]["volumes"][1]["secret"]["secretName"] = json!("orders-brokers-101-tls")
    }),
    (29, |seen| {
        broker(seen)["spec"]["volumes"][1]["secret"]["defaultMode"] = json!(0o444)
    }),
    (30, |seen| seen.readers.0.as_mut().unwrap()[0].administrator = false),
    (31, |seen| reason(seen, "CertificatesValid", "False", "Expiring")),
    (32, |seen| {
        let env = broker(seen)["spec"]["containers"][0]["env"].as_array_mut().unwrap();
        env.push(json!({"name": "KEYSTORE_PASSWORD", "value": "x"}));
    }),
    (33, |seen| property(seen, "authorizer.class.name", None)),
    (34, |seen| {
        property(seen, "allow.everyone.if.no.acl.found", Some("true"))
    }),
    (35, |seen| {
        property(
            seen,
            "super.users",
            Some("User:CN=kafka-node,O=productionkafka;User:root"),
        )
    }),
    (35, |seen| {
        property(seen, "super.users", Some("User:CN=kafka-node,O=productionkafka"));
        property(seen, "listener.name.sso.sasl.enabled.mechanisms", Some("OAUTHBEARER"));
    }),
    (36, |seen| {
        grant(
            seen,
            json!({"resource": {"type": "Cluster"}, "operations": ["Describe", "Alter"]}),
        )
    }),
    (
        36,
        |seen| {
            seen.users.0.as_mut().unwrap()[0]["status"] =
                json!({"otherAcls": ["Allow ClusterAction on Literal Cluster kafka-cluster from *"]})
        },
    ),
    (52, |seen| {
        seen.resource["spec"]["tieredStorage"] = json!({"plugin": {"image": "plugin:1"}})
    }),
    (51, |seen| {
        property(seen, "listener.security.protocol.map", Some("CONTROLLER:SSL,OPEN:SSL"))
    }),
    (37, |seen| property(seen, "auto.create.topics.enable", Some("true"))),
    (37, |seen| {
        property(seen, "unclean.leader.election.enable", Some("true"))
    }),
    (38, |seen| {
        seen.resource["spec"]["highAvailability"]["minInSyncReplicas"] = json!(1)
    }),
    (39, |seen| {
        let env = broker(seen)["spec"]["containers"][0]["env"].as_array_mut().unwrap();
        env.retain(|variable| variable["name"] != "PK_KAFKA_OPTS");
    }),
    (40, |seen| property(seen, "max.connections.per.ip", None)),
    (41, |seen| {
        let env = broker(seen)["spec"]["containers"][0]["env"].as_array_mut().unwrap();
        env.push(json!({"name": "KAFKA_JMX_OPTS", "value": "-Dcom.sun.management.jmxremote.port=9999"}));
    }),
    (42, |seen| {
        seen.policies
            .retain(|policy| policy["metadata"]["name"] != "orders-nodes")
    }),
    (43, |seen| reason(seen, "EncryptedAtRest", "Unknown", "NotShown")),
    (44, |seen| {
        for files in seen.files.values_mut() {
            files.remove("log4j2.yaml");
        }
    }),
    (46, |seen| {
        operator(seen)["securityContext"]["readOnlyRootFilesystem"] = json!(false)
    }),
    (46, |seen| {
        operator(seen)["ports"] = json!([{"containerPort": 8080}, {"containerPort": 22}])
    }),
    (46, |seen| operator(seen)["resources"] = json!({})),
    (47, |seen| {
        mirror(seen, &json!({"tls": "Disabled", "authentication": {"type": "Plain"}}))
    }),
    (47, |seen| mirror(seen, &json!({"authentication": {"type": "None"}}))),
    (48, |seen| {
        seen.workers = workers("client.auth=required", "client.auth=requested")
    }),
    (49, |seen| seen.workers = workers("policy=Allowlist", "policy=All")),
    (49, |seen| {
        seen.workers = workers("paths=/etc/connect/secrets", "paths=/")
    }),
    (50, |seen| {
        seen.workers = workers("Filesystem\":true", "Filesystem\":false")
    }),
];

/// Rendered workers, with a replacement in the text of their objects.
fn workers(old: &str, new: &str) -> Answer<Box<LiveObjects>> {
    let rendered = crate::render::tests::workers::rendered("", |_| {});
    let changed = |body: &Value| serde_json::from_str::<Value>(&body.to_string().replace(old, new)).unwrap();
    let files = serde_json::from_value(changed(&rendered.settings.body["data"])).unwrap();
    Answer(Ok(Box::new(LiveObjects {
        pods: vec![pods::of_workload(
            "connect-pipes-0",
            &changed(&rendered.stateful_set.body),
        )],
        files: [("connect-pipes".into(), files)].into(),
        policies: vec![rendered.others[2].body.clone()],
        ..LiveObjects::default()
    })))
}

/// Gives the cluster a mirror with this source.
fn mirror(seen: &mut LiveObjects, source: &Value) {
    let spec = json!({"cluster": verdict::name(&seen.resource), "source": source});
    seen.mirrors = Answer(Ok(vec![json!({"metadata": {"name": "old"}, "spec": spec})]));
}

#[test]
fn each_sabotage_fails_exactly_its_control() {
    for (index, (id, sabotage)) in SABOTAGES.iter().enumerate() {
        let mut seen = sound();
        sabotage(&mut seen);
        assert_eq!(failed(&seen), BTreeSet::from([*id]), "sabotage {index} of control {id}");
    }

    let tried: BTreeSet<u8> = SABOTAGES.iter().map(|(id, _)| *id).collect();
    let checked = CONTROLS
        .iter()
        .filter(|control| control.check.is_some() && control.id != 5);
    assert_eq!(tried, checked.map(|control| control.id).collect());
}

#[test]
fn an_unknown_condition_is_reported_as_not_checked() {
    let mut seen = sound();
    reason(&mut seen, "EncryptedAtRest", "Unknown", "NotObserved");
    assert_eq!(judge(&seen)[42].verdict, Verdict::NotChecked);
}

#[test]
fn the_operators_lists_contain_each_control_once_and_only_those_with_a_check() {
    let known: BTreeSet<u8> = OF_OBJECTS.into_iter().chain(OF_RESOURCE).collect();
    assert_eq!(known.len(), OF_OBJECTS.len() + OF_RESOURCE.len());
    assert!(known.iter().all(|id| CONTROLS[usize::from(*id) - 1].check.is_some()));

    let mut seen = sound();
    assert!(failing(&seen, &OF_OBJECTS).is_empty() && failing(&seen, &OF_RESOURCE).is_empty());

    property(&mut seen, "super.users", Some("User:root"));
    let ids: Vec<u8> = failing(&seen, &OF_OBJECTS).iter().map(|outcome| outcome.id).collect();
    assert_eq!(ids, [35]);
}

#[test]
fn objects_that_cannot_be_read_are_reported_as_not_checked() {
    let mut seen = LiveObjects {
        operator: Answer::default(),
        own_rules: Answer::default(),
        elsewhere: Answer::default(),
        definitions: Answer::default(),
        attempts: Answer::default(),
        certificates: Answer::default(),
        readers: Answer::default(),
        users: Answer(Err("no right to list kafkausers".into())),
        ..sound()
    };
    seen.admission = None;
    seen.rules = None;
    seen.namespace = Value::Null;

    let outcomes = judge(&seen);
    let unread = outcomes.iter().filter(|outcome| {
        outcome.verdict == Verdict::NotChecked && CONTROLS[usize::from(outcome.id) - 1].check.is_some()
    });
    let unread: Vec<u8> = unread.map(|outcome| outcome.id).collect();
    assert_eq!(unread, [1, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 27, 28, 30, 36, 46]);
    assert_eq!(outcomes[35].evidence, "no right to list kafkausers");
    assert!(
        failed(&LiveObjects::default()).len() >= 20,
        "nothing at all passes for sound"
    );
}

#[test]
fn a_policy_with_a_similar_name_does_not_replace_a_missing_one() {
    for (missing, similar, control) in [
        ("objects", "ops-productionkafka-moved-objects", 12),
        ("resources", "require-resources", 12),
        ("kept-data", "platform-kept-data", 21),
    ] {
        for operator in [Ok(deployment()), Err("forbidden".to_owned())] {
            let mut seen = sound();
            seen.operator = Answer(operator);
            seen.admission.as_mut().unwrap().push(similar.into());
            assert_eq!(failed(&seen), BTreeSet::new(), "{similar}");

            let missing = format!("ops-productionkafka-{missing}");
            seen.admission.as_mut().unwrap().retain(|name| *name != missing);

            assert_eq!(failed(&seen), BTreeSet::from([control]), "{similar}");
        }
    }
}

#[test]
fn the_policies_of_another_release_do_not_confine_this_operator() {
    let mut seen = sound();
    seen.admission = Some(POLICIES.map(|end| format!("team-productionkafka-{end}")).to_vec());

    assert_eq!(failed(&seen), BTreeSet::from([12]));
}

#[test]
fn at_least_forty_controls_are_checked_automatically() {
    let judged = judge(&sound());
    assert!(judged.iter().filter(|outcome| outcome.verdict == Verdict::Pass).count() >= 40);
}

#[test]
fn there_are_no_other_namespaces_if_the_operator_watches_all() {
    let mut seen = sound();
    operator(&mut seen)["env"] = json!([]);
    assert_eq!(judge(&seen)[16].verdict, Verdict::NotApplicable);
}

#[test]
fn an_operator_account_that_does_not_exist_does_not_pass() {
    let mut seen = sound();
    seen.own_rules = Answer(Ok(Vec::new()));
    assert_eq!(judge(&seen)[17].verdict, Verdict::NotChecked);
}

/// There may be ACLs that no resource lists.
#[test]
fn acls_in_kafka_pass_only_if_unlisted_ones_are_removed() {
    let mut seen = sound();
    seen.resource["spec"]["security"] = json!({});
    assert_eq!(judge(&seen)[35].verdict, Verdict::NotChecked);
    grant(
        &mut seen,
        json!({"resource": {"type": "Cluster"}, "operations": ["All"]}),
    );
    assert_eq!(judge(&seen)[35].verdict, Verdict::Fail);
}

#[test]
fn only_the_certificates_of_a_secret_are_used() {
    let key = "-----BEGIN PRIVATE KEY-----\nMIG\n-----END PRIVATE KEY-----\n";
    let certificate = "-----BEGIN CERTIFICATE-----\nMII\n-----END CERTIFICATE-----\n";
    assert_eq!(
        public_part(&format!("{key}{certificate}{key}{certificate}")),
        certificate.repeat(2)
    );
    assert_eq!(public_part(key), "");
}

/// Compares each `apiGroups`, `resources` and `verbs` of the chart's templates, with every option enabled.
#[test]
fn the_chart_grants_exactly_the_permissions_that_the_operator_uses() {
    let templates = [
        include_str!("../../../../../charts/productionkafka/templates/_rules.tpl"),
        include_str!("../../../../../charts/productionkafka/templates/rbac.yaml"),
    ];
    let words = |list: &str| -> Vec<String> {
        let plain = list
            .replace("{{ if .Values.rbac.deleteVolumes }}", "")
            .replace("{{ end }}", "");
        plain
            .trim_end_matches(']')
            .split(", ")
            .map(|word| word.trim_matches('"').to_owned())
            .collect()
    };

    let mut of_chart = BTreeSet::new();
    let mut groups = Vec::new();
    let mut resources = Vec::new();
    for line in templates.iter().flat_map(|text| text.lines()).map(str::trim) {
        if let Some(list) = line.strip_prefix("- apiGroups: [") {
            groups = words(list);
        } else if let Some(list) = line.strip_prefix("resources: [") {
            resources = words(list);
        } else if let Some(list) = line.strip_prefix("verbs: [") {
            for resource in &resources {
                for verb in words(list) {
                    of_chart.insert(format!("{verb} {resource}.{}", groups[0]));
                }
            }
        }
    }

    let used = operator::USED
        .iter()
        .flat_map(|(group, resource, verbs)| verbs.iter().map(move |verb| format!("{verb} {resource}.{group}")));
    assert_eq!(
        used.collect::<BTreeSet<_>>(),
        of_chart,
        "change `USED` in crates/decisions/src/planner/security_controls/operator.rs with the chart"
    );
}
