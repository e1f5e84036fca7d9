//! CEL rules for fields that can't be changed once the operator has applied a resource. Until then, a typing error can be
//! corrected. They are rules of the whole resource, because only those can read its status.

use kube::core::Rule;

/// Before its first report, the operator may be applying the resource. The schema's default of this field is -1.
const IS_REPORTED: &str =
    "has(oldSelf.status) && has(oldSelf.status.observedGeneration) && oldSelf.status.observedGeneration > 0";
const NOTHING_CREATED: &str = "has(oldSelf.status.nothingCreated) && oldSelf.status.nothingCreated";

#[derive(Clone, Copy)]
pub(crate) enum OnceApplied {
    Topic,
    User,
    Mirror,
    Connect,
    Connector,
    Backup,
    Restore,
}

impl OnceApplied {
    fn was_never_applied(self) -> String {
        let without = |field: &str| format!("!has(oldSelf.status.{field})");
        let evidence = match self {
            Self::Topic => vec![without("topicId"), without("appliedConfig")],
            Self::User => vec![without("applied"), without("secret")],
            Self::Connector => vec![without("restarts")],
            Self::Mirror | Self::Connect | Self::Backup | Self::Restore => vec![NOTHING_CREATED.into()],
        };
        format!("{IS_REPORTED} && {}", evidence.join(" && "))
    }

    pub(super) fn requires(self, field: &str, rule: &str, message: &str) -> Rule {
        Rule::new(format!("({rule}) || ({})", self.was_never_applied()))
            .message(message)
            .field_path(format!(".spec.{field}"))
    }

    pub(super) fn keeps(self, field: &str, remedy: &str) -> Rule {
        let new = format!("self.spec.{field}");
        let old = format!("oldSelf.spec.{field}");
        let rule = format!("has({new}) == has({old}) && (!has({new}) || {new} == {old})");
        self.requires(field, &rule, &format!("{field} can't be changed: {remedy}"))
    }
}

/// An increase that never reached Kafka can be taken back.
pub(crate) const KEEPS_PARTITIONS: &str = "!has(self.spec.partitions) || !has(oldSelf.spec.partitions) || \
    self.spec.partitions >= oldSelf.spec.partitions || \
    (has(oldSelf.status) && has(oldSelf.status.partitions) && self.spec.partitions >= oldSelf.status.partitions)";
