//! Lists the Kubernetes objects that would be created, changed or deleted. Objects are rendered, read and compared with
//! the operator's own functions. A change only contains the paths of fields, so that no value of a Secret is shown.

use super::draft::Draft;
use super::removed::removed;
use super::{ObjectAction, ObjectChange, Preview};
use crate::controller::cluster::accepted_spec::AcceptedSpec;
use crate::controller::cluster::listeners::tls_routes;
use crate::controller::cluster::render_cache::RenderedCluster;
use crate::controller::cluster::snapshot::objects::watched;
use crate::controller::user::acls;
use crate::error::ReconcileError;
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::apply::{self, Comparison, HASH_ANNOTATION, HashedObject};
use crate::k8s::compare;
use crate::model::Node;
use crate::model::names::cluster_key;
use crate::pki::IssueReason;
use crate::planner::cluster::deletion_protection::{FinalizerAction, plan_finalizer};
use crate::planner::cluster::listeners::files;
use crate::planner::cluster::prune::{PruneInput, plan_pruning};
use crate::planner::cluster::{status, volume_reclaim};
use crate::render::labels::{MANAGER, NODE_ID};
use crate::render::{self, DesiredObject, ObjectKind};
use kube::ResourceExt;
use serde_json::Value;
use std::collections::BTreeSet;

/// Fills in the objects. Needs the restarts, which must be in the plan already.
pub(crate) async fn describe(
    draft: &Draft<'_>,
    rendered: &RenderedCluster,
    preview: &mut Preview,
) -> Result<(), ReconcileError> {
    let accepted = AcceptedSpec::new(&draft.input.cluster, &draft.input.resource.spec);
    let budgets = status::budgets(&draft.input, draft.input.status());
    let budgets: Vec<HashedObject> = budgets.into_iter().map(HashedObject::from).collect();
    let state = render::identity_config_map(&draft.input.cluster.names, &draft.input.state);
    let state = (draft.validation_facts.state.as_ref() != Some(&draft.input.state)).then_some(state);
    let stored = draft.certificates.iter();
    let secrets = stored.flat_map(|stored| stored.kept(&draft.input.cluster, &draft.input.state));
    let secrets = secrets.chain(draft.listener_secrets.iter().cloned());
    let routes = render::routes(&draft.input.cluster, &draft.input.state);
    let own = rendered.children().chain(&budgets).chain([accepted.child()]);
    let own: Vec<DesiredObject> = own.map(HashedObject::object).collect::<Result<_, _>>()?;
    let all: Vec<DesiredObject> = own.into_iter().chain(state).chain(secrets).chain(routes).collect();
    let comparisons = apply::run_concurrently(all.iter().map(|child| compared(draft, child)).collect()).await?;
    for comparison in comparisons {
        match comparison {
            Ok(change) => preview.objects.extend(change),
            Err(why) => preview.hold(why),
        }
    }
    certificates(draft, preview);
    of_listeners(draft, preview);
    let routes = tls_routes::observe(draft.context, &draft.input.cluster, &draft.input.state).await?;
    for route in routes.unwrap_or_default().delete {
        preview.objects.push(change(
            ObjectAction::Delete,
            &draft.key(ObjectKind::TLSRoute, &route.name_any()),
            Vec::new(),
        ));
    }
    access_rights(draft, preview);
    leftovers(draft, rendered, accepted.child(), &budgets, preview);
    of_nodes_that_leave(draft, &all, preview);
    if !matches!(plan_finalizer(&draft.input.resource, false), FinalizerAction::Nothing) {
        preview.objects.push(ObjectChange {
            action: ObjectAction::Change,
            kind: "ProductionKafka",
            name: draft.input.cluster.names.cluster.clone(),
            fields: vec!["metadata.finalizers".to_owned()],
        });
    }
    preview
        .objects
        .sort_by(|one, other| (one.action, one.kind, &one.name).cmp(&(other.action, other.kind, &other.name)));
    preview.objects.dedup();
    Ok(())
}

