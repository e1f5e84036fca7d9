//! The plan for all users of a cluster: what belongs to whom, who has to wait, and whose spec is applied. All that the
//! controller then writes for a user follows from it. Pure.

use super::foreign_access::Others;
use super::input::UsersInput;
use super::known::{KnownUser, PartialSpec};
use super::validation::UserFindings;
use super::{admission, ownership, succession};
use crate::planner::ready_state::ReadyState;
use crate::planner::teams::{self, ledger::AmountsByTeam};
use productionkafka_api::{KafkaUser, TeamResource};
use std::collections::HashMap;
use std::sync::Arc;

/// The decisions, by the full names of the users.
pub struct UsersPlan {
    /// What now belongs to others, for the users for which that has changed.
    others: HashMap<String, Others>,
    /// The deleted user whose access has to be revoked before a user gets its name.
    predecessors: HashMap<String, String>,
    findings: UserFindings,
}

pub fn plan(input: &UsersInput<'_>) -> UsersPlan {
    let users = input.users;
    let changed_others = |user: &Arc<KafkaUser>| {
        let before = users.others_of(user).filter(|others| !others.is_empty())?;
        let after = remaining_others(input, user, before);
        (after != *before).then(|| (user.full_name(), after))
    };
    let all = users.staying.iter().chain(users.leaving);

    let predecessors = succession::awaited_predecessors(users);
    UsersPlan {
        others: all.filter_map(changed_others).collect(),
        findings: admission::findings(input, &predecessors),
        predecessors,
    }
}

fn remaining_others(input: &UsersInput<'_>, user: &KafkaUser, others: &Others) -> Others {
    let compared = if input.is_full { input.snapshot } else { None };
    let mut remaining = ownership::remaining_others(user, others, compared, input.prunes);

    // Of the ACLs that a team's user had before its resource, it keeps only those that the team may grant.
    if user.team().is_some() {
        let team = teams::team_of(user, &input.facts.cluster.teams);
        remaining
            .acls
            .retain(|acl| team.is_some_and(|team| teams::allows(team, acl)));
    }
    remaining
}

impl UsersPlan {
    /// The states of the users of whose spec nothing is applied.
    pub const fn refused(&self) -> &HashMap<String, ReadyState> {
        &self.findings.refused
    }

    /// What the teams use of their budgets for users.
    pub const fn declared(&self) -> &AmountsByTeam {
        &self.findings.budgets.used
    }

    /// Adds the decisions about one user to what is known of it. Those about a deleted user stay as they were, because
    /// they say what it has in Kafka.
    pub fn record(&self, name: &str, known: &mut KnownUser, is_staying: bool) {
        if let Some(others) = self.others.get(name) {
            known.ownership.others = Some(others.clone());
            known.status.is_settled = false;
        }
        if !is_staying {
            return;
        }

        let partial = self.findings.partial.get(name).cloned();
        known.access.partial = partial.map(|state| PartialSpec { state, acls: None });
        known.access.is_withheld = self.findings.refused.contains_key(name);
        known.access.is_over_budget = self.findings.budgets.rejections.contains_key(name);
        known.succession.predecessor = self.predecessors.get(name).cloned();
        known.status.warning = self.findings.tolerated.get(name).cloned();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{World, acl, login, topics, user};
    use serde_json::json;
    use std::collections::BTreeSet;

    #[test]
    fn one_plan_has_the_waits_and_the_limits_of_teams() {
        let mut world = World::empty();
        world.add_deleted(user("former", &login(&json!({"principalName": "app"}))));
        world.add_new(user("app", &json!({})));
        world.add_applied(user("shop/shop-app", &json!({}))).ownership.others = Some(Others {
            acls: [acl("shop-app", "shop.carts"), acl("shop-app", "bank.rates")].into(),
            quotas: BTreeSet::new(),
        });

        let plan = plan(&UsersInput {
            users: world.users(),
            facts: world.facts(),
            snapshot: Some(&world.snapshot),
            has_unread_resource: false,
            unrevoked: &BTreeSet::new(),
            is_full: false,
            prunes: false,
        });

        assert_eq!(plan.predecessors["app"], "former");
        assert_eq!(plan.refused()["app"].reason(), "NameTaken");
        assert_eq!(topics(&plan.others["shop/shop-app"].acls), ["shop.carts"]);
    }
}
