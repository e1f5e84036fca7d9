//! Times the commands that only read on a small and on a large cluster, nearby and from afar, and records beside kcat.
//! `--only` selects `small`, `large` or `records`.

use super::distance::{self, FROM_AFAR};
use super::fixture::{self, AS_IN_A_POD, command, create_topic_and_user, delete_topic_and_user};
use anyhow::{Result, ensure};
use e2e_harness::kafka_tools::Admin;
use e2e_harness::plugin::Plugin;
use e2e_harness::setups::six_nodes::{self, CLUSTER, NAMESPACE};
use e2e_harness::tools::cpu_times::Profile;
use e2e_harness::{Context, Figures, Measurement, resources};
use local_cluster::build::toolchains::packages;
use serde_json::{Value, json};
use std::ops::Range;
use std::time::{Duration, Instant};

const ROUNDS: usize = 5;
const RECORDS: usize = 200_000;

/// The name of the figure, the words of the command, and Kafka's own tool with its arguments if there is one.
const READING: [(&str, &str, Option<[&str; 2]>); 22] = [
    ("status", "status orders", None),
    ("topics", "topics orders", Some(["kafka-topics.sh", "--describe"])),
    (
        "topic_describe",
        "topic describe orders app-0",
        Some(["kafka-topics.sh", "--describe --topic app-0"]),
    ),
    ("topic_empty", "topic empty orders app-0", None),
    (
        "groups",
        "groups orders",
        Some(["kafka-consumer-groups.sh", "--describe --all-groups"]),
    ),
    (
        "group_describe",
        "group describe orders app-0",
        Some(["kafka-consumer-groups.sh", "--describe --group app-0"]),
    ),
    (
        "quorum",
        "quorum orders",
        Some(["kafka-metadata-quorum.sh", "describe --status"]),
    ),
    ("verify", "verify orders", None),
    ("logs", "logs orders --tail 100", None),
    ("capacity", "capacity orders", None),
    ("plan", "plan cluster.json", None),
    ("restart", "restart orders --dry-run", None),
    ("demote", "demote orders --node 102 --dry-run", None),
    ("replace", "replace orders --node 102", None),
    ("rebalance", "rebalance orders --dry-run", None),
    ("stop", "stop orders --node 102 --dry-run", None),
    ("hibernate", "hibernate orders --dry-run", None),
    ("elect", "elect orders", None),
    (
        "group_seek",
        "group seek orders app-0 --to start",
        Some([
            "kafka-consumer-groups.sh",
            "--reset-offsets --group app-0 --all-topics --to-earliest --dry-run",
        ]),
    ),
    ("client_config", "client-config app-0", None),
    ("export_secrets", "export-secrets orders --file $(mktemp -u -p .)", None),
    ("report", "report orders --file $(mktemp -u -p .)", None),
];

pub fn run(context: &Context) -> Result<Vec<Measurement>> {
    let plugin = &Plugin::install(context, NAMESPACE)?;
    let mut cluster = fixture::cluster("3Gi");
    resources::merge(&mut cluster, &json!({"spec": {"tuning": null}}));
    six_nodes::start_as(context, &cluster)?;
    std::fs::write(plugin.folder().join("cluster.json"), cluster.to_string())?;

    let _link = distance::add(plugin)?;
    let mut figures = Figures::default();
    if context.measures("records") {
        packages::for_kcat()?;
        plugin.sh(&format!("seq -f %01000g {RECORDS} > lines"))?;
        for partitions in [12, 300] {
            time_records(plugin, partitions, &mut figures)?;
        }
    }
    if context.measures("small") || context.measures("large") {
        add_applications(plugin, 0..2)?;
        plugin.sh(&format!("seq 1000 | {}", command("produce", "app-0")))?;
    }
    if context.measures("small") {
        time_reading(plugin, "small", &mut figures)?;
    }
    if context.measures("large") {
        add_applications(plugin, 2..500)?;
        time_reading(plugin, "large", &mut figures)?;
    }

    resources::clean(context, NAMESPACE)?;
    Ok(figures.0)
}

fn seconds_of(work: impl FnOnce() -> Result<String>) -> Result<f64> {
    let begun = Instant::now();
    work()?;
    Ok(begun.elapsed().as_secs_f64())
}

/// Runs both in turns, after one round that warms the brokers up. They also take turns at going first.
fn compare(
    name: &str,
    [ours, kcat]: [&str; 2],
    run: impl Fn(&str) -> Result<Profile>,
    figures: &mut Figures,
) -> Result<()> {
    let round = |number: usize| {
        if number.is_multiple_of(2) {
            anyhow::Ok((run(ours)?, run(kcat)?))
        } else {
            let first = run(kcat)?;
            Ok((run(ours)?, first))
        }
    };
    round(0)?;
    let rounds = (1..=ROUNDS).map(round).collect::<Result<Vec<_>>>()?;

    figures.add_spread(name, rounds.iter().map(|(ours, _)| ours.seconds).collect(), "s");
    let ratios = rounds.iter().map(|(ours, kcat)| ours.seconds / kcat.seconds);
    figures.add_spread(&format!("{name}_to_kcat"), ratios.collect(), "ratio");

    Profile::add_medians(name, rounds.iter().map(|(ours, _)| ours), figures);
    Profile::add_medians(
        &format!("{name}_with_kcat"),
        rounds.iter().map(|(_, kcat)| kcat),
        figures,
    );
    Ok(())
}

