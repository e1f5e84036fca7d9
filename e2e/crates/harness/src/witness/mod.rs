//! The witness is an ordinary client that judges the status. It writes and reads through each listener while the tests
//! run. Its results are then compared with what people were shown at the time.
//!
//! ```text
//! let witness = Witness::new(context);
//! witness.watch("kafka", "orders")?;
//! {
//!     let _expected = witness.expect(Expected::Outage, "the cluster is hibernated");
//!     …
//! }
//! witness.judge(&mut report);
//! ```
//!
//! The client is `e2e/programs/ledger/Witness.java`, and the rules are in `judge`.

mod alarms;
mod alerts;
mod client;
mod judge;
mod observer;
mod status;
mod timeline;
mod verdict;
mod watches;

pub use alarms::{Expected, is_of_probe, probe_alarms};
pub use client::Client;
pub use timeline::{Alert, Health, Outcome, View};
pub use watches::{Expectation, Witness};
