//! Requests for objects of any kind, each with a timeout and an error that names the object.

use super::field_managers;
use crate::cli::error::CommandError;
use crate::k8s::request::bounded;
use kube::api::{DeleteParams, ListParams, Patch, PatchParams, PostParams, Preconditions};
use kube::core::NamespaceResourceScope;
use kube::{Api, Client, Resource, ResourceExt};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::borrow::Cow;
use std::fmt::Debug;

pub struct Objects<K> {
    pub api: Api<K>,
    pub kind: &'static str,
}

/// A kind whose objects are in namespaces.
pub trait Namespaced:
    Resource<DynamicType = (), Scope = NamespaceResourceScope> + Clone + DeserializeOwned + Debug
{
}
impl<K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Clone + DeserializeOwned + Debug> Namespaced
    for K
{
}

impl<K: Resource<DynamicType = ()>> Objects<K> {
    pub fn of(api: Api<K>) -> Self {
        let kind = match K::kind(&()) {
            Cow::Borrowed(kind) => kind,
            Cow::Owned(_) => "object",
        };
        Self { api, kind }
    }
}

impl<K: Namespaced> Objects<K> {
    /// Those in the client's namespace.
    pub fn new(client: &Client) -> Self {
        Self::in_namespace(client, client.default_namespace())
    }

    pub fn in_namespace(client: &Client, namespace: &str) -> Self {
        Self::of(Api::namespaced(client.clone(), namespace))
    }
}

impl<K: Resource + Clone + DeserializeOwned + Debug> Objects<K> {
    pub async fn call<T>(
        &self,
        verb: &'static str,
        name: &str,
        request: impl Future<Output = kube::Result<T>>,
    ) -> Result<T, CommandError> {
        Ok(bounded(verb, self.kind, self.api.namespace().unwrap_or("*"), name, request).await?)
    }

    pub async fn get(&self, name: &str) -> Result<K, CommandError> {
        self.call("get", name, self.api.get(name)).await
    }

    pub async fn find(&self, name: &str) -> Result<Option<K>, CommandError> {
        self.call("get", name, self.api.get_opt(name)).await
    }

    pub async fn list(&self, labels: &str) -> Result<Vec<K>, CommandError> {
        let mut params = ListParams::default().labels(labels).limit(500);
        let mut all = Vec::new();
        loop {
            let page = self.call("list", "*", self.api.list(&params)).await?;
            all.extend(page.items);

            params.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
            if params.continue_token.is_none() {
                return Ok(all);
            }
        }
    }

    /// In one request. An error calls the objects `what`, and names their `owner`.
    pub async fn list_as(&self, what: &'static str, owner: &str, params: &ListParams) -> Result<Vec<K>, CommandError> {
        let namespace = self.api.namespace().unwrap_or("*");
        let listed = bounded("list", what, namespace, owner, self.api.list(params)).await?;
        Ok(listed.items)
    }

    pub async fn patch(&self, name: &str, patch: Value) -> Result<K, CommandError> {
        self.send_patch(name, &patch, false).await
    }

    /// Returns the object as the API server stores it, or in a dry run would.
    pub async fn send_patch(&self, name: &str, patch: &Value, dry_run: bool) -> Result<K, CommandError> {
        let params = PatchParams {
            dry_run,
            ..field_managers::patch_params()
        };
        self.call("patch", name, self.api.patch(name, &params, &Patch::Merge(patch)))
            .await
    }

    pub async fn create(&self, object: &K) -> Result<K, CommandError>
    where
        K: Serialize,
    {
        let params = PostParams::default();
        self.call("create", &object.name_any(), self.api.create(&params, object))
            .await
    }

    /// It's an error if the object doesn't exist.
    pub async fn delete_named(&self, name: &str, params: &DeleteParams) -> Result<(), CommandError> {
        self.call("delete", name, self.api.delete(name, params)).await.map(drop)
    }

    /// Deletes this object, and no other one of its name.
    pub async fn delete(&self, object: &K, params: DeleteParams) -> Result<(), CommandError> {
        let name = object.name_any();
        let params = params.preconditions(Preconditions {
            uid: object.uid(),
            resource_version: None,
        });
        let request = async {
            match self.api.delete(&name, &params).await {
                Err(kube::Error::Api(status)) if status.is_not_found() => Ok(()),
                result => result.map(drop),
            }
        };
        self.call("delete", &name, request).await
    }
}
