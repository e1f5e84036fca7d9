//! A `KafkaUser` for each workload, with the ACLs for what it did and no others.

use super::decision::Access;
use super::needs::Needs;
use super::observations::Observations;
use super::workload::{Client, Workload};
use crate::model::principals::ANONYMOUS;
use crate::model::text::{first_chars, short_list};
use crate::planner::teams;
use productionkafka_api::{AuthenticationType, GROUP, KafkaUser, ProductionKafka, VERSION};
use productionkafka_kafka_client::{AclOperation, AclResourceType};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Leaves room for a number.
const MAX_USER_NAME: usize = 54;

#[derive(Debug, Serialize)]
pub struct Suggestion {
    pub client: Client,
    /// What to check before it's applied.
    pub notes: Vec<String>,
    pub user: Value,
}

/// `taken`: the names of existing users, which applying a suggestion must not replace.
pub fn suggest(cluster: &ProductionKafka, observed: &Observations, mut taken: BTreeSet<String>) -> Vec<Suggestion> {
    // A user of such a name would be a super user with a password.
    let super_users = cluster.spec.security.authorization.super_users.iter();
    taken.extend(super_users.map(|principal| principal.trim_start_matches("User:").to_owned()));

    let mut all = Vec::new();
    for (client, accesses) in &observed.clients {
        let Client::Workload(workload) = client else {
            continue;
        };
        if workload.is_managed {
            continue;
        }

        let mut notes = Vec::new();
        let mut user = empty_user(cluster, workload, &mut taken, &mut notes);
        let needs = Needs::of(accesses, &observed.topics, &mut notes);
        if let Some(spec) = user.get_mut("spec").and_then(Value::as_object_mut) {
            let lists = [("roles", needs.roles()), ("acls", needs.acls(&mut notes))];
            let filled = lists.into_iter().filter(|(_, list)| !list.is_empty());
            spec.extend(filled.map(|(field, list)| (field.to_owned(), list.into())));
        }

        notes.extend(suggestion_caveats(accesses));
        notes.extend(team_rejection(cluster, &user));
        all.push(Suggestion {
            client: client.clone(),
            notes,
            user,
        });
    }
    all
}

fn team_rejection(cluster: &ProductionKafka, user: &Value) -> Option<String> {
    let user: KafkaUser = productionkafka_api::json::typed(user).ok()?;
    let team = teams::team_of(&user, &cluster.spec.teams)?;
    let rejection = teams::grant_rejection(&user, team, None)?;

    Some(format!("the operator will reject this user: {}", rejection.message()))
}

fn empty_user(
    cluster: &ProductionKafka,
    workload: &Workload,
    taken: &mut BTreeSet<String>,
    notes: &mut Vec<String>,
) -> Value {
    let own_namespace = cluster.metadata.namespace.as_deref().unwrap_or_default();
    let mut teams = cluster.spec.teams.iter();
    let team = teams.find(|team| team.namespace == workload.namespace);

    let mut name = workload.name.clone();
    if let Some(team) = team {
        let has_prefix = team.user_prefixes.iter().any(|prefix| name.starts_with(prefix));
        if !has_prefix && let Some(prefix) = team.user_prefixes.first() {
            name.insert_str(0, prefix);
        }
    } else if workload.namespace != own_namespace {
        name = format!("{}-{name}", workload.namespace);
        notes.push(format!(
            "its Secret will be in namespace {own_namespace}: copy it, or make {} a team (docs/team-namespaces.md)",
            workload.namespace
        ));
    }

    let has_listener = |kind| {
        cluster
            .spec
            .listeners
            .iter()
            .any(|listener| listener.is_for_secrets(kind))
    };
    let kind = if has_listener(AuthenticationType::Mtls) && !has_listener(AuthenticationType::ScramSha512) {
        AuthenticationType::Mtls
    } else {
        AuthenticationType::ScramSha512
    };

    let mut spec = json!({"cluster": cluster.metadata.name, "authentication": {"type": kind}});
    if let (Some(fields), Some(_)) = (spec.as_object_mut(), team) {
        fields.insert("clusterNamespace".into(), own_namespace.into());
    }

    let namespace = team.map_or(own_namespace, |team| &team.namespace);
    json!({
        "apiVersion": format!("{GROUP}/{VERSION}"),
        "kind": "KafkaUser",
        "metadata": {"name": free_name(&name, taken), "namespace": namespace},
        "spec": spec,
    })
}

fn free_name(wanted: &str, taken: &mut BTreeSet<String>) -> String {
    let base = first_chars(wanted, MAX_USER_NAME);
    let base = base.trim_end_matches(['-', '.']);

    let mut name = base.to_owned();
    let mut number = 1;
    while !taken.insert(name.clone()) {
        number += 1;
        name = format!("{base}-{number}");
    }
    name
}

/// What was seen, and doesn't become an ACL.
fn suggestion_caveats(accesses: &BTreeSet<Access>) -> Vec<String> {
    let used = accesses.iter().filter(|access| access.is_allowed && !access.is_listing);
    let used: BTreeSet<&str> = used.map(|access| access.name.as_str()).collect();

    let mut principals = BTreeSet::new();
    let mut denied = BTreeSet::new();
    let mut listed = BTreeSet::new();
    let mut transactions = BTreeSet::new();
    let mut subscribed = BTreeSet::new();
    let lists_topics = accesses.iter().any(Access::is_topic_listing);
    for access in accesses {
        let Access {
            operation,
            resource_type,
            name,
            ..
        } = access;
        if access.principal != ANONYMOUS {
            principals.insert(access.principal.clone());
        }

        if !access.is_allowed {
            denied.insert(format!("{operation:?} on {resource_type:?} {name}"));
        } else if !used.contains(name.as_str()) {
            listed.insert(format!("{resource_type:?} {name}"));
        } else if *resource_type == AclResourceType::TransactionalId {
            transactions.insert(name.clone());
        } else if lists_topics && *resource_type == AclResourceType::Topic && *operation == AclOperation::Read {
            subscribed.insert(name.clone());
        }
    }

    let all = [
        (
            "it lists all topics; if it subscribes to a pattern, use a prefix instead of these",
            subscribed,
        ),
        (
            "it logs in already, so you can also copy these ACLs to that user",
            principals,
        ),
        ("these requests were denied, and stay so", denied),
        (
            "it only listed these or looked them up, and gets no ACL for them",
            listed,
        ),
        (
            "use a prefix if these transactional ids change with the pod",
            transactions,
        ),
    ];
    let found = all.into_iter().filter(|(_, names)| !names.is_empty());
    found
        .map(|(what, names)| format!("{what}: {}", short_list(names.into_iter(), 10).join(", ")))
        .collect()
}
