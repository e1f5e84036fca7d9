//! Decides which password a user has: the one that it brings, a generated one, or the next one of a rotation.

use super::credentials_input::{CredentialsInput, NextCredentials, Supplies, Undecided, rotation_request};
use super::password_from::Source;
use super::stored_credentials::{NEXT, PASSWORD, SecretTexts, StoredCredentials};
use crate::planner::ready_state::ReadyState;
use crate::planner::reasons::UserReason;
use crate::planner::users::credentials::credential_rotation::{Facts, Phase, Rotation};
use crate::planner::users::credentials::scram_password;
use crate::planner::users::principals::name_of;
use crate::stored::passwords::ends_without_iterations;
use productionkafka_api::KafkaUser;
use productionkafka_kafka_client::ScramMechanism;

/// The password that the user brings; `None` if the operator generates it. Fails with the state of a user that can
/// have neither.
pub fn given_password<'a>(input: &CredentialsInput<'a>) -> Result<Option<&'a str>, ReadyState> {
    let user = input.user;
    let stored = input.existing.stored.as_ref();
    let is_unknown = input.observed.has_password(user) && stored.is_none();

    match &input.existing.source {
        Source::Generated if is_unknown && !requests_new_password(user) => Err(unknown_password(user)),
        Source::Generated => Ok(None),
        Source::Missing(problem) => Err(ReadyState::refused(UserReason::PasswordUnusable, problem)),
        Source::Text { text, of, is_imported } => {
            let is_old = is_unknown || input.observed.is_adopted(user) || stored.is_some_and(|stored| stored.has(text));
            match scram_password::problem(text, is_old || *is_imported) {
                Some(problem) => Err(ReadyState::refused(
                    UserReason::PasswordUnusable,
                    &format!("{of} {problem}"),
                )),
                None => Ok(Some(text)),
            }
        }
    }
}

/// Rejects a user whose password in Kafka is unknown. Applications use that password, so it's replaced only if somebody
/// asks for it.
fn unknown_password(user: &KafkaUser) -> ReadyState {
    let message = format!(
        "Kafka has a password for user {}, and this resource doesn't know it: restore its Secret if that is lost, name \
         the Secret that holds it in spec.authentication.passwordFrom, or ask for a new password with a new text in \
         spec.authentication.rotation.request",
        name_of(user)
    );
    ReadyState::refused(UserReason::PasswordUnknown, &message)
}

/// Whether somebody has asked for a new password after the status reported that the old one is unknown.
fn requests_new_password(user: &KafkaUser) -> bool {
    let known = user.status.as_ref().and_then(|status| status.known_request.as_deref());
    known.is_some_and(|known| rotation_request(user).is_some_and(|request| request != known))
}

/// Creates a password, or continues the rotation of the existing one. `given`: the password that the user brings.
pub fn next_password(
    input: &CredentialsInput<'_>,
    given: Option<&str>,
    supplies: &Supplies,
) -> Result<NextCredentials, Undecided> {
    match input
        .existing
        .stored
        .as_ref()
        .filter(|stored| stored.text(PASSWORD).is_some())
    {
        Some(stored) => rotated_password(input, stored.clone(), given, supplies),
        None => Ok(NextCredentials {
            credentials: first_password(input, given, supplies)?,
            entered_phase: None,
        }),
    }
}

/// The password of a user whose Secret has none. Kafka may have one.
fn first_password(
    input: &CredentialsInput<'_>,
    given: Option<&str>,
    supplies: &Supplies,
) -> Result<StoredCredentials, Undecided> {
    let observed = input.observed;
    let mut rotation = Rotation::first(rotation_request(input.user), input.now);
    if observed.has_password(input.user) {
        let has = |mechanism| {
            observed
                .credentials
                .iter()
                .any(|credential| credential.mechanism == mechanism)
        };
        rotation = rotation.over(
            given.is_some(),
            has(ScramMechanism::Sha512) && !keeps_mechanism(input.user),
            has(ScramMechanism::Sha256),
        );
    }

    rotation.iterations = Some(drawn_iterations(supplies, given.is_none(), &observed.iterations())?);
    Ok(StoredCredentials {
        texts: SecretTexts::of([(PASSWORD, given_or_random(given, supplies)?)]),
        rotation,
        until: None,
        partitioner: None,
    })
}

