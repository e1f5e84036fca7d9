//! Collects the permissions that the operator uses during a suite, from the audit logs of all of the suite's clusters.
//! A permission is written as `verb kind`, for example `get pods`.

use super::audit::{Audit, Entry, Follower};
use super::{Context, install};
use anyhow::{Context as _, Result};
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::sync::{MutexGuard, PoisonError};

/// The operator's user agent is this, and its version.
const PRODUCT: &str = "productionkafka/";

/// Notes the permissions that the operator uses from the start of a suite on.
pub struct Recorder {
    /// `None` on the caller's own cluster.
    log: Option<Follower>,
}

impl Recorder {
    pub fn start(context: &Context) -> Result<Self> {
        elsewhere(context).clear();

        let log = context.audit.as_ref().map(Audit::follow).transpose()?;
        Ok(Self { log })
    }

    /// The permissions that were used on the cluster of `context`, and on those that were passed to [`keep`].
    pub fn finish(self, context: &Context) -> Result<BTreeSet<String>> {
        let mut used = elsewhere(context).clone();
        if let Some(mut log) = self.log {
            used.extend(needed_for(&log.news(install::ACCOUNT)?));
        }
        Ok(used)
    }
}

/// Adds the permissions that were used on a suite's `own` cluster to the suite's result. Call it before that cluster
/// ends, which deletes its audit log.
pub fn keep(context: &Context, own: &Context) -> Result<()> {
    let audit = own.audit.as_ref().context("the suite's own cluster has no audit log")?;
    let used = in_log(audit)?;

    elsewhere(context).extend(used);
    Ok(())
}

/// The permissions that were used since a cluster has started.
pub fn in_log(audit: &Audit) -> Result<BTreeSet<String>> {
    Ok(needed_for(&audit.since(Timestamp::UNIX_EPOCH, install::ACCOUNT)?))
}

fn elsewhere(context: &Context) -> MutexGuard<'_, BTreeSet<String>> {
    // The set is valid even if a thread has panicked while it added to it.
    let used = context.permissions_elsewhere.lock();
    used.unwrap_or_else(PoisonError::into_inner)
}

fn needed_for(requests: &[Entry]) -> BTreeSet<String> {
    let mut needed = BTreeSet::new();
    for request in requests {
        // An earlier release runs with the permissions of its own chart, so its requests say nothing about ours.
        if request.object_ref.is_none() || is_from_another_version(request) {
            continue;
        }

        needed.insert(format!("{} {}", request.verb, request.right()));

        // A server-side apply that creates an object also needs the permission to create it.
        if request.is_created() {
            needed.insert(format!("create {}", request.right()));
        }
    }
    needed
}

fn is_from_another_version(request: &Entry) -> bool {
    let version = request.user_agent.strip_prefix(PRODUCT);
    version.is_some_and(|version| version != env!("CARGO_PKG_VERSION"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use local_cluster::args::{Images, Target};
    use serde_json::json;
    use std::io::Write as _;
    use tempfile::NamedTempFile;

    const VERSION: &str = env!("CARGO_PKG_VERSION");

    fn log_request(log: &mut NamedTempFile, verb: &str, resource: &str, code: u16, version: &str) {
        let time = "2026-01-01T10:00:00Z";
        let entry = json!({
            "stage": "ResponseComplete", "requestURI": "/", "verb": verb, "user": {"username": install::ACCOUNT},
            "userAgent": format!("{PRODUCT}{version}"), "objectRef": {"resource": resource},
            "responseStatus": {"code": code}, "requestReceivedTimestamp": time, "stageTimestamp": time,
        });
        writeln!(log, "{entry}").unwrap();
    }

    fn context_with(log: &NamedTempFile) -> Context {
        let target = Target {
            name: "none".to_owned(),
            use_current_context: true,
            images: Images::default(),
        };
        let mut context = Context::new(target).unwrap();
        context.audit = Some(Audit::at(log.path()));
        context
    }

    #[test]
    fn a_suite_gets_the_requests_on_all_of_its_clusters_and_none_of_the_suite_before() {
        let mut shared = NamedTempFile::new().unwrap();
        let mut own = NamedTempFile::new().unwrap();
        let context = context_with(&shared);
        log_request(&mut shared, "get", "nodes", 200, VERSION);

        let recorder = Recorder::start(&context).unwrap();
        log_request(&mut shared, "get", "pods", 200, VERSION);
        log_request(&mut own, "patch", "services", 201, VERSION);
        keep(&context, &context_with(&own)).unwrap();

        let used = Vec::from_iter(recorder.finish(&context).unwrap());
        assert_eq!(used, ["create services", "get pods", "patch services"]);

        let next = Recorder::start(&context).unwrap();
        assert!(next.finish(&context).unwrap().is_empty());
    }

    #[test]
    fn requests_of_an_earlier_release_do_not_count() {
        let mut log = NamedTempFile::new().unwrap();
        log_request(&mut log, "list", "secrets", 200, "0.1.0");

        assert!(in_log(&Audit::at(log.path())).unwrap().is_empty());
    }

    #[test]
    fn a_deleted_log_is_an_error() {
        let log = NamedTempFile::new().unwrap();
        let context = context_with(&log);
        log.close().unwrap();

        assert!(keep(&context, &context).is_err());
        assert!(Recorder::start(&context).is_err());
    }
}
