//! The line *Clients*: what the probe sees. What it hasn't checked is neither good nor bad.

use super::entry::{Fact, Topic};
use productionkafka_api::ProbeStatus;
use productionkafka_decisions::planner::cluster::probe::notices::{self, sentence};

pub fn fact(probe: &ProbeStatus) -> Fact {
    let failures = probe.failures.iter().map(sentence);
    let slow = probe.slow_broker.map(|id| format!("writes wait for broker {id}"));
    let interruptions = probe.interruptions.map(notices::interruptions);
    let out_of_reach = probe.out_of_reach.iter().map(notices::out_of_reach);

    let writes = probe.checks_writes.then(|| "writes".to_owned());
    let checked: Vec<String> = writes.into_iter().chain(listeners(&probe.checked_listeners)).collect();
    let unchecked = listeners(&probe.unchecked_listeners).map(|listeners| format!("not checked: {listeners}"));

    let is_incomplete = probe.unknown.is_some() || !probe.out_of_reach.is_empty();
    let value = if probe.cut_off || is_incomplete && probe.failures.is_empty() {
        Fact::UNKNOWN.to_owned()
    } else if !probe.failures.is_empty() {
        "failing".to_owned()
    } else if slow.is_some() {
        "slow".to_owned()
    } else if interruptions.is_some() {
        "interrupted".to_owned()
    } else if checked.is_empty() {
        "not checked".to_owned()
    } else {
        format!("the probe passes for {}", checked.join(" and "))
    };

    let problems = failures.chain(slow).chain(interruptions).chain(out_of_reach);
    let details = problems.chain(probe.unknown.clone()).chain(unchecked);
    Fact::new(Topic::Clients, value, details)
}

/// `listener scram`, `listeners scram, mtls`
fn listeners(names: &[String]) -> Option<String> {
    match names {
        [] => None,
        [name] => Some(format!("listener {name}")),
        _ => Some(format!("listeners {}", names.join(", "))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_what_was_checked_passes() {
        let failure = json!({"listener": "scram", "fault": "Connection", "brokers": [2], "detail": "refused"});
        for (probe, expected) in [
            (
                json!({"checksWrites": true, "checkedListeners": ["scram"], "uncheckedListeners": ["edge"]}),
                "the probe passes for writes and listener scram; not checked: listener edge",
            ),
            (json!({}), "not checked; "),
            (json!({"checksWrites": true, "unknown": "why"}), "unknown; why"),
            (
                json!({"checksWrites": true, "outOfReach": [failure]}),
                "unknown; only the operator can't reach listener scram of broker 2",
            ),
            (
                json!({"checksWrites": true, "interruptions": {"badPercent": 20, "broker": 2}}),
                "interrupted; broker 2 keeps pausing, and clients have failed in at least 20 % of the last five minutes",
            ),
            (json!({"slowBroker": 2}), "slow; writes wait for broker 2"),
            (
                json!({"checksWrites": true, "failures": [failure]}),
                "failing; listener scram of broker 2 doesn't accept connections: refused",
            ),
        ] {
            let fact = fact(&serde_json::from_value(probe).unwrap());
            assert_eq!(format!("{}; {}", fact.value, fact.details.join("; ")), expected);
        }
    }
}
