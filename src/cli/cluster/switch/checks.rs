//! What must hold before the old cluster is closed. Nothing here changes anything.

use super::clusters::Clusters;
use super::findings::{Check, Findings};
use super::old_cluster::{Brokers, OldCluster, PAUSE, pause_patch};
use super::record::Record;
use super::{logins, peers, unfinished_writes};
use crate::cli::error::CommandError;
use crate::cli::kubernetes::field_managers;
use kube::ResourceExt;
use productionkafka_api::{ConditionStatus, ConditionType, KafkaMirror, MirrorPhase, MirrorRole, conditions};
use productionkafka_kafka_client::topics::internal_topics;
use productionkafka_kafka_client::{ClusterMetadata, KafkaAdmin};
use productionkafka_runtime::telemetry::with_causes;
use productionkafka_transfer::mirror::settings::selects;

pub async fn run(clusters: &Clusters, record: &Record, findings: &mut Findings) -> Result<(), CommandError> {
    let old = &clusters.old;
    let metadata = old.brokers().await?.kafka.layout(None).await?;
    let mirror = old.objects::<KafkaMirror>().get(&record.mirror).await?;

    check_cluster_health(clusters, findings).await?;
    check_mirror_copies(&mirror, &metadata, findings);
    check_gitops_tools(old, &mirror, findings);
    check_bootstrap_addresses(clusters, findings);

    // These need more permissions than the switch itself, so their errors can be ignored.
    if let Err(error) = logins::check(clusters, findings).await {
        findings.fail(Check::Logins, with_causes(&error));
    }
    if let Err(error) = peers::check(clusters, findings).await {
        findings.fail(Check::Peers, with_causes(&error));
    }

    // This check can take minutes, so it waits until the others pass.
    if !findings.has_failed() {
        transactions(old.brokers().await?, findings).await;
    }
    Ok(())
}

/// The step `close` waits for open transactions, too, but it blocks all writes meanwhile.
async fn transactions(brokers: &Brokers, findings: &mut Findings) {
    let outcome = unfinished_writes::wait_for_open_transactions(brokers).await;
    findings.report(
        Check::Transactions,
        Vec::from_iter(outcome.err().map(|error| with_causes(&error))),
        "no transaction of the old cluster hangs".to_owned(),
    );
}

async fn check_cluster_health(clusters: &Clusters, findings: &mut Findings) -> Result<(), CommandError> {
    let mut problems = Vec::new();
    let name = &clusters.new.key.name;
    let status = clusters.new.resource.status.clone().unwrap_or_default();
    let holds = |kind| conditions::is_true(&status.conditions, kind);
    if !holds(ConditionType::Ready) || status.observed_generation != clusters.new.resource.metadata.generation {
        problems.push(format!(
            "ProductionKafka {name} isn't Ready with its present spec: see its status"
        ));
    }

    // A broker that returns later wouldn't be closed.
    let brokers = clusters.old.brokers().await?;
    let partitions = brokers.kafka.partitions().await?.partitions;
    let degraded = partitions.iter().find(|partition| {
        partition
            .replicas
            .iter()
            .any(|id| !partition.isr.contains(id) || !brokers.ids.contains(id))
    });
    if let Some(partition) = degraded {
        problems.push(format!(
            "partition {} of the old cluster has a replica that isn't in sync: wait for it",
            partition.id()
        ));
    }

    findings.report(
        Check::Clusters,
        problems,
        format!("ProductionKafka {name} is Ready, and all replicas of the old cluster are in sync"),
    );
    Ok(())
}

