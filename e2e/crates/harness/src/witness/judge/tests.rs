use super::*;
use crate::witness::timeline::{Alert, Headline};

/// Each letter of a listener's text, and each word of the views, stands for this many seconds.
const STEP: i64 = 10;

/// In `listeners`, `+` works, `w` works after waiting, `-` fails, `L` begins with a loss, and a space has no probes. The
/// last view lasts until the end.
fn timeline(listeners: &[&str], views: &[&str]) -> Timeline {
    let ended = STEP * i64::try_from(listeners[0].len()).unwrap();
    let step = |second: Second| usize::try_from(second / STEP).unwrap();

    let mut probes = Vec::new();
    for (number, letters) in listeners.iter().enumerate() {
        for begun in 0..ended {
            let outcome = match letters.as_bytes()[step(begun)] {
                b' ' => continue,
                b'w' if begun % 2 == 1 => continue,
                b'-' => Outcome::Failed("TimeoutException".to_owned()),
                b'L' if begun % STEP == 0 => Outcome::Lost,
                _ => Outcome::Worked,
            };
            probes.push(Probe {
                begun,
                listener: format!("l{number}"),
                outcome,
            });
        }
    }

    let shown = |time: Second| view(time, views[step(time).min(views.len() - 1)]);
    Timeline {
        cluster: "kafka/orders".to_owned(),
        begun: 0,
        ended,
        probes,
        views: (0..ended).step_by(5).map(shown).collect(),
    }
}

/// `text` has the health, the reason, and alerts. Those that page end with `!`, and other firing ones with `*`.
fn view(time: Second, text: &str) -> View {
    let mut words = text.split(' ');
    let headline = Headline {
        health: serde_json::from_value(words.next().unwrap().into()).unwrap(),
        reason: words.next().unwrap().to_owned(),
        message: "a message".to_owned(),
        runbook: None,
    };

    let alert = |word: &str| Alert {
        name: word.trim_end_matches(['!', '*']).to_owned(),
        is_firing: word.ends_with(['!', '*']),
        pages: word.ends_with('!'),
    };
    View {
        time,
        headline,
        columns: "orders True".to_owned(),
        alerts: words.map(alert).collect(),
    }
}

fn unexpected(timeline: Timeline, excuses: &[Excuse]) -> Vec<String> {
    let describe = |found: &Disagreement| format!("{:?} {}..={}", found.direction, found.first, found.last);
    judge(&[timeline], excuses).unexpected().map(describe).collect()
}

fn excuse(expected: Expected, until: Second) -> Excuse {
    Excuse {
        expected,
        why: "of a test",
        from: 0,
        until,
    }
}

const WORKS: &str = "++++++++++";
const FAILS: &str = "----------";
const HEALTHY: &str = "Healthy Ready";
const LOST: &str = "Critical DataLost KafkaDataLost!";

const AGREES: &[&str] = &[];
const TOO_GOOD: &[&str] = &["TooGood 60..=99"];
const TOO_BAD: &[&str] = &["TooBad 60..=99"];

#[test]
fn a_lasting_state_is_judged_by_the_table() {
    let table: &[(&[&str], &str, &[&str])] = &[
        (&[FAILS], HEALTHY, TOO_GOOD),
        (&[FAILS], "Warning InvalidSpec KafkaResourceStalled", TOO_GOOD),
        (&[FAILS], "Unknown OperatorDown KafkaOperatorDown", TOO_GOOD),
        (&[FAILS], "Critical NoBroker", TOO_GOOD),
        (&[FAILS], "Critical NoBroker KafkaBrokerDown", AGREES),
        (&[FAILS, FAILS], "Warning NodesFailing KafkaBrokerDown", TOO_GOOD),
        (&[WORKS, FAILS], "Healthy Ready KafkaDiskFilling", TOO_GOOD),
        (&[WORKS, FAILS], "Warning InvalidSpec", TOO_GOOD),
        (&[WORKS, FAILS], "Warning InvalidSpec KafkaResourceStalled", AGREES),
        (&[WORKS, FAILS], LOST, AGREES),
        (&[WORKS], HEALTHY, AGREES),
        (&[WORKS], "Warning UnderReplicated KafkaDataLost", AGREES),
        (&[WORKS], "Critical DataLost", TOO_BAD),
        (&[WORKS, WORKS], "Healthy Ready KafkaDataLost!", TOO_BAD),
        (&[WORKS], "Critical VolumeFull KafkaDiskFull!", AGREES),
        (&[WORKS], "Critical VolumeFull KafkaDataLost!", TOO_BAD),
        (&[FAILS], "Critical ListenerFailing KafkaListenerFailing", AGREES),
        (&[WORKS], "Critical ListenerFailing", TOO_BAD),
        (&[WORKS], "Warning ProbeCutOff", TOO_BAD),
        (&[WORKS], "Healthy Ready KafkaDnsFailing*", TOO_BAD),
        (&[WORKS], "Healthy Ready KafkaDnsFailing KafkaDiskFilling*", AGREES),
        (&[WORKS], "Warning BrokerSlow", TOO_BAD),
        (&["wwwwwwwwww"], "Warning BrokerSlow KafkaBrokerSlow*", AGREES),
        (&["wwwwwwwwww"], "Critical BrokerHangs", TOO_BAD),
        (&["w+++++++++"], "Warning BrokerSlow", &["TooBad 70..=99"]),
    ];

    for (listeners, shown, expected) in table {
        let found = unexpected(timeline(listeners, &[shown]), &[]);
        assert_eq!(found, *expected, "{listeners:?} {shown}");
    }
}

