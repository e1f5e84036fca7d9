//! Finds out why the containers of a pod don't run, for the status and for the planner of rolling updates.
//!
//! This module must not decide whether a failing pod stops a rolling update: the planner does.

use crate::model::start_check::{BLOCKED_EXIT_CODE, StartBlock};
use crate::model::text::{first_chars, log_line};
use crate::stored::start_block;
use k8s_openapi::api::core::v1::{ContainerState, ContainerStateTerminated, ContainerStatus, PodCondition, PodStatus};

/// Waiting reasons of a container that is still starting normally.
const STARTING_REASONS: [&str; 2] = ["ContainerCreating", "PodInitializing"];
/// Waiting reasons of a container whose image can't be pulled.
const PULL_FAILURE_REASONS: [&str; 2] = ["ErrImagePull", "ImagePullBackOff"];
/// Termination reason of a container that the kernel killed.
const OUT_OF_MEMORY: &str = "OOMKilled";
/// Exit code after SIGTERM (128 + 15), which isn't a failure.
const SIGTERM_EXIT_CODE: i32 = 143;
/// Exit code after SIGKILL (128 + 9).
const SIGKILL_EXIT_CODE: i32 = 137;
/// Waiting reason of a container that has ended several times in a row.
const CRASH_LOOP: &str = "CrashLoopBackOff";

/// The kubelet forgets the crashes of a container after this time.
const BACKOFF_RESET: jiff::SignedDuration = jiff::SignedDuration::from_mins(10);

/// The container that runs Kafka.
pub(super) fn kafka(status: &PodStatus) -> Option<&ContainerStatus> {
    let mut containers = status.container_statuses.iter().flatten();
    containers.find(|container| container.name == "kafka")
}

pub(super) fn pod_condition<'a>(status: &'a PodStatus, kind: &str) -> Option<&'a PodCondition> {
    let mut conditions = status.conditions.iter().flatten();
    conditions.find(|condition| condition.type_ == kind)
}

/// Its present state, and then the one before.
fn history(container: &ContainerStatus) -> impl Iterator<Item = &ContainerState> {
    container.state.iter().chain(&container.last_state)
}

/// Why a container isn't running: it exited with an error, or Kubernetes can't start it.
pub fn not_running_reason(status: &PodStatus) -> Option<String> {
    all(status).find_map(|container| failing_now(container, container.state.as_ref()?))
}

/// Like [`not_running_reason`], but also reports the last failure of a container that has been restarted since.
pub fn last_failure(status: &PodStatus) -> Option<String> {
    let before = |container: &ContainerStatus| {
        let ended = ended_badly(container, container.last_state.as_ref()?)?;
        Some(format!("{ended}; it has started again"))
    };
    not_running_reason(status).or_else(|| all(status).find_map(before))
}

/// Says so if Kafka isn't ready because it has shut down in its pod without an error, for example after a SIGTERM.
pub(super) fn orderly_exit(status: &PodStatus) -> Option<String> {
    let kafka = kafka(status).filter(|container| container.started != Some(true))?;
    let code = history(kafka).find_map(|state| state.terminated.as_ref())?.exit_code;
    [0, SIGTERM_EXIT_CODE]
        .contains(&code)
        .then(|| format!("Kafka has shut down with exit code {code}, and Kubernetes starts it again"))
}

/// Whether Kubernetes can't start a container that has never run, for example because its image doesn't exist.
pub fn unstartable(status: &PodStatus) -> bool {
    let never_ran = |container: &ContainerStatus| {
        let waiting = container.state.as_ref().and_then(|state| state.waiting.as_ref());
        let reason = waiting.and_then(|waiting| waiting.reason.as_deref());
        let before = container.last_state.as_ref().and_then(|last| last.terminated.as_ref());
        before.is_none() && reason.is_some_and(|reason| !STARTING_REASONS.contains(&reason))
    };
    all(status).any(never_ran)
}

/// Why the check before the start of Kafka waits. The container ends once with the reason, and then checks again and
/// again.
pub fn start_blocked(status: &PodStatus) -> Option<String> {
    let (message, _) = start_block::read(blocked_container(status)?.message.as_deref()?);
    Some(first_chars(message, 500))
}

/// The same for programs.
pub fn start_block(status: &PodStatus) -> Option<StartBlock> {
    let (_, block) = start_block::read(blocked_container(status)?.message.as_deref()?);
    Some(block)
}

