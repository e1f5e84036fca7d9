//! Plays rounds of the probe on three brokers, and reads what the status says.

use super::results::{Failure, ProbeResults, Write};
use super::{judgement, leaders, notices, partitions};
use crate::planner::cluster::cause::Cause;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::kafka::KafkaSnapshot;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::rolling_update::LeaderVerdict;
use crate::test_support::objects::identity_of;
use crate::test_support::partitions::offline;
use crate::test_support::resource::{valid_cluster, valid_resource};
use crate::test_support::snapshot::input_of;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::ProbeFault::{Certificate, Connection, Dns, NoAnswer, NotReplicated};
use productionkafka_api::{ExposureType, ProbeFault, ProbeStatus, ProductionKafkaStatus, ReplicationStatus};
use productionkafka_kafka_client::views::{BrokerState, ClusterView, PartitionState};
use std::sync::Arc;

const BROKERS: [i32; 3] = [100, 101, 102];
const ROUND: i64 = 3;

/// What the checks of a broker return.
#[derive(Clone, Copy)]
struct Behaviour {
    listener: fn(i32, &str) -> Option<ProbeFault>,
    write: fn(i32) -> Write,
    /// What each listener sends in a round, also to the probe.
    answers: u64,
}

const HEALTHY: Behaviour = Behaviour {
    listener: |_, _| None,
    write: |_| Write::default(),
    answers: 1,
};

const fn listeners(listener: fn(i32, &str) -> Option<ProbeFault>) -> Behaviour {
    Behaviour { listener, ..HEALTHY }
}

const fn writes(write: fn(i32) -> Write) -> Behaviour {
    Behaviour { write, ..HEALTHY }
}

const DEAD_LISTENER: Behaviour = listeners(|id, name| (id == 102 && name == "scram").then_some(NoAnswer));

const HANGING_DISK: Behaviour = Behaviour {
    listener: |id, _| (id == 102).then_some(NoAnswer),
    write: |id| match id {
        102 => failed(NoAnswer, &[]),
        _ => failed(NotReplicated, &[102]),
    },
    ..HEALTHY
};

fn failure(fault: ProbeFault, followers: &[i32]) -> Failure {
    Failure {
        fault,
        detail: "why".into(),
        followers: followers.iter().copied().collect(),
    }
}

fn waits_for(followers: &[i32]) -> Write {
    Write {
        late_followers: followers.iter().copied().collect(),
        ..Write::default()
    }
}

fn late_leader() -> Write {
    Write {
        is_leader_late: true,
        ..Write::default()
    }
}

fn failed(fault: ProbeFault, followers: &[i32]) -> Write {
    Write {
        failure: Some(failure(fault, followers)),
        is_leader_late: fault == NoAnswer,
        ..waits_for(followers)
    }
}

struct Scene {
    input: ClusterInput,
    results: ProbeResults,
}

impl Scene {
    /// The probe hasn't checked anything yet.
    fn new() -> Self {
        let cluster = valid_cluster();
        let state = identity_of(&cluster);
        let now = Timestamp::UNIX_EPOCH;
        let mut input = input_of(valid_resource(), Arc::new(cluster), state, now);

        let pod = |id| KafkaPod {
            node_id: Some(id),
            running: true,
            ready: true,
            process: Some("first".into()),
            ..KafkaPod::default()
        };
        input.snapshot.pods = BROKERS.map(pod).into();
        input.resource.status = Some(ProductionKafkaStatus::default());

        let results = ProbeResults::new(now);
        let mut scene = Self { input, results };
        scene.fence(&[]);
        scene
    }

    fn healthy() -> Self {
        let mut scene = Self::new();
        assert_eq!(scene.play(HEALTHY, 63), [""]);
        scene
    }

    fn fence(&mut self, fenced: &[i32]) {
        let broker = |id| BrokerState {
            id,
            host: String::new(),
            port: 9091,
            rack: None,
            fenced: fenced.contains(&id),
        };
        self.input.snapshot.kafka = Some(Arc::new(KafkaSnapshot {
            brokers: Some(ClusterView {
                cluster_id: String::new(),
                controller_id: None,
                brokers: BROKERS.map(broker).into(),
            }),
            ..KafkaSnapshot::default()
        }));
    }

