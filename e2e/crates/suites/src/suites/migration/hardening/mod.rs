//! Follows docs/harden-a-cluster.md with three applications, on a local cluster of its own that enforces NetworkPolicies. The
//! tests run in this order.

mod fixture;
mod limits;
mod logging;
mod shop;

use anyhow::{Context as _, Result, ensure};
use e2e_harness::client_pod::Client;
use e2e_harness::objects::Cluster;
use e2e_harness::plugin::Plugin;
use e2e_harness::setups::own_cluster;
use e2e_harness::setups::strimzi::{guide, old_cluster};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, diagnosis, documented, install, resources};
use fixture::{CLUSTER, NAMESPACE, READY, edit_file, exceptions};
use serde_json::{Value, json};
use shop::Shop;
use std::collections::BTreeSet;

pub const SUITE: Suite = Suite {
    name: "hardening",
    about: "an open cluster moves with unchanged applications, which then get their users one at a time",
    nodes: 0,
    kafka: &[],
    operator: true,
    namespaces: &[],
    run,
    bench: None,
};

const GUIDE: &str = include_str!("../../../../../../../docs/harden-a-cluster.md");
/// They fail for every new cluster here: images have tags, deletion isn't protected, and volumes aren't encrypted.
const FAILING_ANYWAY: [u64; 3] = [8, 21, 43];

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("hardening", "it starts a local cluster");
        return Ok(report);
    }

    own_cluster::on_own_cluster(context, "--nodes=1", |own| {
        tests(own, &mut report)?;
        if !report.failed.is_empty() {
            diagnosis::print(own, NAMESPACE, install::NAMESPACE);
        }
        Ok(())
    })?;
    Ok(report)
}

fn tests(context: &Context, report: &mut Report) -> Result<()> {
    install::operator(context, "")?;
    context.restricted_namespace(NAMESPACE)?;

    let plugin = &Plugin::install(context, NAMESPACE)?;
    let shop = &Shop::new(context);
    let _old = old_cluster::start_stand_in(plugin, "open.yaml", "open.properties")?;
    let tools = &Client::start(context, NAMESPACE, "tools", &[])?;

    follow(plugin, GUIDE, "## Move with exceptions")?;
    report.test("without the chart value, each exception is rejected", || {
        limits::of_the_api_server(plugin)
    });

    if !report.setup("the open cluster is copied", || copy(plugin, shop)) {
        return Ok(());
    }
    report.test(
        "clients without a login can't change a standby or see the operator's topics",
        || limits::on_a_standby(tools),
    );
    if !report.setup("the applications move with their configuration unchanged", || {
        switch(plugin, shop)
    }) {
        return Ok(());
    }

    report.test("clients without a login can't change ACLs, users or brokers", || {
        limits::of_anonymous_clients(tools)
    });
    report.test("only the allowed peers reach the open listener", || {
        limits::of_the_network(plugin, tools)
    });
    report.test("the status, verify and plan report the exceptions", || {
        are_reported(plugin)
    });
    report.test(
        "a client can't forge a log line, and Kafka's own clients get fitting ACLs",
        || logging::suggests_what_tools_need(plugin, tools),
    );
    report.test("a rejected user doesn't stop the export of Secrets", || {
        exports_beside_a_rejected_user(plugin)
    });
    report.test("the logging ends when the command is killed", || {
        logging::ends_after_a_kill(plugin)
    });
    report.test("what the logging costs", || logging::measure(plugin, tools));

    if !report.setup("each application gets its suggested user while the others run", || {
        give_users(plugin, shop)
    }) {
        return Ok(());
    }
    report.test(
        "clients have only their roles, and need an ACL to create a topic",
        || limits::of_roles(plugin),
    );
    report.test("without the exceptions, verify passes as for a new cluster", || {
        remove_exceptions(plugin, shop)
    });
    report.test("no record is lost, and no user reaches another's topic", || {
        shop.check_topics()
    });
    Ok(())
}

/// Runs the commands below a heading, with shorter times, and returns what they print.
fn follow(plugin: &Plugin<'_>, guide: &str, heading: &str) -> Result<String> {
    // The guide for the move says to skip these for such a cluster.
    let is_skipped = |line: &str| {
        let parts = ["--keep-client-config --part cluster", "source-user"];
        parts.iter().any(|part| line.contains(part))
    };

    let mut printed = String::new();
    for line in documented::commands(guide, heading) {
        if is_skipped(line) {
            continue;
        }

        println!("          $ {line}");
        let line = line.replace("--duration 10m", "--duration 25s");
        // `plan` ends with 2 if something would change.
        let accepted = if line.contains(" plan ") { " || [ $? = 2 ]" } else { "" };
        printed += &plugin.sh(&format!("{line}{accepted}"))?;
    }
    Ok(printed)
}

