//! Reads the Secret that a user's `passwordFrom` refers to.

use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::request;
use crate::k8s::secrets::secret_key;
use kube::ResourceExt;
use productionkafka_api::KafkaUser;
use productionkafka_decisions::planner::users::credentials::password_from::{
    Source, is_valid_secret_name, password_in,
};

/// Reads the password that `spec.authentication.passwordFrom` refers to.
pub async fn read(context: &Context, user: &KafkaUser) -> Result<Source, ReconcileError> {
    let Some(from) = &user.spec.authentication.password_from else {
        return Ok(Source::Generated);
    };

    let key = secret_key(&user.namespace().unwrap_or_default(), &from.secret_name);
    // The name becomes a part of the request's path.
    let secret = if is_valid_secret_name(&from.secret_name) {
        request::get(context, &key).await?
    } else {
        None
    };

    Ok(password_in(secret.as_ref(), from, &user.name_any()))
}
