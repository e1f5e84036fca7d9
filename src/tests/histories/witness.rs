//! A client is the judge of the status. The witness reads only Kubernetes and Kafka to tell what a client would
//! experience, and then compares that with the first line of `status`.
//!
//! | the witness                                | then the status must                                          |
//! |--------------------------------------------|---------------------------------------------------------------|
//! | fails on a listener                        | not be healthy, and name an expired certificate as the cause  |
//! | fails on all listeners                     | be critical                                                   |
//! | will fail when a user's certificate ends   | need attention                                                |
//! | works                                      | not be critical, except for a named danger                    |
//! | is unknown, because Kafka doesn't answer   | not be healthy                                                |

use super::invariants::is_broker;
use crate::overview::entry::{Diagnosis, Health};
use crate::tests::simulation::{CLUSTER, KafkaState, Key, Simulation, State, clock, node_id, secrets, served_file};
use jiff::SignedDuration;
use serde_json::Value;

/// A minute.
const REPORT_TICKS: usize = 30;
/// The status is compared this often, because parsing it takes longer than a tick.
const CHECK_TICKS: usize = 5;
/// A person needs some working days to get a certificate.
const NOTICE: SignedDuration = SignedDuration::from_hours(13 * 24);

/// Reasons for `Critical` although clients work.
const NAMED_DANGERS: [&str; 6] = [
    "DataLost",
    "UsersLockedOut",
    "VolumeFull",
    "VolumesLost",
    "WritesDenied",
    "WritesThrottled",
];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Experience {
    /// The cluster isn't meant to serve, it's partly down, or the operator can't know.
    #[default]
    Unclear,
    Works,
    WillFail,
    Fails {
        is_total: bool,
        by_certificate: bool,
    },
    Unobservable,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Connection {
    Works,
    EndsSoon,
    Expired,
    NoBroker,
    /// To some brokers only.
    Partial,
}

#[derive(Default)]
pub struct Witness {
    experience: Experience,
    ticks: usize,
    /// Nobody expects a cluster to serve before its first start.
    has_worked: bool,
}

impl Witness {
    pub fn after_tick(&mut self, simulation: &Simulation) -> Result<(), String> {
        let experience = self.try_cluster(simulation);
        if experience != self.experience {
            self.experience = experience;
            self.ticks = 0;
        }
        self.ticks += 1;

        if experience == Experience::Unclear || self.ticks < REPORT_TICKS || !self.ticks.is_multiple_of(CHECK_TICKS) {
            return Ok(());
        }
        let headline = simulation.overview().diagnosis;
        if agrees(experience, &headline) {
            return Ok(());
        }
        Err(format!(
            "the status disagrees with a client: {experience:?} for {} ticks, but {} ({}): {}",
            self.ticks, headline.health, headline.reason, headline.message
        ))
    }

    fn try_cluster(&mut self, simulation: &Simulation) -> Experience {
        let has_leader = simulation.kafka.quorum().1.is_some();
        let api = simulation.api.state();
        let kafka = simulation.kafka.state();

        let cluster = api.get(&Key::new(CLUSTER.0, CLUSTER.1));
        let is_resting = |cluster: &&Value| {
            let cause = cluster["status"]["cause"].as_str().unwrap_or_default();
            cluster["spec"]["maintenance"]["hibernated"] == true || cause.starts_with("Hibernat")
        };
        let Some(cluster) = cluster.filter(|cluster| !is_resting(cluster)) else {
            self.has_worked = false;
            return Experience::Unclear;
        };
        if simulation.is_deaf || api.unlisted.is_some() || kafka.grey_failure.is_some() {
            return Experience::Unclear;
        }

        let listeners = cluster["spec"]["listeners"].as_array().into_iter().flatten();
        let connections: Vec<Connection> = listeners
            .filter_map(|listener| connect(&api, &kafka, listener))
            .collect();
        let fails = |connection: &Connection| matches!(connection, Connection::Expired | Connection::NoBroker);

        if self.has_worked && connections.iter().any(fails) {
            return Experience::Fails {
                is_total: connections.iter().all(fails),
                by_certificate: connections.contains(&Connection::Expired),
            };
        }
        if kafka.cut_off && self.has_worked {
            return Experience::Unobservable;
        }

        let connects = |connection: &Connection| matches!(connection, Connection::Works | Connection::EndsSoon);
        if connections.is_empty() || !connections.iter().all(connects) || !has_leader || !can_write(&api, &kafka) {
            return Experience::Unclear;
        }
        self.has_worked = true;

        if connections.contains(&Connection::EndsSoon) || has_ending_ca(&api) {
            Experience::WillFail
        } else {
            Experience::Works
        }
    }
}

fn agrees(experience: Experience, headline: &Diagnosis) -> bool {
    match experience {
        Experience::Unclear => true,
        Experience::Works => headline.health != Health::Critical || NAMED_DANGERS.contains(&headline.reason.as_str()),
        Experience::WillFail | Experience::Unobservable => headline.health.needs_attention(),
        Experience::Fails {
            is_total,
            by_certificate,
        } => {
            let least = if is_total { Health::Critical } else { Health::Warning };
            headline.health <= least && (!by_certificate || headline.message.contains("expired at"))
        }
    }
}

fn is_ready(pod: &Value) -> bool {
    pod["status"]["conditions"][0]["status"] == "True"
}

/// `None` for a listener that the brokers don't have yet.
fn connect(api: &State, kafka: &KafkaState, listener: &Value) -> Option<Connection> {
    let name = listener["name"].as_str()?;
    let pods = api.of_kind("pods").map(|(_, pod)| pod);
    let brokers: Vec<&Value> = pods.filter(|pod| is_broker(pod) && is_ready(pod)).collect();
    if brokers.is_empty() {
        return Some(Connection::NoBroker);
    }

    let to_broker = |pod: &Value| {
        let mut ports = pod["spec"]["containers"][0]["ports"].as_array()?.iter();
        ports.find(|port| port["name"] == name)?;
        if listener["tls"] == "Disabled" {
            return Some(Connection::Works);
        }

        let file = served_file(pod, name);
        let left = secrets::end_of(kafka.read.get(&node_id(pod))?.get(&file)?).duration_since(clock::now());
        Some(if !left.is_positive() {
            Connection::Expired
        } else if left < NOTICE && file != "server.pem" {
            Connection::EndsSoon
        } else {
            Connection::Works
        })
    };

    let all: Vec<Connection> = brokers.into_iter().map(to_broker).collect::<Option<_>>()?;
    let is_uniform = all.iter().all(|connection| *connection == all[0]);
    Some(if is_uniform { all[0] } else { Connection::Partial })
}

/// Whether all nodes run and accept each other, and every partition takes writes with `acks=all`.
fn can_write(api: &State, kafka: &KafkaState) -> bool {
    let ready: Vec<i32> = api
        .of_kind("pods")
        .filter(|(_, pod)| is_ready(pod))
        .map(|(_, pod)| node_id(pod))
        .collect();
    let is_accepted = |id: &i32| {
        kafka
            .between_nodes
            .get(id)
            .is_none_or(|credentials| !credentials.are_over())
    };
    let mut partitions = kafka.replication.partitions.values();

    ready.len() == api.of_kind("statefulsets").count()
        && ready.iter().all(is_accepted)
        && kafka.lagging.is_empty()
        && partitions.all(|partition| partition.leader.is_some() && partition.isr.len() >= 2)
}

fn has_ending_ca(api: &State) -> bool {
    secrets::end_of_cluster_ca(api).is_some_and(|end| end.duration_since(clock::now()) < NOTICE)
}
