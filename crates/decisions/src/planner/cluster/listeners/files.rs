//! Provides the files that brokers need for client listeners, from Secrets that users create. Users of SASL/PLAIN and
//! users' own certificates are copied into a Secret, in the format that brokers read. The CA of an OAuth listener and
//! the Kerberos keys are mounted directly. A running broker can reload certificates (`reload`). It reads everything
//! else when it starts, so a hash of that is part of what restarts the brokers one by one. The Secrets of the plugin for
//! tiered storage are part of that hash, too.
//!
//! If a user's Secret is deleted or becomes unusable, brokers keep what they have. This module must not put a password,
//! or a hash of one without salt, anywhere but in a Secret.

use super::certificate_names::ListenerInUse;
use super::own_chain::{CA_KEY_PREFIX, OwnChain};
use super::secret_action::SecretAction;
use crate::model::tiered_storage::CA_KEY;
use crate::model::time::age::is_recent;
use crate::model::{ChainIssuers, ClientAuth, ClientListener, Cluster, ObservedListeners};
use crate::pki::{self, check_trusted_file, issuers, own_certificate_problem};
use crate::planner::cluster::snapshot::objects::{KubernetesView, ObjectReads, Undecided, invalid_secret};
use crate::render::{
    self, CERTIFICATE_KEYS, CERTIFICATE_SUFFIX, JAAS, KERBEROS_KEYS, OAUTH_KEYS, ObjectKind, certificate_file,
};
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::TieredStorage;
use productionkafka_kafka_client::secret::SecretData;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

/// How often a user's Secret is read.
const READ_INTERVAL: SignedDuration = SignedDuration::from_mins(1);
const SALT: &str = "salt";
/// Key with the hash of the files. It's stored with them, so that brokers don't restart if a user's Secret is missing
/// and the operator restarts.
const MARK: &str = "mark";
/// Key with the names of the plugin's Secrets that the hash covers.
const PLUGIN_SECRETS: &str = "plugin-secrets";

pub struct FilesPlan {
    pub action: SecretAction,
    /// When the users' Secrets were read.
    pub read_at: Timestamp,
    /// A warning that a user's Secret is missing or unusable.
    pub missing: Option<String>,
}

