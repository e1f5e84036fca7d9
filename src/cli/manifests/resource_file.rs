//! Reads the single `ProductionKafka` of a file, like `kubectl` would. Other resources are skipped, because files often
//! contain several kinds.

use super::text::{self, TextError};
use super::yaml::{self, YamlError};
use kube::{CustomResourceExt as _, Resource};
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::crd_schema::{self, Patterns, SchemaCheck, UnknownField};
use serde_json::Value;
use std::io::Read;
use std::path::{Path, PathBuf};

/// Why a file has no usable resource.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    #[error("read {path}")]
    Read {
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
    #[error("read {path}")]
    Text {
        path: PathBuf,
        #[source]
        source: TextError,
    },
    #[error(transparent)]
    Yaml(#[from] YamlError),
    #[error("{0}")]
    Document(String),
    #[error("{0}; {1}")]
    Space(YamlError, String),
    #[error("the file holds {0} resources of kind ProductionKafka; it must have exactly one")]
    Several(usize),
    #[error("the file holds no resource of kind ProductionKafka: {0}")]
    None(String),
    #[error("the ProductionKafka has no metadata.name")]
    Name,
    #[error("the file names namespace {file}, the command line {given}")]
    Namespace { file: String, given: String },
    #[error("{path}: {problem}")]
    Field { path: String, problem: String },
}

/// Reads a file, or standard input for `-`.
pub fn read(path: &Path) -> Result<String, FileError> {
    let bytes = if path == Path::new("-") {
        read_limited(crate::cli::output::activity::stdin())
    } else {
        std::fs::File::open(path).and_then(read_limited)
    };

    let path = path.to_owned();
    match bytes {
        Ok(bytes) => text::decode(&bytes).map_err(|source| FileError::Text { path, source }),
        Err(source) => Err(FileError::Read { path, source }),
    }
}

fn read_limited(source: impl Read) -> std::io::Result<Vec<u8>> {
    const MAX_MIB: u64 = 256;

    let mut limited = source.take(MAX_MIB << 20);
    let mut bytes = Vec::new();
    limited.read_to_end(&mut bytes)?;
    if limited.limit() == 0 {
        return Err(std::io::Error::other(format!("it has {MAX_MIB} MiB or more: split it")));
    }
    Ok(bytes)
}

/// The resource with its namespace: from the file, else `given`, else `otherwise`.
pub fn cluster(document: Value, given: Option<&str>, otherwise: &str) -> Result<ProductionKafka, FileError> {
    let mut resource = parse_cluster_resource(document)?;
    if resource.metadata.name.is_none() {
        return Err(FileError::Name);
    }

    if let (Some(file), Some(given)) = (&resource.metadata.namespace, given)
        && file != given
    {
        return Err(FileError::Namespace {
            file: file.clone(),
            given: given.to_owned(),
        });
    }

    let namespace = resource
        .metadata
        .namespace
        .get_or_insert_with(|| given.unwrap_or(otherwise).to_owned());
    if namespace.is_empty() {
        otherwise.clone_into(namespace);
    }
    Ok(resource)
}

/// The single `ProductionKafka`.
pub fn single_cluster(documents: Vec<Value>) -> Result<Value, FileError> {
    let mut found = Vec::new();
    let mut others = Vec::new();
    for resource in documents {
        match kind_of(&resource) {
            Some("ProductionKafka") => found.push(resource),
            other => others.push(other.unwrap_or("a resource without kind").to_owned()),
        }
    }

    let count = found.len();
    match (found.pop(), count) {
        (Some(resource), 1) => Ok(resource),
        (None, _) => Err(FileError::None(describe_contents(&others))),
        _ => Err(FileError::Several(count)),
    }
}

/// All resources, also those inside a `List`.
pub fn documents(text: &str) -> Result<Vec<Value>, FileError> {
    let documents: Vec<Value> = yaml::documents(text).map_err(|error| match text::odd_space(text) {
        Some(space) => FileError::Space(error, space),
        None => FileError::Yaml(error),
    })?;
    Ok(documents
        .into_iter()
        .flat_map(items)
        .map(|item| item.resource)
        .collect())
}

pub fn kind_of(resource: &Value) -> Option<&str> {
    resource.get("kind").and_then(Value::as_str)
}

pub struct Item {
    pub resource: Value,
    /// Its path in the document, such as `items[2].`.
    pub prefix: String,
}

/// The resources of a list, which `kubectl get -o yaml` writes, or the resource itself.
///
/// For kubectl, whatever has `items` is a list. Items without a type get that of their list.
pub fn items(mut resource: Value) -> Vec<Item> {
    let Some(listed) = resource
        .get_mut("items")
        .and_then(Value::as_array_mut)
        .map(std::mem::take)
    else {
        let prefix = String::new();
        return vec![Item { resource, prefix }];
    };
    let kind = kind_of(&resource).map(|kind| kind.strip_suffix("List").unwrap_or(kind));

    let mut all = Vec::new();
    for (index, mut item) in listed.into_iter().enumerate() {
        let is_missing = |field: &str| item.get(field).and_then(Value::as_str).is_none_or(str::is_empty);
        if is_missing("kind")
            && is_missing("apiVersion")
            && let Some(fields) = item.as_object_mut()
        {
            fields.insert("kind".to_owned(), kind.into());
            fields.insert("apiVersion".to_owned(), resource.get("apiVersion").cloned().into());
        }

        all.push(Item {
            resource: item,
            prefix: format!("items[{index}]."),
        });
    }
    all
}

/// Describes what the file contains instead.
pub fn describe_contents(kinds: &[String]) -> String {
    const MAX_LISTED_KINDS: usize = 5;

    if kinds.is_empty() {
        return "it's empty".to_owned();
    }

    let meant = kinds.iter().find(|kind| kind.eq_ignore_ascii_case("ProductionKafka"));
    if let Some(meant) = meant {
        return format!("write kind: ProductionKafka instead of {meant}");
    }

    let more = if kinds.len() > MAX_LISTED_KINDS { ", …" } else { "" };
    let kinds: Vec<&str> = kinds.iter().take(MAX_LISTED_KINDS).map(String::as_str).collect();
    format!("it holds {}{more}", kinds.join(", "))
}

fn parse_cluster_resource(mut resource: Value) -> Result<ProductionKafka, FileError> {
    let wanted = ProductionKafka::api_version(&());
    if let Some(given) = resource
        .get("apiVersion")
        .filter(|given| given.as_str() != Some(&wanted))
    {
        let problem = format!("{given} doesn't exist: write {wanted}");
        return Err(FileError::Field {
            path: "apiVersion".to_owned(),
            problem,
        });
    }

    for warning in schema_warnings(&mut resource) {
        crate::cli::output::note(format_args!("warning: {warning}"));
    }

    // By reference, like the import from Strimzi, so that the binary has only one copy of this large parser.
    serde_path_to_error::deserialize(&resource).map_err(|error| FileError::Field {
        path: error.path().to_string(),
        problem: error.into_inner().to_string(),
    })
}

/// Problems that the API server would reject, but these commands ignore. Removes empty fields, like the API server.
fn schema_warnings(resource: &mut Value) -> Vec<String> {
    let schema = crd_schema::of(&ProductionKafka::crd());
    let schema = schema.pointer("/properties/spec").unwrap_or_default();
    let unknown = resource
        .get_mut("spec")
        .map(|spec| SchemaCheck::of(spec, schema, "spec", &mut Patterns::default()).unknown);

    let describe = |field: UnknownField| {
        let hint = field.meant.map_or_default(|meant| format!(" (is {meant} meant?)"));
        format!("{}{hint} doesn't exist and is ignored", field.path)
    };
    let mut warnings: Vec<String> = unknown.into_iter().flatten().map(describe).collect();

    if resource.get("apiVersion").is_none() {
        warnings.push(format!(
            "apiVersion is missing: write {}",
            ProductionKafka::api_version(&())
        ));
    }
    warnings
}

#[cfg(test)]
mod tests {
    use super::*;

    const EXAMPLE: &str = include_str!("../../../examples/production.yaml");

    fn resource(text: &str, given: Option<&str>, otherwise: &str) -> Result<ProductionKafka, FileError> {
        cluster(single_cluster(documents(text)?)?, given, otherwise)
    }

    #[test]
    fn the_cluster_is_found_among_other_resources() {
        let resource = resource(EXAMPLE, None, "default").unwrap();
        assert_eq!(resource.metadata.name.as_deref(), Some("orders"));
        assert_eq!(resource.metadata.namespace.as_deref(), Some("kafka"));
        assert_eq!(resource.spec.node_pools.len(), 2);
    }

    #[test]
    fn json_is_accepted_and_the_namespace_comes_from_the_file_the_flag_or_the_context() {
        let spec = r#"{"nodePools": [], "listeners": []}"#;
        let json = |metadata: &str| {
            format!(
                r#"{{"kind": "ProductionKafka", "apiVersion": "productionkafka.dev/v1alpha1", "metadata": {metadata}, "spec": {spec}}}"#
            )
        };
        let parse = |metadata: &str, given: Option<&str>| resource(&json(metadata), given, "context");
        let namespace = |metadata: &str, given| parse(metadata, given).unwrap().metadata.namespace.unwrap();

        assert_eq!(namespace(r#"{"name": "a"}"#, None), "context");
        assert_eq!(namespace(r#"{"name": "a"}"#, Some("given")), "given");
        assert_eq!(namespace(r#"{"name": "a", "namespace": "file"}"#, Some("file")), "file");

        let error = parse(r#"{"name": "a", "namespace": "file"}"#, Some("given")).unwrap_err();
        assert_eq!(
            error.to_string(),
            "the file names namespace file, the command line given"
        );
        assert!(matches!(parse("{}", None), Err(FileError::Name)));
    }

    #[test]
    fn lists_and_empty_sections_are_read_like_kubectl_does() {
        let text = EXAMPLE.replace("\nspec:\n", "\nspec:\n  quotas:\n  # producerByteRate: 1\n");
        let documents: Vec<Value> = yaml::documents(&text).unwrap();
        let list = serde_json::json!({"kind": "List", "apiVersion": "v1", "items": documents});
        assert_eq!(resource(&list.to_string(), None, "x").unwrap().spec.node_pools.len(), 2);
    }

    #[test]
    fn what_the_api_server_would_reject_is_a_warning() {
        let mut resource = serde_json::json!({"spec": {"tunning": {}}});
        assert_eq!(
            schema_warnings(&mut resource),
            [
                "spec.tunning (is tuning meant?) doesn't exist and is ignored",
                "apiVersion is missing: write productionkafka.dev/v1alpha1"
            ]
        );
    }

    #[test]
    fn a_file_without_exactly_one_valid_cluster_is_an_error() {
        const HEAD: &str = "kind: ProductionKafka\napiVersion: productionkafka.dev/v1alpha1\nmetadata: {name: a}\n";
        let two = format!("{EXAMPLE}\n---\n{EXAMPLE}");
        for (text, expected) in [
            ("kind: Secret", "no resource of kind ProductionKafka: it holds Secret"),
            (
                "kind: productionkafka",
                "write kind: ProductionKafka instead of productionkafka",
            ),
            ("", "it's empty"),
            (
                &EXAMPLE.replace("/v1alpha1", "/v2"),
                r#"apiVersion: "productionkafka.dev/v2" doesn't exist"#,
            ),
            (&two, "the file holds 2 resources of kind ProductionKafka"),
            ("a: [", "not valid YAML"),
            ("a:\u{a0}1\nb: 2", "line 1 has the character U+00A0"),
            (
                &format!("{HEAD}spec: {{listeners: [], nodePools: [{{name: a, roles: [Broker], replicas: '3'}}]}}"),
                "spec.nodePools[0].replicas: invalid type",
            ),
        ] {
            let error = resource(text, None, "x").unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }

        assert!(matches!(
            read(Path::new("/nowhere/x.yaml")),
            Err(FileError::Read { .. })
        ));
    }
}