/// When that check has found that a volume is full.
pub fn volume_full_at(status: &PodStatus) -> Option<jiff::Timestamp> {
    match start_block(status)? {
        StartBlock::VolumeFull(_) => Some(blocked_container(status)?.finished_at.as_ref()?.0),
        _ => None,
    }
}

fn blocked_container(status: &PodStatus) -> Option<&ContainerStateTerminated> {
    let kafka = kafka(status)?;
    let ended = history(kafka).find_map(|state| state.terminated.as_ref())?;

    (kafka.started != Some(true) && ended.exit_code == i32::from(BLOCKED_EXIT_CODE)).then_some(ended)
}

pub fn failed_init_container(status: &PodStatus) -> Option<String> {
    let has_failed = |container: &&ContainerStatus| {
        !container.ready && history(container).any(|state| ended_badly(container, state).is_some())
    };
    status
        .init_container_statuses
        .iter()
        .flatten()
        .find(has_failed)
        .map(|container| container.name.clone())
}

/// Whether the container has just ended, and that isn't part of a crash loop.
pub fn has_ended_once(container: &ContainerStatus) -> bool {
    let Some(ended) = container.state.as_ref().and_then(|state| state.terminated.as_ref()) else {
        return false;
    };
    let Some(before) = container.last_state.as_ref().and_then(|last| last.terminated.as_ref()) else {
        return true;
    };

    let times = ended.finished_at.as_ref().zip(before.finished_at.as_ref());
    times.is_some_and(|(ended, before)| ended.0.duration_since(before.0) > BACKOFF_RESET)
}

/// Whether [`last_failure`] is about a process that was killed, and that the kubelet restarts without a delay. Nobody has
/// to fix anything then.
pub(super) fn is_single_kill(status: &PodStatus) -> bool {
    let fails_now = |container: &&ContainerStatus| {
        let state = container.state.as_ref();
        state.is_some_and(|state| failing_now(container, state).is_some())
    };
    let has_failed = |container: &&ContainerStatus| container.last_state.as_ref().and_then(failure).is_some();
    let Some(container) = all(status).find(fails_now).or_else(|| all(status).find(has_failed)) else {
        return false;
    };

    let state = container.state.as_ref();
    let waits_for = state.and_then(|state| state.waiting.as_ref()?.reason.as_deref());
    let is_delayed = waits_for.is_some_and(|reason| reason == CRASH_LOOP || PULL_FAILURE_REASONS.contains(&reason));

    let ended = history(container).find_map(failure);
    let was_killed = ended
        .is_some_and(|ended| ended.exit_code == SIGKILL_EXIT_CODE && ended.reason.as_deref() != Some(OUT_OF_MEMORY));
    was_killed && !is_delayed
}

fn all(status: &PodStatus) -> impl Iterator<Item = &ContainerStatus> {
    let init = status.init_container_statuses.iter().flatten();
    init.chain(status.container_statuses.iter().flatten())
}

/// If a container failed and now waits for its restart, its exit is reported, because that is the cause.
fn failing_now(container: &ContainerStatus, state: &ContainerState) -> Option<String> {
    let Some(waiting) = &state.waiting else {
        return ended_badly(container, state);
    };
    let reason = waiting
        .reason
        .as_deref()
        .filter(|reason| !STARTING_REASONS.contains(reason))?;

    let before = container
        .last_state
        .as_ref()
        .and_then(|last| ended_badly(container, last));
    let message = waiting.message.as_deref().unwrap_or_default();

    if PULL_FAILURE_REASONS.contains(&reason) {
        let name = &container.name;
        let image = &container.image;
        return Some(format!("container {name} can't pull image {image}: {}", end(message)));
    }

    Some(match before {
        Some(ended) => format!("{ended} ({reason})"),
        None => bounded(&format!("container {}: {reason}: {message}", container.name)),
    })
}

fn failure(state: &ContainerState) -> Option<&ContainerStateTerminated> {
    let ended = state.terminated.as_ref()?;
    (ended.exit_code != 0 && ended.exit_code != SIGTERM_EXIT_CODE).then_some(ended)
}

fn ended_badly(container: &ContainerStatus, state: &ContainerState) -> Option<String> {
    let ended = failure(state)?;
    let reason = ended.reason.as_deref().unwrap_or_default();

    let name = &container.name;

    // The log can't contain the cause of a kill, which comes without a warning.
    let cause = if reason == OUT_OF_MEMORY {
        format!("{OUT_OF_MEMORY}, it needed more memory than its limit")
    } else if ended.exit_code == SIGKILL_EXIT_CODE {
        return Some(format!("container {name} was killed (signal 9)"));
    } else if ended.exit_code == i32::from(BLOCKED_EXIT_CODE) {
        bounded(start_block::read(ended.message.as_deref().unwrap_or(reason)).0)
    } else {
        bounded(&termination_cause(ended.message.as_deref().unwrap_or(reason)))
    };

    let exit = format!("container {name} ended with {}", ended.exit_code);
    Some(if cause.is_empty() {
        exit
    } else {
        format!("{exit}: {cause}")
    })
}

