//! What a pod template of the user adds to a pod: scheduling, environment, volumes, mounts and name resolution.

use super::file_paths::KEY_MODE;
use k8s_openapi::api::core::v1::{
    CSIVolumeSource, ConfigMapVolumeSource, EmptyDirVolumeSource, EnvVar, EnvVarSource, PodDNSConfig, PodSpec,
    SecretKeySelector, SecretVolumeSource, Volume, VolumeMount,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use productionkafka_api::{ExtraVariable, ExtraVolume, PodTemplate};

/// What every pod of the operator begins with.
pub fn base_spec(template: &PodTemplate) -> PodSpec {
    PodSpec {
        automount_service_account_token: Some(false),
        // Kubernetes would add environment variables for every Service of the namespace, which change with each new
        // Service.
        enable_service_links: Some(false),
        tolerations: non_empty(&template.tolerations),
        node_selector: (!template.node_selector.is_empty()).then(|| template.node_selector.clone()),
        priority_class_name: template.priority_class_name.clone(),
        scheduler_name: template.scheduler_name.clone(),
        image_pull_secrets: non_empty(&template.image_pull_secrets),
        ..PodSpec::default()
    }
}

/// The API server leaves out an empty list.
pub fn non_empty<T: Clone>(items: &[T]) -> Option<Vec<T>> {
    (!items.is_empty()).then(|| items.to_vec())
}

pub fn environment(template: &PodTemplate) -> impl Iterator<Item = EnvVar> {
    template.env.iter().map(variable)
}

fn variable(variable: &ExtraVariable) -> EnvVar {
    let source = variable.value_from.as_ref().map(|source| EnvVarSource {
        secret_key_ref: Some(SecretKeySelector {
            name: source.secret_key_ref.name.clone(),
            key: source.secret_key_ref.key.clone(),
            optional: None,
        }),
        ..EnvVarSource::default()
    });

    EnvVar {
        name: variable.name.clone(),
        value: source.is_none().then(|| variable.value.clone()),
        value_from: source,
    }
}

pub fn volumes(template: &PodTemplate) -> impl Iterator<Item = Volume> {
    template.volumes.iter().map(extra_volume)
}

fn extra_volume(volume: &ExtraVolume) -> Volume {
    Volume {
        name: volume.name.clone(),
        secret: volume.secret.as_ref().map(|files| SecretVolumeSource {
            secret_name: Some(files.secret_name.clone()),
            items: non_empty(&files.items),
            default_mode: Some(KEY_MODE),
            optional: None,
        }),
        config_map: volume.config_map.as_ref().map(|files| ConfigMapVolumeSource {
            name: files.name.clone(),
            items: non_empty(&files.items),
            default_mode: Some(0o444),
            optional: None,
        }),
        empty_dir: volume.empty_dir.as_ref().map(|directory| EmptyDirVolumeSource {
            size_limit: directory.size_limit.as_ref().map(|limit| Quantity(limit.0.clone())),
            medium: None,
        }),
        csi: volume.csi.as_ref().map(|files| CSIVolumeSource {
            driver: files.driver.clone(),
            read_only: Some(true),
            volume_attributes: (!files.volume_attributes.is_empty()).then(|| files.volume_attributes.clone()),
            ..CSIVolumeSource::default()
        }),
        ..Volume::default()
    }
}

pub fn mounts(template: &PodTemplate) -> impl Iterator<Item = VolumeMount> {
    template.volume_mounts.iter().map(|mount| VolumeMount {
        name: mount.name.clone(),
        mount_path: mount.mount_path.clone(),
        read_only: mount.read_only.then_some(true),
        ..VolumeMount::default()
    })
}

pub fn resolver(template: &PodTemplate) -> Option<PodDNSConfig> {
    let config = template.dns_config.as_ref()?;
    Some(PodDNSConfig {
        nameservers: None,
        options: non_empty(&config.options),
        searches: non_empty(&config.searches),
    })
}
