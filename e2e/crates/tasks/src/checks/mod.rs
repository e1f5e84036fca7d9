//! `cargo e2e check` runs every check that needs no cluster. It prints one line per step and a summary.
//!
//! The steps continue after a failure, so that one run shows all problems. Helm, kubeconform and promtool are built
//! if they are missing. Quick steps take seconds and run before the suites. Slow steps take minutes and run at the
//! same time as the suites.

pub(crate) mod alerts;
pub(crate) mod background;
pub(crate) mod crd_schemas;
mod dashboards;
mod gitops;
mod install;
pub(crate) mod kubernetes_schemas;
mod languages;
mod makefile;
pub(crate) mod manifests;
mod messages;
pub(crate) mod prose;
pub(crate) mod workflows;
mod workspace;

use self::manifests::Kubeconform;
use crate::cli::{CheckArgs, Part};
use anyhow::{Context as _, Result, bail, ensure};
use local_cluster::build::from_git;
use local_cluster::build::toolchains::{cargo, crates, debian, go};
use local_cluster::{digest, exec, paths, progress, versions};
use manifests::CHARTS;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::thread;
use std::time::{Duration, Instant};

/// Chart values to check: the defaults, and a set that enables all optional parts.
const VARIANTS: [(&str, &str); 3] = [
    ("default values", ""),
    (
        "listed namespaces, two replicas, monitoring",
        "watchNamespaces: [team-a, team-b]\nreplicas: 2\nstatusPage: {enabled: true, from: [{podSelector: {}}]}\n\
         manualUrl: https://manual.example/\npodMonitor: {enabled: true}\n\
         prometheusRule: {enabled: true, runbooks: https://runbooks.example/kafka}\ndashboards: {enabled: true}\n\
         rbac: {readNodes: false, userRoles: false}\nadmissionPolicies: \
         {images: [registry.example/], protectNamespaces: false}\n",
    ),
    (
        "no cluster-wide objects, other names, own security contexts",
        "fullnameOverride: kafka-operator\ncommonLabels: {team: platform}\nreplicas: 3\nwatchNamespaces: [team-a]\n\
         rbac: {clusterScoped: false}\nadmissionPolicies: {enabled: false}\n\
         serviceAccount: {create: false, name: kafka}\n\
         image: {registry: registry.example}\nimagePullSecrets: [{name: a}, b]\n\
         podSecurityContext: {runAsUser: null, runAsGroup: null}\nserviceMonitor: {enabled: true}\n\
         dashboards: {enabled: true, namespace: monitoring, annotations: {grafana_folder: Kafka}}\n\
         extraEnv: [{name: TZ, value: UTC}]\nextraArgs: [--log-format=text]\n\
         extraObjects: [{apiVersion: v1, kind: ConfigMap, metadata: {name: \"{{ .Release.Name }}-extra\"}}]\n",
    ),
];

/// Invalid manifests that must be rejected, each with a word that the error must contain.
const BROKEN: [(&str, &str); 5] = [
    (
        "apiVersion: v1\nkind: Service\nmetadata: {name: x}\nspec: {potrs: []}\n",
        "potrs",
    ),
    ("apiVersion: v1\nkind: Servcie\nmetadata: {name: x}\n", "Servcie"),
    (
        "apiVersion: productionkafka.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {name: x}\n\
         spec: {cluster: x, partitions: 1, replciationFactor: 3}\n",
        "replciationFactor",
    ),
    (
        "apiVersion: productionkafka.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {name: x}\n\
         spec: {cluster: x, partitions: many}\n",
        "partitions",
    ),
    (
        "apiVersion: productionkafka.dev/v1\nkind: KafkaTopic\nmetadata: {name: x}\n",
        "KafkaTopic",
    ),
];

/// The package `scale` has no tests, and clippy has already checked that it compiles.
const TESTS: &str = "test --workspace --exclude scale --quiet";

/// Time for Cargo to see that the tests are compiled. If clippy came first, they would wait for it.
const TESTS_START: Duration = Duration::from_secs(5);

