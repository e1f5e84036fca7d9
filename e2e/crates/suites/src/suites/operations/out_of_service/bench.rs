//! Compares the advised command with a demotion by Kafka's own tools, and demotes a broker with many partitions.
//! `--only` takes the name of a fault, or `many_partitions`.

use super::commands::{NAMESPACE, TOPIC, fill_topic, leaders};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::setups::sick_broker::cure;
use e2e_harness::setups::sick_broker::faults::{self, Cause};
use e2e_harness::setups::sick_broker::fixture::Fixture;
use e2e_harness::setups::sick_broker::observation::{Observation, Subject};
use e2e_harness::witness::Witness;
use e2e_harness::{Context, Figures, Measurement, resources, say};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::thread::sleep;
use std::time::{Duration, Instant};

const FAULTS: [(&str, Cause); 5] = [
    ("dead_listener", faults::silence_listener),
    ("isolated_leader", faults::isolate_from_followers),
    ("packet_loss", faults::lose_packets),
    ("no_cpu", faults::starve),
    ("hanging_disk", faults::freeze_volume),
];
const SLOW_BROKER: &str = "no_cpu";
const MANY_PARTITIONS: u32 = 10_000;
const PARTITIONS_OF_A_TOPIC: u32 = 1000;

pub fn run(context: &Context) -> Result<Vec<Measurement>> {
    let witness = Witness::observing_every(context, Duration::from_secs(2));
    let fixture = Fixture::start(context, NAMESPACE, &witness)?;
    fill_topic(&fixture, TOPIC)?;

    let mut figures = Figures::default();
    for (name, cause) in FAULTS.into_iter().filter(|(name, _)| context.measures(name)) {
        if name == SLOW_BROKER {
            figures.add("p99_healthy", p99(&fixture)?, "ms");
        }
        for remedy in [Remedy::KafkaTools, Remedy::Advice] {
            let is_wanted = !context.only.iter().any(|only| only == remedy.other().name());
            if is_wanted {
                measure_remedy(&fixture, name, cause, remedy, &mut figures)?;
            }
        }
    }
    if context.measures("many_partitions") {
        many_partitions(&fixture, &mut figures)?;
    }

    resources::discard(context, NAMESPACE)?;
    Ok(figures.0)
}

#[derive(Clone, Copy)]
enum Remedy {
    KafkaTools,
    Advice,
}

impl Remedy {
    /// With `--only`, it leaves the other one out.
    const fn name(self) -> &'static str {
        match self {
            Self::KafkaTools => "kafka_tools",
            Self::Advice => "advice",
        }
    }

    const fn other(self) -> Self {
        match self {
            Self::KafkaTools => Self::Advice,
            Self::Advice => Self::KafkaTools,
        }
    }
}

/// Both remedies begin once the status names the broker.
fn measure_remedy(
    fixture: &Fixture<'_>,
    name: &str,
    cause: Cause,
    remedy: Remedy,
    figures: &mut Figures,
) -> Result<()> {
    let broker = fixture.prepare()?;
    let orders = fixture.admin.replicas()?;
    let fault = cause(fixture, broker)?;
    let begun = Timestamp::now();
    fixture.observe(Subject::Broker(broker), begun, Observation::is_named)?;

    let typed = Timestamp::now();
    let result = match remedy {
        Remedy::KafkaTools => demote_with_tools(fixture, broker),
        Remedy::Advice => fixture.plugin.sh(&cure::advice(fixture)?).map(drop),
    };
    if let Err(error) = result {
        say(&format!("{error:#}"));
    }

    let wait = if name == SLOW_BROKER {
        Duration::from_mins(1)
    } else {
        cure::OBSERVATION
    };
    sleep(
        wait.saturating_sub(Timestamp::now().duration_since(typed).unsigned_abs())
            .max(Duration::from_secs(15)),
    );
    // An outage that doesn't end has no figure.
    let seconds = fixture.client()?.seconds_until_working(typed)?;
    let seconds = seconds.map(i32::try_from).transpose()?.map_or(f64::INFINITY, f64::from);
    figures.add(&format!("{name}_outage_after_{}", remedy.name()), seconds, "s");
    if name == SLOW_BROKER {
        figures.add(
            &format!("{name}_p99_after_{}", remedy.name()),
            p99(fixture).unwrap_or(f64::INFINITY),
            "ms",
        );
    }

    drop(fault);
    match remedy {
        Remedy::KafkaTools => fixture
            .recover(begun)
            .and_then(|()| reorder_with_tools(fixture, &orders)),
        Remedy::Advice => cure::bring_back(fixture, broker),
    }
}

