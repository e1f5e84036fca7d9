//! Changes listeners while clients use them. The cluster state has a record for each address that clients may have, and
//! the cluster is rendered from these records:
//!
//! 1. The brokers restart with the new listener. Services, routes and policies serve the former address beside the new
//!    one.
//! 2. Once every broker has it, the users' Secrets and the status get the new address.
//! 3. Once the Secrets have had it for `maintenance.listenerOverlap`, the former address is removed.
//!
//! A broker tells a client only about brokers that have a listener of the same name. So a listener that is renamed, or
//! whose authentication moves to another one, stays in the brokers until step 3. Nothing stays of a listener without a
//! successor.

use crate::model::{ClientAuth, ClientListener, FormerAddress};
use jiff::Timestamp;
use productionkafka_api::conditions::rfc3339;
use productionkafka_api::{Exposure, NetworkPeer};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The ports that a resource may name end at 9399, and metrics have 9404.
const FIRST_SPARE_PORT: i32 = 9500;

/// The methods for which users' Secrets have an address.
pub const IN_SECRETS: [ClientAuth; 3] = [ClientAuth::ScramSha512, ClientAuth::Mtls, ClientAuth::ServiceAccount];

/// The oldest record first.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ListenerRecords(Vec<ListenerRecord>);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ListenerRecord {
    pub listener: ClientListener,
    /// The spec has this listener.
    is_wanted: bool,
    /// It has to stay in the brokers, because its clients move to a listener with another name.
    is_kept: bool,
    /// It had a security exception, and every broker has restarted without that.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_ended: bool,
    stage: Stage,
    /// Its bootstrap servers.
    pub address: String,
    /// Its host names and IP addresses outside the pod network, by broker.
    pub hosts: BTreeMap<i32, Vec<String>>,
    /// Since when clients have the address that replaces this one.
    replaced: Option<Timestamp>,
    /// Its name had another authentication before. Secrets stay with their present listener for one overlap, because clients
    /// that move here would keep a revert of that edit waiting, while the former users have no listener.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    conversion: Option<Conversion>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Conversion {
    Starting,
    ServedSince(Timestamp),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Stage {
    /// Some brokers don't have the listener yet.
    Starting,
    Served,
    /// The Secrets of users get its address.
    InSecrets,
    WasInSecrets,
}

impl ListenerRecords {
    /// Adds the listeners of the spec, and drops former ones that no client needs any more. `is_formed`: the cluster
    /// may have clients.
    pub fn follow(&mut self, spec: &[ClientListener], is_formed: bool, overlap: Duration, now: Timestamp) {
        let has_unrecorded_clients = is_formed && self.0.is_empty();
        let stage = if self.0.is_empty() {
            Stage::Served
        } else {
            Stage::Starting
        };

        for record in &mut self.0 {
            record.is_wanted &= spec
                .iter()
                .any(|listener| record.listener.is_same_for_clients(listener));
        }
        for listener in spec {
            let had_other_method = |record: &ListenerRecord| {
                record.listener.name == listener.name
                    && !record.listener.authentication.is_like(&listener.authentication)
            };
            let conversion = self.0.iter().any(had_other_method).then_some(Conversion::Starting);

            if let Some(record) = self.of_mut(listener) {
                // An edit that was reverted, and is made again within the overlap, finds its former record.
                if !record.is_wanted && !record.is_kept {
                    record.conversion = conversion;
                }
                record.listener = listener.clone();
                record.is_wanted = true;
                record.has_ended = false;
                record.replaced = None;
            } else {
                self.0.push(ListenerRecord {
                    listener: listener.clone(),
                    is_wanted: true,
                    is_kept: false,
                    has_ended: false,
                    stage,
                    address: String::new(),
                    hosts: BTreeMap::new(),
                    replaced: None,
                    conversion,
                });
            }
        }

        let has_expired = |record: &ListenerRecord| record.end(overlap).is_some_and(|end| end <= now);
        self.0
            .retain(|record| !has_expired(record) || record.is_running_exception());

        let kept: Vec<bool> = self
            .0
            .iter()
            .map(|record| !has_expired(record) && !record.has_ended && self.has_to_stay(record))
            .collect();
        for (record, is_kept) in self.0.iter_mut().zip(kept) {
            record.is_kept = is_kept;
        }

        let in_brokers = self.0.iter().filter(|record| record.is_wanted || record.is_kept);
        let names: BTreeSet<String> = in_brokers.map(|record| record.listener.name.clone()).collect();
        self.0
            .retain(|record| names.contains(&record.listener.name) || record.is_running_exception());

        self.follow_conversions(spec, overlap, now);
        self.choose_for_secrets(spec, has_unrecorded_clients);
    }