/// The checks of cargo-deny whose result depends on the source alone.
pub const OF_THE_SOURCE: &[&str] = &["bans", "licenses", "sources"];

/// Runs the steps. The exit code is a failure if one failed.
pub fn check(arguments: CheckArgs) -> Result<ExitCode> {
    let mut steps = Steps::default();
    if arguments.part != Some(Part::Slow) {
        steps.step("words: docs and messages", prose::check);
    }
    if matches!(arguments.part, None | Some(Part::Quick)) {
        if !arguments.manifests {
            steps.cargo("format", "fmt --all --check");
            steps.step("docker build: Cargo loads the build context", install::context_loads);
            steps.step(
                "docker build: a checkout on Windows has Unix line ends",
                install::windows_checkout_has_unix_line_ends,
            );
            steps.step(
                "cargo install --git: Cargo finds one program",
                from_git::check_without_compiling,
            );
            steps.step(
                "productionkafka-api needs no C compiler",
                workspace::api_needs_no_c_compiler,
            );
            steps.step(
                "the operator has no code for tests",
                workspace::operator_has_no_test_support,
            );
        }
        quick(&mut steps)?;
    }
    if matches!(arguments.part, None | Some(Part::Slow)) {
        slow(&mut steps, arguments);
    }

    println!("check: {} passed, {} failed", steps.passed, steps.failed);
    Ok(if steps.failed == 0 {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Charts, examples and workflows. These steps need Helm, kubeconform and actionlint, which are installed first if
/// they're missing.
fn quick(steps: &mut Steps) -> Result<()> {
    let helm = tool("helm")?;
    let kubeconform = Kubeconform::new()?;

    for chart in CHARTS {
        charts(steps, (&helm, &kubeconform), chart);
    }
    steps.step("chart productionkafka refuses an unknown value", || refuses(&helm));
    steps.step("chart productionkafka refuses the defaults of another version", || {
        refuses_former_defaults(&helm)
    });
    steps.step("chart productionkafka: its notes need no checkout", || {
        notes(&helm, &kubeconform)
    });

    let checkout = gitops::Checkout::new(&helm)?;
    for example in ["flux.yaml", "argocd.yaml"] {
        steps.step(&format!("examples/gitops/{example}: rendered as its tool does"), || {
            checkout.example(example, &kubeconform)
        });
    }
    steps.step("the overlays of the example repository", || {
        gitops::overlays(&kubeconform)
    });
    steps.step("the charts as dependencies of another chart", || {
        checkout.as_dependencies(&kubeconform)
    });
    steps.step("the operator leaves a lost Kubernetes node soon", || {
        checkout.tolerations()
    });

    for (file, text) in examples()? {
        steps.step(&format!("{file}: kubeconform"), || kubeconform.accepts(&text).map(drop));
    }
    steps.step("alert rules: each is tested and has a runbook", alerts::complete);
    steps.step("kubeconform refuses what is broken", || broken(&kubeconform));
    steps.step(
        "the Makefile says what helps on other computers",
        makefile::says_what_helps,
    );
    steps.step("workflows: actionlint", || workflows::check(&tool("actionlint")?));
    Ok(())
}

/// Lints, unit tests, and checks whose programs take minutes to compile.
fn slow(steps: &mut Steps, arguments: CheckArgs) {
    let program = |name| of_prometheus(name, arguments.compile_promtool);

    steps.step("alert rules: promtool", || alerts::judged(&program("promtool")?));
    steps.step("dashboards: no tile is green without current data", || {
        dashboards::judged(&program("prometheus")?, &program("promtool")?)
    });
    if !arguments.manifests {
        steps.step("JavaScript: types and lints", javascript);
        steps.step("TypeScript: types and lints", dashboards::lints);
        steps.step(
            "docker build: the build context has all that the compiler reads",
            install::context_has_all_inputs,
        );
        steps.cargo("the tests compile", &format!("{TESTS} --no-run"));

        // Clippy uses only one core for the operator. Cargo doesn't lock its folder while tests run.
        let mut beside = Steps::default();
        let long_tests = if arguments.long_tests {
            " -- --include-ignored"
        } else {
            ""
        };
        thread::scope(|scope| {
            scope.spawn(|| {
                beside.cargo(
                    "unit, golden, layering and CRD tests",
                    &format!("{TESTS} --no-fail-fast{long_tests}"),
                );
            });
            thread::sleep(TESTS_START);
            steps.cargo("clippy", "clippy --workspace --all-targets --quiet -- --deny warnings");
        });
        steps.passed += beside.passed;
        steps.failed += beside.failed;

        steps.step("Java: format", languages::java);
        steps.step("Go: format", languages::go);
        steps.step("shell: lints", languages::shell);
        if arguments.install_from_git {
            steps.step("the command line installs from a Git address", install::from_git);
        }
        steps.step("dependencies: licences, sources, one TLS provider", || {
            dependencies(OF_THE_SOURCE)
        });
    }
}

/// The distribution's `prometheus` or `promtool` if it has one, because the pinned version takes minutes to compile.
fn of_prometheus(name: &str, must_compile: bool) -> Result<PathBuf> {
    if !must_compile {
        // Debian 12 has promtool in the package of the server.
        match debian::program(name, name).or_else(|_| debian::program("prometheus", name)) {
            Ok(program) => return Ok(program),
            Err(error) => println!("{name} will be compiled: {error:#}"),
        }
    }
    tool(name)
}

fn javascript() -> Result<()> {
    let folder = local_cluster::build::test_programs::browser::scripts()?;
    for (program, flags) in [
        (
            "tsc",
            "--noEmit --checkJs --strict --skipLibCheck --module nodenext --types node",
        ),
        ("oxlint", "--deny-warnings"),
    ] {
        let mut check = Command::new(folder.join("node_modules/.bin").join(program));
        exec::quietly(
            check
                .args(flags.split(' '))
                .args(["page.js", "visit.mjs"])
                .current_dir(&folder),
        )?;
    }
    Ok(())
}

/// Checks the dependencies against `deny.toml`. Published vulnerabilities are checked only by `cargo e2e release`,
/// because that result can change from day to day.
pub fn dependencies(checks: &[&str]) -> Result<()> {
    let mut deny = Command::new(crates::program("cargo-deny", versions::CARGO_DENY)?);
    deny.args([
        "--workspace",
        "--locked",
        "check",
        "--hide-inclusion-graph",
        "--allow",
        "duplicate",
    ]);
    exec::quietly(deny.args(checks).current_dir(paths::repository()))
}

fn charts(steps: &mut Steps, (helm, kubeconform): (&Path, &Kubeconform), chart: &str) {
    for (what, values) in VARIANTS {
        if chart != "productionkafka" && !values.is_empty() {
            continue;
        }

        steps.step(&format!("chart {chart}, {what}: lint"), || lint(helm, chart, values));
        steps.step(&format!("chart {chart}, {what}: kubeconform"), || {
            let checked = kubeconform.accepts(&template(helm, chart, values)?)?;
            ensure!(checked.valid > 0, "only foreign kinds: {checked:?}");
            Ok(())
        });
    }
}

#[derive(Default)]
struct Steps {
    passed: usize,
    failed: usize,
}

impl Steps {
    fn step(&mut self, name: &str, work: impl FnOnce() -> Result<()>) {
        let _step = progress::step(name);
        let started = Instant::now();
        let result = work();
        let seconds = started.elapsed().as_secs_f64();

        match result {
            Ok(()) => {
                println!("  ok      {name} ({seconds:.1} s)");
                self.passed += 1;
            }
            Err(error) => {
                println!("  FAILED  {name} ({seconds:.1} s): {error:#}");
                self.failed += 1;
            }
        }
    }

    /// Runs Cargo with its output on the terminal, because it is needed to fix a failure.
    fn cargo(&mut self, name: &str, arguments: &str) {
        self.step(name, || exec::run(cargo::command().args(arguments.split(' '))));
    }
}

fn tool(name: &str) -> Result<PathBuf> {
    go::one(name).with_context(|| format!("build {name}"))
}

fn chart_folder(chart: &str) -> PathBuf {
    paths::repository().join("charts").join(chart)
}

fn lint(helm: &Path, chart: &str, values: &str) -> Result<()> {
    let mut command = Command::new(helm);
    command
        .args(["lint", "--strict", "--values", "-"])
        .arg(chart_folder(chart));
    exec::output_with_input(&mut command, values).map(drop)
}

fn template(helm: &Path, chart: &str, values: &str) -> Result<String> {
    let mut command = Command::new(helm);
    command.args([
        "template",
        "productionkafka",
        "--namespace",
        "productionkafka-system",
        "--values",
        "-",
    ]);
    command.arg(chart_folder(chart));
    exec::output_with_input(&mut command, values)
}

/// Checks the text that Helm prints after the installation. Its manifests must be valid, and it must not name files
/// that only a checkout has.
fn notes(helm: &Path, kubeconform: &Kubeconform) -> Result<()> {
    for (namespaces, documents) in [("[]", 2), ("[team-b, team-a]", 1)] {
        let mut install = Command::new(helm);
        install.args(["install", "productionkafka", "--dry-run=client", "--values", "-"]);
        let values = format!("watchNamespaces: {namespaces}\n");
        let text = exec::output_with_input(install.arg(chart_folder("productionkafka")), &values)?;
        let (_, notes) = text.split_once("\nNOTES:\n").context("the chart prints no notes")?;

        for folder in ["examples/", "docs/", "charts/"] {
            ensure!(!notes.contains(folder), "the notes name a file in {folder}: {notes}");
        }

        let (_, manifest) = notes.split_once("<<'END'\n").context("no manifest")?;
        let (manifest, _) = manifest.split_once("\nEND\n").context("no end of the manifest")?;
        let checked = kubeconform.accepts(manifest)?;
        ensure!(checked.valid == documents, "{checked:?} in {manifest}");
    }
    Ok(())
}

/// All YAML files in `examples/`: path in the checkout, and text.
fn examples() -> Result<Vec<(String, String)>> {
    let root = paths::repository();
    let files = digest::files(&root.join("examples"))?;
    let yaml = files
        .into_iter()
        .filter(|path| path.extension() == Some("yaml".as_ref()) && !path.starts_with(root.join(gitops::REPOSITORY)));
    yaml.map(|path| {
        let text = fs::read_to_string(&path).with_context(|| format!("read {}", path.display()))?;
        let name = path.strip_prefix(&root).unwrap_or(&path).display().to_string();
        Ok((name, text))
    })
    .collect()
}

/// Checks that kubeconform finds mistakes in Kubernetes' resources and in ours: unknown fields, kinds and versions,
/// and wrong types.
fn broken(kubeconform: &Kubeconform) -> Result<()> {
    for (manifest, fault) in BROKEN {
        kubeconform.refuses(manifest, fault)?;
    }
    Ok(())
}

fn refuses(helm: &Path) -> Result<()> {
    let Err(error) = template(helm, "productionkafka", "replica: 2\n") else {
        bail!("the misspelt value `replica` is accepted");
    };
    let text = format!("{error:#}");
    ensure!(text.contains("replica"), "the refusal does not name the value: {text}");
    Ok(())
}

/// With `--reuse-values`, the chart gets the defaults of the installed version. Up to 0.6.0, they don't name their version.
fn refuses_former_defaults(helm: &Path) -> Result<()> {
    for values in [
        "defaultsOfVersion: null\nadmissionPolicies: {protectNamespaces: false}\n",
        "defaultsOfVersion: null\n",
        "defaultsOfVersion: 0.0.1\n",
    ] {
        let Err(error) = template(helm, "productionkafka", values) else {
            bail!("these values are accepted: {values}");
        };
        let text = format!("{error:#}");
        ensure!(
            text.contains("--reset-then-reuse-values"),
            "the refusal names no flag: {text}"
        );
    }
    Ok(())
}
