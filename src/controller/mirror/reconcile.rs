//! Reconciles all `KafkaMirror`s of a cluster. A failure of one doesn't affect the others.

use super::cache::{MirrorCache, MirrorsCache};
use super::read_only_topics;
use super::status::{self, Seen};
use super::write_access::{still_denied, writers};
use super::{certificate, permissions};
use crate::api::{KafkaMirror, MirrorRole, MirrorWrites};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::error::ReconcileError;
use crate::controller::internal_acls;
use crate::controller::requeue::Requeue;
use crate::controller::resource::{self, ReadyState};
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::apply::{self, HashedObject};
use crate::k8s::request;
use crate::kafka::KafkaError;
use crate::mirror::report::Report;
use crate::mirror::roles::State;
use crate::mirror::settings::{Settings, own_name};
use crate::model::names::ClusterKey;
use crate::model::ports;
use crate::model::principals::MIRROR;
use crate::render::ObjectKind;
use crate::render::mirror::{self as render, MirrorInput};
use crate::runtime::metrics::{MirrorGauges, Outcome};
use kube::ResourceExt;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

/// Time between two checks of the reports, and while a role changes.
const CALM: Duration = Duration::from_secs(10);
const SOON: Duration = Duration::from_secs(1);

/// Annotation of the Secret with the credentials for the other cluster: the names of the mirrors that may use it, with
/// commas between them.
pub const CREDENTIALS_OF: &str = "productionkafka.dev/credentials-of";

/// Runs one reconciliation. Returns `None` if there are no mirrors. `cluster` is `None` while no broker answers.
pub async fn reconcile(
    context: &Context,
    key: &ClusterKey,
    cluster: Option<&ClusterHandle>,
    cache: &mut MirrorsCache,
) -> Option<Result<Requeue, ReconcileError>> {
    let all = context.stores.mirrors_of(key);
    if all.is_empty() && cache.mirrors.is_empty() {
        return None;
    }
    let present = |mirror: &&Arc<KafkaMirror>| mirror.metadata.deletion_timestamp.is_none();
    let mirrors: Vec<Arc<KafkaMirror>> = all.iter().filter(present).cloned().collect();
    let is_gone = |name: &String| !mirrors.iter().any(|mirror| mirror.name_any() == *name);
    for name in cache.mirrors.keys().filter(|name| is_gone(name)) {
        context
            .metrics
            .set_mirror(&status::labels(key, name), &MirrorGauges::default());
    }
    cache.mirrors.retain(|name, _| !is_gone(name));
    Some(run(context, key, cluster, &mirrors, cache).await)
}

async fn run(
    context: &Context,
    key: &ClusterKey,
    cluster: Option<&ClusterHandle>,
    mirrors: &[Arc<KafkaMirror>],
    cache: &mut MirrorsCache,
) -> Result<Requeue, ReconcileError> {
    let mut requeue = Requeue {
        outcome: Outcome::Completed,
        again: CALM,
    };
    if let Some(handle) = cluster {
        grant(handle, mirrors, cache).await?;
    }
    let owners = owners(mirrors);
    let mut problem = None;
    for mirror in mirrors {
        let cached = cache.mirrors.entry(mirror.name_any()).or_default();
        let seen = match cluster {
            None => {
                let is_there = context.stores.clusters.get(&key.namespace, &key.name).is_some();
                Ok(Seen::waiting(resource::without_cluster(key, is_there)))
            }
            Some(handle) => one(context, handle, mirror, &owners, cached).await,
        };
        let seen = seen.unwrap_or_else(|error| Seen::waiting(ReadyState::waiting("Failed", &error.chain())));
        if seen.is_changing(mirror) {
            requeue.again = SOON;
            requeue.outcome = Outcome::Waiting;
        }
        let gauges = status::gauges(mirror, &seen, context.now());
        context
            .metrics
            .set_mirror(&status::labels(key, &mirror.name_any()), &gauges);
        if let Err(error) = status::write(context, mirror, &seen, cached).await {
            problem = Some(error);
        }
    }
    problem.map_or(Ok(requeue), Err)
}

