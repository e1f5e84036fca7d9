//! Names of all Kubernetes objects of a cluster. They must not be built anywhere else. Voter endpoints and PVCs
//! contain them, so the names of existing clusters can never change.

use std::hash::Hash;

/// Names that depend only on the cluster, not on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterNames {
    pub cluster: String,
    pub namespace: String,
    /// DNS domain of the Kubernetes cluster. It's used in certificates only, never in endpoints.
    pub domain: String,
}

/// Names that belong to one Kafka node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeNames {
    pub stateful_set: String,
    pub pod: String,
    /// DNS name without the cluster domain, used in voter endpoints, advertised listeners and certificates.
    pub host: String,
    /// Secret with the certificate that the node uses for connections between nodes.
    pub tls_secret: String,
    /// Secret with the certificate that a broker presents to clients.
    pub server_tls_secret: String,
    domain: String,
}

/// Position of a volume in its node, and how many PVCs were used there before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClaimedDisk {
    pub index: usize,
    pub generation: u32,
}

impl ClusterNames {
    pub fn node(&self, pool: &str, id: i32) -> NodeNames {
        let stateful_set = format!("{}-{pool}-{id}", self.cluster);
        let pod = format!("{stateful_set}-0");
        NodeNames {
            host: format!("{pod}.{}.{}.svc", self.nodes_service(), self.namespace),
            tls_secret: format!("{stateful_set}-tls"),
            server_tls_secret: format!("{stateful_set}-server-tls"),
            pod,
            stateful_set,
            domain: self.domain.clone(),
        }
    }

    /// Headless Service of all nodes.
    pub fn nodes_service(&self) -> String {
        format!("{}-nodes", self.cluster)
    }

    /// Service of all controllers that are ready.
    pub fn controllers_service(&self) -> String {
        format!("{}-controllers", self.cluster)
    }

    /// DNS name of the controllers' Service, without the cluster domain.
    pub fn controllers_host(&self) -> String {
        self.host_of(&self.controllers_service())
    }

    /// DNS name of a Service, without the cluster domain.
    pub fn host_of(&self, service: &str) -> String {
        format!("{service}.{}.svc", self.namespace)
    }

    /// Service through which clients of a listener find their first broker.
    pub fn bootstrap_service(&self, listener: &str) -> String {
        format!("{}-{listener}-bootstrap", self.cluster)
    }

    /// Service of one broker on an exposed listener.
    pub fn broker_service(&self, listener: &str, broker: i32) -> String {
        format!("{}-{listener}-{broker}", self.cluster)
    }

    /// Secret with files that brokers read for client listeners: SASL/PLAIN users and certificates that the user
    /// provides.
    pub fn listener_files(&self) -> String {
        format!("{}-listener-files", self.cluster)
    }

    /// Secret with the master key for delegation tokens.
    pub fn delegation_key(&self) -> String {
        format!("{}-delegation-key", self.cluster)
    }

    /// DNS name of the bootstrap Service, without the cluster domain.
    pub fn bootstrap_host(&self, listener: &str) -> String {
        self.host_of(&self.bootstrap_service(listener))
    }

    /// ConfigMap with the cluster's identity: cluster id, initial voters, node ids, racks. It survives the deletion of
    /// the resource.
    pub fn identity(&self) -> String {
        format!("{}-identity", self.cluster)
    }

    /// ConfigMap with deleted `KafkaUser`s whose certificates may still be valid. It survives the deletion of the
    /// resource.
    pub fn former_users(&self) -> String {
        format!("{}-former-users", self.cluster)
    }

    /// ConfigMap with the restores from Git that have succeeded.
    pub fn finished_restores(&self) -> String {
        format!("{}-finished-restores", self.cluster)
    }

    /// ConfigMap with the users that were deleted while Kafka didn't answer.
    pub fn deleted_users(&self) -> String {
        format!("{}-deleted-users", self.cluster)
    }

    /// The ConfigMap with the users that the operator has given credentials or ACLs.
    pub fn managed_users(&self) -> String {
        format!("{}-managed-users", self.cluster)
    }

    /// ConfigMap with the last spec that was accepted.
    pub fn accepted(&self) -> String {
        format!("{}-accepted", self.cluster)
    }

    /// ConfigMap with the keys with which Kubernetes signs tokens.
    pub fn signing_keys(&self) -> String {
        format!("{}-signing-keys", self.cluster)
    }

    /// The audience of a ServiceAccount's token. Each cluster has its own, so that none can pass a token on to another.
    pub fn token_audience(&self) -> String {
        format!("kafka.{}.{}", self.namespace, self.cluster)
    }

    /// ConfigMap with the settings that every broker starts with.
    pub fn starting(&self) -> String {
        format!("{}-starting-settings", self.cluster)
    }

    /// Secret with the key of the cluster CA, which signs certificates of nodes and the operator. It survives the
    /// deletion of the resource.
    pub fn cluster_ca(&self) -> String {
        format!("{}-cluster-ca", self.cluster)
    }

    /// Secret with the key of the clients CA, which signs certificates of users. It survives the deletion of the
    /// resource.
    pub fn clients_ca(&self) -> String {
        format!("{}-clients-ca", self.cluster)
    }

