//! Finds which resources belong together, and converts them.

use super::fields::{CLUSTER_LABEL, Source};
use super::options::Options;
use super::output::{Draft, Import, Part};
use super::topics_and_users::ClusterDefaults;
use super::weight::Weight;
use super::{cluster, connect, mirrors, topics_and_users};
use kube::core::DynamicObject;
use serde_json::Value;
use std::collections::BTreeMap;

pub const STRIMZI: &str = "kafka.strimzi.io";

/// A resource of another operator that reads Strimzi's `Kafka`.
pub(crate) struct AddOn {
    pub group: &'static str,
    pub kind: &'static str,
}

pub(crate) const ADD_ONS: [AddOn; 2] = [
    AddOn {
        group: "access.strimzi.io",
        kind: "KafkaAccess",
    },
    AddOn {
        group: "roundtable.lsst.codes",
        kind: "StrimziSchemaRegistry",
    },
];

struct Converter<'a> {
    rest: Vec<Source>,
    import: Import,
    options: &'a Options,
    /// By the cluster's name in Strimzi.
    defaults: BTreeMap<String, ClusterDefaults>,
}

/// Converts the resources of one namespace.
pub fn convert(objects: Vec<DynamicObject>, namespace: &str, options: &Options) -> Import {
    let import = Import {
        namespace: namespace.to_owned(),
        ..Import::default()
    };
    let (rest, others): (Vec<Source>, _) = objects
        .into_iter()
        .map(Source::new)
        .partition(|source| source.api_version.starts_with(STRIMZI));
    let mut converter = Converter {
        rest,
        import,
        options,
        defaults: BTreeMap::new(),
    };

    for kafka in converter.take("Kafka", None) {
        converter.convert_cluster(kafka);
    }

    // Workers get the ACLs of their user, so users come first.
    for kind in [
        "KafkaTopic",
        "KafkaUser",
        "KafkaConnect",
        "KafkaConnector",
        "KafkaMirrorMaker2",
    ] {
        for source in converter.take(kind, None) {
            converter.other(source);
        }
    }

    for source in std::mem::take(&mut converter.rest) {
        converter.other(source);
    }

    for mut source in others {
        source.take("/spec");
        source.metadata = kube::core::ObjectMeta::default();
        if ADD_ONS.iter().any(|add_on| add_on.kind == source.kind) {
            source.note(Weight::Breaks, "/kind", "needs Strimzi's Kafka, so its applications get no credentials once that is deleted: give them the Secret \
                 of a KafkaUser first (docs/connect-an-application.md)");
        } else {
            source.note(
                Weight::Information,
                "/apiVersion",
                "isn't a resource of Strimzi, and is skipped",
            );
        }
        converter.import.finish(Part::Cluster, source);
    }

    converter.import
}

fn secret_prefix(kafka: &Source) -> &str {
    let prefix = kafka.get("/spec/entityOperator/userOperator/secretPrefix");
    prefix.as_str().unwrap_or_default()
}

