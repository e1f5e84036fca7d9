//! What the edit of a topic or a user changes, and what it takes away. Pure.

use crate::controller::dry_run::SettingChange;
use productionkafka_api::{DeletionPolicy, KafkaTopic, KafkaUser};
use productionkafka_decisions::model::Finding;
use productionkafka_decisions::model::settings::config_values::is_same;
use productionkafka_decisions::model::settings::retention::{self, RetentionSetting};
use productionkafka_decisions::planner::topics;
use productionkafka_decisions::planner::topics::config_edit::TopicSettings;
use productionkafka_decisions::planner::users::acl::bindings::{bindings, lines};
use productionkafka_decisions::planner::users::acl::partial;
use productionkafka_decisions::planner::users::credentials::credentials_input::rotation_request;
use productionkafka_decisions::planner::users::foreign_access::was_applied;
use productionkafka_kafka_client::topics::topic_config::CleanupPolicy;
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPermission};
use serde::{Serialize, Serializer};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

type Config = BTreeMap<String, String>;

const NOT_SET: &str = "(not set)";
const IMMUTABLE: [&str; 5] = [
    "cluster",
    "clusterNamespace",
    "topicName",
    "authentication.type",
    "authentication.principalName",
];

#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ResourceChange {
    /// Kind, namespace and name.
    pub resource: String,
    pub is_new: bool,
    /// Changes that can't be undone, or that take something away.
    pub destructive: Vec<String>,
    /// All others.
    pub changes: Vec<String>,
    /// Why the edit would be rejected.
    #[serde(serialize_with = "as_sentences")]
    pub findings: Vec<Finding>,
    /// The changes that wait until the resource is valid.
    pub waiting: Vec<String>,
    /// The changes that take effect even if the edit is rejected.
    #[serde(skip)]
    pub passing: BTreeSet<String>,
}

fn as_sentences<S: Serializer>(findings: &[Finding], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(findings.iter().map(ToString::to_string))
}

/// One value that differs.
struct Difference {
    field: String,
    old: Option<String>,
    new: Option<String>,
}

impl ResourceChange {
    pub fn is_empty(&self) -> bool {
        !self.is_new && self.destructive.is_empty() && self.changes.is_empty() && self.findings.is_empty()
    }

    /// Call this once all findings are known.
    pub fn hold_back_if_rejected(&mut self) {
        if self.findings.is_empty() {
            return;
        }
        for changes in [&mut self.destructive, &mut self.changes] {
            self.waiting
                .extend(changes.extract_if(.., |change| !self.passing.contains(change)));
        }
    }

    fn add(&mut self, difference: &Difference, harm: Option<&str>) {
        let text = difference.text_with(harm);
        match harm {
            Some(_) => self.destructive.push(text),
            None => self.changes.push(text),
        }
    }

    fn reject_immutable(&mut self, differences: &[Difference]) {
        for Difference { field, .. } in differences
            .iter()
            .filter(|difference| IMMUTABLE.contains(&difference.field.as_str()))
        {
            self.findings.push(Finding::error(
                format!("spec.{field}"),
                "can't be changed any more: create another resource",
            ));
        }
    }
}

impl Difference {
    fn between(old: &impl Serialize, new: &impl Serialize) -> Vec<Self> {
        let mut old = flattened(&json!(old), "");
        let mut new = flattened(&json!(new), "");
        let fields: BTreeSet<String> = old.keys().chain(new.keys()).cloned().collect();

        let all = fields.into_iter().map(|field| Self {
            old: old.remove(&field),
            new: new.remove(&field),
            field,
        });
        all.filter(|difference| difference.old != difference.new).collect()
    }

    fn text_with(&self, harm: Option<&str>) -> String {
        let old = self.old.as_deref().unwrap_or(NOT_SET);
        let new = self.new.as_deref().unwrap_or(NOT_SET);
        let harm = harm.map_or_default(|harm| format!(": {harm}"));
        format!("{} {old} → {new}{harm}", self.field)
    }

    fn lowers_quota(&self) -> bool {
        self.field.starts_with("quotas.") && self.old.is_some() && self.lowers_limit()
    }

    fn lowers_limit(&self) -> bool {
        let limit = |value: &Option<String>| value.as_deref().and_then(retention::limit).unwrap_or(u64::MAX);
        limit(&self.new) < limit(&self.old)
    }
}

fn flattened(value: &Value, path: &str) -> Config {
    let text = match value {
        Value::Object(fields) => {
            return fields
                .iter()
                .flat_map(|(name, field)| flattened(field, &format!("{path}.{name}")))
                .collect();
        }
        Value::String(text) => text.clone(),
        other => other.to_string(),
    };
    [(path.trim_start_matches('.').to_owned(), text)].into()
}

