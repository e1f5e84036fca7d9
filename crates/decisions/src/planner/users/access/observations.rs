//! Collects the authorizer's decisions by workload. Each counts once, however often it's logged.

use super::address_history::{AddressHistory, Holder};
use super::decision::{Access, Decision};
use super::rejected_login::RejectedLogin;
use super::workload::{Client, Workload};
use crate::model::principals;
use jiff::Timestamp;
use productionkafka_api::LoginFailure;
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPermission};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// Memory for what clients have named, in bytes: about half a million accesses.
pub const MAX_BYTES: usize = 128 << 20;
/// Memory of one access without its texts.
const ENTRY_BYTES: usize = 200;
/// Clients whose failed logins are counted. A listener on the internet has many visitors.
const MAX_REJECTED: usize = 10_000;

pub type Pods = BTreeMap<IpAddr, Workload>;

#[derive(Default)]
pub struct Observations {
    pub clients: BTreeMap<Client, BTreeSet<Access>>,
    /// How often each client has failed to log in.
    pub failed_logins: BTreeMap<(Client, LoginFailure), u64>,
    /// Something was left out because of a limit.
    pub is_full: bool,
    /// The topics that existed during the whole observation.
    pub topics: BTreeSet<String>,
    /// The pods as they were listed last, and the decisions since then.
    pods: Pods,
    recent: BTreeSet<Decision>,
    recently_rejected: BTreeMap<(IpAddr, LoginFailure), u64>,
    bytes: usize,
    history: AddressHistory,
}

impl Observations {
    pub fn add(&mut self, decision: Decision) {
        if is_internal(&decision.access.principal) || self.recent.contains(&decision) {
            return;
        }

        let bytes = self.bytes + size(&decision.access);
        if bytes > MAX_BYTES {
            self.is_full = true;
        } else {
            self.bytes = bytes;
            self.recent.insert(decision);
        }
    }

    /// The same for a line of this time, which decides if several workloads have had its address.
    pub fn add_at(&mut self, decision: Decision, time: Timestamp) {
        let Some(client) = self.history.client_at(decision.address, time) else {
            return self.add(decision);
        };

        self.add(decision.clone());
        if self.recent.remove(&decision) {
            self.store(client, decision.access);
        }
    }

    pub fn add_rejected(&mut self, login: RejectedLogin) {
        if self.failed_logins.len() + self.recently_rejected.len() >= MAX_REJECTED {
            self.is_full = true;
        } else if let Some(client) = self.history.client_at(login.address, login.at) {
            *self.failed_logins.entry((client, login.reason)).or_default() += 1;
        } else {
            *self.recently_rejected.entry((login.address, login.reason)).or_default() += 1;
        }
    }

    /// Notes a pod that the watch has reported, so that one which ends before the next listing counts, too.
    pub fn add_holder(&mut self, address: IpAddr, holder: Holder) {
        if self.history.add(address, holder) {
            let unclear: Vec<Decision> = self
                .recent
                .extract_if(.., |decision| decision.address == address)
                .collect();
            for decision in unclear {
                self.store(Client::Address(address), decision.access);
            }
        }
    }

    fn store(&mut self, client: Client, access: Access) {
        let bytes = size(&access);
        if !self.clients.entry(client).or_default().insert(access) {
            self.bytes -= bytes;
        }
    }

    /// Assigns the recent decisions to workloads. An address that has passed from one workload to another in this time
    /// is assigned to neither, because one would get the ACLs of the other.
    pub fn assign(&mut self, pods: Pods) {
        for Decision { address, access } in std::mem::take(&mut self.recent) {
            self.store(self.client_of(address, &pods), access);
        }
        for ((address, reason), count) in std::mem::take(&mut self.recently_rejected) {
            let client = self.client_of(address, &pods);
            *self.failed_logins.entry((client, reason)).or_default() += count;
        }
        self.pods = pods;
    }

    fn client_of(&self, address: IpAddr, pods: &Pods) -> Client {
        match (self.pods.get(&address), pods.get(&address)) {
            (Some(before), Some(now)) if before != now => Client::Address(address),
            (Some(workload), _) | (None, Some(workload)) => Client::Workload(workload.clone()),
            (None, None) => self
                .history
                .only_holder(address)
                .cloned()
                .map_or(Client::Address(address), Client::Workload),
        }
    }

    /// Drops allowed accesses that no ACL explains, and returns their number. The names in the log come from
    /// clients, and a suggestion must not give one anything that it doesn't have.
    pub fn keep_granted(&mut self, acls: &BTreeSet<AclBinding>) -> usize {
        let mut by_principal: BTreeMap<&str, Vec<&AclBinding>> = BTreeMap::new();
        for acl in acls {
            by_principal.entry(&acl.principal).or_default().push(acl);
        }
        let is_granted = |access: &Access| {
            let lists = [access.principal.as_str(), "User:*"].map(|name| by_principal.get(name));
            access.is_granted_by(lists.into_iter().flatten().flatten().copied())
        };

        let mut dropped = 0;
        for accesses in self.clients.values_mut() {
            let before = accesses.len();
            accesses.retain(|access| !access.is_allowed || is_granted(access));
            dropped += before - accesses.len();
        }
        self.clients.retain(|_, accesses| !accesses.is_empty());
        dropped
    }

    /// The log doesn't say whether a Metadata request named its topics. A client that wasn't shown every topic that it may
    /// see has named them, and fails without Describe.
    pub fn find_lookups(&mut self, acls: &BTreeSet<AclBinding>) {
        for accesses in self.clients.values_mut() {
            let Some(listing) = accesses.iter().find(|access| access.is_topic_listing()) else {
                continue;
            };
            let has_missed_a_topic = self.topics.iter().any(|name| {
                let access = Access {
                    name: name.clone(),
                    ..listing.clone()
                };
                !accesses.contains(&access) && access.is_granted_by(acls)
            });

            if has_missed_a_topic {
                let lookups: Vec<Access> = accesses.extract_if(.., Access::is_topic_listing).collect();
                accesses.extend(lookups.into_iter().map(|access| Access {
                    is_listing: false,
                    ..access
                }));
            }
        }
    }

    /// The ACLs that allow something which nobody did.
    pub fn unused<'a>(&self, acls: &'a BTreeSet<AclBinding>) -> Vec<&'a AclBinding> {
        let mut by_principal: BTreeMap<&str, BTreeSet<&Access>> = BTreeMap::new();
        for access in self.clients.values().flatten() {
            if access.is_allowed && !access.is_listing {
                by_principal.entry(&access.principal).or_default().insert(access);
                by_principal.entry("User:*").or_default().insert(access);
            }
        }

        // Roles add Describe to each resource, and whoever uses the resource needs that.
        let is_used = |acl: &AclBinding| {
            let mut accesses = by_principal.get(acl.principal.as_str()).into_iter().flatten();
            accesses.any(|access| {
                access.is_covered_by(acl) || (acl.operation == AclOperation::Describe && access.is_named_by(acl))
            })
        };
        let granted = acls.iter().filter(|acl| acl.permission == AclPermission::Allow);
        granted
            .filter(|acl| !is_internal(&acl.principal) && !is_used(acl))
            .collect()
    }
}

fn size(access: &Access) -> usize {
    ENTRY_BYTES + access.principal.len() + access.name.len()
}

fn is_internal(principal: &str) -> bool {
    principals::all().any(|name| principal.strip_prefix("User:") == Some(name))
}
