//! Decides what a topic needs next: to be created, more partitions, other settings, or nothing. Also decides which
//! state is reported. Pure.

pub mod applied;
pub mod changelog;
pub mod config_edit;
pub mod internal_topics;
pub mod probe_topic;
pub mod spare_replica;
pub mod topic_config;
pub mod topic_tiering;

use super::ready_state::{self, ReadyState};
use super::reasons::TopicReason;
use crate::model::settings::request_limit;
use crate::model::{Cluster, Finding};
use crate::stored::users_and_topics::has_topic_without_id;
use config_edit::TopicSettings;
use kube::ResourceExt;
use productionkafka_api::settings::LONGEST_VALUE;
use productionkafka_api::{DeletionPolicy, KafkaTopic, TeamResource};
use productionkafka_kafka_client::TopicId;
use productionkafka_kafka_client::configs::ConfigOp;
use productionkafka_kafka_client::topics::internal_topics::is_internal;
use productionkafka_kafka_client::views::{NewPartitions, NewTopic};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

/// The resource that manages each topic, by the topic's name in Kafka.
pub type Owners = HashMap<String, Arc<KafkaTopic>>;

/// Keeps a resource until its topic is deleted. Only resources whose topic is deleted with them have it.
pub const FINALIZER: &str = "productionkafka.dev/topic";

const LONGEST_KEY: usize = 255;

/// The next step for a topic.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    Create(NewTopic),
    Change(TopicChange),
    /// Makes a topic keep more, although the resource doesn't fit it. The resource doesn't record that, so that its name
    /// can still be corrected.
    KeepMore(TopicChange),
    /// Nothing to do: everything that the resource asks for is in place, except replicas that are still being moved.
    InPlace(ReadyState),
    /// Nothing to do at the moment; the state to report.
    Report(ReadyState),
}

/// What is changed in an existing topic.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TopicChange {
    pub partitions: Option<NewPartitions>,
    /// Kafka accepts all of them or none.
    pub settings: Vec<ConfigOp>,
    /// Those of `settings` that keep more records. Only they are sent again if Kafka rejects the whole.
    pub keeping_more: Vec<ConfigOp>,
}

impl TopicChange {
    const fn of_settings(settings: Vec<ConfigOp>, keeping_more: Vec<ConfigOp>) -> Self {
        Self {
            partitions: None,
            settings,
            keeping_more,
        }
    }
}

/// The topic's name in Kafka.
pub fn name_of(topic: &KafkaTopic) -> String {
    topic.spec.topic_name.clone().unwrap_or_else(|| topic.name_any())
}

pub fn has_finalizer(topic: &KafkaTopic) -> bool {
    topic.finalizers().iter().any(|name| name == FINALIZER)
}

/// Whether the status records that the resource has a topic.
pub fn was_applied(topic: &KafkaTopic) -> bool {
    let status = topic.status.as_ref();
    status.is_some_and(|status| status.topic_id.is_some() || has_topic_without_id(status))
}

pub fn is_deleted(topic: &KafkaTopic) -> bool {
    topic.metadata.deletion_timestamp.is_some()
}

/// Whether the topic in Kafka is deleted with the resource.
pub fn is_deleted_with_resource(topic: &KafkaTopic) -> bool {
    topic.spec.deletion_policy == DeletionPolicy::Delete
}

pub fn factor(topic: &KafkaTopic, cluster: &Cluster) -> i32 {
    topic.spec.replication_factor.unwrap_or(cluster.replication_factor)
}

/// The oldest resource that asks for a topic manages it. Resources that are being deleted don't count.
pub fn owners(topics: &[Arc<KafkaTopic>]) -> Owners {
    let mut owners = Owners::new();
    let creation_order = |topic: &KafkaTopic| (topic.creation_timestamp(), topic.full_name());

    for topic in topics.iter().filter(|topic| !is_deleted(topic)) {
        let owner = owners.entry(name_of(topic)).or_insert_with(|| Arc::clone(topic));
        if creation_order(topic) < creation_order(owner) {
            *owner = Arc::clone(topic);
        }
    }

    owners
}

