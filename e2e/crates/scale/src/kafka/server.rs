//! Accepts the connections to all nodes, and answers their requests. The address that was dialled names the node.

use std::net::Ipv4Addr;
use std::sync::Arc;

use anyhow::{Context as _, Result, bail};
use bytes::{Bytes, BytesMut};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::{
    AlterPartitionReassignmentsResponse, ApiKey, ApiVersionsResponse, DescribeClientQuotasResponse,
    ListPartitionReassignmentsResponse, ResponseHeader,
};
use kafka_protocol::protocol::{Decodable, Encodable, decode_request_header_from_buffer};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::metadata::api_versions;
use super::state::{Activity, Cluster, Clusters, Node, ResponseKey};
use super::{exporter, logs};

const CONTROLLER_PORT: u16 = 9090;
const REPLICATION_PORT: u16 = 9091;
const CLIENT_PORT: u16 = 9094;
const METRICS_PORT: u16 = 9404;
const PROBE_CLIENT_ID: &str = "productionkafka-probe";

/// `keystore` has a private key and its certificates.
pub fn acceptor(keystore: &str) -> Result<TlsAcceptor> {
    let chain = CertificateDer::pem_slice_iter(keystore.as_bytes()).collect::<Result<_, _>>()?;
    let key = PrivateKeyDer::from_pem_slice(keystore.as_bytes())?;

    let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(chain, key)?;
    Ok(Arc::new(config).into())
}

/// Ends only with an error. It listens on all addresses, so it must run in the network namespace of a local cluster.
pub async fn serve(clusters: Arc<Clusters>) -> Result<()> {
    let listeners = [CONTROLLER_PORT, REPLICATION_PORT, CLIENT_PORT, METRICS_PORT].map(|port| listen(&clusters, port));
    futures::future::try_join_all(listeners).await.map(drop)
}

async fn listen(clusters: &Clusters, port: u16) -> Result<()> {
    let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).await?;
    loop {
        let (stream, _) = listener.accept().await?;
        let Some(node) = clusters.node_at(stream.local_addr()?.ip()) else {
            continue;
        };

        if port == METRICS_PORT {
            tokio::spawn(exporter::serve_connection(stream, node));
        } else {
            tokio::spawn(serve_connection(stream, node, port));
        }
    }
}

/// Ends with an error when the operator closes the connection.
async fn serve_connection(stream: TcpStream, node: Node, port: u16) -> Result<()> {
    stream.set_nodelay(true)?;
    let tls = match &node.for_clients {
        Some(for_clients) if port == CLIENT_PORT => for_clients,
        _ => &node.internal,
    };
    let mut stream = tls.accept(stream).await?;

    loop {
        let length = usize::try_from(stream.read_u32().await?)?;
        let mut request = vec![0; length];
        stream.read_exact(&mut request).await?;

        let response = respond(&node, request.into()).inspect_err(|error| eprintln!("scripted Kafka: {error:#}"))?;
        stream.write_all(&response).await?;
        stream.flush().await?;
    }
}

/// The response with its length and header.
fn respond(node: &Node, mut body: Bytes) -> Result<Vec<u8>> {
    let header = decode_request_header_from_buffer(&mut body)?;
    let api = ApiKey::try_from(header.request_api_key)
        .ok()
        .context("unknown request")?;
    let request = Request {
        api,
        version: header.request_api_version,
        node: node.id,
        is_of_probe: header.client_id.is_some_and(|id| id.as_str() == PROBE_CLIENT_ID),
        body,
    };

    let response_body = request.cached_response(&mut node.cluster.lock())?;
    let mut response_header = BytesMut::new();
    ResponseHeader::default()
        .with_correlation_id(header.correlation_id)
        .encode(&mut response_header, api.response_header_version(request.version))?;

    let length = u32::try_from(response_header.len() + response_body.len())?.to_be_bytes();
    Ok([length.as_slice(), &response_header, &response_body].concat())
}

struct Request {
    api: ApiKey,
    version: i16,
    node: i32,
    is_of_probe: bool,
    body: Bytes,
}

