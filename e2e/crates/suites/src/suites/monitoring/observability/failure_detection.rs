//! Measures how fast a lost broker is reported: from killing its process to the status, the metric and the pending
//! alert. Also checks that monitoring a steady cluster causes no writes.

use super::fixture::{CLUSTER, NAMESPACE, READY, test_cluster};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::objects::Cluster;
use e2e_harness::tools::prometheus::Prometheus;
use e2e_harness::{Context, Processes, Report, install, resources, say};
use jiff::Timestamp;
use std::time::{Duration, Instant};

/// The broker that is killed.
const POD: &str = "orders-brokers-102-0";
/// Time limit for each report.
const TIME_LIMIT: Duration = Duration::from_mins(1);
const CONTROLLER: &str = "orders-controllers-0-0";
/// Time to wait after the last change. From then on, the operator checks twice a minute.
const CALM: Duration = Duration::from_secs(40);
/// At this age, a lagging group's oldest unread record gets into the status.
const LISTED_AGE: Duration = Duration::from_mins(10);

/// Seconds from killing the broker's process to each report.
pub struct Detected {
    pub status: f64,
    pub metric: f64,
    pub alert: f64,
}

pub fn run(context: &Context, prometheus: &Prometheus<'_>, report: &mut Report) {
    // Before any broker fails: Kafka gives it its partitions back up to five minutes later, which changes the status.
    report.test("a steady cluster that is watched costs no write", || steady(context));

    report.test("a broker that is killed is told, and its alert is pending", || {
        let detected = detect(context, prometheus)?;
        say(&format!(
            "after the kill: status {:.1} s, metric {:.1} s, alert pending {:.1} s",
            detected.status, detected.metric, detected.alert
        ));
        Ok(())
    });

    report.test(
        "a broker that Kafka fences is told, although its pod still looks well",
        || {
            let (kafka, status) = fenced(context)?;
            say(&format!(
                "stopped; Kafka fenced it after {kafka:.1} s, the status said so {:.1} s later",
                status - kafka
            ));
            Ok(())
        },
    );

    report.test("alerts that should be silent are", || silent(context, prometheus));
}

/// Kills a broker's process, and freezes the next one until everything has reported the failure.
pub fn detect(context: &Context, prometheus: &Prometheus<'_>) -> Result<Detected> {
    let mut processes = Processes::of(context, NAMESPACE, &[POD])?;
    processes.kill()?;
    let start = Instant::now();

    // If its next process runs, the broker is back after 13 s, and a check may miss the report.
    let mut frozen = None;
    let mut seen = || {
        let mut told = |what: &str, check: &dyn Fn() -> Result<bool>| {
            context.wait_until(what, TIME_LIMIT, || {
                if check()? {
                    return Ok(Some(()));
                }
                if frozen.is_none() {
                    frozen = freeze_next(context, &processes).ok();
                }
                Ok(None)
            })?;
            Ok::<f64, anyhow::Error>(start.elapsed().as_secs_f64())
        };

        let status = told("the status says it", &|| Ok(down(&test_cluster(context).resource()?)))?;
        let down = format!(
            "productionkafka_cluster_brokers_desired{{name=\"{CLUSTER}\"}} - productionkafka_cluster_brokers_ready > 0"
        );
        let metric = told("the metric says it", &|| Ok(!prometheus.query(&down)?.is_empty()))?;
        let pending = r#"ALERTS{alertname="KafkaBrokerDown", alertstate="pending"}"#;
        let alert = told("the alert is pending", &|| Ok(!prometheus.query(pending)?.is_empty()))?;
        Ok(Detected { status, metric, alert })
    };

    let detected = seen();
    drop(frozen);
    resources::wait_ready(context, NAMESPACE, &format!("pk/{CLUSTER}"), READY)?;
    detected
}

/// Freezes the process that the kubelet has started in place of the killed one. Fails if there's none yet.
fn freeze_next<'a>(context: &'a Context, killed: &Processes<'a>) -> Result<Processes<'a>> {
    let mut next = Processes::of(context, NAMESPACE, &[POD])?;
    ensure!(!next.is_same(killed), "the killed process hasn't ended");
    next.stop()?;
    Ok(next)
}

