//! The specs that a person has applied, and which of them may have an effect.
//!
//! The judge doesn't validate. It takes the operator's own verdict from the status, and checks that the operator acts on it.

use super::steps::Resource;
use crate::tests::simulation::{Key, State};
use serde_json::Value;
use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The operator hasn't said. The spec may be valid.
    Unknown,
    Rejected,
    /// It isn't rejected, but earlier specs may still have an effect.
    BeingApplied,
    InForce,
}

struct Applied {
    written: Value,
    /// With the defaults.
    spec: Value,
    generation: Value,
    verdict: Verdict,
    /// A valid spec stays valid, even if the operator rejects it later, for example because a Secret was deleted.
    was_valid: bool,
}

impl Applied {
    fn may_be_valid(&self) -> bool {
        self.was_valid || self.verdict != Verdict::Rejected
    }
}

/// A resource from its creation to its deletion. Another one of the same name has a life of its own.
pub struct Life {
    pub resource: Resource,
    /// A restore from Git gives the same resource another uid.
    uids: Vec<Value>,
    applied: Vec<Applied>,
    /// The person has deleted it.
    pub is_deleted: bool,
    /// It is gone, and the operator has had time to notice that.
    pub has_ended: bool,
}

impl Life {
    /// The last valid spec, and those after it that aren't rejected. While that one is being applied, also the one before.
    pub fn valid_specs(&self) -> impl Iterator<Item = &Value> {
        let valid = self.applied.iter().filter(|applied| applied.may_be_valid());
        valid.map(|applied| &applied.spec)
    }

    pub fn spec_in_force(&self) -> Option<&Value> {
        (self.verdict() == Verdict::InForce).then(|| self.last_spec())
    }

    pub fn last_spec(&self) -> &Value {
        &self.applied.last().unwrap().spec
    }

    pub fn verdict(&self) -> Verdict {
        self.applied.last().unwrap().verdict
    }

    pub fn has_rejected_spec(&self) -> bool {
        self.applied.iter().any(|applied| applied.verdict == Verdict::Rejected)
    }

    pub fn has_uid(&self, uid: &Value) -> bool {
        self.uids.contains(uid)
    }

    pub fn stored<'a>(&self, api: &'a State) -> Option<&'a Value> {
        let object = api.get(&self.resource.key());
        object.filter(|object| self.uids.last() == Some(&object["metadata"]["uid"]))
    }
}

#[derive(Default)]
pub struct Specs {
    pub lives: Vec<Life>,
}

impl Specs {
    /// `stored`: the object in the API server. `is_restored`: it continues the resource of its name, despite another uid.
    pub fn note_applied(&mut self, resource: &Resource, written: Value, stored: &Value, is_restored: bool) {
        let uid = &stored["metadata"]["uid"];
        let is_known = self.last(resource).is_some_and(|life| life.has_uid(uid));
        if !is_known && !is_restored {
            self.lives.push(Life {
                resource: resource.clone(),
                uids: Vec::new(),
                applied: Vec::new(),
                is_deleted: false,
                has_ended: false,
            });
        }

        let life = self.last_mut(resource).unwrap();
        let generation = stored["metadata"]["generation"].clone();
        if is_known && life.applied.last().unwrap().generation == generation {
            return;
        }
        if !is_known {
            life.uids.push(uid.clone());
        }
        life.applied.push(Applied {
            written,
            spec: stored["spec"].clone(),
            generation,
            verdict: Verdict::Unknown,
            was_valid: false,
        });
    }

    pub fn last(&self, resource: &Resource) -> Option<&Life> {
        self.lives.iter().rfind(|life| life.resource == *resource)
    }

    pub fn last_mut(&mut self, resource: &Resource) -> Option<&mut Life> {
        self.lives.iter_mut().rfind(|life| life.resource == *resource)
    }

    pub fn of_kind<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = &'a Life> {
        self.lives.iter().filter(move |life| life.resource.kind == kind)
    }

    pub fn resources(&self) -> Vec<Resource> {
        let all: BTreeSet<&Resource> = self.lives.iter().map(|life| &life.resource).collect();
        all.into_iter().cloned().collect()
    }

    /// The spec in the person's file. `reverts`: without the edits that were rejected.
    pub fn manifest(&self, resource: &Resource, reverts: bool) -> Option<Value> {
        let lives = self.lives.iter().filter(|life| life.resource == *resource);
        let mut all = lives.flat_map(|life| &life.applied);
        let last = all.clone().next_back();

        let last_valid = all.rfind(|applied| applied.may_be_valid()).filter(|_| reverts);
        Some(last_valid.or(last)?.written.clone())
    }

    pub fn read_verdicts(&mut self, api: &State) {
        for life in &mut self.lives {
            let Some(object) = life.stored(api) else { continue };
            let last = life.applied.last_mut().unwrap();

            let verdict = verdict(object, &last.generation, api);
            if verdict != Verdict::Unknown {
                last.verdict = verdict;
            }
            last.was_valid |= verdict == Verdict::InForce;
        }
    }

    /// Called when Kafka runs and the operator is idle. From then on, what was replaced or deleted must have no effect.
    pub fn retire(&mut self, api: &State) {
        for life in &mut self.lives {
            life.has_ended |= life.stored(api).is_none();

            let Some(mut last) = life.applied.pop() else { continue };
            last.was_valid |= last.verdict == Verdict::BeingApplied;
            if last.verdict == Verdict::InForce {
                life.applied.clear();
            }
            life.applied.retain(Applied::may_be_valid);
            life.applied.push(last);
        }
    }
}

pub fn condition<'a>(object: &'a Value, name: &str) -> &'a Value {
    let mut conditions = object["status"]["conditions"].as_array().into_iter().flatten();
    conditions
        .find(|condition| condition["type"] == name)
        .unwrap_or(&Value::Null)
}

fn verdict(object: &Value, generation: &Value, api: &State) -> Verdict {
    let ready = condition(object, "Ready");
    let stalled = condition(object, "Stalled");
    let reconciling = condition(object, "Reconciling");
    let reason = ready["reason"].as_str().unwrap_or_default();
    if ready["observedGeneration"] != *generation {
        return Verdict::Unknown;
    }

    if object["kind"] == "ProductionKafka" {
        let is_rejected = [ready, stalled, reconciling]
            .iter()
            .any(|condition| condition["reason"] == "InvalidSpec" || condition["reason"] == "Waiting");
        return match (
            is_rejected,
            ready["status"] == "True" && reconciling["status"] != "True",
        ) {
            (true, _) => Verdict::Rejected,
            (false, true) => Verdict::InForce,
            (false, false) => Verdict::BeingApplied,
        };
    }

    match reason {
        // These are about the cluster, the workers, or a name that the resource waits for.
        "ClusterNotReady" | "ClusterHibernated" | "ConnectNotReady" | "NameTaken" => Verdict::Unknown,
        "UserNotReady" if user_waits_for_name(object, api) => Verdict::Unknown,
        "SecretMissing" => Verdict::Rejected,
        _ if stalled["status"] == "True" => Verdict::Rejected,
        // The simulated pods of backups and mirrors never report.
        "Ready" | "Starting" => Verdict::InForce,
        _ => Verdict::BeingApplied,
    }
}

fn user_waits_for_name(workers: &Value, api: &State) -> bool {
    let name = format!("connect-{}", workers["metadata"]["name"].as_str().unwrap());
    let user = api.get(&Key::new("kafkausers", &name));
    user.is_some_and(|user| condition(user, "Ready")["reason"] == "NameTaken")
}