/// Extracts the cause from a termination message, which may be the end of the log: the innermost exception, else the
/// last error, else the lines that aren't log lines. A message that isn't a log stays as it is.
fn termination_cause(words: &str) -> String {
    let text = log_line::all_as_text(words);
    let mut lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    // The kubelet copies the last 2048 bytes of the log, so the first line may be incomplete.
    if words.len() >= TRUNCATED_LOG_BYTES && lines.len() > 1 {
        lines.remove(0);
    }

    let innermost = lines
        .iter()
        .rev()
        .find_map(|line| line.trim_start().strip_prefix("Caused by: "));
    if let Some(exception) = innermost {
        return exception.to_owned();
    }

    let is_error = |line: &str| [" ERROR ", " FATAL "].iter().any(|level| line.contains(level));
    if let Some(at) = lines.iter().rposition(|line| is_error(line)) {
        let said = lines
            .get(at)
            .and_then(|line| line.split_once(" ERROR ").or(line.split_once(" FATAL ")));
        let said = said.map_or("", |(_, said)| said);
        // The exception follows on a line of its own, with its stack trace below.
        let next = lines
            .get(at + 1)
            .filter(|line| !line.starts_with(char::is_whitespace) && line.contains("Exception"));
        return match next {
            Some(exception) => format!("{said}: {exception}"),
            None => said.to_owned(),
        };
    }

    let levels = [" DEBUG ", " INFO ", " WARN "];
    let is_plain_output = |line: &&&str| {
        !levels.iter().any(|level| line.contains(level))
            && !JVM_TRAILER_LINES.iter().any(|known| line.starts_with(known))
    };
    let said: Vec<&str> = lines.iter().filter(is_plain_output).copied().collect();
    said.join("; ")
}

/// A termination message of at least this length, in bytes, is the end of a longer log. The kubelet copies 2048 bytes
/// (`MaxContainerTerminationMessageLogLength`), less if that splits a character.
const TRUNCATED_LOG_BYTES: usize = 2_045;

/// Lines that a JVM adds after the reason why it doesn't start.
const JVM_TRAILER_LINES: [&str; 2] = [
    "Error: Could not create the Java Virtual Machine",
    "Error: A fatal exception has occurred",
];

/// The last 200 characters, from the start of a cause. Of nested causes, the innermost is the most useful.
fn end(message: &str) -> &str {
    let from = message.char_indices().rev().nth(199).map_or(0, |(at, _)| at);
    let end = message.get(from..).unwrap_or(message);
    if from == 0 {
        return end;
    }
    end.split_once(": ").map_or(end, |(_, causes)| causes)
}

