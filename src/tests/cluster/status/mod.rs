//! What the status of a cluster says, and that it can always be written.

mod broker_load;
mod first_line;
mod pod_evictions;
mod probe;
mod status_writes;
