//! Compares the interface with that of the last release, in `interfaces/`: fields, chart values, flags, metrics, alerts,
//! annotations and labels. None of them may be removed or accept less.
//!
//! To record the interface for a release, run `RECORD_INTERFACE=1 cargo test --lib released`, and delete the former file.

use super::root;
use super::schema::narrowed;
use crate::cli::manifests::yaml;
use crate::controller::gauges::scrape;
use crate::tests::sources::source_files;
use productionkafka_kafka_client::Observer as _;
use productionkafka_runtime::metrics::{Metrics, Outcome, Verb};
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const CHARTS: [&str; 3] = ["productionkafka", "productionkafka-crds", "productionkafka-node-tuning"];

/// Differences that break no existing user. No field may go: after a rollback, the last release waits for all of its own.
const HARMLESS: &[&str] = &[];

fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).unwrap()
}

/// The schema without descriptions, which may change.
fn without_prose(value: &Value) -> Value {
    match value {
        Value::Object(fields) => {
            let kept = fields
                .iter()
                .filter(|(name, value)| !(*name == "description" && value.is_string()))
                .map(|(name, value)| (name.clone(), without_prose(value)));
            Value::Object(kept.collect())
        }
        Value::Array(items) => items.iter().map(without_prose).collect(),
        other => other.clone(),
    }
}

/// Schemas of the custom resources and of the charts' values, by name.
fn schemas() -> Map<String, Value> {
    let mut all = Map::new();
    for crd in crate::cli::crd::all() {
        let crd = serde_json::to_value(crd).unwrap();
        let kind = crd["spec"]["names"]["kind"].as_str().unwrap();
        for version in crd["spec"]["versions"].as_array().unwrap() {
            let name = format!("{kind} {}", version["name"].as_str().unwrap());
            all.insert(name, without_prose(&version["schema"]["openAPIV3Schema"]));
        }
    }
    for chart in CHARTS {
        let schema: Value = serde_json::from_str(&read(&format!("charts/{chart}/values.schema.json"))).unwrap();
        all.insert(format!("values of {chart}"), without_prose(&schema));
    }
    all
}

/// Short names of the custom resources, and their columns in `kubectl get`.
fn columns() -> BTreeSet<String> {
    let crds = crate::cli::crd::all();
    let mut all = BTreeSet::new();
    for crd in crds.map(|crd| serde_json::to_value(crd).unwrap()) {
        let names = &crd["spec"]["names"];
        let plural = names["plural"].as_str().unwrap();
        let short = names["shortNames"].as_array().into_iter().flatten();
        all.extend(short.map(|name| format!("{plural}: short name {name}")));
        let columns = crd["spec"]["versions"][0]["additionalPrinterColumns"].as_array();
        let columns = columns.into_iter().flatten();
        all.extend(columns.map(|column| format!("{plural}: column {}", column["name"])));
    }
    all
}

/// Visits every command. `path`: the names of the commands that lead to it.
fn each_command(command: &clap::Command, path: &str, visit: &mut dyn FnMut(&str, &clap::Command)) {
    visit(path, command);
    for inner in command.get_subcommands() {
        each_command(inner, &format!("{path} {}", inner.get_name()), visit);
    }
}

/// All commands and their flags, with each flag's short name, environment variable and possible values.
fn flags() -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    each_command(&crate::cli::command(), "productionkafka", &mut |path, command| {
        all.insert(path.to_owned());
        for argument in command.get_arguments() {
            let id = argument.get_long().map(|long| format!("--{long}"));
            let name = format!("{path} {}", id.unwrap_or_else(|| format!("<{}>", argument.get_id())));
            let values = argument.get_possible_values();
            all.extend(values.iter().map(|value| format!("{name}={}", value.get_name())));
            all.extend(argument.get_short().map(|short| format!("{name} is -{short}")));
            let variable = argument.get_env().and_then(|variable| variable.to_str());
            all.extend(variable.map(|variable| format!("{name} is ${variable}")));
            all.insert(name);
        }
    });
    all
}

/// Flags that a command requires.
fn required_flags() -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    each_command(&crate::cli::command(), "productionkafka", &mut |path, command| {
        let required = command.get_arguments().filter(|argument| argument.is_required_set());
        all.extend(required.map(|argument| format!("{path} {}", argument.get_id())));
    });
    all
}

