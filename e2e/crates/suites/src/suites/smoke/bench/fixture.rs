//! What the tests in this folder share.

pub const NAMESPACE: &str = crate::suites::smoke::fixture::BENCH_NAMESPACE;
