//! Finalized features: Kafka reports them in `ApiVersions` (KIP-584) and changes them with `UpdateFeatures` (KIP-778).
//!
//! A change whose result is unknown is not sent again, because most changes can't be undone. The caller reads the
//! levels first.

use super::{settled, text, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::connection::api_versions;
use crate::errors::{BrokerError, ErrorCode, Outcomes, ProtocolFault};
use crate::features::FeatureChange;
use crate::views::FeaturesView;
use kafka_protocol::messages::update_features_request::FeatureUpdateKey;
use kafka_protocol::messages::{
    ApiVersionsRequest, ApiVersionsResponse, UpdateFeaturesRequest, UpdateFeaturesResponse,
};

pub(crate) struct DescribeFeatures;

pub(crate) struct UpdateFeatures {
    pub changes: Vec<FeatureChange>,
    pub validate_only: bool,
    pub timeout_ms: i32,
}

impl Api for DescribeFeatures {
    const NAME: &'static str = api_versions::API;
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 4;
    type Request = ApiVersionsRequest;
    type Output = FeaturesView;

    fn request(&self, version: i16) -> Result<ApiVersionsRequest, ProtocolFault> {
        Ok(api_versions::request(version))
    }

    fn read(&self, response: ApiVersionsResponse) -> Result<FeaturesView, Refusal> {
        verdict(response.error_code, None)?;
        Ok(api_versions::features(&response))
    }
}

impl Api for UpdateFeatures {
    const NAME: &'static str = "UpdateFeatures";
    const REPEAT: Repeat = Repeat::IfNotDone;
    const NEWEST: i16 = 2;
    type Request = UpdateFeaturesRequest;
    type Output = Outcomes<String>;

    /// Version 0 can't encode a dry run, so a dry run never becomes a real change.
    fn request(&self, _version: i16) -> Result<UpdateFeaturesRequest, ProtocolFault> {
        Ok(UpdateFeaturesRequest::default()
            .with_timeout_ms(self.timeout_ms)
            .with_validate_only(self.validate_only)
            .with_feature_updates(self.changes.iter().map(update).collect()))
    }

    /// Up to version 1, each feature has its own result. Version 2 has one result for all features.
    fn read(&self, response: UpdateFeaturesResponse) -> Result<Outcomes<String>, Refusal> {
        let overall = match verdict(response.error_code, response.error_message.as_ref()) {
            Err(error) if !is_about_features(&error) => return Err(error.into()),
            overall => overall,
        };

        let results = response.results.iter().map(|result| {
            let outcome = verdict(result.error_code, result.error_message.as_ref());
            (result.feature.to_string(), outcome)
        });
        let mut outcomes: Outcomes<String> = results.collect();

        for change in &self.changes {
            if outcomes.contains_key(&change.feature) {
                continue;
            }
            if !response.results.is_empty() && overall.is_ok() {
                return Err(ProtocolFault::Missing(change.feature.clone()).into());
            }
            outcomes.insert(change.feature.clone(), overall.clone());
        }

        settled(outcomes)
    }
}

fn is_about_features(error: &BrokerError) -> bool {
    matches!(
        error.code,
        ErrorCode::INVALID_UPDATE_VERSION | ErrorCode::FEATURE_UPDATE_FAILED
    )
}

/// By default, a request asks for an upgrade.
fn update(change: &FeatureChange) -> FeatureUpdateKey {
    FeatureUpdateKey::default()
        .with_feature(text(&change.feature))
        .with_max_version_level(change.level)
}
