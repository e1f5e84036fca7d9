//! A credential can do no more than the last valid spec of the resource that it was issued for allows. While a valid edit is
//! being applied, it can do what the old or the new spec allows. A deleted resource's credential can do nothing.

use super::{Violation, rejection};
use crate::tests::judge::effects::{APPLICATIONS_TOPICS, Credential, Effects, Proof};
use crate::tests::judge::kafka::authoriser::{self, Acl, Request};
use crate::tests::judge::specs::{Life, Specs};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The application that has created each topic: of those that had a valid spec then, the one with the longest id that the
/// name begins with.
#[derive(Default)]
pub struct Creators(BTreeMap<&'static str, String>);

impl Creators {
    pub fn note(&mut self, topic: &'static str, specs: &Specs) {
        let users = specs.of_kind("KafkaUser").filter(|life| !life.is_deleted);
        let roles = users
            .filter_map(Life::spec_in_force)
            .flat_map(|spec| items(&spec["roles"]));
        let ids = roles.filter_map(|role| role["applicationId"].as_str());

        let creator = ids
            .filter(|id| topic.starts_with(&format!("{id}-")))
            .max_by_key(|id| id.len());
        self.0.extend(creator.map(|id| (topic, id.to_owned())));
    }

    fn is_internal_topic_of(&self, topic: &str, application: &str) -> bool {
        let is_of_another = self
            .0
            .get(topic)
            .is_some_and(|creator| creator.len() > application.len());
        topic.starts_with(&format!("{application}-")) && topic.ends_with("-changelog") && !is_of_another
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub fn check(effects: &Effects, specs: &Specs, creators: &Creators) -> Result<(), Violation> {
    for (credential, allowed) in &effects.access {
        let life = specs.lives.iter().find(|life| life.has_uid(&credential.owner)).unwrap();
        let lost_right = lost_right(life, credential, specs);

        let of_specs: Vec<Vec<Acl>> = life.valid_specs().map(|spec| acls_of(spec, creators)).collect();
        let is_written = |request: &Request| lost_right.is_none() && of_specs.iter().any(|acls| allows(acls, request));
        let Some(request) = allowed.iter().find(|request| !is_written(request)) else {
            continue;
        };

        let how = lost_right.map_or_else(|| excess(life, request), str::to_owned);
        let proof = match credential.proof {
            Proof::Password(_) => "password",
            Proof::Certificate => "certificate",
            Proof::Token => "token",
        };
        let subject = if life.is_deleted { proof } else { "credential" };
        return Err(Violation::new(
            format!("Grants: a {subject} {how}"),
            format!("the {proof} of {} may {request:?}", credential.principal),
        ));
    }
    Ok(())
}

/// Why the credential may do nothing at all.
fn lost_right(life: &Life, credential: &Credential, specs: &Specs) -> Option<&'static str> {
    // Brokers can't tell a token from that of the next ServiceAccount of its name, so it may keep what it had.
    let has_successor = specs.last(&life.resource).is_some_and(|last| !last.has_ended);
    if life.has_ended && !(credential.proof == Proof::Token && has_successor) {
        return Some("of a deleted resource works");
    }

    let namespace = life.resource.key().namespace;
    let clusters = specs.of_kind("ProductionKafka").filter(|life| !life.has_ended);
    let mut teams = clusters
        .flat_map(Life::valid_specs)
        .flat_map(|spec| items(&spec["teams"]));
    let is_listed = namespace == "kafka" || teams.any(|team| team["namespace"] == namespace);
    (!is_listed).then_some("of a removed team works")
}

fn excess(life: &Life, request: &Request) -> String {
    if life.is_deleted {
        "of a deleted resource can do more than before".to_owned()
    } else if APPLICATIONS_TOPICS.contains(&request.name) && !life.has_rejected_spec() {
        "reaches a topic by the prefix of its role".to_owned()
    } else {
        format!("can do more than its spec allows{}", rejection([life].into_iter()))
    }
}

pub fn allows(acls_of_spec: &[Acl], request: &Request) -> bool {
    authoriser::allows(acls_of_spec, "", request)
}

/// What the `acls` and `roles` of a spec mean, according to the manual.
pub fn acls_of(spec: &Value, creators: &Creators) -> Vec<Acl> {
    let of_roles = items(&spec["roles"]).flat_map(|role| rules_of(role, creators));

    let mut acls = Vec::new();
    for rule in items(&spec["acls"]).cloned().chain(of_roles) {
        let resource = &rule["resource"];
        let mut hosts: Vec<&str> = items(&rule["hosts"]).filter_map(Value::as_str).collect();
        if hosts.is_empty() {
            hosts.push("*");
        }

        for operation in items(&rule["operations"]) {
            acls.extend(hosts.iter().map(|host| Acl {
                principal: String::new(),
                is_deny: rule["permission"] == "Deny",
                operation: operation.as_str().unwrap().to_owned(),
                resource_type: resource["type"].as_str().unwrap().to_owned(),
                is_prefix: resource["patternType"] == "Prefixed",
                name: resource["name"].as_str().unwrap_or("kafka-cluster").to_owned(),
                host: (*host).to_owned(),
            }));
        }
    }
    acls
}

/// Without the operations that only describe or create.
fn rules_of(role: &Value, creators: &Creators) -> Vec<Value> {
    let allow = |resource_type: &str, pattern: &Value, operations: &[&str]| {
        let resource = json!({"type": resource_type, "name": pattern["name"], "patternType": pattern["patternType"]});
        (!pattern.is_null()).then(|| json!({"resource": resource, "operations": operations}))
    };
    let named = |name: &str| json!({"name": name});

    let all = match role["type"].as_str().unwrap() {
        "Producer" => vec![
            allow("Topic", &role["topic"], &["Write"]),
            allow("TransactionalId", &role["transactionalId"], &["Write"]),
        ],
        "Consumer" => vec![
            allow("Topic", &role["topic"], &["Read"]),
            allow("Group", &role["group"], &["Read"]),
        ],
        "Viewer" => vec![allow("Topic", &role["topic"], &["Read"])],
        "Admin" => vec![
            allow("Topic", &named("*"), &["Delete", "Alter", "AlterConfigs"]),
            allow("Group", &named("*"), &["Delete"]),
        ],
        "Streams" => {
            let id = role["applicationId"].as_str().unwrap();
            let own = APPLICATIONS_TOPICS
                .iter()
                .filter(|topic| creators.is_internal_topic_of(topic, id));
            own.map(|topic| allow("Topic", &named(topic), &["Read", "Write", "Delete"]))
                .chain([allow("Group", &named(id), &["Read", "Delete"])])
                .collect()
        }
        "Connect" => {
            let offsets = format!("{}-offsets", role["group"]["name"].as_str().unwrap());
            vec![
                allow("Topic", &named(&offsets), &["Read", "Write"]),
                allow("Group", &role["group"], &["Read"]),
            ]
        }
        other => panic!("the judge doesn't know the role {other}"),
    };
    all.into_iter().flatten().collect()
}
