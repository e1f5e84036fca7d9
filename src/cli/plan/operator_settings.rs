//! Finds out with which flags the operator runs, so that a plan accepts what the operator accepts.

use crate::k8s::request::bounded;
use k8s_openapi::api::apps::v1::Deployment;
use kube::api::{Api, ListParams};

/// The command line of an operator.
pub struct OperatorFlags(Vec<String>);

impl OperatorFlags {
    pub fn chart_defaults() -> Self {
        Self(vec!["--deletion-protection".to_owned()])
    }

    /// Those of the operator that watches this namespace, or why they are unknown.
    pub async fn find(client: &kube::Client, namespace: &str) -> Result<Self, String> {
        if let Some(flags) = Self::of_this_pod() {
            return Ok(flags);
        }

        let api: Api<Deployment> = Api::all(client.clone());
        let parameters = ListParams::default().labels("app.kubernetes.io/name=productionkafka");
        let all = bounded("list", "Deployment", "", "", api.list(&parameters))
            .await
            .map_err(|error| error.chain())?;

        let found = all
            .into_iter()
            .find_map(|deployment| Self::of_deployment(deployment, namespace));
        found.ok_or_else(|| format!("no Deployment of the operator watches namespace {namespace}"))
    }

    /// The operator's own account can't list Deployments, but the operator is the first process of its pod.
    fn of_this_pod() -> Option<Self> {
        let line = std::fs::read_to_string("/proc/1/cmdline").ok()?;
        let flags = line.strip_prefix("/productionkafka\0run\0")?;
        Some(Self(flags.split('\0').map(str::to_owned).collect()))
    }

    fn of_deployment(deployment: Deployment, namespace: &str) -> Option<Self> {
        let container = deployment.spec?.template.spec?.containers.into_iter().next()?;
        let variable = container
            .env
            .into_iter()
            .flatten()
            .find(|variable| variable.name == "WATCH_NAMESPACES");
        let watched = variable.and_then(|variable| variable.value).unwrap_or_default();

        let is_watched = watched.is_empty() || watched.split(',').any(|name| name == namespace);
        is_watched.then_some(Self(container.args?))
    }

    pub fn has(&self, flag: &str) -> bool {
        self.0.iter().any(|word| word == flag)
    }

    pub fn cluster_domain(&self) -> Option<&str> {
        self.0.iter().find_map(|word| word.strip_prefix("--cluster-domain="))
    }
}
