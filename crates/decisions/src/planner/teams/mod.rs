//! Decides what the resources in a team's namespace may have. Those in the cluster's own namespace aren't restricted.
//!
//! A message must not reveal anything about other teams, or whether a cluster exists that doesn't list the namespace.

pub mod budget;
pub mod ledger;
pub mod report;
pub mod usage;

use super::ready_state::ReadyState;
use super::reasons::CommonReason;
use super::topics::{spare_replica, was_applied};
use super::users::acl::bindings;
use crate::model::names::ClusterKey;
use crate::model::{Cluster, Finding};
use kube::ResourceExt;
use productionkafka_api::{
    KafkaResource, KafkaTopic, KafkaUser, Pattern, Quotas, SERVICE_ACCOUNT_PREFIX, Team, TeamResource,
    UserAuthenticationType,
};
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPatternType, AclPermission, AclResourceType};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

pub fn team_of<'a>(resource: &impl TeamResource, teams: &'a [Team]) -> Option<&'a Team> {
    let namespace = resource.team()?;
    teams.iter().find(|team| team.namespace == namespace)
}

/// The team whose prefixes include this topic.
pub fn owner_of_topic<'a>(topic: &str, teams: &'a [Team]) -> Option<&'a Team> {
    teams.iter().find(|team| is_within(topic, &team.topic_prefixes))
}

/// The team whose prefixes or namespace include the user with this name in Kafka.
pub fn owner_of_user<'a>(name: &str, teams: &'a [Team]) -> Option<&'a Team> {
    teams
        .iter()
        .find(|team| has_user(&team.namespace, &team.user_prefixes, name))
}

/// Whether the team with this namespace and these prefixes includes the user with this name in Kafka.
pub fn has_user(namespace: &str, prefixes: &[String], name: &str) -> bool {
    namespace_of_account(name).map_or_else(|| is_within(name, prefixes), |of_account| of_account == namespace)
}

/// `None` unless this is the name of a ServiceAccount.
fn namespace_of_account(name: &str) -> Option<&str> {
    name.strip_prefix(SERVICE_ACCOUNT_PREFIX)?.split(':').next()
}

pub fn is_within(name: &str, prefixes: &[String]) -> bool {
    prefixes.iter().any(|prefix| name.starts_with(prefix))
}

/// Orders the resources so that the namespaces take turns with those that aren't ready. A reconciliation handles a limited
/// number, so a flood from one team would otherwise keep the others waiting.
///
/// Ready ones come first, because they rarely need work, and then it is urgent, as at the end of a rotation.
pub fn in_turns<K: KafkaResource + TeamResource>(resources: Vec<Arc<K>>) -> Vec<Arc<K>> {
    if resources.iter().all(|resource| resource.team().is_none()) {
        return resources;
    }

    let mut waiting: HashMap<Option<String>, usize> = HashMap::new();
    let mut with_turns: Vec<(usize, Arc<K>)> = Vec::new();
    for resource in resources {
        let turn = if resource.is_ready() {
            0
        } else {
            let count = waiting.entry(resource.namespace()).or_default();
            *count += 1;
            *count
        };
        with_turns.push((turn, resource));
    }

    with_turns.sort_by_key(|(turn, _)| *turn);
    with_turns.into_iter().map(|(_, resource)| resource).collect()
}

/// Tells the topics of teams from those of the cluster's owner, when a restart would make one unavailable.
#[derive(Clone, Debug, Default)]
pub struct TopicOwners {
    pub teams: Vec<Team>,
    /// See [`accepted_without_spare`].
    pub accepted_without_spare: BTreeMap<String, String>,
}

impl TopicOwners {
    /// Such as `team shop, KafkaTopic carts`. `None` for a topic of no team.
    pub fn of(&self, topic: &str) -> Option<String> {
        let team = owner_of_topic(topic, &self.teams)?;
        let resource = self.accepted_without_spare.get(topic);
        let resource = resource.map_or_default(|name| format!(", KafkaTopic {name}"));
        Some(format!("team {}{resource}", team.namespace))
    }

