//! What Kafka deletes and allows, written from its documentation. `e2e/inputs/judge-cases.txt` compares both with real Kafka.

pub mod authoriser;
pub mod retention;

use authoriser::{Acl, Request};
use retention::{Config, Retention};

const DAY: i64 = 86_400_000;
/// What the table writes to each topic.
const WRITTEN_BYTES: i64 = 3_000_000;

fn config(text: &str) -> Config {
    let pairs = text.split_whitespace().map(|pair| pair.split_once('=').unwrap());
    pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

fn fate(broker: &str, topic: &str, days: &str) -> &'static str {
    let retention = Retention::of(&config(topic), &config(broker));
    let age = days.parse::<i64>().unwrap() * DAY;

    if age > retention.age_limit() || WRITTEN_BYTES > retention.size_limit() {
        "deleted"
    } else if retention.compacts {
        "compacted"
    } else {
        "kept"
    }
}

fn acl(text: &str) -> Acl {
    let words: Vec<&str> = text.split_whitespace().collect();
    Acl {
        principal: words[0].to_owned(),
        is_deny: words[1] == "Deny",
        operation: words[2].to_owned(),
        resource_type: words[3].to_owned(),
        is_prefix: words[4] == "Prefixed",
        name: words[5].to_owned(),
        host: words[6].to_owned(),
    }
}

fn decision(acls: &str, operation: &'static str) -> &'static str {
    let acls: Vec<Acl> = acls.split(',').filter(|text| !text.is_empty()).map(acl).collect();
    let request = Request {
        operation,
        resource_type: "Topic",
        name: "salaries",
        host: "127.0.0.1",
    };

    if authoriser::allows(&acls, "User:app", &request) {
        "allowed"
    } else {
        "denied"
    }
}

#[test]
fn the_judge_agrees_with_the_table_that_real_kafka_plays() {
    let table = include_str!("../../../../e2e/inputs/judge-cases.txt");
    let cases: Vec<&str> = table
        .lines()
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
        .collect();
    assert!(cases.len() >= 40);

    for case in cases {
        match case.split('|').map(str::trim).collect::<Vec<_>>()[..] {
            ["records", broker, topic, days, expected] => assert_eq!(fate(broker, topic, days), expected, "{case}"),
            ["access", acls, operation, expected] => assert_eq!(decision(acls, operation), expected, "{case}"),
            _ => panic!("{case}"),
        }
    }
}