    fn restart_last_broker(&mut self) {
        self.input.snapshot.pods[2].process = Some("second".into());
    }

    fn restart_operator(&mut self) {
        self.results = ProbeResults::new(self.input.now);
    }

    fn status(&mut self) -> &mut ProductionKafkaStatus {
        self.input.resource.status.as_mut().unwrap()
    }

    fn probe(&mut self) -> ProbeStatus {
        self.status().probe.clone().unwrap()
    }

    /// The sentences of the status, without repetitions from one round to the next.
    fn play(&mut self, behaviour: Behaviour, seconds: i64) -> Vec<String> {
        let mut said = Vec::new();
        for _ in 0..seconds / ROUND {
            self.measure(behaviour);
            said.push(self.judge());
        }
        said.dedup();
        said
    }

    fn measure(&mut self, behaviour: Behaviour) {
        let began = self.input.now;
        let now = began + SignedDuration::from_secs(ROUND);

        for (id, pod) in BROKERS.into_iter().zip(&self.input.snapshot.pods) {
            self.results.set_process(id, pod.process.as_ref().unwrap(), began);
            for name in ["scram", "mtls"] {
                let failure = (behaviour.listener)(id, name).map(|fault| failure(fault, &[]));
                let check = self.results.listener(id, name, "host:9094");
                let has_failed = failure.is_some();
                check.record(failure, began, now);
                if has_failed {
                    check.record_answers((now.as_second() / ROUND).unsigned_abs() * behaviour.answers, now);
                }
            }
        }
        for id in BROKERS {
            self.results.record_write(id, (behaviour.write)(id), began, now);
        }

        self.results.at = Some(now);
        self.input.now = now;
    }

    fn judge(&mut self) -> String {
        self.input.snapshot.probe = Some(Arc::new(self.results.clone()));
        let probe = judgement::status(&self.input);
        self.status().probe = probe;

        let all = notices::notices(self.status(), |id| format!("stop {id}"));
        let lines = all
            .iter()
            .map(|notice| format!("{:?}: {}", notice.cause, notice.message));
        lines.collect::<Vec<_>>().join("\n")
    }
}

#[test]
fn each_grey_failure_is_named_once_within_half_a_minute_and_ends() {
    let cases: [(Behaviour, Cause, &str); 9] = [
        (
            DEAD_LISTENER,
            Cause::ListenerFailing,
            "listener scram of broker 102 accepts connections, but doesn't answer",
        ),
        (
            listeners(|_, name| (name == "mtls").then_some(Certificate)),
            Cause::ListenerFailing,
            "listener mtls of brokers 100, 101, 102 fails the TLS handshake",
        ),
        (listeners(|_, _| Some(Dns)), Cause::DnsFailing, "DNS doesn't resolve"),
        (listeners(|_, _| Some(Connection)), Cause::ProbeCutOff, "own way"),
        (HANGING_DISK, Cause::BrokerHangs, "writes to broker 102 get no answer"),
        (
            writes(|id| match id {
                102 => failed(NotReplicated, &[100, 101]),
                _ => Write::default(),
            }),
            Cause::LeaderIsolated,
            "to broker 102 fail, because its followers can't reach it",
        ),
        // Too little CPU.
        (
            writes(|id| if id == 102 { late_leader() } else { waits_for(&[102]) }),
            Cause::BrokerSlow,
            "broker 102 is slow",
        ),
        // Lost packets: the broker itself answers at once, and as a leader it waits for a healthy follower.
        (
            writes(|id| waits_for(&[if id == 102 { 100 } else { 102 }])),
            Cause::BrokerSlow,
            "broker 102 is slow",
        ),
        // A follower that fetches from nobody.
        (
            writes(|id| match id {
                102 => Write::default(),
                _ => failed(NotReplicated, &[102]),
            }),
            Cause::BrokerSlow,
            "broker 102 is slow",
        ),
    ];

    for (behaviour, cause, words) in cases {
        let mut scene = Scene::healthy();
        let healthy = scene.probe();

        let said = scene.play(behaviour, 30);
        assert_eq!(said.len(), 2, "{said:?}");
        assert!(said[1].starts_with(&format!("{cause:?}: ")), "{said:?}");
        assert!(said[1].contains(words) && !said[1].contains('\n'), "{said:?}");

        let failing = scene.probe();
        assert_eq!(scene.play(behaviour, 120), said[1..]);
        assert_eq!(scene.probe(), failing);

        scene.restart_operator();
        assert_eq!(scene.judge(), said[1]);
        assert_eq!(scene.play(behaviour, 120), said[1..], "after a restart of the operator");

        assert_eq!(scene.play(HEALTHY, 18), [said[1].as_str(), ""]);
        assert_eq!(scene.probe(), healthy, "{cause:?}");

        let has_delayed_writes = matches!(cause, Cause::BrokerHangs | Cause::LeaderIsolated | Cause::BrokerSlow);
        assert_eq!(scene.results.last_incident.is_some(), has_delayed_writes, "{cause:?}");
    }
}