impl Converter<'_> {
    fn take(&mut self, kind: &str, parent: Option<&String>) -> Vec<Source> {
        self.rest
            .extract_if(.., |source| {
                source.kind == kind && (parent.is_none() || source.parent.as_ref() == parent)
            })
            .collect()
    }

    /// Both operators call the Secrets of a cluster's CAs NAME-cluster-ca and NAME-clients-ca, so the name must change.
    fn new_name(&self, old: &str) -> String {
        self.options
            .new_names
            .get(old)
            .cloned()
            .unwrap_or_else(|| format!("{old}-pk"))
    }

    fn convert_cluster(&mut self, mut kafka: Source) {
        let name = self.new_name(&kafka.name);
        let user = mirrors::user_name(&kafka.name);

        let existing_user = self
            .rest
            .extract_if(.., |source| source.kind == "KafkaUser" && source.name == user)
            .last();
        let source_user = mirrors::source_user(&mut kafka, &self.import.namespace);
        self.import
            .resources
            .entry(Part::SourceUser)
            .or_default()
            .extend(source_user);

        let default_secret = format!("{}{user}", secret_prefix(&kafka));
        let secret = existing_user
            .as_ref()
            .and_then(|user| user.get("/status/secret").as_str());
        let mirror = mirrors::for_move(
            &mut kafka,
            &name,
            &self.import.namespace,
            secret.unwrap_or(&default_secret),
        );
        self.import.add(Part::Mirror, &mut kafka, mirror);

        for operator in ["topicOperator", "userOperator"] {
            let path = format!("/spec/entityOperator/{operator}/watchedNamespace");
            if *kafka.get(&path) == self.import.namespace {
                kafka.take(&path);
            }
        }
        self.prepare_members(&kafka);

        let mut pools = self.take("KafkaNodePool", Some(&kafka.name));
        let members: Vec<&Source> = self
            .rest
            .iter()
            .filter(|source| source.parent.as_ref() == Some(&kafka.name))
            .collect();
        let (draft, defaults) = cluster::convert(&mut kafka, &mut pools, &name, &members, self.options);
        self.defaults.insert(kafka.name.clone(), defaults);
        self.import.add(Part::Cluster, &mut kafka, Ok(draft));
        for source in pools.into_iter().chain([kafka]) {
            self.import.finish(Part::Cluster, source);
        }
    }

    /// Gives topics and users what follows from the cluster's Entity Operator.
    fn prepare_members(&mut self, kafka: &Source) {
        let is_member = |source: &&mut Source| source.parent.as_ref() == Some(&kafka.name);
        for member in self.rest.iter_mut().filter(is_member) {
            let operator = match member.kind.as_str() {
                "KafkaTopic" => "topicOperator",
                "KafkaUser" => "userOperator",
                _ => continue,
            };

            // Files have no status.
            let secret = format!("{}{}", secret_prefix(kafka), member.name);
            member.inherit("/status/secret", &secret.into());

            let prefix = if member.get("/spec/authentication/type") == "scram-sha-512" {
                ""
            } else {
                "CN="
            };
            let principal = Value::from(format!("{prefix}{}", member.name));
            if kafka
                .get("/spec/kafka/authorization/superUsers")
                .as_array()
                .is_some_and(|all| all.contains(&principal))
            {
                member.inherit(topics_and_users::IS_SUPER_USER, &true.into());
            }

            let mut annotations = member.metadata.annotations.iter().flatten();
            let is_paused =
                annotations.any(|(name, value)| name == "strimzi.io/pause-reconciliation" && value == "true");
            if is_paused || !kafka.has(&format!("/spec/entityOperator/{operator}")) {
                member.note(
                    Weight::Lost,
                    "/spec",
                    format!(
                        "Strimzi may not apply this resource, because it's paused or the Kafka has no {operator}. Here \
                         it's applied: compare it with the old cluster"
                    ),
                );
            }
        }
    }

    fn other(&mut self, mut source: Source) {
        let part = if matches!(source.kind.as_str(), "KafkaTopic" | "KafkaUser" | "KafkaNodePool") {
            Part::Cluster
        } else {
            Part::Workloads
        };

        match self.convert_by_kind(&mut source) {
            Ok(drafts) => {
                for draft in drafts {
                    self.import.add(part, &mut source, draft);
                }
                self.import.finish(part, source);
            }
            Err(why) => self.import.add(part, &mut source, Err(why)),
        }
    }

    fn convert_by_kind(&mut self, source: &mut Source) -> Result<Vec<Result<Draft, String>>, String> {
        let parent = source
            .parent
            .clone()
            .ok_or_else(|| format!("it has no label {CLUSTER_LABEL}, so Strimzi ignores it, too: add the label"));

        let defaults = source.parent.as_ref().and_then(|parent| self.defaults.get(parent));
        if let Ok(parent) = &parent
            && matches!(source.kind.as_str(), "KafkaTopic" | "KafkaUser")
            && defaults.is_none()
            && !self.defaults.is_empty()
        {
            source.note(
                Weight::Breaks,
                "/metadata/labels",
                format!(
                    "its Kafka {parent} isn't in the input, so it never becomes Ready: correct the label, or remove it"
                ),
            );
        }
        let defaults = defaults.copied().unwrap_or_default();

        let draft = match source.kind.as_str() {
            "KafkaTopic" => {
                let draft = topics_and_users::topic(source, &self.new_name(&parent?), defaults);
                return Ok(draft.into_iter().map(Ok).collect());
            }
            "KafkaUser" => topics_and_users::user(source, &self.new_name(&parent?), defaults, self.options),
            "KafkaConnect" => self.convert_workers(source)?,
            "KafkaConnector" => connect::connector(source, &parent?, &self.import.namespace),
            "KafkaMirrorMaker2" => {
                let cluster = self.cluster_at(
                    source,
                    &mirrors::cluster_path(source, "/spec/target", "/spec/connectCluster"),
                )?;
                return Ok(mirrors::of_mirror_maker(source, &cluster));
            }
            "KafkaNodePool" => return Err(format!("its Kafka {} isn't in the input: add it", parent?)),
            "KafkaBridge" => {
                return Err(
                    "there is no HTTP bridge: keep running it, with the address and a KafkaUser of the new cluster"
                        .into(),
                );
            }
            "KafkaRebalance" => {
                return Err(
                    "there is no Cruise Control: run `rebalance`. The operator itself moves the replicas of removed \
                     brokers (docs/scaling.md)"
                        .into(),
                );
            }
            _ => return Err("this kind has no equivalent: keep running it with Strimzi".into()),
        };
        Ok(vec![Ok(draft)])
    }

    fn convert_workers(&mut self, source: &mut Source) -> Result<Draft, String> {
        let cluster = self.cluster_at(source, "/spec")?;
        let mut connectors = self.take("KafkaConnector", Some(&source.name));
        let drafts: Vec<Draft> = connectors
            .iter_mut()
            .map(|connector| connect::connector(connector, &source.name, &self.import.namespace))
            .collect();

        let user_names = ["username", "certificateAndKey/secretName"]
            .map(|field| Some(source.get(&format!("/spec/authentication/{field}"))));
        let converted = self.import.resources.values().flatten();
        let acls: Option<&Value> = converted
            .filter(|resource| user_names.contains(&resource.pointer("/metadata/name")))
            .find_map(|user| user.pointer("/spec/acls"));
        let workers = connect::workers(source, &cluster, &drafts, acls);

        let user = format!("connect-{}", workers.name);
        let is_user_taken = self.import.resources.values().flatten().any(|resource| {
            resource.get("kind").is_some_and(|kind| kind == "KafkaUser")
                && resource.pointer("/metadata/name").is_some_and(|name| *name == user)
        });
        if is_user_taken {
            source.note(
                Weight::Breaks,
                "/metadata/name",
                format!(
                    "the workers can't start while the imported KafkaUser {user} has the name of their own user: \
                     delete that first"
                ),
            );
        }

        for (mut connector, draft) in connectors.into_iter().zip(drafts) {
            self.import.add(Part::Workloads, &mut connector, Ok(draft));
            self.import.finish(Part::Workloads, connector);
        }
        Ok(workers)
    }

    /// The new name of the cluster that `bootstrapServers` below this path leads to.
    fn cluster_at(&self, source: &Source, path: &str) -> Result<String, String> {
        let servers = source
            .get(&format!("{path}/bootstrapServers"))
            .as_str()
            .unwrap_or_default();

        let address = servers.split_once("://").map_or(servers, |(_, rest)| rest);
        let mut labels = address.split(':').next().unwrap_or_default().split('.');
        let name = labels.next().and_then(|host| {
            host.strip_suffix("-kafka-bootstrap")
                .or(host.strip_suffix("-kafka-brokers"))
        });
        let is_in_namespace = labels.next().is_none_or(|namespace| namespace == self.import.namespace);

        match name {
            Some(name) if is_in_namespace => Ok(self.new_name(name)),
            _ => Err(format!(
                "{servers:?} isn't a Strimzi cluster of this namespace, and the new resource must be beside its \
                 cluster: give a copy of it the cluster's namespace, import that with -f, and copy its Secrets"
            )),
        }
    }
}
