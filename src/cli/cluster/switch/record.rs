//! How far a switch has come, and what a rollback restores. Kubernetes deletes its ConfigMap together with Strimzi's `Kafka`.

use super::old_cluster::OldCluster;
use crate::cli::error::CommandError;
use clap::ValueEnum;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::ResourceExt;
use kube::api::{DeleteParams, PostParams};
use productionkafka_api::KafkaMirror;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const KEY: &str = "switch.json";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Step {
    /// Pause Strimzi, and stop its Entity Operator.
    Pause,
    /// Let the mirror wait for the old cluster to close.
    Prepare,
    /// Make the old cluster reject writes.
    Close,
    /// Copy the rest, and let the new cluster accept writes.
    TakeOver,
    /// Point the bootstrap Services at the new brokers.
    Redirect,
    /// Stop the old brokers, and keep their volumes.
    Stop,
    /// Delete the mirror, and take over the Secret with the CA.
    CleanUp,
}

impl Step {
    /// Its name and its help.
    pub fn describe(self) -> String {
        let value = self.to_possible_value().unwrap_or_default();
        format!(
            "{:<10} {}",
            value.get_name(),
            value.get_help().cloned().unwrap_or_default()
        )
    }

    pub const fn after_failure(self) -> &'static str {
        match self {
            Self::Pause | Self::Prepare => {
                "the old cluster still accepts writes: run the command again, or add --roll-back"
            }
            Self::Close | Self::TakeOver => "producers may be blocked: run the command again now, or add --roll-back",
            Self::Redirect | Self::Stop | Self::CleanUp => {
                "only the new cluster accepts writes: run the command again to finish"
            }
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Stage {
    Next(Step),
    Finished,
    RollingBack,
}

/// The size limits that were changed. `None`: the broker or topic had no value of its own.
#[derive(Default, Serialize, Deserialize)]
pub struct FormerLimits {
    pub brokers: BTreeMap<i32, Option<String>>,
    pub topics: BTreeMap<String, Option<String>>,
}

impl FormerLimits {
    pub fn is_empty(&self) -> bool {
        self.brokers.is_empty()
    }
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Record {
    pub stage: Stage,
    /// Name of the `KafkaMirror`.
    pub mirror: String,
    /// Name of the `ProductionKafka`.
    pub cluster: String,
    /// Strimzi was paused before the switch, so it stays paused after a rollback.
    pub was_paused: bool,
    pub limits: FormerLimits,
    /// Its resourceVersion makes a save fail if another run has saved in between.
    #[serde(skip)]
    stored: ConfigMap,
}

fn config_map_name(old: &OldCluster) -> String {
    format!("{}-productionkafka-switch", old.name)
}

impl Record {
    pub async fn read_or_new(old: &OldCluster) -> Result<Self, CommandError> {
        let name = config_map_name(old);
        if let Some(stored) = old.objects::<ConfigMap>().find(&name).await? {
            let text = stored
                .data
                .as_ref()
                .and_then(|data| data.get(KEY))
                .map_or("", String::as_str);
            let record = serde_json::from_str(text)
                .map_err(|error| CommandError::Failed(format!("ConfigMap {name} has no readable {KEY}: {error}")))?;
            return Ok(Self { stored, ..record });
        }

        let mirror = find_mirror(old).await?;
        let types = old.resource.types.clone().unwrap_or_default();
        let mut stored = ConfigMap::default();
        stored.metadata.name = Some(name);
        stored.owner_references_mut().push(OwnerReference {
            api_version: types.api_version,
            kind: types.kind,
            name: old.name.clone(),
            uid: old.resource.uid().unwrap_or_default(),
            ..OwnerReference::default()
        });

        Ok(Self {
            stage: Stage::Next(Step::Pause),
            mirror: mirror.name_any(),
            cluster: mirror.spec.cluster,
            was_paused: old.is_paused(),
            limits: FormerLimits::default(),
            stored,
        })
    }

    pub const fn is_saved(&self) -> bool {
        self.stored.metadata.resource_version.is_some()
    }

    pub async fn save(&mut self, old: &OldCluster) -> Result<(), CommandError> {
        self.stored.data = Some([(KEY.to_owned(), serde_json::json!(self).to_string())].into());

        let maps = old.objects::<ConfigMap>();
        let name = config_map_name(old);
        let params = PostParams::default();
        self.stored = if self.is_saved() {
            maps.call("update", &name, maps.api.replace(&name, &params, &self.stored))
                .await?
        } else {
            maps.create(&self.stored).await?
        };
        Ok(())
    }

    pub async fn delete(&self, old: &OldCluster) -> Result<(), CommandError> {
        old.objects().delete(&self.stored, DeleteParams::default()).await
    }
}

async fn find_mirror(old: &OldCluster) -> Result<KafkaMirror, CommandError> {
    let service = old.bootstrap_service();
    let mut mirrors = old.objects::<KafkaMirror>().list("").await?;
    mirrors.retain(|mirror| {
        mirror
            .spec
            .source
            .bootstrap_servers
            .iter()
            .any(|address| address.split(['.', ':']).next() == Some(&service))
    });

    match mirrors.as_slice() {
        [mirror] => Ok(mirror.clone()),
        others => Err(CommandError::Failed(format!(
            "{} KafkaMirrors copy from {service}, and a switch needs exactly one: `import strimzi --part mirror` prints it",
            others.len()
        ))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    #[test]
    fn the_record_of_version_0_5_0_opens_whole_at_every_stage() {
        let steps = ["pause", "prepare", "close", "take-over", "redirect", "stop", "clean-up"];
        let stages = steps.map(|step| json!({"next": step}));

        for stage in stages.into_iter().chain([json!("finished"), json!("rollingBack")]) {
            let stored: Value = json!({
                "stage": stage,
                "mirror": "orders",
                "cluster": "orders-pk",
                "wasPaused": true,
                "limits": {"brokers": {"0": null, "1": "2097152"}, "topics": {"audit": null, "payouts": "2000000"}},
            });

            let record: Record = serde_json::from_str(&stored.to_string()).unwrap();
            assert_eq!(json!(record), stored);
        }
    }
}
