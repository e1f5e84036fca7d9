//! Kafka's settings: which exist, how their values are written, and what the tuning profiles set.

pub mod broker_keys;
pub mod broker_tuning;
pub mod client_tuning;
pub mod config_values;
pub mod dynamic_config;
pub mod log_levels;
pub mod properties;
pub mod request_limit;
pub mod retention;
pub mod setting_bounds;
