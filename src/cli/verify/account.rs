//! Finds out what the operator's ServiceAccount may do, by impersonating it, and reads the Deployment that runs under
//! it.

use super::ask::{MAX_CONCURRENT_REQUESTS, ask};
use crate::k8s::client::KubeContext;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::authorization::v1::{ResourceRule, SelfSubjectRulesReview, SelfSubjectRulesReviewSpec};
use k8s_openapi::api::core::v1::Namespace;
use kube::api::{Api, ListParams, PostParams};
use kube::{Client, ResourceExt};
use productionkafka_decisions::planner::security_controls::live_objects::Rule;
use productionkafka_decisions::planner::security_controls::{Answer, NamespacePermissions, served};
use serde::Serialize;
use serde_json::Value;

/// A ServiceAccount, as given with `--operator`.
#[derive(Clone, Debug)]
pub(super) struct Account {
    pub(super) namespace: String,
    pub(super) name: String,
}

impl Account {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (namespace, name) = text.split_once(':')?;
        Some(Self {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        })
    }

    /// User name of the account for the API server.
    pub(super) fn user(&self) -> String {
        format!("system:serviceaccount:{}:{}", self.namespace, self.name)
    }

    pub(super) fn groups(&self) -> Vec<String> {
        let of_namespace = format!("system:serviceaccounts:{}", self.namespace);
        [
            "system:serviceaccounts".to_owned(),
            of_namespace,
            "system:authenticated".to_owned(),
        ]
        .to_vec()
    }

    /// The ServiceAccount with the leader's annotation. The chart gives it no permissions, so it has only those of
    /// every account.
    fn without_rights(&self) -> Self {
        Self {
            name: format!("{}-leader", self.name),
            ..self.clone()
        }
    }
}

/// Two clients: one impersonates the operator's account, the other an account with only the permissions that every
/// account has.
pub(super) struct Clients {
    operator: Client,
    anybody: Client,
}

impl Clients {
    /// `None` if the client can't be configured.
    pub(super) async fn of(account: &Account, cluster: &KubeContext) -> Option<Self> {
        Some(Self {
            operator: client_as(account, cluster).await?,
            anybody: client_as(&account.without_rights(), cluster).await?,
        })
    }

    pub(super) async fn rules(&self, namespace: &str) -> Result<Vec<Rule>, kube::Error> {
        rules(&self.operator, namespace).await
    }

    /// Permissions of the operator that not every account has.
    pub(super) async fn own_rules(&self, namespace: &str) -> Result<Vec<Rule>, kube::Error> {
        let (all, common) = tokio::try_join!(rules(&self.operator, namespace), rules(&self.anybody, namespace))?;
        Ok(all.into_iter().filter(|rule| !common.contains(rule)).collect())
    }

    /// The operator's own permissions in each namespace that it neither manages nor runs in.
    pub(super) async fn elsewhere(
        &self,
        client: &Client,
        account: &Account,
        operator: &Answer<Value>,
    ) -> Result<Vec<NamespacePermissions>, kube::Error> {
        let Ok(deployment) = &operator.0 else {
            return Ok(Vec::new());
        };
        let served = served(deployment);
        if served.is_empty() {
            return Ok(Vec::new());
        }

        let all: Api<Namespace> = Api::all(client.clone());
        let names = all.list_metadata(&ListParams::default()).await?;
        let names = names.items.iter().map(ResourceExt::name_any);
        let others = names.filter(|name| !served.contains(name.as_str()) && *name != account.namespace);

        let permissions = others.map(|namespace| async move {
            let rules = self.own_rules(&namespace).await?;
            Ok(NamespacePermissions { namespace, rules })
        });
        stream::iter(permissions)
            .buffered(MAX_CONCURRENT_REQUESTS)
            .try_collect()
            .await
    }
}

async fn client_as(account: &Account, cluster: &KubeContext) -> Option<Client> {
    let mut config = crate::k8s::client::config(cluster).await.ok()?;
    config.auth_info.impersonate = Some(account.user());
    config.auth_info.impersonate_groups = Some(account.groups());
    Client::try_from(config).ok()
}

async fn rules(client: &Client, namespace: &str) -> Result<Vec<Rule>, kube::Error> {
    let api: Api<SelfSubjectRulesReview> = Api::all(client.clone());
    let review = SelfSubjectRulesReview {
        spec: SelfSubjectRulesReviewSpec {
            namespace: Some(namespace.to_owned()),
        },
        ..SelfSubjectRulesReview::default()
    };
    let answer = api.create(&PostParams::default(), &review).await?;

    let rule = |rule: ResourceRule| Rule {
        groups: rule.api_groups.unwrap_or_default(),
        resources: rule.resources.unwrap_or_default(),
        verbs: rule.verbs,
    };
    let rules = answer.status.map_or_default(|status| status.resource_rules);
    Ok(rules.into_iter().map(rule).collect())
}

/// The Deployment whose pods run under this ServiceAccount.
pub(super) async fn deployment(client: &Client, account: &Account) -> Answer<Value> {
    let api: Api<Deployment> = Api::namespaced(client.clone(), &account.namespace);
    let all = ask("list Deployments", api.list(&ListParams::default())).await;

    let runs_under = |deployment: &Deployment| {
        let pod = deployment.spec.as_ref().and_then(|spec| spec.template.spec.as_ref());
        pod.and_then(|pod| pod.service_account_name.as_deref()) == Some(&account.name)
    };
    Answer(all.0.and_then(|all| {
        let found = all.items.iter().find(|deployment| runs_under(deployment));
        found.map(value).ok_or_else(|| {
            let Account { namespace, name } = account;
            format!(
                "no Deployment of namespace {namespace} runs under account {name}: name the operator's with --operator"
            )
        })
    }))
}

pub(crate) fn value(object: &impl Serialize) -> Value {
    serde_json::to_value(object).unwrap_or_default()
}
