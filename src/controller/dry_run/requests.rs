//! Warns of a request for CPU or memory that no Kubernetes node can meet. The API server accepts such a pod, so the operator
//! would replace a running pod with one that stays `Pending`.

use crate::controller::cluster::snapshot::zones::list_nodes;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use k8s_openapi::api::core::v1::Node;
use kube::api::ListParams;
use productionkafka_api::Quantity;
use productionkafka_decisions::model::{Cluster, Finding, Pool, quantities};
use std::collections::BTreeMap;

type Allocatable = BTreeMap<String, Quantity>;

/// Empty without the permission to list Kubernetes nodes.
pub async fn warnings(
    context: &Context,
    before: Option<&Cluster>,
    cluster: &Cluster,
) -> Result<Vec<Finding>, ReconcileError> {
    let former_pools = || before.iter().flat_map(|before| &before.pools);
    let has_new_resources = |pool: &&Pool| former_pools().all(|former| former.resources != pool.resources);
    let pools: Vec<&Pool> = cluster.pools.iter().filter(has_new_resources).collect();
    if pools.is_empty() {
        return Ok(Vec::new());
    }

    let nodes = list_nodes(context, ListParams::default(), allocatable)
        .await?
        .unwrap_or_default();
    let of_pool = |pool| ["cpu", "memory"].map(|resource| too_large(pool, resource, &nodes));
    Ok(pools.into_iter().flat_map(of_pool).flatten().collect())
}

fn allocatable(node: Node) -> Allocatable {
    let amounts = node.status.and_then(|status| status.allocatable).unwrap_or_default();
    amounts
        .into_iter()
        .map(|(name, amount)| (name, Quantity(amount.0)))
        .collect()
}

fn too_large(pool: &Pool, resource: &str, nodes: &[Allocatable]) -> Option<Finding> {
    // Kubernetes requests the limit if there is no request.
    let requested = pool
        .resources
        .requests
        .get(resource)
        .or(pool.resources.limits.get(resource))?;
    let largest = nodes
        .iter()
        .filter_map(|node| node.get(resource))
        .max_by_key(|amount| quantities::milli(amount))?;

    (quantities::milli(requested)? > quantities::milli(largest)?).then(|| {
        let message = format!(
            "each pod requests {} of {resource}, and the largest Kubernetes node has {}: lower the request, or the new \
             pod stays Pending until there is a larger node",
            requested.0, largest.0
        );
        Finding::warning(
            "RequestTooLarge",
            format!("spec.nodePools[{}].resources", pool.name),
            message,
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_decisions::test_support::resource::valid_cluster;

    #[test]
    fn only_a_request_above_the_largest_kubernetes_node_gets_a_warning() {
        let cpu = |amount: &str| Allocatable::from([("cpu".to_owned(), Quantity(amount.to_owned()))]);
        let mut pool = valid_cluster().pools.remove(0);

        for (request, is_too_large) in [("900m", false), ("8", false), ("900", true)] {
            pool.resources.requests = cpu(request);
            assert_eq!(
                too_large(&pool, "cpu", &[cpu("1930m"), cpu("8")]).is_some(),
                is_too_large
            );
            assert_eq!(too_large(&pool, "cpu", &[]), None);
        }
    }
}