#[test]
fn a_stop_is_only_advised_while_the_other_brokers_are_healthy() {
    let advice = |behaviour| Scene::healthy().play(behaviour, 30).pop().unwrap();
    assert!(advice(DEAD_LISTENER).starts_with("ListenerFailing: run stop 102: "));

    let with_slow_broker = advice(Behaviour {
        write: |id| if id == 100 { late_leader() } else { waits_for(&[100]) },
        ..DEAD_LISTENER
    });
    assert!(with_slow_broker.contains("broker 100 is slow"), "{with_slow_broker}");
    assert!(!with_slow_broker.contains("stop"), "{with_slow_broker}");
}

#[test]
fn no_stop_is_advised_that_would_be_refused() {
    let mut scene = Scene::healthy();
    scene.status().replication = Some(ReplicationStatus {
        brokers_without_spare: vec![102],
        ..ReplicationStatus::default()
    });

    let said = scene.play(DEAD_LISTENER, 30).pop().unwrap();
    assert!(said.contains("broker 102") && !said.contains("stop"), "{said}");
}

#[test]
fn a_listener_that_answers_clients_is_only_out_of_the_probes_reach() {
    let closed = listeners(|id, name| (id == 102 && name == "scram").then_some(Connection));
    for (behaviour, answers, cause) in [
        (
            closed,
            5,
            "ProbeCutOff: only the operator can't reach listener scram of broker 102",
        ),
        (closed, 1, "ListenerFailing"),
        (DEAD_LISTENER, 5, "ListenerFailing"),
    ] {
        let said = Scene::healthy().play(Behaviour { answers, ..behaviour }, 120);
        assert!(said.len() == 2 && said[1].starts_with(cause), "{said:?}");
        assert!(!said[1].contains('\n'), "{said:?}");
    }
}

#[test]
fn a_broker_that_copies_records_and_takes_no_connection_is_only_out_of_the_probes_reach() {
    let blocked = Behaviour {
        listener: |id, _| (id == 102).then_some(Connection),
        write: |id| match id {
            102 => failed(NoAnswer, &[]),
            _ => Write {
                followers: [102].into(),
                ..Write::default()
            },
        },
        ..HEALTHY
    };
    let said = Scene::healthy().play(blocked, 120);
    assert!(said.len() == 2 && said[1].starts_with("ProbeCutOff"), "{said:?}");
    assert!(!said[1].contains("stop"), "{said:?}");

    let without_handlers = Behaviour {
        listener: HANGING_DISK.listener,
        ..blocked
    };
    let without_network = Behaviour {
        write: HANGING_DISK.write,
        ..blocked
    };
    for behaviour in [without_handlers, without_network] {
        let said = Scene::healthy().play(behaviour, 30);
        assert!(said[1].starts_with("BrokerHangs: run stop 102"), "{said:?}");
    }
}

#[test]
fn a_broker_that_keeps_pausing_is_named_between_its_pauses_until_it_restarts() {
    let mut scene = Scene::healthy();
    for _ in 0..3 {
        for _ in 0..12 / ROUND {
            scene.measure(HANGING_DISK);
            for age in 0..ROUND {
                let second = scene.input.now - SignedDuration::from_secs(age);
                scene.results.interruptions.record_bad_second(second);
            }
        }
        scene.play(HEALTHY, 27);
    }

    let said = scene.judge();
    assert!(
        said.starts_with("ClientsInterrupted: run stop 102: broker 102 keeps pausing"),
        "{said}"
    );
    assert!(matches!(leaders::verdict(&scene.input, 102), LeaderVerdict::Fails(_)));

    scene.restart_last_broker();
    assert_eq!(scene.play(HEALTHY, 3), [""]);
}

