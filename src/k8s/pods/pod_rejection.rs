//! Explains why Kubernetes rejects a pod, and names the field of the resource that can change that. Pure.

use productionkafka_decisions::model::text::first_chars;
use productionkafka_decisions::render::pods::workload::WorkloadKind;

/// What the pod is rendered from.
#[derive(Clone, Copy)]
pub enum PodSource<'a> {
    Pool(&'a str),
    /// Without a template of its own, it has that of the brokers.
    Workload {
        kind: WorkloadKind,
        has_template: bool,
    },
    AclJob,
}

#[derive(Clone, Copy)]
enum Subject {
    RunAsUser,
    Image,
    Resources,
    /// A field of the pod template.
    Template(&'static str),
}

/// Text in the API server's message, and what it concerns. The first row that matches counts.
const SUBJECTS: [(&str, Subject); 9] = [
    ("runasuser", Subject::RunAsUser),
    ("security context constraint", Subject::RunAsUser),
    ("image", Subject::Image),
    ("priorityclass", Subject::Template("priorityClassName")),
    ("exceeded quota", Subject::Resources),
    ("failed quota", Subject::Resources),
    // A LimitRange: "maximum memory usage per Container is 1Gi, but limit is 2Gi".
    (" usage per ", Subject::Resources),
    (" ratio per ", Subject::Resources),
    ("label", Subject::Template("labels")),
];
/// Text in the message while the namespace is being deleted.
const NAMESPACE_TERMINATING: &str = "because it is being terminated";

/// The cause of a rejection, at most `longest` characters of it, and the field to check.
pub fn explained(message: &str, source: PodSource<'_>, longest: usize) -> String {
    if message.contains(NAMESPACE_TERMINATING) {
        return "the namespace is being deleted".to_owned();
    }

    let cause = first_chars(message, longest);
    let Some(field) = field(message, source) else {
        return cause;
    };
    format!("{}; see {field}", cause.trim_end_matches('.'))
}

fn field(message: &str, source: PodSource<'_>) -> Option<String> {
    let message = message.to_lowercase();
    let (_, subject) = SUBJECTS.into_iter().find(|(words, _)| message.contains(words))?;

    match (source, subject) {
        (PodSource::Pool(_), Subject::RunAsUser) => Some("spec.security.runAsUser".to_owned()),
        (PodSource::Pool(_), Subject::Image) => Some("spec.image".to_owned()),
        (PodSource::Pool(pool), Subject::Resources) => Some(format!("spec.nodePools[{pool}].resources")),
        (PodSource::Pool(pool), Subject::Template(field)) => Some(format!("spec.nodePools[{pool}].template.{field}")),
        (PodSource::Workload { kind, has_template }, _) => {
            own_field(kind, has_template, subject).or_else(|| inherited_field(subject))
        }
        (PodSource::AclJob, _) => inherited_field(subject),
    }
}

fn own_field(kind: WorkloadKind, has_template: bool, subject: Subject) -> Option<String> {
    let (spec, has_image) = match kind {
        WorkloadKind::Mirror | WorkloadKind::Backup => ("spec", false),
        WorkloadKind::Connect => ("spec", true),
        WorkloadKind::MirrorMaker => ("spec.mirrorMaker", true),
    };

    match subject {
        Subject::Resources => Some(format!("{spec}.resources")),
        Subject::Image if has_image => Some(format!("{spec}.image")),
        Subject::Template(field) if has_template => Some(format!("{spec}.template.{field}")),
        _ => None,
    }
}

fn inherited_field(subject: Subject) -> Option<String> {
    match subject {
        Subject::RunAsUser => Some("spec.security.runAsUser of the ProductionKafka".to_owned()),
        Subject::Template(field) => Some(format!("template.{field} of the brokers' pool in the ProductionKafka")),
        Subject::Image | Subject::Resources => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_message_of_kubernetes_determines_the_field() {
        for (message, field) in [
            (
                "no PriorityClass with name urgent was found",
                "spec.nodePools[brokers].template.priorityClassName",
            ),
            (
                "exceeded quota: team, requested: pods=1, used: pods=3, limited: pods=3",
                "spec.nodePools[brokers].resources",
            ),
            (
                "failed quota: team: must specify limits.cpu for: kafka",
                "spec.nodePools[brokers].resources",
            ),
            (
                "maximum memory usage per Container is 1Gi, but limit is 2Gi",
                "spec.nodePools[brokers].resources",
            ),
            (
                "ValidatingAdmissionPolicy 'team' with binding 'team' denied request: every pod needs the label team",
                "spec.nodePools[brokers].template.labels",
            ),
            (
                "ValidatingAdmissionPolicy 'uids' with binding 'uids' denied request: runAsUser must be in the range",
                "spec.security.runAsUser",
            ),
            (
                "admission webhook \"registry.example.com\" denied the request: image docker.io/x isn't allowed",
                "spec.image",
            ),
        ] {
            assert_eq!(
                explained(message, PodSource::Pool("brokers"), 400),
                format!("{message}; see {field}")
            );
        }
    }

    #[test]
    fn a_pod_beside_kafka_names_the_resource_that_has_the_field() {
        let class = "no PriorityClass with name urgent was found";
        let inherited = "template.priorityClassName of the brokers' pool in the ProductionKafka";

        for (kind, has_template, message, field) in [
            (WorkloadKind::Backup, false, class, inherited),
            (WorkloadKind::Backup, true, class, "spec.template.priorityClassName"),
            (WorkloadKind::Mirror, false, "exceeded quota: team", "spec.resources"),
            (
                WorkloadKind::MirrorMaker,
                false,
                "exceeded quota: team",
                "spec.mirrorMaker.resources",
            ),
            (WorkloadKind::Connect, false, "image x isn't allowed", "spec.image"),
        ] {
            let source = PodSource::Workload { kind, has_template };
            assert_eq!(explained(message, source, 400), format!("{message}; see {field}"));
        }
    }

    #[test]
    fn unknown_messages_are_unchanged_and_long_ones_are_cut_before_the_field() {
        assert_eq!(explained("not today", PodSource::Pool("brokers"), 400), "not today");
        assert_eq!(
            explained("exceeded quota: team", PodSource::AclJob, 400),
            "exceeded quota: team"
        );
        let long = format!("exceeded quota: {}", "ä".repeat(1_000));
        let explanation = explained(&long, PodSource::Pool("brokers"), 50);
        assert_eq!(
            explanation.chars().count(),
            50 + "; see spec.nodePools[brokers].resources".len()
        );
    }

    #[test]
    fn the_deletion_of_the_namespace_is_reported() {
        let message = "unable to create new content in namespace kafka because it is being terminated";
        assert_eq!(
            explained(message, PodSource::Pool("brokers"), 400),
            "the namespace is being deleted"
        );
    }
}