    /// A conversion counts only while it keeps Secrets at a listener that comes later in the spec.
    fn follow_conversions(&mut self, spec: &[ClientListener], overlap: Duration, now: Timestamp) {
        let position = |listener: &ClientListener| spec.iter().position(|other| other.is_same_for_clients(listener));
        let in_secrets: Vec<ClientListener> = self
            .wanted()
            .filter(|record| record.stage == Stage::InSecrets)
            .map(|record| record.listener.clone())
            .collect();

        for record in &mut self.0 {
            let own = &record.listener;
            let would_take_secrets = record.is_wanted
                && in_secrets.iter().any(|present| {
                    let is_preferred = position(own) < position(present) || present.is_exposed() && !own.is_exposed();
                    present.authentication == own.authentication && is_preferred
                });

            record.conversion = match record.conversion {
                _ if !would_take_secrets => None,
                Some(Conversion::Starting) if record.stage != Stage::Starting => Some(Conversion::ServedSince(now)),
                _ if record.conversion_end(overlap).is_some_and(|end| end <= now) => None,
                unchanged => unchanged,
            };
        }
    }

    /// The former listeners that stay in the brokers.
    pub fn kept(&self) -> Vec<ClientListener> {
        let kept = self.0.iter().filter(|record| record.is_kept && !record.is_wanted);
        kept.map(|record| record.listener.clone()).collect()
    }

    /// The listener that all brokers serve with TLS under this name and exposure.
    pub fn in_use(&self, name: &str, exposure: &Exposure) -> Option<&ListenerRecord> {
        self.0.iter().find(|record| {
            let listener = &record.listener;
            let is_same = listener.name == name && listener.exposure == *exposure;
            is_same && record.stage != Stage::Starting && listener.authentication.has_tls()
        })
    }

    /// The listeners without TLS or login that the spec doesn't have any more, but some broker may.
    pub(crate) fn former_exceptions(&self) -> impl Iterator<Item = &ClientListener> {
        self.0
            .iter()
            .filter(|record| !record.is_wanted && record.is_running_exception())
            .map(|record| &record.listener)
    }

    /// The peers to which a listener is limited, because its name or port still leads to a former exception.
    fn exception_peers(&self, listener: &ClientListener) -> Option<Vec<NetworkPeer>> {
        let former = self.former_exceptions().find(|former| {
            let is_reached = former.name == listener.name || former.port == listener.pod_port();
            is_reached && !former.authentication.is_like(&listener.authentication)
        })?;

        let wanted = &listener.allowed_peers;
        let is_narrower = !wanted.is_empty() && wanted.iter().all(|peer| former.allowed_peers.contains(peer));
        Some(if is_narrower {
            wanted.clone()
        } else {
            former.allowed_peers.clone()
        })
    }

    /// Ends a former listener at once.
    pub fn remove(&mut self, listener: &ClientListener) {
        self.0.retain(|record| !record.listener.is_same_for_clients(listener));
    }

    /// Notes that every broker has the listeners of `served`, and no former address.
    pub fn note_served(&mut self, served: &[ClientListener]) {
        for record in self.0.iter_mut().filter(|record| !record.is_wanted && !record.is_kept) {
            record.has_ended = record.listener.authentication.is_exception();
        }

        for listener in served {
            if let Some(record) = self.of_mut(listener)
                && record.stage == Stage::Starting
            {
                record.stage = Stage::Served;
            }
        }

        self.0
            .retain(|record| record.is_wanted || record.stage != Stage::Starting);
        self.choose_for_secrets(served, false);
    }