#[test]
fn a_new_process_for_which_writes_wait_is_doubted_for_a_limited_time() {
    let mut scene = Scene::healthy();
    scene.restart_last_broker();
    let all_slow = writes(|_| late_leader());

    for (behaviour, seconds, is_doubted) in [
        (all_slow, 6, true),
        (HEALTHY, 18, false),
        (all_slow, 30, true),
        (all_slow, 60, false),
    ] {
        scene.play(behaviour, seconds);
        assert_eq!(
            leaders::may_turn_out_slow(&scene.input, 102),
            is_doubted,
            "{}",
            scene.input.now
        );
    }
}

#[test]
fn brokers_that_are_slow_in_turn_are_not_blamed() {
    let first = writes(|id| if id == 102 { late_leader() } else { waits_for(&[102]) });
    let second = writes(|id| if id == 100 { late_leader() } else { waits_for(&[100]) });
    let mut scene = Scene::healthy();
    scene.play(first, 30);

    let said = scene.play(second, 90);
    assert!(said.iter().all(|text| !text.contains("broker 100")), "{said:?}");
    assert!(scene.probe().unknown.unwrap().contains("several brokers"));

    let said = scene.play(second, 150);
    assert!(said.last().unwrap().contains("broker 100 is slow"), "{said:?}");
}

#[test]
fn pauses_and_a_busy_machine_raise_nothing() {
    let pause = Behaviour {
        listener: |_, _| Some(NoAnswer),
        write: |_| failed(NoAnswer, &[]),
        ..HEALTHY
    };
    let mut scene = Scene::healthy();
    let healthy = scene.probe();

    for _ in 0..5 {
        assert_eq!(scene.play(pause, 9), [""]);
        assert_eq!(scene.play(HEALTHY, 3), [""]);
    }
    assert_eq!(scene.play(writes(|_| late_leader()), 120), [""]);
    assert_eq!(scene.probe(), healthy);
}

#[test]
fn a_broker_that_is_down_or_new_is_not_judged() {
    let mut scene = Scene::healthy();
    let healthy = scene.probe();

    assert_eq!(scene.play(HANGING_DISK, 9), [""]);
    scene.fence(&[102]);
    assert_eq!(scene.play(HANGING_DISK, 60), [""]);

    // DNS caches have its former address, and its JVM is cold.
    scene.restart_last_broker();
    scene.fence(&[]);
    assert_eq!(scene.judge(), "");
    let starting = Behaviour {
        listener: |id, _| (id == 102).then_some(Connection),
        write: |id| if id == 102 { late_leader() } else { waits_for(&[102]) },
        ..HEALTHY
    };
    assert_eq!(scene.play(starting, 36), [""]);
    assert_eq!(scene.play(HEALTHY, 30), [""]);
    assert_eq!(scene.probe(), healthy);
}

#[test]
fn writes_that_fail_for_fenced_followers_blame_nobody_and_do_not_pass() {
    let mut scene = Scene::healthy();
    let healthy = scene.probe();

    scene.fence(&[101, 102]);
    assert_eq!(scene.play(writes(|_| failed(NotReplicated, &[])), 30), [""]);
    assert!(scene.probe().unknown.unwrap().contains("too few replicas"));

    scene.fence(&[]);
    assert_eq!(scene.play(HEALTHY, 3), [""]);
    assert_eq!(scene.probe(), healthy);
}

#[test]
fn of_a_demoted_broker_only_the_listeners_count() {
    let mut scene = Scene::healthy();
    scene.input.report.idle_brokers.insert(102);

    let isolated = writes(|id| match id {
        102 => failed(NoAnswer, &[]),
        _ => Write::default(),
    });
    scene.play(isolated, 18);
    assert_eq!(scene.probe().failures, []);

    let said = scene.play(DEAD_LISTENER, 30);
    assert!(said.last().unwrap().starts_with("ListenerFailing"), "{said:?}");
}

