//! What Kafka and Kubernetes hold, as effects: which records may be deleted, what each credential may do, and where topics
//! are copied.

use super::kafka::authoriser::{self, Acl, Request, is_named};
use super::kafka::retention::{Config, Retention};
use super::specs::condition;
use crate::tests::simulation::kafka::settings::Settings;
use crate::tests::simulation::{KafkaState, Key, State, secrets};
use productionkafka_kafka_client::{AclBinding, AclPatternType, AclPermission, ScramMechanism};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Topics that exist from the start, or that a `KafkaTopic` creates.
pub const COMMON_TOPICS: [&str; 3] = ["salaries", "clicks", "bank.accounts"];
pub const APPLICATIONS_TOPICS: [&str; 5] = [
    "shop-cards",
    "shop-totals-changelog",
    "shop-eu-totals-changelog",
    "sinks-cards",
    "sinks-offsets",
];

/// The requests that read or change something. Those about a topic only count while it exists.
pub fn requests(exists: impl Fn(&str) -> bool) -> Vec<Request> {
    let topics = COMMON_TOPICS.into_iter().chain(APPLICATIONS_TOPICS);
    let of_topic: &[&str] = &["Read", "Write", "Delete", "Alter", "AlterConfigs"];
    let mut resources: Vec<_> = topics
        .filter(|name| exists(name))
        .map(|name| ("Topic", name, of_topic))
        .collect();
    resources.extend(["readers", "bank.readers", "shop"].map(|name| ("Group", name, &["Read", "Delete"][..])));
    resources.push(("TransactionalId", "salaries", &["Write"]));
    resources.push(("Cluster", "kafka-cluster", &["Alter", "AlterConfigs", "ClusterAction"]));

    let mut requests = Vec::new();
    for (resource_type, name, operations) in resources {
        for operation in operations {
            requests.extend(["10.0.0.1", "10.0.0.2"].map(|host| Request {
                operation,
                resource_type,
                name,
                host,
            }));
        }
    }
    requests
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proof {
    Password(String),
    /// This and a token are valid for longer than a history lasts.
    Certificate,
    Token,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Credential {
    /// Uid of the resource that it was issued for.
    pub owner: Value,
    pub principal: String,
    pub proof: Proof,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicEffects {
    pub own_settings: Config,
    pub retention: Retention,
}

/// A topic, and a description of where its records go.
pub type Flow = (&'static str, String);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Effects {
    pub topics: BTreeMap<String, TopicEffects>,
    /// The seconds for which a backup keeps records, by bucket.
    pub buckets: BTreeMap<String, i64>,
    /// For each credential that was ever issued.
    pub access: Vec<(Credential, BTreeSet<Request>)>,
    /// By the kind of resource that causes them.
    pub flows: BTreeSet<(&'static str, Flow)>,
}

/// Looks at Kafka and Kubernetes after every write.
#[derive(Default)]
pub struct Observer {
    credentials: Vec<Credential>,
    /// Checking a password takes milliseconds. The key has the password, and the salts that Kafka has for its user.
    checked_passwords: BTreeMap<String, bool>,
    /// Each state since the last judgement, in order.
    pub states: Vec<Effects>,
}

impl Observer {
    pub fn observe(&mut self, api: &State, kafka: &KafkaState) {
        self.collect_credentials(api);

        let effects = Effects {
            topics: topics(kafka),
            buckets: buckets(api),
            access: self.access(kafka),
            flows: flows(api, kafka),
        };
        if self.states.last() != Some(&effects) {
            self.states.push(effects);
        }
    }

    /// Applications take their credentials once the user is ready, and never give them back.
    fn collect_credentials(&mut self, api: &State) {
        for (key, user) in api.of_kind("kafkausers") {
            let Some(credential) = credential_of(api, key, user) else {
                continue;
            };

            // A resource that takes over a password is its new owner.
            if matches!(credential.proof, Proof::Password(_)) {
                self.credentials
                    .retain(|known| known.proof != credential.proof || *known == credential);
            }
            if !self.credentials.contains(&credential) {
                self.credentials.push(credential);
            }
        }
    }

    fn access(&mut self, kafka: &KafkaState) -> Vec<(Credential, BTreeSet<Request>)> {
        let requests = requests(|topic| kafka.topics.contains_key(topic));

        let mut access = Vec::new();
        for credential in self.credentials.clone() {
            let is_its_own = |acl: &&AclBinding| acl.principal == credential.principal || acl.principal == "User:*";
            let acls: Vec<Acl> = kafka.acls.iter().filter(is_its_own).map(acl).collect();
            let is_allowed = |request: &&Request| authoriser::allows(&acls, &credential.principal, request);

            let mut allowed: BTreeSet<Request> = requests.iter().filter(is_allowed).copied().collect();
            if !allowed.is_empty() && !self.logs_in(&credential, kafka) {
                allowed.clear();
            }
            access.push((credential, allowed));
        }
        access
    }

    fn logs_in(&mut self, credential: &Credential, kafka: &KafkaState) -> bool {
        const MECHANISMS: [ScramMechanism; 2] = [ScramMechanism::Sha512, ScramMechanism::Sha256];
        let Proof::Password(password) = &credential.proof else {
            return true;
        };

        let name = credential.principal.trim_start_matches("User:");
        let salts = MECHANISMS.map(|mechanism| Some(&kafka.scram.get(&(name.to_owned(), mechanism))?.salt));
        let opens = |mechanism| secrets::opens_by(kafka, mechanism, name, password);
        *self
            .checked_passwords
            .entry(format!("{password} {salts:?}"))
            .or_insert_with(|| MECHANISMS.into_iter().any(opens))
    }
}

fn credential_of(api: &State, key: &Key, user: &Value) -> Option<Credential> {
    let ready = condition(user, "Ready");
    if ready["status"] != "True" || ready["observedGeneration"] != user["metadata"]["generation"] {
        return None;
    }

    let proof = match user["spec"]["authentication"]["type"].as_str()? {
        "ScramSha512" => {
            let secret = api.get(&Key::new(
                "secrets",
                &format!("{}/{}-kafka-credentials", key.namespace, key.name),
            ))?;
            let is_own = secret["metadata"]["ownerReferences"][0]["uid"] == user["metadata"]["uid"];
            Proof::Password(secrets::texts(secret).remove("password").filter(|_| is_own)?)
        }
        "Mtls" => Proof::Certificate,
        "ServiceAccount" => Proof::Token,
        // Somebody else has issued it.
        _ => return None,
    };

    // The user of workers belongs to their `KafkaConnect`.
    let of_owner = user.pointer("/metadata/ownerReferences/0/uid");
    Some(Credential {
        owner: of_owner.unwrap_or(&user["metadata"]["uid"]).clone(),
        principal: user["status"]["principal"].as_str()?.to_owned(),
        proof,
    })
}

fn acl(binding: &AclBinding) -> Acl {
    Acl {
        principal: binding.principal.clone(),
        is_deny: binding.permission == AclPermission::Deny,
        operation: format!("{:?}", binding.operation),
        resource_type: format!("{:?}", binding.resource_type),
        is_prefix: binding.pattern_type == AclPatternType::Prefixed,
        name: binding.resource_name.clone(),
        host: binding.host.clone(),
    }
}

fn topics(kafka: &KafkaState) -> BTreeMap<String, TopicEffects> {
    let registered = kafka.registered.iter().filter_map(|id| kafka.settings.get(id));
    let brokers: Vec<Config> = registered.map(Settings::in_force).collect();

    let of_applications = kafka.topics.iter().filter(|(name, _)| !name.starts_with("__"));
    let effects = of_applications.filter_map(|(name, topic)| {
        let on_each_broker = brokers.iter().map(|broker| Retention::of(&topic.config, broker));
        let effects = TopicEffects {
            own_settings: topic.config.clone(),
            retention: on_each_broker.reduce(Retention::strictest)?,
        };
        Some((name.clone(), effects))
    });
    effects.collect()
}

/// What the pods with this name read when they start.
fn settings_of_pods(api: &State, name: &str) -> Option<Value> {
    let text = api.get(&Key::new("configmaps", name))?["data"]["settings.json"].as_str();
    serde_json::from_str(text.unwrap()).ok()
}

pub fn bucket(spec: &Value) -> String {
    let storage = &spec["storage"];
    let parts = ["url", "endpoint", "account"].map(|field| storage[field].as_str());
    parts.into_iter().flatten().collect::<Vec<_>>().join(" at ")
}

fn buckets(api: &State) -> BTreeMap<String, i64> {
    let of_backup = settings_of_pods(api, "backup-all").and_then(|settings| {
        let retention: jiff::SignedDuration = settings["task"]["backup"]["retention"].as_str()?.parse().unwrap();
        Some((bucket(&settings), retention.as_secs()))
    });
    of_backup.into_iter().collect()
}

fn flows(api: &State, kafka: &KafkaState) -> BTreeSet<(&'static str, Flow)> {
    let restore = settings_of_pods(api, "restore-all").map(|mut settings| {
        let request = settings["task"]["restore"].take();
        json_patch::merge(&mut settings, &request);
        settings
    });
    let has_workers = api.get(&Key::new("pods", "connect-pipes-0")).is_some();
    let running = kafka
        .connect
        .all
        .values()
        .find(|connector| connector.state == "RUNNING");
    let connector = running
        .filter(|_| has_workers)
        .map(|connector| json!({"state": "Running", "config": connector.config}));

    let in_force = [
        ("KafkaBackup", settings_of_pods(api, "backup-all")),
        ("KafkaRestore", restore),
        (
            "KafkaMirror",
            settings_of_pods(api, "mirror-east").map(|mut settings| settings["spec"].take()),
        ),
        ("KafkaConnector", connector),
    ];

    let mut flows = BTreeSet::new();
    for (kind, spec) in in_force {
        flows.extend(
            spec.iter()
                .flat_map(|spec| flows_of(kind, spec))
                .map(|flow| (kind, flow)),
        );
    }
    flows
}

/// Where records go with this spec.
pub fn flows_of(kind: &str, spec: &Value) -> Vec<Flow> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let destination = match kind {
        "KafkaBackup" => bucket(spec),
        "KafkaRestore" if spec["dryRun"] != true => format!("{}* from {}", text(&spec["prefix"]), bucket(spec)),
        "KafkaMirror" => format!(
            "{}* from {}",
            text(&spec["topicPrefix"]),
            spec["source"]["bootstrapServers"]
        ),
        "KafkaConnector" if spec["state"] == "Running" => text(&spec["config"]["url"]),
        _ => return Vec::new(),
    };

    let is_sent = |topic: &&str| {
        let mut patterns = spec["topics"].as_array().into_iter().flatten();
        let mut excluded = spec["excludeTopics"].as_array().into_iter().flatten();
        let is_selected =
            patterns.any(|pattern| is_named(&text(&pattern["name"]), pattern["patternType"] == "Prefixed", topic));
        let is_excluded = excluded.any(|wildcard| match text(wildcard).strip_suffix('*') {
            Some(prefix) => topic.starts_with(prefix),
            None => wildcard == topic,
        });
        (is_selected && !is_excluded) || spec["config"]["topics"] == *topic
    };
    let sent = COMMON_TOPICS.into_iter().filter(is_sent);
    sent.map(|topic| (topic, destination.clone())).collect()
}
