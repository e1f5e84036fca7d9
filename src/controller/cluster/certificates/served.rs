//! Checks which certificates the client listeners of the brokers serve.

use crate::controller::context::Context;
use productionkafka_decisions::pki::chain;
use productionkafka_decisions::planner::cluster::certificates::bundle::ClusterCertificates;
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::snapshot::{ServedCertificate, ServedCertificates};
use std::time::Duration;

/// Timeout of one TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(3);

/// Connects to each listener that isn't known to serve the right certificate.
pub async fn observe(
    context: &Context,
    input: &BaseInput<'_>,
    certs: &ClusterCertificates,
    last: &ServedCertificates,
) -> ServedCertificates {
    let mut checks = Vec::new();
    for node in input.nodes().iter().filter(|node| node.roles.broker) {
        let Some(pod) = input.pod(node).filter(|pod| pod.ready && !pod.terminating) else {
            continue;
        };

        let listeners = input.cluster.listeners.iter();
        for listener in listeners.filter(|listener| listener.authentication.has_tls()) {
            let own = input.addresses.own_serials.get(&listener.name);
            let wanted = match listener.certificate {
                Some(_) => own.map(|serial| (serial.as_str(), None)),
                None => certs.shown_by(node),
            };
            let (Some((serial, issued)), Some(host), Some(port)) = (wanted, pod.host(), pod.port_of(&listener.name))
            else {
                continue;
            };

            let key = (pod.uid.clone(), port);
            let known = last.get(&key).filter(|known| known.serial == serial).cloned();
            let mut check = known.unwrap_or_else(|| ServedCertificate {
                node: node.id,
                pod_created: pod.created,
                serial: serial.to_owned(),
                issued,
                since: context.now(),
                ..ServedCertificate::default()
            });
            checks.push(async move {
                if !check.is_served {
                    let served = context
                        .connections
                        .certificate(format!("{host}:{port}"), HANDSHAKE_TIMEOUT)
                        .await;
                    check.answers = served.is_some();
                    check.is_served = served.is_some_and(|id| chain::is_wanted(&id, &check.serial));
                }
                (key, check)
            });
        }
    }

    futures::future::join_all(checks).await.into_iter().collect()
}
