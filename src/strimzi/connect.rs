//! Converts a `KafkaConnect` or a `KafkaConnector`.

use super::fields::{Source, merged};
use super::output::Draft;
use super::pods;
use super::weight::Weight;
use productionkafka_decisions::model::connect::SecretReference;
use productionkafka_decisions::model::validate::literal_secrets::is_literal_secret;
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;

/// `acls`: those of the user with which the old workers log in.
pub fn workers(source: &mut Source, cluster: &str, connectors: &[Draft], acls: Option<&Value>) -> Draft {
    // The operator gives the workers their address and credentials.
    source.take_fields("/spec", &["bootstrapServers", "tls", "authentication"]);
    let access = if acls.is_some() {
        "with the ACLs of the old one"
    } else {
        "who may use no topic yet: add roles"
    };
    source.note(
        Weight::Breaks,
        "/spec/authentication",
        format!("the workers log in to {cluster} as a user of their own, {access}"),
    );

    source.take_fields(
        "/spec",
        &[
            "groupId",
            "configStorageTopic",
            "statusStorageTopic",
            "offsetStorageTopic",
        ],
    );
    source.note(
        Weight::Breaks,
        "/spec/groupId",
        "the workers get a new group and new internal topics, and their REST API is closed: write a KafkaConnector \
         for each connector that has none",
    );
    source.note(
        Weight::Breaks,
        "/spec",
        "the workers can connect to Kafka only: allow your databases and downloads in egress (docs/connect.md)",
    );

    let mut own_config = source.settings("/spec/config");
    replace_passwords(source, &mut own_config);

    let settings = connectors
        .iter()
        .filter_map(|connector| connector.spec.get("config")?.as_object())
        .chain([&own_config])
        .flat_map(|config| config.values().filter_map(Value::as_str));
    let secrets: BTreeSet<&str> = settings
        .flat_map(SecretReference::all)
        .flatten()
        .map(|reference| reference.secret)
        .collect();

    // Strimzi's defaults.
    let converter = "org.apache.kafka.connect.json.JsonConverter";
    let config = merged(
        json!({"key.converter": converter, "value.converter": converter}),
        own_config.clone().into(),
    );

    let spec = json!({
        "cluster": cluster,
        "version": pods::version(source, "/spec/version"),
        "replicas": source.convert("/spec/replicas", Value::as_i64).unwrap_or(3),
        "plugins": convert_plugins(source),
        "secrets": secrets,
        "acls": acls,
        "config": config,
    });
    let spec = merged(spec, pods::settings(source, "/spec", None));
    Draft::new("KafkaConnect", &source.name.replace('.', "-"), spec)
}

/// Replaces passwords by references to a Secret, because the API server would reject them.
fn replace_passwords(source: &mut Source, config: &mut Map<String, Value>) {
    let secret = format!("{}-passwords", source.name);
    for (key, value) in config {
        let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        // A reference for another config provider is reported as such.
        if text.starts_with("${") || !is_literal_secret(key, &text) {
            continue;
        }

        *value = SecretReference { secret: &secret, key }.text().into();
        source.note(
            Weight::Breaks,
            &format!("/spec/config/{key}"),
            format!("has a password, so it's left out: create the Secret {secret} with the value under the key {key}"),
        );
    }
}

fn convert_plugins(source: &mut Source) -> Vec<Value> {
    let archive = |artifact: &Value| {
        let is_known =
            matches!(artifact.get("type")?.as_str()?, "jar" | "tgz" | "zip") && artifact.as_object()?.len() == 3;
        is_known.then_some(json!({"url": artifact.get("url")?, "sha512": artifact.get("sha512sum")?}))
    };
    let convert_plugin = |plugin: &Value| {
        let name = plugin.get("name")?.as_str()?.replace('_', "-");
        let artifacts = plugin.get("artifacts")?.as_array()?;
        let archives = artifacts.iter().map(archive).collect::<Option<Vec<Value>>>()?;
        if archives.is_empty() {
            return None;
        }
        Some(json!({"name": name, "archives": archives}))
    };

    let mut converted = Vec::new();
    for path in [source.items("/spec/build/plugins"), source.items("/spec/plugins")].concat() {
        converted.extend(source.convert(&path, convert_plugin));
        let name = source.get(&format!("{path}/name")).to_string();
        source.leave_out(
            Weight::Breaks,
            &path,
            format!(
                "plugin {name} is left out, so its connectors can't start: add it with the url and sha512 of each \
                 file, or with an image and its directory (docs/connect.md)"
            ),
        );
    }
    converted
}

pub fn connector(source: &mut Source, connect: &str, namespace: &str) -> Draft {
    source.take_fields("/spec", &["state", "pause"]);
    source.note(
        Weight::Breaks,
        "/spec/state",
        "is Stopped, because it would start from the beginning: set its offsets or its old group, then state: \
         Running (docs/move-from-strimzi.md)",
    );

    if ["topics", "topics.regex"]
        .iter()
        .any(|key| source.has(&format!("/spec/config/{key}")))
    {
        source.note(
            Weight::Breaks,
            "/spec/config",
            "copied records have other offsets. A sink that keeps offsets outside of Kafka then replaces or skips \
             data: give an S3 sink a new directory, and reset the channels of a Snowflake sink",
        );
    }

    for key in ["name", "connector.class"] {
        source.leave_out(
            Weight::Information,
            &format!("/spec/config/{key}"),
            "is left out, because it comes from the resource's name and class",
        );
    }

    let tasks = source
        .text("/spec/tasksMax")
        .or(source.text("/spec/config/tasks.max"))
        .map(|text| text.parse::<i64>().map_or(json!(text), Value::from));

    let mut config = source.settings("/spec/config");
    for (key, value) in &mut config {
        let text = value
            .as_str()
            .unwrap_or_default()
            .replace(&format!("${{secrets:{namespace}/"), "${secret:");

        let uses_other_provider = text.split("${").skip(1).any(|rest| {
            !rest.starts_with("secret:") && rest.split('}').next().is_some_and(|inner| inner.contains(':'))
        });
        if uses_other_provider {
            source.note(
                Weight::Breaks,
                &format!("/spec/config/{key}"),
                "the workers don't have this config provider, so the connector can't run: write ${secret:NAME:KEY}, \
                 and list the Secret in the KafkaConnect",
            );
        }

        let overrides = [
            ".override.bootstrap.",
            ".override.sasl.",
            ".override.security.",
            ".override.ssl.",
        ];
        let overrides_connection = overrides.iter().any(|part| key.contains(part));
        if text.contains("-kafka-bootstrap") || overrides_connection {
            source.note(
                Weight::Breaks,
                &format!("/spec/config/{key}"),
                "is an address or a login for the old cluster: change it, or remove it if it overrides that of the \
                 workers (docs/connect.md)",
            );
        }

        *value = text.into();
    }
    replace_passwords(source, &mut config);

    let spec = json!({
        "connect": connect.replace('.', "-"),
        "class": source.take("/spec/class"),
        "tasks": tasks,
        "state": "Stopped",
        "config": config,
    });
    Draft::new("KafkaConnector", &source.name, spec)
}
