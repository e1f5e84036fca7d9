//! Generated client settings give right results, and nobody gets what isn't theirs.

mod by_name;
mod client_settings;
pub mod deleted_users;
pub(super) mod fixture;
mod guards;
mod leaks;
mod rejected_edits;

use anyhow::Result;
use e2e_harness::{Context, Report};

pub fn tests(context: &Context, report: &mut Report) -> Result<()> {
    report.test("clients: a group reads all records of added partitions", || {
        client_settings::added_partitions(context)
    });
    report.test("clients: Java and librdkafka send a key to the same partition", || {
        client_settings::same_partitions(context)
    });
    report.test("clients: a share group starts at the oldest record", || {
        client_settings::share_group(context)
    });
    report.test(
        "access: an open connection gets nothing from the next user of its name",
        || leaks::name_used_again(context),
    );
    report.test("access: the role Streams doesn't reach a declared topic", || {
        leaks::streams_role(context)
    });
    by_name::tests(context, report);
    report.test("access: a removed role takes effect beside an invalid rule", || {
        leaks::invalid_rule(context)
    });
    report.test("access: the API server rejects a connector's password", || {
        leaks::passwords(context)
    });
    report.test(
        "access: metrics are open to the own namespace, the operator and monitoring",
        || leaks::metrics(context),
    );
    rejected_edits::tests(context, report);
    // Its last test deletes all Secrets, so that users get new passwords.
    guards::tests(context, report);
    deleted_users::tests(context, report);
    fixture::clean(context)
}
