//! Reads a broker's metrics of tiered storage.

use crate::controller::cluster::snapshot::exporter;
use crate::controller::context::Context;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::cluster::snapshot::tiered_storage::UploadSample;
use productionkafka_decisions::planner::cluster::snapshot::tiered_work::{Counts, TieredMetrics};
use productionkafka_runtime::scrape::{by_label, by_topic};
use std::collections::BTreeMap;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(5);

const UPLOADED: &str = "kafka_server_brokertopicmetrics_remotecopybytes_total";
const UPLOAD_ERRORS: &str = "kafka_server_brokertopicmetrics_remotecopyerrors_total";
const SEGMENTS_TO_UPLOAD: &str = "kafka_server_brokertopicmetrics_remotecopylagsegments";
const FETCH_ERRORS: &str = "kafka_server_brokertopicmetrics_remotefetcherrors_total";
const DELETE_ERRORS: &str = "kafka_server_brokertopicmetrics_remotedeleteerrors_total";
const SEGMENTS_TO_DELETE: &str = "kafka_server_brokertopicmetrics_remotedeletelagsegments";
const STATE_LOADS: &str = "kafka_server_brokertopicmetrics_buildremotelogauxstaterequests_total";
const STATE_ERRORS: &str = "kafka_server_brokertopicmetrics_buildremotelogauxstateerrors_total";

/// It comes from `SegmentCollector.java` of the metrics agent.
const ACTIVE_SEGMENTS: &str = "kafka_log_active_segment_offset";

/// It takes three requests, because the size of each answer is limited.
pub async fn read(context: &Context, pod: &KafkaPod) -> Option<TieredMetrics> {
    let uploads = exporter::read(context, pod, &[UPLOADED, UPLOAD_ERRORS, SEGMENTS_TO_UPLOAD], TIMEOUT).await?;
    let others = [
        FETCH_ERRORS,
        DELETE_ERRORS,
        SEGMENTS_TO_DELETE,
        STATE_LOADS,
        STATE_ERRORS,
    ];
    let others = exporter::read(context, pod, &others, TIMEOUT).await?;
    let segments = exporter::read(context, pod, &[ACTIVE_SEGMENTS], TIMEOUT).await?;

    Some(TieredMetrics {
        uploads: upload_samples(&uploads),
        upload_errors: counts(by_topic(&uploads, UPLOAD_ERRORS)),
        fetch_errors: counts(by_topic(&others, FETCH_ERRORS)),
        delete_errors: counts(by_topic(&others, DELETE_ERRORS)),
        segments_to_delete: counts(by_topic(&others, SEGMENTS_TO_DELETE)),
        state_loads: counts(by_topic(&others, STATE_LOADS)),
        state_errors: counts(by_topic(&others, STATE_ERRORS)),
        active_segments: counts(by_label(&segments, ACTIVE_SEGMENTS, "partition")),
    })
}

#[expect(clippy::cast_possible_truncation, reason = "the values are whole numbers")]
fn counts<'a>(series: impl Iterator<Item = (&'a str, f64)>) -> Counts {
    series
        .filter(|(_, value)| *value > 0.0)
        .map(|(name, value)| (name.to_owned(), value as i64))
        .collect()
}

fn upload_samples(text: &str) -> BTreeMap<String, UploadSample> {
    let mut samples: BTreeMap<String, UploadSample> = BTreeMap::new();
    for (topic, value) in by_topic(text, UPLOADED) {
        samples.entry(topic.to_owned()).or_default().bytes = value;
    }
    for (topic, value) in by_topic(text, UPLOAD_ERRORS) {
        samples.entry(topic.to_owned()).or_default().errors = value;
    }
    for (topic, value) in by_topic(text, SEGMENTS_TO_UPLOAD) {
        samples.entry(topic.to_owned()).or_default().due_segments = value;
    }
    samples
}
