//! Describes the restarts of a forecast, by comparing each running pod with its new template.

use super::draft::Draft;
use super::{Hold, PodRestart, Preview, RestartStep, SettingChange, settings};
use crate::controller::cluster::render_cache::RenderedCluster;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::apply::{HashedObject, compare};
use crate::k8s::request;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use productionkafka_decisions::planner::cluster::forecast::Forecast;
use productionkafka_decisions::planner::rolling_update::{PodToRestart, RestartReason};
use productionkafka_decisions::render::{CONFIG_HASH, ObjectKind, PREPARE, labels};
use serde_json::Value;

pub struct PodComparison<'a> {
    pub draft: &'a Draft<'a>,
    pub rendered: &'a RenderedCluster,
    pub live: &'a [Pod],
}

impl PodComparison<'_> {
    pub async fn describe(&self, forecast: &Forecast, preview: &mut Preview) -> Result<(), ReconcileError> {
        for step in &forecast.restarts {
            let mut pods = Vec::new();
            for chosen in &step.pods {
                pods.push(self.preview_pod_restart(chosen).await?);
            }
            let warnings = step.warnings.iter().map(ToString::to_string).collect();
            preview.restarts.push(RestartStep { pods, warnings });
        }

        for block in &forecast.blocks {
            let step = block.restart.and_then(|index| preview.restarts.get(index));
            let before = step.and_then(|step| step.pods.first()).map(|pod| pod.pod.clone());
            let why = block.message.clone();
            preview.holds.push(Hold { before, why });
        }

        for chosen in &forecast.blocked_pods {
            preview.left.push(self.preview_pod_restart(chosen).await?);
        }

        Ok(())
    }

    async fn preview_pod_restart(&self, chosen: &PodToRestart) -> Result<PodRestart, ReconcileError> {
        let node = self.draft.input.node(chosen.node);
        let set = node.map_or_default(|node| node.names.stateful_set);
        let pod = format!("{set}-0");

        let live = self.live.iter().find(|live| live.name_any() == pod);
        let wanted = self.rendered.stateful_sets.iter().find(|desired| desired.name == set);
        let wanted = wanted.map(HashedObject::object).transpose()?;
        let template = wanted.as_ref().and_then(|set| set.body.pointer("/spec/template"));

        let mut differs = Vec::new();
        let mut settings = Vec::new();
        if let (Some(live), Some(template)) = (live, template) {
            differs = compare::differences(&serde_json::to_value(live).unwrap_or_default(), template);
            settings = self.read_setting_changes(live, template, &differs).await?;
        }

        Ok(PodRestart {
            node: chosen.node,
            pod,
            reasons: chosen.why.iter().map(|why| why.name()).collect(),
            parts: changed_pod_parts(&chosen.why, &differs),
            settings,
        })
    }

    /// Changes in `server.properties`, if the pod gets another ConfigMap.
    async fn read_setting_changes(
        &self,
        live: &Pod,
        template: &Value,
        differs: &[String],
    ) -> Result<Vec<SettingChange>, ReconcileError> {
        let Some(volume) = differs.iter().find_map(|path| volume_of(path)) else {
            return Ok(Vec::new());
        };

        let volumes = live.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
        let mut maps = volumes
            .filter(|mounted| mounted.name == volume)
            .filter_map(|mounted| mounted.config_map.as_ref());
        let Some(old) = maps.next().map(|map| map.name.clone()) else {
            return Ok(Vec::new());
        };

        let key = ObjectKey::new(ObjectKind::ConfigMap, &self.draft.input.cluster.names.namespace, &old);
        let old = request::get(self.draft.context, &key).await?;
        let old = old.and_then(|old| properties(&old.data).map(str::to_owned));

        let new = self
            .config_map(template, volume)
            .map(HashedObject::object)
            .transpose()?;
        let new = new.as_ref().and_then(|map| properties(&map.body));

        Ok(match (old, new) {
            (Some(old), Some(new)) => settings::of_files(&old, new),
            _ => Vec::new(),
        })
    }

    fn config_map(&self, template: &Value, volume: &str) -> Option<&HashedObject> {
        let volumes = template.pointer("/spec/volumes")?.as_array()?;
        let is_named = |mounted: &&Value| mounted.get("name").and_then(Value::as_str) == Some(volume);
        let name = volumes.iter().find(is_named)?.pointer("/configMap/name")?.as_str()?;
        let mut children = self.rendered.children();
        children.find(|child| child.kind == ObjectKind::ConfigMap && child.name == name)
    }
}

