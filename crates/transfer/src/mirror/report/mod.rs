//! What a mirror reports. It writes this into a topic of its own cluster, from which the operator and the mirror of the
//! other cluster read it. Either may be of another version, so fields are only ever added.

pub(super) mod notices;
pub(super) mod problems;
pub(super) mod report_topic;
pub(super) mod reporter;

use super::roles::Mark;
use super::settings::Revision;
use crate::stored;
use jiff::Timestamp;
use productionkafka_api::{CopiedCounts, MirrorPhase, Partitioner, Pattern, PromotionEffect, TopicBehind};
use serde::{Deserialize, Serialize};

/// Entries of each list in the status.
pub const LISTED: usize = 10;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts of a stored format")]
pub struct Report {
    /// Name of the `KafkaMirror`.
    pub mirror: String,
    /// The settings of the pod that has written the report.
    pub revision: Revision,
    pub cluster_id: String,
    /// Id of the cluster from which it copies. Empty until that has answered, and after the `KafkaMirror` was deleted.
    pub source_id: String,
    /// The topics that get the copies.
    #[serde(default = "stored::mirror::unnamed_topics")]
    pub topics: Vec<Pattern>,
    pub topic_prefix: Option<String>,
    /// The one that this cluster gives to its applications. Earlier versions haven't written it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub partitioner: Option<Partitioner>,
    pub mark: Mark,
    /// The last epoch in which this cluster accepted writes.
    #[serde(rename = "led")]
    pub primary_epoch: i64,
    /// Number of drills that have begun.
    pub drills: i64,
    /// Applications have last worked here in a drill, and not because this cluster was the primary one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub was_drill: bool,
    /// The `promotion.request` for which a loss was accepted. It counts only once.
    pub accepted: Option<String>,
    /// The last `spec.acknowledge`. It counts only once, too.
    pub acknowledged: String,
    /// What a new `spec.acknowledge` would accept, besides `lost`.
    pub undecided: Option<PendingDecision>,
    /// Copying may continue after records that only this cluster got in this epoch.
    pub accepted_divergence: Option<i64>,
    /// `startAt: Newest` still has to be applied.
    pub is_new: bool,
    pub engine: Engine,
    pub phase: MirrorPhase,
    /// Applications may write here.
    pub open: bool,
    pub at: Option<Timestamp>,
    /// When the source last answered.
    pub source_seen: Option<Timestamp>,
    pub complete_until: Option<Timestamp>,
    /// The copies lack no tombstone that was written before. Unlike `complete_until`, it is known during a first copy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub followed_until: Option<Timestamp>,
    /// The topics that it holds for, while others have just been added to the spec. Those may have copies of any age.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub followed_topics: Option<Vec<Pattern>>,
    /// `effect` knows nothing of records that were written later.
    pub counted_at: Option<Timestamp>,
    pub effect: PromotionEffect,
    pub behind: Vec<TopicBehind>,
    pub copied: Option<CopiedCounts>,
    /// All topics, settings and groups were checked, or this cluster is the primary one and there is nothing to check.
    /// Without it, the absence of problems proves nothing.
    pub checked: bool,
    /// What isn't copied at the moment, or differs. Those that block a switch come first.
    pub problems: Vec<String>,
    /// The first problem that blocks a planned switch.
    pub blocks_switch: Option<String>,
    /// Records that are missing on one of the clusters for good.
    pub lost: Vec<String>,
    /// Numbers of entries that `problems` and `lost` had no room for.
    pub more_problems: usize,
    pub more_lost: usize,
    /// It takes over as soon as the source, which has no mirror, rejects writes. No problem blocks that.
    pub awaits_write_block: bool,
    /// What the mirror waits for, or what somebody has to do.
    pub next: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Engine {
    #[default]
    BuiltIn,
    /// MirrorMaker may be copying, or be ahead of the stored positions.
    MirrorMaker,
}

/// Why the mirror doesn't copy until somebody decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PendingDecision {
    /// The source has another cluster id than before.
    OtherSource,
    /// This cluster has records that the other one didn't get before it took over.
    Divergence,
}

impl Report {
    pub fn parse(value: &[u8]) -> Option<Self> {
        serde_json::from_slice(value).ok()
    }

    /// Rises whenever applications have worked here in place of the other cluster. Zero if they never have.
    pub const fn era(&self) -> i64 {
        self.primary_epoch.saturating_add(self.drills)
    }

    /// See the field. Earlier versions haven't written it.
    pub fn followed_until(&self) -> Timestamp {
        let known = self.followed_until.or(self.complete_until);
        known.unwrap_or_else(Timestamp::now)
    }

    /// The last report of a deleted `KafkaMirror`. No mirror of another cluster takes it for its peer's. A new
    /// `KafkaMirror` of the same name continues with its role.
    #[must_use]
    pub fn retired(self) -> Self {
        Self {
            source_id: String::new(),
            ..self
        }
    }
}