fn copy(plugin: &Plugin<'_>, shop: &Shop<'_>) -> Result<()> {
    shop.create()?;
    install::operator(plugin.context, "allowSecurityExceptions: true\n")?;

    let with_one_exception = |name: &str, port: u16, tls: &str, login: &str| {
        json!({
            "name": name, "port": port, "tls": tls, "authentication": {"type": login},
            "allowedPeers": [{"podSelector": {}}], "exception": {"reason": "a test", "until": "2027-03-31"},
        })
    };
    edit_file(plugin, |spec| {
        if let Some(Value::Array(listeners)) = spec.get_mut("listeners") {
            listeners.push(with_one_exception("sasl", 9096, "Disabled", "ScramSha512"));
            listeners.push(with_one_exception("tls", 9097, "Enabled", "None"));
        }
    })?;

    follow(plugin, guide::GUIDE, "## Copy the cluster")?;
    guide::wait_for_checks(plugin)
}

fn switch(plugin: &Plugin<'_>, shop: &Shop<'_>) -> Result<()> {
    for name in shop::NAMES {
        shop.stop(name)?;
    }
    guide::switch(plugin)?;
    shop.start()
}

fn without_exceptions(spec: &mut Value) {
    if let Some(Value::Array(listeners)) = spec.get_mut("listeners") {
        listeners.retain(|listener| listener.get("exception").is_none());
    }
    json_patch::merge(spec, &json!({"security": null}));
}

fn are_reported(plugin: &Plugin<'_>) -> Result<()> {
    let count = plugin.context.wait_until("the connections are counted", READY, || {
        let count = exceptions(plugin)?.and_then(|all| all.first()?.connections);
        Ok(count.filter(|count| *count >= 6))
    })?;
    println!("          {count} connections use the open listener");

    let last_used = exceptions(plugin)?.and_then(|all| all.into_iter().next()?.last_used);
    ensure!(last_used.is_some(), "the last use is missing");

    let cluster: Cluster = plugin.context.get(NAMESPACE, &[CLUSTER])?;
    let secure = cluster.condition("Secure").with_context(|| cluster.summary())?;
    ensure!(
        secure.message.contains("listener plain has no TLS and no login"),
        "{secure}"
    );

    let failing = limits::failing_controls(plugin)?;
    let expected: BTreeSet<u64> = FAILING_ANYWAY.into_iter().chain([23, 37, 51]).collect();
    ensure!(failing == expected, "{failing:?} fail");

    edit_file(plugin, without_exceptions)?;
    plugin
        .expect("plan cluster.yaml", 2, &["connections still use listener plain"])
        .map(drop)
}

fn exports_beside_a_rejected_user(plugin: &Plugin<'_>) -> Result<()> {
    for secret in ["missing", "billing"] {
        let authentication = json!({"type": "ScramSha512", "passwordFrom": {"secretName": secret}});
        let spec = json!({"cluster": "orders-pk", "authentication": authentication});
        plugin
            .context
            .apply(&resources::resource("KafkaUser", NAMESPACE, &format!("with-{secret}"), &spec).to_string())?;
    }

    let printed = plugin.expect("export-secrets orders-pk --file secrets.json", 0, &[]);

    plugin
        .context
        .kubectl(&["-n", NAMESPACE, "delete", "pku", "with-missing", "with-billing"])?;
    ensure!(!printed?.contains("billing"), "an unrelated Secret was exported");
    Ok(())
}

fn give_users(plugin: &Plugin<'_>, shop: &Shop<'_>) -> Result<()> {
    let table = follow(plugin, GUIDE, "## See who does what")?;
    println!("{table}");
    for name in shop::NAMES {
        let is_row =
            |line: &str| line.contains(&format!("Deployment kafka/{name}")) && line.contains(&format!("Topic {name}"));
        ensure!(table.lines().any(is_row), "{name} is missing");
    }

    println!("{}", follow(plugin, GUIDE, "## Give each application its user")?);
    shop::NAMES.into_iter().try_for_each(|name| shop.log_in(name))
}

fn remove_exceptions(plugin: &Plugin<'_>, shop: &Shop<'_>) -> Result<()> {
    edit_file(plugin, without_exceptions)?;
    let printed = follow(plugin, GUIDE, "## Remove the exceptions")?;
    ensure!(!printed.contains("use listener plain"), "{printed}");

    plugin.context.wait_until("the brokers have restarted", READY * 2, || {
        Ok(exceptions(plugin)?.is_none().then_some(()))
    })?;
    shop.work()?;

    let failing = limits::failing_controls(plugin)?;
    ensure!(failing == FAILING_ANYWAY.into(), "{failing:?} fail");
    Ok(())
}
