//! The operator's decisions, as pure functions: what a resource means, which objects it needs, and what to do next.
//!
//! Nothing here uses a client, a clock or the environment. Callers pass what they have observed.

pub mod model;
pub mod pki;
pub mod planner;
pub mod render;
pub mod stored;
#[cfg(any(test, feature = "test-support"))]
#[allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "only tests use it"
)]
pub mod test_support;
