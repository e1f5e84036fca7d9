//! Tells what belongs to a `KafkaUser` from what belongs to others. ACLs and quotas that a principal had before its
//! resource, and that the resource doesn't list, stay in Kafka, even when the resource is deleted. The status records
//! them before anything of the user is changed in Kafka.

use super::acl::fence;
use super::acl::neighbours::{Grantee, is_for_internal_topics};
use super::foreign_access::Others;
use super::input::Users;
use super::known::{FirstSeen, Ownership};
use super::principals::{bindings_of, has_finalizer, name_in_generation, name_of, names_in_kafka, principal_of};
use super::snapshot::UsersSnapshot;
use crate::planner::users::quotas;
use jiff::Timestamp;
use productionkafka_api::{KafkaUser, TeamResource};
use productionkafka_kafka_client::AclBinding;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

/// Whether certificates with another name have replaced the first one.
pub fn is_renamed(user: &KafkaUser) -> bool {
    let reported = user.status.as_ref().and_then(|status| status.principal.as_ref());
    reported.is_some_and(|reported| *reported != principal_of(user))
}

/// The ACLs and quotas that Kafka has under this name, as if they were under the user's first.
fn observed_access(user: &KafkaUser, name: &str, snapshot: &UsersSnapshot) -> Others {
    let observed = snapshot.acls.get(&format!("User:{name}")).into_iter().flatten();
    let acls = observed.map(|acl| AclBinding {
        principal: principal_of(user),
        ..acl.clone()
    });
    let values = snapshot.quotas.get(&quotas::entity(name));
    Others {
        acls: acls.collect(),
        quotas: values.into_iter().flat_map(|values| values.keys().cloned()).collect(),
    }
}

/// Since when the resource has had its generation. A time in the future means that the clock was set back.
pub fn first_seen(user: &KafkaUser, before: Option<FirstSeen>, now: Timestamp) -> FirstSeen {
    let generation = user.metadata.generation;
    let unchanged = before.filter(|seen| seen.generation == generation && seen.at <= now);
    unchanged.unwrap_or(FirstSeen { generation, at: now })
}

/// When the newest resource that was never applied was first seen. Kafka must be observed after that.
pub fn newest(users: Users<'_>) -> Option<Timestamp> {
    users
        .staying
        .iter()
        .filter(|user| has_finalizer(user))
        .filter_map(|user| users.get(user))
        .filter(|known| known.ownership.others.is_none())
        .filter_map(|known| known.ownership.first_seen.map(|seen| seen.at))
        .max()
}

/// Principals whose individual ACLs are needed, because some belong to others, or may do so.
pub fn endangered(users: Users<'_>) -> BTreeSet<String> {
    let all = users.staying.iter().chain(users.leaving);
    let is_endangered = |user: &KafkaUser| {
        let known = users.get(user);
        // A team's user whose spec isn't applied may have ACLs that the team has lost.
        known.is_none_or(|known| {
            (user.team().is_some() && !known.status.is_settled)
                // What it gets, or what a deleted user has had, depends on what Kafka has.
                || known.access.partial.is_some()
                || (user.metadata.deletion_timestamp.is_some() && !known.status.is_settled)
                || known
                    .ownership
                    .others
                    .as_ref()
                    .is_none_or(|others| !others.acls.is_empty())
        })
    };

    all.filter(|user| is_endangered(user))
        .map(|user| principal_of(user))
        .collect()
}

/// Which ACLs and quotas still belong to others: not those that the resource lists, nor ACLs that somebody has deleted
/// from Kafka. With `prunes`, none do. `compared`: the observation, if everything is compared with Kafka.
pub fn remaining_others(user: &KafkaUser, others: &Others, compared: Option<&UsersSnapshot>, prunes: bool) -> Others {
    if prunes {
        return Others::default();
    }

    let mut remaining = others.clone().without_own(user);
    if !is_renamed(user)
        && let Some(snapshot) = compared
    {
        let actual = snapshot.acls.get(&principal_of(user));
        remaining
            .acls
            .retain(|acl| actual.is_some_and(|actual| actual.contains(acl)));
    }
    remaining
}

