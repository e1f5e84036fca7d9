//! Rejects writes shortly before full volumes would cause an outage, so that brokers and consumers keep running.
//!
//! One full broker is a failure that the cluster tolerates, and stops no producer. Quotas aren't used: they only delay
//! writes, and they belong to the `KafkaUser`s.

use super::action::{Action, Event, Plan};
use super::cause::{Cause, Notice};
use super::input::ClusterInput;
use super::snapshot::live::Read;
use super::volume_growth;
use crate::kafka::internal_topics::belongs_to_cluster;
use crate::kafka::{AclBinding, AclOperation, AclPatternType, AclPermission, AclResourceType};
use crate::model::observed_state::{DeniedWrites, VolumeId};
use crate::model::principals::EVERYONE;
use crate::model::text::short_list;
use crate::model::{Node, names};
use crate::planner::capacity::units::Seconds;
use crate::planner::capacity::{Usage, Volume};
use crate::planner::reassignment::{Partition, PlannerInput};
use crate::render;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Volumes that are full within this time are read at the short interval.
const WATCH_BEFORE: Seconds = Seconds(3_600);
const WATCH_INTERVAL: Duration = Duration::from_secs(5);

const DENY_PERCENT: i32 = 97;
const DENY_BEFORE: Seconds = Seconds(120);
/// However fast a volume fills, a burst of writes is likely to end before it is full if it is below this.
const MIN_DENY_PERCENT: i32 = 85;
const ALLOW_PERCENT: i32 = 90;
/// Without writes nothing fills any more. So they are only allowed again once there is this much more room, in points.
const MIN_RELIEF: i32 = 5;

/// A volume that lasts this long lets a broker return from a restart or a drain.
const RESTART_TIME: Seconds = Seconds(600);

/// The names of the denied topics are saved in a ConfigMap, which holds 1 MiB.
const MAX_NAME_BYTES: usize = 128 << 10;

pub fn denial(topic: &str) -> AclBinding {
    AclBinding {
        principal: EVERYONE.to_owned(),
        resource_type: AclResourceType::Topic,
        resource_name: topic.to_owned(),
        pattern_type: AclPatternType::Literal,
        operation: AclOperation::Write,
        permission: AclPermission::Deny,
        host: "*".to_owned(),
    }
}

/// The volumes for which a reading each minute may be too late, if the operator may do something about them.
pub fn watched<'a>(input: &'a ClusterInput, usage: &'a Usage) -> impl Iterator<Item = &'a Volume> {
    let cluster = &input.cluster;
    let critical = cluster.thresholds.disk_critical_percent.min(MIN_DENY_PERCENT);
    let is_denied = input.state.observed.denied_writes.is_some();

    usage.volumes.iter().filter(move |volume| {
        let is_endangered = volume.percent() >= critical || volume.is_full_within(WATCH_BEFORE);
        is_denied || is_endangered && (cluster.protects_disks || volume_growth::reserve(input, volume) > 0)
    })
}

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let usage = input.snapshot.volumes.usage.as_deref();
    if usage.is_some_and(|usage| watched(input, usage).next().is_some()) {
        plan.again_in(WATCH_INTERVAL);
    }

    if input.partitions().is_none() {
        return;
    }
    let volumes = if input.cluster.protects_disks {
        endangered(input)
    } else {
        BTreeSet::new()
    };
    if volumes.is_empty() {
        return allow(input, plan);
    }

    let Some(Ok(replicas)) = plan.read(Read::Replicas, input.live.replicas.as_ref()) else {
        return;
    };
    let loss = Loss {
        input,
        placement: &replicas.input,
        volumes: &volumes,
    };
    if loss.stops_partitions() || loss.stops_quorum() {
        deny(&loss, plan);
    } else if replicas.unknown.is_empty() {
        allow(input, plan);
    }
}

