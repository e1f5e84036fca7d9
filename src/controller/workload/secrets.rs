//! What is remembered of the Secrets that the pods of a workload mount.

use crate::controller::context::Context;
use crate::controller::resource::is_older;
use crate::error::ReconcileError;
use crate::k8s::request;
use crate::k8s::secrets::secret_key;
use jiff::Timestamp;
use kube::ResourceExt;
use kube::core::DynamicObject;
use productionkafka_api::{ProductionKafka, TrustedCertificates};
use productionkafka_decisions::model::connect::{SECRETS, SecretReference};
use productionkafka_decisions::model::validate::facts::ValidationFacts;
use productionkafka_decisions::model::validate::findings::Findings;
use productionkafka_decisions::pki::check_trusted_file;
use productionkafka_decisions::render::hash_of;
use productionkafka_decisions::render::labels::{COMPONENT, Component, MANAGED_BY, OPERATOR};
use productionkafka_decisions::render::pods::workload::Group;
use productionkafka_kafka_client::secret::{Redacted, SecretData};
use productionkafka_transfer::connect::Config;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Secrets aren't watched, so they're read again after this time.
pub const REREAD_INTERVAL: Duration = Duration::from_secs(30);
/// Values with fewer bytes aren't hidden, because any text contains them.
const MIN_REDACTED_BYTES: usize = 4;
/// Bytes of the keys and values of one group that are remembered. Only the beginning of a long value is.
const MAX_REMEMBERED_BYTES: usize = 128 << 10;
const BEGINNING: usize = 256;

type Values = BTreeMap<String, BTreeMap<String, Redacted<String>>>;

#[derive(Default)]
pub struct Secrets {
    /// Has the keys of those that exist and may be mounted.
    pub facts: ValidationFacts,
    /// Changes with their content.
    pub hash: String,
    /// By the name of the Secret and the key.
    values: Values,
    /// Those before the last change. Workers have them until they restart.
    former: Values,
    /// The settings of the workers themselves.
    pub of_workers: Vec<String>,
    /// The Secrets and keys whose values are certificates as PEM.
    certificates: BTreeSet<(String, String)>,
    bytes: usize,
    read: Option<Timestamp>,
}

impl Secrets {
    /// Reads the Secrets if the last time is a while ago, or one was missing then.
    pub(super) async fn refresh(
        &mut self,
        context: &Context,
        group: &Group,
        names: BTreeSet<&String>,
    ) -> Result<(), ReconcileError> {
        let known: BTreeSet<&String> = self.values.keys().chain(&self.facts.own_secrets).collect();
        if known == names && !is_older(self.read, REREAD_INTERVAL, context.now()) {
            return Ok(());
        }

        let mut new = Self {
            read: Some(context.now()),
            ..Self::default()
        };
        new.facts.secrets = Some(BTreeMap::new());
        for name in names {
            let has_ca = is_of_ca(context, group, name);
            match request::get(context, &secret_key(&group.namespace, name)).await? {
                Some(secret) if has_ca || is_privileged(&secret) => drop(new.facts.own_secrets.insert(name.clone())),
                Some(secret) => new.remember_secret(&secret)?,
                None => {}
            }
        }

        let former = if new.hash == self.hash {
            &mut self.former
        } else {
            &mut self.values
        };
        new.former = std::mem::take(former);
        *self = new;
        Ok(())
    }

    fn remember_secret(&mut self, secret: &DynamicObject) -> Result<(), ReconcileError> {
        let data = SecretData::decoded(&secret.data).0;
        self.bytes += data
            .iter()
            .map(|(key, value)| 2 * key.len() + value.len().min(BEGINNING) + 128)
            .sum::<usize>();
        if self.bytes > MAX_REMEMBERED_BYTES {
            let namespace = secret.namespace().unwrap_or_default();
            let problem = "the Secrets of these workers have too many keys: use smaller ones, or several KafkaConnects";
            return Err(ReconcileError::content(
                "Secret",
                &namespace,
                &secret.name_any(),
                problem,
            ));
        }

        self.hash = hash_of(
            serde_json::json!([self.hash, secret.data.get("data")])
                .to_string()
                .as_bytes(),
        );
        self.facts
            .secrets
            .get_or_insert_default()
            .insert(secret.name_any(), data.keys().cloned().collect());

        let with_certificates = data.iter().filter(|(_, value)| check_trusted_file(value).is_ok());
        self.certificates
            .extend(with_certificates.map(|(key, _)| (secret.name_any(), key.clone())));

        let values = data
            .into_iter()
            .map(|(key, value)| (key, Redacted::new(format!("{:.BEGINNING$}", value.trim()))));
        self.values.insert(secret.name_any(), values.collect());
        Ok(())
    }