/// Whether the resource is new, and its user exists in Kafka.
pub fn is_adoption(users: Users<'_>, user: &KafkaUser, snapshot: &UsersSnapshot) -> bool {
    !users.is_applied(user)
        && (snapshot.scram.contains_key(&name_of(user)) || snapshot.principals.contains(&principal_of(user)))
}

/// Whether Kafka was observed after the resource was created. Otherwise the operator could overwrite what was there
/// before.
pub fn is_observed(ownership: &Ownership, snapshot: Option<&UsersSnapshot>) -> bool {
    let observed_at = snapshot.map(|snapshot| snapshot.at);
    let since = ownership.first_seen.map(|seen| seen.at);
    ownership.others.is_some() || observed_at.is_some_and(|at| since.is_none_or(|since| since <= at))
}

/// Users that are being deleted and were applied, by their name in Kafka. Of several with the same name, the first.
pub fn predecessors_by_name(users: Users<'_>) -> HashMap<String, Arc<KafkaUser>> {
    let applied = users.leaving.iter().filter(|user| users.is_applied(user)).rev();
    applied.map(|user| (name_of(user), Arc::clone(user))).collect()
}

/// What Kafka had before the operator managed the user; `None` if the operator manages it already. `predecessors`: see
/// [`predecessors_by_name`].
pub fn access_before(
    users: Users<'_>,
    user: &KafkaUser,
    snapshot: Option<&UsersSnapshot>,
    predecessors: &HashMap<String, Arc<KafkaUser>>,
    prunes: bool,
) -> Option<Others> {
    if users.is_applied(user) {
        return None;
    }
    let snapshot = snapshot?;
    if prunes {
        return Some(Others::default());
    }

    let name = name_in_generation(user, adopted_generation(users, user, snapshot).unwrap_or(1));
    let mut others = observed_access(user, &name, snapshot);

    // Of what a deleted resource for the same principal leaves behind, only that stays which wasn't its own.
    let former = predecessors.get(&name_of(user)).map(Arc::as_ref);
    if let Some(former) = former
        && let Some(kept) = users.others_of(former)
    {
        others = others.without_own(former);
        others.acls.extend(kept.acls.iter().cloned());
        others.quotas.retain(|key| kept.quotas.contains(key));
    }

    // The operator has granted the rest to an earlier spec, even if no status says so any more.
    if let Some(earlier) = users
        .get(user)
        .and_then(|known| known.ownership.earlier_others.as_ref())
    {
        others.acls.retain(|acl| earlier.acls.contains(acl));
        others.quotas.retain(|key| earlier.quotas.contains(key));
    }

    // The operator has written these ACLs for an earlier resource. As ACLs of others, they would never be removed.
    for resource in [user].into_iter().chain(former) {
        let listed = bindings_of(resource, &name_of(user));
        let generated = Grantee::of(resource, &principal_of(user), &listed).acls(&users.acls.neighbours);
        let is_of_role = |acl: &AclBinding| resource.spec.roles.iter().any(|role| is_for_internal_topics(acl, role));
        others.acls.retain(|acl| !generated.contains(acl) && !is_of_role(acl));
    }
    others
        .acls
        .retain(|acl| !fence::is_denial(acl, &users.acls.closed_topics));
    Some(others.without_own(user))
}

/// For a new resource whose user has had a rotation: the number of the last certificate that has ACLs in Kafka. A
/// restore from Git loses the status and the Secret, which know it. Starting again from 1 would give the ACLs back to a
/// certificate that was replaced, perhaps because it had leaked.
pub fn adopted_generation(users: Users<'_>, user: &KafkaUser, snapshot: &UsersSnapshot) -> Option<u32> {
    if users.is_applied(user) {
        return None;
    }

    let names = names_in_kafka(user, snapshot);
    let is_free = |name: &&String| users.staying.iter().all(|other| name_of(other) != **name);
    // The first name has no number.
    let later = names.iter().skip(1).filter(is_free);
    later.filter_map(|name| name.rsplit_once('~')?.1.parse().ok()).max()
}

