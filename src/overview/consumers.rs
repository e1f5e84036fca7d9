//! How far a consumer group of the status is behind. That is its team's problem, and changes no health.

use super::text::{count, duration, number};
use jiff::Timestamp;
use productionkafka_api::LaggingGroup;

/// `more than 10,000 records, 55 min behind, retention may delete records in 5 min`
pub fn behind(group: &LaggingGroup, now: Timestamp) -> String {
    let time = |text: Option<&str>| text?.parse::<Timestamp>().ok();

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

    let parts: Vec<String> = [records, age, left, deleted].into_iter().flatten().collect();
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
        ] {
            group["group"] = json!("billing");
            assert_eq!(behind(&productionkafka_api::json::typed(&group).unwrap(), now), text);
        }
    }
}
