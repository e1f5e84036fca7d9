//! The cluster CA and the clients CA. They're created before the first node starts. Afterwards only a CA rotation changes
//! them: without the old CA, no node would trust another. If a CA is lost, the operator reports that and only stops what
//! needs the CA's key.
//!
//! A CA that comes from an external Secret is copied, and changes of that Secret are followed (`external_ca`).
//!
//! The Secret of a CA has the signing CA (`ca.crt`, `ca.key`). During a rotation it also has the next CA (`next.crt`,
//! `next.key`) or the former one (`former.crt`), and the time of the last step (`since`). `answered` is the time of the
//! last rotation request that was carried out. So each step is a single write.

use super::external_ca;
use super::keys::{CA, CLIENTS_CA, CLUSTER_CA, ORGANISATION, StoredLeaf, algorithm, off_thread};
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply;
use crate::k8s::exact_fields::{FORMER, SINCE};
use crate::k8s::secrets::{self, SecretData};
use crate::model::names::cluster_key;
use crate::model::{Cluster, ClusterNames, ClusterState};
use crate::pki::{AuthorityRequest, CaRotation, CertificateAuthority, OtherCa, are_stacked, trusts};
use crate::render::{self, DesiredObject, ObjectKind};
use std::collections::BTreeMap;

/// Renders the Secret of a CA.
type RenderSecret = fn(&ClusterNames, &BTreeMap<String, String>) -> DesiredObject;

/// A CA and the certificates to trust. The CA itself is missing while it's lost.
#[derive(Clone, Debug)]
pub struct StoredCa {
    rotation: Option<Box<CaRotation>>,
    /// Trusted certificates. While the CA is lost, they come from the Secrets of the certificates that it has signed.
    trusted: Option<String>,
    /// The same, with the certificates of their issuers.
    public: Option<String>,
    /// What is wrong with the CA, and what to do.
    loss: Option<String>,
}

impl StoredCa {
    pub(crate) fn whole(rotation: CaRotation) -> Self {
        Self {
            trusted: Some(rotation.trusted()),
            public: Some(rotation.public()),
            rotation: Some(Box::new(rotation)),
            loss: None,
        }
    }

    /// The CA that signs.
    pub fn signer(&self) -> Option<&CertificateAuthority> {
        self.rotation().map(|rotation| &rotation.signer)
    }

    pub fn rotation(&self) -> Option<&CaRotation> {
        self.rotation.as_deref()
    }

    /// All certificates that nodes trust, in PEM.
    pub fn trusted(&self) -> Option<&str> {
        self.trusted.as_deref()
    }

    /// All certificates that applications must trust, in PEM.
    pub fn public(&self) -> Option<&str> {
        self.public.as_deref()
    }

    pub fn loss(&self) -> Option<&str> {
        self.loss.as_deref()
    }

    /// Whether a CA rotation is in progress.
    pub fn is_changing(&self) -> bool {
        self.rotation().is_some_and(|rotation| rotation.beside.is_some())
    }
}

/// Certificates by name of their Secret.
type Leaves = BTreeMap<String, StoredLeaf>;

