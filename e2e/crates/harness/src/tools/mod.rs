//! Programs and processes that several suites look at, or look with.

pub mod cpu_times;
pub mod dashboard_queries;
pub mod machine;
pub mod openssl;
pub mod operator_kills;
pub mod operator_process;
pub mod prometheus;
pub mod python;
pub mod status_page;