fn demote_with_tools(fixture: &Fixture<'_>, broker: i32) -> Result<()> {
    let mut orders = fixture.admin.replicas()?;
    for order in orders.values_mut() {
        order.sort_by_key(|id| *id == broker);
    }
    reorder_with_tools(fixture, &orders)
}

fn reorder_with_tools(fixture: &Fixture<'_>, orders: &BTreeMap<String, Vec<i32>>) -> Result<()> {
    let entry = |(name, replicas): (&String, &Vec<i32>)| -> Result<Value> {
        let (topic, partition) = name.rsplit_once('-').context("a partition's name")?;
        Ok(json!({"topic": topic, "partition": partition.parse::<i32>()?, "replicas": replicas}))
    };
    let partitions: Result<Vec<Value>> = orders.iter().map(entry).collect();

    let admin = &fixture.admin;
    admin.write(
        "/tmp/plan.json",
        &json!({"version": 1, "partitions": partitions?}).to_string(),
    )?;
    admin.tool(
        "kafka-reassign-partitions.sh",
        "--execute --reassignment-json-file /tmp/plan.json",
    )?;
    admin
        .tool(
            "kafka-leader-election.sh",
            "--election-type preferred --all-topic-partitions",
        )
        .map(drop)
}

/// Of 1,000 writes with `acks=all` to all brokers, after 300 that open the connections.
fn p99(fixture: &Fixture<'_>) -> Result<f64> {
    let arguments = format!(
        "--topic {TOPIC} --num-records 1300 --warmup-records 300 --record-size 8000 --throughput 100 \
         --command-property acks=all linger.ms=0"
    );
    let printed = fixture.admin.tool("kafka-producer-perf-test.sh", &arguments)?;

    let (before, _) = printed
        .rsplit_once(" ms 99th")
        .with_context(|| format!("no percentile in {printed}"))?;
    Ok(before.rsplit(' ').next().unwrap_or_default().parse()?)
}

fn many_partitions(fixture: &Fixture<'_>, figures: &mut Figures) -> Result<()> {
    let mut pools = fixture.node_pools()?;
    for pool in &mut pools {
        resources::merge(
            pool,
            &json!({"resources": {"requests": {"memory": "3Gi"}, "limits": {"memory": "3Gi"}}}),
        );
    }
    let change = json!({"nodePools": pools, "maintenance": {"canarySoak": "1s"}});
    fixture.wait_settled(fixture.change(&change)?)?;

    for number in 0..MANY_PARTITIONS / PARTITIONS_OF_A_TOPIC {
        let topic = format!("--create --topic many-{number} --partitions {PARTITIONS_OF_A_TOPIC}");
        fixture.admin.tool_within(300, "kafka-topics.sh", &topic)?;
    }
    fixture
        .context
        .wait_until("all partitions are in sync", Duration::from_mins(10), || {
            let count: u32 = fixture.status("replication.partitions")?.parse()?;
            ensure!(
                count >= MANY_PARTITIONS && fixture.resource()?.is_settled(),
                "{}",
                fixture.status("nextAction")?
            );
            Ok(Some(()))
        })?;

    let sets = |mut orders: BTreeMap<String, Vec<i32>>| {
        for order in orders.values_mut() {
            order.sort_unstable();
        }
        orders
    };
    let before = sets(fixture.admin.replicas()?);

    let start = Instant::now();
    fixture
        .plugin
        .expect("demote orders --node 1 --wait --timeout 5m", 0, &["done"])?;
    figures.add("demotion_with_10000_partitions", start.elapsed().as_secs_f64(), "s");

    ensure!(!leaders(fixture)?.contains_key(&1), "the broker still leads");
    ensure!(sets(fixture.admin.replicas()?) == before, "a replica was copied");
    Ok(())
}
