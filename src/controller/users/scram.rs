//! SCRAM credentials of users in Kafka. Missing ones are written, many in one request, and those of deleted users are
//! removed. Nothing is changed before the guard exists.
//!
//! The guard is a user that nobody can log in as. It works around a bug in Kafka (every release up to 4.4.0). A
//! broker applies metadata records in batches (`ScramDelta.apply`), and drops a whole mechanism as soon as a removed
//! user leaves it empty. Users of the same batch that come later are then lost. A starting broker reads the log since
//! the last snapshot (an hour, by default) as one such batch. So after one user was removed, the broker may reject all
//! others, and a snapshot that it takes would lose them for good. The order within a batch is that of a Java `HashMap`:
//! a user with hash 0 that was written before all others comes first, and the mechanism is never empty.
//!
//! This module must not keep or log a password.

use crate::controller::context::Environment;
use crate::error::{ReconcileError, in_kafka};
use productionkafka_decisions::planner::users::credentials::scram::{
    DesiredCredential, GUARD, ScramChange, split_into_requests,
};
use productionkafka_decisions::planner::users::snapshot::UsersSnapshot;
use productionkafka_kafka_client::users::scram::{self, ITERATIONS};
use productionkafka_kafka_client::views::{ScramDeletion, ScramUpsert};
use productionkafka_kafka_client::{KafkaAdmin, Outcomes, ScramCredential, ScramMechanism, Secret};
use std::collections::{BTreeMap, BTreeSet};

/// Applies the changes, and records them in `snapshot`. Returns what Kafka rejected, by user.
pub async fn carry_out(
    admin: &dyn KafkaAdmin,
    environment: &Environment,
    change: ScramChange,
    snapshot: &mut UsersSnapshot,
) -> Result<BTreeMap<String, String>, ReconcileError> {
    if change.is_empty() {
        return Ok(BTreeMap::new());
    }

    let written = change.writes.iter().map(|write| write.mechanism);
    let deleted = change.deletions.iter().map(|deletion| deletion.mechanism);
    let touched: BTreeSet<ScramMechanism> = written.chain(deleted).collect();
    for mechanism in touched {
        ensure_guard_credential(admin, environment, mechanism, snapshot).await?;
    }

    let mut refusals = BTreeMap::new();
    for round in split_into_requests(change) {
        let upserts = hash_passwords(round.writes).await?;
        let credentials: Vec<(String, ScramCredential)> = upserts.iter().map(described).collect();
        let deletions = round.deletions.clone();
        let outcomes = send(admin, upserts, round.deletions).await?;

        let refused = |user: &String| outcomes.get(user).is_some_and(Result::is_err);
        for (user, credential) in credentials.into_iter().filter(|(user, _)| !refused(user)) {
            note(snapshot, user, credential);
        }
        for deletion in deletions.into_iter().filter(|deletion| !refused(&deletion.user)) {
            forget(snapshot, &deletion);
        }

        for (user, outcome) in outcomes {
            let Err(error) = outcome else { continue };
            tracing::warn!(user, %error, "Kafka rejects a change of credentials");
            refusals.insert(user, error.to_string());
        }
    }

    Ok(refusals)
}

fn described(upsert: &ScramUpsert) -> (String, ScramCredential) {
    let credential = ScramCredential {
        mechanism: upsert.mechanism,
        iterations: upsert.iterations,
    };
    (upsert.user.clone(), credential)
}

fn note(snapshot: &mut UsersSnapshot, user: String, credential: ScramCredential) {
    let known = snapshot.scram.entry(user).or_default();
    known.retain(|existing| existing.mechanism != credential.mechanism);
    known.push(credential);
}

fn forget(snapshot: &mut UsersSnapshot, deletion: &ScramDeletion) {
    if let Some(known) = snapshot.scram.get_mut(&deletion.user) {
        known.retain(|credential| credential.mechanism != deletion.mechanism);
        if known.is_empty() {
            snapshot.scram.remove(&deletion.user);
        }
    }
}

/// Creates the guard if it's missing. This takes a request of its own, because the guard must be older than the
/// credentials that it protects.
async fn ensure_guard_credential(
    admin: &dyn KafkaAdmin,
    environment: &Environment,
    mechanism: ScramMechanism,
    snapshot: &mut UsersSnapshot,
) -> Result<(), ReconcileError> {
    let known = snapshot.scram.get(GUARD).map_or_default(Vec::as_slice);
    if known.iter().any(|credential| credential.mechanism == mechanism) {
        return Ok(());
    }

    let mut password = [0_u8; 32];
    if !(environment.random)(&mut password) {
        return Err(ReconcileError::Randomness);
    }

    tracing::info!(
        user = GUARD,
        %mechanism,
        "writing the credential that keeps the others from being lost"
    );
    let desired = DesiredCredential {
        user: GUARD.to_owned(),
        mechanism,
        password: Secret::new(password.to_vec()),
        iterations: *ITERATIONS.start(),
    };

    let upserts = hash_passwords(vec![desired]).await?;
    let credentials: Vec<(String, ScramCredential)> = upserts.iter().map(described).collect();
    let outcomes = send(admin, upserts, Vec::new()).await?;
    if let Some(error) = outcomes.into_values().find_map(Result::err) {
        return Err(ReconcileError::content(
            "SCRAM credential",
            "",
            GUARD,
            error.to_string(),
        ));
    }

    for (user, credential) in credentials {
        note(snapshot, user, credential);
    }
    Ok(())
}

/// Salts and hashes passwords, outside the threads of the async runtime.
async fn hash_passwords(credentials: Vec<DesiredCredential>) -> Result<Vec<ScramUpsert>, ReconcileError> {
    let (first_half, second_half) = split(credentials);
    let spawn = |credentials: Vec<DesiredCredential>| {
        tokio::task::spawn_blocking(move || credentials.iter().map(credential).collect::<Result<Vec<_>, _>>())
    };

    let (first, second) = tokio::join!(spawn(first_half), spawn(second_half));
    let first = first.map_err(|_| ReconcileError::Randomness)??;
    let second = second.map_err(|_| ReconcileError::Randomness)??;
    Ok(first.into_iter().chain(second).collect())
}

/// Splits the work in half, for two cores.
fn split(mut credentials: Vec<DesiredCredential>) -> (Vec<DesiredCredential>, Vec<DesiredCredential>) {
    let other = credentials.split_off(credentials.len() / 2);
    (credentials, other)
}

fn credential(desired: &DesiredCredential) -> Result<ScramUpsert, ReconcileError> {
    let salt = scram::random_salt().map_err(|_| ReconcileError::Randomness)?;
    scram::credential(
        desired.mechanism,
        &desired.user,
        &desired.password,
        salt,
        desired.iterations,
    )
    .map_err(|_| ReconcileError::Randomness)
}

async fn send(
    admin: &dyn KafkaAdmin,
    upserts: Vec<ScramUpsert>,
    deletions: Vec<ScramDeletion>,
) -> Result<Outcomes<String>, ReconcileError> {
    admin
        .alter_user_scram(upserts, deletions)
        .await
        .map_err(in_kafka("change SCRAM credentials"))
}
