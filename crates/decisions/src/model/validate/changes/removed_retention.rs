//! Rejects the removal of a broker setting that keeps more than Kafka's default.
//!
//! The rule doesn't ask which topics inherit the setting: one may be created between that question and the change.

use crate::model::settings::retention::RETENTION_SETTINGS;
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
}
