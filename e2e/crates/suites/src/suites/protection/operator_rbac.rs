//! Compares the permissions of the operator's account with the requests that it sent in all other suites, according
//! to the audit logs of their clusters. Unused permissions would only help an attacker.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, install, permissions};
use local_cluster::paths;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The documentation page that lists the permissions.
const PAGE: &str = "docs/security.md";

/// API groups of permissions that every account has.
const EVERYBODYS: [&str; 2] = ["authorization.k8s.io", "authentication.k8s.io"];

/// Permissions that are needed, but don't appear in the audit log or aren't certain to be used by a suite.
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

/// Permissions that a value of the chart adds, and that a suite uses with that value.
const OPTIONAL: [&str; 1] = [
    // rbac.deleteVolumes
    "delete persistentvolumeclaims",
];

/// `others`: the suites whose requests count.
pub fn run(context: &Context, others: &[&Suite]) -> Result<Report> {
    let mut report = Report::of(context);
    let Some(audit) = &context.audit else {
        report.skip("the operator's permissions", "no audit log on this cluster");
        return Ok(report);
    };

    let mut used = permissions::in_log(audit)?;
    used.extend(context.permissions_by_suite.values().flatten().cloned());

    install::operator(context, "")?;
    let granted = context.wait_until("the permissions are there", Duration::from_secs(20), || {
        let all = granted(context)?;
        Ok((!all.is_empty()).then_some(all))
    })?;

    report.test("the manual lists exactly the granted permissions", || {
        is_told(&std::fs::read_to_string(paths::repository().join(PAGE))?, &granted)
    });

    report.test("every request so far is covered by a default installation", || {
        let beyond = beyond_default(&used, &granted);
        ensure!(beyond.is_empty(), "used and not granted: {beyond:?}");
        Ok(())
    });

    let is_excused = |right: &&str| UNSEEN.iter().any(|(unseen, _)| unseen == right);
    let unused = granted.difference(&used).map(String::as_str);
    let unused: Vec<&str> = unused.filter(|right| !is_excused(right)).collect();
    println!(
        "          {} permissions are granted; not used so far: {unused:?}",
        granted.len()
    );

    let missing = missing_logs(others, &context.permissions_by_suite);
    test_all_are_used(&mut report, &unused, &missing, context.expects_all_suites);
    Ok(report)
}

/// The used permissions that neither a default installation nor a value of the chart grants.
fn beyond_default<'a>(used: &'a BTreeSet<String>, granted: &'a BTreeSet<String>) -> Vec<&'a str> {
    let beyond = used.difference(granted).map(String::as_str);
    beyond.filter(|permission| !OPTIONAL.contains(permission)).collect()
}

/// `missing`: the suites whose requests aren't known.
fn test_all_are_used(report: &mut Report, unused: &[&str], missing: &[&str], expects_all_suites: bool) {
    let name = "every permission was used";
    let without_log = format!("no current result with an audit log: {}", missing.join(", "));

    // After a part of the suites, one of the others may explain an unused permission.
    if !expects_all_suites && !unused.is_empty() && !missing.is_empty() {
        report.skip(name, &without_log);
        return;
    }

    report.test(name, || {
        ensure!(missing.is_empty() || !expects_all_suites, without_log);
        ensure!(unused.is_empty(), "granted and never used: {unused:?}");
        Ok(())
    });
}

/// The suites with an operator whose requests aren't known.
fn missing_logs(suites: &[&Suite], logs: &BTreeMap<String, BTreeSet<String>>) -> Vec<&'static str> {
    let is_missing = |suite: &Suite| match logs.get(suite.name) {
        // The operator sends requests for the resources in a suite's namespaces. Without any, a log wasn't read.
        Some(used) => used.is_empty() && !suite.namespaces.is_empty(),
        None => true,
    };

    suites
        .iter()
        .filter(|suite| suite.operator && is_missing(suite))
        .map(|suite| suite.name)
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

    fn set(permissions: &[&str]) -> BTreeSet<String> {
        permissions.iter().map(|permission| (*permission).to_owned()).collect()
    }

    fn suite(name: &'static str, operator: bool, namespaces: &'static [&'static str]) -> Suite {
        Suite {
            name,
            about: "",
            nodes: 0,
            kafka: &[],
            operator,
            namespaces,
            run: |_| Ok(Report::default()),
            bench: None,
        }
    }

    #[test]
    fn only_an_optional_permission_may_be_used_without_being_granted_by_default() {
        let used = set(&["delete persistentvolumeclaims", "get pods", "list secrets"]);

        assert_eq!(beyond_default(&used, &set(&["get pods"])), ["list secrets"]);
    }

    #[test]
    fn a_log_is_missing_without_a_result_or_without_a_request() {
        let suites = [
            suite("logged", true, &["a"]),
            suite("not run", true, &[]),
            suite("unread cluster", true, &["b"]),
            suite("plain processes", true, &[]),
            suite("no operator", false, &["c"]),
        ];
        let logs = BTreeMap::from([
            ("logged".to_owned(), set(&["get pods"])),
            ("unread cluster".to_owned(), set(&[])),
            ("plain processes".to_owned(), set(&[])),
        ]);

        assert_eq!(missing_logs(&suites.each_ref(), &logs), ["not run", "unread cluster"]);
    }

    #[test]
    fn a_run_of_all_suites_fails_for_a_surplus_permission_or_a_missing_log() {
        let surplus = ["list secrets"];
        for (unused, missing, expects_all, passed_failed_skipped) in [
            (&[][..], &[][..], true, (1, 0, 0)),
            (&surplus, &[], true, (0, 1, 0)),
            (&surplus, &["connect"], true, (0, 1, 0)),
            (&[], &["connect"], true, (0, 1, 0)),
            (&surplus, &[], false, (0, 1, 0)),
            (&surplus, &["connect"], false, (0, 0, 1)),
            (&[], &["connect"], false, (1, 0, 0)),
        ] {
            let mut report = Report::default();
            test_all_are_used(&mut report, unused, missing, expects_all);

            assert_eq!(
                (report.passed, report.failed.len(), report.skipped),
                passed_failed_skipped,
                "{unused:?} {missing:?} {expects_all}"
            );
        }
    }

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