/// Why the resource can't be applied as a whole, whatever Kafka has.
pub fn rejection(topic: &KafkaTopic, cluster: &Cluster, owners: &Owners) -> Option<ReadyState> {
    ownership_rejection(topic, owners).or_else(|| creation_rejection(topic, cluster))
}

/// Why the resource's fields give no new topic.
pub fn creation_rejection(topic: &KafkaTopic, cluster: &Cluster) -> Option<ReadyState> {
    field_rejection(topic, cluster).or_else(|| spare_replica::team_rejection(topic, cluster, None))
}

/// Why none of the resource's fields can be applied.
pub fn ownership_rejection(topic: &KafkaTopic, owners: &Owners) -> Option<ReadyState> {
    let name = name_of(topic);

    if let Some(state) = internal_name(&name) {
        return Some(state);
    }

    let other = owners.get(&name).filter(|owner| owner.full_name() != topic.full_name());
    if let Some(other) = other {
        let message = format!(
            "KafkaTopic {0} manages topic {name}; this resource takes the topic over, with its records, once \
             KafkaTopic {0} is deleted",
            other.full_name()
        );
        return Some(ReadyState::refused(TopicReason::NameTaken, &message));
    }

    ready_state::of_stub(topic)
}

fn field_rejection(topic: &KafkaTopic, cluster: &Cluster) -> Option<ReadyState> {
    too_few_brokers(topic, cluster).or_else(|| long_setting(topic))
}

pub fn too_few_brokers(topic: &KafkaTopic, cluster: &Cluster) -> Option<ReadyState> {
    let wanted = factor(topic, cluster);
    if wanted > cluster.brokers() {
        let message = format!(
            "{wanted} replicas need as many brokers, there are {}: lower it, or add brokers",
            cluster.brokers()
        );
        let finding = Finding::error("spec.replicationFactor", message);
        return Some(ReadyState::invalid(TopicReason::TooFewBrokers, &finding));
    }

    None
}

/// The part of [`rejection`] that needs neither the cluster nor other topics.
pub fn own_rejection(topic: &KafkaTopic) -> Option<ReadyState> {
    internal_name(&name_of(topic)).or_else(|| long_setting(topic))
}

fn internal_name(name: &str) -> Option<ReadyState> {
    if is_internal(name) {
        let message = format!("{name} is a topic of Kafka itself: choose another name");
        let finding = Finding::error("spec.topicName", message);
        return Some(ReadyState::invalid(TopicReason::InternalTopic, &finding));
    }
    None
}

fn is_long(key: &str, value: &str) -> bool {
    key.len() > LONGEST_KEY || value.chars().count() > LONGEST_VALUE
}

fn long_setting(topic: &KafkaTopic) -> Option<ReadyState> {
    if let Some((key, _)) = topic.spec.config.iter().find(|(key, value)| is_long(key, value)) {
        let message =
            format!("the name of a setting can have at most {LONGEST_KEY} characters, and its value {LONGEST_VALUE}");
        let finding = Finding::error(format!("spec.config[{key:.60}]"), message);
        return Some(ReadyState::invalid(TopicReason::Invalid, &finding));
    }
    None
}

/// Warns if `min.insync.replicas` is higher than the number of replicas. Kafka then uses the smaller number
/// (`Partition.effectiveMinIsr`).
fn high_minimum(found: &ExistingTopic, config: &BTreeMap<String, String>) -> Option<String> {
    let minimum = config.get("min.insync.replicas")?.trim().parse::<i32>().ok()?;
    let (replicas, _) = found.replicas;

    (minimum > replicas).then(|| {
        format!(
            "; warning: min.insync.replicas is {minimum}, but a partition has {replicas} replicas: Kafka acknowledges \
             writes with acks=all once all {replicas} have them, and rejects them while one is out of sync"
        )
    })
}

