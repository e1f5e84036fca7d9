//! To be filled.

use anyhow::Result;
use e2e_harness::{Context, Report};

pub fn tests(context: &Context, report: &mut Report) -> Result<()> {
    report.test("the cluster exists", || {
        context
            .kubectl(&["-n", super::NAMESPACE, "get", "pk", super::CLUSTER])
            .map(drop)
    });
    context.kubectl(&["version"]).map(drop)
}
