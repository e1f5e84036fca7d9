//! The state of a topic, user or other resource of a cluster, and its conditions.

use super::reasons::{CommonReason, Reason};
use crate::model::text::changed_fields::waiting_clause;
use crate::model::validate::findings::{Finding, Findings};
use kube::ResourceExt;
use productionkafka_api::conditions::{condition, is_true, merge};
use productionkafka_api::metadata::over_limit;
use productionkafka_api::{Condition, ConditionStatus, ConditionType};

/// State of a resource, as its conditions report it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadyState {
    stage: Stage,
    reason: Reason,
    message: String,
    /// The field that the message is about.
    finding: Option<Box<Finding>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Ready,
    Waiting,
    Refused,
}

impl ReadyState {
    fn new(stage: Stage, reason: Reason, message: &str) -> Self {
        Self {
            stage,
            reason,
            message: message.to_owned(),
            finding: None,
        }
    }

    pub fn ready(message: &str) -> Self {
        Self::new(Stage::Ready, CommonReason::Ready.into(), message)
    }

    /// The resource waits for something else.
    pub fn waiting(reason: impl Into<Reason>, message: &str) -> Self {
        Self::new(Stage::Waiting, reason.into(), message)
    }

    /// The resource can't be applied until somebody corrects it.
    pub fn refused(reason: impl Into<Reason>, message: &str) -> Self {
        Self::new(Stage::Refused, reason.into(), message)
    }

    /// The resource can't be applied until somebody corrects this field.
    pub fn invalid(reason: impl Into<Reason>, finding: &Finding) -> Self {
        Self {
            finding: Some(Box::new(finding.clone())),
            ..Self::refused(reason, &finding.to_string())
        }
    }

    /// Fails with the state of a resource that has findings.
    pub fn check(findings: &Findings) -> Result<(), Self> {
        match findings.0.as_slice() {
            [] => Ok(()),
            _ if findings.are_awaited() => Err(Self::waiting(CommonReason::SecretMissing, &findings.summary(2_000))),
            _ => Err(Self::refused(CommonReason::InvalidSpec, &findings.summary(2_000))),
        }
    }

    /// Like [`Self::check`], for the findings of `model::stars`.
    pub fn check_stars(findings: &Findings) -> Result<(), Self> {
        Self::check(findings).map_err(|state| state.with_reason(CommonReason::MisplacedStar))
    }

    #[must_use]
    pub fn with_reason(self, reason: impl Into<Reason>) -> Self {
        Self {
            reason: reason.into(),
            ..self
        }
    }

    /// Names the changes of a rejected edit that don't take effect.
    #[must_use]
    pub fn with_waiting_changes(mut self, changes: &[String]) -> Self {
        self.message.push_str(&waiting_clause(changes));
        self
    }

    /// Whether the spec isn't applied until somebody corrects it, or creates its Secret.
    pub fn rejects_spec(&self) -> bool {
        self.is_refused() || self.has_reason(CommonReason::SecretMissing)
    }

    pub const fn reason(&self) -> &'static str {
        self.reason.name()
    }

    pub fn has_reason(&self, reason: impl Into<Reason>) -> bool {
        self.reason == reason.into()
    }

    pub fn message(&self) -> &str {
        &self.message
    }

    pub fn finding(&self) -> Option<&Finding> {
        self.finding.as_deref()
    }

    pub fn is_ready(&self) -> bool {
        self.stage == Stage::Ready
    }

    pub fn is_refused(&self) -> bool {
        self.stage == Stage::Refused
    }

    /// The kstatus conditions of this state: `Ready`, `Reconciling` and `Stalled`.
    pub fn conditions(&self, old: &[Condition], generation: Option<i64>, now: jiff::Timestamp) -> Vec<Condition> {
        let status = |is_true: bool| {
            if is_true {
                ConditionStatus::True
            } else {
                ConditionStatus::False
            }
        };
        let condition_of = |kind, is_true| condition(kind, status(is_true), self.reason(), &self.message, generation);

        // What was ready stays ready while its cluster is hibernated. Otherwise Flux and Helm would wait for it.
        let was_ready = is_true(old, ConditionType::Ready)
            && old
                .iter()
                .any(|old| old.is(ConditionType::Ready) && old.observed_generation == generation);
        let stage = if was_ready && self.has_reason(CommonReason::ClusterHibernated) {
            Stage::Ready
        } else {
            self.stage
        };

        let new = vec![
            condition_of(ConditionType::Ready, stage == Stage::Ready),
            condition_of(ConditionType::Reconciling, stage == Stage::Waiting),
            condition_of(ConditionType::Stalled, stage == Stage::Refused),
        ];
        merge(Some(old), new, now)
    }
}

/// The state of a stub.
pub fn of_stub(resource: &impl ResourceExt) -> Option<ReadyState> {
    over_limit(resource).map(|message| ReadyState::refused(CommonReason::OperatorMemoryExhausted, message))
}

/// State of a new resource for a topic or user that exists in Kafka, while another resource can't be read.
pub fn owner_unknown() -> ReadyState {
    let message = "this exists in Kafka already, and may belong to a resource of this namespace that this version of \
                   the operator can't read (its log names it): correct or delete that resource, or upgrade the \
                   operator";
    ReadyState::waiting(CommonReason::OwnerUnknown, message)
}
