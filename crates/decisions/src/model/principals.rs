//! Principal names of Kafka nodes, the operator, and its other pods. A client that could log in under one of them would
//! have all of its permissions.
//!
//! By default Kafka uses the subject of a certificate as the principal name, and an OAuth provider could issue a token
//! with the same text. The reserved names avoid this, because no client can log in under them: Kafka trims spaces from
//! the claim of a token, a Kerberos name has no `@` left when it becomes a principal, and the subject of a certificate
//! doesn't begin with a space.

use serde::{Deserialize, Serialize};

/// Value of `ssl.principal.mapping.rules` for connections between nodes. It maps a subject to its reserved name.
pub const MAPPING: &str = "RULE:^CN=(kafka-[a-z-]+),O=productionkafka$/ $1@internal/,DEFAULT";

/// The two names of one component: the subject of its certificate and the reserved name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Names {
    pub subject: &'static str,
    pub reserved: &'static str,
}

/// Defines each component together with [`ALL`], so that none can be missing there.
macro_rules! components {
    ($($constant:ident = $name:literal),+ $(,)?) => {
        $(pub const $constant: Names = Names {
            subject: concat!("CN=", $name, ",O=productionkafka"),
            reserved: concat!(" ", $name, "@internal"),
        };)+

        /// Every component that has a principal.
        pub const ALL: &[Names] = &[$($constant),+];
    };
}

components! {
    NODE = "kafka-node",
    OPERATOR = "kafka-operator",
    ACL_JOB = "kafka-acl-sync",
    MIRROR = "kafka-mirror",
    BACKUP = "kafka-backup",
    RESTORE = "kafka-restore",
}

/// Kafka's name for every client without a login.
pub const ANONYMOUS: &str = "User:ANONYMOUS";
/// In an ACL, it matches every client.
pub const EVERYONE: &str = "User:*";

impl Names {
    pub fn common_name(self) -> &'static str {
        self.reserved.trim_start().trim_end_matches("@internal")
    }
}

/// All subjects and reserved names. No KafkaUser may have one of them.
pub fn all() -> impl Iterator<Item = &'static str> {
    ALL.iter().flat_map(|names| [names.subject, names.reserved])
}

/// Which of the names a cluster accepts. A node forwards a request together with the principal name by which it knows
/// the client. That is why a cluster may take the next step only when all nodes have completed the previous one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Principals {
    /// Nodes use subjects, as in clusters of version 0.1.0. Reserved names are accepted, too.
    #[default]
    Subjects,
    /// Nodes use reserved names. Subjects are accepted, too.
    Both,
    /// Nodes use reserved names, and subjects aren't accepted.
    Reserved,
}

impl Principals {
    pub const fn next(self) -> Option<Self> {
        match self {
            Self::Subjects => Some(Self::Both),
            Self::Both => Some(Self::Reserved),
            Self::Reserved => None,
        }
    }

    /// Whether nodes map subjects to reserved names.
    pub fn are_mapped(self) -> bool {
        self != Self::Subjects
    }

    /// The accepted ones of `names`, in the format of Kafka's authorizer.
    pub fn of(self, names: Names) -> Vec<String> {
        let subject = (self != Self::Reserved).then_some(names.subject);
        let all = subject.into_iter().chain([names.reserved]);
        all.map(|name| format!("User:{name}")).collect()
    }

    /// Super users: nodes and the operator.
    pub fn super_users(self) -> Vec<String> {
        [self.of(NODE), self.of(OPERATOR)].concat()
    }

    /// Value for the annotation of a pod template.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Subjects => "Subjects",
            Self::Both => "Both",
            Self::Reserved => "Reserved",
        }
    }

    pub fn parse(text: &str) -> Option<Self> {
        let all = [Self::Subjects, Self::Both, Self::Reserved];
        all.into_iter().find(|step| step.as_str() == text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_accept_the_names_forwarded_by_nodes_one_step_away() {
        let forwarded = |step: Principals| {
            let name = if step.are_mapped() { NODE.reserved } else { NODE.subject };
            format!("User:{name}")
        };

        let mut step = Principals::default();
        while let Some(next) = step.next() {
            for (from, to) in [(step, next), (next, step)] {
                assert!(to.of(NODE).contains(&forwarded(from)), "{from:?} forwards to {to:?}");
            }
            step = next;
        }
        assert_eq!(step.of(NODE), ["User: kafka-node@internal"]);
    }

    #[test]
    fn no_client_can_log_in_under_a_reserved_name() {
        for names in ALL {
            let reserved = names.reserved;
            assert!(reserved.starts_with(' ') && reserved.contains('@'), "{reserved:?}");
            let name = names
                .subject
                .strip_prefix("CN=")
                .and_then(|rest| rest.split(',').next());
            assert_eq!(name, reserved.trim().strip_suffix("@internal"));
        }
    }
}
