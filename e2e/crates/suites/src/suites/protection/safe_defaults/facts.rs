//! What a command, a metric and a team's report say about groups and topics is true, and they say the same.

use super::access::fixture::{self, Librdkafka, TIME_LIMIT};
use anyhow::{Result, ensure};
use e2e_harness::plugin::Plugin;
use e2e_harness::setups::manual_manifests::{NAMESPACE, TARGET as CLUSTER};
use e2e_harness::{Context, Report, install, resources};
use serde_json::json;

pub const TEAM: &str = "ledger";
const USER: &str = "trial-facts";

/// For all programs of these tests.
const FUNCTIONS: &str = "
import os
from confluent_kafka.admin import AdminClient
def producer(**more):
    return Producer({**conf, 'compression.type': 'none', 'batch.size': 16384, **more})
def write(topic, count, size=10, minutes_ago=0, to=None):
    p = producer() if to is None else to
    for i in range(count):
        p.produce(topic, os.urandom(size), timestamp=int((time.time() - 60 * minutes_ago) * 1000))
        if i % 10000 == 0: p.flush(30)
    assert p.flush(30) == 0
def commit(group, topic, offset):
    c = Consumer({**conf, 'group.id': group})
    c.commit(offsets=[TopicPartition(topic, 0, offset)], asynchronous=False)
    c.close()
def delete(topic, before):
    admin = AdminClient(conf)
    for done in admin.delete_records([TopicPartition(topic, 0, before)]).values(): done.result(30)
";

struct Trial<'a> {
    context: &'a Context,
    plugin: Plugin<'a>,
    python: Librdkafka<'a>,
}

