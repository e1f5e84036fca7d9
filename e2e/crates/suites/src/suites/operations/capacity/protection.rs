//! Volumes are nearly full or offline, while connectors, a mirror and a backup run.

use super::application::{Application, Writes};
use anyhow::{Result, ensure};
use e2e_harness::setups::bounded_cluster::{BROKERS, BoundedCluster, NAMESPACE, TIMEOUT, pod, resource};
use e2e_harness::setups::manual_manifests::{self, SOURCE, WORKER_VERSION};
use e2e_harness::setups::pipelines::{Pipelines, STRICT, TOLERANT};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, install, resources};
use local_cluster::versions::DEFAULT_KAFKA;
use serde_json::json;
use std::time::{Duration, Instant};

pub const SUITE: Suite = Suite {
    name: "full-disks",
    about: "throttled and denied writes beside connectors, a mirror and a backup, and volumes that are offline",
    kafka: &[DEFAULT_KAFKA, WORKER_VERSION],
    run,
    ..super::SUITE
};

const TOPIC: &str = "clicks";
/// The topic that the manual's mirror copies.
const MIRRORED: &str = "payments";

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("full disks", "it needs the bounded volumes of the local cluster");
        return Ok(report);
    }

    let cluster = BoundedCluster::start(context, 3, &["1Gi", "256Mi"])?;
    cluster.create_topic(TOPIC, "100:101:102,100:101:102", 2)?;
    let application = Application::start(&cluster)?;

    report.test(
        "one nearly full broker fails no write while another one restarts",
        || restart(&cluster, &application),
    );
    report.test("full volumes that are offline grow, and their brokers restart", || {
        offline_volumes(&cluster)
    });
    report.test(
        "a broker that can't recover a full volume names it, and it grows",
        || crash_with_full_volume(&cluster),
    );
    report.test("a quota slows a producer down without an error", || {
        throttle(&cluster, &application)
    });
    report.test(
        "at 85 %, a quota ignores a burst, and ends with the writes that caused it",
        || passing_load(&cluster, &application),
    );

    let pipelines = Pipelines::start(&cluster)?;
    report.test("a denial costs connectors, a mirror and a backup no record", || {
        deny(&cluster, &application, &pipelines)
    });
    report.test("a backup goes on although it can't write its report", || {
        failing_report(&cluster, &pipelines)
    });
    resources::end(context, NAMESPACE, report)
}

/// At 97 %, a sudden jump counts as a high rate. So the operator gets to see the new level only.
fn find_nearly_full(cluster: &BoundedCluster<'_>, brokers: &[i32]) -> Result<()> {
    install::scale(cluster.context, 0)?;
    for broker in brokers {
        cluster.leave_free(*broker, 0, 29)?;
    }
    install::scale(cluster.context, 1)
}

fn make_room(cluster: &BoundedCluster<'_>) -> Result<()> {
    for broker in BROKERS {
        cluster.in_volume(broker, 0, "rm -f most")?;
    }
    cluster.wait_nothing_to_do()
}

fn restart(cluster: &BoundedCluster<'_>, application: &Application<'_>) -> Result<()> {
    find_nearly_full(cluster, &[100])?;
    let uid = cluster.pod_uid(101)?;
    cluster
        .plugin
        .sh("kubectl -n incidents rollout restart statefulset/orders-brokers-101")?;

    application.write(Writes {
        topic: TOPIC,
        records: 40,
        per_second: 1,
    })?;
    ensure!(cluster.pod_uid(101)? != uid, "{}", cluster.status("nextAction")?);
    make_room(cluster)
}

fn offline_volumes(cluster: &BoundedCluster<'_>) -> Result<()> {
    cluster.create_topic("burst", &["100:101:102"; 6].join(","), 1)?;
    install::scale(cluster.context, 0)?;
    for broker in [101, 102] {
        cluster.leave_free(broker, 1, 1)?;
    }
    cluster.write("burst", 2000)?;
    install::scale(cluster.context, 1)?;

    cluster.wait_status("nextAction", "because data-1 is full")?;
    cluster.wait_status("capacity.fullestPercent", "100")?;
    cluster.edit(&json!({"nodePools/1/storage/volumes/1/maxSize": "1Gi"}))?;
    cluster.wait_nothing_to_do_within(2 * TIMEOUT)?;

    println!("          sizes: {}", cluster.status("nodes[1:].volumes[1].size")?);
    cluster.expect_records("burst", 2000)
}