    /// Whether a restart waits for this topic if it has no spare replica. The operator rejects such topics of teams, but an
    /// application can make one through Kafka's API. That must not hold up the upgrades of all teams.
    pub fn holds_up_restarts(&self, topic: &str) -> bool {
        owner_of_topic(topic, &self.teams).is_none() || self.accepted_without_spare.contains_key(topic)
    }
}

/// The teams' resources that the operator has applied although they leave no spare replica, because an earlier version or
/// other defaults of the cluster allowed that. Returns their names by those of their topics.
pub fn accepted_without_spare(topics: &[Arc<KafkaTopic>], cluster: &Cluster) -> BTreeMap<String, String> {
    let has_no_spare = |topic: &KafkaTopic| {
        let replicas = topic.status.as_ref().and_then(|status| status.replication_factor);
        spare_replica::team_rejection(topic, cluster, replicas).is_some()
    };
    topics
        .iter()
        .filter(|topic| was_applied(topic) && has_no_spare(topic) && topic_rejection(topic, &cluster.teams).is_none())
        .map(|topic| (super::topics::name_of(topic), topic.name_any()))
        .collect()
}

fn rejection(resource: &impl TeamResource, field: Option<&str>, problem: &str) -> ReadyState {
    rejection_for(CommonReason::NotAllowed, resource, field, problem)
}

/// `field` is `None` if the problem isn't that of one field.
fn rejection_for(reason: CommonReason, resource: &impl TeamResource, field: Option<&str>, problem: &str) -> ReadyState {
    let cluster = ClusterKey::named_by(resource);
    let message = format!(
        "{problem}: correct it, or ask the owner of ProductionKafka {}/{}",
        cluster.namespace, cluster.name
    );

    match field {
        Some(field) => ReadyState::invalid(reason, &Finding::error(field, message)),
        None => ReadyState::refused(reason, &message),
    }
}

fn name_rejection(
    resource: &impl TeamResource,
    name: &str,
    field: &str,
    prefixes: Option<&Vec<String>>,
) -> Option<ReadyState> {
    let team = resource.team()?;
    let Some(prefixes) = prefixes else {
        // One message for both cases, so that it doesn't reveal whether the cluster exists.
        let problem = format!("the cluster doesn't exist, or its spec.teams doesn't list namespace {team}");
        return Some(rejection(resource, Some("spec.clusterNamespace"), &problem));
    };
    if is_within(name, prefixes) {
        return None;
    }

    let problem = format!("the name {name} doesn't begin with one of the {field} of team {team}, {prefixes:?}");
    Some(rejection(resource, None, &problem))
}

/// Why the resource may not manage its topic.
pub fn topic_rejection(topic: &KafkaTopic, teams: &[Team]) -> Option<ReadyState> {
    name_rejection(
        topic,
        &super::topics::name_of(topic),
        "topicPrefixes",
        team_of(topic, teams).map(|team| &team.topic_prefixes),
    )
}

/// Why the resource may not manage its user.
pub fn user_rejection(user: &KafkaUser, teams: &[Team]) -> Option<ReadyState> {
    let name = &user.name_in_kafka();

    // Kafka gives such names to the later certificates of another user.
    if user.team().is_some() && name.contains('~') {
        return Some(rejection(
            user,
            Some("spec.authentication.principalName"),
            "the name of a team's user can't contain ~",
        ));
    }

    if let Some(team) = team_of(user, teams)
        && let Some(namespace) = namespace_of_account(name)
    {
        let has_token = matches!(
            user.spec.authentication.kind,
            UserAuthenticationType::ServiceAccount | UserAuthenticationType::External
        );
        let problem = format!(
            "team {} may only name its own ServiceAccounts, with type: ServiceAccount",
            team.namespace
        );
        return (namespace != team.namespace || !has_token)
            .then(|| rejection(user, Some("spec.authentication.principalName"), &problem));
    }

    name_rejection(
        user,
        name,
        "userPrefixes",
        team_of(user, teams).map(|team| &team.user_prefixes),
    )
}

