//! `export-secrets`: writes every Secret that a cluster and its resources need after a disaster into one file. Git has
//! the resources, and the backup has the records. A file with a gap would only show on that day, so none is written then.

use super::selected::ClusterArgs;
use crate::cli::error::{CommandError, CommandResult};
use crate::cli::kubernetes::objects::{Namespaced, Objects};
use crate::cli::output;
use crate::cli::output::terminal::plain;
use crate::k8s::bulk;
use crate::k8s::guarded::Guarded;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Secret};
use kube::api::{ListParams, ObjectMeta};
use kube::{Client, Resource, ResourceExt as _};
use productionkafka_api::{
    ConditionType, KafkaBackup, KafkaConnect, KafkaMirror, KafkaUser, PasswordFrom, ProductionKafka,
    UserAuthenticationType, conditions, has_password_of,
};
use productionkafka_decisions::model::names::{self, ClusterKey, ClusterNames};
use productionkafka_decisions::render::labels;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// Fields whose keys users choose, so that `secretName` in them means nothing.
const FREE_MAPS: [&str; 6] = [
    "annotations",
    "config",
    "labels",
    "matchLabels",
    "nodeSelector",
    "volumeAttributes",
];
/// It has a second copy of the data, and would apply to the wrong object.
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Exit codes: 0 the file is written; 1 a Secret is missing or can't be read, and the file is as it was. A missing \
Secret in a team's namespace is only a warning."
)]
pub struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// The file, for `kubectl apply --server-side`. It has private keys and passwords: encrypt it.
    #[arg(short, long)]
    file: PathBuf,
    /// Also write the cluster state and the PVCs, for a cluster whose volumes survive. Such a file can't start an empty cluster.
    #[arg(long)]
    with_volumes: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct SecretKey {
    namespace: String,
    name: String,
}

/// The Secrets to export, each with a resource that can't do without it. The others are exported if they exist.
#[derive(Default)]
struct WantedSecrets(BTreeMap<SecretKey, Option<String>>);

impl WantedSecrets {
    fn add(&mut self, namespace: &str, name: String, needed_by: Option<String>) {
        let namespace = namespace.to_owned();
        let known = self.0.entry(SecretKey { namespace, name }).or_default();
        *known = known.take().or(needed_by);
    }

    /// Adds the Secrets that the spec of a resource names.
    fn add_named_by<K: Resource<DynamicType = ()> + serde::Serialize>(&mut self, resource: &K) {
        let namespace = resource.namespace().unwrap_or_default();

        let mut names = BTreeSet::new();
        if let Some(spec) = json!(resource).get("spec") {
            collect_secret_names(spec, &mut names);
        }
        for name in names {
            self.add(&namespace, name, Some(described(resource)));
        }
    }
}

fn described<K: Resource<DynamicType = ()>>(resource: &K) -> String {
    format!("{} {}", K::kind(&()), resource.name_any())
}

/// All kinds follow Kubernetes' names for such fields, so a new field needs no change here.
fn collect_secret_names(value: &Value, names: &mut BTreeSet<String>) {
    let name_of = |reference: &Value| reference.get("name").unwrap_or(reference).as_str().map(str::to_owned);

    for item in value.as_array().into_iter().flatten() {
        collect_secret_names(item, names);
    }

    for (field, value) in value.as_object().into_iter().flatten() {
        if field == "secretName"
            || field == "secretKeyRef"
            || field.ends_with("SecretName")
            || field.ends_with("SecretRef")
        {
            names.extend(name_of(value));
        } else if field == "secrets" || field == "imagePullSecrets" {
            names.extend(value.as_array().into_iter().flatten().filter_map(name_of));
        } else if !FREE_MAPS.contains(&field.as_str()) {
            collect_secret_names(value, names);
        }
    }
}