/// Returns the cluster CA and the clients CA: cached, read, or created if the cluster has never started.
pub async fn both(
    context: &Context,
    cluster: &Cluster,
    state: &ClusterState,
    known: Option<(&StoredCa, &StoredCa)>,
    leaves: &Leaves,
) -> Result<(StoredCa, StoredCa), ReconcileError> {
    let trusted = |keys: &[&str]| {
        let mut all = leaves.values().flat_map(|leaf| &leaf.data.0);
        all.find(|(key, _)| keys.contains(&key.as_str()))
            .map(|(_, pem)| pem.clone())
    };
    let started = has_started(context, cluster, state);
    if !started && known.is_none() {
        reject_stacked(context, cluster).await?;
    }
    let names = &cluster.names;
    let of = async |known: Option<&StoredCa>, wanted: DesiredCa| match known {
        Some(known) if known.rotation.is_some() => Ok(known.clone()),
        _ => load(context, cluster, started, wanted).await,
    };
    let cluster_ca = DesiredCa {
        name: names.cluster_ca(),
        secret: render::cluster_ca_secret,
        trusted: trusted(&[CA, CLUSTER_CA]),
        given: cluster.security.authorities.cluster.clone(),
    };
    let clients_ca = DesiredCa {
        name: names.clients_ca(),
        secret: render::clients_ca_secret,
        trusted: trusted(&[CLIENTS_CA]),
        given: cluster.security.authorities.clients.clone(),
    };
    let cluster_ca = of(known.map(|(cluster, _)| cluster), cluster_ca);
    let clients_ca = of(known.map(|(_, clients)| clients), clients_ca);
    futures::future::try_join(cluster_ca, clients_ca).await
}

/// Checks the external CAs of a new cluster before they're copied.
async fn reject_stacked(context: &Context, cluster: &Cluster) -> Result<(), ReconcileError> {
    let (Some(of_cluster), Some(of_clients)) = (
        &cluster.security.authorities.cluster,
        &cluster.security.authorities.clients,
    ) else {
        return Ok(());
    };
    let namespace = &cluster.names.namespace;
    let one = external_ca::read(context, namespace, of_cluster).await?;
    let one = one.map_err(|problem| content(cluster, of_cluster, problem))?;
    let other = external_ca::read(context, namespace, of_clients).await?;
    let other = other.map_err(|problem| content(cluster, of_clients, problem))?;
    if are_stacked(&CaRotation::alone(one), &CaRotation::alone(other)) {
        return Err(content(cluster, of_clients, external_ca::STACKED.to_owned()));
    }
    Ok(())
}

struct DesiredCa {
    name: String,
    secret: RenderSecret,
    /// Certificate of the CA that the nodes trust.
    trusted: Option<String>,
    /// External Secret that the CA comes from.
    given: Option<String>,
}

/// Whether `both` would create no CA.
pub async fn are_made(context: &Context, cluster: &Cluster, state: &ClusterState) -> Result<bool, ReconcileError> {
    if has_started(context, cluster, state) {
        return Ok(true);
    }
    let (namespace, names) = (&cluster.names.namespace, &cluster.names);
    let (one, other) = (names.cluster_ca(), names.clients_ca());
    let read = futures::future::try_join(
        secrets::read(context, namespace, &one),
        secrets::read(context, namespace, &other),
    );
    let (one, other) = read.await?;
    Ok(one.is_some() && other.is_some())
}

/// Whether a node may have started. From then on the nodes trust the existing CAs.
fn has_started(context: &Context, cluster: &Cluster, state: &ClusterState) -> bool {
    let children = context.objects.children_of(&cluster_key(&cluster.names));
    state.bootstrapped || children.iter().any(|(child, _)| child.kind == ObjectKind::StatefulSet)
}

async fn load(
    context: &Context,
    cluster: &Cluster,
    started: bool,
    wanted: DesiredCa,
) -> Result<StoredCa, ReconcileError> {
    let (namespace, name) = (&cluster.names.namespace, &wanted.name);
    let problem = match secrets::read(context, namespace, name).await? {
        Some(data) => match parse(&data) {
            Err(problem) => problem,
            Ok(rotation) => {
                let is_known = |pem: &str| !trusts(pem).is_disjoint(&trusts(&rotation.signer.own_pem()));
                if !started || wanted.trusted.as_deref().is_none_or(is_known) {
                    return Ok(StoredCa::whole(rotation));
                }
                "has another CA than the one that the nodes trust".to_owned()
            }
        },
        None if started => "is missing, and a new CA would disconnect every node".to_owned(),
        None => return make(context, cluster, &wanted).await,
    };
    let why = format!(
        "Secret {namespace}/{name} {problem}: restore it from a backup, with its labels; until then the operator creates and \
         renews no certificates, and everything else continues"
    );
    Ok(StoredCa {
        rotation: None,
        public: wanted.trusted.clone(),
        trusted: wanted.trusted,
        loss: Some(why),
    })
}

