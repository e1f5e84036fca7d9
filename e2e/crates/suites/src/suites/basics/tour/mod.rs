//! Uses each kind of resource and each disruptive action once, on a cluster that the last release has created. The tests share
//! that cluster, and run in this order. `make test` runs the quick ones, on a cluster that this version has created.

mod listeners;
mod manifests;
pub mod recovery;
mod restore;
pub mod rollback;

use anyhow::{Context as _, Result, ensure};
use e2e_harness::objects::Cluster;
use e2e_harness::setups::certificates::external_ca;
use e2e_harness::setups::six_nodes::application::Application;
use e2e_harness::setups::six_nodes::{self, CLUSTER, NAMESPACE, resource_to_apply, test_cluster};
use e2e_harness::setups::six_nodes::{operator_upgrade, rolling_changes};
use e2e_harness::setups::{backup, debezium};
use e2e_harness::suite::Suite;
use e2e_harness::witness::Witness;
use e2e_harness::{Context, Report, resources};
use local_cluster::versions::{DEFAULT_KAFKA, LAST_RELEASE};
use serde_json::{Value, json};
use std::time::Duration;

pub const SUITE: Suite = Suite {
    name: "tour",
    about: "each kind of resource and each disruptive action once, after an upgrade from the last release",
    nodes: 1,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: None,
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if context.audit.is_none() {
        report.skip("the tour", "needs the images and volumes of the local cluster");
        return Ok(report);
    }
    resources::clean(context, NAMESPACE)?;

    let witness = Witness::new(context);
    if start(context, &mut report, &witness)? {
        steps(context, &mut report, &witness)?;
    }
    witness.judge(&mut report);
    end(context, report)
}

/// The tests for a cluster that is Ready.
pub fn steps(context: &Context, report: &mut Report, witness: &Witness<'_>) -> Result<()> {
    let application = Application::start(context)?;

    report.test("manifests as people write them take effect without a restart", || {
        manifests::take_effect(context, &application)
    });

    report.test("a status quotes a value with control characters", || {
        manifests::control_characters(context)
    });

    report.test(
        "the kubectl plugin shows the status, topics and logs, and writes a report",
        || {
            crate::suites::monitoring::plugin::commands::inspect(
                &e2e_harness::plugin::Plugin::install(context, NAMESPACE)?,
                NAMESPACE,
            )
        },
    );

    report.test("kubectl rollout restart restarts one broker", || {
        manifests::rollout_restart(context)
    });

    report.unless_quick(
        "a listener gets another port while clients connect to the former and the new address",
        || listeners::other_port(context, &application),
    );

    report.unless_quick("a new cluster with stacked CAs is rejected", || stacked_cas(context));

    report.test("a broker joins, gets replicas, and is decommissioned", || {
        decommission(context)
    });

    report.unless_quick("the brokers get volumes of another class, one after the other", || {
        rolling_changes::change_volumes(
            context,
            "other-class",
            &json!({"volumes": [{"size": "1Gi", "storageClassName": "encrypted"}]}),
        )
    });

    report.unless_quick(
        "a lost quorum is recovered while an edit of the controllers waits",
        || recovery::with_waiting_edit(context, &application),
    );

    report.unless_quick(
        "after hibernation and a restore, the brokers start on PVCs that weren't bound yet",
        || restore::unbound_claims(context, &application, witness),
    );

    report.test("Debezium copies a table of PostgreSQL into a topic", || {
        debezium::Pipeline {
            context,
            namespace: NAMESPACE,
            cluster: CLUSTER,
        }
        .capture_one_table()
    });

    report.test("that topic is saved to S3, and restored with a prefix", || {
        let records = backup::restore_with_prefix(context, NAMESPACE, CLUSTER, "shop.public.orders")?;
        ensure!(records == Some(100), "{records:?} records are restored");
        Ok(())
    });
    Ok(())
}

/// Removes that cluster, and runs the test that needs two others.
pub fn end(context: &Context, report: Report) -> Result<Report> {
    let mut report = resources::end(context, NAMESPACE, report)?;
    report.test("a mirror copies a topic of another cluster", || {
        crate::suites::copies::mirror::copy_one_topic(context)
    });
    Ok(report)
}

