//! Adds, removes, moves and replaces controllers while producers and a consumer use the cluster. No record or topic
//! may be lost, and no other node may restart. `kafka-metadata-quorum.sh` checks the result.

mod bench;
mod cold_start;
mod combined_roles;
mod committed_records;
mod fixture;
mod metadata_logs;
mod operator_killed;
mod removed_controllers;
mod static_quorum;

use anyhow::{Context as _, Result, ensure};
use e2e_harness::setups::six_nodes::{CLUSTER, NAMESPACE, start, test_cluster};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, resources, say};
use fixture::{active, leaderless, replaced, scaled, set, voters, voting};
use local_cluster::{build, exec};
use serde_json::{Value, json};
use std::thread::sleep;
use std::time::{Duration, Instant};

pub const SUITE: Suite = Suite {
    name: "quorum",
    about: "controllers grow, shrink, fail, lose their disks and change their roles under load",
    nodes: 3,
    kafka: &["4.2.1", "4.3.2", "4.4.0"],
    operator: true,
    namespaces: &[NAMESPACE],
    run: |context| run(context, test_failures_and_roles),
    bench: Some(bench::run),
};

pub const MOVES: Suite = Suite {
    name: "quorum-moves",
    about: "controllers are replaced and move under load, one change of voters at a time",
    run: |context| run(context, test_moves),
    bench: None,
    ..SUITE
};

fn run(context: &Context, tests: fn(&Context, &mut Report)) -> Result<Report> {
    let mut report = Report::of(context);
    if context.audit.is_none() {
        report.skip(
            "controllers under load",
            "needs the images and processes of the local cluster",
        );
        return Ok(report);
    }

    resources::clean(context, NAMESPACE)?;
    if report.setup("three controllers and three brokers are Ready", || start(context)) {
        tests(context, &mut report);
    }

    resources::end(context, NAMESPACE, report)
}

fn test_failures_and_roles(context: &Context, report: &mut Report) {
    report.test(
        "the disk of one controller is lost: it votes again with another",
        || lost(context),
    );
    report.test("what forms the addresses of a pool's nodes can't be changed", || {
        addressed(context)
    });
    report.test("three controllers become five and three again", || {
        scaled(context, 5)?;
        scaled(context, 3)
    });

    report.test(
        "two of three controllers are away: it blocks, says what is left, and goes on",
        || away(context),
    );
    committed_records::run(context, report);
    report.test(
        "two of three disks are lost for good: nothing happens until a person gives them up",
        || given_up(context),
    );

    combined_roles::run(context, report);
    report.test("controllers become brokers, too: each restarts once", || {
        combined_roles::controllers_become_brokers(context)
    });
    report.test("brokers replace the controllers: each restarts once", || {
        combined_roles::brokers_replace_controllers(context)
    });
}

fn test_moves(context: &Context, report: &mut Report) {
    report.test("the leader is replaced by another controller", || leader(context));
    report.test("all controllers move to another pool", || moved(context));
    report.test("one controller is enough, and three again", || {
        scaled(context, 1)?;
        scaled(context, 3)
    });

    operator_killed::run(context, report);
    removed_controllers::run(context, report);
    cold_start::run(context, report);
    static_quorum::run(context, report);
}

/// The first node id of a pool can't be changed, because Kafka's metadata log contains the addresses of voters.
fn addressed(context: &Context) -> Result<()> {
    let begin_at = |id: i32| {
        let change = json!([{"op": "add", "path": "/spec/nodePools/0/firstNodeId", "value": id}]).to_string();
        context.kubectl(&["-n", NAMESPACE, "patch", "pk", CLUSTER, "--type=json", "-p", &change])
    };
    begin_at(0).context("name the ids that the pool has")?;
    let refused = begin_at(20).err().map_or_default(|error| format!("{error:#}"));
    ensure!(refused.contains("firstNodeId is part of the names"), "{refused}");
    Ok(())
}

fn leader(context: &Context) -> Result<()> {
    let leader = active(&test_cluster(context).resource()?)?;
    let voters = voting(context, "leader", 3, |pools| {
        set(pools, "excludedNodeIds", &json!([leader]));
    })?;
    ensure!(!voters.contains_key(&leader), "voters: {voters:?}");
    Ok(())
}

