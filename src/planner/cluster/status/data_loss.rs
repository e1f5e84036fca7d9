//! Keeps a loss of records in the status until a person has acknowledged it.

use crate::api::conditions::rfc3339;
use crate::api::{ACKNOWLEDGE_DATA_LOSS, DataLossStatus};
use crate::planner::cluster::input::ClusterInput;
use jiff::Timestamp;

/// Of the message of all losses, and of the part of it that `nextAction` repeats.
const MAX_MESSAGE_CHARS: usize = 8000;
const MAX_ADVICE_CHARS: usize = 850;

/// How the message of a loss begins that isn't only possible.
pub(crate) const CERTAIN_LOSS: &str = "Kafka has lost at least";
const SEPARATOR: &str = "; before that, ";
const OMITTED: &str = "there were more, which the events DataLost have";

/// Adds a loss to those that nobody has acknowledged. The newest comes first, because its event has only the beginning.
pub(crate) fn with_new_loss(input: &ClusterInput, unsaved: Option<&DataLossStatus>, message: &str) -> DataLossStatus {
    let earlier = unsaved.or_else(|| input.status()?.data_loss.as_ref());
    let message = match earlier.filter(|loss| is_unacknowledged(input, loss)) {
        Some(earlier) => combine(message, &earlier.message),
        None => message.to_owned(),
    };

    DataLossStatus {
        noticed_at: rfc3339(input.now),
        message: cut(&message, MAX_MESSAGE_CHARS, "the events DataLost have earlier losses"),
    }
}

/// If they don't all fit, the oldest possible losses give way first.
fn combine(newest: &str, earlier: &str) -> String {
    let mut losses = vec![newest];
    losses.extend(earlier.split(SEPARATOR).filter(|loss| *loss != newest));

    while losses.join(SEPARATOR).chars().count() > MAX_MESSAGE_CHARS {
        let may_go = |loss: &&str| !loss.starts_with(CERTAIN_LOSS) && ![newest, OMITTED].contains(loss);
        let Some(oldest) = losses.iter().rposition(may_go) else {
            break;
        };

        losses.remove(oldest);
        if !losses.contains(&OMITTED) {
            losses.push(OMITTED);
        }
    }
    losses.join(SEPARATOR)
}

pub fn status(input: &ClusterInput) -> Option<DataLossStatus> {
    let unsaved = input.snapshot.data_loss.as_ref();
    let loss = unsaved.or_else(|| input.status()?.data_loss.as_ref())?;
    is_unacknowledged(input, loss).then(|| loss.clone())
}

fn is_unacknowledged(input: &ClusterInput, loss: &DataLossStatus) -> bool {
    // A time in the future would also hide losses that haven't happened yet.
    let acknowledged = input
        .annotation(ACKNOWLEDGE_DATA_LOSS)
        .and_then(|text| text.parse::<Timestamp>().ok());
    let acknowledged = acknowledged.filter(|time| *time <= input.now);
    acknowledged < loss.noticed_at.parse().ok()
}

fn cut(message: &str, limit: usize, rest: &str) -> String {
    if message.chars().count() <= limit {
        return message.to_owned();
    }
    format!("{message:.limit$}… ({rest})")
}

pub fn advice(loss: &DataLossStatus) -> String {
    format!(
        "{}; to acknowledge that, set the annotation {ACKNOWLEDGE_DATA_LOSS}={}",
        cut(&loss.message, MAX_ADVICE_CHARS, "status.dataLoss has more"),
        loss.noticed_at
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn possible_losses_neither_repeat_nor_displace_a_certain_one() {
        let certain = format!("{CERTAIN_LOSS} offsets 5 to 9 of payments-0");
        let possible = |number| format!("Kafka may have lost records of clicks-{number}");

        let mut message = certain.clone();
        for number in (0..500).chain([499, 498]) {
            message = combine(&possible(number), &message);
        }

        assert!(message.chars().count() <= MAX_MESSAGE_CHARS);
        assert!(message.starts_with(&[498, 499, 497].map(possible).join(SEPARATOR)));
        assert!(message.ends_with(&[&certain, OMITTED].join(SEPARATOR)));
    }
}
