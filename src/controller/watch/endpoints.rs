//! Counts the ready endpoints of a Service, which tell whether clients can reach a listener.

use k8s_openapi::api::discovery::v1::{Endpoint, EndpointSlice};
use kube::ResourceExt;

/// Label of an EndpointSlice: the name of its Service.
const SERVICE: &str = "kubernetes.io/service-name";

/// An EndpointSlice, which lists a part of a Service's endpoints.
pub struct Slice {
    pub service: String,
    /// Number of endpoints that accept connections.
    pub ready: usize,
}

impl Slice {
    pub fn of(slice: &EndpointSlice) -> Self {
        // An endpoint without this condition counts as ready.
        let is_ready = |endpoint: &&Endpoint| endpoint.conditions.as_ref().and_then(|state| state.ready) != Some(false);
        Self {
            service: slice.labels().get(SERVICE).cloned().unwrap_or_default(),
            ready: slice.endpoints.iter().filter(is_ready).count(),
        }
    }
}
