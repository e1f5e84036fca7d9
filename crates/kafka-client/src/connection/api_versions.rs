//! `ApiVersions`: which versions of each request a node supports.
//!
//! A node that does not support our version of `ApiVersions` itself answers `UNSUPPORTED_VERSION` in a version 0 body,
//! which lists the versions that it supports (KIP-511). The client then asks again in one of those.

use super::node_versions::NodeVersions;
use super::{Connection, answer};
use crate::errors::{BrokerError, ErrorCode, KafkaError, ProtocolFault};
use crate::views::{FeatureLevels, FeaturesView};
use bytes::Buf;
use kafka_protocol::messages::{ApiVersionsRequest, ApiVersionsResponse};
use kafka_protocol::protocol::StrBytes;

pub(crate) const API: &str = "ApiVersions";
/// First version with the client's name and version in the request and features in the response (KIP-511, KIP-584).
const FIRST_WITH_FEATURES: i16 = 3;
/// A later one would cost a second round trip before Kafka 4.4.
const NEWEST: i16 = 4;

/// Asks the node which versions of each request it supports.
pub(crate) async fn negotiate(connection: &Connection) -> Result<NodeVersions, KafkaError> {
    match request_api_versions(connection, NEWEST).await? {
        Answer::Supported(response) => Ok(node_versions(&response)),
        Answer::Unsupported(offer) => {
            let version = node_versions(&offer)
                .best::<ApiVersionsRequest>(NEWEST)
                .filter(|best| *best < NEWEST)
                .unwrap_or(0);

            match request_api_versions(connection, version).await? {
                Answer::Supported(response) => Ok(node_versions(&response)),
                Answer::Unsupported(_) => Err(KafkaError::UnsupportedApi {
                    api: API,
                    address: connection.address().to_owned(),
                }),
            }
        }
    }
}

enum Answer {
    Supported(ApiVersionsResponse),
    Unsupported(ApiVersionsResponse),
}

async fn request_api_versions(connection: &Connection, version: i16) -> Result<Answer, KafkaError> {
    let body = connection.exchange(API, &request(version), version).await?;
    let undecodable = || connection.fault(API, ProtocolFault::Undecodable);

    // The error code is the first field, and decides in which version the body must be decoded.
    let code = body.clone().try_get_i16().map_err(|_| undecodable())?;
    if ErrorCode(code) == ErrorCode::UNSUPPORTED_VERSION {
        return answer::read::<ApiVersionsRequest>(body, 0)
            .map(Answer::Unsupported)
            .ok_or_else(undecodable);
    }

    BrokerError::check(code, None).map_err(|error| connection.rejection(API, error))?;

    answer::read::<ApiVersionsRequest>(body, version)
        .map(Answer::Supported)
        .ok_or_else(undecodable)
}

pub(crate) fn request(version: i16) -> ApiVersionsRequest {
    let request = ApiVersionsRequest::default();
    if version < FIRST_WITH_FEATURES {
        return request;
    }

    request
        .with_client_software_name(StrBytes::from_static_str("productionkafka"))
        .with_client_software_version(StrBytes::from_static_str(env!("CARGO_PKG_VERSION")))
}

fn node_versions(response: &ApiVersionsResponse) -> NodeVersions {
    let ranges = response
        .api_keys
        .iter()
        .map(|api| (api.api_key, (api.min_version, api.max_version)))
        .collect();
    NodeVersions { ranges }
}

pub(crate) fn features(response: &ApiVersionsResponse) -> FeaturesView {
    FeaturesView {
        finalized_epoch: Some(response.finalized_features_epoch).filter(|epoch| *epoch >= 0),
        finalized: response
            .finalized_features
            .iter()
            .map(|feature| (feature.name.to_string(), feature.max_version_level))
            .collect(),
        supported: response
            .supported_features
            .iter()
            .map(|feature| {
                let levels = FeatureLevels {
                    min: feature.min_version,
                    max: feature.max_version,
                };
                (feature.name.to_string(), levels)
            })
            .collect(),
    }
}
