//! Kafka or a bucket may delete a record only by a value that a valid spec has written, or by the default that the topic has
//! had from its start.

use super::{Violation, rejection};
use crate::tests::judge::effects::{Effects, TopicEffects, bucket};
use crate::tests::judge::kafka::retention::{Config, Retention, written_age, written_policy, written_size};
use crate::tests::judge::specs::{Life, Specs};
use serde_json::Value;
use std::collections::BTreeMap;

/// What each topic and bucket has kept so far. A rejected edit may keep more, but that ends when the edit is taken back, so
/// it doesn't count here.
#[derive(Default)]
pub struct Keeps {
    topics: BTreeMap<String, TopicEffects>,
    buckets: BTreeMap<String, i64>,
}

impl Keeps {
    pub fn check(&mut self, effects: &Effects, specs: &Specs) -> Result<(), Violation> {
        let gone = self.topics.extract_if(.., |name, _| !effects.topics.contains_key(name));
        for (name, _) in gone {
            check_deletion(&name, specs)?;
        }

        for (name, now) in &effects.topics {
            let before = self.topics.entry(name.clone()).or_insert_with(|| now.clone());
            let lives = || resources_of(name, specs).chain(specs.of_kind("ProductionKafka"));

            if keeps_less(now.retention, before.retention) {
                if !is_written(name, now, before, specs) {
                    return Err(Violation::new(
                        format!(
                            "Keeps: a topic deletes by a value that nobody wrote{}",
                            rejection(lives())
                        ),
                        format!("{name} had {:?}, and has {:?}", before.retention, now.retention),
                    ));
                }
            } else if lives().any(Life::has_rejected_spec) {
                continue;
            }
            *before = now.clone();
        }

        for (name, seconds) in &effects.buckets {
            self.check_bucket(name, *seconds, specs)?;
        }
        Ok(())
    }

    fn check_bucket(&mut self, name: &str, seconds: i64, specs: &Specs) -> Result<(), Violation> {
        let mut valid = specs.of_kind("KafkaBackup").flat_map(Life::valid_specs);
        if valid.any(|spec| bucket(spec) == name && duration(&spec["retention"]) == Some(seconds)) {
            self.buckets.insert(name.to_owned(), seconds);
            return Ok(());
        }

        let before = self.buckets.get(name);
        if before.is_some_and(|before| seconds >= *before) {
            return Ok(());
        }
        Err(Violation::new(
            "Keeps: a bucket deletes by a value that nobody wrote",
            format!("{name} kept {before:?} seconds, and keeps {seconds}"),
        ))
    }
}

fn duration(text: &Value) -> Option<i64> {
    let units = [("s", 1), ("m", 60), ("h", 3_600), ("d", 86_400), ("y", 31_536_000)];
    let seconds = |(unit, length): (&str, i64)| Some(text.as_str()?.strip_suffix(unit)?.parse::<i64>().ok()? * length);
    units.into_iter().find_map(seconds)
}

fn keeps_less(now: Retention, before: Retention) -> bool {
    now.age_limit() < before.age_limit() || now.size_limit() < before.size_limit() || (now.compacts && !before.compacts)
}

pub fn topic_name(life: &Life, spec: &Value) -> String {
    spec["topicName"]
        .as_str()
        .map_or(life.resource.key().name, str::to_owned)
}

fn resources_of<'a>(topic: &'a str, specs: &'a Specs) -> impl Iterator<Item = &'a Life> {
    specs.of_kind("KafkaTopic").filter(move |life| {
        let mut all = life.valid_specs().chain([life.last_spec()]);
        all.any(|spec| topic_name(life, spec) == topic)
    })
}

/// The deletion of a resource is a request of its own, so its policy counts even if another field is rejected.
fn check_deletion(topic: &str, specs: &Specs) -> Result<(), Violation> {
    let is_asked = |life: &Life| life.is_deleted && life.last_spec()["deletionPolicy"] == "Delete";
    if resources_of(topic, specs).any(is_asked) {
        return Ok(());
    }
    Err(Violation::new("Keeps: a topic was deleted", topic))
}

pub fn config(map: &Value) -> Config {
    let entries = map.as_object().into_iter().flatten();
    entries
        .map(|(key, value)| {
            (
                key.clone(),
                value.as_str().map_or_else(|| value.to_string(), str::to_owned),
            )
        })
        .collect()
}

/// Whether one valid spec of the topic and one of the cluster together have all that deletes more than before.
fn is_written(name: &str, now: &TopicEffects, before: &TopicEffects, specs: &Specs) -> bool {
    // Whoever has set these wrote them, too.
    let mut unchanged = now.own_settings.clone();
    unchanged.retain(|key, value| before.own_settings.get(key) == Some(value));

    let mut of_topic = vec![unchanged.clone()];
    for life in resources_of(name, specs).filter(|life| !life.has_ended) {
        for spec in life.valid_specs().filter(|spec| topic_name(life, spec) == name) {
            of_topic.push(unchanged.clone().into_iter().chain(config(&spec["config"])).collect());
        }
    }

    let clusters = specs.of_kind("ProductionKafka").filter(|life| !life.has_ended);
    let mut of_brokers = clusters
        .flat_map(Life::valid_specs)
        .map(|spec| config(&spec["tuning"]["config"]));

    let now = now.retention;
    let before = before.retention;
    let has_all = |topic: &Config, broker: &Config| {
        let has_word = |word| written_policy(topic, broker, word) == Some(true);
        (now.age_limit() >= before.age_limit() || written_age(topic, broker) == Some(now.age_limit()))
            && (now.size_limit() >= before.size_limit() || written_size(topic, broker) == Some(now.size_limit()))
            && (before.deletes || !now.deletes || has_word("delete"))
            && (before.compacts || !now.compacts || has_word("compact"))
    };
    of_brokers.any(|broker| of_topic.iter().any(|topic| has_all(topic, &broker)))
}
