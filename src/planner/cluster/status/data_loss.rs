//! Keeps a loss of records in the status until a person has acknowledged it.

use crate::api::{ACKNOWLEDGE_DATA_LOSS, DataLossStatus};
use crate::planner::cluster::input::ClusterInput;
use jiff::Timestamp;

pub fn status(input: &ClusterInput) -> Option<DataLossStatus> {
    let loss = input
        .snapshot
        .data_loss
        .clone()
        .or_else(|| input.status()?.data_loss.clone())?;

    // A time in the future would also hide losses that haven't happened yet.
    let acknowledged = input
        .annotation(ACKNOWLEDGE_DATA_LOSS)
        .and_then(|text| text.parse::<Timestamp>().ok());
    let acknowledged = acknowledged.filter(|time| *time <= input.now);
    (acknowledged < loss.noticed_at.parse().ok()).then_some(loss)
}

pub fn advice(loss: &DataLossStatus) -> String {
    format!(
        "{}; to acknowledge that, set the annotation {ACKNOWLEDGE_DATA_LOSS}={}",
        loss.message, loss.noticed_at
    )
}
