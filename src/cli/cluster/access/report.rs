//! What `access` prints. Names come from clients, so each is escaped.

use super::observer::Observation;
use crate::cli::manifests::yaml::{self, YamlError};
use crate::cli::output::terminal::{plain, table};
use productionkafka_decisions::model::text::short_list;
use productionkafka_decisions::planner::users::access::observations::Observations;
use productionkafka_decisions::planner::users::access::suggestion::Suggestion;
use productionkafka_decisions::planner::users::acl::line;
use productionkafka_kafka_client::AclBinding;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const MAX_LISTED_ACLS: usize = 200;

/// A row for each resource that a client used or was denied. One that it only listed has none.
pub fn accesses(observed: &Observations) -> String {
    let mut rows: BTreeMap<[String; 4], BTreeSet<String>> = BTreeMap::new();
    for (client, accesses) in &observed.clients {
        for access in accesses
            .iter()
            .filter(|access| !access.is_allowed || !access.is_listing)
        {
            let resource = format!("{:?} {}", access.resource_type, access.name);
            let result = if access.is_allowed { "allowed" } else { "DENIED" };
            let row = [
                client.to_string(),
                access.principal.clone(),
                resource,
                result.to_owned(),
            ];
            rows.entry(row).or_default().insert(format!("{:?}", access.operation));
        }
    }

    let rows = rows
        .into_iter()
        .map(|([client, principal, resource, result], operations)| {
            let operations = Vec::from_iter(operations).join(", ");
            [client, principal, resource, result, operations].map(plain)
        });
    table(Some(["CLIENT", "PRINCIPAL", "RESOURCE", "RESULT", "OPERATIONS"]), rows)
}

/// A row for each client that Kafka has rejected before it had a principal.
pub fn failed_logins(observed: &Observations) -> String {
    let rows = observed.failed_logins.iter().map(|((client, reason), count)| {
        [client.to_string(), count.to_string(), reason.explanation().to_owned()].map(plain)
    });
    table(Some(["CLIENT", "FAILED LOGINS", "REASON"]), rows)
}

/// A file for `kubectl apply`.
pub fn manifests(suggestions: &[Suggestion]) -> Result<String, YamlError> {
    let manifest = |suggestion: &Suggestion| {
        let comments: String = std::iter::once(&suggestion.client.to_string())
            .chain(&suggestion.notes)
            .map(|text| comment(text))
            .collect();
        Ok(format!("---\n{comments}{}", yaml::to_string(&suggestion.user)?))
    };
    suggestions.iter().map(manifest).collect()
}

/// Go's YAML parser also ends a line at U+0085, U+2028 and U+2029, so only ASCII is written as it is.
fn comment(text: &str) -> String {
    let escape = |letter: char| match letter {
        ' '..='~' => letter.to_string(),
        _ => letter.escape_unicode().to_string(),
    };
    format!("# {}\n", text.chars().map(escape).collect::<String>())
}

/// The clients that get no user, and the ACLs that nobody used.
pub fn without_suggestion(observed: &Observations, unused: &[&AclBinding]) -> String {
    let unknown = observed.clients.keys().filter(|client| client.workload().is_none());
    let mut lines: Vec<String> = unknown
        .map(|client| format!("no user for {client}, because no pod is known to have it"))
        .collect();

    let unused = unused
        .iter()
        .map(|acl| format!("unused: {} {}", acl.principal, line::write(acl)));
    lines.extend(short_list(unused, MAX_LISTED_ACLS));
    lines.iter().map(|line| format!("{}\n", plain(line))).collect()
}

/// What the observation can't show.
pub fn limits(observation: &Observation) -> String {
    let gaps = observation
        .gaps
        .iter()
        .map(|gap| format!("incomplete: {}\n", plain(gap)));
    format!(
        "{}observed for {} s. What didn't happen in this time is missing: a job that didn't run, a topic for errors, or \
         what an application does only when it starts. Super users aren't shown",
        gaps.collect::<String>(),
        observation.duration.as_secs()
    )
}

pub fn document(observation: &Observation, unused: &[&AclBinding], suggestions: &[Suggestion]) -> Value {
    let clients = observation.observed.clients.iter();
    let clients: Vec<Value> = clients
        .map(|(client, accesses)| json!({"client": client, "accesses": accesses}))
        .collect();
    let failed_logins = observation.observed.failed_logins.iter();
    let failed_logins: Vec<Value> = failed_logins
        .map(|((client, reason), count)| json!({"client": client, "reason": reason, "count": count}))
        .collect();

    json!({
        "seconds": observation.duration.as_secs(),
        "gaps": observation.gaps,
        "clients": clients,
        "failedLogins": failed_logins,
        "unusedAcls": unused,
        "suggestions": suggestions,
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_name_can_not_end_a_comment() {
        assert_eq!(super::comment("a\u{2028}kind: X\n"), "# a\\u{2028}kind: X\\u{a}\n");
    }
}
