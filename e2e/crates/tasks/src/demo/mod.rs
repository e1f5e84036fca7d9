//! `cargo e2e demo` starts a cluster, installs the operator, and runs a client that writes and reads records over
//! TLS. It prints one line per step with the time since the start. It changes only what it created, and leaves
//! everything running.

mod steps;

use anyhow::{Context as _, Result};
use e2e_harness::{Context, diagnosis, existing_cluster, install};
use local_cluster::args::{Network, Platform, Target, UpArgs};
use local_cluster::build::operator;
use local_cluster::cluster::{containerd, enter, up};
use local_cluster::{progress, versions};
use std::time::{Duration, Instant};
use steps::{Clock, NAMESPACE, NAMESPACES};

/// Name of the local cluster if `--name` isn't given.
const CLUSTER: &str = "demo";

/// Duration of the first demo on a computer with two CPU cores. Later ones take two minutes.
const FIRST_TIME: &str = "10 to 15 minutes";

/// Runs the whole demo.
pub fn demo(target: &Target) -> Result<()> {
    let clock = Clock(Instant::now());
    let target = chosen(target);
    cluster(&clock, &target)?;

    let context = Context::new(target.clone())?;
    if !context.is_local() {
        existing_cluster::arrive(&context, NAMESPACES)?;
        clock.say("this cluster must be able to pull the images of operator and Kafka");
    }

    let result = on_cluster(&clock, &context);
    if result.is_err() {
        diagnosis::print(&context, NAMESPACE, install::NAMESPACE);
    }
    result?;

    println!("{}", steps::what_next(&target));
    Ok(())
}

/// Replaces the default cluster name, which is for the user's own experiments, by the demo's.
fn chosen(target: &Target) -> Target {
    let mut target = target.clone();
    if target.name == "local" {
        CLUSTER.clone_into(&mut target.name);
    }
    target
}

fn cluster(clock: &Clock, target: &Target) -> Result<()> {
    if target.use_current_context {
        return Ok(());
    }

    let running = enter::is_up(&target.name)?;
    if !running {
        clock.say(&format!(
            "starting the local Kubernetes `{}`, and building the operator image; the first time takes about \
                 {FIRST_TIME}",
            target.name
        ));
    }

    let archive = operator::image_beside(
        Some(operator::Purpose::Suites),
        || (),
        || {
            if running {
                return Ok(());
            }

            let arguments = UpArgs {
                nodes: 1,
                kafka: vec![versions::DEFAULT_KAFKA.to_owned()],
                network: Network::default(),
                default_kubelet: false,
                platform: Platform::default(),
            };
            up::up(&target.name, &arguments).context("start the local cluster")
        },
    )?;
    if let Some(archive) = archive {
        containerd::load(&target.name, &archive)?;
    }

    clock.say("the images of operator and Kafka are in");
    Ok(())
}

fn on_cluster(clock: &Clock, context: &Context) -> Result<()> {
    install::operator(context, "")?;
    clock.say(&format!(
        "charts productionkafka-crds and productionkafka are installed in {}",
        install::NAMESPACE
    ));

    steps::apply_example(context)?;
    clock.say("examples/production.yaml is applied: 3 controllers, 3 brokers, a topic, two users");
    let starting = progress::step("starting Kafka");
    steps::wait_ready(context, clock)?;
    drop(starting);

    for kind in ["KafkaTopic", "KafkaUser"] {
        steps::wait_all_ready(context, kind, Duration::from_mins(2))?;
        clock.say(&format!("every {kind} is Ready"));
    }

    steps::write_and_read(context, clock)?;
    println!("{}", context.kubectl(&["get", "pkafka", "-A"])?);
    Ok(())
}
