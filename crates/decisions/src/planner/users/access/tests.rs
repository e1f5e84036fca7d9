use super::decision::Decision;
use super::observations::{Observations, Pods};
use super::suggestion::{Suggestion, suggest};
use super::workload::{Client, Workload};
use crate::planner::users::acl::anonymous;
use crate::test_support::resource::valid_resource;
use productionkafka_api::AnonymousAccess;
use productionkafka_kafka_client::AclBinding;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// `what`: the result, the operation, the request, and the resource as `Type:name`.
fn line(what: &str) -> String {
    let [result, operation, request, resource] = what.splitn(4, ' ').collect::<Vec<_>>()[..] else {
        panic!("{what}");
    };
    let resource = resource.replacen(':', ":LITERAL:", 1);
    format!(
        "2027-01-01T00:00:00.000Z DEBUG Principal = User:ANONYMOUS is {result} operation = {operation} from host = \
         10.0.0.7 on resource = {resource} for request = {request} with resourceRefCount = 1 based on rule DefaultDeny \
         (kafka.authorizer.logger)\n"
    )
}

fn pods(name: &str) -> Pods {
    let workload = Workload {
        namespace: "kafka".into(),
        kind: "Deployment".into(),
        name: name.into(),
        is_managed: false,
    };
    Pods::from([("10.0.0.7".parse().unwrap(), workload)])
}

fn observed(lines: &[&str]) -> Observations {
    let mut observations = Observations::default();
    for what in lines {
        observations.add(Decision::parse(&line(what)).unwrap());
    }
    observations.assign(pods("shop"));
    observations
}

fn suggested(lines: &[&str]) -> Suggestion {
    suggest(&valid_resource(), &observed(lines), BTreeSet::new()).remove(0)
}

fn rule(kind: &str, name: &str, operation: &str) -> Value {
    json!({"resource": {"type": kind, "name": name}, "operations": [operation]})
}

#[test]
fn a_workload_gets_what_it_used_and_nothing_that_it_listed_or_was_denied() {
    let suggestion = suggested(&[
        "Allowed DESCRIBE Metadata Topic:carts",
        "Allowed DESCRIBE Metadata Topic:salaries",
        "Allowed WRITE Produce Topic:carts",
        "Allowed DESCRIBE FindCoordinator Group:shop",
        "Allowed READ Heartbeat Group:shop",
        "Allowed DESCRIBE ListGroups Group:payroll",
        "Denied READ Fetch Topic:secrets",
    ]);

    assert_eq!(
        suggestion.user["spec"]["acls"],
        json!([rule("Topic", "carts", "Write"), rule("Group", "shop", "Read")])
    );
    assert_eq!(
        suggestion.notes,
        [
            "these requests were denied, and stay so: Read on Topic secrets",
            "it only listed these or looked them up, and gets no ACL for them: Group payroll, Topic salaries"
        ]
    );
}

#[test]
fn names_from_clients_stay_text() {
    let odd = "a for request = Fetch with resourceRefCount = 1 on resource = Topic:LITERAL:b";
    let suggestion = suggested(&[
        "Allowed READ Heartbeat Group:*",
        &format!("Allowed READ Heartbeat Group:{odd}"),
    ]);

    assert_eq!(suggestion.user["spec"]["acls"], json!([rule("Group", odd, "Read")]));
    assert!(
        suggestion.notes[0].contains("\"*\", so it's left out"),
        "{suggestion:?}"
    );
}

#[test]
fn a_streams_application_gets_its_role() {
    let suggestion = suggested(&[
        "Allowed READ Fetch Topic:clicks",
        "Allowed READ Fetch Topic:totals-input",
        "Allowed READ Heartbeat Group:totals",
        "Allowed WRITE Produce Topic:totals-sums-changelog",
        "Allowed WRITE EndTxn TransactionalId:totals-5f1c-1",
    ]);

    let spec = &suggestion.user["spec"];
    assert_eq!(spec["roles"], json!([{"type": "Streams", "applicationId": "totals"}]));
    assert_eq!(
        spec["acls"],
        json!([rule("Topic", "clicks", "Read"), rule("Topic", "totals-input", "Read")])
    );
}

#[test]
fn a_suggestion_replaces_no_existing_user() {
    let observations = observed(&["Allowed WRITE Produce Topic:carts"]);
    let all = suggest(&valid_resource(), &observations, ["shop".to_owned()].into());
    assert_eq!(all[0].user["metadata"]["name"], "shop-2");
}

