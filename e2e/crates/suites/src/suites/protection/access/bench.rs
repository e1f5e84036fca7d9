//! Benchmarks of many users and topics in one cluster: how fast they become ready, how fast Kafka accepts them from
//! its own admin client, and what they cost afterwards. `--full` uses 10 000 users with three ACLs each and 5 000
//! topics. `--only few`, `--only topics` or `--only users` runs one part.

use super::few_users;
use super::fixture::{BROKER, CLUSTER, NAMESPACE, numbered_user, readiness, test_cluster};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::audit::Entry;
use e2e_harness::tools::operator_process;
use e2e_harness::{Context, Figures, Measurement, diagnosis, install, resources, say};
use jiff::{SignedDuration, Timestamp};
use local_cluster::build::test_programs::ledger as client;
use local_cluster::paths;
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// Resources per file. `kubectl` creates about 50 resources per second, so several processes run at once.
const CHUNK: usize = 250;
const MAX_CONCURRENT_COMMANDS: usize = 6;
/// If the last status update is older than this, all are done.
const QUIET: SignedDuration = SignedDuration::from_secs(10);
/// Long enough for one check of Kafka's users and ACLs.
const CALM: Duration = Duration::from_mins(2);

struct Size {
    users: usize,
    topics: usize,
}

pub fn run(context: &Context) -> Result<Vec<Measurement>> {
    let mut figures = Figures::default();
    let size = if context.is_full_benchmark() {
        Size {
            // With the first user, this is the limit of a namespace.
            users: 9_999,
            topics: 5_000,
        }
    } else {
        Size {
            users: 1_000,
            topics: 300,
        }
    };

    resources::clean(context, NAMESPACE)?;
    let result = measure(context, &size, &mut figures);
    if let Err(error) = result {
        diagnosis::print(context, NAMESPACE, install::NAMESPACE);
        return Err(error);
    }

    resources::clean(context, NAMESPACE)?;
    Ok(figures.0)
}

fn measure(context: &Context, size: &Size, figures: &mut Figures) -> Result<()> {
    few_users::compare(context, figures).context("a few users at once")?;
    if context.only == ["few"] {
        return Ok(());
    }
    ceiling(context, size, figures).context("what Kafka takes from its own client")?;
    let topics = Told::of(("topics", "topics/s"), ("kafkatopics/status", "pkt"), size.topics);
    let users = Told::of(("users", "users/s"), ("kafkausers/status", "pku"), size.users);
    let mut peak: f64 = 0.0;
    for (kind, one) in [(topics, topic_of as fn(usize) -> String), (users, numbered_user)] {
        if context.measures(kind.name) {
            peak = phase(context, kind, one, figures)?.max(peak);
        }
    }
    figures.add("operator_rss_peak", peak, "MiB");
    calm(context, figures)
}

fn topic_of(number: usize) -> String {
    format!(
        "---\napiVersion: productionkafka.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {{name: many-{number}, namespace: {NAMESPACE}}}\n\
         spec: {{cluster: {CLUSTER}, partitions: 1, replicationFactor: 1}}\n"
    )
}

fn create(context: &Context, what: &str, count: usize, one: fn(usize) -> String) -> Result<()> {
    let folder = paths::cache()?.join("bench-access").join(what);
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder)?;

    for first in (0..count).step_by(CHUNK) {
        let mut text = String::new();
        for number in first..(first + CHUNK).min(count) {
            let _ = write!(text, "{}", one(number));
        }
        std::fs::write(folder.join(format!("{first}.yaml")), text)?;
    }

    let line = format!(
        "ls {}/*.yaml | xargs -P {MAX_CONCURRENT_COMMANDS} -I FILE kubectl create --validate=false -f FILE > /dev/null",
        folder.display()
    );
    context
        .sh(&line)
        .with_context(|| format!("create {count} {what}"))
        .map(drop)
}

/// Creates many resources of a kind while no operator runs, then starts the operator and waits until they are
/// ready. Returns the operator's peak memory.
fn phase(context: &Context, kind: Told, one: fn(usize) -> String, figures: &mut Figures) -> Result<f64> {
    install::scale(context, 0)?;
    let created = Instant::now();
    create(context, kind.name, kind.count, one)?;
    let rate = f64::from(u32::try_from(kind.count)?) / created.elapsed().as_secs_f64();
    figures.add(
        &format!("kubernetes_{}_creates_per_second", kind.name),
        rate,
        "writes/s",
    );
    let begun = Timestamp::now();
    install::scale(context, 1)?;
    until_ready(context, kind, begun, figures)
}

