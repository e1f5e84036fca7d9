//! Carries out the steps of a switch, or undoes them.

use super::clusters::Clusters;
use super::old_cluster::OldCluster;
use super::record::{Record, Stage, Step};
use super::wait::wait;
use super::{addresses, producer_ids, write_block};
use crate::cli::error::CommandError;
use crate::cli::kubernetes::objects::Objects;
use kube::ResourceExt;
use kube::api::DeleteParams;
use productionkafka_api::{
    ConditionStatus, ConditionType, KafkaMirror, KafkaMirrorStatus, MirrorPhase, MirrorRole, MirrorWrites,
};
use serde_json::json;

fn mirrors(old: &OldCluster) -> Objects<KafkaMirror> {
    old.objects()
}

pub async fn run(step: Step, clusters: &Clusters, record: &mut Record) -> Result<(), CommandError> {
    let old = &clusters.old;
    match step {
        Step::Pause => old.pause().await,
        Step::Prepare => {
            prepare_mirror(old, record).await?;
            producer_ids::skip_those_in_use(clusters).await?;
            wait_for_mirror(old, record, is_prepared).await
        }
        Step::Close => {
            // The last run may be long ago.
            wait_for_mirror(old, record, is_prepared).await?;
            write_block::close(old, record).await
        }
        Step::TakeOver => {
            write_block::confirm(old, record).await?;
            wait_for_mirror(old, record, |status| status.writes == Some(MirrorWrites::Allowed)).await
        }
        Step::Redirect => addresses::redirect(clusters).await,
        Step::Stop => {
            // The old brokers find each other through this Service.
            old.stop().await?;
            addresses::take_alias(clusters, &format!("{}-kafka-brokers", old.name)).await
        }
        Step::CleanUp => {
            if let Some(mirror) = mirrors(old).find(&record.mirror).await? {
                mirrors(old).delete(&mirror, DeleteParams::default()).await?;
            }
            addresses::take_ca_secret(clusters).await
        }
    }
}

/// The mirror's pod restarts with its new role, so that happens while producers still write.
async fn prepare_mirror(old: &OldCluster, record: &Record) -> Result<(), CommandError> {
    // One edit sets both fields. After a crash between two edits, the checks of the next run would find a standby that restarts.
    let promotion = json!({"loss": "Refuse", "sourceMustRejectWrites": true});
    let patch = json!({"spec": {"role": "Primary", "promotion": promotion}});

    // An older CRD drops the field, and the mirror would then take over from a cluster that is merely quiet.
    let mirror = mirrors(old).send_patch(&record.mirror, &patch, true).await?;
    if mirror.spec.promotion.source_must_reject_writes != Some(true) {
        return Err(CommandError::Failed(
            "the CRD of KafkaMirror is older than this command: upgrade the CRDs and the operator".to_owned(),
        ));
    }

    mirrors(old).patch(&record.mirror, patch).await.map(drop)
}

/// Whether the pod waits for the old cluster to close, and has checked all topics and groups since its start.
fn is_prepared(status: &KafkaMirrorStatus) -> bool {
    let has_checked = status
        .conditions
        .iter()
        .any(|condition| condition.is(ConditionType::Complete) && condition.status != ConditionStatus::Unknown);

    status.phase == Some(MirrorPhase::Promoting) && status.awaits_write_block && has_checked
}

async fn wait_for_mirror(
    old: &OldCluster,
    record: &Record,
    is_done: fn(&KafkaMirrorStatus) -> bool,
) -> Result<(), CommandError> {
    let name = &record.mirror;
    wait(async || {
        let mirror = mirrors(old).get(name).await?;
        if mirror.spec.role != MirrorRole::Primary {
            return Err(CommandError::Failed(format!(
                "spec.role of KafkaMirror {name} was changed back: run the command with --roll-back --yes"
            )));
        }

        let status = mirror.status.unwrap_or_default();
        if status.observed_generation == mirror.metadata.generation && is_done(&status) {
            return Ok(None);
        }
        Ok(Some(format!(
            "KafkaMirror {name}: {}",
            status.next_action.unwrap_or_default()
        )))
    })
    .await
}

/// The mirror, if it still exists. It's an error if the new cluster may have accepted writes.
pub async fn mirror_before_takeover(old: &OldCluster, record: &Record) -> Result<Option<KafkaMirror>, CommandError> {
    let mirror = mirrors(old).find(&record.mirror).await?;
    let writes = mirror.as_ref().and_then(|mirror| mirror.status.as_ref()?.writes);
    let can_roll_back = match record.stage {
        Stage::RollingBack | Stage::Next(Step::Pause | Step::Prepare | Step::Close) => true,
        Stage::Next(Step::TakeOver) => matches!(writes, Some(MirrorWrites::Denied | MirrorWrites::Closing)),
        Stage::Next(_) | Stage::Finished => false,
    };

    if !can_roll_back {
        return Err(CommandError::Failed(format!(
            "ProductionKafka {} accepts writes, so a rollback would lose records: finish the switch with --yes",
            record.cluster
        )));
    }
    Ok(mirror)
}

pub async fn roll_back(old: &OldCluster, record: &mut Record, mirror: Option<KafkaMirror>) -> Result<(), CommandError> {
    // The operator opens the topics only after it has written the status, so the resourceVersion excludes a takeover.
    if let Some(mirror) = mirror {
        let patch = json!({
            "metadata": {"resourceVersion": mirror.resource_version()},
            "spec": {"role": "Standby", "promotion": {"sourceMustRejectWrites": null}},
        });
        mirrors(old).patch(&record.mirror, patch).await?;
    }
    record.stage = Stage::RollingBack;
    record.save(old).await?;

    if !record.limits.is_empty() {
        write_block::reopen(old.brokers().await?, &record.limits).await?;
    }
    old.scale_entity_operator(1).await?;
    if !record.was_paused {
        old.end_pause().await?;
    }
    record.delete(old).await
}
