//! Lag as time. One application leaves groups behind in different ways (`e2e/programs/lag`), and says which record its own
//! consumer gets first. The command line, the status and the metrics must agree with it.

use super::fixture::{CLUSTER, Fixture, NAMESPACE, TIMEOUT};
use anyhow::{Context as _, Result, anyhow, ensure};
use e2e_harness::client_pod::Client;
use e2e_harness::{Report, install, say};
use jiff::Timestamp;
use local_cluster::build::test_programs::streams;
use serde::Deserialize;
use serde_json::json;
use std::cell::OnceCell;
use std::collections::BTreeMap;

const USER: &str = "lag-app";
const STEADY: &str = "lag-steady";
/// The program commits each record of that topic after this time.
const STEADY_SECONDS: i64 = 20;

type Test = fn(&Groups<'_, '_>) -> Result<()>;

const TESTS: [(&str, Test); 7] = [
    (
        "lag: the age is right for a steady, a quiet, a bursty, a compacted and a transactional topic",
        ages,
    ),
    ("lag: the time left follows retention.ms and retention.bytes", time_left),
    ("lag: timestamps of 1970 and 2100 raise nothing", odd_timestamps),
    (
        "lag: records that were deleted unread are counted, and the cluster stays healthy",
        deleted,
    ),
    ("lag: an open transaction is named with its age", open_transaction),
    (
        "lag: a partition without a commit is unknown only if it has records",
        without_commits,
    ),
    (
        "lag: share groups and Streams groups have members and ages",
        other_protocols,
    ),
];

/// The output of `group describe`.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Group {
    #[serde(rename = "type")]
    kind: String,
    lag: Option<i64>,
    age_seconds: Option<i64>,
    seconds_left: Option<i64>,
    deleted_unread: i64,
    members: Option<Vec<serde_json::Value>>,
    partitions: Vec<Partition>,
    open_transactions: Vec<Transaction>,
}

#[derive(Debug, Deserialize)]
struct Partition {
    members: Vec<String>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Transaction {
    transactional_id: Option<String>,
    age_seconds: Option<i64>,
}

struct Groups<'f, 'a> {
    fixture: &'f Fixture<'a>,
    client: Client<'a>,
    /// The oldest unread record of each group that stands still.
    oldest: BTreeMap<String, Timestamp>,
}

pub fn run(fixture: &Fixture<'_>, report: &mut Report) {
    let started = OnceCell::new();

    for (name, test) in TESTS {
        report.test(name, || match started.get_or_init(|| Groups::start(fixture)) {
            Ok(groups) => test(groups),
            Err(error) => Err(anyhow!("the groups didn't start: {error:#}")),
        });
    }

    if let Some(Ok(groups)) = started.get() {
        report.setup("lag: the application and its topics are removed", || groups.remove());
    }
}

impl<'f, 'a> Groups<'f, 'a> {
    fn start(fixture: &'f Fixture<'a>) -> Result<Self> {
        let jars = streams::jars_of("lag")?;
        let acls = ["Topic", "Group", "TransactionalId"].map(|kind| {
            json!({"resource": {"type": kind, "name": "lag-", "patternType": "Prefixed"}, "operations": ["All"]})
        });
        let user = json!({"authentication": {"type": "ScramSha512"}, "acls": acls});
        fixture.create("KafkaUser", USER, &user)?;

        let client = fixture.client(USER)?;
        for (index, jar) in jars.iter().enumerate() {
            client.put(&jar.to_string_lossy(), &format!("/tmp/{index}.jar"))?;
        }
        let java = "java $KAFKA_JVM_PERFORMANCE_OPTS -Xmx256m -cp '/opt/kafka/libs/*:/tmp/*' Groups";
        let line = format!("setsid {java} /secrets/{USER}-kafka-credentials >/tmp/lag.log 2>&1 </dev/null &");
        client.run(10, &line)?;

        let log = fixture.context.wait_until("the groups are behind", TIMEOUT, || {
            let log = client.run(10, "cat /tmp/lag.log")?;
            ensure!(log.lines().any(|line| line == "ready" || line == "failed"), "{log}");
            Ok(Some(log))
        })?;
        ensure!(!log.lines().any(|line| line == "failed"), "{log}");

        let oldest = log.lines().filter_map(|line| {
            let (group, millis) = line.split_once(' ')?;
            Some((
                group.to_owned(),
                Timestamp::from_millisecond(millis.parse().ok()?).ok()?,
            ))
        });
        Ok(Self {
            fixture,
            oldest: oldest.collect(),
            client,
        })
    }

