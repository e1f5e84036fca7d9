//! Controls of the environment of the pods: the operator's account, admission policies, network policies, volumes,
//! and the status of the resource.

use super::live_objects::{LiveObjects, Rule};
use super::pods::selects;
use super::verdict::{ControlResult, Verdict, items, name, text, unless};
use crate::model::disks::encryption_at_rest::NOT_SHOWN;
use crate::model::text::first_chars;
use productionkafka_api::{ConditionType, DELETION_PROTECTION};

fn rules(seen: &LiveObjects, find_problems: impl Fn(&[Rule]) -> Vec<String>, fine: &str) -> ControlResult {
    match &seen.rules {
        None => (
            Verdict::NotChecked,
            "asking in the name of the operator's account isn't allowed".into(),
        ),
        Some(rules) if rules.is_empty() => (Verdict::NotChecked, "no such account has rights here".into()),
        Some(rules) => unless(&find_problems(rules), fine.to_owned()),
    }
}

fn covers(list: &[String], wanted: &str) -> bool {
    list.iter().any(|entry| entry == wanted || entry == "*")
}

/// All `verbs` on `resources` that the rules allow, as text.
fn permitted<'a>(
    rules: &'a [Rule],
    verbs: &'a [&'a str],
    resources: &'a [&'a str],
) -> impl Iterator<Item = String> + 'a {
    let pairs = resources
        .iter()
        .flat_map(move |resource| verbs.iter().map(move |verb| (*verb, *resource)));
    let allowed = move |(verb, resource): &(&str, &str)| {
        rules
            .iter()
            .any(|rule| covers(&rule.verbs, verb) && covers(&rule.resources, resource))
    };

    pairs
        .filter(allowed)
        .map(|(verb, resource)| format!("it may {verb} {resource}"))
}

pub fn no_wildcards(seen: &LiveObjects) -> ControlResult {
    let find_problems = |rules: &[Rule]| {
        let has_wildcard = |rule: &&Rule| {
            [&rule.groups, &rule.resources, &rule.verbs]
                .into_iter()
                .any(|list| list.iter().any(|entry| entry == "*"))
        };
        rules
            .iter()
            .filter(has_wildcard)
            .map(|rule| format!("a rule on {} has *", rule.resources.join(", ")))
            .collect()
    };
    rules(seen, find_problems, "no rule of the operator's account has *")
}

/// Resources that grant permissions.
pub(crate) const ROLES: &[&str] = &["roles", "rolebindings", "clusterroles", "clusterrolebindings"];
/// Resources that give access to pods or to other accounts.
pub(crate) const INTO_PODS: &[&str] = &[
    "pods/exec",
    "pods/attach",
    "pods/portforward",
    "nodes/proxy",
    "serviceaccounts/token",
];
/// Verbs that read Secrets without naming them.
pub(crate) const SECRET_LISTS: &[&str] = &["list", "watch"];

pub fn no_roles(seen: &LiveObjects) -> ControlResult {
    const VERBS: &[&str] = &["create", "update", "patch", "delete", "bind", "escalate"];
    rules(
        seen,
        |rules| permitted(rules, VERBS, ROLES).collect(),
        "the operator's account can't change rights",
    )
}

pub fn no_exec(seen: &LiveObjects) -> ControlResult {
    let find_problems = |rules: &[Rule]| {
        let other = permitted(rules, &["impersonate"], &["users", "groups", "serviceaccounts"]);
        permitted(rules, &["create", "get"], INTO_PODS).chain(other).collect()
    };
    rules(
        seen,
        find_problems,
        "the operator's account can't enter pods or act as somebody else",
    )
}

pub fn no_listing_of_secrets(seen: &LiveObjects) -> ControlResult {
    rules(
        seen,
        |rules| permitted(rules, SECRET_LISTS, &["secrets"]).collect(),
        "the operator's account reads Secrets by name only",
    )
}

/// The chart names its policies with a prefix for the Helm release. An end alone proves nothing, because other policies
/// end with the same words. Without `prefix`, the policies of any one release count.
fn policy(seen: &LiveObjects, prefix: Option<&str>, ends: &[&str], fine: &str) -> ControlResult {
    let Some(bound) = &seen.admission else {
        return (Verdict::NotChecked, "admission policies can't be read".into());
    };

    let is_bound = |prefix: &str, end: &str| bound.iter().any(|name| name.strip_prefix(prefix) == Some(end));
    let most_complete = bound
        .iter()
        .filter_map(|name| ends.iter().find_map(|end| name.strip_suffix(end)))
        .max_by_key(|prefix| ends.iter().filter(|end| is_bound(prefix, end)).count());
    let prefix = prefix.or(most_complete).unwrap_or_default();

    let missing = ends.iter().filter(|end| !is_bound(prefix, end));
    let problems: Vec<String> = missing
        .map(|end| format!("no admission policy …{end} is bound with the action Deny"))
        .collect();
    unless(&problems, fine.to_owned())
}

