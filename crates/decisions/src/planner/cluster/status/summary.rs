//! Derives `nextAction` and the conditions of kstatus from the causes.

use super::hibernation::hibernation_notice;
use super::verdict::Verdict;
use crate::planner::cluster::cause::{Advice, Cause, Effect, Notice};
use crate::planner::cluster::hibernation;
use jiff::Timestamp;
use productionkafka_api::conditions::merge;
use productionkafka_api::{
    Condition, ConditionStatus, ConditionType, NodePhase, ProductionKafka, ProductionKafkaStatus,
};

pub(super) fn settled() -> Verdict {
    Verdict::no(Cause::Settled.reason(), "the cluster matches the resource")
}

/// `nextAction` and `Reconciling` name the first cause. `Ready` and `Stalled` name the first one that concerns them,
/// and stay as they are if there is none. Conditions about the cluster itself keep the generation that they were
/// determined for.
pub fn summarize(
    mut status: ProductionKafkaStatus,
    resource: &ProductionKafka,
    mut notices: Vec<Notice>,
    now: Timestamp,
) -> ProductionKafkaStatus {
    notices.sort_by_key(|notice| notice.cause);

    // An expired certificate comes before other causes, because most of them follow from it, such as nodes that aren't
    // ready. But it must hide neither its renewal nor an invalid spec.
    let other = notices.iter().find(|notice| notice.cause != Cause::CertificateExpired);
    let first_other = other.map(|notice| notice.cause);
    let first = other
        .filter(|notice| is_about_renewal(notice.cause))
        .or(notices.first());
    let first = first.cloned().unwrap_or(Cause::Settled.with("nothing to do"));

    let reason = first.cause.reason();
    let next = match hibernation_notice(resource, &status) {
        // Otherwise nothing would say why no broker is ready. `VolumesLost` says that itself.
        Some(hidden) if first.cause < Cause::VolumesLost => format!("{first}; also, {hidden}"),
        _ => first.to_string(),
    };
    let observed = std::mem::replace(&mut status.observed_generation, resource.metadata.generation);

    let unready = notices.iter().find(|notice| !notice.cause.properties().allows_ready);
    if let Some(notice) = unready {
        Verdict::no(notice.cause.reason(), &notice.message).set(&mut status, ConditionType::Ready);
    } else if status.conditions.is_empty() {
        Verdict::no(Cause::Failing.reason(), &first.message).set(&mut status, ConditionType::Ready);
    }

    let reconciling = match first.cause.properties().effect {
        Effect::Progresses => Verdict::yes(reason, &next),
        Effect::Rests | Effect::Stalls => Verdict::no(reason, &next),
        Effect::NoChange if unready.is_some() => Verdict::yes("Progressing", &next),
        Effect::NoChange => settled(),
    };
    reconciling.set(&mut status, ConditionType::Reconciling);

    let stalls = |notice: &&Notice| notice.cause.properties().effect == Effect::Stalls;
    if first_other == Some(Cause::Waiting) {
        Verdict::no(
            Cause::Waiting.reason(),
            "another controller may still create what is missing",
        )
        .set(&mut status, ConditionType::Stalled);
    } else if let Some(notice) = notices.iter().find(stalls) {
        Verdict::yes(notice.cause.reason(), &notice.message).set(&mut status, ConditionType::Stalled);
    }

    status
        .conditions
        .retain(|condition| !condition.is(ConditionType::DeletionHeld));
    if let Some(notice) = notices.iter().find(|notice| notice.cause == Cause::DeletionHeld) {
        Verdict::yes("DeletionProtection", &notice.message).set(&mut status, ConditionType::DeletionHeld);
    }

    if !matches!(first_other, Some(Cause::InvalidSpec | Cause::Waiting)) {
        status.observed_generation = observed;
    }
    status.cause = Some(<&str>::from(first.cause).to_owned());
    status.next_action = Some(next);
    if first.cause == Cause::Settled {
        name_invalid_certificate(&mut status);
    }

    let old = resource.status.as_ref().map(|old| old.conditions.as_slice());
    status.conditions = merge(old, status.conditions, now);
    status
}

/// Whether the cause says how the operator renews an expired certificate, or why it can't.
const fn is_about_renewal(cause: Cause) -> bool {
    matches!(
        cause,
        Cause::IdentityLost | Cause::Failing | Cause::AuthorityLost | Cause::Restarting | Cause::EvictionBlocked
    )
}

