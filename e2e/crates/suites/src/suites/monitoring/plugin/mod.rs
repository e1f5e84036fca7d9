//! Each command of the kubectl plugin on a real cluster, and the status page in a browser. The tests run in this order.

pub mod commands;
mod json_output;
mod load;
mod page;
mod runbooks;

use anyhow::Result;
use e2e_harness::plugin::Plugin;
use e2e_harness::setups::six_nodes::{READY, resource_to_apply};
use e2e_harness::suite::Suite;
use e2e_harness::tools::status_page::{NAMESPACE, StatusPage};
use e2e_harness::{Context, Report, install, resources};
use local_cluster::versions::DEFAULT_KAFKA;
use serde_json::json;

pub const SUITE: Suite = Suite {
    name: "plugin",
    about: "each command of the kubectl plugin, and the status page in Chromium",
    nodes: 3,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: None,
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if context.audit.is_none() {
        report.skip("the plugin", "needs the binary and the audit log of the local cluster");
        return Ok(report);
    }

    resources::clean(context, NAMESPACE)?;
    let plugin = &Plugin::install(context, NAMESPACE)?;

    if report.setup("three controllers and three brokers are Ready", || start(context)) {
        let page = &StatusPage::start(plugin, "real", &format!("-n {NAMESPACE}"))?;
        report.test("status, topics, logs, report and completion", || {
            commands::inspect(plugin, NAMESPACE)
        });
        report.test(
            "shell writes records only with --admin, and groups shows their lag",
            || commands::shell_and_groups(plugin),
        );
        report.test("the runbooks' commands for a diagnosis run", || {
            runbooks::diagnose(plugin)
        });
        report.test("-o json prints the result, and nothing else", || {
            json_output::of_cluster(plugin).and_then(|()| json_output::of_files(plugin))
        });
        report.test("status reports a busy network and slow requests", || {
            load::overload(plugin)
        });
        report.test("rebalance spreads a topic that is on one broker", || {
            load::rebalance(plugin)
        });
        report.test(
            "the page shows the healthy cluster, and the operator serves it too",
            || page::healthy(page),
        );
        report.test(
            "pause, restart and resume; a topic with one replica blocks restart and replace",
            || commands::restart(plugin, page),
        );
        report.test("replace gives a broker and a controller empty disks", || {
            commands::replace(plugin)
        });
        report.test("renew, hibernate and wake", || commands::other_edits(plugin));
        report.test(
            "the page shows each situation and 100 clusters, with permissions to read alone",
            || page::situations(plugin),
        );
        report.test("status says that the operator is down", || {
            install::scale(context, 0)?;
            let told = plugin.eventually("status", 3, &["Unknown (OperatorDown)"]);
            install::scale(context, 1).and(told.map(drop))
        });
    }

    resources::end(context, NAMESPACE, report)
}

fn start(context: &Context) -> Result<()> {
    context.restricted_namespace(NAMESPACE)?;
    install::operator(
        context,
        &format!("watchNamespaces: [{NAMESPACE}]\nstatusPage: {{enabled: true}}\n"),
    )?;
    let mut cluster = resource_to_apply();
    let thresholds = json!({"consumerLagWarning": 50, "diskWarningPercent": 98, "diskCriticalPercent": 99});
    resources::merge(
        &mut cluster,
        &json!({"metadata": {"namespace": NAMESPACE}, "spec": {"version": DEFAULT_KAFKA, "monitoring": {"thresholds": thresholds}}}),
    );
    context.apply(&cluster.to_string())?;
    resources::wait_ready(context, NAMESPACE, "pk/orders", READY)?;
    commands::topic(context, "payments", 3)
}
