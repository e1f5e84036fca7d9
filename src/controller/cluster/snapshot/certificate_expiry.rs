//! Collects the certificates that a cluster depends on. It reads users' Secrets once a minute, because the operator may
//! not watch Secrets.

use crate::controller::context::Context;
use crate::k8s::{request, secrets};
use jiff::{SignedDuration, Timestamp};
use productionkafka_decisions::model::names::cluster_key;
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::cluster::certificates::bundle::ClusterCertificates;
use productionkafka_decisions::planner::cluster::certificates::user_secrets::{self, SecretFacts, UserSecrets};
use productionkafka_decisions::planner::cluster::certificates::{certificate_reload, expiry};
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::listeners::certificate_names;
use productionkafka_decisions::planner::cluster::snapshot::watched_certificate::WatchedCertificate;
use productionkafka_decisions::planner::cluster::snapshot::{CertificateChecks, ServedCertificates};
use productionkafka_kafka_client::secret::SecretData;
use std::collections::BTreeSet;

const READ_INTERVAL: SignedDuration = SignedDuration::from_mins(1);

#[derive(Clone, Default)]
pub struct CertificateExpiry {
    /// The last result, the first to expire first.
    pub watched: Vec<WatchedCertificate>,
    /// Why a Secret couldn't be read.
    problem: Option<String>,
    of_listeners: Vec<WatchedCertificate>,
    secrets: UserSecrets,
    read_at: Timestamp,
}

/// The certificates of the client listeners.
pub struct ListenerCertificates<'a> {
    /// What the brokers get.
    pub files: Option<&'a SecretData>,
    /// What they present.
    pub served: &'a ServedCertificates,
}

impl CertificateExpiry {
    pub async fn observe(
        &mut self,
        context: &Context,
        input: &BaseInput<'_>,
        certs: &ClusterCertificates,
        ListenerCertificates { files, served }: ListenerCertificates<'_>,
    ) -> CertificateChecks {
        let cluster = input.cluster;
        let key = cluster_key(&cluster.names);
        let backups = context
            .stores
            .backups
            .select(&key.namespace, |backup| backup.spec.cluster == key.name);
        let sources = user_secrets::sources(cluster, &context.stores.mirrors_of(&key), &backups.objects);

        let of_listeners = cluster
            .listeners
            .iter()
            .filter_map(|listener| listener.certificate.as_ref());
        let names = sources.iter().map(|source| &source.secret).chain(of_listeners);
        self.refresh_secret_facts(context, &key.namespace, names.collect())
            .await;

        let current = files.map(|files| user_secrets::of_listeners(cluster, files, &self.secrets));
        let current = current.unwrap_or_default();
        let reloading = certificate_reload::reloading_brokers(served, input.now);
        self.of_listeners = if reloading.is_empty() {
            current
        } else {
            user_secrets::while_reloading(current, &self.of_listeners)
        };

        self.watched = [
            expiry::of_cas(certs, cluster),
            self.of_listeners.clone(),
            expiry::of_issued(certs, input, &reloading),
            user_secrets::of_sources(&sources, &self.secrets),
        ]
        .concat();
        self.watched.sort_by_key(|certificate| certificate.not_after);

        let missing_names =
            files.map(|files| certificate_names::problems(cluster, input.state, input.addresses, files));
        CertificateChecks {
            watched: self.watched.clone(),
            missing_names: missing_names.unwrap_or_default(),
            problem: self.problem.clone(),
            rotations: certs.replacing.clone(),
            ca_problems: certs.ca_problems().into_iter().map(str::to_owned).collect(),
            external_ca_problems: certs.external_ca_problems.clone(),
            expiring_cas: expiry::ca_warnings(certs, cluster, input.now),
            are_stacked: certs.are_stacked,
        }
    }

    /// A Secret that can't be read keeps its last facts. Whatever needs a missing Secret reports that itself.
    async fn refresh_secret_facts(&mut self, context: &Context, namespace: &str, names: BTreeSet<&String>) {
        let is_complete = self.secrets.keys().eq(names.iter().copied());
        if is_complete && is_recent(self.read_at, READ_INTERVAL, context.now()) {
            return;
        }

        self.read_at = context.now();
        self.problem = None;
        self.secrets.retain(|name, _| names.contains(name));
        for name in &names {
            self.secrets.entry((*name).clone()).or_default();
        }

        for (name, facts) in &mut self.secrets {
            match request::get(context, &secrets::secret_key(namespace, name)).await {
                Ok(secret) => *facts = secret.as_ref().map_or_default(SecretFacts::of),
                Err(error) => {
                    // Each further request could take as long as its timeout.
                    self.problem = Some(error.chain());
                    return;
                }
            }
        }
    }
}
