//! Checks that all volumes are shown to be encrypted at rest, if the spec requires it.

use crate::model::disks::encryption_at_rest::{ANNOTATION, VolumeEncryption, class_of, judge};
use crate::model::validate::facts::ValidationFacts;
use crate::model::validate::findings::Findings;
use productionkafka_api::{EncryptionRequirement, ProductionKafkaSpec};

pub fn check(spec: &ProductionKafkaSpec, facts: &ValidationFacts, findings: &mut Findings) {
    if spec.security.encryption_at_rest.requirement == EncryptionRequirement::Report {
        return;
    }
    let Some(classes) = &facts.storage_classes else {
        findings.add(
            "spec.security.encryptionAtRest.requirement",
            "is Require, and the operator may not read StorageClasses: give it the right (rbac.clusterScoped), or use \
             Report",
        );
        return;
    };

    for pool in &spec.node_pools {
        for (index, volume) in pool.storage.volumes.iter().enumerate() {
            // A missing class is reported elsewhere.
            let class = class_of(classes, volume.storage_class_name.as_deref());
            if let Some(VolumeEncryption::NotShown(why) | VolumeEncryption::Denied(why)) = class.map(judge) {
                findings.add(
                    format!(
                        "spec.nodePools[{}].storage.volumes[{index}].storageClassName",
                        pool.name
                    ),
                    format!(
                        "isn't shown to be encrypted at rest: {why}; choose another or annotate it with {ANNOTATION}"
                    ),
                );
            }
        }
    }
}
