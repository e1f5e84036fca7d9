//! Invariants, checked at every change that the API server commits. Violations are collected instead of raised, so that
//! a run shows all of them.

use super::clock;
use super::request::Key;
use super::scheduler::places_of;
use k8s_openapi::ByteString;
use productionkafka_decisions::model::ClusterState;
use productionkafka_decisions::pki;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The author of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Actor {
    Operator,
    /// Kubernetes' own controllers, the kubelet, and people.
    Other,
}

const IDENTITY: &str = "orders-identity";
const AUTHORITIES: [&str; 2] = ["orders-cluster-ca", "orders-clients-ca"];
const VOTERS: &str = "PK_INITIAL_VOTERS";

/// True if a PVC may be deleted, and no pod or StatefulSet mounts it.
fn is_left_over(key: &Key, claim: &Value, all: &BTreeMap<Key, Value>) -> bool {
    let mounts = format!("\"claimName\":\"{}\"", key.name);
    let is_workload = |plural: &str| plural == "pods" || plural == "statefulsets";
    let mut others = all.iter().filter(|(other, _)| is_workload(&other.plural));
    claim["metadata"]["annotations"]["productionkafka.dev/reclaim"] == "Delete"
        && !others.any(|(_, object)| object.to_string().contains(&mounts))
}

/// True if a Kafka node keeps its zone, or its volume is in the new one.
fn stays(node: i32, rack: &str, new: &ClusterState, all: &BTreeMap<Key, Value>) -> bool {
    let now = new.racks.get(&node);
    now.is_some_and(|now| now == rack || places_of(node, all).contains(&Value::from(now.as_str())))
}

#[derive(Default)]
pub struct Invariants {
    violations: BTreeSet<String>,
    identity: Option<ClusterState>,
    authorities: BTreeMap<String, Value>,
    /// How often the operator created each object.
    created: BTreeMap<Key, usize>,
    deleted: BTreeSet<Key>,
    /// ConfigMaps that others have changed. The operator restores an immutable one by creating it again.
    tampered: BTreeSet<Key>,
    disrupted: BTreeMap<String, usize>,
    /// The same in their order.
    pub restarts: Vec<String>,
    /// Images that failed to start, and the first pod that did.
    failed: BTreeMap<String, String>,
    /// Pods whose image was changed before the quorum bootstrap was complete. Until then, corrections are applied to
    /// all nodes at once, so the next start of these pods isn't checked.
    strayed: BTreeSet<String>,
}

/// Image of the Kafka container in a pod or template, without a digest that an admission webhook added.
fn image(pod: &Value) -> String {
    let containers = pod["spec"]["containers"].as_array().into_iter().flatten();
    let mut images = containers
        .filter(|container| container["name"] == "kafka")
        .map(|container| &container["image"]);
    let image = images.next().and_then(Value::as_str).unwrap_or_default();
    image.split('@').next().unwrap().to_owned()
}

impl Invariants {
    pub fn report_violation(&mut self, what: String) {
        self.violations.insert(what);
    }

    pub fn violations(&self) -> &BTreeSet<String> {
        &self.violations
    }

    /// Objects that the operator created more than once, and objects that it deleted.
    pub fn repeated(&self) -> (Vec<String>, Vec<String>) {
        let twice = self
            .created
            .iter()
            .filter(|(_, times)| **times > 1)
            .map(|(key, times)| format!("{key}: {times}"));
        (twice.collect(), self.deleted.iter().map(Key::to_string).collect())
    }

    /// Checks a change before it's committed. `all`: the objects without the change.
    pub fn stored(
        &mut self,
        actor: Actor,
        key: &Key,
        (before, after): (Option<&Value>, &Value),
        all: &BTreeMap<Key, Value>,
    ) {
        if actor == Actor::Operator && before.is_none() {
            *self.created.entry(key.clone()).or_default() += 1;
        }
        if actor == Actor::Other && key.plural == "configmaps" {
            self.tampered.insert(key.clone());
        }

        match key.plural.as_str() {
            "configmaps" if key.name == IDENTITY => self.identity(after, all),
            "secrets" if AUTHORITIES.contains(&key.name.as_str()) => self.authority(&key.name, after),
            "statefulsets" if actor == Actor::Operator && !key.is_helper() => {
                self.stateful_set(key, before, after, all);
            }
            _ => {}
        }
    }