    /// A worker wouldn't start with a file that it can't add to its trust store.
    pub fn check_certificates(&self, all: &[TrustedCertificates]) -> Findings {
        let mut findings = Findings::default();
        for TrustedCertificates { secret_name, key } in all {
            if !self.certificates.contains(&(secret_name.clone(), key.clone())) {
                findings.add(
                    format!("spec.trustedCertificates[{secret_name}]"),
                    format!("key {key} of Secret {secret_name} has no intact certificates as PEM: correct it"),
                );
            }
        }
        findings
    }

    /// Replaces the values that `config` refers to by their references. Plugins quote settings in their errors, and a
    /// status can be read by people who can't read Secrets.
    pub fn redact(&self, text: &str, config: &Config) -> String {
        let settings = config.0.values().chain(&self.of_workers);
        let mut values = Vec::new();
        for SecretReference { secret, key } in settings.flat_map(|value| SecretReference::all(value)).flatten() {
            let secret = secret.strip_prefix(SECRETS).unwrap_or(secret).trim_start_matches('/');
            let known = [&self.values, &self.former].map(|all| all.get(secret)?.get(key));
            if known.iter().all(Option::is_none) {
                return format!(
                    "see the worker's log: the error may quote key {key} of Secret {secret}, which is gone"
                );
            }

            values.extend(
                known
                    .into_iter()
                    .flatten()
                    .map(|value| (value.expose(), SecretReference { secret, key })),
            );
        }

        values.retain(|(value, _)| value.len() >= MIN_REDACTED_BYTES);

        // The longest values are replaced first, because they may contain shorter ones.
        values.sort_by_key(|(value, _)| std::cmp::Reverse(value.len()));
        replace(text, &values)
    }
}

/// Whether a cluster has the key of its CA in this Secret. With it, a connector could sign any certificate.
pub fn is_of_ca(context: &Context, group: &Group, name: &str) -> bool {
    let has_ca = |cluster: &ProductionKafka| cluster.spec.security.tls.has_ca_in(name);
    !context
        .stores
        .clusters
        .select(&group.namespace, has_ca)
        .objects
        .is_empty()
}

fn replace(text: &str, values: &[(&str, SecretReference<'_>)]) -> String {
    let Some(((value, reference), others)) = values.split_first() else {
        return text.to_owned();
    };

    match text.split_once(value) {
        // Where a long value ends isn't known.
        Some((before, _)) if value.len() >= BEGINNING => replace(before, others) + &reference.text(),
        _ => text
            .split(value)
            .map(|part| replace(part, others))
            .collect::<Vec<_>>()
            .join(&reference.text()),
    }
}

/// Tokens of ServiceAccounts, and all Secrets of the operator except the credentials of users.
fn is_privileged(secret: &DynamicObject) -> bool {
    let label = |name: &str| secret.labels().get(name).map(String::as_str);
    let is_token = secret
        .data
        .get("type")
        .is_some_and(|kind| kind == "kubernetes.io/service-account-token");
    let is_internal = label(MANAGED_BY) == Some(OPERATOR) && label(COMPONENT) != Some(Component::Credentials.as_str());

    is_token || is_internal
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_shows_no_value_that_a_worker_may_still_have() {
        let values = |text: &str| {
            [(
                "db".to_owned(),
                [("url".to_owned(), Redacted::new(text.to_owned()))].into(),
            )]
            .into()
        };
        let config = Config([("url".to_owned(), format!("${{secret:{SECRETS}/db:url}}"))].into());
        let rotated = Secrets {
            values: values("second"),
            former: values("first"),
            ..Secrets::default()
        };

        assert_eq!(
            rotated.redact("first, second", &config),
            "${secret:db:url}, ${secret:db:url}"
        );

        assert!(
            Secrets::default()
                .redact("first", &config)
                .starts_with("see the worker's log")
        );
    }
}