#[test]
fn an_address_that_changes_its_workload_belongs_to_neither() {
    let mut observations = observed(&[]);
    observations.add(Decision::parse(&line("Allowed READ Fetch Topic:salaries")).unwrap());
    observations.assign(pods("payroll"));

    let clients: Vec<String> = observations.clients.keys().map(Client::to_string).collect();
    assert_eq!(clients, ["address 10.0.0.7"]);
}

#[test]
fn a_forged_line_is_dropped_and_an_unused_role_is_named() {
    let producer = |topic: &str| json!({"type": "Producer", "topic": {"name": topic}});
    let access = json!({"roles": [producer("carts"), producer("old")]});
    let access: AnonymousAccess = serde_json::from_value(access).unwrap();
    let acls: BTreeSet<AclBinding> = anonymous::bindings(&access, &[]);

    let mut observations = observed(&[
        "Allowed WRITE Produce Topic:carts",
        "Allowed DESCRIBE Metadata Topic:old",
        "Allowed READ Fetch Topic:salaries",
    ]);
    assert_eq!(observations.keep_granted(&acls), 1);

    let unused = observations.unused(&acls);
    let names: Vec<&str> = unused.iter().map(|acl| acl.resource_name.as_str()).collect();
    assert_eq!(names, ["old", "old"]);
}

#[test]
fn a_pod_belongs_to_the_workload_that_people_wrote() {
    for (kind, owner, expected) in [
        ("ReplicaSet", "shop-web-5d9c7", "Deployment n/shop-web"),
        ("ReplicaSet", "shop-web", "ReplicaSet n/shop-web"),
        ("Job", "report-29981520", "CronJob n/report"),
        ("Job", "report-7", "Job n/report-7"),
    ] {
        let owner = json!({"apiVersion": "v1", "kind": kind, "name": owner, "uid": "", "controller": true});
        let metadata = json!({"namespace": "n", "labels": {"pod-template-hash": "5d9c7"}, "ownerReferences": [owner]});
        let pod = serde_json::from_value(json!({"metadata": metadata})).unwrap();
        assert_eq!(Client::Workload(Workload::of(&pod)).to_string(), expected);
    }
}

fn acls_for_all_topics() -> BTreeSet<AclBinding> {
    let access = json!({"roles": [{"type": "Producer", "topic": {"name": "*"}}]});
    anonymous::bindings(&serde_json::from_value(access).unwrap(), &[])
}

#[test]
fn an_indented_line_or_one_that_a_denial_contradicts_is_forged() {
    let forged = "Allowed WRITE Produce Topic:__connect-pipes.config";

    assert_eq!(observed(&[forged]).keep_granted(&acls_for_all_topics()), 1);
    assert_eq!(Decision::parse(&format!("\t{}", line(forged))), None);
}

#[test]
fn the_indentation_after_a_carriage_return_is_no_part_of_a_name() {
    for (logged, name) in [("a\r\tb", "a\rb"), ("billing\r\t", "billing\r")] {
        let decision = Decision::parse(&line(&format!("Allowed READ JoinGroup Group:{logged}")));
        assert_eq!(decision.unwrap().access.name, name);
    }
}

#[test]
fn the_probe_for_an_idempotent_producer_is_no_topic() {
    let probe = line("Allowed WRITE InitProducerId Topic:hardcode").replace("Count = 1", "Count = 0");
    assert_eq!(Decision::parse(&probe), None);
}

#[test]
fn a_reader_of_a_changelog_is_no_streams_application() {
    let suggestion = suggested(&[
        "Allowed READ Fetch Topic:orders-changelog",
        "Allowed READ Heartbeat Group:orders",
    ]);
    assert_eq!(suggestion.user["spec"]["roles"], Value::Null);
}

#[test]
fn a_suggestion_never_has_the_name_of_a_super_user() {
    let mut cluster = valid_resource();
    cluster.spec.security.authorization.super_users = vec!["User:shop".into()];

    let all = suggest(
        &cluster,
        &observed(&["Allowed WRITE Produce Topic:carts"]),
        BTreeSet::new(),
    );

    assert_eq!(all[0].user["metadata"]["name"], "shop-2");
}

