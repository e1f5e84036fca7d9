//! Chooses the proxy to the API server as kubectl does. kube 5.0 compares `NO_PROXY` with the address of the proxy
//! instead of that of the server, and also sends requests for this computer through the proxy.

use http::Uri;
use hyper_util::client::proxy::matcher::Matcher;

const LOOPBACK: [&str; 3] = ["localhost", "127.0.0.0/8", "::1"];

/// The proxy that the environment names for `server`.
pub fn of_environment(server: &Uri, variable: impl Fn(&str) -> Option<String>) -> Option<String> {
    let either = |name: &str| {
        [name, &name.to_lowercase()]
            .into_iter()
            .filter_map(&variable)
            .find(|text| !text.is_empty())
    };

    let proxy = either("HTTPS_PROXY")?;
    let exceptions = either("NO_PROXY").unwrap_or_default();
    let port = format!(":{}", server.port_u16().unwrap_or(443));

    // The matcher knows neither ports nor `*.`, and applies `*` to names only.
    let hosts = exceptions.split(',').map(|exception| match exception.trim() {
        "*" => "*,0.0.0.0/0,::/0",
        host => host
            .trim_start_matches('*')
            .trim_end_matches(&port)
            .trim_matches(['[', ']']),
    });
    let hosts: Vec<&str> = hosts.chain(LOOPBACK).collect();

    Matcher::builder()
        .https(proxy.clone())
        .no(hosts.join(","))
        .build_lossy()
        .intercept(server)?;

    Some(if proxy.contains("://") {
        proxy
    } else {
        format!("http://{proxy}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_proxy_applies_to_the_server_and_not_to_the_proxy() {
        for (server, exceptions, is_used) in [
            ("api.example.com", "", true),
            ("api.example.com", ".corp.example", true),
            ("api.example.com", "a.example, .example.com", false),
            ("api.example.com", "*.example.com", false),
            ("api.example.com:6443", "api.example.com:6443", false),
            ("api.example.com:6443", "api.example.com:443", true),
            ("192.0.2.1:6443", "192.0.2.0/24", false),
            ("192.0.2.1:6443", "*", false),
            ("127.0.0.1:6443", "", false),
            ("[::1]:6443", "", false),
        ] {
            let variable = |name: &str| match name {
                "https_proxy" => Some("proxy.corp.example:3128".to_owned()),
                "NO_PROXY" => Some(exceptions.to_owned()),
                _ => None,
            };

            let proxy = of_environment(&format!("https://{server}").parse().unwrap(), variable);
            assert_eq!(
                proxy.as_deref(),
                is_used.then_some("http://proxy.corp.example:3128"),
                "{server} with {exceptions}"
            );
        }
    }
}
