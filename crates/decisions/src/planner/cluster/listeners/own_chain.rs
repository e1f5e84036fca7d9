//! Finds out whether clients would stop trusting a listener after a change of its own certificate chain or CA.

use crate::pki::expiry::{end_of_chain, end_of_issuers, end_of_trust};
use crate::pki::{chain, inspect, issuers};
use crate::render::certificate_file;
use jiff::Timestamp;
use productionkafka_kafka_client::secret::SecretData;

/// Prefix of the keys with the CA of a listener's own certificate.
pub(super) const CA_KEY_PREFIX: &str = "authority-";

/// The keys `tls.crt` and `ca.crt` of a user's Secret. `cas` is empty if clients use the CAs of their system.
#[derive(Clone, Copy)]
pub struct OwnChain<'a> {
    pub chain: &'a str,
    pub cas: &'a str,
}

impl<'a> OwnChain<'a> {
    /// The chain and the CAs that brokers read for this listener. `None` if the listener has a certificate of the cluster CA.
    pub fn in_files(SecretData(files): &'a SecretData, listener: &str) -> Option<Self> {
        Some(Self {
            chain: files.get(&certificate_file(listener))?,
            cas: files
                .get(&format!("{CA_KEY_PREFIX}{listener}"))
                .map_or("", String::as_str),
        })
    }

    /// When the first certificate expires that a client needs.
    pub fn end(self) -> Option<Timestamp> {
        let ca_end = end_of_issuers(self.cas, &issuers::issuers(self.chain));
        end_of_chain(self.chain).into_iter().chain(ca_end).min()
    }

    /// What is wrong with this chain, but not with the `present` one. Clients that accept the present chain despite
    /// a fault trust it in some other way.
    pub fn lost_trust(self, present: Option<Self>, now: Timestamp) -> Option<String> {
        let has_ended = |own: Self| own.end().is_some_and(|end| end <= now);
        if has_ended(self) && !present.is_some_and(has_ended) {
            return Some(format!("an issuer of tls.crt expired at {}", self.end()?));
        }

        if self.leads_to_ca() || present.is_some_and(|present| !present.leads_to_ca()) {
            return None;
        }
        if self.has_cas() {
            return Some("tls.crt doesn't lead to a CA in ca.crt (is an intermediate CA missing?)".to_owned());
        }

        // Without `ca.crt`, clients may trust a CA that the operator doesn't know. But they know no intermediate CA.
        let issuer = |own: Self| inspect(own.chain).ok().map(|leaf| leaf.issuer);
        let was_public = present.is_some_and(|present| !present.has_cas() && issuer(present) == issuer(self));
        was_public.then(|| "tls.crt is missing the intermediate CA that it has had so far".to_owned())
    }

    fn has_cas(self) -> bool {
        end_of_trust(self.cas).is_some()
    }

    fn leads_to_ca(self) -> bool {
        if self.has_cas() {
            chain::leads_to(self.chain, self.cas)
        } else {
            chain::leads_to(self.chain, &issuers::public_roots(&issuers::issuers(self.chain)))
        }
    }
}
