//! Limits the number and size of the resources in one namespace. Teams share the operator, and whoever may create
//! resources chooses how much of its memory they take.

use serde::Serialize;
use std::io::{self, Write};

/// Memory of each value in an object beside its text, in bytes: pointers, lengths, and what the allocator adds.
const OVERHEAD_PER_VALUE: usize = 40;

/// The operator's memory limit for which the limits are given, in KiB: the chart's default.
const DEFAULT_MEMORY: usize = 256 << 10;

/// An amount of resources of one kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Amount {
    pub count: usize,
    pub bytes: usize,
}

/// The operator's memory limit in bytes, if it is known. All limits grow and shrink with it.
#[derive(Clone, Copy, Debug, Default)]
pub struct MemoryLimit(pub Option<usize>);

impl MemoryLimit {
    /// `limit`: what applies with the chart's default.
    pub fn scaled(self, limit: usize) -> usize {
        match self.0 {
            Some(memory) => (limit.saturating_mul(memory >> 10) / DEFAULT_MEMORY).max(1),
            None => limit,
        }
    }
}

/// Estimates the memory of an object, in bytes, from its JSON.
pub fn estimate(object: &impl Serialize) -> usize {
    let mut size = Size(0);
    match serde_json::to_writer(&mut size, object) {
        Ok(()) => size.0,
        Err(_) => usize::MAX,
    }
}

struct Size(usize);

impl Write for Size {
    fn write(&mut self, json: &[u8]) -> io::Result<usize> {
        let values = json
            .iter()
            .filter(|byte| matches!(byte, b',' | b':' | b'{' | b'['))
            .count();
        self.0 = self.0.saturating_add(json.len() + values * OVERHEAD_PER_VALUE);
        Ok(json.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
