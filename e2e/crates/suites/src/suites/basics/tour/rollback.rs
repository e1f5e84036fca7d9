//! Upgrades the operator before its CRDs, goes back to the last release, and upgrades again.

use super::manifest;
use anyhow::{Result, ensure};
use e2e_harness::setups::six_nodes::{CLUSTER, NAMESPACE, operator_upgrade, test_cluster};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, RELEASE, Report, documented, install, resources};
use local_cluster::paths;
use local_cluster::versions::LAST_RELEASE;
use std::time::Duration;

pub const SUITE: Suite = Suite {
    name: "rollback",
    about: "an operator that is newer than its CRDs waits, and the last release runs again after a rollback",
    run,
    ..super::SUITE
};

const GUIDE: &str = include_str!("../../../../../../../docs/upgrade-the-operator.md");

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("the rollback", "needs the images of the local cluster");
        return Ok(report);
    }

    resources::clean(context, NAMESPACE)?;
    let is_up = report.setup("the last release has created a cluster", || {
        let is_released = operator_upgrade::start(context, LAST_RELEASE, &manifest(CLUSTER)?)?;
        ensure!(is_released, "the repository has no history");
        Ok(())
    });

    if is_up {
        let pods = test_cluster(context).pod_uids()?;
        report.test("an operator that is newer than the CRDs waits for them", || {
            operator_upgrade::replace_operator(context, "6s", || operator_before_crds(context))
        });
        report.test("helm rollback keeps identity, passwords, CAs and records", || {
            operator_upgrade::replace_operator(context, "7s", || roll_back(context))
        });
        report.test("a second upgrade keeps them, too", || {
            operator_upgrade::replace_operator(context, "8s", || install::operator(context, ""))
        });
        report.test("none of these steps has restarted a pod", || {
            let replaced = test_cluster(context).replaced_pods(&pods)?;
            ensure!(replaced.is_empty(), "{replaced:?} restarted");
            Ok(())
        });
    }
    resources::end(context, NAMESPACE, report)
}

/// Installs CRDs in which one field has another name. Those of the last release may have all fields of this version.
fn install_older_crds(context: &Context) -> Result<()> {
    const CHART: &str = "productionkafka-crds";

    let charts = tempfile::tempdir()?;
    let copy = charts.path().display();
    context.sh(&format!(
        "cp -RL '{}/charts/{CHART}' '{copy}' && sed -i s/bootstrapAliases/otherAliases/ '{copy}/{CHART}'/files/*",
        paths::repository().display()
    ))?;
    context.install_chart_of(charts.path(), CHART, install::NAMESPACE, "")
}

fn operator_before_crds(context: &Context) -> Result<()> {
    install_older_crds(context)?;

    let leader = install::leader(context)?;
    let chart = paths::repository().join("charts").join(RELEASE);
    let upgrade = format!("helm upgrade {RELEASE} '{}' --reset-values", chart.display());
    context.sh(&format!("{upgrade} --namespace {}", install::NAMESPACE))?;

    let logs = documented::commands(GUIDE, "\n## If the CRDs are older than the operator\n").join("\n");
    let message = context.wait_until("the new pod says why it waits", Duration::from_mins(2), || {
        context.sh(&logs).map(Some)
    })?;
    println!("{message}");
    ensure!(message.contains("are older than operator"), "{message}");
    ensure!(
        install::leader(context)? == leader,
        "the released operator doesn't lead any more"
    );

    context.install_chart("productionkafka-crds", install::NAMESPACE, "")?;
    expect_version(context, env!("CARGO_PKG_VERSION"))
}

fn roll_back(context: &Context) -> Result<()> {
    context.sh(&documented::commands(GUIDE, "\n## Go back to the last release\n").join("\n"))?;
    expect_version(context, "0.6.0")
}

/// Waits until the only pod of the operator has this version.
fn expect_version(context: &Context, version: &str) -> Result<()> {
    let kubectl = format!("kubectl -n {}", install::NAMESPACE);
    context.sh(&format!("{kubectl} rollout status deployment/{RELEASE} --timeout=120s"))?;

    context.wait_until(version, Duration::from_mins(2), || {
        let printed = context.sh(&format!(
            "{kubectl} exec deployment/{RELEASE} -- /productionkafka --version"
        ))?;
        Ok(printed.contains(version).then_some(()))
    })
}
