//! Joins what `validate` finds with what only a plan can find, each with its file and line.

use super::summary::Summary;
use super::topics_and_users::repetition_warning;
use crate::cli::manifests::Manifests;
use crate::cli::validate::Validation;
use crate::cli::validate::problem::{Problem, Problems, ResourceId, Severity};
use crate::cli::validate::report::Entry;
use crate::cli::validate::resources::{IN_OTHER_FILE, REPEATED};
use std::collections::{BTreeMap, HashSet};

/// What `validate` reports, except where the plan knows better.
pub fn before_plan(manifests: &Manifests, validation: &Validation) -> Vec<Entry> {
    // What is valid depends on what the cluster has, so only the plan of a cluster can tell its errors.
    let is_error_of_cluster = |problem: &Problem| {
        problem.severity == Severity::Error && validation.resources.clusters.contains_key(&problem.resource)
    };
    // A cluster that the input doesn't have may exist in Kubernetes.
    let is_missing_reference = |problem: &Problem| {
        problem.severity == Severity::Warning && ["spec.cluster", "spec.connect"].contains(&problem.field.as_str())
    };

    let of_operator = validation.of_operator.0.iter();
    let of_operator = of_operator.filter(|problem| !is_error_of_cluster(problem) && !is_missing_reference(problem));
    let all = validation.of_api_server.0.iter().chain(of_operator);
    let checked = all.filter(|problem| problem.severity != Severity::NotChecked);

    let entries = checked.filter_map(|problem| validation.entry(problem));
    manifests.problems.iter().cloned().chain(entries).collect()
}

/// Adds the findings that depend on what runs.
pub fn add_those_of_plan(summary: &mut Summary, validation: &Validation) {
    let identities = validation.resources.identities.iter().enumerate();
    let ids: BTreeMap<String, ResourceId> = identities.map(|(id, identity)| (identity.to_string(), id)).collect();
    let mut problems = Problems::default();

    for plan in summary.clusters.iter().map(|cluster| &cluster.preview) {
        let Some(&id) = ids.get(&format!("ProductionKafka {}/{}", plan.namespace, plan.name)) else {
            continue;
        };
        for finding in &plan.findings {
            problems.add(id, Severity::Error, &finding.path, &finding.message);
        }
        for warning in &plan.warnings {
            problems.add_message(id, Severity::Warning, "spec", warning);
        }
    }

    for change in summary.others.iter().flat_map(|others| &others.changes) {
        let Some(&id) = ids.get(&change.resource) else { continue };
        for finding in &change.findings {
            let (field, message) = finding.split_once(": ").unwrap_or(("spec", finding));
            problems.add(id, Severity::Error, field, message);
        }
    }

    let known: HashSet<String> = summary.problems.iter().map(Entry::description).collect();
    let entries = problems.0.iter().filter_map(|problem| validation.entry(problem));
    summary
        .problems
        .extend(entries.filter(|entry| !known.contains(&entry.description())));
    summary
        .problems
        .sort_by(|left, right| (&left.file, left.line).cmp(&(&right.file, right.line)));

    if let Some(others) = &mut summary.others {
        drop_known_repetitions(&mut others.warnings, &summary.problems);
    }
}

/// `validate` reports a resource that one folder has twice, and knows its file and line.
fn drop_known_repetitions(warnings: &mut Vec<String>, problems: &[Entry]) {
    let is_repetition = |entry: &&Entry| entry.message == REPEATED || entry.message.ends_with(IN_OTHER_FILE);
    let repetitions = problems.iter().filter(is_repetition);
    let resources = repetitions.filter_map(|entry| entry.resource.as_deref());

    let known: HashSet<String> = resources.map(repetition_warning).collect();
    warnings.retain(|warning| !known.contains(warning));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_resource_is_reported_once() {
        for message in [REPEATED.to_owned(), format!("a.yaml {IN_OTHER_FILE}")] {
            let problem = Entry {
                file: "b.yaml".to_owned(),
                line: 1,
                severity: Severity::Warning,
                resource: Some("KafkaTopic kafka/a".to_owned()),
                field: Some("metadata.name".to_owned()),
                message,
            };
            let mut warnings = Vec::from(["KafkaTopic kafka/a", "KafkaTopic kafka/b"].map(repetition_warning));

            drop_known_repetitions(&mut warnings, &[problem]);

            assert_eq!(warnings, [repetition_warning("KafkaTopic kafka/b")]);
        }
    }
}
