//! Protects the topic with the metadata of remote segments.

use super::executor::{Executor, all_accepted};
use crate::controller::internal_acls;
use crate::error::{ReconcileError, in_kafka};
use productionkafka_decisions::model::tiered_storage::METADATA_TOPIC;
use productionkafka_kafka_client::{AclBinding, ConfigChange, ConfigOp, ConfigResource};
use std::collections::BTreeSet;

pub async fn protect(
    executor: &Executor<'_>,
    settings: Vec<ConfigOp>,
    acls: &BTreeSet<AclBinding>,
) -> Result<(), ReconcileError> {
    let admin = executor.admin()?;
    internal_acls::replace(&*admin, &BTreeSet::new(), acls).await?;
    if settings.is_empty() {
        return Ok(());
    }

    let change = ConfigChange {
        resource: ConfigResource::Topic(METADATA_TOPIC.to_owned()),
        ops: settings,
    };
    let outcomes = admin.incremental_alter_configs(vec![change], false).await;
    let result = outcomes.and_then(|outcomes| all_accepted("IncrementalAlterConfigs", outcomes));
    result.map_err(in_kafka("configure topic __remote_log_metadata"))
}