/// `None` if the setting isn't a number.
pub fn segment_bytes(config: &BTreeMap<String, String>, cluster: &Cluster) -> Option<u64> {
    const KAFKAS_SEGMENT_BYTES: u64 = 1 << 30;

    let segment = config.get("segment.bytes").or(cluster.config.get("log.segment.bytes"));
    segment.map_or(Some(KAFKAS_SEGMENT_BYTES), |bytes| bytes.trim().parse().ok())
}

/// Kafka deletes only whole segments, and never the one that it writes to.
fn retention_below_segment(config: &BTreeMap<String, String>, cluster: &Cluster) -> Option<String> {
    let retention: u64 = config.get("retention.bytes")?.trim().parse().ok()?;
    let segment = segment_bytes(config, cluster)?;

    (retention < segment).then(|| {
        format!(
            "; warning: retention.bytes is {retention}, but each partition can grow by a segment of {segment} bytes \
             before Kafka deletes anything: lower segment.bytes"
        )
    })
}

fn batches_above_request_limit(config: &BTreeMap<String, String>, cluster: &Cluster) -> Option<String> {
    let allowed: u64 = config.get("max.message.bytes")?.trim().parse().ok()?;
    let limit = request_limit::of_cluster(cluster)?;

    (allowed > limit).then(|| {
        format!(
            "; warning: max.message.bytes is {allowed}, but brokers close a connection whose request has more than \
             {limit} bytes: raise their heap, or {} in the ProductionKafka",
            request_limit::KEY
        )
    })
}

fn unclean_elections(config: &BTreeMap<String, String>) -> Option<String> {
    let value = config.get("unclean.leader.election.enable")?;
    let warning = "; warning: with unclean.leader.election.enable, a replica that is out of sync can become the leader, \
        and acknowledged records are then lost";
    value.trim().eq_ignore_ascii_case("true").then(|| warning.to_owned())
}

/// From the spec instead of Kafka's own default, which changes only when the controllers have restarted.
pub fn default_partitions(cluster: &Cluster) -> i32 {
    let given = cluster.config.get("num.partitions");
    given.and_then(|text| text.trim().parse().ok()).unwrap_or(1)
}

/// The next step for a topic that its resource may manage. `applied`: the keys that the resource has set.
/// `missing_storage`: why the topic can't become tiered yet.
pub fn next_step(
    topic: &KafkaTopic,
    cluster: &Cluster,
    found: Option<&ExistingTopic>,
    applied: &BTreeSet<String>,
    missing_storage: Option<ReadyState>,
) -> Step {
    let no_spare_replica = spare_replica::team_rejection(topic, cluster, found.map(|found| found.replicas.0));
    let Some(found) = found else {
        return match field_rejection(topic, cluster).or(no_spare_replica).or(missing_storage) {
            Some(rejection) => Step::Report(rejection),
            None => Step::Create(new_topic(topic, cluster)),
        };
    };

    let rejection = field_rejection(topic, cluster).or_else(|| fewer_partitions(topic, found));
    let Some(config) = &found.config else {
        let unknown = || ReadyState::waiting(TopicReason::NotObserved, "Kafka doesn't describe the topic yet");
        return Step::Report(rejection.unwrap_or_else(unknown));
    };

    let settings = TopicSettings {
        wanted: &topic.spec.config,
        current: config,
        applied,
        inherited: found.inherited.as_ref(),
    };
    let edits = settings.edits();
    let keeping_more: Vec<ConfigOp> = edits.iter().filter(|op| settings.keeps_more(op)).cloned().collect();
    let rejection = rejection.or(no_spare_replica).or(missing_storage);

    // Any other change may depend on the rejected field.
    if let Some(rejection) = rejection.or_else(|| settings.rejection(&edits)) {
        if keeping_more.is_empty() {
            return Step::Report(rejection);
        }
        let change = TopicChange::of_settings(keeping_more.clone(), keeping_more);
        return if was_applied(topic) {
            Step::Change(change)
        } else {
            Step::KeepMore(change)
        };
    }

    if !edits.is_empty() {
        return Step::Change(TopicChange::of_settings(edits, keeping_more));
    }
    // Partitions can't be taken back, so they come once Kafka has accepted the settings.
    match more_partitions(topic, found) {
        None => Step::InPlace(state_in_place(topic, cluster, found, config)),
        partitions => Step::Change(TopicChange {
            partitions,
            ..TopicChange::default()
        }),
    }
}

