//! One line of the authorizer's log (`StandardAuthorizerData.buildAuditMessage`).

use crate::model::settings::log_levels::AUTHORIZER;
use crate::model::text::log_line;
use crate::planner::users::acl::supported_operations::implies;
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPatternType, AclPermission, AclResourceType};
use serde::Serialize;
use std::net::IpAddr;

/// What a principal has asked for. All its texts are chosen by clients.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Access {
    pub principal: String,
    pub is_allowed: bool,
    pub resource_type: AclResourceType,
    pub name: String,
    pub operation: AclOperation,
    /// The request may have been for all names. Kafka then logs each one that the principal may see.
    pub is_listing: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Decision {
    pub address: IpAddr,
    pub access: Access,
}

/// Requests that can ask for all topics, groups or transactions.
const LISTINGS: [&str; 6] = [
    "Metadata",
    "DescribeTopicPartitions",
    "ListGroups",
    "ListTransactions",
    "ConsumerGroupHeartbeat",
    "OffsetFetch",
];

impl Decision {
    /// `None` for any other line, and for a super user, who needs no ACL.
    pub fn parse(line: &str) -> Option<Self> {
        // As text, the log has a tab after each carriage return (`log4j2.rs`). JSON escapes both instead.
        let line = line.replace("\r\t", "\r");
        let line = log_line::as_text(&line);
        let line = line.trim_end().strip_suffix(')')?.strip_suffix(AUTHORIZER)?;
        let (time, rest) = line.strip_suffix(" (")?.split_once(' ')?;
        // An indented line continues the event before it, and may be a client's text.
        if !time.starts_with(|first: char| first.is_ascii_digit()) {
            return None;
        }

        let (_level, message) = rest.split_once(' ')?;
        if message.ends_with(" based on rule SuperUser") {
            return None;
        }

        let (who, rest) = message.strip_prefix("Principal = ")?.split_once(" operation = ")?;
        let (principal, result) = who.rsplit_once(" is ")?;
        let (operation, rest) = rest.split_once(" from host = ")?;
        let (address, rest) = rest.split_once(" on resource = ")?;
        let (resource_type, rest) = rest.split_once(":LITERAL:")?;
        // From the end, because the name of a group can be any text.
        let (name, rest) = rest.rsplit_once(" for request = ")?;
        let (request, rest) = rest.split_once(" with resourceRefCount = ")?;

        // Kafka probes with this name whether an idempotent producer may write anywhere (`authorizeByResourceType`).
        if name == "hardcode" && rest.starts_with("0 ") {
            return None;
        }

        let operation = named(AclOperation::ALL, operation)?;
        let resource_type = named(AclResourceType::ALL, resource_type)?;
        let names_its_group = resource_type == AclResourceType::Group && request == "OffsetFetch";
        Some(Self {
            address: address.parse().ok()?,
            access: Access {
                principal: principal.to_owned(),
                is_allowed: result == "Allowed",
                resource_type,
                name: name.to_owned(),
                operation,
                is_listing: operation == AclOperation::Describe && LISTINGS.contains(&request) && !names_its_group,
            },
        })
    }
}

/// The value that Kafka writes as `DESCRIBE_CONFIGS` or `TransactionalId`.
fn named<T: Copy + std::fmt::Debug>(all: &[T], text: &str) -> Option<T> {
    let letters = text.replace('_', "");
    let mut values = all.iter().copied();
    values.find(|value| format!("{value:?}").eq_ignore_ascii_case(&letters))
}

impl Access {
    pub(crate) fn is_topic_listing(&self) -> bool {
        self.is_listing && self.is_allowed && self.resource_type == AclResourceType::Topic
    }

    /// Whether the ACL is about this principal and resource.
    pub fn is_named_by(&self, acl: &AclBinding) -> bool {
        let matches = match acl.pattern_type {
            AclPatternType::Literal => acl.resource_name == "*" || acl.resource_name == self.name,
            AclPatternType::Prefixed => self.name.starts_with(&acl.resource_name),
        };
        matches
            && acl.resource_type == self.resource_type
            && [&self.principal, "User:*"].contains(&acl.principal.as_str())
    }

    /// Whether one of the ACLs allows it, and none denies it.
    pub fn is_granted_by<'a>(&self, acls: impl IntoIterator<Item = &'a AclBinding>) -> bool {
        let mut is_allowed = false;
        for acl in acls {
            if acl.permission == AclPermission::Allow {
                is_allowed |= self.is_covered_by(acl);
            } else if acl.host == "*"
                && self.is_named_by(acl)
                && [AclOperation::All, self.operation].contains(&acl.operation)
            {
                return false;
            }
        }
        is_allowed
    }

    /// Whether the ACL, as an Allow, covers it. Other operations imply those that describe.
    pub fn is_covered_by(&self, acl: &AclBinding) -> bool {
        implies(acl.operation, self.operation) && self.is_named_by(acl)
    }
}
