//! The configuration of a cluster. `up` writes it once, and all other commands read it.

use super::addresses::Addresses;
use crate::args::{Network, Platform};
use crate::paths;
use anyhow::{Context as _, Result};
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::{Path, PathBuf};

pub const DOMAIN: &str = "cluster.local";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Spec {
    pub name: String,
    pub nodes: u8,
    /// Kafka versions whose images the nodes have.
    pub kafka: Vec<String>,
    pub folder: PathBuf,
    pub program_folders: Vec<PathBuf>,
    /// Folder with the unpacked images that every node starts with, in containerd's format.
    #[serde(default)]
    pub store: PathBuf,
    #[serde(default)]
    pub network: Network,
    #[serde(default)]
    pub default_kubelet: bool,
    #[serde(default)]
    pub platform: Platform,
}

/// One Kubernetes node. Numbers start at 1.
#[derive(Clone, Debug)]
pub struct Node {
    pub number: u8,
    pub name: String,
    /// Its address of the first IP family.
    pub address: String,
    pub pod_networks: Vec<String>,
    pub zone: char,
    pub folder: PathBuf,
}

impl Spec {
    pub fn read(name: &str) -> Result<Self> {
        let path = paths::cluster(name)?.join("cluster.json");
        let text = fs::read_to_string(&path).with_context(|| format!("read {}", path.display()))?;
        serde_json::from_str(&text).with_context(|| format!("parse {}", path.display()))
    }

    pub fn write(&self) -> Result<()> {
        let path = self.folder.join("cluster.json");
        fs::write(&path, serde_json::to_vec_pretty(self)?).with_context(|| format!("write {}", path.display()))
    }

    /// The addresses of the first IP family.
    pub const fn addresses(&self) -> &'static Addresses {
        Addresses::first(self.network.ip_family)
    }

    pub const fn families(&self) -> &'static [Addresses] {
        Addresses::all(self.network.ip_family)
    }

    /// One value for each IP family, as the flags of Kubernetes take them.
    pub fn per_family(&self, value: impl Fn(&Addresses) -> String) -> String {
        self.families().iter().map(value).collect::<Vec<_>>().join(",")
    }

    pub fn node_list(&self) -> Vec<Node> {
        (1..=self.nodes).map(|number| self.node(number)).collect()
    }

    fn node(&self, number: u8) -> Node {
        let name = format!("node-{number}");
        Node {
            number,
            address: self.addresses().node(number),
            pod_networks: self
                .families()
                .iter()
                .map(|family| family.pods_of_node(number))
                .collect(),
            zone: char::from(b'a' + (number - 1) % 26),
            folder: self.folder.join(&name),
            name,
        }
    }

    pub fn program(&self, name: &str) -> Result<PathBuf> {
        let found = self
            .program_folders
            .iter()
            .map(|folder| folder.join(name))
            .find(|path| path.is_file());
        found.with_context(|| format!("{name} is not among the built programs"))
    }

    pub fn logs(&self) -> PathBuf {
        self.folder.join("log")
    }

    pub fn certificates(&self) -> PathBuf {
        self.folder.join("pki")
    }

    /// Credentials of the administrator. They work only inside the cluster's namespaces.
    pub fn admin_kubeconfig(&self) -> PathBuf {
        self.kubeconfig("admin")
    }

    pub fn kubeconfig(&self, user: &str) -> PathBuf {
        self.folder.join(format!("{user}.kubeconfig"))
    }

    pub fn audit_log(&self) -> PathBuf {
        audit_log(&self.folder)
    }

    /// This file exists once the cluster is ready: all nodes are ready and cluster DNS answers.
    pub fn ready_mark(&self) -> PathBuf {
        self.folder.join("ready")
    }
}

/// The audit log: every request to the API server at level Metadata, one JSON object per line.
pub fn audit_log(folder: &Path) -> PathBuf {
    folder.join("audit.log")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_node_has_its_own_address_network_and_zone() {
        let spec = Spec {
            name: "x".into(),
            nodes: 3,
            kafka: vec![],
            folder: "/c/x".into(),
            program_folders: vec![],
            ..Spec::default()
        };

        let nodes = spec.node_list();
        let third = nodes.last().unwrap();
        assert_eq!(
            (third.name.as_str(), third.address.as_str(), third.zone),
            ("node-3", "172.31.0.13", 'c')
        );
        assert_eq!(third.pod_networks, ["10.244.3.0/24"]);
        assert_eq!(nodes.first().unwrap().zone, 'a');
    }
}
