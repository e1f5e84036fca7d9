//! Passwords from Secrets that the operator didn't create. The operator may read every Secret of the namespace, but the
//! author of a `KafkaUser` may not. So the Secret itself must name the users that may have its password.
//!
//! Messages must not reveal whether a Secret exists that isn't for this user, or what it contains.

use crate::render::labels::{MANAGED_BY, OPERATOR};
use kube::ResourceExt;
use kube::core::DynamicObject;
use productionkafka_api::{IMPORTED_PASSWORD, PASSWORD_OF, PasswordFrom, has_password_of};
use productionkafka_kafka_client::secret::SecretData;
use serde_json::Value;

/// Types of Secrets that people fill with passwords.
const PASSWORD_SECRET_TYPES: [&str; 2] = ["Opaque", "kubernetes.io/basic-auth"];

pub enum Source {
    Generated,
    /// `of`: where the password is from, for messages.
    Text {
        text: String,
        of: String,
        is_imported: bool,
    },
    Missing(String),
}

pub fn is_valid_secret_name(name: &str) -> bool {
    !name.starts_with('.')
        && name
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte))
}

/// The password that the `KafkaUser` of this name gets from the Secret.
pub fn password_in(secret: Option<&DynamicObject>, from: &PasswordFrom, name: &str) -> Source {
    let Some(secret) = secret.filter(|secret| is_for(secret, name)) else {
        return Source::Missing(format!(
            "spec.authentication.passwordFrom: no Secret {} with annotation {PASSWORD_OF}: {name} and type Opaque or \
             kubernetes.io/basic-auth found; create it, or have its owner annotate it",
            from.secret_name
        ));
    };

    let of = format!(
        "spec.authentication.passwordFrom: key {} of Secret {}",
        from.key, from.secret_name
    );
    let SecretData(mut data) = SecretData::decoded(&secret.data);
    match data.remove(&from.key) {
        Some(text) => Source::Text {
            text,
            of,
            is_imported: secret
                .annotations()
                .get(IMPORTED_PASSWORD)
                .is_some_and(|value| value == "true"),
        },
        None => Source::Missing(format!("{of} doesn't exist: create it")),
    }
}

/// Whether the Secret names the user, and isn't one that the operator or Kubernetes created.
fn is_for(secret: &DynamicObject, user: &str) -> bool {
    let kind = secret.data.get("type").and_then(Value::as_str);

    kind.is_none_or(|kind| PASSWORD_SECRET_TYPES.contains(&kind))
        && secret
            .labels()
            .get(MANAGED_BY)
            .is_none_or(|manager| manager != OPERATOR)
        && has_password_of(secret, user)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_secret_gives_its_password_only_to_the_users_that_it_names() {
        let from: PasswordFrom = serde_json::from_value(json!({"secretName": "vault"})).unwrap();
        let for_other = json!({"metadata": {"annotations": {PASSWORD_OF: "other"}}});

        for (patch, expected) in [
            (&json!({}), true),
            (&for_other, false),
            (&json!({"type": "kubernetes.io/service-account-token"}), false),
            (&json!({"metadata": {"labels": {MANAGED_BY: OPERATOR}}}), false),
            (&json!({"data": {"password": null}}), false),
        ] {
            let mut secret =
                json!({"metadata": {"annotations": {PASSWORD_OF: "app"}}, "data": {"password": "dGV4dA=="}});
            json_patch::merge(&mut secret, patch);
            let secret = serde_json::from_value(secret).unwrap();

            let source = password_in(Some(&secret), &from, "app");
            assert_eq!(matches!(source, Source::Text { .. }), expected, "{patch}");
        }
    }
}
