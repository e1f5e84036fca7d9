//! The revision of a node. A pod with another revision is outdated.
//!
//! It's the hash of all that only a restart can change, unless the cluster state has a revision for that hash. So a
//! default can be edited where it's rendered: the new operator carries the revisions of the running pods over
//! (`planner::cluster::rolling_update::carried_revisions`), and a node gets the new default with its next restart.

use crate::model::Node;
use crate::render::hashes::hash_of_json;
use crate::render::input::Input;
use crate::render::pods::containers::{CONFIG_HASH, PREPARE};
use crate::render::pods::environment::{FIRST_DAY, SOLE_VOTER};
use crate::render::settings::server_properties::{BOOTSTRAP_SERVERS, metadata_log_limits};
use crate::render::{config_maps, labels, volumes};
use k8s_openapi::api::core::v1::{PodSpec, PodTemplateSpec};

/// The annotations that give the template its revision, and say how it was calculated.
pub(crate) fn annotations(template: &PodTemplateSpec, input: &Input<'_>, node: &Node<'_>) -> [(String, String); 3] {
    let mut template = template.clone();
    if let Some(spec) = &mut template.spec {
        remove_what_needs_no_restart(spec);
    }
    let hash = hash_of_json(&(template, hash_of_files(input, node)));

    let revision = match input.state.observed.carried_revisions.get(&node.id) {
        Some(carried) if carried.hash == hash => carried.revision.clone(),
        _ => hash.clone(),
    };
    [
        (labels::REVISION.to_owned(), revision),
        (labels::TEMPLATE_HASH.to_owned(), hash),
        (labels::RENDERED_BY.to_owned(), labels::OPERATOR_VERSION.to_owned()),
    ]
}

fn remove_what_needs_no_restart(spec: &mut PodSpec) {
    // The name of the ConfigMap and `CONFIG_HASH` also change with the lines that `hash_of_files` leaves out.
    if let Some(volumes) = &mut spec.volumes {
        volumes.retain(|volume| volume.name != volumes::CONFIG);
    }

    let containers = spec.init_containers.iter_mut().flatten().chain(&mut spec.containers);
    for container in containers {
        if container.name == PREPARE {
            container.image = None;
        }

        // Who votes is decided only once, when a volume is formatted or a quorum is recovered.
        if let Some(variables) = &mut container.env {
            variables.retain(|variable| {
                let name = variable.name.as_str();
                name != CONFIG_HASH && name != SOLE_VOTER && !FIRST_DAY.contains(&name)
            });
        }
    }
}

/// Hash of the node's files, without the lines that wait for the next restart: the bootstrap controllers, which a running
/// node knows from the metadata log, and the limits that grow with a volume.
fn hash_of_files(input: &Input<'_>, node: &Node<'_>) -> String {
    let limits = metadata_log_limits(input.cluster, node);
    let can_wait = |line: &str| {
        line.split_once('=')
            .is_some_and(|(key, _)| key == BOOTSTRAP_SERVERS || limits.contains_key(key))
    };

    let mut files = config_maps::files(input, node);
    if let Some(text) = files.get_mut(config_maps::SERVER_PROPERTIES) {
        let kept: Vec<&str> = text.lines().filter(|line| !can_wait(line)).collect();
        *text = kept.join("\n");
    }

    hash_of_json(&files)
}
