//! `import strimzi`: reads the resources, and prints what `crate::strimzi` makes of them. Secrets are read only if they
//! are printed.

use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::flags::{self, KubeFlags, ManifestFlag};
use crate::cli::kubernetes::objects::Objects;
use crate::cli::manifests::resource_file;
use crate::cli::output::terminal::plain;
use crate::cli::{output, validate};
use crate::k8s::request::{allowed, bounded};
use crate::strimzi::convert::{ADD_ONS, STRIMZI, convert};
use crate::strimzi::options::{MIRROR_USER_SUFFIX, Options};
use crate::strimzi::output::{Import, Origin, Part, SecretCopy};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{Api, ListParams};
use kube::core::DynamicObject;
use kube::{Client, ResourceExt as _};
use productionkafka_api::json;
use productionkafka_runtime::telemetry::with_causes;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

const NEW_USER_TIMEOUT: Duration = Duration::from_mins(1);

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Resources go to standard output. Standard error has a note for each field without an equivalent, in this \
order: not converted, applications break, a setting is lost, for information.

Exit codes: 0 every resource was converted; 3 some weren't, or a Secret is missing; 1 an error."
)]
pub struct Args {
    /// Files or folders with Strimzi's resources and their Secrets, or `-` for standard input. By default, the namespace is read.
    #[arg(short, long, num_args = 1..)]
    file: Vec<PathBuf>,
    /// What to print. By default: cluster, mirror and workloads.
    #[arg(long, value_delimiter = ',')]
    part: Vec<Part>,
    /// Name of the new cluster for a Kafka. By default, OLD-pk.
    #[arg(long, value_name = "OLD=NEW", value_parser = rename)]
    rename: Vec<(String, String)>,
    /// Keep the bootstrap addresses, the cluster CA, and the names of users' Secrets.
    #[arg(long)]
    keep_client_config: bool,
    /// Keep internal listeners without TLS or login, and topics that are created by writing, as exceptions up to this day.
    #[arg(long, value_name = "YYYY-MM-DD", value_parser = last_day)]
    exceptions_until: Option<jiff::civil::Date>,
    #[command(flatten)]
    kube: KubeFlags,
    #[command(flatten)]
    output: ManifestFlag,
}

fn rename(text: &str) -> Result<(String, String), &'static str> {
    let (old, new) = text
        .split_once('=')
        .filter(|(old, new)| old != new)
        .ok_or("write OLD=NEW with two different names, because both clusters are in one namespace")?;
    Ok((flags::name(old)?, flags::name(new)?))
}

fn last_day(text: &str) -> Result<jiff::civil::Date, &'static str> {
    jiff::civil::Date::strptime("%Y-%m-%d", text).map_err(|_| "write a date such as 2027-03-31")
}

pub async fn run(args: Args) -> CommandResult {
    let client = if args.file.is_empty() {
        Some(args.kube.client().await?)
    } else {
        None
    };
    if let Some(client) = &client
        && args.part.contains(&Part::Secrets)
    {
        wait_for_new_users(client).await?;
    }

    let mut objects = match &client {
        Some(client) => list_strimzi_resources(client).await?,
        None => args
            .file
            .iter()
            .map(|path| file_or_folder(path))
            .collect::<Result<Vec<_>, _>>()?
            .concat(),
    };

    let has_type = |object: &DynamicObject, prefix: &str| {
        object
            .types
            .as_ref()
            .is_some_and(|types| format!("{}/{}/", types.api_version, types.kind).starts_with(prefix))
    };
    if !objects.iter().any(|object| has_type(object, STRIMZI)) {
        return Err(CommandError::Failed(format!(
            "found no resource of {STRIMZI}: check the namespace or the files"
        )));
    }

    let used = objects
        .iter()
        .filter(|object| has_type(object, STRIMZI) || has_type(object, "v1/Secret/"));
    let namespaces: BTreeSet<String> = used
        .filter_map(DynamicObject::namespace)
        .chain(args.kube.namespace)
        .collect();
    let (Some(namespace), 1) = (namespaces.first(), namespaces.len()) else {
        return Err(CommandError::Failed(format!(
            "import needs exactly one namespace, and the input and -n name {:?}: set -n, and pass only its resources",
            Vec::from_iter(&namespaces)
        )));
    };

    for old in unknown_clusters(&args.rename, &objects) {
        output::note(format_args!(
            "warning: the input has no Kafka {old}, so its --rename has no effect: check the name"
        ));
    }

    let secrets: Vec<DynamicObject> = objects
        .extract_if(.., |object| has_type(object, "v1/Secret/"))
        .collect();
    let options = Options {
        new_names: args.rename.into_iter().collect(),
        keeps_client_config: args.keep_client_config,
        exceptions_until: args.exceptions_until,
    };
    let import = convert_and_validate(objects, namespace, &options);
    let parts = if args.part.is_empty() {
        vec![Part::Cluster, Part::Mirror, Part::Workloads]
    } else {
        args.part
    };

    let mut is_incomplete = import
        .notes
        .keys()
        .any(|note| note.is_failure && parts.contains(&note.part));
    if parts.contains(&Part::Secrets) {
        for copy in &import.secrets {
            match build_secret_copy(copy, namespace, client.as_ref(), &secrets).await {
                Ok(secret) => args.output.print(&secret)?,
                Err(why) => {
                    output::note(plain(format_args!("not converted: Secret {}: {why}", copy.name)));
                    is_incomplete = true;
                }
            }
        }
    }

    for resource in parts.iter().filter_map(|part| import.resources.get(part)).flatten() {
        args.output.print(resource)?;
    }

    import.report(&parts).iter().map(plain).for_each(output::note);
    if let Some(day) = args.exceptions_until
        && day < jiff::tz::Offset::UTC.to_datetime(jiff::Timestamp::now()).date()
    {
        output::note(format_args!(
            "warning: --exceptions-until {day} is in the past, so the exceptions have expired: choose a later day"
        ));
    }
    Ok(exit_code(is_incomplete))
}

