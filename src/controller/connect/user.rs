//! The `KafkaUser` with which workers log in. So they get credentials, ACLs and new addresses like any application.

use crate::controller::context::Context;
use crate::k8s::request::bounded;
use kube::api::{Api, Patch, PatchParams};
use kube::{Resource, ResourceExt};
use productionkafka_api::{
    AclPermission, AclRule, ConditionType, KafkaConnect, KafkaResource, KafkaUser, UserAuthenticationType,
};
use productionkafka_decisions::model::{ClientAuth, Cluster};
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::ConnectReason;
use productionkafka_decisions::render::labels::CONNECT;
use productionkafka_decisions::render::pods::workload::Group;
use productionkafka_decisions::render::workers::connect::acls;
use productionkafka_runtime::metrics::Verb;
use serde_json::json;

/// Not the operator's usual field manager: that applies the user's finalizer alone, which would remove the spec.
const FIELD_MANAGER: &str = "productionkafka-connect";

/// Applies the user, and returns its state. `known`: the uid of the user that was found to be the workers' own. Fields
/// that the operator doesn't set, such as quotas, stay.
pub async fn apply(
    context: &Context,
    connect: &KafkaConnect,
    cluster: &Cluster,
    group: &Group,
    known: &mut Option<String>,
) -> Result<ReadyState, ReadyState> {
    let namespace = &group.namespace;
    let name = &group.name;
    let acls = acls(connect);
    let is_current = |user: &KafkaUser| user.spec.acls == acls && user.spec.roles == connect.spec.roles;

    if let Some(user) = context
        .stores
        .users
        .get(namespace, name)
        .filter(|user| user.uid() == *known && is_current(user))
    {
        return Ok(user_ready_state(&user));
    }

    let api: Api<KafkaUser> = Api::namespaced(context.client.clone(), namespace);
    let live = bounded("get", "KafkaUser", namespace, name, api.get_opt(name)).await?;
    if let Some(user) = &live {
        check_owner(user, group)?;
        if is_current(user) && user.owner_references().contains(&group.owner) {
            *known = user.uid();
            return Ok(user_ready_state(user));
        }
    }

    let method = match live {
        Some(user) => user.spec.authentication.kind,
        None => authentication(cluster)?,
    };
    let body = json!({
        "apiVersion": KafkaUser::api_version(&()),
        "kind": "KafkaUser",
        "metadata": group.metadata(),
        "spec": {
            "cluster": connect.spec.cluster,
            "authentication": {"type": method},
            "acls": acls,
            "roles": connect.spec.roles,
        },
    });

    context.ensure_leader()?;
    let parameters = PatchParams::apply(FIELD_MANAGER).force();
    let patch = Patch::Apply(&body);
    let call = api.patch(name, &parameters, &patch);
    let user = bounded("apply", "KafkaUser", namespace, name, call).await?;
    context.metrics.kube_write("KafkaUser", Verb::Apply);

    *known = user.uid();
    Ok(user_ready_state(&user))
}

/// Applies the user only if that grants nothing new. Returns its state, or `None` if this resource has none. That of a
/// deleted resource of the same name isn't taken over here.
pub async fn take_access_away(
    context: &Context,
    connect: &KafkaConnect,
    cluster: &Cluster,
    group: &Group,
    known: &mut Option<String>,
) -> Result<Option<ReadyState>, ReadyState> {
    let namespace = &group.namespace;
    let name = &group.name;
    let Some(user) = context.stores.users.get(namespace, name) else {
        return Ok(None);
    };

    // The watch keeps no owners.
    if user.uid() != *known {
        let api: Api<KafkaUser> = Api::namespaced(context.client.clone(), namespace);
        let live = bounded("get", "KafkaUser", namespace, name, api.get_opt(name)).await?;
        let Some(own) = live.filter(|live| live.owner_references().contains(&group.owner)) else {
            return Ok(None);
        };
        *known = own.uid();
    }

    let had = &user.spec;
    let acls = acls(connect);
    let is_deny = |rule: &&AclRule| rule.permission == AclPermission::Deny;
    let grants_no_more = connect.spec.roles.iter().all(|role| had.roles.contains(role))
        && acls.iter().all(|rule| is_deny(&rule) || had.acls.contains(rule))
        && had.acls.iter().filter(is_deny).all(|rule| acls.contains(rule));
    if !grants_no_more {
        return Ok(Some(user_ready_state(&user)));
    }
    apply(context, connect, cluster, group, known).await.map(Some)
}

fn check_owner(user: &KafkaUser, group: &Group) -> Result<(), ReadyState> {
    let name = &group.name;
    if user.labels().get(CONNECT) != Some(&group.owner.name) {
        let message = format!(
            "KafkaUser {name} exists already, and the workers need that name: give this KafkaConnect another name"
        );
        return Err(ReadyState::refused(ConnectReason::UserTaken, &message));
    }

    if user.metadata.deletion_timestamp.is_some() {
        return Err(ReadyState::waiting(
            ConnectReason::UserNotReady,
            &format!("wait: KafkaUser {name} is being deleted, and is then created again"),
        ));
    }
    Ok(())
}

/// That of a listener inside of Kubernetes, if there is one. A password comes first, because it needs no restart for a
/// renewal.
pub(crate) fn authentication(cluster: &Cluster) -> Result<UserAuthenticationType, ReadyState> {
    let usable = cluster
        .listeners
        .iter()
        .filter_map(|listener| match listener.authentication {
            ClientAuth::ScramSha512 => Some((listener, UserAuthenticationType::ScramSha512)),
            ClientAuth::Mtls => Some((listener, UserAuthenticationType::Mtls)),
            _ => None,
        });
    let best = usable.min_by_key(|(listener, method)| (listener.is_exposed(), *method == UserAuthenticationType::Mtls));

    best.map(|(_, method)| method).ok_or_else(|| {
        let name = &cluster.names.cluster;
        ReadyState::refused(
            ConnectReason::NoListener,
            &format!("ProductionKafka {name} has no listener with ScramSha512 or Mtls: add one for the workers"),
        )
    })
}

fn user_ready_state(user: &KafkaUser) -> ReadyState {
    let status = user.status.clone().unwrap_or_default();
    let generation = user.metadata.generation;
    if user.is_ready() && user.metadata.deletion_timestamp.is_none() {
        return ReadyState::ready("");
    }

    let ready = status
        .conditions
        .iter()
        .find(|condition| condition.is(ConditionType::Ready) && condition.observed_generation == generation);
    let why = ready.map_or("its credentials and ACLs are being applied", |ready| &ready.message);
    let message = format!("the workers' KafkaUser {} isn't ready: {why}", user.name_any());

    if ready.is_some() && productionkafka_api::conditions::is_true(&status.conditions, ConditionType::Stalled) {
        return ReadyState::refused(ConnectReason::UserNotReady, &message);
    }
    ReadyState::waiting(ConnectReason::UserNotReady, &message)
}