/// Limits the length: a termination message can have 4096 bytes.
fn bounded(text: &str) -> String {
    first_chars(text.trim().trim_end_matches(':'), 300)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn status(state: &Value, last: &Value) -> PodStatus {
        let container = json!({"name": "kafka", "image": "kafka:1", "imageID": "", "ready": false, "restartCount": 1,
            "state": state, "lastState": last});
        serde_json::from_value(json!({"containerStatuses": [container]})).unwrap()
    }

    fn ended(code: i32) -> Value {
        json!({"terminated": {"exitCode": code, "message": "no such option"}})
    }

    fn waiting(reason: &str) -> Value {
        json!({"waiting": {"reason": reason, "message": "back-off"}})
    }

    #[test]
    fn the_cause_is_extracted_from_the_end_of_a_log() {
        let kafka = "2026-01-01T00:00:00.000Z INFO starting (kafka.server.BrokerServer)\n\
            2026-01-01T00:00:01.000Z ERROR Exiting Kafka due to fatal exception during startup. (kafka.Kafka$)\n\
            org.apache.kafka.common.KafkaException: org.jose4j.lang.JoseException\n\
            \tat kafka.Kafka.main(Kafka.scala)\n";
        let inner = format!(
            "{kafka}Caused by: java.net.UnknownHostException: keycloak.sso.svc\n\tat java.net\n\t... 12 more\n\
            2026-01-01T00:00:02.000Z INFO shut down (kafka.server.BrokerServer)\n"
        );
        let jvm = "Unrecognized VM option 'UseNoGC'\nError: Could not create the Java Virtual Machine.\n\
            Error: A fatal exception has occurred. Program will exit.\n";

        for (words, expected) in [
            (
                kafka,
                "Exiting Kafka due to fatal exception during startup. (kafka.Kafka$): \
                 org.apache.kafka.common.KafkaException: org.jose4j.lang.JoseException",
            ),
            (&inner, "java.net.UnknownHostException: keycloak.sso.svc"),
            (jvm, "Unrecognized VM option 'UseNoGC'"),
            (
                "disk 0 belongs to another cluster\nbecause: id",
                "disk 0 belongs to another cluster; because: id",
            ),
            ("OOMKilled", "OOMKilled"),
        ] {
            assert_eq!(termination_cause(words), expected, "{words}");
        }
    }

    #[test]
    fn out_of_memory_is_reported_whatever_the_log_says() {
        let ended = json!({"terminated": {"exitCode": 137, "reason": "OOMKilled", "message": "INFO all is well"}});
        let reported = not_running_reason(&status(&ended, &json!({})));
        let expected = "container kafka ended with 137: OOMKilled, it needed more memory than its limit";
        assert_eq!(reported.as_deref(), Some(expected));
    }

    #[test]
    fn the_innermost_cause_of_a_failed_pull_is_kept() {
        let cause = "dial tcp 10.0.0.1:5000: connect: connection refused";
        let image = "registry.example.com/a-name-that-is-told-more-than-once/kafka:4.4.0";
        let message = format!(
            "Back-off pulling image \"{image}\": ErrImagePull: failed to pull and unpack image \"{image}\": {cause}"
        );

        assert!(end(&message).ends_with(cause), "{}", end(&message));
        assert!(end(&message).len() < 200, "{}", end(&message));
        assert_eq!(end("no such image"), "no such image");
    }

    #[test]
    fn failures_are_reported_and_normal_states_are_not() {
        let running = json!({"running": {}});
        let crashed = "container kafka ended with 1: no such option";
        let held = format!("{crashed} (CrashLoopBackOff)");
        let again = format!("{crashed}; it has started again");
        let none = json!({});

        for (state, last, now, once) in [
            (&running, &none, None, None),
            (&waiting("ContainerCreating"), &none, None, None),
            (
                &waiting("ErrImagePull"),
                &none,
                Some("container kafka can't pull image kafka:1: back-off"),
                None,
            ),
            (&ended(1), &none, Some(crashed), None),
            (&ended(143), &none, None, None),
            (&ended(0), &none, None, None),
            (&waiting("CrashLoopBackOff"), &ended(1), Some(held.as_str()), None),
            (&running, &ended(1), None, Some(again.as_str())),
            (&running, &ended(143), None, None),
        ] {
            let status = status(state, last);
            assert_eq!(not_running_reason(&status).as_deref(), now, "{state} {last}");
            assert_eq!(last_failure(&status).as_deref(), now.or(once), "{state} {last}");
            assert_eq!(
                unstartable(&status),
                *state == waiting("ErrImagePull"),
                "{state} {last}"
            );
        }
    }

    #[test]
    fn a_shutdown_inside_the_pod_is_named() {
        let none = json!({});
        let running = json!({"running": {}});

        for (state, last, is_named) in [
            (&ended(143), &none, true),
            (&running, &ended(0), true),
            (&ended(1), &ended(143), false),
            (&running, &none, false),
        ] {
            assert_eq!(orderly_exit(&status(state, last)).is_some(), is_named, "{state} {last}");
        }
    }

    #[test]
    fn a_killed_process_is_named_as_such_whatever_its_log_says() {
        let log = "[2026-12-01 09:00:00,000] INFO Kafka Server started (kafka.server.KafkaRaftServer)";
        let ended = |code| json!({"terminated": {"exitCode": code, "reason": "Error", "message": log}});
        let failure = |state: &Value, last: &Value| last_failure(&status(state, last)).unwrap();

        let killed = failure(&ended(137), &json!({}));
        assert_eq!(killed, "container kafka was killed (signal 9)");
        assert!(is_single_kill(&status(&ended(137), &json!({}))));
        assert!(is_single_kill(&status(&json!({"running": {}}), &ended(137))));
        assert!(!is_single_kill(&status(&waiting("CrashLoopBackOff"), &ended(137))));
        assert!(!is_single_kill(&status(&ended(1), &ended(137))));
        assert_eq!(failure(&ended(134), &json!({})), "container kafka ended with 134");
    }
}
