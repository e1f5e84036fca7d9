//! What takes effect of a rejected edit: only what keeps more records, grants less, or stops something. Any other field may
//! depend on the invalid one, so that half of the edit would do what neither spec does.

use crate::model::settings::retention::{RETENTION_SETTINGS, RetentionSetting};
use crate::model::text::changed_fields;
use crate::model::validate::maintenance;
use crate::model::{Cluster, Findings, MaintenancePolicy, ValidationFacts};
use productionkafka_api::{ProductionKafkaSpec, Reclaim};

const MAINTENANCE: &str = "spec.maintenance";
const TEAMS: &str = "spec.teams";
const SUPER_USERS: &str = "spec.security.authorization.superUsers";

#[derive(Clone, Copy)]
pub struct RejectedEdit<'a> {
    pub valid: &'a ProductionKafkaSpec,
    pub edited: &'a ProductionKafkaSpec,
    /// What is wrong with `edited`.
    pub findings: &'a Findings,
}

impl<'a> RejectedEdit<'a> {
    /// `cluster` is that of the valid spec.
    pub fn pass_safe_changes(self, cluster: &mut Cluster) {
        let edited = self.edited;
        cluster.maintenance = self.maintenance(&cluster.maintenance);

        for setting in &RETENTION_SETTINGS {
            if let Some(value) = self.longer_retention(setting) {
                cluster.config.insert(setting.broker_key.to_owned(), value);
            }
        }

        for pool in &mut cluster.pools {
            if self.retaining_pools().any(|name| *name == pool.name) {
                pool.reclaim = Reclaim::Retain;
            }
        }

        // In a list with a mistake, a misspelt entry would look like a removed one.
        if self.is_valid(TEAMS) {
            let is_listed = |namespace: &String| edited.teams.iter().any(|team| team.namespace == *namespace);
            cluster.teams.retain(|team| is_listed(&team.namespace));
        }
        if self.is_valid(SUPER_USERS) {
            let listed = &edited.security.authorization.super_users;
            cluster.security.super_users.retain(|user| listed.contains(user));
        }
    }

    /// The paths of the changes that don't take effect.
    pub fn waiting_fields(self) -> Vec<String> {
        let valid = self.valid;
        let edited = self.edited;

        let mut passed = vec![format!("{MAINTENANCE}.paused"), format!("{MAINTENANCE}.hibernated")];
        if self.is_valid(MAINTENANCE) {
            passed.push(MAINTENANCE.to_owned());
        }
        if self.is_valid(TEAMS) && edited.teams.iter().all(|team| valid.teams.contains(team)) {
            passed.push(TEAMS.to_owned());
        }
        let mut super_users = edited.security.authorization.super_users.iter();
        if super_users.all(|user| valid.security.authorization.super_users.contains(user)) {
            passed.push(SUPER_USERS.to_owned());
        }
        for setting in &RETENTION_SETTINGS {
            if self.longer_retention(setting).is_some() {
                passed.extend(setting.broker_keys().map(|key| format!("spec.tuning.config.{key}")));
            }
        }

        passed.extend(
            self.retaining_pools()
                .map(|name| format!("spec.nodePools[{name}].storage.reclaim")),
        );

        let mut changed = changed_fields::paths_between_specs(valid, edited);
        changed.retain(|path| !passed.iter().any(|start| path.starts_with(start)));
        changed
    }

