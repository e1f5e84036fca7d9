//! Asks a broker's exporter how many answers a listener has sent, while the probe can't connect to that listener.

use super::state::Shared;
use crate::controller::cluster::snapshot::exporter;
use productionkafka_decisions::planner::capacity::rates::whole;
use productionkafka_runtime::scrape;
use std::time::Duration;

const ANSWERS: &str = "kafka_server_socket_server_metrics_responses_sent";
const TIMEOUT: Duration = Duration::from_secs(2);
/// The second reading comes before the failure counts for the status or the bad seconds.
const SHORTEST_INTERVAL: Duration = Duration::from_secs(3);
/// A reading costs the broker as much as a scrape.
const LONGEST_INTERVAL: Duration = Duration::from_secs(10);

/// The readings during one failure.
pub struct Readings {
    first: Duration,
    next: Duration,
}

impl Readings {
    pub const fn starting_at(first: Duration) -> Self {
        Self { first, next: first }
    }

    /// `None` if no reading is due, or the exporter is off, doesn't answer, or is too old to have the metric.
    pub async fn read_if_due(&mut self, shared: &Shared, broker: i32, listener: &str) -> Option<u64> {
        let now = shared.now().elapsed;
        if now < self.next {
            return None;
        }
        self.next = now
            + now
                .saturating_sub(self.first)
                .clamp(SHORTEST_INTERVAL, LONGEST_INTERVAL);

        let address = shared.state().targets.exporters.get(&broker)?.clone();
        let text = scrape::text(&address, &exporter::path(&[ANSWERS]), TIMEOUT).await?;
        exporter::of_listener(&text, ANSWERS, listener).map(whole)
    }
}