    /// Checks the deletion of an object.
    pub fn removed(&mut self, actor: Actor, key: &Key, object: &Value, all: &BTreeMap<Key, Value>) {
        if actor == Actor::Other {
            return;
        }
        self.deleted.insert(key.clone());

        let restore = object["metadata"]["ownerReferences"][0]["name"]
            .as_str()
            .and_then(|name| all.get(&Key::new("kafkarestores", name)));
        let is_finished =
            key.name.starts_with("restore-") && restore.is_none_or(|restore| restore["status"]["phase"] == "Succeeded");
        if self.is_drained(key) || is_finished || key.name.starts_with("mirrormaker-") {
            return;
        }

        let is_mounted_by = |set: &Value| {
            let mut volumes = set["spec"]["template"]["spec"]["volumes"]
                .as_array()
                .into_iter()
                .flatten();
            volumes.any(|volume| key.plural == "configmaps" && volume["configMap"]["name"] == key.name.as_str())
        };
        let sets = all.iter().filter(|(set, _)| set.plural == "statefulsets");
        let named_by: Vec<&Key> = sets
            .filter(|(set, object)| is_mounted_by(object) && !self.is_drained(set) && !self.tampered.contains(key))
            .map(|(set, _)| set)
            .collect();
        for set in named_by {
            self.report_violation(format!(
                "missing object: the operator deleted {key}, which the template of {set} names"
            ));
        }

        if key.plural == "persistentvolumeclaims" && is_left_over(key, object, all) {
            return;
        }

        let precious = ["pods", "persistentvolumeclaims", "secrets", "statefulsets"].contains(&key.plural.as_str());
        if precious || key.name == IDENTITY {
            self.report_violation(format!("the operator deleted {key}"));
        }
    }

    /// True for objects of a broker that is being decommissioned and was found empty.
    pub fn is_drained(&self, key: &Key) -> bool {
        let drained = self.identity.iter().flat_map(|identity| &identity.drained);
        let names = |id: &i32| match key.plural.as_str() {
            "statefulsets" => key.name.ends_with(&format!("-{id}")),
            "secrets" => [format!("-{id}-tls"), format!("-{id}-server-tls")]
                .iter()
                .any(|end| key.name.ends_with(end)),
            _ => false,
        };
        drained.into_iter().any(names)
    }

    /// Checks an eviction or deletion by the operator. `down`: how many pods weren't ready.
    pub fn disrupted(&mut self, key: &Key, was_up: bool, down: usize) {
        self.restarts.push(key.name.clone());
        *self.disrupted.entry(key.name.clone()).or_default() += 1;

        // In an unsafe recovery, the user has abandoned the other controllers.
        let alone = self.identity.iter().any(|identity| identity.recovery.is_some());
        if was_up && down > 0 && !alone {
            self.report_violation(format!("the operator took {key} away while {down} others were down"));
        }
    }

    /// Records the image of a pod that can't start.
    pub fn fails(&mut self, name: &str, pod: &Value) {
        if self.has_formed() {
            self.failed.entry(image(pod)).or_insert_with(|| name.to_owned());
        }
    }

    fn has_formed(&self) -> bool {
        self.identity.as_ref().is_some_and(|identity| identity.bootstrapped)
    }

    /// Checks that a new pod doesn't run an image that has failed on another node.
    pub fn starts(&mut self, name: &str, template: &Value) {
        if self.strayed.remove(name) {
            return;
        }

        let image = image(template);
        if let Some(first) = self.failed.get(&image).filter(|first| *first != name) {
            self.report_violation(format!("{name} starts with {image}, which has failed on {first}"));
        }
    }

    /// How often the operator evicted or deleted each pod.
    pub const fn disruptions(&self) -> &BTreeMap<String, usize> {
        &self.disrupted
    }

