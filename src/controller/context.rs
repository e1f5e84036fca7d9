//! What all reconciliations share: clients, settings and the watch cache. It's built once per process, and makes no
//! decisions.

use super::connections::Connections;
use super::watch::cache::WatchCache;
use crate::error::ReconcileError;
use crate::k8s::access::Kubernetes;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use kube::runtime::events::Recorder;
use productionkafka_decisions::model::time::timing::Timing;
use productionkafka_decisions::planner::teams::report::LeaseName;
use std::ops::Deref;
use std::sync::Arc;

/// Settings of the process.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Image of the operator. Init containers and ACL Jobs run it.
    pub operator_image: String,
    /// Namespace of the operator's pod; `None` if somebody started the operator by hand.
    pub operator_namespace: Option<String>,
    /// The Lease that this process renews, if it does.
    pub lease: Option<LeaseName>,
    /// Who may read the metrics of clusters that name no peers themselves. Empty: the namespace `monitoring`.
    pub metrics_from: Vec<productionkafka_api::NetworkPeer>,
    /// DNS domain of the Kubernetes cluster, for certificates.
    pub cluster_domain: String,
    /// The operator may delete the volumes of resources that ask for it.
    pub may_delete_volumes: bool,
    /// The API server rejects the deletion of protected resources.
    pub protects: bool,
    /// Resources may have security exceptions.
    pub allows_exceptions: bool,
}

/// Clock, timers and random numbers, which tests replace.
pub struct Environment {
    pub now: fn() -> jiff::Timestamp,
    /// Fills the array with random bytes; `false` if there are none.
    pub random: fn(&mut [u8; 32]) -> bool,
    /// After this time a reconciliation doesn't start to create another key.
    pub keys_for: std::time::Duration,
    pub timing: Timing,
}

impl Environment {
    /// Uses the system's clock and random numbers.
    pub fn real() -> Self {
        Self {
            now: jiff::Timestamp::now,
            random: |bytes| aws_lc_rs::rand::fill(bytes).is_ok(),
            keys_for: std::time::Duration::from_secs(1),
            timing: Timing::REAL,
        }
    }
}

/// Can be used wherever only `Kubernetes` is needed.
pub struct Context {
    pub kubernetes: Kubernetes,
    pub settings: Settings,
    pub stores: Arc<WatchCache>,
    pub connections: Arc<dyn Connections>,
    pub recorder: Recorder,
    pub environment: Environment,
}

impl Deref for Context {
    type Target = Kubernetes;

    fn deref(&self) -> &Kubernetes {
        &self.kubernetes
    }
}

impl Context {
    /// 32 random bytes as 43 characters.
    pub fn random_text(&self) -> Result<String, ReconcileError> {
        let mut bytes = [0_u8; 32];
        if (self.environment.random)(&mut bytes) {
            Ok(URL_SAFE_NO_PAD.encode(bytes))
        } else {
            Err(ReconcileError::Randomness)
        }
    }

    pub fn now(&self) -> jiff::Timestamp {
        (self.environment.now)()
    }
}