/// Every metric of the operator, with the names of its labels.
fn metrics() -> BTreeSet<String> {
    let metrics = Metrics::new("1");
    metrics.reconciled("ProductionKafka", Outcome::Waiting, Duration::from_millis(1));
    metrics.called("Metadata", "ok", Duration::from_millis(1));
    metrics.kube_write("StatefulSet", Verb::Apply);

    let text = metrics.encode().unwrap();
    let series = text.lines().filter(|line| !line.starts_with('#'));
    series
        .map(|line| {
            let (name, labels) = line.split_once(['{', ' ']).unwrap();
            let labels = labels.split('"').step_by(2).filter_map(|part| part.strip_suffix('='));
            let labels: Vec<&str> = labels.map(|label| label.trim_start_matches(',')).collect();
            format!("{name} {}", labels.join(",")).trim_end().to_owned()
        })
        .chain(scrape::names_and_labels())
        .collect()
}

/// Alerts with their severity.
fn alerts() -> BTreeSet<String> {
    let rules: Value = yaml::from_str(&read("charts/productionkafka/rules/alerts.yaml")).unwrap();
    let groups = rules["groups"].as_array().unwrap().iter();
    groups
        .flat_map(|group| group["rules"].as_array().unwrap())
        .filter(|rule| rule["alert"].is_string())
        .map(|rule| format!("{} {}", rule["alert"], rule["labels"]["severity"]).replace('"', ""))
        .collect()
}

/// Annotations, labels and finalizers: every string in the code that starts with the operator's domain.
fn keys() -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    for file in source_files() {
        let text = file.text();
        let after = text.split("\"productionkafka.dev/").skip(1);
        all.extend(
            after
                .filter_map(|rest| rest.split_once('"'))
                .map(|(key, _)| key.to_owned()),
        );
    }

    all.retain(|key| key.chars().all(|letter| letter.is_ascii_lowercase() || letter == '-'));
    all
}

fn lists() -> BTreeMap<&'static str, BTreeSet<String>> {
    BTreeMap::from([
        ("alerts", alerts()),
        ("annotations, labels and finalizers", keys()),
        ("columns", columns()),
        ("flags", flags()),
        ("metrics", metrics()),
        ("required flags", required_flags()),
    ])
}

#[test]
fn the_released_interface_is_kept() {
    let folder = root().join("src/tests/released/interfaces");
    if std::env::var_os("RECORD_INTERFACE").is_some() {
        let text = serde_json::to_string_pretty(&json!({"lists": lists(), "schemas": schemas()})).unwrap();
        super::record(&folder, &(text + "\n")).expect("each release needs a version of its own");
    }
    let files: Vec<_> = std::fs::read_dir(folder)
        .unwrap()
        .map(|file| file.unwrap().path())
        .collect();
    assert!(!files.is_empty(), "no release is recorded");
    for file in files {
        is_kept(&serde_json::from_str(&std::fs::read_to_string(file).unwrap()).unwrap());
    }
}

fn is_kept(released: &Value) {
    let mut problems = Vec::new();
    let new = schemas();
    for (name, before) in released["schemas"].as_object().unwrap() {
        match new.get(name) {
            Some(now) => problems.extend(narrowed(before, now, name)),
            None => problems.push(format!("{name} is gone")),
        }
    }
    for (name, mut now) in lists() {
        if name == "required flags" {
            // A command that is new may require what it needs.
            let commands: BTreeSet<String> = serde_json::from_value(released["lists"]["flags"].clone()).unwrap();
            now.retain(|flag| commands.contains(flag.rsplit_once(' ').unwrap().0));
        }
        let before: BTreeSet<String> = serde_json::from_value(released["lists"][name].clone()).unwrap();
        assert!(!before.is_empty(), "no {name} are recorded");
        // The list of required flags may only get shorter, and the other lists may only get longer.
        let (kept, there) = if name == "required flags" {
            (&now, &before)
        } else {
            (&before, &now)
        };
        problems.extend(kept.difference(there).map(|one| format!("{name}: {one}")));
    }
    problems.retain(|problem| !HARMLESS.iter().any(|rule| problem.ends_with(rule)));
    assert!(
        problems.is_empty(),
        "gone or narrower than released:\n{}",
        problems.join("\n")
    );
}

#[test]
fn every_alert_and_metric_is_documented() {
    let page = read("docs/alerts.md");
    let name = |line: String| {
        let name = line
            .split(' ')
            .next()
            .unwrap()
            .trim_start_matches("productionkafka_")
            .trim_start_matches("cluster_");
        ["_bucket", "_count", "_sum"]
            .iter()
            .fold(name, |name, end| name.trim_end_matches(end))
            .to_owned()
    };
    let missing: BTreeSet<String> = alerts()
        .into_iter()
        .chain(metrics())
        .map(name)
        .filter(|name| !page.contains(name))
        .collect();
    assert_eq!(missing, BTreeSet::new());
}
