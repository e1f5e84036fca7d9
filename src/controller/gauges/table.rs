//! Turns a table of gauges into series. A new gauge is one row in the table of its kind.

use jiff::Timestamp;
use productionkafka_runtime::metrics::GaugeFamily;

/// The name after the prefix `productionkafka_`, the help text, and how to compute the number. `None`: no series.
pub(super) type Row<T> = (&'static str, &'static str, fn(&T) -> Option<i64>);

/// One family for each row, with a series for each subject whose number is known.
pub(super) fn families<T>(
    rows: &[Row<T>],
    label_names: &'static [&'static str],
    subjects: &[T],
    labels: impl Fn(&T) -> Vec<String>,
) -> Vec<GaugeFamily> {
    let family = |&(name, help, read): &Row<T>| GaugeFamily {
        name,
        help,
        label_names,
        series: subjects
            .iter()
            .filter_map(|subject| read(subject).map(|value| (labels(subject), value)))
            .collect(),
    };
    rows.iter().map(family).collect()
}

/// `None` for a negative number, with which Kafka says "unknown".
pub(super) fn unsigned(number: impl TryInto<u64>) -> Option<i64> {
    let number: u64 = number.try_into().ok()?;
    Some(i64::try_from(number).unwrap_or(i64::MAX))
}

/// A time of a status, in seconds since 1970.
pub(super) fn unix_time(time: Option<&str>) -> Option<i64> {
    time?.parse().ok().map(Timestamp::as_second)
}