    /// Starts the overlap of former addresses. One that users' Secrets may have waits until these `are_written`.
    pub fn begin_overlap(&mut self, are_written: bool, now: Timestamp) {
        for record in self.0.iter_mut().filter(|record| !record.is_wanted) {
            let was_never_in_secrets =
                record.stage == Stage::Served && !IN_SECRETS.contains(&record.listener.authentication);
            if are_written || was_never_in_secrets {
                record.replaced.get_or_insert(now);
            }
        }
    }

    /// Whether a listener isn't on every broker yet, or has a former address.
    pub fn is_changing(&self) -> bool {
        self.0
            .iter()
            .any(|record| !record.is_wanted || record.stage == Stage::Starting || record.conversion.is_some())
    }

    /// The listeners to render. `pod_ports`: the ports on which pods have the listener of this name.
    pub fn served(&self, spec: &[ClientListener], pod_ports: impl Fn(&str) -> BTreeSet<i32>) -> Vec<ClientListener> {
        let mut all = spec.to_vec();
        for record in self.0.iter().filter(|record| record.is_kept) {
            match all.iter_mut().find(|listener| listener.name == record.listener.name) {
                Some(listener) => listener.clone_from(&record.listener),
                None => all.push(record.listener.clone()),
            }
        }

        let mut used_ports = BTreeSet::new();
        for record in &self.0 {
            let Some(listener) = all.iter_mut().find(|listener| listener.name == record.listener.name) else {
                continue;
            };

            if listener.is_same_for_clients(&record.listener) {
                // The oldest record comes first, so a former listener keeps its port and a newer one gets a spare port.
                let mut ports = std::iter::once(listener.port).chain(FIRST_SPARE_PORT..);
                listener.transition.pod_port = ports
                    .find(|port| used_ports.insert(*port))
                    .filter(|port| *port != listener.port);
            } else if !record.is_wanted {
                let port = record.listener.port;
                listener.transition.former.push(FormerAddress {
                    port,
                    exposure: record.listener.exposure.clone(),
                    hosts: record.hosts.clone(),
                });
                if record.replaced.is_none() {
                    listener.transition.other_pod_ports.insert(port);
                }
            }
        }

        for listener in &mut all {
            let own_port = listener.pod_port();
            listener.transition.other_pod_ports.extend(pod_ports(&listener.name));
            listener.transition.other_pod_ports.remove(&own_port);
            listener.transition.exception_peers = self.exception_peers(listener);
        }
        all
    }

    /// The record whose address the Secrets of users with this authentication get.
    pub fn in_secrets(&self, authentication: &ClientAuth) -> Option<&ListenerRecord> {
        self.0
            .iter()
            .find(|record| record.stage == Stage::InSecrets && record.listener.authentication == *authentication)
    }

    /// The record whose address the Secrets of users get that name this listener: the newest that every broker has.
    pub fn named(&self, name: &str, authentication: &ClientAuth) -> Option<&ListenerRecord> {
        let served = self.0.iter().filter(|record| record.stage != Stage::Starting);
        let named =
            served.filter(|record| record.listener.name == name && record.listener.authentication == *authentication);
        named.max_by_key(|record| (record.is_wanted, record.replaced.is_none(), record.replaced))
    }

    /// The address that clients have to use as long as some brokers don't have the listener in this form.
    pub fn address_before(&self, listener: &ClientListener) -> Option<String> {
        let mut same_name = self
            .0
            .iter()
            .rev()
            .filter(|record| record.listener.name == listener.name);
        let is_starting = same_name
            .clone()
            .any(|record| record.stage == Stage::Starting && record.listener.is_same_for_clients(listener));
        if !is_starting {
            return None;
        }

        let former = same_name.find(|record| record.stage != Stage::Starting && !record.address.is_empty());
        former.map(|record| record.address.clone())
    }

    pub fn of_mut(&mut self, listener: &ClientListener) -> Option<&mut ListenerRecord> {
        self.0
            .iter_mut()
            .find(|record| record.listener.is_same_for_clients(listener))
    }

