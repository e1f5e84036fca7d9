//! One test for each failure, and one for a rolling restart, which is none. A test ends its fault and waits for the
//! recovery before it complains, so that the next one finds a healthy cluster.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::objects::Pod;
use e2e_harness::say;
use e2e_harness::setups::sick_broker::cure;
use e2e_harness::setups::sick_broker::faults::{self, Cause, Fault};
use e2e_harness::setups::sick_broker::fixture::{Fixture, TIMEOUT};
use e2e_harness::setups::sick_broker::observation::{self, NAMING_SECONDS, Observation, Subject};
use e2e_harness::setups::three_nodes::{self, BROKERS, CLUSTER};
use e2e_harness::test_cluster::ROLLED;
use e2e_harness::witness::{self, Expected, Health, View};
use jiff::Timestamp;
use std::thread::sleep;
use std::time::Duration;

/// Time in which the operator would give a restarted broker its partitions back.
const LEADERS_RETURN_SECONDS: i64 = 45;
/// The operator waits for each of its requests to the controllers.
const QUORUM_NAMED: Duration = Duration::from_secs(75);
const RARE_FAILURES_NOTICED: Duration = Duration::from_mins(3);
const REQUEST_SEEN: Duration = Duration::from_secs(45);

/// What happens if the broker is brought back while the fault lasts.
#[derive(Clone, Copy, PartialEq, Eq)]
enum EarlyReturn {
    IsBlocked,
    /// Kafka names every running broker to its clients, so the witness's new connections may wait for this one.
    IsBlockedButRuns,
    /// Most writes work, so the broker may pass the probe. Then the status must find it again.
    IsNoticedAgain,
    /// The broker doesn't get far enough to be judged.
    Stalls,
    /// The same, once the new process has got the fault, too.
    StallsWithRepeatedFault,
}

pub fn dead_listener(fixture: &Fixture<'_>) -> Result<()> {
    is_noticed(
        fixture,
        faults::silence_listener,
        Subject::ListenerOf,
        EarlyReturn::IsBlockedButRuns,
    )
}

pub fn isolated_leader(fixture: &Fixture<'_>) -> Result<()> {
    is_noticed(
        fixture,
        faults::isolate_from_followers,
        Subject::FailingLeader,
        EarlyReturn::IsBlocked,
    )
}

pub fn packet_loss(fixture: &Fixture<'_>) -> Result<()> {
    is_noticed(
        fixture,
        faults::lose_packets,
        Subject::Broker,
        EarlyReturn::IsNoticedAgain,
    )
}

pub fn starved_broker(fixture: &Fixture<'_>) -> Result<()> {
    is_noticed(
        fixture,
        faults::starve,
        Subject::Broker,
        EarlyReturn::StallsWithRepeatedFault,
    )
}

pub fn hanging_disk(fixture: &Fixture<'_>) -> Result<()> {
    is_noticed(
        fixture,
        faults::freeze_volume,
        Subject::FailingLeader,
        EarlyReturn::Stalls,
    )
}

fn is_noticed(fixture: &Fixture<'_>, cause: Cause, subject: fn(i32) -> Subject, early: EarlyReturn) -> Result<()> {
    let broker = fixture.prepare()?;

    let fault = cause(fixture, broker)?;
    let begun = Timestamp::now();
    let observation = fixture.observe(subject(broker), begun, Observation::is_named_and_alerted)?;

    let cured = cure::follow_advice(fixture).and_then(|()| return_too_early(fixture, cause, broker, early));
    drop(fault);
    let returned = cure::bring_back(fixture, broker);

    let mut complaints = observation.complaints();
    complaints.extend(
        [cured, returned]
            .into_iter()
            .filter_map(|result| Some(format!("{:#}", result.err()?))),
    );
    conclude(fixture, begun, complaints)
}

fn return_too_early(fixture: &Fixture<'_>, cause: Cause, broker: i32, early: EarlyReturn) -> Result<()> {
    let requested = cure::request_return(fixture, broker)?;

    let mut repeated = None;
    if early == EarlyReturn::StallsWithRepeatedFault {
        let repeat = || cause(fixture, broker).map(Some);
        repeated = Some(
            fixture
                .context
                .wait_until("the new process has the fault", TIMEOUT, repeat)?,
        );
    }
    match early {
        EarlyReturn::IsBlocked | EarlyReturn::IsBlockedButRuns => cure::wait_until_return_is_blocked(fixture)?,
        EarlyReturn::Stalls | EarlyReturn::StallsWithRepeatedFault => sleep(cure::OBSERVATION),
        EarlyReturn::IsNoticedAgain => return is_noticed_again(fixture, broker, requested),
    }

    let bad_seconds = cure::cost_of_return(fixture, broker, requested)?;
    drop(repeated);
    ensure!(
        bad_seconds == 0 || early == EarlyReturn::IsBlockedButRuns,
        "the outage came back"
    );
    Ok(())
}

