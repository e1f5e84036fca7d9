//! `usage`: what teams use, beside their budgets. It reads only the operator's reports in one namespace, and its Lease.

use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::flags::{self, KubeFlags, OutputFlag};
use crate::cli::output::terminal::{Cell, known, plain, table};
use crate::k8s::request::bounded;
use crate::overview::entry::Diagnosis;
use crate::overview::operator_lease;
use crate::overview::team_report::{consumers_fact, data_loss, denied, diagnosis};
use crate::overview::text::duration;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::ListParams;
use kube::core::{ApiResource, DynamicObject, Selector};
use kube::{Api, Client, ResourceExt as _};
use productionkafka_decisions::planner::capacity::units::{Bytes, Rate};
use productionkafka_decisions::planner::cluster::status::lag::MIN_AGE;
use productionkafka_decisions::planner::teams::report::{Details, GroupUsage, Report, Service, TeamUsage};
use productionkafka_decisions::render::labels::report_labels;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "In a cluster's namespace, it shows all teams. In a team's, it shows that team's topics, users and \
                        groups.\n\nExit codes: 0 the cluster works; 3 it doesn't, or that is unknown; 1 an error."
)]
pub struct Args {
    /// Show only the cluster with this name.
    #[arg(value_parser = flags::name)]
    name: Option<String>,
    #[command(flatten)]
    kube: KubeFlags,
    #[command(flatten)]
    output: OutputFlag,
}

pub async fn run(args: Args) -> CommandResult {
    let client = args.kube.client().await?;
    let mut reports = read_reports(&client).await?;
    reports.retain(|report| args.name.as_ref().is_none_or(|name| report.cluster == *name));
    if reports.is_empty() {
        return Err(CommandError::Failed(format!(
            "namespace {} has no report about teams{}: choose the namespace of a cluster with spec.teams, or that of \
             a team with a topic or user",
            client.default_namespace(),
            args.name.map_or_default(|name| format!(" of cluster {name}"))
        )));
    }

    let leases = reports.iter().filter_map(|report| report.operator_lease.clone());
    let renewals = operator_lease::read(&client, leases.collect()).await;
    let now = Timestamp::now();

    let mut texts = Vec::new();
    for report in &mut reports {
        let doubt = operator_lease::doubt(report, &renewals, now);
        if doubt.is_some() {
            report.service = Service::Unknown;
        }
        texts.push(text(report, doubt, now));
    }
    args.output
        .styled(&serde_json::json!({"items": reports}), &texts.join("\n"));
    Ok(exit_code(reports.iter().any(|report| report.service != Service::Works)))
}

async fn read_reports(client: &Client) -> Result<Vec<Report>, CommandError> {
    let api: Api<DynamicObject> = Api::default_namespaced_with(client.clone(), &ApiResource::erase::<ConfigMap>(&()));
    let params = ListParams::default().labels_from(&Selector::from_iter(report_labels()));
    let listed = bounded("list", "ConfigMap", client.default_namespace(), "*", api.list(&params)).await?;

    let parse = |object: &DynamicObject| {
        Report::of_object(object).map_err(|error| {
            let name = object.name_any();
            CommandError::Failed(format!(
                "this version can't read ConfigMap {name}; use that of the operator: {error}"
            ))
        })
    };
    listed.iter().map(parse).collect()
}

fn text(report: &Report, doubt: Option<Diagnosis>, now: Timestamp) -> String {
    let problem = doubt.or_else(|| diagnosis(Some(&report.service)));
    let state = problem.map_or_else(|| "works".to_owned(), |problem| problem.message);
    let headline = plain(format_args!(
        "cluster {}/{}: {state}",
        report.cluster_namespace, report.cluster
    ));

    let mut parts = vec![format!("{headline}\n"), teams_table(&report.teams)];
    if let Some(details) = &report.details {
        parts.extend(
            report
                .teams
                .iter()
                .filter(|team| !team.budget.is_empty())
                .map(budget_table),
        );
        parts.extend(detail_tables(details, now));
    }
    parts.join("\n")
}

fn rate(bytes_per_second: Option<u64>) -> Cell {
    known(bytes_per_second.map(Rate))
}

