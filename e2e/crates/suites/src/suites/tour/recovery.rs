//! Two of three controllers lose their volumes while an edit waits for their restart. The survivor keeps its revision, and
//! the recovery must end all the same.

use super::application::Application;
use crate::harness::{Context, diagnosis};
use crate::suites::quorum::fixture::lose_claim;
use crate::suites::rolling_updates::fixture::{CLUSTER, NAMESPACE, ROLLED, change, pools, settled, wait};
use anyhow::{Context as _, Result};
use serde_json::{Value, json};

const SURVIVOR: i64 = 2;

pub fn with_waiting_edit(context: &Context, application: &Application<'_>) -> Result<()> {
    let mut pools = pools(context)?;
    let memory = pools
        .first_mut()
        .and_then(|pool| pool.pointer_mut("/resources/requests/memory"));
    *memory.context("the controllers request memory")? = json!("520Mi");
    change(context, &json!({"maintenance": {"paused": true}, "nodePools": pools}))?;
    wait(context, "the restarts are paused", ROLLED, |resource| {
        resource.pointer("/status/rollout/phase") == Some(&json!("Paused"))
    })?;

    for id in 0..SURVIVOR {
        let pod = format!("{CLUSTER}-controllers-{id}-0");
        lose_claim(context, &pod)?;
        context.kubectl(&["-n", NAMESPACE, "delete", "pod", &pod, "--force", "--grace-period=0"])?;
    }
    let resource = wait(context, "all controllers report their logs", ROLLED, |resource| {
        listed(resource, "survivors").len() == 3
    })?;

    let survivor = listed(&resource, "survivors")
        .iter()
        .find(|one| one.get("id") == Some(&json!(SURVIVOR)));
    let field = |name: &str| {
        survivor
            .and_then(|one| one.get(name))
            .with_context(|| format!("the survivor's {name}"))
    };
    let decision = format!(
        "productionkafka.dev/recover-quorum=controller={SURVIVOR} epoch={} offset={}",
        field("epoch")?,
        field("logEndOffset")?
    );
    context.kubectl(&["-n", NAMESPACE, "annotate", "pk", CLUSTER, &decision])?;

    wait(context, "three controllers vote again", ROLLED, |resource| {
        listed(resource, "voters").len() == 3 && diagnosis::holds(resource, "QuorumHealthy")
    })?;
    settled(context, change(context, &json!({"maintenance": {"paused": false}}))?)?;
    application.has_its_records()
}

fn listed<'a>(resource: &'a Value, field: &str) -> &'a [Value] {
    let list = resource
        .pointer(&format!("/status/quorum/{field}"))
        .and_then(Value::as_array);
    list.map(Vec::as_slice).unwrap_or_default()
}