/// A misspelt name would give the new cluster the default name, and a cluster can't be renamed later.
fn unknown_clusters<'a>(renames: &'a [(String, String)], objects: &[DynamicObject]) -> Vec<&'a str> {
    // The topics and users of a cluster can be imported without its `Kafka`.
    let is_known = |name: &str| {
        objects.iter().any(|object| {
            let is_kafka = object.types.as_ref().is_some_and(|types| types.kind == "Kafka");
            let cluster = object.labels().get("strimzi.io/cluster");
            (is_kafka && object.name_any() == name) || cluster.is_some_and(|cluster| cluster == name)
        })
    };
    let names = renames.iter().map(|(old, _)| old.as_str());
    names.filter(|name| !is_known(name)).collect()
}

fn convert_and_validate(objects: Vec<DynamicObject>, namespace: &str, options: &Options) -> Import {
    let mut import = convert(objects, namespace, options);
    let errors = validate::errors(import.resources.values().flatten(), namespace);
    import.leave_out_invalid(errors);
    import
}

/// Of a folder, the files that `kubectl apply -f` reads.
fn file_or_folder(path: &Path) -> Result<Vec<DynamicObject>, CommandError> {
    if !path.is_dir() {
        return file(path);
    }

    let paths = std::fs::read_dir(path).and_then(|entries| {
        let paths = entries.map(|entry| Ok(entry?.path()));
        paths.collect::<std::io::Result<BTreeSet<PathBuf>>>()
    });
    let paths = paths.map_err(|error| CommandError::Io(format!("read {}", path.display()), error))?;

    let mut objects = Vec::new();
    for path in paths.iter().filter(|path| path.is_file()) {
        let extension = path.extension().and_then(|extension| extension.to_str());
        if matches!(extension, Some("yaml" | "yml" | "json")) {
            objects.extend(file(path)?);
        }
    }
    Ok(objects)
}

fn file(path: &Path) -> Result<Vec<DynamicObject>, CommandError> {
    // The later lines of a YAML error quote the file, which may have Secrets.
    let failed = |error: &dyn std::error::Error| {
        CommandError::Failed(format!(
            "{}: {}",
            path.display(),
            with_causes(error).lines().next().unwrap_or_default()
        ))
    };

    let documents = resource_file::read(path)
        .and_then(|text| resource_file::documents(&text))
        .map_err(|error| failed(&error))?;
    documents
        .into_iter()
        .map(|document| serde_path_to_error::deserialize(document).map_err(|error| failed(&error)))
        .collect()
}

/// Strimzi takes some seconds to create the Secret of the mirror's user. One that stays missing is reported later.
async fn wait_for_new_users(client: &Client) -> Result<(), CommandError> {
    let is_new = |object: &DynamicObject| {
        let is_recent = object
            .creation_timestamp()
            .is_some_and(|time| time.0.duration_until(jiff::Timestamp::now()).unsigned_abs() < NEW_USER_TIMEOUT);
        object.name_any().ends_with(MIRROR_USER_SUFFIX) && is_recent && object.data.get("status").is_none()
    };

    while list_strimzi_resources(client).await?.iter().any(is_new) {
        tokio::time::sleep(Duration::from_secs(2)).await;
    }
    Ok(())
}