fn teams_table(teams: &[TeamUsage]) -> String {
    let rows = teams.iter().map(|team| {
        [
            plain(&team.team),
            known(team.topics.partitions),
            known(team.topics.stored_bytes.map(Bytes)),
            rate(team.topics.written_bytes_per_second),
            rate(team.read_bytes_per_second),
            plain(team.throttled_users),
            plain(budget_summary(team)),
        ]
    });
    table(
        Some(["TEAM", "PARTITIONS", "STORED", "WRITES", "READS", "THROTTLED", "BUDGET"]),
        rows,
    )
}

/// `partitions 30 %, retainedBytes 92 %`
fn budget_summary(team: &TeamUsage) -> String {
    if team.budget.is_empty() {
        return "none".to_owned();
    }

    let shares = team.budget.iter().map(|(item, limit)| {
        let declared = team.declared.get(item).map(|declared| u128::from(*declared) * 100);
        let percent = declared.map(|declared| declared.checked_div(u128::from(*limit)).unwrap_or(100));
        percent.map_or_else(|| format!("{item} unknown"), |percent| format!("{item} {percent} %"))
    });
    shares.collect::<Vec<_>>().join(", ")
}

fn budget_table(team: &TeamUsage) -> String {
    let rows = team.budget.iter().map(|(item, limit)| {
        let declared = team.declared.get(item);
        [
            plain(item),
            plain(item.text(*limit)),
            known(declared.map(|declared| item.text(*declared))),
            known(declared.map(|declared| item.text(limit.saturating_sub(*declared)))),
        ]
    });
    table(Some(["BUDGET", "LIMIT", "DECLARED", "LEFT"]), rows)
}

fn detail_tables(details: &Details, now: Timestamp) -> Vec<String> {
    let topics = details.topics.iter().map(|topic| {
        [
            plain(&topic.name),
            known(topic.figures.partitions),
            known(topic.figures.stored_bytes.map(Bytes)),
            rate(topic.figures.written_bytes_per_second),
        ]
    });
    let users = details.users.iter().map(|user| {
        let quotas: Vec<String> = user.throttled.iter().map(ToString::to_string).collect();
        [
            plain(&user.name),
            rate(user.written_bytes_per_second),
            rate(user.read_bytes_per_second),
            plain(if quotas.is_empty() {
                "-".to_owned()
            } else {
                quotas.join(", ")
            }),
        ]
    });
    let groups = details.groups.iter().flatten().map(|group| {
        [
            plain(&group.name),
            known(group.lag),
            age(group, now),
            plain(group.deleted_unread),
        ]
    });

    let mut parts = Vec::new();
    parts.extend(unless_empty(["TOPIC", "PARTITIONS", "STORED", "WRITES"], topics));
    parts.extend(unless_empty(["USER", "WRITES", "READS", "THROTTLED"], users));
    parts.extend(unless_empty(["GROUP", "LAG", "AGE", "DELETED-UNREAD"], groups));
    let behind = consumers_fact(details, now).map_or_default(|fact| fact.details);
    parts.extend(unless_empty(["CONSUMERS"], behind.iter().map(|line| [plain(line)])));
    let loss = data_loss(details).map(|loss| [plain(loss.message)]);
    parts.extend(unless_empty(["DATA LOSS"], loss.into_iter()));
    parts.extend(unless_empty(
        ["DENIED"],
        details.denials.iter().map(|denial| [plain(denied(denial))]),
    ));
    if details.groups.is_none() {
        parts.push("note: the groups are unknown\n".to_owned());
    }
    if details.unlisted > 0 {
        parts.push(format!(
            "note: {} smaller topics, users and groups aren't listed\n",
            details.unlisted
        ));
    }
    parts
}

/// The report is up to a minute old, so a shorter age would be mostly that of the report.
fn age(group: &GroupUsage, now: Timestamp) -> Cell {
    let oldest = group
        .oldest_unread_at
        .as_ref()
        .and_then(|text| text.parse::<Timestamp>().ok());

    match oldest.map(|oldest| now.duration_since(oldest)) {
        _ if group.lag == Some(0) => plain("-"),
        Some(age) if age < MIN_AGE => plain(format_args!("under {}", duration(MIN_AGE.as_secs()))),
        age => known(age.map(|age| duration(age.as_secs()))),
    }
}

fn unless_empty<const N: usize>(header: [&str; N], rows: impl Iterator<Item = [Cell; N]>) -> Option<String> {
    let mut rows = rows.peekable();
    rows.peek().is_some().then(|| table(Some(header), rows))
}
