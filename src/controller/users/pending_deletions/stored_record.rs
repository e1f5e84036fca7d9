//! Reads and writes the ConfigMap of a [`UserRecord`]. It outlives the cluster's resource, like the users in Kafka.

use crate::controller::context::Context;
use crate::controller::records::Records;
use crate::error::ReconcileError;
use crate::k8s::apply;
use crate::k8s::apply::applied_cache::ObjectKey;
use productionkafka_decisions::model::ClusterNames;
use productionkafka_decisions::planner::users::record::UserRecord;
use productionkafka_decisions::render::labels::Component;
use productionkafka_decisions::render::{self, ObjectKind};

/// A record, and the version of its ConfigMap.
#[derive(Default)]
pub struct StoredRecord {
    pub(crate) record: UserRecord,
    name: String,
    /// Both are `None` if the ConfigMap doesn't exist.
    version: Option<String>,
    uid: Option<String>,
    is_read: bool,
}

impl StoredRecord {
    /// Reads the ConfigMap with this name if it has changed.
    pub(super) async fn load(
        &mut self,
        context: &Context,
        names: &ClusterNames,
        name: String,
    ) -> Result<(), ReconcileError> {
        let key = ObjectKey::new(ObjectKind::ConfigMap, &names.namespace, &name);
        let watched_version = context.objects.child(&key).map(|meta| meta.resource_version);
        if self.is_read && self.version == watched_version {
            return Ok(());
        }

        let live = Records::read(context, names, name.clone()).await?;
        if !self.is_read || self.version != live.version {
            *self = Self {
                record: UserRecord::read(live.entries),
                name,
                version: live.version,
                uid: live.uid,
                is_read: true,
            };
        }
        Ok(())
    }

    /// Replaces exactly the version that was read, if the record has changed. An empty one is deleted.
    pub(super) async fn save(&mut self, context: &Context, names: &ClusterNames) -> Result<(), ReconcileError> {
        if !self.is_read || !self.record.is_changed {
            return Ok(());
        }

        self.is_read = false;
        let texts = self.record.texts();
        if texts.is_empty() {
            if let Some(uid) = &self.uid {
                let key = ObjectKey::new(ObjectKind::ConfigMap, &names.namespace, &self.name);
                apply::delete(context, &key, uid).await?;
            }
            self.version = None;
            self.uid = None;
        } else {
            let child = render::records_config_map(names, &self.name, Component::Credentials, texts);
            let written = apply::create_or_replace(context, &names.namespace, &child, self.version.as_deref()).await?;
            self.version = written.metadata.resource_version;
            self.uid = written.metadata.uid;
        }

        self.record.is_changed = false;
        self.is_read = true;
        Ok(())
    }

    /// The same, for steps that must go on after a failure. Returns whether the ConfigMap has the record.
    pub(crate) async fn try_to_save(&mut self, context: &Context, names: &ClusterNames) -> bool {
        if let Err(error) = self.save(context, names).await {
            tracing::warn!(name = self.name, error = %error.chain(), "can't write a record of users; it's tried again");
        }
        self.is_read
    }

    /// What the cluster's status says about an entry that can't be read.
    pub(super) fn problem(&self) -> Option<String> {
        let (entry, why) = self.record.first_unreadable()?;
        Some(format!(
            "a deleted user may keep its access, because the entry {entry} of ConfigMap {} can't be read; correct or remove \
             it: {why}",
            self.name
        ))
    }
}
