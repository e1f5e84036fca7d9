//! Finds names with a star that Kafka takes as a letter. Such a pattern matches nothing of what it was meant to.
//!
//! Kafka has no wildcard but the literal name `*`. Every field with a `Pattern` or an ACL's resource is checked here.

use super::Findings;
use productionkafka_api::{
    AclPermission, AclResource, AclResourceType, AclRule, KafkaMirrorSpec, KafkaUserSpec, Pattern, ProductionKafkaSpec,
    RoleType, UserRole,
};

/// Stars in permissions.
#[derive(Default)]
pub struct Stars {
    pub errors: Findings,
    /// Names that may really have a star.
    pub warnings: Findings,
}

/// Checks a list that selects topics or groups. A name that really has a star can be selected by its beginning.
pub fn of_list(patterns: &[Pattern], path: &str, findings: &mut Findings) {
    for (index, pattern) in patterns.iter().enumerate() {
        if let Some(message) = pattern.misplaced_star() {
            findings.add(format!("{path}[{index}]"), message);
        }
    }
}

/// Checks `spec.topics` and `spec.groups` of a mirror, a backup or a restore.
pub fn of_selection(topics: &[Pattern], groups: &[Pattern]) -> Findings {
    let mut findings = Findings::default();
    of_list(topics, "spec.topics", &mut findings);
    of_list(groups, "spec.groups", &mut findings);
    findings
}

pub fn of_mirror(spec: &KafkaMirrorSpec) -> Findings {
    of_selection(&spec.topics, &spec.group_patterns())
}

pub fn of_cluster(spec: &ProductionKafkaSpec) -> Stars {
    let mut stars = Stars::default();
    for team in &spec.teams {
        let path = format!("spec.teams[{}].readableTopics", team.namespace);
        of_list(&team.readable_topics, &path, &mut stars.errors);
    }

    if let Some(access) = &spec.security.authorization.anonymous {
        let path = "spec.security.authorization.anonymous";
        stars.check_roles(&access.roles, path);
        of_list(
            &access.create_topics,
            &format!("{path}.createTopics"),
            &mut stars.errors,
        );
    }
    stars
}

pub fn of_user(spec: &KafkaUserSpec) -> Stars {
    let mut stars = Stars::default();
    stars.check_roles(&spec.roles, "spec");

    for (index, acl) in spec.acls.iter().enumerate() {
        if let Some(pattern) = pattern_of(&acl.resource) {
            stars.check(&pattern, acl.resource.kind, format!("spec.acls[{index}].resource"));
        }
    }
    stars
}

/// The names that a Deny with a misplaced star is applied to. Somebody relies on a Deny, so it rather covers too much.
pub fn denied_instead(acl: &AclRule) -> Option<Pattern> {
    let pattern = pattern_of(&acl.resource)?;
    let is_mistake = acl.permission == AclPermission::Deny && !may_be_a_name(&pattern, acl.resource.kind);
    pattern.meant_by_star().filter(|_| is_mistake)
}

fn pattern_of(resource: &AclResource) -> Option<Pattern> {
    let name = resource
        .name
        .clone()
        .filter(|_| resource.kind != AclResourceType::Cluster)?;
    Some(Pattern {
        name,
        pattern_type: resource.pattern_type,
    })
}

/// No topic has a star. Other names may, and a prefix would grant more than that name.
fn may_be_a_name(pattern: &Pattern, kind: AclResourceType) -> bool {
    kind != AclResourceType::Topic && !pattern.name.starts_with('*') && !pattern.name.ends_with('*')
}

impl Stars {
    fn check(&mut self, pattern: &Pattern, kind: AclResourceType, path: String) {
        match pattern.misplaced_star() {
            Some(message) if may_be_a_name(pattern, kind) => self.warnings.add(path, message),
            Some(message) => self.errors.add(path, message),
            None => {}
        }
    }

    fn check_roles(&mut self, roles: &[UserRole], parent: &str) {
        for (index, role) in roles.iter().enumerate() {
            for (field, pattern, kind) in [
                ("topic", &role.topic, AclResourceType::Topic),
                ("group", &role.group, AclResourceType::Group),
                (
                    "transactionalId",
                    &role.transactional_id,
                    AclResourceType::TransactionalId,
                ),
            ] {
                let Some(pattern) = pattern else { continue };
                let path = format!("{parent}.roles[{index}].{field}");

                if role.kind == RoleType::Connect && pattern.name.contains('*') {
                    let message = "the workers' topics begin with this name, so no * works here: write their group.id";
                    self.errors.add(path, message);
                } else {
                    self.check(pattern, kind, path);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::yaml;

    fn paths(findings: &Findings) -> Vec<&str> {
        findings.0.iter().map(|finding| finding.path.as_str()).collect()
    }

    #[test]
    fn a_star_in_a_permission_is_an_error_unless_a_name_may_have_it() {
        let spec = "{cluster: orders, authentication: {type: ScramSha512}, roles: [\
            {type: Producer, topic: {name: '*', patternType: Prefixed}, transactionalId: {name: 'tx-*'}}, \
            {type: Consumer, topic: {name: '*'}, group: {name: 'a*b'}}, \
            {type: Connect, group: {name: '*'}}], acls: [\
            {resource: {type: Topic, name: 'a*b'}, operations: [Read]}, \
            {resource: {type: Group, name: '*-eu'}, operations: [Read]}, \
            {resource: {type: Group, name: '*'}, operations: [Read]}]}";
        let stars = of_user(&yaml::typed(spec).unwrap());

        let errors = [
            "spec.roles[0].topic",
            "spec.roles[0].transactionalId",
            "spec.roles[2].group",
            "spec.acls[0].resource",
            "spec.acls[1].resource",
        ];
        assert_eq!(paths(&stars.errors), errors);
        assert_eq!(paths(&stars.warnings), ["spec.roles[1].group"]);
    }

    #[test]
    fn teams_and_clients_without_a_login_are_checked() {
        let spec = "{nodePools: [], listeners: [], teams: [{namespace: shop, readableTopics: [{name: '*'}, {name: 'pay*'}]}], \
            security: {authorization: {anonymous: {createTopics: [{name: 'tmp-*'}], \
            roles: [{type: Producer, topic: {name: 'logs*'}}]}}}}";

        let errors = [
            "spec.teams[shop].readableTopics[1]",
            "spec.security.authorization.anonymous.roles[0].topic",
            "spec.security.authorization.anonymous.createTopics[0]",
        ];
        assert_eq!(paths(&of_cluster(&yaml::typed(spec).unwrap()).errors), errors);
    }
}
