//! Objects that every cluster gets at its start: cluster DNS and three storage classes.

use super::spec::{DOMAIN, Spec};

/// The manifest with its addresses filled in.
pub fn manifest(spec: &Spec) -> String {
    let addresses = spec.addresses();
    include_str!("addons.yaml")
        .replace("DNS_ADDRESS", addresses.dns)
        .replace("CONTROL_ADDRESS", addresses.control)
        .replace("FAMILY", addresses.family)
}

/// Configuration of `CoreDNS`. It has no upstream server, because nothing outside of the cluster is reachable. The
/// TTL is short so that clients soon see a pod's new address.
pub fn corefile(spec: &Spec) -> String {
    let kubeconfig = spec.kubeconfig("dns");
    let control = spec.addresses().control;
    format!(
        ".:53 {{
  bind {control}
  errors
  ready 127.0.0.1:8181
  kubernetes {DOMAIN} in-addr.arpa ip6.arpa {{
    kubeconfig {}
    pods insecure
    ttl 5
  }}
}}
",
        kubeconfig.display()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_placeholder_is_replaced() {
        let text = manifest(&Spec::default());
        assert!(text.contains("clusterIP: 10.96.0.10") && text.contains("addresses: ['172.31.0.1']"));
        assert!(!text.contains("_ADDRESS"));
    }
}
