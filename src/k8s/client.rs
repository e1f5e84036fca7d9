//! Kubernetes API clients with a timeout on every request.
//!
//! There are two clients, because the read timeout of ordinary requests would cut off watches: `calls` for requests
//! with a single response, `watches` for controllers and reflectors. kube's built-in retries (15 times, up to 1000 s,
//! Retry-After honoured) are off for `calls`: the reconcile queue retries with back-off, and its retries are visible.
//! They are on for `watches`, where one 429 would otherwise begin a list of hundreds of pages again.

use std::time::Duration;

use kube::Config;
use kube::client::{Body, ClientBuilder};
use kube::config::{Cluster, InferConfigError, KubeConfigOptions, Kubeconfig, KubeconfigError};
use tower::util::MapRequestLayer;

use super::apply::yaml_escapes;
use super::proxy;

/// For the TCP connection and the TLS handshake together.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// The API server ends requests after 60 s. A healthy one responds much faster.
const READ_TIMEOUT: Duration = Duration::from_secs(15);
/// On most watches the API server sends a bookmark about once a minute (`bookmarkFrequency` of its watch cache). If two
/// of them are missing, the connection may be dead although neither side has closed it. See `runtime::watch_stream`.
const WATCH_READ_TIMEOUT: Duration = Duration::from_secs(150);
const WRITE_TIMEOUT: Duration = Duration::from_secs(15);

const USER_AGENT: &str = concat!("productionkafka/", env!("CARGO_PKG_VERSION"));

