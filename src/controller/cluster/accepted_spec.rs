//! Stores the last valid spec. While a newer one is rejected, the cluster is kept as the stored one says.
//!
//! The spec is stored in a ConfigMap that the resource owns. So it survives a restart of the operator and is deleted
//! with the resource: a new resource of the same name doesn't inherit what the former one was allowed. It's written
//! once per accepted generation, before anything is built from it. In the status or an annotation, every read and write
//! of the resource would carry the whole spec.

use super::snapshot::objects::names_of;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::apply::{self, HashedObject};
use crate::k8s::request;
use kube::ResourceExt;
use productionkafka_api::{ProductionKafka, ProductionKafkaSpec};
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::render::{self, ACCEPTED, ObjectKind};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Longest text that is stored. A ConfigMap holds 1 MiB. A longer spec is valid but not stored.
const MAX_STORED_BYTES: usize = 768 * 1024;

#[derive(Serialize, Deserialize)]
struct StoredSpec {
    generation: i64,
    /// `None` if the spec is too long to store: an older one would be wrong.
    #[serde(skip_serializing_if = "Option::is_none")]
    spec: Option<ProductionKafkaSpec>,
}

/// The spec that was accepted last, and the ConfigMap that stores it.
#[derive(Clone, Debug)]
pub struct AcceptedSpec {
    pub generation: i64,
    spec: Option<ProductionKafkaSpec>,
    child: HashedObject,
}

impl AcceptedSpec {
    pub fn new(cluster: &Cluster, spec: &ProductionKafkaSpec) -> Self {
        let mut stored = StoredSpec {
            generation: cluster.generation,
            spec: Some(spec.clone()),
        };
        let mut json = serde_json::to_string(&stored).unwrap_or_default();
        if json.len() > MAX_STORED_BYTES {
            stored.spec = None;
            json = serde_json::to_string(&stored).unwrap_or_default();
        }

        Self {
            generation: stored.generation,
            spec: stored.spec,
            child: render::accepted_config_map(cluster, &json).into(),
        }
    }

    /// The generation alone doesn't tell, because version 0.6.0 has stored parts of a rejected generation under its number.
    pub fn is(&self, generation: i64, spec: &ProductionKafkaSpec) -> bool {
        self.generation == generation && self.spec.as_ref().is_none_or(|stored| stored == spec)
    }

    pub fn child(&self) -> &HashedObject {
        &self.child
    }
}

/// Stores the spec that `cluster` was built from. Writes only if it has changed.
pub async fn store(
    context: &Context,
    cluster: &Cluster,
    spec: &ProductionKafkaSpec,
    last: &mut Option<AcceptedSpec>,
) -> Result<(), ReconcileError> {
    let known = last.take().filter(|known| known.is(cluster.generation, spec));
    let accepted = known.unwrap_or_else(|| AcceptedSpec::new(cluster, spec));
    let accepted = last.insert(accepted);
    apply::all(context, &cluster.names.namespace, std::slice::from_ref(&accepted.child)).await
}

/// Returns the resource with the spec and generation that were accepted last.
pub async fn resource(
    context: &Context,
    current: &ProductionKafka,
    last: Option<&AcceptedSpec>,
) -> Result<Option<ProductionKafka>, ReconcileError> {
    let stored = match last {
        Some(known) => Some((known.generation, known.spec.clone())),
        None => read_stored_spec(context, current)
            .await?
            .map(|stored| (stored.generation, stored.spec)),
    };
    let Some((generation, Some(spec))) = stored else {
        return Ok(None);
    };

    let mut accepted = current.clone();
    accepted.spec = spec;
    accepted.metadata.generation = Some(generation);
    Ok(Some(accepted))
}

async fn read_stored_spec(context: &Context, current: &ProductionKafka) -> Result<Option<StoredSpec>, ReconcileError> {
    let names = names_of(context, current);
    let key = ObjectKey::new(ObjectKind::ConfigMap, &names.namespace, &names.accepted());
    let Some(object) = request::get(context, &key).await? else {
        return Ok(None);
    };

    // A new resource of the same name must not inherit what the former one was allowed.
    let uid = current.uid().unwrap_or_default();
    if object.owner_references().iter().all(|owner| owner.uid != uid) {
        return Ok(None);
    }

    let text = object
        .data
        .pointer(&format!("/data/{ACCEPTED}"))
        .and_then(Value::as_str);
    // Without that spec, the rules that protect records couldn't tell what an edit changes.
    let unreadable = |error| {
        key.unusable(format!(
            "{ACCEPTED}: {error}; check that the resource describes the running cluster, and then delete this ConfigMap"
        ))
    };
    serde_json::from_str(text.unwrap_or_default())
        .map(Some)
        .map_err(unreadable)
}
