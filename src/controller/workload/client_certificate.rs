//! The certificate with which the pods of a mirror, backup or restore log in to Kafka.

use super::cache::WorkloadCache;
use crate::controller::cluster::certificates;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::k8s::secrets;
use productionkafka_decisions::planner::cluster::certificates::desired::DesiredCertificate;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::CommonReason;
use productionkafka_decisions::render::pods::workload::Group;

/// Issues or renews the certificate, and stores it. Returns its serial number.
pub async fn client_certificate(
    context: &Context,
    handle: &ClusterHandle,
    group: &Group,
    wanted: &DesiredCertificate,
    cache: &mut WorkloadCache,
) -> Result<String, ReadyState> {
    let known = cache.client_certificate.take();
    let leaf = certificates::helper_leaf(context, &handle.cluster, &handle.certs, wanted, known).await?;
    let Some(leaf) = leaf else {
        let message = "wait: the certificate of the pods isn't issued yet";
        return Err(ReadyState::waiting(CommonReason::Starting, message));
    };

    let texts = leaf.data.0.iter();
    let files = texts.map(|(key, text)| (key.clone(), text.clone().into_bytes()));
    let secret = group.secret(&wanted.secret, files).into();
    secrets::keep(context, &handle.cluster.names, &secret).await?;

    Ok(cache.client_certificate.insert(leaf).serial.clone())
}