/// `kubectl get` must not say "nothing to do" while a certificate is about to expire, or is missing a name. The cluster
/// stays `Ready`, because its clients may work: not all of them check host names.
fn name_invalid_certificate(status: &mut ProductionKafkaStatus) {
    let is_invalid = |condition: &&Condition| {
        condition.is(ConditionType::CertificatesValid) && condition.status == ConditionStatus::False
    };
    if let Some(invalid) = status.conditions.iter().find(is_invalid) {
        status.next_action = Some(format!("{}{}", Advice::Fix.prefix(), invalid.message));
    }
}

/// The operator has no spec with which it could observe Kafka.
pub fn forget_kafka(status: &mut ProductionKafkaStatus) {
    mark_outdated(
        status,
        "the operator doesn't observe Kafka until the resource is corrected",
    );
}

/// Makes all that the status says about Kafka unknown. `quorum` and the ids of the nodes stay, because a lost cluster
/// state is restored from them.
pub fn mark_outdated(status: &mut ProductionKafkaStatus, why: &str) {
    // Nothing changes while no pod runs, and the conditions say since when that is.
    if hibernation::stopped_since(status).is_some() {
        return;
    }
    // A new cluster has no observation that could be out of date.
    if status.nodes.is_empty() {
        return;
    }

    status.brokers = None;
    status.replication = None;
    status.broker_load = None;
    status.probe = None;
    status.certificate_problems = None;
    status.lagging_groups = Vec::new();
    for exception in &mut status.exceptions {
        exception.connections = None;
    }
    for node in &mut status.nodes {
        node.phase = NodePhase::Unknown;
        node.message = None;
        node.reason = None;
    }

    for kind in [
        ConditionType::Ready,
        ConditionType::QuorumHealthy,
        ConditionType::FullyReplicated,
        ConditionType::CertificatesValid,
        ConditionType::CapacitySufficient,
        ConditionType::TieredStorageHealthy,
    ] {
        // An expired certificate stays expired.
        let is_certain = |condition: &Condition| condition.reason == Cause::CertificateExpired.reason();
        if status
            .conditions
            .iter()
            .any(|condition| condition.is(kind) && !is_certain(condition))
        {
            Verdict::not_observed(why).set(status, kind);
        }
    }
}

/// Whether [`mark_outdated`] has replaced the last observation.
pub fn is_outdated(status: &ProductionKafkaStatus) -> bool {
    status.brokers.is_none() && status.nodes.iter().any(|node| node.phase == NodePhase::Unknown)
}

#[cfg(test)]
mod tests {
    use super::*;
    use strum::IntoEnumIterator;

    #[test]
    fn next_action_and_the_conditions_agree_for_every_pair_of_causes() {
        let example = include_str!("../../../../../../examples/production.yaml")
            .split("\n---\n")
            .find(|text| text.contains("kind: ProductionKafka"));
        let resource = crate::test_support::yaml::typed(example.unwrap()).unwrap();
        let mut healthy = ProductionKafkaStatus::default();
        Verdict::yes("AllNodesRunning", "").set(&mut healthy, ConditionType::Ready);

        for (first, second) in Cause::iter().flat_map(|first| Cause::iter().map(move |second| (first, second))) {
            let notice = |cause: Cause| cause.with(format!("{cause:?}"));
            let status = summarize(
                healthy.clone(),
                &resource,
                vec![notice(first), notice(second)],
                Timestamp::UNIX_EPOCH,
            );

            let next = status.next_action.unwrap();
            let reconciling = &status.conditions[1];
            let expected = match (first.min(second), first.max(second)) {
                (Cause::CertificateExpired, other) if is_about_renewal(other) => other,
                (most_urgent, _) => most_urgent,
            };
            assert_eq!(next, notice(expected).to_string());
            assert_eq!(status.cause.unwrap().parse(), Ok(expected));
            if reconciling.reason == "Settled" {
                assert_eq!(
                    [first, second].map(|cause| cause.properties().effect),
                    [Effect::NoChange; 2],
                    "{first:?} {second:?}"
                );
            } else {
                assert_eq!(reconciling.message, next);
            }

            let is_ready = productionkafka_api::conditions::is_true(&status.conditions, ConditionType::Ready);
            assert_eq!(
                is_ready,
                first.properties().allows_ready && second.properties().allows_ready
            );
        }
    }
}