async fn list_strimzi_resources(client: &Client) -> Result<Vec<DynamicObject>, CommandError> {
    let group = bounded(
        "find",
        "the API group",
        STRIMZI,
        "*",
        kube::discovery::group(client, STRIMZI),
    )
    .await?;

    let mut all = Vec::new();
    for (resource, _) in group.resources_by_stability() {
        let api = Api::<DynamicObject>::default_namespaced_with(client.clone(), &resource);
        let objects = Objects {
            api,
            kind: "Strimzi's resources",
        };
        all.extend(
            objects
                .list_as(objects.kind, &resource.plural, &ListParams::default())
                .await?,
        );
    }
    all.extend(add_ons(client).await?);
    Ok(all)
}

/// A `KafkaAccess` is in the namespace of its application, so all namespaces are searched.
async fn add_ons(client: &Client) -> Result<Vec<DynamicObject>, CommandError> {
    let namespace = client.default_namespace();
    let params = ListParams::default();
    let mut all = Vec::new();

    for add_on in ADD_ONS {
        let Some(resource) = crate::cli::kubernetes::discovery::kind(client, add_on.group, add_on.kind).await? else {
            continue;
        };

        let api = Api::<DynamicObject>::all_with(client.clone(), &resource);
        match allowed(bounded("list", add_on.kind, "*", "*", api.list(&params)).await)? {
            Some(found) => all.extend(found),
            None => output::note(format_args!(
                "note: you may not list each {}: check that none uses this Kafka",
                add_on.kind
            )),
        }
    }

    all.retain(|object| {
        let of_kafka = object.data.pointer("/spec/kafka/namespace").and_then(Value::as_str);
        of_kafka.or(object.metadata.namespace.as_deref()) == Some(namespace)
    });
    Ok(all)
}

async fn build_secret_copy(
    copy: &SecretCopy,
    namespace: &str,
    client: Option<&Client>,
    secrets_in_files: &[DynamicObject],
) -> Result<Value, String> {
    let mut data = BTreeMap::<&str, ByteString>::new();
    for copied in &copy.keys {
        let value = match &copied.from {
            Origin::Text(text) => text.clone().into_bytes(),
            Origin::Secret { name, key } => {
                let found: Option<Secret> = match client {
                    Some(client) => {
                        let found = Objects::new(client).find(&flags::name(name)?).await;
                        found.map_err(|error| error.to_string())?
                    }
                    None => secrets_in_files
                        .iter()
                        .find(|object| object.name_any() == *name)
                        .and_then(|object| json::typed(object).ok()),
                };

                let Secret { data, string_data, .. } = found.unwrap_or_default();
                let value = string_data
                    .and_then(|mut entries| entries.remove(key))
                    .map(String::into_bytes)
                    .or_else(|| Some(data?.remove(key)?.0));
                value.ok_or_else(|| {
                    format!(
                        "found no Secret {name} with a readable key {key}: wait until Strimzi has created it, or add \
                         it to the files"
                    )
                })?
            }
        };

        if copied.to == "tls.crt"
            && let Ok(ca) = productionkafka_decisions::pki::inspect(&String::from_utf8_lossy(&value))
        {
            output::note(format_args!(
                "for information: the CA in Secret {} is valid until {}",
                copy.name,
                ca.not_after.strftime("%Y-%m-%d")
            ));
        }

        // Several CAs go into one file.
        data.entry(copied.to)
            .and_modify(|content| content.0.push(b'\n'))
            .or_default()
            .0
            .extend(value);
    }

    Ok(json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": copy.name, "namespace": namespace, "annotations": copy.annotations},
        "data": data,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rename_of_a_cluster_that_the_input_lacks_is_found() {
        let objects = file(Path::new("e2e/inputs/strimzi/running.yaml")).unwrap();
        let renames = ["orders=a", "ordres=b"].map(|text| rename(text).unwrap());

        assert_eq!(unknown_clusters(&renames, &objects), ["ordres"]);
    }

    #[test]
    fn nothing_is_written_that_validate_rejects() {
        let topic = |name: &str, spec: Value| {
            let metadata = json!({"name": name, "labels": {"strimzi.io/cluster": "orders"}});
            let topic =
                json!({"apiVersion": "kafka.strimzi.io/v1", "kind": "KafkaTopic", "metadata": metadata, "spec": spec});
            serde_json::from_value(topic).unwrap()
        };
        let mut objects = file(Path::new("e2e/inputs/strimzi/running.yaml")).unwrap();
        objects.push(topic("too-wide", json!({"replicas": 7})));
        objects.push(topic("misspelt", json!({"config": {"retention.mss": 1}})));

        let import = convert_and_validate(objects, "kafka", &Options::default());

        let written = || import.resources.values().flatten();
        assert_eq!(validate::errors(written(), "kafka").concat(), Vec::<String>::new());
        assert!(written().any(|resource| resource["metadata"]["name"] == "misspelt"));

        let notes = import.report(&[Part::Cluster]).join("\n");
        for expected in ["not converted: KafkaTopic too-wide", "is retention.ms meant?"] {
            assert!(notes.contains(expected), "{notes}");
        }
    }
}