fn moved(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let before = voters(context)?;

    let after = voting(context, "moved", 3, |pools| {
        let mut other = pools.first().cloned().unwrap_or_default();
        if let Some(fields) = other.as_object_mut() {
            fields.insert("name".into(), json!("quorum"));
            fields.remove("excludedNodeIds");
            fields.remove("firstNodeId");
        }
        set(pools, "replicas", &json!(0));
        pools.push(other);
    })?;

    ensure!(
        !after.keys().any(|id| before.contains_key(id)),
        "voters: {after:?}, before {before:?}"
    );

    let generation = {
        let mut all = cluster.node_pools()?;
        let emptied = all.remove(0);
        say(&format!("taken out: {}", emptied.get("name").unwrap_or(&Value::Null)));
        all.swap(0, 1);
        cluster.change(&json!({"nodePools": all}))?
    };
    cluster.wait_settled(generation).map(drop)
}

fn lost(context: &Context) -> Result<()> {
    let before = voters(context)?;
    let (id, took) = test_cluster(context).under_load("lost-voter", |_| replaced(context, &before))?;
    say(&format!("controller {id} votes again after {took:.1} s"));
    let after = voters(context)?;
    ensure!(
        after.len() == 3 && after.get(&id) != before.get(&id),
        "voters: {after:?}, before {before:?}"
    );
    metadata_logs::know_all_topics(context)
}

/// The pods of two controllers can't be scheduled for a while. Their volumes are intact.
fn away(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let before = voters(context)?;
    let lost: Vec<String> = before
        .keys()
        .take(2)
        .map(|id| format!("{CLUSTER}-controllers-{id}-0"))
        .collect();

    cluster.under_load("away", |_| {
        let nodes = (1..=3).map(|number| format!("node-{number}"));
        let nodes: Vec<String> = nodes.collect();
        for node in &nodes {
            context.kubectl(&["cordon", node])?;
        }

        let mut words = vec!["-n", NAMESPACE, "delete", "pod", "--force", "--grace-period=0"];
        words.extend(lost.iter().map(String::as_str));
        let told = context.kubectl(&words).and_then(|_| leaderless(context));
        for node in &nodes {
            context.kubectl(&["uncordon", node])?;
        }

        say(&told?);
        let generation = cluster.generation()?;
        cluster.wait_settled(generation).map(drop)
    })?;

    ensure!(voters(context)? == before, "the voters are others than {before:?}");
    Ok(())
}

/// Two controllers lose their volumes at once, and Kafka has no quorum. The operator must not act by itself. After
/// the user has decided so, the third controller continues, with every topic that it knows.
fn given_up(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let before = voters(context)?;
    let (survivor, lost) = {
        let mut ids = before.keys().copied();
        (ids.next_back().context("a voter")?, ids.collect::<Vec<_>>())
    };

    cluster.under_load("given-up", |_| {
        for id in &lost {
            let pod = format!("{CLUSTER}-controllers-{id}-0");
            cluster.lose_metadata_claim(&pod)?;
            cluster.kubectl(&["delete", "pod", &pod, "--force", "--grace-period=0"])?;
        }
        say(&leaderless(context)?);
        sleep(Duration::from_secs(30));
        // The command rejects the request while a controller runs whose log is unknown.
        context.wait_until("all controllers report their logs", Duration::from_mins(3), || {
            let resource = cluster.resource()?;
            Ok((resource.status.survivors().len() == before.len()).then_some(()))
        })?;

        say(&explained(context, &[])?);
        let id = survivor.to_string();
        ensure!(
            explained(context, &["--go-on-with", &id]).is_err(),
            "it was given up without the flag"
        );
        let other = lost.first().map_or_default(ToString::to_string);
        let wrong = explained(context, &["--go-on-with", &other, "--accept-metadata-loss"]);
        ensure!(wrong.is_err(), "an empty disk was chosen");

        let begun = Instant::now();
        say(&explained(context, &["--go-on-with", &id, "--accept-metadata-loss"])?);
        committed_records::back(context, before.len())?;
        say(&format!(
            "three vote again after {:.1} s",
            begun.elapsed().as_secs_f64()
        ));
        Ok(())
    })?;

    let after = voters(context)?;
    ensure!(
        after.get(&survivor) == before.get(&survivor),
        "voters: {after:?}, before {before:?}"
    );
    ensure!(
        lost.iter()
            .all(|id| after.contains_key(id) && after.get(id) != before.get(id)),
        "voters: {after:?}"
    );
    metadata_logs::know_all_topics(context)
}

/// Runs `productionkafka quorum`, and returns its output.
fn explained(context: &Context, more: &[&str]) -> Result<String> {
    let binary = build::operator::binary();
    let binary = binary.to_string_lossy();
    let mut words = vec![&*binary, "quorum", CLUSTER, "--namespace", NAMESPACE];
    words.extend(more);
    exec::output(&mut context.command(&words)?)
}
