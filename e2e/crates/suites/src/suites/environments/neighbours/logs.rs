//! The logs as a log shipper gets them: Kafka's with `logging.format: Json`, and the operator's.

use super::fixture::{self, NAMESPACE, SOON};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::plugin::Plugin;
use e2e_harness::{Context, install};
use serde::Deserialize;
use serde_json::json;
use std::process::Stdio;
use std::thread::sleep;
use std::time::Duration;

/// At DEBUG, these loggers report each failed connection with its exception.
const NETWORK: &str = "org.apache.kafka.common.network";

/// A line of Kafka's log.
#[derive(Debug, Deserialize)]
struct Event {
    timestamp: Option<jiff::Timestamp>,
    level: Option<String>,
    message: Option<String>,
    /// The server of the kubelet's probes calls it `target`, and names no thread.
    #[serde(alias = "target")]
    logger: Option<String>,
    thread: Option<String>,
    exception: Option<String>,
}

pub fn each_line_is_an_event(plugin: &Plugin<'_>) -> Result<()> {
    let events = kafka_events(plugin.context)?;

    ensure!(events.len() > 50, "the log has only {} lines", events.len());
    for event in &events {
        let texts = [&event.level, &event.message, &event.logger];
        let has_texts = texts.into_iter().all(Option::is_some);
        ensure!(has_texts && event.timestamp.is_some(), "{event:?}");

        let is_of_probes = event.logger.as_deref() == Some("productionkafka::agent::probe::server");
        ensure!(is_of_probes || event.thread.is_some(), "{event:?}");
    }
    Ok(())
}

pub fn stack_trace_is_one_line(plugin: &Plugin<'_>) -> Result<()> {
    let context = plugin.context;
    let set_level = |level: Option<&str>| {
        let change = json!({"spec": {"logging": {"loggers": {NETWORK: level}}}});
        fixture::patch(context, "pk/orders", &change)
    };
    set_level(Some("DEBUG"))?;

    let plaintext = format!("bash -c 'echo this is not TLS > /dev/tcp/orders-scram-bootstrap.{NAMESPACE}.svc/9094'");
    let logged = context.wait_until("Kafka logs a failed connection", SOON, || {
        context.sh(&plaintext)?;
        let is_failure = |event: &Event| {
            event.logger.as_ref().is_some_and(|logger| logger.starts_with(NETWORK)) && event.exception.is_some()
        };
        Ok(kafka_events(context)?.into_iter().find(is_failure))
    });
    set_level(None)?;

    let event = logged?;
    ensure!(
        event.exception.as_ref().is_some_and(|trace| trace.contains("\n\tat ")),
        "no stack trace in {event:?}"
    );
    Ok(())
}

/// KEDA's user may describe the topic, but not read it.
pub fn access_names_a_denial(plugin: &Plugin<'_>) -> Result<()> {
    let observe = format!("exec productionkafka access orders -n {NAMESPACE} --duration 5s");
    let consume = format!("productionkafka topic consume orders carts -n {NAMESPACE} --user keda");
    let mut access = plugin
        .shell(&observe)?
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;

    while access.try_wait()?.is_none() {
        plugin.shell(&consume)?.output()?;
        sleep(Duration::from_millis(500));
    }
    let ended = access.wait_with_output()?;

    let table = String::from_utf8_lossy(&ended.stdout);
    let cells = ["User:keda", "Topic carts", "DENIED", "Read"];
    let is_named = table.lines().any(|row| cells.iter().all(|cell| row.contains(cell)));
    ensure!(
        is_named,
        "no row with {cells:?} in:\n{table}{}",
        String::from_utf8_lossy(&ended.stderr)
    );
    Ok(())
}

pub fn operator_has_no_debug_format(plugin: &Plugin<'_>) -> Result<()> {
    let log = install::operator_log(plugin.context)?;

    let found: Vec<&str> = log.lines().filter(|line| has_debug_format(line)).take(10).collect();
    ensure!(
        log.contains("orders"),
        "the operator has logged nothing about the cluster"
    );
    ensure!(found.is_empty(), "{}", found.join("\n"));
    Ok(())
}

/// The suite has no mirror and no backup, so the watches of these kinds get no events, and at first no bookmarks.
pub fn operator_accepts_quiet_watches(plugin: &Plugin<'_>) -> Result<()> {
    /// The operator's read timeout for watches is 150 seconds.
    const AFTER_READ_TIMEOUT: Duration = Duration::from_secs(165);

    #[derive(Deserialize)]
    struct Line {
        timestamp: jiff::Timestamp,
    }

    let log = install::operator_log(plugin.context)?;
    let first: Line = serde_json::from_str(log.lines().next().context("the operator's first line")?)?;
    let uptime = jiff::Timestamp::now().duration_since(first.timestamp).unsigned_abs();

    std::thread::sleep(AFTER_READ_TIMEOUT.saturating_sub(uptime));

    let log = install::operator_log(plugin.context)?;
    let is_timeout = |line: &&str| line.contains("a watch was interrupted") && line.contains("timed out");
    let warnings: Vec<&str> = log.lines().filter(is_timeout).collect();
    ensure!(warnings.is_empty(), "{}", warnings.join("\n"));
    Ok(())
}

/// Fails at the first line that isn't JSON.
fn kafka_events(context: &Context) -> Result<Vec<Event>> {
    let pods = context.kubectl(&["-n", NAMESPACE, "get", "pods", "-o", "name"])?;
    let pod = pods
        .lines()
        .find(|pod| pod.starts_with("pod/orders-nodes-"))
        .context("Kafka's pod")?;
    let log = context.kubectl(&["-n", NAMESPACE, "logs", pod, "-c", "kafka"])?;

    log.lines()
        .map(|line| serde_json::from_str::<Event>(line).with_context(|| format!("parse the line `{line}`")))
        .collect()
}

/// Finds `Some(` and `Name { field:`.
fn has_debug_format(line: &str) -> bool {
    let is_in_name = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
    let opens_struct = |(index, brace): (usize, &str)| {
        let (before, after) = line.split_at(index);
        let name = before.rsplit(|letter| !is_in_name(letter)).next().unwrap_or_default();
        let after_field = after.trim_start_matches(brace).trim_start_matches(is_in_name);
        name.starts_with(char::is_uppercase) && after_field.starts_with(':')
    };

    line.contains("Some(") || line.match_indices(" { ").any(opens_struct)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_debug_format_is_told_from_json_and_yaml() {
        assert!(has_debug_format(r#"{"node":"Some(3)"}"#));
        assert!(has_debug_format(r#"{"change":"Restarted { node_id: 3 }"}"#));

        assert!(!has_debug_format(r#"{"span":{"name":"orders"}}"#));
        assert!(!has_debug_format("set rotation: { overlap: 1h }"));
    }
}