impl Request {
    fn cached_response(&self, cluster: &mut Cluster) -> Result<Bytes> {
        let node = match self.api {
            ApiKey::Metadata | ApiKey::DescribeTopicPartitions | ApiKey::DescribeConfigs => None,
            ApiKey::DescribeLogDirs => Some(self.node),
            _ => return self.response(cluster),
        };

        let key = ResponseKey {
            api: self.api as i16,
            node,
            request: self.body.clone(),
        };
        if let Some(cached) = cluster.responses.get(&key) {
            return Ok(cached.clone());
        }

        let response = self.response(cluster)?;
        cluster.responses.insert(key, response.clone());
        Ok(response)
    }

    fn response(&self, cluster: &mut Cluster) -> Result<Bytes> {
        match self.api {
            // The probe asks for a version that doesn't exist at a listener with SASL.
            ApiKey::ApiVersions if self.version > self.api.valid_versions().max => {
                cluster.count(Activity::ListenerCheck);
                let rejection =
                    ApiVersionsResponse::default().with_error_code(ResponseError::UnsupportedVersion.code());
                encode(&rejection, 0)
            }
            ApiKey::ApiVersions => self.encode(&api_versions()),
            ApiKey::DescribeCluster => self.encode(&cluster.describe(&self.decode()?)),
            ApiKey::DescribeQuorum => self.encode(&cluster.quorum()),
            ApiKey::Metadata => self.encode(&cluster.metadata(self.decode()?)),
            ApiKey::DescribeTopicPartitions => self.encode(&cluster.partition_page(self.decode()?)),
            ApiKey::DescribeLogDirs => self.encode(&cluster.log_dirs(self.node, &self.decode()?)),
            ApiKey::CreateTopics => self.encode(&cluster.create_topics(self.decode()?)),
            ApiKey::DescribeConfigs => self.encode(&cluster.describe_settings(&self.decode()?)),
            ApiKey::IncrementalAlterConfigs => self.encode(&cluster.alter_settings(self.decode()?)),
            ApiKey::DescribeUserScramCredentials => self.encode(&cluster.describe_passwords()),
            ApiKey::AlterUserScramCredentials => self.encode(&cluster.set_passwords(self.decode()?)),
            ApiKey::DescribeAcls => self.encode(&cluster.describe_acls(&self.decode()?)),
            ApiKey::CreateAcls => self.encode(&cluster.create_acls(self.decode()?)),
            ApiKey::DescribeClientQuotas => self.encode(&DescribeClientQuotasResponse::default()),
            ApiKey::AlterPartitionReassignments => {
                cluster.is_reassigned |= !self.is_of_probe;
                self.encode(&AlterPartitionReassignmentsResponse::default())
            }
            ApiKey::Produce => {
                cluster.count(Activity::ProbeWrite);
                self.encode(&logs::produce(self.decode()?))
            }
            ApiKey::Fetch => {
                if !self.is_of_probe {
                    cluster.count(Activity::RecordReading);
                }
                self.encode(&logs::fetch(self.decode()?)?)
            }
            ApiKey::ListOffsets => self.encode(&cluster.list_offsets(self.decode()?)),
            ApiKey::ListGroups => self.encode(&cluster.list_groups(self.node)),
            ApiKey::OffsetFetch => self.encode(&cluster.group_offsets(self.decode()?)),
            ApiKey::ListPartitionReassignments => self.encode(&ListPartitionReassignmentsResponse::default()),
            other => bail!("{other:?} isn't scripted"),
        }
    }

    fn decode<T: Decodable>(&self) -> Result<T> {
        T::decode(&mut self.body.clone(), self.version)
    }

    fn encode(&self, response: &impl Encodable) -> Result<Bytes> {
        encode(response, self.version)
    }
}

fn encode(response: &impl Encodable, version: i16) -> Result<Bytes> {
    let mut bytes = BytesMut::new();
    response.encode(&mut bytes, version)?;
    Ok(bytes.freeze())
}