/// ACLs under this name that stay when the resource is deleted.
pub fn lasting_acls(user: &KafkaUser, others: &Others, name: &str) -> BTreeSet<AclBinding> {
    if name == name_of(user) && !is_renamed(user) {
        others.acls.clone()
    } else {
        BTreeSet::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{World, acl, at, login, reading, topics, user};
    use productionkafka_kafka_client::{AclOperation, AclPermission};
    use serde_json::json;

    #[test]
    fn what_a_resource_does_not_list_belongs_to_others() {
        let cases: [(bool, bool, &[&str]); 3] = [
            (false, false, &["by-hand", "of-former"]),
            (true, false, &["by-hand"]),
            (false, true, &[]),
        ];

        for (has_predecessor, prunes, expected) in cases {
            let mut world = World::empty();
            for topic in ["by-hand", "listed", "of-former"] {
                world.add_to_kafka(acl("app", topic));
            }
            if has_predecessor {
                let mut patch = reading("of-former");
                json_patch::merge(&mut patch, &login(&json!({"principalName": "app"})));
                world.add_deleted(user("former", &patch));
            }

            let app = user("app", &reading("listed"));
            let predecessors = predecessors_by_name(world.users());
            let before = access_before(world.users(), &app, Some(&world.snapshot), &predecessors, prunes).unwrap();
            assert_eq!(topics(&before.acls), expected);
        }
    }

    #[test]
    fn a_restored_resource_finds_its_last_certificate_and_adopts_no_denial_of_a_mirror() {
        let mut world = World::empty();
        world.acls.closed_topics = serde_json::from_value(json!([{"name": "copied"}])).unwrap();
        world.add_new(user("app", &login(&json!({"type": "Mtls"}))));
        world.add_new(user("other", &login(&json!({"principalName": "app~9"}))));
        world.add_to_kafka(acl("app~9", "of-other"));
        world.add_to_kafka(acl("app~3", "by-hand"));
        world.add_to_kafka(AclBinding {
            operation: AclOperation::Write,
            permission: AclPermission::Deny,
            ..acl("app~3", "copied")
        });

        let app = &world.staying[0];
        assert_eq!(adopted_generation(world.users(), app, &world.snapshot), Some(3));
        let before = access_before(world.users(), app, Some(&world.snapshot), &HashMap::new(), false).unwrap();
        assert_eq!(before.acls, BTreeSet::from([acl("app", "by-hand")]));
    }

    #[test]
    fn acls_stop_belonging_to_others_once_they_are_listed_deleted_or_pruned() {
        let mut world = World::empty();
        world.add_to_kafka(acl("app", "by-hand"));
        let others = Others {
            acls: ["by-hand", "deleted", "listed"].map(|topic| acl("app", topic)).into(),
            quotas: BTreeSet::new(),
        };

        for (compared, prunes, expected) in [
            (None, false, vec!["by-hand", "deleted"]),
            (Some(&world.snapshot), false, vec!["by-hand"]),
            (None, true, vec![]),
        ] {
            let remaining = remaining_others(&user("app", &reading("listed")), &others, compared, prunes);
            assert_eq!(topics(&remaining.acls), expected);
        }
    }

    #[test]
    fn a_new_or_edited_resource_waits_for_a_later_observation() {
        let snapshot = World::empty().snapshot;
        // The resource has generation 1, Kafka was observed at second 100, and it's second 110.
        for (generation, second, expected) in [(1, 100, true), (1, 101, false), (0, 100, false), (1, 200, false)] {
            let before = FirstSeen {
                generation: Some(generation),
                at: at(second),
            };
            let ownership = Ownership {
                first_seen: Some(first_seen(&user("app", &json!({})), Some(before), at(110))),
                ..Ownership::default()
            };
            assert_eq!(is_observed(&ownership, Some(&snapshot)), expected, "{before:?}");
        }
    }
}