/// Whether a user of the team may have this ACL. A Deny only restricts the user itself.
pub fn allows(team: &Team, acl: &AclBinding) -> bool {
    let name = &acl.resource_name;
    let is_read = matches!(
        acl.operation,
        AclOperation::Read | AclOperation::Describe | AclOperation::DescribeConfigs
    );
    let names_one_topic = acl.pattern_type == AclPatternType::Literal && name != "*";
    let covers = |shared: &Pattern| {
        shared.matches(if name == "*" { "" } else { name }) && (names_one_topic || shared.prefix().is_some())
    };

    match acl.resource_type {
        _ if acl.permission == AclPermission::Deny => true,
        _ if evades_budget(team, acl) => false,
        AclResourceType::Topic => {
            is_within(name, &team.topic_prefixes) || (is_read && team.readable_topics.iter().any(covers))
        }
        AclResourceType::Group | AclResourceType::TransactionalId => is_within(name, &team.group_prefixes),
        // Write on any topic includes it.
        AclResourceType::Cluster => acl.operation == AclOperation::IdempotentWrite,
        _ => false,
    }
}

/// With such an ACL, an application could add topics, partitions or retention through Kafka's API.
fn evades_budget(team: &Team, acl: &AclBinding) -> bool {
    use AclOperation::{All, Alter, AlterConfigs, Create};

    team.has_topic_budget()
        && acl.resource_type == AclResourceType::Topic
        && matches!(acl.operation, All | Alter | AlterConfigs | Create)
}

/// Why the spec of a team's user can't be applied. `limits`: the cluster's default quotas.
pub fn grant_rejection(user: &KafkaUser, team: &Team, limits: Option<&Quotas>) -> Option<ReadyState> {
    let acls = bindings::bindings(&user.spec, "");
    if let Some(acl) = acls.into_iter().find(|acl| !allows(team, acl)) {
        let why = if evades_budget(team, &acl) && is_within(&acl.resource_name, &team.topic_prefixes) {
            format!(
                "would get around the budget of team {}, whose topics need a KafkaTopic",
                team.namespace
            )
        } else {
            format!(
                "is outside of the topics {:?} and the groups {:?} of team {}",
                team.topic_prefixes, team.group_prefixes, team.namespace
            )
        };
        let line = bindings::lines(&[acl].into(), 1).concat();
        return Some(rejection(
            user,
            None,
            &format!("spec.acls or spec.roles: `{line}` {why}"),
        ));
    }
    quota_rejection(user, limits)
}

/// Why the quotas of a team's user can't be applied. `limits`: the cluster's default quotas.
fn quota_rejection(user: &KafkaUser, limits: Option<&Quotas>) -> Option<ReadyState> {
    let values = |quotas: &Quotas| {
        [
            quotas.producer_byte_rate,
            quotas.consumer_byte_rate,
            quotas.request_percentage.map(i64::from),
            quotas.controller_mutation_rate.map(i64::from),
        ]
    };
    let requested = values(user.spec.quotas.as_ref()?);
    let allowed = values(limits?);
    let (own, limit) = requested
        .into_iter()
        .zip(allowed)
        .filter_map(|(own, limit)| own.zip(limit))
        .find(|(own, limit)| own > limit)?;

    Some(rejection(
        user,
        Some("spec.quotas"),
        &format!("{own} is above {limit} in the cluster's defaultUserQuotas"),
    ))
}

/// The quotas that the user gets. A team's user gets at most the cluster's default quotas, also if those were lowered later.
pub fn capped_quotas(user: &KafkaUser, limits: Option<&Quotas>) -> Option<Quotas> {
    fn cap<T: Ord + Copy>(own: Option<T>, limit: Option<T>) -> Option<T> {
        own.map(|own| limit.map_or(own, |limit| own.min(limit)))
    }

    let own = user.spec.quotas.as_ref()?;
    let (Some(limits), Some(_)) = (limits, user.team()) else {
        return Some(own.clone());
    };
    Some(Quotas {
        producer_byte_rate: cap(own.producer_byte_rate, limits.producer_byte_rate),
        consumer_byte_rate: cap(own.consumer_byte_rate, limits.consumer_byte_rate),
        request_percentage: cap(own.request_percentage, limits.request_percentage),
        controller_mutation_rate: cap(own.controller_mutation_rate, limits.controller_mutation_rate),
    })
}

/// The state of a new resource for an existing user that may do more than the team.
pub fn adoption_rejection(user: &KafkaUser) -> ReadyState {
    rejection(
        user,
        None,
        "this name belongs to an existing user with ACLs that the team may not grant",
    )
}
