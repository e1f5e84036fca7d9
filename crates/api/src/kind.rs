//! What all kinds of this API have in common, so that code for all of them is written once.

use crate::conditions;
use crate::{
    Condition, ConditionStatus, ConditionType, KafkaBackup, KafkaBackupStatus, KafkaConnect, KafkaConnectStatus,
    KafkaConnector, KafkaConnectorStatus, KafkaMirror, KafkaMirrorStatus, KafkaRestore, KafkaRestoreStatus, KafkaTopic,
    KafkaTopicStatus, KafkaUser, KafkaUserStatus, ProductionKafka, ProductionKafkaStatus,
};
use kube::Resource;
use kube::core::NamespaceResourceScope;
use kube::core::object::HasStatus;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Debug;

/// A custom resource of this API.
pub trait KafkaResource:
    Resource<DynamicType = (), Scope = NamespaceResourceScope>
    + HasStatus<Status: ResourceStatus>
    + Clone
    + Debug
    + Serialize
    + DeserializeOwned
    + Send
    + Sync
    + 'static
{
    /// The `kind` of its manifests.
    const KIND: &'static str;

    /// The name of its `ProductionKafka`. `None` for a connector, which only names its workers. The cluster of a
    /// [`TeamResource`](crate::TeamResource) may be in another namespace.
    fn cluster(&self) -> Option<&str>;

    /// Empty until the operator has written a status.
    fn conditions(&self) -> &[Condition] {
        self.status().map_or_default(ResourceStatus::conditions)
    }

    fn condition(&self, kind: ConditionType) -> Option<&Condition> {
        self.conditions().iter().find(|condition| condition.is(kind))
    }

    /// The generation that the status speaks of.
    fn observed_generation(&self) -> Option<i64> {
        self.status()?.observed_generation()
    }

    /// What happens next, or what somebody has to do.
    fn next_action(&self) -> Option<&str> {
        self.status()?.next_action()
    }

    /// Whether the status reports `Ready` for the current generation.
    fn is_ready(&self) -> bool {
        self.observed_generation() == self.meta().generation
            && conditions::is_true(self.conditions(), ConditionType::Ready)
    }
}

/// The status of a [`KafkaResource`].
pub trait ResourceStatus: Clone + Debug + Default + PartialEq + Serialize + Send + Sync {
    fn observed_generation(&self) -> Option<i64>;

    fn conditions(&self) -> &[Condition];

    fn conditions_mut(&mut self) -> &mut Vec<Condition>;

    /// `None` for users and topics, whose status has no such field.
    fn next_action(&self) -> Option<&str> {
        None
    }

    fn next_action_mut(&mut self) -> Option<&mut Option<String>> {
        None
    }

    /// Whether the resource is ready, and its `nextAction` asks nobody to act or to wait.
    fn is_idle(&self) -> bool {
        conditions::is_true(self.conditions(), ConditionType::Ready)
    }
}

/// Implements both traits for a kind. A function can't, because each kind has its own types with these fields.
macro_rules! kind {
    ($kind:ident, $status:ident, |$resource:pat_param| $cluster:expr $(, $next_action:ident)? $(; $own:item)?) => {
        impl KafkaResource for $kind {
            const KIND: &'static str = stringify!($kind);

            fn cluster(&self) -> Option<&str> {
                let $resource = self;
                $cluster
            }
        }

        impl ResourceStatus for $status {
            fn observed_generation(&self) -> Option<i64> {
                self.observed_generation
            }

            fn conditions(&self) -> &[Condition] {
                &self.conditions
            }

            fn conditions_mut(&mut self) -> &mut Vec<Condition> {
                &mut self.conditions
            }

            $(
                fn next_action(&self) -> Option<&str> {
                    self.$next_action.as_deref()
                }

                fn next_action_mut(&mut self) -> Option<&mut Option<String>> {
                    Some(&mut self.$next_action)
                }
            )?

            $($own)?
        }
    };
}

kind! {
    ProductionKafka, ProductionKafkaStatus, |cluster| cluster.metadata.name.as_deref(), next_action;

    /// A cluster also stays ready while the operator works on it, and while a certificate must be corrected.
    fn is_idle(&self) -> bool {
        let is_invalid_certificate = |condition: &Condition| {
            condition.is(ConditionType::CertificatesValid) && condition.status == ConditionStatus::False
        };
        self.cause.as_deref() == Some("Settled") && !self.conditions.iter().any(is_invalid_certificate)
    }
}
kind! { KafkaUser, KafkaUserStatus, |user| Some(&user.spec.cluster) }
kind! { KafkaTopic, KafkaTopicStatus, |topic| Some(&topic.spec.cluster) }
kind! { KafkaMirror, KafkaMirrorStatus, |mirror| Some(&mirror.spec.cluster), next_action }
kind! { KafkaBackup, KafkaBackupStatus, |backup| Some(&backup.spec.cluster), next_action }
kind! {
    KafkaRestore, KafkaRestoreStatus, |restore| Some(&restore.spec.cluster), next_action;

    /// A restore that is ready says what to do with its result.
    fn is_idle(&self) -> bool {
        false
    }
}
kind! { KafkaConnect, KafkaConnectStatus, |connect| Some(&connect.spec.cluster), next_action }
kind! { KafkaConnector, KafkaConnectorStatus, |_| None, next_action }

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_resource_is_only_ready_for_the_generation_in_its_status() {
        for (observed, ready, expected) in [(2, "True", true), (1, "True", false), (2, "False", false)] {
            let condition =
                json!({"type": "Ready", "status": ready, "reason": "R", "message": "", "lastTransitionTime": ""});
            let connector: KafkaConnector = crate::json::typed(&json!({
                "metadata": {"generation": 2},
                "spec": {"connect": "workers", "class": "Sink"},
                "status": {"observedGeneration": observed, "conditions": [condition], "nextAction": "wait"},
            }))
            .unwrap();

            assert_eq!(connector.is_ready(), expected, "{observed} {ready}");
            assert_eq!((connector.cluster(), connector.next_action()), (None, Some("wait")));
        }
    }
}
