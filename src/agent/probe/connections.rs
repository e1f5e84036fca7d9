//! Keeps the connections of a probe for the next ones, because a TLS handshake costs Kafka more than all its requests.

use super::node::{Args, ProbeError, client};
use productionkafka_kafka_client::{Endpoint, KafkaClient};
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// An open connection doesn't show that a handshake would fail now, for example with an expired certificate.
const MAX_AGE: Duration = Duration::from_mins(2);

#[derive(Default)]
pub(super) struct Connections {
    /// With the time at which each was created.
    clients: HashMap<Endpoint, (Instant, Arc<KafkaClient>)>,
}

impl Connections {
    pub(super) async fn to(&mut self, args: &Args, endpoint: Endpoint) -> Result<Arc<KafkaClient>, ProbeError> {
        self.clients.retain(|_, (created, _)| created.elapsed() < MAX_AGE);
        if let Some((_, kept)) = self.clients.get(&endpoint) {
            return Ok(Arc::clone(kept));
        }

        let new = Arc::new(client(args, endpoint.clone()).await?);
        self.clients.insert(endpoint, (Instant::now(), Arc::clone(&new)));
        Ok(new)
    }

    /// After a request without an answer, the connection may be at fault, or the certificate may have been renewed.
    pub(super) fn close(&mut self) {
        self.clients.clear();
    }
}