#[test]
fn a_generated_group_gets_a_prefix() {
    for (prefix, random) in [
        ("anonymous.", "0b68fa30-05ff-4e07-a80c-72371a8b0177"),
        ("console-consumer-", "48213"),
    ] {
        let suggestion = suggested(&[&format!("Allowed READ Heartbeat Group:{prefix}{random}")]);

        assert_eq!(
            suggestion.user["spec"]["acls"][0]["resource"],
            json!({"type": "Group", "name": prefix, "patternType": "Prefixed"})
        );
        assert!(suggestion.notes[0].contains("looks random"));
    }
}

#[test]
fn a_pattern_and_a_group_outside_of_the_teams_prefixes_get_a_note() {
    let mut cluster = valid_resource();
    cluster.metadata.namespace = Some("platform".into());
    cluster.spec.teams = serde_json::from_value(json!([{"namespace": "kafka", "topicPrefixes": ["shop."]}])).unwrap();
    let observations = observed(&[
        "Allowed DESCRIBE Metadata Topic:shop.a",
        "Allowed READ Fetch Topic:shop.a",
        "Allowed READ Heartbeat Group:other",
    ]);

    let notes = suggest(&cluster, &observations, BTreeSet::new())[0].notes.concat();

    assert!(
        notes.contains("subscribes to a pattern") && notes.contains("will reject"),
        "{notes}"
    );
}

#[test]
fn a_streams_application_gets_no_role_that_would_reach_the_topics_of_others() {
    let mut observations = observed(&[
        "Allowed READ Heartbeat Group:stock",
        "Allowed WRITE Produce Topic:stock-a-changelog",
    ]);
    observations.topics = ["stock-eu-a-changelog", "stock-prices"].map(str::to_owned).into();

    let suggestion = suggest(&valid_resource(), &observations, BTreeSet::new()).remove(0);

    assert_eq!(suggestion.user["spec"]["roles"], Value::Null);
    assert!(suggestion.notes[0].ends_with("topics: stock-eu-a-changelog"));
}

#[test]
fn a_topic_that_was_looked_up_by_its_name_may_be_described() {
    for (other_topic, acls) in [
        ("salaries", json!([rule("Topic", "dead", "Describe")])),
        ("__consumer_offsets", Value::Null),
    ] {
        let mut observations = observed(&["Allowed DESCRIBE Metadata Topic:dead"]);
        observations.topics = ["dead", other_topic].map(str::to_owned).into();

        observations.find_lookups(&acls_for_all_topics());

        assert_eq!(
            suggest(&valid_resource(), &observations, BTreeSet::new())[0].user["spec"]["acls"],
            acls
        );
    }
}

#[test]
fn a_job_that_ends_between_two_listings_keeps_its_own_requests() {
    let at = |second| jiff::Timestamp::from_second(second).unwrap();
    let mut observations = observed(&[]);
    // Both pods have the same address, one after the other. The watch reports each two seconds after its start.
    for (name, second) in [("shop", 0), ("job", 10)] {
        let (address, workload) = pods(name).pop_first().unwrap();
        observations.add_holder(
            address,
            super::address_history::Holder {
                workload,
                started_at: at(second),
                seen_at: at(second + 2),
            },
        );
    }

    // Until second 10, only `shop` can have the address, and from second 12 on, `job` has it. In between, either may.
    for (topic, second) in [("carts", 5), ("unclear", 11), ("salaries", 13)] {
        let decision = Decision::parse(&line(&format!("Allowed READ Fetch Topic:{topic}")));
        observations.add_at(decision.unwrap(), at(second));
    }
    observations.assign(Pods::new());

    let found: Vec<String> = observations
        .clients
        .iter()
        .map(|(client, accesses)| format!("{client}: {}", accesses.first().unwrap().name))
        .collect();
    assert_eq!(
        found,
        [
            "Deployment kafka/job: salaries",
            "Deployment kafka/shop: carts",
            "address 10.0.0.7: unclear"
        ]
    );
}

#[test]
fn a_topic_that_was_listed_and_then_inspected_can_still_be_listed() {
    let suggestion = suggested(&[
        "Allowed DESCRIBE Metadata Topic:carts",
        "Allowed DESCRIBE_CONFIGS DescribeConfigs Topic:carts",
    ]);

    assert_eq!(
        suggestion.user["spec"]["acls"][0]["operations"],
        json!(["Describe", "DescribeConfigs"])
    );
}
