//! Selects the records of a restore to a point in time, the *restore point* (`moment` in the code).
//!
//! The last checkpoint before the restore point gives the topics, their settings, the committed offsets, and all
//! records up to its log end offsets. Then each partition continues up to its first record with a timestamp after the
//! restore point, and at most to its log end offset in the next checkpoint. If the topic was deleted before that
//! checkpoint, the objects of `deletion` give the end offsets.
//!
//! Transactions are the exception. They end at the cut of a checkpoint, because only there all of them are whole.
//!
//! `Timeline` and `Planner` decide without a clock or I/O. [`Plan::of`] reads the checkpoints that they need.

mod planner;
mod restore_plan;
mod selection;
mod timeline;
mod transactions;

pub(super) use planner::Planner;
pub use restore_plan::Plan;
pub use selection::Selection;
pub(super) use timeline::Timeline;
pub use timeline::last_moment;

use super::bucket::Bucket;
use super::deletion::Deletion;
use super::error::BackupError;
use jiff::Timestamp;
use productionkafka_api::{Pattern, TopicWildcard};
use transactions::{CutSearch, MAX_TRIED};

/// The topics and the point in time to restore.
#[derive(Default)]
pub struct Query<'a> {
    pub topics: &'a [Pattern],
    pub excluded: &'a [TopicWildcard],
    /// The restore point. `None` means the newest checkpoint.
    pub until: Option<Timestamp>,
    /// Whether all records end at the checkpoint, or none. By default, those of transactions do.
    pub ends_at_checkpoint: Option<bool>,
    /// Later checkpoints are ignored, so that planning again gives the same result.
    pub last_checkpoint: Option<Timestamp>,
    /// Topic deletions that were noticed after this time are ignored, for the same reason.
    pub planned_at: Option<Timestamp>,
}

impl Plan {
    pub async fn of(bucket: &Bucket, query: &Query<'_>) -> Result<Self, BackupError> {
        // This rejects a format that this version doesn't know.
        bucket.owner_if_intact().await?;

        let times = bucket.checkpoints().await?;
        let mut timeline = Timeline::new(times, query.until, query.last_checkpoint, &bucket.url_of(""))?;
        if query.ends_at_checkpoint == Some(true) {
            timeline.moment = timeline.base;
            timeline.takes_deleted_topics_whole = false;
        }

        let base = bucket.checkpoint(timeline.base).await?;
        let is_from_earlier_version = base.transactions.is_none();
        let mut planner = Planner::new(&timeline, query.topics, base);
        planner.excluded = query.excluded;
        planner.deletions = Deletion::list(bucket).await?;
        if let Some(planned_at) = query.planned_at {
            planner.deletions.retain(|deletion| deletion.noticed_at <= planned_at);
        }

        while let Some(time) = planner.next_checkpoint() {
            let later = bucket.checkpoint(time).await?;
            planner.add_checkpoint(later);
        }

        // The excluded topics count, too. They can change while a restore runs, and its cut must not.
        let wants_whole_transactions = query.ends_at_checkpoint != Some(false);
        if wants_whole_transactions && !is_from_earlier_version && planner.plan().has_transactions() {
            planner.cut_search = Some(search_cut(bucket, &timeline, planner.plan()).await?);
        }

        // The newest checkpoint only gives hints about former topics, so its damage must not block the restore.
        let former = match bucket.checkpoint(timeline.newest).await {
            Err(BackupError::Damaged(_)) => Vec::new(),
            checkpoint => checkpoint?.former,
        };
        let mut plan = planner.finish(former)?;

        if wants_whole_transactions && is_from_earlier_version {
            plan.notes.push(format!(
                "if these topics have transactions, the last ones may be split: a version before 0.6.0 has written the \
                 checkpoint of {}",
                plan.checkpoint
            ));
        }
        Ok(plan)
    }

    pub fn has_transactions(&self) -> bool {
        self.partitions.values().any(|selection| selection.has_transactions)
    }
}

async fn search_cut(bucket: &Bucket, timeline: &Timeline, plan: &Plan) -> Result<CutSearch, BackupError> {
    let mut search = CutSearch::default();
    for time in timeline.backwards_from_base().take(MAX_TRIED) {
        let checkpoint = match bucket.checkpoint(time).await {
            Err(error) if error.is_lost_object() => continue,
            checkpoint => checkpoint?,
        };
        if search.try_checkpoint(plan, checkpoint) {
            break;
        }
    }
    Ok(search)
}