fn is_noticed_again(fixture: &Fixture<'_>, broker: i32, requested: Timestamp) -> Result<()> {
    let names_broker =
        |view: &View| view.headline.health == Health::Warning && observation::blamed_brokers(view) == [broker];
    let find = || Ok(fixture.views_since(requested)?.into_iter().find(names_broker));
    let view = fixture
        .context
        .wait_until("the broker is named again", RARE_FAILURES_NOTICED, find)?;

    let bad_seconds = fixture.client()?.bad_seconds_since(requested)?;
    let seconds = view.time - requested.as_second();
    say(&format!(
        "named again after {seconds} s and {bad_seconds} bad seconds: {}",
        view.headline
    ));

    // Otherwise the next try would come only after five minutes.
    let stop = format!("stop {CLUSTER} --node {broker} --wait");
    fixture.plugin.expect(&stop, 0, &["done"]).map(drop)
}

pub fn pausing_broker(fixture: &Fixture<'_>) -> Result<()> {
    let broker = fixture.prepare()?;

    let before = fixture.views_since(Timestamp::now() - Duration::from_secs(10))?;
    ensure!(!before.iter().any(has_interruption_alert), "the alert fires already");

    let fault = faults::pause_repeatedly(fixture, broker)?;
    let begun = Timestamp::now();
    let name = format!("broker {broker} keeps pausing");
    let noticed = fixture
        .context
        .wait_until("the pauses are noticed", RARE_FAILURES_NOTICED, || {
            let views = fixture.views_since(begun)?;
            let alerted = views.iter().find(|view| has_interruption_alert(view));
            let alerted = alerted.context("no alert has fired")?;
            let named = views.iter().find(|view| view.headline.message.contains(&name));
            let named = named.context("the first line hasn't named the broker")?;

            let [alerted_after, named_after] = [alerted, named].map(|view| view.time - begun.as_second());
            say(&format!(
                "an alert fires after {alerted_after} s; named after {named_after} s: {}",
                named.headline
            ));
            Ok(Some(()))
        });
    drop(fault);

    let complaint = noticed.err().map(|error| format!("{error:#}"));
    conclude(fixture, begun, complaint.into_iter().collect())
}

fn has_interruption_alert(view: &View) -> bool {
    let mut alerts = view.alerts.iter();
    alerts.any(|alert| alert.name == "KafkaClientsInterrupted" && alert.is_firing)
}

pub fn read_only_disk(fixture: &Fixture<'_>) -> Result<()> {
    let broker = fixture.prepare()?;

    let begun = Timestamp::now();
    let fault = faults::make_volume_read_only(fixture, broker)?;
    let observation = fixture.observe(Subject::Broker(broker), begun, Observation::is_named_and_alerted)?;
    drop(fault);

    // By now the kubelet waits for over a minute between two starts of the container.
    fixture.kubectl(&["delete", "pod", &three_nodes::pod(broker), "--grace-period=1"])?;
    conclude(fixture, begun, observation.complaints())
}

pub fn dns_down(fixture: &Fixture<'_>) -> Result<()> {
    let broker = fixture.prepare()?;
    let _expected = fixture.witness.expect(Expected::DnsDown, "only the witness has DNS");
    let ready_since = || -> Result<Vec<_>> { Ok(fixture.pods()?.iter().map(Pod::ready_since).collect()) };
    let before = ready_since()?;

    let faults = faults::cut_dns(fixture)?;
    let begun = Timestamp::now();
    let observation = fixture.observe(Subject::Dns, begun, Observation::is_named_and_alerted)?;
    let refused = restart_waits_for_dns(fixture, broker);
    drop(faults);

    let mut complaints = observation.complaints();
    complaints.extend(refused.err().map(|error| format!("{error:#}")));
    let mut views = observation.views.iter();
    if let Some(view) = views.find(|view| !observation::blamed_brokers(view).is_empty()) {
        complaints.push(format!("a broker was blamed: {}", view.headline));
    }
    if ready_since()? != before {
        complaints.push("a broker has turned unready".to_owned());
    }
    conclude(fixture, begun, complaints)
}

/// Requests a restart, and takes the request back.
fn restart_waits_for_dns(fixture: &Fixture<'_>, broker: i32) -> Result<()> {
    let annotate = |text: &str| fixture.kubectl(&["annotate", "pod", &three_nodes::pod(broker), text]);

    annotate("productionkafka.dev/restart=true")?;
    let blocked = fixture
        .context
        .wait_until("the restart waits for DNS", REQUEST_SEEN, || {
            let reasons = fixture.status("rollout.blockedBy")?;
            ensure!(reasons.contains("DNS doesn't resolve"), "{reasons}");
            Ok(Some(()))
        });
    annotate("productionkafka.dev/restart-")?;
    blocked
}