pub async fn run(args: Args) -> CommandResult {
    let client = args.cluster.kube.client().await?;
    let names = ClusterNames {
        cluster: args.cluster.name.resolve(&client).await?,
        namespace: client.default_namespace().to_owned(),
        domain: String::new(),
    };

    let wanted = wanted_secrets(&client, &names).await?.0;
    let reads = wanted
        .keys()
        .map(|key| read::<Secret>(&client, &key.namespace, &key.name));
    let found = bulk::send(reads.collect()).await;

    let mut secrets = Vec::new();
    let mut missing = Vec::new();
    for ((SecretKey { namespace, name }, needed_by), secret) in wanted.iter().zip(found) {
        match (secret?, needed_by) {
            (Some(secret), _) => secrets.push(secret),
            // The mistake of one team must not stop the export of the whole cluster.
            (None, Some(resource)) if *namespace != names.namespace => output::note(format_args!(
                "warning: Secret {namespace}/{name} of {resource} doesn't exist, so it isn't exported: ask its team to correct the resource"
            )),
            (None, Some(resource)) => missing.push(format!("Secret {namespace}/{name} of {resource}")),
            (None, None) => {}
        }
    }
    if !missing.is_empty() {
        return Err(CommandError::Failed(format!(
            "{} wasn't written, because these don't exist: {}; create them, or correct the resources",
            args.file.display(),
            missing.join(", ")
        )));
    }

    let namespaces: BTreeSet<String> = secrets.iter().filter_map(Secret::namespace).collect();
    let mut items: Vec<Value> = namespaces
        .iter()
        .map(|name| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}))
        .collect();
    items.extend(secrets.iter().map(|secret| json!(secret)));

    // Without it, the certificates of deleted users would be valid again.
    let former_users = read::<ConfigMap>(&client, &names.namespace, &names.former_users()).await?;
    items.extend(former_users.map(|config_map| json!(config_map)));

    if args.with_volumes {
        items.extend(state_and_claims(&client, &names).await?);
    }

    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    replace_file(&args.file, format!("{list:#}\n").as_bytes())
        .map_err(|error| CommandError::Io(format!("write {}", args.file.display()), error))?;

    let exported: Vec<String> = secrets
        .iter()
        .map(|secret| format!("{}/{}", secret.namespace().unwrap_or_default(), secret.name_any()))
        .collect();
    args.cluster
        .output
        .print(&json!({"file": args.file, "secrets": exported}), || {
            format!(
                "wrote {} Secrets{} to {}:\n  {}\n",
                exported.len(),
                if args.with_volumes {
                    ", the cluster state and the PVCs"
                } else {
                    ""
                },
                args.file.display(),
                exported.join("\n  ")
            )
        });
    Ok(ExitCode::SUCCESS)
}

/// What the operator needs to adopt the cluster's volumes in a new namespace.
async fn state_and_claims(client: &Client, names: &ClusterNames) -> Result<Vec<Value>, CommandError> {
    let namespace = &names.namespace;
    let Some(state) = read::<ConfigMap>(client, namespace, &names.identity()).await? else {
        return Err(CommandError::Failed(format!(
            "ConfigMap {namespace}/{} with the cluster state doesn't exist: see the status of the cluster",
            names.identity()
        )));
    };
    let mut items = vec![json!(state)];

    for name in [names.deleted_users(), names.finished_restores()] {
        let record = read::<ConfigMap>(client, namespace, &name).await?;
        items.extend(record.map(|config_map| json!(config_map)));
    }

    for mut claim in list::<PersistentVolumeClaim>(client, namespace).await? {
        if claim.labels().get(labels::CLUSTER) == Some(&names.cluster) {
            // With the marks of its former binding, Kubernetes would report the new PVC as Lost.
            claim
                .annotations_mut()
                .retain(|key, _| !key.starts_with("pv.kubernetes.io/"));
            claim.status = None;
            items.push(json!(portable(claim)));
        }
    }
    Ok(items)
}

async fn wanted_secrets(client: &Client, names: &ClusterNames) -> Result<WantedSecrets, CommandError> {
    let namespace = &names.namespace;
    let cluster: ProductionKafka = Objects::new(client).get(&names.cluster).await?;

    let mut wanted = WantedSecrets::default();
    wanted.add_named_by(&cluster);
    wanted.add(namespace, names.cluster_ca(), Some(described(&cluster)));
    wanted.add(namespace, names.clients_ca(), Some(described(&cluster)));
    wanted.add(namespace, names.delegation_key(), None);

    for backup in list::<KafkaBackup>(client, namespace).await? {
        if backup.spec.cluster == names.cluster {
            wanted.add_named_by(&backup);
        }
    }
    for mirror in list::<KafkaMirror>(client, namespace).await? {
        if mirror.spec.cluster == names.cluster {
            wanted.add_named_by(&mirror);
        }
    }
    for connect in list::<KafkaConnect>(client, namespace).await? {
        if connect.spec.cluster == names.cluster {
            wanted.add_named_by(&connect);
        }
    }

    let teams = cluster.spec.teams.iter().map(|team| &team.namespace);
    for namespace in teams.chain([namespace]) {
        for listed in list::<Guarded<KafkaUser>>(client, namespace).await? {
            let name = listed.name_any();
            let user = match listed.0.0 {
                Ok(user) => user,
                Err(unreadable) => {
                    output::note(plain(format_args!(
                        "warning: KafkaUser {namespace}/{name} can't be read, so only its credentials are exported: {}",
                        unreadable.error
                    )));
                    wanted.add(namespace, names::credentials(&name), None);
                    continue;
                }
            };
            if ClusterKey::named_by(&user) != ClusterKey::of(&cluster) {
                continue;
            }

            // A user that was always rejected has no credentials that an application could have.
            let has_credentials = user.status.as_ref().is_some_and(|status| status.secret.is_some());
            if has_credentials && let Some(source) = password_source(client, &user).await? {
                wanted.add(namespace, source.secret_name.clone(), Some(described(&user)));
            }
            if user.spec.authentication.kind != UserAuthenticationType::External {
                let needed_by = has_credentials.then(|| described(&user));
                wanted.add(namespace, names::credentials(&name), needed_by);
            }
        }
    }
    Ok(wanted)
}