/// The change of one object; `None` if it stays the same. The inner error says that the object belongs to somebody
/// else.
async fn compared(
    draft: &Draft<'_>,
    child: &DesiredObject,
) -> Result<Result<Option<ObjectChange>, String>, ReconcileError> {
    let key = apply::key_of(&draft.input.cluster.names.namespace, child);
    let comparison = match apply::read_and_compare(draft.context, &key, child).await {
        Ok(comparison) => comparison,
        Err(error @ (ReconcileError::Foreign { .. } | ReconcileError::Former { .. })) => {
            return Ok(Err(error.to_string()));
        }
        Err(error) => return Err(error),
    };
    if comparison.is_same() {
        return Ok(Ok(None));
    }
    Ok(Ok(Some(match &comparison.live {
        None => change(ObjectAction::Create, &key, Vec::new()),
        Some(_) => change(ObjectAction::Change, &key, fields(&comparison)),
    })))
}

/// Adds the Secrets whose certificates would be issued.
fn certificates(draft: &Draft<'_>, preview: &mut Preview) {
    let Some(stored) = &draft.certificates else {
        preview
            .notes
            .push("Secrets can't be read from here, so renewed certificates aren't listed".to_owned());
        return;
    };
    preview.notes.extend(stored.notes.iter().cloned());
    if let Some(why) = &stored.blocked {
        preview.hold(why);
    }
    for (secret, reason) in &stored.due {
        let key = draft.key(ObjectKind::Secret, secret);
        if *reason == IssueReason::Missing {
            preview.objects.push(change(ObjectAction::Create, &key, Vec::new()));
            let marker = draft.key(ObjectKind::ConfigMap, &render::deletion_marker_name(secret));
            preview.objects.push(change(ObjectAction::Create, &marker, Vec::new()));
        } else {
            let field = format!("certificate ({reason:?})");
            preview.objects.push(change(ObjectAction::Change, &key, vec![field]));
        }
    }
}

/// Adds the listeners' Secrets that are created, or emptied after the restarts. That is known without reading them.
fn of_listeners(draft: &Draft<'_>, preview: &mut Preview) {
    let (names, tokens) = (
        &draft.input.cluster.names,
        draft.input.cluster.security.delegation_tokens,
    );
    let files = draft.input.snapshot.pods.iter().any(|pod| pod.listener_files.is_some());
    let key = draft.input.snapshot.pods.iter().any(|pod| pod.delegation_key.is_some());
    for (name, needed, in_use) in [
        (names.listener_files(), files::any(&draft.input.cluster), files),
        (names.delegation_key(), tokens.is_some(), key),
    ] {
        let secret = draft.key(ObjectKind::Secret, &name);
        let marker = draft.key(ObjectKind::ConfigMap, &render::deletion_marker_name(&name));
        if needed && !draft.context.objects.has_child(&marker) {
            for made in [&secret, &marker] {
                preview.objects.push(change(ObjectAction::Create, made, Vec::new()));
            }
        } else if !needed && in_use {
            let emptied = vec!["data (emptied)".to_owned()];
            preview.objects.push(change(ObjectAction::Change, &secret, emptied));
        }
    }
}

/// Adds the first ACLs of a new cluster: the ConfigMaps that contain them, and the Job that applies them. In an
/// existing cluster ACLs only depend on the KafkaUsers, not on this resource.
fn access_rights(draft: &Draft<'_>, preview: &mut Preview) {
    let names = &draft.input.cluster.names;
    if draft
        .context
        .objects
        .has_child(&draft.key(ObjectKind::ConfigMap, &names.identity()))
    {
        return;
    }
    let users = draft.context.stores.users_of(&draft.input.cluster);
    for (kind, name) in acls::first(names, &users) {
        preview
            .objects
            .push(change(ObjectAction::Create, &draft.key(kind, &name), Vec::new()));
    }
}