fn time_records(plugin: &Plugin<'_>, partitions: u32, figures: &mut Figures) -> Result<()> {
    let name = format!("lines-{partitions}");
    create_topic_and_user(plugin.context, &name, &json!({"partitions": partitions}), &Value::Null)?;
    for file in ["kcat.conf", "ca.crt", "user.crt", "user.key"] {
        let text = resources::secret_text(plugin.context, NAMESPACE, &format!("{name}-kafka-credentials"), file)?;
        std::fs::write(plugin.folder().join(file), text.replace("/etc/kafka-credentials/", ""))?;
    }
    let kcat = format!("kcat -q -F kcat.conf -t {name}");

    let write = |program: &str| {
        plugin.expect(&format!("topic empty {CLUSTER} {name} --execute"), 0, &[])?;
        Profile::of(plugin.context, || plugin.sh(&format!("{program} < lines > /dev/null")))
    };
    let produce = command("produce", &name);
    let figure = format!("produce_{partitions}_partitions");
    let programs = [
        &format!("{AS_IN_A_POD} {produce}")[..],
        &format!("{kcat} -P -X enable.idempotence=true"),
    ];
    compare(&figure, programs, write, figures)?;
    figures.add(&format!("{figure}_forwarded"), write(&produce)?.seconds, "s");
    let distant = write(&format!("{FROM_AFAR} {produce}"))?;
    figures.add(&format!("{figure}_distant"), distant.seconds, "s");

    let read = |program: &str| {
        Profile::of(plugin.context, || {
            plugin.sh(&format!("test $({program} | wc -l) = {RECORDS}"))
        })
    };
    let consume = command("consume", &name);
    for (format, ours, theirs) in [("text", "", ""), ("json", "-o json", "-J")] {
        let programs = [
            &format!("{AS_IN_A_POD} {consume} {ours}")[..],
            &format!("{kcat} -C -e -o beginning {theirs}"),
        ];
        compare(
            &format!("consume_{format}_{partitions}_partitions"),
            programs,
            read,
            figures,
        )?;
    }
    let figure = format!("consume_text_{partitions}_partitions");
    figures.add(&format!("{figure}_forwarded"), read(&consume)?.seconds, "s");
    let distant = read(&format!("{FROM_AFAR} {consume}"))?;
    figures.add(&format!("{figure}_distant"), distant.seconds, "s");
    delete_topic_and_user(plugin.context, &name)
}

/// Each has a user, a group, and five topics of two partitions.
fn add_applications(plugin: &Plugin<'_>, numbers: Range<u32>) -> Result<()> {
    let context = plugin.context;
    let names: Vec<String> = numbers.map(|number| format!("app-{number}")).collect();

    let mut items = Vec::new();
    for name in &names {
        items.push(fixture::user(name, &Value::Null));
        let topic = |suffix| fixture::topic(&format!("{name}{suffix}"), &json!({"partitions": 2}));
        items.extend(["", ".a", ".b", ".c", ".d"].map(topic));
    }
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    std::fs::write(plugin.folder().join("applications.json"), list.to_string())?;
    plugin.sh("kubectl create --validate=false -f applications.json")?;

    context.wait_until("all topics and users are ready", Duration::from_mins(10), || {
        let ready = r#"jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}"#;
        let states = context.kubectl(&["-n", NAMESPACE, "get", "pkt,pku", "-o", ready])?;
        let count = states.matches("True").count();
        ensure!(count >= items.len() && !states.contains("False"), "{count} are ready");
        Ok(Some(()))
    })?;

    // A broker may need minutes to create thousands of logs, and until then it doesn't know their topics.
    let seek = format!("productionkafka group seek {CLUSTER} @ -n {NAMESPACE} --topics @ --to start --execute");
    plugin.sh(&format!(
        "printf '%s\\n' {} | xargs -P 2 -I@ timeout 300 sh -c 'until {seek}; do sleep 2; done'",
        names.join(" ")
    ))?;
    plugin.eventually("status orders", 0, &["Healthy"]).map(drop)
}

fn time_reading(plugin: &Plugin<'_>, size: &str, figures: &mut Figures) -> Result<()> {
    let context = plugin.context;
    let admin = Admin::start(context, NAMESPACE, CLUSTER, "orders-brokers-100-0")?;

    // What the cluster uses anyway, in the time that a command may take.
    let rest = || {
        std::thread::sleep(Duration::from_secs(2));
        Ok(())
    };
    let rests = (0..ROUNDS).map(|_| Profile::of(context, rest));
    Profile::add_medians(&format!("{size}_rest"), &rests.collect::<Result<Vec<_>>>()?, figures);

    for (name, words, tool) in READING {
        let figure = format!("{size}_{name}");
        // With 3, a command has its result, and finds it worth a look.
        let line = format!("productionkafka {words} -n {NAMESPACE} > /dev/null || test $? = 3");

        let nearby = (0..ROUNDS).map(|_| Profile::of(context, || plugin.sh(&line)));
        let nearby = nearby.collect::<Result<Vec<_>>>()?;
        figures.add_spread(&figure, nearby.iter().map(|run| run.seconds).collect(), "s");
        Profile::add_medians(&figure, &nearby, figures);

        let distant = (0..ROUNDS).map(|_| seconds_of(|| plugin.sh(&format!("{FROM_AFAR} {line}"))));
        figures.add_spread(&format!("{figure}_distant"), distant.collect::<Result<_>>()?, "s");

        if let Some([tool, arguments]) = tool {
            let seconds = seconds_of(|| admin.tool_within(300, tool, arguments))?;
            figures.add(&format!("{figure}_with_kafkas_tool"), seconds, "s");
        }
    }
    Ok(())
}
