//! Who may do what: users, certificates, teams, and the rights of the operator.

pub mod access;
pub mod certificates;
pub mod operator_rbac;
pub mod own_certificates;
pub mod safe_defaults;
pub mod security;
pub mod teams;
