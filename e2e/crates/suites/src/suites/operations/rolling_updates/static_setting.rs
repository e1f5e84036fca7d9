//! Compares this operator with the last release: the writes for a new cluster, and a change that restarts three brokers.

use super::bench::warm_load;
use anyhow::{Context as _, Result, ensure};
use e2e_harness::setups::six_nodes::{self, NAMESPACE, operator_upgrade, test_cluster};
use e2e_harness::test_cluster::ROLLED;
use e2e_harness::{Context, Figures, install, resources, say};
use jiff::Timestamp;
use local_cluster::versions::LAST_RELEASE;
use serde_json::json;
use std::collections::BTreeMap;

const CHANGES: usize = 5;
const BROKERS: usize = 3;

/// The name and unit of what each change measures.
const FIGURES: [(&str, &str); 3] = [
    ("first_eviction_after", "s"),
    ("done_after", "s"),
    ("produce_p99", "ms"),
];

pub fn compare_with_release(context: &Context, figures: &mut Figures) -> Result<()> {
    let mut resource = six_nodes::resource_to_apply();
    // Both would wait equally long.
    resources::merge(&mut resource, &json!({"spec": {"maintenance": {"canarySoak": "1s"}}}));

    measure(context, "released", figures, || {
        ensure!(
            operator_upgrade::start(context, LAST_RELEASE, &resource)?,
            "the repository has no history"
        );
        Ok(())
    })?;
    measure(context, "ours", figures, || six_nodes::start_as(context, &resource))?;

    for (name, _) in FIGURES {
        let name = format!("static_setting_{name}");
        figures.add_ratio(
            &format!("{name}_to_released"),
            &format!("ours_{name}"),
            &format!("released_{name}"),
        )?;
    }
    resources::clean(context, NAMESPACE)
}

fn measure(context: &Context, subject: &str, figures: &mut Figures, start: impl FnOnce() -> Result<()>) -> Result<()> {
    resources::clean(context, NAMESPACE)?;
    let since = Timestamp::now();
    start()?;
    count_writes(context, since, subject, figures)?;

    let mut values: BTreeMap<_, Vec<f64>> = BTreeMap::new();
    for number in 0..CHANGES {
        for (figure, value) in FIGURES.into_iter().zip(change_setting(context, number)?) {
            values.entry(figure).or_default().push(value);
        }
    }

    for ((name, unit), values) in values {
        figures.add_spread(&format!("{subject}_static_setting_{name}"), values, unit);
    }
    Ok(())
}

fn count_writes(context: &Context, since: Timestamp, subject: &str, figures: &mut Figures) -> Result<()> {
    let audit = context.audit.as_ref().context("the cluster has an audit log")?;
    let mut by_kind: BTreeMap<String, u32> = BTreeMap::new();
    for entry in audit.since(since, install::ACCOUNT)? {
        if entry.is_write_except_lease() && entry.namespace() == NAMESPACE {
            let kind = if entry.is_dry_run() {
                "dry runs".to_owned()
            } else {
                entry.resource()
            };
            *by_kind.entry(kind).or_default() += 1;
        }
    }

    say(&format!("{subject}: {by_kind:?}"));
    let all: u32 = by_kind.values().sum();
    figures.add(&format!("{subject}_writes_for_a_new_cluster"), all.into(), "writes");
    Ok(())
}

/// Returns the values of [`FIGURES`].
fn change_setting(context: &Context, number: usize) -> Result<[f64; 3]> {
    let cluster = test_cluster(context);
    let ledger = warm_load(context, &format!("setting-{number}"))?;
    let before = cluster.pod_uids()?;

    let edited = Timestamp::now();
    let config = json!({"group.initial.rebalance.delay.ms": 3001 + number});
    let generation = cluster.change(&json!({"tuning": {"config": config}}))?;
    context.wait_until("the brokers have restarted", ROLLED, || {
        let is_done = cluster.replaced_pods(&before)?.len() == BROKERS && cluster.resource()?.is_settled_at(generation);
        Ok(is_done.then_some(()))
    })?;
    let done = Timestamp::now();

    let report = ledger.finish()?;
    report.verdict()?;
    let evictions = cluster.evictions(edited)?;
    let (_, first) = evictions.first().context("an eviction")?;
    Ok([
        first.duration_since(edited).as_secs_f64(),
        done.duration_since(edited).as_secs_f64(),
        f64::from(report.latency.p99) / 1000.0,
    ])
}
