//! The last resort: ACLs that deny writes. Clients don't retry that error, so the connectors stop first.

use super::limits::{MAX_NAME_BYTES, STEP_TIME};
use super::loss::{Loss, until_there_is_room};
use crate::model::disks::throttled_writes::{DeniedWrites, ThrottledWrites};
use crate::model::principals::EVERYONE;
use crate::model::time::age::is_recent;
use crate::planner::cluster::action::{Action, Event, Plan};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::live::Read;
use crate::planner::users::acl::bindings::topic_denial;
use productionkafka_kafka_client::topics::internal_topics::belongs_to_cluster;
use productionkafka_kafka_client::{AclBinding, AclOperation};
use std::cmp::Reverse;
use std::collections::BTreeSet;

pub fn denial(topic: &str) -> AclBinding {
    topic_denial(EVERYONE, topic, AclOperation::Write)
}

/// A connector that would drop records is awaited without a time limit: an outage loses none.
pub fn may_begin(input: &ClusterInput, throttled: &ThrottledWrites) -> bool {
    let connectors = input.snapshot.writing_connectors.as_ref();
    if connectors.is_none_or(|connectors| !connectors.exist) {
        return throttled.denial_due_since.is_some();
    }

    let stopped_at = throttled.connectors_stopped_at;
    stopped_at.is_some_and(|since| !is_recent(since, STEP_TIME, input.now))
}

pub fn deny(loss: &Loss<'_>, throttled: &ThrottledWrites, plan: &mut Plan) {
    let input = loss.input;
    let Some(existing) = plan.read(Read::AclsOfEveryone, input.live.acls_of_everyone.as_ref()) else {
        return;
    };

    let before = input.state.observed.writes.denied();
    let mut denied = DeniedWrites {
        topics: before.map_or_default(|denied| denied.topics.clone()),
        throttled: throttled.clone(),
    };

    // An equal ACL that somebody else has created isn't recorded, so it stays afterwards.
    let wanted = topics_to_deny(loss, &denied);
    let missing = wanted.into_iter().filter(|topic| !existing.contains(&denial(topic)));
    let missing: BTreeSet<String> = missing.map(str::to_owned).collect();
    denied.topics.extend(missing.iter().cloned());

    if before.is_none() {
        plan.events.push(Event {
            is_warning: true,
            reason: "WritesDenied",
            note: describe(&denied),
        });
    }
    if before.is_none() || !missing.is_empty() {
        plan.push(Action::DenyWrites { denied, missing });
    }
}

/// Those that grow fastest come first, as long as the cluster state has room for their names.
fn topics_to_deny<'d>(loss: &'d Loss<'_>, denied: &'d DeniedWrites) -> BTreeSet<&'d str> {
    let mut wanted: BTreeSet<&str> = denied.topics.iter().map(String::as_str).collect();
    let mut bytes: usize = wanted.iter().map(|name| name.len()).sum();

    let mut topics = loss.topics();
    topics.retain(|topic| !is_spared(topic.name) && !wanted.contains(topic.name));
    topics.sort_by_key(|topic| Reverse((topic.rate, topic.bytes)));

    wanted.extend(topics.iter().map(|topic| topic.name).take_while(|name| {
        bytes += name.len();
        bytes <= MAX_NAME_BYTES
    }));
    wanted
}

/// Connect workers that may not write their status report a failed task as running, and nothing restarts it.
fn is_spared(topic: &str) -> bool {
    belongs_to_cluster(topic) || topic.starts_with("__connect-")
}

pub fn allow(input: &ClusterInput, plan: &mut Plan) {
    let Some(denied) = input.state.observed.writes.denied() else {
        return;
    };

    plan.push(Action::AllowWrites(denied.topics.clone()));
    plan.events.push(Event {
        is_warning: false,
        reason: "WritesAllowed",
        note: "protectDisks no longer rejects writes; restart producers that have given up".to_owned(),
    });
}

pub fn describe(denied: &DeniedWrites) -> String {
    let until = until_there_is_room(&denied.throttled);
    format!("protectDisks rejects writes {until}")
}