    /// Secret with the cluster CA certificate that applications must trust.
    pub fn cluster_ca_cert(&self) -> String {
        format!("{}-cluster-ca-cert", self.cluster)
    }

    /// Secret with the operator's client certificate.
    pub fn operator_tls(&self) -> String {
        format!("{}-operator-tls", self.cluster)
    }

    /// Secret with the client certificate of ACL Jobs.
    pub fn acl_sync_tls(&self) -> String {
        format!("{}-acl-sync-tls", self.cluster)
    }

    /// The ACL Job for a content hash.
    pub fn acl_job(&self, hash: &str) -> String {
        format!("{}-acl-{}", self.cluster, hash.get(..10).unwrap_or(hash))
    }

    /// ConfigMap with document `index` of an ACL Job.
    pub fn acl_document(&self, hash: &str, index: usize) -> String {
        format!("{}-{index}", self.acl_job(hash))
    }

    /// Whether a ConfigMap of this name belongs to an ACL Job.
    pub fn is_acl_document(cluster: &str, name: &str) -> bool {
        let rest = name.strip_prefix(cluster).and_then(|rest| rest.strip_prefix("-acl-"));
        let parts = rest.and_then(|rest| rest.split_once('-'));
        parts.is_some_and(|(hash, index)| {
            hash.len() == 10 && hash.bytes().all(|byte| byte.is_ascii_hexdigit()) && index.parse::<usize>().is_ok()
        })
    }

    /// The shorter names by which the search domains of a pod find `host`.
    pub fn short_names(&self, host: &str) -> Vec<String> {
        let suffixes = [".svc".to_owned(), format!(".{}.svc", self.namespace)];
        suffixes
            .iter()
            .filter_map(|suffix| host.strip_suffix(suffix))
            .map(str::to_owned)
            .collect()
    }

    /// DNS names of a Service for its certificate.
    pub fn dns_names(&self, host: &str) -> Vec<String> {
        vec![host.to_owned(), format!("{host}.{}", self.domain)]
    }
}

impl NodeNames {
    /// Immutable ConfigMap with the node's files, for one content hash.
    pub fn config_map(&self, hash: &str) -> String {
        format!("{}-config-{hash}", self.stateful_set)
    }

    /// PVC of volume `index`. `generation` is the number of PVCs that were used for that volume before.
    pub fn claim(&self, index: usize, generation: u32) -> String {
        let first = format!("{}-{}", volume(index), self.pod);
        match generation {
            0 => first,
            _ => format!("{first}-{generation}"),
        }
    }

    /// The volume that a PVC belongs to; the reverse of `claim`.
    pub fn disk_of(&self, claim: &str) -> Option<ClaimedDisk> {
        let (index, rest) = claim.strip_prefix("data-")?.split_once('-')?;
        let generation = match rest.strip_prefix(&self.pod)? {
            "" => 0,
            later => later.strip_prefix('-')?.parse().ok()?,
        };
        let index = index.parse().ok()?;
        Some(ClaimedDisk { index, generation })
    }

    /// DNS names of the node for its certificate.
    pub fn dns_names(&self) -> Vec<String> {
        vec![self.host.clone(), format!("{}.{}", self.host, self.domain)]
    }
}

/// Name of volume `index` in the pod.
pub fn volume(index: usize) -> String {
    format!("data-{index}")
}

/// Secret with everything that an application needs to connect as this user.
pub fn credentials(user: &str) -> String {
    format!("{user}-kafka-credentials")
}

/// Whether the operator could need a Secret of this name for the cluster, or for one of its present or future nodes.
pub fn is_reserved_secret(name: &str, cluster: &str) -> bool {
    const SUFFIXES: [&str; 7] = [
        "-cluster-ca",
        "-clients-ca",
        "-cluster-ca-cert",
        "-operator-tls",
        "-acl-sync-tls",
        "-delegation-key",
        "-listener-files",
    ];

    let is_of_node = ["-tls", "-server-tls"]
        .iter()
        .filter_map(|suffix| name.strip_suffix(suffix)?.rsplit_once('-'))
        .any(|(pool, id)| pool.len() > cluster.len() && id.parse::<u16>().is_ok());

    name.starts_with(&format!("{cluster}-")) && (is_of_node || SUFFIXES.iter().any(|suffix| name.ends_with(suffix)))
}

/// Namespace and name of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ClusterKey {
    pub namespace: String,
    pub name: String,
}

impl ClusterKey {
    /// The cluster that a topic or user names.
    pub fn named_by(resource: &impl productionkafka_api::TeamResource) -> Self {
        Self {
            namespace: resource.cluster_namespace().unwrap_or_default().to_owned(),
            name: resource.cluster_name().to_owned(),
        }
    }

    pub fn of(resource: &impl kube::ResourceExt) -> Self {
        Self {
            namespace: resource.namespace().unwrap_or_default(),
            name: resource.name_any(),
        }
    }
}

pub fn cluster_key(names: &ClusterNames) -> ClusterKey {
    ClusterKey {
        namespace: names.namespace.clone(),
        name: names.cluster.clone(),
    }
}
