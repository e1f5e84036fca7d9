//! Reads what earlier releases have stored, and converts it to today's form. Pure.
//!
//! Only this module knows former forms, and only it may search a text that the operator has written. Each conversion
//! names the last release that wrote the former form.

pub mod cluster_state;
pub mod data_loss;
pub mod mirror_topics;
pub mod passwords;
pub mod start_block;
pub mod users_and_topics;
mod write_limit;
