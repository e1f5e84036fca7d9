//! The warnings about a `KafkaUser` that its team has to act on. Each follows from a change of the status, so none repeats.

use productionkafka_api::KafkaUserStatus;
use productionkafka_api::conditions::rfc3339;

#[derive(Debug, PartialEq, Eq)]
pub struct UserEvent {
    pub reason: &'static str,
    pub note: String,
}

pub fn between(old: &KafkaUserStatus, new: &KafkaUserStatus) -> Vec<UserEvent> {
    let mut events = Vec::new();

    // A stored time has only whole seconds.
    let deadline = |status: &KafkaUserStatus| Some(rfc3339(status.rotation.as_ref()?.until.as_ref()?.0));
    if let Some(until) = deadline(new).filter(|until| deadline(old).as_ref() != Some(until)) {
        events.push(UserEvent {
            reason: "RotationDeadline",
            note: format!("applications must read the Secret again before {until}, when the old credentials end"),
        });
    }

    let logins = new.failed_logins.iter();
    for login in logins.filter(|login| !old.failed_logins.contains(login)) {
        events.push(UserEvent {
            reason: "LoginsFail",
            note: format!(
                "{} has this user's Secret and can't log in: {}; check its settings, and restart it after a rotation",
                login.client,
                login.reason.explanation()
            ),
        });
    }

    for entry in new.throttled.iter().filter(|entry| !old.throttled.contains(entry)) {
        events.push(UserEvent {
            reason: "Throttled",
            note: format!(
                "Kafka delays user {}, because it exceeds its {}; reduce the load or raise the quota",
                entry.user,
                entry.quota.possible_causes()
            ),
        });
    }
    events
}
