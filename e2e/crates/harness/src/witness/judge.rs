//! Compares the witness's experience with what people were shown, second by second. Pure.
//!
//! | for a minute, the witness has | then the status is | if |
//! |---|---|---|
//! | failed through a listener | too good | the health is `Healthy`, or no alert is pending or firing |
//! | failed through all listeners | too good | the health isn't `Critical` |
//! | worked through all, and lost no record | too bad | it is `Critical` or an alert pages, and names no near danger |
//! | worked through all, and lost no record | too bad | the operator's probe reports a failure |
//! | worked through all without waiting | too bad | the operator's probe reports a slow broker |

use super::alarms::{self, Expected};
use super::timeline::{Health, Outcome, Probe, Second, Timeline, View};
use super::verdict::{Direction, Disagreement, Verdict};
use std::collections::BTreeMap;

/// Seconds that the product has to notice a change.
const TIME_TO_NOTICE: i64 = 60;

/// A disagreement of at most this many seconds doesn't count. An alert passes through a scrape, an evaluation and a
/// query, each five seconds apart, and a client needs as long to notice that an outage has ended.
const MEASURING_DELAY: i64 = 15;

/// Seconds after which a probe or a view says nothing about the present. A probe can run into three timeouts of 10 s.
const MAX_AGE: i64 = 40;

/// Probes begin once a second. If two are this many seconds apart, the first has waited for Kafka.
const WAIT: i64 = 2;

/// The time in which a test expects a disagreement.
#[derive(Debug)]
pub struct Excuse {
    pub expected: Expected,
    pub why: &'static str,
    pub from: Second,
    pub until: Second,
}

pub fn judge(timelines: &[Timeline], excuses: &[Excuse]) -> Verdict {
    let mut verdict = Verdict::default();
    for timeline in timelines {
        add_timeline(&mut verdict, timeline, excuses);
    }

    verdict
        .disagreements
        .retain(|disagreement| disagreement.seconds() > MEASURING_DELAY);
    verdict
}

fn add_timeline(verdict: &mut Verdict, timeline: &Timeline, excuses: &[Excuse]) {
    let mut probes: Vec<&Probe> = timeline.probes.iter().collect();
    probes.sort_by_key(|probe| probe.begun);

    verdict.watched += timeline.ended - timeline.begun;
    verdict.losses += probes.iter().filter(|probe| probe.outcome == Outcome::Lost).count();

    let mut probes = probes.into_iter().peekable();
    let mut experience = Experience::default();
    for now in timeline.begun..timeline.ended {
        while let Some(probe) = probes.next_if(|probe| probe.begun <= now) {
            experience.add(probe);
        }

        if !experience.is_known(now) {
            continue;
        }
        let Some(view) = view_at(&timeline.views, now) else {
            continue;
        };

        verdict.observed += 1;
        verdict.failing += i64::from(experience.is_failing());
        experience.forget_loss_once_calm(now, view);

        let excuses: Vec<&Excuse> = excuses
            .iter()
            .filter(|excuse| (excuse.from..=excuse.until).contains(&now))
            .collect();
        let finding = too_good(&experience, now, view, &excuses).or_else(|| too_bad(&experience, now, view, &excuses));
        if let Some(finding) = finding {
            add_second(&mut verdict.disagreements, &timeline.cluster, now, finding, view);
        }
    }
}

fn view_at(views: &[View], now: Second) -> Option<&View> {
    let newest = views.partition_point(|view| view.time <= now).checked_sub(1)?;
    views.get(newest).filter(|view| now - view.time <= MAX_AGE)
}

/// The latest probes of a listener that have all failed, or all worked.
struct Streak<'a> {
    since: Second,
    latest: &'a Probe,
}

impl Streak<'_> {
    fn error(&self) -> Option<&str> {
        match &self.latest.outcome {
            Outcome::Failed(error) => Some(error),
            Outcome::Worked | Outcome::Lost => None,
        }
    }

    fn is_long(&self, now: Second) -> bool {
        now - self.since >= TIME_TO_NOTICE
    }
}

/// What the witness has experienced up to some second.
#[derive(Default)]
struct Experience<'a> {
    by_listener: BTreeMap<&'a str, Streak<'a>>,
    has_lost_records: bool,
    /// When the last probe that has waited for Kafka ended.
    last_wait: Option<Second>,
}

