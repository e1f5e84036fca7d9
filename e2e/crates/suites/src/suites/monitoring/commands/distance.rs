//! A way to the API server with a round trip of 40 ms, as from a laptop. Forwarded ports take that way, too.

use anyhow::Result;
use e2e_harness::plugin::Plugin;
use local_cluster::build::toolchains::go;

/// Put before a command, so that it takes that way.
pub const FROM_AFAR: &str = "KUBECONFIG=distant.kubeconfig";

/// The addresses are reserved for benchmarks (RFC 2544). The program swaps them, so a connection reaches this computer.
const LINK: &str = r#"
ip tuntap add distant mode tun
ip link set distant txqueuelen 10000 mtu 65000 up
ip address add 198.18.0.1/30 dev distant
"$0" distant 20ms > /dev/null 2>&1 &
echo $!
cp "$KUBECONFIG" distant.kubeconfig
kubectl --kubeconfig distant.kubeconfig config set-cluster local --server https://198.18.0.2:6443 --tls-server-name kubernetes > /dev/null"#;

/// It ends when it's dropped.
pub struct Link<'a> {
    plugin: &'a Plugin<'a>,
    process_id: String,
}

pub fn add<'a>(plugin: &'a Plugin<'a>) -> Result<Link<'a>> {
    let process_id = plugin.sh(&format!("sh -ec '{LINK}' '{}'", go::one("delay")?.display()))?;
    Ok(Link { plugin, process_id })
}

impl Drop for Link<'_> {
    fn drop(&mut self) {
        if let Err(error) = self
            .plugin
            .sh(&format!("kill {}; ip link delete distant", self.process_id.trim()))
        {
            println!("can't end the program that delays packets: {error:#}");
        }
    }
}