    fn remove(&self) -> Result<()> {
        self.client.delete()?;
        let admin = &self.fixture.admin;
        admin.tool("kafka-topics.sh", "--delete --topic 'lag-.*'").map(drop)
    }

    fn describe(&self, group: &str) -> Result<Group> {
        let output = self.fixture.plugin.json(&format!("group describe {CLUSTER} {group}"))?;
        Ok(serde_json::from_value(output)?)
    }

    /// Prints a command with its output and notes, for the manual.
    fn show(&self, words: &str, code: i32, texts: &[&str]) -> Result<()> {
        let output = self.fixture.plugin.eventually(&format!("2>&1 {words}"), code, texts)?;
        say(&format!("$ kubectl productionkafka {words} -n {NAMESPACE}\n{output}"));
        Ok(())
    }

    fn metric(&self, name: &str, group: &str) -> Result<Option<i64>> {
        let metrics = install::metrics(self.fixture.context)?;
        let name = format!("productionkafka_consumer_group_{name}{{");
        let label = format!("group=\"{group}\"");

        let line = metrics
            .lines()
            .find(|line| line.starts_with(&name) && line.contains(&label));
        let value = line.and_then(|line| line.rsplit(' ').next());
        Ok(value.map(str::parse::<i64>).transpose()?)
    }

    /// Waits for the operator's next readings.
    fn eventually<T>(&self, what: &str, mut check: impl FnMut() -> Result<T>) -> Result<T> {
        self.fixture.context.wait_until(what, TIMEOUT, || check().map(Some))
    }

    fn expect_metric(&self, name: &str, group: &str, is_right: impl Fn(i64) -> bool) -> Result<()> {
        self.eventually(name, || {
            let value = self.metric(name, group)?;
            ensure!(value.is_some_and(&is_right), "{name} of {group} is {value:?}");
            Ok(())
        })
    }

    /// Returns the error in seconds, if it is within a tenth or 5 s.
    fn error(&self, group: &str, age: Option<i64>) -> Result<i64> {
        let truth = if group == STEADY {
            STEADY_SECONDS
        } else {
            let oldest = self
                .oldest
                .get(group)
                .with_context(|| format!("the truth of {group}"))?;
            Timestamp::now().duration_since(*oldest).as_secs()
        };

        let age = age.with_context(|| format!("{group} has no age"))?;
        ensure!(
            (age - truth).abs() <= (truth / 10).max(5),
            "{group} is {truth} s behind, not {age} s"
        );
        Ok(age - truth)
    }

