//! Validates node pools: names, roles, ids, volumes, memory and scheduling.

pub(super) mod node_ids;

use super::disks::volumes;
use super::facts::{ExistingNode, ValidationFacts};
use super::findings::Findings;
use super::metadata;
use super::pods::pod_template;
use super::settings::jvm;
use crate::model::pool::BLOCK;
use crate::model::quantities::{self, MIB};
use crate::model::{Pool, Roles, VolumeClaim};
use productionkafka_api::{NodePool, ProductionKafkaSpec, Quantity, Resources, Role, Volume};
use std::collections::BTreeSet;

/// Minimum memory of a Kafka container in bytes: a heap of 128 MiB, metaspace, threads and direct buffers.
const LEAST_MEMORY: u64 = 512 * MIB;
/// Memory of a pool without a request or limit.
const DEFAULT_MEMORY: &str = "2Gi";
/// Largest heap in MiB that `auto` selects. Above it, Kafka benefits more from the page cache.
const LARGEST_HEAP_MIB: u64 = 6 * 1024;

pub fn check(spec: &ProductionKafkaSpec, facts: &ValidationFacts, findings: &mut Findings) -> Vec<Pool> {
    let mut names = BTreeSet::new();
    for pool in &spec.node_pools {
        if !names.insert(&pool.name) {
            findings.add(
                format!("spec.nodePools[{}]", pool.name),
                "two pools have this name: rename one",
            );
        }
    }

    check_roles(spec, findings);
    spec.node_pools
        .iter()
        .map(|pool| check_pool(pool, spec, facts, findings))
        .collect()
}

fn check_roles(spec: &ProductionKafkaSpec, findings: &mut Findings) {
    let pools = spec
        .node_pools
        .iter()
        .filter(|pool| pool.roles.contains(&Role::Controller));
    let controllers = pools.fold(0_i32, |sum, pool| sum.saturating_add(pool.replicas));
    if !matches!(controllers, 1 | 3 | 5 | 7) {
        findings.add(
            "spec.nodePools",
            format!(
                "{controllers} controllers together: use 1, 3, 5 or 7; an even number tolerates no more failures than \
                 one fewer"
            ),
        );
    }

    if !spec.node_pools.iter().any(|pool| pool.roles.contains(&Role::Broker)) {
        findings.add("spec.nodePools", "no pool has the role Broker: add one");
    }
}

fn check_pool(pool: &NodePool, spec: &ProductionKafkaSpec, facts: &ValidationFacts, findings: &mut Findings) -> Pool {
    let path = format!("spec.nodePools[{}]", pool.name);
    let roles = Roles {
        controller: pool.roles.contains(&Role::Controller),
        broker: pool.roles.contains(&Role::Broker),
    };

    check_pool_counts(pool, &path, findings);
    pod_template::check(&pool.template, &format!("{path}.template"), facts, findings);
    metadata::of_claims(
        &pool.storage.persistent_volume_claims,
        &format!("{path}.storage.persistentVolumeClaims"),
        findings,
    );

    let resources = checked_resources(&pool.resources, &path, findings);
    let memory = resources
        .limits
        .get("memory")
        .and_then(quantities::bytes)
        .unwrap_or(LEAST_MEMORY);
    let heap = match &pool.jvm.heap {
        Some(own) => HeapField {
            size: own,
            path: format!("{path}.jvm.heap"),
            inheriting_pool: None,
        },
        None => HeapField {
            size: &spec.tuning.jvm.heap,
            path: "spec.tuning.jvm.heap".to_owned(),
            inheriting_pool: Some(&path),
        },
    };

    Pool {
        name: pool.name.clone(),
        roles,
        replicas: pool.replicas,
        first_node_id: pool.first_node_id,
        excluded: pool.excluded_node_ids.iter().copied().collect(),
        volumes: checked_volume_claims(pool, &path, facts, findings),
        claim_metadata: pool.storage.persistent_volume_claims.clone(),
        reclaim: volumes::reclaim(pool, &path, facts, findings),
        heap_mib: checked_heap_mib(&heap, memory, findings),
        jvm_options: jvm::of_pool(&pool.jvm.options, &format!("{path}.jvm"), findings),
        resources,
        template: pool.template.clone(),
    }
}

/// Repeats checks of the CRD's schema for resources that haven't passed through an API server.
fn check_pool_counts(pool: &NodePool, path: &str, findings: &mut Findings) {
    if pool.roles.is_empty() {
        findings.add(format!("{path}.roles"), "is empty: use Controller, Broker or both");
    }
    if !(0..=BLOCK).contains(&pool.replicas) {
        findings.add(format!("{path}.replicas"), format!("isn't between 0 and {BLOCK}"));
    }

    let excluded: BTreeSet<i32> = pool.excluded_node_ids.iter().copied().collect();
    let nodes = usize::try_from(pool.replicas.min(BLOCK)).unwrap_or_default();
    if !excluded.is_empty() && nodes + excluded.len() > BLOCK.unsigned_abs() as usize {
        findings.add(
            format!("{path}.excludedNodeIds"),
            format!("leaves too few of the pool's {BLOCK} ids: take out those whose node is gone for good"),
        );
    }

    if pool.storage.volumes.is_empty() {
        findings.add(format!("{path}.storage.volumes"), "is empty: a Kafka node needs a disk");
    }
}

