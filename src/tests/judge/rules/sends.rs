//! A topic's records reach a destination only if one valid spec names both.

use super::{Violation, rejection};
use crate::tests::judge::effects::{Effects, flows_of};
use crate::tests::judge::specs::{Life, Specs};

pub fn check(effects: &Effects, specs: &Specs) -> Result<(), Violation> {
    for (kind, flow) in &effects.flows {
        let mut valid = specs.of_kind(kind).flat_map(Life::valid_specs);
        if valid.any(|spec| flows_of(kind, spec).contains(flow)) {
            continue;
        }

        let (topic, destination) = flow;
        return Err(Violation::new(
            format!(
                "Sends: a {kind} copies what no valid spec names{}",
                rejection(specs.of_kind(kind))
            ),
            format!("{topic} goes to {destination}"),
        ));
    }
    Ok(())
}