/// Adds the objects that would be deleted once no pod uses them any more.
fn leftovers(
    draft: &Draft<'_>,
    rendered: &RenderedCluster,
    accepted: &HashedObject,
    budgets: &[HashedObject],
    preview: &mut Preview,
) {
    let mut watched = watched(draft.context, &cluster_key(&draft.input.cluster.names));
    // As it will be after the restarts: no template or restarted pod mounts a former ConfigMap.
    let restarts = || preview.restarts.iter().flat_map(|step| &step.pods);
    watched
        .pods
        .retain(|pod| restarts().all(|restart| restart.pod != pod.name));
    watched.objects.retain(|object| object.kind != ObjectKind::StatefulSet);
    let desired = rendered.children().chain(budgets).chain([accepted]);
    let input = PruneInput {
        cluster: &draft.input.cluster,
        watched: &watched,
        desired: desired.map(|object| (object.kind, object.name.as_str())).collect(),
        in_templates: Some(BTreeSet::new()),
    };
    let plan = plan_pruning(&input);
    for object in plan.delete {
        preview.objects.push(change(
            ObjectAction::Delete,
            &draft.key(object.kind, &object.name),
            Vec::new(),
        ));
    }
    for claim in plan.annotate {
        let key = draft.key(claim.kind, &claim.name);
        preview
            .objects
            .push(change(ObjectAction::Change, &key, vec!["metadata.annotations".into()]));
    }
}

/// Adds the objects of removed nodes. They're deleted once the node has no replicas and no vote.
fn of_nodes_that_leave(draft: &Draft<'_>, objects: &[DesiredObject], preview: &mut Preview) {
    for node in draft.input.nodes().iter().filter(|node| node.leaving) {
        let files = objects.iter().filter(|child| is_file_of(child, node));
        let mut keys: Vec<ObjectKey> = files.map(|file| draft.key(file.kind, &file.name)).collect();
        keys.push(draft.key(ObjectKind::StatefulSet, &node.names.stateful_set));
        for secret in [&node.names.tls_secret, &node.names.server_tls_secret] {
            keys.push(draft.key(ObjectKind::Secret, secret));
            keys.push(draft.key(ObjectKind::ConfigMap, &render::deletion_marker_name(secret)));
        }
        if draft.validation_facts.may_delete_volumes {
            let claims = volume_reclaim::of_leaving(&draft.input, node);
            keys.extend(
                claims
                    .iter()
                    .map(|claim| draft.key(ObjectKind::PersistentVolumeClaim, claim)),
            );
        }
        preview.objects.retain(|one| {
            !keys
                .iter()
                .any(|key| key.kind.as_str() == one.kind && key.name == one.name)
        });
        preview
            .objects
            .extend(keys.iter().map(|key| change(ObjectAction::Delete, key, Vec::new())));
    }
}

fn is_file_of(child: &DesiredObject, node: &Node<'_>) -> bool {
    let id = child
        .body
        .pointer("/metadata/labels")
        .and_then(|labels| labels.get(NODE_ID));
    child.kind == ObjectKind::ConfigMap && id.and_then(Value::as_str) == Some(node.id.to_string().as_str())
}

fn change(action: ObjectAction, key: &ObjectKey, fields: Vec<String>) -> ObjectChange {
    ObjectChange {
        action,
        kind: key.kind.as_str(),
        name: key.name.clone(),
        fields,
    }
}

/// Paths of the fields that would be changed or removed.
fn fields(comparison: &Comparison) -> Vec<String> {
    let stamp = format!("metadata.annotations.{HASH_ANNOTATION}");
    let live = serde_json::to_value(&comparison.live).unwrap_or_default();
    let mut fields = compare::differences(&live, &comparison.wanted);
    fields.retain(|field| *field != stamp);
    let gone = removed(&live, &comparison.wanted, MANAGER).into_iter();
    fields.extend(gone.map(|field| format!("{field} (removed)")));
    if fields.is_empty() {
        fields.push("fields that are no longer wanted".to_owned());
    }
    fields
}