/// The Secret that a listener's files come from.
enum Source<'a> {
    PlainUsers(&'a str),
    Certificate(&'a str),
    Mounted(&'a str, &'static [&'static str]),
    /// It belongs to no listener, and is mounted with all its keys.
    Plugin(&'a str),
}

impl Source<'_> {
    fn secret(&self) -> &str {
        match self {
            Self::PlainUsers(secret) | Self::Certificate(secret) | Self::Mounted(secret, _) | Self::Plugin(secret) => {
                secret
            }
        }
    }
}

fn sources_of(listener: &ClientListener) -> impl Iterator<Item = Source<'_>> {
    let authentication = match &listener.authentication {
        ClientAuth::Plain(plain) => Some(Source::PlainUsers(&plain.secret_name)),
        ClientAuth::Kerberos(kerberos) => Some(Source::Mounted(&kerberos.secret_name, KERBEROS_KEYS)),
        ClientAuth::OAuth(oauth) => {
            let secret = oauth.ca_secret_name.as_ref();
            secret.map(|name| Source::Mounted(name, OAUTH_KEYS))
        }
        _ => None,
    };
    let certificate = listener.certificate.as_deref().map(Source::Certificate);
    authentication.into_iter().chain(certificate)
}

/// Whether all Secrets exist that the listener names.
pub fn exist(listener: &ClientListener, live: &ObjectReads) -> Result<bool, Undecided> {
    for source in sources_of(listener) {
        if live.get(ObjectKind::Secret, source.secret())?.is_none() {
            return Ok(false);
        }
    }
    Ok(true)
}

fn sources(cluster: &Cluster) -> Vec<(&str, Source<'_>)> {
    let mut all = Vec::new();
    for listener in &cluster.listeners {
        all.extend(sources_of(listener).map(|source| (listener.name.as_str(), source)));
    }
    // Sorted, because the order of the listeners in the resource has no meaning.
    all.sort_by_key(|(listener, _)| *listener);
    all.extend(
        plugin_secrets(cluster)
            .into_iter()
            .map(|secret| ("", Source::Plugin(secret))),
    );
    all
}

fn plugin_secrets(cluster: &Cluster) -> BTreeSet<&str> {
    let secrets = cluster.tiered_storage.iter().flat_map(TieredStorage::secret_names);
    secrets.map(String::as_str).collect()
}

/// Whether any listener needs files.
pub fn any(cluster: &Cluster) -> bool {
    !sources(cluster).is_empty()
}

/// `None` if the Secret is needed. That is known without reading it.
pub fn if_unneeded(view: KubernetesView<'_>) -> Option<SecretAction> {
    (!any(view.cluster)).then(|| SecretAction::unneeded(view.watched, |pod| pod.listener_files.is_some()))
}

/// Decides the content of the brokers' Secret. `known` is the last one, from the users' Secrets as they were at
/// `read_at`.
pub fn plan_files(
    view: KubernetesView<'_>,
    known: Option<&SecretData>,
    read_at: Timestamp,
    live: &ObjectReads,
) -> Result<FilesPlan, Undecided> {
    let cluster = view.cluster;
    let plan = |action| FilesPlan {
        action,
        read_at: view.now,
        missing: None,
    };

    if let Some(action) = if_unneeded(view) {
        return Ok(plan(action));
    }

    let before = match known.cloned() {
        Some(data) if is_recent(read_at, READ_INTERVAL, view.now) && fits(cluster, &data) => {
            return Ok(FilesPlan {
                read_at,
                ..plan(SecretAction::Write(data))
            });
        }
        None => live.secret(&cluster.names.listener_files())?,
        known => known,
    };

    let mut files = ListenerFiles::default();
    for (listener, source) in sources(cluster) {
        let Some(secret) = live.get(ObjectKind::Secret, source.secret())? else {
            let before = before.filter(|before| fits(cluster, before));
            let before = before.ok_or_else(|| invalid_secret(source.secret(), "it's gone"))?;
            return Ok(FilesPlan {
                missing: Some(format!(
                    "Secret {} is missing; brokers keep their files",
                    source.secret()
                )),
                ..plan(SecretAction::Write(before))
            });
        };

        let SecretData(data) = match source {
            Source::Mounted(..) | Source::Plugin(_) => SecretData::encoded(&secret.data),
            Source::PlainUsers(_) | Source::Certificate(_) => SecretData::decoded(&secret.data),
        };
        files.add_source(listener, &source, &data);
    }

    let unusable = unusable_sources(view, before.as_ref(), live)?;
    let mut before = before.map_or_default(|SecretData(data)| data);
    let salt = match before.remove(SALT) {
        Some(salt) if !salt.is_empty() => salt,
        _ => live.random_text()?,
    };
    let SecretData(mut data) = files.finish(salt);

    let mut warning = None;
    for (listener, source) in unusable {
        keep_previous(listener, &source, &before, &mut data);
        warning = Some(format!(
            "Secret {} is unusable; brokers keep their files",
            source.secret()
        ));
    }

    // A pod doesn't start without a file that it mounts.
    before.retain(|key, _| view.watched.may_need(|pod| pod.listener_keys.contains(key)));
    before.extend(data);
    Ok(FilesPlan {
        missing: warning,
        ..plan(SecretAction::Write(SecretData(before)))
    })
}

/// Whether a user's Secret has content that brokers can't use. A Secret of PLAIN users may be empty.
pub fn has_unusable_secret(
    view: KubernetesView<'_>,
    files: Option<&SecretData>,
    live: &ObjectReads,
) -> Result<bool, Undecided> {
    Ok(!unusable_sources(view, files, live)?.is_empty())
}

/// `files`: what the brokers have now.
fn unusable_sources<'a>(
    view: KubernetesView<'a>,
    files: Option<&SecretData>,
    live: &ObjectReads,
) -> Result<Vec<(&'a str, Source<'a>)>, Undecided> {
    let mut unusable = Vec::new();
    for (listener, source) in sources(view.cluster) {
        if is_unusable(view, &source, in_use(view, listener, files), live)? {
            unusable.push((listener, source));
        }
    }
    Ok(unusable)
}

fn in_use<'a>(view: KubernetesView<'a>, name: &str, files: Option<&'a SecretData>) -> Option<ListenerInUse<'a>> {
    let listener = view.cluster.listeners.iter().find(|listener| listener.name == name)?;
    let record = view.state.observed.listeners.in_use(name, &listener.exposure)?;

    let nodes = view.cluster.nodes(view.state);
    let brokers = nodes.iter().filter(|node| node.roles.broker);
    Some(ListenerInUse {
        record,
        pod_hosts: brokers.map(|node| node.names.host.clone()).collect(),
        files,
    })
}

fn is_unusable(
    view: KubernetesView<'_>,
    source: &Source<'_>,
    listener: Option<ListenerInUse<'_>>,
    live: &ObjectReads,
) -> Result<bool, Undecided> {
    let Some(SecretData(data)) = live.secret(source.secret())? else {
        return Ok(false);
    };
    let text = |key: &str| data.get(key).map_or_default(String::as_str);

    Ok(match source {
        // The removal of the last user must take effect, too.
        Source::PlainUsers(_) => false,
        Source::Certificate(_) => {
            let [chain, key, cas] = CERTIFICATE_KEYS.map(text);
            own_certificate_problem(chain, key, view.now).is_some()
                || listener.is_some_and(|listener| listener.objection(OwnChain { chain, cas }, view.now).is_some())
        }
        Source::Mounted(_, keys) => keys.iter().any(|key| !data.contains_key(*key)),
        Source::Plugin(name) => {
            let storage = view.cluster.tiered_storage.as_ref();
            let bucket_ca = storage.and_then(|storage| storage.ca_secret_name.as_deref());
            bucket_ca == Some(*name) && check_trusted_file(text(CA_KEY)).is_err()
        }
    })
}

/// Undoes the effect of an unusable Secret on `data`. The certificates of other listeners are still renewed.
fn keep_previous(
    listener: &str,
    source: &Source<'_>,
    before: &BTreeMap<String, String>,
    data: &mut BTreeMap<String, String>,
) {
    let keys = match source {
        Source::Certificate(_) => vec![certificate_file(listener), format!("{CA_KEY_PREFIX}{listener}")],
        // A broker wouldn't start, so the hash must not restart it.
        Source::PlainUsers(_) | Source::Mounted(..) | Source::Plugin(_) => vec![MARK.to_owned()],
    };
    if !keys.iter().any(|key| before.contains_key(key)) {
        return;
    }

    for key in keys {
        match before.get(&key) {
            Some(text) => data.insert(key, text.clone()),
            None => data.remove(&key),
        };
    }
}

/// Whether the Secret has all files that the pods mount. If not, for example after a listener was added, it's updated
/// at once.
fn fits(cluster: &Cluster, SecretData(data): &SecretData) -> bool {
    // Otherwise the first broker would restart for the edit, and again for the hash.
    let hashed = data.get(PLUGIN_SECRETS).into_iter().flat_map(|names| names.lines());
    if !hashed.eq(plugin_secrets(cluster)) {
        return false;
    }

    sources(cluster).iter().all(|(listener, source)| match source {
        Source::PlainUsers(_) => data
            .get(JAAS)
            .is_some_and(|text| text.contains(&section_header(listener))),
        Source::Certificate(_) => data.contains_key(&certificate_file(listener)),
        Source::Mounted(..) | Source::Plugin(_) => true,
    })
}

/// Adds what brokers and clients need to know of the files.
pub fn describe(SecretData(data): &SecretData, addresses: &mut ObservedListeners) {
    let authorities = data.iter().filter_map(|(key, text)| {
        let listener = key.strip_prefix(CA_KEY_PREFIX)?;
        Some((listener.to_owned(), text.clone()))
    });
    let serials = data.iter().filter_map(|(file, text)| {
        let listener = file.strip_suffix(CERTIFICATE_SUFFIX)?;
        Some((listener.to_owned(), pki::chain::id_of_pem(text)?))
    });

    addresses.listener_files = data.get(MARK).cloned();
    addresses.own_serials = serials.collect();
    addresses.authorities = authorities.collect();
    addresses.without_authority = without_authority(data);
}

fn without_authority(data: &BTreeMap<String, String>) -> BTreeMap<String, ChainIssuers> {
    let mut by_listener = BTreeMap::new();
    for (file, text) in data {
        if let Some(listener) = file.strip_suffix(CERTIFICATE_SUFFIX)
            && !data.contains_key(&format!("{CA_KEY_PREFIX}{listener}"))
        {
            let names = issuers::issuers(text);
            let public_roots = issuers::public_roots(&names);
            by_listener.insert(listener.to_owned(), ChainIssuers { names, public_roots });
        }
    }
    by_listener
}

/// The files that were read so far.
#[derive(Default)]
struct ListenerFiles {
    files: BTreeMap<String, String>,
    /// Content of the Secrets that are mounted directly, in base64. It's only hashed.
    mounted: String,
}

impl ListenerFiles {
    fn add_source(&mut self, listener: &str, source: &Source<'_>, found: &BTreeMap<String, String>) {
        let text = |key: &str| found.get(key).map_or_default(String::as_str);
        match source {
            Source::PlainUsers(_) => {
                let sections = self.files.entry(JAAS.to_owned()).or_default();
                sections.push_str(&section(listener, found));
            }
            Source::Certificate(_) => {
                let [chain, key, ca] = CERTIFICATE_KEYS.map(text);
                let file = format!("{}\n{}\n", key.trim_end(), chain.trim_end());
                self.files.insert(certificate_file(listener), file);
                if !ca.is_empty() {
                    self.files.insert(format!("{CA_KEY_PREFIX}{listener}"), ca.to_owned());
                }
            }
            Source::Mounted(secret, keys) => {
                for key in *keys {
                    let _ = writeln!(self.mounted, "{secret} {key} {}", text(key));
                }
            }
            Source::Plugin(secret) => {
                let _ = writeln!(self.files.entry(PLUGIN_SECRETS.to_owned()).or_default(), "{secret}");
                for (key, value) in found {
                    let _ = writeln!(self.mounted, "{secret} {key} {value}");
                }
            }
        }
    }

    fn finish(mut self, salt: String) -> SecretData {
        // Brokers reload certificates while they run, so those stay out of the hash that restarts them.
        let is_certificate = |key: &str| key.starts_with(CA_KEY_PREFIX) || key.ends_with(CERTIFICATE_SUFFIX);
        let read_at_start = self.files.iter().filter(|(key, _)| !is_certificate(key));
        let texts: String = read_at_start.map(|(key, text)| format!("{key} {text}")).collect();
        let mark = render::hash_of(format!("{salt}{texts}{}", self.mounted).as_bytes());

        self.files.insert(SALT.to_owned(), salt);
        self.files.insert(MARK.to_owned(), mark);
        SecretData(self.files)
    }
}

fn section_header(listener: &str) -> String {
    format!("{listener}.KafkaServer {{\n")
}

/// Quotes a text for a JAAS file as Java's parser (`StreamTokenizer`) reads it. An unescaped line break would end the
/// text.
fn quoted(text: &str) -> String {
    let mut quoted = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '"' | '\\' => quoted.extend(['\\', character]),
            control if control.is_ascii_control() => {
                let _ = write!(quoted, "\\{:03o}", u32::from(control));
            }
            other => quoted.push(other),
        }
    }
    quoted
}

