//! Runs the commands with which README.md installs the operator, exactly as they are written there. Then it runs those of
//! the tutorial, which write and read records.
//!
//! `cargo e2e readme` runs them with kind, Docker and the published Kafka image. The suite runs them on the local
//! cluster, which already has the images. Two scripts stand in for kind and Docker there. They only check that the
//! commands name the image that the chart installs. The suite `install` builds that image from the Dockerfile.

use crate::harness::suite::Suite;
use crate::harness::{Context, RELEASE, Report, diagnosis, documented, install, resources};
use anyhow::{Context as _, Result, ensure};
use local_cluster::args::Target;
use local_cluster::build::{operator, packages};
use local_cluster::cluster::Spec;
use local_cluster::versions::DEFAULT_KAFKA;
use local_cluster::{exec, paths};
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;
use tempfile::TempDir;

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

/// The part of README.md with the commands.
const HEADING: &str = "\n## Install it on your cluster\n";
/// Namespace of `examples/dev.yaml`.
pub(super) const NAMESPACE: &str = "kafka";
const ZONE: &str = "topology.kubernetes.io/zone";
const DEFINITIONS: &str = "productionkafka-crds";
const DEMO_CLUSTER: &str = "productionkafka-demo";
/// The second is the shell of macOS: interactive, and with its default options.
const SHELLS: [&str; 2] = ["bash", "zsh --no-rcs --interactive"];

/// Runs the commands on this computer, with kind and Docker.
pub fn on_kind(target: &Target) -> Result<()> {
    let target = Target {
        use_current_context: true,
        ..target.clone()
    };
    let context = Context::new(target, false, Vec::new())?;
    let mut shell = Command::new("sh");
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
        passed &= report.test(&name, || remove(context).and_then(|()| type_into(context, shell)));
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

/// Runs the commands of README.md and of the tutorial, with the image that the local cluster has.
pub(super) fn install_and_use(context: &Context) -> Result<()> {
    let programs = stand_ins()?;
    let path = programs.path().display();
    context.sh(&format!("PATH={path}:$PATH\n{}", script()?))?;
    tutorial(context)
}

/// Runs the demo's script twice. The kubeconfig has no current context, so a command that doesn't name one fails.
fn demo_on_kind(context: &Context) -> Result<()> {
    let programs = stand_ins()?;
    let folder = programs.path().display();
    let script = paths::repository().join("e2e/scripts/demo-on-kind.sh");

    let own_kubeconfig = format!("export KUBECONFIG={folder}/kubeconfig");
    context.sh(&format!(
        "set -e
         kubectl config view --raw > {folder}/kubeconfig
         {own_kubeconfig}
         kubectl config rename-context \"$(kubectl config current-context)\" kind-{DEMO_CLUSTER}
         kubectl config unset current-context"
    ))?;

    for run in ["first", "second"] {
        let printed = context.sh(&format!(
            "{own_kubeconfig}; PATH={folder}:$PATH sh '{}'",
            script.display()
        ))?;
        ensure!(
            printed.contains("\tHello, Kafka\n"),
            "the {run} demo has read no record: {printed}"
        );
    }
    Ok(())
}

/// A shell script with the commands. It stops at the first one that fails, and prints each.
pub(super) fn script() -> Result<String> {
    let root = paths::repository();
    let text = fs::read_to_string(root.join("README.md")).context("read README.md")?;
    let commands = documented::commands(&text, HEADING);
    ensure!(!commands.is_empty(), "README.md has no commands below {HEADING:?}");
    Ok(format!("set -ex\ncd '{}'\n{}\n", root.display(), commands.join("\n")))
}

/// A folder with scripts named `kind` and `docker`.
fn stand_ins() -> Result<TempDir> {
    let folder = tempfile::tempdir().context("a folder for scripts")?;
    let image = operator::image_name();
    let unknown = "*) echo \"$0 $*: not expected by the suite\" >&2; exit 1;;\nesac\n";
    let kind = format!(
        "#!/bin/sh\ncase \"$*\" in\n'create cluster') kubectl wait --for=condition=Ready nodes --all;;\n\
         'load docker-image {image}' | 'load docker-image {image} --name {DEMO_CLUSTER}') ;;\n\
         'get clusters') cat \"$0.clusters\" 2>/dev/null;;\n\
         'create cluster --name {DEMO_CLUSTER}') set -C; echo \"$4\" > \"$0.clusters\";;\n{unknown}"
    );
    let docker = format!(
        "#!/bin/sh\ncase \"$*\" in\n'build -f images/operator/Dockerfile -t {image} .') test -f \"$3\";;\n{unknown}"
    );
    for (name, text) in [("kind", kind), ("docker", docker)] {
        let path = folder.path().join(name);
        fs::write(&path, text)?;
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755))?;
    }
    Ok(folder)
}

