//! Reads the keys with which Kubernetes signs tokens. If that fails, brokers keep those that they have.

use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::request::{self, bounded};
use jiff::{SignedDuration, Timestamp};
use kube::ResourceExt as _;
use productionkafka_decisions::model::listeners::signing_keys::SigningKeys;
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::model::{ClientAuth, Cluster};
use productionkafka_decisions::render::ObjectKind;
use productionkafka_decisions::render::labels::{MANAGED_BY, OPERATOR};

const INTERVAL: SignedDuration = SignedDuration::from_secs(20);

#[derive(Clone, Debug, Default)]
pub struct KeyCache {
    read_at: Timestamp,
    last: Option<Result<SigningKeys, String>>,
}

impl KeyCache {
    /// `None` if no listener needs them. An error must not look like a cluster without keys, whose brokers would restart
    /// without the listener.
    pub async fn read(
        &mut self,
        context: &Context,
        cluster: &Cluster,
    ) -> Result<Option<Result<SigningKeys, String>>, ReconcileError> {
        if !cluster.has_listener(&ClientAuth::ServiceAccount, None) {
            *self = Self::default();
            return Ok(None);
        }
        if self.last.is_some() && is_recent(self.read_at, INTERVAL, context.now()) {
            return Ok(self.last.clone());
        }

        let keys = match of_kubernetes(context).await {
            Ok(keys) => Ok(keys),
            Err(why) => {
                tracing::warn!(
                    cluster = cluster.names.cluster,
                    why,
                    "can't read Kubernetes' signing keys"
                );
                match self.last.clone() {
                    Some(Ok(known)) => Ok(known),
                    _ => of_brokers(context, cluster).await?.ok_or(why),
                }
            }
        };
        self.read_at = context.now();
        self.last = Some(keys);
        Ok(self.last.clone())
    }
}

async fn of_kubernetes(context: &Context) -> Result<SigningKeys, String> {
    let discovery = get(context, "/.well-known/openid-configuration").await?;
    SigningKeys::parse(&discovery, &get(context, "/openid/v1/jwks").await?)
}

async fn get(context: &Context, path: &str) -> Result<String, String> {
    let request = http::Request::get(path)
        .body(Vec::new())
        .map_err(|error| error.to_string())?;
    let answer = bounded("get", "path", "", path, context.client.request_text(request)).await;
    answer.map_err(|error| error.chain())
}

/// Whoever chooses the keys can log in as anybody, so only a ConfigMap counts that the admission policy protects.
async fn of_brokers(context: &Context, cluster: &Cluster) -> Result<Option<SigningKeys>, ReconcileError> {
    let key = ObjectKey::new(
        ObjectKind::ConfigMap,
        &cluster.names.namespace,
        &cluster.names.signing_keys(),
    );
    let live = request::get(context, &key).await?;
    let own = live.filter(|live| live.labels().get(MANAGED_BY).is_some_and(|manager| manager == OPERATOR));
    Ok(own.and_then(|own| SigningKeys::of_files(own.data.get("data")?)))
}