/// Returns a section of a JAAS file (`<listener>.KafkaServer`).
fn section(listener: &str, users: &BTreeMap<String, String>) -> String {
    let module = "org.apache.kafka.common.security.plain.PlainLoginModule";
    let mut text = format!("{}  {module} required", section_header(listener));
    for (user, password) in users {
        let password = password.trim_end_matches(['\n', '\r']);
        let _ = write!(text, "\n  user_{user}=\"{}\"", quoted(password));
    }
    text.push_str(";\n};\n");
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_are_quoted_without_their_trailing_line_breaks() {
        let users = BTreeMap::from([
            ("a".to_owned(), "x\"y\\z\n".to_owned()),
            ("b.c".to_owned(), "1; }".to_owned()),
            ("d".to_owned(), "a\r\n user_e=b".to_owned()),
        ]);
        let text = section("plain", &users);
        assert_eq!(
            text,
            "plain.KafkaServer {\n  org.apache.kafka.common.security.plain.PlainLoginModule required\n  \
             user_a=\"x\\\"y\\\\z\"\n  user_b.c=\"1; }\"\n  user_d=\"a\\015\\012 user_e=b\";\n};\n"
        );
    }

    fn gathered(salt: &str, keytab: &str, chain: &str) -> BTreeMap<String, String> {
        let mut files = ListenerFiles::default();
        let texts = |pairs: &[(&str, &str)]| -> BTreeMap<String, String> {
            let owned = |(key, text): &(&str, &str)| ((*key).to_owned(), (*text).to_owned());
            pairs.iter().map(owned).collect()
        };
        let own = texts(&[("tls.crt", chain), ("tls.key", "KEY\n"), ("ca.crt", "CA")]);
        files.add_source("lb", &Source::Certificate("own"), &own);
        let realm = texts(&[("kafka.keytab", keytab), ("krb5.conf", "x"), ("other", "y")]);
        files.add_source("krb", &Source::Mounted("realm", KERBEROS_KEYS), &realm);
        files.finish(salt.to_owned()).0
    }

    #[test]
    fn the_hash_changes_only_with_files_that_brokers_read_at_their_start() {
        let before = gathered("salt", "a", "CHAIN");
        assert_eq!(before["lb.pem"], "KEY\nCHAIN\n");
        assert_eq!(before["authority-lb"], "CA");
        // Brokers can reload a certificate while they run.
        assert_eq!(before[MARK], gathered("salt", "a", "OTHER")[MARK]);
        for other in [gathered("salt", "b", "CHAIN"), gathered("pepper", "a", "CHAIN")] {
            assert_ne!(before[MARK], other[MARK]);
        }
    }
}
