//! Describes the objects of a forecast. A change only contains the paths of fields, so that no value of a Secret is
//! shown.

use super::draft::Draft;
use super::removed::removed;
use super::{ObjectAction, ObjectChange, Preview};
use crate::controller::cluster::accepted_spec::AcceptedSpec;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::apply::{self, Comparison, HASH_ANNOTATION, compare, platform};
use crate::k8s::request;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use kube::ResourceExt as _;
use kube::core::DynamicObject;
use productionkafka_api::KafkaUser;
use productionkafka_decisions::planner::cluster::forecast::objects::{ObjectOutcome, ObjectScenario, forecast_objects};
use productionkafka_decisions::planner::cluster::input::ClusterInput;
use productionkafka_decisions::planner::cluster::spec::deletion_protection::{FinalizerAction, plan_finalizer};
use productionkafka_decisions::planner::users::principals::{bindings_of, name_of};
use productionkafka_decisions::render::labels::MANAGER;
use productionkafka_decisions::render::{self, DesiredObject};
use std::sync::Arc;

/// `end`: the cluster at the end of the forecast.
pub async fn describe(draft: &Draft<'_>, end: &ClusterInput, preview: &mut Preview) -> Result<(), ReconcileError> {
    let start = &draft.input;
    let accepted = AcceptedSpec::new(&start.cluster, &start.resource.spec)
        .child()
        .object()?;
    let acls = |user: &Arc<KafkaUser>| (format!("User:{}", name_of(user)), bindings_of(user, &name_of(user)));
    let outcomes = forecast_objects(&ObjectScenario {
        start,
        end,
        stored_state: draft.validation_facts.state.as_ref(),
        watched: &draft.watched,
        routes: &draft.listeners.routes,
        certificates: draft.certificates.as_ref(),
        acls: &|| draft.context.stores.users_of(&start.cluster).iter().map(acls).collect(),
        render: &|input| {
            let mut objects = render::desired_objects(&draft.render_input(input));
            objects.extend(draft.listeners.secrets.iter().chain([&accepted]).cloned());
            objects
        },
    });

    let work = outcomes
        .into_iter()
        .map(async |((kind, name), outcome)| Ok(change_of(draft, &draft.key(kind, &name), outcome).await));
    for change in apply::run_concurrently(work.collect()).await? {
        match change {
            Err(error @ (ReconcileError::Foreign { .. } | ReconcileError::Former { .. })) => {
                preview.hold(error.to_string());
            }
            change => preview.objects.extend(change?),
        }
    }

    if !matches!(plan_finalizer(&start.resource, false), FinalizerAction::Nothing) {
        preview.objects.push(ObjectChange {
            action: ObjectAction::Change,
            kind: "ProductionKafka",
            name: start.cluster.names.cluster.clone(),
            fields: vec!["metadata.finalizers".to_owned()],
        });
    }

    preview.objects.sort_by_key(|change| (change.action, change.kind));
    Ok(())
}

/// `None` if the object stays the same.
async fn change_of(
    draft: &Draft<'_>,
    key: &ObjectKey,
    outcome: ObjectOutcome,
) -> Result<Option<ObjectChange>, ReconcileError> {
    let (action, fields) = match outcome {
        ObjectOutcome::Apply(versions) => match request::get(draft.context, key).await? {
            None => (ObjectAction::Create, Vec::new()),
            Some(live) => match changed_fields(draft, key, &live, &versions).await? {
                fields if fields.is_empty() => return Ok(None),
                fields => (ObjectAction::Change, fields),
            },
        },
        ObjectOutcome::Create => (ObjectAction::Create, Vec::new()),
        ObjectOutcome::Reissue(reason) => (ObjectAction::Change, vec![format!("certificate ({reason})")]),
        ObjectOutcome::Empty => (ObjectAction::Change, vec!["data (emptied)".to_owned()]),
        ObjectOutcome::Annotate => (ObjectAction::Change, vec!["metadata.annotations".to_owned()]),
        ObjectOutcome::Delete => (ObjectAction::Delete, Vec::new()),
    };

    Ok(Some(ObjectChange {
        action,
        kind: key.kind.as_str(),
        name: key.name.clone(),
        fields,
    }))
}

/// Compares the last of the versions that differs.
async fn changed_fields(
    draft: &Draft<'_>,
    key: &ObjectKey,
    live: &DynamicObject,
    versions: &[DesiredObject],
) -> Result<Vec<String>, ReconcileError> {
    for version in versions.iter().rev() {
        let version = platform::adapted(draft.context, version).await?;
        let comparison = apply::compared(key, Some(live.clone()), &version)?;
        if !comparison.is_same() && !is_changed_by_admission(&comparison) {
            return Ok(fields(&comparison));
        }
    }
    Ok(Vec::new())
}

/// Whether only requests and limits differ, because a webhook has changed them in the operator's own write, as GKE
/// Autopilot does. It would do so again. An edit by somebody else would have a field manager of its own.
fn is_changed_by_admission(comparison: &Comparison) -> bool {
    let Some(live) = &comparison.live else { return false };

    let owns_spec = |entry: &&ManagedFieldsEntry| {
        let fields = entry.fields_v1.as_ref();
        fields.is_some_and(|fields| fields.0.get("f:spec").is_some())
    };
    let owners = live.managed_fields().iter().filter(owns_spec);
    let has_no_other_owner = owners.map(|entry| entry.manager.as_deref()).eq([Some(MANAGER)]);

    // The annotation with the hash is among the differences if the operator wants something new.
    let differences = compare::differences(&serde_json::to_value(live).unwrap_or_default(), &comparison.wanted);
    let is_amount = |field: &String| field.starts_with("spec.template.") && field.contains("].resources.");
    has_no_other_owner && !differences.is_empty() && differences.iter().all(is_amount)
}

/// Paths of the fields that would be changed or removed.
fn fields(comparison: &Comparison) -> Vec<String> {
    let hash_annotation = format!("metadata.annotations.{HASH_ANNOTATION}");
    let live = serde_json::to_value(&comparison.live).unwrap_or_default();
    let mut fields = compare::differences(&live, &comparison.wanted);
    fields.retain(|field| *field != hash_annotation);

    let gone = removed(&live, &comparison.wanted, MANAGER).into_iter();
    fields.extend(gone.map(|field| format!("{field} (removed)")));

    if fields.is_empty() {
        fields.push("fields that are no longer wanted".to_owned());
    }
    fields
}