pub fn jailed(seen: &LiveObjects) -> ControlResult {
    // The policies of another release confine another account.
    let operator = seen.operator.0.as_ref().ok();
    let prefix = operator.map(|operator| [text(operator, "/metadata/namespace"), name(operator)].join("-"));

    policy(
        seen,
        prefix.as_deref(),
        &["-workloads", "-objects", "-resources"],
        "the operator's account is kept to its own objects and harmless pods",
    )
}

pub fn protected(seen: &LiveObjects) -> ControlResult {
    let is_enabled = seen
        .resource
        .pointer("/spec/maintenance/deletionProtection")
        .and_then(serde_json::Value::as_bool);
    if is_enabled != Some(true) {
        return (Verdict::Fail, "maintenance.deletionProtection is off".into());
    }

    let finalizers = seen
        .resource
        .pointer("/metadata/finalizers")
        .and_then(serde_json::Value::as_array);
    let has_finalizer = finalizers.is_some_and(|names| names.iter().any(|finalizer| finalizer == DELETION_PROTECTION));
    if !has_finalizer {
        let why = format!("the finalizer {DELETION_PROTECTION} isn't set; the operator's log says why");
        return (Verdict::Fail, why);
    }

    let owned = seen
        .claims
        .iter()
        .filter(|claim| items(claim, "/metadata/ownerReferences").next().is_some());
    let owned: Vec<String> = owned
        .map(|claim| format!("PVC {} is deleted with its owner", name(claim)))
        .collect();
    if !owned.is_empty() {
        return unless(&owned, String::new());
    }

    policy(
        seen,
        None,
        &["-protected-clusters", "-kept-data"],
        "protected by policies and a finalizer, and volumes have no owner",
    )
}

fn condition_result(seen: &LiveObjects, kind: ConditionType, is_fine: impl Fn(&str, &str) -> bool) -> ControlResult {
    let kind = kind.as_str();
    let found = items(&seen.resource, "/status/conditions").find(|condition| text(condition, "/type") == kind);
    let Some(found) = found else {
        return (Verdict::Fail, format!("the status has no condition {kind}"));
    };

    let status = text(found, "/status");
    let reason = text(found, "/reason");
    let evidence = format!("{kind}={status}, {reason}: {}", text(found, "/message"));
    // Encryption without evidence is unknown, but the control asks for the evidence.
    let verdict = if status == "Unknown" && reason != NOT_SHOWN {
        Verdict::NotChecked
    } else if is_fine(status, reason) {
        Verdict::Pass
    } else {
        Verdict::Fail
    };

    (verdict, first_chars(&evidence, 300))
}

pub fn version(seen: &LiveObjects) -> ControlResult {
    condition_result(seen, ConditionType::Upgradeable, |_, reason| reason != "Vulnerable")
}

pub fn certificates(seen: &LiveObjects) -> ControlResult {
    condition_result(seen, ConditionType::CertificatesValid, |status, _| status == "True")
}

pub fn at_rest(seen: &LiveObjects) -> ControlResult {
    condition_result(seen, ConditionType::EncryptedAtRest, |status, _| status == "True")
}

/// Policies must select every pod for both directions. Then Kubernetes denies all traffic that no policy allows.
pub fn default_deny(seen: &LiveObjects) -> ControlResult {
    let is_closed = |pod: &serde_json::Value, direction: &str| {
        seen.policies.iter().any(|policy| {
            selects(policy.pointer("/spec/podSelector"), pod)
                && items(policy, "/spec/policyTypes").any(|policy_type| policy_type == direction)
        })
    };

    let mut problems = Vec::new();
    for pod in &seen.pods {
        let open = ["Ingress", "Egress"]
            .into_iter()
            .find(|direction| !is_closed(pod, direction));
        if let Some(direction) = open {
            problems.push(format!("no NetworkPolicy selects {} for {direction}", name(pod)));
        }
    }

    let without_ports = seen.policies.iter().filter(|policy| {
        let mut rules = items(policy, "/spec/ingress");
        rules.any(|rule| rule.get("ports").is_none())
    });
    problems.extend(without_ports.map(|policy| format!("NetworkPolicy {} opens every port", name(policy))));

    unless(
        &problems,
        format!(
            "{} NetworkPolicies select every pod for both directions",
            seen.policies.len()
        ),
    )
}