    fn expect_age(&self, group: &str) -> Result<()> {
        let of_metric = self.eventually(group, || self.error(group, self.metric("lag_seconds", group)?))?;
        let age = self.describe(group)?.age_seconds;
        let of_command = self.error(group, age)?;

        say(&format!(
            "{group}: age {} s; error {of_command} s in `group describe`, {of_metric} s in the metric",
            age.unwrap_or_default()
        ));
        Ok(())
    }
}

fn ages(groups: &Groups<'_, '_>) -> Result<()> {
    for group in ["lag-quiet", "lag-burst", "lag-compacted", "lag-transactional", STEADY] {
        groups.expect_age(group)?;
    }

    let marker = groups.describe("lag-marker")?;
    ensure!(
        marker.lag == Some(0) && marker.age_seconds == Some(0),
        "a marker is a lag: {marker:?}"
    );

    let path = r#"laggingGroups[?(@.group=="lag-burst")].oldestUnreadAt"#;
    let oldest: Timestamp = groups.eventually(path, || Ok(groups.fixture.status(path)?.trim().parse()?))?;
    let error = groups.error("lag-burst", Some(Timestamp::now().duration_since(oldest).as_secs()))?;
    say(&format!("lag-burst: error {error} s in the status"));

    groups.show(&format!("groups {CLUSTER}"), 3, &["lag-quiet", "TIME-LEFT"])
}

fn time_left(groups: &Groups<'_, '_>) -> Result<()> {
    let quiet = groups.describe("lag-quiet")?;
    let retention = quiet.age_seconds.zip(quiet.seconds_left).map(|(age, left)| age + left);
    ensure!(
        retention.is_some_and(|seconds| (3598..=3600).contains(&seconds)),
        "{quiet:?}"
    );
    groups.expect_metric("retention_left_seconds", "lag-quiet", |left| (1..=600).contains(&left))?;
    groups.expect_metric("retention_used_percent", "lag-quiet", |percent| percent >= 83)?;

    // A fifth of the limit was written within the age, so the rest takes four times as long.
    let burst = groups.describe("lag-burst")?;
    let times = burst.age_seconds.zip(burst.seconds_left);
    ensure!(
        times.is_some_and(|(age, left)| (3 * age..=5 * age).contains(&left)),
        "{burst:?}"
    );
    groups.expect_metric("retention_used_percent", "lag-burst", |percent| {
        (18..=22).contains(&percent)
    })?;

    let compacted = groups.describe("lag-compacted")?;
    ensure!(compacted.seconds_left.is_none(), "{compacted:?}");
    groups.show(&format!("group describe {CLUSTER} lag-quiet"), 0, &["480"])
}

fn odd_timestamps(groups: &Groups<'_, '_>) -> Result<()> {
    groups.expect_age("lag-1970")?;
    groups.expect_metric("retention_used_percent", "lag-1970", |percent| percent == 0)?;

    let future = groups.describe("lag-2100")?;
    ensure!(future.lag == Some(10) && future.age_seconds.is_none(), "{future:?}");
    groups.expect_metric("lag_records", "lag-2100", |records| records == 10)?;
    for name in ["lag_seconds", "retention_used_percent", "lag_unknown"] {
        ensure!(groups.metric(name, "lag-2100")?.is_none(), "lag-2100 has {name}");
    }
    Ok(())
}

fn deleted(groups: &Groups<'_, '_>) -> Result<()> {
    let group = groups.describe("lag-deleted")?;
    ensure!(group.lag == Some(0) && group.deleted_unread == 480, "{group:?}");
    groups.expect_metric("deleted_unread_records", "lag-deleted", |records| records == 480)?;

    groups.show(
        &format!("group describe {CLUSTER} lag-deleted"),
        0,
        &["deleted 480 records unread"],
    )?;
    groups.show(
        &format!("status {CLUSTER}"),
        0,
        &["lag-deleted: 480 records deleted unread"],
    )
}

fn open_transaction(groups: &Groups<'_, '_>) -> Result<()> {
    const GROUP: &str = "lag-waiting";

    groups.expect_metric("transaction_wait_seconds", GROUP, |seconds| seconds >= 10)?;
    let group = groups.describe(GROUP)?;
    let open = group.open_transactions.first().with_context(|| format!("{group:?}"))?;
    ensure!(open.transactional_id.as_deref() == Some("lag-export"), "{open:?}");
    say(&format!(
        "the transaction: error {} s",
        groups.error(GROUP, open.age_seconds)?
    ));

    groups.show(
        &format!("group describe {CLUSTER} {GROUP} --user {USER}"),
        0,
        &["lag-export"],
    )?;
    groups.show(&format!("topic describe {CLUSTER} {GROUP}"), 0, &["lag-export"])
}

fn without_commits(groups: &Groups<'_, '_>) -> Result<()> {
    groups.expect_metric("lag_unknown", "lag-stuck", |value| value == 1)?;
    groups.show(&format!("group describe {CLUSTER} lag-stuck"), 3, &["has no offset"])?;

    groups.expect_metric("lag_records", "lag-empty", |records| records == 0)?;
    ensure!(
        groups.metric("lag_unknown", "lag-empty")?.is_none(),
        "an empty topic is unknown"
    );
    let empty = groups.describe("lag-empty")?;
    ensure!(empty.lag == Some(0) && empty.partitions.len() == 2, "{empty:?}");
    Ok(())
}

fn other_protocols(groups: &Groups<'_, '_>) -> Result<()> {
    // The Streams application also reads the two partitions of its repartition topic.
    for (name, kind, partitions, lag) in [("lag-share", "Share", 1, 10), ("lag-streams", "Streams", 4, 0)] {
        groups.eventually(name, || {
            let group = groups.describe(name)?;
            let assigned = group.partitions.iter().filter(|partition| partition.members.len() == 1);

            ensure!(
                group.kind == kind && group.members.as_ref().map(Vec::len) == Some(1),
                "{group:?}"
            );
            ensure!(assigned.count() == partitions && group.lag == Some(lag), "{group:?}");
            Ok(())
        })?;
        groups.show(&format!("group describe {CLUSTER} {name}"), 0, &[kind])?;
    }
    groups.expect_age("lag-share")
}
