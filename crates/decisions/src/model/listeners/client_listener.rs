//! A listener for clients, as the brokers have it. The cluster state stores it in this form.

use productionkafka_api::{Exposure, ExposureType, Kerberos, NetworkPeer, OAuth, Plain};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ClientListener {
    pub name: String,
    /// Port of its Services.
    pub port: i32,
    pub authentication: ClientAuth,
    pub exposure: Exposure,
    /// Secret with a server certificate that the user provides.
    pub certificate: Option<String>,
    pub allowed_peers: Vec<NetworkPeer>,
    #[serde(skip)]
    pub transition: ListenerTransition,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ClientAuth {
    ScramSha512,
    Mtls,
    Plain(Plain),
    OAuth(OAuth),
    ServiceAccount,
    Kerberos(Kerberos),
    /// TLS without a login.
    Anonymous,
    PlaintextAnonymous,
    /// A method of its own, so that no user's Secret gets the address of such a listener.
    PlaintextScram,
}

/// What a listener needs beside its spec while it changes (`listener_changes`).
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ListenerTransition {
    /// The port in the pods, while a former listener still has the one in the spec.
    pub pod_port: Option<i32>,
    /// Ports on which pods have the listener until they restart.
    pub other_pod_ports: BTreeSet<i32>,
    pub former: Vec<FormerAddress>,
    /// Some brokers still have this name or port with a former security exception, which was open to these peers.
    pub exception_peers: Option<Vec<NetworkPeer>>,
}

/// An address of a listener that clients may still use.
#[derive(Clone, Debug, PartialEq)]
pub struct FormerAddress {
    pub port: i32,
    pub exposure: Exposure,
    /// Host names and IP addresses outside the pod network, by broker.
    pub hosts: BTreeMap<i32, Vec<String>>,
}

impl ClientAuth {
    pub const fn has_tls(&self) -> bool {
        !matches!(self, Self::PlaintextAnonymous | Self::PlaintextScram)
    }

    pub const fn has_login(&self) -> bool {
        !matches!(self, Self::Anonymous | Self::PlaintextAnonymous)
    }

    pub const fn is_exception(&self) -> bool {
        !self.has_tls() || !self.has_login()
    }

    /// Whether clients log in by the same method.
    pub fn is_like(&self, other: &Self) -> bool {
        std::mem::discriminant(self) == std::mem::discriminant(other)
    }
}

impl ClientListener {
    /// Whether clients outside the pod network can connect, so that each broker needs an address besides that of its
    /// pod.
    pub fn is_exposed(&self) -> bool {
        self.exposure.kind != ExposureType::Internal
    }

    /// Whether every broker asks for TLS and a login at this listener.
    pub const fn is_hardened(&self) -> bool {
        !self.authentication.is_exception() && self.transition.exception_peers.is_none()
    }

    /// Name of the listener in Kafka's configuration.
    pub fn kafka_name(&self) -> String {
        self.name.to_ascii_uppercase()
    }

    /// The port that new pods listen on.
    pub fn pod_port(&self) -> i32 {
        self.transition.pod_port.unwrap_or(self.port)
    }

    /// Whether clients reach both listeners at the same address, and log in alike.
    pub fn is_same_for_clients(&self, other: &Self) -> bool {
        (&self.name, self.port, &self.exposure) == (&other.name, other.port, &other.exposure)
            && self.authentication.is_like(&other.authentication)
    }

    /// The listener with the exposure that its Services need for the present address and all former ones. A load
    /// balancer also has a node port, and that has a cluster IP.
    #[must_use]
    pub fn with_widest_exposure(&self) -> Self {
        let width = |exposure: &&Exposure| match exposure.kind {
            ExposureType::Internal => 0,
            ExposureType::ClusterIP | ExposureType::Gateway => 1,
            ExposureType::NodePort => 2,
            ExposureType::LoadBalancer => 3,
        };

        let exposure = self.exposures().max_by_key(width).unwrap_or(&self.exposure).clone();
        Self {
            exposure,
            ..self.clone()
        }
    }

    /// Its former exposures, then the present one.
    pub fn exposures(&self) -> impl Iterator<Item = &Exposure> {
        self.transition
            .former
            .iter()
            .map(|former| &former.exposure)
            .chain([&self.exposure])
    }
}
