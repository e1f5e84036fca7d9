//! Checks a new resource as the API server does: its metadata, and the schema and CEL rules of its CRD.

use super::problem::{Problems, ResourceId, Severity};
use crate::cli::crd;
use kube::Resource as _;
use kube_cel::{CompiledSchema, ErrorKind};
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::crd_schema::{self, Patterns, SchemaCheck};
use productionkafka_decisions::model::text::similar_names::nearest;
use productionkafka_decisions::model::validate::metadata;
use productionkafka_decisions::model::{Findings, KafkaVersion};
use serde_json::{Value, json};
use std::cell::OnceCell;
use std::collections::BTreeMap;

const DNS_LABEL: &str = "[a-z0-9]([-a-z0-9]*[a-z0-9])?";

/// Fields of the metadata that `kubectl get` prints, and that don't matter for a new resource.
const UNUSED_METADATA: [&str; 11] = [
    "creationTimestamp",
    "deletionGracePeriodSeconds",
    "deletionTimestamp",
    "finalizers",
    "generateName",
    "generation",
    "managedFields",
    "ownerReferences",
    "resourceVersion",
    "selfLink",
    "uid",
];

struct Definition {
    schema: Value,
    rules: OnceCell<CompiledSchema>,
}

pub struct ApiServer {
    /// By kind.
    definitions: BTreeMap<String, Definition>,
    patterns: Patterns,
}

pub fn text_at<'a>(resource: &'a Value, pointer: &str) -> &'a str {
    resource.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

/// The schema of a CRD without the status, and with the fields that every resource has.
fn manifest_schema(of_crd: &Value) -> Value {
    let texts = json!({"type": "object", "additionalProperties": {"type": "string"}});
    let metadata = json!({
        "name": {"type": "string", "maxLength": 253, "pattern": format!(r"^{DNS_LABEL}(\.{DNS_LABEL})*$")},
        "namespace": {"type": "string", "maxLength": 63, "pattern": format!("^({DNS_LABEL})?$")},
        "labels": texts,
        "annotations": texts,
    });

    json!({
        "type": "object",
        "required": ["apiVersion", "metadata", "spec"],
        "x-kubernetes-validations": of_crd.get("x-kubernetes-validations"),
        "properties": {
            "apiVersion": {"enum": [ProductionKafka::api_version(&())]},
            "kind": {},
            "metadata": {"type": "object", "required": ["name"], "properties": metadata},
            "spec": of_crd.pointer("/properties/spec"),
        },
    })
}

/// Replaces the regular expressions of the two fields that people most often get wrong.
fn with_examples(mut violations: Findings, resource: &Value) -> Findings {
    // Such a name can only fail the pattern.
    let name_has_valid_length = (1..=253).contains(&text_at(resource, "/metadata/name").len());

    for finding in &mut violations.0 {
        if finding.path == "spec.version" {
            finding.message = format!(
                "write a supported version, with three numbers: {}",
                KafkaVersion::known()
            );
        } else if finding.path == "metadata.name" && name_has_valid_length {
            "Kubernetes takes only lower-case letters, digits, '-' and '.': rename it".clone_into(&mut finding.message);
            if text_at(resource, "/kind") == "KafkaTopic" {
                finding
                    .message
                    .push_str(", and write the name in Kafka into spec.topicName");
            }
        }
    }
    violations
}

impl ApiServer {
    pub fn new() -> Self {
        let definitions = crd::all().map(|crd| {
            let schema = manifest_schema(&crd_schema::of(&crd));
            (
                crd.spec.names.kind,
                Definition {
                    schema,
                    rules: OnceCell::new(),
                },
            )
        });
        Self {
            definitions: definitions.into(),
            patterns: Patterns::default(),
        }
    }

    /// Other projects have kinds of the same names, so only a missing or misspelt group counts as this operator's.
    pub fn is_own(&self, resource: &Value) -> bool {
        let own = ProductionKafka::group(&());
        let group = text_at(resource, "/apiVersion").split('/').next().unwrap_or_default();
        let is_mistake = || !group.contains('.') || nearest(group, [own.as_ref()].into_iter()).is_some();

        group == own || (self.definitions.contains_key(text_at(resource, "/kind")) && is_mistake())
    }

    /// Returns whether the operator's rules can be checked, too. The resource then has its defaults.
    pub fn check(&mut self, id: ResourceId, resource: &mut Value, problems: &mut Problems) -> bool {
        let kind = text_at(resource, "/kind");
        let Some(definition) = self.definitions.get(kind) else {
            let kinds: Vec<&str> = self.definitions.keys().map(String::as_str).collect();
            problems.add(
                id,
                Severity::Error,
                "kind",
                format!("there is no such kind: write one of {}", kinds.join(", ")),
            );
            return false;
        };

        remove_unused(resource);
        let check = SchemaCheck::of(resource, &definition.schema, "", &mut self.patterns);
        for field in check.unknown {
            let remedy = field.meant.map_or_else(
                || "remove it, or check its indentation".to_owned(),
                |meant| format!("is {meant} meant?"),
            );
            problems.add(
                id,
                Severity::Error,
                field.path,
                format!("there is no such field: {remedy}"),
            );
        }
        if !check.violations.0.is_empty() {
            problems.add_findings(id, with_examples(check.violations, resource));
            return false;
        }
        problems.add_findings(id, check_metadata(resource));

        let rules = definition
            .rules
            .get_or_init(|| kube_cel::compile_schema(&definition.schema));
        let Err(errors) = kube_cel::validate_compiled(rules, resource, None) else {
            return true;
        };
        for error in errors.into_vec() {
            // The rules of a whole new resource are all about its name.
            let field = if error.field_path.is_empty() {
                "metadata.name"
            } else {
                &error.field_path
            };
            let message = if error.kind == ErrorKind::ValidationFailure {
                error.message
            } else {
                format!("the rule `{}` can't be evaluated: {}", error.rule, error.message)
            };
            problems.add(id, Severity::Error, field, message);
        }
        false
    }
}

fn remove_unused(resource: &mut Value) {
    if let Some(fields) = resource.as_object_mut() {
        fields.remove("status");
    }
    if let Some(metadata) = resource.get_mut("metadata").and_then(Value::as_object_mut) {
        metadata.retain(|name, _| !UNUSED_METADATA.contains(&name.as_str()));
    }
}

fn check_metadata(resource: &Value) -> Findings {
    let map = |pointer| {
        let entries = resource
            .pointer(pointer)
            .and_then(Value::as_object)
            .into_iter()
            .flatten();
        entries
            .map(|(key, value)| (key.clone(), text_at(value, "").to_owned()))
            .collect()
    };

    let mut findings = Findings::default();
    metadata::syntax(
        &map("/metadata/labels"),
        &map("/metadata/annotations"),
        "metadata",
        &mut findings,
    );
    findings
}
