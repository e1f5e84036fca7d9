//! Checks the documentation: YAML blocks must only contain fields that exist in a resource or in a chart's values, and the
//! files, links and permissions that pages name must exist.

mod connections;
mod figures;

use super::simulation::Rights;
use crate::cli::manifests::yaml;
use productionkafka_decisions::planner::cluster::cause::{Cause, Effect};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use strum::{EnumMessage, IntoEnumIterator};

/// Blocks with resources of other projects: the page, and a word that identifies the block.
const OTHERS: [(&str, &str); 2] = [
    ("authentication.md", "volumeMounts"),
    ("connect-an-application.md", "volumeMounts"),
];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).to_owned()
}

fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).unwrap()
}

fn pages() -> Vec<PathBuf> {
    let mut pages = vec![root().join("README.md")];
    for folder in [
        "docs",
        "docs/reference",
        "docs/runbooks",
        "charts/productionkafka",
        "charts/productionkafka-crds",
    ] {
        let entries = std::fs::read_dir(root().join(folder)).unwrap();
        let paths = entries.map(|entry| entry.unwrap().path());
        pages.extend(paths.filter(|path| path.extension().is_some_and(|end| end == "md")));
    }
    pages
}

#[test]
fn source_files_named_in_the_documentation_exist() {
    let mut pages = pages();
    pages.extend(["CONTRIBUTING.md", "SECURITY.md"].map(|name| root().join(name)));
    let mut named = 0;
    for page in pages {
        let text = std::fs::read_to_string(&page).unwrap();
        for path in text
            .split('`')
            .filter(|word| word.starts_with("src/") || word.starts_with("crates/"))
            .filter(|word| !word.contains(char::is_whitespace))
        {
            named += 1;
            assert!(root().join(path).exists(), "{} names {path}", page.display());
        }
    }
    assert!(named > 30, "{named}");
}

#[test]
fn the_folders_in_the_table_of_features_exist() {
    const LAYERS: [&str; 5] = [
        "crates/api/src",
        "crates/decisions/src/model",
        "crates/decisions/src/planner",
        "crates/decisions/src/render",
        "src/controller",
    ];
    let page = std::fs::read_to_string(root().join("docs/architecture.md")).unwrap();
    let lines = page.lines().skip_while(|line| !line.starts_with("| feature |"));
    let rows: Vec<&str> = lines.take_while(|line| line.starts_with('|')).collect();
    assert!(rows.len() > 20, "{rows:?}");

    for row in rows {
        for (layer, cell) in LAYERS.iter().zip(row.split('|').skip(2)) {
            for path in cell.split('`').skip(1).step_by(2) {
                assert!(root().join(layer).join(path).exists(), "{layer} has no {path}");
            }
        }
    }
}

/// The YAML blocks of a page, without the indentation that all their lines share.
fn blocks(text: &str) -> Vec<String> {
    let fenced = text.split("```yaml\n").skip(1);
    fenced
        .map(|rest| {
            let body = rest.split("```").next().unwrap();
            let indent = |line: &str| line.len() - line.trim_start().len();
            let least = body
                .lines()
                .filter(|line| !line.trim().is_empty())
                .map(indent)
                .min()
                .unwrap_or(0);
            body.lines()
                .map(|line| line.get(least..).unwrap_or_default().to_owned() + "\n")
                .collect()
        })
        .collect()
}

/// By kind.
static SCHEMAS: LazyLock<BTreeMap<String, Value>> = LazyLock::new(|| {
    let all = crate::cli::crd::all().map(|crd| {
        (
            crd.spec.names.kind.clone(),
            serde_json::json!(crd.spec.versions[0].schema)["openAPIV3Schema"].take(),
        )
    });
    all.into()
});

fn schema(kind: &str) -> Value {
    SCHEMAS[kind].clone()
}