#[test]
fn only_an_unbroken_minute_counts() {
    let table: &[(&str, &str, &[&str])] = &[
        ("+-----+-----+", HEALTHY, AGREES),
        ("+-------+", HEALTHY, AGREES),
        ("+--------+", HEALTHY, &["TooGood 70..=89"]),
        ("--------+--------", HEALTHY, &["TooGood 60..=79", "TooGood 150..=169"]),
        ("--     -----", HEALTHY, AGREES),
        ("+++++-+++++-", LOST, AGREES),
        ("--++++++++", LOST, &["TooBad 80..=99"]),
    ];

    for (listener, shown, expected) in table {
        assert_eq!(
            unexpected(timeline(&[listener], &[shown]), &[]),
            *expected,
            "{listener}"
        );
    }
}

#[test]
fn a_loss_justifies_alarms_until_they_have_ended() {
    assert_eq!(unexpected(timeline(&["+L++++++++++++"], &[LOST]), &[]), AGREES);

    let views = [[LOST; 9].as_slice(), &[HEALTHY, LOST]].concat();
    assert_eq!(
        unexpected(timeline(&["+L++++++++++++"], &views), &[]),
        ["TooBad 100..=139"]
    );
}

#[test]
fn a_blocked_start_is_a_near_danger_if_the_volume_is_full() {
    let mut full = timeline(&[WORKS], &["Critical StartBlocked"]);
    for view in &mut full.views {
        view.headline.runbook = Some("disk-full".to_owned());
    }

    assert_eq!(unexpected(full, &[]), AGREES);
    assert_eq!(unexpected(timeline(&[WORKS], &["Critical StartBlocked"]), &[]), TOO_BAD);
}

#[test]
fn an_expectation_covers_only_what_it_names() {
    use Expected::{DnsDown, OperatorDown, OtherPartitionsUnavailable, OtherRecordsLost, Outage};

    let both = "Critical PartitionsOffline KafkaDataLost!";
    let table: &[(&str, &str, &[Expected], &[&str])] = &[
        (FAILS, "Paused Hibernated", &[Outage], AGREES),
        (FAILS, "Unknown OperatorDown", &[OperatorDown], AGREES),
        (FAILS, HEALTHY, &[OperatorDown, OtherRecordsLost], TOO_GOOD),
        (WORKS, LOST, &[OtherRecordsLost], AGREES),
        (WORKS, LOST, &[Outage, OtherPartitionsUnavailable], TOO_BAD),
        (WORKS, "Warning DnsFailing KafkaDnsFailing*", &[DnsDown], AGREES),
        (
            WORKS,
            "Warning ProbeCutOff",
            &[DnsDown, OtherPartitionsUnavailable],
            TOO_BAD,
        ),
        (WORKS, both, &[OtherRecordsLost], TOO_BAD),
        (WORKS, both, &[OtherRecordsLost, OtherPartitionsUnavailable], AGREES),
    ];

    for (listener, shown, named, expected) in table {
        let excuses: Vec<Excuse> = named.iter().map(|named| excuse(*named, Second::MAX)).collect();
        let found = unexpected(timeline(&[listener], &[shown]), &excuses);
        assert_eq!(found, *expected, "{shown} {named:?}");
    }
}

#[test]
fn the_line_has_the_seconds_of_each_direction() {
    let timelines = [timeline(&[FAILS], &[HEALTHY]), timeline(&[WORKS], &[LOST])];
    let verdict = judge(&timelines, &[excuse(Expected::Outage, 79)]);

    assert_eq!(
        verdict.to_string(),
        "witness: 200 s observed, 100 s failing, 0 losses; the status was too good for 20 s and too bad for 40 s, \
         apart from 20 s that tests expect"
    );
    assert_eq!(
        verdict.unexpected().next().unwrap().to_string(),
        "kafka/orders was too good from 00:01:20Z to 00:01:39Z (20 s): the cluster is Healthy; listener l0 has failed \
         for 80 s with TimeoutException\n            00:01:20Z status: Healthy (Ready): a message; kubectl get: orders \
         True; alerts: []"
    );
}

#[test]
fn a_witness_that_has_stopped_is_noticed() {
    let stopped = timeline(&[&format!("{:30}", "+")], &[HEALTHY]);
    let mut without_status = timeline(&[WORKS], &[HEALTHY]);
    without_status.views.clear();

    assert!(!judge(&[stopped], &[]).has_enough_observations());
    assert!(!judge(&[without_status], &[]).has_enough_observations());
    assert!(judge(&[timeline(&[WORKS], &[HEALTHY])], &[]).has_enough_observations());
}
