//! Joins what `validate` finds with what only a plan can find, each with its file and line.

use super::summary::Summary;
use crate::cli::manifests::Manifests;
use crate::cli::validate::Validation;
use crate::cli::validate::problem::{Problem, Problems, ResourceId, Severity};
use crate::cli::validate::report::Entry;
use crate::cli::validate::resources::Resources;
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
            problems.add_finding(id, Severity::Warning, warning);
        }
    }

    for change in summary.others.iter().flat_map(|others| &others.changes) {
        let Some(&id) = ids.get(&change.resource) else { continue };
        for finding in &change.findings {
            problems.add_finding(id, Severity::Error, finding);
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
        others.warnings.extend(repeated_topics_and_users(&validation.resources));
    }
}

/// `validate` accepts copies in other folders, but a plan is for one Kubernetes cluster.
fn repeated_topics_and_users(resources: &Resources) -> Vec<String> {
    let is_compared = |id: &&ResourceId| resources.topics.contains_key(id) || resources.users.contains_key(id);
    let copies = resources.unreported_copies.iter().filter(is_compared);

    copies
        .filter_map(|id| resources.identities.get(*id))
        .map(|resource| format!("{resource}: the input has this resource twice, and the last one counts"))
        .collect()
}