/// Paths of a value's fields that aren't in its schema.
fn unknown(value: &Value, schema: &Value, path: &str) -> Vec<String> {
    if schema["x-kubernetes-preserve-unknown-fields"] == Value::Bool(true) {
        return Vec::new();
    }
    match value {
        Value::Object(fields) => {
            let below = |(name, value): (&String, &Value)| {
                let path = format!("{path}.{name}");
                let others = schema.get("additionalProperties").filter(|others| others.is_object());
                let property = schema["properties"].get(name).or(others);
                property.map_or_else(|| vec![path.clone()], |property| unknown(value, property, &path))
            };
            fields.iter().flat_map(below).collect()
        }
        Value::Array(items) => items
            .iter()
            .flat_map(|item| unknown(item, &schema["items"], path))
            .collect(),
        _ => Vec::new(),
    }
}

/// What is wrong with a block, if anything. A part of a resource must match the spec of one kind, or the chart's values.
fn problem(block: &str) -> Option<String> {
    if block.contains("apiVersion:") {
        let documents: Vec<&str> = block
            .split("\n---\n")
            .filter(|one| one.contains("productionkafka.dev"))
            .collect();
        return documents.into_iter().find_map(whole);
    }
    let value: Value = match yaml::from_str(block) {
        Ok(value) => value,
        Err(error) => return Some(error.to_string()),
    };
    let value = value.get("spec").cloned().unwrap_or(value);
    let mut candidates = vec![values()];
    candidates.extend(SCHEMAS.values().map(|schema| schema["properties"]["spec"].clone()));
    // A list without its field is a list of listeners.
    candidates.push(schema("ProductionKafka")["properties"]["spec"]["properties"]["listeners"].clone());
    let fits =
        |schema: &Value| value.is_array() == schema.get("items").is_some() && unknown(&value, schema, "").is_empty();
    let closest = candidates
        .iter()
        .map(|schema| unknown(&value, schema, ""))
        .min_by_key(Vec::len);
    (!candidates.iter().any(fits)).then(|| format!("{:?}", closest.unwrap_or_default()))
}

fn whole(document: &str) -> Option<String> {
    let value: Value = match yaml::from_str(document) {
        Ok(value) => value,
        Err(error) => return Some(error.to_string()),
    };
    let schema = &schema(value["kind"].as_str()?)["properties"]["spec"];
    let wrong = [unknown(&value["spec"], schema, "spec"), missing(&value["spec"], schema)].concat();
    (!wrong.is_empty()).then(|| format!("{wrong:?}"))
}

/// Required fields that a value doesn't have.
fn missing(value: &Value, schema: &Value) -> Vec<String> {
    let required = schema["required"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str);
    let own = required
        .filter(|name| value.get(name).is_none())
        .map(|name| format!("{name} is required"));
    let fields = value
        .as_object()
        .into_iter()
        .flatten()
        .flat_map(|(name, value)| missing(value, &schema["properties"][name]));
    let items = value
        .as_array()
        .into_iter()
        .flatten()
        .flat_map(|item| missing(item, &schema["items"]));
    own.chain(fields).chain(items).collect()
}

/// The schema of the operator chart's values.
fn values() -> Value {
    let text = std::fs::read_to_string(root().join("charts/productionkafka/values.schema.json")).unwrap();
    serde_json::from_str(&text).unwrap()
}

#[test]
fn yaml_blocks_contain_only_existing_fields() {
    let mut seen = 0;
    for page in pages() {
        let name = page.file_name().unwrap().to_string_lossy().into_owned();
        for block in blocks(&std::fs::read_to_string(&page).unwrap()) {
            seen += 1;
            if !OTHERS
                .iter()
                .any(|(other, word)| name == *other && block.contains(word))
            {
                let problem = problem(&block);
                assert!(problem.is_none(), "{name}: {}\n{block}", problem.unwrap_or_default());
            }
        }
    }
    assert!(seen > 12, "only {seen} blocks were found");
}

