//! The table of invalid input is in the operator's tests, in `src/tests/validation`.

use super::*;
use crate::model::Finding;
use crate::test_support::resource::valid_cluster;

#[test]
fn the_valid_resource_passes_validation() {
    let cluster = valid_cluster();
    assert_eq!(cluster.brokers(), 3);
    assert_eq!(cluster.pools[1].heap_mib, 256);
    assert_eq!(cluster.image, "docker.io/apache/kafka:4.3.1");
}

#[test]
fn a_summary_is_limited_and_says_how_many_findings_are_left_out() {
    let findings = Findings(
        (0..50)
            .map(|number| Finding {
                path: format!("spec.f{number}"),
                message: "x".repeat(60),
                severity: findings::Severity::Error,
            })
            .collect(),
    );

    let text = findings.summary(500);
    assert!(text.len() <= 500 && text.contains("and 4"), "{text}");
}