fn endangered(input: &ClusterInput) -> BTreeSet<VolumeId> {
    let denied = input.state.observed.denied_writes.as_ref();
    let is_endangered = |id: &VolumeId| {
        let until = denied
            .filter(|denied| denied.volumes.contains(id))
            .map(|denied| denied.until_percent);
        // A broker that doesn't answer may have stopped because it is full.
        let Some(volume) = input.volume_usage(id.node, id.index) else {
            return until.is_some();
        };

        let is_full_soon = volume.percent() >= MIN_DENY_PERCENT && volume.is_full_within(DENY_BEFORE);
        is_full_soon || volume.percent() >= until.unwrap_or(DENY_PERCENT)
    };

    let ids = |node: Node<'_>| {
        let id = node.id;
        (0..node.disks.len()).map(move |index| VolumeId { node: id, index })
    };
    input.nodes().into_iter().flat_map(ids).filter(is_endangered).collect()
}

/// What happens if these volumes fail.
struct Loss<'a> {
    input: &'a ClusterInput,
    placement: &'a PlannerInput,
    volumes: &'a BTreeSet<VolumeId>,
}

/// What a topic has on those volumes, and writes to them each second.
struct TopicLoad<'a> {
    name: &'a str,
    bytes: u64,
    rate: u64,
}

impl Loss<'_> {
    /// Whether a broker's replica is on one of the volumes. If its place isn't known, it may be.
    fn holds(&self, partition: &Partition, broker: i32) -> bool {
        let mut own = self.volumes.iter().filter(|id| id.node == broker);
        own.any(|id| {
            let mut dirs = self.placement.log_dirs.get(&broker).into_iter().flatten();
            let dir = dirs.find(|dir| dir.replicas.contains_key(&partition.id));
            dir.is_none_or(|dir| dir.path == render::log_dir(id.index))
        })
    }

    /// A broker stops without its first volume, which has the metadata log.
    fn stops_node(&self, node: i32) -> bool {
        self.volumes.contains(&VolumeId { node, index: 0 })
    }

    /// Whether brokers that are away have time to return. After a denial, the volumes only last because of it.
    fn outlasts_restart(&self) -> bool {
        let lasts = |id: &VolumeId| {
            let volume = self.input.volume_usage(id.node, id.index);
            volume.is_some_and(|volume| !volume.is_full_within(RESTART_TIME))
        };
        self.input.state.observed.denied_writes.is_none() && self.volumes.iter().all(lasts)
    }

    fn stops_partitions(&self) -> bool {
        let cluster = &self.input.cluster;
        let factor = usize::try_from(cluster.replication_factor).unwrap_or_default();
        let minimum = usize::try_from(cluster.min_in_sync_replicas).unwrap_or_default();
        let has_begun = self.input.state.observed.denied_writes.is_some();
        let outlasts_restart = self.outlasts_restart();

        // A topic with fewer replicas was made to tolerate less, and isn't worth the writes of all others.
        let partitions = self.placement.partitions.iter();
        partitions
            .filter(|partition| partition.replicas.len() >= factor)
            .any(|partition| {
                let is_lost = |broker: &&i32| self.stops_node(**broker) || self.holds(partition, **broker);
                let in_sync = if outlasts_restart {
                    &partition.replicas
                } else {
                    &partition.isr
                };
                let lost = in_sync.iter().filter(is_lost).count();

                // A broker that has stopped meanwhile must not get writes as soon as it returns.
                let is_affected = lost > 0 || has_begun && partition.replicas.iter().any(|broker| is_lost(&broker));
                is_affected && in_sync.len() - lost < minimum
            })
    }

    fn stops_quorum(&self) -> bool {
        let nodes = self.input.nodes();
        let controllers = || nodes.iter().filter(|node| node.roles.controller);
        let runs = |node: &Node<'_>| self.outlasts_restart() || self.input.pod(node).is_some_and(|pod| pod.ready);
        let survives = |node: &&Node<'_>| !self.stops_node(node.id) && runs(node);

        controllers().any(|node| self.stops_node(node.id))
            && controllers().filter(survives).count() <= controllers().count() / 2
    }

    /// The topics that fill the volumes.
    fn topics(&self) -> Vec<TopicLoad<'_>> {
        let mut topics = BTreeMap::new();
        for partition in &self.placement.partitions {
            let name = partition.id.topic.as_str();
            for _ in partition
                .replicas
                .iter()
                .filter(|broker| self.holds(partition, **broker))
            {
                let topic = topics.entry(name).or_insert(TopicLoad {
                    name,
                    bytes: 0,
                    rate: 0,
                });
                topic.bytes += partition.bytes;
                topic.rate += partition.traffic.produced;
            }
        }
        topics.into_values().collect()
    }

    /// Those that grow fastest come first, as long as the cluster state has room for their names.
    fn topics_to_deny<'d>(&'d self, denied: &'d DeniedWrites) -> BTreeSet<&'d str> {
        let mut wanted: BTreeSet<&str> = denied.topics.iter().map(String::as_str).collect();
        let mut bytes: usize = wanted.iter().map(|name| name.len()).sum();

        let mut topics = self.topics();
        topics.retain(|topic| !is_spared(topic.name) && !wanted.contains(topic.name));
        topics.sort_by_key(|topic| Reverse((topic.rate, topic.bytes)));

        wanted.extend(topics.iter().map(|topic| topic.name).take_while(|name| {
            bytes += name.len();
            bytes <= MAX_NAME_BYTES
        }));
        wanted
    }

    fn first_denial(&self) -> DeniedWrites {
        let mut topics = self.topics();
        topics.sort_by_key(|topic| Reverse(topic.bytes));

        let usages = self
            .volumes
            .iter()
            .filter_map(|id| self.input.volume_usage(id.node, id.index));
        DeniedWrites {
            until_percent: usages
                .map(|volume| volume.percent() - MIN_RELIEF)
                .fold(ALLOW_PERCENT, i32::min),
            largest_topics: topics.iter().take(3).map(|topic| topic.name.to_owned()).collect(),
            ..DeniedWrites::default()
        }
    }
}

