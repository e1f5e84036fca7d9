//! The rolling update of a cluster: which pod gets its new template and restarts next.

pub mod carried_revisions;
pub mod events;
pub mod halt;
pub mod pod_templates;
pub mod refusal;
pub mod restart_input;
pub mod restarts;
