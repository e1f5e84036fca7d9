//! Measures how long a new user takes behind another team's flood, and `usage` with many teams and topics.

use super::fixture::{READY, apply, start};
use anyhow::{Result, ensure};
use e2e_harness::plugin::Plugin;
use e2e_harness::setups::own_cluster;
use e2e_harness::{Context, Figures, Measurement, resources};
use local_cluster::exec;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const TEAMS: usize = 100;
const TOPICS_OF_A_TEAM: usize = 100;
const FLOOD: usize = 3000;
/// Processes of kubectl that create resources at the same time.
const WRITERS: usize = 4;
const ROUNDS: usize = 5;

pub fn run(context: &Context) -> Result<Vec<Measurement>> {
    let mut names = vec!["shop".to_owned(), "bank".to_owned()];
    names.extend((names.len()..TEAMS).map(|index| format!("team{index}")));
    let team = |name: &String| json!({"namespace": name, "topicPrefixes": [format!("{name}.")], "userPrefixes": [format!("{name}-")]});

    own_cluster::on_own_cluster(context, "--nodes=1", |own| {
        start(own, &names.iter().map(team).collect())?;

        let mut figures = Figures::default();
        if context.measures("flood") {
            figures.add("user_ready_alone", seconds_until_ready(own, "shop-first")?, "s");
            flood(own)?;
            figures.add(
                "user_ready_behind_a_flood",
                seconds_until_ready(own, "shop-second")?,
                "s",
            );
        }
        if context.measures("usage") {
            figures.add_spread("usage_of_all_teams", seconds_of_usage(own, &names)?, "s");
        }
        Ok(figures.0)
    })
}

fn seconds_until_ready(context: &Context, name: &str) -> Result<f64> {
    let roles = json!([{"type": "Producer", "topic": {"name": "shop.carts"}}]);
    let begun = Instant::now();
    apply(context, "shop", ["KafkaUser", name], &json!({"roles": roles}))?;
    resources::wait_ready(context, "shop", &format!("pku/{name}"), READY)?;
    Ok(begun.elapsed().as_secs_f64())
}

fn flood(context: &Context) -> Result<()> {
    let spec = json!({
        "cluster": "dev", "clusterNamespace": "kafka", "authentication": {"type": "ScramSha512"},
        "roles": [{"type": "Producer", "topic": {"name": "bank.accounts"}}],
    });
    let users = (0..FLOOD).map(|index| resources::resource("KafkaUser", "bank", &format!("bank-{index}"), &spec));
    create(context, &users.collect::<Vec<_>>())
}

fn create(context: &Context, objects: &[Value]) -> Result<()> {
    let create_part = |part: &[Value]| {
        let list = json!({"apiVersion": "v1", "kind": "List", "items": part});
        let mut kubectl = context.command(&["kubectl", "create", "--validate=false", "-f", "-"])?;
        exec::output_with_input(&mut kubectl, &list.to_string()).map(drop)
    };

    std::thread::scope(|scope| {
        let parts = objects.chunks(objects.len().div_ceil(WRITERS));
        let writers: Vec<_> = parts.map(|part| scope.spawn(move || create_part(part))).collect();
        writers
            .into_iter()
            .try_for_each(|writer| writer.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    })
}

fn seconds_of_usage(context: &Context, teams: &[String]) -> Result<Vec<f64>> {
    let memory = r#"[{"op":"replace","path":"/spec/nodePools/0/resources/limits/memory","value":"4Gi"}]"#;
    context.kubectl(&["-n", "kafka", "patch", "pk", "dev", "--type=json", "-p", memory])?;

    let namespace = |name: &String| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
    create(context, &teams.iter().skip(2).map(namespace).collect::<Vec<_>>())?;

    let spec = json!({"cluster": "dev", "clusterNamespace": "kafka"});
    let topic = |team: &String, index| resources::resource("KafkaTopic", team, &format!("{team}.{index}"), &spec);
    let topics = teams
        .iter()
        .flat_map(|team| (0..TOPICS_OF_A_TEAM).map(move |index| topic(team, index)));
    create(context, &topics.collect::<Vec<_>>())?;

    let plugin = Plugin::install(context, "kafka")?;
    context.wait_until("the report has all topics", Duration::from_mins(15), || {
        let usage = plugin.json("usage")?;
        let teams = usage
            .pointer("/items/0/teams")
            .and_then(Value::as_array)
            .into_iter()
            .flatten();
        let partitions: u64 = teams.filter_map(|team| team.get("partitions")?.as_u64()).sum();
        ensure!(
            partitions >= (TEAMS * TOPICS_OF_A_TEAM) as u64,
            "{partitions} partitions"
        );
        Ok(Some(()))
    })?;

    let timed = |_| {
        let begun = Instant::now();
        plugin.expect("usage", 0, &["team99"])?;
        Ok(begun.elapsed().as_secs_f64())
    };
    (0..ROUNDS).map(timed).collect()
}
