//! `validate`: checks manifests without a cluster, by the rules of the API server and of the operator.

pub(super) mod api_server;
pub(super) mod budgets;
pub(super) mod operator;
pub(super) mod problem;
pub(super) mod report;
pub(super) mod resources;
#[cfg(test)]
mod tests;

use super::error::exit_code;
use super::manifests::files::Files;
use super::manifests::resource_file::FileError;
use super::manifests::{Manifests, Origin};
use super::output;
use api_server::ApiServer;
use problem::{Problem, Problems, ResourceId, Severity};
use report::{Entry, Report};
use resources::{Resources, set_default_namespace};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

#[derive(Debug, clap::Args)]
#[command(after_help = "Exit codes: 0 valid; 3 a resource is invalid; 1 a file can't be read, or none has a resource.")]
pub struct Args {
    #[command(flatten)]
    files: Files,
    /// Namespace of the resources that name none.
    #[arg(short, long, default_value = "default")]
    namespace: String,
    /// Also fail for warnings, such as a topic that blocks restarts.
    #[arg(long)]
    strict: bool,
    /// Format of the output. `github` prints annotations for GitHub Actions.
    #[arg(short, long, default_value = "text", value_name = "FORMAT")]
    output: Format,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum Format {
    Text,
    Json,
    Github,
}

impl Format {
    /// For an empty input, people need only the error, but a program expects its document.
    const fn shows(self, report: &Report) -> bool {
        matches!(self, Self::Json) || report.resources > 0 || !report.problems.is_empty()
    }
}

#[derive(Debug, thiserror::Error)]
enum ValidateError {
    #[error(transparent)]
    File(#[from] FileError),
    #[error("the input has no resource of this operator: check the path, or the command that has written it")]
    Empty,
}

pub fn run(args: &Args) -> ExitCode {
    let report = match validate(&args.files, &args.namespace) {
        Ok(report) => report,
        Err(error) => return output::exit(Err(error)),
    };

    if args.output.shows(&report) {
        match args.output {
            Format::Text => output::print(report.text()),
            Format::Json => output::json(&report),
            Format::Github => output::print(report.annotations()),
        }
    }

    let has_failed = report.count(Severity::Error) > 0 || (args.strict && report.count(Severity::Warning) > 0);
    if report.resources == 0 && !has_failed {
        return output::exit(Err(ValidateError::Empty));
    }
    exit_code(has_failed)
}

fn validate(files: &Files, namespace: &str) -> Result<Report, ValidateError> {
    let manifests = Manifests::read(files)?;
    let validation = Validation::of(&manifests, &mut ApiServer::new(), namespace);

    let mut report = Report {
        resources: validation.origins.len(),
        problems: manifests.problems,
    };
    let problems = validation.of_api_server.0.iter().chain(&validation.of_operator.0);
    report
        .problems
        .extend(problems.filter_map(|problem| validation.entry(problem)));
    report.sort_and_merge();
    Ok(report)
}

/// The errors of each resource that a command has generated, in their order.
pub fn errors<'a>(generated: impl Iterator<Item = &'a Value>, namespace: &str) -> Vec<Vec<String>> {
    let file = Arc::from(Path::new("-"));
    let mut api_server = ApiServer::new();
    let mut resources = Resources::default();
    let mut problems = Problems::default();

    let mut ids = Vec::new();
    for mut resource in generated.cloned() {
        let is_own = api_server.is_own(&resource);
        ids.push(is_own.then_some(resources.identities.len()));
        if is_own {
            set_default_namespace(&mut resource, namespace);
            resources.add(&mut api_server, &file, resource, &mut problems);
        }
    }
    problems.0.append(&mut resources.repetitions.0);
    operator::check(&resources, &budgets::LiveResources::default(), &mut problems);

    let mut errors: BTreeMap<ResourceId, Vec<String>> = BTreeMap::new();
    for problem in problems.0.iter().filter(|problem| problem.severity == Severity::Error) {
        let message = format!("{}: {}", problem.field, problem.message);
        errors.entry(problem.resource).or_default().push(message);
    }

    let of_resource = |id: Option<ResourceId>| errors.remove(&id?);
    ids.into_iter()
        .map(of_resource)
        .map(Option::unwrap_or_default)
        .collect()
}

/// What is wrong with this operator's resources, if all of them are new.
pub struct Validation {
    pub resources: Resources,
    /// In the order of the resources.
    origins: Vec<Origin>,
    pub of_api_server: Problems,
    pub of_operator: Problems,
}

impl Validation {
    /// `namespace` is that of the resources that name none.
    pub fn of(manifests: &Manifests, api_server: &mut ApiServer, namespace: &str) -> Self {
        let mut resources = Resources::default();
        let mut origins = Vec::new();
        let mut of_api_server = Problems::default();

        for manifest in &manifests.resources {
            if api_server.is_own(&manifest.resource) {
                let mut resource = manifest.resource.clone();
                set_default_namespace(&mut resource, namespace);
                resources.add(api_server, &manifest.origin.file, resource, &mut of_api_server);
                of_api_server.0.append(&mut resources.repetitions.0);
                origins.push(manifest.origin.clone());
            }
        }

        let mut of_operator = Problems::default();
        operator::check(&resources, &budgets::LiveResources::default(), &mut of_operator);
        Self {
            resources,
            origins,
            of_api_server,
            of_operator,
        }
    }

    pub fn is_rejected_by_api_server(&self, id: ResourceId) -> bool {
        let mut problems = self.of_api_server.0.iter();
        problems.any(|problem| problem.resource == id && problem.severity == Severity::Error)
    }

    /// The problem with its file and line.
    pub fn entry(&self, problem: &Problem) -> Option<Entry> {
        let identity = self.resources.identities.get(problem.resource)?;
        Some(Entry {
            file: identity.file.display().to_string(),
            line: self.origins.get(problem.resource)?.line_of(&problem.field),
            severity: problem.severity,
            resource: Some(identity.to_string()),
            field: Some(problem.field.clone()),
            message: problem.message.clone(),
        })
    }
}