#[test]
fn a_field_that_does_not_exist_is_reported() {
    for (block, wrong) in [
        ("spec:\n  tuning: {profil: Latency}\n", ".tuning"),
        ("- {name: x, port: 1, authentification: {}}\n", "authentification"),
        (
            "kind: KafkaTopic\napiVersion: productionkafka.dev/v1alpha1\nspec: {partition: 3}\n",
            "spec.partition",
        ),
        (
            "kind: ProductionKafka\napiVersion: productionkafka.dev/v1alpha1\nspec: {nodePools: []}\n",
            "listeners is required",
        ),
        ("podMonitor: {enable: true}\n", "enable"),
    ] {
        let problem = problem(block).unwrap_or_default();
        assert!(problem.contains(wrong), "{block}: {problem}");
    }
}

#[test]
fn links_between_pages_are_not_broken() {
    for page in pages() {
        let text = std::fs::read_to_string(&page).unwrap();
        for link in text.split("](").skip(1).filter_map(|rest| rest.split(')').next()) {
            if link.contains("://") || link.contains(' ') {
                continue;
            }
            assert!(leads_somewhere(&page, link), "{}: {link}", page.display());
        }
    }
}

#[test]
fn the_documented_permissions_match_the_chart() {
    let page = std::fs::read_to_string(root().join("docs/security.md")).unwrap();
    let (_, shown) = page.split_once("$ kubectl auth can-i --list").unwrap();
    let list = shown.split("```").next().unwrap().lines().skip(2);
    let mut documented = std::collections::BTreeSet::new();
    for line in list {
        let (kind, verbs) = line.split_once('[').unwrap();
        // `kafkausers.productionkafka.dev/status`: the group isn't part of a rule's resource.
        let (name, sub) = kind.trim().split_once('/').unwrap_or((kind.trim(), ""));
        let name = name.split('.').next().unwrap();
        let resource = if sub.is_empty() {
            name.to_owned()
        } else {
            format!("{name}/{sub}")
        };
        documented.extend(
            verbs
                .trim_end_matches(']')
                .split(' ')
                .map(|verb| format!("{verb} {resource}")),
        );
    }
    let given = Rights::of_the_chart().all();
    let elsewhere = ["leases", "serviceaccounts", "persistentvolumeclaims"];
    let of_namespaces = |right: &&String| !elsewhere.iter().any(|kind| right.ends_with(kind));
    let (given, documented): (Vec<_>, Vec<_>) = (
        given.iter().filter(of_namespaces).collect(),
        documented.iter().filter(of_namespaces).collect(),
    );
    assert_eq!(documented, given);
}

#[test]
fn the_table_of_causes_is_generated() {
    let row = |cause: Cause| {
        let (meaning, remedy) = cause.get_documentation().unwrap().trim().split_once('\n').unwrap();
        let (name, properties) = (<&str>::from(cause), cause.properties());
        let mut effects = Vec::from_iter((!properties.allows_ready).then(|| "not `Ready`".to_owned()));
        effects.extend((properties.effect == Effect::Progresses).then(|| "`Reconciling`".to_owned()));
        effects.extend((properties.effect == Effect::Stalls).then(|| "`Stalled`".to_owned()));
        effects.extend((cause.reason() != name).then(|| format!("reason `{}`", cause.reason())));
        format!("| `{name}` | {} | {meaning} | {remedy} |\n", effects.join(", "))
    };
    check_table(
        "docs/status.md",
        "| cause | conditions | what it means | what to do |\n|---|---|---|---|\n",
        &Cause::iter().map(row).collect::<String>(),
    );
}

#[test]
fn the_table_of_controls_is_generated() {
    let rows = productionkafka_decisions::planner::security_controls::CONTROLS
        .map(|control| format!("| {} | {} |\n", control.id, control.title));
    check_table("docs/verify.md", "| control | passes if |\n|---|---|\n", &rows.concat());
}

