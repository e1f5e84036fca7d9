//! How far a consumer group is behind, in the same words for the cluster's owner and for its team. It is the team's
//! problem, and doesn't change the cluster's health.

use super::entry::{Fact, Topic};
use super::text::{age, count, duration, number};
use jiff::Timestamp;
use productionkafka_api::LaggingGroup;

/// `unknown`: why the list may be incomplete or old.
pub fn fact(groups: &[LaggingGroup], unknown: Option<&str>, now: Timestamp) -> Option<Fact> {
    let lines = groups.iter().map(|group| line(group, now));

    match unknown {
        Some(why) => Some(Fact::new(
            Topic::Consumers,
            Fact::UNKNOWN,
            [why.to_owned()].into_iter().chain(lines),
        )),
        None => (!groups.is_empty()).then(|| Fact::new(Topic::Consumers, "behind", lines)),
    }
}

pub fn line(group: &LaggingGroup, now: Timestamp) -> String {
    format!("{}: {}", group.group, behind(group, now))
}

/// `more than 10,000 records, 55 min behind, retention may delete records in 5 min`
pub fn behind(group: &LaggingGroup, now: Timestamp) -> String {
    let time = |text: Option<&str>| text?.parse::<Timestamp>().ok();

    let waiting = group.waiting_since.as_deref();
    let waiting = waiting.map(|since| format!("waits for a transaction that has been open for {}", age(since, now)));
    let records = (group.more_than > 0).then(|| format!("more than {} records", number(group.more_than)));
    let age = time(group.oldest_unread_at.as_deref());
    let age = age.map(|oldest| format!("{} behind", duration(now.duration_since(oldest).as_secs())));
    let deleted = group
        .deleted_unread
        .map(|records| format!("{} deleted unread", count(records, "record")));

    let left = match time(group.expires_at.as_deref()).map(|at| at.duration_since(now).as_secs()) {
        Some(seconds @ 1..) => Some(format!("retention may delete records in {}", duration(seconds))),
        Some(_) => Some("retention may delete records now".to_owned()),
        None => group.expiring.then(|| "retention may delete records soon".to_owned()),
    };

    let parts: Vec<String> = [records, age, left, deleted, waiting].into_iter().flatten().collect();
    parts.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_age_and_the_time_left_are_those_of_now() {
        let now: Timestamp = "2027-01-05T12:55:00Z".parse().unwrap();

        for (mut group, text) in [
            (
                json!({"moreThan": 10_000, "oldestUnreadAt": "2027-01-05T12:00:00Z", "expiresAt": "2027-01-05T13:00:00Z"}),
                "more than 10,000 records, 55 min behind, retention may delete records in 5 min",
            ),
            (
                json!({"moreThan": 0, "expiresAt": "2027-01-05T12:00:00Z", "deletedUnread": 480}),
                "retention may delete records now, 480 records deleted unread",
            ),
            (
                json!({"moreThan": 0, "expiring": true}),
                "retention may delete records soon",
            ),
            (
                json!({"moreThan": 0, "waitingSince": "2027-01-05T12:49:00Z"}),
                "waits for a transaction that has been open for 6 min",
            ),
        ] {
            group["group"] = json!("billing");
            assert_eq!(behind(&productionkafka_api::json::typed(&group).unwrap(), now), text);
        }
    }
}
