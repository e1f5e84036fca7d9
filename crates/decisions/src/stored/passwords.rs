//! Secrets of SCRAM users up to version 0.1.0. They have no number of iterations, because that was derived from the
//! password.

use crate::planner::users::credentials::credential_rotation::{Phase, Rotation};
use crate::planner::users::credentials::scram_password::iteration_range;
use aws_lc_rs::digest::{SHA256, digest};

/// The number of iterations of a password for which none was stored.
pub fn derived_iterations(password: &str, is_generated: bool) -> u32 {
    let (minimum, count) = iteration_range(is_generated);

    let hash = digest(&SHA256, password.as_bytes());
    let bits = hash
        .as_ref()
        .iter()
        .take(2)
        .fold(0_u32, |bits, byte| (bits << 8) | u32::from(*byte));

    minimum + bits % count
}

/// Whether a rotation that began without stored numbers has to draw one before it ends. The old password may have the
/// same derived number as the new one, and would then stay in Kafka.
pub fn ends_without_iterations(rotation: &Rotation) -> bool {
    rotation.phase == Phase::Ending && rotation.iterations.is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Existing clusters have these numbers.
    #[test]
    fn derived_iterations_are_those_of_version_0_1_0() {
        assert_eq!(derived_iterations("b", true), 4096 + 0x0e23);
        assert_eq!(derived_iterations("b", false), 8192 + 0x1e23);
    }
}
