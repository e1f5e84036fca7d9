//! The cluster CA and the clients CA. They're created before the first node starts. Afterwards only a CA rotation
//! changes them: without the old CA, no node would trust another. If a CA is lost, the operator reports that and only
//! stops what needs the CA's key.
//!
//! A CA that comes from an external Secret is copied, and changes of that Secret are followed (`external_ca`).
//!
//! The Secret of a CA has the signing CA (`ca.crt`, `ca.key`). During a rotation it also has the next CA (`next.crt`,
//! `next.key`) or the former one (`former.crt`), and the time of the last step (`since`). `answered` is the time of the
//! last rotation request that was carried out, and `next-is-external` marks a next CA from an external Secret. So each
//! step is a single write.

use super::external_ca;
use super::keys::{CA, CLIENTS_CA, CLUSTER_CA, ORGANISATION, StoredLeaf};
use crate::model::{Cluster, ClusterNames};
use crate::pki::{AuthorityRequest, CaRotation, CertificateAuthority, OtherCa, are_stacked, expiry, trusts};
use crate::planner::cluster::snapshot::objects::{KubernetesView, ObjectReads, Undecided, invalid_secret};
use crate::render::{self, DesiredObject, FORMER, ObjectKind, SINCE};
use productionkafka_kafka_client::secret::SecretData;
use std::collections::BTreeMap;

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
    /// The next CA comes from an external Secret, so it's dropped if the spec no longer names one.
    pub(crate) is_next_external: bool,
}

impl StoredCa {
    pub fn whole(rotation: CaRotation) -> Self {
        Self {
            trusted: Some(rotation.trusted()),
            public: Some(rotation.public()),
            rotation: Some(Box::new(rotation)),
            loss: None,
            is_next_external: false,
        }
    }

    /// The state after a step. `is_external`: an external Secret has caused the step.
    #[must_use]
    pub fn changed(&self, rotation: CaRotation, is_external: bool) -> Self {
        Self {
            is_next_external: rotation.next().is_some() && (is_external || self.is_next_external),
            ..Self::whole(rotation)
        }
    }

