//! A star that is no wildcard for Kafka is reported, and a Deny with one still denies.

use super::sites::{self, EAST, Sites};
use anyhow::{Result, ensure};
use e2e_harness::objects::Resource;
use e2e_harness::{Report, resources};
use serde_json::{Value, json};
use std::time::Duration;

const USER: &str = "pku/app";
const TIMEOUT: Duration = Duration::from_mins(1);

pub fn run(sites: &Sites<'_>, report: &mut Report) {
    report.test("a Deny with a misplaced star denies, and its user isn't Ready", || {
        denies(sites)
    });
}

fn denies(sites: &Sites<'_>) -> Result<()> {
    let context = sites.context;
    let patch = |step: Value| {
        context.kubectl(&[
            "-n",
            EAST,
            "patch",
            USER,
            "--type=json",
            "-p",
            &json!([step]).to_string(),
        ])
    };

    let deny = json!({"resource": {"type": "Topic", "name": "pay-n*"}, "operations": ["Write"], "permission": "Deny"});
    patch(json!({"op": "add", "path": "/spec/acls/0", "value": deny}))?;

    let reported = context.wait_until("the user names the star", TIMEOUT, || {
        let user: Resource = context.get(EAST, &[USER])?;
        let is_named = user
            .condition("Ready")
            .is_some_and(|ready| ready.reason == "MisplacedStar");
        ensure!(is_named, "{}", user.summary());
        Ok(Some(()))
    });
    let denied = reported.and_then(|()| sites::rejects_writes(&sites.east, "pay-new"));

    patch(json!({"op": "remove", "path": "/spec/acls/0"}))?;
    resources::wait_ready(context, EAST, USER, TIMEOUT)?;
    denied
}
