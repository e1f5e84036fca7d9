//! Teams that share a cluster can't hurt each other, and can help themselves.

mod budgets;
mod isolation;
mod reports;
mod service_accounts;