    /// What a change waits for once the brokers have restarted. `outdated`: a user whose Secret may have a former
    /// address.
    pub fn waits_for(&self, overlap: Duration, outdated: Option<&str>) -> Option<String> {
        let Some(former) = self.0.iter().find(|record| !record.is_wanted) else {
            let Some(new) = self.0.iter().find(|record| record.stage == Stage::Starting) else {
                return self.0.iter().find_map(|record| {
                    Some(format!(
                        "users' Secrets get the address of listener {} at {}, when maintenance.listenerOverlap has passed",
                        record.listener.name,
                        rfc3339(record.conversion_end(overlap)?)
                    ))
                });
            };
            return Some(format!(
                "clients get the address of listener {} once every broker has it",
                new.listener.name
            ));
        };

        let until = match (former.end(overlap), outdated) {
            (Some(end), _) => rfc3339(end),
            (None, Some(user)) => {
                format!(
                    "the Secret of KafkaUser {user} has the new one; see the status of that user, and its spec.listener"
                )
            }
            (None, None) => "clients have the new one".to_owned(),
        };
        let successor = self
            .wanted()
            .find(|record| record.listener.name == former.listener.name);
        let delay = if former.is_kept && successor.is_some() {
            "; only then does that listener get its new authentication: to end the wait, lower maintenance.listenerOverlap"
        } else {
            ""
        };
        Some(format!(
            "the former address {} of listener {} stays until {until}{delay}",
            former.address, former.listener.name
        ))
    }

    /// The listeners of the spec with this authentication. Brokers may not have them yet.
    pub fn wanted_with(&self, authentication: &ClientAuth) -> impl Iterator<Item = &ClientListener> {
        let listeners = self.wanted().map(|record| &record.listener);
        listeners.filter(move |listener| listener.authentication == *authentication)
    }

    fn wanted(&self) -> impl Iterator<Item = &ListenerRecord> {
        self.0.iter().filter(|record| record.is_wanted)
    }

    /// Whether a former listener stays in the brokers, because its clients have to move to one with another name.
    fn has_to_stay(&self, former: &ListenerRecord) -> bool {
        let method = &former.listener.authentication;
        let successors = || {
            self.wanted()
                .filter(|record| record.listener.authentication.is_like(method))
        };
        let keeps_its_name = successors().any(|successor| successor.listener.name == former.listener.name);
        if former.stage == Stage::Starting || keeps_its_name {
            return false;
        }

        // A successor that takes its name from a listener with another authentication may have to wait for that in
        // turn.
        let has_free_name = |successor: &&ListenerRecord| {
            let mut same_name = self
                .0
                .iter()
                .filter(|other| other.listener.name == successor.listener.name);
            same_name.all(|other| other.listener.authentication.is_like(method))
        };
        successors()
            .filter(has_free_name)
            .any(|successor| successor.stage == Stage::Starting || former.stage != Stage::Served || former.is_kept)
    }

    /// Secrets get the first listener with their authentication, once every broker has it. Until then they keep what
    /// they have, or get another one that is served. Internal listeners come first, unless applications outside of
    /// Kubernetes may use the Secrets already, which is also assumed of a running cluster without records.
    fn choose_for_secrets(&mut self, listeners: &[ClientListener], has_unrecorded_clients: bool) {
        for method in &IN_SECRETS {
            let mut of_method: Vec<_> = listeners
                .iter()
                .filter(|listener| listener.authentication == *method)
                .collect();
            let may_be_used_outside = has_unrecorded_clients
                || self
                    .in_secrets(method)
                    .is_some_and(|record| record.listener.is_exposed());
            if !may_be_used_outside {
                let is_wanted = |listener| {
                    self.wanted()
                        .any(|record| record.listener.is_same_for_clients(listener))
                };
                of_method.sort_by_key(|listener| (!is_wanted(listener), listener.is_exposed()));
            }

            let position_if_served = |listener: &ClientListener| {
                let mut records = self.0.iter();
                records.position(|record| {
                    let is_served = record.is_wanted && record.stage != Stage::Starting;
                    is_served && record.conversion.is_none() && record.listener.is_same_for_clients(listener)
                })
            };
            let candidates = if self.in_secrets(method).is_some() {
                1
            } else {
                usize::MAX
            };
            let Some(chosen) = of_method.into_iter().take(candidates).find_map(position_if_served) else {
                continue;
            };

            for (index, record) in self.0.iter_mut().enumerate() {
                if index == chosen {
                    record.stage = Stage::InSecrets;
                } else if record.stage == Stage::InSecrets && record.listener.authentication == *method {
                    record.stage = Stage::WasInSecrets;
                }
            }
        }
    }
}