/// Connect workers that may not write their status report a failed task as running, and nothing restarts it.
fn is_spared(topic: &str) -> bool {
    belongs_to_cluster(topic) || topic.starts_with("__connect-")
}

fn deny(loss: &Loss<'_>, plan: &mut Plan) {
    let input = loss.input;
    let Some(existing) = plan.read(Read::AclsOfEveryone, input.live.acls_of_everyone.as_ref()) else {
        return;
    };

    let before = input.state.observed.denied_writes.as_ref();
    let mut denied = before.cloned().unwrap_or_else(|| loss.first_denial());
    denied.volumes.extend(loss.volumes);

    let wanted = loss.topics_to_deny(&denied);

    // An equal ACL that somebody else has created isn't recorded, so it stays afterwards.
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
    if before != Some(&denied) || !missing.is_empty() {
        plan.push(Action::DenyWrites { denied, missing });
    }
}

fn allow(input: &ClusterInput, plan: &mut Plan) {
    let Some(denied) = &input.state.observed.denied_writes else {
        return;
    };

    plan.push(Action::AllowWrites(denied.topics.clone()));
    plan.events.push(Event {
        is_warning: false,
        reason: "WritesAllowed",
        note: "protectDisks no longer rejects writes; restart producers that have given up".to_owned(),
    });
}

pub fn notice(input: &ClusterInput, notices: &[Notice]) -> Option<Notice> {
    let denied = input.state.observed.denied_writes.as_ref()?;
    let remedy = volume_growth::remedy(input, notices);
    Some(Cause::WritesDenied.with(format!("{}; {remedy}", describe(denied))))
}

fn describe(denied: &DeniedWrites) -> String {
    let name = |id: &VolumeId| format!("{} of broker {}", names::volume(id.index), id.node);
    format!(
        "protectDisks rejects writes until the volumes {} are below {} %; their largest topics are {}",
        short_list(denied.volumes.iter().map(name), 5).join(", "),
        denied.until_percent,
        denied.largest_topics.join(", ")
    )
}
