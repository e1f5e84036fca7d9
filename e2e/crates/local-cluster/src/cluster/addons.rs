//! Objects that every cluster gets at its start: cluster DNS and four storage classes.

use super::spec::{DOMAIN, Spec};

/// The manifest with its addresses filled in.
pub fn manifest(spec: &Spec) -> String {
    let addresses = spec.addresses();
    include_str!("addons.yaml")
        .replace("DNS_ADDRESS", addresses.dns)
        .replace("CONTROL_ADDRESS", addresses.control)
        .replace("FAMILY", addresses.family)
}

/// With `--dns-cache`, the port of a second DNS server, which has no cache.
pub const UNCACHED_DNS_PORT: u16 = 5354;

/// Configuration of `CoreDNS`. It has no upstream server, because nothing outside of the cluster is reachable. Without a
/// cache, the TTL is short, so that clients soon see a pod's new address.
pub fn corefile(spec: &Spec) -> String {
    const READY: &str = "ready 127.0.0.1:8181";

    if !spec.platform.dns_cache {
        return server(spec, 53, 5, READY);
    }
    server(spec, 53, 30, &format!("{READY}\n  cache 30")) + &server(spec, UNCACHED_DNS_PORT, 5, "")
}

fn server(spec: &Spec, port: u16, ttl: u32, plugins: &str) -> String {
    let kubeconfig = spec.kubeconfig("dns");
    let control = spec.addresses().control;
    format!(
        ".:{port} {{
  bind {control}
  errors
  {plugins}
  kubernetes {DOMAIN} in-addr.arpa ip6.arpa {{
    kubeconfig {}
    pods insecure
    ttl {ttl}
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
