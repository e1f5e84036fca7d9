//! Decides when a resource is reconciled.

pub mod finalizers;
pub mod requeue;
pub mod work_item;
pub mod work_queue;
