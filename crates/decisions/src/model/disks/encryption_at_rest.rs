//! Whether a StorageClass shows that its volumes are encrypted at rest. The operator can only judge what the class
//! says: the provider encrypts every disk, a parameter turns encryption on, or a user vouches for it with an
//! annotation. Anything else counts as not shown.
//!
//! | provisioner | shown by |
//! |---|---|
//! | Google Cloud, Azure and Oracle Cloud disks | always: the provider encrypts every disk |
//! | AWS EBS, Longhorn, Ceph RBD and CephFS | `encrypted: "true"` |
//! | Portworx | `secure: "true"` |
//! | OpenEBS local volumes, vSphere, OpenStack Cinder, any other | the annotation only: the class has no such parameter |

use crate::model::Cluster;
use crate::model::validate::facts::{StorageClassFact, ValidationFacts};
use std::collections::BTreeSet;

/// Annotation of a StorageClass by which a user vouches that its volumes are encrypted. Its value is the reason, such
/// as `disks are LUKS volumes`, or `false`.
pub const ANNOTATION: &str = "productionkafka.dev/encrypted-at-rest";

/// Whether encryption at rest is shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VolumeEncryption {
    /// The evidence.
    Shown(String),
    /// What is missing.
    NotShown(String),
    /// Somebody has stated that the volume isn't encrypted. Without any evidence, it may well be.
    Denied(String),
}

/// The reason of `EncryptedAtRest` without evidence.
pub(crate) const NOT_SHOWN: &str = "NotShown";

impl VolumeEncryption {
    pub fn message(&self) -> &str {
        let (Self::Shown(message) | Self::NotShown(message) | Self::Denied(message)) = self;
        message
    }
}