/// Gives the pods of all mirrors their ACLs.
async fn grant(
    handle: &ClusterHandle,
    mirrors: &[Arc<KafkaMirror>],
    cache: &mut MirrorsCache,
) -> Result<(), ReconcileError> {
    let named = handle.identity.principals.of(MIRROR);
    let wanted: BTreeSet<_> = named
        .iter()
        .flat_map(|name| permissions::bindings(mirrors, name))
        .collect();
    if cache.granted.as_ref() == Some(&wanted) {
        return Ok(());
    }
    for principal in named {
        let own = permissions::bindings(mirrors, &principal);
        internal_acls::only(handle.admin.as_ref(), principal, own).await?;
    }
    cache.granted = Some(wanted);
    Ok(())
}

/// The oldest mirror that claims each topic pattern.
type Owners = HashMap<(String, bool), String>;

fn owners(mirrors: &[Arc<KafkaMirror>]) -> Owners {
    let mut oldest: Vec<&Arc<KafkaMirror>> = mirrors.iter().collect();
    oldest.sort_by_key(|mirror| (mirror.creation_timestamp(), mirror.name_any()));
    let mut owners = Owners::new();
    for mirror in oldest {
        for topic in &mirror.spec.topics {
            let is_prefix = topic.pattern_type == crate::api::PatternType::Prefixed;
            let key = (topic.name.clone(), is_prefix);
            owners.entry(key).or_insert_with(|| mirror.name_any());
        }
    }
    owners
}

/// Why a mirror can't be started, if there's a reason.
fn rejection(mirror: &KafkaMirror, owners: &Owners) -> Option<ReadyState> {
    let own = mirror.name_any();
    mirror.spec.topics.iter().find_map(|topic| {
        let is_prefix = topic.pattern_type == crate::api::PatternType::Prefixed;
        let owner = owners
            .get(&(topic.name.clone(), is_prefix))
            .filter(|owner| **owner != own)?;
        let message = format!(
            "spec.topics: KafkaMirror {owner} already copies {}: remove it from one of them",
            topic.name
        );
        Some(ReadyState::refused("TopicTaken", &message))
    })
}