/// Moves the rotation of a password to its next phase, if that is due.
fn rotated_password(
    input: &CredentialsInput<'_>,
    mut own: StoredCredentials,
    given: Option<&str>,
    supplies: &Supplies,
) -> Result<NextCredentials, Undecided> {
    let user = input.user;
    let is_generated = given.is_none();
    let facts = Facts {
        other_password: given.is_some() && given != own.text(PASSWORD),
        ..input.rotation_facts()
    };
    let Some(mut next) = own
        .rotation
        .next_for_password(&facts, is_generated && keeps_mechanism(user))
    else {
        return Ok(NextCredentials {
            credentials: own,
            entered_phase: None,
        });
    };

    let mut taken = input.observed.iterations();
    taken.extend(own.iterations(PASSWORD, user.spec.authentication.password_from.is_none()));
    if own.rotation.phase == Phase::Preparing {
        if let Some(text) = own.texts.remove(NEXT) {
            own.texts.insert(PASSWORD, text);
        }
        next.iterations = next.next_iterations.take();
    }

    if next.phase == Phase::Preparing {
        // The second mechanism gets the present password, for applications to use while the first one changes.
        let is_moved = (keeps_mechanism(user) || !is_generated) && !next.uses_second_mechanism();
        let present = if is_moved { own.text(PASSWORD) } else { None };
        let password = given_or_random(present.or(given), supplies)?;
        own.texts.insert(NEXT, password);
        next.next_iterations = Some(drawn_iterations(supplies, is_generated, &taken)?);
    } else if ends_without_iterations(&next) {
        next.iterations = Some(drawn_iterations(supplies, is_generated, &taken)?);
    }

    let entered_phase = Some(next.phase);
    own.rotation = next;
    Ok(NextCredentials {
        credentials: own,
        entered_phase,
    })
}

fn keeps_mechanism(user: &KafkaUser) -> bool {
    let settings = user.spec.authentication.rotation.as_ref();
    settings.is_some_and(|rotation| rotation.keep_mechanism)
}

fn given_or_random(given: Option<&str>, supplies: &Supplies) -> Result<String, Undecided> {
    let text = given.or(supplies.random_text.as_deref());
    text.map(str::to_owned).ok_or(Undecided::NeedsRandomText)
}

fn drawn_iterations(supplies: &Supplies, is_generated: bool, taken: &[u32]) -> Result<u32, Undecided> {
    let random = supplies.random_number.ok_or(Undecided::NeedsRandomNumber)?;
    Ok(scram_password::iterations(random, is_generated, taken))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{World, login, sha512, stored_password, user};
    use serde_json::json;

    #[test]
    fn a_password_in_kafka_is_replaced_only_on_purpose() {
        let asks =
            json!({"spec": {"authentication": {"rotation": {"request": "new"}}}, "status": {"knownRequest": ""}});
        // The patch, the password that it brings, and whether Kafka has one.
        for (patch, brought, is_in_kafka, expected) in [
            (&json!({}), None, false, Ok(None)),
            (&json!({}), None, true, Err("PasswordUnknown")),
            (&asks, None, true, Ok(None)),
            (&json!({}), Some("short"), false, Err("PasswordUnusable")),
            (&json!({}), Some("short"), true, Ok(Some("short"))),
        ] {
            let mut world = World::empty();
            world.observed.credentials.extend(is_in_kafka.then_some(sha512(4_096)));
            world.existing.source = brought.map_or(Source::Generated, |text: &str| Source::Text {
                text: text.into(),
                of: String::new(),
                is_imported: false,
            });

            let app = user("app", patch);
            let given = given_password(&world.credentials_input(&app));
            assert_eq!(given.map_err(|state| state.reason()), expected, "{patch} {brought:?}");
        }
    }

    #[test]
    fn only_a_new_password_needs_random_values() {
        let steady = json!({});
        let requested = json!({"rotation": {"request": "new"}});
        let same_mechanism = json!({"rotation": {"request": "new", "keepMechanism": true}});
        // The authentication, whether a password is stored, and the present and the next password afterwards.
        for (authentication, is_stored, password, next) in [
            (&steady, false, "random", None),
            (&steady, true, "present", None),
            (&requested, true, "present", Some("random")),
            (&same_mechanism, true, "present", Some("present")),
        ] {
            let mut world = World::empty();
            world.existing.stored = is_stored.then(|| stored_password(Phase::Steady, 1));
            let app = user("app", &login(authentication));
            let input = world.credentials_input(&app);

            let is_unchanged = is_stored && next.is_none();
            assert_eq!(next_password(&input, None, &Supplies::default()).is_ok(), is_unchanged);

            let supplies = Supplies {
                random_text: Some("random".into()),
                random_number: Some(0),
                certificate: None,
            };
            let credentials = next_password(&input, None, &supplies).ok().unwrap().credentials;
            assert_eq!(credentials.text(PASSWORD), Some(password), "{authentication}");
            assert_eq!(credentials.text(NEXT), next, "{authentication}");
        }
    }
}