async fn make(context: &Context, cluster: &Cluster, wanted: &DesiredCa) -> Result<StoredCa, ReconcileError> {
    let (namespace, name) = (&cluster.names.namespace, &wanted.name);
    let made = match &wanted.given {
        Some(secret) => {
            let given = external_ca::read(context, namespace, secret).await?;
            given.map_err(|problem| content(cluster, secret, problem))?
        }
        None => generate(context, cluster, name, name.clone()).await?,
    };
    let made = CaRotation::alone(made);
    let secret = (wanted.secret)(&cluster.names, &texts(&made));
    if apply::create(context, namespace, &secret).await?.is_some() {
        return Ok(StoredCa::whole(made));
    }
    let theirs = secrets::read(context, namespace, name).await?;
    let theirs = parse(&theirs.unwrap_or(SecretData(BTreeMap::new())));
    let theirs = theirs.map_err(|problem| content(cluster, name, problem))?;
    Ok(StoredCa::whole(theirs))
}

/// Creates a CA with a new key. `what` is the name of its Secret.
pub(crate) async fn generate(
    context: &Context,
    cluster: &Cluster,
    what: &str,
    common_name: String,
) -> Result<CertificateAuthority, ReconcileError> {
    let request = AuthorityRequest {
        common_name,
        organisation: Some(ORGANISATION.to_owned()),
        algorithm: algorithm(cluster.security.key_algorithm),
        lifetime: cluster.security.ca_lifetime,
    };
    let now = context.now();
    off_thread(what, move || CertificateAuthority::generate(&request, now)).await
}

pub(super) fn content(cluster: &Cluster, name: &str, problem: String) -> ReconcileError {
    ReconcileError::Content {
        kind: "Secret",
        namespace: cluster.names.namespace.clone(),
        name: name.to_owned(),
        problem,
    }
}

const NEXT: (&str, &str) = ("next.crt", "next.key");
const ANSWERED: &str = "answered";

fn parse(data: &SecretData) -> Result<CaRotation, String> {
    let text = |key: &str| data.0.get(key).map(String::as_str).unwrap_or_default();
    let signer = CertificateAuthority::from_pem(text("ca.crt"), text("ca.key"));
    let signer = signer.map_err(|error| format!("can't be used ({error})"))?;
    // A missing or unreadable time counts as long ago: a mistake in the Secret doesn't delay the rotation.
    let since = text(SINCE).trim().parse().unwrap_or(jiff::Timestamp::UNIX_EPOCH);
    // The next CA may still be in the Secret after it has become the signing one. It isn't used again.
    let is_new = |next: &CertificateAuthority| next.key_pem() != signer.key_pem();
    let beside = match (given_next(data)?.filter(is_new), text(FORMER)) {
        (Some(ca), _) => Some(OtherCa::Next {
            ca: Box::new(ca),
            since,
        }),
        (None, "") => None,
        (None, former) => Some(OtherCa::Former {
            cert_pem: former.to_owned(),
            since,
        }),
    };
    Ok(CaRotation {
        signer,
        beside,
        answered: text(ANSWERED).trim().parse().ok(),
    })
}

/// Returns the next CA that the operator or somebody else has put into the Secret.
fn given_next(data: &SecretData) -> Result<Option<CertificateAuthority>, String> {
    let (Some(cert), Some(key)) = (data.0.get(NEXT.0), data.0.get(NEXT.1)) else {
        return Ok(None);
    };
    let next = CertificateAuthority::from_pem(cert, key);
    next.map(Some)
        .map_err(|error| format!("holds {} and {} that can't be used ({error})", NEXT.0, NEXT.1))
}