async fn one(
    context: &Context,
    handle: &ClusterHandle,
    mirror: &KafkaMirror,
    owners: &Owners,
    cached: &mut MirrorCache,
) -> Result<Seen, ReconcileError> {
    if let Some(refusal) = rejection(mirror, owners) {
        return Ok(Seen::waiting(refusal));
    }
    if let Some(refusal) = without_consent(context, mirror).await? {
        return Ok(Seen::waiting(refusal));
    }
    let report = handle
        .admin
        .last_value(own_name(&mirror.name_any()))
        .await
        .map_err(unread)?;
    let report = report.and_then(|value| Report::parse(&value));
    let leads = report.as_ref().is_some_and(|report| report.mark.state == State::Leads);
    let hands_over = mirror.spec.role == MirrorRole::Standby && leads;
    if hands_over {
        // The pod says that this cluster is closed as soon as it knows its new role, so Kafka has to reject writes first.
        let writers = writers(context, handle, mirror).await?;
        if !writers.is_empty() {
            let text = format!("wait: Kafka is about to reject writes of {}", few(&writers));
            let state = ReadyState::waiting("Closing", &text);
            return Ok(Seen::waiting_for_acls(report, MirrorWrites::Closing, state));
        }
    }
    let Some(serial) = certificate::ensure(context, handle, mirror, cached).await? else {
        return Ok(Seen::waiting(ReadyState::waiting(
            "Preparing",
            "the certificate of the mirror's pod isn't issued yet",
        )));
    };
    let input = MirrorInput {
        mirror,
        cluster: &handle.cluster,
        operator_image: &context.settings.operator_image,
        settings: settings(handle, mirror),
        certificate: &serial,
    };
    let objects: Vec<HashedObject> = render::objects(&input).into_iter().map(HashedObject::from).collect();
    apply::all(context, &handle.key.namespace, &objects).await?;
    let was_open = mirror.status.as_ref().and_then(|status| status.writes) == Some(MirrorWrites::Allowed);
    if !was_open && mirror.spec.role == MirrorRole::Primary && report.as_ref().is_some_and(|report| report.open) {
        let denied = still_denied(context, handle, mirror).await?;
        if !denied.is_empty() {
            let text = format!("wait: Kafka is about to accept writes of {}", few(&denied));
            let state = ReadyState::waiting("Opening", &text);
            return Ok(Seen::waiting_for_acls(report, MirrorWrites::Opening, state));
        }
    }
    let pod = context
        .stores
        .pod(&handle.key.namespace, &format!("{}-0", render::name_of(mirror)));
    let mut writes = read_only_topics::writes(mirror, report.as_ref().map(|report| report.open));
    // If the ACLs can't be read, the status must still say `Closing`: that is what creates the denials.
    let is_denied = async || writers(context, handle, mirror).await.is_ok_and(|all| all.is_empty());
    if writes == MirrorWrites::Closing && (hands_over || is_denied().await) {
        writes = MirrorWrites::Denied;
    }
    Ok(Seen {
        writes: Some(writes),
        ..Seen::of(mirror, report, pod.as_ref(), context.now())
    })
}

fn unread(source: KafkaError) -> ReconcileError {
    ReconcileError::Kafka {
        what: "read the mirror's report",
        source: Box::new(source),
    }
}

/// What the pod reads when it starts, without what only the operator needs.
fn settings(handle: &ClusterHandle, mirror: &KafkaMirror) -> String {
    let nodes = handle.cluster.nodes(&handle.identity);
    let brokers = nodes.iter().filter(|node| node.roles.broker).take(5);
    let mut spec = mirror.spec.clone();
    (spec.resources, spec.source.more_ports) = (None, Vec::new());
    let settings = Settings {
        name: mirror.name_any(),
        bootstrap: brokers
            .map(|node| format!("{}:{}", node.names.host, ports::REPLICATION))
            .collect(),
        spec,
    };
    serde_json::to_string(&settings).unwrap_or_default()
}

/// The Secret of somebody else must not be sent to a server that the mirror names.
async fn without_consent(context: &Context, mirror: &KafkaMirror) -> Result<Option<ReadyState>, ReconcileError> {
    let (namespace, name) = (mirror.namespace().unwrap_or_default(), mirror.name_any());
    let secret = &mirror.spec.source.authentication.secret_name;
    let field = "spec.source.authentication.secretName";
    let Some(found) = request::get(context, &ObjectKey::new(ObjectKind::Secret, &namespace, secret)).await? else {
        let message =
            format!("{field}: there's no Secret {secret}: create it with the credentials for the other cluster");
        return Ok(Some(ReadyState::waiting("SecretMissing", &message)));
    };
    let allowed = found.annotations().get(CREDENTIALS_OF);
    let is_allowed = allowed.is_some_and(|names| names.split(',').any(|one| one.trim() == name));
    Ok((!is_allowed).then(|| {
        let message = format!(
            "{field}: Secret {secret} doesn't allow this mirror to use it: run `kubectl -n {namespace} annotate secret {secret} \
             {CREDENTIALS_OF}={name}`"
        );
        ReadyState::refused("SecretNotAllowed", &message)
    }))
}

/// The first few principals, for a message.
fn few(principals: &BTreeSet<String>) -> String {
    principals
        .iter()
        .map(String::as_str)
        .take(5)
        .collect::<Vec<_>>()
        .join(", ")
}