/// Starts the cluster with the last release, and the witness. Then it upgrades the operator. The quick tour starts with this
/// version, because the last release takes minutes to compile.
fn start(context: &Context, report: &mut Report, witness: &Witness<'_>) -> Result<bool> {
    let cluster = test_cluster(context);
    context.restricted_namespace(NAMESPACE)?;

    let is_up = report.setup("three controllers and three brokers are Ready", || {
        if context.quick {
            return six_nodes::start_as(context, &manifest(CLUSTER)?);
        }

        let is_released = operator_upgrade::start(context, LAST_RELEASE, &manifest(CLUSTER)?)?;
        ensure!(
            is_released,
            "the repository has no history: run `git fetch --unshallow`"
        );
        Ok(())
    });
    if !is_up {
        return Ok(false);
    }

    report.setup("the witness writes and reads", || witness.watch(NAMESPACE, CLUSTER));
    if context.quick {
        report.skip("the upgrade from the last release", "`cargo e2e test tour` runs it");
        return Ok(true);
    }

    report.test(
        "the new version's plan names the defaults that the upgrade changes",
        || changed_defaults(context),
    );

    let is_upgraded = report.setup(
        "helm upgrade from a release keeps pods, identity, passwords, CAs and records",
        || {
            let before = cluster.pod_uids()?;
            operator_upgrade::upgrade(context)?;
            ensure!(before == cluster.pod_uids()?, "pods have restarted");
            Ok(())
        },
    );
    Ok(is_upgraded)
}

fn changed_defaults(context: &Context) -> Result<()> {
    let plugin = e2e_harness::plugin::Plugin::install(context, NAMESPACE)?;
    std::fs::write(plugin.folder().join("cluster.json"), manifest(CLUSTER)?.to_string())?;

    // The exit code says whether objects would change.
    let plan = plugin.sh("kubectl productionkafka plan -f cluster.json || true")?;
    for change in ["allow-deletion", "a rejected edit", "no restart"] {
        ensure!(plan.contains(change), "{change:?} isn't in {plan}");
    }
    Ok(())
}

fn manifest(name: &str) -> Result<Value> {
    let mut resource = resource_to_apply();
    *resource.pointer_mut("/metadata/name").context("a name")? = json!(name);
    let spec = resource
        .get_mut("spec")
        .and_then(Value::as_object_mut)
        .context("a spec")?;
    spec.insert("version".into(), json!(DEFAULT_KAFKA));
    Ok(resource)
}

fn stacked_cas(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    context.apply(&external_ca::stacked(NAMESPACE, "upper", "lower")?.to_string())?;

    let mut resource = manifest("second")?;
    let tls = json!({"clusterAuthority": {"secretName": "upper"}, "clientsAuthority": {"secretName": "lower"}});
    resources::merge(&mut resource, &json!({"spec": {"security": {"tls": tls}}}));
    context.apply(&resource.to_string())?;
    context.wait_until("the new cluster is rejected", Duration::from_mins(1), || {
        let second: Cluster = context.get(NAMESPACE, &["pk", "second"])?;
        Ok(second.to_string().contains("isn't independent").then_some(()))
    })?;

    let created = cluster.kubectl(&[
        "get",
        "statefulsets,secrets",
        "-l",
        "productionkafka.dev/cluster=second",
        "-o",
        "name",
    ])?;
    ensure!(created.is_empty(), "it has {created}");

    cluster.kubectl(&["delete", "pk", "second"]).map(drop)
}

fn decommission(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let scale = |replicas: u8| cluster.wait_settled(six_nodes::brokers(context, &json!({"replicas": replicas}))?);

    scale(4)?;
    let topic = json!({
        "apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": "spread", "namespace": NAMESPACE},
        "spec": {"cluster": CLUSTER, "partitions": 4},
    });
    context.apply(&topic.to_string())?;
    resources::wait_ready(context, NAMESPACE, "pkt/spread", Duration::from_mins(1))?;

    scale(3)?;
    context.wait_ready_pods(NAMESPACE, "productionkafka.dev/broker=true", 3, Duration::from_mins(2))?;

    let resource = cluster.resource()?;
    ensure!(resource.holds("FullyReplicated"), "{}", resource.summary());
    Ok(())
}