/// Waits until all resources of a kind are ready. The time of the last status update comes from the audit log,
/// because listing thousands of resources repeatedly would slow down the API server and with it the operator.
fn until_ready(context: &Context, mut kind: Told, begun: Timestamp, figures: &mut Figures) -> Result<f64> {
    let audit = context.audit.as_ref().context("the cluster has an audit log")?;
    let mut news = audit.follow()?;
    for entry in audit.since(begun, install::ACCOUNT)? {
        kind.hear(&entry);
    }

    let mut peak: f64 = 0.0;
    context.wait_until("all are Ready", Duration::from_mins(40), || {
        peak = peak.max(operator_process::operator(context)?.resident_mib);
        for entry in news.news(install::ACCOUNT)? {
            kind.hear(&entry);
        }
        kind.is_done(context)?;
        Ok(Some(()))
    })?;

    let seconds = kind.last.duration_since(begun).as_secs_f64();
    let rate = f64::from(u32::try_from(kind.count)?) / seconds;
    say(&format!(
        "{} {} Ready after {seconds:.1} s, {rate:.1} a second",
        kind.count, kind.name
    ));
    figures.add(&format!("{}_ready_in", kind.name), seconds, "s");
    figures.add(&format!("{}_ready_per_second", kind.name), rate, kind.unit);
    Ok(peak)
}

/// Resources of a kind whose status was written, and the time of the last write.
struct Told {
    name: &'static str,
    unit: &'static str,
    resource: &'static str,
    short: &'static str,
    count: usize,
    names: BTreeSet<String>,
    last: Timestamp,
}

impl Told {
    fn of(
        (name, unit): (&'static str, &'static str),
        (resource, short): (&'static str, &'static str),
        count: usize,
    ) -> Self {
        Self {
            name,
            unit,
            resource,
            short,
            count,
            names: BTreeSet::new(),
            last: Timestamp::UNIX_EPOCH,
        }
    }

    fn hear(&mut self, entry: &Entry) {
        if entry.is_write() && entry.resource() == self.resource {
            self.names.insert(entry.name().to_owned());
            self.last = self.last.max(entry.stage_timestamp);
        }
    }

    /// Fails unless all have a status, the last write is some time ago, and all are ready.
    fn is_done(&self, context: &Context) -> Result<()> {
        ensure!(
            self.names.len() >= self.count,
            "{} {} of {}",
            self.name,
            self.names.len(),
            self.count
        );
        ensure!(
            Timestamp::now().duration_since(self.last) > QUIET,
            "{}: the last one was just told",
            self.name
        );
        let ready = readiness(context, self.short)?.iter().filter(|is| **is).count();
        ensure!(ready >= self.count, "{ready} of {} {} are Ready", self.count, self.name);
        Ok(())
    }
}

/// Measures writes to Kubernetes, CPU time and memory while nothing changes.
fn calm(context: &Context, figures: &mut Figures) -> Result<()> {
    sleep(Duration::from_mins(1));
    let audit = context.audit.as_ref().context("the cluster has an audit log")?;

    let since = Timestamp::now();
    let before = operator_process::operator(context)?;
    sleep(CALM);
    let after = operator_process::operator(context)?;

    let entries = audit.since(since, install::ACCOUNT)?;
    let writes: Vec<_> = entries.iter().filter(|entry| entry.is_write_except_lease()).collect();
    let first: Vec<String> = writes
        .iter()
        .take(5)
        .map(|entry| format!("{} {}", entry.verb, entry.request_uri))
        .collect();
    ensure!(writes.is_empty(), "{} writes: {first:?}", writes.len());

    figures.add("calm_writes", 0.0, "writes");
    let reads = entries.iter().filter(|entry| !entry.is_write()).count();
    figures.add(
        "calm_kubernetes_reads",
        f64::from(u32::try_from(reads)?) / CALM.as_secs_f64() * 60.0,
        "requests/min",
    );
    figures.add(
        "calm_processor",
        (after.busy - before.busy) / CALM.as_secs_f64() * 1000.0,
        "milli-cores",
    );
    figures.add("operator_rss_calm", after.resident_mib, "MiB");
    Ok(())
}

/// Measures how fast Kafka's own admin client creates users and topics, in large batches and before there are
/// others.
fn ceiling(context: &Context, size: &Size, figures: &mut Figures) -> Result<()> {
    let admin = test_cluster(context).start_admin(BROKER)?;
    admin.put(&client::jar()?.to_string_lossy(), "/tmp/ledger.jar")?;
    let arguments = format!("{} {}", size.users.min(3_000), size.topics.min(1_000));
    let text = admin.java("/tmp/ledger.jar", "ledger.Main ceiling", &arguments)?;

    for line in text.lines() {
        let Some((name, value)) = line.split_once(' ') else {
            continue;
        };
        if let (true, Ok(value)) = (name.ends_with("_per_second"), value.parse::<f64>()) {
            say(&format!("Kafka's own client: {name} {value:.1}"));
            let unit = if name.starts_with("users") {
                "users/s"
            } else {
                "topics/s"
            };
            figures.add(&format!("kafka_admin_client_{name}"), value, unit);
        }
    }
    Ok(())
}
