//! Checks that each name in Kafka has one owner at most, that no team owns a privileged one, and that budgets can be read.

use crate::model::quantities;
use crate::model::validate::findings::Findings;
use productionkafka_api::{ProductionKafka, Team};

/// Groups, transactional ids and users of KafkaConnects begin with it.
const CONNECT: &str = "connect-";

pub fn check(resource: &ProductionKafka, findings: &mut Findings) {
    let spec = &resource.spec;
    for team in &spec.teams {
        let mut add =
            |field: &str, message: String| findings.add(format!("spec.teams[{}].{field}", team.namespace), message);

        if resource.metadata.namespace.as_ref() == Some(&team.namespace) {
            add(
                "namespace",
                "is the cluster's own namespace, whose resources aren't restricted: remove this team".into(),
            );
        }

        for field in unreadable_limits(team) {
            add(field, "isn't a number of bytes: write for example 10Mi".into());
        }

        let is_unknown = |name: &&String| spec.listeners.iter().all(|listener| listener.name != **name);
        for name in team.listeners.iter().filter(is_unknown) {
            add(
                "listeners",
                format!("there is no listener {name}: correct or remove the name"),
            );
        }

        for user in &spec.security.authorization.super_users {
            let owns_user = team
                .user_prefixes
                .iter()
                .any(|prefix| user.trim().starts_with(&format!("User:{prefix}")));
            if owns_user {
                add(
                    "userPrefixes",
                    format!("the team could log in as the super user {user}: choose another prefix"),
                );
            }
        }

        for (field, prefixes) in [
            ("groupPrefixes", &team.group_prefixes),
            ("userPrefixes", &team.user_prefixes),
        ] {
            for prefix in prefixes
                .iter()
                .filter(|prefix| prefix.starts_with(CONNECT) || CONNECT.starts_with(*prefix))
            {
                add(
                    field,
                    format!("{prefix} overlaps with {CONNECT}, which KafkaConnects use: choose another prefix"),
                );
            }
        }
    }

    // Kafka creates no topic that differs from another one only in `.` and `_`.
    overlaps(
        &spec.teams,
        "topicPrefixes",
        |team| {
            team.topic_prefixes
                .iter()
                .map(|prefix| prefix.replace('_', "."))
                .collect()
        },
        findings,
    );
    overlaps(
        &spec.teams,
        "groupPrefixes",
        |team| team.group_prefixes.clone(),
        findings,
    );
    overlaps(&spec.teams, "userPrefixes", |team| team.user_prefixes.clone(), findings);
}

fn unreadable_limits(team: &Team) -> impl Iterator<Item = &'static str> {
    let limits = team.budget.iter().flat_map(|budget| {
        [
            ("budget.retainedBytes", &budget.retained_bytes),
            ("budget.producerByteRate", &budget.producer_byte_rate),
            ("budget.consumerByteRate", &budget.consumer_byte_rate),
        ]
    });
    limits
        .filter(|(_, limit)| limit.as_ref().is_some_and(|limit| quantities::bytes(limit).is_none()))
        .map(|(field, _)| field)
}

fn overlaps(teams: &[Team], field: &str, prefixes: fn(&Team) -> Vec<String>, findings: &mut Findings) {
    let mut all: Vec<_> = teams
        .iter()
        .flat_map(|team| prefixes(team).into_iter().map(|prefix| (prefix, &team.namespace)))
        .collect();
    all.sort();

    // In this order, a prefix is followed by all that begin with it.
    all.dedup_by(|(longer, team), (shorter, owner)| {
        let is_within = longer.starts_with(&*shorter);
        if is_within && team != owner {
            findings.add(
                format!("spec.teams[{team}].{field}"),
                format!("{longer} overlaps with {shorter} of team {owner}: choose another prefix"),
            );
        }
        is_within
    });
}
