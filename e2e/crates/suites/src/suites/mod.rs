//! The list of all suites. Each has a file or folder in the folder of its subject, a line in `ALL`, and an entry in
//! `plan/table.yaml`.

mod basics;
mod copies;
mod environments;
#[cfg(test)]
mod independence;
mod installation;
mod migration;
mod monitoring;
mod operations;
mod protection;

use basics::{ledger, local_cluster, smoke, tour};
use copies::{backup, connect, connectors, disaster, mirror, mirror_faults};
use e2e_harness::suite::Suite;
use environments::{applications, neighbours, networks, platforms, scale};
use installation::{defaults, gitops, install, kafka_settings, manifests, release};
use migration::{bitnami, hardening, strimzi};
use monitoring::{clients, commands, observability, plugin, traffic};
use operations::{
    balance, capacity, chaos, grey_failures, incidents, out_of_service, quorum, rolling_updates, tiered_storage,
};
use protection::{access, certificates, operator_rbac, own_certificates, safe_defaults, security, teams};

pub use installation::readme;
pub use monitoring::screenshots;

/// Names that select several suites.
const GROUPS: [(&str, &[&str]); 2] = [
    ("gitops", &[gitops::ARGO_CD.name, gitops::FLUX.name]),
    (
        "incidents",
        &[
            incidents::LOST_VOLUMES.name,
            incidents::POWER_CUTS.name,
            incidents::BROKERS.name,
            incidents::ONE_BROKER.name,
            incidents::ADVICE.name,
        ],
    ),
];

/// The suite with this name, or the suites of this group. Empty if the name is unknown.
pub fn find(name: &str) -> Vec<&'static Suite> {
    let group = GROUPS.iter().find(|(group, _)| *group == name);
    let members = group.map_or_default(|(_, members)| *members);

    ALL.iter()
        .filter(|suite| suite.name == name || members.contains(&suite.name))
        .collect()
}

const OPERATOR_RBAC: Suite = Suite {
    name: LAST,
    about: "the operator's rights are those that the other suites saw it use",
    nodes: 3,
    kafka: &[::local_cluster::versions::DEFAULT_KAFKA],
    operator: true,
    namespaces: &[],
    run: |context| {
        let others: Vec<&Suite> = ALL.iter().filter(|suite| suite.name != LAST).collect();
        operator_rbac::run(context, &others)
    },
    bench: None,
};

/// All suites, in the order in which `cargo e2e test` runs them.
pub const ALL: &[Suite] = &[
    local_cluster::SUITE,
    readme::SUITE,
    install::SUITE,
    release::SUITE,
    tour::SUITE,
    tour::rollback::SUITE,
    ledger::SUITE,
    smoke::SUITE,
    access::SUITE,
    certificates::SUITE,
    own_certificates::SUITE,
    security::SUITE,
    safe_defaults::SUITE,
    observability::SUITE,
    clients::SUITE,
    traffic::SUITE,
    rolling_updates::SUITE,
    rolling_updates::FAULTS,
    rolling_updates::HALTS,
    rolling_updates::VOLUMES,
    rolling_updates::SCALING,
    quorum::SUITE,
    quorum::MOVES,
    incidents::LOST_VOLUMES,
    incidents::POWER_CUTS,
    incidents::BROKERS,
    incidents::ONE_BROKER,
    incidents::ADVICE,
    grey_failures::SUITE,
    out_of_service::SUITE,
    capacity::SUITE,
    capacity::protection::SUITE,
    tiered_storage::SUITE,
    tiered_storage::FAULTS,
    balance::SUITE,
    chaos::SUITE,
    plugin::SUITE,
    commands::SUITE,
    manifests::SUITE,
    kafka_settings::SUITE,
    gitops::ARGO_CD,
    gitops::FLUX,
    mirror::SUITE,
    mirror_faults::SUITE,
    networks::SUITE,
    platforms::SUITE,
    platforms::versions::SUITE,
    neighbours::SUITE,
    teams::SUITE,
    strimzi::SUITE,
    bitnami::SUITE,
    hardening::SUITE,
    applications::SUITE,
    connect::SUITE,
    connectors::SUITE,
    access::connector_oauth::SUITE,
    backup::SUITE,
    disaster::SUITE,
    defaults::SUITE,
    scale::SUITE,
    OPERATOR_RBAC,
];

/// The suites that check how much memory the operator needs. They get an optimised build.
pub const MEASURING: &[&str] = &[security::SUITE.name];

/// The suites whose operator keeps its real timers. They test the defaults, count what an idle operator does, or race with
/// a volume that fills. Benchmarks keep them, too.
pub const WITH_REAL_TIMERS: &[&str] = &[
    defaults::SUITE.name,
    tour::SUITE.name,
    tour::rollback::SUITE.name,
    smoke::SUITE.name,
    security::SUITE.name,
    grey_failures::SUITE.name,
    capacity::SUITE.name,
    capacity::protection::SUITE.name,
    safe_defaults::SUITE.name,
];

/// The suite that reads what all others have done, and so runs after them.
pub const LAST: &str = "operator-rbac";

#[cfg(test)]
mod tests {
    use super::*;

    fn names(name: &str) -> Vec<&'static str> {
        find(name).iter().map(|suite| suite.name).collect()
    }

    #[test]
    fn the_suite_that_reads_what_the_others_have_done_runs_last() {
        assert_eq!(ALL.last().unwrap().name, LAST);
    }

    #[test]
    fn a_suite_is_found_by_its_whole_name() {
        assert_eq!(names("mirror"), ["mirror"]);
        assert_eq!(names("nothing"), [] as [&str; 0]);
    }

    #[test]
    fn the_name_incidents_selects_all_of_its_parts() {
        let all = ALL.iter().map(|suite| suite.name);
        let parts: Vec<&str> = all.filter(|name| name.starts_with("incidents")).collect();

        assert_eq!(parts.len(), 5);
        assert_eq!(names("incidents"), parts);
    }
}
