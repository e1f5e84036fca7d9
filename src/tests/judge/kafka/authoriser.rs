//! Which requests Kafka's ACLs allow.

/// Operations and types have the names that they have in a `KafkaUser`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acl {
    pub principal: String,
    pub is_deny: bool,
    pub operation: String,
    pub resource_type: String,
    pub is_prefix: bool,
    pub name: String,
    pub host: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Request {
    pub operation: &'static str,
    pub resource_type: &'static str,
    pub name: &'static str,
    pub host: &'static str,
}

/// A Deny overrides every Allow, and without an ACL nothing is allowed.
pub fn allows(acls: &[Acl], principal: &str, request: &Request) -> bool {
    let mut matching = acls.iter().filter(|acl| acl.matches(principal, request)).peekable();
    matching.peek().is_some() && matching.all(|acl| !acl.is_deny)
}

/// Only a whole literal name can be the wildcard.
pub fn is_named(pattern: &str, is_prefix: bool, name: &str) -> bool {
    if is_prefix {
        name.starts_with(pattern)
    } else {
        pattern == "*" || pattern == name
    }
}

impl Acl {
    fn matches(&self, principal: &str, request: &Request) -> bool {
        (self.principal == principal || self.principal == "User:*")
            && self.resource_type == request.resource_type
            && is_named(&self.name, self.is_prefix, request.name)
            && (self.host == "*" || self.host == request.host)
            && self.has_operation(request.operation)
    }

    /// Only an Allow implies other operations.
    fn has_operation(&self, operation: &str) -> bool {
        let is_implied = matches!(
            (self.operation.as_str(), operation),
            ("Read" | "Write" | "Delete" | "Alter", "Describe") | ("AlterConfigs", "DescribeConfigs")
        );
        self.operation == operation || self.operation == "All" || (is_implied && !self.is_deny)
    }
}
