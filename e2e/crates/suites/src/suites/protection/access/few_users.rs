//! Measures how soon a few users are ready, and gone, beside the operator of the last release.

use super::deletion_baseline;
use super::fixture::{NAMESPACE, READY, ready, resource, start, test_cluster, user, user_of};
use anyhow::{Context as _, Result};
use e2e_harness::audit::Entry;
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

/// Compares the operator of the last release with this one. Each gets a new cluster, and that of this one stays.
pub fn compare(context: &Context, figures: &mut Figures) -> Result<()> {
    let name = format!("{FEW}_users");
    let file = manifests_of_users(FEW)?;
    let path = file.path().display().to_string();

    let release = released::operator(LAST_RELEASE, Purpose::Measurement)?.context("the repository has no history")?;
    install::released(context, &release)?;
    test_cluster(context).create(&resource().to_string(), READY)?;
    user(context, "first", &json!({}))?;
    create_and_delete(context, &format!("released_{name}"), &path, FEW, figures)?;
    resources::clean(context, NAMESPACE)?;

    start(context)?;
    user(context, "first", &json!({}))?;
    let deletions = create_and_delete(context, &name, &path, FEW, figures)?;
    for time in [format!("{name}_ready_in"), format!("{name}_deleted_in")] {
        figures.add_ratio(&format!("{time}_to_released"), &time, &format!("released_{time}"))?;
    }

    // One user shows the time of an ACL Job.
    let one = manifests_of_users(1)?;
    create_and_delete(context, "1_users", &one.path().display().to_string(), 1, figures)?;
    deletion_baseline::compare(context, &path, FEW, &deletions, figures)
}

fn manifests_of_users(count: usize) -> Result<NamedTempFile> {
    let file = NamedTempFile::new()?;
    std::fs::write(&file, (0..count).map(user_of).collect::<String>())?;
    Ok(file)
}

/// Creates the `count` users of a file and deletes them again with kubectl. Returns the seconds of each deletion.
fn create_and_delete(
    context: &Context,
    name: &str,
    file: &str,
    count: usize,
    figures: &mut Figures,
) -> Result<Vec<f64>> {
    let round = || {
        let created = times_of_users(context, &["create", "--validate=false", "-f", file], count + 1)?;
        let deleted = times_of_users(context, &["delete", "--wait=false", "-f", file], 1)?;
        anyhow::Ok((created, deleted))
    };

    // The first round warms the brokers up.
    round()?;
    let rounds = (0..REPEATS).map(|_| round()).collect::<Result<Vec<_>>>()?;
    let (created, deleted): (Vec<Times>, Vec<Times>) = rounds.into_iter().unzip();
    let deletions: Vec<f64> = deleted.iter().map(|times| times.done).collect();

    let mut add = |figure: &str, seconds| figures.add_spread(&format!("{name}_{figure}"), seconds, "s");
    add("sent_in", created.iter().map(|times| times.sent).collect());
    add(
        "last_acl_job_in",
        created.iter().filter_map(|times| times.job).collect(),
    );
    add("ready_in", created.iter().map(|times| times.done).collect());
    add("deletion_sent_in", deleted.iter().map(|times| times.sent).collect());
    add("deleted_in", deletions.clone());
    Ok(deletions)
}

/// Seconds since kubectl's first write, from the audit log. `kubectl wait` would add a tenth of a second for each user.
struct Times {
    /// kubectl's last write.
    sent: f64,
    /// The creation of the last ACL Job.
    job: Option<f64>,
    /// The operator's last write to a user.
    done: f64,
}

/// Runs kubectl, and waits until there are `count` users and all are ready.
fn times_of_users(context: &Context, words: &[&str], count: usize) -> Result<Times> {
    let audit = context.audit.as_ref().context("the cluster has an audit log")?;

    let since = Timestamp::now();
    context.kubectl(words)?;
    // Asking earlier would take CPU time from what is measured.
    sleep(Duration::from_secs(6));
    context.wait_until("the users are as asked", Duration::from_mins(2), || {
        let all = context
            .kubectl(&["-n", NAMESPACE, "get", "pku", "-o", "name"])?
            .lines()
            .count();
        Ok((all == count && ready(context, "pku")? == count).then_some(()))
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
    })
}
