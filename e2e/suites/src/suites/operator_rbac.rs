//! Compares the permissions of the operator's account with the requests that it sent in all other suites, according
//! to the audit log. Unused permissions would only help an attacker.

use crate::harness::audit::Entry;
use crate::harness::suite::Suite;
use crate::harness::{Audit, Context, Report, install};
use anyhow::{Context as _, Result, ensure};
use jiff::Timestamp;
use local_cluster::cluster::Spec;
use local_cluster::paths;
use std::collections::BTreeSet;
use std::time::Duration;

/// The documentation page that lists the permissions.
const PAGE: &str = "docs/security.md";

/// API groups of permissions that every account has.
const EVERYBODYS: [&str; 2] = ["authorization.k8s.io", "authentication.k8s.io"];

/// Permissions that are needed, but don't appear in the audit log or aren't used by the suites that run in CI.
const UNSEEN: [(&str, &str); 14] = [
    (
        "update kafkabackups.productionkafka.dev/finalizers",
        "asked by OwnerReferencesPermissionEnforcement",
    ),
    (
        "update kafkarestores.productionkafka.dev/finalizers",
        "asked by OwnerReferencesPermissionEnforcement",
    ),
    (
        "update kafkaconnects.productionkafka.dev/finalizers",
        "asked by OwnerReferencesPermissionEnforcement",
    ),
    (
        "update kafkamirrors.productionkafka.dev/finalizers",
        "asked by OwnerReferencesPermissionEnforcement",
    ),
    (
        "update kafkatopics.productionkafka.dev/finalizers",
        "asked by OwnerReferencesPermissionEnforcement",
    ),
    (
        "update kafkausers.productionkafka.dev/finalizers",
        "asked by OwnerReferencesPermissionEnforcement",
    ),
    (
        "update productionkafkas.productionkafka.dev/finalizers",
        "asked by OwnerReferencesPermissionEnforcement",
    ),
    (
        "delete networkpolicies.networking.k8s.io",
        "of a resource that switches them off",
    ),
    (
        "delete poddisruptionbudgets.policy",
        "of a cluster whose nodes get both roles",
    ),
    (
        "delete tlsroutes.gateway.networking.k8s.io",
        "of a listener that is taken away",
    ),
    ("get persistentvolumes", "of a Kafka node whose pod isn't scheduled"),
    ("delete services", "of a listener that is taken away"),
    ("delete pods", "one that doesn't run what it should and serves nothing"),
    (
        "patch events.events.k8s.io",
        "an event that is said again within minutes",
    ),
];

/// `long`: names of the suites that needn't have run.
pub fn run(context: &Context, all: &[Suite], long: &[&str]) -> Result<Report> {
    let mut report = Report::of(context);
    let Some(audit) = &context.audit else {
        report.skip("the operator's permissions", "no audit log on this cluster");
        return Ok(report);
    };

    let mut entries = audit.since(Timestamp::UNIX_EPOCH, install::ACCOUNT)?;
    if let Ok(second) = Spec::read(&context.second_cluster()) {
        entries.extend(Audit::at(&second.audit_log()).since(Timestamp::UNIX_EPOCH, install::ACCOUNT)?);
    }
    let used = used(&entries);

    install::operator(context, "")?;
    let granted = context.wait_until("the permissions are there", Duration::from_secs(20), || {
        let all = granted(context)?;
        Ok((!all.is_empty()).then_some(all))
    })?;

    report.test("the manual lists exactly the granted permissions", || {
        is_told(&std::fs::read_to_string(paths::repository().join(PAGE))?, &granted)
    });

    report.test("every request so far is covered by a default installation", || {
        let beyond: Vec<&String> = used.difference(&granted).collect();
        ensure!(beyond.is_empty(), "used and not granted: {beyond:?}");
        Ok(())
    });

    let is_excused = |right: &&String| UNSEEN.iter().any(|(unseen, _)| unseen == *right);
    let unused: Vec<&String> = granted.difference(&used).filter(|right| !is_excused(right)).collect();
    println!(
        "          {} permissions are granted; not used so far: {unused:?}",
        granted.len()
    );

    // Only the suites that haven't run could explain an unused permission.
    let name = "every permission was used";
    if !unused.is_empty()
        && let Some(missing) = first_missing_suite(all, long, &entries)
    {
        report.skip(name, &format!("suite {missing} hasn't run on this cluster"));
    } else {
        report.test(name, || {
            ensure!(unused.is_empty(), "granted and never used: {unused:?}");
            Ok(())
        });
    }
    Ok(report)
}

