//! Changes while the ledger's clients write and read.

use super::TestCluster;
use crate::ledger::{Ledger, Load};
use anyhow::{Result, ensure};

impl TestCluster<'_> {
    /// Makes a change under load, and checks that no record was lost and no partition was below its minimum.
    pub fn under_load<T>(&self, name: &str, act: impl FnOnce(&Ledger<'_>) -> Result<T>) -> Result<T> {
        let load = Load {
            rate: self.context.size::<600, 1000>().into(),
            ..Load::new(name).in_batches()
        };
        let ledger = Ledger::start(self.context, self.namespace, self.name, load)?;
        let done = act(&ledger);

        let report = ledger.finish()?;
        report.print_figures();
        let done = done?;

        report.verdict()?;
        let availability = report.availability;
        ensure!(
            availability.under_min_isr_ms == 0 && availability.offline_ms == 0,
            "partitions below their minimum: {availability:?}"
        );
        Ok(done)
    }
}
