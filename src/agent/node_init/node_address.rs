//! Waits for the address of the pod's Kubernetes node, which the operator writes to a ConfigMap once the pod is
//! scheduled.

use super::NodeInitError;
use std::collections::BTreeMap;
use std::net::Ipv6Addr;
use std::path::Path;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The kubelet takes up to two minutes to update a mounted ConfigMap.
const ADDRESS_TIMEOUT: Duration = Duration::from_mins(3);

/// Replaces each key in braces by the address that the file has for it.
pub(crate) async fn fill_in(listeners: &str, file: &Path) -> Result<String, NodeInitError> {
    let deadline = Instant::now() + ADDRESS_TIMEOUT;
    let mut listeners = listeners.to_owned();

    while let Some(key) = first_key(&listeners) {
        match address(file, key) {
            Some(address) => listeners = listeners.replace(&format!("{{{key}}}"), &address),
            None if Instant::now() >= deadline => return Err(NodeInitError::NoNodeAddress { key: key.to_owned() }),
            None => {
                eprintln!("waiting until the operator has read the address {key}");
                sleep(Duration::from_secs(2)).await;
            }
        }
    }
    Ok(listeners)
}

fn first_key(listeners: &str) -> Option<&str> {
    Some(listeners.split_once('{')?.1.split_once('}')?.0)
}

/// Accepts only host names and IP addresses: whoever may write ConfigMaps must not be able to add settings.
fn address(file: &Path, key: &str) -> Option<String> {
    let mut addresses: BTreeMap<String, String> = serde_json::from_slice(&std::fs::read(file).ok()?).ok()?;
    let address = addresses.remove(key).filter(|address| !address.is_empty())?;

    if address.parse::<Ipv6Addr>().is_ok() {
        return Some(format!("[{address}]"));
    }
    address
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || ".-".contains(c))
        .then_some(address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_broker_waits_for_the_address_of_its_own_kubernetes_node() {
        for (key, address, expected) in [
            ("a/ExternalIP", "192.0.2.1", Some("IN://x:1,OUT://192.0.2.1:2")),
            ("a/ExternalIP", "2001:db8::1", Some("IN://x:1,OUT://[2001:db8::1]:2")),
            ("b/ExternalIP", "192.0.2.1", None),
            ("a/ExternalIP", "x:1\nsuper.users=User", None),
        ] {
            let folder = tempfile::tempdir().unwrap();
            let file = folder.path().join("addresses");
            let written_later = async {
                sleep(Duration::from_mins(1)).await;
                std::fs::write(&file, serde_json::json!({key: address}).to_string()).unwrap();
            };

            let (filled, ()) = tokio::join!(fill_in("IN://x:1,OUT://{a/ExternalIP}:2", &file), written_later);
            assert_eq!(filled.ok().as_deref(), expected);
        }
    }
}