/// Returns the next CA that somebody else has put into the Secret.
pub(crate) async fn next_of_others(
    context: &Context,
    cluster: &Cluster,
    name: &str,
) -> Result<Option<CertificateAuthority>, ReconcileError> {
    let data = secrets::read(context, &cluster.names.namespace, name).await?;
    let next = data.map(|data| given_next(&data)).transpose();
    Ok(next.map_err(|problem| content(cluster, name, problem))?.flatten())
}

/// The content of a CA's Secret.
pub fn texts(rotation: &CaRotation) -> BTreeMap<String, String> {
    let signer = &rotation.signer;
    let mut texts = BTreeMap::from([
        ("ca.crt".to_owned(), signer.cert_pem().to_owned()),
        ("ca.key".to_owned(), signer.key_pem().expose().to_owned()),
    ]);
    texts.extend(rotation.answered.map(|asked| (ANSWERED.to_owned(), asked.to_string())));
    match &rotation.beside {
        Some(OtherCa::Next { ca, since }) => texts.extend([
            (NEXT.0.to_owned(), ca.cert_pem().to_owned()),
            (NEXT.1.to_owned(), ca.key_pem().expose().to_owned()),
            (SINCE.to_owned(), since.to_string()),
        ]),
        Some(OtherCa::Former { cert_pem, since }) => texts.extend([
            (FORMER.to_owned(), cert_pem.clone()),
            (SINCE.to_owned(), since.to_string()),
        ]),
        None => {}
    }
    texts
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::pki::KeyAlgorithm;

    /// Created nine hours after the Unix epoch, valid for 1,000 hours.
    pub fn authority(name: &str) -> CertificateAuthority {
        let request = AuthorityRequest {
            common_name: name.into(),
            organisation: None,
            algorithm: KeyAlgorithm::EcdsaP256,
            lifetime: std::time::Duration::from_hours(1_000),
        };
        CertificateAuthority::generate(
            &request,
            jiff::Timestamp::UNIX_EPOCH + jiff::SignedDuration::from_hours(9),
        )
        .unwrap()
    }

    fn stage(data: &BTreeMap<String, String>) -> &'static str {
        match parse(&SecretData(data.clone())).unwrap().beside {
            None => "alone",
            Some(OtherCa::Next { .. }) => "next",
            Some(OtherCa::Former { .. }) => "former",
        }
    }

    #[test]
    fn the_secret_of_a_ca_is_read_as_written_at_every_stage_of_a_rotation() {
        let since = jiff::Timestamp::UNIX_EPOCH + jiff::SignedDuration::from_hours(20);
        let alone = CaRotation::alone(authority("a"));
        let both = alone.clone().begun(authority("b"), since, Some(since));
        let switched = both.clone().switched(since);
        let finished = switched.clone().finished();
        let stages = [
            (alone, "alone"),
            (both, "next"),
            (switched, "former"),
            (finished, "alone"),
        ];
        for (rotation, expected) in stages {
            let written = texts(&rotation);
            assert_eq!(stage(&written), expected);
            let read = parse(&SecretData(written)).unwrap();
            assert_eq!(texts(&read), texts(&rotation));
        }
    }

    #[test]
    fn a_next_ca_from_somebody_else_is_used_only_once() {
        let given = authority("given");
        let mut data = texts(&CaRotation::alone(authority("a")));
        let next = texts(&CaRotation::alone(given.clone()));
        data.insert("next.crt".into(), next["ca.crt"].clone());
        data.insert("next.key".into(), next["ca.key"].clone());
        assert_eq!(stage(&data), "next");
        data.extend(next);
        assert_eq!(stage(&data), "alone");
        data.insert("next.key".into(), "nothing".into());
        assert!(
            parse(&SecretData(data))
                .unwrap_err()
                .contains("next.crt and next.key that can't be used")
        );
    }
}
