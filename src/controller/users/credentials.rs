//! Reads and writes the Secret of one user, and creates the random values and keys for it.
//!
//! This module must not write a password in plain text to anything but that Secret.

use super::reconciliation::cluster_facts;
use super::{key_stores, password_from, secret_alias};
use crate::controller::cluster::certificates::keys::off_thread;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::secrets;
use kube::ResourceExt;
use productionkafka_api::KafkaUser;
use productionkafka_decisions::model::{ClusterNames, names};
use productionkafka_decisions::pki::issue;
use productionkafka_decisions::planner::users::credentials::credentials_input::{
    CredentialsInput, Endpoint, ExistingCredentials, ObservedUser, Supplies, Undecided,
};
use productionkafka_decisions::planner::users::credentials::stored_credentials::{
    StoredCredentials, usable_credentials,
};
use productionkafka_decisions::planner::users::credentials::{CredentialsAction, decide, login_method};
use productionkafka_decisions::planner::users::known::KnownSecret;
use productionkafka_decisions::render::{self, UserOwner};
use std::collections::BTreeMap;

/// A user's resource, and the cluster that it belongs to.
#[derive(Clone, Copy)]
pub struct ClusterUser<'a> {
    pub handle: &'a ClusterHandle,
    pub user: &'a KafkaUser,
}

/// Reads the user's Secret, unless it's remembered, and the Secret that `passwordFrom` refers to.
pub async fn gather(
    context: &Context,
    user: &KafkaUser,
    known: &mut KnownSecret,
) -> Result<ExistingCredentials, ReconcileError> {
    let source = password_from::read(context, user).await?;
    if known.credentials.is_none() {
        let stored = stored(context, user).await?;
        known.is_absent = stored.is_none();
        known.credentials = stored.flatten();
    }

    Ok(ExistingCredentials {
        stored: known.credentials.clone(),
        source,
    })
}

/// Asks the planner what becomes of the user's Secret, and supplies the random values and the certificate for that.
pub async fn next_action(
    context: &Context,
    ClusterUser { handle, user }: ClusterUser<'_>,
    existing: &ExistingCredentials,
    observed: &ObservedUser,
    deleted_generation: Option<u32>,
) -> Result<CredentialsAction, ReconcileError> {
    let now = context.now();
    let input = CredentialsInput {
        user,
        facts: cluster_facts(handle),
        endpoint: endpoint_of(handle, user),
        signer: handle.certs.clients_ca.valid_signer(now),
        ca_problems: handle.certs.ca_problems(),
        existing,
        observed,
        deleted_generation,
        now,
    };

    let mut supplies = Supplies::default();
    loop {
        match decide(&input, &supplies) {
            Ok(action) => return Ok(action),
            Err(Undecided::NeedsRandomText) => supplies.random_text = Some(context.random_text()?),
            Err(Undecided::NeedsRandomNumber) => supplies.random_number = Some(random_number(context)?),
            Err(Undecided::NeedsCertificate(issuance)) => {
                let name = issuance.request.common_name.clone();
                let leaf = off_thread(&name, move || issue(&issuance.ca, &issuance.request, now)).await?;
                supplies.certificate = Some(leaf);
            }
        }
    }
}

fn endpoint_of(handle: &ClusterHandle, user: &KafkaUser) -> Option<Endpoint> {
    let (listener, bootstrap) = handle.address(&login_method(user)?, user.spec.listener.as_deref())?;
    Some(Endpoint {
        bootstrap,
        authority: handle.authorities(listener),
        is_public: handle.public_listeners.contains(&listener.name),
    })
}

fn random_number(context: &Context) -> Result<u16, ReconcileError> {
    let mut bytes = [0_u8; 32];
    if !(context.environment.random)(&mut bytes) {
        return Err(ReconcileError::Randomness);
    }

    let [first, second, ..] = bytes;
    Ok(u16::from_be_bytes([first, second]))
}

/// Writes the user's Secret if it differs from `texts`.
pub async fn keep(
    context: &Context,
    handle: &ClusterHandle,
    user: &KafkaUser,
    known: &mut KnownSecret,
    texts: &BTreeMap<String, String>,
) -> Result<(), ReconcileError> {
    let name = user.name_any();
    let uid = user.uid().unwrap_or_default();
    let names = ClusterNames {
        namespace: user.namespace().unwrap_or_default(),
        ..handle.cluster.names.clone()
    };
    let owner = UserOwner {
        namespace: &names.namespace,
        name: &name,
        uid: &uid,
        cluster: &handle.key.name,
        template: &user.spec.secret,
    };
    let stores = key_stores::files(context, user, texts).await?;
    let alias = user.spec.secret_alias.as_ref();
    let copy = alias.map(|alias| render::credentials_secret(alias, &owner, texts, stores.clone()));
    let secret = render::credentials_secret(&names::credentials(&name), &owner, texts, stores).into();

    // Used for one attempt only: after that the Secret may exist, even if the attempt failed.
    if std::mem::take(&mut known.is_absent) {
        secrets::make(context, &names, &secret).await?;
    } else {
        secrets::keep(context, &names, &secret).await?;
    }

    let Some(copy) = copy else {
        known.pending_alias = None;
        return Ok(());
    };
    secret_alias::keep(context, &names, user, known, copy).await
}

/// Reads the credentials in the user's Secret. The outer `None` means that the Secret doesn't exist, the inner one that
/// it has no usable credentials.
pub async fn stored(context: &Context, user: &KafkaUser) -> Result<Option<Option<StoredCredentials>>, ReconcileError> {
    let data = secrets::of_user(context, user).await?;
    let credentials = data.map(|data| usable_credentials(data, context.now()));
    let namespace = user.namespace().unwrap_or_default();
    let name = names::credentials(&user.name_any());
    let credentials = credentials.transpose();
    credentials.map_err(|unreadable| ReconcileError::content("Secret", &namespace, &name, unreadable.to_string()))
}
