//! Changes the settings of copies. A change that Kafka rejects holds back no other.

use super::pair::Pair;
use super::{Topics, severity, severity_of_difference};
use crate::mirror::report::problems::Problem;
use crate::mirror::retention;
use crate::mirror::topic_config::{self, Plan};
use productionkafka_kafka_client::topics::topic_config::TopicConfig;
use productionkafka_kafka_client::{
    BrokerError, ConfigChange, ConfigOp, ConfigResource, ErrorCode, KafkaAdmin, KafkaError,
};

/// Selects one list of changes from a plan.
type Selector = fn(&mut Plan) -> &mut Vec<ConfigOp>;

fn change_of(topic: &str, ops: &[ConfigOp]) -> ConfigChange {
    ConfigChange {
        resource: ConfigResource::Topic(topic.to_owned()),
        ops: ops.to_vec(),
    }
}

impl Topics {
    /// Applies the changes that `list` selects from each copy's plan. Changes that Kafka rejects stay in the plan.
    pub(super) async fn alter_settings(&mut self, pairs: &mut [Pair<'_>], list: Selector) -> Result<(), KafkaError> {
        let mut changes = Vec::new();
        for pair in pairs.iter_mut() {
            if let Some(ops) = pair.plan.as_mut().map(list)
                && !ops.is_empty()
            {
                changes.push(change_of(pair.name, ops));
            }
        }

        let target = &self.shared.clients.target;
        let mut outcomes = target.incremental_alter_configs(changes, false).await?;

        for pair in pairs {
            let name = pair.name;
            let Some(ops) = pair.plan.as_mut().map(list) else {
                continue;
            };
            let config = &mut pair.target_config;

            let rejection = match outcomes.remove(&ConfigResource::Topic(name.to_owned())) {
                None => None,
                Some(Ok(())) => {
                    note_applied(name, config, &std::mem::take(ops));
                    None
                }
                Some(Err(error)) if ops.len() > 1 && is_about_a_value(&error) => {
                    self.alter_in_parts(name, config, ops).await?
                }
                Some(Err(error)) => Some(error),
            };
            if let Some(error) = rejection {
                self.note(name, not_applied(name, config, ops, &error));
            }
        }
        Ok(())
    }

    /// Leaves the rejected changes in `ops`, and returns the first error.
    async fn alter_in_parts(
        &self,
        name: &str,
        config: &mut TopicConfig,
        ops: &mut Vec<ConfigOp>,
    ) -> Result<Option<BrokerError>, KafkaError> {
        let target = &self.shared.clients.target;
        let mut first_error = None;

        for part in retention::independent_parts(std::mem::take(ops)) {
            let outcomes = target
                .incremental_alter_configs(vec![change_of(name, &part)], false)
                .await?;
            match outcomes.into_values().next() {
                Some(Ok(())) => note_applied(name, config, &part),
                outcome => {
                    first_error = first_error.or(outcome.and_then(Result::err));
                    ops.extend(part);
                }
            }
        }
        Ok(first_error)
    }
}

fn is_about_a_value(error: &BrokerError) -> bool {
    error.code != ErrorCode::TOPIC_AUTHORIZATION_FAILED && !error.code.is_transient()
}

fn note_applied(name: &str, config: &mut TopicConfig, ops: &[ConfigOp]) {
    let differences = topic_config::differences(config, ops);
    tracing::info!("settings of topic {name} are changed: {differences}");
    config.apply(ops);
}

fn not_applied(name: &str, config: &TopicConfig, ops: &[ConfigOp], error: &BrokerError) -> Problem {
    let advice = if error.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED {
        "the mirror doesn't change a topic that a KafkaTopic manages: change its spec.config"
    } else {
        "Kafka rejects the change"
    };
    let text = format!("{name}: {}; {advice} ({error})", topic_config::differences(config, ops));

    let lasting = severity_of_difference(config, ops);
    Problem::new(severity(error, lasting), format!("settings of {name}"), text)
}