type Test = fn(&Trial<'_>) -> Result<()>;

const TESTS: [(&str, Test); 5] = [
    (
        "facts: a consumer that has handled everything has no lag and no loss",
        gaps,
    ),
    ("facts: a topic that a group has left is no lag", left_topic),
    ("facts: the time left follows records that grow", larger_records),
    ("facts: a busy topic has a last write", last_write),
    ("facts: a team is told of its losses, and of a stopped operator", team),
];

pub fn tests(context: &Context, report: &mut Report) -> Result<()> {
    let mut trial = None;
    report.setup("facts: a client runs", || {
        trial = Some(Trial::start(context)?);
        Ok(())
    });

    if let Some(trial) = &trial {
        for (name, test) in TESTS {
            report.test(name, || test(trial));
        }
    }
    fixture::clean(context)
}

impl<'a> Trial<'a> {
    fn start(context: &'a Context) -> Result<Self> {
        let mut acls = Vec::new();
        for name in ["trial-", "ledger."] {
            acls.extend(["Topic", "Group", "TransactionalId"].map(|kind| {
                json!({"resource": {"type": kind, "name": name, "patternType": "Prefixed"}, "operations": ["All"]})
            }));
        }
        let spec = json!({"cluster": CLUSTER, "authentication": {"type": "ScramSha512"}, "acls": acls});
        fixture::create(context, &resources::resource("KafkaUser", NAMESPACE, USER, &spec))?;

        Ok(Self {
            context,
            plugin: Plugin::install(context, NAMESPACE)?,
            python: Librdkafka::start(context, USER)?,
        })
    }

    fn run(&self, program: &str) -> Result<()> {
        self.python.run(&format!("{FUNCTIONS}{program}")).map(drop)
    }

    fn spawn(&self, program: &str) -> Result<()> {
        self.python.spawn(&format!("{FUNCTIONS}{program}"))
    }

    fn metric(&self, name: &str, group: &str) -> Result<Option<u64>> {
        let labels = format!(r#"namespace="{NAMESPACE}",name="{CLUSTER}",group="{group}""#);
        install::metric(self.context, &format!("consumer_group_{name}{{{labels}}}"))
    }

    fn expect_metric(&self, name: &str, group: &str, is_right: impl Fn(u64) -> bool) -> Result<()> {
        self.context.wait_until(name, TIME_LIMIT, || {
            let value = self.metric(name, group)?;
            ensure!(value.is_some_and(&is_right), "{name} of {group} is {value:?}");
            Ok(Some(()))
        })
    }

    /// For the operator and for the command.
    fn expect_no_lag(&self, group: &str) -> Result<()> {
        self.expect_metric("lag_records", group, |records| records == 0)?;
        self.expect_metric("lag_seconds", group, |seconds| seconds == 0)?;
        ensure!(
            self.metric("deleted_unread_records", group)?.is_none(),
            "{group} has a loss"
        );

        let described = self.plugin.json(&format!("group describe {CLUSTER} {group}"))?;
        for field in ["lag", "ageSeconds", "deletedUnread"] {
            ensure!(described.get(field) == Some(&json!(0)), "{described}");
        }
        Ok(())
    }
}

/// Offsets 0 to 9 are records, and 10 is their marker. An aborted transaction follows in the second topic.
fn gaps(trial: &Trial<'_>) -> Result<()> {
    for name in ["trial-marker", "trial-aborted"] {
        fixture::create(trial.context, &fixture::topic(name, 1))?;
    }
    trial.run(
        "
p = producer(**{'transactional.id': 'trial-gaps'})
p.init_transactions(60)
for topic in ['trial-marker', 'trial-aborted']:
    p.begin_transaction(); write(topic, 10, minutes_ago=30, to=p); p.commit_transaction(30)
p.begin_transaction(); write('trial-aborted', 2000, size=1000, to=p); p.abort_transaction(30)
for topic in ['trial-marker', 'trial-aborted']:
    commit(topic + '-next', topic, 10); commit(topic + '-last', topic, 9)
commit('trial-marker-behind', 'trial-marker', 5)
",
    )?;

    let handled_markers = ["trial-marker-next", "trial-marker-last"];
    for group in handled_markers
        .into_iter()
        .chain(["trial-aborted-next", "trial-aborted-last"])
    {
        trial.expect_no_lag(group)?;
    }

    trial.run("delete('trial-marker', 11)")?;
    trial.expect_metric("deleted_unread_records", "trial-marker-behind", |records| records == 6)?;
    handled_markers
        .into_iter()
        .try_for_each(|group| trial.expect_no_lag(group))
}

fn left_topic(trial: &Trial<'_>) -> Result<()> {
    for topic in fixture::input::<2>("group-has-left-a-topic.yaml")? {
        fixture::create(trial.context, &topic)?;
    }
    trial.run(
        "write('trial-shop-v1', 12000); write('trial-shop-v2', 5)\n\
         commit('trial-shop', 'trial-shop-v1', 100); commit('trial-shop', 'trial-shop-v2', 5)",
    )?;
    trial.spawn(
        "c = Consumer({**conf, 'group.id': 'trial-shop'}); c.subscribe(['trial-shop-v2'])\n\
         while True: c.poll(1)",
    )?;

    let describe = format!("group describe {CLUSTER} trial-shop");
    trial
        .plugin
        .eventually(&describe, 0, &["LEFT-BEHIND", "--delete-offsets"])?;
    trial.expect_no_lag("trial-shop")?;
    let of_topic = format!("topic describe {CLUSTER} trial-shop-v1");
    trial.plugin.expect(&of_topic, 0, &["left behind"])?;

    let java = fixture::java_pod(trial.context, &[USER])?;
    let tool = fixture::tool("consumer-groups", USER);
    java.run(
        60,
        &format!("{tool} --delete-offsets --group trial-shop --topic trial-shop-v1"),
    )?;
    let described = trial.plugin.expect(&describe, 0, &["Stable"])?;
    ensure!(!described.contains("trial-shop-v1"), "{described}");
    Ok(())
}

/// The unread records take a fifth of the limit, but only a fiftieth of the offsets.
fn larger_records(trial: &Trial<'_>) -> Result<()> {
    let [topic] = fixture::input("larger-records.yaml")?;
    fixture::create(trial.context, &topic)?;
    trial.run(
        "write('trial-larger', 100000, size=200); write('trial-larger', 2000, size=2000)\n\
         commit('trial-larger', 'trial-larger', 100000)",
    )?;

    trial.expect_metric("retention_used_percent", "trial-larger", |percent| {
        (18..=22).contains(&percent)
    })
}

fn last_write(trial: &Trial<'_>) -> Result<()> {
    fixture::create(trial.context, &fixture::topic("trial-busy", 1))?;
    let describe = format!("topic describe {CLUSTER} trial-busy");
    trial
        .plugin
        .eventually(&describe, 0, &["last write: the topic has no records"])?;

    trial.run("write('trial-busy', 1)")?;
    trial.spawn(
        "p = producer(**{'linger.ms': 0})\n\
         for i in range(4000): p.produce('trial-busy', b'record'); p.poll(0); time.sleep(0.01)",
    )?;
    (0..10).try_for_each(|_| trial.plugin.expect(&describe, 0, &[" ago)"]).map(drop))
}

fn set_teams(context: &Context, teams: &serde_json::Value) -> Result<()> {
    let patch = json!({"spec": {"teams": teams}}).to_string();
    fixture::kubectl(context, &["patch", "pk", CLUSTER, "--type=merge", "-p", &patch]).map(drop)
}

fn team(trial: &Trial<'_>) -> Result<()> {
    let context = trial.context;
    context.delete_namespace(TEAM)?;
    context.restricted_namespace(TEAM)?;
    context.kubectl(&[
        "-n",
        TEAM,
        "create",
        "rolebinding",
        "team",
        "--clusterrole=edit",
        "--user",
        TEAM,
    ])?;
    set_teams(
        context,
        &json!([{"namespace": TEAM, "topicPrefixes": ["ledger."], "groupPrefixes": ["ledger."], "userPrefixes": ["ledger-"]}]),
    )?;

    let outcome = told_to_team(trial);

    install::scale(context, 1)?;
    context.kubectl(&["-n", TEAM, "delete", "pku,pkt", "--all", "--timeout=2m"])?;
    set_teams(context, &json!(null))?;
    context.delete_namespace(TEAM)?;
    outcome
}

fn told_to_team(trial: &Trial<'_>) -> Result<()> {
    let context = trial.context;
    for resource in fixture::input::<2>("team-near-retention.yaml")? {
        context.apply(&resource.to_string())?;
    }
    for object in ["pkt/ledger.entries", "pku/ledger-app"] {
        resources::wait_ready(context, TEAM, object, TIME_LIMIT)?;
    }
    trial.run("write('ledger.entries', 500, minutes_ago=50); commit('ledger.booking', 'ledger.entries', 20)")?;

    let of_team = Plugin::install(context, TEAM)?;
    let status = format!("status --as {TEAM}");
    of_team.eventually(&status, 3, &["RecordsExpiring", "ledger.booking"])?;
    let described = of_team.json(&format!("group describe {CLUSTER} ledger.booking --user ledger-app"))?;
    let left = described.get("secondsLeft").and_then(serde_json::Value::as_i64);
    ensure!(left.is_some_and(|seconds| seconds <= 600), "{described}");

    trial.run("delete('ledger.entries', 500)")?;
    let line = "ledger.booking: 480 records deleted unread";
    of_team.eventually(&status, 3, &["RecordsDeletedUnread", line])?;
    trial.expect_metric("deleted_unread_records", "ledger.booking", |records| records == 480)?;

    install::scale(context, 0)?;
    of_team.eventually(&status, 3, &["Unknown (OperatorDown)"])?;
    of_team
        .expect(&format!("usage --as {TEAM}"), 3, &["no operator is running"])
        .map(drop)
}
