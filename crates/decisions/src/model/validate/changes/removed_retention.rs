//! Rejects an edit after which a default of Kafka would delete records: the removal of a broker setting that keeps more, and a
//! cleanup policy that gets `delete` without a written retention.
//!
//! The rule doesn't ask which topics inherit the setting: one may be created between that question and the change.

use crate::model::settings::retention::{self, RETENTION_SETTINGS};
use crate::model::validate::facts::ValidationFacts;
use crate::model::validate::findings::Findings;
use productionkafka_api::ProductionKafkaSpec;

pub fn check(spec: &ProductionKafkaSpec, facts: &ValidationFacts, findings: &mut Findings) {
    let Some(state) = facts.state.as_ref().filter(|state| state.bootstrapped) else {
        return;
    };

    // The accepted spec ends with its resource, but the records are still there for a new one.
    let in_force = match &facts.accepted {
        Some(accepted) => &accepted.spec.tuning.config,
        None => &state.observed.long_retention,
    };

    for setting in &RETENTION_SETTINGS {
        let value = setting.value_in(in_force);
        let is_removed = setting.written_in(&spec.tuning.config).is_none();

        if is_removed && setting.keeps_less(setting.default, &value) {
            findings.add(
                format!("spec.tuning.config[{}]", setting.broker_key),
                format!(
                    "is missing, but Kafka keeps {value:?}, because its default of {} would delete {}: write the value that \
                     you want",
                    setting.default, setting.deletes
                ),
            );
        }
    }

    let written = &spec.tuning.config;
    let limits = retention::limits_that_begin_to_delete(
        |setting| setting.value_in(in_force),
        |setting| setting.value_in(written),
    );
    for (setting, value) in limits {
        let has_key = setting.broker_keys().any(|key| written.contains_key(key));
        if !has_key && written.contains_key("log.cleanup.policy") {
            let path = format!("spec.tuning.config[{}]", setting.broker_key);
            findings.add(path, retention::unwritten_limit_message(&value));
        }
    }
}