fn crash_with_full_volume(cluster: &BoundedCluster<'_>) -> Result<()> {
    // A partition with one batch has empty index files, so its recovery needs new blocks.
    cluster.create_topic("quiet", &["100:101:102"; 12].join(","), 2)?;
    let one_each = "partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner --throughput -1";
    cluster.produce("quiet", 12, one_each)?;
    cluster.edit(&json!({"nodePools/1/storage/volumes/1/maxSize": "2Gi"}))?;
    install::scale(cluster.context, 0)?;

    // A leader would get its partitions back minutes later, and cause retries in another test.
    let follower = 102;
    let mut process = cluster.freeze(follower)?;
    cluster.leave_free(follower, 1, 0)?;
    process.kill()?;

    let reported = cluster.context.wait_until("the pod names the volume", TIMEOUT, || {
        let container = cluster.field(&format!("pod/{}", pod(follower)), ".status.containerStatuses[0]")?;
        ensure!(container.contains("data-1/kafka-log is full"), "{container}");
        Ok(Some(()))
    });
    install::scale(cluster.context, 1)?;
    reported?;

    cluster.wait_status("nextAction", "data-1")?;
    cluster.wait_nothing_to_do_within(2 * TIMEOUT)?;
    println!("          sizes: {}", cluster.status("nodes[1:].volumes[1].size")?);
    cluster.expect_records("quiet", 12)
}

fn throttle(cluster: &BoundedCluster<'_>, application: &Application<'_>) -> Result<()> {
    let own = json!({"spec": {"quotas": {"producerByteRate": 50_000_000}}}).to_string();
    cluster.kubectl(&["patch", "pku/application", "--type=merge", "-p", &own])?;
    let quotas = |entities| {
        cluster
            .admin
            .tool("kafka-configs.sh", &format!("--describe {entities}"))
    };
    let has_own_quota = || anyhow::Ok(quotas("--user application")?.contains("producer_byte_rate=5"));
    cluster
        .context
        .wait_until("the user has its quota", TIMEOUT, || Ok(has_own_quota()?.then_some(())))?;

    let writes = Writes {
        topic: TOPIC,
        records: 120,
        per_second: 1000,
    };
    let measure = |situation| {
        let begun = Instant::now();
        let pause = application.longest_throttle_ms(writes)?;
        println!(
            "          {situation}: 1.2 MB in {} s, longest pause {pause} ms",
            begun.elapsed().as_secs()
        );
        anyhow::Ok(pause)
    };

    find_nearly_full(cluster, &BROKERS)?;
    cluster.wait_status("nextAction", "limits each user")?;
    let lowered = quotas("--user application")?;
    ensure!(lowered.contains("producer_byte_rate=32768"), "{lowered}");
    // Each client id would get such a quota in full.
    let of_client_ids = quotas("--entity-type users --entity-type clients")?;
    ensure!(!of_client_ids.contains("producer_byte_rate"), "{of_client_ids}");
    ensure!(measure("throttled")? > 0.0, "Kafka hasn't throttled the producer");

    make_room(cluster)?;
    ensure!(measure("afterwards")? < 1.0, "Kafka still throttles the producer");

    let left = quotas("--user-defaults")?;
    ensure!(!left.contains("producer_byte_rate"), "{left}");
    ensure!(has_own_quota()?, "the user has lost its own quota");
    Ok(())
}