#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    #[error("find the Kubernetes API server (kubeconfig or service account)")]
    Configuration(#[source] Box<InferConfigError>),
    #[error("read the kubeconfig")]
    Kubeconfig(#[source] Box<KubeconfigError>),
    /// It has no source, because the parser's error quotes the lines around, which have tokens and keys.
    #[error("read the kubeconfig: it isn't valid{}", line.map_or_default(|line| format!(" in line {line}")))]
    InvalidKubeconfig { line: Option<u64> },
    #[error("read the address of the proxy (proxy-url or HTTPS_PROXY)")]
    Proxy(#[source] http::uri::InvalidUri),
    #[error("build a client for the Kubernetes API server {url}")]
    Build {
        url: String,
        #[source]
        source: Box<kube::Error>,
    },
}

/// The two clients. Both are cheap to clone.
#[derive(Clone)]
pub struct Clients {
    /// For requests with a single response. Each fails after 15 s without data.
    pub calls: kube::Client,
    /// For watches only. A connection without data for 150 s is closed.
    pub watches: kube::Client,
}

/// Which Kubernetes cluster to use. By default, the current context of the kubeconfig, or the pod's service account.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct KubeContext {
    /// Context of the kubeconfig. By default, the current one.
    #[arg(long, value_name = "NAME")]
    pub context: Option<String>,
    /// The kubeconfig. By default, that of kubectl.
    #[arg(long, value_name = "FILE")]
    pub kubeconfig: Option<std::path::PathBuf>,
    /// User or service account to impersonate.
    #[arg(long = "as", value_name = "USER")]
    pub as_user: Option<String>,
    /// Group to impersonate. It can be repeated.
    #[arg(long, value_name = "GROUP", requires = "as_user")]
    pub as_group: Vec<String>,
}

pub async fn connect() -> Result<Clients, ClientError> {
    from_config(config(&KubeContext::default()).await?)
}

pub async fn config(chosen: &KubeContext) -> Result<Config, ClientError> {
    // Fails if a provider is already installed, which is harmless: it's the same one.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();

    let options = KubeConfigOptions {
        context: chosen.context.clone(),
        ..KubeConfigOptions::default()
    };
    let read = || {
        chosen
            .kubeconfig
            .as_ref()
            .map_or_else(Kubeconfig::read, Kubeconfig::read_from)
    };
    if let Err(KubeconfigError::Parse(error)) = read() {
        let line = error.location().map(|location| location.line());
        return Err(ClientError::InvalidKubeconfig { line });
    }
    let unreadable = |source| ClientError::Kubeconfig(Box::new(source));

    let mut config = if chosen.context.is_some() || chosen.kubeconfig.is_some() {
        Config::from_custom_kubeconfig(read().map_err(unreadable)?, &options)
            .await
            .map_err(unreadable)?
    } else {
        Config::infer()
            .await
            .map_err(|source| ClientError::Configuration(Box::new(source)))?
    };

    if chosen.as_user.is_some() {
        config.auth_info.impersonate.clone_from(&chosen.as_user);
        config.auth_info.impersonate_groups = Some(chosen.as_group.clone());
    }

    if let Some(cluster) = read().ok().and_then(|file| cluster_of(file, options.context)) {
        let own = cluster.proxy_url.filter(|url| !url.is_empty());
        let proxy = own.or_else(|| proxy::of_environment(&config.cluster_url, |name| std::env::var(name).ok()));
        config.proxy_url = proxy.map(|url| url.parse()).transpose().map_err(ClientError::Proxy)?;
    }

    Ok(config)
}

fn cluster_of(file: Kubeconfig, context: Option<String>) -> Option<Cluster> {
    let name = context.or(file.current_context)?;
    let context = file.contexts.into_iter().find(|entry| entry.name == name)?.context?;
    file.clusters
        .into_iter()
        .find(|entry| entry.name == context.cluster)?
        .cluster
}

/// Clients with the given configuration.
pub fn from_config(config: Config) -> Result<Clients, ClientError> {
    let mut of_watches = bounded(config.clone(), WATCH_READ_TIMEOUT);
    of_watches.default_retry = true;
    let watches = build(of_watches)?;
    let calls = build(bounded(config, READ_TIMEOUT))?;
    Ok(Clients { calls, watches })
}

fn bounded(mut config: Config, read_timeout: Duration) -> Config {
    config.connect_timeout = Some(CONNECT_TIMEOUT);
    config.write_timeout = Some(WRITE_TIMEOUT);
    config.read_timeout = Some(read_timeout);
    // Otherwise the idle time of a pooled connection would count towards the read timeout of the next response.
    config.reset_reader_on_write = true;
    config.default_retry = false;
    config
        .headers
        .push((http::header::USER_AGENT, http::HeaderValue::from_static(USER_AGENT)));
    config
}

fn build(config: Config) -> Result<kube::Client, ClientError> {
    let url = config.cluster_url.to_string();
    match ClientBuilder::try_from(config) {
        Ok(builder) => Ok(builder
            .with_layer(&MapRequestLayer::new(yaml_escapes::in_request))
            .build()),
        Err(source) => Err(ClientError::Build {
            url,
            source: Box::new(source),
        }),
    }
}

/// Error for a request that would have changed something.
#[derive(Debug, thiserror::Error)]
#[error("{method} {path} isn't sent: this process only reads")]
pub struct OnlyReads {
    method: http::Method,
    path: String,
}

/// Wraps a client so that it sends only GET requests.
pub fn read_only(client: kube::Client) -> kube::Client {
    let namespace = client.default_namespace().to_owned();
    let service = tower::service_fn(move |request: http::Request<Body>| {
        let client = client.clone();
        async move {
            if *request.method() == http::Method::GET {
                return client.send(request).await.map_err(tower::BoxError::from);
            }

            let method = request.method().clone();
            let path = request.uri().path().to_owned();
            Err(tower::BoxError::from(OnlyReads { method, path }))
        }
    });
    kube::Client::new(service, namespace)
}

#[cfg(test)]
mod tests {
    use kube::runtime::watcher;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::sync::mpsc::UnboundedReceiver;
    use tokio::task::JoinHandle;

    use super::*;
    use crate::controller::watch::watches::WATCH_SECONDS;
    use productionkafka_runtime::watch_stream;

    /// A server that answers every list request with an empty list, and sends nothing on a watch after the response
    /// headers.
    async fn silent_watches(listener: tokio::net::TcpListener, opened: tokio::sync::mpsc::UnboundedSender<()>) {
        const LIST: &str =
            r#"{"apiVersion":"v1","kind":"ConfigMapList","metadata":{"resourceVersion":"1"},"items":[]}"#;
        const HEAD: &str = "HTTP/1.1 200 OK\r\ncontent-type: application/json\r\n";

        while let Ok((mut stream, _)) = listener.accept().await {
            let opened = opened.clone();
            tokio::spawn(async move {
                let mut request = vec![0; 8192];
                while let Ok(length @ 1..) = stream.read(&mut request).await {
                    let is_watch = String::from_utf8_lossy(&request[..length]).contains("watch=true");
                    let answer = if is_watch {
                        format!("{HEAD}transfer-encoding: chunked\r\n\r\n")
                    } else {
                        format!("{HEAD}content-length: {}\r\n\r\n{LIST}", LIST.len())
                    };
                    stream.write_all(answer.as_bytes()).await.unwrap();
                    if is_watch {
                        opened.send(()).unwrap();
                    }
                }
            });
        }
    }

    struct SilentWatch {
        server: JoinHandle<()>,
        opened: UnboundedReceiver<()>,
        errors: UnboundedReceiver<watcher::Error>,
    }

    /// Opens a watch, and pauses the clock.
    async fn silent_watch() -> SilentWatch {
        use futures::StreamExt;
        use k8s_openapi::api::core::v1::ConfigMap;

        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let (open, mut opened) = tokio::sync::mpsc::unbounded_channel();
        let server = tokio::spawn(silent_watches(listener, open));

        let clients = from_config(Config::new(url.parse().unwrap())).unwrap();
        let maps: kube::Api<ConfigMap> = kube::Api::all(clients.watches);
        let (report, errors) = tokio::sync::mpsc::unbounded_channel();
        tokio::spawn(async move {
            let mut stream = watch_stream::events(maps, watcher::Config::default().timeout(WATCH_SECONDS)).boxed();
            while let Some(event) = stream.next().await {
                if let Err(error) = event {
                    report.send(error).unwrap();
                }
            }
        });

        opened.recv().await.unwrap();
        // Gives the client time to read the response headers before the clock is advanced.
        tokio::time::sleep(Duration::from_millis(200)).await;
        tokio::time::pause();

        SilentWatch { server, opened, errors }
    }

    /// The API server's Kubernetes node may have failed, so that nothing closes the connection.
    #[tokio::test]
    async fn a_silent_watch_is_opened_again_within_minutes() {
        let mut watch = silent_watch().await;
        let since = tokio::time::Instant::now();

        watch.opened.recv().await.unwrap();

        let silent = since.elapsed().as_secs();
        assert!(
            (120..=300).contains(&silent),
            "the next watch was opened after {silent} s"
        );
    }

    #[tokio::test]
    async fn silence_is_no_error_but_a_failure_to_resume_is() {
        let mut watch = silent_watch().await;

        // The open connection stays, and new ones are refused.
        watch.server.abort();

        let first = watch.errors.recv().await.unwrap();
        assert!(matches!(first, watcher::Error::WatchStartFailed(_)), "{first:?}");
    }

    #[tokio::test]
    async fn a_read_only_client_sends_only_get_requests() {
        use k8s_openapi::api::core::v1::ConfigMap;
        use kube::api::{Api, DeleteParams, Patch, PatchParams, PostParams};

        let (service, mut server) = tower_test::mock::pair::<http::Request<Body>, http::Response<Body>>();
        let sent = tokio::spawn(async move {
            let mut methods = Vec::new();
            while let Some((request, answer)) = server.next_request().await {
                methods.push(request.method().clone());
                let object = r#"{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}"#;
                answer.send_response(http::Response::new(Body::from(object.as_bytes().to_vec())));
            }
            methods
        });

        let client = read_only(kube::Client::new(service, "kafka"));
        assert_eq!(client.default_namespace(), "kafka");
        let maps: Api<ConfigMap> = Api::default_namespaced(client.clone());
        let patch = serde_json::json!({"data": {"a": "1"}});

        assert!(maps.get("a").await.is_ok());
        assert!(
            maps.create(&PostParams::default(), &ConfigMap::default())
                .await
                .is_err()
        );
        assert!(
            maps.replace("a", &PostParams::default(), &ConfigMap::default())
                .await
                .is_err()
        );
        assert!(maps.delete("a", &DeleteParams::default()).await.is_err());
        let refused = maps
            .patch("a", &PatchParams::default(), &Patch::Merge(&patch))
            .await
            .unwrap_err();
        assert!(refused.to_string().contains("this process only reads"), "{refused}");

        drop((maps, client));
        assert_eq!(sent.await.unwrap(), [http::Method::GET]);
    }

    /// The server accepts one connection: a hidden retry would connect again and block this test.
    #[tokio::test]
    async fn an_error_is_returned_without_a_retry_and_the_user_agent_names_the_product() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let server = tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut request = vec![0; 4096];
            let length = stream.read(&mut request).await.unwrap();
            let answer = "HTTP/1.1 503 Service Unavailable\r\nretry-after: 600\r\ncontent-length: 0\r\n\r\n";
            stream.write_all(answer.as_bytes()).await.unwrap();
            String::from_utf8_lossy(&request[..length]).to_lowercase()
        });

        let clients = from_config(Config::new(url.parse().unwrap())).unwrap();
        let error = clients.calls.apiserver_version().await.unwrap_err();
        assert!(
            matches!(&error, kube::Error::Api(status) if status.code == 503),
            "{error:?}"
        );

        let request = server.await.unwrap();
        assert!(
            request.contains(concat!("user-agent: productionkafka/", env!("CARGO_PKG_VERSION"))),
            "{request}"
        );
    }

    #[tokio::test]
    async fn a_page_that_is_answered_with_429_is_requested_again() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            assert_ne!(stream.read(&mut [0; 4096]).await.unwrap(), 0);
            let answer =
                "HTTP/1.1 429 Too Many Requests\r\nretry-after: 1\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";
            stream.write_all(answer.as_bytes()).await.unwrap();
            silent_watches(listener, tokio::sync::mpsc::unbounded_channel().0).await;
        });

        let clients = from_config(Config::new(url.parse().unwrap())).unwrap();
        let maps: kube::Api<k8s_openapi::api::core::v1::ConfigMap> = kube::Api::all(clients.watches);
        let page = maps.list(&kube::api::ListParams::default().continue_token("100")).await;
        assert!(page.is_ok(), "{page:?}");
    }

    #[tokio::test]
    async fn the_error_for_an_invalid_kubeconfig_has_no_token() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "users:\n- user:\n    token: hunter2\n  name: a: b\n").unwrap();
        let chosen = KubeContext {
            kubeconfig: Some(file.path().to_owned()),
            ..KubeContext::default()
        };

        let error = config(&chosen).await.unwrap_err();

        assert_eq!(error.to_string(), "read the kubeconfig: it isn't valid in line 4");
        assert!(!format!("{error:?}").contains("hunter2"));
    }
}
