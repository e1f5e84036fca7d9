//! Finds out with which flags the operator runs, so that a plan accepts what the operator accepts.

use crate::cli::kubernetes::port_forward::OPERATOR_SELECTOR;
use crate::k8s::request::bounded;
use k8s_openapi::api::apps::v1::Deployment;
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};
use productionkafka_api::NetworkPeer;

const METRICS_FROM: &str = "METRICS_FROM";

/// The command line of an operator, and what else its Deployment says.
pub struct OperatorFlags {
    words: Vec<String>,
    /// `None` if the operator is this program.
    pub version: Option<String>,
    pub metrics_from: Vec<NetworkPeer>,
}

impl OperatorFlags {
    pub fn chart_defaults() -> Self {
        Self {
            words: vec!["--deletion-protection".to_owned()],
            version: None,
            metrics_from: Vec::new(),
        }
    }

    /// Those of the operator that watches this namespace, or why they are unknown.
    pub async fn find(client: &kube::Client, namespace: &str) -> Result<Self, String> {
        if let Some(flags) = Self::of_this_pod() {
            return Ok(flags);
        }

        let api: Api<Deployment> = Api::all(client.clone());
        let parameters = ListParams::default().labels(OPERATOR_SELECTOR);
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
        Some(Self {
            words: flags.split('\0').map(str::to_owned).collect(),
            version: None,
            metrics_from: peers(std::env::var(METRICS_FROM).ok())?,
        })
    }

    fn of_deployment(deployment: Deployment, namespace: &str) -> Option<Self> {
        let version = deployment.labels().get("app.kubernetes.io/version").cloned();
        let container = deployment.spec?.template.spec?.containers.into_iter().next()?;
        let variables = container.env.unwrap_or_default();
        let variable = |name: &str| variables.iter().find(|variable| variable.name == name)?.value.clone();

        let watched = variable("WATCH_NAMESPACES").unwrap_or_default();
        if !watched.is_empty() && watched.split(',').all(|name| name != namespace) {
            return None;
        }

        Some(Self {
            words: container.args?,
            version,
            metrics_from: peers(variable(METRICS_FROM))?,
        })
    }

    pub fn has(&self, flag: &str) -> bool {
        self.words.iter().any(|word| word == flag)
    }

    pub fn cluster_domain(&self) -> Option<&str> {
        self.words
            .iter()
            .find_map(|word| word.strip_prefix("--cluster-domain="))
    }
}

/// `None` for a value with which no operator starts.
fn peers(json: Option<String>) -> Option<Vec<NetworkPeer>> {
    json.map_or(Some(Vec::new()), |json| serde_json::from_str(&json).ok())
}
