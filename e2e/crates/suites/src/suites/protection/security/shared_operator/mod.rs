//! Two teams share an operator. One team does everything that could harm it, including running its own broker
//! image. Meanwhile the other team restarts its nodes, changes a password and creates topics, and must not be
//! affected.

mod bystander;
pub mod fixture;
mod hostile;
mod inputs;

use anyhow::{Context as _, Result, anyhow, ensure};
use e2e_harness::{Context, Report, install, say};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

const TAKES: Duration = Duration::from_mins(10);

pub fn run(context: &Context, report: &mut Report) {
    let name = "two teams share an operator: one does all that could harm it, the other one must not notice";
    if context.is_local() {
        report.test(name, || shared(context));
    } else {
        report.skip(name, "its image is only on a local cluster");
    }
}

fn shared(context: &Context) -> Result<()> {
    let harm = hostile::Team::start(context)?;
    let before = Operator::now(context)?;

    let begun = Instant::now();
    let is_over = AtomicBool::new(false);
    let (bystander, harm) = thread::scope(|scope| {
        let harm = scope.spawn(|| harm.go_on(&|| is_over.load(Ordering::Relaxed)));
        let bystander = bystander::work(context, &|| begun.elapsed() > TAKES);
        is_over.store(true, Ordering::Relaxed);
        (bystander, harm.join().unwrap_or_else(|_| Err(anyhow!("it crashed"))))
    });

    let after = Operator::now(context)?;
    say(&format!(
        "the operator took up to {} MiB of {} MiB, and restarted {} times",
        after.peak_mib,
        after.limit_mib,
        after.restarts - before.restarts
    ));
    ensure!(
        after.is_same(&before),
        "the operator restarted: {before:?}, then {after:?}"
    );
    ensure!(after.peak_mib < after.limit_mib, "the operator reached its limit");
    bystander.context("the team that does no harm")?;
    harm.context("the team that does harm")
}

/// The operator's only pod.
#[derive(Debug)]
struct Operator {
    uid: String,
    restarts: u64,
    peak_mib: u64,
    limit_mib: u64,
}

impl Operator {
    fn now(context: &Context) -> Result<Self> {
        let pods = install::pods(context)?;
        let [pod] = pods.as_slice() else {
            return Err(anyhow!("{} pods of the operator", pods.len()));
        };

        let uid = pod.metadata.uid.as_str();
        let memory = |names: [&str; 2]| -> Result<u64> {
            let [unified, first] = names.map(|name| format!("-path '*/pod{uid}/{name}'"));
            let line = format!("cat $(find /sys/fs/cgroup {unified} -o {first})");
            let bytes: u64 = context.sh(&line)?.trim().parse().context("read a number of bytes")?;
            Ok(bytes >> 20)
        };

        Ok(Self {
            uid: uid.to_owned(),
            restarts: pod.restart_count().map(u64::from).context("a number of restarts")?,
            peak_mib: memory(["memory.peak", "memory.max_usage_in_bytes"])?,
            limit_mib: memory(["memory.max", "memory.limit_in_bytes"])?,
        })
    }

    fn is_same(&self, other: &Self) -> bool {
        self.uid == other.uid && self.restarts == other.restarts
    }
}
