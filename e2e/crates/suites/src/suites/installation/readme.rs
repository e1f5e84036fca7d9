//! Runs the commands with which README.md installs the operator, exactly as they are written there. Then it runs those of
//! the tutorial, which write and read records.
//!
//! `cargo e2e readme` runs them with kind, Docker and the published Kafka image. The suite runs them on the local
//! cluster, which already has the images. The suite `install` builds the operator's image from the Dockerfile.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::setups::readme::{NAMESPACE, install_and_use, remove, script, tutorial};
use e2e_harness::setups::stand_ins::{Image, StandIns};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, diagnosis, install};
use local_cluster::args::Target;
use local_cluster::build::toolchains::packages;
use local_cluster::cluster::Spec;
use local_cluster::versions::DEFAULT_KAFKA;
use local_cluster::{exec, paths};
use std::process::Command;

pub const SUITE: Suite = Suite {
    name: "readme",
    about: "the commands of README.md and of the tutorial",
    nodes: 1,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: None,
};

const ZONE: &str = "topology.kubernetes.io/zone";
/// The second is the shell of macOS: interactive, and with its default options.
const SHELLS: [&str; 2] = ["bash", "zsh --no-rcs --interactive"];

/// Runs the commands on this computer, with kind and Docker.
pub fn on_kind(target: &Target) -> Result<()> {
    let target = Target {
        use_current_context: true,
        ..target.clone()
    };
    let context = Context::new(target)?;
    let mut shell = Command::new("sh");
    shell.current_dir(paths::repository());
    let ran = exec::run(shell.args(["-c", &script()?])).context("run the commands of README.md");
    let result = ran.and_then(|()| tutorial(&context));
    if result.is_err() {
        diagnosis::print(&context, NAMESPACE, install::NAMESPACE);
    }
    result
}

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip(
            "the commands of README.md",
            "they create a cluster with kind: cargo e2e readme",
        );
        return Ok(report);
    }

    packages::for_zsh()?;
    // The nodes of kind have none.
    context.kubectl(&["label", "nodes", "--all", &format!("{ZONE}-")])?;

    let mut passed = true;
    for shell in SHELLS {
        let name = format!("README.md and the tutorial lead to a record in `{shell}`, on nodes without zones");
        passed &= report.test(&name, || {
            remove(context)?;
            install_and_use(&StandIns::new(context, Image::Loaded)?, shell, &paths::repository())
        });
    }
    passed &= report.test("the demo for kind leads to a record, also a second time", || {
        remove(context).and_then(|()| demo_on_kind(context))
    });

    for node in Spec::read(&context.target().name)?.node_list() {
        context.kubectl(&["label", "node", &node.name, &format!("{ZONE}={}", node.zone)])?;
    }
    if !passed {
        diagnosis::print(context, NAMESPACE, install::NAMESPACE);
    }
    remove(context)?;
    Ok(report)
}

fn demo_on_kind(context: &Context) -> Result<()> {
    let stand_ins = StandIns::new(context, Image::Loaded)?;

    for run in ["first", "second"] {
        let printed = stand_ins.type_into("sh", &paths::repository(), "make demo-kind")?;
        ensure!(
            printed.contains("\tHello, Kafka\n"),
            "the {run} demo has read no record: {printed}"
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use local_cluster::build::operator;
    use std::fs;

    #[test]
    fn the_charts_install_the_image_that_the_readme_builds() {
        let values = paths::repository().join("charts/productionkafka/values.yaml");
        let values = fs::read_to_string(values).unwrap();
        assert!(values.contains(&format!("repository: {}\n", operator::REPOSITORY)));
        let chart = fs::read_to_string(paths::repository().join("charts/productionkafka/Chart.yaml")).unwrap();
        let version = operator::image_name().replace(&format!("{}:", operator::REPOSITORY), "");
        assert!(chart.contains(&format!("\nappVersion: {version}\n")));
    }
}