/// A rejected spec can name any Secret, so that one counts only if it names the user, too.
async fn password_source<'a>(client: &Client, user: &'a KafkaUser) -> Result<Option<&'a PasswordFrom>, CommandError> {
    let Some(source) = &user.spec.authentication.password_from else {
        return Ok(None);
    };
    let is_rejected = user
        .status
        .as_ref()
        .is_some_and(|status| conditions::is_true(&status.conditions, ConditionType::Stalled));
    if !is_rejected {
        return Ok(Some(source));
    }

    let secret = read::<Secret>(client, &user.namespace().unwrap_or_default(), &source.secret_name).await?;
    let names_user = secret.is_some_and(|secret| has_password_of(&secret, &user.name_any()));
    Ok(names_user.then_some(source))
}

async fn list<K: Namespaced>(client: &Client, namespace: &str) -> Result<Vec<K>, CommandError> {
    let objects = Objects::in_namespace(client, namespace);
    let all = ListParams::default();
    objects.list_as("the resources", &K::plural(&()), &all).await
}

async fn read<K: Namespaced>(client: &Client, namespace: &str, name: &str) -> Result<Option<K>, CommandError> {
    let object: Option<K> = Objects::in_namespace(client, namespace).find(name).await?;
    Ok(object.map(portable))
}

/// Removes what only this Kubernetes cluster knows. With its former owner, the object would be deleted at once.
fn portable<K: Resource>(mut object: K) -> K {
    object.annotations_mut().remove(LAST_APPLIED);
    let metadata = std::mem::take(object.meta_mut());
    *object.meta_mut() = ObjectMeta {
        name: metadata.name,
        namespace: metadata.namespace,
        labels: metadata.labels,
        annotations: metadata.annotations,
        ..ObjectMeta::default()
    };
    object
}

/// Only the owner can read the new file. If writing fails, the previous export stays.
fn replace_file(path: &Path, content: &[u8]) -> io::Result<()> {
    let temporary = path.with_added_extension(format!("{}.tmp", std::process::id()));

    let mut options = OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);

    let mut file = options.open(&temporary)?;
    let written = file.write_all(content).and_then(|()| file.sync_all());
    drop(file);

    let replaced = written.and_then(|()| fs::rename(&temporary, path));
    if replaced.is_err() {
        fs::remove_file(&temporary)?;
    }
    replaced
}

#[cfg(test)]
mod tests {
    use super::*;
    use kube::CustomResourceExt as _;

    /// A value for a schema in which each field whose name has "secret" names a Secret after its path.
    fn example(schema: &Value, path: &str, expected: &mut BTreeSet<String>) -> Value {
        if let Some(properties) = schema["properties"].as_object() {
            let fields = properties.iter();
            return fields
                .map(|(name, field)| (name.clone(), example(field, &format!("{path}.{name}"), expected)))
                .collect();
        }
        if schema["type"] == "array" {
            return json!([example(&schema["items"], path, expected)]);
        }

        let field = path.trim_end_matches(".name").rsplit('.').next().unwrap();
        // An alias is a copy that the operator makes again.
        if field.to_lowercase().contains("secret") && !field.ends_with("Alias") {
            expected.insert(path.to_owned());
        }
        json!(path)
    }

    #[test]
    fn every_field_that_names_a_secret_is_found() {
        for crd in [
            ProductionKafka::crd(),
            KafkaUser::crd(),
            KafkaBackup::crd(),
            KafkaMirror::crd(),
            KafkaConnect::crd(),
        ] {
            let schema = &json!(crd)["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"];
            let mut expected = BTreeSet::new();
            let mut spec = example(schema, "spec", &mut expected);
            spec["config"] = json!({"secretName": "only a setting"});

            let mut found = BTreeSet::new();
            collect_secret_names(&spec, &mut found);
            assert!(!found.is_empty());
            assert_eq!(found, expected);
        }
    }
}
