//! Requests that users make by annotation. Validation rejects one that can't be parsed. The operator reports it, and
//! looks after the cluster as if it weren't there.

use super::findings::Findings;
use crate::model::quantities;
use kube::ResourceExt;
use productionkafka_api::{
    ACKNOWLEDGE_DATA_LOSS, AUDIT_UNTIL, DYNAMIC_QUORUM, ProductionKafka, REBALANCE, REBALANCE_THROTTLE,
    RESERVE_PRINCIPALS,
};

/// Minimum throttle in bytes per second. With less, a new replica may never catch up with its leader.
const MIN_THROTTLE: u64 = 1024 * 1024;

pub fn check(resource: &ProductionKafka, findings: &mut Findings) {
    let given = |key: &str| resource.annotations().get(key);

    for name in [REBALANCE, ACKNOWLEDGE_DATA_LOSS, AUDIT_UNTIL] {
        if let Some(text) = given(name).filter(|text| text.parse::<jiff::Timestamp>().is_err()) {
            findings.add(
                path(name),
                format!("{text:?} isn't a time: write the time of the request, for example 2026-11-23T12:00:00Z"),
            );
        }
    }

    let too_slow = |text: &&String| throttle(text).is_none_or(|rate| rate < MIN_THROTTLE);
    if let Some(text) = given(REBALANCE_THROTTLE).filter(too_slow) {
        findings.add(
            path(REBALANCE_THROTTLE),
            format!("{text:?} isn't a rate of at least 1Mi: write bytes per second and broker, for example 50Mi"),
        );
    }

    if let Some(text) = given(RESERVE_PRINCIPALS).filter(|text| !["true", "false"].contains(&text.as_str())) {
        findings.add(
            path(RESERVE_PRINCIPALS),
            format!("{text:?} is neither \"true\" nor \"false\""),
        );
    }

    if let Some(text) = given(DYNAMIC_QUORUM).filter(|text| *text != "true") {
        findings.add(
            path(DYNAMIC_QUORUM),
            format!("{text:?} isn't \"true\": write that to convert the quorum for good, or remove the annotation"),
        );
    }
}

/// The resource without the annotations that `check` rejects, and what is wrong with them. `None` if there are none.
pub fn without_invalid_requests(resource: &ProductionKafka) -> Option<(ProductionKafka, String)> {
    let mut findings = Findings::default();
    check(resource, &mut findings);
    if findings.0.is_empty() {
        return None;
    }

    let mut corrected = resource.clone();
    corrected
        .annotations_mut()
        .retain(|name, _| findings.0.iter().all(|finding| finding.path != path(name)));
    Some((
        corrected,
        format!("{}; until then the annotation is ignored", findings.summary(800)),
    ))
}

fn path(name: &str) -> String {
    format!("metadata.annotations[{name}]")
}

/// Parses a throttle, in bytes per second.
pub fn throttle(text: &str) -> Option<u64> {
    quantities::parse_bytes(text)
}
