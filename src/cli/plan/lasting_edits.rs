//! The edits of a cluster's spec that a revert doesn't undo. Pure.

use productionkafka_api::{NodePool, ProductionKafkaSpec, Quotas};
use productionkafka_decisions::model::quantities;
use productionkafka_decisions::model::settings::retention::RETENTION_SETTINGS;

pub fn between(live: &ProductionKafkaSpec, wanted: &ProductionKafkaSpec) -> Vec<String> {
    let mut lines = Vec::new();
    for pool in &wanted.node_pools {
        if let Some(former) = live.node_pools.iter().find(|former| former.name == pool.name) {
            lines.extend(larger_volumes(former, pool));
        }
    }

    let factor = wanted.high_availability.replication_factor;
    if factor > live.high_availability.replication_factor {
        lines.push(format!(
            "Kafka's own topics get {factor} replicas, and keep them after a revert for as long as there are enough brokers"
        ));
    }

    let offsets = RETENTION_SETTINGS.iter().filter(|setting| setting.topic_key.is_none());
    for setting in offsets {
        let minutes = setting.value_in(&wanted.tuning.config);
        if setting.keeps_less(&minutes, &setting.value_in(&live.tuning.config)) {
            lines.push(format!(
                "{} falls to {minutes}: groups that are idle for longer lose their offsets",
                setting.broker_key
            ));
        }
    }

    // Without the field, the default quotas belong to whoever sets them with Kafka's tools.
    if live.default_user_quotas.is_some() != wanted.default_user_quotas.is_some()
        && let Some(quotas) = live
            .default_user_quotas
            .as_ref()
            .or(wanted.default_user_quotas.as_ref())
        && *quotas != Quotas::default()
    {
        lines.push(
            "removing spec.defaultUserQuotas leaves its quotas in Kafka: to end them, set the field to {}".to_owned(),
        );
    }

    // Pods that mount the Secret couldn't start without it.
    let former_alias = &live.security.tls.ca_secret_alias;
    let alias = &wanted.security.tls.ca_secret_alias;
    if former_alias != alias
        && let Some(name) = former_alias.as_ref().or(alias.as_ref())
    {
        lines.push(format!(
            "removing spec.security.tls.caSecretAlias leaves Secret {name}, which then gets no new CA: delete it once no pod mounts it"
        ));
    }
    lines
}

fn larger_volumes(live: &NodePool, wanted: &NodePool) -> Vec<String> {
    let pairs = live.storage.volumes.iter().zip(&wanted.storage.volumes);
    let grown = pairs.filter(|(former, volume)| quantities::bytes(&former.size) < quantities::bytes(&volume.size));

    grown
        .map(|(former, volume)| {
            format!(
                "a volume of pool {} grows from {} to {}, and Kubernetes can't shrink a volume",
                wanted.name, former.size.0, volume.size.0
            )
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_api::Quantity;
    use productionkafka_decisions::test_support::resource::valid_resource;

    #[test]
    fn a_larger_volume_and_removed_quotas_are_named() {
        let mut live = valid_resource().spec;
        let mut wanted = live.clone();
        assert_eq!(between(&live, &wanted), [] as [String; 0]);

        wanted.node_pools[0].storage.volumes[0].size = Quantity("9Ti".into());
        live.default_user_quotas = serde_json::from_str(r#"{"producerByteRate": 1}"#).unwrap();
        let [volume, quotas] = between(&live, &wanted).try_into().unwrap();
        assert!(volume.contains("to 9Ti") && quotas.contains("leaves its quotas"));

        live.default_user_quotas = Some(Quotas::default());
        assert_eq!(between(&live, &wanted), [volume]);
    }

    #[test]
    fn only_a_shorter_retention_of_offsets_is_named() {
        let default = valid_resource().spec;
        let mut short = default.clone();
        short
            .tuning
            .config
            .insert("offsets.retention.minutes".into(), "60".into());

        assert_eq!(between(&default, &short).len(), 1);
        assert_eq!(between(&short, &default), [] as [String; 0]);
    }
}
