//! Numbers and times as people read them.

use jiff::Timestamp;

/// `1,240`
pub fn number(value: impl Into<i64>) -> String {
    let value = value.into();
    match value / 1000 {
        0 => value.to_string(),
        thousands => format!("{},{:03}", number(thousands), (value % 1000).abs()),
    }
}

/// `1 task`, `2 tasks`
pub fn count(value: impl TryInto<i64>, noun: &str) -> String {
    let value = value.try_into().unwrap_or(i64::MAX);
    format!("{} {noun}{}", number(value), if value == 1 { "" } else { "s" })
}

/// The time since `time` (RFC 3339), such as `12 min`.
pub fn age(time: &str, now: Timestamp) -> String {
    let Ok(time) = time.parse() else {
        return "unknown".into();
    };
    duration(now.duration_since(time).as_secs())
}

/// `90 s`, `12 min`, `3 days`
pub fn duration(seconds: i64) -> String {
    match seconds.max(0) {
        seconds @ ..120 => format!("{seconds} s"),
        seconds @ ..7200 => format!("{} min", seconds / 60),
        seconds @ ..172_800 => format!("{} h", seconds / 3600),
        seconds => format!("{} days", seconds / 86_400),
    }
}

/// At most this many characters.
pub fn shortened(text: &str, max_chars: usize) -> String {
    let ellipsis = text.chars().nth(max_chars).map(|_| '…');
    text.chars().take(max_chars).chain(ellipsis).collect()
}

/// `broker 100`, `brokers 100, 101`, `12 brokers`
pub fn brokers(ids: &[i32]) -> Option<String> {
    let list = || ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    match ids.len() {
        0 => None,
        1 => Some(format!("broker {}", list())),
        2..=5 => Some(format!("brokers {}", list())),
        many => Some(count(many, "broker")),
    }
}
