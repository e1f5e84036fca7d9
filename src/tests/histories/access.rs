//! The invariant about users: one that exists keeps its access, and a deleted one has none.

use super::world::{MTLS_USER, RECORD_OF_USERS, SCRAM_USER};
use crate::tests::simulation::{CLUSTER, KafkaState, Key, State, secrets};
use productionkafka_decisions::pki;
use productionkafka_kafka_client::{ScramMechanism, ScramUpsert};
use serde_json::Value;
use std::collections::BTreeMap;

/// What an application has read from its Secret.
#[derive(Clone, Debug, PartialEq)]
enum Login {
    Password(ScramMechanism, String),
    /// The name in the certificate.
    Certificate(String),
}

#[derive(Default)]
struct User {
    uid: Value,
    is_being_deleted: bool,
    /// Uid and resourceVersion of its Secret, and the rotation that was requested when that was read.
    secret: Value,
    version: Value,
    request: Value,
    /// The last is the one in its Secret.
    logins: Vec<Login>,
    /// What its application uses, from when the user was ready.
    in_use: Option<Login>,
}

#[derive(Default)]
pub struct Access {
    users: BTreeMap<&'static str, User>,
    /// Logins of deleted users.
    revoked: Vec<Login>,
    /// Checking a password takes milliseconds.
    checked: Vec<(ScramUpsert, String, bool)>,
}

impl Access {
    pub fn forget_certificates(&mut self) {
        let leaving = self.users.values_mut().filter(|user| user.is_being_deleted);
        for logins in leaving.map(|user| &mut user.logins).chain([&mut self.revoked]) {
            logins.retain(|login| matches!(login, Login::Password(..)));
        }
    }

    pub fn check(&mut self, api: &State, kafka: &KafkaState) -> Result<(), String> {
        let has_cluster = api.get(&Key::new(CLUSTER.0, CLUSTER.1)).is_some();
        if !has_cluster && api.get(&Key::new("configmaps", RECORD_OF_USERS)).is_none() {
            self.forget_certificates();
        }

        for name in [SCRAM_USER, MTLS_USER] {
            let resource = api.get(&Key::new("kafkausers", name)).unwrap_or(&Value::Null);
            let user = self.users.entry(name).or_default();
            if user.uid != resource["metadata"]["uid"] {
                self.revoked.extend(std::mem::take(user).logins);
                user.uid = resource["metadata"]["uid"].clone();
            }

            user.follow(
                resource,
                api.get(&Key::new("secrets", &format!("{name}-kafka-credentials"))),
            );
            user.is_being_deleted = !resource["metadata"]["deletionTimestamp"].is_null();

            if !user.is_being_deleted
                && let Some(login) = user.in_use.clone()
                && !self.works(kafka, &login)
            {
                return Err(format!("locked out {name}: {login:?}"));
            }
        }

        // Kafka didn't answer when a user was deleted, and the operator revokes its access once Kafka does.
        if api.get(&Key::new("configmaps", "orders-deleted-users")).is_some() {
            return Ok(());
        }

        let works = self.revoked.clone().into_iter().find(|login| match login {
            Login::Password(mechanism, password) => self.opens(kafka, *mechanism, password),
            Login::Certificate(name) => may_read(kafka, name),
        });
        match works {
            Some(Login::Password(..)) => Err("password not revoked: that of a deleted user still works".into()),
            Some(Login::Certificate(name)) => {
                Err(format!("certificate not revoked: {name} of a deleted user has ACLs"))
            }
            None => Ok(()),
        }
    }

    fn works(&mut self, kafka: &KafkaState, login: &Login) -> bool {
        match login {
            Login::Password(mechanism, password) => {
                self.opens(kafka, *mechanism, password) && may_read(kafka, SCRAM_USER)
            }
            Login::Certificate(name) => may_read(kafka, name),
        }
    }

    fn opens(&mut self, kafka: &KafkaState, mechanism: ScramMechanism, password: &str) -> bool {
        let Some(stored) = kafka.scram.get(&(SCRAM_USER.to_owned(), mechanism)) else {
            return false;
        };

        if let Some((.., opens)) = self
            .checked
            .iter()
            .find(|(known, text, _)| known == stored && text == password)
        {
            return *opens;
        }

        let opens = secrets::opens_by(kafka, mechanism, SCRAM_USER, password);
        self.checked.push((stored.clone(), password.to_owned(), opens));
        opens
    }
}

impl User {
    /// The application reloads its Secret whenever that changes.
    fn follow(&mut self, resource: &Value, secret: Option<&Value>) {
        let is_own =
            |secret: &&Value| secret["metadata"]["ownerReferences"][0]["uid"] == self.uid && !self.uid.is_null();
        let Some(secret) = secret.filter(is_own) else { return };

        let metadata = &secret["metadata"];
        if self.version != metadata["resourceVersion"] {
            let login = login(secret);
            let request = &resource["spec"]["authentication"]["rotation"]["request"];
            if self.secret == metadata["uid"] {
                if self.in_use.is_some() {
                    self.in_use = Some(login.clone());
                }
            } else if self.request != *request || matches!(login, Login::Certificate(_)) {
                // The Secret was lost, and has new credentials. A password is replaced only on request.
                self.in_use = None;
            }

            self.secret = metadata["uid"].clone();
            self.version = metadata["resourceVersion"].clone();
            self.request = request.clone();
            if self.logins.last() != Some(&login) {
                self.logins.push(login);
                return;
            }
        }

        let ready = &resource["status"]["conditions"][0];
        let is_ready = ready["status"] == "True" && ready["observedGeneration"] == resource["metadata"]["generation"];
        let is_current = |login: &&Login| match login {
            Login::Password(..) => true,
            Login::Certificate(name) => resource["status"]["principal"] == format!("User:{name}"),
        };
        if self.in_use.is_none() && is_ready && resource["status"]["rotation"].is_null() {
            self.in_use = self.logins.last().filter(is_current).cloned();
        }
    }
}

fn login(secret: &Value) -> Login {
    let texts = secrets::texts(secret);
    if let Some(certificate) = texts.get("user.crt") {
        return Login::Certificate(pki::inspect(certificate).unwrap().subject_cn);
    }

    let is_second = texts["client.properties"].contains("sasl.mechanism=SCRAM-SHA-256");
    let mechanism = if is_second {
        ScramMechanism::Sha256
    } else {
        ScramMechanism::Sha512
    };
    Login::Password(mechanism, texts["password"].clone())
}

fn may_read(kafka: &KafkaState, name: &str) -> bool {
    let mut acls = kafka.acls.iter();
    acls.any(|acl| acl.principal.strip_prefix("User:") == Some(name) && acl.resource_name == "payments")
}
