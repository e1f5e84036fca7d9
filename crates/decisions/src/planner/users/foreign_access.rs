//! ACLs and quotas of a principal in Kafka that don't belong to its `KafkaUser`.

use super::principals::{bindings_of, name_of, principal_of};
use crate::planner::users::acl::line;
use crate::planner::users::quotas;
use crate::stored::users_and_topics::is_user_applied;
use productionkafka_api::KafkaUser;
use productionkafka_kafka_client::AclBinding;
use std::collections::BTreeSet;

/// ACLs and quotas of a principal that don't belong to its resource.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Others {
    pub acls: BTreeSet<AclBinding>,
    /// Names of the quotas in Kafka.
    pub quotas: BTreeSet<String>,
}

impl Others {
    /// Reads them from the status; `None` if the resource was never applied.
    pub fn recorded(user: &KafkaUser) -> Option<Self> {
        if !was_applied(user) {
            return None;
        }

        let status = user.status.as_ref()?;
        let principal = principal_of(user);
        let acls = status.other_acls.iter().filter_map(|text| line::read(text, &principal));
        Some(Self {
            acls: acls.collect(),
            quotas: status.other_quotas.iter().cloned().collect(),
        })
    }

    pub fn is_empty(&self) -> bool {
        self.acls.is_empty() && self.quotas.is_empty()
    }

    /// Removes what the resource lists: that belongs to the resource from then on.
    pub(crate) fn without_own(mut self, user: &KafkaUser) -> Self {
        let own = bindings_of(user, &name_of(user));
        self.acls.retain(|acl| !own.contains(acl));
        let named = quotas::named(user.spec.quotas.as_ref());
        self.quotas.retain(|key| !named.contains(&key.as_str()));
        self
    }
}

/// Whether the operator manages the user in Kafka, according to its status.
pub fn was_applied(user: &KafkaUser) -> bool {
    user.status.as_ref().is_some_and(is_user_applied)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{acl, user};
    use serde_json::json;

    #[test]
    fn only_an_applied_user_has_a_record() {
        let listed = line::write(&acl("app", "by-hand"));
        for (status, expected) in [
            (json!({"otherAcls": [listed]}), None),
            (json!({"applied": true, "otherAcls": [listed]}), Some(1)),
            (json!({"secret": "written-by-0-1-0"}), Some(0)),
        ] {
            let recorded = Others::recorded(&user("app", &json!({"status": status})));
            assert_eq!(recorded.map(|others| others.acls.len()), expected, "{status}");
        }
    }
}