fn checked_volume_claims(
    pool: &NodePool,
    path: &str,
    facts: &ValidationFacts,
    findings: &mut Findings,
) -> Vec<VolumeClaim> {
    let mut claims = Vec::new();
    for (index, volume) in pool.storage.volumes.iter().enumerate() {
        let at = format!("{path}.storage.volumes[{index}]");
        match quantities::bytes(&volume.size) {
            None => findings.add(
                format!("{at}.size"),
                format!("{:?} isn't a size: write for example 100Gi", volume.size.0),
            ),
            Some(bytes) if bytes < 256 * MIB => {
                findings.add(
                    format!("{at}.size"),
                    format!("{} is too small: at least 256Mi", volume.size.0),
                );
            }
            Some(_) => {}
        }

        if asks_for_volumes(pool, index, volume, facts) {
            storage_class(volume.storage_class_name.as_deref(), &at, facts, findings);
        }
        volumes::max_size(pool, volume, &at, facts, findings);
        volumes::attributes_class(volume, &at, facts, findings);

        claims.push(VolumeClaim {
            size: volume.size.0.clone(),
            max_size: volume.max_size.as_ref().map(|size| size.0.clone()),
            storage_class: volume.storage_class_name.clone(),
            attributes_class: volume.volume_attributes_class_name.clone(),
        });
    }
    claims
}

/// Whether at least one node of the pool still needs a volume of this class. If not, the class needn't exist any more.
fn asks_for_volumes(pool: &NodePool, index: usize, volume: &Volume, facts: &ValidationFacts) -> bool {
    let Some(state) = &facts.state else { return true };

    let nodes = facts.existing.iter().filter(|node| node.pool == pool.name);
    let has_volume = |node: &&ExistingNode| {
        let disks = state.disks.get(&node.id);
        let disk = disks.and_then(|disks| disks.disks.get(index));
        disk.is_some_and(|disk| disk.class == volume.storage_class_name)
    };
    let wanted = usize::try_from(pool.replicas).unwrap_or_default();
    nodes.filter(has_volume).count() < wanted
}

fn storage_class(name: Option<&str>, at: &str, facts: &ValidationFacts, findings: &mut Findings) {
    let Some(classes) = &facts.storage_classes else { return };
    let known = || {
        classes
            .iter()
            .map(|class| class.name.as_str())
            .collect::<Vec<_>>()
            .join(", ")
    };

    match name {
        Some(name) if !classes.iter().any(|class| class.name == name) => findings.add(
            format!("{at}.storageClassName"),
            format!(
                "there's no StorageClass {name}: create it or choose one of: {}",
                known()
            ),
        ),
        None if !classes.iter().any(|class| class.default) => findings.add(
            format!("{at}.storageClassName"),
            format!("there's no default StorageClass: name one of: {}", known()),
        ),
        _ => {}
    }
}

/// Resources of the pool with defaults. If only the request or only the limit of memory is given, both get that value.
fn checked_resources(given: &Resources, path: &str, findings: &mut Findings) -> Resources {
    for (kind, list) in [("requests", &given.requests), ("limits", &given.limits)] {
        for (name, quantity) in list {
            if quantities::milli(quantity).is_none() {
                let at = format!("{path}.resources.{kind}.{name}");
                findings.add(
                    at,
                    format!("{:?} isn't a quantity: write for example 500m or 4Gi", quantity.0),
                );
            }
        }
    }

    let mut resources = given.clone();
    let memory = given.limits.get("memory").or(given.requests.get("memory")).cloned();
    let memory = memory.unwrap_or_else(|| Quantity(DEFAULT_MEMORY.into()));
    resources
        .limits
        .entry("memory".into())
        .or_insert_with(|| memory.clone());
    resources.requests.entry("memory".into()).or_insert(memory);
    resources
        .requests
        .entry("cpu".into())
        .or_insert_with(|| Quantity("500m".into()));

    for (name, limit) in &resources.limits {
        let request = resources.requests.get(name).and_then(quantities::milli);
        if let (Some(request), Some(limit)) = (request, quantities::milli(limit))
            && request > limit
        {
            findings.add(
                format!("{path}.resources.requests.{name}"),
                "is above the limit: lower it or raise the limit",
            );
        }
    }

    let memory_limit = resources.limits.get("memory").and_then(quantities::bytes);
    if memory_limit.is_some_and(|bytes| bytes < LEAST_MEMORY) {
        findings.add(
            format!("{path}.resources.limits.memory"),
            "is too little for a Kafka node: at least 512Mi",
        );
    }

    resources
}

/// The field from which a pool gets the size of its heap.
struct HeapField<'a> {
    size: &'a str,
    path: String,
    /// The pool's path, if the field is for all pools.
    inheriting_pool: Option<&'a str>,
}

/// Heap in MiB. `auto` is a quarter of the memory, at least 256 MiB and at most 6 GiB. A configured heap may have up
/// to three quarters of the memory.
fn checked_heap_mib(field: &HeapField<'_>, memory: u64, findings: &mut Findings) -> u64 {
    let text = field.size;
    let memory_mib = memory / MIB;
    if text == "auto" {
        return (memory_mib / 4).clamp(256, LARGEST_HEAP_MIB);
    }

    let Some(asked) = heap_mib(text) else {
        findings.add(
            &field.path,
            format!("{text:?} isn't a size: write auto, or for example 4g or 512m"),
        );
        return 0;
    };

    if asked < 128 || asked > memory_mib / 4 * 3 {
        let pool = field.inheriting_pool.map(|pool| format!(" ({pool})"));
        findings.add(
            format!("{}{}", field.path, pool.unwrap_or_default()),
            format!("{text} doesn't fit: between 128m and three quarters of the {memory_mib} MiB memory limit"),
        );
    }
    asked
}

/// Parses a heap size such as `512m` or `4g`, in MiB.
fn heap_mib(text: &str) -> Option<u64> {
    let (number, factor) = match text.strip_suffix('g') {
        Some(number) => (number, 1024),
        None => (text.strip_suffix('m')?, 1),
    };
    number.parse::<u64>().ok()?.checked_mul(factor)
}