impl ListenerRecord {
    const fn is_running_exception(&self) -> bool {
        self.listener.authentication.is_exception() && !self.has_ended
    }

    fn conversion_end(&self, overlap: Duration) -> Option<Timestamp> {
        match self.conversion? {
            Conversion::Starting => None,
            Conversion::ServedSince(since) => Some(since.checked_add(overlap).unwrap_or(Timestamp::MAX)),
        }
    }

    /// When the overlap of a former address ends.
    fn end(&self, overlap: Duration) -> Option<Timestamp> {
        Some(self.replaced?.checked_add(overlap).unwrap_or(Timestamp::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::resource::valid_cluster;
    use productionkafka_api::ExposureType;

    const OVERLAP: Duration = Duration::from_hours(1);

    fn apps_and_partners(of_apps: ClientAuth) -> [ClientListener; 2] {
        [("apps", 9094, of_apps), ("partners", 9095, ClientAuth::Mtls)].map(|(name, port, authentication)| {
            ClientListener {
                name: name.into(),
                port,
                authentication,
                ..valid_cluster().listeners.remove(0)
            }
        })
    }

    /// The operator sees the spec, and the brokers restart with what it renders.
    fn roll_out(records: &mut ListenerRecords, spec: &[ClientListener], minute: i64) {
        let now = Timestamp::from_second(60 * minute).unwrap();
        for _ in 0..2 {
            records.follow(spec, true, OVERLAP, now);
            records.note_served(&records.served(spec, |_| BTreeSet::new()));
        }
    }

    #[test]
    fn a_changed_authentication_can_be_reverted_at_once_and_else_ends_like_a_new_cluster() {
        let before = apps_and_partners(ClientAuth::ScramSha512);
        let edited = apps_and_partners(ClientAuth::Mtls);
        let in_secrets = |records: &ListenerRecords, method| Some(records.in_secrets(method)?.listener.name.clone());

        let mut records = ListenerRecords::default();
        roll_out(&mut records, &before, 0);
        roll_out(&mut records, &edited, 1);
        assert_eq!(in_secrets(&records, &ClientAuth::Mtls).unwrap(), "partners");

        let mut reverted = records.clone();
        roll_out(&mut reverted, &before, 30);
        assert_eq!(in_secrets(&reverted, &ClientAuth::ScramSha512).unwrap(), "apps");
        assert_eq!(reverted.kept(), []);

        roll_out(&mut reverted, &edited, 35);
        roll_out(&mut reverted, &before, 40);
        assert_eq!(reverted.kept(), [], "after a second attempt");

        roll_out(&mut records, &edited, 61);
        assert_eq!(in_secrets(&records, &ClientAuth::Mtls).unwrap(), "apps");
    }

    #[test]
    fn secrets_get_an_internal_listener_unless_they_may_have_an_exposed_one() {
        let inside = valid_cluster().listeners.remove(0);
        let mut outside = ClientListener {
            name: "outside".into(),
            port: 9099,
            ..inside.clone()
        };
        outside.exposure.kind = ExposureType::LoadBalancer;
        let spec = [outside.clone(), inside.clone()];

        for (is_formed, expected) in [(false, &inside), (true, &outside)] {
            let mut records = ListenerRecords::default();
            for is_formed in [is_formed, true] {
                records.follow(&spec, is_formed, Duration::ZERO, Timestamp::UNIX_EPOCH);
                assert_eq!(&records.in_secrets(&inside.authentication).unwrap().listener, expected);
            }
        }
    }
}