/// `brokers`: the settings of the cluster, from which topics get their defaults.
pub fn of_topic(live: &KafkaTopic, wanted: &KafkaTopic, brokers: &Config) -> ResourceChange {
    let status = live.status.clone().unwrap_or_default();
    let new = &wanted.spec;

    // Where the edit sets a value, what counts is the one that Kafka has.
    let mut old = live.spec.clone();
    old.partitions = new.partitions.and(status.partitions).or(old.partitions);
    old.replication_factor = new
        .replication_factor
        .and(status.replication_factor)
        .or(old.replication_factor);
    old.config.extend(
        status
            .other_config
            .into_iter()
            .filter(|(name, _)| new.config.contains_key(name)),
    );

    let differences = Difference::between(&old, new);
    let mut change = ResourceChange::default();
    let is_renamed = live.metadata.name != wanted.metadata.name;
    if is_renamed && old.deletion_policy == DeletionPolicy::Delete {
        change
            .destructive
            .push("its present resource has deletionPolicy: Delete; set Orphan there before you remove it".to_owned());
    }
    if topics::was_applied(live) && !is_renamed {
        change.reject_immutable(&differences);
    }
    if let Some((has, asked)) = status.partitions.zip(new.partitions)
        && asked < has
    {
        change.findings.push(Finding::error(
            "spec.partitions",
            format!("Kafka can't remove partitions: keep at least {has}"),
        ));
    }

    let edit = settings_edit(live, &new.config, brokers);
    change.findings.extend(edit.rejection);

    for difference in differences {
        let harm = match difference.field.as_str() {
            // The former numbers were never in force.
            "partitions" | "replicationFactor" if !topics::was_applied(live) => None,
            "partitions" if new.partitions > old.partitions => {
                Some("Kafka can't remove partitions, and keys go to other partitions than before")
            }
            "replicationFactor" if difference.lowers_limit() => Some("replicas are deleted"),
            "deletionPolicy" if new.deletion_policy == DeletionPolicy::Delete => {
                Some("deleting or replacing the resource deletes its records")
            }
            _ => harm_of_setting(&difference, brokers),
        };

        let key = difference.field.strip_prefix("config.");
        let keeps_more = harm.is_none() && key.is_some_and(|key| edit.keeping_more.contains(key));
        if keeps_more || difference.field == "deletionPolicy" {
            change.passing.insert(difference.text_with(harm));
        }
        change.add(&difference, harm);
    }
    change
}

struct SettingsEdit {
    rejection: Option<Finding>,
    /// The keys whose change deletes nothing.
    keeping_more: BTreeSet<String>,
}

fn settings_edit(live: &KafkaTopic, wanted: &Config, brokers: &Config) -> SettingsEdit {
    let status = live.status.clone().unwrap_or_default();
    let applied: BTreeSet<String> = status.applied_config.into_iter().collect();
    let mut current = live.spec.config.clone();
    current.retain(|name, _| applied.contains(name));
    current.extend(status.other_config);

    let settings = TopicSettings {
        wanted,
        current: &current,
        applied: &applied,
        inherited: Some(brokers),
    };
    let edits = settings.edits();
    let keeping_more = edits.iter().filter(|op| settings.keeps_more(op));

    let rejection = settings.rejection(&edits).map(|state| match state.finding() {
        Some(finding) => finding.clone(),
        None => Finding::error("spec.config", state.message()),
    });
    SettingsEdit {
        rejection,
        keeping_more: keeping_more.map(|op| op.name().to_owned()).collect(),
    }
}

/// What a setting of the cluster takes away from the topics that inherit it.
pub fn of_default(setting: &SettingChange) -> Option<String> {
    let SettingChange { key, old, new, .. } = setting;
    let of_topic = key.strip_prefix("log.").unwrap_or(key);
    let difference = Difference {
        field: format!("config.{of_topic}"),
        old: old.clone(),
        new: new.clone(),
    };

    let harm = harm_of_setting(&difference, &Config::new())?;
    Some(format!(
        "{key} {} → {}: in each topic without its own {of_topic}, {harm}",
        old.as_deref().unwrap_or(NOT_SET),
        new.as_deref().unwrap_or(NOT_SET)
    ))
}

