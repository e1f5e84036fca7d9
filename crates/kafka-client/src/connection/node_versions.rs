//! Which versions of each request a node supports.

use kafka_protocol::protocol::{Message, Request};
use std::collections::BTreeMap;

/// The first header version of the flexible encoding, in which lists and strings begin with variable-length numbers and
/// new fields have tags (KIP-482). Kafka supports it for all requests of this client since 2.6.
pub(crate) const FLEXIBLE: i16 = 2;

/// The lowest and highest version of each request that one node supports, by API key.
#[derive(Debug, Clone, Default)]
pub(crate) struct NodeVersions {
    pub(crate) ranges: BTreeMap<i16, (i16, i16)>,
}

impl NodeVersions {
    /// The highest version of `R` up to `newest` that the node supports. Versions without the flexible encoding
    /// are not used, because the memory that their responses take can't be checked while they are decoded.
    pub(crate) fn best<R: Request>(&self, newest: i16) -> Option<i16> {
        let (min, max) = self.ranges.get(&R::KEY)?;
        let ours = <R as Message>::VERSIONS;
        let best = ours.max.min(*max).min(newest);

        let is_supported_by_both = best >= ours.min && best >= *min;
        (is_supported_by_both && is_flexible::<R>(best)).then_some(best)
    }
}

pub(crate) fn is_flexible<R: Request>(version: i16) -> bool {
    R::header_version(version) >= FLEXIBLE
}
