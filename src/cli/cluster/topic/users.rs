//! Who uses a topic: the groups that read it, the users with access, and its last write. Kafka answers each only to a
//! client with the permission for it, so a part that is missing fails nothing.

use crate::cli::cluster::group::lag::{self, MeasuredGroup};
use crate::cli::cluster::session::Session;
use crate::cli::output::terminal::{known, plain, table};
use crate::overview::text::{duration, number};
use jiff::Timestamp;
use productionkafka_api::conditions::rfc3339;
use productionkafka_decisions::planner::users::access::decision::Access;
use productionkafka_kafka_client::groups::group_descriptions::GroupDescription;
use productionkafka_kafka_client::groups::lag::GroupLag;
use productionkafka_kafka_client::{
    AclBinding, AclFilter, AclOperation, AclResourceType, KafkaAdmin as _, KafkaClient, KafkaError, TopicPartition,
};
use serde::Serialize;
use std::collections::BTreeSet;
use std::time::Duration;

/// A broker that hangs must not hold up the rest of the description.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Those that use or change a topic. Each of them includes `Describe`.
const OPERATIONS: [AclOperation; 6] = [
    AclOperation::Read,
    AclOperation::Write,
    AclOperation::Create,
    AclOperation::Delete,
    AclOperation::Alter,
    AclOperation::AlterConfigs,
];

/// A part that is `None` is unknown, and `notes` says why.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct TopicUse {
    groups: Option<Vec<Group>>,
    /// Kafka leaves out, without a sign, the groups that a user may not describe.
    may_lack_groups: bool,
    /// False if Kafka has failed to list or describe a group.
    groups_complete: bool,
    users: Option<Vec<User>>,
    last_write: Option<LastWrite>,
    #[serde(skip)]
    pub notes: Vec<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Group {
    name: String,
    state: String,
    /// Otherwise it only has offsets.
    is_reading: bool,
    /// Its members read only other topics, so it has no lag in this one.
    is_left_behind: bool,
    /// In this topic.
    lag: Option<i64>,
}

#[derive(Debug, PartialEq, Serialize)]
struct User {
    principal: String,
    operations: Vec<AclOperation>,
}

#[derive(Serialize)]
struct LastWrite {
    /// The highest timestamp of a record, which producers set. `None` if the topic has no record.
    timestamp: Option<Timestamp>,
}

pub async fn read(session: &Session, topic: &str, partitions: &[TopicPartition]) -> TopicUse {
    let kafka = &session.kafka;
    let mut notes = Vec::new();
    let (groups, acls, last_write) = futures::join!(
        in_time("the groups", groups_of(kafka, topic, &mut notes)),
        in_time("the users", kafka.describe_acls(acls_of_topics())),
        in_time("the last write", last_write(kafka, topic, partitions)),
    );

    TopicUse {
        groups_complete: groups.is_ok() && notes.is_empty(),
        groups: groups.map_err(|why| notes.push(why)).ok(),
        may_lack_groups: session.user.is_some(),
        users: acls
            .map(|acls| users_of(topic, &acls))
            .map_err(|why| notes.push(why))
            .ok(),
        last_write: last_write.map_err(|why| notes.push(why)).ok(),
        notes,
    }
}

async fn in_time<T>(what: &str, request: impl Future<Output = Result<T, KafkaError>>) -> Result<T, String> {
    let why = match tokio::time::timeout(TIMEOUT, request).await {
        Ok(Ok(answer)) => return Ok(answer),
        Ok(Err(error)) => error.explain(),
        Err(_) => format!("no answer within {} s", TIMEOUT.as_secs()),
    };
    Err(format!("can't read {what}: {why}"))
}

async fn groups_of(kafka: &KafkaClient, topic: &str, gaps: &mut Vec<String>) -> Result<Vec<Group>, KafkaError> {
    let mut groups = lag::describe_all(kafka, gaps).await?;
    let has_left = |group: &GroupDescription| group.left_behind().keys().any(|id| id.topic == topic);
    groups.retain(|group| has_left(group) || group.partitions().iter().any(|partition| partition.id.topic == topic));

    let summary = |measured: MeasuredGroup| {
        let own = measured
            .partitions
            .iter()
            .filter(|partition| partition.id.topic == topic);
        Group {
            lag: GroupLag::default().with(own, measured.at).total(),
            is_left_behind: has_left(&measured.group),
            is_reading: measured.group.topics_in_use().contains(topic),
            name: measured.group.name,
            state: measured.group.state,
        }
    };
    Ok(lag::measure(kafka, groups).await?.into_iter().map(summary).collect())
}

fn acls_of_topics() -> AclFilter {
    AclFilter {
        resource_type: Some(AclResourceType::Topic),
        ..AclFilter::any()
    }
}