fn harm_of_setting(difference: &Difference, brokers: &Config) -> Option<&'static str> {
    let key = difference.field.strip_prefix("config.")?;
    let in_force = |value: &Option<String>| {
        let inherited = || Some(RetentionSetting::of_topic_key(key)?.value_in(brokers));
        value.clone().or_else(inherited).unwrap_or_default()
    };
    let old = in_force(&difference.old);
    let new = in_force(&difference.new);

    let keeps_less = RetentionSetting::of_topic_key(key).is_some_and(|setting| setting.keeps_less(&new, &old));
    let gains_deletion = CleanupPolicy::new(&new).applies_retention() && !CleanupPolicy::new(&old).applies_retention();
    let is_true = |value: &Option<String>| value.as_ref().is_some_and(|value| is_same("true", value));

    Some(match key {
        "retention.ms" | "retention.bytes" if keeps_less => "older records are deleted",
        "cleanup.policy" if gains_deletion => "records beyond the retention are deleted",
        "cleanup.policy" if keeps_less => "only the newest record of each key stays",
        "remote.storage.enable" if is_true(&difference.old) && !is_true(&difference.new) => {
            "records in the bucket are deleted"
        }
        "unclean.leader.election.enable" if is_true(&difference.new) => "an election can lose acknowledged records",
        _ => return None,
    })
}