fn check_mirror_copies(mirror: &KafkaMirror, source: &ClusterMetadata, findings: &mut Findings) {
    let name = mirror.name_any();
    let mut problems = Vec::from_iter(mirror_obstacle(mirror, source).map(|why| format!("KafkaMirror {name}: {why}")));

    for topic in source.topics.keys() {
        if internal_topics::is_internal(topic) || mirror.spec.topics.iter().any(|pattern| selects(pattern, topic)) {
            continue;
        }

        let message = format!("topic {topic} isn't copied: add it to spec.topics of KafkaMirror {name}, or delete it");
        if topic.starts_with("__") {
            findings.warn(Check::Mirror, message);
        } else {
            problems.push(message);
        }
    }
    if mirror
        .spec
        .group_patterns()
        .iter()
        .all(|pattern| pattern.prefix() != Some(""))
    {
        findings.warn(
            Check::Mirror,
            format!("groups that KafkaMirror {name} doesn't name lose their offsets"),
        );
    }
    for problem in mirror.status.iter().flat_map(|status| &status.problems) {
        findings.warn(Check::Mirror, problem.clone());
    }

    findings.report(Check::Mirror, problems, format!("KafkaMirror {name} has caught up"));
}

fn mirror_obstacle<'a>(mirror: &'a KafkaMirror, source: &ClusterMetadata) -> Option<&'a str> {
    let Some(status) = mirror
        .status
        .as_ref()
        .filter(|status| status.source_cluster_id.is_some())
    else {
        return Some("it hasn't reached the old cluster yet: see `mirror status`");
    };
    if status.source_cluster_id.as_ref() != Some(&source.cluster_id) || mirror.spec.topic_prefix.is_some() {
        return Some("it copies another cluster, or has a topicPrefix: create it with `import strimzi --part mirror`");
    }
    if source.topics.keys().all(|topic| topic.starts_with("__")) {
        return Some("the old cluster has no topic that could show that it is closed: create one");
    }

    if mirror.spec.role == MirrorRole::Primary {
        let is_prepared = mirror.spec.promotion.needs_closed_source() && status.phase != Some(MirrorPhase::Primary);
        return (!is_prepared)
            .then_some("it was promoted while the old cluster accepts writes: set spec.role: Standby");
    }

    let is_behind = status
        .conditions
        .iter()
        .find(|condition| condition.is(ConditionType::CaughtUp) && condition.status != ConditionStatus::True);
    is_behind
        .map(|condition| condition.message.as_str())
        .or_else(|| crate::cli::mirror::switch_checks::obstacle(mirror))
}

fn check_gitops_tools(old: &OldCluster, mirror: &KafkaMirror, findings: &mut Findings) {
    let mut problems = Vec::new();
    let has_pause_in_git = old.is_paused() && field_managers::is_in_git(&old.resource, &pause_patch(Some("true")));
    if let Some(tool) = field_managers::managing_tool(&old.resource)
        && !has_pause_in_git
    {
        problems.push(format!(
            "{tool} manages Kafka {}, and could end its pause: commit the annotation {PAUSE}: \"true\" first",
            old.name
        ));
    }
    if let Some(tool) = field_managers::managing_tool(mirror) {
        problems.push(format!(
            "{tool} manages KafkaMirror {}, and would make the topics read-only again: take it out of Git, and \
             create it with kubectl",
            mirror.name_any()
        ));
    }

    findings.report(
        Check::Gitops,
        problems,
        "neither Argo CD nor Flux would undo the switch".to_owned(),
    );
}

fn check_bootstrap_addresses(clusters: &Clusters, findings: &mut Findings) {
    let mut problems = Vec::new();
    for old in clusters.listeners() {
        let problem = match old.successor {
            Err(why) => Some(why.to_owned()),
            Ok(_) if old.is_internal => {
                let is_alias = clusters.new.resource.spec.bootstrap_aliases.contains(&old.service);
                (!is_alias).then(|| format!("add {} to spec.bootstrapAliases", old.service))
            }
            Ok(new) if new.certificate.is_some() => None,
            Ok(new) => old
                .hosts
                .iter()
                .find(|host| !new.alternative_names.contains(host))
                .map(|host| format!("add {host} to the new listener's alternativeNames")),
        };
        problems.extend(problem.map(|problem| format!("the clients of listener {} would fail: {problem}", old.name)));
    }

    findings.report(
        Check::Addresses,
        problems,
        "each listener keeps its bootstrap address".to_owned(),
    );
}
