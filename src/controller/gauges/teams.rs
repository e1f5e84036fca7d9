//! The gauges of teams. A team has at most 13 series, whatever the number of its topics and users.

use super::cluster_facts::ClusterFacts;
use super::table::{self, Row, unsigned};
use crate::controller::by_cluster::ByCluster;
use crate::controller::cluster::team_reports::LastReports;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::teams::ledger::Amounts;
use productionkafka_decisions::planner::teams::report::TeamUsage;
use productionkafka_runtime::metrics::GaugeFamily;

struct TeamFacts {
    labels: Vec<String>,
    usage: TeamUsage,
}

const GAUGES: &[Row<TeamFacts>] = &[
    (
        "team_partitions",
        "Partitions of a team's topics, with their replicas",
        |team| unsigned(team.usage.topics.partitions?),
    ),
    (
        "team_stored_bytes",
        "Size of a team's topics on the brokers' volumes, with their replicas",
        |team| unsigned(team.usage.topics.stored_bytes?),
    ),
    (
        "team_written_bytes_per_second",
        "What was written to a team's topics in the last minute",
        |team| unsigned(team.usage.topics.written_bytes_per_second?),
    ),
    (
        "team_read_bytes_per_second",
        "What a team's users read, while some user has a consumerByteRate",
        |team| unsigned(team.usage.read_bytes_per_second?),
    ),
    (
        "team_throttled_users",
        "A team's users that a quota keeps delaying",
        |team| unsigned(team.usage.throttled_users),
    ),
];

pub(super) fn families(clusters: &[ClusterFacts], reports: &ByCluster<LastReports>) -> Vec<GaugeFamily> {
    let mut teams = Vec::new();
    for cluster in clusters {
        let last = reports.get(&ClusterKey::of(cluster.resource.as_ref()));
        for usage in last.iter().flat_map(|last| last.usage.iter()) {
            teams.push(TeamFacts {
                labels: [cluster.labels(), vec![usage.team.clone()]].concat(),
                usage: usage.clone(),
            });
        }
    }

    let mut all = table::families(GAUGES, &["namespace", "name", "team"], &teams, |team| {
        team.labels.clone()
    });
    all.push(by_item(
        "team_budget",
        "Each field of a team's budget",
        &teams,
        |usage| &usage.budget,
    ));
    all.push(by_item(
        "team_declared",
        "What counts for that field",
        &teams,
        |usage| &usage.declared,
    ));
    all
}

fn by_item(
    name: &'static str,
    help: &'static str,
    teams: &[TeamFacts],
    amounts: fn(&TeamUsage) -> &Amounts,
) -> GaugeFamily {
    let mut series = Vec::new();
    for team in teams {
        for (item, amount) in amounts(&team.usage) {
            let labels = [team.labels.clone(), vec![item.to_string()]].concat();
            series.extend(unsigned(*amount).map(|amount| (labels, amount)));
        }
    }

    GaugeFamily {
        name,
        help,
        label_names: &["namespace", "name", "team", "item"],
        series,
    }
}
