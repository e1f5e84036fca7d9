//! The observers that compare each reading with earlier ones: disk usage, losses, consumer lag, the load of brokers and
//! tiered storage. A dry run has no earlier readings, so it runs none of them.

use super::broker_load::LoadCache;
use super::consumer_lag::ConsumerLag;
use super::disks::disk_usage::DiskUsage;
use super::disks::offline_volumes::OfflineVolumes;
use super::high_watermarks::HighWatermarks;
use super::kafka::KafkaReading;
use super::pods::PodReading;
use super::tiered_storage::TieredStorageCache;
use super::unclean_elections::UncleanElections;
use crate::controller::context::Context;
use jiff::Timestamp;
use productionkafka_decisions::model::state::observed_state::VolumeId;
use productionkafka_decisions::planner::capacity::Usage;
use productionkafka_decisions::planner::capacity::rates::PartitionRates;
use productionkafka_decisions::planner::cluster::input::{BaseInput, ClusterInput, DiskInput};
use productionkafka_decisions::planner::cluster::snapshot::tiered_storage::TieredStorageSnapshot;
use productionkafka_decisions::planner::cluster::snapshot::{BrokerLoad, GroupLags, LossCheck};
use productionkafka_decisions::planner::reassignment::load::ClusterLoad;
use productionkafka_kafka_client::{KafkaAdmin, LogEnds};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Default)]
pub struct Monitors {
    pub disk_usage: DiskUsage,
    pub consumer_lag: ConsumerLag,
    offline_volumes: OfflineVolumes,
    high_watermarks: HighWatermarks,
    unclean_elections: UncleanElections,
    broker_load: LoadCache,
    tiered_storage: TieredStorageCache,
}

pub struct Measurements {
    pub usage: Option<Arc<Usage>>,
    pub load: Option<Arc<ClusterLoad>>,
    pub days_until_full: Option<i32>,
    pub offline_full: BTreeMap<VolumeId, Timestamp>,
    pub rates: Arc<PartitionRates>,
    pub consumer_lag: Option<GroupLags>,
    pub losses: LossCheck,
    pub broker_load: BTreeMap<i32, BrokerLoad>,
    pub tiered_storage: TieredStorageSnapshot,
}

impl Monitors {
    /// Also returns the high watermarks, if they were read just now.
    pub async fn observe(
        &mut self,
        context: &Context,
        input: &BaseInput<'_>,
        kafka: &KafkaReading,
        pods: &PodReading,
    ) -> (Measurements, Option<Arc<LogEnds>>) {
        self.broker_load.follow_pods(input);
        self.observe_disks(input, kafka, pods).await;
        let usage = self.disk_usage.usage().cloned();

        if kafka.partitions().is_none() {
            self.consumer_lag.clear(input.now);
        }
        let (losses, high_watermarks) = self.observe_losses(input, kafka).await;

        let offline = self
            .offline_volumes
            .observe(context, input, kafka.current.as_deref(), usage.as_deref());
        let offline_full = Box::pin(offline).await;

        let measurements = Measurements {
            usage,
            load: self.disk_usage.load.clone(),
            days_until_full: self.disk_usage.days,
            offline_full,
            rates: Arc::clone(&self.disk_usage.rates),
            consumer_lag: self.consumer_lag.lags(),
            losses,
            broker_load: self.broker_load.brokers.clone(),
            tiered_storage: self.tiered_storage.observe(input, kafka).await,
        };
        (measurements, high_watermarks.map(Arc::new))
    }

    /// Takes the readings for the next status. They can take seconds, so nothing is decided after them.
    pub async fn read_ahead(
        &mut self,
        context: &Context,
        input: &ClusterInput,
        admin: Option<&Arc<dyn KafkaAdmin>>,
        high_watermarks: Option<&Arc<LogEnds>>,
    ) {
        if let (Some(admin), Some(kafka), Some(ends)) = (admin, input.kafka(), high_watermarks) {
            self.consumer_lag.start_reading(admin, kafka, ends);
        }
        self.broker_load.refresh(context, &input.base()).await;
        if let Some(admin) = admin {
            Box::pin(self.tiered_storage.check_brokers(context, admin.as_ref(), input)).await;
        }
    }

    async fn observe_disks(&mut self, input: &BaseInput<'_>, kafka: &KafkaReading, pods: &PodReading) {
        let capacity = input.status().and_then(|status| status.capacity.as_ref());
        self.disk_usage
            .resume(capacity.and_then(|capacity| capacity.days_until_full));

        let last_usage = self.disk_usage.usage().cloned();
        let disks = DiskInput {
            cluster: input.cluster,
            state: input.state,
            sizes: &pods.claims.sizes,
            usage: last_usage.as_deref(),
            now: input.now,
        };
        self.disk_usage.observe(disks, kafka, &self.broker_load).await;
    }

    async fn observe_losses(&mut self, input: &BaseInput<'_>, kafka: &KafkaReading) -> (LossCheck, Option<LogEnds>) {
        if let Some(admin) = kafka.admin.as_deref() {
            let elected = self.unclean_elections.observe(admin, input, kafka).await;
            self.high_watermarks.add_possible_losses(input, elected);
        }
        let ends = self.high_watermarks.observe(input, kafka).await;

        let losses = LossCheck {
            unsaved: self.high_watermarks.loss.clone(),
            checked_brokers: self.high_watermarks.checked_brokers.clone(),
            elections: self.unclean_elections.check.clone(),
        };
        (losses, ends)
    }
}