/// A suite in whose namespaces the operator has sent no request.
fn first_missing_suite(all: &[Suite], long: &[&str], entries: &[Entry]) -> Option<&'static str> {
    let namespaces: BTreeSet<&str> = entries.iter().map(Entry::namespace).collect();
    all.iter()
        .filter(|suite| suite.operator && !suite.namespaces.is_empty() && !long.contains(&suite.name))
        .find(|suite| !suite.namespaces.iter().any(|name| namespaces.contains(name)))
        .map(|suite| suite.name)
}

/// The permissions that these requests need, as `verb kind`.
fn used(entries: &[Entry]) -> BTreeSet<String> {
    entries
        .iter()
        .filter(|entry| entry.object_ref.is_some())
        .flat_map(|entry| {
            // A server-side apply that creates an object also needs the permission to create it.
            let made = entry.is_created().then(|| format!("create {}", entry.right()));
            std::iter::once(format!("{} {}", entry.verb, entry.right())).chain(made)
        })
        .collect()
}

/// All permissions of the account in its own namespace and in a namespace that it watches, as `verb kind`.
fn granted(context: &Context) -> Result<BTreeSet<String>> {
    let account = format!("--as={}", install::ACCOUNT);
    let mut all = BTreeSet::new();
    for namespace in [install::NAMESPACE, "default"] {
        let listed = context.kubectl(&["-n", namespace, "auth", "can-i", "--list", "--no-headers", &account])?;
        all.extend(listed.lines().flat_map(rights_of));
    }
    Ok(all)
}

/// Parses a line of `kubectl auth can-i --list` into permissions such as `get pods`.
fn rights_of(line: &str) -> Vec<String> {
    let (what, rest) = line.split_once(char::is_whitespace).unwrap_or_default();
    let verbs = rest
        .rsplit_once('[')
        .map_or("", |(_, verbs)| verbs.trim_end_matches(']'));
    // Lines without a resource are about paths such as /healthz.
    if what.is_empty() || EVERYBODYS.iter().any(|group| what.contains(group)) {
        return Vec::new();
    }
    verbs.split_whitespace().map(|verb| format!("{verb} {what}")).collect()
}

/// The permissions on the documentation page, for a namespace that the operator watches.
fn documented(page: &str) -> Result<BTreeSet<String>> {
    let command = "$ kubectl auth can-i --list -n kafka --as=";
    let (_, shown) = page.split_once(command).context("the page shows no list")?;
    let (list, _) = shown.split_once("```").context("the list doesn't end")?;
    // Skip the rest of the command and the header line.
    Ok(list.lines().skip(2).flat_map(rights_of).collect())
}

/// Checks that the page lists exactly the granted permissions. Permissions for the Lease and for service accounts
/// are only granted in the operator's own namespace, and aren't on the page.
fn is_told(page: &str, granted: &BTreeSet<String>) -> Result<()> {
    let documented = documented(page)?;
    let served: BTreeSet<String> = granted
        .iter()
        .filter(|right| !right.ends_with(" leases.coordination.k8s.io") && !right.ends_with(" serviceaccounts"))
        .cloned()
        .collect();
    let untold: Vec<&String> = served.difference(&documented).collect();
    let more: Vec<&String> = documented.difference(&served).collect();
    ensure!(
        untold.is_empty() && more.is_empty(),
        "granted and not documented: {untold:?}; documented and not granted: {more:?}"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_and_additional_permissions_on_a_page_are_found() {
        let page = std::fs::read_to_string(paths::repository().join(PAGE)).unwrap();
        let mut granted = documented(&page).unwrap();
        assert!(granted.contains("get namespaces"), "{granted:?}");
        assert!(granted.len() > 60, "{granted:?}");
        is_told(&page, &granted).unwrap();
        granted.insert("list secrets".into());
        let untold = is_told(&page, &granted).unwrap_err().to_string();
        assert!(untold.contains("not documented: [\"list secrets\"]"), "{untold}");
        granted.remove("list secrets");
        granted.remove("get namespaces");
        let more = is_told(&page, &granted).unwrap_err().to_string();
        assert!(more.contains("not granted: [\"get namespaces\"]"), "{more}");
    }
}