fn check_table(path: &str, head: &str, rows: &str) {
    let page = std::fs::read_to_string(root().join(path)).unwrap();
    let (before, rest) = page.split_once(head).unwrap();
    let wanted = format!("{before}{head}{rows}\n{}", rest.split_once("\n\n").unwrap().1);
    if std::env::var_os("INSTA_UPDATE").is_some_and(|value| value == "always") {
        std::fs::write(root().join(path), wanted).unwrap();
    } else {
        assert!(page == wanted, "run `INSTA_UPDATE=always cargo test table_of`");
    }
}

#[test]
fn documented_commands_parse() {
    let mut count = 0;
    for page in pages() {
        for line in std::fs::read_to_string(&page).unwrap().lines().map(str::trim) {
            let Some(line) = line
                .strip_prefix("$ kubectl productionkafka ")
                .or(line.strip_prefix("$ productionkafka "))
            else {
                continue;
            };
            let words = line
                .split_whitespace()
                .take_while(|word| !word.starts_with(['#', '|', '>', '<', '\\']));
            let parsed = crate::cli::command().try_get_matches_from(crate::cli::flags::after_subcommand(
                ["p"].into_iter().chain(words).map(Into::into).collect(),
            ));
            assert!(
                line.ends_with('\\') || parsed.is_ok(),
                "{}: {line}: {}",
                page.display(),
                parsed.unwrap_err()
            );
            count += 1;
        }
    }
    assert!(count > 30, "{count}");
}

/// An interactive zsh, which is the shell of macOS, passes `# comment` on to the command as arguments.
#[test]
fn no_command_has_a_comment() {
    let mut commented = Vec::new();
    for page in pages() {
        let text = std::fs::read_to_string(&page).unwrap();
        for block in text.split("```").skip(1).step_by(2) {
            let lines = block.lines().map(str::trim);
            let commands = lines.filter(|line| block.starts_with("sh\n") || line.starts_with("$ "));
            let with_comment = commands.filter(|line| line.starts_with("# ") || line.contains(" # "));
            commented.extend(with_comment.map(|line| format!("{}: {line}", page.display())));
        }
    }
    assert!(commented.is_empty(), "move the comments into the text: {commented:#?}");
}

#[test]
fn every_page_is_in_the_table_of_contents() {
    let contents = std::fs::read_to_string(root().join("docs/SUMMARY.md")).unwrap();
    for page in pages().iter().flat_map(|page| page.strip_prefix(root().join("docs"))) {
        assert!(
            page == "SUMMARY.md" || contents.contains(&format!("]({})", page.display())),
            "{}",
            page.display()
        );
    }
}

#[test]
fn messages_and_charts_name_pages_that_exist() {
    let sources = super::sources::source_files()
        .into_iter()
        .map(|file| root().join(file.path));
    let chart = ["values.yaml", "rules/alerts.yaml"].map(|file| root().join("charts/productionkafka").join(file));
    for file in sources.chain(chart) {
        let text = std::fs::read_to_string(&file)
            .unwrap()
            .replace("RUNBOOKS", "docs/runbooks");
        let words = text.split(|sign: char| !sign.is_alphanumeric() && !"/.-#".contains(sign));
        for link in words.filter(|word| word.starts_with("docs/") && word.contains(".md")) {
            assert!(
                leads_somewhere(&root().join("README.md"), link.trim_end_matches('.')),
                "{}: {link}",
                file.display()
            );
        }
    }
}

/// Whether the file of a relative link exists, and has the heading that its anchor names.
fn leads_somewhere(page: &Path, link: &str) -> bool {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() {
        page.to_owned()
    } else {
        page.with_file_name(file)
    };
    if anchor.is_empty() {
        return target.exists();
    }
    let text = std::fs::read_to_string(target).unwrap_or_default();
    let mut headings = text
        .lines()
        .filter_map(|line| Some(line.strip_prefix('#')?.split_once(' ')?.1));
    headings.any(|heading| {
        heading
            .to_lowercase()
            .replace(' ', "-")
            .replace(|sign: char| !sign.is_alphanumeric() && !"-_".contains(sign), "")
            == anchor
    })
}