/// The fields of a rejected resource that differ from the topic.
pub fn waiting_fields(topic: &KafkaTopic, found: &ExistingTopic, applied: &BTreeSet<String>) -> Vec<String> {
    let edits = found
        .config
        .iter()
        .flat_map(|current| topic_config::topic_edits(&topic.spec.config, current, applied));

    let mut fields: Vec<String> = edits.map(|op| format!("spec.config.{}", op.name())).collect();
    fields.extend(more_partitions(topic, found).map(|_| "spec.partitions".to_owned()));
    fields.extend(other_factor(topic, found).map(|_| "spec.replicationFactor".to_owned()));
    fields
}

fn new_topic(topic: &KafkaTopic, cluster: &Cluster) -> NewTopic {
    NewTopic {
        name: name_of(topic),
        partitions: Some(topic.spec.partitions.unwrap_or_else(|| default_partitions(cluster))),
        replication_factor: i16::try_from(factor(topic, cluster)).ok(),
        config: changelog::initial_config(&name_of(topic), &topic.spec.config),
    }
}

fn more_partitions(topic: &KafkaTopic, found: &ExistingTopic) -> Option<NewPartitions> {
    let count = topic.spec.partitions.filter(|count| *count > found.partitions)?;
    Some(NewPartitions {
        topic: name_of(topic),
        count,
    })
}

/// The state of a topic that needs no request. `config`: its own settings.
fn state_in_place(
    topic: &KafkaTopic,
    cluster: &Cluster,
    found: &ExistingTopic,
    config: &BTreeMap<String, String>,
) -> ReadyState {
    if let Some(wanted) = other_factor(topic, found) {
        let (least, most) = found.replicas;
        let is = if least == most {
            least.to_string()
        } else {
            format!("{least} to {most}")
        };
        let message = format!(
            "the replication factor goes from {is} to {wanted}: see status.rebalance of ProductionKafka {}",
            topic.spec.cluster
        );
        return ReadyState::waiting(TopicReason::Reassigning, &message);
    }

    let kept = if topic_config::others(&topic.spec.config, config).next().is_some() {
        "; it keeps settings that spec.config doesn't list, see status.otherConfig"
    } else {
        ""
    };
    let warnings = [
        high_minimum(found, config),
        spare_replica::warning(topic, cluster).map(|warning| format!("; warning: {warning}")),
        retention_below_segment(config, cluster),
        batches_above_request_limit(config, cluster),
        unclean_elections(config),
        changelog::warning(&name_of(topic), config).map(|warning| format!("; warning: {warning}")),
        topic_tiering::warning(config, cluster),
    ];
    let warning: String = warnings.into_iter().flatten().collect();

    ReadyState::ready(&format!("topic {} is as specified{kept}{warning}", name_of(topic)))
}

/// Rejects a resource that asks for fewer partitions than the topic has.
pub fn fewer_partitions(topic: &KafkaTopic, found: &ExistingTopic) -> Option<ReadyState> {
    let wanted = topic.spec.partitions?;
    let count = found.partitions;
    if wanted >= count {
        return None;
    }

    let message = format!(
        "spec.partitions is {wanted}, but topic {} has {count} partitions and Kafka can't remove any: set it to \
         {count} or more, or remove the field",
        name_of(topic)
    );
    Some(ReadyState::refused(TopicReason::FewerPartitions, &message))
}

/// The replication factor in the spec, if the topic has a different one. Without one in the spec, the topic keeps the
/// factor with which it was created.
pub fn other_factor(topic: &KafkaTopic, found: &ExistingTopic) -> Option<i32> {
    let wanted = topic.spec.replication_factor?;
    (found.replicas != (wanted, wanted)).then_some(wanted)
}

