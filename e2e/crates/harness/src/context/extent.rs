//! What `--full` means. A test can only ask how large it should be, so `--full` can't decide whether a test runs.

use super::Extent;
use local_cluster::build::operator::UNOPTIMISED;

impl super::Context {
    pub const fn set_extent(&mut self, extent: Extent) {
        self.extent = extent;
    }

    /// The size of a test, such as its number of rounds or seconds: `USUAL`, or with `--full` `FULL`. A usual size of
    /// zero doesn't compile.
    pub fn size<const USUAL: u16, const FULL: u16>(&self) -> u16 {
        const { assert!(0 < USUAL && USUAL < FULL, "--full may only make a test larger") };

        if self.extent == Extent::Usual { USUAL } else { FULL }
    }

    /// Whether a benchmark also takes its long measurements. In a test, this is never so.
    pub const fn is_full_benchmark(&self) -> bool {
        matches!(self.extent, Extent::FullBenchmark)
    }

    /// Cargo's variables for the binary of a release. It is only optimised with `--full`.
    pub fn variables_for_release(&self) -> &'static [(&'static str, &'static str)] {
        if self.extent == Extent::Usual {
            &UNOPTIMISED
        } else {
            &[]
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Context;
    use local_cluster::args::{Images, Target};

    #[test]
    fn full_gives_a_test_a_larger_size_and_only_a_benchmark_a_switch() {
        let target = Target {
            name: "none".to_owned(),
            use_current_context: true,
            images: Images::default(),
        };
        let mut context = Context::new(target).unwrap();
        let answers = |context: &Context| (context.size::<2, 20>(), context.is_full_benchmark());
        assert_eq!(answers(&context), (2, false));

        context.set_extent(Extent::Full);
        assert_eq!(answers(&context), (20, false));

        context.set_extent(Extent::FullBenchmark);
        assert_eq!(answers(&context), (20, true));
    }
}