/// `live`: `None` for a new user.
pub fn of_user(live: Option<&KafkaUser>, wanted: &KafkaUser) -> ResourceChange {
    let mut change = ResourceChange {
        is_new: live.is_none(),
        ..ResourceChange::default()
    };

    let old = live.map_or_default(|live| bindings(&live.spec, ""));
    let new = bindings(&wanted.spec, "");
    let describe = |acl: &AclBinding| lines(&[acl.clone()].into(), 1).concat();
    for acl in old.symmetric_difference(&new) {
        let is_added = new.contains(acl);
        let text = format!("{} the ACL {}", if is_added { "gets" } else { "loses" }, describe(acl));

        let takes_access_away = is_added == (acl.permission == AclPermission::Deny);
        let is_covered = !is_added
            && new.contains(&AclBinding {
                operation: AclOperation::All,
                ..acl.clone()
            });
        if takes_access_away && (is_added || !partial::is_kept(acl, &new)) {
            change.passing.insert(text.clone());
        }
        if takes_access_away && !is_covered && live.is_some() {
            change.destructive.push(text);
        } else {
            change.changes.push(text);
        }
    }

    let Some(live) = live else { return change };
    let differences = Difference::between(&live.spec, &wanted.spec);
    if was_applied(live) && live.metadata.name == wanted.metadata.name {
        change.reject_immutable(&differences);
    }

    for difference in differences {
        let harm = match difference.field.as_str() {
            "acls" | "roles" => continue,
            "authentication.rotation.request" if rotation_request(wanted).is_some() => {
                Some("the present credentials stop working after the overlap")
            }
            field if field.starts_with("authentication.passwordFrom.") && difference.new.is_some() => {
                Some("if that is another password, the present one stops working")
            }
            _ if difference.lowers_quota() => Some("the quota is lower"),
            _ => None,
        };
        if difference.lowers_quota() {
            change.passing.insert(difference.text_with(harm));
        }
        change.add(&difference, harm);
    }
    change
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::manifests::yaml::typed;

    fn topic(spec: &str) -> KafkaTopic {
        let status = "{topicId: a, partitions: 6, replicationFactor: 3, otherConfig: {retention.bytes: '50'}}";
        typed(&format!(
            "{{metadata: {{}}, spec: {{cluster: a, {spec}}}, status: {status}}}"
        ))
        .unwrap()
    }

    #[test]
    fn an_edit_of_a_topic_is_destructive_by_the_values_that_kafka_has() {
        let brokers = Config::from([("log.retention.hours".into(), "1".into())]);

        for (old, new, is_destructive) in [
            ("partitions: 6", "partitions: 60", true),
            ("partitions: 20", "partitions: 6", false),
            ("", "partitions: 6", false),
            ("", "replicationFactor: 2", true),
            ("replicationFactor: 3", "", false),
            ("config: {retention.ms: -1}", "", true),
            ("config: {retention.ms: 1000}", "", false),
            ("", "config: {retention.ms: 3599999}", true),
            ("", "config: {retention.ms: 3600001}", false),
            ("", "config: {retention.bytes: 49}", true),
            ("", "config: {retention.bytes: 51}", false),
            ("config: {cleanup.policy: compact}", "", true),
            ("", "deletionPolicy: Delete", true),
        ] {
            let change = of_topic(&topic(old), &topic(new), &brokers);

            assert_eq!(!change.destructive.is_empty(), is_destructive, "{old} → {new}");
            assert_eq!(change.findings, []);
        }

        for rejected in ["partitions: 5", "topicName: b"] {
            assert_eq!(of_topic(&topic(""), &topic(rejected), &brokers).findings.len(), 1);
        }
    }

    #[test]
    fn fewer_replicas_take_nothing_from_a_topic_that_was_never_created() {
        let mut live = topic("replicationFactor: 5");
        live.status = None;

        let change = of_topic(&live, &topic("replicationFactor: 3"), &Config::new());

        assert!(change.destructive.is_empty(), "{change:?}");
        assert_eq!(change.changes, ["replicationFactor 5 → 3"]);
    }

    #[test]
    fn an_edit_of_a_tiered_topic_is_rejected_as_the_operator_does() {
        let tiered = "remote.storage.enable: true, retention.ms: -1";
        let stopped = format!("{tiered}, remote.log.copy.disable: true");
        let mut live = topic(&format!("config: {{{tiered}}}"));
        live.status.as_mut().unwrap().applied_config = live.spec.config.keys().cloned().collect();

        for (config, expected) in [
            ("remote.storage.enable: true", "would delete older records"),
            ("retention.ms: -1", "deletes all records"),
            (
                &format!("{stopped}, local.retention.ms: 1"),
                "remove local.retention.ms",
            ),
            (&stopped, ""),
        ] {
            let mut change = of_topic(&live, &topic(&format!("config: {{{config}}}")), &Config::new());
            change.hold_back_if_rejected();

            let findings: String = change.findings.iter().map(ToString::to_string).collect();
            assert!(findings.contains(expected), "{config}: {change:?}");
            assert_eq!(change.findings.is_empty(), expected.is_empty(), "{config}");
            assert!(change.destructive.is_empty(), "{config}");
        }
    }

    #[test]
    fn of_a_rejected_edit_only_a_longer_retention_takes_effect() {
        let wanted = topic("partitions: 1, config: {retention.ms: -1, retention.bytes: 5}");

        let mut change = of_topic(&topic(""), &wanted, &Config::new());
        change.hold_back_if_rejected();

        assert_eq!(change.changes, ["config.retention.ms (not set) → -1"]);
        assert_eq!(change.destructive, [""; 0]);
        assert!(change.waiting.concat().contains("config.retention.bytes"), "{change:?}");
    }

    #[test]
    fn a_deletion_policy_and_a_lower_quota_take_effect_beside_a_mistake() {
        let user = |quotas: &str| -> KafkaUser {
            let spec = format!("{{cluster: a, authentication: {{type: Mtls}}, quotas: {{{quotas}}}}}");
            typed(&format!("{{metadata: {{}}, spec: {spec}}}")).unwrap()
        };
        let live = user("requestPercentage: 50, controllerMutationRate: 5");

        for mut change in [
            of_topic(
                &topic(""),
                &topic("deletionPolicy: Delete, partitions: 7"),
                &Config::new(),
            ),
            of_user(Some(&live), &user("requestPercentage: 40, controllerMutationRate: 6")),
        ] {
            change.findings.push(Finding::error("spec", "is wrong"));
            change.hold_back_if_rejected();

            assert_eq!((change.destructive.len(), change.waiting.len()), (1, 1), "{change:?}");
        }
    }

    #[test]
    fn a_removed_acl_is_destructive_and_a_new_one_is_not() {
        let user = |operation: &str| -> KafkaUser {
            let acl = format!("{{resource: {{type: Topic, name: a}}, operations: [{operation}]}}");
            typed(&format!(
                "{{metadata: {{}}, spec: {{cluster: a, authentication: {{type: Mtls}}, acls: [{acl}]}}}}"
            ))
            .unwrap()
        };

        let change = of_user(Some(&user("Write")), &user("Read"));

        assert_eq!(change.destructive, ["loses the ACL Allow Write Topic a from *"]);
        assert_eq!(change.changes, ["gets the ACL Allow Read Topic a from *"]);
        assert!(of_user(Some(&user("Read")), &user("Read")).is_empty());
        assert_eq!(
            of_user(Some(&user("Read")), &user("All")).destructive,
            [] as [String; 0]
        );
    }

    #[test]
    fn another_source_of_the_password_is_destructive() {
        let user = |source: &str| -> KafkaUser {
            typed(&format!(
                "{{metadata: {{}}, spec: {{cluster: a, authentication: {{type: ScramSha512, {source}}}}}}}"
            ))
            .unwrap()
        };
        let generated = user("");
        let provided = user("passwordFrom: {secretName: a}");

        assert_ne!(of_user(Some(&generated), &provided).destructive, [] as [String; 0]);
    }

    #[test]
    fn a_default_of_the_cluster_is_as_destructive_as_the_setting_of_a_topic() {
        for (key, new, is_destructive) in [
            ("log.retention.ms", "60000", true),
            ("log.retention.ms", "-1", false),
            ("log.retention.bytes", "1000", true),
            ("log.cleanup.policy", "compact", true),
            ("message.max.bytes", "2000000", false),
        ] {
            let setting = SettingChange {
                key: key.into(),
                old: None,
                new: Some(new.into()),
                why: None,
            };

            assert_eq!(of_default(&setting).is_some(), is_destructive, "{key}: {new}");
        }
    }
}