/// A topic that exists in Kafka.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExistingTopic {
    pub id: TopicId,
    pub partitions: i32,
    /// Least and greatest number of replicas of its partitions.
    pub replicas: (i32, i32),
    pub under_replicated: i32,
    /// Settings of the topic itself, without defaults; `None` if they aren't known yet.
    pub config: Option<BTreeMap<String, String>>,
    /// The brokers' settings for retention, if they were read in this reconciliation.
    pub inherited: Option<BTreeMap<String, String>>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::resource::valid_cluster;
    use crate::test_support::yaml;

    fn topic(spec: &str) -> KafkaTopic {
        let text = format!(
            "{{apiVersion: productionkafka.dev/v1alpha1, kind: KafkaTopic, metadata: {{name: t, namespace: n}}, \
             spec: {{cluster: orders, {spec}}}}}"
        );
        yaml::from_str(&text).unwrap()
    }

    fn found(partitions: i32, replicas: (i32, i32), config: Option<&[(&str, &str)]>) -> ExistingTopic {
        let config = config.map(|all| {
            all.iter()
                .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
                .collect::<BTreeMap<_, _>>()
        });
        ExistingTopic {
            partitions,
            replicas,
            config,
            ..ExistingTopic::default()
        }
    }

    #[test]
    fn each_step_follows_from_what_kafka_has() {
        let cluster = valid_cluster();
        let applied = BTreeSet::from(["b".to_owned()]);
        let step_for = |spec: &str, found: Option<ExistingTopic>| {
            next_step(&topic(spec), &cluster, found.as_ref(), &applied, None)
        };
        let describe = |step: Step| match step {
            Step::Report(ready_state) | Step::InPlace(ready_state) => format!("{ready_state:?}"),
            other => format!("{other:?}"),
        };

        let Step::Create(new) = step_for("partitions: 3, config: {a: '1'}", None) else {
            panic!()
        };
        assert_eq!(
            (new.partitions, new.replication_factor, new.config.len()),
            (Some(3), Some(3), 1)
        );

        let Step::Change(more) = step_for("partitions: 3", Some(found(2, (3, 3), Some(&[])))) else {
            panic!()
        };
        assert_eq!(more.partitions.unwrap().count, 3);

        assert!(describe(step_for("partitions: 1", Some(found(2, (3, 3), Some(&[]))))).contains("FewerPartitions"));
        assert!(describe(step_for("partitions: 2", Some(found(2, (3, 3), None)))).contains("NotObserved"));

        let Step::Change(change) = step_for(
            "partitions: 2, config: {a: '1'}",
            Some(found(2, (3, 3), Some(&[("b", "2"), ("by-hand", "3")]))),
        ) else {
            panic!()
        };
        let set = ConfigOp::Set {
            name: "a".into(),
            value: "1".into(),
        };
        assert_eq!(change.settings, [set, ConfigOp::Delete { name: "b".into() }]);

        for replicas in [(2, 2), (2, 3), (4, 4)] {
            let step = step_for(
                "partitions: 2, replicationFactor: 3",
                Some(found(2, replicas, Some(&[]))),
            );
            assert!(describe(step).contains("Reassigning"), "{replicas:?}");
        }

        let high = ("min.insync.replicas", "3");
        for (replicas, warns) in [((2, 2), true), ((3, 3), false)] {
            let reported = describe(step_for(
                "partitions: 2, config: {min.insync.replicas: '3'}",
                Some(found(2, replicas, Some(&[high]))),
            ));
            assert!(reported.contains("Ready"), "Kafka takes it: {reported}");
            assert_eq!(reported.contains("min.insync.replicas is 3"), warns, "{reported}");
        }

        let as_made = step_for("partitions: 2", Some(found(2, (1, 1), Some(&[]))));
        assert!(
            describe(as_made).contains("as specified"),
            "a factor that isn't named is left as it is"
        );
    }

    #[test]
    fn a_size_limit_below_one_segment_gets_a_warning() {
        let mut cluster = valid_cluster();
        let warns = |cluster: &Cluster, settings: &[(&str, &str)]| {
            let config = settings.iter().map(|(key, value)| ((*key).into(), (*value).into()));
            retention_below_segment(&config.collect(), cluster).is_some()
        };
        let small = ("retention.bytes", "20000000");

        assert!(warns(&cluster, &[small]));
        assert!(!warns(&cluster, &[small, ("segment.bytes", "5000000")]));
        assert!(!warns(&cluster, &[("retention.bytes", "-1")]));

        cluster.config.insert("log.segment.bytes".into(), "5000000".into());
        assert!(!warns(&cluster, &[small]));
    }

    #[test]
    fn specs_that_kafka_cannot_fulfil_are_rejected() {
        let cluster = valid_cluster();
        for (spec, reason) in [
            ("topicName: __consumer_offsets, partitions: 1", "InternalTopic"),
            ("partitions: 1, replicationFactor: 7", "TooFewBrokers"),
            (&format!("config: {{{}: 1}}", "a".repeat(256)), "Invalid"),
        ] {
            let refused = rejection(&topic(spec), &cluster, &Owners::new()).unwrap();
            assert!(format!("{refused:?}").contains(reason), "{refused:?}");
        }

        for spec in [
            "partitions: 1",
            "topicName: __debezium-heartbeat.shop, partitions: 1",
            "partitions: 1, replicationFactor: 1, config: {min.insync.replicas: '2'}",
        ] {
            assert_eq!(rejection(&topic(spec), &cluster, &Owners::new()), None, "{spec}");
        }
    }

    #[test]
    fn a_topic_belongs_to_the_oldest_resource_that_is_not_being_deleted() {
        let aged = |name: &str, second: i64| {
            let mut topic = topic("topicName: shared, partitions: 1");
            topic.metadata.name = Some(name.to_owned());
            let time = jiff::Timestamp::from_second(second).unwrap();
            topic.metadata.creation_timestamp = Some(k8s_openapi::apimachinery::pkg::apis::meta::v1::Time(time));
            Arc::new(topic)
        };
        let mut leaving = topic("topicName: shared, partitions: 1");
        let time = jiff::Timestamp::from_second(9).unwrap();
        leaving.metadata.deletion_timestamp = Some(k8s_openapi::apimachinery::pkg::apis::meta::v1::Time(time));

        let all = [aged("b", 2), aged("a", 3), aged("c", 1), Arc::new(leaving)];
        let owners = owners(&all);
        assert_eq!(owners["shared"].full_name(), "c");
        let refused = rejection(&all[0], &valid_cluster(), &owners).unwrap();
        assert!(format!("{refused:?}").contains("KafkaTopic c manages topic shared;"));
        assert_eq!(rejection(&all[2], &valid_cluster(), &owners), None);
    }

    #[test]
    fn a_topic_without_partitions_in_its_spec_keeps_those_that_it_has() {
        let step = |found| next_step(&topic("config: {}"), &valid_cluster(), found, &BTreeSet::new(), None);
        let existing = found(12, (3, 3), Some(&[]));
        assert!(matches!(step(Some(&existing)), Step::InPlace(state) if state.is_ready()));
        assert!(matches!(
            step(None),
            Step::Create(NewTopic {
                partitions: Some(1),
                ..
            })
        ));
    }

    #[test]
    fn another_spelling_of_a_value_causes_no_request() {
        let topic = topic("config: {a: '0.50', b: 'TRUE', c: 'compact, delete', d: 1}");
        let described = found(
            1,
            (3, 3),
            Some(&[("a", "0.5"), ("b", "true"), ("c", "compact,delete"), ("d", "1.0")]),
        );
        let step = next_step(&topic, &valid_cluster(), Some(&described), &BTreeSet::new(), None);
        assert!(matches!(step, Step::InPlace(_)), "{step:?}");
    }
}