fn properties(map: &Value) -> Option<&str> {
    map.pointer("/data/server.properties")?.as_str()
}

/// The name of the volume, if the path says that it mounts another ConfigMap.
fn volume_of(path: &str) -> Option<&str> {
    path.strip_prefix("spec.volumes[")?.strip_suffix("].configMap.name")
}

/// Names of the parts of the pod that differ, without duplicates.
fn changed_pod_parts(why: &[RestartReason], differs: &[String]) -> Vec<String> {
    let from_reasons = why.iter().filter_map(|reason| match reason {
        RestartReason::ImageChanged => Some("image"),
        RestartReason::CertificateRenewed | RestartReason::CertificateEnded => Some("certificate"),
        RestartReason::VolumeChanged
        | RestartReason::FileSystemResizePending
        | RestartReason::OfflineVolumeEnlarged => Some("volume"),
        RestartReason::TokenIssuerChanged => Some("issuer of tokens"),
        RestartReason::ManualRestart => Some("asked for"),
        RestartReason::ConfigChanged => None,
    });

    // A new image can come with other changes, so the templates are compared then, too.
    let changed = [RestartReason::ConfigChanged, RestartReason::ImageChanged];
    let is_compared = why.iter().any(|reason| changed.contains(reason));
    let compared: &[String] = if is_compared { differs } else { &[] };
    let from_template = compared.iter().filter_map(|path| part(path));

    let mut parts: Vec<String> = Vec::new();
    for name in from_reasons.map(str::to_owned).chain(from_template) {
        if !parts.contains(&name) {
            parts.push(name);
        }
    }

    if parts.is_empty() {
        parts.push("template".to_owned());
    }
    parts
}

/// The part that a path belongs to; `None` if its change alone doesn't cause a restart.
fn part(path: &str) -> Option<String> {
    let annotation = |name: &str| format!("metadata.annotations.{name}");
    let prepare = format!("spec.initContainers[{PREPARE}].image");
    let marks = [
        labels::REVISION,
        labels::CERTIFICATE,
        labels::IMAGE,
        labels::TEMPLATE_HASH,
        labels::RENDERED_BY,
    ]
    .map(annotation);

    if marks.iter().any(|mark| path == mark) || path == prepare {
        return None;
    }
    if volume_of(path).is_some() || path.contains(CONFIG_HASH) {
        return Some("configuration".to_owned());
    }
    if path.ends_with("].image") {
        return Some("image".to_owned());
    }
    Some(format!("template ({path})"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restart_names_the_parts_of_the_pod_that_differ() {
        let paths = |all: &[&str]| -> Vec<String> { all.iter().map(|path| (*path).to_owned()).collect() };
        let config = RestartReason::ConfigChanged;
        let image = RestartReason::ImageChanged;
        let revision = "metadata.annotations.productionkafka.dev/revision";

        for (why, differs, expected) in [
            (
                vec![config],
                paths(&[revision, "spec.volumes[config].configMap.name"]),
                paths(&["configuration"]),
            ),
            (
                vec![image],
                paths(&["spec.containers[kafka].image", "spec.initContainers[format].image"]),
                paths(&["image"]),
            ),
            (
                vec![config],
                paths(&["spec.containers[kafka].resources.limits.memory"]),
                paths(&["template (spec.containers[kafka].resources.limits.memory)"]),
            ),
            (vec![config], paths(&[revision]), paths(&["template"])),
            (
                vec![RestartReason::CertificateRenewed],
                paths(&["spec.initContainers[prepare].image"]),
                paths(&["certificate"]),
            ),
            (vec![RestartReason::ManualRestart], paths(&[]), paths(&["asked for"])),
        ] {
            assert_eq!(changed_pod_parts(&why, &differs), expected, "{why:?} {differs:?}");
        }
    }
}
