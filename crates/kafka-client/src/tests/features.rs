//! Changes of finalized features: a dry run never changes anything, a rejection names the feature, and no change is
//! sent twice.

use kafka_protocol::messages::update_features_response::UpdatableFeatureResult;
use kafka_protocol::messages::{UpdateFeaturesRequest, UpdateFeaturesResponse};

use super::super::test_support::scripted::{Script, ScriptedBroker, Step};
use super::*;

fn to(feature: &str, level: i16) -> FeatureChange {
    FeatureChange {
        feature: feature.to_owned(),
        level,
    }
}

fn metadata() -> Vec<FeatureChange> {
    vec![to("metadata.version", 30)]
}

#[tokio::test]
async fn the_request_contains_level_direction_and_dry_run() {
    let script = Script::new().on::<UpdateFeaturesRequest>(|request, _| {
        assert!(request.validate_only);
        let asked: Vec<_> = request
            .feature_updates
            .iter()
            .map(|update| {
                (
                    update.feature.to_string(),
                    update.max_version_level,
                    update.upgrade_type,
                )
            })
            .collect();
        let expected = [("a", 30, 1), ("b", 1, 1), ("c", 0, 1)];
        assert_eq!(
            asked,
            expected.map(|(name, level, kind)| (name.to_owned(), level, kind))
        );

        Step::Reply(UpdateFeaturesResponse::default())
    });
    let broker = ScriptedBroker::plain(script).await;
    let changes = vec![to("a", 30), to("b", 1), to("c", 0)];

    let outcomes = client_of(&broker).update_features(changes, true).await.unwrap();

    assert_eq!((outcomes.len(), outcomes["a"].is_ok()), (3, true));
    assert_eq!(broker.asked::<UpdateFeaturesRequest>(), [2]);
}

#[tokio::test]
async fn a_rejected_level_is_an_outcome_in_every_version() {
    for version in [1, 2] {
        let script = Script::new()
            .on::<UpdateFeaturesRequest>(move |_, _| {
                let code = ErrorCode::INVALID_UPDATE_VERSION.0;
                let why = Some(StrBytes::from_static_str("broker 100 only supports versions 7-29"));
                let result = UpdatableFeatureResult::default()
                    .with_feature(StrBytes::from_static_str("metadata.version"))
                    .with_error_code(code)
                    .with_error_message(why.clone());
                Step::Reply(match version {
                    1 => UpdateFeaturesResponse::default().with_results(vec![result]),
                    _ => UpdateFeaturesResponse::default()
                        .with_error_code(code)
                        .with_error_message(why),
                })
            })
            .offering::<UpdateFeaturesRequest>(0, version);
        let broker = ScriptedBroker::plain(script).await;

        let outcomes = client_of(&broker).update_features(metadata(), false).await.unwrap();

        let error = outcomes["metadata.version"].as_ref().unwrap_err();
        assert_eq!(error.code, ErrorCode::INVALID_UPDATE_VERSION);
        assert!(error.to_string().contains("broker 100"), "{error}");
    }
}

#[tokio::test]
async fn a_rejection_of_the_whole_request_is_an_error() {
    let script = Script::new().on::<UpdateFeaturesRequest>(|_, _| {
        Step::Reply(UpdateFeaturesResponse::default().with_error_code(ErrorCode::CLUSTER_AUTHORIZATION_FAILED.0))
    });
    let broker = ScriptedBroker::plain(script).await;

    let error = client_of(&broker).update_features(metadata(), false).await.unwrap_err();
    assert_eq!(error.code(), Some(ErrorCode::CLUSTER_AUTHORIZATION_FAILED));
}

#[tokio::test]
async fn an_old_broker_never_gets_a_dry_run() {
    let script = Script::new()
        .on::<UpdateFeaturesRequest>(|request, _| {
            assert!(!request.feature_updates[0].allow_downgrade);
            Step::Reply(UpdateFeaturesResponse::default())
        })
        .offering::<UpdateFeaturesRequest>(0, 0);
    let broker = ScriptedBroker::plain(script).await;
    let client = client_of(&broker);
    let changes = vec![to("metadata.version", 29)];

    let error = client.update_features(changes.clone(), true).await.unwrap_err();
    let unencodable = ProtocolFault::Unencodable { version: 0 };
    assert!(
        matches!(&error, KafkaError::Protocol { what, .. } if *what == unencodable),
        "{error:?}"
    );
    assert_eq!(broker.asked::<UpdateFeaturesRequest>(), [] as [i16; 0]);

    assert!(client.update_features(changes, false).await.unwrap()["metadata.version"].is_ok());
}

#[tokio::test]
async fn a_missing_result_for_a_feature_is_an_error() {
    let script = Script::new()
        .on::<UpdateFeaturesRequest>(|_, _| {
            let result = UpdatableFeatureResult::default().with_feature(StrBytes::from_static_str("kraft.version"));
            Step::Reply(UpdateFeaturesResponse::default().with_results(vec![result]))
        })
        .offering::<UpdateFeaturesRequest>(0, 1);
    let broker = ScriptedBroker::plain(script).await;

    let error = client_of(&broker).update_features(metadata(), false).await.unwrap_err();
    assert!(matches!(error, KafkaError::Protocol { .. }), "{error:?}");
}

#[tokio::test]
async fn a_feature_change_is_not_repeated_if_its_result_is_unknown() {
    let times_out = |_: UpdateFeaturesRequest, _| {
        Step::Reply(UpdateFeaturesResponse::default().with_error_code(ErrorCode::REQUEST_TIMED_OUT.0))
    };
    let scripts = [
        Script::new().on::<UpdateFeaturesRequest>(|_, _| Step::Hangup),
        Script::new().on::<UpdateFeaturesRequest>(|_, _| Step::Silence),
        Script::new().on::<UpdateFeaturesRequest>(times_out),
    ];

    for script in scripts {
        let broker = ScriptedBroker::plain(script).await;
        let error = client_of(&broker).update_features(metadata(), false).await.unwrap_err();
        assert!(!error.is_certainly_not_done(), "{error:?}");
        assert_eq!(broker.asked::<UpdateFeaturesRequest>().len(), 1);
    }
}