fn passing_load(cluster: &BoundedCluster<'_>, application: &Application<'_>) -> Result<()> {
    // With two partitions, each volume has one.
    let writes = |records, per_second| Writes {
        topic: TOPIC,
        records,
        per_second,
    };
    let quota = || cluster.status("capacity.producerByteRate");
    for broker in BROKERS {
        cluster.leave_free(broker, 0, 149)?;
    }

    // The operator reads the volumes once a minute until they are nearly full.
    for second in 0..100 {
        if second == 70 {
            application.write(writes(800, 1000))?;
        }
        ensure!(quota()?.is_empty(), "{}", cluster.status("nextAction")?);
        std::thread::sleep(Duration::from_secs(1));
    }

    application.start_writing(writes(20_000, 100))?;
    cluster.wait_status("cause", "WritesThrottled")?;
    application.stop()?;

    let stopped = Instant::now();
    cluster
        .context
        .wait_until("the quota ends", TIMEOUT, || Ok(quota()?.is_empty().then_some(())))?;
    println!(
        "          the quota ended {} s after the writes, at {} %",
        stopped.elapsed().as_secs(),
        cluster.status("nodes[1:].volumes[0].usedPercent")?
    );
    make_room(cluster)
}

fn start_mirror(cluster: &BoundedCluster<'_>) -> Result<()> {
    let context = cluster.context;
    let source = resources::example("dev.yaml", SOURCE, &json!({"metadata": {"namespace": NAMESPACE}}))?;
    context.apply(&source.to_string())?;
    context.apply(&resource(
        "KafkaTopic",
        MIRRORED,
        &json!({"cluster": SOURCE, "partitions": 4}),
    ))?;

    let acl = json!({"resource": {"type": "Topic", "name": MIRRORED}, "operations": ["Write"]});
    let writer = json!({"cluster": SOURCE, "authentication": {"type": "ScramSha512"}, "acls": [acl]});
    context.apply(&resource("KafkaUser", "writer", &writer))?;
    resources::wait_ready(context, NAMESPACE, "pku/writer", TIMEOUT)?;

    manual_manifests::mirror(&cluster.plugin, NAMESPACE)?;
    resources::wait_ready(context, NAMESPACE, "pkm/east", TIMEOUT).map(drop)
}

fn deny(cluster: &BoundedCluster<'_>, application: &Application<'_>, pipelines: &Pipelines<'_, '_>) -> Result<()> {
    start_mirror(cluster)?;
    let write = |lines| {
        pipelines.append(lines)?;
        let produce = format!("kubectl productionkafka topic produce {SOURCE} {MIRRORED} -n {NAMESPACE} --user writer");
        cluster
            .plugin
            .sh(&format!("seq -f %01000g {lines} | {produce}"))
            .map(drop)
    };

    // More than the quota lets through, so that the connectors have to stop with full buffers.
    find_nearly_full(cluster, &BROKERS)?;
    cluster.wait_status("nextAction", "protectDisks")?;
    write(4000)?;
    std::thread::sleep(Duration::from_secs(15));

    for broker in BROKERS {
        cluster.leave_free(broker, 0, 9)?;
    }
    cluster.wait_status("capacity.writes", "Denied")?;
    write(100)?;
    application.is_denied(STRICT)?;
    println!(
        "          {}",
        cluster.field(&format!("pkcr/{TOLERANT}"), ".status.nextAction")?
    );
    resources::wait_saved(cluster.context, NAMESPACE, jiff::Timestamp::now(), TIMEOUT)?;

    make_room(cluster)?;
    write(100)?;
    pipelines.verify()?;
    cluster
        .context
        .wait_until("the mirror has copied each record once", TIMEOUT, || {
            cluster.expect_records(MIRRORED, 4200).map(Some)
        })
}

fn failing_report(cluster: &BoundedCluster<'_>, pipelines: &Pipelines<'_, '_>) -> Result<()> {
    let acl =
        "--deny-principal 'User:*' --operation Write --topic __productionkafka-backup --resource-pattern-type prefixed";
    cluster.admin.tool("kafka-acls.sh", &format!("--add {acl}"))?;
    cluster.context.wait_until("the report fails", TIMEOUT, || {
        Ok(cluster
            .kubectl(&["logs", "backup-all-0", "--since=10s"])?
            .contains("can't write the report")
            .then_some(()))
    })?;

    let saved_kib = || -> Result<u32> {
        Ok(cluster
            .kubectl(&["exec", "s3", "--", "sh", "-c", "du -sk /data/backups | cut -f 1"])?
            .trim()
            .parse()?)
    };
    let before = saved_kib()?;
    pipelines.append(1000)?;
    cluster.context.wait_until("the bucket gets more objects", TIMEOUT, || {
        Ok((saved_kib()? > before).then_some(()))
    })
}