/// Freezes a broker's process. Returns the seconds until Kafka fences the broker, according to the controller's
/// log, and until the status reports that.
pub fn fenced(context: &Context) -> Result<(f64, f64)> {
    std::thread::sleep(CALM);
    let mut processes = Processes::of(context, NAMESPACE, &[POD])?;

    let stopped = Timestamp::now();
    processes.stop()?;
    let told = context.wait_until("the status says it", TIME_LIMIT, || {
        Ok(down(&test_cluster(context).resource()?).then(Timestamp::now))
    });
    processes.go_on()?;

    let log = [
        "-n",
        NAMESPACE,
        "logs",
        CONTROLLER,
        "-c",
        "kafka",
        "--timestamps",
        "--since=3m",
    ];
    let log = context.kubectl(&log)?;
    resources::wait_ready(context, NAMESPACE, &format!("pk/{CLUSTER}"), READY)?;

    let fenced = log
        .lines()
        .filter(|line| line.contains("Fencing broker 102 "))
        .filter_map(|line| {
            let at: Timestamp = line.split(' ').next()?.parse().ok()?;
            (at >= stopped).then_some(at)
        });
    let fenced = fenced.min().context("the controller's log doesn't tell of a fence")?;
    let since = |at: Timestamp| at.duration_since(stopped).as_secs_f64();
    Ok((since(fenced), since(told?)))
}

/// Whether the status reports a missing broker.
fn down(resource: &Cluster) -> bool {
    resource.status.brokers.as_deref() == Some("2/3")
}

/// Waits until no alert fires. Alerts about volumes are ignored, because they depend on the machine's disk. So is the
/// warning about lag, because an earlier test has left a group behind.
fn silent(context: &Context, prometheus: &Prometheus<'_>) -> Result<()> {
    let ignored = "KafkaDisk.*|KafkaCapacity.*|KafkaConsumerLag";
    context.wait_until("no alert fires", Duration::from_mins(3), || {
        let firing = prometheus.query(&format!(r#"ALERTS{{alertstate="firing", alertname!~"{ignored}"}}"#))?;
        ensure!(firing.is_empty(), "{firing:?}");
        Ok(Some(()))
    })
}

/// An earlier test has left a group behind. If its age could get into the status during the window, waits for that write.
fn wait_for_age_of_lag(context: &Context, window: Duration) -> Result<()> {
    let series = format!(r#"consumer_group_lag_seconds{{namespace="{NAMESPACE}",name="{CLUSTER}",group="readers"}}"#);
    let age = Duration::from_secs(install::metric(context, &series)?.unwrap_or(0));
    if age + window + Duration::from_mins(1) < LISTED_AGE {
        return Ok(());
    }

    context.wait_until("the status has the age of the lag", LISTED_AGE, || {
        let path = "jsonpath={.status.laggingGroups[*].oldestUnreadAt}";
        let oldest = context.kubectl(&["-n", NAMESPACE, "get", "pk", CLUSTER, "-o", path])?;
        Ok((!oldest.trim().is_empty()).then_some(()))
    })
}

fn steady(context: &Context) -> Result<()> {
    let Some(audit) = &context.audit else {
        return Ok(());
    };
    let window = Duration::from_mins(context.size::<1, 5>().into());
    wait_for_age_of_lag(context, window)?;

    std::thread::sleep(Duration::from_secs(20));
    let since = Timestamp::now();
    std::thread::sleep(window);
    let entries = audit.since(since, install::ACCOUNT)?;
    let writes: Vec<String> = entries
        .iter()
        .filter(|entry| entry.is_write_except_lease())
        .map(|entry| format!("{} {}", entry.resource(), entry.name()))
        .collect();
    ensure!(writes.is_empty(), "it wrote {writes:?}");
    say(&format!("no write in {} s", window.as_secs()));
    Ok(())
}
