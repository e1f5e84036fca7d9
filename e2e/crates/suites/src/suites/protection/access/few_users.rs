//! Measures how soon a few users are ready, and gone, beside the operator of the last release.

use super::deletion_baseline;
use super::fixture::{NAMESPACE, READY, numbered_user, readiness, resource, start, test_cluster, user};
use anyhow::{Context as _, Result};
use e2e_harness::audit::Entry;
use e2e_harness::tools::cpu_times::Profile;
use e2e_harness::{Context, Figures, install, resources};
use jiff::Timestamp;
use local_cluster::build::{operator::Purpose, released};
use local_cluster::versions::LAST_RELEASE;
use serde_json::json;
use std::thread::sleep;
use std::time::Duration;
use tempfile::NamedTempFile;

const FEW: usize = 50;
const REPEATS: usize = 5;
/// Asking earlier after kubectl would take CPU time from what is measured.
const QUIET: Duration = Duration::from_secs(5);

/// The creation of some users, and their deletion.
struct Round {
    created: Times,
    deleted: Times,
}

/// Compares the operator of the last release with this one. The computer's speed drifts, so this one runs before and
/// after the release. Each turn has a new cluster, and the last one stays.
pub fn compare(context: &Context, figures: &mut Figures) -> Result<()> {
    let release = released::operator(LAST_RELEASE, Purpose::Measurement)?.context("the repository has no history")?;
    let file = manifests_of_users(FEW)?;
    let path = file.path().display().to_string();
    let turn = |repeats| {
        user(context, "first", &json!({}))?;
        create_and_delete(context, &path, FEW, repeats)
    };

    start(context)?;
    let mut ours = turn(REPEATS / 2)?;

    resources::clean(context, NAMESPACE)?;
    install::released(context, &release)?;
    test_cluster(context).create(&resource().to_string(), READY)?;
    let of_release = turn(REPEATS)?;

    resources::clean(context, NAMESPACE)?;
    start(context)?;
    ours.extend(turn(REPEATS.div_ceil(2))?);

    let name = format!("{FEW}_users");
    add_figures(&format!("released_{name}"), &of_release, figures);
    add_figures(&name, &ours, figures);
    for time in [format!("{name}_ready_in"), format!("{name}_deleted_in")] {
        figures.add_ratio(&format!("{time}_to_released"), &time, &format!("released_{time}"))?;
    }

    // One user shows the time of an ACL Job.
    let one = manifests_of_users(1)?;
    let rounds = create_and_delete(context, &one.path().display().to_string(), 1, REPEATS)?;
    add_figures("1_users", &rounds, figures);

    let deletions: Vec<f64> = ours.iter().map(|round| round.deleted.done).collect();
    deletion_baseline::compare(context, &path, FEW, &deletions, figures)
}

fn manifests_of_users(count: usize) -> Result<NamedTempFile> {
    let file = NamedTempFile::new()?;
    std::fs::write(&file, (0..count).map(numbered_user).collect::<String>())?;
    Ok(file)
}

/// Creates the `count` users of a file and deletes them again with kubectl.
fn create_and_delete(context: &Context, file: &str, count: usize, repeats: usize) -> Result<Vec<Round>> {
    let round = || {
        anyhow::Ok(Round {
            created: times_of_users(context, &["create", "--validate=false", "-f", file], count + 1)?,
            deleted: times_of_users(context, &["delete", "--wait=false", "-f", file], 1)?,
        })
    };

    // The first round warms the brokers up.
    round()?;
    (0..repeats).map(|_| round()).collect()
}

fn add_figures(name: &str, rounds: &[Round], figures: &mut Figures) {
    let mut add = |figure: &str, seconds: fn(&Round) -> Option<f64>| {
        figures.add_spread(
            &format!("{name}_{figure}"),
            rounds.iter().filter_map(seconds).collect(),
            "s",
        );
    };
    add("sent_in", |round| Some(round.created.sent));
    add("last_acl_job_in", |round| round.created.job);
    add("ready_in", |round| Some(round.created.done));
    add("deletion_sent_in", |round| Some(round.deleted.sent));
    add("deleted_in", |round| Some(round.deleted.done));

    let creations = rounds.iter().map(|round| &round.created.cpu);
    Profile::add_medians(&format!("{name}_creation"), creations, figures);
    let deletions = rounds.iter().map(|round| &round.deleted.cpu);
    Profile::add_medians(&format!("{name}_deletion"), deletions, figures);
}

/// Seconds since kubectl's first write, from the audit log. `kubectl wait` would add a tenth of a second for each user.
struct Times {
    /// kubectl's last write.
    sent: f64,
    /// The creation of the last ACL Job.
    job: Option<f64>,
    /// The operator's last write to a user.
    done: f64,
    /// From the start of kubectl until [`QUIET`] has passed.
    cpu: Profile,
}

/// Runs kubectl, and waits until there are `count` users and all are ready.
fn times_of_users(context: &Context, words: &[&str], count: usize) -> Result<Times> {
    let audit = context.audit.as_ref().context("the cluster has an audit log")?;

    let since = Timestamp::now();
    let cpu = Profile::of(context, || context.kubectl(words).map(|_| sleep(QUIET)))?;
    context.wait_until("the users are as asked", Duration::from_mins(2), || {
        Ok((readiness(context, "pku")? == vec![true; count]).then_some(()))
    })?;

    let is_of_user = |entry: &Entry| entry.is_write() && entry.resource().starts_with("kafkausers");
    let kubectl = audit.since(since, "admin")?;
    let operator = audit.since(since, install::ACCOUNT)?;
    let first = kubectl.iter().find(|entry| is_of_user(entry));
    let begun = first.context("kubectl's request")?.request_received_timestamp;
    let last = |entries: &[Entry], is: &dyn Fn(&Entry) -> bool| {
        let entry = entries.iter().rfind(|entry| is(entry))?;
        Some(entry.stage_timestamp.duration_since(begun).as_secs_f64())
    };

    Ok(Times {
        sent: last(&kubectl, &is_of_user).context("kubectl's request")?,
        job: last(&operator, &|entry| entry.is_created() && entry.resource() == "jobs"),
        done: last(&operator, &is_of_user).context("the operator's request")?,
        cpu,
    })
}
