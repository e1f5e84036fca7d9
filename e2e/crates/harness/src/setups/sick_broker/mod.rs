//! Three nodes with a witness, the faults that make one broker sick, and its cure.

pub mod cure;
pub mod faults;
pub mod fixture;
pub mod observation;