fn users_of(topic: &str, acls: &[AclBinding]) -> Vec<User> {
    let access = |principal: &str, operation| Access {
        principal: principal.to_owned(),
        is_allowed: true,
        resource_type: AclResourceType::Topic,
        name: topic.to_owned(),
        operation,
        is_listing: false,
    };
    let is_about_topic = |acl: &&AclBinding| access(&acl.principal, acl.operation).is_named_by(acl);
    let acls: Vec<&AclBinding> = acls.iter().filter(is_about_topic).collect();

    let principals: BTreeSet<&str> = acls.iter().map(|acl| acl.principal.as_str()).collect();
    let users = principals.into_iter().map(|principal| {
        let is_granted = |operation: &AclOperation| access(principal, *operation).is_granted_by(acls.iter().copied());
        User {
            principal: principal.to_owned(),
            operations: OPERATIONS.into_iter().filter(is_granted).collect(),
        }
    });
    users.filter(|user| !user.operations.is_empty()).collect()
}

async fn last_write(kafka: &KafkaClient, topic: &str, partitions: &[TopicPartition]) -> Result<LastWrite, KafkaError> {
    let metadata = kafka.layout(Some(vec![topic.to_owned()])).await?;

    let mut logs = Vec::new();
    for id in partitions {
        let no_leader = || KafkaError::missing("Metadata", &format!("the leader of {id}"));
        logs.push(metadata.log(id).ok_or_else(no_leader)?);
    }
    Ok(LastWrite {
        timestamp: kafka.last_write(&logs).await?,
    })
}

impl TopicUse {
    /// Each part after a blank line.
    pub fn text(&self, now: Timestamp) -> String {
        let last_write = self.last_write.as_ref().map(|last| match last.timestamp {
            Some(time) => format!(
                "{} ({} ago)",
                rfc3339(time),
                duration(now.duration_since(time).as_secs())
            ),
            None => "the topic has no records".to_owned(),
        });

        let groups = match self.groups.as_deref().unwrap_or_default() {
            [] if !self.groups_complete => "groups: unknown\n".to_owned(),
            groups if !self.groups_complete => groups_table(groups) + "more groups may read the topic\n",
            [] if self.may_lack_groups => {
                "groups: none that this user may describe; others may read the topic\n".to_owned()
            }
            [] => "groups: none\n".to_owned(),
            groups if self.may_lack_groups => {
                groups_table(groups) + "groups that this user may not describe aren't listed\n"
            }
            groups => groups_table(groups),
        };
        let users = match self.users.as_deref() {
            None => "users with access: unknown\n".to_owned(),
            Some([]) => "users with access: only super users\n".to_owned(),
            Some(users) => users_table(users),
        };
        format!("\nlast write: {}\n\n{groups}\n{users}", known(last_write))
    }
}

fn groups_table(groups: &[Group]) -> String {
    let rows = groups.iter().map(|group| {
        [
            plain(&group.name),
            plain(if group.is_reading { "yes" } else { "no" }),
            if group.is_left_behind {
                plain("left behind")
            } else {
                known(group.lag.map(number))
            },
            plain(&group.state),
        ]
    });
    table(Some(["GROUP", "READING", "LAG", "STATE"]), rows)
}

fn users_table(users: &[User]) -> String {
    let rows = users.iter().map(|user| {
        let operations: Vec<String> = user
            .operations
            .iter()
            .map(|operation| format!("{operation:?}"))
            .collect();
        [plain(&user.principal), plain(operations.join(", "))]
    });
    table(Some(["USER", "MAY"]), rows)
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_kafka_client::{AclPatternType, AclPermission};

    #[test]
    fn what_could_not_be_read_is_not_shown_as_absent() {
        let used = TopicUse {
            groups: Some(Vec::new()),
            may_lack_groups: false,
            groups_complete: false,
            users: None,
            last_write: None,
            notes: Vec::new(),
        };

        assert_eq!(used.text(Timestamp::UNIX_EPOCH).matches(": unknown").count(), 3);
    }

    #[test]
    fn a_user_has_what_its_acls_allow_and_no_deny_takes_away() {
        let acl = |user: &str, name: &str, operation, permission| AclBinding {
            principal: format!("User:{user}"),
            resource_type: AclResourceType::Topic,
            resource_name: name.to_owned(),
            pattern_type: AclPatternType::Prefixed,
            operation,
            permission,
            host: "*".to_owned(),
        };
        let acls = [
            acl("app", "shop.", AclOperation::Read, AclPermission::Allow),
            acl("app", "shop.", AclOperation::Write, AclPermission::Allow),
            acl("app", "shop.c", AclOperation::Write, AclPermission::Deny),
            acl("other", "bank.", AclOperation::All, AclPermission::Allow),
            acl("viewer", "shop.", AclOperation::Describe, AclPermission::Allow),
        ];

        let expected = User {
            principal: "User:app".to_owned(),
            operations: vec![AclOperation::Read],
        };
        assert_eq!(users_of("shop.carts", &acls), [expected]);
    }
}