    /// The CA that signs, unless it's lost or has expired. Without one, certificates stay as they are.
    pub fn valid_signer(&self, now: jiff::Timestamp) -> Option<&CertificateAuthority> {
        self.signer().filter(|signer| !signer.has_expired(now))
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

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum CaRole {
    Cluster,
    Clients,
}

impl CaRole {
    pub const BOTH: [Self; 2] = [Self::Cluster, Self::Clients];

    pub fn choose<T>(self, cluster: T, clients: T) -> T {
        match self {
            Self::Cluster => cluster,
            Self::Clients => clients,
        }
    }

    pub fn name(self) -> &'static str {
        self.choose("cluster", "clients")
    }

    pub fn secret_name(self, names: &ClusterNames) -> String {
        self.choose(names.cluster_ca(), names.clients_ca())
    }

    pub fn secret(self, names: &ClusterNames, ca: &CaRotation) -> DesiredObject {
        self.secret_with(names, &ca_secret_contents(ca))
    }

    /// `None` while the CA is lost.
    pub(crate) fn secret_of(self, names: &ClusterNames, ca: &StoredCa) -> Option<DesiredObject> {
        let mut texts = ca_secret_contents(ca.rotation()?);
        if ca.is_next_external {
            texts.insert(NEXT_IS_EXTERNAL.to_owned(), "true".to_owned());
        }
        Some(self.secret_with(names, &texts))
    }

    fn secret_with(self, names: &ClusterNames, texts: &BTreeMap<String, String>) -> DesiredObject {
        match self {
            Self::Cluster => render::cluster_ca_secret(names, texts),
            Self::Clients => render::clients_ca_secret(names, texts),
        }
    }

    /// The external Secret that the CA comes from.
    pub fn external(self, cluster: &Cluster) -> Option<&str> {
        let authorities = &cluster.security.authorities;
        self.choose(&authorities.cluster, &authorities.clients).as_deref()
    }
}

pub enum CaAction {
    Use(StoredCa),
    Create(NewCa),
}

pub enum NewCa {
    Copy(Box<CertificateAuthority>),
    Generate(AuthorityRequest),
}

impl NewCa {
    pub fn generate(cluster: &Cluster, common_name: String) -> Self {
        Self::Generate(AuthorityRequest {
            common_name,
            organisation: Some(ORGANISATION.to_owned()),
            algorithm: cluster.security.key_algorithm,
            lifetime: cluster.security.ca_lifetime,
        })
    }
}

/// Decides where a CA comes from. It's created only if the cluster has never started. `leaves` are the stored
/// certificates.
pub fn plan_ca(
    view: KubernetesView<'_>,
    role: CaRole,
    known: Option<&StoredCa>,
    leaves: &BTreeMap<String, StoredLeaf>,
    live: &ObjectReads,
) -> Result<CaAction, Undecided> {
    if let Some(known) = known.filter(|known| known.rotation.is_some()) {
        return Ok(CaAction::Use(known.clone()));
    }

    // Once a node may have started, it trusts the existing CAs.
    let has_started = view.state.bootstrapped || view.watched.of_kind(ObjectKind::StatefulSet).next().is_some();
    if !has_started && known.is_none() {
        reject_stacked(view, live)?;
    }

    let keys: &[&str] = role.choose(&[CA, CLUSTER_CA], &[CLIENTS_CA]);
    let mut leaf_entries = leaves.values().flat_map(|leaf| &leaf.data.0);
    let trusted = leaf_entries.find_map(|(key, pem)| keys.contains(&key.as_str()).then(|| pem.clone()));

    let namespace = &view.cluster.names.namespace;
    let name = role.secret_name(&view.cluster.names);
    let data = live.secret(&name)?;
    let problem = match data.as_ref().map(parse_ca_secret) {
        Some(Err(problem)) => problem,
        Some(Ok(rotation)) => {
            // Nodes would reject every certificate of a CA that they don't trust, so such a CA must not sign. The
            // successor of an expired CA is stored before any node trusts it.
            let may_sign = |pem: &str| {
                !trusts(pem).is_disjoint(&trusts(&rotation.signer.own_pem()))
                    || expiry::end_of_chain(pem).is_some_and(|end| end <= view.now)
            };
            if !has_started || trusted.as_deref().is_none_or(may_sign) {
                return Ok(CaAction::Use(StoredCa {
                    is_next_external: data.is_some_and(|data| data.0.contains_key(NEXT_IS_EXTERNAL)),
                    ..StoredCa::whole(rotation)
                }));
            }
            "has another CA than the one that the nodes trust".to_owned()
        }
        None if has_started => "is missing, and a new CA would disconnect every node".to_owned(),

        None => {
            return Ok(CaAction::Create(match role.external(view.cluster) {
                Some(secret) => NewCa::Copy(Box::new(read_external(secret, view, live)?)),
                None => NewCa::generate(view.cluster, name),
            }));
        }
    };

    let loss = Some(format!(
        "Secret {namespace}/{name} {problem}: restore it from a backup, with its labels; until then the operator \
         creates and renews no certificates, and everything else continues"
    ));

    Ok(CaAction::Use(StoredCa {
        rotation: None,
        public: trusted.clone(),
        trusted,
        loss,
        is_next_external: false,
    }))
}

fn read_external(
    secret: &str,
    view: KubernetesView<'_>,
    live: &ObjectReads,
) -> Result<CertificateAuthority, Undecided> {
    external_ca::read(secret, view.now, live)?.map_err(|problem| invalid_secret(secret, problem))
}

/// Checks the external CAs of a new cluster before they're copied.
fn reject_stacked(view: KubernetesView<'_>, live: &ObjectReads) -> Result<(), Undecided> {
    let read = |secret| read_external(secret, view, live).map(CaRotation::alone);
    match CaRole::BOTH.map(|role| role.external(view.cluster)) {
        [Some(cluster), Some(clients)] if are_stacked(&read(cluster)?, &read(clients)?) => {
            Err(invalid_secret(clients, external_ca::STACKED))
        }
        _ => Ok(()),
    }
}

/// The CA that somebody else has stored first.
pub fn stored_ca(name: &str, live: &ObjectReads) -> Result<CaRotation, Undecided> {
    parse_ca_secret(&live.secret(name)?.unwrap_or(SecretData(BTreeMap::new())))
        .map_err(|problem| invalid_secret(name, problem))
}

const NEXT: (&str, &str) = ("next.crt", "next.key");
const ANSWERED: &str = "answered";
const NEXT_IS_EXTERNAL: &str = "next-is-external";

fn parse_ca_secret(data: &SecretData) -> Result<CaRotation, String> {
    let text = |key: &str| data.0.get(key).map_or_default(String::as_str);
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
pub fn given_next(data: &SecretData) -> Result<Option<CertificateAuthority>, String> {
    let (Some(cert), Some(key)) = (data.0.get(NEXT.0), data.0.get(NEXT.1)) else {
        return Ok(None);
    };

    let next = CertificateAuthority::from_pem(cert, key);
    next.map(Some)
        .map_err(|error| format!("holds {} and {} that can't be used ({error})", NEXT.0, NEXT.1))
}

/// The content of a CA's Secret.
fn ca_secret_contents(rotation: &CaRotation) -> BTreeMap<String, String> {
    let signer = &rotation.signer;
    let mut texts = BTreeMap::from([
        ("ca.crt".to_owned(), signer.cert_pem().to_owned()),
        ("ca.key".to_owned(), signer.key_pem().expose().to_owned()),
    ]);
    if let Some(asked) = rotation.answered {
        texts.insert(ANSWERED.to_owned(), asked.to_string());
    }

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
    pub fn new_ca(name: &str) -> CertificateAuthority {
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
        match parse_ca_secret(&SecretData(data.clone())).unwrap().beside {
            None => "alone",
            Some(OtherCa::Next { .. }) => "next",
            Some(OtherCa::Former { .. }) => "former",
        }
    }

    #[test]
    fn the_secret_of_a_ca_is_read_as_written_at_every_stage_of_a_rotation() {
        let since = jiff::Timestamp::UNIX_EPOCH + jiff::SignedDuration::from_hours(20);
        let alone = CaRotation::alone(new_ca("a"));
        let both = alone.clone().begun(new_ca("b"), since, Some(since));
        let switched = both.clone().switched(since);
        let finished = switched.clone().finished();

        let stages = [
            (alone, "alone"),
            (both, "next"),
            (switched, "former"),
            (finished, "alone"),
        ];

        for (rotation, expected) in stages {
            let written = ca_secret_contents(&rotation);
            assert_eq!(stage(&written), expected);
            let read = parse_ca_secret(&SecretData(written)).unwrap();
            assert_eq!(ca_secret_contents(&read), ca_secret_contents(&rotation));
        }
    }

    #[test]
    fn a_next_ca_from_somebody_else_is_used_only_once() {
        let given = new_ca("given");
        let mut data = ca_secret_contents(&CaRotation::alone(new_ca("a")));
        let next = ca_secret_contents(&CaRotation::alone(given.clone()));
        data.insert("next.crt".into(), next["ca.crt"].clone());
        data.insert("next.key".into(), next["ca.key"].clone());
        assert_eq!(stage(&data), "next");

        data.extend(next);
        assert_eq!(stage(&data), "alone");

        data.insert("next.key".into(), "nothing".into());
        assert!(
            parse_ca_secret(&SecretData(data))
                .unwrap_err()
                .contains("next.crt and next.key that can't be used")
        );
    }
}