/// Runs the commands of the tutorial, which need the operator and `examples/dev.yaml`, but no checkout.
pub(super) fn tutorial(context: &Context) -> Result<()> {
    has_both_records(&context.sh(&tutorial_script()?)?)
}

fn tutorial_script() -> Result<String> {
    let text = fs::read_to_string(paths::repository().join("docs/tutorial.md")).context("read the tutorial")?;
    Ok(format!(
        "set -e\ncd /\n{}\n",
        documented::all_commands(&text).join("\n")
    ))
}

/// The command line prints the first record after a tab. The Java consumer prints both.
fn has_both_records(printed: &str) -> Result<()> {
    for record in ["\tHello, Kafka\n", "\nHello, Kafka\nHello from Java\n"] {
        ensure!(printed.contains(record), "{record:?} wasn't read: {printed}");
    }
    Ok(())
}

/// Types the commands of README.md and of the tutorial into a shell, which reads them from its standard input.
fn type_into(context: &Context, shell: &str) -> Result<()> {
    let programs = stand_ins()?;
    let folder = programs.path().display();
    fs::write(programs.path().join("typed"), script()? + &tutorial_script()?)?;

    has_both_records(&context.sh(&format!("PATH={folder}:$PATH {shell} < {folder}/typed"))?)
}

/// Uninstalls everything, also the definitions, because README.md installs them with another Helm release than the
/// other suites.
pub(super) fn remove(context: &Context) -> Result<()> {
    resources::clean(context, NAMESPACE)?;
    let kinds = crate::harness::diagnosis::kinds(context)?;
    if !kinds.is_empty() {
        let left = context.kubectl(&["get", &kinds, "--all-namespaces", "-o", "name"])?;
        ensure!(
            left.is_empty(),
            "this suite deletes the definitions, but there are resources in other namespaces: {left}"
        );
    }
    install::uninstall(context, RELEASE, install::NAMESPACE)?;
    for namespace in ["default", install::NAMESPACE] {
        install::uninstall(context, DEFINITIONS, namespace)?;
    }
    let crds = paths::repository().join("crds").display().to_string();
    context.kubectl(&["delete", "-f", &crds, "--ignore-not-found", "--timeout=60s"])?;
    context.delete_namespace(install::NAMESPACE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stand_ins_accept_exactly_the_commands_of_the_readme() {
        let script = script().unwrap();
        let programs = stand_ins().unwrap();
        let try_out = |line: &str| {
            let path = format!("{}:/usr/bin:/bin", programs.path().display());
            let mut shell = Command::new("sh");
            shell.args(["-c", line]).env("PATH", path);
            exec::succeeds(shell.current_dir(paths::repository()))
        };
        let ours = |line: &&str| line.starts_with("docker ") || line.starts_with("kind load ");
        let lines: Vec<&str> = script.lines().filter(ours).collect();
        assert_eq!(lines.len(), 2, "{script}");
        for line in lines {
            assert!(try_out(line), "{line}");
            assert!(!try_out(&line.replace("/operator:", "/other:")), "{line}");
        }
        assert!(!try_out("kind delete cluster"));
    }

    #[test]
    fn the_first_record_takes_at_most_nine_commands() {
        let typed = (script().unwrap() + &tutorial_script().unwrap()).replace("\\\n", "");
        let is_printed = |line: &&str| !line.starts_with("set -") && !line.starts_with("cd ");
        let mut commands = typed.lines().filter(is_printed);

        let before_the_last = commands.position(|line| line.contains("topic consume")).unwrap();
        assert!(before_the_last < 9, "{typed}");
    }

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