    /// The pools whose PVCs are to stay.
    fn retaining_pools(self) -> impl Iterator<Item = &'a String> {
        let pools = self.edited.node_pools.iter();
        let retaining = pools.filter(|pool| pool.storage.reclaim == Reclaim::Retain);
        retaining.map(|pool| &pool.name)
    }

    fn is_valid(self, path: &str) -> bool {
        !self.findings.0.iter().any(|finding| finding.path.starts_with(path))
    }

    /// The person on call must be able to pause, hibernate and stop nodes, and to undo that, whatever else is invalid.
    fn maintenance(self, valid: &MaintenancePolicy) -> MaintenancePolicy {
        let written = maintenance::check(self.edited, &ValidationFacts::default(), &mut Findings::default());
        if self.is_valid(MAINTENANCE) {
            return MaintenancePolicy {
                max_unavailable: valid.max_unavailable,
                ..written
            };
        }

        // A mistake in another entry must not start a node that was stopped.
        let mut out_of_service = written.out_of_service;
        out_of_service.retain(|id, _| self.is_valid(&format!("{MAINTENANCE}.outOfService[{id}]")));
        MaintenancePolicy {
            paused: written.paused,
            hibernated: written.hibernated,
            out_of_service: valid.out_of_service.clone().into_iter().chain(out_of_service).collect(),
            ..valid.clone()
        }
    }

    /// The written value, if it deletes nothing that the valid one keeps. Only the settings that topics inherit need no restart.
    fn longer_retention(self, setting: &RetentionSetting) -> Option<String> {
        setting.topic_key?;
        let written = setting.written_in(&self.edited.tuning.config)?;

        let mut keys = setting.broker_keys();
        let is_valid = keys.all(|key| self.is_valid(&format!("spec.tuning.config[{key}]")));
        let keeps_less = setting.keeps_less(&written, &setting.value_in(&self.valid.tuning.config));
        (is_valid && !keeps_less).then_some(written)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::validate;
    use crate::test_support::resource::{facts, valid_resource};
    use productionkafka_api::ProductionKafka;
    use serde_json::{Value, json};

    fn resource(fields: &Value) -> ProductionKafka {
        let mut resource = json!(valid_resource());
        for (name, field) in fields.as_object().unwrap() {
            resource["spec"][name] = field.clone();
        }
        productionkafka_api::json::typed(&resource).unwrap()
    }

    /// The cluster that runs while the edit is rejected, and the fields that wait.
    fn outcome(valid: &Value, edited: &Value) -> (Cluster, String) {
        let valid = resource(valid);
        let edited = resource(edited);
        let facts = facts();
        let edit = RejectedEdit {
            valid: &valid.spec,
            edited: &edited.spec,
            findings: &validate(&edited, &facts).unwrap_err(),
        };

        let mut cluster = validate(&valid, &facts).unwrap();
        edit.pass_safe_changes(&mut cluster);
        (
            cluster,
            edit.waiting_fields().join(" ").replace("spec.tuning.config.", ""),
        )
    }

    fn settings(text: &str) -> Value {
        let pairs = text.split_whitespace().map(|pair| pair.split_once('=').unwrap());
        json!({"tuning": {"config": pairs.collect::<std::collections::BTreeMap<_, _>>()}})
    }

    #[test]
    fn only_a_setting_that_keeps_more_passes() {
        for (valid, edited, key, in_force, waiting) in [
            ("", "typo=1 log.retention.ms=-1", "log.retention.ms", Some("-1"), "typo"),
            (
                "",
                "typo=1 log.retention.hours=200",
                "log.retention.ms",
                Some("720000000"),
                "typo",
            ),
            (
                "",
                "typo=1 log.retention.ms=1",
                "log.retention.ms",
                None,
                "log.retention.ms typo",
            ),
            ("", "log.retention.ms=7d", "log.retention.ms", None, "log.retention.ms"),
            (
                "",
                "typo=1 num.partitions=7",
                "num.partitions",
                None,
                "num.partitions typo",
            ),
            (
                "",
                "typo=1 offsets.retention.minutes=99999",
                "offsets.retention.minutes",
                None,
                "offsets.retention.minutes typo",
            ),
            (
                "log.cleanup.policy=compact",
                "log.cleanup.policy=compact,delete log.retention.ms=365d",
                "log.cleanup.policy",
                Some("compact"),
                "log.cleanup.policy log.retention.ms",
            ),
        ] {
            let (cluster, fields) = outcome(&settings(valid), &settings(edited));

            assert_eq!(cluster.config.get(key).map(String::as_str), in_force, "{edited}");
            assert_eq!(fields, waiting);
        }
    }

    #[test]
    fn a_pause_and_a_stop_pass_beside_any_mistake() {
        let invalid_soak = json!({"maintenance": {"paused": true, "hibernated": true, "canarySoak": "soon"}});
        let (cluster, waiting) = outcome(&json!({}), &invalid_soak);
        assert!(cluster.maintenance.paused && cluster.maintenance.hibernated);
        assert_eq!(waiting, "spec.maintenance.canarySoak");

        let stopped = json!({"maintenance": {"outOfService": {"100": "Stopped"}}});
        let misspelt = json!({"maintenance": {"outOfService": {"1OO": "Stopped", "101": "Demoted"}}});
        let (cluster, _) = outcome(&stopped, &misspelt);
        assert_eq!(
            Vec::from_iter(cluster.maintenance.out_of_service.into_keys()),
            [100, 101]
        );

        let (cluster, waiting) = outcome(&stopped, &settings("typo=1"));
        assert!(cluster.maintenance.out_of_service.is_empty());
        assert_eq!(waiting, "typo");
    }

    #[test]
    fn access_is_taken_away_but_not_given() {
        let with_access = |teams: &[&str], users: &[&str], config: &str| {
            let team = |name: &&str| json!({"namespace": name, "topicPrefixes": [format!("{name}.")]});
            let mut fields = settings(config);
            fields["teams"] = teams.iter().map(team).collect();
            fields["security"] = json!({"authorization": {"superUsers": users}});
            fields
        };
        let valid = with_access(&["bank", "shop"], &["User:anna", "User:ben"], "");

        let (cluster, waiting) = outcome(&valid, &with_access(&["shop"], &["User:ben"], "typo=1"));
        assert_eq!(cluster.teams.len(), 1);
        assert_eq!(cluster.security.super_users, ["User:ben"]);
        assert_eq!(waiting, "typo");

        let (cluster, waiting) = outcome(&valid, &with_access(&["post"], &["User:eve"], "typo=1"));
        assert!(cluster.teams.is_empty() && cluster.security.super_users.is_empty());
        assert_eq!(waiting, format!("{SUPER_USERS} {TEAMS} typo"));

        let (cluster, _) = outcome(&valid, &with_access(&["bank", "kafka"], &["ben"], ""));
        assert_eq!((cluster.teams.len(), cluster.security.super_users.len()), (2, 2));
    }
}
