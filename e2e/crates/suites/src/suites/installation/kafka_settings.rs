//! Compares `validate` with the configuration classes of each Kafka release, on settings that are drawn near their bounds.
//! It also plays the judge's table of cases on a broker.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::plugin::{Plugin, Validation};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, resources};
use local_cluster::build::kafka;
use local_cluster::build::toolchains::jdk;
use local_cluster::versions::{DEFAULT_KAFKA, KAFKA, Kafka};
use local_cluster::{exec, paths};
use serde_json::{Map, Value, json};
use std::fs;
use std::path::Path;
use std::process::Command;

pub const SUITE: Suite = Suite {
    name: "kafka-settings",
    about: "validate rejects the same settings of brokers and topics as Kafka's own classes",
    nodes: 1,
    kafka: &[],
    operator: true,
    namespaces: &[],
    run,
    bench: None,
};

const DRAWS: usize = 300;
/// The operator rejects values of these that Kafka takes, to protect the cluster.
const GUARDED: [&str; 4] = [
    "connections.max.reauth.ms",
    "log.cleaner.dedupe.buffer.size",
    "log.cleaner.io.buffer.size",
    "log.flush.",
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Owner {
    Broker,
    Topic,
}

struct Draw {
    config: Map<String, Value>,
    /// `None` if Kafka accepts the settings.
    rejection: Option<String>,
}

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    let plugin = Plugin::install(context, "default")?;

    for release in KAFKA {
        report.test(&format!("validate agrees with Kafka {}", release.version), || {
            let libraries = tempfile::tempdir()?;
            kafka::libraries(release, libraries.path())?;

            for owner in [Owner::Broker, Owner::Topic] {
                compare(&plugin, release, owner, &draw(libraries.path(), owner)?)?;
            }
            Ok(())
        });
    }

    report.test("the judge's table agrees with a running Kafka", judge_cases);
    Ok(report)
}

fn judge_cases() -> Result<()> {
    let release = KAFKA.into_iter().find(|release| release.version == DEFAULT_KAFKA);
    let libraries = tempfile::tempdir()?;
    kafka::libraries(release.context("the default Kafka")?, libraries.path())?;
    let table = paths::repository().join("e2e/inputs/judge-cases.txt");
    let logs = tempfile::tempdir()?;

    let mut java = Command::new(jdk::home()?.join("bin/java"));
    java.args(["-XX:TieredStopAtLevel=1", "-cp"])
        .arg(libraries.path().join("*"));
    java.arg(paths::repository().join("e2e/programs/judge/JudgeCases.java"));
    let printed = exec::output(java.arg(&table).arg(logs.path()))?;

    let table = fs::read_to_string(table)?;
    let cases = table.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    for case in cases.clone() {
        let start = format!("played\t{case}\t");
        let result = printed.lines().find_map(|line| line.strip_prefix(&start));
        ensure!(result == case.rsplit("| ").next(), "`{case}` gives {result:?}");
    }
    println!("          {} cases", cases.count());
    Ok(())
}

fn draw(libraries: &Path, owner: Owner) -> Result<Vec<Draw>> {
    let word = if owner == Owner::Broker { "broker" } else { "topic" };
    let table =
        fs::read_to_string(paths::repository().join(format!("crates/decisions/src/model/settings/{word}_keys.tsv")))?;
    let names = table.lines().filter_map(|line| line.split('\t').next());
    let names: Vec<&str> = names
        .filter(|name| !GUARDED.iter().any(|guarded| name.starts_with(guarded)))
        .collect();
    let file = tempfile::NamedTempFile::new()?;
    fs::write(file.path(), names.join("\n"))?;

    let mut java = Command::new(jdk::home()?.join("bin/java"));
    java.arg("-cp").arg(libraries.join("*"));
    java.arg(paths::repository().join("e2e/programs/settings/DrawSettings.java"));
    let printed = exec::output(java.args([word, &DRAWS.to_string()]).arg(file.path()))?;

    // Kafka's classes also log warnings.
    let draws: Vec<Draw> = printed.lines().filter_map(parse).collect();
    ensure!(draws.len() == DRAWS, "{printed:.2000}");
    Ok(draws)
}

fn parse(line: &str) -> Option<Draw> {
    let (settings, verdict) = line.split_once('\t')?;
    let pairs = settings.split(' ').map(|pair| {
        let (key, value) = pair.split_once('=')?;
        Some((key.to_owned(), json!(value)))
    });

    Some(Draw {
        config: pairs.collect::<Option<_>>()?,
        rejection: (verdict != "accepted").then(|| verdict.to_owned()),
    })
}

fn manifests(release: Kafka, owner: Owner, name: &str, config: &Map<String, Value>) -> Result<Vec<Value>> {
    let mut spec = json!({"version": release.version});
    let mut all = Vec::new();
    if owner == Owner::Broker {
        resources::merge(&mut spec, &json!({"tuning": {"config": config}}));
    } else {
        let topic = json!({"cluster": name, "config": config});
        all.push(resources::resource("KafkaTopic", "default", name, &topic));
    }

    let patch = json!({"metadata": {"name": name, "namespace": "default"}, "spec": spec});
    all.push(resources::example("dev.yaml", "dev", &patch)?);
    Ok(all)
}

fn compare(plugin: &Plugin<'_>, release: Kafka, owner: Owner, draws: &[Draw]) -> Result<()> {
    let mut items = Vec::new();
    for (number, draw) in draws.iter().enumerate() {
        items.extend(manifests(release, owner, &format!("draw-{number}"), &draw.config)?);
    }
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    fs::write(plugin.folder().join("draws.json"), list.to_string())?;

    let printed = plugin.sh("productionkafka validate -o json -f draws.json || test $? = 3")?;
    let validation: Validation = serde_json::from_str(&printed).context("parse the output of validate")?;

    let mut disagreements = Vec::new();
    for (number, Draw { config, rejection }) in draws.iter().enumerate() {
        let mut errors = validation.problems.iter().filter(|problem| problem.severity == "Error");
        let suffix = format!("/draw-{number}");
        let error = errors.find(|problem| problem.resource.as_ref().is_some_and(|name| name.ends_with(&suffix)));
        if error.is_some() != rejection.is_some() {
            let own = error.map(|problem| &problem.message);
            disagreements.push(format!("{config:?}: Kafka says {rejection:?}, and validate {own:?}"));
        }
    }

    let rejected = draws.iter().filter(|draw| draw.rejection.is_some()).count();
    println!(
        "          Kafka rejects {rejected} of {DRAWS}; disagreements: {}",
        disagreements.len()
    );
    ensure!(rejected > 0 && disagreements.is_empty(), "{}", disagreements.join("\n"));
    Ok(())
}