#[test]
fn no_broker_hangs_while_no_controller_could_fence_it() {
    let mut scene = Scene::healthy();
    Arc::make_mut(scene.input.snapshot.kafka.as_mut().unwrap()).leaderless = true;
    assert_eq!(scene.play(HANGING_DISK, 60), [""]);
}

#[test]
fn an_address_that_has_never_answered_is_only_a_failure_in_the_pod_network() {
    let mut scene = Scene::new();
    let said = scene.play(DEAD_LISTENER, 90);
    assert!(said[1].starts_with("ListenerFailing"), "{said:?}");

    let mut scene = Scene::new();
    Arc::make_mut(&mut scene.input.cluster).listeners[0].exposure.kind = ExposureType::LoadBalancer;
    assert_eq!(scene.play(DEAD_LISTENER, 90), [""]);
    assert_eq!(scene.probe().unchecked_listeners, ["scram"]);
    assert_eq!(scene.probe().checked_listeners, ["mtls"]);
}

#[test]
fn a_silent_probe_is_unknown() {
    let mut scene = Scene::healthy();
    scene.play(DEAD_LISTENER, 30);

    scene.input.now += SignedDuration::from_secs(60);
    assert_eq!(scene.judge(), "");
    assert!(scene.probe().unknown.is_some() && !scene.probe().checks_writes);
}

#[test]
fn a_new_process_passes_only_once_its_listeners_have_worked() {
    let mut scene = Scene::healthy();
    scene.restart_last_broker();
    scene.play(DEAD_LISTENER, 45);
    assert_eq!(leaders::verdict(&scene.input, 102), LeaderVerdict::Pending);
    assert_eq!(leaders::verdict(&scene.input, 100), LeaderVerdict::Passes);

    scene.play(DEAD_LISTENER, 18);
    let fails = leaders::verdict(&scene.input, 102);
    assert!(matches!(fails, LeaderVerdict::Fails(_)), "{fails:?}");

    scene.restart_operator();
    scene.judge();
    assert_eq!(leaders::verdict(&scene.input, 102), fails);

    scene.play(HEALTHY, 6);
    assert_eq!(leaders::verdict(&scene.input, 102), LeaderVerdict::Passes);
}

#[test]
fn a_broker_does_not_pass_while_its_last_follower_misses_its_writes() {
    let mut scene = Scene::healthy();
    scene.fence(&[100]);
    let isolated = writes(|id| match id {
        102 => failed(NotReplicated, &[101]),
        _ => Write::default(),
    });

    scene.play(isolated, 60);
    assert_eq!(leaders::verdict(&scene.input, 102), LeaderVerdict::Pending);
}

#[test]
fn what_fails_on_all_brokers_speaks_against_none() {
    let mut scene = Scene::healthy();
    scene.play(listeners(|_, name| (name == "scram").then_some(NoAnswer)), 63);
    assert_eq!(leaders::verdict(&scene.input, 102), LeaderVerdict::Passes);
    assert!(!leaders::is_unresolved(&scene.input, 102));

    scene.play(listeners(|_, _| Some(Dns)), 3);
    assert_eq!(leaders::verdict(&scene.input, 102), LeaderVerdict::Passes);
    assert!(leaders::is_unresolved(&scene.input, 102));
}

#[test]
fn the_only_in_sync_replica_is_isolated_if_its_followers_run_and_follow_others() {
    let partition = |isr: &[i32]| PartitionState {
        leader: isr.first().copied(),
        replicas: BROKERS.into(),
        isr: isr.into(),
        ..offline()
    };
    let isolated = [partition(&[102]), partition(&BROKERS)];
    let mut scene = Scene::new();
    assert_eq!(partitions::isolated_leader(&scene.input, &isolated), Some(102));

    for others in [partition(&[102]), partition(&[100]), partition(&[100, 102])] {
        let all = [partition(&[102]), others];
        assert_eq!(partitions::isolated_leader(&scene.input, &all), None);
    }

    scene.fence(&[100]);
    assert_eq!(partitions::isolated_leader(&scene.input, &isolated), None);

    // The probe's records are replicated, so these replicas are only catching up.
    assert_eq!(partitions::isolated_leader(&Scene::healthy().input, &isolated), None);
}