enum Rule {
    Always(&'static str),
    Parameter(&'static str),
    Silent,
}

fn provisioner_rule(provisioner: &str) -> Option<Rule> {
    Some(match provisioner {
        "pd.csi.storage.gke.io" | "kubernetes.io/gce-pd" => Rule::Always("Google Cloud encrypts every disk"),
        "disk.csi.azure.com" | "kubernetes.io/azure-disk" => Rule::Always("Azure encrypts every managed disk"),
        "blockvolume.csi.oraclecloud.com" => Rule::Always("Oracle Cloud encrypts every block volume"),
        "ebs.csi.aws.com" | "ebs.csi.eks.amazonaws.com" | "kubernetes.io/aws-ebs" | "driver.longhorn.io" => {
            Rule::Parameter("encrypted")
        }
        "pxd.portworx.com" | "kubernetes.io/portworx-volume" => Rule::Parameter("secure"),
        "local.csi.openebs.io"
        | "zfs.csi.openebs.io"
        | "openebs.io/local"
        | "io.openebs.csi-mayastor"
        | "csi.vsphere.vmware.com"
        | "cinder.csi.openstack.org"
        | "kubernetes.io/no-provisioner" => Rule::Silent,
        // Rook puts its operator's namespace in front of the provisioner's name.
        other if other.ends_with("rbd.csi.ceph.com") || other.ends_with("cephfs.csi.ceph.com") => {
            Rule::Parameter("encrypted")
        }
        _ => return None,
    })
}

/// Whether the class shows that its volumes are encrypted.
pub fn judge(class: &StorageClassFact) -> VolumeEncryption {
    let name = &class.name;
    if let Some(why) = class.vouched.as_deref().map(str::trim).filter(|why| !why.is_empty()) {
        return match why {
            "false" => VolumeEncryption::Denied(format!("StorageClass {name} is annotated as not encrypted")),
            why => VolumeEncryption::Shown(format!("StorageClass {name}, vouched for: {why}")),
        };
    }

    let provisioner = &class.provisioner;
    match provisioner_rule(provisioner) {
        Some(Rule::Always(why)) => VolumeEncryption::Shown(format!("StorageClass {name}: {why}")),
        Some(Rule::Parameter(key)) if class.parameters.get(key).is_some_and(|value| value == "true") => {
            VolumeEncryption::Shown(format!("StorageClass {name}: {provisioner} with {key}: \"true\""))
        }
        Some(Rule::Parameter(key)) => VolumeEncryption::NotShown(format!(
            "StorageClass {name} of {provisioner} doesn't say {key}: \"true\""
        )),
        Some(Rule::Silent) => VolumeEncryption::NotShown(format!(
            "StorageClass {name} of {provisioner} doesn't show whether volumes are encrypted"
        )),
        None => VolumeEncryption::NotShown(format!(
            "the operator doesn't know whether provisioner {provisioner} of StorageClass {name} encrypts volumes"
        )),
    }
}

/// The verdict on each StorageClass of the cluster's volumes, existing and requested ones. `None`: the operator can't
/// read StorageClasses.
pub fn of_cluster(cluster: &Cluster, facts: &ValidationFacts) -> Option<Vec<VolumeEncryption>> {
    let classes = facts.storage_classes.as_ref()?;

    let requested = cluster.pools.iter().flat_map(|pool| &pool.volumes);
    let requested = requested.map(|volume| volume.storage_class.as_deref());
    let existing = facts.claims.iter().map(|claim| claim.class.as_deref());
    let named: BTreeSet<&str> = requested
        .chain(existing)
        .filter_map(|name| name.or_else(|| class_of(classes, None).map(|class| class.name.as_str())))
        .collect();

    let verdict = |name: &str| match class_of(classes, Some(name)) {
        Some(class) => judge(class),
        None => VolumeEncryption::NotShown(format!("StorageClass {name} is gone")),
    };
    Some(named.into_iter().map(verdict).collect())
}

/// The class that a PVC gets if it asks for `named`; `None` asks for the default class.
pub fn class_of<'a>(classes: &'a [StorageClassFact], named: Option<&str>) -> Option<&'a StorageClassFact> {
    classes.iter().find(|class| match named {
        Some(name) => class.name == name,
        None => class.default,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    type Parameters = &'static [(&'static str, &'static str)];

    fn class(provisioner: &str, parameters: &[(&str, &str)], vouched: Option<&str>) -> StorageClassFact {
        let to_owned = |(key, value): &(&str, &str)| ((*key).to_owned(), (*value).to_owned());
        StorageClassFact {
            name: "fast".into(),
            default: false,
            expands: true,
            provisioner: provisioner.into(),
            parameters: parameters.iter().map(to_owned).collect(),
            vouched: vouched.map(str::to_owned),
        }
    }

    #[test]
    fn encryption_is_shown_by_the_provider_a_parameter_or_the_annotation_only() {
        let encrypted: &'static [(&str, &str)] = &[("encrypted", "true")];
        let cases: &[(&str, Parameters, Option<&str>, bool)] = &[
            ("pd.csi.storage.gke.io", &[], None, true),
            ("disk.csi.azure.com", &[], None, true),
            ("kubernetes.io/azure-disk", &[], None, true),
            ("blockvolume.csi.oraclecloud.com", &[], None, true),
            ("ebs.csi.aws.com", encrypted, None, true),
            ("ebs.csi.eks.amazonaws.com", encrypted, None, true),
            ("ebs.csi.aws.com", &[("encrypted", "false")], None, false),
            ("ebs.csi.aws.com", &[("kmsKeyId", "k")], None, false),
            ("kubernetes.io/aws-ebs", &[], None, false),
            ("driver.longhorn.io", encrypted, None, true),
            ("driver.longhorn.io", &[], None, false),
            ("rbd.csi.ceph.com", encrypted, None, true),
            ("rook-ceph.rbd.csi.ceph.com", encrypted, None, true),
            ("rook-ceph.cephfs.csi.ceph.com", &[], None, false),
            ("pxd.portworx.com", &[("secure", "true")], None, true),
            ("pxd.portworx.com", encrypted, None, false),
            ("zfs.csi.openebs.io", encrypted, None, false),
            ("local.csi.openebs.io", &[], Some("LUKS below LVM"), true),
            ("somebody.example", encrypted, None, false),
            ("somebody.example", &[], Some("an appliance that encrypts"), true),
            ("somebody.example", &[], Some(" "), false),
            ("pd.csi.storage.gke.io", &[], Some("false"), false),
        ];

        for (provisioner, parameters, vouched, expected) in cases {
            let verdict = judge(&class(provisioner, parameters, *vouched));
            assert_eq!(
                matches!(verdict, VolumeEncryption::Shown(_)),
                *expected,
                "{provisioner} {parameters:?}: {verdict:?}"
            );
        }
    }
}