impl<'a> Experience<'a> {
    fn add(&mut self, probe: &'a Probe) {
        let mut next = Streak {
            since: probe.begun,
            latest: probe,
        };

        let previous = self.by_listener.get(probe.listener.as_str());
        if previous.is_some_and(|streak| probe.begun - streak.latest.begun >= WAIT) {
            self.last_wait = Some(probe.begun);
        }

        if probe.outcome == Outcome::Lost {
            self.has_lost_records = true;
        } else if let Some(streak) = previous
            && streak.error().is_some() == next.error().is_some()
            && probe.begun - streak.latest.begun <= MAX_AGE
        {
            next.since = streak.since;
        }
        self.by_listener.insert(&probe.listener, next);
    }

    fn is_known(&self, now: Second) -> bool {
        let is_recent = |streak: &Streak<'_>| now - streak.latest.begun <= MAX_AGE;
        !self.by_listener.is_empty() && self.by_listener.values().all(is_recent)
    }

    fn is_failing(&self) -> bool {
        self.by_listener.values().any(|streak| streak.error().is_some())
    }

    fn has_worked_for_long(&self, now: Second) -> bool {
        !self.is_failing() && self.by_listener.values().all(|streak| streak.is_long(now))
    }

    fn has_waited_recently(&self, now: Second) -> bool {
        self.last_wait.is_some_and(|ended| now - ended < TIME_TO_NOTICE)
    }

    /// A loss justifies alarms until somebody has acknowledged it. Later alarms need a reason of their own.
    fn forget_loss_once_calm(&mut self, now: Second, view: &View) {
        if self.has_worked_for_long(now) && !alarms::has_alarm(view) {
            self.has_lost_records = false;
        }
    }
}

/// What is wrong in one second.
struct Finding {
    direction: Direction,
    complaint: String,
    expected: Option<&'static str>,
}

fn too_good(experience: &Experience<'_>, now: Second, view: &View, excuses: &[&Excuse]) -> Option<Finding> {
    let streaks = experience.by_listener.values();
    let outages: Vec<&Streak<'_>> = streaks
        .filter(|streak| streak.error().is_some() && streak.is_long(now))
        .collect();
    let outage = outages.first()?;

    let health = view.headline.health;
    let wrong = if health == Health::Healthy {
        "the cluster is Healthy"
    } else if outages.len() == experience.by_listener.len() && health != Health::Critical {
        "no listener works, but the cluster isn't Critical"
    } else if view.alerts.is_empty() {
        "there is no alert"
    } else {
        return None;
    };

    let excuse = excuses.iter().find(|excuse| excuse.expected.allows_during_outage(view));
    Some(Finding {
        direction: Direction::TooGood,
        complaint: format!(
            "{wrong}; listener {} has failed for {} s with {:.160}",
            outage.latest.listener,
            now - outage.since,
            outage.error()?
        ),
        expected: excuse.map(|excuse| excuse.why),
    })
}

fn too_bad(experience: &Experience<'_>, now: Second, view: &View, excuses: &[&Excuse]) -> Option<Finding> {
    let mut alarms = alarms::without_danger(view);
    if experience.has_waited_recently(now) {
        alarms.retain(|alarm| !alarms::is_about_delay(alarm));
    }

    if alarms.is_empty() || experience.has_lost_records || !experience.has_worked_for_long(now) {
        return None;
    }

    // Each alarm needs an excuse.
    let excuse_of = |alarm: &&str| excuses.iter().find(|excuse| excuse.expected.allows_alarm(alarm));
    let found: Option<Vec<_>> = alarms.iter().map(excuse_of).collect();

    Some(Finding {
        direction: Direction::TooBad,
        complaint: format!("{} although the witness works", alarms.join(" and ")),
        expected: found.and_then(|found| found.first().map(|excuse| excuse.why)),
    })
}

/// Extends the last disagreement by one second, or begins a new one.
fn add_second(all: &mut Vec<Disagreement>, cluster: &str, now: Second, finding: Finding, view: &View) {
    if let Some(open) = all.last_mut()
        && open.cluster == cluster
        && open.last == now - 1
        && open.direction == finding.direction
        && open.expected == finding.expected
    {
        open.last = now;
        if !open
            .views
            .iter()
            .any(|seen| seen.headline.reason == view.headline.reason)
        {
            open.views.push(view.clone());
        }
        return;
    }

    all.push(Disagreement {
        cluster: cluster.to_owned(),
        direction: finding.direction,
        first: now,
        last: now,
        expected: finding.expected,
        complaint: finding.complaint,
        views: vec![view.clone()],
    });
}

#[cfg(test)]
mod tests;