    fn identity(&mut self, after: &Value, all: &BTreeMap<Key, Value>) {
        let text = after["data"]["identity.json"].as_str().unwrap_or_default();
        let Ok(new) = serde_json::from_str::<ClusterState>(text) else {
            return self.report_violation(format!("an identity that can't be read: {text}"));
        };

        if let Some(old) = self.identity.take() {
            let keeps_voters = old.directory_ids == new.directory_ids
                && old.initial_voters == new.initial_voters
                && old
                    .volumes
                    .iter()
                    .all(|(node, volume)| new.volumes.get(node) == Some(volume));
            let is_kept = old.cluster_id == new.cluster_id
                && (keeps_voters || old.has_never_started())
                && old.pools.iter().all(|(pool, first)| new.pools.get(pool) == Some(first))
                && old.racks.iter().all(|(node, rack)| stays(*node, rack, &new, all));
            if !is_kept {
                self.report_violation(format!("the identity changed: {old:?} became {new:?}"));
            }
            if old.bootstrapped && !new.bootstrapped {
                self.report_violation("the identity forgot that the cluster has formed".into());
            }
        }

        self.identity = Some(new);
    }

    fn authority(&mut self, name: &str, after: &Value) {
        let now = after["data"].clone();
        let before = self.authorities.insert(name.to_owned(), now.clone());

        // A CA may get a new certificate for its key, or be replaced by the next CA that its Secret contained.
        // Nobody can rely on an expired CA, so any other CA may take its place.
        let is_continued = before.is_none_or(|before| {
            before["ca.key"] == now["ca.key"] || before["next.key"] == now["ca.key"] || has_expired(&before["ca.crt"])
        });
        if !is_continued {
            self.report_violation(format!("the authority {name} was replaced"));
        }
    }

    fn stateful_set(&mut self, key: &Key, before: Option<&Value>, after: &Value, all: &BTreeMap<Key, Value>) {
        if !all.contains_key(&Key::new("configmaps", IDENTITY)) {
            self.report_violation(format!("{key} stands without an identity"));
        }

        let image_of = |set: &Value| image(&set["spec"]["template"]);
        if !self.has_formed() && before.is_some_and(|before| image_of(before) != image_of(after)) {
            self.strayed.insert(format!("{}-0", key.name));
        }

        let pod = &after["spec"]["template"]["spec"];
        // Somebody may have just deleted an object that the StatefulSet had already.
        let had = before.and_then(|before| before["spec"]["template"]["spec"]["volumes"].as_array());
        let volumes = pod["volumes"].as_array().into_iter().flatten();
        for volume in volumes.filter(|volume| had.is_none_or(|had| !had.contains(volume))) {
            let mounted = [
                ("configmaps", &volume["configMap"]["name"]),
                ("secrets", &volume["secret"]["secretName"]),
            ];
            for (plural, name) in mounted {
                if name
                    .as_str()
                    .is_some_and(|name| !all.contains_key(&Key::new(plural, name)))
                {
                    self.report_violation(format!("{key} mounts {plural}/{name}, which doesn't exist"));
                }
            }
        }

        let cluster = all.get(&Key::new("productionkafkas", "orders"));
        let wants_policies =
            cluster.is_none_or(|cluster| cluster["spec"]["security"]["networkPolicy"]["enabled"] != false);
        if wants_policies && all.keys().all(|key| key.plural != "networkpolicies") {
            self.report_violation(format!("{key} stands before any network policy"));
        }

        let Some(voters) = voters(after) else { return };
        let Some(identity) = &self.identity else { return };

        let is_back = before.is_none_or(|before| self::voters(before).is_none());
        let has_other_voters = voters != identity.initial_voters;
        let is_late = identity.bootstrapped && is_back;
        if has_other_voters {
            self.report_violation(format!("{key} has other voters: {voters}"));
        }
        if is_late {
            self.report_violation(format!("{key} got voters after the cluster had formed"));
        }
    }
}

/// The initial voters in the init containers of a StatefulSet or pod.
pub fn voters(object: &Value) -> Option<&str> {
    let pod = object.pointer("/spec/template/spec").unwrap_or(&object["spec"]);
    let containers = pod["initContainers"].as_array().into_iter().flatten();
    let variables = containers.flat_map(|container| container["env"].as_array().into_iter().flatten());
    variables.into_iter().find(|variable| variable["name"] == VOTERS)?["value"].as_str()
}

/// Whether the certificate in this value of a Secret has expired.
fn has_expired(encoded: &Value) -> bool {
    let pem: ByteString = serde_json::from_value(encoded.clone()).unwrap_or_default();
    pki::inspect(&String::from_utf8_lossy(&pem.0)).is_ok_and(|certificate| certificate.not_after <= clock::now())
}