/// The active controller is one of the two nodes that hang, so nobody fences them.
pub fn hanging_majority(fixture: &Fixture<'_>) -> Result<()> {
    let survivor = fixture.prepare()?;
    let others = BROKERS.into_iter().filter(|node| *node != survivor);

    let faults: Result<Vec<Fault>> = others.map(|node| faults::stop_process(fixture, node)).collect();
    let faults = faults?;
    let begun = Timestamp::now();
    let named = fixture
        .context
        .wait_until("the status names the lost quorum", QUORUM_NAMED, || {
            let next_action = fixture.status("nextAction")?;
            ensure!(next_action.contains("there is no active controller"), "{next_action}");
            let view = fixture.views_since(begun)?.pop();
            Ok(view.filter(|view| view.headline.health == Health::Critical))
        });
    drop(faults);

    if let Ok(view) = &named {
        say(&format!(
            "named after {} s: {}",
            view.time - begun.as_second(),
            view.headline
        ));
    }
    let complaint = named.err().map(|error| format!("{error:#}"));
    conclude(fixture, begun, complaint.into_iter().collect())
}

/// The restart moves the leaders away. The new process can still fetch, so it catches up, but must not get them back.
pub fn forced_restart(fixture: &Fixture<'_>) -> Result<()> {
    let broker = fixture.prepare()?;
    let subject = Subject::FailingLeader(broker);

    let fault = faults::isolate_from_followers(fixture, broker)?;
    let begun = Timestamp::now();
    fixture.observe(subject, begun, |seen| {
        seen.is_named() || seen.seconds() > NAMING_SECONDS
    })?;

    let why = "the outage returns with Kafka's next election";
    let _expected = fixture.witness.expect(Expected::IsolatedPreferredLeader, why);
    let returned = restart_by_force(fixture, broker).and_then(|()| leaders_stay(fixture, subject));
    drop(fault);

    let complaint = returned.err().map(|error| format!("{error:#}"));
    conclude(fixture, begun, complaint.into_iter().collect())
}

fn restart_by_force(fixture: &Fixture<'_>, broker: i32) -> Result<()> {
    let uid = fixture.pod(broker)?.metadata.uid;

    // With the exit code 3 it is requested, too.
    let restart = format!(
        "kubectl productionkafka -n {} restart {CLUSTER} --node {broker} --force",
        fixture.namespace
    );
    fixture.plugin.sh(&format!("{restart} || [ $? -eq 3 ]"))?;

    fixture.context.wait_until("the broker has restarted", TIMEOUT, || {
        let pod = fixture.pod(broker)?;
        ensure!(
            pod.metadata.uid != uid && pod.is_ready(),
            "{}",
            fixture.status("nextAction")?
        );
        Ok(Some(()))
    })
}

/// Kafka's own election of preferred leaders may bring the outage back, so only the operator's are counted.
fn leaders_stay(fixture: &Fixture<'_>, subject: Subject) -> Result<()> {
    let restarted = Timestamp::now();
    let elections = || {
        fixture.kubectl(&[
            "get",
            "events",
            "--field-selector=reason=RestoringLeaders",
            "-o",
            "name",
        ])
    };
    let before = elections()?;

    let observation = fixture.observe(subject, restarted, |seen| seen.seconds() > LEADERS_RETURN_SECONDS)?;
    ensure!(
        elections()? == before,
        "the operator has given the broker its partitions back"
    );
    ensure!(observation.is_named(), "the first line hasn't named the leader again");
    Ok(())
}

pub fn rolling_restart(fixture: &Fixture<'_>) -> Result<()> {
    fixture.prepare()?;
    let mut complaints = Vec::new();
    if fixture.status("probe.checkedListeners")?.is_empty() {
        complaints.push("no probe runs".to_owned());
    }

    let begun = Timestamp::now();
    let pods = fixture.pod_uids()?;
    let generation = fixture.request_restart()?;
    fixture.context.wait_until("all nodes have restarted", ROLLED, || {
        Ok(fixture.has_replaced_all(&pods, generation)?.then_some(()))
    })?;

    let views = fixture.views_since(begun)?;
    ensure!(!views.is_empty(), "the witness has no views");
    let is_alarming = |view: &&View| {
        view.headline.health == Health::Critical
            || !witness::probe_alarms(view).is_empty()
            || has_interruption_alert(view)
    };
    complaints.extend(
        views
            .iter()
            .find(is_alarming)
            .map(|view| format!("a false alarm: {view}")),
    );
    conclude(fixture, begun, complaints)
}

/// Waits for the recovery, and fails with all that was wrong.
pub fn conclude(fixture: &Fixture<'_>, begun: Timestamp, mut complaints: Vec<String>) -> Result<()> {
    complaints.extend(fixture.recover(begun).err().map(|error| format!("{error:#}")));
    ensure!(complaints.is_empty(), "{}", complaints.join("; "));
    Ok(())
}
